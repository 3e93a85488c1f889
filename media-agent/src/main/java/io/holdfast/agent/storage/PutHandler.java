package io.holdfast.agent.storage;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.holdfast.agent.Alarms;
import io.holdfast.agent.proto.v1.OpenSessionRequest.Purpose;
import io.holdfast.agent.proto.v1.PutReply;
import io.holdfast.agent.tls.PeerIdentity;
import io.holdfast.agent.wire.ContextCheck;
import io.holdfast.agent.wire.Errors;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.Filler;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.gc.FrameSet;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One stream of frames. The call's thread appends the frames of a request and only then asks for the
 * next, so one request is in memory. A second thread syncs behind it and acknowledges: while one fsync runs, frames
 * gather for the next. When too much of the sender is not yet durable, its frames wait ({@link Writes}).
 *
 * <p>However a stream ends, what it has appended is synced before its place is free for another one.
 *
 * <p>An agent's session knows a frame from its acknowledgement on, and {@link AnswerTimes} says when that is.
 */
final class PutHandler implements StreamObserver<PutFrames> {
    private static final Logger log = LoggerFactory.getLogger(StorageService.class);
    private static final long GATHER_BYTES = 4 << 20;
    private static final long GATHER_NANOS = TimeUnit.MILLISECONDS.toNanos(8);

    /** What a frame counts for at least: an entry of an index, a place in memory, a part of an fsync. */
    private static final int LEAST_BYTES = 4096;

    /** Answers that may wait until the sender has room: each takes thirty times its bytes in memory. */
    private static final int UNREAD_BYTES = 1024;

    private static final Set<Purpose> PURPOSES = Set.of(Purpose.BACKUP, Purpose.REPLICATE);

    private final ChunkStore store;
    private final ContextCheck check;
    private final Sessions sessions;
    private final Alarms alarms;
    private final Slots streams;
    private final Efforts.Effort effort;
    private final PeerIdentity peer;
    private final boolean agent;
    private final ServerCallStreamObserver<PutReply> replies;

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private Sessions.@Nullable Use use;
    private FrameSet pending = new FrameSet();
    private long appended;
    private long durable;
    private long told;
    private int unsyncedBytes;

    /** Of the sender's {@link Writes}: the unsynced bytes, and those of the request that is being appended. */
    private int roomTaken;

    private boolean halfClosed;
    private boolean ended;

    /** The last frame that the store may have got. Of the call's thread alone. */
    private long offered;

    PutHandler(
            ChunkStore store,
            ContextCheck check,
            Sessions sessions,
            Alarms alarms,
            Slots streams,
            Efforts.Effort effort,
            PeerIdentity peer,
            ServerCallStreamObserver<PutReply> replies) {
        this.store = store;
        this.check = check;
        this.sessions = sessions;
        this.alarms = alarms;
        this.streams = streams;
        this.effort = effort;
        this.peer = peer;
        this.agent = peer.role().equals(PeerIdentity.AGENT);
        this.replies = replies;
        replies.setOnCancelHandler(this::cancelled);
        replies.setOnCloseHandler(this::end); // also after an Error
        replies.setOnReadyThreshold(UNREAD_BYTES);
        replies.setOnReadyHandler(this::tellIfRoom);
        replies.disableAutoRequest();
        replies.request(1);
    }

    @Override
    public void onNext(PutFrames frames) {
        long now = System.nanoTime();
        try {
            take(frames);
            frames.recycle(); // what is refused leaves nothing behind
        } catch (IOException | RuntimeException e) {
            syncRest();
            if (use != null) {
                use.session().times.beforeRefusal(now);
            }
            fail(e);
        }
    }

    private void take(PutFrames frames) throws IOException {
        if (!frames.malformed.isEmpty()) {
            if (use != null) {
                bar(use.session(), "A request is malformed: " + frames.malformed);
            }
            throw Errors.refused(
                    "PutRequest is malformed: " + frames.malformed, "Correct the sender");
        }
        Sessions.Use current = use;
        if (current == null) {
            current = begin(frames);
        }
        Sessions.Session session = current.session();
        if (frames.sequence != appended + 1) {
            throw Errors.refused(
                    "Frame has sequence number " + frames.sequence + ", expected " + (appended + 1),
                    "Number the frames of a stream 1, 2, 3, ...");
        }
        List<Share.Counted> counted = requireFrames(session, frames);
        long frameBytes = 0;
        long bytes = 0;
        for (int i = 0; i < frames.count(); i++) {
            frameBytes += frames.length(i);
            bytes += Math.max(LEAST_BYTES, counted.get(i).kind().room(frames.length(i)));
        }
        int room = takeRoom(bytes);
        if (session.ended()) {
            throw Sessions.ended(session.id);
        }
        session.send(frames.count(), bytes, frameBytes);
        requireRoom(session, counted, bytes);
        effort.sent(frameBytes);
        FrameSet taken = new FrameSet();
        offered = appended + frames.count();
        session.times.append(() -> {
            for (int i = 0; i < frames.count(); i++) {
                int number =
                        session.store.append(frames.buffer, frames.offset(i), frames.length(i));
                if (number >= 0) {
                    taken.add(number);
                    sessions.took(session, number, frames.length(i));
                }
            }
        });
        lock.lock();
        try {
            pending.addAll(taken);
            appended += frames.count();
            unsyncedBytes += room;
            changed.signalAll();
            if (!ended) {
                replies.request(1);
            }
        } finally {
            lock.unlock();
        }
    }

