package io.holdfast.replication.state;

import static io.holdfast.replication.state.StateValueCodec.epoch;
import static io.holdfast.replication.state.StateValueCodec.epochChange;
import static io.holdfast.replication.state.StateValueCodec.mbr;
import static io.holdfast.replication.state.StateValueCodec.requires;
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
    @Nullable Mbr mbr;
    List<EpochRecord> epochs = List.of();
    ReplicationStatus repl = new ReplicationStatus(ReplicationStatus.Mode.ASYNC, 0, 0);
    PersistentMap<UUID, String> suspended = PersistentMap.empty();
    @Nullable PendingSwitchover draining;
    List<PossiblyLostJob> loss = List.of();
    @Nullable AbandonedSite abandoned;
    long forcedMicros;
    long recoveredMicros;
    boolean drIsNew;
    boolean autoFailoverOff;
    AckPolicy ackPolicy = AckPolicy.AVAILABILITY;
    FailoverProfile.Requires autoFailoverRequires = FailoverProfile.Requires.METADATA;

    SiteSection(StateSections all) {
        super(all);
    }

    @Override
    void write(State.Builder b) {
        b.setEpoch(epoch(epoch));
        Mbr known = mbr;
        if (known != null) {
            b.setMbr(mbr(known));
        }
        b.getReplBuilder()
                .setState(repl.mode().name())
                .setSinceMicros(repl.sinceMicros())
                .setLastProtectedIndex(repl.lastProtectedIndex());
        for (EpochRecord e : epochs) {
            b.addEpochsBuilder().setChange(epochChange(e.change())).setTimeMicros(e.timeMicros());
        }
        Map<UUID, String> clients = new TreeMap<>();
        suspended.forEach(e -> clients.put(e.getKey(), e.getValue()));
        b.addAllSuspended(suspensions(clients));
        PendingSwitchover drain = draining;
        if (drain != null) {
            b.getDrainingBuilder()
                    .setTarget(drain.target().word())
                    .setSinceMicros(drain.sinceMicros())
                    .setReason(drain.reason())
                    .setOperator(drain.operator())
                    .setLimitMillis(drain.limitMillis());
        }
        for (PossiblyLostJob entry : loss) {
            b.addLossBuilder().setJob(uuid(entry.job())).setState(entry.atFork().name());
        }
        AbandonedSite lost = abandoned;
        if (lost != null) {
            b.getAbandonedBuilder()
                    .setSite(lost.site().word())
                    .setTimeMicros(lost.timeMicros())
                    .setWho(lost.who())
                    .setReason(lost.reason());
        }
        b.setForcedMicros(forcedMicros)
                .setRecoveredMicros(recoveredMicros)
                .setDrIsNew(drIsNew)
                .setAutoFailoverOff(autoFailoverOff)
                .setProtectionPolicy(ackPolicy == AckPolicy.PROTECTION);
        if (autoFailoverRequires != FailoverProfile.Requires.METADATA) {
            b.setAutoFailoverRequires(autoFailoverRequires.word());
        }
    }

    @Override
    void read(State p) {
        epoch = epoch(p.getEpoch());
        mbr = p.hasMbr() ? mbr(p.getMbr()) : null;
        repl =
                new ReplicationStatus(
                        ReplicationStatus.Mode.ofWord(p.getRepl().getState()),
                        p.getRepl().getSinceMicros(),
                        p.getRepl().getLastProtectedIndex());
        epochs =
                p.getEpochsList().stream()
                        .map(e -> new EpochRecord(epochChange(e.getChange()), e.getTimeMicros()))
                        .toList();
        p.getSuspendedList()
                .forEach(s -> suspended = suspended.with(uuid(s.getClient()), s.getReason()));
        if (p.hasDraining()) {
            var d = p.getDraining();
            draining =
                    new PendingSwitchover(
                            Site.ofWord(d.getTarget()),
                            d.getSinceMicros(),
                            d.getReason(),
                            d.getOperator(),
                            d.getLimitMillis());
        }
        loss =
                p.getLossList().stream()
                        .map(l ->
                                new PossiblyLostJob(
                                        uuid(l.getJob()), JobState.ofWord(l.getState())))
                        .toList();
        if (p.hasAbandoned()) {
            var a = p.getAbandoned();
            abandoned =
                    new AbandonedSite(
                            Site.ofWord(a.getSite()), a.getTimeMicros(), a.getWho(), a.getReason());
        }
        forcedMicros = p.getForcedMicros();
        recoveredMicros = p.getRecoveredMicros();
        drIsNew = p.getDrIsNew();
        autoFailoverOff = p.getAutoFailoverOff();
        ackPolicy = p.getProtectionPolicy() ? AckPolicy.PROTECTION : AckPolicy.AVAILABILITY;
        autoFailoverRequires =
                requires(p.getAutoFailoverRequires()).orElse(FailoverProfile.Requires.METADATA);
    }

    CommandReply suspend(StateCommand.SetSuspended c) {
        suspended = PersistentMap.empty();
        c.clients().forEach((id, why) -> suspended = suspended.with(id, why));
        return new Done(0);
    }

    CommandReply setAutoFailover(StateCommand.SetAutoFailover c, long now) {
        autoFailoverOff = !c.on();
        autoFailoverRequires = c.requires().orElse(autoFailoverRequires);
        note(now, c.who(), c.text(), "");
        return new Done(0);
    }

    CommandReply setAckPolicy(StateCommand.SetAckPolicy c, long now) {
        if (c.policy() == AckPolicy.PROTECTION && all.view().hasOneSite()) {
            return oneSite("every write would be refused");
        }
        ackPolicy = c.policy();
        note(now, c.who(), "ack policy " + c.policy().word() + ": " + c.reason(), "");
        return new Done(0);
    }

    CommandReply putMbr(StateCommand.PutMbr c, long now) {
        Mbr old = mbr;
        if (old != null && !old.cluster().equals(c.mbr().cluster())) {
            return refused(
                    Code.CONFLICT,
                    "Refused MBR of cluster "
                            + c.mbr().cluster()
                            + ": this is cluster "
                            + old.cluster()
                            + ".",
                    "Send it to its own cluster.");
        }
        if (old != null && (old.revision() > 1 || c.mbr().revision() > 1)) {
            MbrRevisionRules change = new MbrRevisionRules(all, old, c.mbr());
            Optional<CommandReply> refusal = change.refusal().or(() -> change.apply(now));
            if (refusal.isPresent()) {
                return refusal.get();
            }
        }
        mbr = c.mbr().with(epoch, epochs.getLast().change().lineage());
        return new Done(0);
    }

    /** Sets the replication status. SYNC ends a forced failover, and SYNC or CATCHUP reinstates an abandoned site. */
    CommandReply changeReplication(StateCommand.ReplStateChange c, long now) {
        if (repl.mode() != c.state().mode()) {
            all.tell(new StateChangeEvent.ReplicationChanged(repl, c.state()));
        }
        repl = c.state();
        if (repl.mode() == ReplicationStatus.Mode.SYNC) {
            forcedMicros = 0;
            drIsNew = false;
        }
        AbandonedSite lost = abandoned;
        boolean heard =
                repl.mode() == ReplicationStatus.Mode.SYNC
                        || repl.mode() == ReplicationStatus.Mode.CATCHUP;
        if (lost != null && heard) {
            abandoned = null;
            event(
                    "take site back",
                    now,
                    "system",
                    "the abandoned site is there again",
                    lost.site().word());
        }
        return new Done(0);
    }

    CommandReply changeEpoch(StateCommand.EpochChange c, long now) {
        if (c.epoch().compareTo(epoch) <= 0) {
            return refused(
                    Code.STALE_EPOCH,
                    "Refused a change to epoch "
                            + c.epoch()
                            + ": the cluster is in epoch "
                            + epoch
                            + ".",
                    "Take a higher epoch.");
        }
        boolean same = !epochs.isEmpty() && epochs.getLast().change().lineage().equals(c.lineage());
        boolean takenBack = !same && epoch.n() > 0 && c.epoch().site() == epoch.site();
        if (takenBack) {
            all.jobs.endOpen(c.epoch(), now);
        } else if (!same && epoch.n() > 0 && !isDrainedFor(c.epoch().site())) {
            return refused(
                    Code.CONFLICT,
                    "Refused the planned move to epoch "
                            + c.epoch()
                            + ": the record is not drained for site "
                            + c.epoch().site().word()
                            + " any more; "
                            + all.view().openJobs().size()
                            + " jobs are open, "
                            + all.view().awaitedPieces().size()
                            + " pieces are not at the other site.",
                    "Take it back with 'holdfast failover --force' at site "
                            + epoch.site().word()
                            + ", then run switchover again.");
        }
        if (draining == null && epoch.n() > 0 && c.epoch().site() != epoch.site()) {
            forcedMicros = now;
        }
        // Within one lineage (profile p3), an undrained epoch change may lose the jobs at risk.
        if (same && (draining == null || !all.view().atRisk().isEmpty())) {
            interrupt(c.epoch(), now);
        }
        beginEpoch(c, now, false);
        return new Done(0);
    }

    /** Checked again here because the draining leader may have been replaced by one that aborted the drain and opened jobs. */
    private boolean isDrainedFor(Site target) {
        PendingSwitchover drain = draining;
        return drain != null
                && drain.target() == target
                && all.view().openJobs().isEmpty()
                && all.view().awaitedPieces().isEmpty();
    }

    /** Puts the jobs at risk into the loss ledger, and cancels open jobs. */
    void interrupt(Epoch by, long now) {
        loss =
                all.view().atRisk().stream()
                        .map(j -> new PossiblyLostJob(j.id(), j.state()))
                        .toList();
        all.jobs.endOpen(by, now);
    }

    /** @param completesSwitchover whether the epoch already began in the drained parent lineage */
    void beginEpoch(StateCommand.EpochChange c, long now, boolean completes) {
        List<EpochRecord> history =
                new ArrayList<>(completes ? epochs.subList(0, epochs.size() - 1) : epochs);
        history.add(new EpochRecord(c, now));
        epochs = List.copyOf(history);
        epoch = c.epoch();
        draining = null;
        Mbr old = mbr;
        if (old != null) {
            mbr = old.with(c.epoch(), c.lineage());
        }
        String what = "epoch " + c.epoch() + ": " + c.reason();
        if (completes) {
            note(now, c.operator(), what, c.lineage().toString());
        } else {
            event("begin epoch", now, c.operator(), what, c.lineage().toString());
        }
    }

    CommandReply switchPrepare(StateCommand.SwitchPrepare c, long now) {
        PendingSwitchover drain = draining;
        if (drain != null && drain.target() != c.target()) {
            return refused(
                    Code.DRAINING,
                    "Refused: a switchover to site " + drain.target().word() + " is under way.",
                    "Abort it first.");
        }
        Optional<DivergenceReport> open =
                all.returns.reports.stream().filter(DivergenceReport::isOpen).findFirst();
        if (open.isPresent()) {
            return refused(
                    Code.CONFLICT,
                    ClusterState.unsigned(open.get()),
                    "See: holdfast reconcile; then: holdfast reconcile sign");
        }
        if (c.target() == epoch.site()) {
            return refused(
                    Code.CONFLICT,
                    "Refused: site " + c.target().word() + " is active already.",
                    "Nothing needs to be done.");
        }
        if (drain == null) {
            draining =
                    new PendingSwitchover(
                            c.target(), now, c.reason(), c.operator(), c.limitMillis());
            note(now, c.operator(), "switchover begins: " + c.reason(), c.target().word());
        } else if (c.limitMillis() > 0) {
            // A repeated prepare restarts the time limit.
            draining =
                    new PendingSwitchover(
                            c.target(), now, c.reason(), c.operator(), c.limitMillis());
        }
        return new Done(0);
    }

    CommandReply switchAbort(StateCommand.SwitchAbort c, long now) {
        if (draining != null) {
            note(
                    now,
                    draining.operator(),
                    "switchover aborted: " + c.reason(),
                    draining.target().word());
            draining = null;
        }
        return new Done(0);
    }

    CommandReply abandonSite(StateCommand.AbandonSite c, long now) {
        if (c.site() == epoch.site() || c.site() == Site.WITNESS) {
            return refused(
                    Code.CONFLICT,
                    "Refused: site "
                            + c.site().word()
                            + (c.site() == Site.WITNESS
                                    ? " stores no data."
                                    : " is the active one."),
                    "Abandon the other site.");
        }
        if (all.view().hasOneSite()) {
            return oneSite("there is no other one to abandon");
        }
        if (abandoned != null) {
            return new Done(0);
        }
        if (repl.mode() == ReplicationStatus.Mode.SYNC
                || repl.mode() == ReplicationStatus.Mode.CATCHUP) {
            return refused(
                    Code.CONFLICT,
                    "Refused: site "
                            + c.site().word()
                            + " is there, replication is "
                            + repl.mode()
                            + ".",
                    "Only a site that is lost is abandoned.");
        }
        abandoned = new AbandonedSite(c.site(), now, c.who(), c.reason());
        note(now, c.who(), "abandoned a site: " + c.reason(), c.site().word());
        return new Done(0);
    }

    /** Refuses new work during a switchover, since the other site would lack it. */
    Optional<CommandReply> whileDraining(String what) {
        PendingSwitchover drain = draining;
        if (drain == null) {
            return Optional.empty();
        }
        return Optional.of(
                refused(
                        Code.DRAINING,
                        "Refused "
                                + what
                                + ": a switchover to site "
                                + drain.target().word()
                                + " is under way.",
                        "Start it again after the switchover."));
    }

    private CommandReply oneSite(String so) {
        return refused(
                Code.CONFLICT,
                "Refused: this cluster has one site, and " + so + ".",
                "To add one: holdfast site add dr --host HOST");
    }
}
