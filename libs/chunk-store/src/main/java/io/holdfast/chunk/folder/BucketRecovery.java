package io.holdfast.chunk.folder;

import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.bucket.Bucket.Item;
import io.holdfast.chunk.bucket.BucketSettings;
import io.holdfast.chunk.folder.BucketObjectKey.Kind;
import io.holdfast.chunk.folder.PackLocationMap.ObjectVersion;
import io.holdfast.common.ErrorText;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Rebuilds a store's folder from its bucket: each pack's index, map and header, and the copies of the cluster state and the keys. The chunks stay where
 * they are, and nothing is written to the bucket. The folder can be read as any store's; when a server opens it, it takes the bucket
 * over.
 *
 * <p>A store writes no key twice, so further versions are somebody else's, and delete markers are ignored. Dates do not tell which
 * version is the store's: S3 dates a multipart upload by its beginning. So the oldest valid version of a map counts, and the version
 * of the pack that it names.
 */
public final class BucketRecovery {
    /** Exists until the fetch completes, so that an interrupted one can be repeated. */
    private static final String UNFINISHED_MARKER = BucketSettingsFile.FILE_NAME + ".fetching";

    private static final Pattern KEYS_SET_ASIDE_PATTERN = Pattern.compile("KEYS\\.unread-\\p{XDigit}{1,64}");

    private static final int FETCH_THREADS = 8;

    /** A running store deletes the objects that it has replaced, so a listing can become outdated. */
    private static final int MAX_ATTEMPTS = 5;

    /**
     * @param bytes total size of the pack objects
     * @param newest upload time of the last pack
     * @param record upload time of the cluster state copy, if there is one
     * @param problems a sentence for each skipped or outdated pack
     */
    public record Result(
            int packs, long bytes, Optional<Instant> newest, Optional<Instant> record, List<String> problems) {}

    /** A key and its versions, oldest first. */
    private record Found(BucketObjectKey name, List<Item> versions) {
        Item oldestVersion() {
            return versions.getFirst();
        }
    }

    /** The result for one pack; {@code bytes} is 0 if it was skipped. */
    private record Fetched(int pack, long bytes, Instant written, List<String> problems) {}

    private static final Comparator<Found> BY_AGE = Comparator.comparing(
                    (Found found) -> found.oldestVersion().written())
            .thenComparingLong(found -> found.name().round());

    private final Bucket bucket;
    private final Path folder;
    private final Instant asOf;
    private final FolderPackBackend local;
    private final PackLocationMapStore locationMaps;
    private final Set<Item> ignoredNewer = new HashSet<>();

    private BucketRecovery(Bucket bucket, Path folder, Instant asOf) {
        this.bucket = bucket;
        this.folder = folder;
        this.asOf = asOf;
        this.local = new FolderPackBackend(folder, DiskIo.REAL);
        this.locationMaps =
                new PackLocationMapStore(folder.resolve(FolderPackBackend.PACKS_FOLDER), DiskIo.REAL, (_, _) -> {});
    }

    /**
     * Fetches into a folder that is absent or empty.
     *
     * @param asOf objects written later are ignored
     * @throws StoreException.ReadOnly when the folder has files, or the bucket no store
     */
    public static Result fetchInto(Path folder, BucketSettings settings, Instant asOf, Bucket.Opener opener)
            throws IOException, InterruptedException {
        requireEmpty(folder);
        try (Bucket bucket = opener.open(settings)) {
            for (int attempt = 1; ; attempt++) {
                try {
                    return new BucketRecovery(bucket, folder, asOf).run(settings);
                } catch (NoSuchFileException e) {
                    if (attempt == MAX_ATTEMPTS) {
                        throw new IOException(
                                "Objects of %s were deleted during each of %s attempts to fetch it. Try again after its garbage collection, or stop the node that writes there."
                                        .formatted(settings.location(), MAX_ATTEMPTS),
                                e);
                    }
                }
            }
        }
    }

