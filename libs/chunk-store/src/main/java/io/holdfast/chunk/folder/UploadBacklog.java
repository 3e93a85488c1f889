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
    static final int DISK_BLOCK_BYTES = 4096;

    /** The time at which each unsealed pack was opened. */
    private final Map<Integer, Instant> openedAtByPack = new HashMap<>();

    /** Sealed packs that are not in the bucket, and their bytes. */
    private final NavigableMap<Integer, Long> unsentPacks = new TreeMap<>();

    /** Packs in the bucket whose chunks are on the disk, too, and their bytes. */
    private final NavigableMap<Integer, Long> cachedPacks = new TreeMap<>();

    private final NavigableSet<Integer> staleMaps = new TreeSet<>();
    private final NavigableSet<Integer> packsToLock = new TreeSet<>();
    private final NavigableSet<Integer> packsToRewrite = new TreeSet<>();
    private final NavigableSet<Integer> packsToPunch = new TreeSet<>();
    private final BitSet lostPacks = new BitSet();
    private final Semaphore changeSignal = new Semaphore(0);
    private final InstantSource clock;

    /** Per pack, the disk blocks that its manifests take after its chunks were evicted. */
    private int[] manifestBlocksByPack = new int[0];

    private long totalManifestBlocks;
    private long storedBytes;
    private long lockHorizon;
    private int highestSent;
    private boolean readFailed;
    private boolean objectMissing;

    UploadBacklog(InstantSource clock) {
        this.clock = clock;
    }

    synchronized void onPackOpened(int pack) {
        openedAtByPack.put(pack, clock.instant());
        unsentPacks.remove(pack);
        changeSignal.release();
    }

    synchronized void onPackDropped(int pack) {
        openedAtByPack.remove(pack);
    }

    synchronized void onPackSealed(PackLocationMap map, long bytes) {
        openedAtByPack.remove(map.pack);
        if (!map.isInBucket()) {
            unsentPacks.put(map.pack, bytes);
        }
        changeSignal.release();
    }

    synchronized void onMapChanged(PackLocationMap before, PackLocationMap map) {
        boolean sent = map.isInBucket();
        storedBytes += map.storedRanges.bytes() - before.storedRanges.bytes();
        lockHorizon = Math.max(lockHorizon, map.lockNeededUntil);
        if (sent) {
            unsentPacks.remove(map.pack);
            highestSent = Math.max(highestSent, map.pack);
        } else if (before.isInBucket()) {
            unsentPacks.put(map.pack, map.length);
        }
        cachedPacks.compute(map.pack, (_, _) -> map.chunksCached ? map.localRanges.bytes() : null);
        setManifestBlocks(map.pack, sent && !map.chunksCached ? map.localRanges.blockCount(DISK_BLOCK_BYTES) : 0);
        setMembership(staleMaps, map, sent && !map.mapUploaded);
        setMembership(packsToLock, map, sent && map.mapUploaded && map.lockedUntil < map.lockNeededUntil);
        setMembership(packsToRewrite, map, map.isWorthRewriting());
        setMembership(packsToPunch, map, !map.holesPunched);
        changeSignal.release();
    }

    private void setManifestBlocks(int pack, int blocks) {
        manifestBlocksByPack = pack < manifestBlocksByPack.length
                ? manifestBlocksByPack
                : Arrays.copyOf(manifestBlocksByPack, pack + 1 + pack / 4);
        totalManifestBlocks += blocks - manifestBlocksByPack[pack];
        manifestBlocksByPack[pack] = blocks;
    }

    private static void setMembership(Collection<Integer> packs, PackLocationMap map, boolean member) {
        var _ = member ? packs.add(map.pack) : packs.remove(map.pack);
    }

    /** Makes the uploader check that the bucket is reachable and, if an object is lost, reconcile it. */
    synchronized void onReadFailed(boolean objectIsLost) {
        readFailed = true;
        objectMissing |= objectIsLost;
        changeSignal.release();
    }

    /** Whether a read has failed since the last call. */
    synchronized boolean pollReadFailure() {
        boolean was = readFailed;
        readFailed = false;
        return was;
    }

    /** Whether a read has found its object missing since the last call. */
    synchronized boolean pollMissingObject() {
        boolean was = objectMissing;
        objectMissing = false;
        return was;
    }

    synchronized void setLost(int pack, boolean isLost) {
        lostPacks.set(pack, isLost);
    }

    /** Whether the bucket lacked the pack's bytes when it was last listed. */
    synchronized boolean isLost(int pack) {
        return lostPacks.get(pack);
    }

    void awaitChange(Duration timeout) throws InterruptedException {
        var _ = changeSignal.tryAcquire(timeout.toNanos(), TimeUnit.NANOSECONDS);
        changeSignal.drainPermits();
    }

    /** How long the oldest open pack has been open. */
    synchronized Optional<Duration> tailAge() {
        Instant now = clock.instant();
        return openedAtByPack.values().stream()
                .map(since -> Duration.between(since, now).abs())
                .max(Duration::compareTo);
    }

    synchronized List<Integer> openPacks() {
        return List.copyOf(openedAtByPack.keySet());
    }

    /** Returns the oldest sealed packs to upload, stopping at the first pack that is still open. */
    synchronized List<Integer> packsToUpload(int limit) {
        int before = openedAtByPack.keySet().stream().min(Integer::compare).orElse(Integer.MAX_VALUE);
        return unsentPacks.headMap(before).keySet().stream().limit(limit).toList();
    }

    synchronized long unsentBytes() {
        return unsentPacks.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Returns the packs whose uploaded map is outdated, newest first, which is the order of a sweep. */
    synchronized List<Integer> staleMaps() {
        return withoutLost(staleMaps.descendingSet());
    }

    synchronized List<Integer> packsToLock() {
        return withoutLost(packsToLock);
    }

    synchronized List<Integer> packsToRewrite() {
        return withoutLost(packsToRewrite);
    }

    private List<Integer> withoutLost(Collection<Integer> packs) {
        return packs.stream().filter(pack -> !lostPacks.get(pack)).toList();
    }

    synchronized List<Integer> packsToPunch() {
        return List.copyOf(packsToPunch);
    }

    /** Returns the oldest cached packs that must be evicted for the rest to fit into {@code maxBytes}. */
    synchronized List<Integer> cachedPacksToEvict(long maxBytes) {
        List<Integer> beyond = new ArrayList<>();
        long sum = 0;
        for (Map.Entry<Integer, Long> pack : cachedPacks.descendingMap().entrySet()) {
            sum += pack.getValue();
            if (sum > maxBytes) {
                beyond.add(pack.getKey());
            }
        }
        return beyond.reversed();
    }

    /** If manifests exceed {@code maxBytes}, returns the packs with the most, enough to get down to 80% of it. */
    synchronized List<Integer> manifestPacksToEvict(long maxBytes) {
        long limit = maxBytes / DISK_BLOCK_BYTES;
        if (totalManifestBlocks <= limit) {
            return List.of();
        }
        PriorityQueue<Integer> heaviest =
                new PriorityQueue<>(Comparator.comparingInt(pack -> -manifestBlocksByPack[pack]));
        IntStream.range(0, manifestBlocksByPack.length)
                .filter(pack -> manifestBlocksByPack[pack] > 1)
                .forEach(heaviest::add);
        List<Integer> beyond = new ArrayList<>();
        for (long rest = totalManifestBlocks; rest > limit - limit / 5 && !heaviest.isEmpty(); ) {
            beyond.add(heaviest.remove());
            rest -= manifestBlocksByPack[beyond.getLast()];
        }
        return List.copyOf(beyond);
    }

    /** Returns the disk space that sealed packs take. */
    synchronized long localBytes() {
        return totalManifestBlocks * DISK_BLOCK_BYTES
                + unsentBytes()
                + cachedPacks.values().stream().mapToLong(Long::longValue).sum();
    }

    synchronized long storedBytes() {
        return storedBytes;
    }

    /** Returns the latest lock expiry of any pack, in epoch seconds. */
    synchronized long lockHorizon() {
        return lockHorizon;
    }

    synchronized int highestSent() {
        return highestSent;
    }
}
