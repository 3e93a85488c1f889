package io.holdfast.node.retention;

import com.google.common.collect.Lists;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.PendingExpiry;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Micros;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The period in which {@code undelete} can cancel an expiry by retention. Expiry is final, so retention first records a
 * {@link PendingExpiry} and re-evaluates when it is due.
 */
record UndeletePeriod(RaftClusterStateStore stateStore, Duration period) {
    private static final String EXPIRY_ACTOR = "retention";

    /** Leaves capacity for operators' pending expiries. Beyond this limit, backups expire without notice. */
    private static final int MAX_PENDING_EXPIRIES = ClusterState.MAX_PENDING_EXPIRIES / 2;

    /** Records a pending expiry for each backup that has none, and returns the backups to expire now. */
    List<StateCommand.Expiring> scheduleExpiries(List<StateCommand.Expiring> unwanted, long nowMicros) {
        if (period.isZero()) {
            return unwanted;
        }
        ClusterState state = stateStore.state();
        int remaining = MAX_PENDING_EXPIRIES - state.pendingExpiries().size();
        List<StateCommand.Expiring> fresh = new ArrayList<>();
        List<StateCommand.Expiring> due = new ArrayList<>();
        for (StateCommand.Expiring one : unwanted) {
            Optional<PendingExpiry> pending = state.pendingExpiry(one.piece());
            if (pending.isEmpty() && fresh.size() < remaining) {
                fresh.add(one);
            } else if (pending.isEmpty() || pending.get().dueMicros() <= nowMicros) {
                due.add(one);
            }
        }
        for (List<StateCommand.Expiring> some : Lists.partition(fresh, StateCommand.MAX_EXPIRING_PIECES)) {
            stateStore.submit(new StateCommand.EndLater(
                    some,
                    Optional.empty(),
                    nowMicros + Micros.of(period),
                    EXPIRY_ACTOR,
                    PendingExpiry.RETENTION_REASON));
        }
        return due;
    }

    /** Cancels retention's pending expiries of backups that their policy keeps again. */
    void cancelExpiries(List<UUID> kept) {
        for (List<UUID> some : Lists.partition(scheduledAmong(kept), StateCommand.MAX_EXPIRING_PIECES)) {
            stateStore.submit(new StateCommand.TakeBack(some, EXPIRY_ACTOR, "it is kept again"));
        }
    }

    /** Puts undeleted backups on hold if retention had scheduled their expiry, or the next round would schedule it again. */
    void holdUndeleted(List<UUID> ids, String operator) {
        for (UUID piece : scheduledAmong(ids)) {
            stateStore.submit(new StateCommand.HoldAdd(
                    UUID.randomUUID(),
                    Optional.of(piece),
                    Optional.empty(),
                    operator,
                    "undeleted after retention had ended it"));
        }
    }

    private List<UUID> scheduledAmong(List<UUID> ids) {
        ClusterState state = stateStore.state();
        return ids.stream()
                .filter(id -> state.pendingExpiry(id)
                        .filter(PendingExpiry::isFromRetention)
                        .isPresent())
                .distinct()
                .toList();
    }
}
