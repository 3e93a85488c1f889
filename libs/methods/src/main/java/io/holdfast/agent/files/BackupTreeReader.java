package io.holdfast.agent.files;

import com.google.common.collect.Iterators;
import com.google.common.collect.Lists;
import io.holdfast.agent.piece.ChunkList;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.OmissionRecorder;
import io.holdfast.agent.piece.PartPieces;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.agent.piece.ScratchFile;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Exclusions;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.ManifestWriter;
import io.holdfast.chunk.Reference;
import io.holdfast.common.PathBytes;
import io.holdfast.common.TempFileFolder;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads a folder with all that is below it, or one file, into a {@link PieceWriter}. A few equal workers take folders
 * and files from a {@link ReadWorkQueue}. The worker that finishes the last entry of a folder writes the folder's manifest
 * node, and goes on with the parent. A reader is used once.
 *
 * <p>How a file is handled if it:
 *
 * <table>
 * <caption>Special cases</caption>
 * <tr><td>vanishes after it was listed</td><td>warning, not in the piece</td></tr>
 * <tr><td>cannot be read</td><td>warning, not in the piece</td></tr>
 * <tr><td>changes while it is read</td><td>read once more; changes again: warning, kept as read</td></tr>
 * <tr><td>is a socket</td><td>log line, not in the piece</td></tr>
 * <tr><td>grows while it is read</td><td>read up to where it ended when it was opened</td></tr>
 * <tr><td>has several names</td><td>read once; every name refers to the same number</td></tr>
 * </table>
 *
 * <p>A file is not read when the {@link FileCache} knows it with the same size, times and
 * inode. A file whose inode changed less than two seconds before it was examined is never put into
 * the cache: a second change within the granularity of its time stamps would not show.
 *
 * <p>Longer than 700 lines because a worker's steps, from listing a folder to writing its node, share all of the reader's state.
 */
final class BackupTreeReader implements PieceWriter.Source {
    /** Heap use per entry until its folder is complete, excluding the name. */
    private static final int ENTRY_BYTES = 500 + ExternalSorter.OBJECT_BYTES;

    private static final String NO_MEMORY_MESSAGE =
            "the folder is too large for this agent's memory. Raise -Xmx in HOLDFAST_JAVA_OPTS";

    private static final String SPECIAL_FILE_MESSAGE =
            "is neither a folder nor a file: the data of a device, pipe or socket is not backed up. For a disk, mount it and name that folder as the source";

    private static final int MAX_HALF_RESTORED = 20;
    private static final byte[] ROOT_PATH = {};

    private final BackupJob.Pass pass;
    private final BackupJob.Spec spec;
    private final JobMonitor monitor;
    private final BackupJob.Hook hook;
    private final Path source;
    private final SnapshotView view;
    private final Set<ChunkId> lostChunks;
    private final FileScanner scanner;
    private final FileCacheLookup cache;
    private final Optional<Records> records;
    private final IncludeFilter sources;
    private final LocalFileSystems local;
    private final MountPointTracker mounts;
    private final ReadWorkQueue queue;
    private final FolderHeapBudget heapBudget;
    private final HardLinkTracker hardLinks;
    private final boolean seesAllAttributes = Posix.isRoot();
    private volatile @Nullable ManifestEntry rootEntry;

    private final LongAdder sourceBytes = new LongAdder();
    private final LongAdder fileCount = new LongAdder();
    private final SourceFileCounts counts;
    private final Set<String> halfRestoredFolders = new ConcurrentSkipListSet<>();

    private boolean sourceIsMountPoint;

    private final LongAdder unchangedCount = new LongAdder();
    private final LongAdder excludedCount = new LongAdder();

    /** What is excluded for a reason that its name does not show. An exact restore must not remove it. */
    private final OmissionRecorder skipped = new OmissionRecorder();

    /** The sorted listings of sliced folders that are not yet written. */
    private final Map<FolderInProgress, ScratchFile> sortedNames = new ConcurrentHashMap<>();

    /** The source folder, or the parent of a single-file source. Open during the walk. */
    private int sourceFolderFd = -1;

    /** What a backup keeps on this machine for the next one. */
    record Records(FileCacheWriter cache, TreeSummary.Writer summary) {}

