package io.holdfast.agent.files;

import io.holdfast.agent.piece.ChunkList;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.common.PathBytes;
import java.util.Map;
import java.util.function.LongUnaryOperator;

/**
 * Divides the heap among a backup's unfinished folders. Any user can craft a tree to exhaust it, with long links, attributes, holes
 * or nested large folders. So a folder and its ancestors may hold {@value #FREE_HEAP_FACTOR} times the remaining free heap: the largest stops
 * first and leaves space for small ones. Folder usage is estimated; free heap is measured. Thread-safe.
 *
 * @see "Choudhury and Hahne, Dynamic queue length thresholds for shared-memory packet switches, 1998"
 */
final class FolderHeapBudget {
    private static final int FREE_HEAP_FACTOR = 3;

    private static final int CHUNK_BYTES = 200;
    private static final int HOLE_BYTES = 40;
    private static final int XATTR_BYTES = 128;

    private final LongUnaryOperator spareHeap;
    private final long stepBytes;
    private long usedBytes;
    private long usedAtMeasurement;
    private long spareAtMeasurement = Long.MAX_VALUE / FREE_HEAP_FACTOR / 2;

    /**
     * @param spareHeap measures the free heap, like {@code HeapGuard.spare}
     * @param stepBytes the change in usage that triggers a new measurement
     */
    FolderHeapBudget(LongUnaryOperator spareHeap, long stepBytes) {
        this.spareHeap = spareHeap;
        this.stepBytes = stepBytes;
    }

    /** Returns an entry's heap use beyond that of a plain entry. */
    static long extraBytes(ManifestEntry entry) {
        long bytes = entry.linkTarget().length
                + extraContentBytes(entry.content().size(), entry.holes().size());
        for (Map.Entry<String, byte[]> xattr : entry.attributes().xattrs().entrySet()) {
            bytes += XATTR_BYTES + xattr.getKey().length() + xattr.getValue().length;
        }
        return bytes;
    }

    /** Returns the extra heap use of a file's chunks and holes. Long chunk lists are kept on disk. */
    static long extraContentBytes(int chunks, int holes) {
        int further = chunks > ChunkList.FEW ? 0 : Math.max(0, chunks - 1);
        return (long) CHUNK_BYTES * further + (long) HOLE_BYTES * holes;
    }

    /** Must be called before a folder's first entry is added. */
    synchronized void begin(FolderInProgress folder) {
        for (FolderInProgress at = folder.parent; at != null; at = at.parent) {
            folder.ancestorHeapBytes += at.heapBytes;
        }
    }

    synchronized void add(FolderInProgress folder, long bytes) {
        folder.heapBytes += bytes;
        usedBytes += bytes;
    }

    /** Releases the memory of a folder that has been written. */
    synchronized void release(FolderInProgress folder) {
        usedBytes -= folder.heapBytes;
        folder.heapBytes = 0;
    }

    synchronized boolean hasCapacity(FolderInProgress folder) {
        if (Math.abs(usedBytes - usedAtMeasurement) > stepBytes) {
            usedAtMeasurement = usedBytes;
            spareAtMeasurement = spareHeap.applyAsLong(usedBytes / FREE_HEAP_FACTOR + 2 * stepBytes);
        }
        return folder.ancestorHeapBytes + folder.heapBytes
                <= FREE_HEAP_FACTOR * (spareAtMeasurement - (usedBytes - usedAtMeasurement));
    }

    /**
     * Like {@link #hasCapacity}.
     *
     * @throws JobFailed if no folder has capacity, since the rest of the tree would be skipped
     */
    synchronized boolean checkCapacity(FolderInProgress folder) throws JobFailed {
        boolean fits = hasCapacity(folder);
        if (spareAtMeasurement < 0) {
            throw new JobFailed(
                    "This agent's memory is full at '%s'; nothing was backed up. Exclude that folder, or give the agent more: -Xmx in HOLDFAST_JAVA_OPTS"
                            .formatted(PathBytes.text(folder.treePath.name())));
        }
        return fits;
    }
}
