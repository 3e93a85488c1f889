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
 * ({@link ChunkStore.Usage#roomBytes}). Any other frame is charged to a client ({@link Budget}), since the other site may hold more
 * than this disk can.
 *
 * <p>Thread-safe. Cost: one request to the other store for up to {@value #BATCH} frames.
 */
public final class FrameRepairer {
    private static final int BATCH = 256;

    /** How many levels of a manifest are asked for one after the other. */
    private static final int MOST_LEVELS = 64;

    /** The store of the other site. It never asks back: what is damaged there, too, is left out. */
    public interface RemoteStore {
        /**
         * Hands on the frames that it has whole.
         *
         * @throws IOException when it does not answer: nothing is known of the rest
         */
        void read(List<ChunkId> ids, Sink sink) throws IOException;

        /** Some frames of its log after a position; none at its end. Without them, deep pieces are repaired slowly. */
        default List<ChunkStore.TailEntry> tail(LogPosition from) throws IOException {
            return List.of();
        }
    }

    /** The space that one client may take of a store. */
    public interface Budget {
        /** Takes space for so many frames and their bytes; false when there is none. With 0 and 0, whether any is left. */
        boolean tryStore(int frames, long bytes);

        /** Where no client is known: all but the node's reserve. */
        static Budget unlimited(ChunkStore store) {
            return (frames, bytes) -> {
                ChunkStore.Usage usage = store.usage();
                return usage.clientBytes() > bytes && usage.freeFrames() >= frames;
            };
        }
    }

    /** Takes one frame. */
    public interface Sink {
        /** @param frame whole; not kept by the giver */
        void accept(byte[] frame) throws IOException;
    }

    private final ChunkStore store;
    private final RemoteStore other;
    private final Function<PieceHeader, Budget> budgets;

    /** Only to look frames up, which pins none. */
    private final ClientVisibleFrames.Frames frames;

    private final AtomicLong mended = new AtomicLong();

    /**
     * Repairs {@code store}, which stays the caller's.
     *
     * @param budgets at whose cost a piece is completed
     */
    public FrameRepairer(
            ChunkStore store, RemoteStore other, Function<PieceHeader, Budget> budgets) {
        this.store = store;
        this.other = other;
        this.budgets = budgets;
        this.frames = store.frames(UUID.randomUUID());
    }

    /** How many frames were put back. */
    public long mended() {
        return mended.get();
    }

    /**
     * Puts frames back, durably. A PIECE comes with all below it; but a pool's member, which has only a share, gets back a damaged one alone.
     *
     * @return those that the other store has not whole, either
     * @throws StoreException.Full when there is no space for one
     * @throws IOException when one of the stores fails; what was put back stays
     */
    public List<ChunkId> mend(List<ChunkId> ids) throws IOException {
        return mend(ids, Budget.unlimited(store));
    }

    /** The same, charged to a budget. */
    public List<ChunkId> mend(List<ChunkId> ids, Budget budget) throws IOException {
        UUID session = UUID.randomUUID();
        store.begin(session);
        try {
            return mend(session, ids, budget);
        } finally {
            store.release(session);
        }
    }

    private List<ChunkId> mend(UUID session, List<ChunkId> ids, Budget budget) throws IOException {
        List<ChunkId> left = new ArrayList<>();
        for (int from = 0; from < ids.size(); from += BATCH) {
            Set<ChunkId> batch =
                    new HashSet<>(ids.subList(from, Math.min(from + BATCH, ids.size())));
            List<ChunkId> pieces = new ArrayList<>();
            takeRoom(ids.get(from), budget, 0, 0);
            try {
                other.read(
                        List.copyOf(batch),
                        frame -> {
                            ChunkId id = Frame.id(frame);
                            if (batch.contains(id) && isPiece(frame) && !comesAlone(id)) {
                                pieces.add(id);
                            } else if (batch.remove(id)) {
                                putBack(session, id, frame, budget);
                            }
                        });
            } finally {
                store.sync();
            }
            for (ChunkId piece : pieces) {
                if (complete(piece).isEmpty()) {
                    batch.remove(piece);
                }
            }
            left.addAll(batch);
        }
        return left;
    }

    private static boolean isPiece(byte[] frame) throws StoreException.Corrupt {
        return Frame.parse(frame, 0, frame.length).kind() == FrameKind.PIECE;
    }

    private boolean comesAlone(ChunkId piece) {
        return store.pooling().isPooled() && wasHere(piece);
    }

    private boolean wasHere(ChunkId id) {
        return frames.place(id) >= 0;
    }

    private void takeRoom(ChunkId id, Budget budget, int frames, int bytes)
            throws StoreException.Full {
        if (wasHere(id)) {
            if (store.usage().roomBytes() == 0) {
                throw new StoreException.Full("its disk has only the node's reserve left");
            }
        } else if (!budget.tryStore(frames, bytes)) {
            throw new StoreException.Full(
                    "the rest of its disk and index is kept for other clients");
        }
    }

    private void putBack(UUID session, ChunkId id, byte[] frame, Budget budget) throws IOException {
        takeRoom(id, budget, 1, frame.length);
        if (isPiece(frame)) {
            store.frames(session).appendPiece(frame);
            mended.incrementAndGet();
        } else if (store.append(session, frame, 0, frame.length)) {
            mended.incrementAndGet();
        }
    }

    /**
     * One frame of the other store, for somebody who waits for it. It is put back here if that can be done at
     * once: not a PIECE, which needs all below it, and not without room for it.
     *
     * @return empty when the other store has it not whole, either
     * @throws IOException when that one does not answer
     */
    public Optional<byte[]> fetch(ChunkId id, Budget budget) throws IOException {
        byte[] frame = read(id);
        if (frame.length == 0) {
            return Optional.empty();
        }
        if (!isPiece(frame)) {
            UUID session = UUID.randomUUID();
            store.begin(session);
            try {
                putBack(session, id, frame, budget);
                store.sync();
            } catch (StoreException.Full | StoreException.Failed e) {
                // Who waits has it; the scrub puts it back later.
            } finally {
                store.release(session);
            }
        }
        return Optional.of(frame);
    }

    private byte[] read(ChunkId id) throws IOException {
        byte[][] found = {new byte[0]};
        other.read(
                List.of(id),
                frame -> {
                    if (Frame.id(frame).equals(id)) {
                        found[0] = frame;
                    }
                });
        return found[0];
    }

    /**
     * Makes a piece whole: its PIECE frame, and all below it.
     *
     * @return what neither store has whole; at most 10,000 ids, empty when the piece is whole
     * @throws StoreException.Full when there is no space for it; the message names piece and client, and goes on from a store's name
     * @throws IOException when one of the stores fails; what was put back stays
     */
    public List<ChunkId> complete(ChunkId piece) throws IOException {
        UUID session = UUID.randomUUID();
        store.begin(session);
        try {
            byte[] header = header(piece);
            if (header.length == 0) {
                return List.of(piece);
            }
            PieceHeader parsed = PieceHeader.parse(header);
            try {
                return complete(session, piece, header, budgets.apply(parsed));
            } catch (StoreException.Full e) {
                throw new StoreException.Full(
                        "has no space to repair backup %s of client %s: %s"
                                .formatted(
                                        parsed.record().piece(),
                                        parsed.record().clientName(),
                                        e.getMessage()));
            }
        } finally {
            store.release(session);
        }
    }

    private List<ChunkId> complete(UUID session, ChunkId piece, byte[] header, Budget budget)
            throws IOException {
        boolean had = store.holds(piece);
        if (!had) {
            takeRoom(piece, budget, 0, 0);
        }
        List<ChunkId> missing = lacking(session, header);
        StoredFrameWalker walk = new StoredFrameWalker(store.frames(session));
        while (!missing.isEmpty()) {
            List<ChunkId> left = mend(session, missing, budget);
            if (left.size() == missing.size()) {
                return left;
            }
            missing.forEach(walk::add);
            mendBelow(session, walk, budget);
            missing = lacking(session, header);
        }
        if (!had) {
            mended.incrementAndGet();
        }
        return List.of();
    }

    /** Goes on below what was put back. A proof for each level would cost the square of a manifest's depth. */
    private void mendBelow(UUID session, StoredFrameWalker walk, Budget budget) throws IOException {
        Set<ChunkId> lacking = new HashSet<>();
        int levels = 0;
        while (walk.hasNext()) {
            var _ = walk.next(lacking::add);
            if (!walk.hasNext() && ++levels == MOST_LEVELS) {
                mendAllNodes(session, budget);
            }
            if (lacking.size() >= BATCH || !walk.hasNext()) {
                var _ = mend(session, List.copyOf(lacking), budget);
                lacking.forEach(walk::add);
                lacking.clear();
            }
        }
    }

    /**
     * Fetches each NODE that only the other store has, at the cost of its inventory: a compromised client's manifest may have a
     * million levels, and everybody's pieces wait behind it. What no piece needs is collected again.
     */
    private void mendAllNodes(UUID session, Budget budget) throws IOException {
        List<ChunkStore.TailEntry> page = other.tail(LogPosition.START);
        while (!page.isEmpty()) {
            List<ChunkId> nodes = new ArrayList<>();
            for (ChunkStore.TailEntry frame : page) {
                if (frame.kind() == FrameKind.NODE && !store.holds(frame.id())) {
                    nodes.add(frame.id());
                }
            }
            var _ = mend(session, nodes, budget);
            page = other.tail(page.getLast().after());
        }
    }

    /** A node that turns out to be damaged counts as missing when asked again. */
    private List<ChunkId> lacking(UUID session, byte[] header) throws IOException {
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

    /** The PIECE frame, from here or there; empty when neither has it. */
    private byte[] header(ChunkId piece) throws IOException {
        if (store.holds(piece)) {
            try {
                return store.read(piece);
            } catch (StoreException.Corrupt | StoreException.Missing e) {
                // The other one's, then.
            }
        }
        return read(piece);
    }
}
