package io.holdfast.chunk.folder;

import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.bucket.BucketSettings;
import io.holdfast.chunk.bucket.BucketSyncStatus;
import io.holdfast.chunk.folder.BucketObjectKey.Kind;
import io.holdfast.chunk.folder.PackBackend.ByteRange;
import io.holdfast.chunk.folder.PackLocationMap.ObjectVersion;
import io.holdfast.common.ErrorText;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Syncs a store's bucket with its folder, on its own thread. It works in rounds; one that fails is
 * repeated after a pause that grows to a minute, for as long as it takes, and {@link #report} says why.
 *
 * <p>A round makes sure that the prefix is this folder's ({@link BucketPrefixClaim}), and then, in this order:
 *
 * <ol>
 *   <li>uploads the indexes that a sweep has shortened, later packs first;
 *   <li>sends sealed packs, oldest first: the bytes, then the map that commits them;
 *   <li>writes a smaller object for a pack of which a fifth is dropped;
 *   <li>locks what locked pieces need, as far as that is known ({@link DeferredObjectLockQueue}, {@link ObjectLockBackfill});
 *   <li>sends the copy of the cluster state ({@link ClusterStateUploader});
 *   <li>deletes what newer objects have replaced, and looks for what is lost ({@link BucketReconciler}).
 * </ol>
 * The bucket is therefore always crash-consistent: it never has a PIECE without the frames below it.
 */
public final class BucketUploader {
    /** Limits the uploads and rewrites between two checks of the claim. */
    private static final int PACKS_A_ROUND = 8;

    private static final Duration LONGEST_PAUSE = Duration.ofMinutes(1);

    /** How often an idle store contacts its bucket, to detect an expired access key before a backup does. */
    private static final Duration LOOK = Duration.ofHours(1);

    private static final Duration TIDY = Duration.ofDays(1);

    private interface Step {
        void run() throws IOException;
    }

    private final Path folder;
    private final DiskIo disk;
    private final BucketPackBackend home;
    private final PackLocationMapStore maps;
    private final UploadBacklog backlog;
    private final PackWriter writer;
    private final DeferredObjectLockQueue locks;
    private final ObjectLockBackfill catchUp;
    private final InstantSource clock;
    private final FileStore fileStore;
    private final Map<Kind, ClusterStateUploader> files = new EnumMap<>(Kind.class);
    private final Thread thread = Thread.ofPlatform().daemon().name("bucket").unstarted(this::run);

    private volatile Optional<BucketSyncStatus.Trouble> trouble = Optional.empty();
    private volatile Consumer<String> say = _ -> {};
    private volatile boolean closed;

    // Accessed only by the thread that runs the rounds.
    private BucketPrefixClaim claim;
    private boolean probed;
    private boolean hasObjectLock;
    private boolean begun;
    private Instant looked = Instant.EPOCH;
    private Instant tidied = Instant.EPOCH;
    private boolean untidy;

    /**
     * Loads the pending work from the folder, without contacting the bucket. Must run before log recovery.
     *
     * @throws StoreException.Corrupt if a map or the claim is missing, so that holes could be mistaken for data
     */
    BucketUploader(
            Path folder,
            DiskIo disk,
            BucketPackBackend home,
            PackWriter writer,
            ObjectLockPlanner locks)
            throws IOException {
        this.folder = folder;
        this.disk = disk;
        this.home = home;
        this.maps = home.maps;
        this.backlog = home.backlog;
        this.writer = writer;
        this.locks = new DeferredObjectLockQueue(folder, disk, home, locks);
        this.catchUp = new ObjectLockBackfill(folder, disk, home, this.locks);
        this.clock = home.clock;
        this.fileStore = Files.getFileStore(folder);
        for (Kind kind : Kind.FILES) {
            files.put(
                    kind,
                    new ClusterStateUploader(
                            folder.resolve(kind.name()), home.settings.tail(), clock));
        }
        this.claim = BucketPrefixClaim.of(folder);
        SortedSet<Integer> sealed = home.indexes();
        SortedSet<Integer> packs = home.packs();
        if (claim.sent() > 0) {
            requireMap(claim.sent());
        }
        for (int pack : packs) {
            if (pack < claim.sent()) {
                requireMap(pack);
            }
            backlog.changed(new PackLocationMap(pack), maps.of(pack));
            if (sealed.contains(pack)) {
                backlog.sealed(maps.of(pack), home.bytes(pack));
            }
        }
    }

    private void requireMap(int pack) throws StoreException.Corrupt {
        if (Files.notExists(maps.file(pack))) {
            throw new StoreException.Corrupt(
                    "Refused store %s: %s is gone. %s"
                            .formatted(folder, maps.file(pack), BucketSettingsFile.FETCH_ANEW));
        }
    }

    public BucketSettings settings() {
        return home.settings;
    }

    /** @param listener receives a message when a problem begins, changes or ends */
    public void start(Consumer<String> news) {
        say = news;
        thread.start();
    }

    /** Returns the last known status, without contacting the bucket. */
    public BucketSyncStatus report() {
        long waiting = backlog.unsentBytes();
        for (int pack : backlog.open()) {
            waiting += Path.of(home.local.packName(pack)).toFile().length();
        }
        for (int pack : backlog.untold()) {
            waiting += maps.file(pack).toFile().length(); // an upload is incomplete without its map
        }
        Optional<Instant> since =
                backlog.unsent(1).stream()
                        .map(pack -> Path.of(home.local.packName(pack)).toFile().lastModified())
                        .filter(millis -> millis > 0)
                        .map(Instant::ofEpochMilli)
                        .findFirst();
        return new BucketSyncStatus(trouble, waiting, since, backlog.storedBytes(), home.traffic());
    }

    private void run() {
        Duration pause = Duration.ofSeconds(1);
        try {
            while (!closed) {
                try {
                    boolean more = round();
                    pause = Duration.ofSeconds(1);
                    if (!more) {
                        backlog.await(idle());
                    }
                } catch (IOException e) {
                    Thread.sleep(pause);
                    pause = least(pause.multipliedBy(2), LONGEST_PAUSE);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private Duration idle() {
        Duration tail = home.settings.tail();
        Duration left =
                backlog.tailAge().map(tail::minus).filter(Duration::isPositive).orElse(tail);
        return least(left, LONGEST_PAUSE);
    }

    private static Duration least(Duration one, Duration other) {
        return one.compareTo(other) <= 0 ? one : other;
    }

    /**
     * Must not be called concurrently.
     *
     * @return whether there was work, and so may be more
     */
    boolean round() throws IOException {
        return round(this::makeRoom);
    }

    /** Runs a round with the given disk figures instead of the real ones. */
    boolean round(long freeBytes, long diskBytes) throws IOException {
        return round(() -> makeRoom(freeBytes, diskBytes));
    }

    private boolean round(Step makeRoom) throws IOException {
        try {
            boolean worked = work(makeRoom);
            if (trouble.isPresent()) {
                trouble = Optional.empty();
                say.accept("Bucket " + home.settings.location() + " is in order again");
            }
            return worked;
        } catch (IOException | RuntimeException e) {
            String why = ErrorText.of(e);
            if (!closed && trouble.filter(known -> known.why().equals(why)).isEmpty()) {
                say.accept(why + ". Nothing is lost, and it is tried again");
            }
            Instant since = trouble.map(BucketSyncStatus.Trouble::since).orElseGet(clock::instant);
            trouble = Optional.of(new BucketSyncStatus.Trouble(why, since));
            throw new IOException(why, e);
        }
    }

    private boolean work(Step makeRoom) throws IOException {
        begun = false;
        List<IOException> failures = new ArrayList<>();
        attempt(makeRoom, failures);
        untidy |= backlog.takeMiss() || isOver(tidied, TIDY);
        if (backlog.takeDoubt() || trouble.isPresent() || isOver(looked, LOOK)) {
            requireOwn();
        }
        // After the claim check, so that the open pack keeps filling while the bucket is
        // unreachable.
        if (backlog.tailAge().filter(age -> age.compareTo(home.settings.tail()) >= 0).isPresent()) {
            attempt(this::sealTail, failures);
        }
        boolean catchingUp = hasObjectLock && !catchUp.isDone();
        if (catchingUp) {
            attempt(catchUp::goOn, failures);
        }
        attempt(this::sendPacks, failures);
        attempt(() -> locks.goOn(this::need), failures);
        attempt(this::lockPacks, failures);
        attempt(this::sendRecord, failures);
        attempt(this::tidy, failures);
        if (!failures.isEmpty()) {
            throw failures.getFirst();
        }
        return begun || catchingUp || !locks.isEmpty();
    }

    /** Collects a step's failure, such as a missing permission, so that the other steps still run. */
    private void attempt(Step step, List<IOException> failures) {
        try {
            step.run();
        } catch (IOException e) {
            untidy |= PackBackend.isLost(e);
            failures.add(e);
        }
    }

    private boolean isOver(Instant last, Duration every) {
        return Duration.between(last, clock.instant()).abs().compareTo(every) >= 0;
    }

    // ---- Prefix claim

    private void requireOwn() throws IOException {
        if (!probed) {
            var _ = home.bucket().probe();
            probed = true;
        }
        if (!claim.holds(home.bucket())) {
            throw new IOException(
                    "Another store, or a newer copy of this one, writes to "
                            + home.settings.location()
                            + ": this one changes nothing there any more");
        }
        hasObjectLock = home.bucket().hasObjectLock();
        looked = clock.instant();
    }

    /** Checks and renews the claim before the round's first write, and returns the bucket. */
    private Bucket begin() throws IOException {
        if (!begun) {
            requireOwn();
            save(claim.nextRound());
            home.bucket().replace(BucketPrefixClaim.KEY, claim.bytes());
            begun = true;
        }
        return home.bucket();
    }

    private void save(BucketPrefixClaim next) throws IOException {
        claim =
                maps.still(() -> {
                    next.save(disk, folder);
                    return next;
                });
    }

    private ObjectVersion create(Kind kind, int pack, long bytes, Bucket.Content source)
            throws IOException {
        Bucket bucket = begin();
        String key = new BucketObjectKey(kind, pack, claim.round(), claim.owner()).key();
        return new ObjectVersion(key, bucket.create(key, bytes, source));
    }

    // ---- Packs

    private void sealTail() throws IOException {
        List<Integer> open = backlog.open();
        writer.seal();
        for (int pack : backlog.open()) {
            if (open.contains(pack) && pack < home.packs().last()) {
                throw new IOException(
                        home.indexName(pack)
                                + " could not be written, and later packs wait for it:"
                                + " free up space on the disk, and restart the node");
            }
        }
    }

    /** A round writes at most one map per pack, since the round number is part of the key. */
    private void sendPacks() throws IOException {
        List<Integer> untold = backlog.untold();
        for (int pack : untold) {
            tell(pack);
        }
        List<Integer> unsent = backlog.unsent(PACKS_A_ROUND);
        for (int pack : unsent) {
            if (!send(pack)) {
                return;
            }
        }
        if (untold.isEmpty() && unsent.isEmpty()) {
            for (int pack : backlog.wasteful().stream().limit(PACKS_A_ROUND).toList()) {
                if (!backlog.untold().isEmpty()) {
                    return; // the uploaded indexes may still list frames that a rewrite would drop
                }
                rewrite(pack);
            }
        }
    }

    /** @return false when a sweep has changed the pack meanwhile: it is sent again */
    private boolean send(int pack) throws IOException {
        var _ = begin();
        if (hasObjectLock) {
            // A pack is sealed a moment before its last frames are published.
            if (writer.durableEnd().pack() <= pack && writer.failure().isEmpty()) {
                var _ = writer.sync();
            }
            if (!locks.find(pack, this::need)) {
                say.accept(
                        "A backup in pack "
                                + pack
                                + " gets its locks in the bucket late: its manifest is very large, or has to be read from there");
            }
        }
        PackLocationMap.Parsed before = withIndex(pack);
        long length = home.bytes(pack);
        ByteRanges kept =
                PackIndexFile.stretches(before.index, home.indexName(pack), _ -> true)
                        .orElse(ByteRanges.whole(length));
        ByteRanges within = kept.and(ByteRanges.whole(length));
        ObjectVersion data = copy(pack, within);
        maps.update(
                pack,
                map -> {
                    if (map.revision == before.map.revision) {
                        map.length = length;
                        map.writtenMicros = home.writtenMicros(pack);
                        map.data = data;
                        map.stored = within;
                        map.kept = within;
                        map.here = within;
                        map.cached = true;
                        map.changed();
                    }
                });
        if (!maps.of(pack).isInBucket()) {
            return false;
        }
        tell(pack);
        return true;
    }

    private void rewrite(int pack) throws IOException {
        ByteRanges kept = maps.of(pack).kept;
        ObjectVersion data = copy(pack, kept);
        maps.update(
                pack,
                map -> {
                    map.data = data;
                    map.stored = kept;
                    map.changed();
                });
        tell(pack);
    }

    /** Uploads the concatenated ranges of a pack as a new object. */
    private ObjectVersion copy(int pack, ByteRanges stretches) throws IOException {
        return create(
                Kind.PACK,
                pack,
                stretches.bytes(),
                (place, target) -> {
                    int done = 0;
                    long end = stretches.spread(place + target.length);
                    for (ByteRange part : stretches.within(stretches.spread(place), end)) {
                        int length = (int) (part.to() - part.from());
                        byte[] bytes = length == target.length ? target : new byte[length];
                        home.read(pack, part.from(), bytes);
                        System.arraycopy(bytes, 0, target, done, length);
                        done += length;
                    }
                });
    }

    private void tell(int pack) throws IOException {
        PackLocationMap.Parsed now = withIndex(pack);
        byte[] bytes = now.map.bytes(now.index);
        ObjectVersion object = create(Kind.MAP, pack, bytes.length, Bucket.Content.of(bytes));
        untidy |= !now.map.map.equals(ObjectVersion.NONE);
        maps.update(
                pack,
                map -> {
                    map.map = object;
                    map.told = map.revision == now.map.revision;
                    map.locked = 0;
                });
    }

    private PackLocationMap.Parsed withIndex(int pack) throws IOException {
        return maps.still(() -> new PackLocationMap.Parsed(maps.of(pack), home.index(pack)));
    }

    private void makeRoom() throws IOException {
        makeRoom(fileStore.getUsableSpace(), fileStore.getTotalSpace());
    }

    /**
     * Evicts uploaded chunks beyond the cache size, or all if less than a fifth of the disk is free. Manifests stay, but only
     * up to half of the space that other files leave, since a client can label any frame a NODE.
     */
    void makeRoom(long freeBytes, long diskBytes) throws IOException {
        boolean tight = freeBytes < diskBytes / 5;
        long room = freeBytes + backlog.hereBytes();
        for (int pack : backlog.cachedBeyond(tight ? 0 : home.settings.cacheBytes())) {
            keepHere(pack, kind -> kind != FrameKind.DATA);
        }
        for (int pack : backlog.stayingBeyond(Math.min(diskBytes, room) / 2)) {
            keepHere(pack, kind -> kind == FrameKind.PIECE);
        }
        for (int pack : backlog.unpunched()) {
            home.punch(pack);
        }
    }

    private void keepHere(int pack, Predicate<FrameKind> kinds) throws IOException {
        if (claim.sent() < pack) {
            save(claim.havingSent(backlog.highestSent()));
        }
        ByteRanges stay =
                PackIndexFile.stretches(home.index(pack), home.indexName(pack), kinds)
                        .orElse(ByteRanges.NONE);
        PackLocationMap now = maps.of(pack);
        if (now.cached || now.here.and(stay).bytes() < now.here.bytes()) {
            maps.update(
                    pack,
                    map -> {
                        map.here = map.here.and(stay);
                        map.cached = false;
                        map.punched = false;
                    });
        }
    }

    // ---- Object locks, cluster state and cleanup

    private void need(int pack, long until) throws IOException {
        if (maps.of(pack).until < until) {
            maps.update(pack, map -> map.until = until);
        }
    }

    private void lockPacks() throws IOException {
        for (int pack : backlog.unlocked()) {
            PackLocationMap now = maps.of(pack);
            Instant until = Instant.ofEpochSecond(now.until);
            if (until.isAfter(clock.instant())) {
                begin().lock(now.data.key(), now.data.version(), until);
                begin().lock(now.map.key(), now.map.version(), until);
            }
            maps.update(pack, map -> map.locked = now.until);
        }
    }

    /** Runs after the pack uploads, so that the copy lists few backups that the bucket lacks. */
    private void sendRecord() throws IOException {
        for (Map.Entry<Kind, ClusterStateUploader> file : files.entrySet()) {
            if (file.getValue().isDue(backlog.horizon())) {
                Bucket bucket = begin();
                file.getValue()
                        .send(
                                bucket,
                                new BucketObjectKey(file.getKey(), 0, claim.round(), claim.owner()),
                                backlog.horizon());
            }
        }
    }

    /** Waits until a sweep's changes are all uploaded, unless uploads are failing: a lost object may be the cause. */
    private void tidy() throws IOException {
        boolean sweeping = !backlog.untold().isEmpty() || !backlog.wasteful().isEmpty();
        if (!untidy || sweeping && trouble.isEmpty()) {
            return;
        }
        new BucketReconciler(
                        begin(), home, kind -> Objects.requireNonNull(files.get(kind)).newest())
                .run();
        untidy = false;
        tidied = clock.instant();
    }

    /** Stops the thread. Pending uploads resume when the store is next opened. */
    void close() {
        closed = true;
        thread.interrupt();
        try {
            if (thread.isAlive()) {
                var _ = thread.join(Duration.ofSeconds(2));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