    private int takeRoom(long bytes) {
        int room = effort.writes.take(bytes);
        lock.lock();
        try {
            roomTaken += room;
            if (released) {
                giveRoom(room);
            }
            return room;
        } finally {
            lock.unlock();
        }
    }

    /** Holds the lock. A stream that has ended has given all back. */
    private void giveRoom(int bytes) {
        int given = Math.min(bytes, roomTaken);
        roomTaken -= given;
        effort.writes.give(given);
    }

    /**
     * A client must not take the room that others need, nor the other site's storage what the node itself needs to go
     * on. How much there is exactly is not told: it would say whether a frame was new.
     */
    private void requireRoom(Sessions.Session session, List<Share.Counted> counted, long bytes)
            throws StoreException.Full {
        ChunkStore.Usage usage = store.usage();

        if (!agent) {
            if (usage.roomBytes() < bytes) {
                throw new StoreException.Full(
                        "No space left on the storage's disk but what its node needs; see: holdfast"
                                + " status");
            }
            return;
        }
        Optional<String> why =
                session.noRoom()
                        .or(() -> noRoom(session, usage, counted.size(), usage.freeBytes() - bytes))
                        .or(() -> noRoomForManifests(session, usage, counted));
        if (why.isPresent()) {
            session.noRoom(why.get());
            throw new StoreException.Full(why.get() + "; see: holdfast status");
        }
    }

    private Optional<String> noRoom(
            Sessions.Session session, ChunkStore.Usage usage, int frames, long left) {
        if (left < session.leaves(usage)) {
            sessions.shares.refused(usage.freeBytes());
            return Optional.of(
                    "No space left for this client on the storage's disk: the rest is kept for"
                            + " other clients, replication and the cluster's own record");
        }
        if (!store.hasBucket() && left < session.leavesUnbounded(usage)) {
            sessions.shares.refused(usage.freeBytes());
            return Optional.of(
                    "No space left for this client: under a lock and without a quota it gets half of the free room. If it is meant to send so much:"
                            + " holdfast client set "
                            + session.ticket.getFields().getClientName()
                            + " --quota SIZE");
        }
        if (usage.freeFrames() < frames) {
            return Optional.of(
                    "No room left for clients: the storage's index takes the memory that the server"
                            + " has for it");
        }
        if (usage.freeFrames() - frames < session.leavesFrames(usage)) {
            return Optional.of(
                    "No room left for this client, which has sent very many chunks: the rest of the"
                            + " storage's index is kept for other clients. Servers with more memory"
                            + " (-Xmx) have more room");
        }
        return Optional.empty();
    }

    private Optional<String> noRoomForManifests(
            Sessions.Session session, ChunkStore.Usage usage, List<Share.Counted> counted) {
        long most = sessions.shares.mostManifestBytes(store.hasBucket() ? usage.diskBytes() : 0);
        for (Share.Counted frame : counted) {
            if (!session.share.fitsWalks(frame, usage)) {
                return Optional.of(
                        "No room left for this client today: its lists of files name more chunks than the storage's whole index holds. Servers with more memory (-Xmx) have more room");
            }
            if (!session.share.fitsManifests(frame.kind(), frame.bytes(), most)) {
                return Optional.of(
                        "No space left for this client's lists of files: those of two weeks may take an eighth of the disk of a node that has a bucket,"
                                + " at either site. If it really has so many folders, enlarge that disk");
            }
        }
        return Optional.empty();
    }

    /** Before the first of them is appended. No honest agent fails here, so one that does loses its job. @return what counts of each */
    private List<Share.Counted> requireFrames(Sessions.Session session, PutFrames frames)
            throws StoreException.Corrupt {
        List<Share.Counted> counted = new ArrayList<>(frames.count());
        for (int i = 0; i < frames.count(); i++) {
            try {
                Frame.Header header =
                        Frame.parse(frames.buffer, frames.offset(i), frames.length(i));
                if (agent && Filler.is(header)) {
                    // The other site would drop it, and never have his piece whole.
                    throw new StoreException.Corrupt("Not a frame: its domain is that of filler");
                }
                counted.add(Share.Counted.of(header));
            } catch (StoreException.Corrupt e) {
                bar(session, String.valueOf(e.getMessage()));
                throw e;
            }
            if (counted.getLast().kind() == FrameKind.PIECE) {
                String what = "Frame " + (frames.sequence + i) + " is a PIECE";
                bar(session, what);
                throw Errors.refused(what, "Send a PIECE by CommitPiece");
            }
        }
        return counted;
    }

