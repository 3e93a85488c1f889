package io.holdfast.replication.pool;

import io.holdfast.chunk.BrokenBackups;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.EndedJobPieces;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Micros;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.PoolResource;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** One storage's view of its node's current cluster state. Thread-safe. */
public interface StorageClusterStateView {
    /** Returns the pool that this storage is a member of, or that is named by its address. */
    Optional<PoolResource> pool();

    /** Returns the rebalancing rate limit, in bytes per second. */
    long moveRate();

    /** Returns the client's space budget in this storage. */
    FrameRepairer.Budget budget(UUID client);

    /** Returns the pieces that this site no longer needs. */
    Ended endedPieces();

    /** Returns the PIECE frames that this site is confirmed to have. */
    Set<ChunkId> confirmedPieces();

    /** Returns {@link #confirmedPieces}, plus those of backups made at this site and not known to be at the other. */
    Set<ChunkId> storedPieces();

    /**
     * Returns the PIECE frames that have expired at this site only. They are kept until the other site is confirmed to have
     * them.
     */
    Set<ChunkId> sparePieces();

    /** False while the node is starting, when the cluster state may contain a pool that it has not read yet. */
    boolean isLoaded();

    /** Looks up whether a complete piece is a backup. Blocks on the catalogs if the cluster state no longer has its job. */
    PieceStatus statusOf(PieceHeader piece);

    /** Whether the piece's client was revoked after it made the piece. */
    boolean isRevoked(PieceHeader piece);

    /** Returns the PIECE frames of revoked clients that an operator has expired, while that can be undone; each with its client. */
    Map<ChunkId, UUID> givenUpPieces();

    /** Whether a hold keeps a piece. */
    default boolean isHeld(PieceHeader piece) {
        return false;
    }

    /** Returns the PIECE frames in the cluster state whose client is revoked, but which a lock or hold keeps from expiring. */
    default Set<ChunkId> unexpirablePieces() {
        return Set.of();
    }

    /** Whether a complete piece may be needed as a backup. Blocks like {@link #statusOf}. */
    default boolean countsAsBackup(PieceHeader piece) {
        return !givenUpPieces().containsKey(piece.id())
                && !endedPieces().jobs().isOrphaned(piece.job(), piece.id())
                && statusOf(piece) != PieceStatus.UNLISTED;
    }

    /** Classifies a piece by what an operator must do to give it up. Blocks like {@link #statusOf}. */
    default BrokenBackups.Kind kind(PieceHeader piece, Instant now) {
        if (Ended.isLocked(piece.record(), now)) {
            return BrokenBackups.Kind.LOCKED;
        }
        if (isHeld(piece)) {
            return BrokenBackups.Kind.HELD;
        }
        return statusOf(piece) == PieceStatus.UNLISTED ? BrokenBackups.Kind.UNLISTED : BrokenBackups.Kind.LISTED;
    }

    /** The backups of those PIECE frames that the cluster state names. */
    default BrokenBackups backupsOf(Set<ChunkId> pieces) {
        return new BrokenBackups();
    }

    /** The budget that a fetch is charged to. Once a compromised client's flood is expired, its earlier backups count separately. */
    default UUID payer(PieceHeader piece) {
        UUID client = piece.record().client();
        Map<ChunkId, UUID> givenUp = givenUpPieces();
        return !givenUp.containsKey(piece.id()) && givenUp.containsValue(client)
                ? UUID.nameUUIDFromBytes(("kept of " + client).getBytes(StandardCharsets.UTF_8))
                : client;
    }

    /** Whether a piece is known to be a backup. */
    enum PieceStatus {
        /** The cluster state knows its job, or a catalog lists it. */
        LISTED,
        /**
         * Neither the cluster state nor a catalog knows the piece. It stays a root, since a catalog can lose rows; but members
         * may have swept their shares of it.
         */
        UNLISTED,
        /** A catalog does not answer. */
        UNKNOWN
    }

    /**
     * Pieces that are not garbage collection roots.
     *
     * @param expired the expired PIECE frames
     * @param jobs the ended jobs, whose pieces other than the recorded one are orphans
     */
    record Ended(Set<ChunkId> expired, EndedJobPieces jobs) {
        /** Whether a member should store the piece. A part is useful only where it was made; a lock overrides any expiry. */
        boolean isWanted(PieceHeader piece, Instant now) {
            return !piece.part()
                    && (isLocked(piece.record(), now)
                            || !expired.contains(piece.id()) && !jobs.isOrphaned(piece.job(), piece.id()));
        }

        /** Returns a new set of the store's wanted pieces. */
        Set<ChunkId> wantedIn(ChunkStore store, Instant now) {
            Set<ChunkId> pieces = new HashSet<>();
            try {
                for (ChunkStore.TailEntry piece : store.pieces()) {
                    RebalanceFetcher.readHeader(store, piece.id())
                            .filter(header -> isWanted(header, now))
                            .ifPresent(_ -> pieces.add(piece.id()));
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e.getMessage(), e);
            }
            return pieces;
        }

        /** Whether the piece's retention lock, counted from its backup time, is still in force. */
        public static boolean isLocked(CatalogRecord piece, Instant now) {
            Duration lock;
            try {
                lock = piece.lock();
            } catch (FormatException e) {
                lock = PolicyResource.MAX_LOCK;
            }
            return !lock.isZero() && piece.backupTimeMicros() > Micros.of(now.minus(lock));
        }
    }
}
