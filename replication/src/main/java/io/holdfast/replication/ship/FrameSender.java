package io.holdfast.replication.ship;

import com.google.common.collect.Lists;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.LogPosition;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.StoredFrameWalker;
import io.holdfast.storage.client.StorageClient;
import io.holdfast.storage.client.StorageSession;
import io.holdfast.storage.client.StorageTarget;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Sends frames over one connection of a {@link FrameShipper}: queries what the peer lacks, sends it, commits pieces, and records
 * each outcome in the progress tracker. The {@link PriorityShipper} may run between any two frames. Confined to the shipper's
 * thread.
 */
final class FrameSender implements PriorityShipper.PeerLink {
    private static final Logger log = LoggerFactory.getLogger(FrameShipper.class);
    private static final int MAX_COMMIT_ROUNDS = 1_000;

    /** If a commit still reports missing frames in this round (counted from 0), all frames of the piece are offered. */
    private static final int FULL_OFFER_ROUND = 2;

    private static final int OFFER_BATCH_SIZE = 4_096;

    /** The most that a piece waits for, so that it can be committed together with later ones. */
    private static final int MAX_BYTES_AHEAD = 4 << 20;

    /** The connection that a sender works for. */
    interface Connection {
        StorageSession session();

        StorageClient.PutStream putStream();

        /** False once the shipper is paused or closed. */
        boolean isRunning();

        /** As {@link PriorityShipper.PeerLink#commit}. */
        Optional<List<ChunkId>> commit(byte[] pieceFrame) throws IOException;

        /** As {@link BackgroundCommitter#commitTogether}. */
        Set<ChunkId> commitTogether(List<PieceHeader> pieces) throws IOException;

        /** Whether a piece must not be committed at the peer. */
        boolean shouldSkip(ChunkId piece);

        /** Whether a backlog of this size may be a flood of data from a revoked client. */
        boolean mayBeFlood(long bytes);

        /** Waits until the rate limit lets a frame of this size go. */
        void awaitRateLimit(int bytes) throws IOException;

        /** Whether throttling has kept the session open too long. The peer's garbage collector waits for it to end. */
        boolean shouldEndBatch();

        void recordContact();
    }

    private final ChunkStore localStore;
    private final String peerName;
    private final StorageTarget client;
    private final ShipProgressTracker tracker;
    private final CatchUpMeter catchUpMeter;
    private final PriorityShipper priorityShipper;
    private final PeerSpaceBudgets spaceBudgets;
    private final Connection connection;
    private LogPosition nextPosition;
    private long lastSequence;
    private final Queue<Sent> inFlight = new ArrayDeque<>();

    private record Sent(long sequence, int bytes) {}

    FrameSender(
            ChunkStore localStore,
            String peerName,
            StorageTarget client,
            ShipProgressTracker tracker,
            CatchUpMeter catchUpMeter,
            PriorityShipper priorityShipper,
            PeerSpaceBudgets spaceBudgets,
            Connection connection) {
        this.localStore = localStore;
        this.peerName = peerName;
        this.client = client;
        this.tracker = tracker;
        this.catchUpMeter = catchUpMeter;
        this.priorityShipper = priorityShipper;
        this.spaceBudgets = spaceBudgets;
        this.connection = connection;
        this.nextPosition = tracker.resumePosition();
    }

    /** Where in the local log the next batch begins. */
    LogPosition nextPosition() {
        return nextPosition;
    }

    /** Returns the stream sequence number of the last frame sent; 0 if none. */
    long lastSequence() {
        return lastSequence;
    }

    /** Tries again the pieces that could not be shipped, and goes back to the oldest frame that was damaged. */
    void retry() throws IOException {
        tracker.forgetUnshipped(id -> connection.shouldSkip(id) || isSwept(id));
        nextPosition = tracker.resumePosition();
        for (List<ShipStatus.Unshipped> some : Lists.partition(tracker.stuckPieces(nextPosition), OFFER_BATCH_SIZE)) {
            BitSet missing =
                    missing(some.stream().map(ShipStatus.Unshipped::piece).toList());
            for (int i = 0; i < some.size() && connection.isRunning(); i++) {
                var _ = priorityShipper.takeTurn(this);
                shipPiece(pieceEntry(some.get(i).piece(), some.get(i).after()), missing.get(i));
            }
        }
    }

