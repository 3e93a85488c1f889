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

    /** How many are kept no more. */
    long dropped;

    /** When the newest good backup of each client began, from its jobs and from {@link #backedBefore}. */
    PersistentMap<UUID, Long> backed = PersistentMap.empty();

    /** Of the clients whose newest good backup was of a job that is kept no more. */
    private PersistentMap<UUID, Long> backedBefore = PersistentMap.empty();

    // Those that loops and pages ask for after each change, which must not cost a look at all jobs.
    JobIndex open = new JobIndex(job -> job.state() == JobState.OPEN);
    JobIndex unprotected = new JobIndex(JobRecord::isUnprotectedPiece);
    JobIndex checkpointed = new JobIndex(job -> job.state() == JobState.CHECKPOINTED);
    JobIndex restores = new JobIndex(JobRecord::isRestore);

    /** The jobs of which something is true, by id. */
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

    /** Writes a job, and tells of it. */
    void put(JobRecord job) {
        all.tell(new StateChangeEvent.JobChanged(byId.get(job.id()), job));
        keep(job);
    }

    /** The one way by which a job is written. */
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

    /** Begins with the jobs that were read from bytes. */
    void begin(SortedMap<UUID, JobRecord> jobs) {
        byId = PersistentMap.copyOf(jobs);
        jobs.values().forEach(job -> sort(some -> some.with(job)));
        SortedMap<UUID, List<JobRecord>> own = new TreeMap<>();
        jobs.values()
                .forEach(job -> own.computeIfAbsent(job.client(), _ -> new ArrayList<>()).add(job));
        own.replaceAll((_, some) -> some.stream().sorted(NEWEST_FIRST).toList());
        byClient = PersistentMap.copyOf(Maps.transformValues(own, StateList::new));
    }

    /** The job that is forgotten next, when there are too many. It may be a few jobs off. */
    Optional<JobRecord> nextToForget() {
        return toForget(2 * OLDEST_LOOKED_AT + surplus());
    }

    /** So many more are looked at: pieces that stay at one site must not hide the jobs behind them. */
    private int surplus() {
        return Math.max(0, byId.size() - ClusterState.MAX_JOBS);
    }

    /** The first that may go, among so many of the oldest. */
    private Optional<JobRecord> toForget(int oldest) {
        return byId.values()
                .limit(oldest)
                .filter(job -> job.state() != JobState.OPEN)
                .filter(job -> !job.isUnprotectedPiece())
                .filter(job ->
                        !job.awaitsSuccessor() || !all.resources.byId.containsKey(job.client()))
                .findFirst();
    }

    /** All but the jobs, of which there are many. */
    @Override
    void write(State.Builder b) {
        b.setJobsDropped(dropped);
        backedBefore.forEach(e ->
                b.addBackedBeforeBuilder().setClient(uuid(e.getKey())).setMicros(e.getValue()));
    }

    /** After the jobs. */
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

    /** A job is gone on with once, whoever opens its successor, and how often. */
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

    /** Reads what {@link #backedBefore} was, after the jobs. */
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
     * After a revocation. What went to the local store in the place of DR's was marked without DR; of a revoked client it is not
     * protected before DR is seen to have it, and so the way home need not wait for it.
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

    /** All nodes must apply alike. None of release 0.1 follows a record that has one site, or an audit log. */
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
        put( // What one site keeps was protected before the other let it go.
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
            // Release 0.1 knows no surplus.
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
