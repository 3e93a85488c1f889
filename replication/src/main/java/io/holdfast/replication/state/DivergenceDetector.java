package io.holdfast.replication.state;

import io.holdfast.replication.state.DivergentJob.Fate;
import io.holdfast.standard.MbrFormat;
import io.holdfast.standard.Resource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Finds the changes of a lineage left behind by a forced failover that the surviving lineage lacks. Pure.
 *
 * <p>Each change that the returned site acknowledged beyond the fork appears in the report once: those of resources under their
 * resource, those of jobs under their job, notes of the audit as they are. A lineage's own bookkeeping is not carried over: replication status, protection, suspensions, drains, group restore progress. Events in the {@link AuditChain}
 * are carried over by the nodes that have them.
 *
 * <p>The log may have been purged up to some entry beyond the fork. Therefore a resource appears in the report also when only its
 * end differs from the base, without the entries that changed it.
 */
public final class DivergenceDetector {
    private DivergenceDetector() {}

    /** How a divergent resource relates to the surviving lineage. */
    public enum Kind {
        /** Both sites made the same change; nothing to do. */
        IDENTICAL,
        /** Created at the returned site, under a name that is free here. */
        ADDITIVE,
        /** Changed at the returned site and different here, or its name is taken here. */
        CONFLICT,
        /** Reverted at the returned site, or deleted here since the sites' logs diverged. */
        OBSOLETE
    }

    /**
     * Classifies a divergent resource by the first matching row:
     *
     * <pre>
     * theirs = base                                   OBSOLETE   changed there and changed back
     * theirs = ours                                   IDENTICAL
     * base and ours absent, name free                 ADDITIVE
     * base there, ours absent                         OBSOLETE   the surviving lineage deleted it
     * anything else                                   CONFLICT
     * </pre>
     *
     * A change of an object which is untouched here is a CONFLICT too: an operator must choose.
     *
     * @param nameTaken whether another resource has its type and name here
     */
    public static Kind classify(
            Optional<Resource> base, Optional<Resource> theirs, Optional<Resource> ours, boolean nameTaken) {
        if (theirs.equals(base)) {
            return Kind.OBSOLETE;
        }
        if (theirs.equals(ours)) {
            return Kind.IDENTICAL;
        }
        if (ours.isEmpty()) {
            return base.isPresent() ? Kind.OBSOLETE : nameTaken ? Kind.CONFLICT : Kind.ADDITIVE;
        }
        return Kind.CONFLICT;
    }

    /** Classifies a divergent resource against the current surviving state. */
    public static Kind classify(DivergentResource item, ClusterState ours) {
        boolean taken = item.theirs()
                .flatMap(t -> ours.resource(t.type(), t.name()))
                .filter(holder -> !holder.resource().id().equals(item.id()))
                .isPresent();
        return classify(item.base(), item.theirs(), ours.resource(item.id()).map(VersionedResource::resource), taken);
    }

    /**
     * The point where a lineage diverged from the surviving one.
     *
     * @param term the term of the last common entry
     * @param index the index of the last common entry, in the divergent lineage
     * @param base the resources at that point
     */
    public record ForkPoint(long term, long index, Map<UUID, Resource> base) {
        public ForkPoint {
            base = Map.copyOf(base);
        }

        /** Whether the fork precedes an entry of the divergent log, so that the surviving lineage lacks that entry. */
        public boolean isBefore(long entryTerm, long entryIndex) {
            return entryTerm > term || entryIndex > index;
        }
    }

    /**
     * Finds where a lineage diverged from the surviving one.
     *
     * @param theirs the state of {@code lineage}
     * @param ours the state of the surviving lineage
     * @return empty if it did not diverge: it is still current, or was handed over completely
     */
    public static Optional<ForkPoint> forkOf(UUID lineage, ClusterState theirs, ClusterState ours) {
        for (EpochRecord epoch : ours.epochs()) {
            StateCommand.EpochChange change = epoch.change();
            if (change.parentLineage().equals(Optional.of(lineage)) && ours.isFork(change.epoch())) {
                return Optional.of(
                        new ForkPoint(change.forkTerm(), change.forkIndex(), ours.resourcesBefore(change.epoch())));
            }
        }
        boolean isAncestor = ours.epochs().stream()
                .anyMatch(e -> e.change().lineage().equals(lineage)
                        || e.change().parentLineage().equals(Optional.of(lineage)));
        if (isAncestor) {
            return Optional.empty();
        }
        // An independent branch: everything after its seed has diverged.
        return theirs.epochs().stream()
                .map(e -> e.change().epoch())
                .filter(e -> theirs.isFork(e) && theirs.lineageOf(e).equals(Optional.of(lineage)))
                .findFirst()
                .map(e -> new ForkPoint(0, -1, theirs.resourcesBefore(e)));
    }

