package io.holdfast.chunk.folder;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.LogPosition;
import io.holdfast.chunk.folder.FrameIndexTable.IdWords;
import io.holdfast.chunk.folder.FrameIndexTable.Row;
import io.holdfast.chunk.folder.IndexRunFile.Listing;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The index of a store: all frames in append order, with their locations and states. Thread-safe, but one thread at a time adds and
 * publishes.
 *
 * <p>A frame is a number, from 0, which it keeps until the store is closed. Its id and place are a row of {@link
 * IndexTables}, on disk for all but the newest frames. This class keeps what changes: a few bits for each frame, and
 * sums for each pack. Its monitor guards those, and is never held while a row is read.
 *
 * <p>An id means its newest frame that no sweep has removed, and that was not known to be damaged at opening.
 *
 * <p>Whatever reads a row throws {@link java.io.UncheckedIOException} when neither its run nor the index of its pack
 * can be read, and {@link IllegalStateException} when its run is closed.
 */
final class ChunkIndex {
    /** Covers a frame's bits here and in the sets of a mark, a sweep and a verification. */
    private static final int MAX_HEAP_BYTES_PER_FRAME = 2;

    private final IndexTables tables;
    private final IndexRunManager runManager;
    private final List<Pack> packs = new ArrayList<>();
    private final BitSet pieces = new BitSet();
    private final BitSet damaged = new BitSet();
    private final BitSet removed = new BitSet();
    private int size;
    private int durableCount;
    private int removedCount;
    private long bytes;
    private long pendingBytes;

    /** Maps the number of each repaired frame to that of the first frame with its id. */
    private final Map<Integer, Integer> originalNumbers = new ConcurrentHashMap<>();

    /** Maps the number of a damaged original to that of its newest replacement. */
    private final Map<Integer, Integer> replacedBy = new ConcurrentHashMap<>();

    private static final class Pack {
        final int sequence;
        final int first;

        /** The number after its last frame. */
        int end;

        /** No frame ends after this offset. */
        long lastByte;

        int liveFrames;

        long liveBytes;

        Pack(int sequence, int first) {
            this.sequence = sequence;
            this.first = first;
            this.end = first;
        }
    }

    /** One frame; {@code offset} is that of the frame in its pack. */
    record Located(int number, ChunkId id, FrameKind kind, int pack, int offset, int frameBytes, boolean damaged) {
        LogPosition endPosition() {
            return new LogPosition(pack, (long) offset + frameBytes);
        }
    }

    /** @param runFrames the number of in-heap frames at which a run file is written */
    ChunkIndex(IndexRunManager runManager, PackBackend backend, int runFrames) {
        this.runManager = runManager;
        this.tables = new IndexTables(runManager, backend, runFrames);
    }

    /** The part of this process's heap that may grow with the store. */
    static long heapBudgetBytes() {
        return Runtime.getRuntime().maxMemory() / 5 * 2;
    }

    /**
     * Returns how many frames clients may still add: up to 100 million with a 512 MiB heap, and none while the heap is full
     * because run files cannot be written. Replication is not limited.
     */
    long freeFrames() {
        long maxFrames = Math.min(Integer.MAX_VALUE / 8 * 7, heapBudgetBytes() / MAX_HEAP_BYTES_PER_FRAME);
        return tables.isHeapFull() ? 0 : Math.max(0, maxFrames - size());
    }

    // ---- Adding frames

    /**
     * Indexes each pack, then passes it to {@code consumer}; its frames are not yet published as durable. Reads a pack's index
     * file only if no run covers it. Call once, before any other method.
     */
    void load(StoreStartupScan scan, StoreStartupScan.PackConsumer consumer) throws IOException {
        NavigableMap<Integer, IndexRunFile> runs = runManager.open(scan);
        List<IndexRunFile> all = List.copyOf(runs.values());
        try {
            scan.load(
                    runs.values().stream()
                            .flatMap(run -> run.summary().packs().stream())
                            .toList(),
                    pack -> {
                        IndexRunFile run = runs.remove(pack.sequence());
                        if (run != null) {
                            add(run);
                        } else if (!pack.inRun() && pack.end() >= PackFormat.HEADER_BYTES) {
                            add(pack);
                        }
                        consumer.accept(pack);
                    });
        } finally {
            runs.values().forEach(IndexRunFile::close);
        }
        // Load the filters last, so that other startup reads do not evict them from the page cache.
        all.forEach(IndexRunFile::loadFilter);
    }

    private synchronized void add(IndexRunFile run) {
        tables.add(run);
        int first = size;
        run.summary().pieces().stream().forEach(place -> pieces.set(first + place));
        run.summary().damaged().stream().forEach(place -> damaged.set(first + place));
        for (Listing listing : run.summary().packs()) {
            packs.add(new Pack(listing.pack(), size));
            addToTotals(listing.frames(), listing.frameBytes(), listing.packBytes());
        }
    }

