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
 * @param revoked the revocation time of each client, in epoch seconds. Its partial backups up to then are orphans too, even
 *     if the cluster state has dropped the job
 * @param reported the values of {@code pieces}. An adopted checkpoint of WAL is reported by another job than the one in its header
 */
public record EndedJobPieces(Map<UUID, Optional<ChunkId>> pieces, Map<UUID, Long> revoked, Set<ChunkId> reported) {
    /** No ended jobs, so no piece is an orphan. */
    public static final EndedJobPieces NONE = new EndedJobPieces(Map.of());

    public EndedJobPieces {
        pieces = Map.copyOf(pieces);
        revoked = Map.copyOf(revoked);
        reported = Set.copyOf(reported);
    }

    public EndedJobPieces(Map<UUID, Optional<ChunkId>> pieces, Map<UUID, Long> revoked) {
        this(pieces, revoked, pieces.values().stream().flatMap(Optional::stream).collect(Collectors.toSet()));
    }

    public EndedJobPieces(Map<UUID, Optional<ChunkId>> pieces) {
        this(pieces, Map.of());
    }

    public boolean isOrphanedPart(PieceHeader part) {
        return part.record().backupTimeMicros() / 1_000_000
                <= revoked.getOrDefault(part.record().client(), Long.MIN_VALUE);
    }

    public boolean isOrphaned(UUID job, ChunkId header) {
        return pieces.containsKey(job) && !reported.contains(header);
    }
}
