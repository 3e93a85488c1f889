package io.holdfast.chunk.folder;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.bucket.BucketSettings;
import java.io.EOFException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * The backend for packs that move to a bucket once they are sealed (ADR 23). Every pack keeps its file and index in the store's
 * folder, where changes become durable without a request. A {@link BucketUploader} uploads them later and punches holes for the
 * uploaded chunks. So only chunk reads wait for the bucket: opening, backups, completeness checks and GC work while it is
 * unreachable. The exception is when manifests outgrow half of the disk: operations that need an evicted one then depend on the
 * bucket.
 *
 * <p>The {@link PackLocationMap} of a pack says which of its bytes are where.
 */
final class BucketPackBackend implements PackBackend {
    final FolderPackBackend local;
    final PackLocationMapStore locationMaps;
    final UploadBacklog backlog;
    final InstantSource clock;
    final BucketSettings settings;

    private final Bucket.Opener opener;
    private final BucketCache cache = new BucketCache(this::bucket);
    private final ManifestNodeCache nodeCache;

    /** Held while the file of a pack is replaced. */
    private final Object replaceLock = new Object();

    private volatile @Nullable Bucket bucket;
    private boolean closed;

    /** Does no I/O; the bucket is opened on first use. */
    BucketPackBackend(Path folder, DiskIo disk, BucketSettings settings, Bucket.Opener opener, InstantSource clock) {
        this.clock = clock;
        this.backlog = new UploadBacklog(clock);
        this.local = new FolderPackBackend(folder, disk);
        this.locationMaps =
                new PackLocationMapStore(folder.resolve(FolderPackBackend.PACKS_FOLDER), disk, backlog::onMapChanged);
        this.settings = settings;
        this.opener = opener;
        this.nodeCache = new ManifestNodeCache(folder.resolve(FolderPackBackend.PACKS_FOLDER), this);
    }

    synchronized Bucket bucket() throws IOException {
        if (closed) {
            throw new IOException("The store in " + local.name() + " is closed");
        }
        Bucket open = bucket;
        if (open == null) {
            open = opener.open(settings);
            bucket = open;
        }
        return open;
    }

    Bucket.Traffic traffic() {
        Bucket open = bucket;
        return open == null ? new Bucket.Traffic(0, 0, 0, 0) : open.traffic();
    }

    /** A sealed pack is reopened only if its index was lost. It is downloaded from the bucket first. */
    @Override
    public Appender appendTo(int pack, long length) throws IOException {
        if (locationMaps.get(pack).isInBucket()) {
            download(pack, length);
        }
        Appender file = local.appendTo(pack, length);
        backlog.onPackOpened(pack);
        return file;
    }