    /**
     * Ships the frames after {@link #nextPosition} in order, until the shipper is paused or closed.
     *
     * @return false if a frame must wait for free space at the peer
     */
    boolean ship(List<ChunkStore.TailEntry> batch) throws IOException {
        List<ChunkId> ids = new ArrayList<>(batch.size());
        batch.forEach(frame -> ids.add(frame.id()));

        var _ = priorityShipper.takeTurn(this); // first, in case the first frame keeps failing
        BitSet missing = missing(ids);
        if (!missing.isEmpty() && yieldToPriorityShipper()) {
            return true;
        }
        BitSet shipped = new BitSet();
        int triedUpTo = 0;
        for (int i = 0; i < batch.size() && connection.isRunning(); i++) {
            ChunkStore.TailEntry frame = batch.get(i);
            if (frame.kind() == FrameKind.PIECE && missing.get(i) && i >= triedUpTo) {
                triedUpTo = shipTogether(batch, i, missing, shipped);
            }
            if (!missing.get(i) && priorityShipper.hasSent(frame.id())) {
                catchUpMeter.recordSentAhead(frame.after(), frame.frameBytes());
            }
            if (shipped.get(i)) {
                catchUpMeter.recordSent(frame.after(), frame.frameBytes());
            } else if (frame.kind() == FrameKind.PIECE) {
                shipPiece(frame, missing.get(i));
            } else if (missing.get(i)) {
                if (!tryReserveSpace(PeerSpaceBudgets.LOG_ORDER, frame.frameBytes())) {
                    awaitDurable();
                    return false;
                }
                if (send(frame)) {
                    catchUpMeter.recordSent(frame.after(), frame.frameBytes());
                }
            } else {
                tracker.recordPresentAtPeer(frame.id());
                catchUpMeter.recordAlreadyPresent(frame.after(), frame.frameBytes());
            }
            nextPosition = frame.after();
            tracker.recordPending(lastSequence, nextPosition);
            if (connection.shouldEndBatch()) {
                break;
            }
            if (priorityShipper.takeTurn(this)) {
                missing = missing(ids);
            }
        }
        connection.putStream().flush();
        return true;
    }

    /**
     * Sends the frames up to the last piece that is near, and commits those pieces side by side. A round trip for each would carry the
     * checkpoints of only a few dozen continuous sources. What does not succeed here is left to the log's order.
     *
     * @param first the index of a piece that the peer lacks
     * @param shipped receives the indexes of what was sent or committed
     * @return the index after those that were tried
     */
    private int shipTogether(List<ChunkStore.TailEntry> batch, int first, BitSet missing, BitSet shipped)
            throws IOException {
        int last = first;
        long bytes = 0;
        for (int i = first; i >= 0 && bytes <= MAX_BYTES_AHEAD; i = missing.nextSetBit(i + 1)) {
            bytes += batch.get(i).frameBytes();
            last = batch.get(i).kind() == FrameKind.PIECE ? i : last;
        }
        Map<Integer, PieceHeader> pieces = new LinkedHashMap<>();
        for (int i = first;
                last > first && i >= 0 && i <= last && connection.isRunning();
                i = missing.nextSetBit(i + 1)) {
            ChunkStore.TailEntry frame = batch.get(i);
            if (frame.kind() != FrameKind.PIECE) {
                if (!tryReserveSpace(PeerSpaceBudgets.LOG_ORDER, frame.frameBytes()) || !send(frame)) {
                    break;
                }
                shipped.set(i);
            } else if (!connection.shouldSkip(frame.id())) {
                try {
                    pieces.put(i, PieceHeader.parse(localStore.read(frame.id())));
                } catch (StoreException.Corrupt | StoreException.Missing _) {
                    break;
                }
            }
        }
        if (!pieces.isEmpty()) {
            awaitDurable();
            Set<ChunkId> committed = connection.commitTogether(List.copyOf(pieces.values()));
            for (int i : pieces.keySet()) {
                if (committed.contains(batch.get(i).id())) {
                    tracker.recordSent(batch.get(i).frameBytes());
                    tracker.recordCommitted(batch.get(i).id());
                    shipped.set(i);
                }
            }
        }
        return last + 1;
    }

