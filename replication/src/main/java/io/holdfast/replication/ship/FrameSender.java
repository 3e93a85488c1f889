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
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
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
    private static final int COMMIT_ROUNDS = 1_000;

    /** If a commit still reports missing frames in this round (counted from 0), all frames of the piece are offered. */
    private static final int LAST_SMALL_ROUND = 2;

    private static final int OFFERED_AT_ONCE = 4_096;

    /** The connection that a sender works for. */
    interface Connection {
        StorageSession session();

        StorageClient.PutStream put();

        /** False once the shipper is paused or closed. */
        boolean goOn();

        /** As {@link PriorityShipper.PeerLink#commit}. */
        Optional<List<ChunkId>> commit(byte[] pieceFrame) throws IOException;

        /** Whether a piece must not be committed at the peer. */
        boolean skips(ChunkId piece);

        /** Whether a backlog of this size may be a flood of data from a revoked client. */
        boolean mayBeAFlood(long bytes);

        /** Waits until the rate limit lets a frame of this size go. */
        void awaitTurn(int bytes) throws IOException;

        /** Whether throttling has kept the session open too long. The peer's garbage collector waits for it to end. */
        boolean endsBatch();

        void heard();
    }

    private final ChunkStore local;
    private final String peerName;
    private final StorageTarget client;
    private final ShipProgressTracker book;
    private final CatchUpMeter meter;
    private final PriorityShipper priority;
    private final PeerSpaceBudgets room;
    private final Connection connection;
    private LogPosition next;
    private long sent;

    FrameSender(
            ChunkStore local,
            String peerName,
            StorageTarget client,
            ShipProgressTracker book,
            CatchUpMeter meter,
            PriorityShipper priority,
            PeerSpaceBudgets room,
            Connection connection) {
        this.local = local;
        this.peerName = peerName;
        this.client = client;
        this.book = book;
        this.meter = meter;
        this.priority = priority;
        this.room = room;
        this.connection = connection;
        this.next = book.resume();
    }

    /** Where in the local log the next batch begins. */
    LogPosition next() {
        return next;
    }

    /** Returns the stream sequence number of the last frame sent; 0 if none. */
    long sent() {
        return sent;
    }

    /** Tries again the pieces that could not be shipped, and goes back to the oldest frame that was damaged. */
    void retry() throws IOException {
        book.forgetUnshipped(id -> connection.skips(id) || isSwept(id));
        next = book.resume();
        for (List<ShipStatus.Unshipped> some :
                Lists.partition(book.stuckPieces(next), OFFERED_AT_ONCE)) {
            BitSet missing = missing(some.stream().map(ShipStatus.Unshipped::piece).toList());
            for (int i = 0; i < some.size() && connection.goOn(); i++) {
                var _ = priority.takeTurn(this);
                piece(
                        new ChunkStore.TailEntry(
                                some.get(i).piece(),
                                FrameKind.PIECE,
                                0,
                                some.get(i).after(),
                                Optional.empty()),
                        missing.get(i));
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

        var _ = priority.takeTurn(this); // first, in case the first frame keeps failing
        BitSet missing = missing(ids);
        if (!missing.isEmpty() && yieldsToPieces()) {
            return true;
        }
        for (int i = 0; i < batch.size() && connection.goOn(); i++) {
            ChunkStore.TailEntry frame = batch.get(i);
            if (!missing.get(i) && priority.hasSent(frame.id())) {
                meter.movedAhead(frame.after(), frame.frameBytes());
            }
            if (frame.kind() == FrameKind.PIECE) {

                piece(frame, missing.get(i));
            } else if (missing.get(i)) {
                if (!takeRoom(PeerSpaceBudgets.LOG, frame.frameBytes())) {
                    settle();
                    return false;
                }
                send(frame);
            } else {
                book.held(frame.id());
                meter.had(frame.after(), frame.frameBytes());
            }
            next = frame.after();
            book.mark(sent, next);
            if (connection.endsBatch()) {
                break;
            }
            if (priority.takeTurn(this)) {
                missing = missing(ids);
            }
        }
        connection.put().flush();
        return true;
    }

    /**
     * Lets complete backups go first if the backlog does not fit at the peer, or may be a revoked client's flood.
     *
     * @return whether the priority shipper ran
     */
    private boolean yieldsToPieces() throws IOException {
        askForRoom();
        long rest = local.stretch(next, local.durableEnd()).bytes();
        if (room.isShortOf(rest) || connection.mayBeAFlood(rest)) {
            return priority.goesFirst(next, this);
        }
        priority.fits();
        return false;
    }

    @Override
    public boolean takeRoom(UUID sender, int bytes) throws IOException {
        askForRoom();
        return room.take(sender, bytes);
    }

    private void askForRoom() throws IOException {
        if (room.isStale()) {
            settle();
            room.heard(client.status());
        }
    }

    @Override
    public void settle() throws IOException {
        connection.put().awaitDurable(sent);
    }

    @Override
    public BitSet missing(List<ChunkId> ids) throws IOException {
        BitSet missing = client.missing(connection.session(), ids);
        connection.heard();
        return missing;
    }

    @Override
    public void put(byte[] frame) throws IOException {
        connection.awaitTurn(frame.length);
        sent = connection.put().put(frame);
        book.moved(frame.length);
    }

    @Override
    public Optional<List<ChunkId>> commit(byte[] pieceFrame) throws IOException {
        settle();
        Optional<List<ChunkId>> lacks = connection.commit(pieceFrame);
        if (lacks.isPresent()) {
            connection.heard();
            if (lacks.get().isEmpty()) {
                book.moved(pieceFrame.length);
            }
        }
        return lacks;
    }

    /** Sends the expected pieces that this store has and the peer lacks. */
    void giveExpected(List<ChunkId> expected, int most) throws IOException {
        List<ChunkId> pieces = new ArrayList<>();
        for (ChunkId piece : expected) {
            if (pieces.size() < most && local.holds(piece)) {
                pieces.add(piece);
            }
        }
        if (pieces.isEmpty()) {
            return;
        }
        BitSet missing = missing(pieces);
        for (int i = missing.nextSetBit(0);
                i >= 0 && connection.goOn();
                i = missing.nextSetBit(i + 1)) {
            log.warn("Backup {} was shipped to {}, which lacks it", pieces.get(i), peerName);
            piece(
                    new ChunkStore.TailEntry(
                            pieces.get(i), FrameKind.PIECE, 0, next, Optional.empty()),
                    true);
        }
    }

    /** Whether the local store has garbage-collected a frame, so that the peer does not need it either. */
    private boolean isSwept(ChunkId id) {
        try {
            local.read(id);
            return false;
        } catch (StoreException.Missing e) {
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Sends a DATA or NODE frame; a damaged one is noted instead. */
    private void send(ChunkStore.TailEntry frame) throws IOException {
        byte[] bytes;
        try {
            bytes = local.read(frame.id());
        } catch (StoreException.Corrupt | StoreException.Missing e) {
            if (isSwept(frame.id())) {
                book.held(frame.id());
            } else {
                String damage = String.valueOf(e.getMessage());
                log.warn("Not shipped to {}: {}", peerName, damage);
                book.damaged(next, new ShipStatus.Damage(frame.id(), frame.after(), damage));
            }
            return;
        }
        put(bytes);
        book.held(frame.id());
        meter.moved(frame.after(), frame.frameBytes());
    }

    /** The client has exhausted its space budget at the peer. */
    private static final class NoRoom extends IOException {}

    /**
     * Resends a frame that lies before the cursor, on its client's budget: the peer may have swept much of what a long job
     * sent.
     *
     * @return false if the frame is missing or corrupt here
     */
    private boolean sendAgain(UUID owner, ChunkId id) throws IOException {
        byte[] bytes;
        try {
            bytes = local.read(id);
        } catch (StoreException.Corrupt | StoreException.Missing e) {
            return false;
        }
        if (!takeRoom(owner, bytes.length)) {
            throw new NoRoom();
        }
        put(bytes);
        book.held(id);
        return true;
    }

    /** Commits a piece at the peer, giving it whatever it still lacks. */
    private void piece(ChunkStore.TailEntry frame, boolean missing) throws IOException {
        ChunkId id = frame.id();
        if (!missing) {
            book.committed(id);
            meter.had(frame.after(), frame.frameBytes());
            return;
        }
        if (connection.skips(id)) {
            meter.had(frame.after(), frame.frameBytes());
            return;
        }
        byte[] bytes;
        try {
            bytes = local.read(id);
        } catch (StoreException.Missing e) {
            return; // swept since the log was read
        } catch (StoreException.Corrupt e) {
            book.damaged(
                    next, new ShipStatus.Damage(id, frame.after(), String.valueOf(e.getMessage())));
            return;
        }
        UUID owner = PieceHeader.parse(bytes).record().client();
        Set<ChunkId> tried = new HashSet<>();
        for (int round = 0; ; round++) {
            Optional<List<ChunkId>> answer = commit(bytes);
            if (answer.isEmpty()) {
                book.stuck(next, new ShipStatus.Unshipped(id, frame.after(), List.of()));
                return;
            }
            List<ChunkId> lacks = answer.get();
            if (lacks.isEmpty()) {
                meter.moved(frame.after(), frame.frameBytes());
                book.committed(id);
                return;
            }
            boolean progress = false;
            try {
                for (ChunkId lacking : lacks) {
                    var _ = priority.takeTurn(this);
                    progress |= tried.add(lacking) && sendAgain(owner, lacking);
                }
                if (progress && round == LAST_SMALL_ROUND) {
                    offerAllBelow(owner, id);
                }
            } catch (NoRoom e) {
                progress = false;
            }
            if (!progress || round == COMMIT_ROUNDS) {
                // In a pool, the last member to finish commits the piece.
                boolean ofOthers = lacks.stream().allMatch(local.pooling()::isElsewhere);
                log.atLevel(ofOthers || book.isStuck(id) ? Level.DEBUG : Level.WARN)
                        .log(
                                "Backup {} stays unshipped to {}: {} frames are missing there",
                                id,
                                peerName,
                                lacks.size());
                book.stuck(
                        next,
                        new ShipStatus.Unshipped(
                                id, frame.after(), lacks.subList(0, Math.min(100, lacks.size()))));
                return;
            }
        }
    }

    /**
     * Offers all frames that are reachable from a piece. A commit reports only the topmost missing frames, so it would need a
     * round per level, and the client controls the manifest's depth. Uses two bits for each frame of the store.
     */
    private void offerAllBelow(UUID owner, ChunkId piece) throws IOException {
        settle();
        UUID pins = UUID.randomUUID();
        try {
            StoredFrameWalker walk = new StoredFrameWalker(local.frames(pins));
            walk.add(piece);
            List<ChunkId> ids = new ArrayList<>();
            while (walk.hasNext()) {
                ChunkId id = walk.next(_ -> {}); // the next commit reports frames that are missing here too
                if (!id.equals(piece)) {
                    ids.add(id);
                }
                if (ids.size() == OFFERED_AT_ONCE || !walk.hasNext()) {
                    offer(owner, ids);
                    ids.clear();
                }
            }
        } finally {
            local.release(pins);
        }
    }

    private void offer(UUID owner, List<ChunkId> ids) throws IOException {
        BitSet missing = missing(ids);
        for (int i = missing.nextSetBit(0); i >= 0; i = missing.nextSetBit(i + 1)) {
            var _ = priority.takeTurn(this);
            var _ = sendAgain(owner, ids.get(i));
        }
    }
}
