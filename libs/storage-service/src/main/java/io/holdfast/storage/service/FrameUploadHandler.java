package io.holdfast.storage.service;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.holdfast.agent.proto.v1.PutReply;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.StoreException;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.storage.client.ParsedPutRequest;
import io.holdfast.storage.service.ClientBudget.Kind;
import io.holdfast.transport.auth.RequestContextCheck;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives one stream of frames. The call's thread appends the frames of a request and only then asks for the
 * next, so one request is in memory. A second thread syncs behind it and acknowledges: while one fsync runs, frames
 * gather for the next. When too much of the sender is not yet durable, the stream waits for its own fsync.
 *
 * <p>A stream either takes one of a few slots, each with memory for a full window, or gets an {@link UploadGrants grant} for each
 * request.
 *
 * <p>However a stream ends, what it has appended is synced before its slot is free for another one.
 */
final class FrameUploadHandler implements StreamObserver<ParsedPutRequest> {
    private static final Logger log = LoggerFactory.getLogger(StorageService.class);
    private static final long SYNC_BATCH_BYTES = 4 << 20;
    private static final long SYNC_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(8);

    /** Covers the fixed cost of a frame: an index entry, memory and a share of an fsync. */
    private static final int MIN_CHARGE_BYTES = 4096;

    /** Limits the replies buffered for a slow sender; each takes thirty times its size in memory. */
    private static final int MAX_UNREAD_REPLY_BYTES = 1024;

    /** The interval of heartbeats to a sender that waits for a grant. */
    private static final long HEARTBEAT_SECONDS = 10;

    private final ChunkStore store;
    private final RequestContextCheck contextCheck;
    private final StorageSessionRegistry sessions;
    private final UploadGrants grants;
    private final SecurityAlarmSink alarms;
    private final ClientBudget budget;
    private final PeerIdentity peer;
    private final boolean isAgent;
    private final ServerCallStreamObserver<PutReply> replies;

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private StorageSessionRegistry.@Nullable Use sessionUse;
    private long appendedSequence;
    private long durableSequence;
    private long ackedSequence;

    /** This stream's part of the budget's unsynced bytes. */
    private long unsyncedBytes;

    private volatile int grantedBytes;
    private boolean awaitsGrant;
    private boolean halfClosed;
    private boolean ended;
    private boolean released;

    /** The last frame that may have reached the store. Accessed only by the call's thread. */
    private long offeredSequence;

    FrameUploadHandler(
            ChunkStore store,
            RequestContextCheck contextCheck,
            StorageSessionRegistry sessions,
            UploadGrants grants,
            SecurityAlarmSink alarms,
            PeerIdentity peer,
            ServerCallStreamObserver<PutReply> replies) {
        this.store = store;
        this.contextCheck = contextCheck;
        this.sessions = sessions;
        this.grants = grants;
        this.alarms = alarms;
        this.budget = sessions.budgets.of(peer);
        this.peer = peer;
        this.isAgent = peer.role().equals(PeerIdentity.AGENT_ROLE);
        this.replies = replies;
        replies.setOnCancelHandler(this::onCancelled);
        replies.setOnCloseHandler(this::end); // also after an Error
        replies.setOnReadyThreshold(MAX_UNREAD_REPLY_BYTES);
        replies.setOnReadyHandler(this::acknowledgeIfReady);
        replies.disableAutoRequest();
        replies.request(1);
    }

    @Override
    public void onNext(ParsedPutRequest frames) {
        try {
            handleRequest(frames);
            frames.recycle(); // the buffer of a refused request is not pooled
        } catch (IOException | RuntimeException e) {
            syncAfterAbort();
            fail(e);
        }
    }

    private void handleRequest(ParsedPutRequest frames) throws IOException {
        if (!frames.parseError.isEmpty()) {
            if (sessionUse != null) {
                banJob(sessionUse.session(), "A request is malformed: " + frames.parseError);
            }
            throw RpcErrors.refused("PutRequest is malformed: " + frames.parseError, "Correct the sender");
        }
        StorageSessionRegistry.Use current = sessionUse;
        if (current == null) {
            current = begin(frames);
        }
        StorageSessionRegistry.Session session = current.session();
        if (frames.askBytes != 0) {
            grant(session, frames);
            return;
        }
        if (frames.sequence != appendedSequence + 1) {
            throw RpcErrors.refused(
                    "Frame has sequence number %s, expected %s".formatted(frames.sequence, appendedSequence + 1),
                    "Number the frames of a stream 1, 2, 3, ...");
        }
        validateFrames(session, frames);
        long frameBytes = 0;
        long bytes = 0;
        for (int i = 0; i < frames.frameCount(); i++) {
            frameBytes += frames.length(i);
            bytes += Math.max(MIN_CHARGE_BYTES, frames.length(i));
        }
        if (session.needsGrants && frameBytes > grantedBytes) {
            throw RpcErrors.refused("Frames of " + frameBytes + " bytes came without a grant for them", "Ask first");
        }
        awaitOwnSync(bytes);
        if (session.hasEnded()) {
            throw StorageSessionRegistry.sessionEndedError(session.id);
        }
        session.chargeUpload(bytes, frameBytes);
        reserveSpace(frames.frameCount(), bytes);
        budget.release(Kind.SERVER_TIME, frameBytes * RequestTimeThrottle.CREDIT_NANOS_PER_BYTE);
        offeredSequence = appendedSequence + frames.frameCount();
        for (int i = 0; i < frames.frameCount(); i++) {
            session.store.append(frames.buffer, frames.offset(i), frames.length(i));
        }
        lock.lock();
        try {
            appendedSequence += frames.frameCount();
            chargeUnsynced(bytes);
            releaseGrant();
            changed.signalAll();
            if (!ended) {
                replies.request(1);
            }
        } finally {
            lock.unlock();
        }
    }