    /**
     * Lets complete backups go first if the backlog does not fit at the peer, or may be a revoked client's flood.
     *
     * @return whether the priority shipper ran
     */
    private boolean yieldToPriorityShipper() throws IOException {
        refreshPeerSpace();
        long backlogBytes =
                localStore.measureRange(nextPosition, localStore.durableEnd()).bytes();
        if (spaceBudgets.lacksSpaceFor(backlogBytes) || connection.mayBeFlood(backlogBytes)) {
            return priorityShipper.preemptLogOrder(nextPosition, this);
        }
        priorityShipper.markBacklogFits();
        return false;
    }

    @Override
    public boolean tryReserveSpace(UUID sender, int bytes) throws IOException {
        refreshPeerSpace();
        return spaceBudgets.tryReserve(sender, bytes);
    }

    /** Waiting for the frames in flight leaves a long link idle, so it is done only when the exact figure matters. */
    private void refreshPeerSpace() throws IOException {
        if (spaceBudgets.isStale()) {
            forgetDurable();
            long bytes = inFlight.stream().mapToLong(Sent::bytes).sum();
            spaceBudgets.update(client.status(), inFlight.size(), bytes);
            if (!inFlight.isEmpty() && spaceBudgets.isScarce()) {
                awaitDurable();
                spaceBudgets.update(client.status());
            }
        }
    }

    private void forgetDurable() {
        long durable = connection.putStream().durableSequence();
        while (!inFlight.isEmpty() && inFlight.element().sequence() <= durable) {
            inFlight.remove();
        }
    }

    @Override
    public void awaitDurable() throws IOException {
        connection.putStream().awaitDurable(lastSequence);
    }

    @Override
    public BitSet missing(List<ChunkId> ids) throws IOException {
        BitSet missing = client.missing(connection.session(), ids);
        connection.recordContact();
        return missing;
    }

    @Override
    public void put(byte[] frame) throws IOException {
        connection.awaitRateLimit(frame.length);
        lastSequence = connection.putStream().put(frame);
        inFlight.add(new Sent(lastSequence, frame.length));
        forgetDurable();
        tracker.recordSent(frame.length);
    }

    @Override
    public Optional<List<ChunkId>> commit(byte[] pieceFrame) throws IOException {
        awaitDurable();
        Optional<List<ChunkId>> lacks = connection.commit(pieceFrame);
        if (lacks.isPresent()) {
            connection.recordContact();
            if (lacks.get().isEmpty()) {
                tracker.recordSent(pieceFrame.length);
            }
        }
        return lacks;
    }

    /** Sends the expected pieces that this store has and the peer lacks. */
    void sendExpected(List<ChunkId> expected, int maxPieces) throws IOException {
        List<ChunkId> pieces = new ArrayList<>();
        for (ChunkId piece : expected) {
            if (pieces.size() < maxPieces && localStore.holds(piece)) {
                pieces.add(piece);
            }
        }
        if (pieces.isEmpty()) {
            return;
        }
        BitSet missing = missing(pieces);
        for (int i = missing.nextSetBit(0); i >= 0 && connection.isRunning(); i = missing.nextSetBit(i + 1)) {
            log.warn("Backup {} was shipped to {}, which lacks it", pieces.get(i), peerName);
            shipPiece(pieceEntry(pieces.get(i), nextPosition), true);
        }
    }

