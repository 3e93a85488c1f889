package io.holdfast.chunk.folder;

import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.folder.PackLocationMap.ObjectVersion;
import io.holdfast.standard.Micros;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * A vault in a bucket. All writers give a pack the same key, so a conditional write refuses a number that is taken. As readers do, it ignores
 * delete markers and prefers a key's oldest version.
 */
final class VaultBucket extends VaultMedium {
    private static final String OWNER = "00000000";
    private static final String NOTES = VaultNote.FOLDER + "/";

    private final Bucket bucket;
    private volatile boolean isProbed;

    /** The versions of each pack's objects, oldest first. */
    private volatile Map<Integer, List<Bucket.Item>> objects = new ConcurrentHashMap<>();

    /** The locks that this medium has set on the objects of packs. Nobody can shorten them. */
    private final Map<ObjectVersion, Instant> lockedUntil = new ConcurrentHashMap<>();

    /** The copy that this medium has written last, if it is not locked. */
    private final Map<ClusterFile, Bucket.Item> unlockedCopies = new ConcurrentHashMap<>();

    private final AtomicLong rounds = new AtomicLong(System.currentTimeMillis() * 1000);

    VaultBucket(Bucket bucket, String place) {
        super(place);
        this.bucket = bucket;
    }

    /** Of equal times, the version listed later is the older one. */
    private List<Bucket.Item> list(String prefix) throws IOException {
        List<Bucket.Item> items = new ArrayList<>();
        bucket.list(prefix, items::add);
        return items.reversed().stream()
                .sorted(Comparator.comparing(Bucket.Item::written).thenComparing(Bucket.Item::key))
                .toList();
    }

    private Bucket.Item create(String key, long bytes, Bucket.Content content) throws IOException {
        return new Bucket.Item(key, bucket.create(key, bytes, content), bytes, Instant.now());
    }

    private Bucket.Item create(String key, byte[] bytes) throws IOException {
        return create(key, bytes.length, Bucket.Content.of(bytes));
    }

    private boolean delete(List<Bucket.Item> items) throws IOException {
        for (Bucket.Item item : items) {
            if (!bucket.delete(item.key(), item.version())) {
                return false;
            }
            lockedUntil.remove(versionOf(item));
        }
        return true;
    }

    private void lock(List<Bucket.Item> items, Instant until) throws IOException {
        ParallelRequests.forEach(items, item -> bucket.lock(item.key(), item.version(), until));
    }

    @Override
    public boolean hasLocks() throws IOException {
        return bucket.hasObjectLock();
    }

    @Override
    void probe() throws IOException {
        var _ = bucket.probe();
    }

    private List<Bucket.Item> markers() throws IOException {
        return list(VaultMarker.FILE_NAME).stream()
                .filter(item -> item.key().equals(VaultMarker.FILE_NAME))
                .limit(1)
                .toList();
    }

    @Override
    Optional<VaultMarker> readMarker() throws IOException {
        List<Bucket.Item> found = markers();
        return found.isEmpty()
                ? Optional.empty()
                : Optional.of(VaultMarker.parse(
                        bucket.read(VaultMarker.FILE_NAME, found.getFirst().version(), 0, VaultMarker.MAX_BYTES),
                        place));
    }

    /** A default retention keeps the objects of a probe. */
    @Override
    boolean isEmpty() throws IOException {
        AtomicBoolean empty = new AtomicBoolean(true);
        bucket.list("", item -> empty.compareAndSet(true, item.key().startsWith("probe/") || item.bytes() == 0));
        return empty.get();
    }

    @Override
    void create(VaultMarker marker) throws IOException {
        var _ = create(VaultMarker.FILE_NAME, marker.bytes());
    }

    /** The probe tells the bucket whether the server takes conditional writes. */
    @Override
    void bind(VaultMarker marker) throws IOException {
        if (!isProbed) {
            probe();
            isProbed = true;
        }
    }

    private static BucketObjectKey.Kind kindOf(ClusterFile file) {
        return BucketObjectKey.Kind.valueOf(file.name());
    }

    private List<Bucket.Item> copies(ClusterFile file) throws IOException {
        return list(kindOf(file).folder).stream()
                .filter(item -> BucketObjectKey.parse(item.key()).isPresent())
                .toList();
    }

    @Override
    public Optional<byte[]> read(ClusterFile file) throws IOException {
        List<Bucket.Item> copies = copies(file);
        if (copies.isEmpty()) {
            return Optional.empty();
        }
        Bucket.Item newest = copies.getLast();
        return Optional.of(bucket.read(newest.key(), newest.version(), 0, 4 * Bucket.PART_BYTES));
    }

    @Override
    public void write(ClusterFile file, byte[] bytes, Optional<Instant> until) throws IOException {
        Bucket.Item copy = create(new BucketObjectKey(kindOf(file), 0, rounds.incrementAndGet(), OWNER).key(), bytes);
        if (until.isPresent()) {
            List<Bucket.Item> items = new ArrayList<>(file == ClusterFile.KEYS ? markers() : List.of());
            items.add(copy);
            lock(items, until.get());
        }
        Bucket.Item replaced = until.isPresent() ? unlockedCopies.remove(file) : unlockedCopies.put(file, copy);
        if (replaced != null) {
            var _ = delete(List.of(replaced));
        }
    }

    @Override
    void writeOnce(String name, byte[] bytes) throws IOException {
        var _ = create(name, bytes);
    }

