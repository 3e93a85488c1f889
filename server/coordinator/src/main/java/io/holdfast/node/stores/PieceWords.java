package io.holdfast.node.stores;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.holdfast.catalog.CatalogPiece;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.common.Memo;
import io.holdfast.node.state.Catalogs;
import io.holdfast.replication.pool.PoolRecord;
import io.holdfast.replication.pool.PoolRecord.Word;
import io.holdfast.replication.state.ClusterState;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.stream.Collectors;

/** What the record and the catalogs say of a piece that a member of a pool has. Thread-safe. */
final class PieceWords {
    private static final int MOST = 10_000;

    private final Function<UUID, Catalogs<CatalogPiece>> rows;
    private final Memo<ClusterState, BiPredicate<UUID, Long>> revoked = new Memo<>();
    private final Memo<ClusterState, Map<ChunkId, UUID>> givenUp = new Memo<>();
    private final Cache<ChunkId, Word> said =
            CacheBuilder.newBuilder()
                    .maximumSize(MOST)
                    .expireAfterWrite(Duration.ofMinutes(1))
                    .build();

    /** @param rows asks the catalogs for a piece */
    PieceWords(Function<UUID, Catalogs<CatalogPiece>> rows) {
        this.rows = rows;
    }

    /** Of a job that the record knows, only the piece that it has reported stays wanted. */
    Word on(ClusterState state, PieceHeader piece) {
        if (state.job(piece.job()).isPresent()) {
            return Word.VOUCHED;
        }
        Word word = said.getIfPresent(piece.id());
        if (word == null) {
            word = of(rows.apply(piece.record().piece()), piece.id());
            said.put(piece.id(), word);
        }
        return word;
    }

    /** A job can commit many PIECE frames of one piece; a row names one. */
    static Word of(Catalogs<CatalogPiece> asked, ChunkId header) {
        if (asked.found().stream().anyMatch(one -> one.row().header().equals(header))) {
            return Word.VOUCHED;
        }
        return asked.silent().isEmpty() && asked.asked() > 0 ? Word.NOBODYS : Word.UNKNOWN;
    }

    boolean isRevoked(ClusterState state, PieceHeader piece) {
        return revoked.of(state, ClusterState::revokedSince)
                .test(piece.record().client(), piece.record().backupTimeMicros());
    }

    /** See {@link PoolRecord#unendable}. */
    Set<ChunkId> unendable(ClusterState state, Instant now) {
        BiPredicate<UUID, Long> since = revoked.of(state, ClusterState::revokedSince);
        return state.jobs().stream()
                .filter(job ->
                        job.row()
                                .filter(row -> since.test(row.client(), row.backupTimeMicros()))
                                .filter(row ->
                                        PoolRecord.Ended.isLocked(row, now)
                                                || state.holdOn(row.piece(), row.client())
                                                        .isPresent())
                                .isPresent())
                .flatMap(job -> job.pieceHeader().stream())
                .collect(Collectors.toSet());
    }

    Map<ChunkId, UUID> givenUp(ClusterState state) {
        return givenUp.of(
                state,
                _ -> {
                    BiPredicate<UUID, Long> since = revoked.of(state, ClusterState::revokedSince);
                    return state.endings().stream()
                            .flatMap(ending -> ending.piece().stream())
                            .filter(piece -> since.test(piece.client(), 0L))
                            .filter(piece -> state.holdOn(piece.piece(), piece.client()).isEmpty())
                            .collect(
                                    Collectors.toMap(
                                            piece -> piece.header(),
                                            piece -> piece.client(),
                                            (one, _) -> one));
                });
    }
}
