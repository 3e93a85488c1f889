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
    RetentionSection lifetime;
    StorageFailoverSection storages;
    AlertSection alerts;
    DivergenceSection returns;
    SeedSnapshotSection seeds;
    AuditAndReplySection journal;

    private final List<StateChangeEvent> events = new ArrayList<>();

    /** Set by a command whose changes must be kept even though it is refused. */
    boolean keepsOnRefusal;

    StateSections() {
        site = new SiteSection(this);
        resources = new ResourceSection(this);
        jobs = new JobSection(this);
        lifetime = new RetentionSection(this);
        storages = new StorageFailoverSection(this);
        alerts = new AlertSection(this);
        returns = new DivergenceSection(this);
        seeds = new SeedSnapshotSection(this);
        journal = new AuditAndReplySection(this);
    }

    StateSections(StateSections before) {
        site = ClusterStateSection.copy(before.site, this);
        resources = ClusterStateSection.copy(before.resources, this);
        jobs = ClusterStateSection.copy(before.jobs, this);
        lifetime = ClusterStateSection.copy(before.lifetime, this);
        storages = ClusterStateSection.copy(before.storages, this);
        alerts = ClusterStateSection.copy(before.alerts, this);
        returns = ClusterStateSection.copy(before.returns, this);
        seeds = ClusterStateSection.copy(before.seeds, this);
        journal = ClusterStateSection.copy(before.journal, this);
    }

    void tell(StateChangeEvent event) {
        events.add(event);
    }

    /** Returns the changes since this copy was made, in order. */
    List<StateChangeEvent> events() {
        return List.copyOf(events);
    }

    /** Replaces all sections with copies of another state's. */
    void take(ClusterState other) {
        StateSections theirs = new StateSections(other.sections());
        all(theirs).forEach(part -> part.all = this);
        site = theirs.site;
        resources = theirs.resources;
        jobs = theirs.jobs;
        lifetime = theirs.lifetime;
        storages = theirs.storages;
        alerts = theirs.alerts;
        returns = theirs.returns;
        seeds = theirs.seeds;
        journal = theirs.journal;
    }

    private static List<ClusterStateSection> all(StateSections s) {
        return List.of(
                s.site,
                s.resources,
                s.jobs,
                s.lifetime,
                s.storages,
                s.alerts,
                s.returns,
                s.seeds,
                s.journal);
    }

    /** Returns a view of the state under construction, which callers must not retain. */
    ClusterState view() {
        return new ClusterState(this);
    }

    void write(State.Builder b) {
        all(this).forEach(part -> part.write(b));
    }

    void read(State p) {
        all(this).forEach(part -> part.read(p));
    }

    CommandReply perform(CommandEntry entry, long index, Optional<ClusterState> known) {
        long now = entry.timeMicros();
        return switch (entry.command()) {
            case StateCommand.PutMbr c -> site.putMbr(c, now);
            case StateCommand.PutResource c -> resources.put(c, now);
            case StateCommand.DeleteResource c -> resources.delete(c);
            case StateCommand.JobOpened c -> jobs.opened(c, now);
            case StateCommand.JobEnded c -> jobs.ended(c, now);
            case StateCommand.ProtectedMark c -> jobs.markProtected(c, now);
            case StateCommand.PieceRecovered c -> jobs.recovered(c);
            case StateCommand.ReplStateChange c -> site.changeReplication(c, now);
            case StateCommand.EpochChange c -> site.changeEpoch(c, now);
            case StateCommand.SwitchPrepare c -> site.switchPrepare(c, now);
            case StateCommand.SwitchAbort c -> site.switchAbort(c, now);
            case StateCommand.SetSuspended c -> site.suspend(c);
            case StateCommand.AbandonSite c -> site.abandonSite(c, now);
            case StateCommand.SetAutoFailover c -> site.setAutoFailover(c, now);
            case StateCommand.SetAckPolicy c -> site.setAckPolicy(c, now);
            case StateCommand.AuditNote c ->
                    journal.add(new AuditRecord(now, site.epoch, c.who(), c.what(), c.subject()));
            case StateCommand.DeedsNoted c -> journal.enter(c, now);
            case StateCommand.SeedBegin c -> seeds.begin(c);
            case StateCommand.SeedChunk c -> seeds.chunk(c);
            case StateCommand.SeedEnd c -> seeds.end(c, now, index, known);
            case StateCommand.ReportBegin c -> returns.begin(c);
            case StateCommand.ReportChunk c -> returns.chunk(c);
            case StateCommand.ReportEnd c -> returns.end(c, now);
            case StateCommand.ReportSigned c -> returns.sign(c, now);
            case StateCommand.StorageFailover c -> storages.failover(c, now);
            case StateCommand.StorageFailback c -> storages.failback(c, now);
            case StateCommand.AlertTold c -> alerts.told(c, now);
            case StateCommand.Expire c -> lifetime.expire(c, now);
            case StateCommand.ExpirySettled c -> lifetime.settled(c);
            case StateCommand.EndLater c -> lifetime.endLater(c, now);
            case StateCommand.TakeBack c -> lifetime.takeBack(c, now);
            case StateCommand.HoldAdd c -> lifetime.holdAdd(c, now);
            case StateCommand.HoldRelease c -> lifetime.holdRelease(c, now);
            case StateCommand.GcBegin c -> lifetime.gcBegin(c, now);
            case StateCommand.GcEnd c -> lifetime.gcEnd(c, now);
        };
    }
}
