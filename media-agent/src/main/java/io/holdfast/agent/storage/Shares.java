package io.holdfast.agent.storage;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Share} of each client of a store, by the id in its certificate: how much they usually send, and who has sent most.
 * The store counts, so it knows of jobs that stay open, too. Nothing of it is told to an agent. Thread-safe.
 */
public final class Shares {
    /** So many of those that have sent most are told of. */
    public static final int NAMED = 3;

    /** Today and the day before. */
    private static final int LATELY = 2;

    private static final long LATELY_NANOS = TimeUnit.DAYS.toNanos(LATELY);

    /**
     * What a client has sent.
     *
     * @param bytes within two weeks
     * @param lately those of them within two days
     */
    public record Sender(String client, long bytes, long lately) {}

    private record Refusal(long at, long freeBytes) {}

    private final Map<String, Share> shares = new ConcurrentHashMap<>();
    private final LongSupplier nanoClock;

    /** From that clock to nanoseconds since 1970, which mean the same to the next process. */
    private final long offset;

    private volatile Supplier<Predicate<String>> revoked = () -> _ -> false;
    private volatile Map<String, Long> usual = Map.of();
    private volatile long usualDay;
    private volatile long peerBucketDisk;
    private volatile boolean isStale;
    private volatile List<Sender> most = List.of();
    private volatile @Nullable Refusal refusal;

    /** Of a store to which nobody has sent anything. */
    public Shares(LongSupplier nanoClock, Instant now) {
        this.nanoClock = nanoClock;
        this.offset = ChronoUnit.NANOS.between(Instant.EPOCH, now) - nanoClock.getAsLong();
    }

    private long now() {
        return nanoClock.getAsLong() + offset;
    }

    /** Says for whom no room is kept any more. Asked anew at each look. */
    public void without(Supplier<Predicate<String>> clients) {
        revoked = clients;
    }

    /** One for each client that was asked for. */
    public Share of(String client) {
        long now = now();
        Share share = shares.computeIfAbsent(client, _ -> new Share(now));
        share.at(now);
        share.beside(usualDayWithout(client));
        return share;
    }

    /** Says how many bytes the disk before the other site's bucket has; 0 where there is none. */
    public void peerHasBucket(long diskBytes) {
        peerBucketDisk = diskBytes;
    }

    /**
     * What one client's manifests of two weeks may take: an eighth of the smallest disk that has a bucket behind it. Such a disk is small, and keeps
     * whatever a client calls a manifest.
     *
     * @param ownBucketDisk bytes of this store's disk if it has a bucket, else 0
     */
    public long mostManifestBytes(long ownBucketDisk) {
        return LongStream.of(ownBucketDisk, peerBucketDisk)
                .filter(disk -> disk > 0)
                .map(disk -> disk / 8)
                .min()
                .orElse(Long.MAX_VALUE);
    }

    /** Bytes that all clients send on a usual day, as of the last look; 0 during a store's first week. */
    public long usualDay() {
        return usualDay;
    }

    /** The same of all but one. */
    public long usualDayWithout(String client) {
        return Math.max(0, usualDay - usual.getOrDefault(client, 0L));
    }

    /** As {@link #most(List)}, at the last look; after a refusal, of now. */
    public List<Sender> most() {
        if (isStale) {
            look();
        }
        return most;
    }

    /** Who has sent most lately, and then those who have within two weeks: an honest first backup must not hide a flood. */
    public static List<Sender> most(List<Sender> all) {
        return Stream.concat(
                        all.stream().max(Comparator.comparingLong(Sender::lately)).stream()
                                .filter(sender -> sender.lately() > 0),
                        all.stream().sorted(Comparator.comparingLong(Sender::bytes).reversed()))
                .distinct()
                .limit(NAMED)
                .toList();
    }

    /** Adds up anew. For once a minute: it takes a moment for each client. */
    synchronized void look() {
        isStale = false;
        long now = now();
        Predicate<String> isRevoked = revoked.get();
        Map<String, Long> each = new HashMap<>();
        List<Sender> senders = new ArrayList<>();
        shares.forEach((client, share) -> {
            share.at(now);
            each.put(client, isRevoked.test(client) ? 0 : share.usualDay());
            senders.add(new Sender(client, share.within(Share.DAYS), share.within(LATELY)));
        });
        senders.removeIf(sender -> sender.bytes() == 0);
        usual = each;
        usualDay = each.values().stream().mapToLong(Long::longValue).sum();
        most = most(senders);
        shares.forEach((client, share) -> share.beside(usualDayWithout(client)));
    }

    /** Notes that a client was refused for want of room on the disk. */
    void refused(long freeBytes) {
        refusal = new Refusal(now(), freeBytes);
        isStale = true;
    }

    /** Whether a client was refused lately, and no room has been made since. */
    public boolean refuses(long freeBytes, long diskBytes) {
        Refusal last = refusal;
        return last != null
                && now() - last.at() < LATELY_NANOS
                && freeBytes <= last.freeBytes() + diskBytes / 100;
    }

    /** Of those that have sent anything on the days that count. */
    Map<String, long[]> saved() {
        Map<String, long[]> saved = new HashMap<>();
        shares.forEach((client, share) -> {
            if (share.within(1 + Share.DAYS) > 0) {
                saved.put(client, share.saved());
            }
        });
        return saved;
    }

    /** Takes in what was {@link #saved}; before the first session. */
    void restore(String client, long[] saved) {
        shares.put(client, new Share(now(), saved));
    }
}
