package io.holdfast.replication.ship;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.LogPosition;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The state and lag of replication to the other site's store.
 *
 * @param peer the peer's address, for display
 * @param own the incarnation of the local store, to which the positions refer
 * @param peerIncarnation empty until the peer has been reached
 * @param position up to here the peer has everything durably, except {@code damage} and {@code unshipped}
 * @param durableEnd the end of the local log
 * @param lagFrames the frames between {@code position} and {@code durableEnd}
 * @param lagBytes their size, an upper bound of what the peer lacks
 * @param framesMoved the frames sent since this shipper started
 * @param piecesCommitted the pieces that this shipper committed or found at the peer
 * @param catchUp the peer's latest catch-up
 * @param lastError why the last attempt failed; empty if it succeeded
 * @param damage corrupt local frames that the peer lacks
 * @param unshipped pieces that could not be committed at the peer
 */
public record ShipStatus(
        State state,
        String peer,
        UUID own,
        Optional<UUID> peerIncarnation,
        LogPosition position,
        LogPosition durableEnd,
        long lagFrames,
        long lagBytes,
        long framesMoved,
        long bytesMoved,
        long piecesCommitted,
        CatchUp catchUp,
        Optional<Instant> lastContact,
        String lastError,
        List<Damage> damage,
        List<Unshipped> unshipped) {
    public ShipStatus {
        damage = List.copyOf(damage);
        unshipped = List.copyOf(unshipped);
    }

    /** What a shipper is doing. */
    public enum State {
        /** Not connected; retrying with backoff. */
        CONNECTING,
        /** Sending frames that the peer lacks. */
        SHIPPING,
        /** The peer has all durable frames, except damaged ones. */
        CAUGHT_UP,
        /** Paused by {@link FrameShipper#pause}. */
        PAUSED,
        /** The peer has accepted a higher epoch: stopped until this site knows it too. */
        STALE_EPOCH,
        CLOSED
    }

    /**
     * The progress of a catch-up, which starts when a lagging peer is reached.
     *
     * @param done whether it is finished; until then, the missing counts may include frames that the peer already has
     * @param framesMissing the frames that the peer lacked at the start
     * @param framesMoved the frames sent so far
     */
    public record CatchUp(boolean done, long framesMissing, long bytesMissing, long framesMoved, long bytesMoved) {
        public static final CatchUp NONE = new CatchUp(true, 0, 0, 0, 0);

        /** Returns the sum of two catch-ups. */
        public CatchUp plus(CatchUp other) {
            return new CatchUp(
                    done && other.done,
                    framesMissing + other.framesMissing,
                    bytesMissing + other.bytesMissing,
                    framesMoved + other.framesMoved,
                    bytesMoved + other.bytesMoved);
        }
    }

    /** A frame that cannot be shipped. */
    public record Damage(ChunkId id, LogPosition after, String message) {}

    /**
     * A piece that cannot be committed at the peer, with some of the ids missing there; none while its commit is running or
     * queued.
     */
    public record Unshipped(ChunkId piece, LogPosition after, List<ChunkId> missing) {
        public Unshipped {
            missing = List.copyOf(missing);
        }
    }
}
