package io.holdfast.node.recovery;

import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.folder.BucketSettingsFile;
import io.holdfast.node.api.Counts;
import io.holdfast.node.cli.spi.RecoveryReport;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.ExpiredPiece;
import io.holdfast.replication.state.JobRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Reports how a vault's backups differ from those of its cluster state. A difference is no problem if the vault's own retention or
 * groups explain it. Single use.
 */
final class VaultBackups {
    private static final int MAX_NAMED_CLIENTS = 10;

    private final String location;
    private final ClusterState state;
    private final VaultDuty duty;
    private final RecoveryReport report;
    private final Set<UUID> expired = new HashSet<>();
    private final Set<ChunkId> damaged = new HashSet<>();
    private final Set<String> clientsOfAbsent = new TreeSet<>();
    private final List<JobRecord> absentJobs = new ArrayList<>();
    private long absentCount;

    /**
     * @param vault a vault's folder, or the fetched indexes of its bucket
     * @param written when the vault got that state
     */
    VaultBackups(Path vault, ClusterState state, Instant written, RecoveryReport report) throws IOException {
        this.location = BucketSettingsFile.read(vault)
                .map(bucket -> bucket.location().toString())
                .orElseGet(vault::toString);
        this.state = state;
        this.duty = new VaultDuty(state, location, written);
        this.report = report;
    }

    /** Whether a backup of the vault belongs in the recovered cluster; counts it if it has expired there. */
    boolean admit(PieceHeader header) {
        UUID id = header.record().piece();
        duty.addKept(header.record());
        boolean isExpired = state.expiry(id)
                .map(ExpiredPiece::isExpiredEverywhere)
                .orElseGet(() -> JobPlanner.findBackupJob(state, id)
                        .filter(JobRecord::isExpired)
                        .isPresent());
        if (isExpired) {
            expired.add(id);
        }
        return !isExpired;
    }

    void reportIncomplete(PieceHeader header) {
        damaged.add(header.id());
        report.addProblem(
                "%s is left out: it needs chunks that are damaged in the vault. For its other files: holdfast extract %s --store %s"
                        .formatted(
                                CatalogRebuild.describe(new CatalogRow(header.record(), header.id())),
                                header.record().piece(),
                                location));
    }

    void reportDamagedHeader(ChunkId id) {
        damaged.add(id);
        report.addProblem(state.jobs().stream()
                        .filter(job -> job.pieceHeader().equals(Optional.of(id)))
                        .flatMap(job -> job.row().stream())
                        .map(row -> CatalogRebuild.describe(new CatalogRow(row, id)))
                        .findFirst()
                        .orElse("A backup")
                + " is left out: its header " + id + " is damaged in the vault.");
    }

    /** Takes in a backup that only the cluster state has, after all those of the vault. */
    void addAbsent(CatalogRow row) {
        JobPlanner.findBackupJob(state, row.piece()).ifPresent(absentJobs::add);
        if (damaged.contains(row.header())) {
            return;
        }
        if (duty.includes(row.record())) {
            report.addProblem(CatalogRebuild.describe(row)
                    + " is in the cluster state, and not in the vault: it was not yet copied, or is lost there.");
        } else {
            absentCount++;
            clientsOfAbsent.add(row.record().clientName());
        }
    }

    List<JobRecord> absentJobs() {
        return absentJobs;
    }

    void reportWriteOff() {
        if (!absentJobs.isEmpty() && !state.hasOneSite()) {
            report.addNextStep(
                    "replication waits for the %s that the vault has not given. Once the other site is rebuilt and has caught up: holdfast storage failover DEVICE --force; then: holdfast storage failback DEVICE"
                            .formatted(Counts.of(absentJobs.size(), "backup")));
        }
    }

    void reportCounts() {
        if (!expired.isEmpty()) {
            report.addResult(
                    "The vault also keeps %s expired in the cluster. Only the vault has these: holdfast extract BACKUP --store %s"
                            .formatted(Counts.of(expired.size(), "backup that has", "backups that have"), location),
                    Map.of("expiredInVault", expired.size()));
        }
        if (absentCount > 0) {
            report.addResult(
                    "The vault lacks %s of the cluster state that it was not to keep, such as those of other groups or past its retention. Clients: %s%s."
                            .formatted(
                                    Counts.of(absentCount, "backup"),
                                    clientsOfAbsent.stream()
                                            .limit(MAX_NAMED_CLIENTS)
                                            .collect(Collectors.joining(", ")),
                                    clientsOfAbsent.size() > MAX_NAMED_CLIENTS ? " and others" : ""),
                    Map.of("notInVault", absentCount));
        }
    }
}
