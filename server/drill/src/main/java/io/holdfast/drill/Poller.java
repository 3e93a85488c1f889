package io.holdfast.drill;

import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.process.CliDriver.CommandFailed;
import io.holdfast.drill.process.ClusterProcesses;
import io.holdfast.node.api.StatusView;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Polls for a condition, and fails with the last answer on timeout. */
final class Poller {
    private final ClusterProcesses processes;
    private final CliDriver cli;

    Poller(ClusterProcesses processes, CliDriver cli) {
        this.processes = processes;
        this.cli = cli;
    }

    interface Query<T> {
        T get() throws CommandFailed;
    }

    interface Condition<T> {
        boolean test(T value) throws DrillFailed;
    }

    void requireAlive(List<String> names) throws DrillFailed {
        Optional<String> ended = processes.describeFirstExited(names);
        if (ended.isPresent()) {
            throw new DrillFailed(ended.get());
        }
    }

    StatusView awaitStatus(
            String description, List<String> requiredProcesses, double timeoutSeconds, Condition<StatusView> condition)
            throws DrillFailed, InterruptedException {
        double deadline = nowSeconds() + timeoutSeconds;
        String last = "no answer";
        while (true) {
            requireAlive(requiredProcesses);
            try {
                StatusView status = cli.status();
                if (condition.test(status)) {
                    return status;
                }
                last = "%s is %s, epoch %s, replication %s"
                        .formatted(status.node(), status.role(), status.epoch(), status.replication());
            } catch (CommandFailed notYet) {
                last = notYet.getMessage();
            }
            if (nowSeconds() > deadline) {
                throw new DrillFailed("waited %s for %s; last seen: %s"
                        .formatted(UnitFormat.seconds(timeoutSeconds), description, last));
            }
            pause();
        }
    }

    <T> T await(
            String description,
            double timeoutSeconds,
            Query<T> query,
            Condition<T> condition,
            Function<T, String> formatter)
            throws DrillFailed, CommandFailed, InterruptedException {
        double deadline = nowSeconds() + timeoutSeconds;
        while (true) {
            T now = query.get();
            if (condition.test(now)) {
                return now;
            }
            if (nowSeconds() > deadline) {
                throw new DrillFailed("waited %s for %s; last seen: %s"
                        .formatted(UnitFormat.seconds(timeoutSeconds), description, formatter.apply(now)));
            }
            pause();
        }
    }

    static void pause() throws InterruptedException {
        Thread.sleep(50);
    }

    static double nowSeconds() {
        return System.nanoTime() / 1e9;
    }

    static double secondsSince(long startNanos) {
        return (System.nanoTime() - startNanos) / 1e9;
    }
}