    private static void requireEmpty(Path folder) throws IOException {
        if (Files.notExists(folder) || Files.exists(folder.resolve(UNFINISHED_MARKER))) {
            return;
        }
        try (Stream<Path> files = Files.list(folder)) {
            if (files.anyMatch(file -> !file.endsWith("lost+found"))) {
                throw new StoreException.ReadOnly(folder + " is not empty. Move it away, or name another folder.");
            }
        }
    }

    /** @throws StoreException.Corrupt when a fetch into this folder has begun and not ended */
    static void requireFinished(Path folder) throws StoreException.Corrupt {
        if (Files.exists(folder.resolve(UNFINISHED_MARKER))) {
            throw new StoreException.Corrupt(
                    "Refused store %s: a fetch of its bucket did not finish. Run it again: holdfast storage fetch --help"
                            .formatted(folder));
        }
    }

    private Result run(BucketSettings settings) throws IOException, InterruptedException {
        Optional<byte[]> owner = BucketPrefixClaim.readOwnerObject(bucket);
        List<Found> records = list(Kind.RECORD);
        List<Found> keyFiles = list(Kind.KEYS);
        if (records.isEmpty() && list(Kind.PACK).isEmpty()) {
            throw new StoreException.ReadOnly("There is no store at "
                    + settings.location()
                    + (asOf.equals(Instant.MAX) ? "" : " as of " + asOf)
                    + ". Check the prefix: a store has the objects OWNER and packs/... below it."
                    + (!ignoredNewer.isEmpty() ? " " + ignoredObjectsMessage() : ""));
        }
        prepareFolder();
        Optional<VaultMarker> vault =
                new VaultBucket(bucket, settings.location().toString()).readMarker();
        if (vault.isPresent()) {
            DiskIo.REAL.replace(
                    folder.resolve(VaultMarker.FILE_NAME), vault.get().bytes());
            fetchNotes();
            fetchKeysSetAside();
        }
        Optional<Instant> record = fetchNewest(records);
        var _ = fetchNewest(keyFiles);
        // Listed last, since that can take longer than a running store keeps a copy of its state.
        Map<Integer, List<Found>> packs = new TreeMap<>();
        long round = Stream.concat(records.stream(), keyFiles.stream())
                .mapToLong(found -> found.name().round())
                .max()
                .orElse(0);
        for (Found found : list(Kind.PACK)) {
            packs.computeIfAbsent(found.name().pack(), _ -> new ArrayList<>()).add(found);
            round = Math.max(round, found.name().round());
        }
        List<Fetched> fetched = fetchPacks(packs);
        List<Fetched> whole = fetched.stream().filter(one -> one.bytes() > 0).toList();
        BucketPrefixClaim.successor(
                        owner, round + 1, whole.isEmpty() ? 0 : whole.getLast().pack())
                .save(DiskIo.REAL, folder);
        BucketSettingsFile.write(folder, settings);
        Files.delete(folder.resolve(UNFINISHED_MARKER));
        DiskIo.REAL.syncFolder(folder);
        List<String> problems = new ArrayList<>();
        fetched.forEach(one -> problems.addAll(one.problems()));
        problems.addAll(vault.isPresent() ? List.of() : describeGaps(whole));
        if (!ignoredNewer.isEmpty() && !problems.isEmpty()) {
            problems.add(ignoredObjectsMessage());
        }
        if (!records.isEmpty()
                && records.getLast().versions().stream()
                                .map(Item::bytes)
                                .distinct()
                                .count()
                        > 1) {
            problems.add(
                    records.getLast().oldestVersion().key()
                            + " was also written by somebody else; its oldest version is used. Fetch with --as-of a time before the key was stolen.");
        }
        return new Result(
                whole.size(),
                whole.stream().mapToLong(Fetched::bytes).sum(),
                whole.stream().map(Fetched::written).max(Instant::compareTo),
                record,
                problems);
    }

