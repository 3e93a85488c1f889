package io.holdfast.replication.state;

import static io.holdfast.replication.state.StateValueCodec.uuid;

import com.google.common.collect.Maps;
import io.holdfast.replication.proto.cluster.v1.State;
import io.holdfast.replication.state.CommandReply.Code;
import io.holdfast.replication.state.CommandReply.Done;
import io.holdfast.replication.state.CommandReply.Refused;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** The state of jobs and their pieces, the Protected ledger, and each client's last backup time. */
final class JobSection extends ClusterStateSection {
    private static final int OLDEST_LOOKED_AT = 64;

    private static final Comparator<JobRecord> NEWEST_FIRST =
            Comparator.comparingLong(JobRecord::openedMicros)
                    .thenComparing(JobRecord::id)
                    .reversed();

    PersistentMap<UUID, JobRecord> byId = PersistentMap.empty();

    /** The same jobs by client, the newest first. */
    PersistentMap<UUID, StateList<JobRecord>> byClient = PersistentMap.empty();

    /** The number of old jobs that were dropped. */
    long dropped;

    /** When the newest good backup of each client began, from its jobs and from {@link #backedBefore}. */
    PersistentMap<UUID, Long> backed = PersistentMap.empty();

    /** The start times of newest good backups whose jobs were dropped, by client. */
    private PersistentMap<UUID, Long> backedBefore = PersistentMap.empty();

    // Indexes for the queries that run after every change, and so must not scan all jobs.
    JobIndex open = new JobIndex(job -> job.state() == JobState.OPEN);
    JobIndex unprotected = new JobIndex(JobRecord::isUnprotectedPiece);
    JobIndex checkpointed = new JobIndex(job -> job.state() == JobState.CHECKPOINTED);
    JobIndex restores = new JobIndex(JobRecord::isRestore);

    /** The jobs that match a filter, by id. */
    record JobIndex(Predicate<JobRecord> which, PersistentMap<UUID, JobRecord> byId) {
        JobIndex(Predicate<JobRecord> which) {
            this(which, PersistentMap.empty());
        }

        JobIndex with(JobRecord job) {
            return which.test(job) ? new JobIndex(which, byId.with(job.id(), job)) : without(job);
        }

        JobIndex without(JobRecord job) {
            return new JobIndex(which, byId.without(job.id()));
        }

        List<JobRecord> list() {
            return byId.list();
        }
    }

    JobSection(StateSections all) {
        super(all);
    }

    /** Stores a job and emits a change event. */
    void put(JobRecord job) {
        all.tell(new StateChangeEvent.JobChanged(byId.get(job.id()), job));
        keep(job);
    }

    /** Stores a job and updates the indexes, without an event. All job writes go through here. */
    void keep(JobRecord job) {
        byId.get(job.id()).ifPresent(this::unlist);
        byId = byId.with(job.id(), job);
        sort(some -> some.with(job));
        List<JobRecord> own = new ArrayList<>(ofClient(job.client()));
        own.add(-1 - Collections.binarySearch(own, job, NEWEST_FIRST), job);
        byClient = byClient.with(job.client(), new StateList<>(own));
    }

    StateList<JobRecord> ofClient(UUID client) {
        return byClient.get(client).orElseGet(() -> new StateList<>(List.of()));
    }

    private void sort(UnaryOperator<JobIndex> change) {
        open = change.apply(open);
        unprotected = change.apply(unprotected);
        checkpointed = change.apply(checkpointed);
        restores = change.apply(restores);
    }

    private void unlist(JobRecord job) {
        List<JobRecord> own = new ArrayList<>(byClient.get(job.client()).orElseThrow());
        own.remove(Collections.binarySearch(own, job, NEWEST_FIRST));
        byClient =
                own.isEmpty()
                        ? byClient.without(job.client())
                        : byClient.with(job.client(), new StateList<>(own));
    }

    /** Initializes the section from deserialized jobs. */
    void begin(SortedMap<UUID, JobRecord> jobs) {
        byId = PersistentMap.copyOf(jobs);
        jobs.values().forEach(job -> sort(some -> some.with(job)));
        SortedMap<UUID, List<JobRecord>> own = new TreeMap<>();
        jobs.values()
                .forEach(job -> own.computeIfAbsent(job.client(), _ -> new ArrayList<>()).add(job));
        own.replaceAll((_, some) -> some.stream().sorted(NEWEST_FIRST).toList());
        byClient = PersistentMap.copyOf(Maps.transformValues(own, StateList::new));
    }

