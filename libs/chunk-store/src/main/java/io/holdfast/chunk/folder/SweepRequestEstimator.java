package io.holdfast.chunk.folder;

import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.gc.GcPlan;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;

/** Estimates the requests that the {@link BucketUploader} would make after a sweep of some frames. No I/O. */
final class SweepRequestEstimator {
    /** Covers renewing the claim every few packs, and the three listings after a sweep. */
    private static final int OVERHEAD_REQUESTS = 12;

    private static final int OBJECTS_PER_LIST_PAGE = 1_000;

    private final ChunkIndex chunkIndex;
    private final PackBackend backend;
    private final Map<Integer, Long> sweptBytesByPack = new TreeMap<>();

    SweepRequestEstimator(ChunkIndex index, PackBackend backend) {
        this.chunkIndex = index;
        this.backend = backend;
    }

    void addSweptFrame(int number) {
        if (backend instanceof BucketPackBackend) {
            ChunkIndex.Located at = chunkIndex.get(number);
            sweptBytesByPack.merge(at.pack(), (long) at.frameBytes() + PackFormat.RECORD_HEADER_BYTES, Long::sum);
        }
    }

    /** Returns the plan unchanged if the store has no bucket. */
    GcPlan addCostTo(GcPlan plan) throws IOException {
        return backend instanceof BucketPackBackend bucketBackend ? plan.withCost(estimate(bucketBackend)) : plan;
    }

    private GcPlan.Cost estimate(BucketPackBackend bucketBackend) throws IOException {
        long requests = 0;
        long read = 0;
        long written = 0;
        long freed = 0;
        for (Map.Entry<Integer, Long> some : sweptBytesByPack.entrySet()) {
            int pack = some.getKey();
            PackLocationMap map = bucketBackend.locationMaps.get(pack);
            if (!map.isInBucket()) {
                continue;
            }
            byte[] index = bucketBackend.index(pack);
            long left = Math.max(0, frameBytes(index, bucketBackend.indexName(pack)) - some.getValue());
            // An object is written, and the one before it deleted; with locks each takes a request
            // more.
            int replacing = map.lockNeededUntil > 0 ? 4 : 2;
            requests += replacing;
            written += index.length;
            if (FolderGcExecutor.isWorthReclaiming(map.storedRanges.bytes() - left, map.storedRanges.bytes())) {
                long parts = Math.ceilDiv(left, Bucket.PART_BYTES);
                requests += 2L * replacing + (parts > 1 ? parts + 1 : 0);
                written += left + index.length;
                freed += map.storedRanges.bytes() - left;
                if (!map.chunksCached && left > PackFormat.HEADER_BYTES) {
                    // An upper bound: read-ahead may also fetch dropped ranges.
                    requests += Math.ceilDiv(map.storedRanges.bytes(), BucketCache.SPAN_BYTES);
                    read += map.storedRanges.bytes();
                }
            }
        }
        if (requests > 0) {
            requests += OVERHEAD_REQUESTS + 2L * bucketBackend.backlog.highestSent() / OBJECTS_PER_LIST_PAGE;
        }
        return new GcPlan.Cost(requests, read, written, freed);
    }

    private static long frameBytes(byte[] index, String name) throws IOException {
        return PackFormat.HEADER_BYTES
                + PackIndexFile.parse(index, name).stream()
                        .flatMap(content -> content.entries().stream())
                        .mapToLong(entry -> entry.frameBytes() + PackFormat.RECORD_HEADER_BYTES)
                        .sum();
    }
}
