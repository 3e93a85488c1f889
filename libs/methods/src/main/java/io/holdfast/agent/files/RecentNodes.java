package io.holdfast.agent.files;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.holdfast.agent.piece.FrameSource;
import io.holdfast.chunk.ChunkId;
import io.holdfast.storage.client.FrameSink;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Keeps the manifest nodes that were read last, since each state reads those of the one before again. Thread-safe. */
final class RecentNodes implements FrameSource {

    private static final long MAX_BYTES = 16 << 20;

    private final FrameSource storage;
    private final Cache<ChunkId, byte[]> frames = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumWeight(MAX_BYTES)
            .weigher((ChunkId _, byte[] frame) -> frame.length)
            .build();

    RecentNodes(FrameSource storage) {
        this.storage = storage;
    }

    @Override
    public void read(List<ChunkId> ids, FrameSink sink) throws IOException {
        Map<ChunkId, byte[]> known = frames.getAllPresent(ids);
        if (ids.stream().allMatch(known::containsKey)) {
            for (ChunkId id : ids) {
                sink.accept(id, Objects.requireNonNull(known.get(id)));
            }
            return;
        }
        storage.read(ids, (id, frame) -> {
            frames.put(id, frame);
            sink.accept(id, frame);
        });
    }
}