    BackupTreeReader(BackupJob.Pass pass, FileScanner scanner, FileCacheLookup cache, Optional<Records> records)
            throws IOException {
        this.pass = pass;
        this.spec = pass.spec();
        this.monitor = pass.monitor();
        this.hook = pass.hook();
        this.source = pass.source();
        this.view = pass.view();
        this.lostChunks = pass.lostChunks();
        this.scanner = scanner;
        this.cache = cache;
        this.records = records;
        this.local = LocalFileSystems.of(spec);
        this.sources = new IncludeFilter(
                spec.sources().stream().map(RestoreFolderManager::utf8).toList(), local::contains);
        this.counts = new SourceFileCounts(sources, spec.sources().size());
        this.mounts = new MountPointTracker(spec.source(), spec.mounted());
        this.heapBudget = new FolderHeapBudget(hook::spareBytes, hook.measureStepBytes());
        this.hardLinks = new HardLinkTracker(spec.cacheFolder());
        this.queue = new ReadWorkQueue(spec.job(), monitor);
    }

    @Override
    public PieceWriter.Contents readInto(PieceWriter writer) throws IOException {
        List<Worker> workers = new ArrayList<>();
        byte[] path = view.pathOf(source);
        FileScanner.Stat stat = scanner.stat(Posix.AT_FDCWD, path);
        boolean folder = stat.type() == ManifestEntry.Type.DIRECTORY;
        sourceIsMountPoint = folder && isMountPoint(PathBytes.of(source));
        sourceFolderFd = folder
                ? openSource(path, Posix.O_DIRECTORY)
                : openSource(RestoreFolderManager.parent(path), Posix.O_DIRECTORY | Posix.O_PATH);
        try {
            for (int i = 0; i < Math.max(1, spec.workers()); i++) {
                workers.add(new Worker(writer));
            }
            try (PartPieces.Saving _ = writer.parts().every(hook.partInterval())) {
                startAtRoot(workers.getFirst(), stat, path);
                queue.runWorkers(workers);
            }
            for (byte[] lost : sources.notFound()) {
                monitor.lacks(
                        lost,
                        "this source is not there, or behind a symlink; nothing of it is in"
                                + " this backup. Mount what should be there, or correct the client's sources");
            }
            ManifestEntry entry = rootEntry;
            if (entry == null) {
                throw new JobFailed("Source " + source + " could not be read; nothing was backed up");
            }
            FileScanner.Rules rules = spec.rules();
            // What a selection lacks may well have existed, so no exact restore must remove it.
            if (pass.selection().isComplete()) {
                writer.setExclusions(
                        new Exclusions(rules.exclude(), rules.excludeCaches(), rules.excludeLarger(), skipped.list()));
            }
            return new PieceWriter.Contents(entry, sourceBytes.sum(), fileCount.sum());
        } finally {
            workers.forEach(Worker::close);
            sortedNames.values().forEach(ScratchFile::close);
            Posix.close(sourceFolderFd);
        }
    }

    private boolean isMountPoint(byte[] path) {
        byte[] parent = RestoreFolderManager.parent(path);
        try {
            FileScanner.Stat folder = scanner.stat(Posix.AT_FDCWD, path);
            byte[] parentPath = parent.length == 0 ? RestoreFolderManager.utf8("/") : parent;
            return folder.mountRoot()
                    || scanner.stat(Posix.AT_FDCWD, parentPath).device() != folder.device();
        } catch (IOException e) {
            // The parent may be inaccessible while the folder itself is readable.
            return false;
        }
    }

    private int openSource(byte[] folder, int flags) throws IOException {
        try {
            return view.open(folder, flags);
        } catch (Posix.Failure e) {
            throw new JobFailed(
                    "Source %s cannot be read (%s); nothing was backed up".formatted(source, FileScanner.reason(e)));
        }
    }

    @Override
    public void beforeCommit() throws IOException {
        view.requireIntact();
        if (records.isPresent()) {
            records.get().cache().writeSentFolders(_ -> false);
        }
        hook.beforeCommit();
        scanner.logSummary(monitor);
        if (fileCount.sum() == 0 && excludedCount.sum() > 0) {
            monitor.warning(
                    ROOT_PATH,
                    "this backup contains no files: everything is excluded by the client's settings. Correct its excludes");
        } else if (excludedCount.sum() > 0) {
            monitor.info(
                    ROOT_PATH,
                    excludedCount.sum()
                            + (excludedCount.sum() == 1 ? " file or folder was" : " files and folders were")
                            + " excluded by the client's settings");
        }
    }

