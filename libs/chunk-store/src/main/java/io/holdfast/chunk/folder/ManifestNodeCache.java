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
    private final PackBackend home;
    private final Map<Integer, Integer> misses = new HashMap<>();
    private @Nullable Scratch scratch;
    private boolean used;

    private static final class Scratch {
        final RandomAccessFile file;
        final FileStore disk;

        /** Where each pack begins in the file, once all its nodes are there. */
        final Map<Integer, Long> starts = new HashMap<>();

        long end;
        long takenBytes;

        /** Falls back to the system's temporary folder, since the store may be mounted read-only. */
        Scratch(Path folder) throws IOException {
            Path name =
                    Files.isWritable(folder)
                            ? Files.createTempFile(folder, "nodes", DiskIo.TEMPORARY)
                            : Files.createTempFile("holdfast-nodes", DiskIo.TEMPORARY);
            file = DiskIo.unnamed(name);
            try {
                disk = Files.getFileStore(name.resolveSibling("."));
            } catch (IOException e) {
                file.close();
                throw e;
            }
        }
    }

    /** @param folder where the cache file is created */
    ManifestNodeCache(Path folder, PackBackend home) {
        this.folder = folder;
        this.home = home;
    }

    synchronized boolean has(int pack) {
        used = true;
        return scratch != null && scratch.starts.containsKey(pack);
    }

    /** Reads a NODE frame, or its record header. @throws IOException also when its pack is not here */
    synchronized void read(int pack, long offset, byte[] target) throws IOException {
        Scratch open = scratch;
        Long start = open == null ? null : open.starts.get(pack);
        if (open == null || start == null) {
            throw new IOException("Pack " + pack + " is not in the manifest cache");
        }
        open.file.seek(start + offset);
        open.file.readFully(target);
    }

    /** Counts a node that the disk lacks, and fetches all nodes of its pack when that is due. */
    void missed(PackLocationMap map) {
        if (map.isInBucket() && !has(map.pack) && isDue(map)) {
            try {
                fetch(map);
            } catch (IOException e) {
                // Reads fall back to the bucket and report its errors themselves.
            }
        }
    }

    /** True again after each further round of misses, since the last fetch may have lacked disk space. */
    private synchronized boolean isDue(PackLocationMap map) {
        long blocks = Math.ceilDiv(map.stored.bytes(), BucketCache.BLOCK_BYTES);
        return misses.merge(map.pack, 1, Integer::sum) % (blocks + 1) == 0;
    }

    private void fetch(PackLocationMap map) throws IOException {
        Optional<ByteRanges> nodes =
                PackIndexFile.stretches(
                        home.index(map.pack),
                        home.indexName(map.pack),
                        kind -> kind == FrameKind.NODE);
        if (nodes.isEmpty()) {
            return;
        }
        Scratch open;
        long start;
        synchronized (this) {
            open = scratch != null ? scratch : new Scratch(folder);
            scratch = open;
            long bytes =
                    (long) UploadBacklog.BLOCK_BYTES
                            * nodes.get().blocks(UploadBacklog.BLOCK_BYTES);
            if (open.takenBytes + bytes > open.disk.getUsableSpace() - bytes) {
                return;
            }
            start = open.end;
            open.end +=
                    Math.ceilDiv(map.length, UploadBacklog.BLOCK_BYTES) * UploadBacklog.BLOCK_BYTES;
            open.takenBytes += bytes;
        }
        for (ByteRange part : nodes.get().all()) {
            for (long at = part.from(); at < part.to(); at += BucketCache.SPAN_BYTES) {
                byte[] bytes = new byte[(int) Math.min(BucketCache.SPAN_BYTES, part.to() - at)];
                home.read(map.pack, at, bytes);
                synchronized (this) {
                    used = true;
                    open.file.seek(start + at);
                    open.file.write(bytes);
                }
            }
        }
        synchronized (this) {
            open.starts.put(map.pack, start);
        }
    }

    /** Frees the file if no node was requested since the last call. */
    synchronized void clearIfIdle() throws IOException {
        if (!used) {
            clear();
        }
        used = false;
    }

    synchronized void clear() throws IOException {
        Scratch open = scratch;
        scratch = null;
        misses.clear();
        if (open != null) {
            open.file.close();
        }
    }
}
