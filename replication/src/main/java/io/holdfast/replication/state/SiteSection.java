package io.holdfast.replication.state;

import static io.holdfast.replication.state.StateValueCodec.epoch;
import static io.holdfast.replication.state.StateValueCodec.epochChange;
import static io.holdfast.replication.state.StateValueCodec.mbr;
import static io.holdfast.replication.state.StateValueCodec.parseRequirement;
import static io.holdfast.replication.state.StateValueCodec.suspensions;
import static io.holdfast.replication.state.StateValueCodec.uuid;

import io.holdfast.modeswitch.AckPolicy;
import io.holdfast.modeswitch.FailoverProfile;
import io.holdfast.replication.proto.cluster.v1.State;
import io.holdfast.replication.state.CommandReply.Code;
import io.holdfast.replication.state.CommandReply.Done;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.Site;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The state of the sites: the active site and since when, the nodes, replication status, and operators' settings. */
final class SiteSection extends ClusterStateSection {
    Epoch epoch = ClusterState.NO_EPOCH;

    @Nullable
    Mbr mbr;

    List<EpochRecord> epochs = List.of();
    ReplicationStatus replicationStatus = new ReplicationStatus(ReplicationStatus.Mode.ASYNC, 0, 0);
    PersistentMap<UUID, String> suspendedClients = PersistentMap.empty();

    @Nullable
    PendingSwitchover pendingSwitchover;

    List<PossiblyLostJob> lossLedger = List.of();

    @Nullable
    AbandonedSite abandonedSite;

    long forcedFailoverMicros;
    long recoveredMicros;
    boolean drNeverSynced;
    boolean otherSiteLost;
    boolean autoFailoverOff;
    AckPolicy ackPolicy = AckPolicy.AVAILABILITY;
    FailoverProfile.Requires autoFailoverRequires = FailoverProfile.Requires.METADATA;

    SiteSection(StateSections sections) {
        super(sections);
    }

    @Override
    void write(State.Builder builder) {
        builder.setEpoch(epoch(epoch));
        Mbr known = mbr;
        if (known != null) {
            builder.setMbr(mbr(known));
        }
        builder.getReplBuilder()
                .setState(replicationStatus.mode().name())
                .setSinceMicros(replicationStatus.sinceMicros())
                .setLastProtectedIndex(replicationStatus.lastProtectedIndex());
        for (EpochRecord e : epochs) {
            builder.addEpochsBuilder().setChange(epochChange(e.change())).setTimeMicros(e.timeMicros());
        }
        Map<UUID, String> clients = new TreeMap<>();
        suspendedClients.forEach(e -> clients.put(e.getKey(), e.getValue()));
        builder.addAllSuspended(suspensions(clients));
        PendingSwitchover drain = pendingSwitchover;
        if (drain != null) {
            builder.getDrainingBuilder()
                    .setTarget(drain.target().word())
                    .setSinceMicros(drain.sinceMicros())
                    .setReason(drain.reason())
                    .setOperator(drain.operator())
                    .setLimitMillis(drain.limitMillis());
        }
        for (PossiblyLostJob entry : lossLedger) {
            builder.addLossBuilder()
                    .setJob(uuid(entry.job()))
                    .setState(entry.atFork().name());
        }
        AbandonedSite lost = abandonedSite;
        if (lost != null) {
            builder.getAbandonedBuilder()
                    .setSite(lost.site().word())
                    .setTimeMicros(lost.timeMicros())
                    .setWho(lost.who())
                    .setReason(lost.reason());
        }
        builder.setForcedMicros(forcedFailoverMicros)
                .setRecoveredMicros(recoveredMicros)
                .setDrIsNew(drNeverSynced)
                .setOtherSiteLost(otherSiteLost)
                .setAutoFailoverOff(autoFailoverOff)
                .setProtectionPolicy(ackPolicy == AckPolicy.PROTECTION);
        if (autoFailoverRequires != FailoverProfile.Requires.METADATA) {
            builder.setAutoFailoverRequires(autoFailoverRequires.word());
        }
    }

