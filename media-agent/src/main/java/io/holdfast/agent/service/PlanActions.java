package io.holdfast.agent.service;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.holdfast.agent.disk.GuestPower;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.proto.v1.ActionOrder;
import io.holdfast.agent.proto.v1.ActionReply;
import io.holdfast.agent.stream.HookRunner;
import io.holdfast.common.ErrorText;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.PlanStep.Check;
import io.holdfast.standard.TimeSpan;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** Runs the hooks and checks of recovery plans, and starts and stops their guests. Thread-safe. */
final class PlanActions {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private static final int MAX_REMEMBERED = 1_000;

    private final Path home;
    private final HookRunner hooks;

    /** By order, so that a new leader which repeats one gets its result instead of running the hook again. */
    private final Cache<UUID, CompletableFuture<ActionReply>> replies =
            CacheBuilder.newBuilder().maximumSize(MAX_REMEMBERED).build();

    PlanActions(Path home) {
        this.home = home;
        this.hooks = new HookRunner(home.resolve("hooks"), "agent", "plan");
    }

    /** Starts an action, or attaches to the one with the same id. */
    CompletableFuture<ActionReply> start(ActionOrder order) {
        return replies.asMap()
                .computeIfAbsent(
                        WireCodec.uuid(order.getId(), "action id"),
                        id -> CompletableFuture.supplyAsync(
                                () -> reply(order), Thread.ofVirtual().name("action-" + id)::start));
    }

    private ActionReply reply(ActionOrder order) {
        JobMonitor monitor = new JobMonitor((_, _, _) -> {});
        try {
            return ActionReply.newBuilder()
                    .setSucceeded(true)
                    .setMessage(order.getDryRun() ? preview(order) : perform(order, monitor))
                    .setWarns(monitor.warnings() > 0)
                    .build();
        } catch (IOException | InterruptedException | IllegalArgumentException e) {
            return ActionReply.newBuilder().setMessage(ErrorText.of(e)).build();
        }
    }

    private String preview(ActionOrder order) throws IOException {
        if (order.getKind() == ActionOrder.Kind.RUN_HOOK
                || (order.getKind() == ActionOrder.Kind.CHECK
                        && Check.parse(order.getSubject()) instanceof Check.Hook)) {
            hooks.requireAllowed(order.getSubject());
            return "Not run; the hook is there";
        }
        return "Not run, since this is a dry run";
    }

    private String perform(ActionOrder order, JobMonitor monitor) throws IOException, InterruptedException {
        Duration timeout = Duration.ofSeconds(order.getTimeoutSeconds());
        switch (order.getKind()) {
            case RUN_HOOK -> runHook(order, timeout);
            case START_GUEST -> {
                return GuestPower.start(home, order.getSubject(), monitor);
            }
            case STOP_GUEST -> GuestPower.shutDown(home, order.getSubject(), timeout, monitor);
            case CHECK -> awaitCheck(order, timeout);
            case KIND_UNSPECIFIED, UNRECOGNIZED ->
                throw new IOException("This agent does not know the action. Upgrade it");
        }
        return "";
    }

    private void runHook(ActionOrder order, Duration timeout) throws IOException {
        hooks.run(
                order.getSubject(),
                timeout,
                Map.of("HOLDFAST_PLAN", order.getPlan(), "HOLDFAST_ACTION", order.getAction()),
                new byte[0]);
    }

    private void awaitCheck(ActionOrder order, Duration timeout) throws IOException, InterruptedException {
        Check check = Check.parse(order.getSubject());
        var _ = preview(order); // a missing hook does not come by waiting
        long began = System.nanoTime();
        while (true) {
            try {
                switch (check) {
                    case Check.Hook _ -> runHook(order, timeout);
                    case Check.Port(Endpoint endpoint) -> ApplicationProbe.connect(endpoint);
                    case Check.Url(String url) -> ApplicationProbe.get(url);
                }
                return;
            } catch (IOException e) {
                long elapsed = System.nanoTime() - began;
                if (elapsed > timeout.toNanos()) {
                    throw new IOException(
                            "It has not passed within %s: %s".formatted(TimeSpan.of(timeout), ErrorText.of(e)), e);
                }
                Thread.sleep(POLL_INTERVAL.plusNanos(elapsed / 50));
            }
        }
    }
}
