package io.holdfast.agent.storage;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.holdfast.agent.proto.v1.OpenSessionRequest.Purpose;
import io.holdfast.agent.proto.v1.ReadReply;
import io.holdfast.agent.proto.v1.ReadRequest;
import io.holdfast.agent.storage.AnswerTimes.Source;
import io.holdfast.agent.tls.PeerIdentity;
import io.holdfast.agent.wire.ContextCheck;
import io.holdfast.agent.wire.Wire;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One stream of reads: ids come in, frames go out in the same order, each verified by the store. All
 * methods run in the call's own thread, one at a time; frames are read only when the socket takes more.
 */
final class ReadHandler implements StreamObserver<ReadRequest> {
    /** Ids in one request. */
    static final int MAX_IDS = 1024;

    /** A reply is sent when it has so much: it costs both sides as much as opening some small frames. */
    private static final int GATHER_BYTES = 256 << 10;

    /** Nodes are gathered no longer: {@link Efforts} counts only the beginning of a long piece of work. */
    private static final long GATHER_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** So much content is read before any of it is sent: it {@linkplain AnswerTimes#afterContent waits} once for all. */
    private static final int CONTENT_BYTES = 2 << 20;

    /** So much is read ahead for an agent, and hidden by one long wait. Most of it is then read again: the heap has no room for it. */
    private static final int WINDOW_BYTES = 16 << 20;

    /** For so long what was read ahead counts as being in memory. An agent that stalls could have it pushed out. */
    private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final SecureRandom RANDOM = new SecureRandom();
    private static final int READY_BYTES = 2 << 20;
    private static final Set<Purpose> PURPOSES =
            Set.of(Purpose.RESTORE, Purpose.BACKUP, Purpose.REPLICATE);

    private final ContextCheck check;
    private final Sessions sessions;
    private final Slots streams;
    private final Efforts.Effort effort;
    private final PeerIdentity peer;
    private final Source source;
    private final ServerCallStreamObserver<ReadReply> replies;
    private final ArrayDeque<ChunkId> wanted = new ArrayDeque<>();
    private Sessions.@Nullable Use use;
    private boolean halfClosed;
    private boolean ended;
    private boolean asked;
    private boolean together;
    private boolean placed;

    /** How many of the first ids that are wanted were read ahead. */
    private int readAhead;

    private long readAheadAt;

    /** Of the content that is gathered: the farthest. Null while there is none. */
    private @Nullable Source gathered;

    /** How long it has read for a restore. */
    private long lentNanos;

    /** @param source the farthest place where the store keeps chunks */
    ReadHandler(
            ContextCheck check,
            Sessions sessions,
            Slots streams,
            Efforts.Effort effort,
            PeerIdentity peer,
            Source source,
            ServerCallStreamObserver<ReadReply> replies) {
        this.check = check;
        this.sessions = sessions;
        this.streams = streams;
        this.effort = effort;
        this.peer = peer;
        this.source = peer.role().equals(PeerIdentity.AGENT) ? source : Source.MEMORY;
        this.replies = replies;
        replies.setOnReadyThreshold(READY_BYTES);
        replies.setOnReadyHandler(this::pump);
        replies.setOnCancelHandler(this::cancelled);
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
            wanted.addAll(Wire.chunkIds(request.getIds(), MAX_IDS));
        } catch (RuntimeException e) {
            fail(e);
            return;
        }
        pump();
    }

