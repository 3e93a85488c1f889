package io.holdfast.chunk.folder;

import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.folder.FrameIndexTable.CorruptTable;
import io.holdfast.chunk.folder.FrameIndexTable.IdWords;
import io.holdfast.chunk.folder.FrameIndexTable.Row;
import io.holdfast.chunk.folder.IndexRunFile.Listing;
import io.holdfast.common.ErrorText;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Looks up a store's frames by number or id, in a sequence of tables ordered like their packs. Thread-safe.
 *
 * <p>New frames go into a table in the heap. When that has {@code runFrames} rows, the next pack begins another one. All compaction
 * is one step, which writes a run and puts it in the place of some neighbours:
 *
 * <pre>
 * in the place of                                    from
 * a table in the heap whose packs are sealed         its rows
 * runs of which the first is small beside the rest   their rows, up to 64 times runFrames
 * a run whose packs were swept                       its rows that stay
 * a run that was found faulty                        the indexes of its packs, at once
 * </pre>
 *
 * <p>One thread does the first kind, and another the rest. No step changes a number or an answer, so each may fail or be left out.
 * Readers take no lock that is held while a disk is waited for: they retry if their run is closed concurrently.
 */
final class IndexTables {
    private static final int MAX_RUN_FRAMES = 1 << 23;

    /** Smaller runs are written on the requesting thread, since starting a thread would cost more. */
    private static final int MIN_ASYNC_FRAMES = 1 << 12;

    private static final int MAX_REPAIRS = 3;

    private final IndexRunManager runManager;
    private final PackBackend backend;
    private final int runFrames;
    private final SecureRandom salts = new SecureRandom();

    /** Held while runs are replaced or a pack index is written. Lock order: this lock, {@link #flushLock}, the monitor. */
    private final ReentrantLock mergeLock = new ReentrantLock(true);

    /**
     * Held while heap tables are replaced. Separate because a merge may take minutes, in which one client could fill the heap
     * and block all backups.
     */
    private final ReentrantLock flushLock = new ReentrantLock(true);

    private final CoalescingTask flushTask;
    private final CoalescingTask mergeTask;

    private volatile List<Part> parts = List.of();
    private volatile boolean closed;
    private volatile @Nullable IOException failure;

    /** The frames that their pack's index no longer lists. Guarded by {@code this}. */
    private final BitSet unlisted = new BitSet();

    /** A table with its range of frames and packs. Mutable state is guarded by the enclosing instance. */
    private static final class Part {
        final FrameIndexTable table;
        final FrameNumbering numbering;
        final int firstPack;

        /** The current listing of each sealed pack. */
        final NavigableMap<Integer, Listing> sealedPacks = new TreeMap<>();

        int packCount;

        /** The end of the frame number range, exclusive. */
        int end;

        /** Whether its table has rows that its packs list no more. */
        boolean swept;

        Part(FrameIndexTable table, FrameNumbering numbering, int firstPack) {
            this.table = table;
            this.numbering = numbering;
            this.firstPack = firstPack;
            this.end = numbering.first();
        }

        Part(FrameIndexTable table, FrameNumbering numbering, List<Listing> listings, int end) {
            this(table, numbering, listings.getFirst().pack());
            listings.forEach(one -> sealedPacks.put(one.pack(), one));
            this.packCount = listings.size();
            this.end = end;
        }

        boolean isRun() {
            return table instanceof IndexRunFile;
        }
    }

    IndexTables(IndexRunManager runManager, PackBackend backend, int runFrames) {
        this.runManager = runManager;
        this.backend = backend;
        this.runFrames = runFrames;
        boolean async = runFrames >= MIN_ASYNC_FRAMES;
        this.mergeTask = new CoalescingTask("index-merge", async, () -> writeRuns(mergeLock, this::nextToMerge));
        this.flushTask = new CoalescingTask("index", async, () -> {
            flushHeapTables();
            mergeTask.request();
        });
    }

    // ---- Adding frames

    private int end() {
        return parts.isEmpty() ? 0 : parts.getLast().end;
    }

    private void append(Part part) {
        List<Part> more = new ArrayList<>(parts);
        more.add(part);
        parts = List.copyOf(more);
    }

    /** Adds a run after all tables. */
    synchronized void add(IndexRunFile run) {
        FrameNumbering numbering = new FrameNumbering(end(), new BitSet());
        append(new Part(run, numbering, run.summary().packs(), Math.addExact(end(), run.size())));
    }