    /** Packs are sent in order, so one that is missing before a later one was deleted. */
    private static List<String> describeGaps(List<Fetched> whole) {
        List<String> gaps = new ArrayList<>();
        int next = 1;
        for (Fetched one : whole) {
            if (one.pack() > next) {
                gaps.add((one.pack() == next + 1
                                ? "Pack " + next + " is"
                                : "Packs " + next + " to " + (one.pack() - 1) + " are")
                        + " not in the bucket: what is missing must come from the other site.");
            }
            next = one.pack() + 1;
        }
        return gaps;
    }

    /** Writes the marker file, and removes the leftovers of an earlier attempt. */
    private void prepareFolder() throws IOException {
        Files.createDirectories(folder);
        DiskIo.REAL.replace(folder.resolve(UNFINISHED_MARKER), new byte[0]);
        local.create();
        deleteFilesIn(Path.of(local.name()));
    }

    private static void deleteFilesIn(Path parent) throws IOException {
        try (Stream<Path> left = Files.list(parent)) {
            for (Path file : left.toList()) {
                Files.delete(file);
            }
        }
    }

    /** Lists the keys, ordered by the time of their oldest version. */
    private List<Found> list(Kind kind) throws IOException {
        Map<BucketObjectKey, List<Item>> keys = new LinkedHashMap<>();
        bucket.list(
                kind.folder,
                item -> BucketObjectKey.parse(item.key())
                        .filter(name -> name.pack() > 0 || Kind.FILES.contains(name.kind()))
                        .filter(_ -> isOldEnough(item))
                        .ifPresent(name -> keys.computeIfAbsent(name, _ -> new ArrayList<>(1))
                                .add(item)));
        return keys.entrySet().stream()
                .map(key -> new Found(key.getKey(), oldestFirst(key.getValue())))
                .sorted(BY_AGE)
                .toList();
    }

    private boolean isOldEnough(Item item) {
        boolean later = item.written().isAfter(asOf);
        if (later) {
            ignoredNewer.add(item);
        }
        return !later;
    }

    /** An object that was undeleted by copying, as in Azure, has the time of the copy. */
    private String ignoredObjectsMessage() {
        return "Objects written after %s were ignored: %s. If some are recovered copies, fetch without --as-of."
                .formatted(asOf, ignoredNewer.size());
    }

    /** For equal timestamps, the version listed later is the older one. */
    private static List<Item> oldestFirst(List<Item> listed) {
        return listed.reversed().stream()
                .sorted(Comparator.comparing(Item::written))
                .toList();
    }

    private Optional<Instant> fetchNewest(List<Found> copies) throws IOException {
        if (copies.isEmpty()) {
            return Optional.empty();
        }
        Item newest = copies.getLast().oldestVersion();
        download(newest, copies.getLast().name().kind().name());
        return Optional.of(newest.written());
    }

    private void download(Item item, String fileName) throws IOException {
        try (FileOutputStream out =
                new FileOutputStream(folder.resolve(fileName).toFile())) {
            for (long at = 0; at < item.bytes(); at += Bucket.PART_BYTES) {
                out.write(bucket.read(item.key(), item.version(), at, Bucket.PART_BYTES));
            }
            out.getFD().sync();
        }
    }

    /** Lets {@link StoreStartupScan} find the lost packs. Must precede the listing of the packs, which are written first. */
    private void fetchNotes() throws IOException {
        Path notes = Files.createDirectories(folder.resolve(VaultNote.FOLDER));
        deleteFilesIn(notes);
        String prefix = VaultNote.FOLDER + "/";
        for (Item item : oldestVersions(prefix)) {
            Optional<VaultNote> note = VaultNote.parse(item.key().substring(prefix.length()));
            if (note.isPresent()) {
                Files.createFile(note.get().fileIn(folder));
            }
        }
        DiskIo.REAL.syncFolder(notes);
    }

    private void fetchKeysSetAside() throws IOException {
        for (Item item : oldestVersions(FolderChunkStore.KEYS_FILE_PREFIX)) {
            if (KEYS_SET_ASIDE_PATTERN.matcher(item.key()).matches()) {
                download(item, item.key());
            }
        }
    }