    @Override
    void read(State proto) {
        epoch = epoch(proto.getEpoch());
        mbr = proto.hasMbr() ? mbr(proto.getMbr()) : null;
        replicationStatus = new ReplicationStatus(
                ReplicationStatus.Mode.ofWord(proto.getRepl().getState()),
                proto.getRepl().getSinceMicros(),
                proto.getRepl().getLastProtectedIndex());
        epochs = proto.getEpochsList().stream()
                .map(e -> new EpochRecord(epochChange(e.getChange()), e.getTimeMicros()))
                .toList();
        proto.getSuspendedList()
                .forEach(s -> suspendedClients = suspendedClients.with(uuid(s.getClient()), s.getReason()));
        if (proto.hasDraining()) {
            var d = proto.getDraining();
            pendingSwitchover = new PendingSwitchover(
                    Site.ofWord(d.getTarget()), d.getSinceMicros(), d.getReason(), d.getOperator(), d.getLimitMillis());
        }
        lossLedger = proto.getLossList().stream()
                .map(l -> new PossiblyLostJob(uuid(l.getJob()), JobState.ofWord(l.getState())))
                .toList();
        if (proto.hasAbandoned()) {
            var a = proto.getAbandoned();
            abandonedSite = new AbandonedSite(Site.ofWord(a.getSite()), a.getTimeMicros(), a.getWho(), a.getReason());
        }
        forcedFailoverMicros = proto.getForcedMicros();
        recoveredMicros = proto.getRecoveredMicros();
        drNeverSynced = proto.getDrIsNew();
        otherSiteLost = proto.getOtherSiteLost();
        autoFailoverOff = proto.getAutoFailoverOff();
        ackPolicy = proto.getProtectionPolicy() ? AckPolicy.PROTECTION : AckPolicy.AVAILABILITY;
        autoFailoverRequires =
                parseRequirement(proto.getAutoFailoverRequires()).orElse(FailoverProfile.Requires.METADATA);
    }

    CommandReply setSuspended(StateCommand.SetSuspended command) {
        suspendedClients = PersistentMap.empty();
        command.clients().forEach((id, why) -> suspendedClients = suspendedClients.with(id, why));
        return new Done(0);
    }

    CommandReply setAutoFailover(StateCommand.SetAutoFailover command, long nowMicros) {
        autoFailoverOff = !command.on();
        autoFailoverRequires = command.requires().orElse(autoFailoverRequires);
        recordNote(nowMicros, command.who(), command.auditText(), "");
        return new Done(0);
    }

    CommandReply setAckPolicy(StateCommand.SetAckPolicy command, long nowMicros) {
        if (command.policy() == AckPolicy.PROTECTION && sections.view().hasOneSite()) {
            return refuseForSingleSite("every write would be refused");
        }
        ackPolicy = command.policy();
        recordNote(nowMicros, command.who(), "ack policy " + command.policy().word() + ": " + command.reason(), "");
        return new Done(0);
    }

    CommandReply putMbr(StateCommand.PutMbr command, long nowMicros) {
        Mbr old = mbr;
        if (old != null && !old.cluster().equals(command.mbr().cluster())) {
            return refused(
                    Code.CONFLICT,
                    "Refused MBR of cluster %s: this is cluster %s."
                            .formatted(command.mbr().cluster(), old.cluster()),
                    "Send it to its own cluster.");
        }
        if (old != null && (old.revision() > 1 || command.mbr().revision() > 1)) {
            MbrRevisionRules change = new MbrRevisionRules(sections, old, command.mbr());
            Optional<CommandReply> refusal = change.refusal().or(() -> change.apply(nowMicros));
            if (refusal.isPresent()) {
                return refusal.get();
            }
        }
        mbr = command.mbr().with(epoch, epochs.getLast().change().lineage());
        return new Done(0);
    }