    /** Fills the holes of the local file in place; existing bytes are rewritten unchanged. */
    private void download(int pack, long length) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(local.packName(pack), "rw")) {
            for (ByteRange part : locationMaps.get(pack).liveRanges.within(0, length)) {
                for (long at = part.from(); at < part.to(); at += BucketCache.SPAN_BYTES) {
                    byte[] bytes = new byte[(int) Math.min(BucketCache.SPAN_BYTES, part.to() - at)];
                    read(pack, at, bytes);
                    file.seek(at);
                    file.write(bytes);
                }
            }
            file.getFD().sync();
        }
        locationMaps.update(pack, PackLocationMap::resetToLocal);
    }

    @Override
    public void syncNames() throws IOException {
        local.syncNames();
    }

    @Override
    public void seal(int pack, byte[] index) throws IOException {
        var _ = locationMaps.withUpdateLock(() -> {
            if (Files.exists(Path.of(local.indexName(pack)))) {
                locationMaps.update(pack, PackLocationMap::markChanged);
            }
            local.seal(pack, index);
            backlog.onPackSealed(locationMaps.get(pack), local.length(pack));
            return pack;
        });
    }

    @Override
    public byte[] index(int pack) throws IOException {
        return local.index(pack);
    }

    @Override
    public byte[] indexEnd(int pack, int bytes) throws IOException {
        return local.indexEnd(pack, bytes);
    }

    @Override
    public void read(int pack, long offset, byte[] target) throws IOException {
        readLocalOrBucket(pack, offset, target, true);
    }

    private void readLocalOrBucket(int pack, long offset, byte[] target, boolean readAhead) throws IOException {
        PackLocationMap map = locationMaps.get(pack);
        while (true) {
            if (isLocal(map, offset, target.length)) {
                local.read(pack, offset, target);
                map = locationMaps.get(pack); // the uploader may have punched holes meanwhile
                if (isLocal(map, offset, target.length)) {
                    return;
                }
            }
            try {
                readFromBucket(map, offset, target, readAhead);
                return;
            } catch (IOException e) {
                PackLocationMap before = map;
                map = locationMaps.get(pack); // the uploader may have replaced the object with a smaller
                // one
                if (map.dataObject.equals(before.dataObject)) {
                    backlog.onReadFailed(PackBackend.isLost(e));
                    throw e;
                }
            }
        }
    }

    /**
     * Tries to read a NODE without loading the pack's map, since a client controls the read order and the size of the maps. The
     * id check distinguishes real bytes from a hole.
     */
    @Override
    public void read(ChunkIndex.Located at, byte[] record, byte[] frame) throws IOException {
        boolean isNode = at.kind() == FrameKind.NODE;
        if (isNode) {
            if (tryRead(local::readNode, at, record, frame)
                    || (nodeCache.containsPack(at.pack()) && tryRead(nodeCache::read, at, record, frame))) {
                return;
            }
            nodeCache.recordMiss(locationMaps.get(at.pack()));
        }
        readLocalOrBucket(at.pack(), at.offset() - record.length, record, !isNode);
        readLocalOrBucket(at.pack(), at.offset(), frame, !isNode);
    }

    /** Returns whether {@code copy} has the frame intact. Errors are left for the fallback read to report. */
    private static boolean tryRead(
            ManifestNodeReadAhead.Packs copy, ChunkIndex.Located at, byte[] record, byte[] frame) {
        try {
            copy.read(at.pack(), at.offset() - record.length, record);
            if (PackFormat.frameBytes(record, 0) != frame.length) {
                return false;
            }
            copy.read(at.pack(), at.offset(), frame);
            return Frame.id(frame).equals(at.id());
        } catch (IOException e) {
            return false;
        }
    }

    /** Manifest nodes are left out: the disk usually has them. */
    @Override
    public int planReads(Collection<ChunkId> ids, ChunkIndex index) {
        BucketCache.Plan plan = cache.new Plan();
        PackLocationMap map = null;
        int covered = 0;
        try {
            for (ChunkId id : ids) {
                if (plan.isFull()) {
                    break;
                }
                ChunkIndex.Located at = index.locate(id);
                if (at != null && at.kind() == FrameKind.DATA && !at.damaged()) {
                    map = map != null && map.pack == at.pack() ? map : locationMaps.get(at.pack());
                    addToPlan(plan, map, at);
                }
                covered++;
            }
        } catch (IOException e) {
            // The read of that frame reports the unreadable map.
        }
        plan.start();
        return covered;
    }

    private static void addToPlan(BucketCache.Plan plan, PackLocationMap map, ChunkIndex.Located at) {
        long from = (long) at.offset() - PackFormat.RECORD_HEADER_BYTES;
        int length = PackFormat.RECORD_HEADER_BYTES + at.frameBytes();
        if (!isLocal(map, from, length)) {
            for (ByteRange part : map.liveRanges.within(from, from + length)) {
                plan.add(map.dataObject, map.storedRanges.toObjectOffset(part.from()), part.to() - part.from());
            }
        }
    }

    @Override
    public boolean isRemote(ChunkIndex.Located at) {
        return !tryRead(local::readNode, at, new byte[PackFormat.RECORD_HEADER_BYTES], new byte[at.frameBytes()]);
    }

    private static boolean isLocal(PackLocationMap map, long offset, int length) {
        return !map.isInBucket() || map.localRanges.bytesWithin(offset, offset + length) == length;
    }

    private void readFromBucket(PackLocationMap map, long offset, byte[] target, boolean readAhead) throws IOException {
        if (offset + target.length > map.length) {
            throw new EOFException("ends before byte " + (offset + target.length));
        }
        if (map.liveRanges.bytesWithin(offset, offset + target.length) < target.length) {
            Arrays.fill(target, (byte) 0);
        }
        for (ByteRange part : map.liveRanges.within(offset, offset + target.length)) {
            cache.read(
                    map.dataObject,
                    map.storedRanges.bytes(),
                    map.storedRanges.toObjectOffset(part.from()),
                    target,
                    (int) (part.from() - offset),
                    (int) (part.to() - part.from()),
                    readAhead);
        }
    }

    @Override
    public void refresh() throws IOException {
        local.refresh();
        cache.clear();
        nodeCache.clearIfIdle();
    }

    @Override
    public Reader open(int pack) throws IOException {
        return new Reader() {
            @Override
            public long length() throws IOException {
                return local.length(pack);
            }

            @Override
            public void read(long offset, byte[] target, int length) throws IOException {
                byte[] bytes = new byte[length];
                BucketPackBackend.this.read(pack, offset, bytes);
                System.arraycopy(bytes, 0, target, 0, length);
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public SortedSet<Integer> packs() throws IOException {
        return local.packs();
    }

    @Override
    public SortedSet<Integer> indexes() throws IOException {
        return local.indexes();
    }

    @Override
    public long length(int pack) throws IOException {
        if (backlog.isLost(pack)) {
            throw new NoSuchFileException(packName(pack));
        }
        return local.length(pack);
    }

    @Override
    public long writtenMicros(int pack) throws IOException {
        return local.writtenMicros(pack);
    }

    @Override
    public void drop(int pack) throws IOException {
        local.drop(pack);
        backlog.onPackDropped(pack);
    }

    @Override
    public void keepOnly(int pack, List<ByteRange> ranges) throws IOException {
        ByteRanges retained = ByteRanges.of(ranges);
        synchronized (replaceLock) {
            locationMaps.update(pack, map -> {
                map.liveRanges = map.liveRanges.intersect(retained);
                map.localRanges = map.localRanges.intersect(retained);
                map.markChanged();
            });
            PackLocationMap map = locationMaps.get(pack);
            local.keepOnly(pack, map.isInBucket() ? map.localRanges.toList() : ranges);
        }
    }

    /** Punches holes in the local file for the ranges that the map assigns to the bucket only. */
    void punchHoles(int pack) throws IOException {
        synchronized (replaceLock) {
            locationMaps.update(pack, map -> {
                if (!map.holesPunched) {
                    local.keepOnly(pack, map.localRanges.toList());
                    map.holesPunched = true;
                }
            });
        }
    }

    @Override
    public String name() {
        return local.name();
    }

    @Override
    public String packName(int pack) {
        try {
            PackLocationMap map = locationMaps.get(pack);
            return map.isInBucket() ? settings.location() + "/" + map.dataObject.key() : local.packName(pack);
        } catch (IOException e) {
            return local.packName(pack);
        }
    }

    @Override
    public String indexName(int pack) {
        return local.indexName(pack);
    }

    @Override
    public void close() throws IOException {
        locationMaps.close();
        synchronized (this) {
            closed = true;
            Bucket open = bucket;
            if (open != null) {
                open.close();
            }
        }
        nodeCache.clear();
        local.close();
    }
}