    private Collection<Item> oldestVersions(String prefix) throws IOException {
        List<Item> items = new ArrayList<>();
        bucket.list(prefix, items::add);
        Map<String, Item> oldest = new HashMap<>();
        oldestFirst(items).stream().filter(this::isOldEnough).forEach(item -> oldest.putIfAbsent(item.key(), item));
        return oldest.values();
    }

    private List<Fetched> fetchPacks(Map<Integer, List<Found>> packs) throws IOException, InterruptedException {
        try (ExecutorService threads = Executors.newFixedThreadPool(FETCH_THREADS)) {
            List<Future<Fetched>> futures = new ArrayList<>();
            packs.forEach((pack, found) -> futures.add(threads.submit(() -> fetchPack(pack, found))));
            List<Fetched> fetched = new ArrayList<>();
            try {
                for (Future<Fetched> one : futures) {
                    fetched.add(one.get());
                }
                return fetched;
            } catch (ExecutionException e) {
                throw e.getCause() instanceof IOException io ? io : new IOException(e.getCause());
            } finally {
                threads.shutdownNow();
            }
        }
    }

    /** Uses the newest valid map whose data object exists. Data without a map is an unfinished upload. */
    private Fetched fetchPack(int pack, List<Found> objects) throws IOException {
        List<String> problems = new ArrayList<>();
        List<Item> candidates = objects.reversed().stream()
                .filter(found -> found.name().kind() == Kind.MAP)
                .flatMap(found -> found.versions().stream())
                .toList();
        for (Item item : candidates) {
            byte[] bytes = bucket.read(item.key(), item.version(), 0, PackLocationMap.MAX_BYTES);
            PackLocationMap.Parsed parsed;
            try {
                parsed = PackLocationMap.parse(bytes, pack);
            } catch (IOException e) {
                problems.add(item.key() + " is skipped: " + ErrorText.of(e) + ".");
                continue;
            }
            Optional<Item> data = findDataObject(parsed.map, objects);
            if (data.isPresent()) {
                writePackFiles(parsed, data.get(), item);
                return new Fetched(pack, data.get().bytes(), item.written(), problems);
            }
            problems.add(item.key() + " is skipped: the object with its bytes is gone.");
        }
        return new Fetched(pack, 0, Instant.EPOCH, problems);
    }

    /** Returns the version that the map names, or else the oldest: a copied bucket has new version ids. */
    private static Optional<Item> findDataObject(PackLocationMap map, List<Found> objects) {
        return objects.stream()
                .filter(found -> found.oldestVersion().key().equals(map.dataObject.key()))
                .findFirst()
                .map(found -> found.versions().stream()
                        .filter(map.dataObject::matches)
                        .findFirst()
                        .orElse(found.oldestVersion()));
    }

    /** Writes the map, the index, and a sparse pack file that contains only the header. */
    private void writePackFiles(PackLocationMap.Parsed parsed, Item data, Item object) throws IOException {
        PackLocationMap map = parsed.map;
        byte[] header = bucket.read(data.key(), data.version(), 0, PackFormat.HEADER_BYTES);
        Path file = Path.of(local.packName(map.pack));
        try (RandomAccessFile out = new RandomAccessFile(file.toFile(), "rw")) {
            out.write(header);
            out.setLength(map.length);
            Files.setLastModifiedTime(file, FileTime.from(map.writtenMicros, TimeUnit.MICROSECONDS));
            out.getFD().sync();
        }
        map.dataObject = new ObjectVersion(data.key(), data.version());
        map.mapObject = new ObjectVersion(object.key(), object.version());
        map.localRanges = map.liveRanges.intersect(ByteRanges.whole(header.length));
        map.mapUploaded = true;
        map.chunksCached = false;
        map.holesPunched = true;
        map.lockedUntil = 0;
        DiskIo.REAL.replace(locationMaps.file(map.pack), map.encode(new byte[0]));
        local.seal(map.pack, parsed.index);
    }
}