    /** Sets the replication status. SYNC ends a forced failover, and SYNC or CATCHUP reinstates an abandoned site. */
    CommandReply changeReplication(StateCommand.ReplStateChange command, long nowMicros) {
        if (replicationStatus.mode() != command.state().mode()) {
            sections.emit(new StateChangeEvent.ReplicationChanged(replicationStatus, command.state()));
        }
        replicationStatus = command.state();
        if (replicationStatus.mode() == ReplicationStatus.Mode.SYNC) {
            forcedFailoverMicros = 0;
            drNeverSynced = false;
            otherSiteLost = false;
        }
        AbandonedSite lost = abandonedSite;
        boolean heard = replicationStatus.mode() == ReplicationStatus.Mode.SYNC
                || replicationStatus.mode() == ReplicationStatus.Mode.CATCHUP;
        if (lost != null && heard) {
            abandonedSite = null;
            recordEvent(
                    "take site back",
                    nowMicros,
                    "system",
                    "the abandoned site is there again",
                    lost.site().word());
        }
        return new Done(0);
    }

    CommandReply changeEpoch(StateCommand.EpochChange command, long nowMicros) {
        if (command.epoch().compareTo(epoch) <= 0) {
            return refused(
                    Code.STALE_EPOCH,
                    "Refused a change to epoch %s: the cluster is in epoch %s.".formatted(command.epoch(), epoch),
                    "Take a higher epoch.");
        }
        boolean same = !epochs.isEmpty() && epochs.getLast().change().lineage().equals(command.lineage());
        boolean takenBack = !same && epoch.n() > 0 && command.epoch().site() == epoch.site();
        if (takenBack) {
            sections.jobs.cancelOpenJobs(command.epoch(), nowMicros);
        } else if (!same && epoch.n() > 0 && !isDrainedFor(command.epoch().site())) {
            return refused(
                    Code.CONFLICT,
                    "Refused the planned move to epoch %s: the record is not drained for site %s any more; %s jobs are open, %s pieces are not at the other site."
                            .formatted(
                                    command.epoch(),
                                    command.epoch().site().word(),
                                    sections.view().openJobs().size(),
                                    sections.view().awaitedPieces().size()),
                    "Take it back with 'holdfast failover --force' at site %s, then run switchover again."
                            .formatted(epoch.site().word()));
        }
        if (pendingSwitchover == null && epoch.n() > 0 && command.epoch().site() != epoch.site()) {
            forcedFailoverMicros = nowMicros;
        }
        // Within one lineage (profile p3), an undrained epoch change may lose the jobs at risk.
        if (same && (pendingSwitchover == null || !sections.view().jobsAtRisk().isEmpty())) {
            interruptJobs(command.epoch(), nowMicros);
        }
        beginEpoch(command, nowMicros, false);
        return new Done(0);
    }

    /** Checked again here because the draining leader may have been replaced by one that aborted the drain and opened jobs. */
    private boolean isDrainedFor(Site target) {
        PendingSwitchover drain = pendingSwitchover;
        return drain != null
                && drain.target() == target
                && sections.view().openJobs().isEmpty()
                && sections.view().awaitedPieces().isEmpty();
    }

    /** Puts the jobs at risk into the loss ledger, and cancels open jobs. */
    void interruptJobs(Epoch newEpoch, long nowMicros) {
        lossLedger = sections.view().jobsAtRisk().stream()
                .map(j -> new PossiblyLostJob(j.id(), j.state()))
                .toList();
        sections.jobs.cancelOpenJobs(newEpoch, nowMicros);
    }

    /** @param completesSwitchover whether the epoch already began in the drained parent lineage */
    void beginEpoch(StateCommand.EpochChange command, long nowMicros, boolean completesSwitchover) {
        List<EpochRecord> history =
                new ArrayList<>(completesSwitchover ? epochs.subList(0, epochs.size() - 1) : epochs);
        history.add(new EpochRecord(command, nowMicros));
        epochs = List.copyOf(history);
        epoch = command.epoch();
        pendingSwitchover = null;
        Mbr old = mbr;
        if (old != null) {
            mbr = old.with(command.epoch(), command.lineage());
        }
        String what = "epoch " + command.epoch() + ": " + command.reason();
        if (completesSwitchover) {
            recordNote(nowMicros, command.operator(), what, command.lineage().toString());
        } else {
            recordEvent(
                    "begin epoch",
                    nowMicros,
                    command.operator(),
                    what,
                    command.lineage().toString());
        }
    }

