package io.holdfast.node.methods;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.holdfast.agent.packages.MethodRollout;
import io.holdfast.agent.proto.v1.Method;
import io.holdfast.agent.proto.v1.PushReply;
import io.holdfast.agent.proto.v1.PushRequest;
import io.holdfast.agent.proto.v1.QueryReply;
import io.holdfast.agent.proto.v1.QueryRequest;
import io.holdfast.common.ErrorText;
import io.holdfast.common.LogSanitizer;
import io.holdfast.node.api.Sizes;
import io.holdfast.node.jobs.AgentReportTruncator;
import io.holdfast.standard.Release;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * One run of the push protocol, for one agent and one method: the node queries the agent's version, pushes the package if it is
 * missing or older, and the agent acknowledges. Whatever the agent replies, a run terminates and sends a package about once.
 * Blocks; not thread-safe.
 */
final class MethodPusher {
    /** Allows for the old agent to stop, and for the new one to start, or to fail and roll back. */
    private static final Duration RESTART_TIMEOUT = Duration.ofMinutes(3);

    private static final Duration RESTART_POLL_INTERVAL = Duration.ofMillis(300);
    private static final int MAX_INSTALLED_PACKAGES = 100;
    static final String STOPPED_MESSAGE = "The push was stopped: its job has ended, or the method has changed";

    /**
     * The outcome of a run.
     *
     * @param version the version that the agent has now
     * @param problem why the agent does not have the intended version
     * @param retryable whether the problem may be gone at the next attempt
     * @param installed the names of all packages that the agent has
     */
    record Result(
            Optional<String> version,
            Optional<String> problem,
            boolean retryable,
            List<String> steps,
            List<String> installed) {}

    private final PushConnection.Agent agent;
    private final PushConnection connection;
    private final String client;
    private final MethodStatements statements;
    private final MethodRollout rollout;
    private final MethodPackageMirror mirror;
    private final BooleanSupplier stillWanted;
    private final List<String> steps = new ArrayList<>();
    private QueryReply lastReply = QueryReply.getDefaultInstance();

    /** @param stillWanted checked before each part and each wait; the run ends when it returns false */
    MethodPusher(
            PushConnection.Agent agent,
            UUID client,
            String method,
            MethodStatements statements,
            MethodPackageMirror mirror,
            BooleanSupplier stillWanted) {
        this.stillWanted = stillWanted;
        this.agent = agent;
        this.connection = new PushConnection(agent, mirror);
        this.client = client.toString();
        this.statements = statements;
        this.rollout = statements.rollout(method);
        this.mirror = mirror;
    }

    Result run() throws InterruptedException {
        try {
            queryAgent();
            steps.add("Asked for method " + rollout.name() + ": " + describeInstalled());
            Optional<Release> due = dueVersion();
            return due.isPresent() ? install(due.get()) : result(statementRejection(), false);
        } catch (StatusRuntimeException e) {
            if (!stillWanted.getAsBoolean()) {
                return result(Optional.of(STOPPED_MESSAGE), true);
            }
            RemoteException error = AgentReportTruncator.wrapError(e);
            return result(
                    Optional.of(statementRejection().orElse(String.valueOf(error.getMessage()))),
                    PushConnection.isTransient(error));
        } catch (IOException e) {
            return result(Optional.of("The node cannot read the package: " + ErrorText.of(e)), true);
        }
    }

    /** Returns why the agent rejected an administrator's statement about this method or its vendors. */
    private Optional<String> statementRejection() {
        return connection.statementRejection(Stream.concat(
                        Stream.of(rollout.subject()),
                        rollout.packages().stream().map(p -> "vendor " + p.vendor()))
                .toList());
    }

    private Optional<String> installedVersion() {
        return Optional.of(lastReply.getVersion())
                .filter(_ -> lastReply.getPresent())
                .map(version -> LogSanitizer.of(version, 30));
    }

