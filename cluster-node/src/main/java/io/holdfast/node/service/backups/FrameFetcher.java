package io.holdfast.node.service.backups;

import com.google.common.base.Splitter;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.cache.RemovalCause;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.proto.v1.OpenSessionRequest;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.StoreException;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.PieceApi;
import io.holdfast.standard.Endpoint;
import io.holdfast.storage.client.StorageSession;
import io.holdfast.storage.client.StorageTarget;
import io.holdfast.transport.auth.JobTickets;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches a backup's encrypted frames from a storage, for a command that decrypts them itself. The storage limits each session to that
 * backup. Sessions are kept for a while, because a new one may have to walk the whole manifest. Thread-safe.
 */
final class FrameFetcher {

    private static final Pattern ID_LIST_PATTERN =
            Pattern.compile("[0-9a-f]{64}(,[0-9a-f]{64}){0," + (PieceApi.FrameRequest.MOST - 1) + "}");

    private static final Logger LOG = LoggerFactory.getLogger(FrameFetcher.class);
    private static final Duration MAX_IDLE = Duration.ofMinutes(1);
    private static final int MAX_SESSIONS = 16;

    private record Key(Endpoint storage, ChunkId header) {}

    private record Session(StorageTarget storage, StorageSession handle) {}

    private final Function<Endpoint, StorageTarget> storages;

    /** Idle sessions. A request takes its session out, so that none is closed while it is in use. */
    private final Cache<Key, Session> idleSessions = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumSize(MAX_SESSIONS)
            .expireAfterWrite(MAX_IDLE)
            .<Key, Session>removalListener(removed -> {
                if (removed.getCause() != RemovalCause.EXPLICIT) {
                    close(Objects.requireNonNull(removed.getValue()));
                }
            })
            .build();

    FrameFetcher(Function<Endpoint, StorageTarget> storages) {
        this.storages = storages;
    }

    /** Thrown by the frame consumer to stop a read once the response is full. */
    private static final class LimitReached extends IOException {
        private static final long serialVersionUID = 1;
    }

    /** @throws ApiException USAGE if the text is not a comma-separated list of frame ids */
    static List<ChunkId> parseIds(String text) {
        if (!ID_LIST_PATTERN.matcher(text).matches()) {
            throw ApiException.usage(
                    "'ids' is not a list of frame ids",
                    "Give 1 to %s ids of 64 hexadecimal digits, with commas between them"
                            .formatted(PieceApi.FrameRequest.MOST));
        }
        return Splitter.on(',')
                .splitToStream(text)
                .map(id -> ChunkId.of(HexFormat.of().parseHex(id)))
                .toList();
    }

    /** Fetches frames of the backup with this header. Frames outside that backup count as missing. */
    PieceApi.FrameList fetch(Endpoint storage, ChunkId header, List<ChunkId> ids) throws RemoteException {
        Key key = new Key(storage, header);
        Session kept = idleSessions.asMap().remove(key);
        if (kept != null) {
            try {
                PieceApi.FrameList answer = fetch(kept, ids);
                cacheSession(key, kept);
                return answer;
            } catch (RemoteException ended) {
                close(kept);
            }
        }
        StorageTarget target = storages.apply(storage);
        Session session = new Session(
                target,
                target.openSession(
                        UUID.randomUUID(),
                        "",
                        OpenSessionRequest.Purpose.REPLICATE,
                        JobTickets.limitedTo(WireCodec.bytes(header))));
        try {
            var _ = read(session, List.of(header)); // lets the session read the root without a walk
            return fetch(session, ids);
        } finally {
            cacheSession(key, session);
        }
    }

    private void cacheSession(Key key, Session session) {
        idleSessions.put(key, session);
        CompletableFuture.delayedExecutor(MAX_IDLE.toSeconds() + 1, TimeUnit.SECONDS)
                .execute(idleSessions::cleanUp);
    }

    private static PieceApi.FrameList fetch(Session session, List<ChunkId> ids) throws RemoteException {
        PieceApi.FrameList answer = read(session, ids);
        if (answer.damage() == null) {
            return answer;
        }
        // An earlier session may have read the frame's parent. This call makes the storage walk the
        // manifest.
        var _ = session.storage().missing(session.handle(), ids);
        return read(session, ids);
    }

    private static void close(Session session) {
        try {
            session.storage().closeSession(session.handle());
        } catch (RemoteException e) {
            LOG.debug("A session for frames is left to expire: {}", e.getMessage());
        }
    }

    private static PieceApi.FrameList read(Session session, List<ChunkId> ids) throws RemoteException {
        List<byte[]> frames = new ArrayList<>();
        AtomicInteger bytes = new AtomicInteger();
        try {
            session.storage().read(session.handle(), ids, (id, frame) -> {
                // A header gives access to the backup's key, so only an audited
                // call may return it.
                if (Frame.parse(frame, 0, frame.length).kind() == FrameKind.PIECE) {
                    throw new StoreException.Missing("Frame " + id + " is the header of a backup");
                }
                frames.add(frame);
                if (bytes.addAndGet(frame.length) >= PieceApi.FrameList.FULL_BYTES) {
                    throw new LimitReached();
                }
            });
        } catch (LimitReached e) {
            // The caller asks again for the rest.
        } catch (IOException e) {
            String damage = PieceReader.damage(e);
            if (damage == null) {
                throw RpcErrors.of(e);
            }
            return new PieceApi.FrameList(frames, damage);
        }
        return new PieceApi.FrameList(frames, null);
    }
}
