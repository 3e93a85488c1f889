package io.holdfast.node.recovery;

import io.holdfast.catalog.CatalogDatabase;
import io.holdfast.catalog.CatalogException;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.folder.StoreReader;
import io.holdfast.node.api.Moment;
import io.holdfast.node.cli.RecoveryReport;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.state.PoolQueries;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.stores.CatalogRowBuilder;
import io.holdfast.node.stores.WalCheckpoints;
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
    private static final int BATCH = 500;

    private final StoreReader store;
    private final ClusterState state;
    private final String node;
    private final RecoveryReport findings;
    private final List<CatalogRow> batch = new ArrayList<>();
    private final Map<UUID, Long> proofNanos = new HashMap<>();
    private final Set<String> unproven = new TreeSet<>();
    private long mostNanos = Long.MAX_VALUE;
    private long pieces;
    private long files;
    private long added;
    private long passedOver;
    private boolean whole = true;
    private boolean pooled;

    /** Sees each backup that has not expired, oldest first. */
    interface Visitor {
        /** Whether the backup should get a catalog row. */
        boolean takes(CatalogRowBuilder.Found found) throws IOException;
    }

    /** @param nodeId the node that owns the store */
    CatalogRebuild(StoreReader store, String node, ClusterState state, RecoveryReport findings) {
        this.node = node;
        this.store = store;
        this.state = state;
        this.findings = findings;
    }

    /** Limits verification time per client, which an attacker could inflate. Unverified backups get their rows, and are reported. */
    CatalogRebuild provingEachClientFor(Duration most) {
        mostNanos = most.toNanos();
        return this;
    }

    /** Selects the rows for a node's database: all except those of catalogs that another host of its site serves. */
    static Predicate<CatalogRecord> rowsOf(NodeConfig node, ClusterState state) {
        StateQueries lookup = StateQueries.in(state);
        // The state may be from before the node moved.
        String host =
                state.mbr()
                        .flatMap(mbr -> mbr.node(node.node()))
                        .map(NodeAddress::host)
                        .orElse(node.listen().host());
        Set<String> elsewhere =
                lookup.catalogs().stream()
                        .filter(c ->
                                lookup.at(c.address(), node.site())
                                        .filter(at -> !at.host().equals(host))
                                        .isPresent())
                        .map(CatalogResource::name)
                        .collect(Collectors.toSet());
        return row -> !elsewhere.contains(row.originCatalog());
    }

    /** Adds the missing rows and leaves existing ones unchanged. An expired backup also gets a row, which its tombstone needs. */
    void into(CatalogDatabase catalog, Predicate<CatalogRecord> belongs, Visitor visitor)
            throws IOException {
        store.damage().forEach(findings::problem);
        Optional<PoolResource> pool = poolOfStore();
        pooled = pool.isPresent();
        pool.ifPresent(of ->
                findings.problem(
                        "This store is one of a pool of "
                                + String.join(
                                        ", ",
                                        of.members().stream().map(PoolMap.Member::node).toList())
                                + ". It has the list of all backups, and a share of their chunks: they were not verified. Once all members run: holdfast verify"));
        CatalogRowBuilder rows = new CatalogRowBuilder(state);
        List<ChunkId> ids = new ArrayList<>();
        for (ChunkId id : store.pieces()) {
            findings.progress("Listing backup " + (ids.size() + 1));
            Optional<PieceHeader> header = header(id).filter(this::isNotEnded);
            if (header.isPresent()) {
                rows.preview(header.get());
                ids.add(id);
            }
        }
        for (int i = 0; i < ids.size(); i++) {
            findings.progress("Reading backup " + (i + 1) + " of " + ids.size());
            Optional<CatalogRowBuilder.Found> found = header(ids.get(i)).map(rows::next);
            if (found.isPresent()
                    && takes(found.get(), visitor)
                    && belongs.test(found.get().row().record())) {
                add(catalog, found.get().row());
            }
        }
        for (CatalogRow row : rows.absent()) {
            if (state.expiry(row.piece()).isEmpty()) {
                whole &= isRevoked(row);
                findings.problem(named(row) + " is in the cluster state, and not in this store.");
            } else if (belongs.test(row.record())) {
                add(catalog, row);
            }
        }
        write(catalog, batch);
        if (!unproven.isEmpty()) {
            String clients = String.join(", ", unproven);
            findings.say(
                    "Not all backups of these clients were verified, since that takes long: "
                            + clients
                            + ". Once the node runs: holdfast verify",
                    Map.of("unproven", clients));
        }
        rows.twins().ifPresent(said -> findings.say(said, Map.of("twins", said)));
        findings.say(
                String.format(
                                Locale.ROOT,
                                "The store has %,d backups of %,d files; the catalog got %,d rows.",
                                pieces,
                                files,
                                added)
                        + (passedOver == 0
                                ? ""
                                : " Skipped: "
                                        + passedOver
                                        + " of jobs that failed or have not ended."),
                Map.of("pieces", pieces, "files", files, "added", added, "passedOver", passedOver));
    }

    private Optional<PoolResource> poolOfStore() {
        return PoolQueries.of(state).stream()
                .filter(pool -> pool.members().size() > 1 && pool.member(node).isPresent())
                .findFirst();
    }

    /**
     * Whether the store had, complete with all chunks, every backup that a returning site is expected to deliver. The last
     * member of a pool may lack chunks of other backups: a revoked client's, or one whose job was evicted from the cluster
     * state, and which is therefore at the other site or not relied on.
     */
    boolean hasAllAwaited() {
        return whole;
    }

    private boolean isRevoked(CatalogRow row) {
        return state.revokedSince().test(row.record().client(), row.record().backupTimeMicros());
    }

    private Optional<PieceHeader> header(ChunkId id) {
        try {
            return Optional.of(PieceHeader.parse(store.read(id)));
        } catch (IOException e) {
            findings.problem("The header " + id + " of a backup cannot be read: " + e.getMessage());
            return Optional.empty();
        }
    }

    /** Checked first, so that a header expired as unlisted does not take the row of its job's real backup. */
    private boolean isNotEnded(PieceHeader header) {
        UUID unlisted = ExpiredPiece.ofUnlisted(header.id());
        if (state.ending(unlisted).isPresent()) {
            findings.problem(
                    named(new CatalogRow(header.record(), header.id()))
                            + " was not added: it was expired because no catalog listed it. To keep it: holdfast undelete "
                            + unlisted
                            + ", and rebuild again.");
            return false;
        }
        return state.expiry(unlisted).isEmpty();
    }

    private boolean takes(CatalogRowBuilder.Found found, Visitor visitor) throws IOException {
        Optional<ExpiredPiece> expiry = state.expiry(found.row().piece());
        boolean backup =
                found.kind() != CatalogRowBuilder.Kind.LEFT_BEHIND
                        && found.kind() != CatalogRowBuilder.Kind.TWIN;
        if (backup && expiry.filter(ExpiredPiece::isEverywhere).isPresent()) {
            return true;
        }
        if (!backup || !visitor.takes(found)) {
            passedOver += WalCheckpoints.isCheckpoint(found.header()) ? 0 : 1;
            return false;
        }
        if (isGivenUp(found)) {
            findings.say(
                    named(found.row())
                            + " was not verified: its client was revoked, and it is about to expire.",
                    Map.of());
        } else if (!pooled && lacksChunks(found)) {
            whole &=
                    found.kind() == CatalogRowBuilder.Kind.RECORDED
                            && (state.isForgotten(found.header().job()) || isRevoked(found.row()));
            findings.problem(
                    named(found.row())
                            + " lacks chunks in this store. See, once the node runs: holdfast verify --heal");
        }
        pieces++;
        files += CatalogRowBuilder.files(found.row().record());
        return true;
    }

    /**
     * Skips the expiring backups of revoked clients: a compromised client controls how long verification takes, and restores
     * wait for it.
     */
    private boolean isGivenUp(CatalogRowBuilder.Found found) {
        return found.kind() == CatalogRowBuilder.Kind.RECORDED
                && isRevoked(found.row())
                && state.ending(found.row().piece()).isPresent();
    }

    /** Whether verification finds chunks missing. Returns false once the client's time limit is used up. */
    private boolean lacksChunks(CatalogRowBuilder.Found found) throws IOException {
        CatalogRecord row = found.row().record();
        long began = System.nanoTime() - proofNanos.getOrDefault(row.client(), 0L);
        try {
            return !store.isWhole(
                    found.header().root(),
                    () -> {
                        if (System.nanoTime() - began >= mostNanos) {
                            throw new CancellationException();
                        }
                    });
        } catch (CancellationException e) {
            unproven.add(row.clientName());
            whole = false;
            return false;
        } finally {
            proofNanos.put(row.client(), System.nanoTime() - began);
        }
    }

    private void add(CatalogDatabase catalog, CatalogRow row) throws IOException {
        batch.add(row);
        if (batch.size() == BATCH) {
            write(catalog, batch);
            batch.clear();
        }
    }

    /** Writes a batch. A rejected row does not block the others. */
    private void write(CatalogDatabase catalog, List<CatalogRow> rows) throws IOException {
        try {
            added +=
                    catalog.rebuildFrom(
                            catalog.status().maxEpoch().orElse(state.epoch()), rows.stream());
        } catch (CatalogException.Corrupt | CatalogException.Refused e) {
            if (rows.size() == 1) {
                findings.problem(named(rows.getFirst()) + " was not added: " + e.getMessage());
                return;
            }
            for (CatalogRow row : rows) {
                write(catalog, List.of(row));
            }
        } catch (CatalogException e) {
            throw new IOException(
                    "The catalog is rebuilt in part; repeat it. " + e.getMessage(), e);
        }
    }

    /** Describes a backup, capitalized to start a sentence. */
    static String named(CatalogRow row) {
        return "Backup "
                + row.piece()
                + " of client "
                + row.record().clientName()
                + " ("
                + Moment.of(row.record().backupTimeMicros())
                + ")";
    }
}
