package io.holdfast.node.service;

import com.google.common.base.Splitter;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.StoreException;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.PieceApi;
import io.holdfast.storage.client.StorageSession;
import io.holdfast.storage.client.StorageTarget;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.RpcErrors;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;

/** Fetches encrypted frames from a storage for a command that decrypts them itself. */
final class FrameFetcher {
    /** An answer ends with the frame that takes it past this size. */
    private static final int ANSWER_BYTES = 4 << 20;

    private static final Pattern IDS =
            Pattern.compile(
                    "[0-9a-f]{64}(,[0-9a-f]{64}){0," + (PieceApi.FrameRequest.MOST - 1) + "}");

    private FrameFetcher() {}

    /** Ends a read from its sink. */
    private static final class Enough extends IOException {
        private static final long serialVersionUID = 1;
    }

    /** @throws ApiException USAGE when the text is not such a list */
    static List<ChunkId> ids(String text) {
        if (!IDS.matcher(text).matches()) {
            throw new ApiException(
                    ApiException.Kind.USAGE,
                    "'ids' is not a list of frame ids",
                    "Give 1 to "
                            + PieceApi.FrameRequest.MOST
                            + " ids of 64 hexadecimal digits, with commas between them");
        }
        return Splitter.on(',')
                .splitToStream(text)
                .map(id -> ChunkId.of(HexFormat.of().parseHex(id)))
                .toList();
    }

    static PieceApi.FrameList fetch(StorageTarget storage, List<ChunkId> ids)
            throws RemoteException {
        List<String> frames = new ArrayList<>();
        AtomicInteger bytes = new AtomicInteger();
        StorageSession session = storage.replicate(UUID.randomUUID());
        try {
            storage.read(
                    session,
                    ids,
                    (id, frame) -> {
                        // A header leads to the key, so it is given only where that is audited.
                        if (Frame.parse(frame, 0, frame.length).kind() == FrameKind.PIECE) {
                            throw new StoreException.Missing(
                                    "Frame " + id + " is the header of a backup");
                        }
                        frames.add(Base64.getEncoder().encodeToString(frame));
                        if (bytes.addAndGet(frame.length) >= ANSWER_BYTES) {
                            throw new Enough();
                        }
                    });
        } catch (Enough e) {
            // The caller asks again for the rest.
        } catch (IOException e) {
            String damage = PieceReader.damage(e);
            if (damage == null) {
                throw RpcErrors.of(e);
            }
            return new PieceApi.FrameList(frames, damage);
        } finally {
            storage.closeSession(session);
        }
        return new PieceApi.FrameList(frames, null);
    }
}
