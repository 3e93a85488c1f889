package io.holdfast.chunk.bucket;

import io.holdfast.standard.BucketLocation;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** A bucket with versions in memory, which fails when it is told to. Closing it keeps all. */
public final class MemoryBucket implements Bucket {
    /** Packs go at once from the disk, and a tail only when a test lets it wait for an hour. */
    public static final BucketSettings SETTINGS = settings(0, Duration.ofHours(1));

    private static final class Version {
        Item item;
        byte[] bytes;
        Instant lock = Instant.EPOCH;
    }

    private final TreeMap<String, List<Version>> objects = new TreeMap<>();
    private final InstantSource clock;
    private long versions;
    private long requests;
    private long written;
    private long read;

    /** Whether it has object lock. */
    public volatile boolean locks;

    /** False lists no version ids, though writes return them. */
    public volatile boolean listsVersions = true;

    /** Asked before each request, with its verb and key: true lets it fail. */
    public volatile Predicate<String> fails = _ -> false;

    /** Asked after each write: true loses its answer. */
    public volatile Predicate<String> losesAnswer = _ -> false;

    /** Told the prefix after each listing, with no lock held. */
    public volatile Consumer<String> afterListing = _ -> {};

    public MemoryBucket(InstantSource clock, boolean locks) {
        this.clock = clock;
        this.locks = locks;
    }

    public static BucketSettings settings(long cacheBytes, Duration tail) {
        return new BucketSettings(
                BucketLocation.parse("s3://backups/d1"),
                Optional.empty(),
                "us-east-1",
                Optional.empty(),
                Optional.empty(),
                tail,
                cacheBytes,
                Duration.ofDays(90),
                true);
    }

    private void ask(String request) throws IOException {
        requests++;
        if (fails.test(request)) {
            throw new IOException("The bucket is away");
        }
    }

    @Override
    public synchronized Capabilities probe() throws IOException {
        ask("probe");
        return new Capabilities(true, locks);
    }

    @Override
    public synchronized boolean hasObjectLock() throws IOException {
        ask("object lock");
        return locks;
    }

    @Override
    public AccessKeySource keySource() {
        return AccessKeySource.FILE;
    }

    @Override
    public String create(String key, long length, Content source) throws IOException {
        byte[] bytes = new byte[(int) length];
        for (int at = 0; at < length; at += 1000) {
            byte[] part = new byte[(int) Math.min(1000, length - at)];
            source.read(at, part);
            System.arraycopy(part, 0, bytes, at, part.length);
        }
        synchronized (this) {
            if (!objects.containsKey(key)) {
                replace(key, bytes);
            } else if (!Arrays.equals(objects.get(key).getLast().bytes, bytes)) {
                throw new KeyExists(key);
            }
            return objects.get(key).getLast().item.version();
        }
    }

    @Override
    public synchronized void replace(String key, byte[] bytes) throws IOException {
        ask("put " + key);
        Version version = new Version();
        version.item = new Item(key, "v" + ++versions, bytes.length, clock.instant());
        version.bytes = bytes;
        written += bytes.length;
        objects.computeIfAbsent(key, _ -> new ArrayList<>()).add(version);
        if (losesAnswer.test("put " + key)) {
            throw new IOException("The answer is lost");
        }
    }

    private Version find(String key, String version) throws NoSuchFileException {
        return objects.getOrDefault(key, List.of()).reversed().stream()
                .filter(v -> version.equals(LATEST_VERSION) || v.item.version().equals(version))
                .findFirst()
                .orElseThrow(() -> new NoSuchFileException(key));
    }

    @Override
    public synchronized byte[] read(String key, String version, long offset, int length) throws IOException {
        ask("get " + key);
        byte[] all = find(key, version).bytes;
        byte[] range = Arrays.copyOfRange(
                all, (int) Math.min(offset, all.length), (int) Math.min(offset + length, all.length));
        read += range.length;
        return range;
    }

    @Override
    public void list(String prefix, Consumer<Item> each) throws IOException {
        synchronized (this) {
            ask("list " + prefix);
        }
        for (Item item : items(prefix)) {
            each.accept(listsVersions ? item : new Item(item.key(), LATEST_VERSION, item.bytes(), item.written()));
        }
        afterListing.accept(prefix);
    }

    /** As {@link #list}, and no request. */
    public synchronized List<Item> items(String prefix) {
        return objects.values().stream()
                .flatMap(all -> all.reversed().stream())
                .map(version -> version.item)
                .filter(item -> item.key().startsWith(prefix))
                .toList();
    }

    @Override
    public synchronized void lock(String key, String version, Instant until) throws IOException {
        ask("lock " + key);
        Version found = find(key, version);
        found.lock = until.isAfter(found.lock) ? until : found.lock;
    }

    @Override
    public synchronized boolean delete(String key, String version) throws IOException {
        ask("delete " + key);
        try {
            Version found = find(key, version);
            if (found.lock.isAfter(clock.instant())) {
                return false;
            }
            objects.get(key).remove(found);
            objects.values().removeIf(List::isEmpty);
        } catch (NoSuchFileException e) {
            // Gone already.
        }
        return true;
    }

    @Override
    public synchronized Traffic traffic() {
        return new Traffic(requests, 0, written, read);
    }

    @Override
    public void close() {}
}
