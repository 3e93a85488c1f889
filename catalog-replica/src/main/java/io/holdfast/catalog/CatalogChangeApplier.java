package io.holdfast.catalog;

import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * One write to a catalog database: what each kind of change does to the tables. {@link CatalogDatabase} opens the
 * transaction, calls {@link #begin}, a change and {@link #end} on one thread, and commits.
 */
final class CatalogChangeApplier {
    private final CatalogTables tables;
    private final UUID databaseId;
    private final Set<String> changedClients = new HashSet<>();
    private Epoch epoch = new Epoch(0, Site.LOCAL);
    private long firstSeq;
    private long lastSeq;
    private boolean committing;
    private @Nullable RuntimeException failure;

    CatalogChangeApplier(CatalogTables tables, UUID databaseId) {
        this.tables = tables;
        this.databaseId = databaseId;
    }

    /** Locks the fence row until the commit. Refuses an epoch lower than the row's, and stores a higher one. */
    void begin(Epoch given) throws CatalogException {
        if (tables.fence().lock() != 1) {
            throw new IllegalStateException("Table fence has lost its row");
        }
        EpochFenceEntity row = tables.fence().findById(EpochFenceEntity.ID).orElseThrow();
        if (given.encoded() < row.epoch()) {
            throw new CatalogException.StaleEpoch(databaseId, given, Epoch.decode(row.epoch()));
        }
        if (given.encoded() > row.epoch()) {
            tables.fence().epoch(given.encoded());
        }
        epoch = given;
        firstSeq = row.lastSeq();
        lastSeq = row.lastSeq();
    }

    void end() {
        if (lastSeq != firstSeq) {
            tables.fence().lastSeq(lastSeq);
        }
        committing = true;
    }

    /** Returns the newest outbox sequence number, including this write's entries. */
    long lastSeq() {
        return lastSeq;
    }

    /** Returns the clients whose pieces this write has changed. */
    Set<String> changedClients() {
        return changedClients;
    }

    /** Whether only the commit was left to do: a failure then leaves the outcome unknown. */
    boolean isCommitting() {
        return committing;
    }

    /** Records why the write failed, before a failing rollback can mask it. */
    void recordFailure(RuntimeException e) {
        failure = e;
    }

    /** Returns the recorded failure, or {@code thrown} if there is none. */
    RuntimeException failureOr(RuntimeException thrown) {
        return failure == null ? thrown : failure;
    }

    private long appendToOutbox(CatalogChange change) {
        tables.outbox().save(CatalogCodec.toEntity(new OutboxEntry(++lastSeq, epoch, change)));
        return lastSeq;
    }

    long record(CatalogRow row) throws CatalogException {
        if (putRow(row, false)) {
            return appendToOutbox(new CatalogChange.Recorded(row));
        }
        return tables.outbox()
                .lastSeqOf(row.piece().toString(), CatalogCodec.KIND_RECORDED)
                .orElse(0L);
    }

    long rebuild(List<CatalogRow> rows) throws CatalogException {
        long added = 0;
        for (CatalogRow row : rows) {
            if (putRow(row, true)) {
                appendToOutbox(new CatalogChange.Rebuilt(row));
                added++;
            }
        }
        return added;
    }

    long forget(UUID piece, String reason) throws CatalogException {
        String id = piece.toString();
        if (tables.tombstones().existsById(id)) {
            return tables.outbox().lastSeqOf(id, CatalogCodec.KIND_FORGOTTEN).orElse(0L);
        }
        if (!tables.pieces().existsById(id)) {
            throw new CatalogException.NotFound(databaseId, piece);
        }
        CatalogColumnLimits.check("reason", reason, CatalogColumnLimits.MAX_REASON);
        Tombstone tombstone = new Tombstone(piece, reason, epoch);
        addTombstone(tombstone);
        return appendToOutbox(new CatalogChange.Forgotten(tombstone));
    }

    long apply(UUID origin, CheckedOutboxBatch batch) throws CatalogException {
        long cursor = tables.cursor(origin);
        for (OutboxEntry entry : batch.again()) {
            if (tryApply(entry) == null) {
                tables.deferred().deleteOf(origin.toString(), entry.seq());
            }
        }
        return switch (OutboxApplyPlanner.plan(cursor, batch.entries())) {
            case OutboxApplyPlanner.Refuse(String message) -> throw batchRefused(origin, message);
            case OutboxApplyPlanner.Apply(List<OutboxEntry> entries, long moved) -> {
                for (OutboxEntry entry : entries) {
                    String reason = batch.deferred().get(entry.seq());
                    if (reason == null) {
                        reason = tryApply(entry);
                    }
                    if (reason != null) {
                        defer(origin, entry.seq(), entry.change().piece(), reason);
                    }
                }
                if (!entries.isEmpty()) {
                    saveCursor(new ReplicationCursorEntity(
                            origin.toString(), moved, entries.getLast().epoch().encoded()));
                }
                yield moved;
            }
        };
    }

    /**
     * Applies an entry.
     *
     * @return null on success, otherwise the reason for the failure
     */
    private @Nullable String tryApply(OutboxEntry entry) {
        try {
            switch (entry.change()) {
                case CatalogChange.Recorded(CatalogRow row) -> putRow(row, false);
                case CatalogChange.Rebuilt(CatalogRow row) -> putRow(row, true);
                case CatalogChange.Forgotten(Tombstone tombstone) -> addTombstone(tombstone);
                case CatalogChange.Elsewhere _ -> {}
            }
            return null;
        } catch (CatalogException e) {
            return String.valueOf(e.getMessage());
        }
    }

    void copy(UUID origin, List<CatalogPiece> copied) {
        for (CatalogPiece piece : copied) {
            try {
                var _ = putRow(piece.row(), true);
                piece.forgotten().ifPresent(this::addTombstone);
            } catch (CatalogException e) {
                UUID id = piece.row().piece();
                long noEntry = Long.MIN_VALUE | id.getLeastSignificantBits();
                tables.deferred().deleteOf(origin.toString(), noEntry);
                defer(origin, noEntry, id, String.valueOf(e.getMessage()));
            }
        }
    }

    private void defer(UUID origin, long seq, UUID piece, String reason) {
        tables.deferred()
                .save(new DeferredChangeEntity(
                        new DeferredChangeEntity.Key(origin.toString(), seq),
                        piece.toString(),
                        reason.substring(0, Math.min(reason.length(), CatalogColumnLimits.MAX_REASON))));
    }

    /** Inserts a row, or replaces a rebuilt one. Returns false if the row is already there. */
    boolean putRow(CatalogRow row, boolean rebuilt) throws CatalogException {
        CatalogColumnLimits.check(row);
        String id = row.piece().toString();
        PieceEntity existing = tables.pieces().findById(id).orElse(null);
        if (existing == null) {
            changedClients.add(row.record().client().toString());
            tables.pieces()
                    .save(CatalogCodec.toEntity(row, rebuilt ? CatalogCodec.KIND_REBUILT : CatalogCodec.KIND_RECORDED));
            tables.fields().saveAll(CatalogCodec.optionalFields(row));
            return true;
        }
        CatalogRow known = tables.loadPieces(List.of(existing)).getFirst().row();
        if (!known.header().equals(row.header())) {
            throw contentMismatch(known, row);
        }
        if (rebuilt) {
            return false;
        }
        if (existing.rowSource().equals(CatalogCodec.KIND_REBUILT)) {
            changedClients.addAll(
                    List.of(existing.clientId(), row.record().client().toString()));
            tables.pieces().update(CatalogCodec.toEntity(row, CatalogCodec.KIND_RECORDED));
            tables.fields().deleteOf(id);
            tables.fields().saveAll(CatalogCodec.optionalFields(row));
            return true;
        }
        if (!known.equals(row)) {
            throw contentMismatch(known, row);
        }
        return false;
    }

    void saveCursor(ReplicationCursorEntity cursor) {
        if (tables.cursors().existsById(cursor.originDatabase())) {
            tables.cursors().update(cursor);
        } else {
            tables.cursors().save(cursor);
        }
    }

    private void addTombstone(Tombstone tombstone) {
        if (!tables.tombstones().existsById(tombstone.piece().toString())) {
            tables.pieces()
                    .findById(tombstone.piece().toString())
                    .ifPresent(piece -> changedClients.add(piece.clientId()));
            tables.tombstones()
                    .save(new TombstoneEntity(
                            tombstone.piece().toString(),
                            tombstone.reason(),
                            tombstone.epoch().encoded()));
        }
    }

    private static CatalogException.Corrupt contentMismatch(CatalogRow known, CatalogRow given) {
        return new CatalogException.Corrupt(
                "Piece %s is recorded with another content; recorded: %s; given: %s"
                        .formatted(given.piece(), known, given),
                "Compare both with the PIECE frame in the storage, and keep the one that agrees");
    }

    static CatalogException.Refused batchRefused(UUID origin, String message) {
        return new CatalogException.Refused(
                "Batch of catalog database " + origin + " refused: " + message,
                "Ask for this catalog's status, and send from the entry after the applied one");
    }
}
