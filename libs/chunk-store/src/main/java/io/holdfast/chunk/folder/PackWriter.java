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
    private static final int MOST_UNSYNCED = 2 * PackFormat.MAX_FRAMES;

    /** The number of a frame, and whether this call wrote it. */
    record Appended(int number, boolean isNew) {}

    private final Path folder;
    private final PackBackend home;
    private final UUID incarnation;
    private final int packBytes;
    private final ChunkIndex index;
    private final FolderGcExecutor collector;
    private final StoreLock storeLock;

    /** Guards everything below, and the tail file's writes. */
    private final ReentrantLock lock = new ReentrantLock();

    private final Condition synced = lock.newCondition();
    private final byte[] recordHeader = new byte[PackFormat.RECORD_BYTES];
    private @Nullable OpenPack tail;
    private final List<OpenPack> rolled = new ArrayList<>();
    private int lastSequence;
    private int stamp;
    private int packCount;
    private int durableNames;
    private boolean syncing;

    private boolean closed;
    private @Nullable IOException failure;
    private volatile LogPosition durableEnd = LogPosition.START;

    PackWriter(
            Path folder,
            PackBackend home,
            UUID incarnation,
            int packBytes,
            ChunkIndex index,
            FolderGcExecutor collector,
            StoreLock storeLock) {
        this.folder = folder;
        this.home = home;
        this.incarnation = incarnation;
        this.packBytes = packBytes;
        this.index = index;
        this.collector = collector;
        this.storeLock = storeLock;
    }

    /** Takes over the scanned packs and publishes their frames. Call once, before any other method. */
    void recover(StoreStartupScan found) throws IOException {
        lastSequence = found.lastSequence();
        int inherited = found.stamp(lastSequence);
        stamp = inherited == PackFormat.NO_STAMP ? PackFormat.newStamp() : inherited;
        index.load(found, pack -> adopt(pack, pack.sequence() == lastSequence, stamp == inherited));
        home.syncNames();
        durableNames = lastSequence;
        index.publish(index.size());
        durableEnd = index.size() == 0 ? LogPosition.START : index.get(index.size() - 1).after();
        index.keepUp();
    }

    /**
     * Syncs a pack found at startup, then indexes it or keeps it as the tail.
     *
     * @param stamped whether the last pack has this writer's stamp, which appending to it requires
     */
    private void adopt(StoreStartupScan.Pack pack, boolean last, boolean stamped)
            throws IOException {
        if (pack.end() < PackFormat.HEADER_BYTES) {
            // Never finished, holds nothing: the next append makes a pack of this number.
            home.drop(pack.sequence());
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
        PackBackend.Appender file = home.appendTo(pack.sequence(), pack.end());
        OpenPack open =
                new OpenPack(
                        pack.sequence(),
                        home.packName(pack.sequence()),
                        file,
                        pack.entries(),
                        pack.end(),
                        pack.end());
        boolean keep = last && stamped && pack.appendable() && pack.end() < packBytes;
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
            tryIndex(open); // a full disk must not keep anyone from reading
        }
    }

    /** Appends a checked frame unless the log has it, and pins it for the session either way. */
    Appended append(UUID session, FrameKind kind, byte[] frame, int offset, int length)
            throws IOException {
        ChunkId id = Frame.id(frame, offset, length);
        int looked = index.size();
        int held = index.number(id);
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
            held = index.mayHaveSince(id, looked) ? collector.pin(session, id) : -1;
            if (held >= 0) {
                return new Appended(held, false);
            }
            OpenPack pack = tailFor(length);
            int at = (int) pack.end + PackFormat.RECORD_BYTES;
            PackIndexFile.Entry entry = new PackIndexFile.Entry(id, kind, at, length, false);
            int damaged = index.damaged(id);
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
                && !rolled.isEmpty()
                && index.size() - tail.entries.size() - index.durable() >= MOST_UNSYNCED;
    }

    private boolean hasRoom(OpenPack pack, int frameBytes) {
        return pack.entries.isEmpty()
                || pack.entries.size() < PackFormat.MAX_FRAMES
                        && pack.end + PackFormat.RECORD_BYTES + frameBytes <= packBytes;
    }

    /** Returns the tail pack, starting a new one if the frame does not fit. */
    private OpenPack tailFor(int frameBytes) throws IOException {
        OpenPack current = tail;
        if (current != null && hasRoom(current, frameBytes)) {
            return current;
        }
        int sequence = lastSequence + 1;
        String name = home.packName(sequence);
        PackBackend.Appender file = null;
        try {
            file = home.appendTo(sequence, 0);
            byte[] header = PackFormat.header(incarnation, sequence, stamp);
            file.write(header, 0, header.length);
        } catch (IOException e) {
            // No frame is in it: removing it leaves the store as it was.
            closeQuietly(file);
            try {
                home.drop(sequence);
            } catch (IOException left) {
                e.addSuppressed(left); // opening again removes it
            }
            throw PackBackend.isFull(e)
                    ? refused("begin pack " + name, e)
                    : notNow("begin pack " + name, e);
        }
        if (current != null) {
            rolled.add(current);
        }
        lastSequence = sequence;
        packCount++;
        OpenPack begun = new OpenPack(sequence, name, file, List.of(), PackFormat.HEADER_BYTES, 0);
        tail = begun;
        return begun;
    }

    private void write(OpenPack pack, ChunkId id, byte[] frame, int offset, int length)
            throws IOException {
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
            throw refused("append chunk " + id + " (" + length + " bytes) to " + pack.name, e);
        }
    }

    /** For a failure that changed nothing, such as too many open files. */
    private static StoreException notNow(String what, IOException e) {
        return new StoreException.Full(
                "Could not "
                        + what
                        + ": "
                        + e.getMessage()
                        + ". Nothing acknowledged is lost; send again",
                e);
    }

    /** A full disk leaves the store usable; any other error fails it. */
    private StoreException refused(String what, IOException e) {
        if (PackBackend.isFull(e)) {
            return new StoreException.Full(
                    "Refused to "
                            + what
                            + ": no space left in "
                            + folder
                            + ". Nothing acknowledged is lost; free space and send again",
                    e);
        }
        return fail(what, e);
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
            if (index.durable() >= target) {
                return durableEnd;
            }
            if (!syncing) {
                return lead();
            }
            synced.awaitUninterruptibly();
        }
    }

    /** Syncs for all waiting threads. Requires the lock, and releases it during the fsyncs. */
    private LogPosition lead() throws IOException {
        syncing = true;
        int target = index.size();
        int names = lastSequence;
        boolean newNames = names > durableNames;
        List<OpenPack> sealing = List.copyOf(rolled);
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
                home.syncNames();
            }
            for (OpenPack pack : sealing) {
                if (tryIndex(pack)) {
                    indexed.add(pack);
                }
            }
        } catch (IOException e) {
            problem = e;
        } finally {
            lock.lock();
            syncing = false;
            synced.signalAll();
        }
        if (problem instanceof PackBackend.NotOpened) {
            throw notNow("fsync packs in " + home.name(), problem);
        }
        if (problem != null) {
            throw fail("fsync packs in " + home.name(), problem);
        }
        // An append may have failed meanwhile, and cut off what was just synced.
        requireWritable();
        durableNames = names;
        for (OpenPack pack : sealing) {
            pack.durableEnd = pack.end;
        }
        for (OpenPack pack : indexed) {
            rolled.remove(pack);
            closeQuietly(pack.file);
        }
        if (current != null) {
            current.durableEnd = currentEnd;
        }
        index.publish(target);
        durableEnd = target == 0 ? LogPosition.START : index.get(target - 1).after();
        if (!indexed.isEmpty()) {
            index.keepUp();
        }
        return durableEnd;
    }

    /** A failure loses nothing: the write is retried, or the index is rebuilt at startup. */
    private boolean tryIndex(OpenPack pack) {
        try {
            writeIndex(pack);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private void writeIndex(OpenPack pack) throws IOException {
        byte[] bytes = PackIndexFile.write(incarnation, pack.sequence, pack.end, pack.entries);
        home.seal(pack.sequence, bytes);
        long digest = PackIndexFile.digest(bytes);
        index.sealed(
                IndexRunFile.Listing.of(pack.sequence, pack.entries, pack.end, pack.end, digest));
    }

    /** Ends the tail pack; every pack then has its index, or this throws. */
    void seal() throws IOException {
        lock.lock();
        try {
            requireWritable();
            while (syncing) {
                synced.awaitUninterruptibly();
            }
            if (tail != null && !tail.entries.isEmpty()) {
                rolled.add(tail);
                tail = null;
            }
            if (!rolled.isEmpty()) {
                lead();
            }
            if (!rolled.isEmpty()) {
                throw new StoreException.Full(
                        "Refused to sweep "
                                + folder
                                + ": the index of "
                                + rolled.getFirst().name
                                + " could not be written. Free some space and sweep again",
                        new IOException("no index for pack " + rolled.getFirst().sequence));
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
            for (OpenPack pack : rolled) {
                requireInPlace(pack);
            }
            if (tail != null) {
                requireInPlace(tail);
            }
        } catch (IOException e) {
            var _ = fail("find the open packs in " + home.name(), e);
        } finally {
            lock.unlock();
        }
    }

    private void requireInPlace(OpenPack pack) throws IOException {
        pack.file.requireInPlace();
        if (home.bytes(pack.sequence) < pack.end) {
            throw new IOException(pack.name + " was cut while it was written to");
        }
    }

    /** Why the writer takes no more frames; empty while it does. */
    Optional<String> failure() {
        lock.lock();
        try {
            noteIndexFailure();
            return Optional.ofNullable(failure).map(e -> String.valueOf(e.getMessage()));
        } finally {
            lock.unlock();
        }
    }

    /** Stops all writing and truncates the unsynced bytes, which can no longer be trusted. Requires the lock. */
    private StoreException.Failed fail(String what, IOException e) {
        if (failure == null) {
            failure = e;
            for (OpenPack pack : rolled) {
                cutBack(pack);
            }
            if (tail != null) {
                cutBack(tail);
            }
        }
        return new StoreException.Failed(
                "Could not "
                        + what
                        + ": "
                        + e.getMessage()
                        + ". What was not acknowledged is lost; the store "
                        + folder
                        + " takes no more frames until it is opened again",
                e);
    }

    /** Stops writing if the index has failed. Requires the lock. */
    private void noteIndexFailure() {
        if (failure == null) {
            failure = index.failure().orElse(null);
        }
    }

    private static void cutBack(OpenPack pack) {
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
            noteIndexFailure();
            if (failure != null) {
                throw new StoreException.Failed(
                        "Refused to write to store "
                                + folder
                                + ": writing failed before ("
                                + failure.getMessage()
                                + "). Check the disk and open the store again",
                        failure);
            }
        } finally {
            lock.unlock();
        }
    }

    LogPosition durableEnd() {
        return durableEnd;
    }

    Usage usage(long free, long disk) {
        lock.lock();
        try {
            return new Usage(
                    index.durable() - index.gone(),
                    index.durableBytes(),
                    packCount,
                    free,
                    disk,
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
                noteIndexFailure();
                if (failure == null) {
                    sync();
                }
            } finally {
                letGo();
            }
        } finally {
            lock.unlock();
        }
    }

    /** Closes without a sync. */
    void abandon() throws IOException {
        lock.lock();
        try {
            letGo();
        } finally {
            lock.unlock();
        }
    }

    private void letGo() throws IOException {
        while (syncing) {
            synced.awaitUninterruptibly();
        }
        closed = true;
        rolled.forEach(pack -> closeQuietly(pack.file));
        if (tail != null) {
            closeQuietly(tail.file);
        }
        index.close();
        home.close();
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
