package io.holdfast.replication.pool;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.ClientView;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Pooling;
import io.holdfast.standard.PoolResource;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * On which of its client's pieces a backup may build at one member. A thief seals guesses at others' files into a piece. A
 * member gets its share of that sooner where it has them already; and of a piece that nobody levels, a new owner has just
 * those. So a backup sees a piece only where the client itself has sent the share, or that was fetched before the backup was
 * ordered.
 *
 * <p>In memory. Of a piece that is not remembered, a whole one counts as old, and a part as another map's. Thread-safe.
 */
final class Arrivals {
    private static final int MOST = 50_000;

    /**
     * @param map by which this member's share was proved; empty for any
     * @param own whether the client has sent that
     * @param level since when it has its share by the newest map
     */
    private record Arrival(String map, boolean own, Instant level) {}

    private static final Arrival OLD = new Arrival("", false, Instant.MIN);

    private final ChunkStore store;
    private final PoolRecord record;
    private final InstantSource clock;
    private final SequencedMap<ChunkId, Arrival> latest = new LinkedHashMap<>();

    Arrivals(ChunkStore store, PoolRecord record, InstantSource clock) {
        this.store = store;
        this.record = record;
        this.clock = clock;
    }

    /** See {@link Pooling#keeps}. */
    void keeps(ChunkId piece, String map, boolean own) {
        Optional<PoolResource> pool = record.pool();
        if (pool.isEmpty() || !own && store.frames(UUID.randomUUID()).find(piece) >= 0) {
            return;
        }
        boolean level = map.isEmpty() || map.equals(pool.get().goal().print());
        Arrival arrival = new Arrival(map.intern(), own, level ? clock.instant() : Instant.MAX);
        synchronized (this) {
            latest.putLast(piece, arrival);
            if (latest.size() > MOST) {
                latest.pollFirstEntry();
            }
        }
    }

    /** This member has fetched its share of a piece in its log. */
    synchronized void levelled(ChunkId piece) {
        Arrival was = of(piece);
        if (was.level().equals(Instant.MAX)) {
            latest.put(piece, new Arrival(was.map(), was.own(), clock.instant()));
        }
    }

    private synchronized Arrival of(ChunkId piece) {
        return latest.getOrDefault(piece, OLD);
    }

    /**
     * The pieces for a session that begins now. None that is nobody's or has expired: the session would pin it here, while the
     * others sweep their shares. And one that they have swept is whole again just where somebody else has its chunks.
     *
     * @param skipped those of which this member has not fetched its share
     */
    Predicate<ChunkId> seenBy(Instant ordered, Predicate<ChunkId> skipped) {
        Optional<String> map = record.pool().map(pool -> pool.map().print());
        if (map.isEmpty()) {
            return _ -> true;
        }
        return id -> {
            Arrival arrival = of(id);
            boolean sent =
                    arrival.own() && (arrival.map().isEmpty() || arrival.map().equals(map.get()));
            // Before anything is read: one that has just come takes no longer than one that has
            // not.
            if (!sent && (arrival.level().isAfter(ordered) || skipped.test(id))) {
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

    /** The client names any id: another frame is not read, or the time would say that it is here. */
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
