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
import io.holdfast.common.Intervals;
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
 * repeated after a pause that grows to a minute, for as long as it takes, and {@link #status} says why.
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
    private static final int MAX_PACKS_PER_ROUND = 8;

    private static final Duration MAX_DELAY = Duration.ofMinutes(1);

    /** How often an idle store contacts its bucket, to detect an expired access key before a backup does. */
    private static final Duration CLAIM_CHECK_INTERVAL = Duration.ofHours(1);

    private static final Duration RECONCILE_INTERVAL = Duration.ofDays(1);

    private interface Step {
        void run() throws IOException;
    }

    private final Path folder;
    private final DiskIo disk;
    private final BucketPackBackend backend;
    private final PackLocationMapStore locationMaps;
    private final UploadBacklog backlog;
    private final PackWriter writer;
    private final DeferredObjectLockQueue lockQueue;
    private final ObjectLockBackfill lockBackfill;
    private final InstantSource clock;
    private final FileStore fileStore;
    private final Map<Kind, ClusterStateUploader> fileUploaders = new EnumMap<>(Kind.class);
    private final Thread thread = Thread.ofPlatform().daemon().name("bucket").unstarted(this::run);

    private volatile Optional<BucketSyncStatus.SyncError> lastFailure = Optional.empty();
    private volatile Consumer<String> eventListener = _ -> {};
    private volatile boolean lacksLock;
    private volatile boolean closed;

    // Accessed only by the thread that runs the rounds.
    private BucketPrefixClaim claim;
    private boolean probed;
    private boolean hasObjectLock;
    private boolean claimRenewed;
    private Instant lastClaimCheck = Instant.EPOCH;
    private Instant lastReconciled = Instant.EPOCH;
    private boolean needsReconcile;

    /**
     * Loads the pending work from the folder, without contacting the bucket. Must run before log recovery.
     *
     * @throws StoreException.Corrupt if a map or the claim is missing, so that holes could be mistaken for data
     */
    BucketUploader(
            Path folder, DiskIo disk, BucketPackBackend backend, PackWriter writer, ObjectLockPlanner lockPlanner)
            throws IOException {
        this.folder = folder;
        this.disk = disk;
        this.backend = backend;
        this.locationMaps = backend.locationMaps;
        this.backlog = backend.backlog;
        this.writer = writer;
        this.lockQueue = new DeferredObjectLockQueue(folder, disk, backend, lockPlanner);
        this.lockBackfill = new ObjectLockBackfill(folder, disk, backend, this.lockQueue);
        this.clock = backend.clock;
        this.fileStore = Files.getFileStore(folder);
        for (Kind kind : Kind.FILES) {
            fileUploaders.put(
                    kind, new ClusterStateUploader(folder.resolve(kind.name()), backend.settings.tail(), clock));
        }
        this.claim = BucketPrefixClaim.load(folder);
        SortedSet<Integer> sealed = backend.indexes();
        SortedSet<Integer> packs = backend.packs();
        if (claim.highestSent() > 0) {
            requireMap(claim.highestSent());
        }
        for (int pack : packs) {
            if (pack < claim.highestSent()) {
                requireMap(pack);
            }
            backlog.onMapChanged(new PackLocationMap(pack), locationMaps.get(pack));
            if (sealed.contains(pack)) {
                backlog.onPackSealed(locationMaps.get(pack), backend.length(pack));
            }
        }
    }

    private void requireMap(int pack) throws StoreException.Corrupt {
        if (Files.notExists(locationMaps.file(pack))) {
            throw new StoreException.Corrupt("Refused store %s: %s is gone. %s"
                    .formatted(folder, locationMaps.file(pack), BucketSettingsFile.REBUILD_ADVICE));
        }
    }

    public BucketSettings settings() {
        return backend.settings;
    }

    /** @param listener receives a message when a problem begins, changes or ends */
    public void start(Consumer<String> listener) {
        eventListener = listener;
        thread.start();
    }

    /** Returns the last known status, without contacting the bucket. */
    public BucketSyncStatus status() {
        long waiting = backlog.unsentBytes();
        for (int pack : backlog.openPacks()) {
            waiting += Path.of(backend.local.packName(pack)).toFile().length();
        }
        for (int pack : backlog.staleMaps()) {
            waiting += locationMaps.file(pack).toFile().length(); // an upload is incomplete without its map
        }
        Optional<Instant> since = backlog.packsToUpload(1).stream()
                .map(pack -> Path.of(backend.local.packName(pack)).toFile().lastModified())
                .filter(millis -> millis > 0)
                .map(Instant::ofEpochMilli)
                .findFirst();
        return new BucketSyncStatus(lastFailure, waiting, since, backlog.storedBytes(), backend.traffic(), lacksLock);
    }

    private void run() {
        Duration pause = Duration.ofSeconds(1);
        try {
            while (!closed) {
                try {
                    boolean more = runRound();
                    pause = Duration.ofSeconds(1);
                    if (!more) {
                        backlog.awaitChange(idleDelay());
                    }
                } catch (IOException e) {
                    Thread.sleep(pause);
                    pause = min(pause.multipliedBy(2), MAX_DELAY);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private Duration idleDelay() {
        Duration tail = backend.settings.tail();
        Duration left =
                backlog.tailAge().map(tail::minus).filter(Duration::isPositive).orElse(tail);
        return min(left, MAX_DELAY);
    }

    private static Duration min(Duration one, Duration other) {
        return one.compareTo(other) <= 0 ? one : other;
    }

    /**
     * Must not be called concurrently.
     *
     * @return whether there was work, and so may be more
     */
    boolean runRound() throws IOException {
        return runRound(this::freeDiskSpace);
    }

    /** Runs a round with the given disk figures instead of the real ones. */
    boolean runRound(long freeBytes, long diskBytes) throws IOException {
        return runRound(() -> freeDiskSpace(freeBytes, diskBytes));
    }

    private boolean runRound(Step freeDiskSpace) throws IOException {
        try {
            boolean worked = runSteps(freeDiskSpace);
            if (lastFailure.isPresent()) {
                lastFailure = Optional.empty();
                eventListener.accept("Bucket " + backend.settings.location() + " is in order again");
            }
            return worked;
        } catch (IOException | RuntimeException e) {
            String why = ErrorText.of(e);
            if (!closed && lastFailure.filter(known -> known.why().equals(why)).isEmpty()) {
                eventListener.accept(why + ". Nothing is lost, and it is tried again");
            }
            Instant since = lastFailure.map(BucketSyncStatus.SyncError::since).orElseGet(clock::instant);
            lastFailure = Optional.of(new BucketSyncStatus.SyncError(why, since));
            throw new IOException(why, e);
        }
    }

    private boolean runSteps(Step freeDiskSpace) throws IOException {
        claimRenewed = false;
        List<IOException> failures = new ArrayList<>();
        attempt(freeDiskSpace, failures);
        needsReconcile |= backlog.pollMissingObject() || hasElapsed(lastReconciled, RECONCILE_INTERVAL);
        if (backlog.pollReadFailure() || lastFailure.isPresent() || hasElapsed(lastClaimCheck, CLAIM_CHECK_INTERVAL)) {
            requireClaim();
        }
        // After the claim check, so that the open pack keeps filling while the bucket is
        // unreachable.
        if (backlog.tailAge()
                .filter(age -> age.compareTo(backend.settings.tail()) >= 0)
                .isPresent()) {
            attempt(this::sealTail, failures);
        }
        boolean catchingUp = hasObjectLock && !lockBackfill.isDone();
        if (catchingUp) {
            attempt(lockBackfill::advance, failures);
        }
        attempt(this::uploadPacks, failures);
        attempt(() -> lockQueue.advance(this::requestLock), failures);
        attempt(this::lockPacks, failures);
        attempt(this::uploadClusterState, failures);
        attempt(this::reconcileIfDue, failures);
        if (!failures.isEmpty()) {
            throw failures.getFirst();
        }
        return claimRenewed || catchingUp || !lockQueue.isEmpty();
    }

    /** Collects a step's failure, such as a missing permission, so that the other steps still run. */
    private void attempt(Step step, List<IOException> failures) {
        try {
            step.run();
        } catch (IOException e) {
            needsReconcile |= PackBackend.isLost(e);
            failures.add(e);
        }
    }

    private boolean hasElapsed(Instant last, Duration interval) {
        return Intervals.hasElapsed(interval, last, clock.instant());
    }

    // ---- Prefix claim

    private void requireClaim() throws IOException {
        if (!probed) {
            var _ = backend.bucket().probe();
            probed = true;
        }
        if (!claim.tryAcquire(backend.bucket())) {
            throw new IOException(
                    "Another store, or a newer copy of this one, writes to %s: this one changes nothing there any more"
                            .formatted(backend.settings.location()));
        }
        hasObjectLock = backend.bucket().hasObjectLock();
        lacksLock = !hasObjectLock && !backend.settings.acceptsUnlocked();
        lastClaimCheck = clock.instant();
    }

    /** Checks and renews the claim before the round's first write, and returns the bucket. */
    private Bucket beginWrites() throws IOException {
        if (!claimRenewed) {
            requireClaim();
            saveClaim(claim.nextRound());
            backend.bucket().replace(BucketPrefixClaim.OWNER_KEY, claim.bytes());
            claimRenewed = true;
        }
        return backend.bucket();
    }

    private void saveClaim(BucketPrefixClaim next) throws IOException {
        claim = locationMaps.withUpdateLock(() -> {
            next.save(disk, folder);
            return next;
        });
    }

    private ObjectVersion createObject(Kind kind, int pack, long bytes, Bucket.Content source) throws IOException {
        Bucket bucket = beginWrites();
        String key = new BucketObjectKey(kind, pack, claim.round(), claim.owner()).key();
        return new ObjectVersion(key, bucket.create(key, bytes, source));
    }

    // ---- Packs

    private void sealTail() throws IOException {
        List<Integer> open = backlog.openPacks();
        writer.seal();
        for (int pack : backlog.openPacks()) {
            if (open.contains(pack) && pack < backend.packs().last()) {
                throw new IOException(
                        "%s could not be written, and later packs wait for it: free up space on the disk, and restart the node"
                                .formatted(backend.indexName(pack)));
            }
        }
    }

    /** A round writes at most one map per pack, since the round number is part of the key. */
    private void uploadPacks() throws IOException {
        List<Integer> staleMaps = backlog.staleMaps();
        for (int pack : staleMaps) {
            uploadMap(pack);
        }
        List<Integer> unsent = backlog.packsToUpload(MAX_PACKS_PER_ROUND);
        for (int pack : unsent) {
            if (!uploadPack(pack)) {
                return;
            }
        }
        if (staleMaps.isEmpty() && unsent.isEmpty()) {
            for (int pack :
                    backlog.packsToRewrite().stream().limit(MAX_PACKS_PER_ROUND).toList()) {
                if (!backlog.staleMaps().isEmpty()) {
                    return; // the uploaded indexes may still list frames that a rewrite would drop
                }
                rewrite(pack);
            }
        }
    }

    /** @return false when a sweep has changed the pack meanwhile: it is sent again */
    private boolean uploadPack(int pack) throws IOException {
        var _ = beginWrites();
        if (hasObjectLock) {
            // A pack is sealed a moment before its last frames are published.
            if (writer.durableEnd().pack() <= pack && writer.failure().isEmpty()) {
                var _ = writer.sync();
            }
            if (!lockQueue.planOrDefer(pack, this::requestLock)) {
                eventListener.accept(
                        "A backup in pack %s gets its locks in the bucket late: its manifest is very large, or has to be read from there"
                                .formatted(pack));
            }
        }
        PackLocationMap.Parsed before = readMapAndIndex(pack);
        long length = backend.length(pack);
        ByteRanges kept = PackIndexFile.byteRanges(before.index, backend.indexName(pack), _ -> true)
                .orElse(ByteRanges.whole(length));
        ByteRanges within = kept.intersect(ByteRanges.whole(length));
        ObjectVersion data = uploadRanges(pack, within);
        locationMaps.update(pack, map -> {
            if (map.revision == before.map.revision) {
                map.length = length;
                map.writtenMicros = backend.writtenMicros(pack);
                map.dataObject = data;
                map.storedRanges = within;
                map.liveRanges = within;
                map.localRanges = within;
                map.chunksCached = true;
                map.markChanged();
            }
        });
        if (!locationMaps.get(pack).isInBucket()) {
            return false;
        }
        uploadMap(pack);
        return true;
    }

    private void rewrite(int pack) throws IOException {
        ByteRanges kept = locationMaps.get(pack).liveRanges;
        ObjectVersion data = uploadRanges(pack, kept);
        locationMaps.update(pack, map -> {
            map.dataObject = data;
            map.storedRanges = kept;
            map.markChanged();
        });
        uploadMap(pack);
    }

    /** Uploads the concatenated ranges of a pack as a new object. */
    private ObjectVersion uploadRanges(int pack, ByteRanges ranges) throws IOException {
        return createObject(Kind.PACK, pack, ranges.bytes(), (place, target) -> {
            int done = 0;
            long end = ranges.toPackOffset(place + target.length);
            for (ByteRange part : ranges.within(ranges.toPackOffset(place), end)) {
                int length = (int) (part.to() - part.from());
                byte[] bytes = length == target.length ? target : new byte[length];
                backend.read(pack, part.from(), bytes);
                System.arraycopy(bytes, 0, target, done, length);
                done += length;
            }
        });
    }

    private void uploadMap(int pack) throws IOException {
        PackLocationMap.Parsed now = readMapAndIndex(pack);
        byte[] bytes = now.map.encode(now.index);
        ObjectVersion object = createObject(Kind.MAP, pack, bytes.length, Bucket.Content.of(bytes));
        needsReconcile |= !now.map.mapObject.equals(ObjectVersion.NONE);
        locationMaps.update(pack, map -> {
            map.mapObject = object;
            map.mapUploaded = map.revision == now.map.revision;
            map.lockedUntil = 0;
        });
    }

    private PackLocationMap.Parsed readMapAndIndex(int pack) throws IOException {
        return locationMaps.withUpdateLock(
                () -> new PackLocationMap.Parsed(locationMaps.get(pack), backend.index(pack)));
    }

    private void freeDiskSpace() throws IOException {
        freeDiskSpace(fileStore.getUsableSpace(), fileStore.getTotalSpace());
    }

    /**
     * Evicts uploaded chunks beyond the cache size, or all if less than a fifth of the disk is free. Manifests stay, but only
     * up to half of the space that other files leave, since a client can label any frame a NODE.
     */
    void freeDiskSpace(long freeBytes, long diskBytes) throws IOException {
        boolean tight = freeBytes < diskBytes / 5;
        long availableBytes = freeBytes + backlog.localBytes();
        for (int pack : backlog.cachedPacksToEvict(tight ? 0 : backend.settings.cacheBytes())) {
            evictExcept(pack, kind -> kind != FrameKind.DATA);
        }
        for (int pack : backlog.manifestPacksToEvict(Math.min(diskBytes, availableBytes) / 2)) {
            evictExcept(pack, kind -> kind == FrameKind.PIECE);
        }
        for (int pack : backlog.packsToPunch()) {
            backend.punchHoles(pack);
        }
    }

    private void evictExcept(int pack, Predicate<FrameKind> kinds) throws IOException {
        if (claim.highestSent() < pack) {
            saveClaim(claim.withHighestSent(backlog.highestSent()));
        }
        ByteRanges retained = PackIndexFile.byteRanges(backend.index(pack), backend.indexName(pack), kinds)
                .orElse(ByteRanges.NONE);
        PackLocationMap now = locationMaps.get(pack);
        if (now.chunksCached || now.localRanges.intersect(retained).bytes() < now.localRanges.bytes()) {
            locationMaps.update(pack, map -> {
                map.localRanges = map.localRanges.intersect(retained);
                map.chunksCached = false;
                map.holesPunched = false;
            });
        }
    }

    // ---- Object locks, cluster state and cleanup

    private void requestLock(int pack, long until) throws IOException {
        if (locationMaps.get(pack).lockNeededUntil < until) {
            locationMaps.update(pack, map -> map.lockNeededUntil = until);
        }
    }

    private void lockPacks() throws IOException {
        for (int pack : backlog.packsToLock()) {
            PackLocationMap now = locationMaps.get(pack);
            Instant until = Instant.ofEpochSecond(now.lockNeededUntil);
            if (until.isAfter(clock.instant())) {
                beginWrites().lock(now.dataObject.key(), now.dataObject.version(), until);
                beginWrites().lock(now.mapObject.key(), now.mapObject.version(), until);
            }
            locationMaps.update(pack, map -> map.lockedUntil = now.lockNeededUntil);
        }
    }

    /** Runs after the pack uploads, so that the copy lists few backups that the bucket lacks. */
    private void uploadClusterState() throws IOException {
        for (Map.Entry<Kind, ClusterStateUploader> file : fileUploaders.entrySet()) {
            if (file.getValue().isDue(backlog.lockHorizon())) {
                Bucket bucket = beginWrites();
                file.getValue()
                        .upload(
                                bucket,
                                new BucketObjectKey(file.getKey(), 0, claim.round(), claim.owner()),
                                backlog.lockHorizon());
            }
        }
    }

    /** Waits until a sweep's changes are all uploaded, unless uploads are failing: a lost object may be the cause. */
    private void reconcileIfDue() throws IOException {
        boolean sweeping =
                !backlog.staleMaps().isEmpty() || !backlog.packsToRewrite().isEmpty();
        if (!needsReconcile || sweeping && lastFailure.isEmpty()) {
            return;
        }
        new BucketReconciler(
                        beginWrites(),
                        backend,
                        kind -> Objects.requireNonNull(fileUploaders.get(kind)).lastUpload())
                .run();
        needsReconcile = false;
        lastReconciled = clock.instant();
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
