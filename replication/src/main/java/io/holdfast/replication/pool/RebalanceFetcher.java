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
        /** The other members. */
        FrameRepairer.RemoteStore near();

        /** The other site. */
        FrameRepairer.RemoteStore far();

        /** Told before the other site is asked: this site lacks something of a piece. */
        void lacks(PieceHeader piece);

        /** At whose cost a piece is fetched. */
        UUID payer(PieceHeader piece);

        /** The space that it may take of this store. */
        FrameRepairer.Budget budget(UUID payer);

        /** Waits as long as the rate asks for so many bytes. @throws IOException when the pass is to end */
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

    /** The payers that have no space here. */
    private final Set<UUID> cramped = new HashSet<>();

    /** Of the client that it works for now. */
    private FrameRepairer.Budget budget = (_, _) -> false;

    /** Frames that were fetched. */
    long fetched;

    /** Frames that nobody gave. */
    private long lacking;

    /** Those of them that are known to be nodes: what lies below them, nobody can tell from garbage. */
    long lackingNodes;

    /** Whether a member that was asked for frames has not answered. */
    boolean unheard;

    /** @param seen nodes below which this member has its share; it gets more of them */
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

    /** A PIECE frame of this store, where it can be read and is wanted. */
    Optional<PieceHeader> wanted(ChunkId piece) throws IOException {
        return header(store, piece).filter(wanted);
    }

    /** A PIECE frame of a store, where it can be read. */
    static Optional<PieceHeader> header(ChunkStore store, ChunkId piece) throws IOException {
        try {
            return Optional.of(PieceHeader.parse(store.read(piece)));
        } catch (StoreException.Corrupt | StoreException.Missing e) {
            return Optional.empty(); // swept; or known to be damaged from now on, and repaired
        }
    }

    /**
     * Takes pieces that another member has, with the nodes that it has below them and this one's share.
     *
     * @param all whether it is also asked for the nodes of pieces that are here. Only that finds one that was lost here: its
     *     parent does not say that it is no chunk of another member
     * @return the pieces of clients that it has no space for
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

    /** Of one client. */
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
     * Finds what this store has below pieces of another member, and stores nothing: it may be the only one that has it.
     *
     * @param kept gets the nodes that are here, and what is here of all that the other nodes name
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

    /** Counts nodes that nobody gave, and keeps enough of them to name their backups. */
    private void noteLost(Set<ChunkId> nodes, Set<ChunkId> lost) {
        lackingNodes += nodes.size();
        if (lost.size() < PoolMemberClient.MAX_NODES) {
            lost.addAll(nodes);
        }
    }

    /** Notes which of a member's pieces have one of the lost nodes. */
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

    /** Fetches what can be had of a piece that nobody waits for, but for room. */
    void gather(PieceHeader piece) throws IOException {
        if (!inRoom(piece, () -> fetchBelow(piece))) {
            failed.putOff(piece);
        }
    }

    private interface Work {
        void run() throws IOException;
    }

    /** Works at the cost of a piece's client. @return false when that has no space, now or earlier in this pass */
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
                        return; // not pinned: else what was handed over would stay for ever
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
                    walked); // only now: else the next piece with these nodes would pass for whole
        }
    }

    private List<ChunkId> children(PieceHeader piece, ChunkId node) throws IOException {
        try {
            return frames.children(node);
        } catch (StoreException.Corrupt | StoreException.Missing e) {
            return fetch(piece, List.of(node)).isEmpty() ? List.of() : frames.children(node);
        }
    }

    /** Makes frames durable here. @return those that somebody gave */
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

    /** Hands on those of some frames that a store gives, and takes them out of {@code left}. @return whether it has answered */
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
            LOG.debug("Frames are asked for again: {}", e.getMessage());
            return false;
        }
    }

    /** With 0 and 0, only checks that some is left. */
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
