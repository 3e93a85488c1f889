package io.holdfast.chunk.folder;

import io.holdfast.chunk.gc.GcPlan;
import io.holdfast.chunk.gc.GcPlan.Outcome;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Accounts for the files in a store's folder at one moment: their lengths, and the reason for each byte outside a durable frame.
 * Changes nothing; not thread-safe.
 *
 * <p>Lengths include holes, which are reported as a separate group. Later changes, inaccessible files and the folders
 * themselves are not counted.
 */
final class FolderSpaceUsage {
    /** Why bytes without a durable frame are in the folder. */
    private enum Reason {
        HEADERS(Outcome.STAYS, "headers of packs: they say which pack of which store a file is"),
        INDEXES(Outcome.STAYS, "indexes of packs: they say what is where in a pack"),
        RUNS(Outcome.STAYS, "runs of the index: they say where each id stands in the store"),
        BUCKET(Outcome.STAYS, "settings and maps: they say where in the bucket the packs are"),
        PACK_LOST(Outcome.STAYS, "indexes without their pack: they say that it was lost"),
        STORE(Outcome.STAYS, "files STORE and LOCK: which store this is, and that it is open"),
        RECORD(Outcome.STAYS, "copies of the cluster state: a recovery from this store needs them"),
        KEYS(Outcome.STAYS, "sealed keys: with them, the passphrase alone opens this store"),
        WRITTEN(Outcome.STAYS, "just written: no backup refers to it before it is durable"),
        UNREADABLE(Outcome.STAYS, "damaged: no frame can be read there, nor which it was"),
        TEMPORARY(
                Outcome.STAYS,
                "temporary: being written, or left when a process died, until the store is opened again"),
        FOREIGN(Outcome.STAYS, "not of the store: the collector leaves it alone"),
        LITTLE(Outcome.DELETED, "deleted; space is freed once a fifth of its pack is unused"),
        CUT_SHORT(
                Outcome.DELETED,
                "deleted by a running or interrupted sweep; space is freed once more of its pack is unused"),
        DAMAGED_PACK(Outcome.DELETED, "deleted, but kept for inspection because its pack is damaged"),
        HOLE(Outcome.DELETED, "deleted; takes no space on the disk");

        private final Outcome outcome;
        private final String reason;

        Reason(Outcome outcome, String reason) {
            this.outcome = outcome;
            this.reason = reason;
        }
    }

    private final Path packsFolder;
    private final Map<Integer, Long> packBytes = new TreeMap<>();
    private final Map<Integer, Long> indexBytes = new TreeMap<>();
    private final Map<Reason, Long> bytesByReason = new EnumMap<>(Reason.class);

    private FolderSpaceUsage(Path packsFolder) {
        this.packsFolder = packsFolder;
    }

    static FolderSpaceUsage scan(Path folder) throws IOException {
        Path real = folder.toRealPath();
        Path packsFolder = real.resolve(FolderPackBackend.PACKS_FOLDER).toRealPath();
        FolderSpaceUsage files = new FolderSpaceUsage(packsFolder);
        files.walk(real);
        if (!packsFolder.startsWith(real)) {
            files.walk(packsFolder); // a link to another disk
        }
        files.indexBytes.forEach((pack, bytes) ->
                files.addBytes(files.packBytes.containsKey(pack) ? Reason.INDEXES : Reason.PACK_LOST, bytes));
        return files;
    }