    /**
     * Builds the divergence report of one member of a returned site.
     *
     * @param lineage the divergent lineage
     * @param theirs its final state
     * @param log its unpurged entries, in order; those up to the fork are skipped
     * @param lastTerm the term of its last entry
     * @param lastIndex the index of its last entry
     * @param ours the state of the surviving lineage
     */
    public static DivergenceReport buildReport(
            String member,
            UUID lineage,
            ForkPoint fork,
            ClusterState theirs,
            List<LogTail.LogEntry> log,
            long lastTerm,
            long lastIndex,
            ClusterState ours) {
        Map<UUID, List<DivergentResource.Change>> changes = new TreeMap<>();
        Set<UUID> jobs = new TreeSet<>();
        List<AuditRecord> notes = new ArrayList<>();
        Set<UUID> seen = new HashSet<>();
        for (LogTail.LogEntry at : log) {
            if (at.data().isEmpty() || !fork.isBefore(at.term(), at.index())) {
                continue;
            }
            CommandEntry entry = CommandEntry.parse(at.data());
            if (!theirs.wasDone(entry.operation(), at.index()) || !seen.add(entry.operation())) {
                continue;
            }
            NoteSink sink = (who, what, subject) ->
                    notes.add(new AuditRecord(entry.timeMicros(), entry.epoch(), who, what, subject));
            collectChanges(entry, at.index(), changes, jobs, sink);
        }
        Map<UUID, Resource> end = new TreeMap<>();
        theirs.resources().forEach(r -> end.put(r.resource().id(), r.resource()));
        Set<UUID> touched = new TreeSet<>(changes.keySet());
        boolean purged = log.isEmpty() || log.getFirst().index() > fork.index() + 1;
        if (purged && fork.isBefore(lastTerm, lastIndex)) {
            touched.addAll(differingIds(fork.base(), end));
        }
        touched.removeIf(id -> Stream.of(fork.base(), end)
                .map(resources -> resources.get(id))
                .anyMatch(one -> one != null
                        && (one.type() == Resource.Type.GROUP_RESTORE
                                || one.type() == Resource.Type.PLAN_RUN
                                || one.type() == Resource.Type.POOL)));
        return new DivergenceReport(
                lineage,
                theirs.epoch(),
                fork.index(),
                new TreeSet<>(Set.of(member)),
                lastTerm,
                lastIndex,
                touched.stream()
                        .map(id -> new DivergentResource(
                                id,
                                Optional.ofNullable(fork.base().get(id)),
                                Optional.ofNullable(end.get(id)),
                                changes.getOrDefault(id, List.of())))
                        .toList(),
                divergentJobs(jobs, theirs, ours),
                notes,
                0,
                Optional.empty());
    }

    private static Set<UUID> differingIds(Map<UUID, Resource> a, Map<UUID, Resource> b) {
        Set<UUID> ids = new TreeSet<>(a.keySet());
        ids.addAll(b.keySet());
        ids.removeIf(id -> Objects.equals(a.get(id), b.get(id)));
        return ids;
    }

    private interface NoteSink {
        void add(String who, String what, String subject);
    }

