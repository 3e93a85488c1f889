package io.holdfast.node.site;

import io.holdfast.modeswitch.EpochChangeKind;
import io.holdfast.modeswitch.SiteEvent;
import io.holdfast.replication.raft.RaftHostEventListener;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Mbr;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Keeps the MBR file and the site state machine in sync with Raft's events and the applied state.
 *
 * @param currentLineage this node's lineage; events of others are ignored
 * @param eventSink receives events for the site state machine
 * @param mbrSink receives the newest MBR
 */
public record AppliedStateListener(Supplier<UUID> currentLineage, Consumer<SiteEvent> eventSink, Consumer<Mbr> mbrSink)
        implements RaftHostEventListener {
    @Override
    public void applied(UUID lineage, long term, long index, ClusterState state) {
        if (!lineage.equals(currentLineage.get()) || !state.isSeeded()) {
            return;
        }
        state.mbr().ifPresent(mbrSink);
        endingSwitchover(lineage, state).ifPresent(eventSink);
    }

    /** Returns the switchover that has ended a lineage, if any. */
    static Optional<SiteEvent.SwitchoverApplied> endingSwitchover(UUID lineage, ClusterState state) {
        if (state.epochs().isEmpty()) {
            return Optional.empty();
        }
        StateCommand.EpochChange change = state.epochs().getLast().change();
        return change.lineage().equals(lineage) || change.kind() != EpochChangeKind.PLANNED
                ? Optional.empty()
                : Optional.of(new SiteEvent.SwitchoverApplied(change.epoch(), change.coordinator()));
    }
}
