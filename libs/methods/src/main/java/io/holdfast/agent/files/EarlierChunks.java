package io.holdfast.agent.files;

import io.holdfast.agent.piece.ChunkList;
import io.holdfast.agent.piece.KnownChunk;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Reference;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Looks up a changed file's previous chunks by fingerprint. For a long list it holds only evenly spaced samples and a window
 * after the last match. Data that has moved far is missed until the next sample; it is then encrypted again and deduplicated by
 * the storage. Uses at most 6 MB. Not thread-safe.
 */
final class EarlierChunks implements PieceWriter.Earlier {
    private static final int MAX_SAMPLES = 1 << 14;
    private static final int WINDOW_CHUNKS = 1 << 11;

    private record Found(int index, Reference reference) {}

    private final List<KnownChunk> chunks;
    private final Set<ChunkId> lostChunks;
    private final int sampleStep;
    private final Map<ByteBuffer, Found> samples = new HashMap<>();
    private final Map<ByteBuffer, Found> window = new HashMap<>();
    private int windowStart;

    private EarlierChunks(List<KnownChunk> chunks, Set<ChunkId> lostChunks) {
        this.chunks = chunks;
        this.lostChunks = lostChunks;
        this.sampleStep = Math.max(1, Math.ceilDiv(chunks.size(), MAX_SAMPLES));
        int index = 0;
        for (KnownChunk chunk : chunks) {
            if (index % sampleStep == 0) {
                samples.putIfAbsent(chunk.fingerprint(), new Found(index, chunk.reference()));
            }
            index++;
        }
        if (sampleStep > 1) {
            moveWindow(0);
        }
    }

    /** @param lostChunks chunks that the storage has lost, which are never returned */
    static PieceWriter.Earlier of(FileCache.@Nullable CachedFile before, Set<ChunkId> lostChunks) {
        return before == null ? PieceWriter.Earlier.NONE : new EarlierChunks(before.content(), lostChunks);
    }

    @Override
    public @Nullable Reference find(ByteBuffer fingerprint) {
        Found found = window.get(fingerprint);
        if (found == null) {
            found = samples.get(fingerprint);
        }
        if (found == null) {
            return null;
        }
        int ahead = found.index() - windowStart;
        if (sampleStep > 1 && (ahead < 0 || ahead >= WINDOW_CHUNKS / 2)) {
            moveWindow(found.index());
        }
        return lostChunks.contains(found.reference().id()) ? null : found.reference();
    }

    private void moveWindow(int start) {
        window.clear();
        windowStart = start;
        Iterator<KnownChunk> each = chunks instanceof ChunkList list ? list.from(start) : chunks.listIterator(start);
        for (int i = 0; i < WINDOW_CHUNKS && each.hasNext(); i++) {
            KnownChunk chunk = each.next();
            // The first of equal chunks: a run of zeros must not pull the window ahead.
            window.putIfAbsent(chunk.fingerprint(), new Found(start + i, chunk.reference()));
        }
    }
}
