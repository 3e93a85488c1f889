package io.holdfast.catalog;

import com.google.common.util.concurrent.Uninterruptibles;
import io.holdfast.catalog.proto.v1.AddHistoryReply;
import io.holdfast.catalog.proto.v1.AddHistoryRequest;
import io.holdfast.catalog.proto.v1.ClientPieces;
import io.holdfast.catalog.proto.v1.ReadHistoryReply;
import io.holdfast.catalog.proto.v1.ReadHistoryRequest;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import io.micronaut.context.ApplicationContext;
import io.micronaut.transaction.SynchronousTransactionManager;
import io.micronaut.transaction.TransactionCallback;
import io.micronaut.transaction.TransactionDefinition;
import io.micronaut.transaction.support.DefaultTransactionDefinition;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One catalog database: the pieces, the outbox of what was first recorded here, and the cursors of
 * what was applied from elsewhere. Thread-safe; one process at a time. Several may be open in a
 * JVM, each with its own application context.
 *
 * <p><b>Writes have one order.</b> Every write begins by updating the one row of table {@code fence}, which locks it until the
 * commit: sequence numbers are taken and committed under that lock, so the outbox has no gaps and an entry never becomes visible
 * before an earlier one. The same row holds the highest epoch accepted; a lower one is refused and a higher one raises it, in the
 * same transaction.
 *
 * <p><b>Acknowledged means fsynced.</b> A method that writes returns after the commit is on disk.
 * Both databases do that themselves; {@link DurableCommitConfigCheck} checks when opening that they are set to. What
 * is not known to be durable is not given out by {@link #readOutbox}: the other site must never know
 * a change that this one can still lose, because its sequence number would be used again.
 *
 * <p>Every write is idempotent by piece id, so an unknown outcome is answered by repeating it.
 */
public final class CatalogDatabase implements AutoCloseable {
    /** The maximum number of entries in a batch, or rows in a page. */
    public static final int MAX_BATCH = 1000;

    private static final Logger LOG = LoggerFactory.getLogger(CatalogDatabase.class);
    private static final int REBUILD_BATCH_SIZE = 500;
    private static final int MAX_SWEPT_ENTRIES = 20_000;
    private static final long NO_EPOCH = -1;
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

    private final ApplicationContext context;
    private final TestHooks hooks;
    private final DatabaseLock lock;
    private final String product;
    private final boolean mariaDb;
    private final SynchronousTransactionManager<Connection> transactions;
    private final CatalogTables tables;
    private final PieceCountCache pieceCounts;
    private volatile UUID databaseId;
    private volatile Optional<HighWaterMark> mark = Optional.empty();
    private final AtomicLong durableSeq = new AtomicLong();

    /** Shared by transactions, and held exclusively while closing. */
    private final ReadWriteLock inUse = new ReentrantReadWriteLock();

    private volatile Consumer<String> brokenListener = why -> {};

    /**
     * Hooks for fault injection in tests.
     *
     * @param settings further settings of an embedded database, each {@code &name=value}
     * @param step receives the name of each step of a write, on the writer's thread
     */
    record TestHooks(String settings, Consumer<String> step) {
        static final TestHooks NONE = new TestHooks("", step -> {});
    }

    private CatalogDatabase(
            CatalogDatabaseConfig config,
            ApplicationContext context,
            DatabaseLock lock,
            String product,
            TestHooks hooks) {
        this.context = context;
        this.hooks = hooks;
        this.lock = lock;
        this.product = product;
        this.mariaDb = config.isMariaDb();
        this.transactions = CatalogBeanContext.transactionManager(context);
        this.tables = CatalogTables.of(context);
        this.pieceCounts =
                new PieceCountCache(client -> read(() -> tables.history().countPieces(client)));
        EpochFenceEntity row = transactions.executeWrite(status -> {
            if (tables.fence().lock() == 0) {
                tables.fence()
                        .save(new EpochFenceEntity(
                                EpochFenceEntity.ID, UUID.randomUUID().toString(), NO_EPOCH, 0, 1));
            }
            return tables.fence().findById(EpochFenceEntity.ID).orElseThrow();
        });
        this.databaseId = UUID.fromString(row.databaseId());
        this.durableSeq.set(row.lastSeq());
    }

    /**
     * Opens a database, and makes its tables when they are not there.
     *
     * @throws IOException when it cannot be reached or opened, is not durable as configured, or was
     *     made by a later version
     */
    public static CatalogDatabase open(CatalogDatabaseConfig config) throws IOException {
        return open(config, TestHooks.NONE);
    }

    /** Opens a database with test hooks. */
    static CatalogDatabase open(CatalogDatabaseConfig config, TestHooks hooks) throws IOException {
        DatabaseLock lock = DatabaseLock.acquire(config);
        ApplicationContext context = null;
        try {
            context = CatalogBeanContext.start(config, hooks.settings());
            String product = DurableCommitConfigCheck.check(config, CatalogBeanContext.dataSource(context));
            return new CatalogDatabase(config, context, lock, product, hooks);
        } catch (RuntimeException | IOException e) {
            if (context != null) {
                context.close();
            }
            lock.close();
            if (e instanceof IOException io) {
                throw io;
            }
            throw new IOException("Could not open " + config + ": " + e.getMessage(), e);
        }
    }

    /**
     * Sets the listener for when the database is unusable until reopened, such as SQLite after a disk error. It may be called
     * more than once, on the thread that detected the error.
     */
    public void onBroken(Consumer<String> listener) {
        brokenListener = listener;
    }

    /**
     * Keeps a {@link HighWaterMark} in a file; call this before the database is served. One that has gone back becomes a new
     * database, since it would use sequence numbers again that the other site has passed. The two then copy all their rows.
     */
    public void guardAgainstRollback(Path file) {
        HighWaterMark found = new HighWaterMark(file);
        databaseId = transactions.executeWrite(_ -> {
            if (!found.isAheadOf(tables.fence().findById(EpochFenceEntity.ID).orElseThrow())) {
                return databaseId;
            }
            LOG.warn(
                    "Catalog database {} has lost its newest rows. They are copied from the other site; without one, see: holdfast catalog rebuild --help",
                    databaseId);
            UUID next = UUID.randomUUID();
            tables.fence().rename(next.toString());
            tables.cursors().deleteAll();
            tables.deferred().deleteAll();
            return next;
        });
        found.raise(databaseId, durableSeq.get());
        mark = Optional.of(found);
    }

    /** Returns the id that was generated with this database, and by which others know it as an origin. */
    public UUID incarnation() {
        return databaseId;
    }

    /**
     * Records a data piece, durably.
     *
     * @return its sequence number in the outbox; 0 when the row had come from another database
     * @throws CatalogException.StaleEpoch a higher epoch was accepted
     * @throws CatalogException.Corrupt the piece is recorded with another content
     * @throws CatalogException.Refused a field is longer than its column (SCHEMA.md)
     */
    public long record(Epoch epoch, CatalogRow row) throws CatalogException {
        return write(epoch, tx -> tx.record(row));
    }

    /**
     * Durably marks a piece as deleted; a repeat keeps the first reason.
     *
     * @return the outbox sequence number; 0 if the tombstone came from another database
     * @throws CatalogException.NotFound if there is no such piece
     */
    public long forget(Epoch epoch, UUID piece, String reason) throws CatalogException {
        return write(epoch, tx -> tx.forget(piece, reason));
    }

    /**
     * Durably applies a batch of another database's outbox, exactly once. An entry that cannot be applied blocks no other: it
     * is deferred, and retried whenever it is resent.
     *
     * @param origin the incarnation of that database
     * @param batch consecutive entries; those already applied are skipped
     * @param presenceCheck queried for each new piece, in order. An entry whose piece is not durable waits until a later entry
     *     can be applied, and is then deferred. Many or large waiting entries of one client are deferred too
     * @return the cursor, up to which all entries are applied or deferred
     * @throws CatalogException.Refused if the batch has a gap or is out of order; nothing is applied
     * @throws CatalogException.Parked if a piece is not durable here; earlier entries are applied
     */
    public long apply(Epoch epoch, UUID origin, List<OutboxEntry> batch, PiecePresenceCheck presenceCheck)
            throws CatalogException {
        if (origin.equals(databaseId)) {
            throw new CatalogException.Refused(
                    "Catalog database " + databaseId + " was sent its own outbox",
                    "Check the addresses in the Replication rows");
        }
        CheckedOutboxBatch gated = gated(origin, batch, presenceCheck);
        long cursor = write(epoch, tx -> tx.apply(origin, gated));
        if (gated.waiting() != null) {
            throw new CatalogException.Parked(
                    origin, gated.waiting().change().piece(), gated.waiting().seq(), cursor, gated.reason());
        }
        return cursor;
    }

    /**
     * Writes rows that were read back from PIECE frames, after the loss of a database; may be run
     * again. Rows that are there stay. Later a {@link #record} or {@link #apply} of the same piece
     * replaces the rebuilt row, because a PIECE frame does not know every optional field.
     *
     * @return how many were added
     * @throws CatalogException.Corrupt a piece is known here with another PIECE frame
     */
    public long rebuildFrom(Epoch epoch, Stream<CatalogRow> rows) throws CatalogException {
        long added = 0;
        List<CatalogRow> batch = new ArrayList<>(REBUILD_BATCH_SIZE);
        Iterator<CatalogRow> iterator = rows.iterator();
        while (iterator.hasNext()) {
            batch.add(iterator.next());
            if (batch.size() == REBUILD_BATCH_SIZE || !iterator.hasNext()) {
                List<CatalogRow> some = List.copyOf(batch);
                added += write(epoch, tx -> tx.rebuild(some));
                batch.clear();
            }
        }
        return added;
    }

    /** Whether a piece may have a row here: its PIECE frame is durable at this site. */
    boolean isDurable(CatalogRow row, PiecePresenceCheck presenceCheck) throws CatalogException {
        try {
            return presenceCheck.isDurable(row.header());
        } catch (IOException e) {
            throw new CatalogException.Unavailable(databaseId, e);
        }
    }

    /**
     * Copies one page of another database's pieces, when its outbox cannot be followed from the start because this database is
     * new or the start was swept. Like {@link #rebuildFrom}, but includes tombstones and writes no outbox entries. Idempotent.
     * A row that conflicts with an existing one is deferred.
     *
     * @param upTo given with the last page, if no piece was left out: the origin's newest outbox entry before the first page
     *     was read, after which {@link #apply} continues
     * @return how many pieces were left out because their PIECE frame is not durable here; if any, the cursor does not move,
     *     and the whole copy must be repeated later
     */
    public int copy(
            Epoch epoch, UUID origin, List<CatalogPiece> pieces, OptionalLong upTo, PiecePresenceCheck presenceCheck)
            throws CatalogException {
        Set<String> known =
                knownPieces(pieces.stream().map(p -> p.row().piece()).toList());
        List<CatalogPiece> taken = new ArrayList<>();
        for (CatalogPiece piece : pieces) {
            if (piece.forgotten().isPresent()
                    || known.contains(piece.row().piece().toString())
                    || isDurable(piece.row(), presenceCheck)) {
                taken.add(piece);
            }
        }
        int waiting = pieces.size() - taken.size();
        return write(epoch, tx -> {
            tx.copy(origin, taken);
            if (waiting == 0 && upTo.isPresent()) {
                tx.saveCursor(new ReplicationCursorEntity(origin.toString(), upTo.getAsLong(), epoch.encoded()));
            }
            return waiting;
        });
    }

    /**
     * Deletes forgotten pieces whose data is gone everywhere, with their tombstones, and outbox entries that every other
     * database has applied.
     *
     * @param swept the pieces to delete; those without a tombstone are kept
     * @param outboxUpTo the newest entry that all databases have applied; 0 for none. A long outbox takes several calls
     * @param after the piece id after which the returned page starts
     * @return up to {@link #MAX_BATCH} remaining forgotten pieces, sorted by id
     */
    public List<UUID> sweep(Epoch epoch, List<UUID> swept, long outboxUpTo, Optional<UUID> after)
            throws CatalogException {
        return write(epoch, tx -> {
            List<String> ids = swept.stream().map(UUID::toString).toList();
            if (!ids.isEmpty()) {
                for (TombstoneEntity row : tables.tombstones().ofPieces(ids)) {
                    tables.fields().deleteOf(row.pieceId());
                    tables.pieces().deleteById(row.pieceId());
                    tables.deferred().deleteAbout(row.pieceId());
                    tables.tombstones().deleteById(row.pieceId());
                }
            }
            long first = tables.outbox().firstSeq().orElse(Long.MAX_VALUE);
            if (first <= outboxUpTo) {
                tables.outbox().deleteUpTo(Math.min(Math.min(outboxUpTo, durableSeq.get()), first + MAX_SWEPT_ENTRIES));
            }
            return tables.tombstones().after(after.map(UUID::toString).orElse(""), MAX_BATCH).stream()
                    .map(UUID::fromString)
                    .toList();
        });
    }

    /** Durably records backup outcomes; see {@link BackupHistoryStore}. */
    public AddHistoryReply addHistory(Epoch epoch, AddHistoryRequest request) throws CatalogException {
        BackupHistoryTables.check(request);
        return write(epoch, _ -> tables.history().add(request));
    }

    /** Runs a {@link BackupHistoryStore} query. */
    public ReadHistoryReply readHistory(ReadHistoryRequest query) throws CatalogException {
        return read(() -> tables.history().read(query))
                .addAllPieces(query.hasPieces() ? pieceCounts.get(query.getOnlyList()) : List.of())
                .setDatabase(databaseId.toString())
                .setKeepsEvents(true)
                .build();
    }

    /** Returns a piece, even if it has a tombstone. */
    public Optional<CatalogPiece> get(UUID piece) throws CatalogException {
        return read(() -> tables.pieces()
                .findById(piece.toString())
                .map(row -> tables.loadPieces(List.of(row)).getFirst()));
    }

    /**
     * Pieces, newest backup first.
     *
     * @param after {@link CatalogPage#next()} of the page before
     * @param limit 1 to {@link #MAX_BATCH}
     */
    public CatalogPage list(CatalogFilter filter, Optional<PageToken> after, int limit) throws CatalogException {
        int rows = checkLimit(limit);
        return read(() -> {
            List<PieceEntity> found = tables.pieces().page(filter, after, rows + 1);
            boolean more = found.size() > rows;
            List<CatalogPiece> page = tables.loadPieces(more ? found.subList(0, rows) : found);
            return new CatalogPage(page, more ? Optional.of(PageToken.after(page.getLast())) : Optional.empty());
        });
    }

    /**
     * Durable entries of this database's outbox.
     *
     * @param after 0 for the beginning
     * @param limit 1 to {@link #MAX_BATCH}
     * @return entries {@code after + 1, after + 2, ...}; empty when there is nothing newer
     */
    public List<OutboxEntry> readOutbox(long after, int limit) throws CatalogException {
        int rows = checkLimit(limit);
        if (after < 0) {
            throw new CatalogException.Refused("Outbox position " + after, "Give 0 or an entry's sequence number");
        }
        long upTo = Math.min(durableSeq.get(), after > Long.MAX_VALUE - rows ? after : after + rows);
        if (upTo <= after) {
            return List.of();
        }
        List<OutboxEntry> entries = new ArrayList<>();
        for (OutboxEntity row : read(() -> tables.outbox().between(after, upTo))) {
            entries.add(CatalogCodec.fromEntity(row));
        }
        if (entries.size() != upTo - after) {
            long first = firstSeq();
            if (after + 1 < first) {
                throw new CatalogException.Refused(
                        "The outbox of catalog database " + databaseId + " begins at " + first,
                        "Copy its pieces first, and then continue from there");
            }
            throw new CatalogException.Corrupt(
                    "The outbox of catalog database %s has %s entries in (%s, %s]"
                            .formatted(databaseId, entries.size(), after, upTo),
                    "Stop its node, and rebuild it there: holdfast catalog rebuild --config node.yml --anew");
        }
        return List.copyOf(entries);
    }

    private long firstSeq() throws CatalogException {
        return read(() -> tables.outbox().firstSeq().orElse(durableSeq.get() + 1));
    }

    /** The newest durable outbox entry; 0 for none. */
    public long lastSeq() {
        return durableSeq.get();
    }

    /** Returns the database's identity and replication progress. */
    public CatalogStatus status() throws CatalogException {
        long pieces = pieceCounts.get(List.of()).stream()
                .mapToLong(ClientPieces::getPieces)
                .sum();
        return read(() -> {
            Map<UUID, CatalogStatus.Cursor> cursors = new HashMap<>();
            for (ReplicationCursorEntity row : tables.cursors().findAll()) {
                cursors.put(
                        UUID.fromString(row.originDatabase()),
                        new CatalogStatus.Cursor(row.seq(), Epoch.decode(row.epoch())));
            }
            long last = durableSeq.get();
            return new CatalogStatus(
                    databaseId,
                    tables.outbox().firstSeq().orElse(last + 1),
                    last,
                    acceptedEpoch(tables.fence().findById(EpochFenceEntity.ID).orElseThrow()),
                    pieces,
                    cursors,
                    tables.oldestDeferred(),
                    product);
        });
    }

    /**
     * Copies a consistent snapshot of all pieces without a tombstone into a new embedded database, for a rehearsal. This
     * database is only read.
     *
     * @param folder an empty folder
     * @throws IOException if either database fails; the caller must remove the partial copy
     */
    public CatalogDatabase copyTo(Path folder) throws IOException {
        CatalogDatabase copy = open(CatalogDatabaseConfig.embedded(folder));
        // Write the copy on another thread, because this thread is in a transaction of the source.
        try (ExecutorService writer = Executors.newSingleThreadExecutor()) {
            DefaultTransactionDefinition snapshot = new DefaultTransactionDefinition();
            snapshot.setIsolationLevel(
                    mariaDb
                            ? TransactionDefinition.Isolation.REPEATABLE_READ
                            : TransactionDefinition.Isolation.SERIALIZABLE);
            inTransaction(snapshot, status -> {
                Optional<PageToken> after = Optional.empty();
                do {
                    CatalogPage page = list(CatalogFilter.all(), after, MAX_BATCH);
                    List<CatalogRow> rows =
                            page.pieces().stream().map(CatalogPiece::row).toList();
                    var _ = writer.submit(() -> copy.insertRows(rows)).get();
                    after = page.next();
                } while (after.isPresent());
                return null;
            });
            return copy;
        } catch (RuntimeException e) {
            copy.close();
            throw new IOException("Catalog database " + databaseId + " could not be copied: " + e.getMessage(), e);
        }
    }

    private long insertRows(List<CatalogRow> rows) throws CatalogException {
        return write(new Epoch(0, Site.LOCAL), tx -> {
            for (CatalogRow row : rows) {
                var _ = tx.putRow(row, false);
            }
            return (long) rows.size();
        });
    }

    /** A connection of the pool, outside of any transaction; the caller closes it. */
    Connection connection() throws SQLException {
        return CatalogBeanContext.dataSource(context).getConnection();
    }

    /** Closes the connections; an embedded database, too. Waits for its transactions, because SQLite's driver cannot abort them. */
    @Override
    public void close() {
        boolean idle = !mariaDb && Uninterruptibles.tryLockUninterruptibly(inUse.writeLock(), CLOSE_TIMEOUT);
        try {
            context.close();
            lock.close();
        } finally {
            if (idle) {
                inUse.writeLock().unlock();
            }
        }
    }

    // Transactions

    private <T> T inTransaction(TransactionDefinition definition, TransactionCallback<Connection, T> work) {
        inUse.readLock().lock();
        try {
            return transactions.execute(definition, work);
        } finally {
            inUse.readLock().unlock();
        }
    }

    /** What a write does once it holds the lock. */
    private interface Work<T> {
        T run(CatalogChangeApplier transaction) throws CatalogException;
    }

    /** Carries a refusal through the transaction manager, which rolls back. */
    private static final class Abort extends RuntimeException {
        private final CatalogException reason;

        Abort(CatalogException reason) {
            super(reason);
            this.reason = reason;
        }
    }

    private <T> T write(Epoch epoch, Work<T> work) throws CatalogException {
        CatalogChangeApplier transaction = new CatalogChangeApplier(tables, databaseId);
        long committedBefore = durableSeq.get();
        T result;
        try {
            result = inTransaction(TransactionDefinition.DEFAULT, status -> {
                try {
                    transaction.begin(epoch);
                    if (transaction.lastSeq() < committedBefore) {
                        String why = "its database has lost committed rows";
                        brokenListener.accept(why);
                        throw new IllegalStateException(why);
                    }
                    hooks.step().accept("locked");
                    T done = work.run(transaction);
                    transaction.end();
                    hooks.step().accept("written");
                    return done;
                } catch (CatalogException e) {
                    throw new Abort(e);
                } catch (RuntimeException e) {
                    transaction.recordFailure(e);
                    throw e;
                }
            });
        } catch (Abort abort) {
            throw abort.reason;
        } catch (RuntimeException thrown) {
            // SQLite rolls back by itself, which makes the manager's rollback fail. Report the
            // original cause.
            RuntimeException e = transaction.failureOr(thrown);
            notifyIfBroken(e);
            if (transaction.isCommitting()) {
                throw new CatalogException.Unknown(databaseId, e);
            }
            throw new CatalogException.Unavailable(databaseId, e);
        } finally {
            pieceCounts.invalidate(transaction.changedClients());
        }
        hooks.step().accept("committed");
        durableSeq.accumulateAndGet(transaction.lastSeq(), Math::max);
        mark.ifPresent(file -> file.raise(databaseId, transaction.lastSeq()));
        return result;
    }

    private <T> T read(Supplier<T> work) throws CatalogException {
        try {
            // Not declared read-only: SQLite's driver cannot change that flag on an open
            // connection.
            return inTransaction(TransactionDefinition.DEFAULT, status -> work.get());
        } catch (RuntimeException e) {
            notifyIfBroken(e);
            throw new CatalogException.Unavailable(databaseId, e);
        }
    }

    private void notifyIfBroken(RuntimeException thrown) {
        String why = DurableCommitConfigCheck.fatalErrorOf(thrown);
        if (why != null) {
            brokenListener.accept(why);
        }
    }

    private static int checkLimit(int limit) throws CatalogException {
        if (limit < 1 || limit > MAX_BATCH) {
            throw new CatalogException.Refused("Limit " + limit, "Give a limit from 1 to " + MAX_BATCH);
        }
        return limit;
    }

    private static Optional<Epoch> acceptedEpoch(EpochFenceEntity row) {
        return row.epoch() == NO_EPOCH ? Optional.empty() : Optional.of(Epoch.decode(row.epoch()));
    }

    /** Runs the presence check before the transaction, because it may be slow and all writers share one lock. */
    private CheckedOutboxBatch gated(UUID origin, List<OutboxEntry> batch, PiecePresenceCheck presenceCheck)
            throws CatalogException {
        long cursor = read(() -> tables.cursor(origin));
        List<OutboxEntry> fresh = switch (OutboxApplyPlanner.plan(cursor, batch)) {
            case OutboxApplyPlanner.Refuse(String message) -> throw CatalogChangeApplier.batchRefused(origin, message);
            case OutboxApplyPlanner.Apply(List<OutboxEntry> entries, long moved) -> entries;
        };
        Set<String> known =
                knownPieces(batch.stream().map(e -> e.change().piece()).toList());
        Set<Long> before = read(() -> tables.deferredSeqs(origin));
        return CheckedOutboxBatch.of(batch, cursor, fresh, known, before, presenceCheck);
    }

    /** Pieces that have a row or a tombstone here. */
    private Set<String> knownPieces(List<UUID> pieces) throws CatalogException {
        Set<String> ids = new HashSet<>();
        pieces.forEach(id -> ids.add(id.toString()));
        if (ids.isEmpty()) {
            return ids;
        }
        return read(() -> {
            Set<String> known = new HashSet<>(tables.pieces().known(ids));
            tables.tombstones().ofPieces(ids).forEach(row -> known.add(row.pieceId()));
            return known;
        });
    }
}