    /** See {@link BackupJob.Result#unmounted}. */
    List<String> unmounted() {
        return mounts.missing();
    }

    BackupJob.Result result(PieceWriter.Committed piece, UUID incarnation) {
        return new BackupJob.Result(
                piece.header(),
                piece.root(),
                piece.bytes(),
                piece.files(),
                unchangedCount.sum(),
                counts.fileCounts(),
                monitor.leftOut(),
                monitor.warnings(),
                mounts.mountPoints(),
                mounts.missing(),
                List.copyOf(halfRestoredFolders),
                incarnation);
    }

    private void startAtRoot(Worker worker, FileScanner.Stat stat, byte[] path) throws IOException {
        if (stat.type() == ManifestEntry.Type.DIRECTORY) {
            queue.offer(new FolderInProgress(null, TreePath.ROOT, stat, -1));
            return;
        }
        if (stat.type() != ManifestEntry.Type.FILE) {
            throw new JobFailed("Source " + source + " " + SPECIAL_FILE_MESSAGE);
        }
        // A single file gets a placeholder folder, which is never written.
        FolderInProgress holder = new FolderInProgress(null, TreePath.ROOT, stat, -1);
        byte[] name = RestoreFolderManager.fileName(path);
        Optional<FileReadResult> content = worker.reader.read(holder, name, ROOT_PATH, null);
        content.ifPresent(c -> {
            sourceBytes.add(c.size());
            worker.addFile(holder, name, ROOT_PATH, 0, c);
        });
        rootEntry = holder.entries.isEmpty() ? null : holder.entries.getFirst();
        queue.end();
    }

    /** Adds an entry to a folder. Returns false if an unusually large entry is skipped for lack of memory. */
    private boolean addEntry(FolderInProgress folder, ManifestEntry entry) {
        long more = FolderHeapBudget.extraBytes(entry);
        if (more > 0) {
            if (!heapBudget.hasCapacity(folder)) {
                monitor.leaveOut(PathBytes.join(folder.path(), entry.name()), "skipped: " + NO_MEMORY_MESSAGE);
                return false;
            }
            heapBudget.add(folder, more);
        }
        folder.add(entry);
        pass.selection().stored(folder, entry);
        return true;
    }

    private void skip(byte[] path, String reason) {
        monitor.info(path, reason);
        skipped.add(path, "");
    }

    private void countFile(FolderInProgress folder, byte[] name) {
        fileCount.increment();
        monitor.countFile();
        counts.countFile(folder, name);
    }

    /** A reader thread and its private state. */
    private final class Worker implements ReadWorkQueue.Worker {
        private final FolderHandles handles = new FolderHandles(sourceFolderFd, view);
        private final PieceWriter writer;
        private final PieceWriter.Lane lane;
        private final PartPieces parts;
        private final FileContentReader reader;
        private final SmallFileBundler bundle = new SmallFileBundler();

        Worker(PieceWriter writer) {
            this.writer = writer;
            this.lane = writer.newLane();
            this.parts = writer.parts();
            this.reader = new FileContentReader(pass, scanner, handles, lane, parts);
        }

        void close() {
            handles.close();
        }

        @Override
        public void flush() {
            lane.flush();
        }

        @Override
        public void readFolder(FolderInProgress folder) throws IOException {
            byte[] path = folder.path();
            heapBudget.begin(folder);
            if (folder.slice != null) {
                processEntries(folder, path, Lists.newArrayList(folder.slice.names()));
                return;
            }
            List<byte[]> names;
            try (FolderListing listing = new FolderListing(pass)) {
                if (!list(folder, path, listing)) {
                    return;
                }
                Predicate<byte[]> wanted = nameFilter(folder, path, listing)
                        .and(name -> pass.selection().includes(path, name));
                names = sliceIfLarge(folder, Iterators.filter(listing.sorted(), wanted::test));
            }
            processEntries(folder, path, names);
        }

        /** @return false when the folder has vanished */
        private boolean list(FolderInProgress folder, byte[] path, FolderListing listing) throws IOException {
            try {
                listing.read(scanner, open(path), path);
            } catch (NoSuchFileException e) {
                if (folder.parent == null) {
                    throw new JobFailed("Source " + source + " vanished during the backup");
                }
                monitor.warning(path, "vanished before it was read");
                completeEntry(folder.parent);
                return false;
            } catch (FileSystemException | Posix.Failure e) {
                if (folder.parent == null) {
                    throw new JobFailed("Source %s cannot be read (%s); nothing was backed up"
                            .formatted(source, FileScanner.reason(e)));
                }
                monitor.leaveOut(path, "cannot be read, kept as empty folder: " + FileScanner.reason(e));
            }
            return true;
        }

