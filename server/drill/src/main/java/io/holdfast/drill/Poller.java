package io.holdfast.drill;

import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.process.CliDriver.CommandFailed;
import io.holdfast.drill.process.ClusterProcesses;
import io.holdfast.node.api.StatusView;
import java.util.List;
import java.util.Optional;

/** Polls for a condition, and fails with the last answer on timeout. */
final class Poller {
    private final ClusterProcesses processes;
    private final CliDriver holdfast;

    Poller(ClusterProcesses processes, CliDriver holdfast) {
        this.processes = processes;
        this.holdfast = holdfast;
    }

    interface Asked<T> {
        T get() throws CommandFailed;
    }

    interface Wished<T> {
        boolean test(T value) throws DrillFailed;
    }

    interface Shown<T> {
        String of(T value);
    }

    void mustLive(List<String> names) throws DrillFailed {
        Optional<String> ended = processes.ended(names);
        if (ended.isPresent()) {
            throw new DrillFailed(ended.get());
        }
    }

    StatusView awaitStatus(
            String what, List<String> mustLive, double seconds, Wished<StatusView> wish)
            throws DrillFailed, InterruptedException {
        double until = seconds() + seconds;
        String last = "no answer";
        while (true) {
            mustLive(mustLive);
            try {
                StatusView status = holdfast.status();
                if (wish.test(status)) {
                    return status;
                }
                last =
                        status.node()
                                + " is "
                                + status.role()
                                + ", epoch "
                                + status.epoch()
                                + ", replication "
                                + status.replication();
            } catch (CommandFailed notYet) {
                last = notYet.getMessage();
            }
            if (seconds() > until) {
                throw new DrillFailed(
                        "waited "
                                + UnitFormat.seconds(seconds)
                                + " for "
                                + what
                                + "; last seen: "
                                + last);
            }
            pause();
        }
    }

    <T> T await(String what, double seconds, Asked<T> asked, Wished<T> wish, Shown<T> shown)
            throws DrillFailed, CommandFailed, InterruptedException {
        double until = seconds() + seconds;
        while (true) {
            T now = asked.get();
            if (wish.test(now)) {
                return now;
            }
            if (seconds() > until) {
                throw new DrillFailed(
                        "waited "
                                + UnitFormat.seconds(seconds)
                                + " for "
                                + what
                                + "; last seen: "
                                + shown.of(now));
            }
            pause();
        }
    }

    static void pause() throws InterruptedException {
        Thread.sleep(50);
    }

    static double seconds() {
        return System.nanoTime() / 1e9;
    }

    static double sinceNanos(long nanos) {
        return (System.nanoTime() - nanos) / 1e9;
    }
}
