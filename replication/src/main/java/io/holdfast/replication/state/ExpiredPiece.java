package io.holdfast.replication.state;

import io.holdfast.chunk.ChunkId;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Site;
import java.util.Optional;
import java.util.UUID;

/**
 * A data piece that has expired, at both sites or at one, and whose data is not yet known to be gone from both. If a site still
 * keeps it, this entry stays until it expires there too.
 *
 * @param header the id of its PIECE frame, which a mark removes from the roots
 * @param client all zeros if unknown
 * @param job the job that made it; empty if unknown
 * @param timeMicros the leader's time of the latest expiry, epoch microseconds
 * @param who the operator, or {@code retention}
 * @param reason for display
 * @param onlyAt the site where it has expired while the other keeps it; empty for both sites
 */
public record ExpiredPiece(
        UUID piece,
        ChunkId header,
        UUID client,
        Optional<UUID> job,
        long timeMicros,
        String who,
        String reason,
        Optional<Site> onlyAt) {
    /** Rejects the witness, which stores no backups. */
    public ExpiredPiece {
        requireDataSite(onlyAt);
    }

    /** Returns the id under which an uncatalogued PIECE frame is expired. A job can commit many frames with the same piece id. */
    public static UUID unlistedId(ChunkId header) {
        return UUID.nameUUIDFromBytes(header.bytes());
    }

    /** Whether this is the expiry of an uncatalogued frame, which needs no tombstone. */
    public boolean isUnlisted() {
        return piece.equals(unlistedId(header));
    }

    public boolean isExpiredEverywhere() {
        return onlyAt.isEmpty();
    }

    public boolean isExpiredAt(Site site) {
        return onlyAt.isEmpty() || onlyAt.get() == site;
    }

    /** Returns the only site that still keeps the piece; empty if it has expired at both. */
    public Optional<Site> soleKeepingSite() {
        return onlyAt.map(Site::peer);
    }

    static void requireDataSite(Optional<Site> site) {
        if (site.equals(Optional.of(Site.WITNESS))) {
            throw new FormatException("site of an expiry", "witness", "local or dr");
        }
    }
}
