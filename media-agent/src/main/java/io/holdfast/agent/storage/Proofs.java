package io.holdfast.agent.storage;

import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.wire.Errors;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.StoreException;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The commits that a storage has under way, at most one of each piece. A client can make a manifest whose proof takes longer than
 * the other site waits. That proof goes on; another one for each new request would slow it down until it never ends. Thread-safe.
 */
final class Proofs {
    private static final Logger log = LoggerFactory.getLogger(StorageService.class);
    private static final int ROUNDS = 64;

    private final Set<ChunkId> underWay = ConcurrentHashMap.newKeySet();

    /**
     * Makes a piece, or answers what it lacks.
     *
     * @throws io.grpc.StatusRuntimeException UNAVAILABLE while that is under way
     */
    List<ChunkId> commit(SessionStore store, byte[] pieceFrame) throws IOException {
        ChunkId piece = Frame.id(pieceFrame);
        if (!underWay.add(piece)) {
            throw Errors.status(
                    ErrorDetail.Code.UNAVAILABLE,
                    "The storage is still proving that piece " + piece + " is whole",
                    "Ask again later",
                    null);
        }
        try {
            return prove(store, pieceFrame);
        } finally {
            underWay.remove(piece);
        }
    }

    /**
     * A manifest node found damaged here counts as missing from then on, so asking again names it among what the sender
     * has to give.
     */
    private static List<ChunkId> prove(SessionStore store, byte[] frame) throws IOException {
        String before = "";
        for (int round = 1; ; round++) {
            try {
                return store.commit(frame);
            } catch (StoreException.Corrupt e) {
                String now = String.valueOf(e.getMessage());
                if (round == ROUNDS || now.equals(before)) {
                    throw e; // it is the piece that is wrong, and asking again changes nothing
                }
                log.warn("While a piece was proved: {}", now);
                before = now;
            }
        }
    }
}