        /** Logs anything unusual about a listed folder, and returns a filter for the names to back up. */
        private Predicate<byte[]> nameFilter(FolderInProgress folder, byte[] path, FolderListing listing)
                throws IOException {
            if (listing.isEmpty() && sources.isIncludePath(path)) {
                counts.markEmpty(path);
                monitor.warning(path, "this source is an empty folder: is it not mounted?");
            }
            if (!listing.isEmpty() && sources.includes(path)) {
                view.warnIfLive(folder, path, spec.isSystem(), monitor);
            }
            if (listing.hasRunningDatabase() && sources.includes(path) && !view.isFrozen(folder)) {
                monitor.leaveOut(
                        path,
                        "is the folder of a database that runs or has crashed, so its copy may not start. Exclude it and add the database as a source, or use snapshots: holdfast client set CLIENT --snapshot");
            }
            FolderInProgress parent = folder.parent;
            boolean mounted = folder.stat.mountRoot()
                    || (parent == null ? sourceIsMountPoint : parent.stat.device() != folder.stat.device());
            if (sources.includes(path) && mounts.visit(path, mounted, listing.isEmpty())) {
                monitor.lacks(
                        path,
                        "a disk was mounted here at the last backup, and none is now: its files are not in this backup");
            }
            if (folder.parent != null
                    && !sources.leadsToInclude(path)
                    && listing.hasCacheTag()
                    && scanner.isCache(open(path))) {
                skip(path, "is marked as a cache by its CACHEDIR.TAG, and skipped");
                excludedCount.add(listing.count() - 1);
                return FileScanner::isCacheTag;
            }
            return listing.hasStoreMarker() && sources.includes(path)
                    ? ChunkStoreExclusion.nameFilter(
                            pass, handles, path, parent == null || sources.leadsToInclude(path))
                    : _ -> true;
        }

        /** Returns a small folder's names. A large folder is queued as slices instead, and the result is empty. */
        private List<byte[]> sliceIfLarge(FolderInProgress folder, Iterator<byte[]> sorted) throws JobFailed {
            List<byte[]> first = Lists.newArrayList(Iterators.limit(sorted, hook.sliceThreshold()));
            if (!sorted.hasNext()) {
                return List.copyOf(first);
            }
            if (folder.parent == null) {
                writer.requireNothingBeside();
            }
            ScratchFile file = new ScratchFile(new TempFileFolder(spec.cacheFolder()));
            sortedNames.put(folder, file);
            List<LargeFolderSlicer.Slice> slices =
                    LargeFolderSlicer.split(Iterators.concat(first.iterator(), sorted), hook.sliceThreshold(), file);
            heapBudget.add(folder, file.memory() + (long) LargeFolderSlicer.SLICE_BYTES * slices.size());
            if (!heapBudget.checkCapacity(folder)) {
                monitor.leaveOut(folder.path(), "kept as empty folder: " + NO_MEMORY_MESSAGE);
                return List.of();
            }
            slices.reversed().forEach(slice -> queue.offer(folder.newSlice(slice)));
            return List.of();
        }

        private void processEntries(FolderInProgress folder, byte[] path, List<byte[]> found) throws IOException {
            Map<FileCache.Name, FileCache.CachedFile> cached =
                    found.isEmpty() ? Map.of() : cache.cachedFiles(folder.cachePath());
            folder.previousNodes = lostChunks.isEmpty() ? cached.get(FileCache.NODES_ENTRY) : null;
            parts.begun(folder);
            records.ifPresent(kept -> kept.cache().onFolderStarted(folder));
            int done = 0;
            for (byte[] name : found) {
                monitor.checkCancelled();
                if (!heapBudget.checkCapacity(folder)) {
                    monitor.leaveOut(
                            path,
                            "%d of the %d files and folders in it are skipped: %s"
                                    .formatted(found.size() - done, found.size(), NO_MEMORY_MESSAGE));
                    break;
                }
                heapBudget.add(folder, ENTRY_BYTES + name.length);
                processEntry(folder, path, name, cached);
                done++;
            }
            reuseOrQueue(bundle.finishBundle());
            completeEntry(folder);
        }