    private void grant(StorageSessionRegistry.Session session, ParsedPutRequest request) {
        if (!session.needsGrants
                || grantedBytes > 0
                || request.frameCount() > 0
                || request.askBytes < 0
                || request.askBytes > WireCodec.MAX_MESSAGE_BYTES) {
            throw RpcErrors.refused(
                    "A grant of " + request.askBytes + " bytes cannot be given",
                    "Ask where the session needs it, without frames, and for one request at a time");
        }
        withLock(() -> awaitsGrant = true);
        grants.acquire(budget, (int) request.askBytes);
        withLock(() -> {
            awaitsGrant = false;
            grantedBytes = (int) request.askBytes;
            if (ended) {
                releaseGrant();
            } else {
                replies.onNext(PutReply.newBuilder()
                        .setDurableSequence(ackedSequence)
                        .setGranted(true)
                        .build());
                replies.request(1);
            }
        });
    }

    private void withLock(Runnable step) {
        lock.lock();
        try {
            step.run();
        } finally {
            lock.unlock();
        }
    }

    /** Requires the lock. */
    private void releaseGrant() {
        if (grantedBytes > 0) {
            grants.release(budget, grantedBytes);
            grantedBytes = 0;
        }
    }

    /** While the sender is over its budget of unsynced bytes, waits for this stream's earlier frames to be synced. */
    private void awaitOwnSync(long bytes) {
        lock.lock();
        try {
            while (!ended && unsyncedBytes > 0 && !budget.allows(Kind.UNSYNCED_BYTES, bytes)) {
                changed.awaitUninterruptibly();
            }
        } finally {
            lock.unlock();
        }
    }

    /** Requires the lock. Does nothing once the stream has released its resources. */
    private void chargeUnsynced(long bytes) {
        if (!released) {
            unsyncedBytes += bytes;
            budget.charge(Kind.UNSYNCED_BYTES, bytes);
        }
    }

    /** A client takes space from its budget; the other site's storage may take all but what the node itself needs. */
    private void reserveSpace(int frames, long bytes) throws IOException {
        if (!isAgent) {
            if (store.usage().freeForReplication() < bytes) {
                requireWorkingStore();
                throw new StoreException.Full(
                        "No space left on the storage's disk except its node's reserve; see: holdfast status");
            }
            return;
        }
        budget.acquire(Kind.INDEX_ENTRIES, frames);
        try {
            budget.acquire(Kind.STORED_BYTES, bytes);
        } catch (StatusRuntimeException full) {
            requireWorkingStore();
            sessions.budgets.recordBackupRefused(store.usage().freeBytes());
            throw full;
        }
    }

    /** A failed store must not be reported as full: a pool's backup goes on without a failed member, but ends at a full one. */
    private void requireWorkingStore() throws IOException {
        Optional<String> failure = store.failure();
        if (failure.isPresent()) {
            throw new IOException("The store accepts no data: " + failure.get());
        }
    }

    /** Validates all frames before any is appended. A correct agent never fails this, so the job of one that does is banned. */
    private void validateFrames(StorageSessionRegistry.Session session, ParsedPutRequest frames)
            throws StoreException.Corrupt {
        for (int i = 0; i < frames.frameCount(); i++) {
            Frame.Header header;
            try {
                header = Frame.parse(frames.buffer, frames.offset(i), frames.length(i));
            } catch (StoreException.Corrupt e) {
                banJob(session, String.valueOf(e.getMessage()));
                throw e;
            }
            if (header.kind() == FrameKind.PIECE) {
                String reason = "Frame " + (frames.sequence + i) + " is a PIECE";
                banJob(session, reason);
                throw RpcErrors.refused(reason, "Send a PIECE by CommitPiece");
            }
        }
    }

