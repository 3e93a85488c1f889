package io.holdfast.chunk.folder;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.LogPosition;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ChunkIndexProperties {
    /** Hostile ids share their first 28 bytes. */
    private static ChunkId id(SplittableRandom random, boolean hostile) {
        byte[] bytes = new byte[ChunkId.BYTES];
        random.nextBytes(bytes);
        if (hostile) {
            java.util.Arrays.fill(bytes, 0, 28, (byte) 7);
        }
        return ChunkId.of(bytes);
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void findsWhatAMapFinds(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        ChunkIndex index = new ChunkIndex(random.nextLong());
        Map<ChunkId, Integer> model = new HashMap<>();
        List<ChunkId> ids = new ArrayList<>();
        int count = 60_000; // several blocks, several growths of every shard
        int published = 0;
        for (int i = 0; i < count; i++) {
            boolean again = !ids.isEmpty() && random.nextInt(10) == 0;
            ChunkId id = again ? ids.get(random.nextInt(ids.size())) : id(random, i % 2 == 0);
            FrameKind kind = FrameKind.values()[random.nextInt(3)];
            boolean damaged = random.nextInt(100) == 0;
            index.add(id, kind, 1 + i / 1000, i % 1000 * 100, 100 + i % 50, damaged);
            if (!damaged) {
                model.put(id, i);
                ids.add(id);
            }
            assertThat(index.added(id)).isEqualTo(model.containsKey(id));
            if (random.nextInt(100) == 0) {
                index.publish(i + 1);
                published = i + 1;
            }
        }
        for (Map.Entry<ChunkId, Integer> entry : model.entrySet()) {
            boolean durable = entry.getValue() < published;
            assertThat(index.held(entry.getKey())).isEqualTo(durable ? entry.getValue() : -1);
        }
        for (int i = 0; i < 1000; i++) {
            assertThat(index.held(id(random, i % 2 == 0))).isEqualTo(-1);
        }
        int marked = model.get(ids.getFirst());
        index.markDamaged(marked);
        assertThat(index.held(ids.getFirst())).isEqualTo(-1);
        assertThat(index.get(marked).damaged()).isTrue();
        assertThat(index.get(marked).id()).isEqualTo(ids.getFirst());
        for (int i = 0; i < count; i += 77) {
            assertThat(index.firstAfter(index.get(i).after())).isEqualTo(i + 1);
            assertThat(index.get(i).pack()).isEqualTo(1 + i / 1000);
            assertThat(index.get(i).frameBytes()).isEqualTo(100 + i % 50);
        }
        assertThat(index.firstAfter(LogPosition.START)).isZero();
        assertThat(index.size()).isEqualTo(count);
    }

    @Test
    void aStretchCountsWhatAWalkCounts() {
        SplittableRandom random = new SplittableRandom(1);
        ChunkIndex index = new ChunkIndex(1);
        int durable = 30_000;
        BitSet gone = new BitSet();
        for (int i = 0; i < 40_000; i++) {
            index.add(id(random, false), FrameKind.DATA, 1, 200 * i, 100 + i % 50, i % 99 == 0);
            gone.set(i, i < durable && random.nextInt(5) == 0);
        }
        index.publish(durable);
        index.remove(gone);
        index.remove(gone);
        int[] edges = {0, 1, 8191, 8192, 8193, 16_383, 16_384, 25_000, durable, 40_000};
        for (int from : edges) {
            for (int to : edges) {
                long frames = 0;
                long bytes = 0;
                for (int i = from; i < Math.min(to, durable); i++) {
                    if (!gone.get(i)) {
                        frames++;
                        bytes += 100 + i % 50;
                    }
                }
                LogPosition begin = new LogPosition(1, 200L * from);
                LogPosition end = new LogPosition(1, 200L * to);
                assertThat(index.stretch(begin, end))
                        .as("frames %d to %d", from, to)
                        .isEqualTo(new ChunkStore.Stretch(frames, bytes));
            }
        }
    }

    @Test
    void aFrameCostsAtMostSixtyFourBytes() {
        Runtime runtime = Runtime.getRuntime();
        SplittableRandom random = new SplittableRandom(1);
        int count = 1_000_000;
        long before = used(runtime);
        ChunkIndex index = new ChunkIndex(1);
        for (int i = 0; i < count; i++) {
            index.add(id(random, false), FrameKind.DATA, 1, i, 1, false);
        }
        long each = (used(runtime) - before) / count;
        assertThat(each).isLessThanOrEqualTo(64); // 55, and what else moved in the heap
        assertThat(index.size()).isEqualTo(count);
    }

    private static long used(Runtime runtime) {
        for (int i = 0; i < 3; i++) {
            runtime.gc();
        }
        return runtime.totalMemory() - runtime.freeMemory();
    }
}
