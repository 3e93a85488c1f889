package io.holdfast.chunk.folder;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.bucket.MemoryBucket;
import io.holdfast.chunk.folder.PackLocationMap.ObjectVersion;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class BucketCacheTest {
    @Test
    void plansThatAreMadeAtTheSameTimeStayWithinTheCache() throws IOException {
        MemoryBucket bucket = new MemoryBucket(InstantSource.system(), false);
        BucketCache cache = new BucketCache(() -> bucket);
        byte[] pack = new byte[16 << 20];
        new Random(1).nextBytes(pack);
        List<ObjectVersion> objects = new ArrayList<>();
        List<BucketCache.Plan> plans = new ArrayList<>();
        for (String key : List.of("a", "b", "c", "d", "e")) {
            objects.add(new ObjectVersion(key, bucket.create(key, pack.length, Bucket.Content.of(pack))));
            plans.add(cache.new Plan());
            plans.getLast().add(objects.getLast(), 0, pack.length);
        }
        plans.forEach(BucketCache.Plan::start);
        assertThat(cache.bytes()).isBetween(32L << 20, 48L << 20);
        for (ObjectVersion object : objects) {
            byte[] read = new byte[pack.length];
            cache.read(object, pack.length, 0, read, 0, read.length, false);
            assertThat(read).isEqualTo(pack);
        }
    }
}