    private void add(StoreStartupScan.Pack pack) {
        if (beginPack(pack.sequence())) {
            tables.flushHeapTables();
        }
        pack.entries().forEach(entry -> add(Row.of(pack.sequence(), entry)));
        pack.listing().ifPresent(this::onPackSealed);
    }

    /**
     * Adds a frame after all others, not durable yet. Reads no row, so it does not fail once the frame is written.
     *
     * @param replaces the result of {@link #findDamaged} for its id
     * @return its number
     */
    synchronized int add(int pack, PackIndexFile.Entry entry, int replaces) {
        if (replaces >= 0) {
            originalNumbers.put(size, originalNumber(replaces));
            replacedBy.put(originalNumber(replaces), size);
        }
        var _ = beginPack(pack);
        return add(Row.of(pack, entry));
    }

    /** For an id without an intact frame, returns the number of its damaged frame, or -1. */
    int findDamaged(ChunkId id) {
        return hasDamage() ? find(IdWords.of(id)) : -1;
    }

    private synchronized boolean hasDamage() {
        return !damaged.isEmpty();
    }

    /**
     * Starts a pack unless it is already the last one.
     *
     * @return whether this closed the current table
     */
    private synchronized boolean beginPack(int pack) {
        if (!packs.isEmpty() && packs.getLast().sequence == pack) {
            return false;
        }
        packs.add(new Pack(pack, size));
        return tables.beginPack(pack);
    }

    private synchronized int add(Row row) {
        if (size == Integer.MAX_VALUE) {
            throw new IllegalStateException("The store has 2^31-1 frames: its index is full");
        }
        tables.add(row);
        if (row.kind() == FrameKind.PIECE) {
            pieces.set(size);
        }
        if (row.damaged()) {
            damaged.set(size);
        }
        addToTotals(1, row.frameBytes(), row.end());
        return size - 1;
    }

    private void addToTotals(int frames, long frameBytes, long lastByte) {
        size += frames;
        bytes += frameBytes;
        pendingBytes += frameBytes;
        Pack pack = packs.getLast();
        pack.end = size;
        pack.lastByte = lastByte;
        pack.liveFrames += frames;
        pack.liveBytes += frameBytes;
    }

    /** Makes the first {@code count} frames visible. */
    void publish(int count) {
        long pending = count(count, size()).bytes();
        synchronized (this) {
            durableCount = count;
            pendingBytes = pending;
        }
    }

    void onPackSealed(Listing listing) {
        tables.onPackSealed(listing);
    }

    /** Writes the runs that are due after packs were sealed or swept, in the background if that takes long. */
    void requestMaintenance() {
        tables.requestMaintenance();
    }

    void awaitMaintenance() throws InterruptedException {
        tables.awaitMaintenance();
    }

    /** Why some frames cannot be looked up until the store is opened again. */
    Optional<IOException> failure() {
        return tables.failure();
    }

    void close() {
        tables.close();
    }

    // ---- Counts

    synchronized int size() {
        return size;
    }

    synchronized int durableCount() {
        return durableCount;
    }

    synchronized long durableBytes() {
        return bytes - pendingBytes;
    }

    synchronized int removedCount() {
        return removedCount;
    }

    /** Counts the durable frames between two positions. */
    ChunkStore.LogRange measureRange(LogPosition from, LogPosition to) {
        return count(firstAfter(from), Math.min(durableCount(), firstAfter(to)));
    }

    /** Counts the live frames in {@code [from, to)}. This is polled, so whole packs use their cached totals. */
    private ChunkStore.LogRange count(int from, int to) {
        long frames = 0;
        long frameBytes = 0;
        for (int n = from; n < to; ) {
            int end;
            synchronized (this) {
                Pack pack = packOf(n);
                end = Math.min(to, pack.end);
                if (n == pack.first && end == pack.end) {
                    frames += pack.liveFrames;
                    frameBytes += pack.liveBytes;
                    n = end;
                }
            }
            for (; n < end; n++) {
                if (!isRemoved(n)) {
                    frames++;
                    frameBytes += frameBytes(n);
                }
            }
        }
        return new ChunkStore.LogRange(frames, frameBytes);
    }

    // ---- Lookup by id

    private int find(IdWords key) {
        return tables.find(key, number -> !isRemoved(number));
    }

    /** Number of the undamaged frame of this id, durable or not; -1 when none. */
    int findIntact(ChunkId id) {
        int number = find(IdWords.of(id));
        return number >= 0 && isIntact(number) ? number : -1;
    }

    /** Number of the durable, undamaged frame of this id, or -1. */
    int findDurable(ChunkId id) {
        int number = findIntact(id);
        return number < durableCount() ? number : -1;
    }

    /** Whether a frame with this id may have been added since the index had this size. Faster than a look-up. */
    boolean mayHaveSince(ChunkId id, int size) {
        return tables.mayHave(IdWords.of(id), size);
    }

