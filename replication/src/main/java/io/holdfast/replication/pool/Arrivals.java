package io.holdfast.replication.pool;

import com.google.common.collect.Comparators;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.ClientView;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Pooling;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolResource;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * On which of its client's pieces a backup may build at one member: those whose share the client itself has sent there, or
 * that the member had fetched before the backup was ordered. Of any other piece the member may lack chunks.
 *
 * <p>In memory. Of a piece that is not remembered, a whole one counts as old, unless the {@link LevelMark} doubts it; and a part as another map's. Thread-safe.
 */
final class Arrivals {
    private static final int MOST = 50_000;

    /**
     * @param map by which this member's share was proved; empty for any
     * @param own whether the client has sent that
     * @param absent for whom it has stood in then
     * @param generation of its store then: with the next, what it had for them may be gone
     */
    private record Proof(String map, boolean own, Set<String> absent, long generation) {
        static final Proof NONE = new Proof("", false, Set.of(), 0);
    }

    /**
     * @param level from when a job may know that it has its share
     * @param next the map of that share, where senders did not go by it yet; else empty
     */
    private record Arrival(Proof proof, Instant level, String next) {}

    private static final Arrival OLD = new Arrival(Proof.NONE, Instant.MIN, "");

    private final String self;
    private final ChunkStore store;
    private final PoolRecord record;
    private final InstantSource clock;
    private final SequencedMap<ChunkId, Arrival> latest = new LinkedHashMap<>();

    Arrivals(String self, ChunkStore store, PoolRecord record, InstantSource clock) {
        this.self = self;
        this.store = store;
        this.record = record;
        this.clock = clock;
    }

    /** See {@link Pooling#keeps}. */
    void keeps(ChunkId piece, String map, Set<String> absent, boolean own) {
        Optional<PoolResource> pool = record.pool();
        if (pool.isEmpty() || !own && store.frames(UUID.randomUUID()).find(piece) >= 0) {
            return;
        }
        boolean level = map.isEmpty() || map.equals(pool.get().goal().print());
        Proof proof = new Proof(map.intern(), own, absent, generation());
        Instant from = level ? clock.instant() : Instant.MAX;
        put(piece, new Arrival(proof, from, next(pool.get())));
    }

    private static String next(PoolResource pool) {
        return pool.next().map(map -> map.print().intern()).orElse("");
    }

    private long generation() {
        return store.frames(UUID.randomUUID()).generation();
    }

    private synchronized void put(ChunkId piece, Arrival arrival) {
        latest.putLast(piece, arrival);
        if (latest.size() > MOST) {
            latest.pollFirstEntry();
        }
    }

    /** This member has fetched its share of a piece in its log, by the goal of this pool. */
    synchronized void levelled(ChunkId piece, PoolResource pool) {
        Arrival was = of(piece);
        if (was.level().equals(Instant.MAX)) {
            put(piece, new Arrival(was.proof(), clock.instant(), next(pool)));
        } else if (!was.next().isEmpty() && !was.next().equals(next(pool))) {
            Instant later = Comparators.max(was.level(), clock.instant());
            put(
                    piece,
                    was.next().equals(pool.map().print())
                            ? new Arrival(was.proof(), was.level(), "")
                            : new Arrival(was.proof(), later, next(pool)));
        }
    }

    /** It has not got its share of a whole piece in its log. What it had of it as a single store, it may have handed over. */
    synchronized void lacks(ChunkId piece) {
        Proof proof = of(piece).proof();
        put(piece, new Arrival(proof.map().isEmpty() ? Proof.NONE : proof, Instant.MAX, ""));
    }

    /** It may not have had its share of a piece when it was stopped. */
    synchronized void doubts(ChunkId piece) {
        if (!latest.containsKey(piece)) {
            lacks(piece);
        }
    }

    /** The pieces for which their client has sent this member all that it takes while these are silent, and that is still here. */
    Predicate<ChunkId> stoodIn(PoolMap map, Set<String> silent) {
        String print = map.print();
        return id -> {
            Proof proof = of(id).proof();
            return proof.own()
                    && proof.absent().containsAll(silent)
                    && proof.map().equals(print)
                    && proof.generation() == generation();
        };
    }

    private synchronized Arrival of(ChunkId piece) {
        return latest.getOrDefault(piece, OLD);
    }

    /**
     * The pieces for a session that begins now. None that is nobody's or has expired: the session would pin it here, while the
     * others sweep their shares.
     *
     * @param pool as it is for that session
     * @param skipped those of which this member has not fetched its share
     */
    Predicate<ChunkId> seenBy(PoolResource pool, Instant ordered, Predicate<ChunkId> skipped) {
        String map = pool.map().print();
        return id -> {
            Arrival arrival = of(id);
            Proof proof = arrival.proof();
            boolean sent = proof.own() && (proof.map().isEmpty() || proof.map().equals(map));
            boolean fetched =
                    !arrival.level().isAfter(ordered)
                            && (arrival.next().isEmpty() || arrival.next().equals(map))
                            && !skipped.test(id);

            if (!sent && !fetched) {
                return false;
            }
            return header(id)
                    .filter(piece ->
                            piece.part()
                                    ? sent
                                    : record.ended().wants(piece, clock.instant())
                                            && record.wordOn(piece) == PoolRecord.Word.VOUCHED)
                    .isPresent();
        };
    }

    /** The client names any id, so only a PIECE frame is read. */
    private Optional<PieceHeader> header(ChunkId id) {
        ClientView.Frames frames = store.frames(UUID.randomUUID());
        int number = frames.find(id);
        try {
            return number >= 0 && frames.kind(number) == FrameKind.PIECE
                    ? Fetching.header(store, id)
                    : Optional.empty();
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
    }
}