    /**
     * Starts the next pack.
     *
     * @return whether this started a new table
     */
    synchronized boolean beginPack(int pack) {

        boolean another = parts.isEmpty()
                || parts.getLast().isRun()
                || parts.getLast().table.size() >= runFrames;
        if (another) {
            FrameNumbering numbering = new FrameNumbering(end(), new BitSet());
            append(new Part(new HeapFrameIndexTable(salts.nextLong()), numbering, pack));
        }
        parts.getLast().packCount++;
        return another;
    }

    /** Adds a frame to the last pack that was begun; it gets the next number. */
    synchronized void add(Row row) {
        Part last = parts.getLast();
        ((HeapFrameIndexTable) last.table).add(row);
        last.end++;
    }

    synchronized void onPackSealed(Listing listing) {
        partOfPack(listing.pack()).sealedPacks.put(listing.pack(), listing);
    }

    private Part partOfPack(int pack) {
        return lastMatching(parts, part -> part.firstPack <= pack);
    }

    private static Part lastMatching(List<Part> parts, Predicate<Part> predicate) {
        return parts.get(BinarySearch.firstMatch(0, parts.size(), i -> !predicate.test(parts.get(i))) - 1);
    }

    /** Whether the heap tables exceed their budget, which happens when runs cannot be written. */
    boolean isHeapFull() {
        return !fitsHeap(0);
    }

    private boolean fitsHeap(long extraRows) {
        long rows = extraRows;
        for (Part part : parts) {
            rows += part.isRun() ? 0 : part.table.size();
        }
        return rows * HeapFrameIndexTable.MAX_BYTES_PER_ROW <= ChunkIndex.heapBudgetBytes();
    }

    // ---- Lookup

    /** The highest number whose row has this key and is not damaged, and that passes a test; -1 for none. */
    int find(IdWords key, IntPredicate test) {
        long began = System.nanoTime();
        int found = Integer.MAX_VALUE;
        do {
            found = find(key, found);
        } while (found >= 0 && !test.test(found));
        DiskReadLimiter.yieldIfSlow(System.nanoTime() - began);
        return found;
    }

    /** Whether a row numbered {@code from} or higher may have the key. Reads no run file. */
    boolean mayHave(IdWords key, int from) {
        for (Part part : parts.reversed()) {
            if (part.isRun() || part.table.find(key, Integer.MAX_VALUE) >= 0) {
                return true;
            }
            if (part.numbering.first() <= from) {
                break;
            }
        }
        return false;
    }

    private int find(IdWords key, int end) {
        for (int repairs = 0; ; ) {
            List<Part> all = parts;
            int i = all.size() - 1;
            try {
                for (; i >= 0; i--) {
                    Part part = all.get(i);
                    int first = part.numbering.first();
                    int rowIndex = first < end ? part.table.find(key, part.numbering.toRowIndex(end)) : -1;
                    if (rowIndex >= 0) {
                        return part.numbering.toFrameNumber(rowIndex);
                    }
                }
                return -1;
            } catch (CorruptTable | InternalError | IllegalStateException e) {
                repairs += recover(all.get(i), e, repairs);
            }
        }
    }

    /** The row of a number; empty when a sweep has removed the frame and its row is gone as well. */
    Optional<Row> row(int number) {
        return query(
                number,
                part -> part.numbering.isGap(number)
                        ? Optional.empty()
                        : Optional.of(part.table.row(part.numbering.toRowIndex(number))));
    }

    /** Returns the first frame in {@code [from, to)}, all of one pack, that ends after {@code offset}; {@code to} if none does. */
    int firstAfter(int from, int to, long offset) {
        return query(from, part -> {
            int end = part.numbering.toRowIndex(to);
            int rowIndex = BinarySearch.firstMatch(
                    part.numbering.toRowIndex(from), end, i -> part.table.row(i).end() > offset);
            return rowIndex == end ? to : part.numbering.toFrameNumber(rowIndex);
        });
    }

    /** Queries the table that covers a frame number, retrying if it is replaced or corrupt. */
    private <T> T query(int number, Function<Part, T> query) {
        for (int repairs = 0; ; ) {
            Part part = lastMatching(parts, one -> one.numbering.first() <= number);
            try {
                return query.apply(part);
            } catch (CorruptTable | InternalError | IllegalStateException e) {
                repairs += recover(part, e, repairs);
            }
        }
    }

