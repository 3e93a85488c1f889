package io.holdfast.node.stores;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.holdfast.catalog.CatalogPiece;
import io.holdfast.chunk.BrokenBackups;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.common.WeakMemoizer;
import io.holdfast.node.state.CatalogResponses;
import io.holdfast.replication.pool.StorageClusterStateView;
import io.holdfast.replication.pool.StorageClusterStateView.PieceStatus;
import io.holdfast.replication.state.ClusterState;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Looks up a pool member's piece in the cluster state and the catalogs. Thread-safe. */
final class PieceStatusLookup {
    private static final int MAX_CACHED_PIECES = 10_000;

    private final Function<UUID, CatalogResponses<CatalogPiece>> catalogLookup;
    private final WeakMemoizer<ClusterState, BiPredicate<UUID, Long>> revokedSinceCache = new WeakMemoizer<>();
    private final WeakMemoizer<ClusterState, Map<ChunkId, UUID>> expiringRevokedCache = new WeakMemoizer<>();
    private final Cache<ChunkId, PieceStatus> statusCache = CacheBuilder.newBuilder()
            .maximumSize(MAX_CACHED_PIECES)
            .expireAfterWrite(Duration.ofMinutes(1))
            .build();

    /** @param catalogLookup queries the catalogs for a piece */
    PieceStatusLookup(Function<UUID, CatalogResponses<CatalogPiece>> catalogLookup) {
        this.catalogLookup = catalogLookup;
    }

    /** The pieces of a job in the cluster state need no catalog lookup: that job decides which of them is kept. */
    PieceStatus statusOf(ClusterState state, PieceHeader piece) {
        if (state.job(piece.job()).isPresent()) {
            return PieceStatus.LISTED;
        }
        PieceStatus status = statusCache.getIfPresent(piece.id());
        if (status == null) {
            status = fromCatalogs(catalogLookup.apply(piece.record().piece()), piece.id());
            statusCache.put(piece.id(), status);
        }
        return status;
    }

    /** Compares headers, because a job can commit many PIECE frames for one piece, and its row names only one. */
    static PieceStatus fromCatalogs(CatalogResponses<CatalogPiece> responses, ChunkId header) {
        if (responses.found().stream().anyMatch(one -> one.row().header().equals(header))) {
            return PieceStatus.LISTED;
        }
        return responses.failures().isEmpty() && responses.serverCount() > 0
                ? PieceStatus.UNLISTED
                : PieceStatus.UNKNOWN;
    }

    boolean isRevoked(ClusterState state, PieceHeader piece) {
        return revokedSinceCache
                .get(state, ClusterState::revokedSince)
                .test(piece.record().client(), piece.record().backupTimeMicros());
    }

    /** Returns the pieces of revoked clients that a lock or a hold keeps from expiring. */
    Set<ChunkId> retainedRevokedPieces(ClusterState state, Instant now) {
        BiPredicate<UUID, Long> since = revokedSinceCache.get(state, ClusterState::revokedSince);
        return state.jobs().stream()
                .filter(job -> job.row()
                        .filter(row -> since.test(row.client(), row.backupTimeMicros()))
                        .filter(row -> StorageClusterStateView.Ended.isLocked(row, now)
                                || state.holdOn(row.piece(), row.client()).isPresent())
                        .isPresent())
                .flatMap(job -> job.pieceHeader().stream())
                .collect(Collectors.toSet());
    }

    static BrokenBackups backupsOf(ClusterState state, Set<ChunkId> pieces, Instant now) {
        BrokenBackups backups = new BrokenBackups();
        state.jobs().stream()
                .filter(job -> job.pieceHeader().filter(pieces::contains).isPresent())
                .flatMap(job -> job.row().stream())
                .forEach(row -> backups.add(
                        row,
                        StorageClusterStateView.Ended.isLocked(row, now)
                                ? BrokenBackups.Kind.LOCKED
                                : state.holdOn(row.piece(), row.client()).isPresent()
                                        ? BrokenBackups.Kind.HELD
                                        : BrokenBackups.Kind.LISTED));
        return backups;
    }

    Map<ChunkId, UUID> expiringRevokedPieces(ClusterState state) {
        return expiringRevokedCache.get(state, _ -> {
            BiPredicate<UUID, Long> since = revokedSinceCache.get(state, ClusterState::revokedSince);
            return state.pendingExpiries().stream()
                    .flatMap(ending -> ending.piece().stream())
                    .filter(piece -> since.test(piece.client(), 0L))
                    .filter(piece -> state.holdOn(piece.piece(), piece.client()).isEmpty())
                    .collect(Collectors.toMap(piece -> piece.header(), piece -> piece.client(), (one, _) -> one));
        });
    }
}
