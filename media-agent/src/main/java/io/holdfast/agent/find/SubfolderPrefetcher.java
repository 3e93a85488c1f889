package io.holdfast.agent.find;

import io.holdfast.agent.piece.FrameSource;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Reference;
import io.holdfast.storage.client.FrameSink;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.SequencedMap;

/**
 * Fetches the nodes of a folder's subfolders in one call, since a storage call costs several times more than parsing a folder.
 * Caches up to {@value #MAX_BYTES} bytes of sealed frames. A cache miss only costs an extra call. Not thread-safe.
 */
final class SubfolderPrefetcher implements FrameSource {
    private static final int MAX_BYTES = 8 << 20;
    private static final int FRAME_OVERHEAD_BYTES = 150;
    private static final int MAX_IDS = 1024;
    private static final int SEEN_BITS = 1 << 24;

    private final FrameSource storage;

    /** The cached frames, least recently used first. */
    private final SequencedMap<ChunkId, byte[]> frames = new LinkedHashMap<>(16, 0.75f, true);

    /** An approximate set, by id prefix, of the manifest nodes already indexed or queued. */
    private final BitSet seen = new BitSet(SEEN_BITS);

    private final List<ChunkId> queuedIds = new ArrayList<>();
    private long cachedBytes;
    private long fetchedBytes;

    /** @param old the previous index, read to its end so that its folders are not prefetched */
    SubfolderPrefetcher(FrameSource storage, FileNameIndexFormat.Reader old) throws IOException {
        this.storage = storage;
        while (old.next()) {
            for (FileVersion version : FileVersion.parse(old.versions())) {
                if (version.node() != null) {
                    seen.set(seenBitIndex(version.node()));
                }
            }
        }
    }

    private static int seenBitIndex(ChunkId node) {
        return (int) node.prefix() & SEEN_BITS - 1;
    }

    /** Queues the unseen subfolders among the first {@value #MAX_IDS} entries. */
    void enqueue(Iterator<ManifestEntry> entries) {
        for (int n = 0; n < MAX_IDS && queuedIds.size() < MAX_IDS && entries.hasNext(); n++) {
            Reference node = entries.next().subtree().orElse(null);
            if (node != null && !seen.get(seenBitIndex(node.id()))) {
                seen.set(seenBitIndex(node.id()));
                queuedIds.add(node.id());
            }
        }
    }

    /** Fetches the queued manifest nodes, stopping once they fill half of the cache. */
    void fetch() {
        fetchedBytes = 0;
        try {
            if (queuedIds.size() > 1) {
                storage.read(queuedIds, (id, frame) -> {
                    cache(id, frame);
                    fetchedBytes += frame.length;
                    if (fetchedBytes > MAX_BYTES / 2) {
                        throw new IOException("prefetch limit reached");
                    }
                });
            }
        } catch (IOException e) {
            // The rest is fetched on demand, which also surfaces any real failure.
        }
        queuedIds.clear();
    }

    @Override
    public void read(List<ChunkId> ids, FrameSink sink) throws IOException {
        for (ChunkId id : ids) {
            if (!frames.containsKey(id)) {
                storage.read(List.of(id), this::cache);
            }
            sink.accept(id, Objects.requireNonNull(frames.get(id)));
        }
    }

    private void cache(ChunkId id, byte[] frame) {
        if (frames.putIfAbsent(id, frame) == null) {
            cachedBytes += frame.length + FRAME_OVERHEAD_BYTES;
        }
        while (cachedBytes > MAX_BYTES && frames.size() > 1) {
            cachedBytes -= frames.pollFirstEntry().getValue().length + FRAME_OVERHEAD_BYTES;
        }
    }
}
