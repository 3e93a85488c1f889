package io.holdfast.chunk;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Jobs that ended some time ago, with the PIECE frame that each reported to the leader. Any other complete piece of such a job is
 * an orphan: no catalog lists it, so it could never expire. An agent that crashes between commit and report leaves one; a
 * compromised agent could leave thousands.
 *
 * @param pieces by job; empty where a job has reported none
 * @param revoked until which second since 1970 clients are revoked: the part pieces of their jobs until then are orphans, too, also
 *     where the cluster state has dropped the job
 * @param reported the values of {@code pieces}. An adopted checkpoint of WAL is reported by another job than the one in its header
 */
public record EndedJobPieces(
        Map<UUID, Optional<ChunkId>> pieces, Map<UUID, Long> revoked, Set<ChunkId> reported) {
    /** No ended jobs, so no piece is an orphan. */
    public static final EndedJobPieces NONE = new EndedJobPieces(Map.of());

    /** Copies all. */
    public EndedJobPieces {
        pieces = Map.copyOf(pieces);
        revoked = Map.copyOf(revoked);
        reported = Set.copyOf(reported);
    }

    /** Of these jobs. */
    public EndedJobPieces(Map<UUID, Optional<ChunkId>> pieces, Map<UUID, Long> revoked) {
        this(
                pieces,
                revoked,
                pieces.values().stream().flatMap(Optional::stream).collect(Collectors.toSet()));
    }

    /** Whose parts end by themselves. */
    public EndedJobPieces(Map<UUID, Optional<ChunkId>> pieces) {
        this(pieces, Map.of());
    }

    /** Whether a part piece is an orphan. */
    public boolean disownPart(PieceHeader part) {
        return part.record().backupTimeMicros() / 1_000_000
                <= revoked.getOrDefault(part.record().client(), Long.MIN_VALUE);
    }

    /** Whether a whole piece is an orphan. */
    public boolean disown(UUID job, ChunkId header) {
        return pieces.containsKey(job) && !reported.contains(header);
    }
}
