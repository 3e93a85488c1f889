package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.JobStorage;
import io.holdfast.agent.piece.Threads;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Chunker;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.ManifestWriter;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.Sealer;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import java.io.FilterInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes one data piece of one folder (or one file). A few equal workers share two lists: folders to
 * look at, last in first out, so that few are half done at once; and files to read, which go first
 * once there are many of them. Both are bounded by what a folder holds. A worker reads, cuts, names
 * and hands chunks to its {@link ChunkSink}; whoever finishes the last entry of a folder writes the
 * folder's manifest node and goes on with its parent.
 *
 * <p>What happens to a file that
 *
 * <table>
 * <caption>Files that do not hold still</caption>
 * <tr><td>vanishes after it was listed</td><td>warning, not in the piece</td></tr>
 * <tr><td>cannot be read</td><td>warning, not in the piece</td></tr>
 * <tr><td>changes while it is read</td><td>read once more; changes again: warning, kept as read</td></tr>
 * <tr><td>is a socket</td><td>log line, not in the piece</td></tr>
 * <tr><td>grows while it is read</td><td>read up to where it ended when it was opened</td></tr>
 * <tr><td>has several names</td><td>read once; every name refers to the same number</td></tr>
 * </table>
 *
 * <p>A file is not read when the {@link FileCache} knows it with the same size, times, inode and
 * device. A file whose inode changed less than two seconds before it was looked at is never put into
 * the cache: a second change within the granularity of its time stamps would not show.
 *
 * <p>When the storage answers a commit with ids that it lacks (it lost chunks that the cache, or an
 * earlier answer, said it had), the tree is walked again with the cache's entries for those ids left
 * out; in the last of {@value #MAX_PASSES} passes without any cache.
 */
public final class BackupJob {
    /** What an entry of a folder takes in memory until the folder is complete, without its name. */
    private static final int ENTRY_BYTES = 500;

    private static final Logger log = LoggerFactory.getLogger(BackupJob.class);

    static final int MAX_PASSES = 4;
    private static final int ENOUGH_FILES = 256;
    private static final long RACY_NANOS = 2_000_000_000L;
    private static final byte[] TOP = {};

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
     * @param epoch encoded epoch of the order: part of the cache's key
     * @param record the catalog's fields; the size and {@code optional} are completed by the job
     * @param source absolute path, as bytes
     * @param incremental whether unchanged files may be taken from the cache
     * @param sources paths below {@code source}, to which the backup keeps; empty for all of it
     * @param rules what is left out
     * @param mounted folders on which a disk was mounted at the last backup, as {@link Result#mounted} told them
     * @param cacheFolder where file caches are kept; it must exist
     * @param workers threads that read; each holds about 20 MB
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
            int workers) {
        /** Copies the lists. */
        public Spec {
            sources = List.copyOf(sources);
            mounted = List.copyOf(mounted);
        }
    }

    /**
     * What was made. Bytes and files are those that the piece represents, changed or not.
     *
     * @param sourceFiles of several sources: how many files each has, in the order of {@link Spec#sources}; -1 of
     *     one that is not there or a symlink, -2 of an empty folder
     * @param leftOut files and folders that could not be read, or kept
     * @param mounted folders on which a disk is mounted, as absolute paths for people
     * @param unmounted those of {@link Spec#mounted} that are folders like any other now
     * @param halfRestored folders with what a restore leaves that is not done, likewise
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

    /** Lets a test act between two steps. */
    interface Hook {
        Hook NONE = path -> {};

        /** A file was listed and is about to be read. */
        void beforeRead(Path path) throws IOException;

        /** A file was read, and is about to be looked at again. */
        default void afterRead(Path path) throws IOException {}

        /** The piece is about to be committed. */
        default void beforeCommit() throws IOException {}

        /** Memory for what folders hold until they are complete, in bytes. */
        default long entryBytes() {
            return Runtime.getRuntime().maxMemory() / 5 * 4;
        }

        /** How long a backup runs between two part pieces. */
        default Duration partEvery() {
            return Duration.ofMinutes(10);
        }
    }

    /** A job that has not begun. @throws IllegalArgumentException when an exclude pattern is wrong */
    public BackupJob(
            Spec spec,
            ClientKeys keys,
            JobStorage storage,
            JobMonitor monitor,
            InstantSource clock) {
        this(spec, keys, storage, monitor, clock, Hook.NONE);
    }

    BackupJob(
            Spec spec,
            ClientKeys keys,
            JobStorage storage,
            JobMonitor monitor,
            InstantSource clock,
            Hook hook) {
        this.spec = spec;
        this.keys = keys;
        this.storage = storage;
        this.monitor = monitor;
        this.clock = clock;
        this.hook = hook;
        this.scanner = new FileScanner(spec.rules());
    }

    /**
     * Does it, in the calling thread and {@code workers - 1} more.
     *
     * @throws JobFailed when the source is not there or cannot be read
     * @throws CancellationException when the monitor was told to cancel
     * @throws IOException when the storage failed; nothing was committed, or, when the answer to the
     *     commit was lost, perhaps it was
     */
    public Result run() throws IOException {
        monitor.session(storage);
        Path source = source();
        FileCache.Key cacheKey =
                new FileCache.Key(
                        keys.domain(), keys.epoch(), spec.chunking(), PathBytes.of(source));
        Path cacheFile = spec.cacheFolder().resolve(cacheName(cacheKey));
        Path partFile = cacheFile.resolveSibling(cacheFile.getFileName() + ".part");
        Set<ChunkId> lacking = new HashSet<>();
        for (int pass = 1; pass <= MAX_PASSES; pass++) {
            try (KnownFiles known =
                            pass < MAX_PASSES
                                    ? KnownFiles.open(
                                            List.of(partFile, cacheFile), cacheKey, storage)
                                    : KnownFiles.NONE;
                    FileCache.Writer next = new FileCache.Writer(cacheFile, cacheKey)) {
                Pass done = new Pass(source, known, next, partFile, lacking);
                Optional<Result> result = done.run();
                if (result.isPresent()) {
                    commitCache(next, cacheFile, result.get().pieceHeader());
                    Files.deleteIfExists(partFile);
                    return result.get();
                }
            }
            log.warn("job {}: the storage lacks chunks; pass {}", spec.job(), pass + 1);
        }
        throw new JobFailed(
                "The storage still lacks chunks of piece "
                        + spec.record().piece()
                        + " after "
                        + MAX_PASSES
                        + " passes; check the store of the output, then run the job again");
    }

    private static void commitCache(FileCache.Writer next, Path cacheFile, ChunkId piece) {
        try {
            next.commit(piece);
        } catch (IOException e) {
            // The piece is committed; the next incremental reads more than it must.
            log.warn("file cache {} not written: {}", cacheFile, e.getMessage());
        }
    }

    /** One file for a source, key domain and chunking; a new store or epoch replaces it. */
    private static String cacheName(FileCache.Key key) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            digest.update(
                    ByteBuffer.allocate(16)
                            .putLong(key.domain().getMostSignificantBits())
                            .putLong(key.domain().getLeastSignificantBits())
                            .array());
            digest.update(key.source());
            return HexFormat.of().formatHex(digest.digest(), 0, 16) + ".files";
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    private Path source() throws IOException {
        Path named = PathBytes.path(spec.source());
        try {
            // After a symlink, ".." leads to the parent of where that leads.
            boolean leadsElsewhere =
                    Files.isSymbolicLink(named) || !named.normalize().equals(named);
            Path real = leadsElsewhere ? named.toRealPath() : named;
            if (!real.equals(named)) {
                monitor.info(spec.source(), "stands for " + real + ", which is backed up");
            }
            scanner.stat(Posix.AT_FDCWD, PathBytes.of(real));
            return real;
        } catch (NoSuchFileException e) {
            throw new JobFailed(
                    "Source "
                            + PathBytes.text(spec.source())
                            + " does not exist on this system; nothing was backed up. Correct the"
                            + " client's source path, or mount what should be there");
        } catch (AccessDeniedException e) {
            throw new JobFailed(
                    "Source "
                            + PathBytes.text(spec.source())
                            + " may not be read by this agent; nothing was backed up. Run the agent"
                            + " as a user who may");
        }
    }

    /** A folder being looked at, until all its entries are known. */
    private static final class Folder implements PartPieces.Unfinished {
        final @Nullable Folder parent;
        final TreePath at;
        final FileScanner.Stat stat;
        final AtomicInteger pending = new AtomicInteger(1);
        final List<ManifestEntry> entries = new ArrayList<>();
        final List<FileCache.Known> known = new ArrayList<>();

        /** What its entries take of {@link Pass#entryBytes}. */
        long bytes;

        /** Of the several sources, the one that it is in; -1 above them. */
        final int source;

        Folder(@Nullable Folder parent, TreePath at, FileScanner.Stat stat, int source) {
            this.parent = parent;
            this.at = at;
            this.stat = stat;
            this.source = source;
        }

        synchronized void add(ManifestEntry entry) {
            entries.add(entry);
        }

        synchronized void remember(FileCache.Known file) {
            known.add(file);
        }

        @Override
        public byte[] path() {
            return at.bytes();
        }

        @Override
        public synchronized List<ManifestEntry> entriesSoFar() {
            return List.copyOf(entries);
        }

        @Override
        public synchronized List<FileCache.Known> knownSoFar() {
            return new ArrayList<>(known);
        }
    }

    /** A file that must be read. */
    @SuppressWarnings("ArrayRecordComponent")
    private record Unread(
            Folder folder,
            byte[] name,
            FileScanner.Stat stat,
            @Nullable Inode inode,
            FileCache.@Nullable Known before) {}

    /** A file with several names: one of them reads it, the others wait for that. */
    private static final class Inode {
        final int number;
        private @Nullable Content content;
        private boolean claimed;
        private final List<Unread> waiting = new ArrayList<>();

        Inode(int number) {
            this.number = number;
        }

        /** Takes what was read or known; false when it was there already. */
        synchronized boolean offer(Content found) {
            boolean first = content == null;
            content = found;
            return first;
        }

        /** What is known; else null, and {@code task} either waits or has become the reader. */
        synchronized @Nullable Content claim(Unread task, Runnable waits) {
            if (content == null && claimed) {
                waiting.add(task);
                waits.run();
            }
            claimed = true;
            return content;
        }

        /** Ends a claim; the tasks that waited for it. */
        synchronized List<Unread> release() {
            claimed = false;
            List<Unread> released = List.copyOf(waiting);
            waiting.clear();
            return released;
        }
    }

    /** What was read from a file, and when its attributes were true. */
    private record Content(
            FileScanner.Stat stat,
            int flags,
            long size,
            List<ManifestEntry.Hole> holes,
            List<KnownChunk> chunks,
            boolean cacheable) {}

    private static final int MOST_HALF_RESTORED = 20;

    private record InodeKey(long device, long inode) {}

    /** One walk of the tree. */
    private final class Pass {
        private final Path source;
        private final KnownFiles cache;
        private final FileCache.Writer next;
        private final Set<ChunkId> lacking;
        private final Include sources =
                new Include(spec.sources().stream().map(TargetFolders::utf8).toList());
        private final ChunkSink.Shared shared = new ChunkSink.Shared(storage, monitor);
        private final PartPieces parts;

        private final Object lists = new Object();
        private final Deque<Folder> folders = new ArrayDeque<>();
        private final Deque<Unread> files = new ArrayDeque<>();
        private boolean ended;
        private @Nullable Throwable failure;
        private @Nullable ManifestEntry top;

        private final Map<InodeKey, Inode> inodes = new ConcurrentHashMap<>();
        private final Map<Integer, InodeKey> inodeNumbers = new HashMap<>();
        private final LongAdder sourceBytes = new LongAdder();
        private final LongAdder fileCount = new LongAdder();

        /** How many of them each of the several sources has. */
        private final List<LongAdder> sourceFiles =
                spec.sources().stream().map(_ -> new LongAdder()).toList();

        private final Set<Integer> emptySources = ConcurrentHashMap.newKeySet();
        private final Set<Integer> linkedSources = ConcurrentHashMap.newKeySet();

        private final Mounts mounts = new Mounts(spec.source(), spec.mounted());

        private final Set<String> halfRestored = new ConcurrentSkipListSet<>();

        /** Whether a disk is mounted on the source itself. */
        private boolean sourceIsMounted;

        private final LongAdder unchangedCount = new LongAdder();
        private final LongAdder excludedCount = new LongAdder();
        private final AtomicLong entryBytes = new AtomicLong();

        /** The source, or the folder that holds the one file that is the source; open while it runs. */
        private int sourceFolder = -1;

        Pass(
                Path source,
                KnownFiles cache,
                FileCache.Writer next,
                Path partFile,
                Set<ChunkId> lacking) {
            this.source = source;
            this.cache = cache;
            this.next = next;
            this.lacking = lacking;
            this.parts =
                    new PartPieces(
                            keys,
                            storage,
                            spec.record(),
                            spec.job(),
                            spec.chunking(),
                            monitor,
                            partFile,
                            next,
                            shared.unsent);
            shared.onSent(parts::sent);
        }

        Optional<Result> run() throws IOException {
            monitor.phase("send");
            monitor.forgetLeftOut();
            List<Worker> workers = new ArrayList<>();
            byte[] path = PathBytes.of(source);
            FileScanner.Stat stat = scanner.stat(Posix.AT_FDCWD, path);
            boolean folder = stat.type() == ManifestEntry.Type.DIRECTORY;
            sourceIsMounted = folder && isMounted(stat, path);
            sourceFolder =
                    folder
                            ? openSource(path, Posix.O_DIRECTORY)
                            : openSource(
                                    TargetFolders.parent(path), Posix.O_DIRECTORY | Posix.O_PATH);
            try {
                for (int i = 0; i < Math.max(1, spec.workers()); i++) {
                    workers.add(new Worker());
                }
                begin(workers.getFirst(), stat, path);
                try (PartPieces.Saving _ = parts.every(hook.partEvery())) {
                    work(workers);
                }
                for (Worker worker : workers) {
                    worker.sink.flush();
                }
                for (byte[] lost : sources.notFound()) {
                    monitor.warning(
                            lost,
                            "this source is not there, or behind a symlink; nothing of it is in"
                                    + " this backup. Mount what should be there, or correct the"
                                    + " client's sources");
                }
                Worker last = workers.getFirst();
                ManifestEntry entry = top;
                if (entry == null) {
                    throw new JobFailed(
                            "Source " + source + " could not be read; nothing was backed up");
                }
                Reference root = last.manifest.root(entry);
                last.sink.finish();
                return commit(root);
            } catch (ChunkSink.Failed e) {
                throw Objects.requireNonNull(e.getCause());
            } catch (CancellationException e) {
                parts.trySave();
                throw e;
            } finally {
                workers.forEach(Worker::close);
                Posix.close(sourceFolder);
            }
        }

        private boolean isMounted(FileScanner.Stat folder, byte[] path) {
            byte[] above = TargetFolders.parent(path);
            try {
                return scanner.stat(
                                        Posix.AT_FDCWD,
                                        above.length == 0 ? TargetFolders.utf8("/") : above)
                                .device()
                        != folder.device();
            } catch (IOException e) {
                return false; // nobody may look there; what is in the folder can be read all the
                // same
            }
        }

        private int openSource(byte[] folder, int flags) throws IOException {
            try {
                return Posix.openat(
                        Posix.AT_FDCWD,
                        folder.length == 0 ? TargetFolders.utf8("/") : folder,
                        flags,
                        0);
            } catch (Posix.Failure e) {
                throw new JobFailed(
                        "Source "
                                + source
                                + " cannot be read ("
                                + reason(e)
                                + "); nothing was backed up");
            }
        }

        private Optional<Result> commit(Reference root) throws IOException {
            monitor.phase("commit");
            storage.awaitDurable();
            monitor.checkCancelled();
            hook.beforeCommit();
            if (fileCount.sum() == 0 && excludedCount.sum() > 0) {
                monitor.warning(
                        TOP,
                        "this backup holds no file: all that is there is left out, as the client's"
                                + " record says. Correct its excludes");
            } else if (excludedCount.sum() > 0) {
                monitor.info(
                        TOP,
                        excludedCount.sum()
                                + " files and folders were left out, as the client's record says");
            }
            CatalogRecord record = spec.record();
            SortedMap<String, String> optional = new TreeMap<>(record.optional());
            optional.putIfAbsent("job", spec.job().toString());
            optional.putIfAbsent("files", Long.toString(fileCount.sum()));
            optional.putIfAbsent("root", root.id().toString());
            PieceHeader header =
                    PieceHeader.seal(
                            record.with(sourceBytes.sum(), optional),
                            spec.job(),
                            false,
                            spec.chunking(),
                            root,
                            keys);
            JobStorage.Committed answer = storage.commit(header.frame());
            if (!answer.missing().isEmpty()) {
                lacking.addAll(answer.missing());
                return Optional.empty();
            }
            return Optional.of(
                    new Result(
                            header.id(),
                            root.id(),
                            sourceBytes.sum(),
                            fileCount.sum(),
                            unchangedCount.sum(),
                            countedSources(),
                            monitor.leftOut(),
                            monitor.warnings(),
                            mounts.now(),
                            mounts.missing(),
                            List.copyOf(halfRestored),
                            storage.incarnation()));
        }

        private void begin(Worker worker, FileScanner.Stat stat, byte[] path) throws IOException {
            if (stat.type() == ManifestEntry.Type.DIRECTORY) {
                folders.add(new Folder(null, TreePath.TOP, stat, -1));
                return;
            }
            if (stat.type() != ManifestEntry.Type.FILE) {
                throw new JobFailed(
                        "Source " + source + " is neither a folder nor a file; back up its folder");
            }
            // A single file: a folder that is not written, of which only its entry is kept.
            Folder holder = new Folder(null, TreePath.TOP, stat, -1);
            byte[] name = TargetFolders.last(path);
            Optional<Content> content = worker.read(holder, name, TOP, null);
            content.ifPresent(c -> {
                sourceBytes.add(c.size());
                worker.file(holder, name, TOP, 0, c);
            });
            top = holder.entries.isEmpty() ? null : holder.entries.getFirst();
            ended = true;
        }

        private void work(List<Worker> workers) throws IOException {
            List<Thread> threads = new ArrayList<>();
            for (Worker worker : workers.subList(1, workers.size())) {
                threads.add(
                        Thread.ofPlatform()
                                .name("backup-" + spec.job() + "-" + threads.size())
                                .daemon()
                                .start(() -> loop(worker)));
            }
            loop(workers.getFirst());
            for (Thread thread : threads) {
                Threads.join(thread);
            }
            Threads.rethrow(failure);
        }

        private void loop(Worker worker) {
            try {
                while (true) {
                    monitor.checkCancelled();
                    Object task = take(worker);
                    if (task == null) {
                        return;
                    }
                    if (task instanceof Folder folder) {
                        worker.folder(folder);
                    } else {
                        worker.unread((Unread) task);
                    }
                }
            } catch (Throwable e) {
                synchronized (lists) {
                    if (failure == null) {
                        failure = e;
                    }
                    ended = true;
                    lists.notifyAll();
                }
            }
        }

        /** The next task; null when the walk has ended. Flushes before it waits. */
        private @Nullable Object take(Worker worker) throws InterruptedException {
            boolean flushed = false;
            while (true) {
                synchronized (lists) {
                    while (!ended) {
                        if (files.size() < ENOUGH_FILES && !folders.isEmpty()) {
                            return folders.pollLast();
                        }
                        if (!files.isEmpty()) {
                            return files.poll();
                        }
                        if (!flushed) {
                            break;
                        }
                        lists.wait(200);
                        monitor.checkCancelled();
                    }
                    if (ended) {
                        return null;
                    }
                }
                worker.sink.flush();
                flushed = true;
            }
        }

        private int sourceOf(Folder folder, byte[] name) {
            return folder.source >= 0 || sourceFiles.isEmpty()
                    ? folder.source
                    : sources.indexOf(PathBytes.join(folder.path(), name));
        }

        private void count(Folder folder, byte[] name) {
            fileCount.increment();
            monitor.countFile();
            int source = sourceOf(folder, name);
            if (source >= 0) {
                sourceFiles.get(source).increment();
            }
        }

        private List<Long> countedSources() {
            List<Long> counted = new ArrayList<>();
            for (int i = 0; i < sourceFiles.size(); i++) {
                long files = emptySources.contains(i) ? -2 : sourceFiles.get(i).sum();
                counted.add(sources.isFound(i) && !linkedSources.contains(i) ? files : -1);
            }
            return counted;
        }

        private void offer(Folder folder) {
            synchronized (lists) {
                folders.addLast(folder);
                lists.notify();
            }
        }

        private void offer(Unread file) {
            synchronized (lists) {
                files.addLast(file);
                lists.notify();
            }
        }

        private Inode inode(FileScanner.Stat stat) {
            return inodes.computeIfAbsent(
                    new InodeKey(stat.device(), stat.inode()),
                    wanted -> {
                        synchronized (inodeNumbers) {
                            // From the inode, so that unchanged folders keep their nodes.
                            int number = (int) (wanted.inode() & Integer.MAX_VALUE);
                            while (number == 0
                                    || inodeNumbers.putIfAbsent(number, wanted) != null) {
                                number = number + 1 & Integer.MAX_VALUE;
                            }
                            return new Inode(number);
                        }
                    });
        }

        /** One of the threads of a pass, with what it needs for itself. */
        private final class Worker {
            private final ChunkSink sink = new ChunkSink(shared, new Sealer(keys));
            private final ManifestWriter manifest = new ManifestWriter(sink::node);
            private final OpenFolders open = new OpenFolders(sourceFolder);
            private final byte[] small = new byte[spec.chunking().minBytes() + 1];
            private @Nullable Chunker chunker;

            void close() {
                open.close();
                sink.close();
            }

            void folder(Folder folder) throws IOException {
                byte[] path = folder.path();
                List<byte[]> found;
                try {
                    found = scanner.list(open(path), path);
                } catch (NoSuchFileException e) {
                    if (folder.parent == null) {
                        throw new JobFailed("Source " + source + " vanished during the backup");
                    }
                    monitor.warning(path, "vanished before it was read");
                    completed(folder.parent);
                    return;
                } catch (FileSystemException | Posix.Failure e) {
                    if (folder.parent == null) {
                        throw new JobFailed(
                                "Source "
                                        + source
                                        + " cannot be read ("
                                        + reason(e)
                                        + "); nothing was backed up");
                    }
                    monitor.leaveOut(path, "cannot be read, kept as empty folder: " + reason(e));
                    found = List.of();
                }
                if (found.isEmpty() && sources.names(path)) {
                    emptySources.add(sources.indexOf(path));
                    monitor.warning(path, "this source is an empty folder: is it not mounted?");
                }
                Folder above = folder.parent;
                boolean mounted =
                        above == null
                                ? sourceIsMounted
                                : above.stat.device() != folder.stat.device();
                if (sources.wants(path) && mounts.look(path, mounted, found.isEmpty())) {
                    monitor.warning(
                            path,
                            "a disk was mounted here at the last backup, and none is now: what is on"
                                    + " it is not in this backup");
                }
                if (folder.parent != null
                        && !sources.leadsTo(path)
                        && found.stream().anyMatch(FileScanner::isCacheTag)
                        && scanner.isCache(open(path))) {
                    monitor.info(path, "is marked as a cache by its CACHEDIR.TAG, and left out");
                    excludedCount.add(found.size() - 1L);
                    found = found.stream().filter(FileScanner::isCacheTag).toList();
                }
                Map<FileCache.Name, FileCache.Known> known = cache.folder(path);
                parts.begun(folder);
                int done = 0;
                for (byte[] name : found) {
                    monitor.checkCancelled();
                    long bytes = (long) ENTRY_BYTES + name.length;
                    if (folder.bytes + bytes > hook.entryBytes()
                            || entryBytes.get() + bytes > hook.entryBytes()
                                    && folder.bytes > hook.entryBytes() / 4) {
                        monitor.leaveOut(
                                path,
                                found.size()
                                        - done
                                        + " of the "
                                        + found.size()
                                        + " files and folders in it are left out: this agent has no"
                                        + " memory for more in one folder. Give it more: -Xmx in"
                                        + " ops/jvm/agent.options");
                        break;
                    }
                    entryBytes.addAndGet(bytes);
                    folder.bytes += bytes;
                    entry(folder, path, name, known);
                    done++;
                }
                completed(folder);
            }

            private int open(Folder folder) throws IOException {
                return open(folder.path());
            }

            private int open(byte[] path) throws IOException {
                try {
                    return open.open(path);
                } catch (Posix.Failure e) {
                    throw FileScanner.asOfTheJdk(e, path);
                }
            }

            private void entry(
                    Folder folder,
                    byte[] path,
                    byte[] name,
                    Map<FileCache.Name, FileCache.Known> known)
                    throws IOException {
                byte[] relative = PathBytes.join(path, name);
                if (!sources.wants(relative) && !sources.leadsTo(relative)) {
                    return;
                }
                if (Leftovers.isOne(name)) {
                    monitor.warning(
                            relative,
                            "left out: a restore into this folder was interrupted, or still goes on, and"
                                    + " what is around it may not be whole");
                    if (halfRestored.size() < MOST_HALF_RESTORED) {
                        halfRestored.add(mounts.absolute(path));
                    }
                    return;
                }
                if (scanner.excludesAnything()
                        && !sources.leadsTo(relative)
                        && scanner.excluded(
                                PathBytes.relative(relative), () -> isFolder(path, name))) {
                    excludedCount.increment();
                    return;
                }
                try {
                    FileScanner.Stat stat = scanner.stat(open(path), name);
                    switch (stat.type()) {
                        case DIRECTORY -> subfolder(folder, relative, name, stat);
                        case FILE -> {
                            if (scanner.isTooLarge(stat)) {
                                monitor.info(
                                        relative, "left out: it has " + stat.size() + " bytes");
                                excludedCount.increment();
                            } else {
                                plainFile(folder, name, stat, known);
                            }
                        }
                        case SOCKET -> monitor.info(relative, "a socket, skipped");
                        case SYMLINK, FIFO, CHARACTER_DEVICE, BLOCK_DEVICE ->
                                special(folder, name, stat);
                    }
                    if (stat.type() == ManifestEntry.Type.SYMLINK && sources.names(relative)) {
                        linkedSources.add(sources.indexOf(relative));
                        monitor.warning(
                                relative,
                                "this source is a symlink, and what it leads to is not in this"
                                        + " backup; name that as the source");
                    }
                } catch (NoSuchFileException e) {
                    monitor.warning(relative, "vanished before it was read");
                } catch (FileSystemException | Posix.Failure e) {
                    monitor.leaveOut(relative, "cannot be read, left out: " + reason(e));
                }
            }

            private boolean isFolder(byte[] path, byte[] name) {
                try {
                    return scanner.stat(open(path), name).type() == ManifestEntry.Type.DIRECTORY;
                } catch (IOException e) {
                    return false; // it is backed up, and what is wrong with it told then
                }
            }

            private void subfolder(
                    Folder folder, byte[] relative, byte[] name, FileScanner.Stat stat)
                    throws IOException {
                Folder below =
                        new Folder(folder, folder.at.child(name), stat, sourceOf(folder, name));
                if (below.at.depth() > RestoreJob.MAX_DEPTH) {
                    monitor.leaveOut(
                            relative,
                            "left out: it is more than "
                                    + RestoreJob.MAX_DEPTH
                                    + " folders deep, and could not be restored");
                    return;
                }
                String barrier =
                        stat.device() == folder.stat.device() || sources.leadsTo(relative)
                                ? ""
                                : scanner.barrier(open(below));
                folder.pending.incrementAndGet();
                if (!barrier.isEmpty()) {
                    monitor.info(relative, barrier);
                    completed(below);
                    return;
                }
                offer(below);
            }

            private void special(Folder folder, byte[] name, FileScanner.Stat stat)
                    throws IOException {
                ManifestEntry.Type type = stat.type();
                int at = open(folder);
                byte[] target =
                        type == ManifestEntry.Type.SYMLINK ? Posix.readlinkat(at, name) : TOP;
                boolean device =
                        type == ManifestEntry.Type.CHARACTER_DEVICE
                                || type == ManifestEntry.Type.BLOCK_DEVICE;
                folder.add(
                        ManifestEntry.special(
                                name,
                                type,
                                attributes(folder, name, stat, 0),
                                target,
                                stat.links() > 1 ? inode(stat).number : 0,
                                device ? stat.special() : 0));
                count(folder, name);
            }

            private void plainFile(
                    Folder folder,
                    byte[] name,
                    FileScanner.Stat stat,
                    Map<FileCache.Name, FileCache.Known> known) {
                FileCache.Known before =
                        known.isEmpty() ? null : known.get(new FileCache.Name(name));
                if (before != null
                        && spec.incremental()
                        && before.same(
                                stat.size(),
                                stat.mtimeNanos(),
                                stat.ctimeNanos(),
                                stat.inode(),
                                stat.device())
                        && (lacking.isEmpty() || isHeld(before))) {
                    Inode inode = stat.links() > 1 ? inode(stat) : null;
                    Content content =
                            new Content(
                                    stat,
                                    before.flags(),
                                    stat.size(),
                                    before.holes(),
                                    before.content(),
                                    true);
                    if (inode == null || inode.offer(content)) {
                        sourceBytes.add(stat.size());
                    }
                    unchangedCount.increment();
                    monitor.countUnchanged();
                    file(folder, name, name, inode == null ? 0 : inode.number, content);
                    return;
                }
                folder.pending.incrementAndGet();
                offer(
                        new Unread(
                                folder, name, stat, stat.links() > 1 ? inode(stat) : null, before));
            }

            void unread(Unread task) throws IOException {
                Inode inode = task.inode();
                Content content = null;
                if (inode != null) {
                    boolean[] waits = {false};
                    content = inode.claim(task, () -> waits[0] = true);
                    if (waits[0]) {
                        return;
                    }
                }
                if (content == null) {
                    byte[] relative = PathBytes.join(task.folder().path(), task.name());
                    content =
                            read(task.folder(), task.name(), relative, task.before()).orElse(null);
                    if (content != null && (inode == null || inode.offer(content))) {
                        sourceBytes.add(content.size());
                    }
                }
                known(task, content);
                if (inode != null) {
                    for (Unread other : inode.release()) {
                        if (content != null) {
                            known(other, content);
                        } else {
                            offer(other); // perhaps only this name of it vanished
                        }
                    }
                }
            }

            private void known(Unread task, @Nullable Content content) throws IOException {
                Inode inode = task.inode();
                if (content != null) {
                    file(
                            task.folder(),
                            task.name(),
                            task.name(),
                            inode == null ? 0 : inode.number,
                            content);
                    parts.entered(content.chunks());
                }
                completed(task.folder());
            }

            /**
             * Adds a file's entry; extended attributes are read now.
             *
             * @param name in the folder
             * @param entry name in the piece
             */
            void file(Folder folder, byte[] name, byte[] entry, int inode, Content content) {
                FileScanner.Stat stat = content.stat();
                folder.add(
                        ManifestEntry.file(
                                entry,
                                attributes(folder, name, stat, content.flags()),
                                content.size(),
                                inode,
                                content.holes(),
                                content.chunks().stream().map(KnownChunk::reference).toList(),
                                0));
                count(folder, name);
                if (content.cacheable()) {
                    folder.remember(
                            new FileCache.Known(
                                    name,
                                    stat.size(),
                                    stat.mtimeNanos(),
                                    stat.ctimeNanos(),
                                    stat.inode(),
                                    stat.device(),
                                    content.flags(),
                                    content.holes(),
                                    content.chunks()));
                }
            }

            /** What a changed file had, by fingerprint, unless the storage lacks it. */
            private Map<ByteBuffer, Reference> chunksOf(FileCache.@Nullable Known before) {
                if (before == null) {
                    return Map.of();
                }
                Map<ByteBuffer, Reference> chunks = new HashMap<>();
                for (KnownChunk chunk : before.content()) {
                    if (!lacking.contains(chunk.reference().id())) {
                        chunks.put(chunk.fingerprint(), chunk.reference());
                    }
                }
                return chunks;
            }

            private boolean isHeld(FileCache.Known file) {
                return file.content().stream()
                        .noneMatch(chunk -> lacking.contains(chunk.reference().id()));
            }

            /** Reads a file; empty when it vanished or cannot be read, which was told. */
            Optional<Content> read(
                    Folder folder, byte[] name, byte[] relative, FileCache.@Nullable Known known)
                    throws IOException {
                Map<ByteBuffer, Reference> had = chunksOf(known);
                Path path = PathBytes.child(source, relative);
                for (int attempt = 1; ; attempt++) {
                    long nowNanos = clock.millis() * 1_000_000L;
                    try {
                        hook.beforeRead(path);
                        try (OpenFile file = OpenFile.open(open(folder), name)) {
                            FileScanner.Stat before = file.stat();
                            List<KnownChunk> chunks =
                                    Collections.synchronizedList(new ArrayList<>(1));
                            if (before.size() > small.length) {
                                parts.reading(chunks);
                            }
                            OpenFile.Data read = content(file, had, chunks);
                            hook.afterRead(path);
                            int flags = file.flags();
                            FileScanner.Stat after = file.statNow();
                            boolean still = before.same(after) && read.position() == after.size();
                            if (still || attempt == 2) {
                                if (!still) {
                                    monitor.warning(
                                            relative,
                                            "changed while it was read, twice; kept as it was"
                                                    + " read");
                                }
                                boolean settled =
                                        still && before.ctimeNanos() < nowNanos - RACY_NANOS;
                                return Optional.of(
                                        new Content(
                                                after,
                                                flags,
                                                read.position(),
                                                read.holes(),
                                                chunks,
                                                settled));
                            }
                        }
                    } catch (NoSuchFileException e) {
                        monitor.warning(relative, "vanished before it was read");
                        return Optional.empty();
                    } catch (CancellationException | ChunkSink.Failed e) {
                        throw e;
                    } catch (IOException e) {
                        monitor.checkCancelled();
                        monitor.leaveOut(relative, "cannot be read, left out: " + reason(e));
                        return Optional.empty();
                    }
                }
            }

            /** Reads what is between the holes. */
            private OpenFile.Data content(
                    OpenFile file, Map<ByteBuffer, Reference> before, List<KnownChunk> chunks)
                    throws IOException {
                OpenFile.Data in = file.data();
                if (file.stat().size() < small.length || in.expected() < small.length) {
                    int size = in.readNBytes(small, 0, small.length);
                    if (size < small.length) {
                        monitor.countRead(size);
                        if (size > 0) {
                            chunks.add(sink.data(small, 0, size, before));
                        }
                        return in;
                    }
                    in = file.data(); // a file of the kernel, which does not say its size
                }
                Source source = new Source(in);
                Chunker cutter = chunker;
                if (cutter == null) {
                    cutter = new Chunker(spec.chunking(), source);
                    chunker = cutter;
                } else {
                    cutter.reset(source);
                }
                while (cutter.next()) {
                    chunks.add(
                            sink.data(cutter.buffer(), cutter.offset(), cutter.length(), before));
                }
                return in;
            }

            /** All that is kept of a file besides its content; extended attributes are read now. */
            private FileAttributes attributes(
                    Folder folder, byte[] name, FileScanner.Stat stat, int flags) {
                SortedMap<String, byte[]> xattrs = Collections.emptySortedMap();
                int at = sourceFolder;
                try {
                    at = open(folder);
                    xattrs = scanner.xattrs(at, name);
                } catch (IOException e) {
                    monitor.warning(
                            PathBytes.join(folder.path(), name),
                            "extended attributes cannot be read, left out: " + e.getMessage());
                }
                return scanner.attributes(at, name, stat, flags, xattrs);
            }

            /** One entry of the folder is known; when it was the last, so is the folder. */
            private void completed(Folder folder) throws IOException {
                Folder at = folder;
                while (at != null && at.pending.decrementAndGet() == 0) {
                    ManifestEntry entry = write(at);
                    entryBytes.addAndGet(-at.bytes);
                    Folder parent = at.parent;
                    if (parent == null) {
                        synchronized (lists) {
                            top = entry;
                            ended = true;
                            lists.notifyAll();
                        }
                        return;
                    }
                    parent.add(entry);
                    at = parent;
                }
            }

            private ManifestEntry write(Folder folder) throws IOException {
                List<ManifestEntry> entries;
                List<FileCache.Known> known;
                synchronized (folder) {
                    entries = folder.entries;
                    known = folder.known;
                }
                entries.sort(Comparator.comparing(ManifestEntry::name, Arrays::compareUnsigned));
                Reference node = manifest.directory(entries);
                parts.finished(folder, node, entries);
                if (!known.isEmpty()) {
                    next.folder(folder.path(), known);
                }
                byte[] name = folder.at.name();
                Folder above = folder.parent == null ? folder : folder.parent;
                return ManifestEntry.directory(
                        name, attributes(above, name, folder.stat, flags(folder)), node);
            }

            private int flags(Folder folder) {
                try {
                    return Posix.flags(open(folder), folder.path());
                } catch (IOException e) {
                    return 0; // it may not be read, or it vanished, which was told
                }
            }
        }
    }

    /** What is read of a file, counted, until the job is cancelled. */
    private final class Source extends FilterInputStream {
        Source(OpenFile.Data file) {
            super(file);
        }

        @Override
        public int read(byte[] into, int offset, int length) throws IOException {
            monitor.checkCancelled();
            int count = super.read(into, offset, length);
            if (count > 0) {
                monitor.countRead(count);
            }
            return count;
        }
    }

    static String reason(IOException e) {
        if (e instanceof AccessDeniedException) {
            return "permission denied";
        }
        if (e instanceof Posix.Failure f) {
            return f.reason();
        }
        if (e instanceof FileSystemException f && f.getReason() != null) {
            return f.getReason();
        }
        String message = e.getMessage();
        return message == null ? e.getClass().getSimpleName() : message;
    }
}
