package io.holdfast.agent.files;

import io.holdfast.agent.piece.KnownChunk;
import io.holdfast.agent.piece.PartPieces;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.ManifestWriter;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.Timestamp;
import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** A folder, or a {@link LargeFolderSlicer} slice of one, whose entries a backup is still reading. */
final class FolderInProgress implements PartPieces.Unfinished {
    private static final FileAttributes NO_ATTRIBUTES =
            new FileAttributes(0, 0, 0, "", "", new Timestamp(0, 0), 0, Collections.emptySortedMap());

    final @Nullable FolderInProgress parent;
    final TreePath treePath;
    final FileScanner.Stat stat;
    final AtomicInteger pendingCount = new AtomicInteger(1);
    final List<ManifestEntry> entries = new ArrayList<>();
    final List<FileCache.CachedFile> cacheEntries = new ArrayList<>();

    /** The folder's manifest nodes from the last backup; null if the storage may have lost any. */
    FileCache.@Nullable CachedFile previousNodes;

    // Heap use of this folder, and of its ancestors when it began. Used only by FolderHeapBudget.
    long heapBytes;
    long ancestorHeapBytes;

    /** The index of the source that contains this folder; -1 for an ancestor of the sources. */
    final int sourceIndex;

    /** The part of a large folder that this object stands for; null for a whole folder. */
    final LargeFolderSlicer.@Nullable Slice slice;

    /** The written slices of a sliced folder. Each also has an entry, so that a part piece retains it. */
    final List<ManifestWriter.Slice> slices = new ArrayList<>(0);

    /** Where the {@link TreeSummary} has the subfolders or slices, by their manifest nodes. */
    private final Map<ChunkId, Long> summaryOffsets = new ConcurrentHashMap<>();

    FolderInProgress(@Nullable FolderInProgress parent, TreePath treePath, FileScanner.Stat stat, int sourceIndex) {
        this(parent, treePath, stat, sourceIndex, null);
    }

    private FolderInProgress(
            @Nullable FolderInProgress parent,
            TreePath treePath,
            FileScanner.Stat stat,
            int sourceIndex,
            LargeFolderSlicer.@Nullable Slice slice) {
        this.parent = parent;
        this.treePath = treePath;
        this.stat = stat;
        this.sourceIndex = sourceIndex;
        this.slice = slice;
    }

    /** Creates a slice that must complete before this folder does. */
    FolderInProgress newSlice(LargeFolderSlicer.Slice names) {
        pendingCount.incrementAndGet();
        return new FolderInProgress(this, treePath, stat, sourceIndex, names);
    }

    synchronized void add(ManifestWriter.Slice written) {
        slices.add(written);
        entries.add(ManifestEntry.directory(written.firstName(), NO_ATTRIBUTES, written.node()));
    }

    synchronized void add(ManifestEntry entry) {
        entries.add(entry);
    }

    synchronized void addCacheEntry(FileCache.CachedFile file) {
        cacheEntries.add(file);
    }

    /** Writes the folder's manifest node, and caches it for the next backup. */
    Reference writeNode(PieceWriter.Lane lane, List<ManifestEntry> sorted) throws IOException {
        if (!slices.isEmpty()) {
            slices.sort(Comparator.comparing(ManifestWriter.Slice::firstName, Arrays::compareUnsigned));
            return lane.joined(slices);
        }
        if (parent == null) {
            return lane.top(sorted);
        }
        List<KnownChunk> nodes = new ArrayList<>(1);
        Reference node = lane.folder(sorted, FileCache.byFingerprint(previousNodes, Set.of()), nodes);
        if (!sorted.isEmpty()) {
            addCacheEntry(FileCache.CachedFile.ofNodes(nodes));
        }
        return node;
    }

    void summarize(TreeSummary.Writer summary, Reference node, List<ManifestEntry> sorted) {
        long offset =
                summary.add(sorted, !slices.isEmpty(), child -> Objects.requireNonNull(summaryOffsets.get(child)));
        if (parent != null) {
            parent.summaryOffsets.put(node.id(), offset);
        }
    }

    byte[] path() {
        return treePath.bytes();
    }

    /** Returns the folder's key in the {@link FileCache}. A slice's key contains a NUL, so it matches no real path. */
    byte[] cachePath() {
        return slice == null ? path() : PathBytes.join(PathBytes.join(path(), new byte[1]), slice.firstName());
    }

    @Override
    public synchronized List<ManifestEntry> entriesSoFar() {
        return List.copyOf(entries);
    }

    synchronized List<FileCache.CachedFile> cacheEntriesSoFar() {
        return new ArrayList<>(cacheEntries);
    }
}
