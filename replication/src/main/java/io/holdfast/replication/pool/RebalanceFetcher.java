package io.holdfast.replication.pool;

import com.google.common.collect.Lists;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.ClientVisibleFrames;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.FrameSet;
import io.holdfast.chunk.MarkQueue;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.StoreException;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One pass in which a member fetches what it lacks: first the pieces that others have, with all their nodes; then its own chunks
 * below its pieces. What it finds or fetches is pinned until it is closed. Not thread-safe.
 *
 * <p>A client may upload to any member, so fetched data is charged to its budget here. If that is exhausted, its pieces are
 * deferred and those of other clients continue.
 */
final class RebalanceFetcher implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PoolRebalancer.class);
    private static final int BATCH = 256;

    /** Where frames come from. */
    interface FrameSupplier {
        FrameRepairer.RemoteStore near();

        FrameRepairer.RemoteStore far();

        /** Called before the other site is queried, when this site lacks frames of the piece. */
        void lacks(PieceHeader piece);

        /** Returns the id of the budget to which a fetch of the piece is charged. */
        UUID payer(PieceHeader piece);

        /** Returns the payer's space budget in this store. */
        FrameRepairer.Budget budget(UUID payer);

        /**
         * Blocks until the rate limit allows this many bytes.
         *
         * @throws IOException if the pass must stop
         */
        void pace(int bytes) throws IOException;
    }

    private final ChunkStore store;
    private final FrameSupplier supply;
    private final Predicate<PieceHeader> wanted;
    private final Predicate<ChunkId> owns;
    private final FrameSet seen;
    private final UUID session = UUID.randomUUID();
    private final ClientVisibleFrames.Frames frames;
    private final FailedFetches failed;

    /** The payers whose budget in this store is exhausted. */
    private final Set<UUID> cramped = new HashSet<>();

    /** The budget of the client whose pieces are being fetched. */
    private FrameRepairer.Budget budget = (_, _) -> false;

    long fetched;

    /** The number of frames that no source supplied. */
    private long lacking;

    /** The number of missing frames known to be manifest nodes. Their descendants cannot be distinguished from garbage. */
    long lackingNodes;

    /** Whether a member that was asked for frames has not answered. */
    boolean unheard;

    /** @param completeNodes the nodes below which this member has its share; the fetcher adds to the set */
    RebalanceFetcher(
            ChunkStore store,
            FrameSupplier supply,
            Predicate<PieceHeader> wanted,
            Predicate<ChunkId> owns,
            FrameSet seen,
            FailedFetches failed) {
        this.failed = failed;
        this.owns = owns;
        this.seen = seen;
        this.store = store;
        this.supply = supply;
        this.wanted = wanted;
        store.begin(session);
        this.frames = store.frames(session);
    }

    /** Reads a PIECE frame of this store; empty if it is unreadable or not wanted. */
    Optional<PieceHeader> wanted(ChunkId piece) throws IOException {
        return header(store, piece).filter(wanted);
    }

    /** Reads a PIECE frame; empty if it is missing or corrupt. */
    static Optional<PieceHeader> header(ChunkStore store, ChunkId piece) throws IOException {
        try {
            return Optional.of(PieceHeader.parse(store.read(piece)));
        } catch (StoreException.Corrupt | StoreException.Missing e) {
            return Optional.empty(); // swept, or now known to be damaged and due for repair
        }
    }

    /**
     * Fetches another member's pieces, with their manifest nodes and this member's share of their chunks.
     *
     * @param all whether to check the nodes of pieces that are already here. Only this finds a node that was lost here, because
     *     its parent does not distinguish it from another member's chunk
     * @return the pieces deferred because their clients have no space
     */
    List<ChunkId> pull(PoolMemberClient from, List<ChunkId> listed, boolean all)
            throws IOException {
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
            byClient.computeIfAbsent(supply.payer(piece), _ -> new ArrayList<>()).add(piece);
        }
        List<ChunkId> left = new ArrayList<>();
        for (List<PieceHeader> own : byClient.values()) {
            if (!inRoom(own.getFirst(), () -> take(from, own))) {
                left.addAll(ids(own));
                own.forEach(failed::putOff);
            }
        }

        return left;
    }

    private static List<ChunkId> ids(List<PieceHeader> pieces) {
        return pieces.stream().map(PieceHeader::id).toList();
    }

    private boolean hasNodes(PoolMemberClient from, List<ChunkId> pieces) throws IOException {
        BitSet lacked = new BitSet();
        from.nodes(
                pieces,
                nodes -> {
                    supply.pace(0);
                    lacked.or(store.missing(session, nodes));
                });
        return lacked.isEmpty();
    }

    /** All pieces must belong to one client. */
    private void take(PoolMemberClient from, List<PieceHeader> pieces) throws IOException {
        takeSpace(0, 0);
        Set<ChunkId> lost = new HashSet<>();
        from.nodes(
                ids(pieces),
                nodes -> {
                    supply.pace(0);
                    List<ChunkId> lacked =
                            store.missing(session, nodes).stream().mapToObj(nodes::get).toList();
                    for (List<ChunkId> batch : Lists.partition(lacked, BATCH)) {
                        Set<ChunkId> left = new HashSet<>(batch);
                        fetch(pieces.getFirst(), batch).forEach(left::remove);
                        noteLost(left, lost);
                    }
                });
        blame(from, ids(pieces), lost);
        for (PieceHeader piece : pieces) {
            if (!store.holds(piece.id())) {

                fetchBelow(piece);
                takeSpace(1, piece.frame().length);
                frames.appendPiece(piece.frame());
            }
        }
    }

    /**
     * Finds the local frames below another member's pieces, since they may be the only copies. Stores nothing.
     *
     * @param kept receives the local nodes, and the local frames to which the other nodes refer
     */
    void keep(PoolMemberClient from, List<ChunkId> pieces, FrameSet kept) throws IOException {
        if (pieces.isEmpty()) {
            return;
        }
        Set<ChunkId> lost = new HashSet<>();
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
                        var _ =
                                read(
                                        supply.near(),
                                        left,
                                        frame ->
                                                keeps.accept(
                                                        Frame.parse(frame, 0, frame.length)
                                                                .children()));
                        noteLost(left, lost);
                    }
                });
        blame(from, pieces, lost);
    }

    /** Counts nodes that no source supplied, and keeps enough of them to identify their backups. */
    private void noteLost(Set<ChunkId> nodes, Set<ChunkId> lost) {
        lackingNodes += nodes.size();
        if (lost.size() < PoolMemberClient.MAX_NODES) {
            lost.addAll(nodes);
        }
    }

    /** Records which of a member's pieces contain a lost node. */
    private void blame(PoolMemberClient from, List<ChunkId> pieces, Set<ChunkId> lost)
            throws IOException {
        for (ChunkId piece : lost.isEmpty() ? List.<ChunkId>of() : pieces) {
            Set<ChunkId> own = new HashSet<>();
            from.nodes(
                    List.of(piece),
                    nodes -> nodes.stream().filter(lost::contains).forEach(own::add));
            if (!own.isEmpty()) {
                from.piece(piece).ifPresent(failed::lacksNode);
            }
        }
    }

    /** Fetches this member's frames below a piece. @return whether it has them all; else the piece counts as failed */
    boolean complete(PieceHeader piece) throws IOException {
        long before = lacking;
        if (!inRoom(piece, () -> fetchBelow(piece))) {
            failed.putOff(piece);
            return false;
        }
        if (lacking > before) {
            failed.lacks(piece);
        }
        return lacking == before;
    }

    /** Fetches what is available of an optional piece. Only lack of space counts as a failure. */
    void gather(PieceHeader piece) throws IOException {
        if (!inRoom(piece, () -> fetchBelow(piece))) {
            failed.putOff(piece);
        }
    }

    private interface Work {
        void run() throws IOException;
    }

    /**
     * Runs work on the budget of the piece's client.
     *
     * @return false if that budget is exhausted, now or earlier in this pass
     */
    private boolean inRoom(PieceHeader piece, Work work) throws IOException {
        UUID client = supply.payer(piece);
        if (cramped.contains(client)) {
            return false;
        }
        budget = supply.budget(client);
        try {
            work.run();
            return true;
        } catch (StoreException.Full e) {
            cramped.add(client);
            store.sync();
            return false;
        }
    }

    private void fetchBelow(PieceHeader piece) throws IOException {
        long before = lacking;
        long nodesBefore = lackingNodes;
        MarkQueue waiting = new MarkQueue();
        FrameSet walked = new FrameSet();
        Set<ChunkId> lacked = new LinkedHashSet<>();
        Consumer<ChunkId> meet =
                id -> {
                    int place = frames.place(id);
                    boolean node = place >= 0 && frames.kind(place) == FrameKind.NODE;
                    if (!node && !owns.test(id)) {
                        return; // not pinned, or chunks handed over to another member would stay forever
                    }
                    int number = frames.number(id);
                    if (number < 0) {
                        lacked.add(id);
                    } else if (frames.kind(number) == FrameKind.NODE
                            && !seen.contains(number)
                            && walked.add(number)) {
                        waiting.add(number);
                    }
                };
        meet.accept(piece.root());
        while (!waiting.isEmpty() || !lacked.isEmpty()) {
            supply.pace(0);
            if (waiting.isEmpty() || lacked.size() >= BATCH) {
                List<ChunkId> batch = lacked.stream().limit(BATCH).toList();
                batch.forEach(lacked::remove);
                fetch(piece, batch).forEach(meet);
            } else {
                children(piece, frames.id(waiting.next())).forEach(meet);
            }
        }
        if (lackingNodes > nodesBefore) {
            failed.lacksNode(piece);
        }
        if (lacking == before) {
            seen.addAll(
                    walked); // only on success, or the next piece with these nodes would seem complete
        }
    }

    private List<ChunkId> children(PieceHeader piece, ChunkId node) throws IOException {
        try {
            return frames.children(node);
        } catch (StoreException.Corrupt | StoreException.Missing e) {
            return fetch(piece, List.of(node)).isEmpty() ? List.of() : frames.children(node);
        }
    }

    /**
     * Fetches frames and makes them durable.
     *
     * @return the frames that were received
     */
    private List<ChunkId> fetch(PieceHeader piece, List<ChunkId> ids) throws IOException {
        Set<ChunkId> left = new LinkedHashSet<>(ids);
        List<ChunkId> came = new ArrayList<>();
        takeSpace(0, 0);
        unheard |= !fetch(supply.near(), left, came);
        if (!left.isEmpty()) {
            supply.lacks(piece);
            var _ = fetch(supply.far(), left, came);
        }
        store.sync();
        fetched += came.size();
        lacking += left.size();
        lackingNodes +=
                left.stream()
                        .mapToInt(frames::place)
                        .filter(n -> n >= 0 && frames.kind(n) == FrameKind.NODE)
                        .count();
        return came;
    }

    private boolean fetch(FrameRepairer.RemoteStore from, Set<ChunkId> left, List<ChunkId> came)
            throws IOException {
        return read(
                from,
                left,
                frame -> {
                    takeSpace(1, frame.length);
                    var _ = store.append(session, frame, 0, frame.length);
                    came.add(Frame.id(frame));
                });
    }

    /**
     * Passes the frames that a store supplies to the sink, and removes them from {@code remaining}.
     *
     * @return whether the store answered
     */
    private boolean read(FrameRepairer.RemoteStore from, Set<ChunkId> left, FrameRepairer.Sink sink)
            throws IOException {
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
            return true;
        } catch (StoreException.Full | StoreException.Failed | InterruptedIOException e) {
            throw e;
        } catch (IOException e) {
            LOG.debug("Could not read frames; will retry: {}", e.getMessage());
            return false;
        }
    }

    /** With both arguments 0, only checks that the budget is not exhausted. */
    private void takeSpace(int frames, int bytes) throws StoreException.Full {
        if (!budget.tryStore(frames, bytes)) {
            throw new StoreException.Full("no space is left for this client");
        }
    }

    @Override
    public void close() {
        store.release(session);
    }
}
