package io.holdfast.catalog;

import io.holdfast.standard.Epoch;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * The identity and replication progress of a catalog database.
 *
 * @param database its incarnation: made with the database, changed only when that has lost rows, never shared
 * @param firstSeq oldest outbox entry that is still there; {@code lastSeq + 1} for none
 * @param lastSeq newest durable outbox entry; 0 for none
 * @param maxEpoch highest epoch accepted by a write; empty before the first
 * @param pieces rows that are not forgotten
 * @param applied what was applied from other databases, by their incarnation
 * @param aside the deferred entries of other databases; for each, the oldest {@value
 *     #MAX_REPORTED_DEFERRED}, then rows that came without an entry
 * @param product database product and version
 */
public record CatalogStatus(
        UUID database,
        long firstSeq,
        long lastSeq,
        Optional<Epoch> maxEpoch,
        long pieces,
        Map<UUID, Cursor> applied,
        List<DeferredChange> aside,
        String product) {
    /** The maximum number of deferred entries that are reported per database. */
    public static final int MAX_REPORTED_DEFERRED = 100;

    public CatalogStatus {
        applied = Map.copyOf(applied);
        aside = List.copyOf(aside);
    }

    /** How far an origin has been applied; 0 when nothing was. */
    public long appliedSeq(UUID origin) {
        Cursor found = applied.get(origin);
        return found == null ? 0 : found.seq();
    }

    /** Whether this database can continue with an origin's outbox: it has a cursor, and the next entry was not swept. */
    public boolean canFollow(CatalogStatus origin) {
        return applied.containsKey(origin.database()) && appliedSeq(origin.database()) + 1 >= origin.firstSeq();
    }

    /**
     * An entry that could not be applied when later ones could.
     *
     * @param origin the database whose outbox has it
     * @param seq its sequence number there; negative for a row that was copied without an entry
     */
    public record DeferredChange(UUID origin, long seq, UUID piece, String reason) {
        /** Whether the row is only waiting for its piece to reach the site. */
        public boolean awaitsPiece() {
            return reason.endsWith(CheckedOutboxBatch.NOT_DURABLE_SUFFIX);
        }
    }

    /**
     * A cursor into another database's outbox.
     *
     * @param seq all entries up to this one are applied
     * @param epoch of that entry
     */
    public record Cursor(long seq, Epoch epoch) {}
}
