package io.holdfast.node.retention;

import com.google.common.collect.Lists;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.PendingExpiry;
import io.holdfast.replication.state.StateCommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The period in which {@code undelete} can cancel an expiry by retention. Expiry is final, so retention first records a
 * {@link PendingExpiry} and re-evaluates when it is due.
 */
final class UndeletePeriod {
    private static final String WHO = "retention";
    private static final String REASON = "its policy no longer keeps it";

    /** Leaves capacity for operators' pending expiries. Beyond this limit, backups expire without notice. */
    private static final int MOST = ClusterState.MAX_ENDINGS / 2;

    private final RaftClusterStateStore log;
    private final Duration period;

    UndeletePeriod(RaftClusterStateStore log, Duration period) {
        this.log = log;
        this.period = period;
    }

    /** Whether a pending expiry was created by retention rather than by an operator. */
    static boolean isOne(PendingExpiry ending) {
        return ending.piece().isPresent() && ending.reason().equals(REASON);
    }

    /** Records a pending expiry for each backup that has none, and returns the backups to expire now. */
    List<StateCommand.Expiring> announce(List<StateCommand.Expiring> unwanted, long nowMicros) {
        if (period.isZero()) {
            return unwanted;
        }
        ClusterState state = log.state();
        int room = MOST - state.endings().size();
        List<StateCommand.Expiring> fresh = new ArrayList<>();
        List<StateCommand.Expiring> due = new ArrayList<>();
        for (StateCommand.Expiring one : unwanted) {
            Optional<PendingExpiry> ending = state.ending(one.piece());
            if (ending.isEmpty() && fresh.size() < room) {
                fresh.add(one);
            } else if (ending.isEmpty() || ending.get().dueMicros() <= nowMicros) {
                due.add(one);
            }
        }
        for (List<StateCommand.Expiring> some : Lists.partition(fresh, StateCommand.MAX_EXPIRING)) {
            log.submit(
                    new StateCommand.EndLater(
                            some,
                            Optional.empty(),
                            nowMicros + period.toMillis() * 1_000,
                            WHO,
                            REASON));
        }
        return due;
    }

    /** Cancels retention's pending expiries of backups that their policy keeps again. */
    void withdraw(List<UUID> kept) {
        for (List<UUID> some : Lists.partition(announced(kept), StateCommand.MAX_EXPIRING)) {
            log.submit(new StateCommand.TakeBack(some, WHO, "it is kept again"));
        }
    }

    /** Puts undeleted backups on hold if retention had scheduled their expiry, or the next round would schedule it again. */
    void hold(List<UUID> ids, String who) {
        for (UUID piece : announced(ids)) {
            log.submit(
                    new StateCommand.HoldAdd(
                            UUID.randomUUID(),
                            Optional.of(piece),
                            Optional.empty(),
                            who,
                            "undeleted after retention had ended it"));
        }
    }

    private List<UUID> announced(List<UUID> ids) {
        ClusterState state = log.state();
        return ids.stream()
                .filter(id -> state.ending(id).filter(UndeletePeriod::isOne).isPresent())
                .distinct()
                .toList();
    }
}