    /**
     * Prepares a retry after a table has failed, rebuilding it if necessary. The JVM reports an unreadable mapped page as
     * {@link InternalError}.
     *
     * @return the number of runs rebuilt
     * @throws UncheckedIOException if lookups will fail until the store is reopened
     */
    private int recover(Part part, Throwable cause, int repairs) {
        if (closed) {
            throw new IllegalStateException("The store of " + backend.name() + " is closed");
        }
        if (!parts.contains(part)) {
            return 0;
        }
        mergeLock.lock();
        try {
            if (closed || !parts.contains(part)) {
                return 0;
            }
            if (!(part.table instanceof IndexRunFile run)) {
                throw new IllegalStateException(cause);
            }
            String what = run.path() + ": " + cause.getMessage();
            runManager.remove(run.path());
            IOException failed = failure;
            try {
                if (failed == null) {
                    rebuild(part, repairs);
                    runManager.report("Made again from the indexes of its packs: " + what);
                    return 1;
                }
            } catch (IOException e) {
                failed = new IOException(what + ", and is not made again: " + e.getMessage(), e);
                failure = failed;
            }
            throw new UncheckedIOException(failed.getMessage() + ". Open the store again", failed);
        } finally {
            mergeLock.unlock();
        }
    }

    private void rebuild(Part part, int repairs) throws IOException {
        if (repairs == MAX_REPAIRS) {
            throw new IOException("its disk keeps returning corrupt data");
        }
        List<Listing> listings = listings(List.of(part));
        IndexRunManager.Rows rows = sink -> {
            for (Listing listing : listings) {
                requireOpen();
                for (PackIndexFile.Entry entry : StoreStartupScan.readEntries(backend, listing)) {
                    sink.add(Row.of(listing.pack(), entry));
                }
            }
        };
        FrameIndexTable table;
        try {
            table = runManager.write(listings, salts.nextLong(), rows);
        } catch (IOException e) {
            if (!fitsHeap(part.table.size())) {
                throw e;
            }
            HeapFrameIndexTable inHeap = new HeapFrameIndexTable(salts.nextLong());
            rows.writeTo(inHeap::add);
            table = inHeap;
        }
        replace(List.of(part), table);
    }

    /** Why some frames cannot be looked up until the store is opened again. */
    Optional<IOException> failure() {
        return Optional.ofNullable(failure);
    }

    // ---- Sweeping

    /**
     * Rewrites a sealed pack's index without its swept frames.
     *
     * @param first the number of the pack's first frame
     * @param end the number after its last frame
     * @param removed all its swept frames, relative to {@code first}
     */
    void rewritePackIndex(int pack, int first, int end, BitSet removed) throws IOException {
        mergeLock.lock();
        flushLock.lock();
        try {
            requireOpen();
            Listing old;
            synchronized (this) {
                old = partOfPack(pack).sealedPacks.get(pack);
            }
            if (old == null) {
                throw new StoreException.Corrupt(
                        backend.packName(pack) + " has no index; open the store again, then sweep");
            }
            List<PackIndexFile.Entry> retained = new ArrayList<>();
            for (int n = removed.nextClearBit(0); n < end - first; n = removed.nextClearBit(n + 1)) {
                Row row = row(first + n).orElseThrow();
                // Truncation is detected at each open and not persisted, since the full pack may be
                // restored.
                boolean damaged = row.damaged() && row.end() <= old.fileBytes();
                retained.add(
                        new PackIndexFile.Entry(row.key().id(), row.kind(), row.offset(), row.frameBytes(), damaged));
            }
            byte[] index = PackIndexFile.write(runManager.incarnation(), pack, old.packBytes(), retained);
            backend.seal(pack, index);
            synchronized (this) {
                onPackSealed(Listing.of(pack, retained, old.packBytes(), old.fileBytes(), PackIndexFile.digest(index)));
                partOfPack(pack).swept = true;
                removed.stream().forEach(n -> unlisted.set(first + n));
            }
        } finally {
            flushLock.unlock();
            mergeLock.unlock();
        }
    }

    // ---- Maintenance

    /** Starts the flushes and merges that are due. Failures are reported, and retried on the next call. */
    void requestMaintenance() {
        if (!nextToFlush().isEmpty() || !nextToMerge().isEmpty()) {
            flushTask.request();
        }
    }

    void awaitMaintenance() throws InterruptedException {
        flushTask.awaitIdle();
        mergeTask.awaitIdle();
    }

    /** Writes the finished heap tables to run files, on the calling thread. */
    void flushHeapTables() {
        writeRuns(flushLock, this::nextToFlush);
    }

