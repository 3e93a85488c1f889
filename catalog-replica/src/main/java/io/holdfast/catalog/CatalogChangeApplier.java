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
    private final UUID database;
    private final Set<String> clients = new HashSet<>();
    private Epoch epoch = new Epoch(0, Site.LOCAL);
    private long firstSeq;
    private long lastSeq;
    private boolean committing;
    private @Nullable RuntimeException failure;

    CatalogChangeApplier(CatalogTables tables, UUID database) {
        this.tables = tables;
        this.database = database;
    }

    /** Locks the fence row until the commit. Refuses an epoch lower than the row's, and stores a higher one. */
    void begin(Epoch given) throws CatalogException {
        if (tables.fence().lock() != 1) {
            throw new IllegalStateException("Table fence has lost its row");
        }
        EpochFenceEntity row = tables.fence().findById(EpochFenceEntity.ID).orElseThrow();
        if (given.encoded() < row.epoch()) {
            throw new CatalogException.StaleEpoch(database, given, Epoch.decode(row.epoch()));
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
    Set<String> clients() {
        return clients;
    }

    /** Whether only the commit was left to do: a failure then leaves the outcome unknown. */
    boolean committing() {
        return committing;
    }

    /** Records why the write failed, before a failing rollback can mask it. */
    void failed(RuntimeException e) {
        failure = e;
    }

    /** Returns the recorded failure, or {@code thrown} if there is none. */
    RuntimeException failureOr(RuntimeException thrown) {
        return failure == null ? thrown : failure;
    }

    private long append(CatalogChange change) {
        tables.outbox().save(CatalogCodec.outbox(new OutboxEntry(++lastSeq, epoch, change)));
        return lastSeq;
    }

    long record(CatalogRow row) throws CatalogException {
        if (place(row, false)) {
            return append(new CatalogChange.Recorded(row));
        }
        return tables.outbox().lastSeqOf(row.piece().toString(), CatalogCodec.RECORDED).orElse(0L);
    }

    long rebuild(List<CatalogRow> rows) throws CatalogException {
        long added = 0;
        for (CatalogRow row : rows) {
            if (place(row, true)) {
                append(new CatalogChange.Rebuilt(row));
                added++;
            }
        }
        return added;
    }

    long forget(UUID piece, String reason) throws CatalogException {
        String id = piece.toString();
        if (tables.tombstones().existsById(id)) {
            return tables.outbox().lastSeqOf(id, CatalogCodec.FORGOTTEN).orElse(0L);
        }
        if (!tables.pieces().existsById(id)) {
            throw new CatalogException.NotFound(database, piece);
        }
        CatalogColumnLimits.check("reason", reason, CatalogColumnLimits.REASON);
        Tombstone tombstone = new Tombstone(piece, reason, epoch);
        bury(tombstone);
        return append(new CatalogChange.Forgotten(tombstone));
    }

    long apply(UUID origin, CheckedOutboxBatch gated) throws CatalogException {
        long cursor = tables.cursor(origin);
        for (OutboxEntry entry : gated.again()) {
            if (change(entry) == null) {
                tables.asides().deleteOf(origin.toString(), entry.seq());
            }
        }
        switch (OutboxApplyPlanner.plan(cursor, gated.entries())) {
            case OutboxApplyPlanner.Refuse(String message) -> throw refused(origin, message);
            case OutboxApplyPlanner.Apply(List<OutboxEntry> entries, long moved) -> {
                for (OutboxEntry entry : entries) {
                    String why = gated.aside().get(entry.seq());
                    if (why == null) {
                        why = change(entry);
                    }
                    if (why != null) {
                        setAside(origin, entry.seq(), entry.change().piece(), why);
                    }
                }
                if (!entries.isEmpty()) {
                    move(
                            new ReplicationCursorEntity(
                                    origin.toString(), moved, entries.getLast().epoch().encoded()));
                }
                return moved;
            }
        }
    }

    /**
     * Applies an entry.
     *
     * @return null on success, otherwise the reason for the failure
     */
    private @Nullable String change(OutboxEntry entry) {
        try {
            switch (entry.change()) {
                case CatalogChange.Recorded(CatalogRow row) -> place(row, false);
                case CatalogChange.Rebuilt(CatalogRow row) -> place(row, true);
                case CatalogChange.Forgotten(Tombstone tombstone) -> bury(tombstone);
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
                var _ = place(piece.row(), true);
                piece.forgotten().ifPresent(this::bury);
            } catch (CatalogException e) {
                UUID id = piece.row().piece();
                long noEntry = Long.MIN_VALUE | id.getLeastSignificantBits();
                tables.asides().deleteOf(origin.toString(), noEntry);
                setAside(origin, noEntry, id, String.valueOf(e.getMessage()));
            }
        }
    }

    private void setAside(UUID origin, long seq, UUID piece, String why) {
        tables.asides()
                .save(
                        new DeferredChangeEntity(
                                new DeferredChangeEntity.Key(origin.toString(), seq),
                                piece.toString(),
                                why.substring(
                                        0, Math.min(why.length(), CatalogColumnLimits.REASON))));
    }

    /** Inserts a row, or replaces a rebuilt one. Returns false if the row is already there. */
    boolean place(CatalogRow row, boolean rebuilt) throws CatalogException {
        CatalogColumnLimits.check(row);
        String id = row.piece().toString();
        PieceEntity there = tables.pieces().findById(id).orElse(null);
        if (there == null) {
            clients.add(row.record().client().toString());
            tables.pieces()
                    .save(
                            CatalogCodec.piece(
                                    row, rebuilt ? CatalogCodec.REBUILT : CatalogCodec.RECORDED));
            tables.fields().saveAll(CatalogCodec.optional(row));
            return true;
        }
        CatalogRow known = tables.withFields(List.of(there)).getFirst().row();
        if (!known.header().equals(row.header())) {
            throw different(known, row);
        }
        if (rebuilt) {
            return false;
        }
        if (there.rowSource().equals(CatalogCodec.REBUILT)) {
            clients.addAll(List.of(there.clientId(), row.record().client().toString()));
            tables.pieces().update(CatalogCodec.piece(row, CatalogCodec.RECORDED));
            tables.fields().deleteOf(id);
            tables.fields().saveAll(CatalogCodec.optional(row));
            return true;
        }
        if (!known.equals(row)) {
            throw different(known, row);
        }
        return false;
    }

    void move(ReplicationCursorEntity cursor) {
        if (tables.applied().existsById(cursor.originDatabase())) {
            tables.applied().update(cursor);
        } else {
            tables.applied().save(cursor);
        }
    }

    private void bury(Tombstone tombstone) {
        if (!tables.tombstones().existsById(tombstone.piece().toString())) {
            tables.pieces()
                    .findById(tombstone.piece().toString())
                    .ifPresent(piece -> clients.add(piece.clientId()));
            tables.tombstones()
                    .save(
                            new TombstoneEntity(
                                    tombstone.piece().toString(),
                                    tombstone.reason(),
                                    tombstone.epoch().encoded()));
        }
    }

    private static CatalogException.Corrupt different(CatalogRow known, CatalogRow given) {
        return new CatalogException.Corrupt(
                "Piece "
                        + given.piece()
                        + " is recorded with another content; recorded: "
                        + known
                        + "; given: "
                        + given,
                "Compare both with the PIECE frame in the storage, and keep the one that agrees");
    }

    static CatalogException.Refused refused(UUID origin, String message) {
        return new CatalogException.Refused(
                "Batch of catalog database " + origin + " refused: " + message,
                "Ask for this catalog's status, and send from the entry after the applied one");
    }
}