    /** Returns the job that would be dropped next. The result may be a few jobs off. */
    Optional<JobRecord> nextToForget() {
        return toForget(2 * OLDEST_LOOKED_AT + surplus());
    }

    /** The search for a droppable job is widened by this count, so that unprotected pieces cannot hide the jobs behind them. */
    private int surplus() {
        return Math.max(0, byId.size() - ClusterState.MAX_JOBS);
    }

    /** Returns the first droppable job among the given number of oldest ones. */
    private Optional<JobRecord> toForget(int oldest) {
        return byId.values()
                .limit(oldest)
                .filter(job -> job.state() != JobState.OPEN)
                .filter(job -> !job.isUnprotectedPiece())
                .filter(job ->
                        !job.awaitsSuccessor() || !all.resources.byId.containsKey(job.client()))
                .findFirst();
    }

    /** Writes everything except the jobs, which are numerous and written separately. */
    @Override
    void write(State.Builder b) {
        b.setJobsDropped(dropped);
        backedBefore.forEach(e ->
                b.addBackedBeforeBuilder().setClient(uuid(e.getKey())).setMicros(e.getValue()));
    }

    /** Must run after {@link #load}. */
    @Override
    void read(State p) {
        dropped = p.getJobsDropped();
        SortedMap<UUID, Long> before = new TreeMap<>();
        p.getBackedBeforeList().forEach(x -> before.put(uuid(x.getClient()), x.getMicros()));
        backed(before);
    }

    CommandReply opened(StateCommand.JobOpened c, long now) {
        UUID id = c.job().id();
        Optional<CommandReply> drains = all.site.whileDraining("job " + id);
        if (drains.isPresent()) {
            return drains.get();
        }
        if (byId.containsKey(id)) {
            return refused(Code.CONFLICT, "There is a job " + id + " already.", "Use a new id.");
        }
        Optional<JobRecord> before = c.continues().flatMap(byId::get);
        if (c.continues().isPresent() && before.filter(JobRecord::awaitsSuccessor).isEmpty()) {
            return notToContinue(c.continues().get(), before);
        }
        before.ifPresent(b -> put(b.continuedBy(id)));
        put(
                new JobRecord(
                        c.job(),
                        c.kind(),
                        c.client(),
                        c.level(),
                        all.site.epoch,
                        now,
                        JobState.OPEN,
                        0,
                        Optional.empty(),
                        Optional.empty(),
                        JobTotals.NONE,
                        "",
                        Optional.empty(),
                        0,
                        false,
                        0,
                        c.continues(),
                        Optional.empty()));
        forgetOldJobs();
        return new Done(0);
    }

    /** Refuses to resume a job: only a checkpointed backup can be resumed, and only once. */
    private Refused notToContinue(UUID id, Optional<JobRecord> job) {
        if (job.isEmpty()) {
            return noJob(id);
        }
        return refused(
                Code.CONFLICT,
                "Refused: job "
                        + id
                        + " is "
                        + job.get().state()
                        + job.get().continuedBy().map(by -> " and goes on as job " + by).orElse("")
                        + ".",
                "Only a backup that is CHECKPOINTED is gone on with, once.");
    }

    CommandReply ended(StateCommand.JobEnded c, long now) {
        Optional<JobRecord> job = byId.get(c.job());
        if (job.isEmpty()) {
            return noJob(c.job());
        }
        JobRecord old = job.get();
        if (old.state() != JobState.OPEN) {
            return old.state() == c.state() && old.pieceHeader().equals(c.pieceHeader())
                    ? new Done(0)
                    : refused(
                            Code.CONFLICT,
                            "Refused: job " + c.job() + " has ended as " + old.state() + ".",
                            "Read it; an ended job does not change.");
        }
        JobRecord ended = old.ended(c, now);
        put(ended);
        backed(ended);
        if (ended.isRestore()) {
            all.journal.restoreEnded(ended, now);
        }
        return new Done(0);
    }

    private void backed(JobRecord job) {
        if (job.isGoodBackup() && backed.get(job.client()).orElse(0L) < job.openedMicros()) {
            backed = backed.with(job.client(), job.openedMicros());
        }
    }

    /** Restores the last good backup times. Must run after {@link #load}. */
    void backed(SortedMap<UUID, Long> before) {
        backedBefore = PersistentMap.copyOf(before);
        SortedMap<UUID, Long> newest = new TreeMap<>(before);
        byId.values()
                .filter(JobRecord::isGoodBackup)
                .forEach(j -> newest.merge(j.client(), j.openedMicros(), Math::max));
        backed = PersistentMap.copyOf(newest);
    }