    private void walk(Path root) throws IOException {
        Files.walkFileTree(root, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                classifyFile(root, file, attributes.size());
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
                if (e instanceof NoSuchFileException || e instanceof AccessDeniedException) {
                    return FileVisitResult.CONTINUE;
                }
                throw e;
            }
        });
    }

    private void classifyFile(Path root, Path file, long bytes) {
        String name = String.valueOf(file.getFileName());
        boolean temporary = name.endsWith(DiskIo.TEMP_SUFFIX);
        Path named =
                temporary ? file.resolveSibling(name.substring(0, name.length() - DiskIo.TEMP_SUFFIX.length())) : file;
        int pack = packNumber(named, ".pack");
        int index = packNumber(named, ".idx");
        boolean store = named.equals(root.resolve(StoreIdentityFile.FILE_NAME))
                || named.equals(root.resolve(StoreLock.FILE_NAME));
        if (name.startsWith(FolderChunkStore.STATE_FILE_PREFIX) && root.equals(file.getParent())) {
            addBytes(Reason.RECORD, bytes);
        } else if (name.startsWith(FolderChunkStore.KEYS_FILE_PREFIX)) {
            addBytes(Reason.KEYS, bytes);
        } else if (root.resolve(IndexRunManager.FOLDER_NAME).equals(file.getParent()) && IndexRunManager.isRun(file)) {
            addBytes(temporary ? Reason.TEMPORARY : Reason.RUNS, bytes);
        } else if (packNumber(named, PackLocationMapStore.FILE_SUFFIX) > 0
                || name.startsWith(BucketSettingsFile.FILE_NAME) && root.equals(file.getParent())) {
            addBytes(Reason.BUCKET, bytes);
        } else if (pack == 0 && index == 0 && !store) {
            addBytes(Reason.FOREIGN, bytes);
        } else if (temporary) {
            addBytes(Reason.TEMPORARY, bytes);
        } else if (store) {
            addBytes(Reason.STORE, bytes);
        } else {
            (pack > 0 ? packBytes : indexBytes).put(Math.max(pack, index), bytes);
        }
    }

    /** The number of a pack by the name of its file or index; 0 for any other file. */
    private int packNumber(Path file, String suffix) {
        return packsFolder.equals(file.getParent())
                ? PackFormat.parsePackNumber(file, suffix)
                        .filter(n -> n <= Integer.MAX_VALUE)
                        .map(Long::intValue)
                        .orElse(0)
                : 0;
    }

    private void addBytes(Reason why, long bytes) {
        bytesByReason.merge(why, bytes, Long::sum);
    }

    /** Bytes of a frame and of the record header before it; fewer where its pack ends before them. */
    long recordBytes(ChunkIndex.Located at) {
        long from = (long) at.offset() - PackFormat.RECORD_HEADER_BYTES;
        long left = packBytes.getOrDefault(at.pack(), 0L) - from;
        return Math.clamp(left, 0, at.frameBytes() + PackFormat.RECORD_HEADER_BYTES);
    }

    /**
     * Groups the bytes outside durable frames by reason. Reads one record header per deleted frame that still takes space.
     *
     * @param end the number of the first frame that is not durable
     * @param removed the frames that a sweep has removed
     */
    List<GcPlan.Group> overheadGroups(ChunkIndex index, int end, BitSet removed, PackBackend backend)
            throws IOException {
        int size = index.size();
        int n = 0;
        for (Map.Entry<Integer, Long> pack : packBytes.entrySet()) {
            Gaps gaps = new Gaps(pack.getKey(), pack.getValue(), backend);
            for (; n < size && index.pack(n) <= pack.getKey(); n++) {
                ChunkIndex.Located at = index.get(n);
                if (at.pack() != pack.getKey() || removed.get(n) || at.frameBytes() == 0) {
                    continue;
                }
                gaps.advancePast(at);
                if (n >= end) {
                    addBytes(Reason.WRITTEN, recordBytes(at));
                }
            }
            gaps.finishPack(indexBytes.containsKey(pack.getKey()));
        }
        return bytesByReason.entrySet().stream()
                .filter(sum -> sum.getValue() > 0)
                .map(sum -> new GcPlan.Group(sum.getKey().outcome, sum.getKey().reason, 0, sum.getValue()))
                .toList();
    }

    /**
     * Classifies the bytes between a pack's frames. An intact record header marks a deleted frame (or one with a damaged id),
     * zeros are a hole up to the next frame, and anything else is damage.
     */
    private final class Gaps {
        private final int pack;
        private final long packBytes;
        private final PackBackend backend;
        private long position;
        private long deletedBytes;
        private long holeBytes;
        private long unreadableBytes;
        private boolean damaged;

        Gaps(int pack, long packBytes, PackBackend backend) {
            this.pack = pack;
            this.packBytes = packBytes;
            this.backend = backend;
            this.position = Math.min(PackFormat.HEADER_BYTES, packBytes);
            addBytes(Reason.HEADERS, position);
        }

        /** Classifies the gap before the frame, and moves past the frame. */
        void advancePast(ChunkIndex.Located frame) throws IOException {
            classifyUpTo(Math.min((long) frame.offset() - PackFormat.RECORD_HEADER_BYTES, packBytes));
            position = Math.min((long) frame.offset() + frame.frameBytes(), packBytes);
            damaged |= frame.damaged();
        }

        private void classifyUpTo(long to) throws IOException {
            if (position < to
                    && backend instanceof BucketPackBackend bucketBackend
                    && bucketBackend.locationMaps.get(pack).isInBucket()) {
                // Use the map, since reading each record header would cost a bucket request.
                long stored = bucketBackend.locationMaps.get(pack).storedRanges.bytesWithin(position, to);
                deletedBytes += stored;
                holeBytes += to - position - stored;
                position = to;
            }
            while (position < to) {
                byte[] record = new byte[(int) Math.min(PackFormat.RECORD_HEADER_BYTES, to - position)];
                backend.read(pack, position, record);
                int frameBytes = record.length < PackFormat.RECORD_HEADER_BYTES ? -1 : PackFormat.frameBytes(record, 0);
                long next = position + PackFormat.RECORD_HEADER_BYTES + frameBytes;
                if (frameBytes > 0 && next <= to) {
                    deletedBytes += next - position;
                    position = next;
                } else if (isZero(record)) {
                    holeBytes += to - position;
                    position = to;
                } else {
                    unreadableBytes += to - position;
                    position = to;
                }
            }
        }

        private static boolean isZero(byte[] bytes) {
            for (byte one : bytes) {
                if (one != 0) {
                    return false;
                }
            }
            return true;
        }

        /** @param sealed whether the pack has its index, so that nothing is being appended to it */
        void finishPack(boolean sealed) throws IOException {
            if (sealed) {
                classifyUpTo(packBytes);
            } else {
                addBytes(Reason.WRITTEN, packBytes - position);
            }
            boolean much = FolderGcExecutor.isWorthReclaiming(deletedBytes + holeBytes + unreadableBytes, packBytes);
            addBytes(damaged ? Reason.DAMAGED_PACK : much ? Reason.CUT_SHORT : Reason.LITTLE, deletedBytes);
            addBytes(Reason.HOLE, holeBytes);
            addBytes(Reason.UNREADABLE, unreadableBytes);
        }
    }
}