    private static String dataKey(int pack) {
        return new BucketObjectKey(BucketObjectKey.Kind.PACK, pack, 0, OWNER).key();
    }

    private List<Bucket.Item> objectsOf(int pack) {
        return objects.getOrDefault(pack, List.of());
    }

    private Optional<Bucket.Item> data(int pack) {
        return objectsOf(pack).stream()
                .filter(item -> item.key().equals(dataKey(pack)))
                .findFirst();
    }

    private List<Bucket.Item> maps(int pack) {
        return objectsOf(pack).stream()
                .filter(item -> item.key().endsWith(PackLocationMapStore.FILE_SUFFIX))
                .toList();
    }

    private static void remember(Map<Integer, List<Bucket.Item>> objects, int pack, Bucket.Item item) {
        objects.merge(
                pack,
                List.of(item),
                (known, more) -> Stream.concat(known.stream(), more.stream()).toList());
    }

    @Override
    Map<Integer, Pack> packs() throws IOException {
        Map<Integer, List<Bucket.Item>> listed = new ConcurrentHashMap<>();
        for (Bucket.Item item : list(BucketObjectKey.Kind.PACK.folder)) {
            BucketObjectKey.parse(item.key())
                    .filter(name -> name.pack() > 0)
                    .ifPresent(name -> remember(listed, name.pack(), item));
        }
        objects = listed;
        Map<Integer, Pack> found = new HashMap<>();
        listed.keySet()
                .forEach(pack -> data(pack).ifPresent(item -> found.put(pack, new Pack(item.bytes(), item.written()))));
        return found;
    }

    @Override
    void writePack(int pack, long bytes, Bucket.Content content) throws IOException {
        remember(objects, pack, create(dataKey(pack), bytes, content));
    }

    @Override
    void writeIndex(int pack, byte[] index) throws IOException {
        Bucket.Item data = data(pack).orElseThrow();
        PackLocationMap map = new PackLocationMap(pack);
        map.length = data.bytes();
        map.writtenMicros = Micros.of(data.written());
        map.dataObject = versionOf(data);
        map.storedRanges = ByteRanges.whole(data.bytes());
        map.liveRanges = map.storedRanges;
        String key = new BucketObjectKey(BucketObjectKey.Kind.MAP, pack, rounds.incrementAndGet(), OWNER).key();
        remember(objects, pack, create(key, map.encode(index)));
    }

    @Override
    byte[] readIndex(int pack) throws IOException {
        for (Bucket.Item map : maps(pack).reversed()) {
            byte[] bytes = read(map, 0, PackLocationMap.MAX_BYTES);
            try {
                return PackLocationMap.parse(bytes, pack).index;
            } catch (IOException _) {
                // Readers, too, go on to the map before.
            }
        }
        return new byte[0];
    }

    @Override
    byte[] read(int pack, long offset, int length) throws IOException {
        Optional<Bucket.Item> data = data(pack);
        return data.isEmpty() ? new byte[0] : read(data.get(), offset, length);
    }

    private byte[] read(Bucket.Item item, long offset, int length) throws IOException {
        try {
            return bucket.read(item.key(), item.version(), offset, length);
        } catch (NoSuchFileException _) {
            return new byte[0];
        }
    }

    @Override
    void lock(int pack, Instant until) throws IOException {
        List<Bucket.Item> items = objectsOf(pack).stream()
                .filter(item -> until.isAfter(lockedUntil.getOrDefault(versionOf(item), Instant.MIN)))
                .toList();
        lock(items, until);
        items.forEach(item -> lockedUntil.put(versionOf(item), until));
    }

    private static ObjectVersion versionOf(Bucket.Item item) {
        return new ObjectVersion(item.key(), item.version());
    }

    /** The maps go first, since a map without its bytes would look like damage. */
    @Override
    boolean delete(int pack) throws IOException {
        List<Bucket.Item> rest = new ArrayList<>(objectsOf(pack));
        rest.removeAll(maps(pack));
        if (!delete(maps(pack))) {
            return false;
        }
        objects.put(pack, rest);
        if (!delete(rest)) {
            return false;
        }
        objects.remove(pack);
        return true;
    }

    @Override
    Set<VaultNote> notes() throws IOException {
        Set<VaultNote> notes = new HashSet<>();
        bucket.list(
                NOTES,
                item -> VaultNote.parse(item.key().substring(NOTES.length())).ifPresent(notes::add));
        return notes;
    }

    @Override
    void add(VaultNote note) throws IOException {
        var _ = create(NOTES + note.name(), new byte[] {'\n'});
    }

    @Override
    void remove(VaultNote note) throws IOException {
        String key = NOTES + note.name();
        var _ = delete(list(key).stream().filter(item -> item.key().equals(key)).toList());
    }

    @Override
    void tidy(Instant before) throws IOException {
        for (ClusterFile file : ClusterFile.values()) {
            List<Bucket.Item> copies = copies(file);
            ParallelRequests.forEach(
                    copies.stream()
                            .filter(copy -> copy.written().isBefore(before)
                                    && !copy.key().equals(copies.getLast().key()))
                            .toList(),
                    copy -> bucket.delete(copy.key(), copy.version()));
        }
        ParallelRequests.forEach(
                objects.keySet().stream().filter(pack -> data(pack).isEmpty()).toList(), this::delete);
    }

    @Override
    public void close() {
        bucket.close();
    }
}
