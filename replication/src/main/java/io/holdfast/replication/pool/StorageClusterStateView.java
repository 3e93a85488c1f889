package io.holdfast.replication.pool;

import io.holdfast.chunk.BrokenBackups;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.EndedJobPieces;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.PoolResource;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** One storage's view of its node's current cluster state. Thread-safe. */
public interface StorageClusterStateView {
    /** The pool that it is a member of, or that has its address as a name. */
    Optional<PoolResource> pool();

    /** Bytes that it may fetch within a second. */
    long moveRate();

    /** The space that a client may take of this storage. */
    FrameRepairer.Budget budget(UUID client);

    /** The pieces that nobody at its site needs any more. */
    Ended ended();

    /** The PIECE frames that its site was seen to have. */
    Set<ChunkId> proven();

    /** The {@code proven} frames, plus those of backups made at this site and not known to be at the other. */
    Set<ChunkId> stored();

    /** The PIECE frames that have expired at its site alone: that keeps them for as long as the other site is not seen to. */
    Set<ChunkId> spare();

    /** False while its node starts: the cluster state may then have a pool that it has not read of. */
    boolean isRead();

    /** Whether a whole piece is a backup. Where the cluster state has forgotten its job, the catalogs are asked, and that blocks. */
    PieceStatus wordOn(PieceHeader piece);

    /** Whether the piece's client was revoked after it had made it. */
    boolean isRevoked(PieceHeader piece);

    /** The PIECE frames of revoked clients that an operator has ended, while that can be taken back; each with its client. */
    Map<ChunkId, UUID> givenUp();

    /** Whether a hold keeps a piece. */
    default boolean isHeld(PieceHeader piece) {
        return false;
    }

    /** Of the PIECE frames that the cluster state names: those of revoked clients that nobody can end, because of a lock or a hold. */
    default Set<ChunkId> unendable() {
        return Set.of();
    }

    /** Whether somebody may count on a whole piece as a backup. Blocks as {@link #wordOn} does. */
    default boolean counts(PieceHeader piece) {
        return !givenUp().containsKey(piece.id())
                && !ended().jobs().disown(piece.job(), piece.id())
                && wordOn(piece) != PieceStatus.NOBODYS;
    }

    /** What it takes to give up a piece. Blocks as {@link #wordOn} does. */
    default BrokenBackups.Kind kind(PieceHeader piece, Instant now) {
        if (Ended.isLocked(piece.record(), now)) {
            return BrokenBackups.Kind.LOCKED;
        }
        if (isHeld(piece)) {
            return BrokenBackups.Kind.HELD;
        }
        return wordOn(piece) == PieceStatus.NOBODYS
                ? BrokenBackups.Kind.UNLISTED
                : BrokenBackups.Kind.LISTED;
    }

    /** The backups of those PIECE frames that the cluster state names. */
    default BrokenBackups backupsOf(Set<ChunkId> pieces) {
        return new BrokenBackups();
    }

    /** The budget that a fetch is charged to. Once a compromised client's flood is expired, its earlier backups count separately. */
    default UUID payer(PieceHeader piece) {
        UUID client = piece.record().client();
        Map<ChunkId, UUID> givenUp = givenUp();
        return !givenUp.containsKey(piece.id()) && givenUp.containsValue(client)
                ? UUID.nameUUIDFromBytes(("kept of " + client).getBytes(StandardCharsets.UTF_8))
                : client;
    }

    /** Whether a piece is known to be a backup. */
    enum PieceStatus {
        /** The cluster state knows its job, or a catalog lists it. */
        VOUCHED,
        /** Neither does. It stays a root, since a catalog can lose rows; but members may have swept their shares of it. */
        NOBODYS,
        /** A catalog does not answer. */
        UNKNOWN
    }

    /**
     * Pieces that are no roots.
     *
     * @param expired their PIECE frames
     * @param jobs whose other pieces are nobody's
     */
    record Ended(Set<ChunkId> expired, EndedJobPieces jobs) {
        /** Whether a member is to have a piece. A part is of use only where it was made; a lock outlasts any expiry. */
        boolean wants(PieceHeader piece, Instant now) {
            return !piece.part()
                    && (isLocked(piece.record(), now)
                            || !expired.contains(piece.id())
                                    && !jobs.disown(piece.job(), piece.id()));
        }

        /** Those of a store's pieces, in a new set. */
        Set<ChunkId> wantedIn(ChunkStore store, Instant now) {
            Set<ChunkId> pieces = new HashSet<>();
            try {
                for (ChunkStore.TailEntry piece : store.pieces()) {
                    RebalanceFetcher.header(store, piece.id())
                            .filter(header -> wants(header, now))
                            .ifPresent(_ -> pieces.add(piece.id()));
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e.getMessage(), e);
            }
            return pieces;
        }

        /** Whether a lock keeps a piece, by the time at which it was ordered. */
        public static boolean isLocked(CatalogRecord piece, Instant now) {
            Duration lock;
            try {
                lock = PolicyResource.lock(piece.optional());
            } catch (FormatException e) {
                lock = PolicyResource.MAX_LOCK;
            }
            return !lock.isZero()
                    && piece.backupTimeMicros()
                            > ChronoUnit.MICROS.between(Instant.EPOCH, now.minus(lock));
        }
    }
}
