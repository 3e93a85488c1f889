package io.holdfast.chunk.folder;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * The pending work of the {@link BucketUploader}, by pack. Rebuilt from the store's files on every open. An idle pack takes four
 * bytes. Thread-safe.
 */
final class UploadBacklog {
    static final int BLOCK_BYTES = 4096;

    /** The time at which each unsealed pack was opened. */
    private final Map<Integer, Instant> open = new HashMap<>();

    /** Sealed packs that are not in the bucket, and their bytes. */
    private final NavigableMap<Integer, Long> unsent = new TreeMap<>();

    /** Packs in the bucket whose chunks are on the disk, too, and their bytes. */
    private final NavigableMap<Integer, Long> cached = new TreeMap<>();

    private final NavigableSet<Integer> untold = new TreeSet<>();
    private final NavigableSet<Integer> unlocked = new TreeSet<>();
    private final NavigableSet<Integer> wasteful = new TreeSet<>();
    private final NavigableSet<Integer> unpunched = new TreeSet<>();
    private final BitSet lost = new BitSet();
    private final Semaphore news = new Semaphore(0);
    private final InstantSource clock;

    /** Per pack, the disk blocks that its manifests take after its chunks were evicted. */
    private int[] staying = new int[0];

    private long stayingBlocks;
    private long storedBytes;
    private long horizon;
    private int highestSent;
    private boolean doubted;
    private boolean missed;

    UploadBacklog(InstantSource clock) {
        this.clock = clock;
    }

    synchronized void opened(int pack) {
        open.put(pack, clock.instant());
        unsent.remove(pack);
        news.release();
    }

    synchronized void dropped(int pack) {
        open.remove(pack);
    }

    synchronized void sealed(PackLocationMap map, long bytes) {
        open.remove(map.pack);
        if (!map.isInBucket()) {
            unsent.put(map.pack, bytes);
        }
        news.release();
    }

    synchronized void changed(PackLocationMap before, PackLocationMap map) {
        boolean sent = map.isInBucket();
        storedBytes += map.stored.bytes() - before.stored.bytes();
        horizon = Math.max(horizon, map.until);
        if (sent) {
            unsent.remove(map.pack);
            highestSent = Math.max(highestSent, map.pack);
        } else if (before.isInBucket()) {
            unsent.put(map.pack, map.length);
        }
        cached.compute(map.pack, (_, _) -> map.cached ? map.here.bytes() : null);
        stays(map.pack, sent && !map.cached ? map.here.blocks(BLOCK_BYTES) : 0);
        set(untold, map, sent && !map.told);
        set(unlocked, map, sent && map.told && map.locked < map.until);
        set(wasteful, map, map.isWorthRewriting());
        set(unpunched, map, !map.punched);
        news.release();
    }

    private void stays(int pack, int blocks) {
        staying = pack < staying.length ? staying : Arrays.copyOf(staying, pack + 1 + pack / 4);
        stayingBlocks += blocks - staying[pack];
        staying[pack] = blocks;
    }

    private static void set(Collection<Integer> packs, PackLocationMap map, boolean member) {
        var _ = member ? packs.add(map.pack) : packs.remove(map.pack);
    }

    /** Makes the uploader check that the bucket is reachable and, if an object is lost, reconcile it. */
    synchronized void readFailed(boolean objectIsLost) {
        doubted = true;
        missed |= objectIsLost;
        news.release();
    }

    /** Whether a read has failed since the last call. */
    synchronized boolean takeDoubt() {
        boolean was = doubted;
        doubted = false;
        return was;
    }

    /** Whether a read has found its object missing since the last call. */
    synchronized boolean takeMiss() {
        boolean was = missed;
        missed = false;
        return was;
    }

    synchronized void lost(int pack, boolean isLost) {
        lost.set(pack, isLost);
    }

    /** Whether the bucket lacked the pack's bytes when it was last listed. */
    synchronized boolean isLost(int pack) {
        return lost.get(pack);
    }

    void await(Duration most) throws InterruptedException {
        var _ = news.tryAcquire(most.toNanos(), TimeUnit.NANOSECONDS);
        news.drainPermits();
    }

    /** How long the oldest open pack has been open. */
    synchronized Optional<Duration> tailAge() {
        Instant now = clock.instant();
        return open.values().stream()
                .map(since -> Duration.between(since, now).abs())
                .max(Duration::compareTo);
    }

    synchronized List<Integer> open() {
        return List.copyOf(open.keySet());
    }

    /** Returns the oldest sealed packs to upload, stopping at the first pack that is still open. */
    synchronized List<Integer> unsent(int most) {
        int before = open.keySet().stream().min(Integer::compare).orElse(Integer.MAX_VALUE);
        return unsent.headMap(before).keySet().stream().limit(most).toList();
    }

    synchronized long unsentBytes() {
        return unsent.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Returns the packs whose uploaded map is outdated, newest first, which is the order of a sweep. */
    synchronized List<Integer> untold() {
        return present(untold.descendingSet());
    }

    synchronized List<Integer> unlocked() {
        return present(unlocked);
    }

    synchronized List<Integer> wasteful() {
        return present(wasteful);
    }

    private List<Integer> present(Collection<Integer> packs) {
        return packs.stream().filter(pack -> !lost.get(pack)).toList();
    }

    synchronized List<Integer> unpunched() {
        return List.copyOf(unpunched);
    }

    /** Returns the oldest cached packs that must be evicted for the rest to fit into {@code maxBytes}. */
    synchronized List<Integer> cachedBeyond(long bytes) {
        List<Integer> beyond = new ArrayList<>();
        long sum = 0;
        for (Map.Entry<Integer, Long> pack : cached.descendingMap().entrySet()) {
            sum += pack.getValue();
            if (sum > bytes) {
                beyond.add(pack.getKey());
            }
        }
        return beyond.reversed();
    }

    /** If manifests exceed {@code maxBytes}, returns the packs with the most, enough to get down to 80% of it. */
    synchronized List<Integer> stayingBeyond(long bytes) {
        long most = bytes / BLOCK_BYTES;
        if (stayingBlocks <= most) {
            return List.of();
        }
        PriorityQueue<Integer> heaviest =
                new PriorityQueue<>(Comparator.comparingInt(pack -> -staying[pack]));
        IntStream.range(0, staying.length).filter(pack -> staying[pack] > 1).forEach(heaviest::add);
        List<Integer> beyond = new ArrayList<>();
        for (long rest = stayingBlocks; rest > most - most / 5 && !heaviest.isEmpty(); ) {
            beyond.add(heaviest.remove());
            rest -= staying[beyond.getLast()];
        }
        return beyond;
    }

    /** Returns the disk space that sealed packs take. */
    synchronized long hereBytes() {
        return stayingBlocks * BLOCK_BYTES
                + unsentBytes()
                + cached.values().stream().mapToLong(Long::longValue).sum();
    }

    synchronized long storedBytes() {
        return storedBytes;
    }

    /** Returns the latest lock expiry of any pack, in epoch seconds. */
    synchronized long horizon() {
        return horizon;
    }

    synchronized int highestSent() {
        return highestSent;
    }
}
