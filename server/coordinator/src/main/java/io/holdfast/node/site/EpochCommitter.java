package io.holdfast.node.site;

import com.google.protobuf.ByteString;
import io.holdfast.modeswitch.EpochChangeKind;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.state.ClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.raft.CommittedWrite;
import io.holdfast.replication.raft.RaftGroupSpec;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;

/** Writes the changes of epoch that the site state machine has decided into the cluster state, with the operator and reason of their command. Blocks. */
record EpochCommitter(
        String nodeId,
        Site site,
        UUID cluster,
        ClusterStateStore stateStore,
        SiteDependencies.PeerReports peerReports,
        SiteDependencies.Steps switchSteps,
        SwitchCommands commands) {
    private static final Duration RETRY_DELAY = Duration.ofMillis(50);

    /** Seeds the new lineage from the longest tail and opens its epoch. */
    void promote(Epoch epoch, EpochChangeKind kind) throws IOException, InterruptedException {
        RunningSiteSwitch command = commands.current();
        boolean forced = kind == EpochChangeKind.FORCED;
        String reason = forced && command != null ? command.reason : defaultReason(kind);
        String operator = command == null ? "node " + nodeId : command.operator;
        UUID lineage = RaftGroupSpec.idOf(cluster, epoch);
        ClusterState state = switchSteps.seed(lineage, epoch, kind, reason, operator, forced ? lastContactMicros() : 0);
        stateStore.useLineage(lineage);
        commands.recordStep("epoch change", "committed in lineage " + lineage);
        stateStore.submitAfterElection(
                StateQueries.of(state).suspensionCommand(site), StateQueries.idOf("suspended/" + epoch));
        commands.recordStep("rewrite map", site == Site.DR ? "addresses lead to DR" : "addresses lead to local");
    }

    /** Commits an epoch change within the same lineage (P3). The state machine is notified when it is applied. */
    void changeEpoch(Epoch epoch, Epoch parent, EpochChangeKind kind, String coordinator, UUID operation) {
        RunningSiteSwitch command = commands.current();
        RunningSiteSwitch asker = command == null || command.result.isDone() ? null : command;
        String reason = switch (kind) {
            case AUTOMATIC ->
                "failover: automatic; site %s was lost at node %s and at the witness"
                        .formatted(parent.site().word(), nodeId);
            case FORCED, PLANNED, FIRST -> asker != null ? asker.reason : defaultReason(kind);
        };
        UUID lineage = stateStore.lineage();
        stateStore.changeEpoch(
                new StateCommand.EpochChange(
                        epoch,
                        lineage,
                        Optional.of(lineage),
                        0,
                        stateStore.appliedIndex(),
                        ByteString.EMPTY,
                        kind,
                        coordinator,
                        reason,
                        asker != null ? asker.operator : "node " + nodeId,
                        kind.isFailover() ? lastContactMicros() : 0),
                parent,
                operation);
        commands.recordStep("epoch change", epoch + " committed in the same lineage");
    }

    /** Returns the reason to record when no operator's command is waiting at this node. */
    private static String defaultReason(EpochChangeKind kind) {
        return switch (kind) {
            case FIRST -> "init";
            case PLANNED -> "switchover";
            case FORCED -> "failover: forced";
            case AUTOMATIC -> "failover: automatic";
        };
    }

    /** Returns when the lost site last responded, for the loss ledger; 0 if not since this node started. */
    private long lastContactMicros() {
        return peerReports.lastContactMicros().orElse(0L);
    }

    /** Commits the switchover's abort, retrying while this node leads, and then fails the command. */
    void abortDrain(Epoch epoch) throws InterruptedException {
        RunningSiteSwitch command = commands.current();
        StateCommand abort = new StateCommand.SwitchAbort("it did not drain or catch up in time");
        UUID operation = UUID.randomUUID();
        try {
            while (!trySubmit(abort, operation) && stateStore.isLeader()) {
                Thread.sleep(RETRY_DELAY);
            }
            commands.recordStep("abort", "continues in epoch " + epoch);
        } finally {
            commands.onAborted(command);
        }
    }

    /** @return false if the write is not known to have succeeded */
    private boolean trySubmit(StateCommand command, UUID operation) {
        try {
            stateStore.submit(command, operation);
            return true;
        } catch (ApiException e) {
            return switch (e.kind()) {
                case UNKNOWN, UNAVAILABLE -> false;
                case REFUSED, STALE_EPOCH, NOT_FOUND, USAGE, FAILED -> throw e;
            };
        }
    }

    /** The last write of the drained lineage; returns once the other site has it. */
    void handOver(Epoch epoch, EpochChangeKind kind, String coordinator) throws IOException, InterruptedException {
        RunningSiteSwitch command = commands.current();
        CommittedWrite written = stateStore.submit(
                changeToNewLineage(
                        epoch,
                        kind,
                        coordinator,
                        command == null ? defaultReason(kind) : command.reason,
                        command == null ? "node " + nodeId : command.operator),
                StateQueries.idOf("handover/" + epoch));
        while (!stateStore.awaitProtected(written.index(), Duration.ofMillis(500))) {
            if (peerReports.isServing(epoch.site(), epoch)) {
                break; // the other site applied the entry and took over before its acknowledgement
                // arrived
            }
            if (!stateStore.isLeader()) {
                throw new IOException("this node is no longer the leader; the next leader continues");
            }
        }
        commands.recordStep(
                "epoch change",
                epoch + " committed, and at site " + epoch.site().word());
    }

    /** Ends the drained lineage with this site active. Refused if it was already handed over to the other site. */
    void rollBackSwitchover(Epoch epoch, Epoch parent, String coordinator) {
        stateStore.changeEpoch(
                changeToNewLineage(
                        epoch, EpochChangeKind.PLANNED, coordinator, "switchover: taken back", "node " + nodeId),
                parent,
                StateQueries.idOf("take back/" + epoch + "/" + nodeId));
    }

    private StateCommand.EpochChange changeToNewLineage(
            Epoch epoch, EpochChangeKind kind, String coordinator, String reason, String operator) {
        return new StateCommand.EpochChange(
                epoch,
                RaftGroupSpec.idOf(cluster, epoch),
                Optional.of(stateStore.lineage()),
                0,
                stateStore.appliedIndex(),
                ByteString.EMPTY,
                kind,
                coordinator,
                reason,
                operator,
                0);
    }
}
