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
 * Serves one read stream: receives ids and returns verified frames in the same order. All methods run in the call's own thread, one
 * at a time; frames are read only when the socket takes more.
 */
final class FrameReadHandler implements StreamObserver<ReadRequest> {
    static final int MAX_IDS = 1024;

    /** Frames are batched up to this size, because each reply costs as much as decrypting several small frames. */
    private static final int GATHER_BYTES = 256 << 10;

    /** A batch is sent after this time at the latest, so that the agent does not time out on a slow disk. */
    private static final long GATHER_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final int READY_BYTES = 2 << 20;
    private static final Set<Purpose> PURPOSES =
            Set.of(Purpose.RESTORE, Purpose.BACKUP, Purpose.REPLICATE);

    private final RequestContextCheck check;
    private final StorageSessionRegistry sessions;
    private final ClientBudget budget;
    private final RequestTimeThrottle time;
    private final PeerIdentity peer;
    private final ServerCallStreamObserver<ReadReply> replies;
    private final ArrayDeque<ChunkId> wanted = new ArrayDeque<>();
    private StorageSessionRegistry.@Nullable Use use;
    private boolean halfClosed;
    private boolean ended;
    private boolean asked;
    private boolean together;
    private boolean placed;

    FrameReadHandler(
            RequestContextCheck check,
            StorageSessionRegistry sessions,
            RequestTimeThrottle time,
            PeerIdentity peer,
            ServerCallStreamObserver<ReadReply> replies) {
        this.check = check;
        this.sessions = sessions;
        this.budget = sessions.budgets.of(peer);
        this.time = time;
        this.peer = peer;

        this.replies = replies;
        replies.setOnReadyThreshold(READY_BYTES);
        replies.setOnReadyHandler(this::pump);
        replies.setOnCancelHandler(this::gone);
        replies.setOnCloseHandler(this::gone);
        replies.disableAutoRequest();
        ask();
    }

    @Override
    public void onNext(ReadRequest request) {
        asked = false;
        try {
            if (use == null) {
                begin(request);
            }
            wanted.addAll(WireCodec.chunkIds(request.getIds(), MAX_IDS));
        } catch (RuntimeException e) {
            fail(e);
            return;
        }
        pump();
    }

    private void begin(ReadRequest request) {
        check.acceptStale(request.getContext());
        StorageSessionRegistry.Use begun = sessions.use(request.getSession(), peer, PURPOSES);
        try {
            budget.acquire(Kind.READ_STREAMS, 1);
        } catch (RuntimeException e) {
            begun.close();
            throw e;
        }
        use = begun;
        placed = true;
        together = request.getTogether();
    }

    @Override
    public void onError(Throwable why) {
        gone();
    }

    /** Called when the call has ended in any way and no reply is buffered. */
    private void gone() {
        end();
        leave();
    }

    @Override
    public void onCompleted() {
        halfClosed = true;
        pump();
    }

    private void pump() {
        try {
            StorageSessionRegistry.Use current = use;
            while (!ended && current != null && !wanted.isEmpty() && replies.isReady()) {
                serve(current.session());
                sessions.weigh(current.session());
            }
        } catch (IOException | RuntimeException e) {
            fail(e);
        }
        if (ended) {
            return;
        }
        if (wanted.isEmpty() && halfClosed) {
            end();
            replies.onCompleted();
        } else if (wanted.size() < MAX_IDS && !halfClosed) {
            ask();
        }
    }

    /** Restoring file content is not charged as server time: it may take as long as the disk needs. */
    private void serve(StorageSessionRegistry.Session session) throws IOException {
        if (session.purpose == Purpose.RESTORE && !session.ticket.getNamesOnly()) {
            reply(session);
            return;
        }
        var _ =
                time.charged(
                        peer,
                        () -> {
                            reply(session);
                            return true;
                        });
    }

    /** Sends the next batch. If a frame cannot be read, still sends those before it. */
    private void reply(StorageSessionRegistry.Session session) throws IOException {
        ReadReply.Builder reply = ReadReply.newBuilder();
        long began = System.nanoTime();
        int bytes = 0;
        try {
            do {
                byte[] frame = readNext(session);
                reply.addFrames(UnsafeByteOperations.unsafeWrap(frame));
                bytes += frame.length;
            } while (together
                    && bytes < GATHER_BYTES
                    && !wanted.isEmpty()
                    && System.nanoTime() - began < GATHER_NANOS);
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
        if (session.ended()) {
            throw StorageSessionRegistry.ended(session.id); // nobody would release what a read pins
        }
        session.store.ahead(wanted);
        return session.store.read(wanted.remove());
    }

    private void ask() {
        if (!asked) {
            asked = true;
            replies.request(1);
        }
    }

    private void fail(Throwable thrown) {
        if (!ended) {
            end();
            replies.onError(ErrorRedactor.status(peer, thrown));
        }
    }

    private void end() {
        if (!ended) {
            ended = true;
            wanted.clear();
            if (use != null) {
                use.close();
            }
            // Stream slots bound the buffered replies, so a stream with a backlog keeps its slot
            // until it has drained.
            if (replies.isReady()) {
                leave();
            }
        }
    }

    private void leave() {
        if (placed) {
            placed = false;
            budget.release(Kind.READ_STREAMS, 1);
        }
    }
}
