package io.holdfast.harness.fault;

import io.holdfast.harness.cluster.Await;
import io.holdfast.harness.cluster.RunContext;
import io.holdfast.harness.history.OperationFailed;
import io.holdfast.node.api.ApiException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Faults of a process and its clock. */
record ProcessFaults(RunContext context, Targets targets) {
    /** Offsets below and above the allowed clock skew of five minutes. */
    private static final List<Duration> CLOCK_JUMPS =
            List.of(Duration.ofMinutes(3), Duration.ofMinutes(-3), Duration.ofHours(2), Duration.ofHours(-2));

    Injection kill(String target) throws IOException, InterruptedException {
        List<String> victims = targets.resolve(target);
        boolean ran = victims.stream().allMatch(context.backend()::isAlive);
        context.backend().kill(victims);
        boolean died = ran && victims.stream().noneMatch(context.backend()::isAlive);
        return new Injection(victims, () -> {
            context.backend().start(victims);
            return died ? "the processes ran, and were gone afterwards" : "";
        });
    }

    Injection pause(String target) throws IOException {
        List<String> victims = targets.resolve(target);
        context.backend().pause(victims);
        return new Injection(victims, () -> {
            boolean silent = victims.stream()
                    .allMatch(node -> context.monitor().health(node).isEmpty());
            // The monitor's call may not have timed out yet.
            silent = silent || !isResponsive(victims.getFirst());
            context.backend().resume(victims);
            return silent ? "the nodes did not answer" : "";
        });
    }

    private boolean isResponsive(String node) {
        try {
            var _ = context.cluster().api(node).health();
            return true;
        } catch (ApiException e) {
            return false;
        }
    }

    Injection shiftClock(String target) throws IOException, InterruptedException {
        List<String> victims = target.equals("other")
                ? targets.pickOne(Targets.except(context.cluster().apiNodes(), targets.resolve("leader")))
                : targets.resolve(target);
        String node = victims.getFirst();
        Duration jump = CLOCK_JUMPS.get(targets.random().nextInt(CLOCK_JUMPS.size()));
        context.backend().shiftClock(node, jump);
        String evidence = skewEvidence(node, jump);
        return new Injection(victims, () -> {
            context.backend().shiftClock(node, Duration.ZERO);
            return evidence;
        });
    }

    private String skewEvidence(String node, Duration jump) throws IOException, InterruptedException {
        try {
            return Await.untilSuccess(Duration.ofSeconds(5), () -> {
                long seconds =
                        (context.cluster().api(node).standing().now().micros() / 1000 - System.currentTimeMillis())
                                / 1000;
                Await.require(Math.abs(seconds - jump.toSeconds()) < 30, "the clock has not moved");
                return "the node's time was off by " + seconds + " s";
            });
        } catch (OperationFailed e) {
            // Before the start of its certificates' validity, a node completes no handshake.
            return jump.isNegative() && !isResponsive(node) && context.backend().isAlive(node)
                    ? "the node, set back by %s min, accepted no connection"
                            .formatted(jump.negated().toMinutes())
                    : "";
        }
    }
}
