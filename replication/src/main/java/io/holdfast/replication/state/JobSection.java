package io.holdfast.replication.state;

import static io.holdfast.replication.state.StateValueCodec.uuid;

import com.google.common.collect.Maps;
import io.holdfast.replication.proto.cluster.v1.State;
import io.holdfast.replication.state.CommandReply.Code;
import io.holdfast.replication.state.CommandReply.Done;
import io.holdfast.replication.state.CommandReply.Refused;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.RestoreSpec;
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
    private static final int DROP_SEARCH_WINDOW = 64;

    private static final Comparator<JobRecord> NEWEST_FIRST = Comparator.comparingLong(JobRecord::openedMicros)
            .thenComparing(JobRecord::id)
            .reversed();

    PersistentMap<UUID, JobRecord> byId = PersistentMap.empty();

    /** The same jobs by client, the newest first. */
    PersistentMap<UUID, StateList<JobRecord>> byClient = PersistentMap.empty();

    /** The number of old jobs that were dropped. */
    long droppedCount;

    /** When the newest good backup of each client began, from its jobs and from {@link #droppedGoodBackups}. */
    PersistentMap<UUID, Long> lastGoodBackups = PersistentMap.empty();

    /** The start times of newest good backups whose jobs were dropped, by client. */
    private PersistentMap<UUID, Long> droppedGoodBackups = PersistentMap.empty();

    // Indexes for the queries that run after every change, and so must not scan all jobs.
    JobIndex open = new JobIndex(job -> job.state() == JobState.OPEN);
    JobIndex unprotected = new JobIndex(JobRecord::isUnprotectedPiece);
    JobIndex checkpointed = new JobIndex(job -> job.state() == JobState.CHECKPOINTED);
    JobIndex restores = new JobIndex(JobRecord::isRestore);

    /** The jobs that match a filter, by id. */
    record JobIndex(Predicate<JobRecord> which, PersistentMap<UUID, JobRecord> byId) {
        JobIndex(Predicate<JobRecord> filter) {
            this(filter, PersistentMap.empty());
        }

        JobIndex with(JobRecord job) {
            return which.test(job) ? new JobIndex(which, byId.with(job.id(), job)) : without(job);
        }

        JobIndex without(JobRecord job) {
            return new JobIndex(which, byId.without(job.id()));
        }

        List<JobRecord> list() {
            return byId.valueList();
        }
    }

    JobSection(StateSections sections) {
        super(sections);
    }

    /** Stores a job and emits a change event. */
    void put(JobRecord job) {
        sections.emit(new StateChangeEvent.JobChanged(byId.get(job.id()), job));
        store(job);
    }

    /** Stores a job and updates the indexes, without an event. All job writes go through here. */
    void store(JobRecord job) {
        byId.get(job.id()).ifPresent(this::removeFromClientIndex);
        byId = byId.with(job.id(), job);
        updateIndexes(some -> some.with(job));
        List<JobRecord> own = new ArrayList<>(ofClient(job.client()));
        own.add(-1 - Collections.binarySearch(own, job, NEWEST_FIRST), job);
        byClient = byClient.with(job.client(), new StateList<>(own));
    }

    StateList<JobRecord> ofClient(UUID client) {
        return byClient.get(client).orElseGet(() -> new StateList<>(List.of()));
    }

    private void updateIndexes(UnaryOperator<JobIndex> change) {
        open = change.apply(open);
        unprotected = change.apply(unprotected);
        checkpointed = change.apply(checkpointed);
        restores = change.apply(restores);
    }

    private void removeFromClientIndex(JobRecord job) {
        List<JobRecord> own = new ArrayList<>(byClient.get(job.client()).orElseThrow());
        own.remove(Collections.binarySearch(own, job, NEWEST_FIRST));
        byClient = own.isEmpty() ? byClient.without(job.client()) : byClient.with(job.client(), new StateList<>(own));
    }

    /** Initializes the section from deserialized jobs. */
    void load(SortedMap<UUID, JobRecord> jobs) {
        byId = PersistentMap.copyOf(jobs);
        jobs.values().forEach(job -> updateIndexes(some -> some.with(job)));
        SortedMap<UUID, List<JobRecord>> own = new TreeMap<>();
        jobs.values()
                .forEach(job -> own.computeIfAbsent(job.client(), _ -> new ArrayList<>())
                        .add(job));
        own.replaceAll((_, some) -> some.stream().sorted(NEWEST_FIRST).toList());
        byClient = PersistentMap.copyOf(Maps.transformValues(own, StateList::new));
    }

    /** Returns the job that would be dropped next. The result may be a few jobs off. */
    Optional<JobRecord> nextToDrop() {
        return firstDroppable(2 * DROP_SEARCH_WINDOW + excessJobs());
    }

    /** The search for a droppable job is widened by this count, so that unprotected pieces cannot hide the jobs behind them. */
    private int excessJobs() {
        return Math.max(0, byId.size() - ClusterState.MAX_JOBS);
    }

    /** Returns the first droppable job among the given number of oldest ones. */
    private Optional<JobRecord> firstDroppable(int oldest) {
        return byId.values()
                .limit(oldest)
                .filter(job -> job.state() != JobState.OPEN)
                .filter(job -> !job.isUnprotectedPiece())
                .filter(job -> !job.awaitsSuccessor() || !sections.resources.byId.containsKey(job.client()))
                .findFirst();
    }

    /** Writes everything except the jobs, which are numerous and written separately. */
    @Override
    void write(State.Builder builder) {
        builder.setJobsDropped(droppedCount);
        droppedGoodBackups.forEach(e ->
                builder.addBackedBeforeBuilder().setClient(uuid(e.getKey())).setMicros(e.getValue()));
    }

    /** Must run after {@link #load}. */
    @Override
    void read(State proto) {
        droppedCount = proto.getJobsDropped();
        SortedMap<UUID, Long> before = new TreeMap<>();
        proto.getBackedBeforeList().forEach(x -> before.put(uuid(x.getClient()), x.getMicros()));
        loadGoodBackups(before);
    }

    CommandReply openJob(StateCommand.JobOpened command, long nowMicros) {
        UUID id = command.job().id();
        Optional<CommandReply> drains = sections.site.refuseIfDraining("job " + id);
        if (drains.isPresent()) {
            return drains.get();
        }
        if (byId.containsKey(id)) {
            return refused(Code.CONFLICT, "There is a job " + id + " already.", "Use a new id.");
        }
        Optional<JobRecord> before = command.continues().flatMap(byId::get);
        if (command.continues().isPresent()
                && before.filter(JobRecord::awaitsSuccessor).isEmpty()) {
            return refuseResume(command.continues().get(), before);
        }
        before.ifPresent(b -> put(b.withSuccessor(id)));
        put(new JobRecord(
                command.job(),
                command.kind(),
                command.client(),
                command.level(),
                sections.site.epoch,
                nowMicros,
                JobState.OPEN,
                0,
                Optional.empty(),
                Optional.empty(),
                JobTotals.NONE,
                "",
                EndReason.OTHER,
                Optional.empty(),
                0,
                false,
                0,
                command.continues(),
                Optional.empty()));
        dropOldJobs();
        return new Done(0);
    }

    /** Refuses to resume a job: only a checkpointed backup can be resumed, and only once. */
    private Refused refuseResume(UUID id, Optional<JobRecord> job) {
        if (job.isEmpty()) {
            return refuseUnknownJob(id);
        }
        return refused(
                Code.CONFLICT,
                "Refused: job %s is %s%s."
                        .formatted(
                                id,
                                job.get().state(),
                                job.get()
                                        .continuedBy()
                                        .map(by -> " and goes on as job " + by)
                                        .orElse("")),
                "Only a backup that is CHECKPOINTED is gone on with, once.");
    }

    /** Does nothing to a job that has ended meanwhile. */
    CommandReply amendJob(StateCommand.JobAmended command) {
        Optional<JobRecord> job = byId.get(command.job().id());
        if (job.isEmpty()) {
            return refuseUnknownJob(command.job().id());
        }
        if (job.get().state() == JobState.OPEN) {
            store(job.get().withJob(command.job()));
        }
        return new Done(0);
    }

    CommandReply endJob(StateCommand.JobEnded command, long nowMicros) {
        Optional<JobRecord> job = byId.get(command.job());
        if (job.isEmpty()) {
            return refuseUnknownJob(command.job());
        }
        JobRecord old = job.get();
        if (old.state() != JobState.OPEN) {
            return old.state() == command.state() && old.pieceHeader().equals(command.pieceHeader())
                    ? new Done(0)
                    : refused(
                            Code.CONFLICT,
                            "Refused: job " + command.job() + " has ended as " + old.state() + ".",
                            "Read it; an ended job does not change.");
        }
        JobRecord ended = old.withEnd(command, nowMicros);
        put(ended);
        recordIfGoodBackup(ended);
        if (ended.state().isComplete() && followsCheckpoint(ended)) {
            forgetEarlierUpdates(ended);
        } else if (ended.isRestore()) {
            sections.journal.recordRestoreEnd(ended, nowMicros);
        }
        return new Done(0);
    }

    private static boolean followsCheckpoint(JobRecord job) {
        return job.isRestore()
                && job.input().param(RestoreSpec.CHECKPOINT_PARAM).isPresent();
    }

    /** A warm stand-in follows a continuous job twice a minute, and those updates would push all other jobs out. */
    private void forgetEarlierUpdates(JobRecord update) {
        for (JobRecord job : sections.view().jobsOf(update.client())) {
            if (job.state().isComplete()
                    && followsCheckpoint(job)
                    && !job.id().equals(update.id())
                    && job.input()
                            .param(RestoreSpec.SOURCE_PARAM)
                            .equals(update.input().param(RestoreSpec.SOURCE_PARAM))) {
                remove(job);
            }
        }
    }

    private void recordIfGoodBackup(JobRecord job) {
        if (job.isGoodBackup() && lastGoodBackups.get(job.client()).orElse(0L) < job.openedMicros()) {
            lastGoodBackups = lastGoodBackups.with(job.client(), job.openedMicros());
        }
    }

    /** Restores the last good backup times. Must run after {@link #load}. */
    void loadGoodBackups(SortedMap<UUID, Long> before) {
        droppedGoodBackups = PersistentMap.copyOf(before);
        SortedMap<UUID, Long> newest = new TreeMap<>(before);
        byId.values()
                .filter(JobRecord::isGoodBackup)
                .forEach(j -> newest.merge(j.client(), j.openedMicros(), Math::max));
        lastGoodBackups = PersistentMap.copyOf(newest);
    }

    CommandReply markProtected(StateCommand.ProtectedMark command, long nowMicros) {
        Optional<JobRecord> job = byId.get(command.job());
        if (job.isEmpty()) {
            return refuseUnknownJob(command.job());
        }
        JobRecord old = job.get();
        if (old.isProtected()) {
            return new Done(0);
        }
        if (!old.isUnprotectedPiece()) {
            return refused(
                    Code.CONFLICT,
                    "Refused: job "
                            + command.job()
                            + " is "
                            + old.state()
                            + (old.row().isPresent() ? "." : " and made no piece."),
                    "Only a completed backup can be protected.");
        }
        put(old.withProtectedTime(nowMicros));
        return new Done(0);
    }

    /**
     * Clears the protection mark of revoked clients' pieces that went to the local store while it replaced DR's. They were
     * marked without reaching DR; unmarked, they need not be awaited by the storage failback.
     */
    void onClientRevoked() {
        if (!areAllNodesUpgraded()
                || sections.storages
                        .failoversByAddress
                        .values()
                        .noneMatch(move -> move.isActive() && move.servedAt() == Site.LOCAL)) {
            return;
        }
        ReplicationWaitRules awaited = new ReplicationWaitRules(sections.view());
        for (JobRecord job : byId.valueList()) {
            if (job.isProtected()
                    && !job.isExpired()
                    && job.row()
                            .filter(row -> !sections.retention.expiries.containsKey(row.piece()))
                            .filter(row -> awaited.isLeftElsewhere(row, Site.DR))
                            .isPresent()) {
                put(job.withProtectedTime(0));
            }
        }
    }

    /**
     * Whether the rules added after release 0.1 are safe, since all nodes must apply alike. No 0.1 node follows a state that
     * has one site or an audit chain.
     */
    private boolean areAllNodesUpgraded() {
        return sections.view().hasOneSite() || sections.journal.chain.size() > 0;
    }

    CommandReply mergeRecovered(StateCommand.PieceRecovered command) {
        JobRecord theirs = command.job();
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
                            "Job %s has different pieces at the two sites: %s here, %s in lineage %s. One of them is corrupt."
                                    .formatted(
                                            theirs.id(),
                                            ours.get().pieceHeader(),
                                            theirs.pieceHeader(),
                                            command.fromLineage()),
                            "Verify both pieces.");
        }
        Optional<CommandReply> drains = sections.site.refuseIfDraining("recovered job " + theirs.id());
        if (drains.isPresent()) {
            return drains.get();
        }
        Optional<ExpiredPiece> expired =
                sections.retention.expiries.get(theirs.row().get().piece());
        JobRecord recovered = theirs.asRecovered();
        put( // A piece that expired at only one site was protected before that.
                expired.map(e -> e.isExpiredEverywhere()
                                ? recovered.withExpiredTime(e.timeMicros())
                                : recovered.withProtectedTime(e.timeMicros()))
                        .orElse(recovered));
        recordIfGoodBackup(recovered);
        dropOldJobs();
        return new Done(1);
    }

    private Refused refuseUnknownJob(UUID id) {
        return refused(Code.NOT_FOUND, "There is no job " + id + ".", "Check the id.");
    }

    void cancelOpenJobs(Epoch newEpoch, long nowMicros) {
        for (JobRecord job : open.list()) {
            put(job.withEnd(
                    new StateCommand.JobEnded(
                            job.id(),
                            JobState.CANCELLED,
                            Optional.empty(),
                            Optional.empty(),
                            JobTotals.NONE,
                            "Interrupted by the change to epoch %s; run it again.".formatted(newEpoch),
                            EndReason.INTERRUPTED,
                            Optional.empty()),
                    nowMicros));
        }
    }

    private void dropOldJobs() {
        if (byId.size() > ClusterState.MAX_JOBS) {
            // Release 0.1 does not widen the search.
            firstDroppable(DROP_SEARCH_WINDOW + (areAllNodesUpgraded() ? excessJobs() : 0))
                    .ifPresent(this::drop);
        }
    }

    private void remove(JobRecord job) {
        byId = byId.without(job.id());
        updateIndexes(some -> some.without(job));
        removeFromClientIndex(job);
    }

    private void drop(JobRecord job) {
        remove(job);
        droppedCount++;
        if (job.isGoodBackup() && lastGoodBackups.get(job.client()).equals(Optional.of(job.openedMicros()))) {
            droppedGoodBackups = droppedGoodBackups.with(job.client(), job.openedMicros());
        }
    }
}