    private void banJob(StorageSessionRegistry.Session session, String reason) {
        if (isAgent) {
            alarms.raise(
                    peer.uri(),
                    SecurityAlarmSink.NO_FRAME,
                    "Job %s of client %s is no longer served by this storage. %s"
                            .formatted(
                                    sessions.banJob(session),
                                    session.ticket.getFields().getClientName(),
                                    reason));
        }
    }

    /**
     * Syncs the frames of an aborted stream, or a client could fill the store's memory with unsynced frames. Runs on the call's
     * thread, so nothing is appended meanwhile.
     */
    private void syncAfterAbort() {
        if (offeredSequence <= durableSequence()) {
            return;
        }
        offeredSequence = 0;
        try {
            store.sync();
        } catch (IOException | RuntimeException e) {
            log.warn("Frames of a stream that broke off are not synced: {}", e.getMessage());
        }
    }

    private long durableSequence() {
        lock.lock();
        try {
            return durableSequence;
        } finally {
            lock.unlock();
        }
    }

    /** Binds the stream to the session in its first message. Chunks are accepted in any epoch. */
    private StorageSessionRegistry.Use begin(ParsedPutRequest frames) {
        if (frames.context == null) {
            throw RpcErrors.refused(
                    "The first PutRequest of a stream has no context", "Send context and session in the first message");
        }
        contextCheck.acceptStale(frames.context);
        StorageSessionRegistry.Use begun = sessions.use(frames.session, peer, StorageService.WRITE_PURPOSES);
        try {
            budget.acquire(Kind.WRITE_STREAMS, streamSlots(begun));
        } catch (RuntimeException e) {
            begun.close();
            throw e;
        }
        lock.lock();
        try {
            sessionUse = begun;
            if (ended) {
                release();
            } else {
                Thread.ofVirtual().name("put-sync").start(() -> runSyncLoop(begun.session()));
            }
        } finally {
            lock.unlock();
        }
        return begun;
    }

    private static int streamSlots(StorageSessionRegistry.Use sessionUse) {
        return sessionUse.session().needsGrants ? 0 : 1;
    }

    @Override
    public void onError(Throwable why) {
        onCancelled();
    }

    private void onCancelled() {
        syncAfterAbort();
        end();
    }

    @Override
    public void onCompleted() {
        lock.lock();
        try {
            halfClosed = true;
            if (sessionUse == null && !ended) {
                ended = true;
                replies.onCompleted(); // a stream without frames
            }
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    private void runSyncLoop(StorageSessionRegistry.Session session) {
        try {
            while (awaitWork()) {
                syncOnce(session);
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
            while (!ended && appendedSequence == durableSequence && !halfClosed) {
                if (!changed.await(HEARTBEAT_SECONDS, TimeUnit.SECONDS) && awaitsGrant && !ended && replies.isReady()) {
                    replies.onNext(PutReply.newBuilder()
                            .setDurableSequence(ackedSequence)
                            .build());
                }
            }
            long nanos = SYNC_DELAY_NANOS;
            while (!ended && !halfClosed && unsyncedBytes < SYNC_BATCH_BYTES && nanos > 0) {
                nanos = changed.awaitNanos(nanos);
            }
            if (!ended && halfClosed && appendedSequence == durableSequence) {
                acknowledge();
                ended = true;
                replies.onCompleted();
            }
            return !ended;
        } finally {
            lock.unlock();
        }
    }

    private void syncOnce(StorageSessionRegistry.Session session) throws IOException {
        long target;
        long bytes;
        lock.lock();
        try {
            target = appendedSequence;
            bytes = unsyncedBytes;
        } finally {
            lock.unlock();
        }
        store.sync();
        sessions.chargeMemory(session);
        lock.lock();
        try {
            durableSequence = target;
            chargeUnsynced(-bytes);
            changed.signalAll();
            acknowledgeIfReady();
        } finally {
            lock.unlock();
        }
    }

    /** Acknowledgements are cumulative, so none is queued for a sender that is not reading. */
    private void acknowledgeIfReady() {
        lock.lock();
        try {
            if (!ended && replies.isReady()) {
                acknowledge();
            }
        } finally {
            lock.unlock();
        }
    }

    /** Requires the lock. */
    private void acknowledge() {
        if (ackedSequence < durableSequence) {
            ackedSequence = durableSequence;
            replies.onNext(
                    PutReply.newBuilder().setDurableSequence(ackedSequence).build());
        }
    }

    private void fail(Throwable thrown) {
        lock.lock();
        try {
            if (!ended) {
                replies.onError(ErrorRedactor.toStatus(peer, thrown));
            }
            end();
        } finally {
            lock.unlock();
        }
    }

    /** Idempotent; called from either thread. */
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

    private void release() {
        if (sessionUse != null && !released) {
            chargeUnsynced(-unsyncedBytes);
            released = true;
            sessionUse.close();
            budget.release(Kind.WRITE_STREAMS, streamSlots(sessionUse));
            releaseGrant();
        }
    }
}
