package io.holdfast.chunk.folder;

import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.gc.GcPlan;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;

/** Estimates the requests that the {@link BucketUploader} would make after a sweep of some frames. No I/O. */
final class SweepRequestEstimator {
    /** Covers renewing the claim every few packs, and the three listings after a sweep. */
    private static final int REQUESTS_AROUND = 12;

    private static final int LISTED_A_REQUEST = 1_000;

    private final ChunkIndex frames;
    private final PackBackend packs;
    private final Map<Integer, Long> swept = new TreeMap<>();

    SweepRequestEstimator(ChunkIndex index, PackBackend packs) {
        this.frames = index;
        this.packs = packs;
    }

    void add(int number) {
        if (packs instanceof BucketPackBackend) {
            ChunkIndex.Located at = frames.get(number);
            swept.merge(at.pack(), (long) at.frameBytes() + PackFormat.RECORD_BYTES, Long::sum);
        }
    }

    /** Returns the plan unchanged if the store has no bucket. */
    GcPlan of(GcPlan plan) throws IOException {
        return packs instanceof BucketPackBackend home ? plan.costing(in(home)) : plan;
    }

    private GcPlan.Cost in(BucketPackBackend home) throws IOException {
        long requests = 0;
        long read = 0;
        long written = 0;
        long freed = 0;
        for (Map.Entry<Integer, Long> some : swept.entrySet()) {
            int pack = some.getKey();
            PackLocationMap map = home.maps.of(pack);
            if (!map.isInBucket()) {
                continue;
            }
            byte[] index = home.index(pack);
            long left = Math.max(0, frameBytes(index, home.indexName(pack)) - some.getValue());
            // An object is written, and the one before it deleted; with locks each takes a request
            // more.
            int replacing = map.until > 0 ? 4 : 2;
            requests += replacing;
            written += index.length;
            if (FolderGcExecutor.muchGarbage(map.stored.bytes() - left, map.stored.bytes())) {
                long parts = Math.ceilDiv(left, Bucket.PART_BYTES);
                requests += 2L * replacing + (parts > 1 ? parts + 1 : 0);
                written += left + index.length;
                freed += map.stored.bytes() - left;
                if (!map.cached && left > PackFormat.HEADER_BYTES) {
                    // An upper bound: read-ahead may also fetch dropped ranges.
                    requests += Math.ceilDiv(map.stored.bytes(), BucketCache.SPAN_BYTES);
                    read += map.stored.bytes();
                }
            }
        }
        if (requests > 0) {
            requests += REQUESTS_AROUND + 2L * home.backlog.highestSent() / LISTED_A_REQUEST;
        }
        return new GcPlan.Cost(requests, read, written, freed);
    }

    private static long frameBytes(byte[] index, String name) throws IOException {
        return PackFormat.HEADER_BYTES
                + PackIndexFile.parse(index, name).stream()
                        .flatMap(content -> content.entries().stream())
                        .mapToLong(entry -> entry.frameBytes() + PackFormat.RECORD_BYTES)
                        .sum();
    }
}
