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
    private static final String KEPT =
            ": the rest of its disk and index is kept for other clients. Free up space";

    private enum Kind {
        LOST(true, "lacks chunks of %s, that neither the others nor the other site can supply. %s"),
        NO_ROOM(true, "has no space for its share of %s" + KEPT + ", or revoke the client. %s"),
        NOBODYS(false, "lacks chunks of %s, which no catalog lists. Nothing waits for it. %s"),
        ENDED(
                false,
                "lacks part of its share of %s, which is about to expire. Nothing waits for it"),
        REVOKED(false, "has no space for its share of %s, which is revoked" + KEPT + ". %s"),
        UNENDABLE(
                false,
                "has no space for its share of %s, which is revoked; a lock or a hold keeps that"
                        + KEPT
                        + ". A member that is to leave waits for it; to continue without, stop that member: such backups then need the other site");

        /** Whether a backup that is still needed may be incomplete. */
        final boolean hurts;

        final String sentence;

        Kind(boolean hurts, String sentence) {
            this.hurts = hurts;
            this.sentence = sentence;
        }
    }

    /**
     * The outcome of a pass, for display. Each message is a sentence without its subject, the member's name.
     *
     * @param damage messages about backups that may be incomplete
     * @param notes messages about pieces that are no longer needed
     * @param blocksChange whether a change of the pool must wait
     */
    record Summary(List<String> damage, List<String> notes, boolean barsChange) {
        static final Summary NONE = new Summary(List.of(), List.of(), false);
    }

    private final String self;
    private final StorageClusterStateView record;
    private final PoolResource pool;
    private final Instant now;
    private final Set<ChunkId> givenUp;
    private final Set<ChunkId> noted = new HashSet<>();
    private final Map<Kind, BrokenBackups> byKind = new EnumMap<>(Kind.class);
    private final BrokenBackups withoutNodes = new BrokenBackups();

    FailedFetches(String self, StorageClusterStateView record, PoolResource pool, Instant now) {
        this.now = now;
        this.self = self;
        this.record = record;
        this.pool = pool;
        this.givenUp = record.givenUp().keySet();
    }

    /** Records that no source supplied some frames of the piece. */
    void lacks(PieceHeader piece) {
        note(piece, record.counts(piece) ? Kind.LOST : Kind.NOBODYS);
    }

    /** Records that no source supplied one of the piece's manifest nodes, which blocks all garbage collection marks. */
    void lacksNode(PieceHeader piece) {
        withoutNodes.add(piece.record(), record.kind(piece, now));
    }

    /** Explains why no mark is possible. The text follows the member's name. */
    String ofLostNodes() {
        return "lacks nodes of manifests that neither the others nor the other site can supply, so it cannot tell what is garbage"
                + (withoutNodes.isEmpty() ? "" : ": those of " + withoutNodes.which())
                + (withoutNodes.isEmpty()
                        ? ". To repair: holdfast verify --heal"
                        : ". To repair: holdfast verify --heal. " + withoutNodes.remedy());
    }

    /** Records that the piece was deferred because its client has no space left on this member. */
    void putOff(PieceHeader piece) {
        if (!record.isRevoked(piece)) {
            note(piece, Kind.NO_ROOM);
        } else if (!record.counts(piece)) {
            note(piece, Kind.NOBODYS);
        } else if (StorageClusterStateView.Ended.isLocked(piece.record(), now)
                || record.isHeld(piece)) {
            note(piece, Kind.UNENDABLE);
        } else {
            note(piece, Kind.REVOKED);
        }
    }

    private void note(PieceHeader piece, Kind why) {
        Kind kind = givenUp.contains(piece.id()) ? Kind.ENDED : why;
        if (noted.add(piece.id())) {
            byKind.computeIfAbsent(kind, _ -> new BrokenBackups())
                    .add(
                            piece.record(),
                            why == Kind.NOBODYS
                                    ? BrokenBackups.Kind.UNLISTED
                                    : record.kind(piece, now));
        }
    }

    boolean has(ChunkId piece) {
        return noted.contains(piece);
    }

    /** Whether the piece's absence is already accounted for: its fetch failed, or an operator gave it up. */
    boolean explains(ChunkId piece) {
        return noted.contains(piece) || givenUp.contains(piece);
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
    Summary told(boolean everybody, boolean leaverAnswers) {
        boolean parting = !pool.goal().members().containsAll(pool.members());
        boolean bars =
                byKind.containsKey(Kind.LOST) && !everybody
                        || byKind.containsKey(Kind.NO_ROOM) && (parting || pool.isJoining(self))
                        || byKind.containsKey(Kind.REVOKED) && parting
                        || byKind.containsKey(Kind.UNENDABLE) && parting && leaverAnswers;
        return new Summary(
                sentences(true), sentences(false), bars && !pool.state().equals("steady"));
    }

    private List<String> sentences(boolean hurting) {
        return byKind.entrySet().stream()
                .filter(one -> one.getKey().hurts == hurting)
                .map(one ->
                        one.getKey()
                                .sentence
                                .formatted(one.getValue().which(), one.getValue().remedy()))
                .toList();
    }
}
