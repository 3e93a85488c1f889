package io.holdfast.agent.plan;

import io.holdfast.agent.disk.GuestPower;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.proto.v1.ActionOrder;
import io.holdfast.agent.proto.v1.ActionReply;
import io.holdfast.agent.stream.HookRunner;
import io.holdfast.common.ErrorText;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.PlanStep.Check;
import io.holdfast.standard.TimeSpan;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/** A hook or a check of a recovery plan, or the start or stop of a guest. */
public final class PlanAction {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private final Path home;
    private final HookRunner hooks;
    private final ActionOrder order;

    /** @param home the agent's folder */
    public PlanAction(Path home, ActionOrder order) {
        this.home = home;
        this.hooks = new HookRunner(home.resolve("hooks"), "agent", "plan");
        this.order = order;
    }

    /** @throws IOException if it fails */
    public ActionReply perform() throws IOException, InterruptedException {
        JobMonitor monitor = new JobMonitor((_, _, _) -> {});
        return ActionReply.newBuilder()
                .setSucceeded(true)
                .setMessage(order.getDryRun() ? preview() : perform(monitor))
                .setWarns(monitor.warnings() > 0)
                .build();
    }

    private String preview() throws IOException {
        if (order.getKind() == ActionOrder.Kind.RUN_HOOK
                || (order.getKind() == ActionOrder.Kind.CHECK
                        && Check.parse(order.getSubject()) instanceof Check.Hook)) {
            hooks.requireAllowed(order.getSubject());
            return "Not run; the hook is there";
        }
        return "Not run, since this is a dry run";
    }

    private String perform(JobMonitor monitor) throws IOException, InterruptedException {
        Duration timeout = Duration.ofSeconds(order.getTimeoutSeconds());
        switch (order.getKind()) {
            case RUN_HOOK -> runHook(timeout);
            case START_GUEST -> {
                return GuestPower.start(home, order.getSubject(), monitor);
            }
            case STOP_GUEST -> GuestPower.shutDown(home, order.getSubject(), timeout, monitor);
            case CHECK -> awaitCheck(timeout);
            case KIND_UNSPECIFIED, UNRECOGNIZED ->
                throw new IOException("This agent does not know the action. Upgrade it");
        }
        return "";
    }

    private void runHook(Duration timeout) throws IOException {
        hooks.run(
                order.getSubject(),
                timeout,
                Map.of("HOLDFAST_PLAN", order.getPlan(), "HOLDFAST_ACTION", order.getAction()),
                new byte[0]);
    }

    private void awaitCheck(Duration timeout) throws IOException, InterruptedException {
        Check check = Check.parse(order.getSubject());
        var _ = preview(); // a missing hook does not come by waiting
        long began = System.nanoTime();
        while (true) {
            try {
                switch (check) {
                    case Check.Hook _ -> runHook(timeout);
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
