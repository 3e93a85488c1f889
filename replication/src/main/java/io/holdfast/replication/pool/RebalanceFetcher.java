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
    private static final int BATCH_SIZE = 256;

    /** Where frames come from. */
    interface FrameSupplier {
        FrameRepairer.RemoteStore otherMembers();

        FrameRepairer.RemoteStore otherSite();

        /** Called before the other site is queried, when this site lacks frames of the piece. */
        void reportMissing(PieceHeader piece);

        /** Returns the id of the budget to which a fetch of the piece is charged. */
        UUID payer(PieceHeader piece);

        /** Returns the payer's space budget in this store. */
        FrameRepairer.Budget budget(UUID payer);

        /**
         * Blocks until the rate limit allows this many bytes.
         *
         * @throws IOException if the pass must stop
         */
        void throttle(int bytes) throws IOException;
    }

    private final ChunkStore store;
    private final FrameSupplier source;
    private final Predicate<PieceHeader> wanted;
    private final Predicate<ChunkId> owns;
    private final FrameSet completeNodes;
    private final UUID session = UUID.randomUUID();
    private final ClientVisibleFrames.Frames frames;
    private final FailedFetches failedFetches;

    /** The payers whose budget in this store is exhausted. */
    private final Set<UUID> exhaustedPayers = new HashSet<>();

    /** The budget of the client whose pieces are being fetched. */
    private FrameRepairer.Budget budget = (_, _) -> false;

    long fetchedFrames;

    /** The number of frames that no source supplied. */
    private long missingFrames;

    /** The number of missing frames known to be manifest nodes. Their descendants cannot be distinguished from garbage. */
    long missingNodes;

    /** Whether a member that was asked for frames has not answered. */
    boolean memberUnreachable;

    /** @param completeNodes the nodes below which this member has its share; the fetcher adds to the set */
    RebalanceFetcher(
            ChunkStore store,
            FrameSupplier source,
            Predicate<PieceHeader> wanted,
            Predicate<ChunkId> owns,
            FrameSet completeNodes,
            FailedFetches failedFetches) {
        this.failedFetches = failedFetches;
        this.owns = owns;
        this.completeNodes = completeNodes;
        this.store = store;
        this.source = source;
        this.wanted = wanted;
        store.begin(session);
        this.frames = store.frames(session);
    }

    /** Reads a PIECE frame of this store; empty if it is unreadable or not wanted. */
    Optional<PieceHeader> readIfWanted(ChunkId piece) throws IOException {
        return readHeader(store, piece).filter(wanted);
    }

    /** Reads a PIECE frame; empty if it is missing or corrupt. */
    static Optional<PieceHeader> readHeader(ChunkStore store, ChunkId piece) throws IOException {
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
    List<ChunkId> pull(PoolMemberClient from, List<ChunkId> listed, boolean all) throws IOException {
        List<PieceHeader> pieces = new ArrayList<>();
        for (ChunkId piece : all ? listed : List.<ChunkId>of()) {
            if (store.holds(piece)) {
                readIfWanted(piece).ifPresent(pieces::add);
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
            byClient.computeIfAbsent(source.payer(piece), _ -> new ArrayList<>())
                    .add(piece);
        }
        List<ChunkId> remaining = new ArrayList<>();
        for (List<PieceHeader> own : byClient.values()) {
            if (!runWithinBudget(own.getFirst(), () -> fetchPieces(from, own))) {
                remaining.addAll(ids(own));
                own.forEach(failedFetches::recordDeferred);
            }
        }

        return remaining;
    }

    private static List<ChunkId> ids(List<PieceHeader> pieces) {
        return pieces.stream().map(PieceHeader::id).toList();
    }

    private boolean hasNodes(PoolMemberClient from, List<ChunkId> pieces) throws IOException {
        BitSet missing = new BitSet();
        from.listNodes(pieces, nodes -> {
            source.throttle(0);
            missing.or(store.missing(session, nodes));
        });
        return missing.isEmpty();
    }

    /** All pieces must belong to one client. */
    private void fetchPieces(PoolMemberClient from, List<PieceHeader> pieces) throws IOException {
        reserveSpace(0, 0);
        Set<ChunkId> lost = new HashSet<>();
        from.listNodes(ids(pieces), nodes -> {
            source.throttle(0);
            List<ChunkId> missing =
                    store.missing(session, nodes).stream().mapToObj(nodes::get).toList();
            for (List<ChunkId> batch : Lists.partition(missing, BATCH_SIZE)) {
                Set<ChunkId> remaining = new HashSet<>(batch);
                fetch(pieces.getFirst(), batch).forEach(remaining::remove);
                recordLostNodes(remaining, lost);
            }
        });
        recordAffectedPieces(from, ids(pieces), lost);
        for (PieceHeader piece : pieces) {
            if (!store.holds(piece.id())) {

                fetchBelow(piece);
                reserveSpace(1, piece.frame().length);
                frames.appendPiece(piece.frame());
            }
        }
    }

    /**
     * Finds the local frames below another member's pieces, since they may be the only copies. Stores nothing.
     *
     * @param kept receives the local nodes, and the local frames to which the other nodes refer
     */
    void collectFramesToKeep(PoolMemberClient from, List<ChunkId> pieces, FrameSet kept) throws IOException {
        if (pieces.isEmpty()) {
            return;
        }
        Set<ChunkId> lost = new HashSet<>();
        Consumer<List<ChunkId>> keeps =
                ids -> ids.stream().mapToInt(frames::find).filter(n -> n >= 0).forEach(kept::add);
        from.listNodes(pieces, nodes -> {
            List<ChunkId> missing =
                    nodes.stream().filter(id -> frames.find(id) < 0).toList();
            keeps.accept(nodes);
            for (List<ChunkId> batch : Lists.partition(missing, BATCH_SIZE)) {
                Set<ChunkId> remaining = new HashSet<>(batch);
                var _ = read(
                        source.otherMembers(),
                        remaining,
                        frame ->
                                keeps.accept(Frame.parse(frame, 0, frame.length).children()));
                recordLostNodes(remaining, lost);
            }
        });
        recordAffectedPieces(from, pieces, lost);
    }

    /** Counts nodes that no source supplied, and keeps enough of them to identify their backups. */
    private void recordLostNodes(Set<ChunkId> nodes, Set<ChunkId> lost) {
        missingNodes += nodes.size();
        if (lost.size() < PoolMemberClient.MAX_NODES) {
            lost.addAll(nodes);
        }
    }

    /** Records which of a member's pieces contain a lost node. */
    private void recordAffectedPieces(PoolMemberClient from, List<ChunkId> pieces, Set<ChunkId> lost)
            throws IOException {
        for (ChunkId piece : lost.isEmpty() ? List.<ChunkId>of() : pieces) {
            Set<ChunkId> own = new HashSet<>();
            from.listNodes(
                    List.of(piece),
                    nodes -> nodes.stream().filter(lost::contains).forEach(own::add));
            if (!own.isEmpty()) {
                from.piece(piece).ifPresent(failedFetches::recordMissingNode);
            }
        }
    }

    /** Fetches this member's frames below a piece. @return whether it has them all; else the piece counts as failed */
    boolean fetchShare(PieceHeader piece) throws IOException {
        long before = missingFrames;
        if (!runWithinBudget(piece, () -> fetchBelow(piece))) {
            failedFetches.recordDeferred(piece);
            return false;
        }
        if (missingFrames > before) {
            failedFetches.recordMissingFrames(piece);
        }
        return missingFrames == before;
    }

    /** Fetches what is available of an optional piece. Only lack of space counts as a failure. */
    void fetchAvailable(PieceHeader piece) throws IOException {
        if (!runWithinBudget(piece, () -> fetchBelow(piece))) {
            failedFetches.recordDeferred(piece);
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
    private boolean runWithinBudget(PieceHeader piece, Work work) throws IOException {
        UUID client = source.payer(piece);
        if (exhaustedPayers.contains(client)) {
            return false;
        }
        budget = source.budget(client);
        try {
            work.run();
            return true;
        } catch (StoreException.Full e) {
            exhaustedPayers.add(client);
            store.sync();
            return false;
        }
    }

    private void fetchBelow(PieceHeader piece) throws IOException {
        long before = missingFrames;
        long nodesBefore = missingNodes;
        MarkQueue waiting = new MarkQueue();
        FrameSet walked = new FrameSet();
        Set<ChunkId> missing = new LinkedHashSet<>();
        Consumer<ChunkId> visit = id -> {
            int place = frames.findIncludingDamaged(id);
            boolean node = place >= 0 && frames.kind(place) == FrameKind.NODE;
            if (!node && !owns.test(id)) {
                return; // not pinned, or chunks handed over to another member would stay
                // forever
            }
            int number = frames.number(id);
            if (number < 0) {
                missing.add(id);
            } else if (frames.kind(number) == FrameKind.NODE && !completeNodes.contains(number) && walked.add(number)) {
                waiting.add(number);
            }
        };
        visit.accept(piece.root());
        while (!waiting.isEmpty() || !missing.isEmpty()) {
            source.throttle(0);
            if (waiting.isEmpty() || missing.size() >= BATCH_SIZE) {
                List<ChunkId> batch = missing.stream().limit(BATCH_SIZE).toList();
                batch.forEach(missing::remove);
                fetch(piece, batch).forEach(visit);
            } else {
                children(piece, frames.id(waiting.next())).forEach(visit);
            }
        }
        if (missingNodes > nodesBefore) {
            failedFetches.recordMissingNode(piece);
        }
        if (missingFrames == before) {
            completeNodes.addAll(walked); // only on success, or the next piece with these nodes would seem
            // complete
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
        Set<ChunkId> remaining = new LinkedHashSet<>(ids);
        List<ChunkId> received = new ArrayList<>();
        reserveSpace(0, 0);
        memberUnreachable |= !fetch(source.otherMembers(), remaining, received);
        if (!remaining.isEmpty()) {
            source.reportMissing(piece);
            var _ = fetch(source.otherSite(), remaining, received);
        }
        store.sync();
        fetchedFrames += received.size();
        missingFrames += remaining.size();
        missingNodes += remaining.stream()
                .mapToInt(frames::findIncludingDamaged)
                .filter(n -> n >= 0 && frames.kind(n) == FrameKind.NODE)
                .count();
        return received;
    }

    private boolean fetch(FrameRepairer.RemoteStore from, Set<ChunkId> remaining, List<ChunkId> received)
            throws IOException {
        return read(from, remaining, frame -> {
            reserveSpace(1, frame.length);
            var _ = store.append(session, frame, 0, frame.length);
            received.add(Frame.id(frame));
        });
    }

    /**
     * Passes the frames that a store supplies to the sink, and removes them from {@code remaining}.
     *
     * @return whether the store answered
     */
    private boolean read(FrameRepairer.RemoteStore from, Set<ChunkId> remaining, FrameRepairer.Sink sink)
            throws IOException {
        try {
            from.read(List.copyOf(remaining), frame -> {
                ChunkId id = Frame.id(frame);
                if (remaining.contains(id)) {
                    sink.accept(frame);
                    remaining.remove(id);
                    source.throttle(frame.length);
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
    private void reserveSpace(int frames, int bytes) throws StoreException.Full {
        if (!budget.tryReserve(frames, bytes)) {
            throw new StoreException.Full("no space is left for this client");
        }
    }

    @Override
    public void close() {
        store.release(session);
    }
}
