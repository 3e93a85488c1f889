package io.holdfast.replication.state;

import io.holdfast.chunk.ChunkId;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Job;
import io.holdfast.standard.JobKind;
import java.util.Optional;
import java.util.UUID;

/**
 * A job's entry in the cluster state. Times are the leader's, in epoch microseconds.
 *
 * @param job the job's id and logical identifiers
 * @param kind {@code backup}, {@code restore}, ...
 * @param level {@code full}, {@code incremental}, {@link #IMPORT_LEVEL}, {@link Continuous#LEVEL}, or empty
 * @param epoch the epoch in which it was opened
 * @param endedMicros 0 while it is open
 * @param row the catalog row of its piece, kept so that it can be written again
 * @param pieceHeader the id of the committed PIECE frame
 * @param message explains any outcome other than COMPLETE
 * @param reason why the job has failed or was cancelled; otherwise OTHER
 * @param stored where the piece was committed
 * @param protectedMicros when the piece became DR_PROTECTED, or 0
 * @param recovered whether it came from a returned site after a forced failover (RECOVERED_FROM_DIVERGENCE)
 * @param expiredMicros when the piece expired, or 0
 * @param continues the CHECKPOINTED job that this one resumes
 * @param continuedBy the job that resumes this one, once it is opened
 */
public record JobRecord(
        Job job,
        String kind,
        UUID client,
        String level,
        Epoch epoch,
        long openedMicros,
        JobState state,
        long endedMicros,
        Optional<CatalogRecord> row,
        Optional<ChunkId> pieceHeader,
        JobTotals totals,
        String message,
        EndReason reason,
        Optional<StorePosition> stored,
        long protectedMicros,
        boolean recovered,
        long expiredMicros,
        Optional<UUID> continues,
        Optional<UUID> continuedBy) {
    /** Optional catalog field: the sources, one per line, that are missing from the backup or have shrunk sharply. */
    public static final String MISSING_SOURCES_KEY = "lacks";

    /** Optional catalog field: {@code true} if the backup covers only some of its client's sources. */
    public static final String PARTIAL_KEY = "partial";

    /** Optional catalog field: how many files and folders could not be read or stored. */
    public static final String LEFT_OUT_KEY = "leftOut";

    /** Optional catalog field: present if the post-backup program failed. */
    public static final String AFTER_FAILED_KEY = "afterFailed";

    /** The level of a job that imports another program's backup. */
    public static final String IMPORT_LEVEL = JobKind.IMPORT_LEVEL;

    public JobKind jobKind() {
        return JobKind.of(kind, level);
    }

    public boolean isRestore() {
        return jobKind() == JobKind.RESTORE;
    }

    /** Whether it imports a backup. Its data is older than the job, so it says nothing about its client's present state. */
    public boolean isImport() {
        return jobKind() == JobKind.IMPORT;
    }

    /** Whether the job ships a database's log. Such a job is nearly always open, and does not count as a backup of its client. */
    public boolean isContinuous() {
        return jobKind() == JobKind.CONTINUOUS;
    }

    /** Whether the job saves what a restore is about to replace, which does not count as a backup of its client. */
    public boolean isUndoCopy() {
        return jobKind() == JobKind.UNDO_COPY;
    }

    /** Whether the job writes to a store; also true for imports. */
    public boolean isBackup() {
        return jobKind().writesBackup();
    }

    /** Whether it backs up its client's present data. */
    public boolean isLiveBackup() {
        return jobKind() == JobKind.BACKUP;
    }

    public UUID id() {
        return job.id();
    }

    public Identifier input() {
        return job.input();
    }

    public Identifier output() {
        return job.output();
    }

    /** The identifier that names the client: a backup's input, or a restore's output. */
    public Identifier clientEnd() {
        return isBackup() ? input() : output();
    }

    /** The identifier that names the storage: a backup's output, or a restore's input. */
    public Identifier storageEnd() {
        return isBackup() ? output() : input();
    }

    /** See {@link Job#piece}. */
    public Optional<UUID> piece() {
        return job.piece();
    }

    /** Returns how long an ended job spent transferring data, excluding a restore test's checks. */
    public long workMillis() {
        return Math.max(0, (endedMicros - openedMicros) / 1000 - totals.asideMillis());
    }

    /** Whether the job made a piece from which, as far as is known, all sources of its client can be restored. */
    public boolean isGoodBackup() {
        return state.isComplete()
                && !isImport()
                && row.filter(JobRecord::hasAllSources)
                        .filter(r -> !r.optional().containsKey(PARTIAL_KEY))
                        .isPresent();
    }

    /** Whether a piece has all sources that it should have, as far as is known. */
    public static boolean hasAllSources(CatalogRecord row) {
        return !row.optional().containsKey(MISSING_SOURCES_KEY);
    }

    /** Whether the other site has everything needed to restore the job's piece. */
    public boolean isProtected() {
        return protectedMicros != 0;
    }

    /** Whether the piece it made has expired. */
    public boolean isExpired() {
        return expiredMicros != 0;
    }

    /** Whether it made a piece that the other site should have and does not (yet). */
    public boolean isUnprotectedPiece() {
        return state.isComplete() && row.isPresent() && !isProtected() && !isExpired();
    }

    /**
     * Whether this is a backup that a switchover has stopped, and that no job has resumed yet. Restores are not resumed, since
     * their output is at the old site.
     */
    public boolean awaitsSuccessor() {
        return state == JobState.CHECKPOINTED && isBackup() && continuedBy.isEmpty();
    }

    /** The form on the wire, message JobState of {@code cluster.proto}. */
    public io.holdfast.replication.proto.cluster.v1.JobState toProto() {
        return StateValueCodec.jobRecord(this);
    }

    /**
     * Reads {@link #toProto()}.
     *
     * @throws io.holdfast.standard.FormatException when a field is malformed
     */
    public static JobRecord fromProto(io.holdfast.replication.proto.cluster.v1.JobState proto) {
        return StateValueCodec.jobRecord(proto);
    }

    JobRecord withEnd(StateCommand.JobEnded end, long micros) {
        return new JobRecord(
                job,
                kind,
                client,
                level,
                epoch,
                openedMicros,
                end.state(),
                micros,
                end.row(),
                end.pieceHeader(),
                end.totals(),
                end.message(),
                end.reason(),
                end.stored(),
                0,
                recovered,
                0,
                continues,
                continuedBy);
    }

    JobRecord withJob(Job amended) {
        return copy(amended, protectedMicros, recovered, expiredMicros, continuedBy);
    }

    JobRecord withSuccessor(UUID successor) {
        return copy(job, protectedMicros, recovered, expiredMicros, Optional.of(successor));
    }

    JobRecord withProtectedTime(long micros) {
        return copy(job, micros, recovered, expiredMicros, continuedBy);
    }

    JobRecord asRecovered() {
        return copy(job, 0, true, 0, continuedBy);
    }

    JobRecord withExpiredTime(long micros) {
        return copy(job, protectedMicros, recovered, micros, continuedBy);
    }

    /** Returns a copy with new values for the fields that can change apart from the job's end. */
    private JobRecord copy(
            Job identifiers, long protectedAt, boolean hasRecovered, long expiredAt, Optional<UUID> successor) {
        return new JobRecord(
                identifiers,
                kind,
                client,
                level,
                epoch,
                openedMicros,
                state,
                endedMicros,
                row,
                pieceHeader,
                totals,
                message,
                reason,
                stored,
                protectedAt,
                hasRecovered,
                expiredAt,
                continues,
                successor);
    }
}
