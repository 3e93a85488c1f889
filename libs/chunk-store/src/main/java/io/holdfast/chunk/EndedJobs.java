package io.holdfast.chunk;

import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * Jobs that have been over for a while, as the leader's record knows them, and the one PIECE frame that each has
 * reported. Any other whole piece of such a job is nobody's: no catalog lists it, so nobody could ever expire
 * it. An agent that died between commit and report leaves one; a stolen one could leave thousands.
 *
 * @param pieces by job; empty where a job has reported none
 * @param revoked until which second since 1970 clients are revoked: the part pieces of their jobs until then are nobody's, too,
 *     also where the record has forgotten the job
 */
public record EndedJobs(Map<UUID, Optional<ChunkId>> pieces, Map<UUID, Long> revoked) {
    /** Knows of none: every whole piece is somebody's. */
    public static final EndedJobs NONE = new EndedJobs(Map.of());

    /** Copies both. */
    public EndedJobs {
        pieces = Map.copyOf(pieces);
        revoked = Map.copyOf(revoked);
    }

    /** Whose parts end by themselves. */
    public EndedJobs(Map<UUID, Optional<ChunkId>> pieces) {
        this(pieces, Map.of());
    }

    /** Whether a part piece is nobody's. */
    public boolean disownPart(PieceHeader part) {
        return part.record().backupTimeMicros() / 1_000_000
                <= revoked.getOrDefault(part.record().client(), Long.MIN_VALUE);
    }

    /** Whether a whole piece is nobody's. */
    public boolean disown(UUID job, ChunkId header) {
        Optional<ChunkId> reported = pieces.get(job);
        return reported != null && !reported.equals(Optional.of(header));
    }
}
