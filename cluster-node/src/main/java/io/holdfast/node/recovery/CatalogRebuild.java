package io.holdfast.node.recovery;

import io.holdfast.catalog.CatalogDatabase;
import io.holdfast.catalog.CatalogException;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.folder.StoreReader;
import io.holdfast.node.api.Moment;
import io.holdfast.node.cli.spi.RecoveryReport;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.state.PoolQueries;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.stores.CatalogRowBuilder;
import io.holdfast.node.stores.Checkpoints;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.ExpiredPiece;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.CatalogResource;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolResource;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Rebuilds a catalog from the backups in a store, and checks their manifests for completeness. Needs no key. Time depends on the
 * number of backups and distinct folders, not on their size. Single use.
 */
final class CatalogRebuild {
    /** Accepts every backup whose job is not still open. */
    static final Visitor SKIP_RUNNING = found -> found.kind() != CatalogRowBuilder.Kind.RUNNING;

    private static final int BATCH_SIZE = 500;

    private final StoreReader store;
    private final ClusterState state;
    private final String nodeId;
    private final RecoveryReport report;
    private final List<CatalogRow> batch = new ArrayList<>();
    private final Map<UUID, Long> verifyNanosByClient = new HashMap<>();
    private final Set<String> unverifiedClients = new TreeSet<>();
    private long maxNanosPerClient = Long.MAX_VALUE;
    private long backupCount;
    private long fileCount;
    private long addedRows;
    private long skippedBackups;
    private boolean complete = true;
    private boolean pooled;
    private Optional<VaultBackups> vault = Optional.empty();

    /** Sees each backup that has not expired, oldest first. */
    interface Visitor {
        /** Whether the backup should get a catalog row. */
        boolean accepts(CatalogRowBuilder.Found found) throws IOException;
    }

    /** @param nodeId the node that owns the store */
    CatalogRebuild(StoreReader store, String nodeId, ClusterState state, RecoveryReport report) {
        this.nodeId = nodeId;
        this.store = store;
        this.state = state;
        this.report = report;
    }

    /** Limits verification time per client, which an attacker could inflate. Unverified backups get their rows, and are reported. */
    CatalogRebuild withVerifyTimeout(Duration perClient) {
        maxNanosPerClient = perClient.toNanos();
        return this;
    }

    /** For a vault or its copy, whose backups are in no order and need not be those of the cluster state. */
    CatalogRebuild withVault(Optional<VaultBackups> backups) {
        vault = backups;
        return this;
    }

    /** Selects the rows for a node's database: all except those of catalogs that another host of its site serves. */
    static Predicate<CatalogRecord> rowFilter(NodeConfig node, ClusterState state) {
        StateQueries queries = StateQueries.of(state);
        // The state may be from before the node moved.
        String host = state.mbr()
                .flatMap(mbr -> mbr.node(node.node()))
                .map(NodeAddress::host)
                .orElse(node.listen().host());
        Set<String> elsewhere = queries.catalogs().stream()
                .filter(c -> queries.addressAt(c.address(), node.site())
                        .filter(at -> !at.host().equals(host))
                        .isPresent())
                .map(CatalogResource::name)
                .collect(Collectors.toSet());
        return row -> !elsewhere.contains(row.originCatalog());
    }

