package io.holdfast.storage.service;

import io.grpc.stub.ServerCallStreamObserver;
import io.holdfast.agent.proto.v1.InventoryEntry;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.LogPosition;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.util.ArrayDeque;

/** Streams a store's inventory: walks the log in batches, only as fast as the caller reads. */
final class InventoryHandler {
    private static final int BATCH_SIZE = 1024;

    private final ChunkStore store;
    private final ServerCallStreamObserver<InventoryEntry> replies;
    private final ArrayDeque<ChunkStore.TailEntry> batch = new ArrayDeque<>();
    private LogPosition position;
    private boolean ended;

    InventoryHandler(ChunkStore store, LogPosition from, ServerCallStreamObserver<InventoryEntry> replies) {
        this.store = store;
        this.position = from;
        this.replies = replies;
        replies.setOnReadyHandler(this::sendWhileReady);
        replies.setOnCancelHandler(() -> ended = true);
    }

    void sendWhileReady() {
        try {
            while (!ended && replies.isReady()) {
                if (batch.isEmpty()) {
                    batch.addAll(store.tail(position, BATCH_SIZE));
                }
                ChunkStore.TailEntry next = batch.poll();
                if (next == null) {
                    ended = true;
                    replies.onCompleted();
                    return;
                }
                position = next.after();
                replies.onNext(InventoryEntry.newBuilder()
                        .setId(WireCodec.bytes(next.id()))
                        .setKind(next.kind().code())
                        .setFrameBytes(next.frameBytes())
                        .setAfterPack(position.pack())
                        .setAfterOffset(position.offset())
                        .setDamage(next.damage().orElse(""))
                        .build());
            }
        } catch (IOException | RuntimeException e) {
            ended = true;
            replies.onError(RpcErrors.fromHandler(e));
        }
    }
}
