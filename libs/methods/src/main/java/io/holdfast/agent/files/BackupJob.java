package io.holdfast.agent.files;

import io.holdfast.agent.piece.ChangeTally;
import io.holdfast.agent.piece.HeapGuard;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.JobStorage;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Reference;
import io.holdfast.common.PathBytes;
import io.holdfast.common.TempFileFolder;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.Sha256;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Backs up one folder or file as a data piece. A {@link BackupTreeReader} reads and a {@link PieceWriter} writes; the job joins the two,
 * and keeps the {@link FileCache} from one backup to the next.
 *
 * <p>If the commit reports chunks that the storage has lost, the tree is walked again, ignoring the cache entries
 * that refer to them. The last of {@value #MAX_PASSES} passes uses no cache.
 */
public final class BackupJob {
    private static final Logger log = LoggerFactory.getLogger(BackupJob.class);

    static final int MAX_PASSES = 4;

    private final Spec spec;
    private final ClientKeys keys;
    private final JobStorage storage;
    private final JobMonitor monitor;
    private final InstantSource clock;
    private final Hook hook;
    private final FileScanner scanner;

    /**
     * What to back up, and how.
     *
     * @param job UUIDv7
     * @param epoch encoded epoch of the job order: part of the cache's key
     * @param record the catalog's fields; the size and {@code optional} are completed by the job
     * @param source absolute path, as bytes
     * @param incremental whether unchanged files may be taken from the cache
     * @param sources paths below {@code source}, to which the backup is limited; empty for all of it
     * @param rules what is left out
     * @param mounted folders on which a disk was mounted at the last backup, from its {@link Result#mounted}
     * @param cacheFolder where file caches and the scratch files of long lists are kept
     * @param workers threads that read; each holds about 20 MB
     * @param beside additional content of the piece
     * @param isSystem whether the source is {@code /}, and all local file systems are read besides the {@code sources}
     */
    @SuppressWarnings("ArrayRecordComponent") // paths are bytes
    public record Spec(
            UUID job,
            long epoch,
            CatalogRecord record,
            byte[] source,
            boolean incremental,
            Chunking chunking,
            List<String> sources,
            FileScanner.Rules rules,
            List<String> mounted,
            Path cacheFolder,
            int workers,
            PieceWriter.Beside beside,
            boolean isSystem) {
        public Spec {
            sources = List.copyOf(sources);
            mounted = List.copyOf(mounted);
        }

        /** Returns a copy that takes no file for unchanged. */
        Spec rereading() {
            return new Spec(
                    job,
                    epoch,
                    record,
                    source,
                    false,
                    chunking,
                    sources,
                    rules,
                    mounted,
                    cacheFolder,
                    workers,
                    beside,
                    isSystem);
        }
    }

    /**
     * The result of a backup. Byte and file counts include unchanged files.
     *
     * @param sourceFiles the file count of each of {@link Spec#sources}; -1 if it is missing or neither file nor folder, -2 for
     *     an empty folder
     * @param leftOut the number of files and folders that could not be read or stored
     * @param mounted the mount points, as printable absolute paths
     * @param unmounted the folders in {@link Spec#mounted} that are no longer mount points
     * @param halfRestored folders with leftovers of an unfinished restore
     */
    public record Result(
            ChunkId pieceHeader,
            ChunkId root,
            long sourceBytes,
            long files,
            long unchanged,
            List<Long> sourceFiles,
            long leftOut,
            int warnings,
            List<String> mounted,
            List<String> unmounted,
            List<String> halfRestored,
            UUID incarnation) {}

    /**
     * The state shared by the readers of one tree walk.
     *
     * @param source the source's real path
     * @param store the incarnation of the store that receives the backup
     * @param lostChunks chunks that the storage has lost, even if the cache lists them
     */
    record Pass(
            Spec spec,
            Path source,
            UUID store,
            SnapshotView view,
            Set<ChunkId> lostChunks,
            JobMonitor monitor,
            InstantSource clock,
            Selection selection,
            Hook hook) {}

    /** Narrows a backup to some files and their folders. Thread-safe. */
    interface Selection {
        Selection ALL = (_, _) -> true;

        boolean includes(byte[] folder, byte[] name);

        /** Receives each entry of the piece. */
        default void stored(FolderInProgress folder, ManifestEntry entry) {}

        /** Whether the piece has all of the source, so that what it lacks did not exist. */
        default boolean isComplete() {
            return equals(ALL);
        }

        /** Writes a folder of which more is known than these entries; empty if they are all. */
        default Optional<Reference> merge(FolderInProgress folder, List<ManifestEntry> entries, PieceWriter.Lane lane)
                throws IOException {
            return Optional.empty();
        }
    }

    /** Lets a test act between two steps. */
    interface Hook {
        Hook NONE = path -> {};

        /** A file was listed and is about to be read. */
        void beforeRead(Path path) throws IOException;

        /** Called after a file is read, before it is checked for changes. */
        default void afterRead(Path path) throws IOException {}

        default void beforeCommit() throws IOException {}

        default FileScanner scanner(FileScanner.Rules rules) {
            return new FileScanner(rules);
        }

        /** The heap is measured whenever the folders' memory use has changed by this much. */
        default long measureStepBytes() {
            return Runtime.getRuntime().maxMemory() / 64;
        }

        /** See {@link ExternalSorter#MEMORY_BYTES}. */
        default int sortMemoryBytes() {
            return ExternalSorter.MEMORY_BYTES;
        }

        /** See {@link LargeFolderSlicer#MAX_NAMES}. */
        default int maxNames() {
            return LargeFolderSlicer.MAX_NAMES;
        }

        /** See {@link HeapGuard#spare}. */
        default long spareBytes(long enough) {
            return HeapGuard.HEAP.spare(enough);
        }

        /** See {@link LargeFolderSlicer#SLICE_THRESHOLD}. */
        default int sliceThreshold() {
            return LargeFolderSlicer.SLICE_THRESHOLD;
        }

        default Duration partInterval() {
            return Duration.ofMinutes(10);
        }
    }

    /** @throws IllegalArgumentException if an exclude pattern is invalid */
    public BackupJob(Spec spec, ClientKeys keys, JobStorage storage, JobMonitor monitor, InstantSource clock) {
        this(spec, keys, storage, monitor, clock, Hook.NONE);
    }

    BackupJob(Spec spec, ClientKeys keys, JobStorage storage, JobMonitor monitor, InstantSource clock, Hook hook) {
        this.spec = spec;
        this.keys = keys;
        this.storage = storage;
        this.monitor = monitor;
        this.clock = clock;
        this.hook = hook;
        this.scanner = hook.scanner(spec.rules());
    }

    /**
     * Runs the backup on the calling thread and {@code workers - 1} others.
     *
     * @throws JobFailed if the source is missing or unreadable
     * @throws CancellationException if the job was cancelled
     * @throws IOException if the storage failed; the piece is committed only if just the commit's response was lost
     */
    public Result run() throws IOException {
        return run(resolveSource(spec, monitor), SnapshotView.NONE);
    }

    /** Like {@link #run()}, for a resolved source that is read through a snapshot view. */
    Result run(Path source, SnapshotView view) throws IOException {
        return run(source, view, Selection.ALL);
    }

    /** Like {@link #run()}, for some of the source's files. */
    Result run(Selection selection) throws IOException {
        return run(resolveSource(spec, monitor), SnapshotView.NONE, selection);
    }

    private Result run(Path source, SnapshotView view, Selection selection) throws IOException {
        monitor.session(storage);
        Files.createDirectories(spec.cacheFolder()); // people delete caches
        FileCache.Key cacheKey = new FileCache.Key(keys.domain(), keys.epoch(), spec.chunking(), PathBytes.of(source));
        Path cacheFile = spec.cacheFolder().resolve(cacheName(cacheKey));
        Path partFile = cacheFile.resolveSibling(cacheFile.getFileName() + ".part");
        Path summaryFile = cacheFile.resolveSibling(cacheFile.getFileName() + ".summary");
        PieceWriter.Spec piece = new PieceWriter.Spec(
                spec.job(),
                spec.record(),
                spec.chunking(),
                spec.beside(),
                new TempFileFolder(spec.cacheFolder()),
                spec.workers());
        Set<ChunkId> lostChunks = new HashSet<>();
        for (int pass = 1; pass <= MAX_PASSES; pass++) {
            try (FileCacheLookup known = pass < MAX_PASSES
                            ? FileCacheLookup.open(List.of(partFile, cacheFile), cacheKey, storage)
                            : FileCacheLookup.NONE;
                    FileCache.Writer newCache = new FileCache.Writer(cacheFile, cacheKey);
                    TreeSummary.Writer summary = new TreeSummary.Writer(summaryFile)) {
                FileCacheWriter cacheWriter = new FileCacheWriter(newCache, partFile);
                Pass walk = new Pass(
                        spec, source, storage.incarnation(), view, lostChunks, monitor, clock, selection, hook);
                BackupTreeReader tree = new BackupTreeReader(
                        walk, scanner, known, Optional.of(new BackupTreeReader.Records(cacheWriter, summary)));
                switch (new PieceWriter(piece, keys, storage, monitor, cacheWriter).write(tree)) {
                    case PieceWriter.Committed done -> {
                        commitCache(newCache, cacheFile, done.header());
                        Files.deleteIfExists(partFile);
                        // The summary lacks the entries of the sources beside the files.
                        if (!summary.isEmpty() && spec.beside().equals(PieceWriter.Beside.NOTHING)) {
                            commitSummary(summary, summaryFile, done.header(), known);
                        }
                        return tree.result(done, storage.incarnation());
                    }
                    case PieceWriter.Lacking lost -> lostChunks.addAll(lost.chunks());
                }
            }
            log.warn("job {}: the storage lacks chunks; pass {}", spec.job(), pass + 1);
        }
        throw new JobFailed(
                "The storage still lacks chunks of backup %s after %s passes; check the store of the output, then run the job again"
                        .formatted(spec.record().piece(), MAX_PASSES));
    }

    private static void commitCache(FileCache.Writer newCache, Path cacheFile, ChunkId piece) {
        try {
            newCache.commit(piece);
        } catch (IOException | UncheckedIOException e) {
            // The piece is committed; the next incremental reads more than it must.
            log.warn("file cache {} not written: {}", cacheFile, e.getMessage());
        }
    }

    /** Replaces the last backup's summary, and counts the changes since. A usable file cache shows that key and chunking are the same. */
    private void commitSummary(TreeSummary.Writer summary, Path file, ChunkId piece, FileCacheLookup known) {
        try (TreeSummary older = TreeSummary.openIfIntact(file).orElse(null)) {
            summary.commit(piece);
            if (older != null && known.isOfBackup(older.piece())) {
                try (TreeSummary newer = new TreeSummary(file)) {
                    ChangeTally tally = new ChangeTally(monitor.encryptedPaths()::contains);
                    newer.countChangesSince(older, tally);
                    monitor.recordChanges(older.piece(), tally.result());
                }
            }
        } catch (IOException e) {
            log.info("summary {} not used: {}", file, e.getMessage());
        }
    }

    /** Names one cache file per source and dedup domain. */
    static String cacheName(FileCache.Key key) {
        MessageDigest digest = Sha256.newDigest();
        digest.update(ByteBuffer.allocate(16)
                .putLong(key.domain().getMostSignificantBits())
                .putLong(key.domain().getLeastSignificantBits())
                .array());
        digest.update(key.source());
        return HexFormat.of().formatHex(digest.digest(), 0, 16) + ".files";
    }

    /** Returns the source's real path. */
    static Path resolveSource(Spec spec, JobMonitor monitor) throws IOException {
        Path named = PathBytes.path(spec.source());
        try {
            Path real = SymlinkPolicy.realSource(named, new FileScanner(spec.rules()));
            if (!real.equals(named)
                    && (Files.isSymbolicLink(named) || !named.normalize().equals(named))) {
                monitor.info(spec.source(), "resolves to " + real + ", which is backed up");
            }
            return real;
        } catch (NoSuchFileException e) {
            throw new JobFailed(
                    "Source %s does not exist on this system; nothing was backed up. Correct the client's source path, or mount what should be there"
                            .formatted(PathBytes.text(spec.source())));
        } catch (AccessDeniedException e) {
            throw new JobFailed(
                    "Source %s may not be read by this agent; nothing was backed up. Run the agent as a user with read access"
                            .formatted(PathBytes.text(spec.source())));
        }
    }
}