    CommandReply prepareSwitchover(StateCommand.SwitchPrepare command, long nowMicros) {
        PendingSwitchover drain = pendingSwitchover;
        if (drain != null && drain.target() != command.target()) {
            return refused(
                    Code.DRAINING,
                    "Refused: a switchover to site " + drain.target().word() + " is under way.",
                    "Abort it first.");
        }
        Optional<DivergenceReport> open = sections.divergence.reports.stream()
                .filter(DivergenceReport::isOpen)
                .findFirst();
        if (open.isPresent()) {
            return refused(
                    Code.CONFLICT,
                    ClusterState.unsignedReportMessage(open.get()),
                    "See: holdfast reconcile; then: holdfast reconcile sign");
        }
        if (command.target() == epoch.site()) {
            return refused(
                    Code.CONFLICT,
                    "Refused: site " + command.target().word() + " is active already.",
                    "Nothing needs to be done.");
        }
        PendingSwitchover requested = new PendingSwitchover(
                command.target(), nowMicros, command.reason(), command.operator(), command.limitMillis());
        if (drain == null) {
            pendingSwitchover = requested;
            recordNote(
                    nowMicros,
                    command.operator(),
                    PendingSwitchover.BEGIN_NOTE + command.reason(),
                    command.target().word());
        } else if (command.limitMillis() > 0) {
            // A repeated prepare restarts the time limit.
            pendingSwitchover = requested;
        }
        return new Done(0);
    }

    CommandReply abortSwitchover(StateCommand.SwitchAbort command, long nowMicros) {
        if (pendingSwitchover != null) {
            recordNote(
                    nowMicros,
                    pendingSwitchover.operator(),
                    "switchover aborted: " + command.reason(),
                    pendingSwitchover.target().word());
            pendingSwitchover = null;
        }
        return new Done(0);
    }

    CommandReply abandonSite(StateCommand.AbandonSite command, long nowMicros) {
        if (command.site() == epoch.site() || command.site() == Site.WITNESS) {
            return refused(
                    Code.CONFLICT,
                    "Refused: site "
                            + command.site().word()
                            + (command.site() == Site.WITNESS ? " stores no data." : " is the active one."),
                    "Abandon the other site.");
        }
        if (sections.view().hasOneSite()) {
            return refuseForSingleSite("there is no other one to abandon");
        }
        if (abandonedSite != null) {
            return new Done(0);
        }
        if (replicationStatus.mode() == ReplicationStatus.Mode.SYNC
                || replicationStatus.mode() == ReplicationStatus.Mode.CATCHUP) {
            return refused(
                    Code.CONFLICT,
                    "Refused: site %s is there, replication is %s."
                            .formatted(command.site().word(), replicationStatus.mode()),
                    "Only a site that is lost is abandoned.");
        }
        abandonedSite = new AbandonedSite(command.site(), nowMicros, command.who(), command.reason());
        recordNote(
                nowMicros,
                command.who(),
                "abandoned a site: " + command.reason(),
                command.site().word());
        return new Done(0);
    }

    /** Refuses new work during a switchover, since the other site would lack it. */
    Optional<CommandReply> refuseIfDraining(String what) {
        PendingSwitchover drain = pendingSwitchover;
        if (drain == null) {
            return Optional.empty();
        }
        return Optional.of(refused(
                Code.DRAINING,
                "Refused %s: a switchover to site %s is under way."
                        .formatted(what, drain.target().word()),
                "Start it again after the switchover."));
    }

    private CommandReply refuseForSingleSite(String consequence) {
        return refused(
                Code.CONFLICT,
                "Refused: this cluster has one site, and " + consequence + ".",
                "To add one: holdfast site add dr --host HOST");
    }
}
