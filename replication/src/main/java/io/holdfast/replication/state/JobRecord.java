package io.holdfast.replication.state;

import io.holdfast.chunk.ChunkId;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Job;
import io.holdfast.standard.JobKind;
import io.holdfast.standard.WalSource;
import java.util.Optional;
import java.util.UUID;

/**
 * A job's entry in the cluster state.
 *
 * @param job identity and identifiers, logical
 * @param kind {@code backup}, {@code restore}, ...
 * @param client the client resource
 * @param level {@code full}, {@code incremental}, {@link #IMPORT}, {@link WalSource#LEVEL}, or empty
 * @param epoch in which it was opened
 * @param openedMicros leader's time when it was opened, epoch microseconds
 * @param state how far it has come
 * @param endedMicros leader's time when it ended; 0 while it is open
 * @param row the catalog row of the piece it made, so that it can be applied again
 * @param pieceHeader id of the committed PIECE frame
 * @param totals what it moved
 * @param storedMessage the {@link #message} and the {@link #reason}, as an {@link EndMessage}
 * @param stored where the piece was committed
 * @param protectedMicros leader's time when it became DR_PROTECTED; 0 while it is not
 * @param recovered whether it came from a returned site after a forced failover
 *     (RECOVERED_FROM_DIVERGENCE)
 * @param expiredMicros leader's time when the piece expired; 0 while it has not
 * @param continues the CHECKPOINTED job that this one resumes
 * @param continuedBy of a CHECKPOINTED job: the one that resumes it, once that is opened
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
        String storedMessage,
        Optional<StorePosition> stored,
        long protectedMicros,
        boolean recovered,
        long expiredMicros,
        Optional<UUID> continues,
        Optional<UUID> continuedBy) {
    /**
     * In a catalog row's free fields: the sources, in lines, that its piece should hold and does not, or of
     * which it has only few of the files that they had.
     */
    public static final String LACKS = "lacks";

    /** In a catalog row's free fields, as {@code true}: the backup is of some of its client's sources alone. */
    public static final String PARTIAL = "partial";

    /** In a catalog row's free fields: how many files and folders could not be read, or kept. */
    public static final String LEFT_OUT = "leftOut";

    /** In a catalog row's free fields: there when the program after the backup has failed. */
    public static final String AFTER_FAILED = "afterFailed";

    /** The level of a backup job that imports what another program made. */
    public static final String IMPORT = JobKind.IMPORT_LEVEL;

    /** For anything but COMPLETE: what happened, to which thing, what next. */
    public String message() {
        return EndMessage.text(storedMessage);
    }

    /** Why the job has failed or was cancelled. */
    public EndReason reason() {
        return EndMessage.reason(storedMessage);
    }

    /** What the job does. */
    public JobKind jobKind() {
        return JobKind.of(kind, level);
    }

    /** Whether it reads a backup onto a client. */
    public boolean isRestore() {
        return jobKind() == JobKind.RESTORE;
    }

    /** Whether it imports a backup. Its data is older than the job, so it says nothing about its client's present state. */
    public boolean isImport() {
        return jobKind() == JobKind.IMPORT;
    }

    /** Whether it ships a database's log. Such a job is nearly always open, and is no backup of its client. */
    public boolean isLog() {
        return jobKind() == JobKind.LOG;
    }

    /** Whether it writes to a store, as an import does too. */
    public boolean isBackup() {
        return jobKind().writesBackup();
    }

    /** Whether it backs up its client's present data. */
    public boolean isLiveBackup() {
        return jobKind() == JobKind.BACKUP;
    }

    /** The job's id. */
    public UUID id() {
        return job.id();
    }

    /** How long a job that has ended took to move its data. */
    public long workMillis() {
        return Math.max(0, (endedMicros - openedMicros) / 1000 - totals.asideMillis());
    }

    /** Whether it made a piece that all sources of its client can be restored from, as far as is known. */
    public boolean isGoodBackup() {
        return state.isComplete()
                && !isImport()
                && row.filter(JobRecord::isWhole)
                        .filter(r -> !r.optional().containsKey(PARTIAL))
                        .isPresent();
    }

    /** Whether a piece has all sources that it should have, as far as is known. */
    public static boolean isWhole(CatalogRecord row) {
        return !row.optional().containsKey(LACKS);
    }

    /** Whether the other site has everything that restoring it needs. */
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
     * Whether it is a backup that a switchover has stopped, and no other job goes on with it yet. Of a restore nothing follows:
     * what it has written is at the site that was left.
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
    public static JobRecord of(io.holdfast.replication.proto.cluster.v1.JobState proto) {
        return StateValueCodec.jobRecord(proto);
    }

    JobRecord ended(StateCommand.JobEnded end, long micros) {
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
                end.stored(),
                0,
                recovered,
                0,
                continues,
                continuedBy);
    }

    JobRecord continuedBy(UUID successor) {
        return with(protectedMicros, recovered, expiredMicros, Optional.of(successor));
    }

    JobRecord protectedAt(long micros) {
        return with(micros, recovered, expiredMicros, continuedBy);
    }

    JobRecord recoveredUnprotected() {
        return with(0, true, 0, continuedBy);
    }

    JobRecord expiredAt(long micros) {
        return with(protectedMicros, recovered, micros, continuedBy);
    }

    /** The same job and outcome; what became of it, or of its piece, since is another. */
    private JobRecord with(
            long protectedAt, boolean hasRecovered, long expiredAt, Optional<UUID> successor) {
        return new JobRecord(
                job,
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
                storedMessage,
                stored,
                protectedAt,
                hasRecovered,
                expiredAt,
                continues,
                successor);
    }
}