    private static void collectChanges(
            CommandEntry entry,
            long index,
            Map<UUID, List<DivergentResource.Change>> changes,
            Set<UUID> jobs,
            NoteSink notes) {
        long time = entry.timeMicros();
        switch (entry.command()) {
            case StateCommand.PutResource c ->
                changes.computeIfAbsent(c.resource().id(), _ -> new ArrayList<>())
                        .add(new DivergentResource.Change(index, time, false));
            case StateCommand.DeleteResource c ->
                changes.computeIfAbsent(c.id(), _ -> new ArrayList<>())
                        .add(new DivergentResource.Change(index, time, true));
            case StateCommand.JobOpened c -> jobs.add(c.job().id());
            case StateCommand.JobAmended c -> jobs.add(c.job().id());
            case StateCommand.JobEnded c -> jobs.add(c.job());
            case StateCommand.PieceRecovered c -> jobs.add(c.job().id());
            case StateCommand.PutMbr c ->
                notes.add(
                        "system",
                        "changed the MBR to " + MbrFormat.toJson(c.mbr()).print(),
                        c.mbr().name());
            case StateCommand.AuditNote c -> notes.add(c.who(), c.what(), c.subject());
            case StateCommand.StorageFailover c ->
                notes.add(
                        c.who(),
                        "placed a lost storage at " + c.servedAt().word(),
                        c.storage().toString());
            case StateCommand.StorageFailback c ->
                notes.add(c.who(), "brought a storage home", c.storage().toString());
            case StateCommand.Expire c -> {
                String where = c.onlyAt().map(s -> " at " + s.word()).orElse("");
                for (StateCommand.Expiring one : c.pieces()) {
                    String what = "expired a data piece" + where + ": " + one.reason();
                    notes.add(c.who(), what, one.piece().toString());
                }
            }
            case StateCommand.EndLater c ->
                notes.add(
                        c.who(),
                        "was to end %s data pieces and %s holds: %s"
                                .formatted(c.pieces().size(), c.hold().stream().count(), c.reason()),
                        "");
            case StateCommand.TakeBack c ->
                notes.add(
                        c.who(),
                        "took back the end of %s pieces and holds: %s"
                                .formatted(c.ids().size(), c.reason()),
                        "");
            case StateCommand.HoldAdd c ->
                notes.add(
                        c.who(),
                        "held: " + c.reason(),
                        c.piece()
                                .map(id -> "piece " + id)
                                .orElseGet(() -> "client " + c.client().orElseThrow()));
            case StateCommand.HoldRelease c ->
                notes.add(c.who(), "released a hold: " + c.reason(), c.hold().toString());
            case StateCommand.AbandonSite c ->
                notes.add(c.who(), "abandoned a site: " + c.reason(), c.site().word());
            case StateCommand.SetAutoFailover c -> notes.add(c.who(), c.auditText(), "");
            case StateCommand.SetAckPolicy c ->
                notes.add(c.who(), "ack policy " + c.policy().word() + ": " + c.reason(), "");
            case StateCommand.ExpirySettled _,
                    StateCommand.GcBegin _,
                    StateCommand.GcEnd _,
                    StateCommand.AlertTold _,
                    StateCommand.DeedsNoted _,
                    StateCommand.ProtectedMark _,
                    StateCommand.ReplStateChange _,
                    StateCommand.EpochChange _,
                    StateCommand.SwitchPrepare _,
                    StateCommand.SwitchAbort _,
                    StateCommand.SetSuspended _,
                    StateCommand.SeedBegin _,
                    StateCommand.SeedChunk _,
                    StateCommand.SeedEnd _,
                    StateCommand.ReportBegin _,
                    StateCommand.ReportChunk _,
                    StateCommand.ReportEnd _,
                    StateCommand.ReportSigned _ -> {}
        }
    }

    /** Classifies the jobs in the divergent log, unprotected pieces, and jobs whose pieces differ between the sites. */
    private static List<DivergentJob> divergentJobs(Set<UUID> loggedJobs, ClusterState theirs, ClusterState ours) {
        Set<UUID> all = new TreeSet<>(loggedJobs);
        theirs.unprotectedPieces().forEach(j -> all.add(j.id()));
        for (JobRecord job : theirs.jobs()) {
            if (isCorrupt(job, ours)) {
                all.add(job.id());
            }
        }
        List<DivergentJob> result = new ArrayList<>();
        for (UUID id : all) {
            theirs.job(id).flatMap(job -> classifyJob(job, ours)).ifPresent(result::add);
        }
        return result;
    }

    private static Optional<DivergentJob> classifyJob(JobRecord theirs, ClusterState ours) {
        Optional<JobRecord> known = ours.job(theirs.id());
        if (isCorrupt(theirs, ours)) {
            return Optional.of(toDivergentJob(theirs, Fate.CORRUPTION, known.flatMap(JobRecord::pieceHeader)));
        }
        if (known.filter(j -> j.state() == theirs.state() && !j.recovered()).isPresent()) {
            return Optional.empty();
        }
        Fate fate = theirs.state() == JobState.OPEN
                ? Fate.ABORTED
                : theirs.state().isComplete() && theirs.row().isPresent() ? Fate.RECOVERED : Fate.HISTORY;
        return Optional.of(toDivergentJob(theirs, fate, Optional.empty()));
    }

    private static DivergentJob toDivergentJob(JobRecord job, Fate fate, Optional<io.holdfast.chunk.ChunkId> ours) {
        return new DivergentJob(
                job.id(),
                job.kind(),
                job.client(),
                job.state(),
                job.openedMicros(),
                job.endedMicros(),
                fate,
                job.pieceHeader(),
                ours,
                job.message());
    }

    /** Whether the two lineages have different pieces for this job. */
    public static boolean isCorrupt(JobRecord theirs, ClusterState ours) {
        return theirs.state().isComplete()
                && theirs.row().isPresent()
                && ours.job(theirs.id())
                        .filter(j -> j.state().isComplete() && j.row().isPresent())
                        .filter(j -> !j.pieceHeader().equals(theirs.pieceHeader()))
                        .isPresent();
    }
}
