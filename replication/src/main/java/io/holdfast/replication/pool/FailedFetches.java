package io.holdfast.replication.pool;

import io.holdfast.chunk.BrokenBackups;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.standard.PoolResource;
import java.time.Instant;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The pieces whose share a member failed to fetch in the last attempt, and what they block. They do not block deletion: the member
 * does not claim its share of them, so the others keep their copies. Not thread-safe.
 */
final class FailedFetches {
    private static final String FREE_SPACE_ADVICE =
            ": the rest of its disk and index is kept for other clients. Free up space";

    private enum Kind {
        LOST(true, "lacks chunks of %s, that neither the others nor the other site can supply. %s"),
        NO_SPACE(true, "has no space for its share of %%s%s, or revoke the client. %%s".formatted(FREE_SPACE_ADVICE)),
        UNLISTED(false, "lacks chunks of %s, which no catalog lists. Nothing waits for it. %s"),
        EXPIRING(false, "lacks part of its share of %s, which is about to expire. Nothing waits for it"),
        REVOKED(false, "has no space for its share of %s, which is revoked" + FREE_SPACE_ADVICE + ". %s"),
        UNEXPIRABLE(
                false,
                "has no space for its share of %s, which is revoked; a lock or a hold keeps that"
                        + FREE_SPACE_ADVICE
                        + ". A member that is to leave waits for it; to continue without, stop that member: such backups then need the other site");

        /** Whether a backup that is still needed may be incomplete. */
        final boolean isDamage;

        final String messageFormat;

        Kind(boolean isDamage, String messageFormat) {
            this.isDamage = isDamage;
            this.messageFormat = messageFormat;
        }
    }

    /**
     * The outcome of a pass, for display. Each message is a sentence without its subject, the member's name.
     *
     * @param damage messages about backups that may be incomplete
     * @param notes messages about pieces that are no longer needed
     * @param blocksChange whether a change of the pool must wait
     */
    record Summary(List<String> damage, List<String> notes, boolean blocksChange) {
        static final Summary NONE = new Summary(List.of(), List.of(), false);
    }

    private final String self;
    private final StorageClusterStateView stateView;
    private final PoolResource pool;
    private final Instant now;
    private final Set<ChunkId> givenUp;
    private final Set<ChunkId> failedPieces = new HashSet<>();
    private final Map<Kind, BrokenBackups> byKind = new EnumMap<>(Kind.class);
    private final BrokenBackups backupsMissingNodes = new BrokenBackups();

    FailedFetches(String self, StorageClusterStateView stateView, PoolResource pool, Instant now) {
        this.now = now;
        this.self = self;
        this.stateView = stateView;
        this.pool = pool;
        this.givenUp = stateView.givenUpPieces().keySet();
    }

    /** Records that no source supplied some frames of the piece. */
    void recordMissingFrames(PieceHeader piece) {
        record(piece, stateView.countsAsBackup(piece) ? Kind.LOST : Kind.UNLISTED);
    }

    /** Records that no source supplied one of the piece's manifest nodes, which blocks all garbage collection marks. */
    void recordMissingNode(PieceHeader piece) {
        backupsMissingNodes.add(piece.record(), stateView.kind(piece, now));
    }

    /** Explains why no mark is possible. The text follows the member's name. */
    String lostNodesMessage() {
        return "lacks nodes of manifests that neither the others nor the other site can supply, so it cannot tell what is garbage"
                + (backupsMissingNodes.isEmpty()
                        ? ". To repair: holdfast verify --heal"
                        : ": those of %s. To repair: holdfast verify --heal. %s"
                                .formatted(backupsMissingNodes.summary(), backupsMissingNodes.remedy()));
    }

    /** Records that the piece was deferred because its client has no space left on this member. */
    void recordDeferred(PieceHeader piece) {
        if (!stateView.isRevoked(piece)) {
            record(piece, Kind.NO_SPACE);
        } else if (!stateView.countsAsBackup(piece)) {
            record(piece, Kind.UNLISTED);
        } else if (StorageClusterStateView.Ended.isLocked(piece.record(), now) || stateView.isHeld(piece)) {
            record(piece, Kind.UNEXPIRABLE);
        } else {
            record(piece, Kind.REVOKED);
        }
    }

    private void record(PieceHeader piece, Kind cause) {
        Kind kind = givenUp.contains(piece.id()) ? Kind.EXPIRING : cause;
        if (failedPieces.add(piece.id())) {
            byKind.computeIfAbsent(kind, _ -> new BrokenBackups())
                    .add(
                            piece.record(),
                            cause == Kind.UNLISTED ? BrokenBackups.Kind.UNLISTED : stateView.kind(piece, now));
        }
    }

    boolean contains(ChunkId piece) {
        return failedPieces.contains(piece);
    }

    /** Whether the piece's absence is already accounted for: its fetch failed, or an operator gave it up. */
    boolean explainsAbsence(ChunkId piece) {
        return failedPieces.contains(piece) || givenUp.contains(piece);
    }

    /**
     * Summarizes the failures, and decides whether they block a change of the pool.
     *
     * <p>A leaving member may have the only chunks of a piece that was deferred, or that is incomplete while a member is
     * unreachable. A joining member without space for a client is too small for that client's next backup. A revoked client's
     * locked or held piece cannot be expired, so for such a piece a member that is removed while unreachable counts as lost.
     *
     * @param allAnswered whether all members have answered
     * @param leaverAnswers whether a leaving member has answered
     */
    Summary summarize(boolean allAnswered, boolean leaverAnswers) {
        boolean shrinking = !pool.goal().members().containsAll(pool.members());
        boolean blocks = byKind.containsKey(Kind.LOST) && !allAnswered
                || byKind.containsKey(Kind.NO_SPACE) && (shrinking || pool.isJoining(self))
                || byKind.containsKey(Kind.REVOKED) && shrinking
                || byKind.containsKey(Kind.UNEXPIRABLE) && shrinking && leaverAnswers;
        return new Summary(
                messages(true), messages(false), blocks && !pool.state().equals("steady"));
    }

    private List<String> messages(boolean damage) {
        return byKind.entrySet().stream()
                .filter(one -> one.getKey().isDamage == damage)
                .map(one -> one.getKey()
                        .messageFormat
                        .formatted(one.getValue().summary(), one.getValue().remedy()))
                .toList();
    }
}
