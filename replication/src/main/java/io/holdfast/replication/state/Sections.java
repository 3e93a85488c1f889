package io.holdfast.replication.state;

import io.holdfast.replication.proto.cluster.v1.State;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * All parts of a {@link ClusterState}. Those of a state stay as they are; the next state is made in a copy, which
 * shares what does not change. Confined to one thread while it is made.
 */
final class Sections {
    SiteSection site;
    ResourceSection resources;
    JobSection jobs;
    LifetimeSection lifetime;
    StorageSection storages;
    AlertSection alerts;
    ReturnSection returns;
    SeedSection seeds;
    JournalSection journal;

    private final List<RecordEvent> events = new ArrayList<>();

    /** Whether a command that is refused has changed something nevertheless. */
    boolean keepsOnRefusal;

    Sections() {
        site = new SiteSection(this);
        resources = new ResourceSection(this);
        jobs = new JobSection(this);
        lifetime = new LifetimeSection(this);
        storages = new StorageSection(this);
        alerts = new AlertSection(this);
        returns = new ReturnSection(this);
        seeds = new SeedSection(this);
        journal = new JournalSection(this);
    }

    Sections(Sections before) {
        site = Section.copy(before.site, this);
        resources = Section.copy(before.resources, this);
        jobs = Section.copy(before.jobs, this);
        lifetime = Section.copy(before.lifetime, this);
        storages = Section.copy(before.storages, this);
        alerts = Section.copy(before.alerts, this);
        returns = Section.copy(before.returns, this);
        seeds = Section.copy(before.seeds, this);
        journal = Section.copy(before.journal, this);
    }

    /** A section has changed something. */
    void tell(RecordEvent event) {
        events.add(event);
    }

    /** What has changed since this was copied, in its order. */
    List<RecordEvent> events() {
        return List.copyOf(events);
    }

    /** Becomes what another state is. */
    void take(ClusterState other) {
        Sections theirs = new Sections(other.sections());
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

    private static List<Section> all(Sections s) {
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

    /** As far as it is made; not to be kept. */
    ClusterState view() {
        return new ClusterState(this);
    }

    void write(State.Builder b) {
        all(this).forEach(part -> part.write(b));
    }

    void read(State p) {
        all(this).forEach(part -> part.read(p));
    }

    Reply perform(Entry entry, long index, Optional<ClusterState> known) {
        long now = entry.timeMicros();
        return switch (entry.command()) {
            case Command.PutMbr c -> site.putMbr(c, now);
            case Command.PutResource c -> resources.put(c, now);
            case Command.DeleteResource c -> resources.delete(c);
            case Command.JobOpened c -> jobs.opened(c, now);
            case Command.JobEnded c -> jobs.ended(c, now);
            case Command.ProtectedMark c -> jobs.markProtected(c, now);
            case Command.PieceRecovered c -> jobs.recovered(c);
            case Command.ReplStateChange c -> site.changeReplication(c, now);
            case Command.EpochChange c -> site.changeEpoch(c, now);
            case Command.SwitchPrepare c -> site.switchPrepare(c, now);
            case Command.SwitchAbort c -> site.switchAbort(c, now);
            case Command.SetSuspended c -> site.suspend(c);
            case Command.AbandonSite c -> site.abandonSite(c, now);
            case Command.SetAutoFailover c -> site.setAutoFailover(c, now);
            case Command.SetAckPolicy c -> site.setAckPolicy(c, now);
            case Command.AuditNote c ->
                    journal.add(new AuditRecord(now, site.epoch, c.who(), c.what(), c.subject()));
            case Command.DeedsNoted c -> journal.enter(c, now);
            case Command.SeedBegin c -> seeds.begin(c);
            case Command.SeedChunk c -> seeds.chunk(c);
            case Command.SeedEnd c -> seeds.end(c, now, index, known);
            case Command.ReportBegin c -> returns.begin(c);
            case Command.ReportChunk c -> returns.chunk(c);
            case Command.ReportEnd c -> returns.end(c, now);
            case Command.ReportSigned c -> returns.sign(c, now);
            case Command.StorageFailover c -> storages.failover(c, now);
            case Command.StorageFailback c -> storages.failback(c, now);
            case Command.AlertTold c -> alerts.told(c, now);
            case Command.Expire c -> lifetime.expire(c, now);
            case Command.ExpirySettled c -> lifetime.settled(c);
            case Command.EndLater c -> lifetime.endLater(c, now);
            case Command.TakeBack c -> lifetime.takeBack(c, now);
            case Command.HoldAdd c -> lifetime.holdAdd(c, now);
            case Command.HoldRelease c -> lifetime.holdRelease(c, now);
            case Command.GcBegin c -> lifetime.gcBegin(c, now);
            case Command.GcEnd c -> lifetime.gcEnd(c, now);
        };
    }
}