    private void writeRuns(ReentrantLock lock, Supplier<List<Part>> next) {
        int repairs = 0;
        for (boolean more = true; more; ) {
            lock.lock();
            try {
                List<Part> due = next.get();
                more = !due.isEmpty();
                if (more) {
                    replace(due, runManager.write(listings(due), salts.nextLong(), s -> copy(due, s)));
                }
            } catch (Replaced e) {
                more = ++repairs <= MAX_REPAIRS;
            } catch (IOException | RuntimeException | InternalError e) {
                if (!closed) {
                    runManager.report("A run of the index is written later: " + ErrorText.of(e));
                }
                return;
            } finally {
                lock.unlock();
            }
        }
    }

    private boolean mayWrite() {
        return !closed && failure == null && runManager.isWritable();
    }

    /** Returns at most one heap table whose packs are all sealed. */
    private synchronized List<Part> nextToFlush() {
        return parts.stream()
                .filter(part -> mayWrite() && !part.isRun() && part != parts.getLast())
                .filter(part -> part.sealedPacks.size() == part.packCount)
                .limit(1)
                .toList();
    }

    /** Returns the next runs to merge, or a swept run to rewrite; empty if nothing is due. */
    private synchronized List<Part> nextToMerge() {
        for (int first = 0; mayWrite() && first < parts.size(); first++) {
            List<Part> merged = mergeCandidates(first);
            if (merged.size() > 1) {
                return merged;
            }
            if (parts.get(first).isRun() && parts.get(first).swept) {
                return List.of(parts.get(first));
            }
        }
        return List.of();
    }

    /**
     * Returns the runs from {@code first} on that fit into one, if the first has at most a third of their rows (half, if no
     * more fit). A row is thus written about five times, and at most eight runs are less than half full.
     */
    private List<Part> mergeCandidates(int first) {
        long maxRows = Math.min(64L * runFrames, MAX_RUN_FRAMES);
        long rows = 0;
        int times = 3;
        int end = first;
        for (; end < parts.size() && parts.get(end).isRun(); end++) {
            if (rows + parts.get(end).table.size() > maxRows) {
                times = 2;
                break;
            }
            rows += parts.get(end).table.size();
        }
        boolean worth = (long) times * parts.get(first).table.size() <= rows;
        return worth ? parts.subList(first, end) : List.of();
    }

    private synchronized List<Listing> listings(List<Part> selected) {
        return selected.stream()
                .flatMap(part -> part.sealedPacks.values().stream())
                .toList();
    }

    /** Returns the unlisted frames of adjacent tables, relative to their first number. */
    private synchronized BitSet gaps(List<Part> selected) {
        return unlisted.get(selected.getFirst().numbering.first(), selected.getLast().end);
    }

    private void copy(List<Part> from, IndexRunManager.Sink sink) throws IOException {
        for (Part part : from) {
            BitSet gaps = gaps(List.of(part));
            FrameNumbering numbering = part.numbering;
            int rows = part.table.size();
            try {
                for (int rowIndex = 0; rowIndex < rows; rowIndex++) {
                    requireOpen();
                    if (!gaps.get(numbering.toFrameNumber(rowIndex) - numbering.first())) {
                        sink.add(part.table.row(rowIndex));
                    }
                }
            } catch (CorruptTable | InternalError e) {
                if (!part.isRun()) {
                    throw e;
                }
                var _ = recover(part, e, 0);
                throw new Replaced();
            }
        }
    }

    /** A table was rebuilt while it was being copied. */
    private static final class Replaced extends IOException {
        private static final long serialVersionUID = 1;
    }

    private void replace(List<Part> old, FrameIndexTable table) {
        synchronized (this) {
            FrameNumbering numbering =
                    new FrameNumbering(old.getFirst().numbering.first(), gaps(old));
            List<Part> next = new ArrayList<>(parts);
            int at = next.indexOf(old.getFirst());
            next.subList(at, at + old.size()).clear();
            next.add(at, new Part(table, numbering, listings(old), old.getLast().end));
            parts = List.copyOf(next);
        }
        for (Part part : old) {
            part.table.close();
            if (part.table instanceof IndexRunFile run
                    && !(table instanceof IndexRunFile made && made.path().equals(run.path()))) {
                runManager.remove(run.path());
            }
        }
    }

    private void requireOpen() throws IOException {
        if (closed) {
            throw new IOException("The store of " + backend.name() + " is closed");
        }
    }

    /** Stops maintenance and closes all runs. */
    void close() {
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
        }
        mergeLock.lock();
        flushLock.lock();
        try {
            parts.forEach(part -> part.table.close());
        } finally {
            flushLock.unlock();
            mergeLock.unlock();
        }
    }
}
