package io.holdfast.replication.pool;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.Mender;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.gc.FrameSet;
import io.holdfast.chunk.gc.Waiting;
import io.holdfast.chunk.ClientView;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * One pass in which a member fetches what it lacks: first the pieces that others have, with all their nodes; then its own
 * chunks below its pieces. What it finds or fetches is pinned until it is closed. For one thread.
 */
final class Fetching implements AutoCloseable {
    private static final int BATCH = 256;

    /** Where frames come from. */
    interface Supply {
        /** The other members. */
        Mender.Other near();

        /** The other site. */
        Mender.Other far();

        /** Told before the other site is asked: this site lacks something. */
        void lacks();

        /** Waits as long as the rate asks for so many bytes. @throws IOException when the pass is to end */
        void pace(int bytes) throws IOException;
    }

    private final ChunkStore store;
    private final Supply supply;
    private final Predicate<PieceHeader> wanted;
    private final Predicate<ChunkId> owns;
    private final FrameSet seen;
    private final UUID session = UUID.randomUUID();
    private final ClientView.Frames frames;

    /** Frames that were fetched. */
    long fetched;

    /** Frames that nobody gave. */
    long lacking;

    /** Why not, where somebody did not answer. */
    String why = "";

    /** The first piece that lacks something. */
    Optional<UUID> hurt = Optional.empty();

    /** @param seen nodes below which this member has its share; it gets more of them */
    Fetching(
            ChunkStore store,
            Supply supply,
            Predicate<PieceHeader> wanted,
            Predicate<ChunkId> owns,
            FrameSet seen) {
        this.owns = owns;
        this.seen = seen;
        this.store = store;
        this.supply = supply;
        this.wanted = wanted;
        store.begin(session);
        this.frames = store.frames(session);
    }

    /** A PIECE frame of this store, where it can be read and is wanted. */
    Optional<PieceHeader> wanted(ChunkId piece) throws IOException {
        return header(store, piece).filter(wanted);
    }

    /** A PIECE frame of a store, where it can be read. */
    static Optional<PieceHeader> header(ChunkStore store, ChunkId piece) throws IOException {
        try {
            return Optional.of(PieceHeader.parse(store.read(piece)));
        } catch (StoreException.Corrupt | StoreException.Missing e) {
            return Optional.empty(); // swept; or known to be damaged from now on, and mended
        }
    }

    /**
     * Takes pieces that another member has, with the nodes that it has below them and this one's share.
     *
     * @param all whether it is also asked for the nodes of pieces that are here. Only that finds one that was lost here: its
     *     parent does not say that it is no chunk of another member
     */
    void pull(MemberClient from, List<ChunkId> listed, boolean all) throws IOException {
        List<ChunkId> absent = new ArrayList<>();
        List<ChunkId> roots = new ArrayList<>();
        for (ChunkId piece : listed) {
            if (!store.holds(piece)) {
                absent.add(piece);
            } else if (all && wanted(piece).isPresent()) {
                roots.add(piece);
            }
        }
        List<byte[]> headers = new ArrayList<>();
        for (ChunkId piece : absent) {
            Optional<PieceHeader> header = from.piece(piece).filter(wanted);
            if (header.isPresent() && header.get().id().equals(piece)) {
                headers.add(header.get().frame());
                roots.add(piece);
            }
        }
        if (roots.isEmpty()) {
            return;
        }
        from.nodes(
                roots,
                nodes -> {
                    supply.pace(0);
                    List<ChunkId> lacked =
                            store.missing(session, nodes).stream().mapToObj(nodes::get).toList();
                    for (int i = 0; i < lacked.size(); i += BATCH) {
                        fetch(lacked.subList(i, Math.min(lacked.size(), i + BATCH)));
                    }
                });
        for (byte[] header : headers) {
            // In this order: else its client could ask which of its chunks others had stored here
            // before.
            complete(PieceHeader.parse(header));
            frames.appendPiece(header);
        }
    }

    /** Fetches this member's frames below a piece. */
    void complete(PieceHeader piece) throws IOException {
        long before = lacking;
        Waiting waiting = new Waiting();
        Set<ChunkId> lacked = new LinkedHashSet<>();
        Consumer<ChunkId> meet =
                id -> {
                    int place = frames.place(id);
                    boolean node = place >= 0 && frames.kind(place) == FrameKind.NODE;
                    if (!node && !owns.test(id)) {
                        return; // not pinned: else what was handed over would stay for ever
                    }
                    int number = frames.number(id);
                    if (number < 0) {
                        lacked.add(id);
                    } else if (frames.kind(number) == FrameKind.NODE && seen.add(number)) {
                        waiting.add(number);
                    }
                };
        meet.accept(piece.root());
        while (!waiting.isEmpty() || !lacked.isEmpty()) {
            supply.pace(0);
            if (waiting.isEmpty() || lacked.size() >= BATCH) {
                List<ChunkId> batch = lacked.stream().limit(BATCH).toList();
                batch.forEach(lacked::remove);
                fetch(batch).forEach(meet);
            } else {
                children(frames.id(waiting.next())).forEach(meet);
            }
        }
        if (lacking > before && hurt.isEmpty()) {
            hurt = Optional.of(piece.record().piece());
        }
    }

    private List<ChunkId> children(ChunkId node) throws IOException {
        try {
            return frames.children(node);
        } catch (StoreException.Corrupt | StoreException.Missing e) {
            return fetch(List.of(node)).isEmpty() ? List.of() : frames.children(node);
        }
    }

    /** Makes frames durable here. @return those that somebody gave */
    private List<ChunkId> fetch(List<ChunkId> ids) throws IOException {
        Set<ChunkId> left = new LinkedHashSet<>(ids);
        List<ChunkId> came = new ArrayList<>();
        fetch(supply.near(), left, came);
        if (!left.isEmpty()) {
            supply.lacks();
            fetch(supply.far(), left, came);
        }
        store.sync();
        fetched += came.size();
        lacking += left.size();
        return came;
    }

    private void fetch(Mender.Other from, Set<ChunkId> left, List<ChunkId> came)
            throws IOException {
        try {
            from.read(
                    List.copyOf(left),
                    frame -> {
                        ChunkId id = Frame.id(frame);
                        if (left.contains(id)) {
                            requireRoom(frame.length);
                            var _ = store.append(session, frame, 0, frame.length);
                            left.remove(id);
                            came.add(id);
                            supply.pace(frame.length);
                        }
                    });
        } catch (StoreException.Full | StoreException.Failed | InterruptedIOException e) {
            throw e;
        } catch (IOException e) {
            why = String.valueOf(e.getMessage());
        }
    }

    private void requireRoom(int bytes) throws StoreException.Full {
        ChunkStore.Usage usage = store.usage();
        if (usage.freeBytes() - bytes < usage.reservedBytes() / 2) {
            throw new StoreException.Full("no space is left on its disk");
        }
    }

    @Override
    public void close() {
        store.release(session);
    }
}
