package io.holdfast.node.stores;

import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.node.jobs.AgentReportTruncator;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.JobTotals;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Builds catalog rows from a store's PIECE frames, one at a time. The job's entry in the cluster state takes precedence over the
 * frame. No I/O; keeps one id per piece. Not thread-safe.
 *
 * <p>A frame does not record whether a source was missing, and an incomplete backup must not displace the last good one. So a
 * backup counts as incomplete if it is newer than the client's newest good one and its job was dropped from the cluster state; or
 * if its job was never known and it has less than half the files or bytes of the previous good one.
 */
public final class CatalogRowBuilder {
    private static final String FILES_KEY = "files";

    private final ClusterState state;
    private final Set<UUID> seenPieces = new HashSet<>();
    private final Map<UUID, CatalogRecord> newestGoodByClient = new HashMap<>();
    private final Map<UUID, PieceHeader> lastFrameByWalJob = new HashMap<>();
    private String firstDuplicate = "";
    private long duplicateCount;

    /** How a PIECE frame relates to the cluster state. */
    public enum Kind {
        /** A backup that the cluster state knows, or knew. */
        RECORDED,
        /** A backup whose job is still open in the cluster state. */
        RUNNING,
        /** A backup that is newer than the cluster state, which never had its job. */
        UNKNOWN,
        /** A second complete piece of a job whose reported piece is unknown. The first piece gets the row. */
        TWIN,
        /** Not a backup: a partial piece, or one that its job did not report. */
        LEFT_BEHIND
    }

    /** A classified frame and its row. */
    public record Found(PieceHeader header, Kind kind, CatalogRow row) {}

    public CatalogRowBuilder(ClusterState state) {
        this.state = state;
    }

    /** Pre-scans a frame before the first {@link #next}, so that only a WAL job's last frame becomes a new backup. */
    public void preview(PieceHeader header) {
        boolean mayCount = Checkpoints.isCheckpoint(header)
                || state.job(header.job())
                        .filter(job -> job.state() != JobState.OPEN)
                        .isEmpty();
        if (Continuous.isOf(header.record()) && !header.part() && mayCount) {
            lastFrameByWalJob.merge(header.job(), header, Checkpoints::later);
        }
    }

    /** Classifies a frame and builds its row. Frames must be passed in store order. */
    public Found next(PieceHeader header) {
        ChunkId id = header.id();
        // An adopted checkpoint of WAL has a job of its own.
        Optional<JobRecord> job = JobPlanner.findBackupJob(
                        state, header.record().piece())
                .filter(JobRecord::isContinuous)
                .or(() -> state.job(header.job()));
        Kind jobKind =
                job.isEmpty() ? state.isJobDropped(header.job()) ? Kind.RECORDED : Kind.UNKNOWN : kind(job.get(), id);
        boolean isCheckpoint = Checkpoints.isCheckpoint(header);
        Kind kind = isCheckpoint && job.flatMap(JobRecord::row).isEmpty() ? checkpointKind(header, jobKind) : jobKind;
        if (header.part() || kind == Kind.LEFT_BEHIND) {
            return new Found(header, Kind.LEFT_BEHIND, new CatalogRow(header.record(), id));
        }
        if (!seenPieces.add(header.record().piece())) {
            if (duplicateCount++ == 0) {
                firstDuplicate = "backup %s of client %s"
                        .formatted(header.record().piece(), header.record().clientName());
            }
            return new Found(header, Kind.TWIN, new CatalogRow(header.record(), id));
        }
        CatalogRecord row = job.flatMap(JobRecord::row)
                .orElseGet(() -> isCheckpoint ? Checkpoints.row(header).record() : rowFromHeader(header, kind));
        if (JobRecord.hasAllSources(row)
                && !row.optional().containsKey(CatalogRecord.IMPORTED)
                && !row.optional().containsKey(JobRecord.PARTIAL_KEY)) {
            newestGoodByClient.put(row.client(), row);
        }
        return new Found(header, kind, new CatalogRow(row, id));
    }

    /** Returns a warning if any {@linkplain Kind#TWIN duplicate pieces} have been seen. */
    public Optional<String> duplicatesWarning() {
        return duplicateCount == 0
                ? Optional.empty()
                : Optional.of(
                        "Some jobs have left more than one complete backup (%d more), first %s. A catalog that is made of this store lists the earliest, which its job may not have reported."
                                .formatted(duplicateCount, firstDuplicate));
    }

