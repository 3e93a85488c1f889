package io.holdfast.chunk.folder;

import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.folder.PackBackend.ByteRange;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the cost of walking manifests that only the bucket has. A client can order its nodes so that each misses the
 * {@link BucketCache}. So once a pack has had as many misses as it has blocks, all its nodes are read sequentially into an unnamed
 * sparse file. A walk in any order then reads each pack about twice.
 *
 * <p>The file uses at most half of the free disk space and is deleted when unused. Thread-safe; callers never wait for each other's
 * requests.
 */
final class ManifestNodeCache {
    private final Path folder;
    private final PackBackend backend;
    private final Map<Integer, Integer> missesByPack = new HashMap<>();
    private @Nullable Scratch scratch;
    private boolean recentlyUsed;

    private static final class Scratch {
        final RandomAccessFile file;
        final FileStore disk;

        /** Where each pack begins in the file, once all its nodes are there. */
        final Map<Integer, Long> offsetsByPack = new HashMap<>();

        long end;
        long takenBytes;

        /** Falls back to the system's temporary folder, since the store may be mounted read-only. */
        Scratch(Path folder) throws IOException {
            Path name = Files.isWritable(folder)
                    ? Files.createTempFile(folder, "nodes", DiskIo.TEMP_SUFFIX)
                    : Files.createTempFile("holdfast-nodes", DiskIo.TEMP_SUFFIX);
            file = DiskIo.openUnlinked(name);
            try {
                disk = Files.getFileStore(name.resolveSibling("."));
            } catch (IOException e) {
                file.close();
                throw e;
            }
        }
    }

    /** @param folder where the cache file is created */
    ManifestNodeCache(Path folder, PackBackend backend) {
        this.folder = folder;
        this.backend = backend;
    }

    synchronized boolean containsPack(int pack) {
        recentlyUsed = true;
        return scratch != null && scratch.offsetsByPack.containsKey(pack);
    }

    /** Reads a NODE frame, or its record header. @throws IOException also when its pack is not here */
    synchronized void read(int pack, long offset, byte[] target) throws IOException {
        Scratch open = scratch;
        Long start = open == null ? null : open.offsetsByPack.get(pack);
        if (open == null || start == null) {
            throw new IOException("Pack " + pack + " is not in the manifest cache");
        }
        open.file.seek(start + offset);
        open.file.readFully(target);
    }

    /** Counts a node that the disk lacks, and fetches all nodes of its pack when that is due. */
    void recordMiss(PackLocationMap map) {
        if (map.isInBucket() && !containsPack(map.pack) && countMissAndCheckDue(map)) {
            try {
                fetch(map);
            } catch (IOException e) {
                // Reads fall back to the bucket and report its errors themselves.
            }
        }
    }

    /** True again after each further round of misses, since the last fetch may have lacked disk space. */
    private synchronized boolean countMissAndCheckDue(PackLocationMap map) {
        long blocks = Math.ceilDiv(map.storedRanges.bytes(), BucketCache.BLOCK_BYTES);
        return missesByPack.merge(map.pack, 1, Integer::sum) % (blocks + 1) == 0;
    }

    private void fetch(PackLocationMap map) throws IOException {
        Optional<ByteRanges> nodes = PackIndexFile.byteRanges(
                backend.index(map.pack), backend.indexName(map.pack), kind -> kind == FrameKind.NODE);
        if (nodes.isEmpty()) {
            return;
        }
        Scratch open;
        long start;
        synchronized (this) {
            open = scratch != null ? scratch : new Scratch(folder);
            scratch = open;
            long bytes = (long) UploadBacklog.DISK_BLOCK_BYTES * nodes.get().blockCount(UploadBacklog.DISK_BLOCK_BYTES);
            if (open.takenBytes + bytes > open.disk.getUsableSpace() - bytes) {
                return;
            }
            start = open.end;
            open.end += Math.ceilDiv(map.length, UploadBacklog.DISK_BLOCK_BYTES) * UploadBacklog.DISK_BLOCK_BYTES;
            open.takenBytes += bytes;
        }
        for (ByteRange part : nodes.get().toList()) {
            for (long at = part.from(); at < part.to(); at += BucketCache.SPAN_BYTES) {
                byte[] bytes = new byte[(int) Math.min(BucketCache.SPAN_BYTES, part.to() - at)];
                backend.read(map.pack, at, bytes);
                synchronized (this) {
                    recentlyUsed = true;
                    open.file.seek(start + at);
                    open.file.write(bytes);
                }
            }
        }
        synchronized (this) {
            open.offsetsByPack.put(map.pack, start);
        }
    }

    /** Frees the file if no node was requested since the last call. */
    synchronized void clearIfIdle() throws IOException {
        if (!recentlyUsed) {
            clear();
        }
        recentlyUsed = false;
    }

    synchronized void clear() throws IOException {
        Scratch open = scratch;
        scratch = null;
        missesByPack.clear();
        if (open != null) {
            open.file.close();
        }
    }
}
