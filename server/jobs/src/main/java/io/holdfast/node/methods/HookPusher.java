package io.holdfast.node.methods;

import io.grpc.StatusRuntimeException;
import io.holdfast.agent.packages.HookStatement;
import io.holdfast.agent.proto.v1.InstalledHook;
import io.holdfast.agent.proto.v1.PushRequest;
import io.holdfast.agent.proto.v1.QueryReply;
import io.holdfast.agent.proto.v1.QueryRequest;
import io.holdfast.common.ErrorText;
import io.holdfast.common.LogSanitizer;
import io.holdfast.node.api.MethodApi.HookCheck;
import io.holdfast.node.jobs.AgentReportTruncator;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** One run of the push protocol for all hooks of one agent. Blocks; not thread-safe. */
final class HookPusher {
    private static final QueryRequest QUERY =
            QueryRequest.newBuilder().setListHooks(true).build();

    private final PushConnection.Agent agent;
    private final PushConnection connection;
    private final String client;
    private final MethodStatements statements;
    private final MethodPackageMirror mirror;
    private QueryReply lastReply = QueryReply.getDefaultInstance();

    HookPusher(PushConnection.Agent agent, UUID client, MethodStatements statements, MethodPackageMirror mirror) {
        this.agent = agent;
        this.connection = new PushConnection(agent, mirror);
        this.client = client.toString();
        this.statements = statements;
        this.mirror = mirror;
    }

    /**
     * Returns a check for each hook that the agent is to have, or has although it is removed.
     *
     * @throws RemoteException if the agent does not answer
     */
    List<HookCheck> run() throws RemoteException {
        try {
            lastReply = connection.query(QUERY, statements);
            List<HookCheck> checks = new ArrayList<>();
            for (HookStatement hook : statements.hooks()) {
                Optional<HookStatement.File> wanted = hook.fileFor(client);
                if (wanted.isPresent()) {
                    checks.add(check(hook, deliver(hook, wanted.get())));
                } else if (!installed(hook).getSha256().isEmpty()) {
                    checks.add(check(hook, Optional.of(rejection(hook).orElse("Its agent has not removed it"))));
                }
            }
            return checks;
        } catch (StatusRuntimeException e) {
            throw AgentReportTruncator.wrapError(e);
        }
    }

    private HookCheck check(HookStatement hook, Optional<String> problem) {
        String sha256 = LogSanitizer.of(installed(hook).getSha256(), 64);
        return new HookCheck(hook.name(), sha256.isEmpty() ? null : sha256, problem.orElse(null));
    }

    private InstalledHook installed(HookStatement hook) {
        return lastReply.getHooksList().stream()
                .filter(one -> one.getName().equals(hook.name()))
                .findFirst()
                .orElse(InstalledHook.getDefaultInstance());
    }

    private Optional<String> rejection(HookStatement hook) {
        return connection.statementRejection(List.of(hook.subject()));
    }

    /** Returns why the agent cannot run the file afterwards. */
    private Optional<String> deliver(HookStatement hook, HookStatement.File wanted) {
        if (!lastReply.getTakesHooks()) {
            return Optional.of("Its agent is too old to take hooks. Upgrade it, or copy the file to its data/hooks");
        }
        InstalledHook before = installed(hook);
        if (before.getProblem().isEmpty() && !before.getSha256().equals(wanted.sha256())) {
            Optional<String> failure = rejection(hook).or(() -> push(hook, wanted));
            if (failure.isPresent()) {
                return failure;
            }
            lastReply = agent.query(QUERY.toBuilder());
        }
        InstalledHook after = installed(hook);
        if (!after.getProblem().isEmpty()) {
            return Optional.of(AgentReportTruncator.quoted(after.getProblem()));
        }
        return after.getSha256().equals(wanted.sha256())
                ? Optional.empty()
                : Optional.of("Its agent has not installed it");
    }

    private Optional<String> push(HookStatement hook, HookStatement.File wanted) {
        Optional<Path> file = mirror.getOrFetch(wanted);
        if (file.isEmpty()) {
            return Optional.of("No node that answers has the file. Add it again: holdfast hook add %s FILE"
                    .formatted(hook.name()));
        }
        try {
            var _ = connection.send(
                    PushRequest.newBuilder().setHook(hook.name()).build(), wanted, file.get(), () -> {});
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of("The node cannot read the file: " + ErrorText.of(e));
        } catch (StatusRuntimeException e) {
            RemoteException error = AgentReportTruncator.wrapError(e);
            if (PushConnection.isTransient(error)) {
                throw e;
            }
            return Optional.of(String.valueOf(error.getMessage()));
        }
    }
}