        private int open(FolderInProgress folder) throws IOException {
            return open(folder.path());
        }

        private int open(byte[] path) throws IOException {
            return FileScanner.open(handles, path);
        }

        private void processEntry(
                FolderInProgress folder, byte[] path, byte[] name, Map<FileCache.Name, FileCache.CachedFile> cached)
                throws IOException {
            byte[] relative = PathBytes.join(path, name);
            if (!sources.includes(relative) && !sources.leadsToInclude(relative)) {
                return;
            }
            if (PartialFileCleanup.isTemporaryName(name)) {
                monitor.lacks(
                        relative,
                        "skipped: a restore into this folder was interrupted, or is still running, and nearby files may be incomplete");
                if (halfRestoredFolders.size() < MAX_HALF_RESTORED) {
                    halfRestoredFolders.add(mounts.absolute(path));
                }
                return;
            }
            if ((scanner.hasExcludePatterns() || KeptAside.matches(relative))
                    && !sources.leadsToInclude(relative)
                    && scanner.isExcluded(relative, () -> isFolder(path, name))) {
                excludedCount.increment();
                return;
            }
            try {
                FileScanner.Stat stat = view.stat(relative, folder.stat, scanner.stat(open(path), name));
                if (BtrfsSnapshotManager.isSnapshotFolder(name, stat)) {
                    skip(relative, "skipped: agents keep their snapshots here");
                    return;
                }
                switch (stat.type()) {
                    case DIRECTORY -> processSubfolder(folder, relative, name, stat);
                    case FILE -> {
                        if (scanner.isTooLarge(stat)) {
                            skip(relative, "skipped: it has " + stat.size() + " bytes");
                            excludedCount.increment();
                        } else {
                            processRegularFile(folder, name, stat, cached);
                        }
                    }
                    case SOCKET -> monitor.info(relative, "a socket, skipped");
                    case SYMLINK, FIFO, CHARACTER_DEVICE, BLOCK_DEVICE -> processSpecialFile(folder, name, stat);
                }
                if (stat.type() != ManifestEntry.Type.FILE
                        && stat.type() != ManifestEntry.Type.DIRECTORY
                        && sources.isIncludePath(relative)) {
                    counts.markWithoutData(relative);
                    monitor.lacks(
                            relative,
                            stat.type() == ManifestEntry.Type.SYMLINK
                                    ? "this source is a symlink, and its target is not in this backup; name that as the source"
                                    : "this source " + SPECIAL_FILE_MESSAGE);
                }
            } catch (NoSuchFileException e) {
                monitor.warning(relative, "vanished before it was read");
            } catch (FileSystemException | Posix.Failure e) {
                monitor.leaveOut(relative, "cannot be read, skipped: " + FileScanner.reason(e));
            }
        }

        private boolean isFolder(byte[] path, byte[] name) {
            try {
                return scanner.stat(open(path), name).type() == ManifestEntry.Type.DIRECTORY;
            } catch (IOException e) {
                return false; // not excluded, so the error is reported when it is read
            }
        }

        private void processSubfolder(FolderInProgress folder, byte[] relative, byte[] name, FileScanner.Stat stat)
                throws IOException {
            FolderInProgress below =
                    new FolderInProgress(folder, folder.treePath.child(name), stat, counts.sourceOf(folder, name));
            if (below.treePath.depth() > RestoreJob.MAX_DEPTH) {
                monitor.leaveOut(
                        relative,
                        "skipped: it is more than %s folders deep, and could not be restored"
                                .formatted(RestoreJob.MAX_DEPTH));
                return;
            }
            String barrier = sources.leadsToInclude(relative) ? "" : skipReason(folder, below, relative);
            folder.pendingCount.incrementAndGet();
            if (!barrier.isEmpty()) {
                skip(relative, barrier);
                completeEntry(below);
                return;
            }
            queue.offer(below);
        }

        private String skipReason(FolderInProgress parent, FolderInProgress folder, byte[] path) throws IOException {
            String reason = local.skipReason(path);
            if (!reason.isEmpty() && !sources.isInIncludePath(path)) {
                return reason;
            }
            // An LVM snapshot is in no mount table, so its type cannot be looked up.
            return folder.stat.device() == parent.stat.device()
                            || (view.isSnapshot(folder.stat) && !spec.rules().oneFileSystem())
                    ? ""
                    : scanner.mountSkipReason(open(folder));
        }