    /** Whether the local store has garbage-collected a frame, so that the peer does not need it either. */
    private boolean isSwept(ChunkId id) {
        try {
            localStore.read(id);
            return false;
        } catch (StoreException.Missing e) {
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Sends a DATA or NODE frame. Returns false for a swept one, and for a damaged one, which it notes. */
    private boolean send(ChunkStore.TailEntry frame) throws IOException {
        byte[] bytes;
        try {
            bytes = localStore.read(frame.id());
        } catch (StoreException.Corrupt | StoreException.Missing e) {
            if (isSwept(frame.id())) {
                tracker.recordPresentAtPeer(frame.id());
            } else {
                String damage = String.valueOf(e.getMessage());
                log.warn("Not shipped to {}: {}", peerName, damage);
                tracker.recordDamaged(nextPosition, new ShipStatus.Damage(frame.id(), frame.after(), damage));
            }
            return false;
        }
        put(bytes);
        tracker.recordPresentAtPeer(frame.id());
        return true;
    }

    /** The client has exhausted its space budget at the peer. */
    private static final class NoRoom extends IOException {}

    /**
     * Resends a frame that lies before the cursor, on its client's budget: the peer may have swept much of what a long job
     * sent.
     *
     * @return false if the frame is missing or corrupt here
     */
    private boolean resend(UUID owner, ChunkId id) throws IOException {
        byte[] bytes;
        try {
            bytes = localStore.read(id);
        } catch (StoreException.Corrupt | StoreException.Missing e) {
            return false;
        }
        if (!tryReserveSpace(owner, bytes.length)) {
            throw new NoRoom();
        }
        put(bytes);
        tracker.recordPresentAtPeer(id);
        return true;
    }

    /** Commits a piece at the peer, giving it whatever it still lacks. */
    private void shipPiece(ChunkStore.TailEntry frame, boolean missing) throws IOException {
        ChunkId id = frame.id();
        if (!missing) {
            tracker.recordCommitted(id);
            catchUpMeter.recordAlreadyPresent(frame.after(), frame.frameBytes());
            return;
        }
        if (connection.shouldSkip(id)) {
            catchUpMeter.recordAlreadyPresent(frame.after(), frame.frameBytes());
            return;
        }
        byte[] bytes;
        try {
            bytes = localStore.read(id);
        } catch (StoreException.Missing e) {
            return; // swept since the log was read
        } catch (StoreException.Corrupt e) {
            tracker.recordDamaged(
                    nextPosition, new ShipStatus.Damage(id, frame.after(), String.valueOf(e.getMessage())));
            return;
        }
        UUID owner = PieceHeader.parse(bytes).record().client();
        Set<ChunkId> tried = new HashSet<>();
        for (int round = 0; ; round++) {
            Optional<List<ChunkId>> answer = commit(bytes);
            if (answer.isEmpty()) {
                tracker.recordStuck(nextPosition, new ShipStatus.Unshipped(id, frame.after(), List.of()));
                return;
            }
            List<ChunkId> lacks = answer.get();
            if (lacks.isEmpty()) {
                catchUpMeter.recordSent(frame.after(), frame.frameBytes());
                tracker.recordCommitted(id);
                return;
            }
            boolean progress = false;
            try {
                for (ChunkId lacking : lacks) {
                    var _ = priorityShipper.takeTurn(this);
                    progress |= tried.add(lacking) && resend(owner, lacking);
                }
                if (progress && round == FULL_OFFER_ROUND) {
                    offerAllBelow(owner, id);
                }
            } catch (NoRoom e) {
                progress = false;
            }
            if (!progress || round == MAX_COMMIT_ROUNDS) {
                // In a pool, the last member to finish commits the piece.
                boolean ofOthers = lacks.stream().allMatch(localStore.poolMembership()::isOwnedByPeer);
                log.atLevel(ofOthers || tracker.isStuck(id) ? Level.DEBUG : Level.WARN)
                        .log(
                                "Backup {} stays unshipped to {}: {} frames are missing there",
                                id,
                                peerName,
                                lacks.size());
                tracker.recordStuck(
                        nextPosition,
                        new ShipStatus.Unshipped(id, frame.after(), lacks.subList(0, Math.min(100, lacks.size()))));
                return;
            }
        }
    }

    /**
     * Offers all frames that are reachable from a piece. A commit reports only the topmost missing frames, so it would need a
     * round per level, and the client controls the manifest's depth. Uses two bits for each frame of the store.
     */
    private void offerAllBelow(UUID owner, ChunkId piece) throws IOException {
        awaitDurable();
        UUID pins = UUID.randomUUID();
        try {
            StoredFrameWalker walk = new StoredFrameWalker(localStore.frames(pins));
            walk.add(piece);
            List<ChunkId> ids = new ArrayList<>();
            while (walk.hasNext()) {
                ChunkId id = walk.next(_ -> {}); // the next commit reports frames that are missing here
                // too
                if (!id.equals(piece)) {
                    ids.add(id);
                }
                if (ids.size() == OFFER_BATCH_SIZE || !walk.hasNext()) {
                    offer(owner, ids);
                    ids.clear();
                }
            }
        } finally {
            localStore.release(pins);
        }
    }

    private void offer(UUID owner, List<ChunkId> ids) throws IOException {
        BitSet missing = missing(ids);
        for (int i = missing.nextSetBit(0); i >= 0; i = missing.nextSetBit(i + 1)) {
            var _ = priorityShipper.takeTurn(this);
            var _ = resend(owner, ids.get(i));
        }
    }

    private static ChunkStore.TailEntry pieceEntry(ChunkId piece, LogPosition after) {
        return new ChunkStore.TailEntry(piece, FrameKind.PIECE, 0, after, Optional.empty());
    }
}
