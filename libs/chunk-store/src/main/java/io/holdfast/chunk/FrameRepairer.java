package io.holdfast.chunk;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * Repairs a store's missing or damaged frames from the other site's store. Needs no key: a frame's id is the hash of its encrypted
 * bytes, so forgeries are detected.
 *
 * <p>A locally damaged frame is replaced even when clients are out of space, as long as the node's reserve remains
 * ({@link ChunkStore.Usage#freeForReplication}). Any other frame is charged to a client ({@link Budget}), since the other site may hold more
 * than this disk can.
 *
 * <p>Thread-safe. Cost: one request to the other store for up to {@value #BATCH} frames.
 */
public final class FrameRepairer {
    private static final int BATCH = 256;

    /** The manifest depth at which repair stops fetching level by level and fetches all missing nodes. */
    private static final int MAX_SEQUENTIAL_LEVELS = 64;

    /** The other site's store. It omits its own damaged frames instead of trying to repair them from this site. */
    public interface RemoteStore {
        /**
         * Passes the intact frames to {@code sink}.
         *
         * @throws IOException if the store is unreachable; the state of the remaining frames is unknown
         */
        void read(List<ChunkId> ids, Sink sink) throws IOException;

        /** Returns the next page of the remote log, or nothing at its end. Speeds up the repair of deep manifests. */
        default List<ChunkStore.TailEntry> tail(LogPosition from) throws IOException {
            return List.of();
        }
    }

    /** The space that one client may take of a store. */
    public interface Budget {
        /** Reserves space, or returns false if there is not enough. With 0 frames and 0 bytes, tests whether any is left. */
        boolean tryReserve(int frames, long bytes);

        /** Returns a budget limited only by the node's reserve, for when no client is known. */
        static Budget unlimited(ChunkStore store) {
            return (frames, bytes) -> {
                ChunkStore.Usage usage = store.usage();
                return usage.freeForClients() > bytes && usage.freeFrames() >= frames;
            };
        }
    }

    public interface Sink {
        /** @param frame a complete frame, which the sink may keep */
        void accept(byte[] frame) throws IOException;

        /** For a caller that has just verified the frame against this id. */
        default void accept(ChunkId id, byte[] frame) throws IOException {
            accept(frame);
        }
    }

    /** A sink that needs the ids, and hashes only the frames that come without one. */
    public interface SinkById extends Sink {
        @Override
        void accept(ChunkId id, byte[] frame) throws IOException;

        @Override
        default void accept(byte[] frame) throws IOException {
            accept(Frame.id(frame), frame);
        }
    }

    private final ChunkStore store;
    private final RemoteStore remote;
    private final Function<PieceHeader, Budget> budgets;

    /** Used only for lookups that do not pin. */
    private final ClientVisibleFrames.Frames frames;

    private final AtomicLong repairedCount = new AtomicLong();

    /**
     * The caller closes {@code store}.
     *
     * @param budgets returns the budget that pays for a piece's repair
     */
    public FrameRepairer(ChunkStore store, RemoteStore remote, Function<PieceHeader, Budget> budgets) {
        this.store = store;
        this.remote = remote;
        this.budgets = budgets;
        this.frames = store.frames(UUID.randomUUID());
    }

    public long repairedCount() {
        return repairedCount.get();
    }

    /**
     * Repairs frames durably. A PIECE is repaired with all frames below it, except that a pool member, which has only a share,
     * replaces just a damaged PIECE frame.
     *
     * @return the frames that the remote store cannot supply either
     * @throws StoreException.Full if a frame does not fit
     * @throws IOException if either store fails; completed repairs are kept
     */
    public List<ChunkId> repair(List<ChunkId> ids) throws IOException {
        return repair(ids, Budget.unlimited(store));
    }

    public List<ChunkId> repair(List<ChunkId> ids, Budget budget) throws IOException {
        UUID session = UUID.randomUUID();
        store.begin(session);
        try {
            return repair(session, ids, budget);
        } finally {
            store.release(session);
        }
    }

    private List<ChunkId> repair(UUID session, List<ChunkId> ids, Budget budget) throws IOException {
        List<ChunkId> unrepaired = new ArrayList<>();
        for (int from = 0; from < ids.size(); from += BATCH) {
            Set<ChunkId> batch = new HashSet<>(ids.subList(from, Math.min(from + BATCH, ids.size())));
            List<ChunkId> pieces = new ArrayList<>();
            reserveSpace(ids.get(from), budget, 0, 0);
            try {
                remote.read(List.copyOf(batch), frame -> {
                    ChunkId id = Frame.id(frame);
                    if (batch.contains(id) && isPiece(frame) && !isHeaderOnlyRepair(id)) {
                        pieces.add(id);
                    } else if (batch.remove(id)) {
                        storeRepaired(session, id, frame, budget);
                    }
                });
            } finally {
                store.sync();
            }
            for (ChunkId piece : pieces) {
                if (repairPiece(piece).isEmpty()) {
                    batch.remove(piece);
                }
            }
            unrepaired.addAll(batch);
        }
        return unrepaired;
    }

    private static boolean isPiece(byte[] frame) throws StoreException.Corrupt {
        return Frame.parse(frame, 0, frame.length).kind() == FrameKind.PIECE;
    }

    private boolean isHeaderOnlyRepair(ChunkId piece) {
        return store.poolMembership().isPooled() && isIndexed(piece);
    }

    private boolean isIndexed(ChunkId id) {
        return frames.findIncludingDamaged(id) >= 0;
    }

    private void reserveSpace(ChunkId id, Budget budget, int frames, int bytes) throws StoreException.Full {
        if (isIndexed(id)) {
            if (store.usage().freeForReplication() == 0) {
                throw new StoreException.Full("its disk has only the node's reserve left");
            }
        } else if (!budget.tryReserve(frames, bytes)) {
            throw new StoreException.Full("the rest of its disk and index is kept for other clients");
        }
    }

    private void storeRepaired(UUID session, ChunkId id, byte[] frame, Budget budget) throws IOException {
        reserveSpace(id, budget, 1, frame.length);
        if (isPiece(frame)) {
            store.frames(session).appendPiece(frame);
            repairedCount.incrementAndGet();
        } else if (store.append(session, frame, 0, frame.length)) {
            repairedCount.incrementAndGet();
        }
    }

    /**
     * Fetches a frame for a waiting reader. Also stores it if there is space, unless it is a PIECE, which needs its whole
     * manifest.
     *
     * @return empty if the remote store has no intact copy
     * @throws IOException if the remote store is unreachable
     */
    public Optional<byte[]> fetch(ChunkId id, Budget budget) throws IOException {
        byte[] frame = readRemote(id);
        if (frame.length == 0) {
            return Optional.empty();
        }
        if (!isPiece(frame)) {
            UUID session = UUID.randomUUID();
            store.begin(session);
            try {
                storeRepaired(session, id, frame, budget);
                store.sync();
            } catch (StoreException.Full | StoreException.Failed e) {
                // The reader still gets the frame; the scrub repairs it later.
            } finally {
                store.release(session);
            }
        }
        return Optional.of(frame);
    }

    private byte[] readRemote(ChunkId id) throws IOException {
        byte[][] found = {new byte[0]};
        remote.read(List.of(id), frame -> {
            if (Frame.id(frame).equals(id)) {
                found[0] = frame;
            }
        });
        return found[0];
    }

    /**
     * Repairs a PIECE frame and all frames below it.
     *
     * @return up to 10,000 frames that neither store has intact; empty on success
     * @throws StoreException.Full if space runs out; the message names backup and client, and is meant to follow a store's name
     * @throws IOException if either store fails; completed repairs are kept
     */
    public List<ChunkId> repairPiece(ChunkId piece) throws IOException {
        UUID session = UUID.randomUUID();
        store.begin(session);
        try {
            byte[] header = readPieceFrame(piece);
            if (header.length == 0) {
                return List.of(piece);
            }
            PieceHeader parsed = PieceHeader.parse(header);
            try {
                return repairPiece(session, piece, header, budgets.apply(parsed));
            } catch (StoreException.Full e) {
                throw new StoreException.Full("has no space to repair backup %s of client %s: %s"
                        .formatted(parsed.record().piece(), parsed.record().clientName(), e.getMessage()));
            }
        } finally {
            store.release(session);
        }
    }

    private List<ChunkId> repairPiece(UUID session, ChunkId piece, byte[] header, Budget budget) throws IOException {
        boolean had = store.holds(piece);
        if (!had) {
            reserveSpace(piece, budget, 0, 0);
        }
        List<ChunkId> missing = tryCommit(session, header);
        StoredFrameWalker walk = new StoredFrameWalker(store.frames(session));
        while (!missing.isEmpty()) {
            List<ChunkId> unrepaired = repair(session, missing, budget);
            if (unrepaired.size() == missing.size()) {
                return unrepaired;
            }
            missing.forEach(walk::add);
            repairDescendants(session, walk, budget);
            missing = tryCommit(session, header);
        }
        if (!had) {
            repairedCount.incrementAndGet();
        }
        return List.of();
    }

    /**
     * Continues below the repaired frames. Verifying the piece again after each level would be quadratic in the manifest's
     * depth.
     */
    private void repairDescendants(UUID session, StoredFrameWalker walk, Budget budget) throws IOException {
        Set<ChunkId> lacking = new HashSet<>();
        int levels = 0;
        while (walk.hasNext()) {
            var _ = walk.next(lacking::add);
            if (!walk.hasNext() && ++levels == MAX_SEQUENTIAL_LEVELS) {
                fetchAllMissingNodes(session, budget);
            }
            if (lacking.size() >= BATCH || !walk.hasNext()) {
                var _ = repair(session, List.copyOf(lacking), budget);
                lacking.forEach(walk::add);
                lacking.clear();
            }
        }
    }

    /**
     * Scans the remote log and fetches every NODE missing here, because a compromised client's manifest may have a million
     * levels and would block all other repairs. Unneeded nodes are garbage-collected later.
     */
    private void fetchAllMissingNodes(UUID session, Budget budget) throws IOException {
        List<ChunkStore.TailEntry> page = remote.tail(LogPosition.START);
        while (!page.isEmpty()) {
            List<ChunkId> nodes = new ArrayList<>();
            for (ChunkStore.TailEntry frame : page) {
                if (frame.kind() == FrameKind.NODE && !store.holds(frame.id())) {
                    nodes.add(frame.id());
                }
            }
            var _ = repair(session, nodes, budget);
            page = remote.tail(page.getLast().after());
        }
    }

    /** Returns the missing frames. Retries after a damaged node, which then counts as missing. */
    private List<ChunkId> tryCommit(UUID session, byte[] header) throws IOException {
        String before = "";
        while (true) {
            try {
                return store.commitPiece(session, header);
            } catch (StoreException.Corrupt e) {
                String now = String.valueOf(e.getMessage());
                if (now.equals(before)) {
                    throw e;
                }
                before = now;
            }
        }
    }

    /** Returns an empty array if neither store has the frame. */
    private byte[] readPieceFrame(ChunkId piece) throws IOException {
        if (store.holds(piece)) {
            try {
                return store.read(piece);
            } catch (StoreException.Corrupt | StoreException.Missing e) {
                // Fall back to the remote store.
            }
        }
        return readRemote(piece);
    }
}