    private void bar(Sessions.Session session, String what) {
        if (agent) {
            alarms.raise(
                    peer.uri(),
                    Alarms.NO_FRAME,
                    "Job %s of client %s is served no more by this storage. %s"
                            .formatted(
                                    sessions.bar(session),
                                    session.ticket.getFields().getClientName(),
                                    what));
        }
    }

    /**
     * For a stream that breaks off; in the call's thread, so nothing is appended meanwhile. Else a client could leave frames
     * in the store's memory, stream after stream, that nobody syncs. It takes as long as an acknowledgement.
     */
    private void syncRest() {
        Sessions.Use current = use;
        if (current == null || offered <= durable()) {
            return;
        }
        offered = 0;
        try {
            effort.writes.sync(() -> current.session().times.sync(store::sync));
        } catch (IOException | RuntimeException e) {
            log.warn("Frames of a stream that broke off are not synced: {}", e.getMessage());
        }
    }

    private long durable() {
        lock.lock();
        try {
            return durable;
        } finally {
            lock.unlock();
        }
    }

    /** The first message says whose stream this is. Chunks are welcome in any epoch. */
    private Sessions.Use begin(PutFrames frames) {
        if (frames.context == null) {
            throw Errors.refused(
                    "The first PutRequest of a stream has no context",
                    "Send context and session in the first message");
        }
        check.acceptStale(frames.context);
        Sessions.Use begun = sessions.use(frames.session, peer, PURPOSES);
        try {
            streams.take(peer);
        } catch (RuntimeException e) {
            begun.close();
            throw e;
        }
        lock.lock();
        try {
            use = begun;
            if (ended) {
                release();
            } else {
                Thread.ofVirtual().name("put-sync").start(() -> syncAll(begun.session()));
            }
        } finally {
            lock.unlock();
        }
        return begun;
    }

    @Override
    public void onError(Throwable why) {
        cancelled();
    }

    private void cancelled() {
        syncRest();
        end();
    }

    @Override
    public void onCompleted() {
        lock.lock();
        try {
            halfClosed = true;
            if (use == null && !ended) {
                ended = true;
                replies.onCompleted(); // a stream without frames
            }
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    private void syncAll(Sessions.Session session) {
        try {
            while (awaitWork()) {
                effort.writes.sync(() -> syncOnce(session));
            }
        } catch (IOException | RuntimeException e) {
            fail(e);
        } catch (InterruptedException e) {
            fail(e);
            Thread.currentThread().interrupt();
        } finally {
            end();
        }
    }

    /** Waits until there is enough to sync; false at the end of the stream. */
    private boolean awaitWork() throws InterruptedException {
        lock.lock();
        try {
            while (!ended && appended == durable && !halfClosed) {
                changed.await();
            }
            long nanos = GATHER_NANOS;
            while (!ended && !halfClosed && unsyncedBytes < GATHER_BYTES && nanos > 0) {
                nanos = changed.awaitNanos(nanos);
            }
            if (!ended && halfClosed && appended == durable) {
                tell();
                ended = true;
                replies.onCompleted();
            }
            return !ended;
        } finally {
            lock.unlock();
        }
    }

    private void syncOnce(Sessions.Session session) throws IOException {
        FrameSet covered;
        long target;
        int bytes;
        lock.lock();
        try {
            target = appended;
            bytes = unsyncedBytes;
            covered = pending;
            pending = new FrameSet();
        } finally {
            lock.unlock();
        }
        session.times.sync(store::sync);
        session.store.acknowledge(covered);
        sessions.weigh(session);
        lock.lock();
        try {
            durable = target;
            unsyncedBytes -= bytes;
            giveRoom(bytes);
            tellIfRoom();
        } finally {
            lock.unlock();
        }
    }

    /** An answer says all that those before it would have said, so none is kept for a sender that does not read. */
    private void tellIfRoom() {
        lock.lock();
        try {
            if (!ended && replies.isReady()) {
                tell();
            }
        } finally {
            lock.unlock();
        }
    }

    /** Holds the lock. */
    private void tell() {
        if (told < durable) {
            told = durable;
            replies.onNext(PutReply.newBuilder().setDurableSequence(told).build());
        }
    }

    private void fail(Throwable thrown) {
        lock.lock();
        try {
            if (!ended) {
                replies.onError(Discreet.status(peer, thrown));
            }
            end();
        } finally {
            lock.unlock();
        }
    }

    /** Ends the stream, whoever notices first. */
    private void end() {
        lock.lock();
        try {
            ended = true;
            release();
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    private boolean released;

    private void release() {
        if (use != null && !released) {
            released = true;
            giveRoom(roomTaken);
            use.close();
            streams.give(peer);
        }
    }
}