        private void processSpecialFile(FolderInProgress folder, byte[] name, FileScanner.Stat stat)
                throws IOException {
            ManifestEntry.Type type = stat.type();
            int at = open(folder);
            byte[] target = type == ManifestEntry.Type.SYMLINK ? Posix.readlinkat(at, name) : ROOT_PATH;
            boolean device = type == ManifestEntry.Type.CHARACTER_DEVICE || type == ManifestEntry.Type.BLOCK_DEVICE;
            ManifestEntry entry = ManifestEntry.special(
                    name,
                    type,
                    attributes(folder, name, stat, 0, false),
                    target,
                    stat.links() > 1 ? hardLinks.track(stat).number : 0,
                    device ? stat.special() : 0);
            if (addEntry(folder, entry)) {
                countFile(folder, name);
            }
        }

        private void processRegularFile(
                FolderInProgress folder,
                byte[] name,
                FileScanner.Stat stat,
                Map<FileCache.Name, FileCache.CachedFile> cached) {
            FileCache.CachedFile before = cached.isEmpty() ? null : cached.get(new FileCache.Name(name));
            FileToRead file =
                    new FileToRead(folder, name, stat, stat.links() > 1 ? hardLinks.track(stat) : null, before);
            if (!SmallFileBundler.canBundle(stat)) {
                reuseOrQueue(List.of(file));
                return;
            }
            if (bundle.endsBefore(file)) {
                reuseOrQueue(bundle.finishBundle());
            }
            bundle.add(file);
        }

        /** Takes a file or bundle from the cache if no file was changed, added or removed; otherwise queues it for reading. */
        private void reuseOrQueue(List<FileToRead> files) {
            List<FileCache.CachedFile> unchanged = new ArrayList<>(files.size());
            for (FileToRead file : files) {
                FileCache.CachedFile before = file.before();
                if (before != null && spec.incremental() && isUnchanged(file.stat(), before)) {
                    unchanged.add(before);
                    unchangedCount.increment();
                    monitor.countUnchanged();
                }
            }
            if (files.isEmpty()) {
                return;
            }
            if (unchanged.size() < files.size() || !SmallFileBundler.isCompleteBundle(unchanged)) {
                files.getFirst().folder().pendingCount.addAndGet(files.size());
                queue.offer(files);
                return;
            }
            for (int i = 0; i < files.size(); i++) {
                FileToRead file = files.get(i);
                FileReadResult content = FileReadResult.of(file.stat(), unchanged.get(i));
                HardLinkedFile inode = file.inode();
                if (inode == null || inode.offer(content)) {
                    sourceBytes.add(content.size());
                }
                addFile(file, content);
            }
        }

        private boolean isUnchanged(FileScanner.Stat now, FileCache.CachedFile before) {

            return before.isUnchanged(now.size(), now.mtimeNanos(), now.ctimeNanos(), now.inode())
                    && (lostChunks.isEmpty() || hasAllChunks(before));
        }

        private boolean hasAllChunks(FileCache.CachedFile file) {
            return file.content().stream()
                    .noneMatch(c -> lostChunks.contains(c.reference().id()));
        }

        @Override
        public void readFiles(List<FileToRead> files) throws IOException {
            if (files.size() == 1) {
                readFile(files.getFirst());
                return;
            }
            List<Optional<FileReadResult>> read = reader.read(files);
            for (int i = 0; i < files.size(); i++) {
                read.get(i).ifPresent(content -> sourceBytes.add(content.size()));
                completeFile(files.get(i), read.get(i).orElse(null));
            }
        }

        private void readFile(FileToRead task) throws IOException {
            HardLinkedFile inode = task.inode();
            FileReadResult content = null;
            if (inode != null) {
                boolean[] waits = {false};
                content = inode.claim(task, () -> waits[0] = true);
                if (waits[0]) {
                    return;
                }
            }
            if (content == null) {
                content = reader.read(task.folder(), task.name(), task.path(), task.before())
                        .orElse(null);
                if (content != null && (inode == null || inode.offer(content))) {
                    sourceBytes.add(content.size());
                }
            }
            completeFile(task, content);
            if (inode != null) {
                for (FileToRead other : inode.release()) {
                    if (content != null) {
                        completeFile(other, content);
                    } else {
                        queue.offer(List.of(other)); // perhaps only this hard link vanished
                    }
                }
            }
        }

