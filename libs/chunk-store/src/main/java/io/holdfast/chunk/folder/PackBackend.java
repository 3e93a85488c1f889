package io.holdfast.chunk.folder;

import io.holdfast.chunk.ChunkId;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;

/**
 * The storage backend for packs: numbered byte sequences that grow until they are sealed with an index. A backend knows nothing of frames. The
 * index of all frames, pins, group commit, recovery and the proof of a piece are layered on top, and are the same for every backend.
 *
 * <pre>
 * append to the tail   appendTo         the bytes are durable after Appender.sync,
 *                                       a new pack as such after syncNames
 * seal                 seal             durable on return
 * read a range         read, open       sees all that was appended, durable or not
 * list                 packs, indexes
 * drop                 keepOnly         a part of a pack; durable on return
 *                      drop             a whole pack; durable after syncNames
 * </pre>
 *
 * <p>Packs are numbered from 1. A backend is thread-safe, and an interrupt of one caller must not disturb another. The store tells a backend's
 * failures apart by {@link #isFull}, {@link #isLost} and {@link NotOpened}. Every implementation passes {@code PackBackendContractTest}.
 */
interface PackBackend extends Closeable {
    /** Opens a pack to write at its end, which is set to {@code length}; creates the pack if absent. */
    Appender appendTo(int pack, long length) throws IOException;

    /**
     * Makes the creation and deletion of packs durable.
     *
     * @throws NotOpened if the sync could not be attempted
     */
    void syncNames() throws IOException;

    /**
     * Gives a synced pack its index; nobody appends to the pack after that. A sweep seals a pack again,
     * with a shorter index. A failure leaves the old index or the new one, never a part.
     */
    void seal(int pack, byte[] index) throws IOException;

    /** The index that a pack was last sealed with. */
    byte[] index(int pack) throws IOException;

    /** The last bytes of a pack's index, or all of a shorter one. Called for every pack at startup. */
    default byte[] indexEnd(int pack, int bytes) throws IOException {
        byte[] index = index(pack);
        return Arrays.copyOfRange(index, Math.max(0, index.length - bytes), index.length);
    }

    /**
     * Fills {@code target} with a pack's bytes from {@code offset} on. The backend may keep the pack open for
     * the next read.
     *
     * @throws IOException satisfying {@link #isLost} if the pack is absent or ends too early
     */
    void read(int pack, long offset, byte[] target) throws IOException;

    /** Reads a frame and the record header before it. */
    default void read(ChunkIndex.Located at, byte[] record, byte[] frame) throws IOException {
        read(at.pack(), at.offset() - record.length, record);
        read(at.pack(), at.offset(), frame);
    }

    /** As {@link io.holdfast.chunk.ChunkStore#planReads}, for the frames that {@code index} has. */
    default int planReads(Collection<ChunkId> ids, ChunkIndex index) {
        return ids.size();
    }

    /** Whether reading the frame may need a bucket request. */
    default boolean isRemote(ChunkIndex.Located at) {
        return false;
    }

    /** Drops the handles and caches of {@link #read}, so that later reads see the current packs. */
    void refresh() throws IOException;

    /** Opens a pack for scanning by one thread. Nothing stays open after the reader is closed. */
    Reader open(int pack) throws IOException;

    /** The numbers of all packs, sealed or not. */
    SortedSet<Integer> packs() throws IOException;

    /** The numbers of all indexes. An index without its pack shows that the pack was lost. */
    SortedSet<Integer> indexes() throws IOException;

    /** The length of a pack, holes included. */
    long length(int pack) throws IOException;

    /** When a pack was last appended to, in microseconds since 1970. The lock of a piece counts from then. */
    long writtenMicros(int pack) throws IOException;

    /** Removes a pack that was never sealed; does nothing when the pack is absent. */
    void drop(int pack) throws IOException;

    /**
     * Drops all of a sealed pack but these ranges, which keep their offsets; the rest reads as zeros.
     * The pack keeps its length and its time. A failure leaves the old pack or the new one.
     */
    void keepOnly(int pack, List<ByteRange> ranges) throws IOException;

    /** Returns the backend's location, for messages. */
    String name();

    /** Returns a pack's location, for messages. */
    String packName(int pack);

    /** Returns the location of a pack's index, for messages. */
    String indexName(int pack);

    /** Closes the handles of {@link #read}. Callers close their own appenders and readers. */
    @Override
    void close() throws IOException;

    /** Appends to a pack. One thread may sync while another writes or truncates. */
    interface Appender extends Closeable {
        /** Appends all the bytes, or throws; then the end of the pack is unknown. */
        void write(byte[] bytes, int offset, int length) throws IOException;

        /** Makes all that was written durable, the length included. */
        void sync() throws IOException;

        /** Throws if the pack was deleted or replaced since it was opened. */
        void requireInPlace() throws IOException;

        /** The next write goes to the new end. */
        void truncate(long length) throws IOException;
    }

    /** Reads one pack. Not thread-safe. */
    interface Reader extends Closeable {
        long length() throws IOException;

        /**
         * Reads {@code length} bytes from {@code offset} on into the beginning of {@code target}.
         *
         * @throws EOFException when the pack ends too early
         */
        void read(long offset, byte[] target, int length) throws IOException;
    }

    /** The range {@code [from, to)} of a pack. */
    record ByteRange(long from, long to) {}

    /** The operation could not start and changed nothing, so it may be retried. */
    final class NotOpened extends IOException {
        private static final long serialVersionUID = 1;

        NotOpened(IOException cause) {
            super(cause.getMessage(), cause);
        }
    }

    /** True when there is no space: out of space, quota, or the process's file size limit. */
    static boolean isFull(IOException e) {
        String message = String.valueOf(e.getMessage());
        return message.contains("No space left on device")
                || message.contains("Disk quota exceeded")
                || message.contains("File too large");
    }

    /** Whether the error means that the requested bytes are lost, while other data may still be readable. */
    static boolean isLost(IOException e) {
        return e instanceof EOFException
                || e instanceof NoSuchFileException
                || String.valueOf(e.getMessage()).contains("Input/output error");
    }
}
