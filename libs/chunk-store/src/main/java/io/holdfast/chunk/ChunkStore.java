package io.holdfast.chunk;

import java.io.IOException;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * An append-only, totally ordered store of frames at one site, implemented by {@code FolderChunkStore}. Thread-safe: many sessions
 * append, read and tail concurrently.
 *
 * <p>Appending is two steps: {@link #append} gives a frame its place, {@link #sync} makes all that
 * was appended before durable (file and folder fsynced). Only what is durable is visible to {@link
 * #tail}, to {@link #missing} and to an acknowledgement. A store never rewrites a frame in place.
 */
public interface ChunkStore extends AutoCloseable {
    /** The random id created with the store's folder. A wiped store gets a new one. */
    UUID incarnation();

    /**
     * Which of {@code ids} this store does not hold durably; bit i stands for {@code ids.get(i)}. The
     * ids that it holds are pinned for {@code session} until {@link #release}.
     */
    BitSet missing(UUID session, List<ChunkId> ids) throws IOException;

    /**
     * Appends a frame, unless the store already holds it. Its header and structure are checked; its id is computed from its
     * bytes. Not durable yet, though a store may sync by itself. A frame that another session is appending counts as held:
     * the result is false, and the caller's {@link #sync} covers it. A held frame that was found damaged counts as not held,
     * so that appending it again repairs the store.
     *
     * @param frame a whole frame, as a {@code Frame} describes it; the array is not kept
     * @return true when the frame was new
     * @throws StoreException.Corrupt when it is not a frame
     * @throws StoreException.Full on ENOSPC: the frame is not in the store
     * @throws IllegalArgumentException for a PIECE, which enters by {@link #commitPiece} alone
     */
    boolean append(UUID session, byte[] frame, int offset, int length) throws IOException;

    /** Makes durable all that was appended before the call, group-committed with other callers. */
    LogPosition sync() throws IOException;

    /**
     * Syncs, then appends and syncs a PIECE frame, after proving that its whole manifest is durable here (each
     * NODE's children, recursively, by the clear headers; no key needed).
     *
     * @return what is missing, at most 10,000 ids; empty when the piece is now durable (or was before)
     * @throws StoreException.Corrupt when it is no PIECE frame, or a manifest node is damaged here
     *     (that node then counts as missing: ask again, and send it)
     */
    List<ChunkId> commitPiece(UUID session, byte[] pieceFrame) throws IOException;

    /**
     * Returns the frame access behind a client session's view. Calls from nodes use the store directly.
     *
     * @param session the owner of the pins
     */
    ClientVisibleFrames.Frames frames(UUID session);

    /**
     * Like {@link #frames}, with read repair from another store where one is known. Not for rehearsals, since a real disaster
     * leaves no other store.
     *
     * @param budget pays for fetched frames that the store did not have
     */
    default ClientVisibleFrames.Frames framesWithRepair(UUID session, FrameRepairer.Budget budget) {
        return frames(session);
    }

    /** Registers a session, which may then read for a long time without pinning. {@link #release} ends it. */
    default void begin(UUID session) {}

    /** Ends a session and releases its pins. */
    void release(UUID session);

    /**
     * Reads a frame and verifies it against its id.
     *
     * @throws StoreException.Missing when it is not here
     * @throws StoreException.Corrupt when its bytes have another id
     */
    byte[] read(ChunkId id) throws IOException;

    /**
     * Announces that these frames will be read in this order, so that a store in a bucket can fetch the first ones together.
     * Does not wait for them. See {@link ReadPlanner}.
     *
     * @return how many of the leading frames need no further announcement
     */
    default int planReads(Collection<ChunkId> ids) {
        return ids.size();
    }

    /** True when the store holds this id durably; pins nothing. */
    boolean holds(ChunkId id) throws IOException;

    default boolean holdsPiece(ChunkId id) throws IOException {
        return pieces().stream().anyMatch(piece -> piece.id().equals(id)) && holds(id);
    }

    /** Returns the position up to which the log is durable. */
    LogPosition durableEnd();

    /**
     * Walks the durable frames after {@code from} in append order, at most {@code maxFrames} of them;
     * each is given with the position just after it. Frames whose bytes are damaged are given too,
     * as {@link TailEntry#damage()}.
     */
    List<TailEntry> tail(LogPosition from, int maxFrames) throws IOException;

    /** One entry of {@link #tail}: headers only; read the bytes with {@link #read}. */
    record TailEntry(ChunkId id, FrameKind kind, int frameBytes, LogPosition after, Optional<String> damage) {}

    /**
     * Returns the frame and byte counts that {@link #tail} yields between two positions. Progress displays poll this, even with
     * millions of frames left.
     */
    default LogRange measureRange(LogPosition from, LogPosition to) throws IOException {
        long frames = 0;
        long bytes = 0;
        for (TailEntry frame : tail(from, Integer.MAX_VALUE)) {
            if (frame.after().compareTo(to) <= 0) {
                frames++;
                bytes += frame.frameBytes();
            }
        }
        return new LogRange(frames, bytes);
    }

    record LogRange(long frames, long bytes) {}

    /** Ids, kinds and sizes of all durable frames; for diffing two stores. Order is that of the log. */
    default List<TailEntry> inventory() throws IOException {
        return tail(LogPosition.START, Integer.MAX_VALUE);
    }

    /** The PIECE frames among {@link #inventory}: enough to rebuild a catalog from the store alone. */
    default List<TailEntry> pieces() throws IOException {
        return inventory().stream().filter(t -> t.kind() == FrameKind.PIECE).toList();
    }

    /** Returns the last {@code limit} of {@link #pieces()}. */
    default List<TailEntry> newestPieces(int limit) throws IOException {
        List<TailEntry> all = pieces();
        return all.subList(Math.max(0, all.size() - limit), all.size());
    }

    /** Returns up to {@code limit} PIECE frames after {@code from}. */
    default List<TailEntry> pieces(LogPosition from, int limit) throws IOException {
        return pieces().stream()
                .filter(t -> t.after().compareTo(from) > 0)
                .limit(limit)
                .toList();
    }

    /** Returns a live view of this store's pool membership. */
    default PoolMembership poolMembership() {
        return PoolMembership.NONE;
    }

    /** Returns why the store rejects frames (a failed write or a lost disk), or empty if it is healthy. */
    default Optional<String> failure() {
        return Optional.empty();
    }

    Usage usage();

    /**
     * The store's size and remaining capacity.
     *
     * @param freeBytes free space of the file system
     * @param diskBytes total size of the file system
     * @param freeFrames how many frames clients may add before the index exceeds its memory budget
     */
    record Usage(long frames, long frameBytes, long packs, long freeBytes, long diskBytes, long freeFrames) {
        private static final long MAX_RESERVED_BYTES = 2L << 30;

        /**
         * The free space that clients cannot use: 5% of the disk, at most 2 GiB. It keeps replication, store maintenance and the
         * node's other files working when a client fills the rest.
         */
        public long reservedBytes() {
            return Math.min(diskBytes / 20, MAX_RESERVED_BYTES);
        }

        public long freeForClients() {
            return Math.max(0, freeBytes - reservedBytes());
        }

        /** Returns the space available to replication and repair. Half of the reserve is left for the node itself. */
        public long freeForReplication() {
            return Math.max(0, freeBytes - reservedBytes() / 2);
        }
    }

    @Override
    void close() throws IOException;
}
