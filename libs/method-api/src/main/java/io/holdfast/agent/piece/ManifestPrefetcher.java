package io.holdfast.agent.piece;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.FrameDecoder;
import io.holdfast.chunk.ManifestReader;
import io.holdfast.chunk.Reference;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * Prefetches the folder nodes that a walk will soon need. They are fetched level by level, so that a tree costs a round trip for each
 * level and not for each folder. Holds about 16 MB at most. Not thread-safe.
 */
final class ManifestPrefetcher {
    static final int MAX_NODES_PER_READ = 256;

    private static final int MAX_BYTES_PER_FETCH = 4 << 20;
    private static final int MAX_CACHED_BYTES = 16 << 20;

    /** The heap overhead of a node, and of each child reference. */
    private static final int OBJECT_OVERHEAD_BYTES = 128;

    /** Recently used small nodes are cached because they repeat; all empty folders share one. */
    private static final int MAX_RECENT_NODES = 64;

    private static final int MAX_RECENT_NODE_BYTES = 4096;

    private final FrameSource storage;
    private final FrameDecoder decoder;
    private final Map<ChunkId, FrameDecoder.Opened> prefetched = new HashMap<>();
    private final SequencedMap<ChunkId, FrameDecoder.Opened> recentlyUsed =
            new LinkedHashMap<>(16, 0.75f, true);
    private final ManifestReader prefetchedReader =
            new ManifestReader(
                    node -> Objects.requireNonNull(prefetched.get(node.id())),
                    HeapGuard.HEAP::require);
    private int cachedBytes;

    ManifestPrefetcher(FrameSource storage, FrameDecoder decoder) {
        this.storage = storage;
        this.decoder = decoder;
    }

    /** Whether {@link #take} has this node. */
    boolean has(Reference node) {
        return prefetched.containsKey(node.id()) || recentlyUsed.containsKey(node.id());
    }

    /** Removes and returns a prefetched node, or returns null if it was not prefetched. */
    FrameDecoder.@Nullable Opened take(Reference node) {
        FrameDecoder.Opened opened = prefetched.remove(node.id());
        if (opened == null) {
            return recentlyUsed.get(node.id());
        }
        cachedBytes -= heapBytes(opened);
        if (heapBytes(opened) <= MAX_RECENT_NODE_BYTES) {
            recentlyUsed.put(node.id(), opened);
            if (recentlyUsed.size() > MAX_RECENT_NODES) {
                recentlyUsed.pollFirstEntry();
            }
        }
        return opened;
    }

    /**
     * Prefetches as many of these nodes as fit in memory. Failures are deferred until a node is needed.
     *
     * @param recursive whether to prefetch their subfolders too
     */
    void fetch(List<Reference> nodes, boolean recursive) {
        int limit = Math.min(MAX_CACHED_BYTES, cachedBytes + MAX_BYTES_PER_FETCH);
        try {
            List<Reference> level = read(nodes, limit);
            while (recursive && !level.isEmpty()) {
                List<Reference> below = new ArrayList<>();
                for (int i = 0; i < level.size() && below.size() < MAX_NODES_PER_READ; i++) {
                    below.addAll(prefetchedReader.folderNodes(level.get(i)));
                }
                level = read(below, limit);
            }
        } catch (IOException e) {
            // The cache is full or a node is damaged; the rest is fetched on demand.
        }
    }

    /** Fetches one batch of the nodes that are not cached, and returns those fetched. */
    private List<Reference> read(List<Reference> nodes, int limit) throws IOException {
        Map<ChunkId, Reference> wanted = new LinkedHashMap<>();
        nodes.stream()
                .filter(node -> !has(node))
                .limit(MAX_NODES_PER_READ)
                .forEach(n -> wanted.put(n.id(), n));
        if (wanted.isEmpty() || cachedBytes >= limit) {
            return List.of();
        }
        storage.read(
                List.copyOf(wanted.keySet()),
                (id, frame) -> {
                    if (cachedBytes >= limit) {
                        throw new IOException("enough nodes were read ahead");
                    }
                    FrameDecoder.Opened opened =
                            decoder.open(Objects.requireNonNull(wanted.get(id)), frame);
                    prefetched.put(id, opened);
                    cachedBytes += heapBytes(opened);
                });
        return List.copyOf(wanted.values());
    }

    private static int heapBytes(FrameDecoder.Opened node) {
        return node.plain().length + OBJECT_OVERHEAD_BYTES * (1 + node.children().size());
    }
}
