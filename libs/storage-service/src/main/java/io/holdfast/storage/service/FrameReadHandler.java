package io.holdfast.storage.service;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.holdfast.agent.proto.v1.OpenSessionRequest.Purpose;
import io.holdfast.agent.proto.v1.ReadReply;
import io.holdfast.agent.proto.v1.ReadRequest;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.ReadPlanner;
import io.holdfast.storage.service.ClientBudget.Kind;
import io.holdfast.transport.auth.RequestContextCheck;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Serves one read stream: receives ids and returns their frames in the same order. All methods run in the call's own thread, one
 * at a time; frames are read only when the socket takes more.
 */
final class FrameReadHandler implements StreamObserver<ReadRequest> {
    static final int MAX_IDS_PER_REQUEST = 1024;

    /** Frames are batched up to this size, because each reply costs as much as decrypting several small frames. */
    private static final int BATCH_BYTES = 256 << 10;

    /** A batch is sent after this time at the latest, so that the agent does not time out on a slow disk. */
    private static final long MAX_BATCH_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final int READY_THRESHOLD_BYTES = 2 << 20;
    private static final Set<Purpose> PURPOSES = Set.of(Purpose.RESTORE, Purpose.BACKUP, Purpose.REPLICATE);

    private final RequestContextCheck contextCheck;
    private final StorageSessionRegistry sessions;
    private final ClientBudget budget;
    private final RequestTimeThrottle throttle;
    private final PeerIdentity peer;
    private final ServerCallStreamObserver<ReadReply> replies;
    private final ReadPlanner planner;
    private final ArrayDeque<ChunkId> pendingIds = new ArrayDeque<>();
    private StorageSessionRegistry.@Nullable Use sessionUse;
    private boolean halfClosed;
    private boolean ended;
    private boolean nextRequested;
    private boolean batchReplies;
    private boolean unverified;
    private boolean holdsStreamSlot;

    FrameReadHandler(
            ChunkStore store,
            RequestContextCheck contextCheck,
            StorageSessionRegistry sessions,
            RequestTimeThrottle throttle,
            PeerIdentity peer,
            ServerCallStreamObserver<ReadReply> replies) {
        this.planner = new ReadPlanner(store::planReads);
        this.contextCheck = contextCheck;
        this.sessions = sessions;
        this.budget = sessions.budgets.of(peer);
        this.throttle = throttle;
        this.peer = peer;

        this.replies = replies;
        replies.setOnReadyThreshold(READY_THRESHOLD_BYTES);
        replies.setOnReadyHandler(this::sendWhileReady);
        replies.setOnCancelHandler(this::onCallClosed);
        replies.setOnCloseHandler(this::onCallClosed);
        replies.disableAutoRequest();
        requestNext();
    }

    @Override
    public void onNext(ReadRequest request) {
        nextRequested = false;
        try {
            if (sessionUse == null) {
                begin(request);
            }
            pendingIds.addAll(WireCodec.chunkIds(request.getIds(), MAX_IDS_PER_REQUEST));
        } catch (RuntimeException e) {
            fail(e);
            return;
        }
        sendWhileReady();
    }

    private void begin(ReadRequest request) {
        contextCheck.acceptStale(request.getContext());
        StorageSessionRegistry.Use begun = sessions.use(request.getSession(), peer, PURPOSES);
        try {
            budget.acquire(Kind.READ_STREAMS, 1);
        } catch (RuntimeException e) {
            begun.close();
            throw e;
        }
        sessionUse = begun;
        holdsStreamSlot = true;
        batchReplies = request.getTogether();
        unverified = request.getUnverified();
    }

    @Override
    public void onError(Throwable why) {
        onCallClosed();
    }

    /** Called when the call has ended in any way and no reply is buffered. */
    private void onCallClosed() {
        end();
        releaseStreamSlot();
    }

    @Override
    public void onCompleted() {
        halfClosed = true;
        sendWhileReady();
    }

    private void sendWhileReady() {
        try {
            StorageSessionRegistry.Use current = sessionUse;
            while (!ended && current != null && !pendingIds.isEmpty() && replies.isReady()) {
                serve(current.session());
                sessions.chargeMemory(current.session());
            }
        } catch (IOException | RuntimeException e) {
            fail(e);
        }
        if (ended) {
            return;
        }
        if (pendingIds.isEmpty() && halfClosed) {
            end();
            replies.onCompleted();
        } else if (pendingIds.size() < MAX_IDS_PER_REQUEST && !halfClosed) {
            requestNext();
        }
    }

    /** Restoring file content is not charged as server time: it may take as long as the disk needs. */
    private void serve(StorageSessionRegistry.Session session) throws IOException {
        if (session.purpose == Purpose.RESTORE && !session.ticket.getNamesOnly()) {
            sendBatch(session);
            return;
        }
        var _ = throttle.runCharged(peer, () -> {
            sendBatch(session);
            return true;
        });
    }

    /** Sends the next batch. If a frame cannot be read, still sends those before it. */
    private void sendBatch(StorageSessionRegistry.Session session) throws IOException {
        ReadReply.Builder reply = ReadReply.newBuilder();
        long began = System.nanoTime();
        int bytes = 0;
        try {
            do {
                byte[] frame = readNext(session);
                reply.addFrames(UnsafeByteOperations.unsafeWrap(frame));
                bytes += frame.length;
            } while (batchReplies
                    && bytes < BATCH_BYTES
                    && !pendingIds.isEmpty()
                    && System.nanoTime() - began < MAX_BATCH_NANOS);
        } finally {
            if (bytes > 0) {
                replies.onNext(reply.build());
            }
        }
    }

    private byte[] readNext(StorageSessionRegistry.Session session) throws IOException {
        if (Context.current().isCancelled()) {
            throw Status.CANCELLED.asRuntimeException(); // each frame may have to be fetched
        }
        if (session.hasEnded()) {
            throw StorageSessionRegistry.sessionEndedError(session.id); // nobody would release what a read pins
        }
        session.store.prefetch(pendingIds);
        if (session.purpose != Purpose.BACKUP && !session.ticket.getNamesOnly()) {
            planner.beforeRead(pendingIds);
        }
        ChunkId id = pendingIds.remove();
        return unverified ? session.store.readUnverified(id) : session.store.read(id);
    }

    private void requestNext() {
        if (!nextRequested) {
            nextRequested = true;
            replies.request(1);
        }
    }

    private void fail(Throwable thrown) {
        if (!ended) {
            end();
            replies.onError(ErrorRedactor.toStatus(peer, thrown));
        }
    }

    private void end() {
        if (!ended) {
            ended = true;
            pendingIds.clear();
            if (sessionUse != null) {
                sessionUse.close();
            }
            // Stream slots bound the buffered replies, so a stream with a backlog keeps its slot
            // until it has drained.
            if (replies.isReady()) {
                releaseStreamSlot();
            }
        }
    }

    private void releaseStreamSlot() {
        if (holdsStreamSlot) {
            holdsStreamSlot = false;
            budget.release(Kind.READ_STREAMS, 1);
        }
    }
}