    private void begin(ReadRequest request) {
        check.acceptStale(request.getContext());
        Sessions.Use begun = sessions.use(request.getSession(), peer, PURPOSES);
        try {
            streams.take(peer);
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
        cancelled();
    }

    /** Also after the last reply, while that has not left. */
    private void cancelled() {
        effort.wasted(lentNanos);
        lentNanos = 0;
        gone();
    }

    /** Nothing of the call waits any more, however it has ended. */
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
            Sessions.Use current = use;
            while (!ended && current != null && !wanted.isEmpty() && replies.isReady()) {
                replyInTime(current.session());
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

    private void replyInTime(Sessions.Session session) throws IOException {
        if (session.purpose == Purpose.RESTORE && !session.ticket.getNamesOnly()) {
            lentNanos += effort.lent(() -> reply(session));
        } else {
            effort.countedRead(() -> reply(session));
        }
    }

    /** Sends the next frames; also those before one that cannot be read. */
    private void reply(Sessions.Session session) throws IOException {
        List<byte[]> frames = new ArrayList<>();
        long began = System.nanoTime();
        readAhead = began - readAheadAt < WINDOW_NANOS ? readAhead : 0;
        gathered = null;
        try {
            int bytes = gather(session, frames);
            if (isFar()) {
                readAhead(session, WINDOW_BYTES - bytes, began);
            }
        } catch (IOException | RuntimeException e) {
            // What is refused may be a guess at content.
            gathered = Objects.requireNonNullElse(gathered, Source.MEMORY);
            throw e;
        } finally {
            if (gathered != null) {
                session.times.afterContent(gathered);
            }
            readAheadAt = isFar() ? System.nanoTime() : readAheadAt;
            session.store.blur();
            // A client chooses when its session ends, and would count what was read until then.
            if (!session.ended()) {
                send(frames);
            }
        }
        if (session.ended()) {
            throw Sessions.ended(session.id);
        }
    }

    /**
     * Reads each frame once, however often it is named: else the times of its reads would add up.
     *
     * @return their bytes
     */
    private int gather(Sessions.Session session, List<byte[]> frames) throws IOException {
        Map<ChunkId, byte[]> read = new HashMap<>();
        int bytes = 0;
        long began = System.nanoTime();
        while (!wanted.isEmpty()
                && bytes < (gathered != null ? CONTENT_BYTES : GATHER_BYTES)
                && (gathered != null || System.nanoTime() - began < GATHER_NANOS)) {
            if (isFar() && !isContent(session, wanted.element())) {
                break;
            }
            announce(session, wanted);
            ChunkId id = wanted.remove();
            Source from = readAhead > 0 ? Source.MEMORY : source;
            readAhead = Math.max(0, readAhead - 1);
            byte[] frame = read.get(id);
            if (frame == null) {
                frame = read(session, id);
                read.put(id, frame);
                if (!isFar() && Frame.parse(frame, 0, frame.length).kind() == FrameKind.DATA) {
                    gathered = from;
                }
            }
            frames.add(frame);
            bytes += frame.length;
        }
        return bytes;
    }

    /** A node waits for the next reply: to read it opens its children, and another stream could see when the chunks before it were read. */
    private static boolean isContent(Sessions.Session session, ChunkId id) {
        return !session.store.isShared(id);
    }

    private boolean isFar() {
        return gathered != null && gathered != Source.MEMORY;
    }

    /**
     * Reads what is wanted next, and drops it: it stays in the page cache. Ends before an agent would give a slow storage up, but at
     * a secret time, as the agent sees where it has ended.
     */
    private void readAhead(Sessions.Session session, int mostBytes, long began) {
        long mostNanos = GATHER_NANOS + RANDOM.nextLong(3 * GATHER_NANOS);
        List<ChunkId> next = List.copyOf(wanted);
        Set<ChunkId> read = new HashSet<>();
        int bytes = 0;
        while (readAhead < next.size()
                && bytes < mostBytes
                && System.nanoTime() - began < mostNanos
                && isContent(session, next.get(readAhead))) {
            ChunkId id = next.get(readAhead);
            try {
                announce(session, next.subList(readAhead, next.size()));
                bytes += read.add(id) ? read(session, id).length : 0;
            } catch (IOException e) {
                return; // it is told in its turn
            }
            readAhead++;
        }
    }

    private static void announce(Sessions.Session session, Collection<ChunkId> next)
            throws IOException {
        if (Context.current().isCancelled()) {
            throw Status.CANCELLED.asRuntimeException(); // each frame may have to be fetched
        }
        if (!session.ended()) {
            session.store.ahead(next);
        }
    }

    private void send(List<byte[]> frames) {
        for (Iterator<byte[]> each = frames.iterator(); each.hasNext(); ) {
            ReadReply.Builder reply = ReadReply.newBuilder();
            int bytes = 0;
            do {
                byte[] frame = each.next();
                reply.addFrames(UnsafeByteOperations.unsafeWrap(frame));
                bytes += frame.length;
            } while (together && bytes < GATHER_BYTES && each.hasNext());
            replies.onNext(reply.build());
        }
    }

    /** What is read is pinned for the session: after its end nobody would let it go. */
    private static byte[] read(Sessions.Session session, ChunkId id) throws IOException {
        if (session.ended()) {
            throw Sessions.ended(session.id);
        }
        return session.store.read(id);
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
            replies.onError(Discreet.status(peer, thrown));
        }
    }

    private void end() {
        if (!ended) {
            ended = true;
            wanted.clear();
            if (use != null) {
                use.close();
            }
            // Places bound the answers that wait, so a stream with many keeps its place until they
            // have left.
            if (replies.isReady()) {
                leave();
            }
        }
    }

    private void leave() {
        if (placed) {
            placed = false;
            streams.give(peer);
        }
    }
}