    /** The last checkpoint of a job without a backup is a new backup, also if that job has failed. */
    private Kind checkpointKind(PieceHeader checkpoint, Kind jobKind) {
        if (!lastFrameByWalJob.getOrDefault(checkpoint.job(), checkpoint).equals(checkpoint)) {
            return Kind.LEFT_BEHIND;
        }
        return jobKind == Kind.LEFT_BEHIND ? Kind.UNKNOWN : jobKind;
    }

    private static Kind kind(JobRecord job, ChunkId id) {
        if (job.state() == JobState.OPEN) {
            return Kind.RUNNING;
        }
        return job.row().isPresent() && job.pieceHeader().equals(Optional.of(id)) ? Kind.RECORDED : Kind.LEFT_BEHIND;
    }

    /** Returns the cluster state's rows for pieces whose frames were not found. */
    public List<CatalogRow> rowsWithoutFrames() {
        Set<UUID> lost = state.lostPieces();
        return state.jobs().stream()
                .filter(job -> job.row().isPresent() && job.pieceHeader().isPresent() && !lost.contains(job.id()))
                .filter(job -> !job.isExpired()
                        || state.expiry(job.row().orElseThrow().piece()).isPresent())
                .map(job -> new CatalogRow(
                        job.row().orElseThrow(), job.pieceHeader().orElseThrow()))
                .filter(row -> !seenPieces.contains(row.piece()))
                .toList();
    }

    /** Reconstructs a catalog row's job as complete and unprotected. Empty if its job id or its client is unknown. */
    public static Optional<JobRecord> jobOf(ClusterState state, CatalogRow listed, String message) {
        CatalogRecord row = listed.record();
        Optional<UUID> id = StateQueries.jobIdOf(row);
        Optional<JobRecord> known = id.flatMap(state::job);
        Optional<StateQueries.Client> client = StateQueries.of(state).client(row.client());
        if (known.isEmpty() && (id.isEmpty() || client.isEmpty())) {
            return Optional.empty();
        }
        return Optional.of(new JobRecord(
                known.isPresent()
                        ? known.get().job()
                        : JobPlanner.reconstructBackup(row, client.get().view(), id.get()),
                "backup",
                row.client(),
                known.map(JobRecord::level)
                        .orElseGet(() -> row.type().substring(row.type().indexOf('/') + 1)),
                known.map(JobRecord::epoch).orElseGet(() -> epochOf(state, row)),
                known.map(JobRecord::openedMicros).orElse(row.backupTimeMicros()),
                JobState.COMPLETE_WITH_WARNINGS,
                known.map(JobRecord::endedMicros).orElse(row.backupTimeMicros()),
                Optional.of(row),
                Optional.of(listed.header()),
                new JobTotals(fileCount(row), 0, row.sizeBytes(), 0, 0, 0, 1),
                message,
                EndReason.OTHER,
                Optional.empty(),
                0,
                true,
                0,
                known.flatMap(JobRecord::continues),
                known.flatMap(JobRecord::continuedBy)));
    }

    private static Epoch epochOf(ClusterState state, CatalogRecord row) {
        try {
            return Epoch.parse(row.optional().getOrDefault("epoch", ""));
        } catch (FormatException e) {
            return state.epoch();
        }
    }

    /** Returns a row's file count; 0 if the field, which an agent wrote, is not a number. */
    public static long fileCount(CatalogRecord row) {
        String reported = row.optional().getOrDefault(FILES_KEY, "");
        return reported.matches("[0-9]{1,18}") ? AgentReportTruncator.clampCount(Long.parseLong(reported)) : 0;
    }

    private CatalogRecord rowFromHeader(PieceHeader header, Kind kind) {
        CatalogRecord reported = header.record();
        Map<String, String> fields = new TreeMap<>(reported.optional());
        fields.put("job", header.job().toString());
        fields.put("root", header.root().toString());
        fields.put(FILES_KEY, Long.toString(fileCount(reported)));
        CatalogRecord before = newestGoodByClient.get(reported.client());
        boolean lacks = kind == Kind.RECORDED
                ? state.lastGoodBackupMicros(reported.client())
                        .filter(good -> good < reported.backupTimeMicros())
                        .isPresent()
                : before != null
                        && (fileCount(reported) * 2 < fileCount(before)
                                || reported.sizeBytes() < before.sizeBytes() / 2);
        if (lacks
                && !Continuous.isOf(reported)
                && !fields.containsKey(CatalogRecord.IMPORTED)
                && !fields.containsKey(JobRecord.PARTIAL_KEY)) {
            fields.put(JobRecord.MISSING_SOURCES_KEY, fields.getOrDefault(CatalogRecord.SOURCES, reported.dataPiece()));
        }
        return reported.with(AgentReportTruncator.clampCount(reported.sizeBytes()), fields);
    }
}
