package io.holdfast.replication.pool;

import com.google.common.collect.Lists;
import io.holdfast.agent.storage.Share;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.ClientView;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.Mender;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.gc.FrameSet;
import io.holdfast.chunk.gc.Waiting;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * One pass in which a member fetches what it lacks: first the pieces that others have, with all their nodes; then its own
 * chunks below its pieces. What it finds or fetches is pinned until it is closed. For one thread.
 *
 * <p>A client may send to any member, so what is fetched for it takes its room here as if it had sent it. When it has none, its
 * pieces are put off, and those of the others go on.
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

        /** What a client has taken of this store. */
        Share share(UUID client);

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
    private final Set<ChunkId> putOff = new HashSet<>();

    /** The names of the clients that have no room here. */
    private final Map<UUID, String> cramped = new LinkedHashMap<>();

    /** Of the client that it works for now. */
    private Share share = new Share(0);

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
     * @return the pieces of clients that it has no room for
     */
    List<ChunkId> pull(MemberClient from, List<ChunkId> listed, boolean all) throws IOException {
        List<PieceHeader> pieces = new ArrayList<>();
        for (ChunkId piece : all ? listed : List.<ChunkId>of()) {
            if (store.holds(piece)) {
                wanted(piece).ifPresent(pieces::add);
            }
        }
        if (!pieces.isEmpty() && hasNodes(from, ids(pieces))) {
            pieces.clear();
        }
        for (ChunkId piece : listed) {
            if (!store.holds(piece)) {
                from.piece(piece)
                        .filter(wanted)
                        .filter(header -> header.id().equals(piece))
                        .ifPresent(pieces::add);
            }
        }
        Map<UUID, List<PieceHeader>> byClient = new LinkedHashMap<>();
        for (PieceHeader piece : pieces) {
            byClient.computeIfAbsent(piece.record().client(), _ -> new ArrayList<>()).add(piece);
        }
        List<ChunkId> left = new ArrayList<>();
        for (List<PieceHeader> own : byClient.values()) {
            if (!inRoom(own.getFirst(), () -> take(from, own))) {
                left.addAll(ids(own));
            }
        }
        putOff.addAll(left);
        return left;
    }

    private static List<ChunkId> ids(List<PieceHeader> pieces) {
        return pieces.stream().map(PieceHeader::id).toList();
    }

    private boolean hasNodes(MemberClient from, List<ChunkId> pieces) throws IOException {
        BitSet lacked = new BitSet();
        from.nodes(
                pieces,
                nodes -> {
                    supply.pace(0);
                    lacked.or(store.missing(session, nodes));
                });
        return lacked.isEmpty();
    }

    /** Of one client. */
    private void take(MemberClient from, List<PieceHeader> pieces) throws IOException {
        requireRoom();
        from.nodes(
                ids(pieces),
                nodes -> {
                    supply.pace(0);
                    List<ChunkId> lacked =
                            store.missing(session, nodes).stream().mapToObj(nodes::get).toList();
                    for (List<ChunkId> batch : Lists.partition(lacked, BATCH)) {
                        fetch(batch);
                    }
                });
        for (PieceHeader piece : pieces) {
            if (!store.holds(piece.id())) {
                // In this order: else its client could ask which of its chunks others had stored
                // here before.
                fetchBelow(piece);
                requireRoom();
                store.pooling().keeps(piece.id(), "", false);
                frames.appendPiece(piece.frame());
                share.sent(1, piece.frame().length);
            }
        }
    }

    /**
     * Finds what this store has below pieces of another member, and stores nothing: it may be the only one that has it.
     *
     * @param kept gets the nodes that are here, and what is here of all that the other nodes name
     */
    void keep(MemberClient from, List<ChunkId> pieces, FrameSet kept) throws IOException {
        if (pieces.isEmpty()) {
            return;
        }
        Consumer<List<ChunkId>> keeps =
                ids -> ids.stream().mapToInt(frames::find).filter(n -> n >= 0).forEach(kept::add);
        from.nodes(
                pieces,
                nodes -> {
                    List<ChunkId> lacked =
                            nodes.stream().filter(id -> frames.find(id) < 0).toList();
                    keeps.accept(nodes);
                    for (List<ChunkId> batch : Lists.partition(lacked, BATCH)) {
                        Set<ChunkId> left = new HashSet<>(batch);
                        read(
                                supply.near(),
                                left,
                                frame ->
                                        keeps.accept(
                                                Frame.parse(frame, 0, frame.length).children()));
                        lacking += left.size();
                    }
                });
    }

    /** Fetches this member's frames below a piece. @return false when it has no room for that client */
    boolean complete(PieceHeader piece) throws IOException {
        return inRoom(piece, () -> fetchBelow(piece));
    }

    private interface Work {
        void run() throws IOException;
    }

    /** Works at the cost of a piece's client. @return false when that has no room, now or earlier in this pass */
    private boolean inRoom(PieceHeader piece, Work work) throws IOException {
        UUID client = piece.record().client();
        if (cramped.containsKey(client)) {
            return false;
        }
        share = supply.share(client);
        try {
            work.run();
            return true;
        } catch (StoreException.Full e) {
            cramped.put(client, piece.record().clientName());
            seen.clear(); // some of them were not walked to the end
            store.sync();
            return false;
        }
    }

    /** Whether a piece that another member has was left there for want of room. */
    boolean hasPutOff(ChunkId piece) {
        return putOff.contains(piece);
    }

    /** For whom there was no room, for people; empty when there was for all. */
    String cramped() {
        return cramped.values().stream()
                .findFirst()
                .map(name ->
                        "has no room for its share of the backups of client "
                                + name
                                + (cramped.size() > 1 ? " and others" : "")
                                + ": the rest of its disk and index is kept for other clients. Make room, or end such pieces: holdfast expire --help")
                .orElse("");
    }

    private void fetchBelow(PieceHeader piece) throws IOException {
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
        requireRoom();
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
        read(
                from,
                left,
                frame -> {
                    requireRoom();
                    var _ = store.append(session, frame, 0, frame.length);
                    share.sent(1, frame.length);
                    came.add(Frame.id(frame));
                });
    }

    /** Hands on those of some frames that a store gives, and takes them out of {@code left}. */
    private void read(Mender.Other from, Set<ChunkId> left, Mender.Sink sink) throws IOException {
        try {
            from.read(
                    List.copyOf(left),
                    frame -> {
                        ChunkId id = Frame.id(frame);
                        if (left.contains(id)) {
                            sink.accept(frame);
                            left.remove(id);
                            supply.pace(frame.length);
                        }
                    });
        } catch (StoreException.Full | StoreException.Failed | InterruptedIOException e) {
            throw e;
        } catch (IOException e) {
            why = String.valueOf(e.getMessage());
        }
    }

    /** Whatever the frame's size: else a client would see by a large one whether it had to be fetched. */
    private void requireRoom() throws StoreException.Full {
        if (!share.hasRoom(store.usage())) {
            throw new StoreException.Full("no room is left for this client");
        }
    }

    @Override
    public void close() {
        store.release(session);
    }
}
