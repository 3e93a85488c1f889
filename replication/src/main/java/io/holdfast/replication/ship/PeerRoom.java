package io.holdfast.replication.ship;

import io.holdfast.agent.storage.StoreStatus;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.ChunkStore.Usage;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What room the peer's store will have once it has all that the local one has: what it said last, less what was still to
 * be shipped then, less what the local store has taken since. So a client gains nothing by writing faster than the peer is
 * asked. Thread-safe.
 */
final class PeerRoom {
    /** How long the word of a peer holds that does not answer: a broken connection must not end it, a lost site must. */
    static final Duration HOLDS = Duration.ofMinutes(5);

    /** What a frame takes of a disk beside its bytes: its header in the pack, and a row in each of two indexes. */
    static final int FRAME_COST = 128;

    private final ChunkStore local;
    private final InstantSource clock;
    private @Nullable StoreStatus said;
    private @Nullable Instant lostAt;

    /** Frames and bytes of the local store that were not to be shipped any more when the peer said it. */
    private long levelFrames;

    private long levelBytes;

    PeerRoom(ChunkStore local, InstantSource clock) {
        this.local = local;
        this.clock = clock;
    }

    /**
     * Notes the peer's word, which it gave while nothing was on its way.
     *
     * @param lag the part of the local log that shipping has not come to
     * @param ahead what the peer has of that all the same
     */
    void told(StoreStatus status, ChunkStore.Stretch lag, ChunkStore.Stretch ahead) {
        Usage own = local.usage();
        synchronized (this) {
            said = status;
            lostAt = null;
            levelFrames = own.frames() - Math.max(0, lag.frames() - ahead.frames());
            levelBytes = own.frameBytes() - Math.max(0, lag.bytes() - ahead.bytes());
        }
    }

    /** Notes that shipping has failed. */
    synchronized void lost() {
        if (lostAt == null) {
            lostAt = clock.instant();
        }
    }

    /** What is free may be below zero. Empty before the peer's first word, and while it is away. */
    Optional<Usage> now() {
        Usage own = local.usage();
        synchronized (this) {
            if (said == null || lostAt != null && clock.instant().isAfter(lostAt.plus(HOLDS))) {
                return Optional.empty();
            }
            long frames = Math.max(0, own.frames() - levelFrames);
            long bytes = Math.max(0, own.frameBytes() - levelBytes);
            return Optional.of(
                    new Usage(
                            said.frames() + frames,
                            said.frameBytes() + bytes,
                            said.packs(),
                            said.freeBytes() - bytes - frames * FRAME_COST,
                            said.diskBytes(),
                            said.freeFrames() - frames));
        }
    }
}