        private void completeFile(FileToRead task, @Nullable FileReadResult content) throws IOException {
            if (content != null) {
                addFile(task, content);
                parts.entered(content.chunks());
            }
            completeEntry(task.folder());
        }

        private void addFile(FileToRead file, FileReadResult content) {
            HardLinkedFile inode = file.inode();
            if (inode != null) {
                hardLinks.setExtraBytes(
                        inode,
                        FolderHeapBudget.extraContentBytes(
                                content.chunks().size(), content.holes().size()));
            }
            addFile(file.folder(), file.name(), file.name(), inode == null ? 0 : inode.number, content);
        }

        /**
         * Adds a file's entry, reading its extended attributes.
         *
         * @param name the name in the folder
         * @param entry the name in the piece
         */
        void addFile(FolderInProgress folder, byte[] name, byte[] entry, int inode, FileReadResult content) {
            FileScanner.Stat stat = content.stat();
            ManifestEntry file = ManifestEntry.file(
                            entry,
                            attributes(folder, name, stat, content.flags(), content.noXattrs()),
                            content.size(),
                            inode,
                            content.holes(),
                            ChunkList.references(content.chunks()),
                            content.place().offset())
                    .withDigest(content.digest());
            if (!addEntry(folder, file)) {
                return;
            }
            countFile(folder, name);
            if (content.cacheable()) {
                folder.addCacheEntry(content.toCacheEntry(name, seesAllAttributes));
            }
        }

        /** Returns a file's metadata. Reads extended attributes unless the file is known to have none. */
        private FileAttributes attributes(
                FolderInProgress folder, byte[] name, FileScanner.Stat stat, int flags, boolean noXattrs) {
            SortedMap<String, byte[]> xattrs = Collections.emptySortedMap();
            int at = sourceFolderFd;
            try {
                at = open(folder);
                xattrs = noXattrs ? xattrs : scanner.xattrs(at, name);
            } catch (IOException e) {
                monitor.lacks(
                        PathBytes.join(folder.path(), name),
                        "extended attributes cannot be read, skipped: " + e.getMessage());
            }
            return scanner.attributes(at, name, stat, flags, xattrs);
        }

        /** Marks one entry as done, and writes each folder that this completes. */
        private void completeEntry(FolderInProgress folder) throws IOException {
            FolderInProgress at = folder;
            while (at != null && at.pendingCount.decrementAndGet() == 0) {
                writeFolder(at);
                Optional.ofNullable(sortedNames.remove(at)).ifPresent(ScratchFile::close);
                heapBudget.release(at);
                at = at.parent;
            }
        }

        /** Writes a folder's manifest node, and enters it in the parent. */
        private void writeFolder(FolderInProgress folder) throws IOException {
            List<ManifestEntry> entries = new ArrayList<>(folder.entriesSoFar());
            entries.sort(Comparator.comparing(ManifestEntry::name, Arrays::compareUnsigned));
            Optional<Reference> merged = pass.selection().merge(folder, entries, lane);
            Reference node = merged.isPresent() ? merged.get() : folder.writeNode(lane, entries);
            parts.finished(folder, node, entries);
            if (records.isPresent()) {
                folder.summarize(records.get().summary(), node, entries);
                records.get().cache().onFolderFinished(folder, node.id(), parts::isUnsent);
            }
            FolderInProgress parent = folder.parent;
            if (parent == null) {
                rootEntry = entryOf(folder, node);
                queue.end();
            } else if (folder.slice == null) {
                var _ = addEntry(parent, entryOf(folder, node));
            } else if (!entries.isEmpty()) {
                parent.add(new ManifestWriter.Slice(
                        node, entries.size(), entries.getFirst().name()));
            }
        }

        private ManifestEntry entryOf(FolderInProgress folder, Reference node) {
            byte[] name = folder.treePath.name();
            FolderInProgress parent = folder.parent;
            byte[] path = folder.path();
            int flags = 0;
            boolean noXattrs = false;
            try {
                int fd = open(path);
                flags = Posix.flags(fd, path);
                noXattrs = Posix.flistxattr(fd, path).isEmpty();
            } catch (IOException e) {
                // Unreadable or vanished, which was already reported.
            }
            FileAttributes attributes = parent == null || view.isJoint(path)
                    ? attributes(folder, ROOT_PATH, folder.stat, flags, noXattrs)
                    : attributes(parent, name, folder.stat, flags, noXattrs);
            return ManifestEntry.directory(name, attributes, node);
        }
    }
}
