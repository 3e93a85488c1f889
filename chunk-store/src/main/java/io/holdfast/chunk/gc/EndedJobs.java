package io.holdfast.chunk.gc;

import io.holdfast.chunk.ChunkId;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Jobs that have been over for a while, as the leader's record knows them, and the one PIECE frame that each has
 * reported. Any other whole piece of such a job is nobody's: no catalog lists it, so nobody could ever expire
 * it. An agent that died between commit and report leaves one; a stolen one could leave thousands.
 *
 * @param pieces by job; empty where a job has reported none
 * @param partless those of them whose part pieces are nobody's, too: their client is revoked
 */
public record EndedJobs(Map<UUID, Optional<ChunkId>> pieces, Set<UUID> partless) {
    /** Knows of none: every whole piece is somebody's. */
    public static final EndedJobs NONE = new EndedJobs(Map.of());

    /** Copies both. */
    public EndedJobs {
        pieces = Map.copyOf(pieces);
        partless = Set.copyOf(partless);
    }

    /** Whose parts end by themselves. */
    public EndedJobs(Map<UUID, Optional<ChunkId>> pieces) {
        this(pieces, Set.of());
    }

    /** Whether a whole piece is nobody's. */
    public boolean disown(UUID job, ChunkId header) {
        Optional<ChunkId> reported = pieces.get(job);
        return reported != null && !reported.equals(Optional.of(header));
    }
}