    /** Adds the missing rows and leaves existing ones unchanged. An expired backup also gets a row, which its tombstone needs. */
    void rebuildInto(CatalogDatabase catalog, Predicate<CatalogRecord> belongs, Visitor visitor) throws IOException {
        store.damageMessages().forEach(report::addProblem);
        Optional<PoolResource> pool = poolOfStore().filter(_ -> vault.isEmpty());
        pooled = pool.isPresent();
        pool.ifPresent(of -> {
            List<String> members =
                    of.members().stream().map(PoolMap.Member::node).toList();
            report.addProblem(
                    "This store is one of a pool of %s. It has the list of all backups, and a share of their chunks: they were not verified. Once all members run: holdfast verify"
                            .formatted(String.join(", ", members)));
        });
        CatalogRowBuilder rows = new CatalogRowBuilder(state);
        List<ChunkId> ids = new ArrayList<>();
        List<PieceHeader> ofVault = new ArrayList<>();
        for (ChunkId id : store.pieces()) {
            report.progress("Listing backup " + (ids.size() + 1));
            Optional<PieceHeader> header = header(id)
                    .filter(one -> vault.isEmpty() || vault.get().admit(one))
                    .filter(this::isNotExpiredAsUnlisted);
            if (header.isPresent()) {
                rows.preview(header.get());
                ids.add(id);
                vault.ifPresent(_ -> ofVault.add(header.get()));
            }
        }
        if (vault.isPresent()) {
            ids = ofVault.stream()
                    .sorted(PieceHeader.OLDEST_FIRST)
                    .map(PieceHeader::id)
                    .toList();
        }
        for (int i = 0; i < ids.size(); i++) {
            report.progress("Reading backup " + (i + 1) + " of " + ids.size());
            Optional<CatalogRowBuilder.Found> found = header(ids.get(i)).map(rows::next);
            if (found.isPresent()
                    && accepts(found.get(), visitor)
                    && belongs.test(found.get().row().record())) {
                addRow(catalog, found.get().row());
            }
        }
        for (CatalogRow row : rows.rowsWithoutFrames()) {
            if (state.expiry(row.piece()).isEmpty()) {
                complete &= isRevoked(row);
                vault.ifPresentOrElse(
                        backups -> backups.addAbsent(row),
                        () -> report.addProblem(describe(row) + " is in the cluster state, and not in this store."));
            } else if (belongs.test(row.record())) {
                addRow(catalog, row);
            }
        }
        writeRows(catalog, batch);
        vault.ifPresent(VaultBackups::reportCounts);
        if (!unverifiedClients.isEmpty()) {
            String clients = String.join(", ", unverifiedClients);
            report.addResult(
                    "Not all backups of these clients were verified, since that takes long: %s. Once the node runs: holdfast verify"
                            .formatted(clients),
                    Map.of("unproven", clients));
        }
        rows.duplicatesWarning().ifPresent(message -> report.addResult(message, Map.of("twins", message)));
        String skippedNote =
                skippedBackups == 0 ? "" : " Skipped: " + skippedBackups + " of jobs that failed or have not ended.";
        report.addResult(
                String.format(
                                Locale.ROOT,
                                "The store has %,d backups of %,d files; the catalog got %,d rows.",
                                backupCount,
                                fileCount,
                                addedRows)
                        + skippedNote,
                Map.of("pieces", backupCount, "files", fileCount, "added", addedRows, "passedOver", skippedBackups));
    }

    private Optional<PoolResource> poolOfStore() {
        return PoolQueries.all(state).stream()
                .filter(pool -> pool.members().size() > 1 && pool.member(nodeId).isPresent())
                .findFirst();
    }

    /**
     * Whether the store had, complete with all chunks, every backup that a returning site is expected to deliver. The last
     * member of a pool may lack chunks of other backups: a revoked client's, or one whose job was evicted from the cluster
     * state, and which is therefore at the other site or not relied on.
     */
    boolean hasAllExpectedBackups() {
        return complete;
    }

    private boolean isRevoked(CatalogRow row) {
        return state.revokedSince().test(row.record().client(), row.record().backupTimeMicros());
    }

    private Optional<PieceHeader> header(ChunkId id) {
        try {
            return Optional.of(PieceHeader.parse(store.read(id)));
        } catch (IOException e) {
            report.addProblem("The header " + id + " of a backup cannot be read: " + e.getMessage());
            return Optional.empty();
        }
    }

