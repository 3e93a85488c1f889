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
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Reports how a vault's backups differ from those of its cluster state. Most differences are no problem, since a vault has its
 * own retention and groups. Single use.
 */
final class VaultBackups {
    private static final int MAX_NAMED_CLIENTS = 10;

    private final String location;
    private final ClusterState state;
    private final RecoveryReport report;
    private final Set<UUID> expired = new HashSet<>();
    private final Set<ChunkId> damaged = new HashSet<>();
    private final Set<String> clientsOfAbsent = new TreeSet<>();
    private long absentCount;

    /** @param vault a vault's folder, or the fetched indexes of its bucket */
    VaultBackups(Path vault, ClusterState state, RecoveryReport report) throws IOException {
        this.location = BucketSettingsFile.read(vault)
                .map(bucket -> bucket.location().toString())
                .orElseGet(vault::toString);
        this.state = state;
        this.report = report;
    }

    /** Whether a backup of the vault belongs in the recovered cluster; counts it if it has expired there. */
    boolean admit(PieceHeader header) {
        UUID id = header.record().piece();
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

    /** Counts a backup that only the cluster state has. */
    void addAbsent(CatalogRow row) {
        if (!damaged.contains(row.header())) {
            absentCount++;
            clientsOfAbsent.add(row.record().clientName());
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
                    "The vault lacks %s of the cluster state: of other groups, past its retention, or not yet copied. Clients: %s%s."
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
