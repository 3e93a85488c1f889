package io.holdfast.chunk.folder;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore.Usage;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.LogPosition;
import io.holdfast.chunk.StoreException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The one writer of a store's log: appends frames to the tail pack, makes them durable in groups, and
 * seals full packs. Thread-safe.
 *
 * <p><b>Appending.</b> {@link #append} hashes a frame outside the lock and writes it to the
 * tail pack under it; the file's page cache is the buffer. {@link #sync} lets one of all waiting
 * callers fsync for them, then publishes the frames: readers, sessions, the shipper and
 * acknowledgements see only what is published. An id that is being written by another session is not
 * written again: the second append returns false, and its sync covers the first one's frame. A pack
 * that would outgrow its limit is rolled: the next sync fsyncs it before the new pack, so that frames
 * become durable in the order of the log, and then writes its index. Where nobody syncs, an append does,
 * before the rows of such packs fill the heap.
 *
 * <p><b>Disk full.</b> The part of the frame that was written is cut off again and {@link
 * StoreException.Full} thrown; frames appended before stay, and the store works on when there is space.
 *
 * <p><b>Other errors.</b> After a failed fsync the kernel may have dropped the pages and call them
 * clean, so the file can no longer be trusted. The store then cuts the tail back to what was durable
 * (best effort) and refuses every append, sync and commit with {@link StoreException.Failed} until it
 * is opened again; reads go on. It does not go on with a new pack by itself: frames of other sessions,
 * appended and not yet synced, are gone, and their next sync must not succeed.
 */
final class PackWriter {
    /** A pack that is being written, or waits for its index. Guarded by {@link #lock}. */
    private static final class OpenPack {
        final int sequence;
        final String name;
        final PackBackend.Appender file;
        final List<PackIndexFile.Entry> entries;
        long end;
        long durableEnd;

        OpenPack(
                int sequence,
                String name,
                PackBackend.Appender file,
                List<PackIndexFile.Entry> entries,
                long end,
                long durableEnd) {
            this.sequence = sequence;
            this.name = name;
            this.file = file;
            this.entries = new ArrayList<>(entries);
            this.end = end;
            this.durableEnd = durableEnd;
        }
    }

    /** Counts only frames in rolled packs. */
    private static final int MAX_UNSYNCED_FRAMES = 2 * PackFormat.MAX_FRAMES;

    /** The number of a frame, and whether this call wrote it. */
    record Appended(int number, boolean isNew) {}

    private final Path folder;
    private final PackBackend backend;
    private final UUID incarnation;
    private final int maxPackBytes;
    private final ChunkIndex index;
    private final FolderGcExecutor collector;
    private final StoreLock storeLock;

    /** Guards everything below, and the tail file's writes. */
    private final ReentrantLock lock = new ReentrantLock();

    private final Condition syncFinished = lock.newCondition();
    private final byte[] recordHeader = new byte[PackFormat.RECORD_HEADER_BYTES];
    private @Nullable OpenPack tail;
    private final List<OpenPack> rolledPacks = new ArrayList<>();
    private int lastSequence;
    private int stamp;
    private int packCount;
    private int lastDurableSequence;
    private boolean syncing;

    private boolean closed;
    private @Nullable IOException failure;
    private volatile LogPosition durableEnd = LogPosition.START;

    PackWriter(
            Path folder,
            PackBackend backend,
            UUID incarnation,
            int maxPackBytes,
            ChunkIndex index,
            FolderGcExecutor collector,
            StoreLock storeLock) {
        this.folder = folder;
        this.backend = backend;
        this.incarnation = incarnation;
        this.maxPackBytes = maxPackBytes;
        this.index = index;
        this.collector = collector;
        this.storeLock = storeLock;
    }

    /** Takes over the scanned packs and publishes their frames. Call once, before any other method. */
    void recover(StoreStartupScan scan) throws IOException {
        lastSequence = scan.lastSequence();
        int inherited = scan.stamp(lastSequence);
        stamp = inherited == PackFormat.NO_STAMP ? PackFormat.newStamp() : inherited;
        index.load(scan, pack -> adopt(pack, pack.sequence() == lastSequence, stamp == inherited));
        backend.syncNames();
        lastDurableSequence = lastSequence;
        index.publish(index.size());
        durableEnd = index.size() == 0
                ? LogPosition.START
                : index.get(index.size() - 1).endPosition();
        index.requestMaintenance();
    }

    /**
     * Syncs a pack found at startup, then indexes it or keeps it as the tail.
     *
     * @param stamped whether the last pack has this writer's stamp, which appending to it requires
     */
    private void adopt(StoreStartupScan.Pack pack, boolean last, boolean stamped) throws IOException {
        if (pack.end() < PackFormat.HEADER_BYTES) {
            // Never finished, holds nothing: the next append makes a pack of this number.
            backend.drop(pack.sequence());
            if (last) {
                lastSequence = pack.sequence() - 1;
            }
            return;
        }
        packCount++;
        if (pack.listing().isPresent()) {
            return;
        }
        // The page cache may hold what a killed process wrote and never synced.
        PackBackend.Appender file = backend.appendTo(pack.sequence(), pack.end());
        OpenPack open = new OpenPack(
                pack.sequence(), backend.packName(pack.sequence()), file, pack.entries(), pack.end(), pack.end());
        boolean keep = last && stamped && pack.appendable() && pack.end() < maxPackBytes;
        try {
            file.sync();
        } catch (IOException e) {
            file.close();
            throw e;
        }
        if (keep) {
            tail = open;
        } else {
            file.close();
            tryWriteIndex(open); // a full disk must not keep anyone from reading
        }
    }

    /** Appends a checked frame unless the log has it, and pins it for the session either way. */
    Appended append(UUID session, FrameKind kind, byte[] frame, int offset, int length) throws IOException {
        ChunkId id = Frame.id(frame, offset, length);
        int sizeAtLookup = index.size();
        int held = index.findIntact(id);
        if (held >= 0 && collector.pin(session, held)) {
            requireWritable();
            return new Appended(held, false);
        }
        lock.lock();
        try {
            if (isSyncOverdue()) {
                var _ = syncPacks();
            }
            requireWritable();
            held = index.mayHaveSince(id, sizeAtLookup) ? collector.pin(session, id) : -1;
            if (held >= 0) {
                return new Appended(held, false);
            }
            OpenPack pack = tailFor(length);
            int at = (int) pack.end + PackFormat.RECORD_HEADER_BYTES;
            PackIndexFile.Entry entry = new PackIndexFile.Entry(id, kind, at, length, false);
            int damaged = index.findDamaged(id);
            write(pack, id, frame, offset, length);
            pack.end = at + (long) length;
            int number = index.add(pack.sequence, entry, damaged);
            pack.entries.add(entry);
            var _ = collector.pin(session, number);
            return new Appended(number, true);
        } finally {
            lock.unlock();
        }
    }

    /** Whether the rolled packs hold so many unsynced frames that their rows could fill the heap. */
    private boolean isSyncOverdue() {
        return tail != null
                && !rolledPacks.isEmpty()
                && index.size() - tail.entries.size() - index.durableCount() >= MAX_UNSYNCED_FRAMES;
    }

    private boolean hasSpace(OpenPack pack, int frameBytes) {
        return pack.entries.isEmpty()
                || pack.entries.size() < PackFormat.MAX_FRAMES
                        && pack.end + PackFormat.RECORD_HEADER_BYTES + frameBytes <= maxPackBytes;
    }

    /** Returns the tail pack, starting a new one if the frame does not fit. */
    private OpenPack tailFor(int frameBytes) throws IOException {
        OpenPack current = tail;
        if (current != null && hasSpace(current, frameBytes)) {
            return current;
        }
        int sequence = lastSequence + 1;
        String name = backend.packName(sequence);
        PackBackend.Appender file = null;
        try {
            file = backend.appendTo(sequence, 0);
            byte[] header = PackFormat.encodeHeader(incarnation, sequence, stamp);
            file.write(header, 0, header.length);
        } catch (IOException e) {
            // No frame is in it: removing it leaves the store as it was.
            closeQuietly(file);
            try {
                backend.drop(sequence);
            } catch (IOException left) {
                e.addSuppressed(left); // opening again removes it
            }
            throw PackBackend.isFull(e)
                    ? handleWriteError("begin pack " + name, e)
                    : retryableError("begin pack " + name, e);
        }
        if (current != null) {
            rolledPacks.add(current);
        }
        lastSequence = sequence;
        packCount++;
        OpenPack begun = new OpenPack(sequence, name, file, List.of(), PackFormat.HEADER_BYTES, 0);
        tail = begun;
        return begun;
    }

    private void write(OpenPack pack, ChunkId id, byte[] frame, int offset, int length) throws IOException {
        PackFormat.writeRecord(recordHeader, length, id, stamp);
        try {
            pack.file.write(recordHeader, 0, recordHeader.length);
            pack.file.write(frame, offset, length);
        } catch (IOException e) {
            try {
                pack.file.truncate(pack.end);
            } catch (IOException cut) {
                e.addSuppressed(cut);
                throw fail("cut off a frame that was written in part to " + pack.name, e);
            }
            throw handleWriteError("append chunk " + id + " (" + length + " bytes) to " + pack.name, e);
        }
    }

    /** For a failure that changed nothing, such as too many open files. */
    private static StoreException retryableError(String action, IOException e) {
        return new StoreException.Full(
                "Could not %s: %s. Nothing acknowledged is lost; send again".formatted(action, e.getMessage()), e);
    }

    /** A full disk leaves the store usable; any other error fails it. */
    private StoreException handleWriteError(String action, IOException e) {
        if (PackBackend.isFull(e)) {
            return new StoreException.Full(
                    "Refused to %s: no space left in %s. Nothing acknowledged is lost; free space and send again"
                            .formatted(action, folder),
                    e);
        }
        return fail(action, e);
    }

    /** Makes all frames durable that were appended before the call, and publishes them. */
    LogPosition sync() throws IOException {
        lock.lock();
        try {
            return syncPacks();
        } finally {
            lock.unlock();
        }
    }

    /** Requires the lock, and releases it while waiting. */
    private LogPosition syncPacks() throws IOException {
        int target = index.size();
        while (true) {
            requireWritable();
            if (index.durableCount() >= target) {
                return durableEnd;
            }
            if (!syncing) {
                return groupCommit();
            }
            syncFinished.awaitUninterruptibly();
        }
    }

    /** Syncs for all waiting threads. Requires the lock, and releases it during the fsyncs. */
    private LogPosition groupCommit() throws IOException {
        syncing = true;
        int target = index.size();
        int names = lastSequence;
        boolean newNames = names > lastDurableSequence;
        List<OpenPack> sealing = List.copyOf(rolledPacks);
        List<OpenPack> indexed = new ArrayList<>();
        OpenPack current = tail;
        long currentEnd = current == null ? 0 : current.end;
        IOException problem = null;
        lock.unlock();
        try {
            for (OpenPack pack : sealing) {
                if (pack.durableEnd < pack.end) {
                    pack.file.sync();
                }
            }
            if (current != null) {
                current.file.sync();
            }
            if (newNames) {
                backend.syncNames();
            }
            for (OpenPack pack : sealing) {
                if (tryWriteIndex(pack)) {
                    indexed.add(pack);
                }
            }
        } catch (IOException e) {
            problem = e;
        } finally {
            lock.lock();
            syncing = false;
            syncFinished.signalAll();
        }
        if (problem instanceof PackBackend.NotOpened) {
            throw retryableError("fsync packs in " + backend.name(), problem);
        }
        if (problem != null) {
            throw fail("fsync packs in " + backend.name(), problem);
        }
        // An append may have failed meanwhile, and cut off what was just synced.
        requireWritable();
        lastDurableSequence = names;
        for (OpenPack pack : sealing) {
            pack.durableEnd = pack.end;
        }
        for (OpenPack pack : indexed) {
            rolledPacks.remove(pack);
            closeQuietly(pack.file);
        }
        if (current != null) {
            current.durableEnd = currentEnd;
        }
        index.publish(target);
        durableEnd = target == 0 ? LogPosition.START : index.get(target - 1).endPosition();
        if (!indexed.isEmpty()) {
            index.requestMaintenance();
        }
        return durableEnd;
    }

    /** A failure loses nothing: the write is retried, or the index is rebuilt at startup. */
    private boolean tryWriteIndex(OpenPack pack) {
        try {
            writeIndex(pack);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private void writeIndex(OpenPack pack) throws IOException {
        byte[] bytes = PackIndexFile.write(incarnation, pack.sequence, pack.end, pack.entries);
        backend.seal(pack.sequence, bytes);
        long digest = PackIndexFile.digest(bytes);
        index.onPackSealed(IndexRunFile.Listing.of(pack.sequence, pack.entries, pack.end, pack.end, digest));
    }

    /** Ends the tail pack; every pack then has its index, or this throws. */
    void seal() throws IOException {
        lock.lock();
        try {
            requireWritable();
            while (syncing) {
                syncFinished.awaitUninterruptibly();
            }
            if (tail != null && !tail.entries.isEmpty()) {
                rolledPacks.add(tail);
                tail = null;
            }
            if (!rolledPacks.isEmpty()) {
                groupCommit();
            }
            if (!rolledPacks.isEmpty()) {
                throw new StoreException.Full(
                        "Refused to sweep %s: the index of %s could not be written. Free some space and sweep again"
                                .formatted(folder, rolledPacks.getFirst().name),
                        new IOException("no index for pack " + rolledPacks.getFirst().sequence));
            }
        } finally {
            lock.unlock();
        }
    }

    /** Stops all writing when a pack that is still open was removed, replaced or cut. */
    void checkOpenPacks() {
        lock.lock();
        try {
            if (closed || failure != null) {
                return;
            }
            for (OpenPack pack : rolledPacks) {
                requireInPlace(pack);
            }
            if (tail != null) {
                requireInPlace(tail);
            }
        } catch (IOException e) {
            var _ = fail("find the open packs in " + backend.name(), e);
        } finally {
            lock.unlock();
        }
    }

    private void requireInPlace(OpenPack pack) throws IOException {
        pack.file.requireInPlace();
        if (backend.length(pack.sequence) < pack.end) {
            throw new IOException(pack.name + " was cut while it was written to");
        }
    }

    /** Why the writer takes no more frames; empty while it does. */
    Optional<String> failure() {
        lock.lock();
        try {
            checkIndexFailure();
            return Optional.ofNullable(failure).map(e -> String.valueOf(e.getMessage()));
        } finally {
            lock.unlock();
        }
    }

    /** Stops all writing and truncates the unsynced bytes, which can no longer be trusted. Requires the lock. */
    private StoreException.Failed fail(String action, IOException e) {
        if (failure == null) {
            failure = e;
            for (OpenPack pack : rolledPacks) {
                truncateToDurable(pack);
            }
            if (tail != null) {
                truncateToDurable(tail);
            }
        }
        return new StoreException.Failed(
                "Could not %s: %s. What was not acknowledged is lost; the store %s takes no more frames until it is opened again"
                        .formatted(action, e.getMessage(), folder),
                e);
    }

    /** Stops writing if the index has failed. Requires the lock. */
    private void checkIndexFailure() {
        if (failure == null) {
            failure = index.failure().orElse(null);
        }
    }

    private static void truncateToDurable(OpenPack pack) {
        try {
            if (pack.durableEnd < pack.end) {
                pack.file.truncate(pack.durableEnd);
            }
        } catch (IOException e) {
            // The disk is failing; the next open verifies every frame of this pack.
        }
    }

    private void requireWritable() throws StoreException {
        lock.lock();
        try {
            if (closed) {
                throw new IllegalStateException("Store " + folder + " is closed");
            }
            checkIndexFailure();
            if (failure != null) {
                throw new StoreException.Failed(
                        "Refused to write to store %s: writing failed before (%s). Check the disk and open the store again"
                                .formatted(folder, failure.getMessage()),
                        failure);
            }
        } finally {
            lock.unlock();
        }
    }

    LogPosition durableEnd() {
        return durableEnd;
    }

    Usage usage(long freeBytes, long diskBytes) {
        lock.lock();
        try {
            return new Usage(
                    index.durableCount() - index.removedCount(),
                    index.durableBytes(),
                    packCount,
                    freeBytes,
                    diskBytes,
                    index.freeFrames());
        } finally {
            lock.unlock();
        }
    }

    /** Syncs unless writing has failed, then closes the backend and releases the store's lock. */
    void close() throws IOException {
        lock.lock();
        try {
            if (closed) {
                return;
            }
            try {
                checkIndexFailure();
                if (failure == null) {
                    sync();
                }
            } finally {
                releaseResources();
            }
        } finally {
            lock.unlock();
        }
    }

    /** Closes without a sync. */
    void closeWithoutSync() throws IOException {
        lock.lock();
        try {
            releaseResources();
        } finally {
            lock.unlock();
        }
    }

    private void releaseResources() throws IOException {
        while (syncing) {
            syncFinished.awaitUninterruptibly();
        }
        closed = true;
        rolledPacks.forEach(pack -> closeQuietly(pack.file));
        if (tail != null) {
            closeQuietly(tail.file);
        }
        index.close();
        backend.close();
        storeLock.close();
    }

    private static void closeQuietly(@Nullable Closeable file) {
        if (file != null) {
            try {
                file.close();
            } catch (IOException e) {
                // Its data is either synced or already reported as lost.
            }
        }
    }
}