    CommandReply markProtected(StateCommand.ProtectedMark c, long now) {
        Optional<JobRecord> job = byId.get(c.job());
        if (job.isEmpty()) {
            return noJob(c.job());
        }
        JobRecord old = job.get();
        if (old.isProtected()) {
            return new Done(0);
        }
        if (!old.isUnprotectedPiece()) {
            return refused(
                    Code.CONFLICT,
                    "Refused: job "
                            + c.job()
                            + " is "
                            + old.state()
                            + (old.row().isPresent() ? "." : " and made no piece."),
                    "Only a completed backup can be protected.");
        }
        put(old.protectedAt(now));
        return new Done(0);
    }

    /**
     * Clears the protection mark of revoked clients' pieces that went to the local store while it replaced DR's. They were
     * marked without reaching DR; unmarked, they need not be awaited by the storage failback.
     */
    void revoked() {
        if (!allKnow()
                || all.storages
                        .moves
                        .values()
                        .noneMatch(move -> move.isActive() && move.servedAt() == Site.LOCAL)) {
            return;
        }
        ReplicationWaitRules awaited = new ReplicationWaitRules(all.view());
        for (JobRecord job : byId.list()) {
            if (job.isProtected()
                    && !job.isExpired()
                    && job.row()
                            .filter(row -> !all.lifetime.expiries.containsKey(row.piece()))
                            .filter(row -> awaited.isLeftElsewhere(row, Site.DR))
                            .isPresent()) {
                put(job.protectedAt(0));
            }
        }
    }

    /**
     * Whether the rules added after release 0.1 are safe, since all nodes must apply alike. No 0.1 node follows a state that
     * has one site or an audit chain.
     */
    private boolean allKnow() {
        return all.view().hasOneSite() || all.journal.chain.size() > 0;
    }

    CommandReply recovered(StateCommand.PieceRecovered c) {
        JobRecord theirs = c.job();
        if (!theirs.state().isComplete() || theirs.row().isEmpty()) {
            return refused(
                    Code.CONFLICT,
                    "Refused: job " + theirs.id() + " made no piece to recover.",
                    "Recover completed backups only.");
        }
        Optional<JobRecord> ours = byId.get(theirs.id());
        if (ours.isPresent() && ours.get().state().isComplete()) {
            return ours.get().pieceHeader().equals(theirs.pieceHeader())
                    ? new Done(0)
                    : refused(
                            Code.CONFLICT,
                            "Job "
                                    + theirs.id()
                                    + " has different pieces at the two sites: "
                                    + ours.get().pieceHeader()
                                    + " here, "
                                    + theirs.pieceHeader()
                                    + " in lineage "
                                    + c.fromLineage()
                                    + ". One of them is corrupt.",
                            "Verify both pieces.");
        }
        Optional<CommandReply> drains = all.site.whileDraining("recovered job " + theirs.id());
        if (drains.isPresent()) {
            return drains.get();
        }
        Optional<ExpiredPiece> expired = all.lifetime.expiries.get(theirs.row().get().piece());
        JobRecord recovered = theirs.recoveredUnprotected();
        put( // A piece that expired at only one site was protected before that.
                expired.map(e ->
                                e.isEverywhere()
                                        ? recovered.expiredAt(e.timeMicros())
                                        : recovered.protectedAt(e.timeMicros()))
                        .orElse(recovered));
        backed(recovered);
        forgetOldJobs();
        return new Done(1);
    }

    private Refused noJob(UUID id) {
        return refused(Code.NOT_FOUND, "There is no job " + id + ".", "Check the id.");
    }

    void endOpen(Epoch by, long now) {
        for (JobRecord job : open.list()) {
            put(
                    job.ended(
                            new StateCommand.JobEnded(
                                    job.id(),
                                    JobState.CANCELLED,
                                    Optional.empty(),
                                    Optional.empty(),
                                    JobTotals.NONE,
                                    "Interrupted by the change to epoch " + by + "; run it again.",
                                    Optional.empty()),
                            now));
        }
    }

    private void forgetOldJobs() {
        if (byId.size() > ClusterState.MAX_JOBS) {
            // Release 0.1 does not widen the search.
            toForget(OLDEST_LOOKED_AT + (allKnow() ? surplus() : 0)).ifPresent(this::forget);
        }
    }

    private void forget(JobRecord job) {
        byId = byId.without(job.id());
        sort(some -> some.without(job));
        unlist(job);
        dropped++;
        if (job.isGoodBackup()
                && backed.get(job.client()).equals(Optional.of(job.openedMicros()))) {
            backedBefore = backedBefore.with(job.client(), job.openedMicros());
        }
    }
}