    private String describeInstalled() {
        return installedVersion().map(version -> "the agent has " + version).orElse("the agent lacks it");
    }

    private Optional<Release> dueVersion() {
        return rollout.versionToPush(client, installedVersion().flatMap(Release::parse), lastReply.getSha256());
    }

    private Result result(Optional<String> problem, boolean retryable) {
        List<String> installed = lastReply.getInstalledList().stream()
                .limit(MAX_INSTALLED_PACKAGES)
                .toList();
        return new Result(installedVersion(), problem, retryable, List.copyOf(steps), installed);
    }

    private Result failureResult(String problem) {
        return result(Optional.of(problem), false);
    }

    private void queryAgent() throws InterruptedException {
        lastReply = connection.query(newQuery().build(), statements);
        awaitRestart(lastReply.getRestarts());
    }

    private QueryRequest.Builder newQuery() {
        return QueryRequest.newBuilder().setMethod(rollout.name());
    }

    private void checkNotCancelled() {
        if (!stillWanted.getAsBoolean()) {
            throw Status.CANCELLED.asRuntimeException();
        }
    }

    private void awaitRestart(boolean restarts) throws InterruptedException {
        long began = System.nanoTime();
        for (boolean waits = restarts; waits; ) {
            checkNotCancelled();
            Thread.sleep(RESTART_POLL_INTERVAL);
            boolean late = System.nanoTime() - began > RESTART_TIMEOUT.toNanos();
            try {
                lastReply = agent.query(newQuery());
                waits = lastReply.getRestarts() && !late;
            } catch (StatusRuntimeException e) {
                if (late) {
                    throw e;
                }
            }
        }
    }

    private Result install(Release version) throws InterruptedException, IOException {
        String title = rollout.name() + " " + version;
        if (lastReply.getPlatform().isEmpty()) {
            return failureResult(
                    "Its agent is too old to take %s; install a newer one manually, once".formatted(title));
        }
        Optional<MethodRollout.Item> item = rollout.findPackage(version, lastReply.getPlatform());
        if (item.isEmpty()) {
            return failureResult(
                    "There is no package of %s for %s".formatted(title, LogSanitizer.of(lastReply.getPlatform(), 40)));
        }
        if (!lastReply.getWaiting().equals(item.get().sha256())) {
            Optional<Path> file = mirror.getOrFetch(item.get());
            if (file.isEmpty()) {
                return failureResult(
                        "No node that answers has the package of %s. Add it again: holdfast method add FILE"
                                .formatted(title));
            }
            PushReply reply = send(item.get(), file.get());
            if (!reply.getAcknowledged()) {
                return failureResult("Its agent does not acknowledge " + title);
            }
            steps.add("Pushed " + title + ", " + Sizes.of(item.get().bytes()));
            steps.add("The agent has acknowledged it" + (reply.getRestarts() ? ", and is restarting" : ""));
            if (reply.getRestarts()) {
                awaitRestart(true);
                steps.add("Asked again: " + describeInstalled());
            } else {
                lastReply = agent.query(newQuery());
            }
        }
        if (dueVersion().isEmpty()) {
            return result(Optional.empty(), false);
        }
        if (!lastReply.getFailure().isEmpty()) {
            return failureResult(
                    "%s did not start. %s".formatted(title, AgentReportTruncator.quoted(lastReply.getFailure())));
        }
        return lastReply.getWaiting().isEmpty()
                ? failureResult("Its agent has acknowledged " + title + ", and does not use it")
                : result(Optional.of(title + " starts when no job runs there"), true);
    }

    private PushReply send(MethodRollout.Item item, Path file) throws IOException {
        Method.Builder method = Method.newBuilder()
                .setName(rollout.name())
                .setVersion(item.version().toString());
        return connection.send(PushRequest.newBuilder().setMethod(method).build(), item, file, this::checkNotCancelled);
    }
}