    /** Number of the durable frame of this id, damaged or not; -1 when none. */
    int findIncludingDamaged(ChunkId id) {
        int number = find(IdWords.of(id));
        return number < durableCount() ? number : -1;
    }

    /** The durable frame of this id, damaged or not. */
    @Nullable
    Located locate(ChunkId id) {
        int number = findIncludingDamaged(id);
        return number < 0 ? null : getIfPresent(number);
    }

    // ---- Lookup by number

    /** The frame with this number; null when a sweep has removed it. */
    @Nullable
    Located getIfPresent(int number) {
        Located at = get(number);
        return isRemoved(number) ? null : at;
    }

    /**
     * Returns the frame with this number. For a swept frame only the pack may be known; the result is then an empty DATA frame
     * with a placeholder id, unless the frame had been repaired.
     */
    Located get(int number) {
        Row row = row(number);
        return new Located(
                number, row.key().id(), row.kind(), row.pack(), row.offset(), row.frameBytes(), isDamaged(number));
    }

    private Row row(int number) {
        return tables.row(number)
                .or(() -> Optional.ofNullable(replacedBy.get(number)).flatMap(tables::row))
                .orElseGet(() -> Row.placeholder(pack(number)));
    }

    FrameKind kind(int number) {
        return row(number).kind();
    }

    int frameBytes(int number) {
        return row(number).frameBytes();
    }

    synchronized int pack(int number) {
        return packOf(number).sequence;
    }

    private Pack packOf(int number) {
        return packs.get(BinarySearch.firstMatch(0, packs.size(), i -> packs.get(i).end > number));
    }

    /** Returns the number that the frame's id had before any repair. */
    int originalNumber(int number) {
        return originalNumbers.getOrDefault(number, number);
    }

    /** Number of the first frame that ends after {@code from}; removed frames may be passed over. */
    int firstAfter(LogPosition from) {
        int first;
        int end;
        synchronized (this) {
            int at = BinarySearch.firstMatch(0, packs.size(), i -> packs.get(i).sequence >= from.pack());
            if (at == packs.size()) {
                return size;
            }
            Pack pack = packs.get(at);
            if (pack.sequence > from.pack() || pack.first == pack.end) {
                return pack.first;
            }
            if (from.offset() >= pack.lastByte) {
                return pack.end;
            }
            first = pack.first;
            end = pack.end;
        }
        return tables.firstAfter(first, end, from.offset());
    }

    // ---- Damage and removal

    /** Returns the durable PIECE frames that are not removed, including damaged ones. */
    synchronized BitSet pieces() {
        return filterVisible(pieces);
    }

    /** Returns the durable frames that are known to be damaged and not removed. */
    synchronized BitSet damagedFrames() {
        return filterVisible(damaged);
    }

    private BitSet filterVisible(BitSet all) {
        BitSet some = all.get(0, durableCount);
        some.andNot(removed);
        return some;
    }

    synchronized boolean isRemoved(int number) {
        return removed.get(number);
    }

    private synchronized boolean isDamaged(int number) {
        return damaged.get(number);
    }

    /** Whether the frame with this number is neither damaged nor removed. */
    synchronized boolean isIntact(int number) {
        return !damaged.get(number) && !removed.get(number);
    }

    /** Marks a frame damaged: its id counts as missing until it is appended again. @return false if it was already damaged or removed */
    synchronized boolean markDamaged(int number) {
        boolean whole = isIntact(number);
        if (whole) {
            damaged.set(number);
        }
        return whole;
    }

    /** Counts the durable damaged frames that have no intact replacement. */
    int unrepairedCount() {
        return (int) damagedFrames().stream()
                .filter(n -> findIntact(get(n).id()) < 0)
                .count();
    }

    /**
     * Removes durable frames: their ids are missing until they are appended again. Their packs list them until {@link
     * #rewritePackIndex}, which the same thread calls.
     *
     * @return their bytes
     */
    long remove(BitSet numbers) {
        BitSet going = (BitSet) numbers.clone();
        synchronized (this) {
            going.andNot(removed);
            removed.or(going);
        }
        return going.stream()
                .mapToLong(n -> subtractFromTotals(n, frameBytes(n)))
                .sum();
    }

    private synchronized int subtractFromTotals(int number, int frameBytes) {
        Pack pack = packOf(number);
        pack.liveFrames--;
        pack.liveBytes -= frameBytes;
        bytes -= frameBytes;
        removedCount++;
        return frameBytes;
    }

    /**
     * Rewrites the index of the sealed pack that contains a frame, without the removed frames.
     *
     * @return the pack's first frame number
     */
    int rewritePackIndex(int number) throws IOException {
        Pack pack;
        int end;
        BitSet removedInPack;
        synchronized (this) {
            pack = packOf(number);
            end = pack.end;
            removedInPack = removed.get(pack.first, end);
        }
        tables.rewritePackIndex(pack.sequence, pack.first, end, removedInPack);
        return pack.first;
    }
}
