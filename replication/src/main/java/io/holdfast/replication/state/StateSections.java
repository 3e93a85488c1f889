package io.holdfast.replication.state;

import io.holdfast.replication.proto.cluster.v1.State;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * All sections of a {@link ClusterState}. The next state is built in a copy that shares unchanged data, and is confined to one
 * thread until complete.
 */
final class StateSections {
    SiteSection site;
    ResourceSection resources;
    JobSection jobs;
    RetentionSection retention;
    StorageFailoverSection storages;
    AlertSection alerts;
    DivergenceSection divergence;
    SeedSnapshotSection seeds;
    AuditAndReplySection journal;

    private final List<StateChangeEvent> events = new ArrayList<>();

    /** Set by a command whose changes must be kept even though it is refused. */
    boolean keepChangesOnRefusal;

    StateSections() {
        site = new SiteSection(this);
        resources = new ResourceSection(this);
        jobs = new JobSection(this);
        retention = new RetentionSection(this);
        storages = new StorageFailoverSection(this);
        alerts = new AlertSection(this);
        divergence = new DivergenceSection(this);
        seeds = new SeedSnapshotSection(this);
        journal = new AuditAndReplySection(this);
    }

    StateSections(StateSections before) {
        site = ClusterStateSection.copy(before.site, this);
        resources = ClusterStateSection.copy(before.resources, this);
        jobs = ClusterStateSection.copy(before.jobs, this);
        retention = ClusterStateSection.copy(before.retention, this);
        storages = ClusterStateSection.copy(before.storages, this);
        alerts = ClusterStateSection.copy(before.alerts, this);
        divergence = ClusterStateSection.copy(before.divergence, this);
        seeds = ClusterStateSection.copy(before.seeds, this);
        journal = ClusterStateSection.copy(before.journal, this);
    }

    void emit(StateChangeEvent event) {
        events.add(event);
    }

    /** Returns the changes since this copy was made, in order. */
    List<StateChangeEvent> events() {
        return List.copyOf(events);
    }

    /** Replaces all sections with copies of another state's. */
    void replaceWith(ClusterState other) {
        StateSections theirs = new StateSections(other.sections());
        sectionsOf(theirs).forEach(part -> part.sections = this);
        site = theirs.site;
        resources = theirs.resources;
        jobs = theirs.jobs;
        retention = theirs.retention;
        storages = theirs.storages;
        alerts = theirs.alerts;
        divergence = theirs.divergence;
        seeds = theirs.seeds;
        journal = theirs.journal;
    }

    private static List<ClusterStateSection> sectionsOf(StateSections s) {
        return List.of(
                s.site, s.resources, s.jobs, s.retention, s.storages, s.alerts, s.divergence, s.seeds, s.journal);
    }

    /** Returns a view of the state under construction, which callers must not retain. */
    ClusterState view() {
        return new ClusterState(this);
    }

    void write(State.Builder builder) {
        sectionsOf(this).forEach(part -> part.write(builder));
    }

    void read(State proto) {
        sectionsOf(this).forEach(part -> part.read(proto));
    }

    CommandReply apply(CommandEntry entry, long index, Optional<ClusterState> expectedSeed) {
        long now = entry.timeMicros();
        return switch (entry.command()) {
            case StateCommand.PutMbr c -> site.putMbr(c, now);
            case StateCommand.PutResource c -> resources.put(c, now);
            case StateCommand.DeleteResource c -> resources.delete(c);
            case StateCommand.JobOpened c -> jobs.openJob(c, now);
            case StateCommand.JobAmended c -> jobs.amendJob(c);
            case StateCommand.JobEnded c -> jobs.endJob(c, now);
            case StateCommand.ProtectedMark c -> jobs.markProtected(c, now);
            case StateCommand.PieceRecovered c -> jobs.mergeRecovered(c);
            case StateCommand.ReplStateChange c -> site.changeReplication(c, now);
            case StateCommand.EpochChange c -> site.changeEpoch(c, now);
            case StateCommand.SwitchPrepare c -> site.prepareSwitchover(c, now);
            case StateCommand.SwitchAbort c -> site.abortSwitchover(c, now);
            case StateCommand.SetSuspended c -> site.setSuspended(c);
            case StateCommand.AbandonSite c -> site.abandonSite(c, now);
            case StateCommand.SetAutoFailover c -> site.setAutoFailover(c, now);
            case StateCommand.SetAckPolicy c -> site.setAckPolicy(c, now);
            case StateCommand.AuditNote c ->
                journal.add(new AuditRecord(now, site.epoch, c.who(), c.what(), c.subject()));
            case StateCommand.DeedsNoted c -> journal.appendDeeds(c, now);
            case StateCommand.SeedBegin c -> seeds.begin(c);
            case StateCommand.SeedChunk c -> seeds.appendChunk(c);
            case StateCommand.SeedEnd c -> seeds.end(c, now, index, expectedSeed);
            case StateCommand.ReportBegin c -> divergence.beginUpload(c);
            case StateCommand.ReportChunk c -> divergence.appendChunk(c);
            case StateCommand.ReportEnd c -> divergence.finishUpload(c, now);
            case StateCommand.ReportSigned c -> divergence.sign(c, now);
            case StateCommand.StorageFailover c -> storages.failover(c, now);
            case StateCommand.StorageFailback c -> storages.failback(c, now);
            case StateCommand.AlertTold c -> alerts.recordSent(c, now);
            case StateCommand.Expire c -> retention.expire(c, now);
            case StateCommand.ExpirySettled c -> retention.removeSettled(c);
            case StateCommand.EndLater c -> retention.scheduleExpiry(c, now);
            case StateCommand.TakeBack c -> retention.cancelPending(c, now);
            case StateCommand.HoldAdd c -> retention.addHold(c, now);
            case StateCommand.HoldRelease c -> retention.releaseHold(c, now);
            case StateCommand.GcBegin c -> retention.beginGcRun(c, now);
            case StateCommand.GcEnd c -> retention.endGcRun(c, now);
        };
    }
}