    /** Checked first, so that a header expired as unlisted does not take the row of its job's real backup. */
    private boolean isNotExpiredAsUnlisted(PieceHeader header) {
        UUID unlisted = ExpiredPiece.unlistedId(header.id());
        if (state.pendingExpiry(unlisted).isPresent()) {
            report.addProblem(describe(new CatalogRow(header.record(), header.id()))
                    + " was not added: it was expired because no catalog listed it. To keep it: holdfast undelete "
                    + unlisted
                    + ", and rebuild again.");
            return false;
        }
        return state.expiry(unlisted).isEmpty();
    }

    private boolean accepts(CatalogRowBuilder.Found found, Visitor visitor) throws IOException {
        Optional<ExpiredPiece> expiry = state.expiry(found.row().piece());
        boolean backup =
                found.kind() != CatalogRowBuilder.Kind.LEFT_BEHIND && found.kind() != CatalogRowBuilder.Kind.TWIN;
        if (backup && expiry.filter(ExpiredPiece::isExpiredEverywhere).isPresent()) {
            return true;
        }
        if (!backup || !visitor.accepts(found)) {
            skippedBackups += Checkpoints.isCheckpoint(found.header()) ? 0 : 1;
            return false;
        }
        if (shouldSkipVerification(found)) {
            report.addResult(
                    describe(found.row()) + " was not verified: its client was revoked, and it is about to expire.",
                    Map.of());
        } else if (!pooled && lacksChunks(found)) {
            complete &= found.kind() == CatalogRowBuilder.Kind.RECORDED
                    && (state.isJobDropped(found.header().job()) || isRevoked(found.row()));
            report.addProblem(describe(found.row())
                    + " lacks chunks in this store. See, once the node runs: holdfast verify --heal");
        }
        backupCount++;
        fileCount += CatalogRowBuilder.fileCount(found.row().record());
        return true;
    }

    /**
     * Skips the expiring backups of revoked clients: a compromised client controls how long verification takes, and restores
     * wait for it.
     */
    private boolean shouldSkipVerification(CatalogRowBuilder.Found found) {
        return found.kind() == CatalogRowBuilder.Kind.RECORDED
                && isRevoked(found.row())
                && state.pendingExpiry(found.row().piece()).isPresent();
    }

    /** Whether verification finds chunks missing. Returns false once the client's time limit is used up. */
    private boolean lacksChunks(CatalogRowBuilder.Found found) throws IOException {
        CatalogRecord row = found.row().record();
        long began = System.nanoTime() - verifyNanosByClient.getOrDefault(row.client(), 0L);
        try {
            return !store.isComplete(found.header().root(), () -> {
                if (System.nanoTime() - began >= maxNanosPerClient) {
                    throw new CancellationException();
                }
            });
        } catch (CancellationException e) {
            unverifiedClients.add(row.clientName());
            complete = false;
            return false;
        } finally {
            verifyNanosByClient.put(row.client(), System.nanoTime() - began);
        }
    }

    private void addRow(CatalogDatabase catalog, CatalogRow row) throws IOException {
        batch.add(row);
        if (batch.size() == BATCH_SIZE) {
            writeRows(catalog, batch);
            batch.clear();
        }
    }

    /** Writes a batch. A rejected row does not block the others. */
    private void writeRows(CatalogDatabase catalog, List<CatalogRow> rows) throws IOException {
        try {
            addedRows += catalog.rebuildFrom(catalog.status().maxEpoch().orElse(state.epoch()), rows.stream());
        } catch (CatalogException.Corrupt | CatalogException.Refused e) {
            if (rows.size() == 1) {
                report.addProblem(describe(rows.getFirst()) + " was not added: " + e.getMessage());
                return;
            }
            for (CatalogRow row : rows) {
                writeRows(catalog, List.of(row));
            }
        } catch (CatalogException e) {
            throw new IOException("The catalog is rebuilt in part; repeat it. " + e.getMessage(), e);
        }
    }

    /** Describes a backup, capitalized to start a sentence. */
    static String describe(CatalogRow row) {
        return "Backup %s of client %s (%s)"
                .formatted(
                        row.piece(),
                        row.record().clientName(),
                        Moment.of(row.record().backupTimeMicros()));
    }
}
