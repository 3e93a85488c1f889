package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.JobStorage;
import io.holdfast.agent.piece.PieceKey;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Opener;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.StoreException;
import io.holdfast.standard.Overwrite;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Brings a data piece, or some paths of it, back into a folder. One thread walks the manifest, makes
 * folders and special files and gathers files; others read chunks in batches, verify and write them.
 * Hard links come when all files are there, modes and times of folders last, deepest first; in a
 * large tree this is done for the part that is complete, so that memory does not grow with the tree.
 * The piece may be a thief's: what is in it costs its own restore, and not the agent.
 *
 * <p>The target folder stands for the folder that was backed up and takes its attributes (not when
 * only some paths are restored). Everything is reached from the target's descriptor, step by step,
 * and no symlink below it is ever followed, also none that somebody plants meanwhile. Names that are
 * no names ({@code ..}, a slash) are refused.
 *
 * <p>The target may belong to somebody whom the agent must not serve. So nobody reaches anything
 * before it has its owner and its rights ({@link TargetFolders}), these are changed by descriptor
 * alone, and they are those of the backup, whatever access control lists the target hands down. A
 * folder that somebody exchanged meanwhile gets no attributes. What {@code chattr} sets comes last.
 *
 * <p>A file with a chunk that is missing or damaged is named as an error; what came before that
 * chunk is kept as {@code NAME.holdfast-damaged}, and never under the file's own name. The other
 * files go on, and the job fails at the end. What replaces a file is written beside it, and takes its
 * place when it is whole.
 *
 * <p>Holes are holes again, and so are whole chunks of zeros. When {@link #run} returns, everything is on disk ({@code syncfs}).
 * Owners and devices need root; otherwise that is told once.
 */
public final class RestoreJob {
    private static final String DAMAGED = ".holdfast-damaged";
    private static final int BATCH_CHUNKS = 256;
    private static final long BATCH_BYTES = 16L << 20;

    /** Attributes and holes of the files of a batch; without any, a file has one. */
    private static final int BATCH_KILOBYTES = 1024;

    private static final int SLICE_CHUNKS = 1024;
    private static final int BATCHES_AHEAD = 4;
    private static final int HOLE_BYTES = 64 << 10;

    /** Twice as deep as a path can lead that Linux takes at once; only a made-up piece is deeper. */
    static final int MAX_DEPTH = 4096;

    /** Folders and hard links after which what is complete gets finished, and is forgotten. */
    static final int SETTLE_AFTER = 5_000;

    /**
     * Folders that were made and wait to be filled, in kilobytes: three eighths of the memory, beside {@link FirstNames}.
     * One of them takes about one; attributes can make it thousands.
     */
    static final long MAX_WAITING = (Runtime.getRuntime().maxMemory() >> 13) * 3;

    /** Files and folders that wait for their last flags. */
    private static final int MAX_FLAGGED = 100_000;

    /** Inodes of several names that could not be restored, which is remembered of each. */
    private static final int MAX_FAILED = 100_000;

    private static final byte[] ZEROS = new byte[1 << 20];
    private static final byte[] HERE = {};

    /** Immutable and append-only would hinder the restore itself, synchronous ones slow it down. */
    private static final int LAST_FLAGS = 0x10 | 0x20 | 0x8 | 0x10000;

    /** What chattr calls them, by number of the bit. */
    private static final String FLAG_LETTERS = "sucSiadA..m...jtDT.....C";

    private final Spec spec;
    private final PieceKey key;
    private final JobStorage storage;
    private final JobMonitor monitor;
    private final long startNanos;
    private final boolean root = Posix.isRoot();
    private final AtomicBoolean ownersTold = new AtomicBoolean();
    private final AtomicLong firstByteNanos = new AtomicLong(-1);
    private final AtomicLong temporaryNumber = new AtomicLong();
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private final Set<Integer> failedInodes = ConcurrentHashMap.newKeySet();
    private final Queue<Flagged> flagged = new LinkedBlockingQueue<>(MAX_FLAGGED);
    private final BlockingQueue<Batch> batches = new ArrayBlockingQueue<>(BATCHES_AHEAD);

    /**
     * What to restore, and where to.
     *
     * @param piece expected id of the piece
     * @param pieceHeader id of its PIECE frame
     * @param target absolute path, as bytes; made when it is missing
     * @param from path below the piece's root: names in the target count from there; empty for the root
     * @param include paths below the piece's root; empty for everything
     * @param overwrite what becomes of what the target holds
     * @param workers threads that write; each holds about 10 MB
     */
    @SuppressWarnings("ArrayRecordComponent") // paths are bytes
    public record Spec(
            UUID job,
            UUID piece,
            ChunkId pieceHeader,
            byte[] target,
            String from,
            List<String> include,
            Overwrite overwrite,
            int workers) {
        /** Copies the list. */
        public Spec {
            include = List.copyOf(include);
        }

        /** One whose names count from the piece's root. */
        public Spec(
                UUID job,
                UUID piece,
                ChunkId pieceHeader,
                byte[] target,
                List<String> include,
                Overwrite overwrite,
                int workers) {
            this(job, piece, pieceHeader, target, "", include, overwrite, workers);
        }
    }

    /**
     * What was done.
     *
     * @param kept files that were there, and stay as they are
     * @param errors files that are not restored, or not whole: each has its log line
     */
    public record Result(
            long files, long bytes, long kept, int errors, int warnings, long firstByteMillis) {}

    /** A job that has not begun; its time to the first byte counts from here. */
    public RestoreJob(Spec spec, PieceKey key, JobStorage storage, JobMonitor monitor) {
        this.spec = spec;
        this.key = key;
        this.storage = storage;
        this.monitor = monitor;
        this.startNanos = System.nanoTime();
    }

    /** What an entry takes in memory, at least one. */
    static int kilobytes(ManifestEntry entry) {
        long bytes = 1024L + entry.linkTarget().length + 32L * entry.holes().size();
        for (Map.Entry<String, byte[]> xattr : entry.attributes().xattrs().entrySet()) {
            bytes += 128L + xattr.getKey().length() + xattr.getValue().length;
        }
        return (int) (bytes >> 10);
    }

    private record Link(TreePath at, int inode) {
        byte[] path() {
            return at.bytes();
        }
    }

    /**
     * A file or folder that stands in the target.
     *
     * @param found how it was when it was made, or found: to know it again
     * @param existed whether it was there before
     */
    private record Made(TreePath at, ManifestEntry entry, FileScanner.Stat found, boolean existed) {
        int kilobytes() {
            return RestoreJob.kilobytes(entry);
        }

        byte[] path() {
            return at.bytes();
        }
    }

    /**
     * What gets its last flags when nothing else is to be done with it. Many may wait, so it keeps nothing of the manifest.
     *
     * @param linked whether it may still get other names
     */
    private record Flagged(TreePath at, FileScanner.Stat found, int flags, boolean linked) {
        byte[] path() {
            return at.bytes();
        }
    }

    /** A folder whose files are under way, and the folders in it that were made; some are done. */
    private static final class Level {
        private final Made folder;
        private final List<Made> below;
        private int done;

        Level(Made folder, List<Made> below) {
            this.folder = folder;
            this.below = below;
        }
    }

    /** A file to write; compared by identity. */
    private static final class FileTask {
        private final TreePath at;
        private final ManifestEntry entry;

        FileTask(TreePath at, ManifestEntry entry) {
            this.at = at;
            this.entry = entry;
        }

        TreePath at() {
            return at;
        }

        byte[] path() {
            return at.bytes();
        }

        ManifestEntry entry() {
            return entry;
        }
    }

    /** Files for one worker; compared by identity. */
    private static final class Batch {
        static final Batch END = new Batch(List.of());

        private final List<FileTask> files;

        Batch(List<FileTask> files) {
            this.files = files;
        }

        List<FileTask> files() {
            return files;
        }
    }

    /**
     * Does it.
     *
     * @throws JobFailed when the target cannot be used or the key does not fit; nothing was
     *     written
     * @throws CancellationException when the monitor was told to cancel; what was written stays
     * @throws IOException when the storage failed, or the target is full; what was written stays
     */
    public Result run() throws IOException {
        monitor.session(storage);
        monitor.phase("restore");
        try (PieceReader piece = PieceReader.open(storage, key, spec.pieceHeader())) {
            UUID found = piece.header().record().piece();
            if (!found.equals(spec.piece())) {
                throw new JobFailed(
                        "Header "
                                + spec.pieceHeader()
                                + " is that of piece "
                                + found
                                + ", not of "
                                + spec.piece()
                                + "; nothing was restored");
            }
            Start start = Start.of(piece, spec);
            int fd = openTarget();
            try {
                boolean empty = checkEmpty(fd, spec);
                new Walk(piece, fd, empty, start.include()).run(start.top());
                Posix.syncfs(fd, spec.target());
            } finally {
                Posix.close(fd);
            }
        }
        long first = firstByteNanos.get();
        return new Result(
                monitor.files(),
                monitor.bytesRead(),
                monitor.unchanged(),
                monitor.errors(),
                monitor.warnings(),
                first < 0 ? 0 : TimeUnit.NANOSECONDS.toMillis(first));
    }

    private int openTarget() throws IOException {
        try {
            return TargetFolders.openTarget(spec.target(), true);
        } catch (Posix.Failure e) {
            throw unusable(spec, e);
        }
    }

    /** What is said of a target that cannot be opened. */
    static JobFailed unusable(Spec spec, Posix.Failure e) {
        String why =
                switch (e.errno()) {
                    case Posix.ENOTDIR, Posix.ELOOP ->
                            " cannot be made: something on its path is not a folder; nothing"
                                    + " was restored";
                    case Posix.EACCES ->
                            " may not be written by this agent; nothing was restored. Run the"
                                    + " agent as a user who may";
                    default -> " cannot be used: " + e.getMessage() + "; nothing was restored";
                };
        return new JobFailed("Target " + text(spec.target()) + why);
    }

    /** The name that a piece of a single file gets below the target: its own. */
    static byte[] nameOfSingle(PieceReader piece) {
        byte[] name = TargetFolders.last(TargetFolders.utf8(piece.header().record().dataPiece()));
        return PathBytes.isSafeName(name) ? name : TargetFolders.utf8("restored");
    }

    /** @return whether it is */
    static boolean checkEmpty(int target, Spec spec) throws IOException {
        boolean empty = Posix.list(target, spec.target()).isEmpty();
        if (!empty && spec.overwrite() == Overwrite.REFUSE) {
            throw new JobFailed(
                    "Target "
                            + text(spec.target())
                            + " is not empty; nothing was restored. Name an empty folder, or say"
                            + " what to overwrite (never, older, changed, always)");
        }
        return empty;
    }

    /** One restore, from the walking thread's side. */
    private final class Walk {
        private final PieceReader piece;
        private final int target;
        private final TargetFolders folders;
        private final Include include;
        private final FirstNames firstNames = new FirstNames();

        /** Whether the target itself stays as it is. */
        private final boolean keepsTop;

        /** Whether folders that were there do, too. */
        private final boolean keepsFolders;

        private boolean linksLost;
        private final List<Link> links = new ArrayList<>();
        private final List<Made> complete = new ArrayList<>();
        private final List<Thread> threads = new ArrayList<>();
        private long waiting;
        private long completeKilobytes;
        private List<FileTask> gathered = new ArrayList<>();
        private int gatheredChunks;
        private long gatheredBytes;
        private int gatheredKilobytes;

        Walk(PieceReader piece, int target, boolean empty, Include include) {
            this.keepsFolders =
                    spec.overwrite() == Overwrite.NEVER || spec.overwrite() == Overwrite.OLDER;
            this.keepsTop = !empty && (keepsFolders || !spec.from().isEmpty());
            this.include = include;
            this.piece = piece;
            this.target = target;
            this.folders = new TargetFolders(target, RestoreJob.this::temporaryName);
        }

        void run(ManifestEntry top) throws IOException {
            startWorkers();
            try (folders) {
                try {
                    if (top.type() == ManifestEntry.Type.DIRECTORY) {
                        FileScanner.Stat found = Posix.fstat(target, HERE);
                        tree(new Made(TreePath.TOP, top, found, true));
                    } else {
                        single(top);
                    }
                    hand();
                    include.tellWhatWasNotFound(monitor);
                } catch (UncheckedIOException e) {
                    fail(cause(e));
                } catch (IOException | RuntimeException e) {
                    fail(e);
                }
                settle();
                setLastFlags(true);
            }
        }

        private void startWorkers() {
            for (int i = 0; i < Math.max(1, spec.workers()); i++) {
                threads.add(
                        Thread.ofPlatform()
                                .name("restore-" + spec.job() + "-" + i)
                                .daemon()
                                .start(this::work));
            }
        }

        /**
         * Finishes the folders that are complete, and forgets them. Ends the workers for that: no file
         * may be under way, and their workshops change the times of folders.
         */
        private void settle() throws IOException {
            endWorkers();
            makeLinks();
            folders.close();
            finishFolders();
        }

        private void endWorkers() throws IOException {
            for (int i = 0; i < threads.size(); i++) {
                offer(Batch.END);
            }
            boolean interrupted = false;
            for (Thread thread : threads) {
                while (thread.isAlive()) {
                    try {
                        thread.join();
                    } catch (InterruptedException e) {
                        interrupted = true;
                    }
                }
            }
            threads.clear();
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
            Throwable failed = failure.get();
            switch (failed) {
                case null -> {}
                case CancellationException e -> throw e;
                case IOException e -> throw e;
                case RuntimeException e -> throw e;
                case Error e -> throw e;
                default -> throw new IllegalStateException(failed);
            }
        }

        /** A piece of a single file: below the target, under its own name. */
        private void single(ManifestEntry top) throws IOException {
            byte[] path = nameOfSingle(piece);
            if (include.wants(path)) {
                other(TreePath.TOP.child(path), top);
            }
        }

        /** Files before folders, and each folder with all that is in it before the next. */
        private void tree(Made top) throws IOException {
            Deque<Level> levels = new ArrayDeque<>();
            levels.push(new Level(top, folder(top)));
            while (!levels.isEmpty()) {
                checkRunning();
                Level level = levels.element();
                if (level.done < level.below.size()) {
                    int ahead = Math.min(level.below.size(), level.done + 32);
                    piece.fetchAhead(
                            level.below.subList(level.done, ahead).stream()
                                    .map(Made::entry)
                                    .toList());
                    Made next = level.below.get(level.done++);
                    levels.push(new Level(next, folder(next)));
                    continue;
                }
                levels.pop();
                for (Made below : level.below) {
                    waiting -= below.kilobytes();
                }
                if (!levels.isEmpty() || include.everything()) {
                    complete.add(level.folder);
                    completeKilobytes += level.folder.kilobytes();
                }
                settleWhatIsMuch();
            }
        }

        private void settleWhatIsMuch() throws IOException {
            if (completeKilobytes + links.size() >= SETTLE_AFTER) {
                completeKilobytes = 0;
                hand();
                settle();
                setLastFlags(false);
                startWorkers();
            }
        }

        /** Takes up the files of a folder, and makes the folders in it, which it returns. */
        private List<Made> folder(Made folder) throws IOException {
            List<Made> below = new ArrayList<>();
            byte[] path = folder.path();
            try {
                if (folder.existed() && spec.overwrite() != Overwrite.REFUSE) {
                    sweep(path);
                }
                for (ManifestEntry entry : piece.entries(folder.entry())) {
                    checkRunning();
                    monitor.entry();
                    byte[] name = PathBytes.join(path, entry.name());
                    if (!PathBytes.isSafeName(entry.name())) {
                        monitor.error(name, "refused: this is not the name of a file");
                        continue;
                    }
                    boolean wanted = include.wants(name);
                    TreePath at = folder.at().child(entry.name());
                    if (entry.type() == ManifestEntry.Type.DIRECTORY) {
                        Made made = wanted || include.leadsTo(name) ? makeFolder(at, entry) : null;
                        if (made != null) {
                            below.add(made);
                            waiting += made.kilobytes();
                        }
                    } else if (wanted) {
                        other(at, entry);
                        settleWhatIsMuch(); // one folder may hold millions of names of one file
                    }
                }
            } catch (UncheckedIOException e) {
                damagedFolder(path, cause(e));
            } catch (IOException e) {
                damagedFolder(path, e);
            }
            return below;
        }

        private void sweep(byte[] path) {
            try {
                Leftovers.remove(folders.open(path), path);
            } catch (Posix.Failure e) {
                // Somebody has moved the folder: each thing that is to be in it says so.
            }
        }

        private void damagedFolder(byte[] path, IOException e) throws IOException {
            String damage = PieceReader.damage(e);
            if (damage == null) {
                throw e;
            }
            monitor.error(path, "the list of this folder is damaged, rest left out: " + damage);
        }

        private @Nullable Made makeFolder(TreePath at, ManifestEntry entry) {
            byte[] path = at.bytes();
            if (at.depth() > MAX_DEPTH || waiting >= MAX_WAITING) {
                String why =
                        at.depth() > MAX_DEPTH
                                ? "it is more than " + MAX_DEPTH + " folders deep"
                                : "folders that wait to be filled take more than "
                                        + MAX_WAITING
                                        + " kB of memory; restore it by its path";
                monitor.error(path, "folder not restored, nor what is in it: " + why);
                return null;
            }
            try {
                Made folder =
                        spec.overwrite() == Overwrite.REFUSE ? null : existing(at, path, entry);
                return folder == null ? newFolder(at, path, entry) : folder;
            } catch (Posix.Failure e) {
                monitor.error(path, "folder not restored, nor what is in it: " + e.getMessage());
                return null;
            }
        }

        private @Nullable Made existing(TreePath at, byte[] path, ManifestEntry entry)
                throws Posix.Failure {
            try {
                return new Made(at, entry, Posix.fstat(folders.open(path), path), true);
            } catch (Posix.Failure e) {
                if (e.errno() == Posix.ENOENT) {
                    return null;
                }
                throw e;
            }
        }

        private Made newFolder(TreePath at, byte[] path, ManifestEntry entry) throws Posix.Failure {
            TargetFolders.Place place = folders.place(path, false);
            Posix.mkdirat(place.folder(), place.name(), 0700);
            try {
                FileScanner.Stat found = Posix.stat(place.folder(), place.name());
                folders.publish(place, path, false, true);
                return new Made(at, entry, found, false);
            } catch (Posix.Failure e) {
                TargetFolders.discard(place, true);
                throw e;
            }
        }

        private void other(TreePath at, ManifestEntry entry) throws IOException {
            if (entry.type() == ManifestEntry.Type.SOCKET) {
                // Not made, and so no first name: a hard link would get whatever stands there.
                return;
            }
            try {
                if (spec.overwrite() != Overwrite.REFUSE
                        && Existing.stays(spec.overwrite(), entry, at, folders, firstNames)) {
                    monitor.countUnchanged();
                    return;
                }
            } catch (Posix.Failure e) {
                failed(entry);
                monitor.error(at.bytes(), "not restored: " + e.getMessage());
                return;
            }
            if (entry.hardlink() != 0) {
                if (firstNames.before(entry.hardlink(), at) != null) {
                    links.add(new Link(at, entry.hardlink()));
                    return;
                }
                if (firstNames.isFull() && !linksLost) {
                    linksLost = true;
                    monitor.warning(
                            at.bytes(),
                            "more hard links than this agent has memory for: from here on each name"
                                    + " becomes a file of its own. Restore folder by folder, or give"
                                    + " the agent more memory (-Xmx)");
                }
            }
            if (entry.type() == ManifestEntry.Type.FILE) {
                gather(new FileTask(at, entry));
            } else {
                special(at.bytes(), entry);
            }
        }

        private void special(byte[] path, ManifestEntry entry) {
            try {
                TargetFolders.Place place = folders.place(path, true);
                make(place, entry);
                try {
                    int fd =
                            Posix.openat(
                                    place.folder(),
                                    place.name(),
                                    Posix.O_PATH | Posix.O_NOFOLLOW,
                                    0);
                    try {
                        attributes(fd, path, entry, false);
                    } finally {
                        Posix.close(fd);
                    }
                    folders.publish(place, path, spec.overwrite().replaces(), false);
                } catch (Posix.Failure e) {
                    TargetFolders.discard(place, false);
                    throw e;
                }
                monitor.countFile();
            } catch (Posix.Failure e) {
                failed(entry);
                boolean privileged =
                        e.errno() == Posix.EPERM
                                && (entry.type() == ManifestEntry.Type.CHARACTER_DEVICE
                                        || entry.type() == ManifestEntry.Type.BLOCK_DEVICE);
                if (privileged) {
                    monitor.warning(path, "device not restored, it needs root: " + e.getMessage());
                } else {
                    monitor.error(path, "not restored: " + e.getMessage());
                }
            }
        }

        private void make(TargetFolders.Place place, ManifestEntry entry) throws Posix.Failure {
            int folder = place.folder();
            byte[] name = place.name();
            switch (entry.type()) {
                case SYMLINK -> Posix.symlinkat(entry.linkTarget(), folder, name);
                case FIFO -> Posix.mknodat(folder, name, Posix.S_IFIFO | 0600, 0);
                case CHARACTER_DEVICE ->
                        Posix.mknodat(folder, name, Posix.S_IFCHR | 0600, entry.device());
                case BLOCK_DEVICE ->
                        Posix.mknodat(folder, name, Posix.S_IFBLK | 0600, entry.device());
                case SOCKET, FILE, DIRECTORY -> throw new IllegalArgumentException("" + entry);
            }
        }

        private void gather(FileTask file) throws IOException {
            int chunks = file.entry().content().size();
            if (!gathered.isEmpty()
                    && (gatheredChunks + chunks > BATCH_CHUNKS
                            || gatheredBytes + file.entry().dataBytes() > BATCH_BYTES
                            || gatheredKilobytes > BATCH_KILOBYTES)) {
                hand();
            }
            gathered.add(file);
            gatheredChunks += chunks;
            gatheredBytes += file.entry().dataBytes();
            gatheredKilobytes += kilobytes(file.entry());
            if (firstByteNanos.get() < 0 || gathered.size() >= BATCH_CHUNKS) {
                hand(); // the first bytes soon; many empty files not too many
            }
        }

        private void hand() {
            if (!gathered.isEmpty()) {
                offer(new Batch(gathered));
                gathered = new ArrayList<>();
                gatheredChunks = 0;
                gatheredBytes = 0;
                gatheredKilobytes = 0;
            }
        }

        private void offer(Batch batch) {
            try {
                while (!batches.offer(batch, 100, TimeUnit.MILLISECONDS)) {
                    if (failure.get() != null) {
                        return;
                    }
                    if (monitor.isCancelled()) {
                        fail(new CancellationException("cancelled"));
                        return;
                    }
                }
            } catch (InterruptedException e) {
                fail(new CancellationException("interrupted"));
                Thread.currentThread().interrupt();
            }
        }

        private void checkRunning() {
            monitor.checkCancelled();
            if (failure.get() != null) {
                throw new CancellationException("another thread of the restore failed");
            }
        }

        private void work() {
            try (Writer writer = new Writer(target)) {
                while (failure.get() == null) {
                    Batch batch = batches.poll(100, TimeUnit.MILLISECONDS);
                    if (batch == Batch.END) {
                        return;
                    }
                    if (batch != null) {
                        writer.batch(batch.files());
                    }
                }
            } catch (Throwable e) {
                fail(e);
            }
        }

        private void makeLinks() {
            try (OpenFolders from = new OpenFolders(target)) {
                for (Link link : links) {
                    monitor.checkCancelled();
                    TreePath firstName = firstNames.of(link.inode());
                    if (firstName == null || failedInodes.contains(link.inode())) {
                        monitor.error(
                                link.path(), "not restored: the file it is a hard link to is not");
                        continue;
                    }
                    byte[] first = firstName.bytes();
                    try {
                        int source = from.open(TargetFolders.parent(first));
                        int folder = folders.open(TargetFolders.parent(link.path()));
                        byte[] name = TargetFolders.last(link.path());
                        if (spec.overwrite().replaces()) {
                            byte[] temporary = temporaryName();
                            Posix.linkat(source, TargetFolders.last(first), folder, temporary);
                            replace(folder, temporary, name);
                        } else {
                            Posix.linkat(source, TargetFolders.last(first), folder, name);
                        }
                        monitor.countFile();
                    } catch (Posix.Failure e) {
                        monitor.error(link.path(), "hard link not restored: " + e.getMessage());
                    }
                }
            }
            links.clear();
        }

        /** A new name takes the place of an old one; of two names of one file nothing is replaced. */
        private static void replace(int folder, byte[] temporary, byte[] name)
                throws Posix.Failure {
            try {
                Posix.renameat(folder, temporary, folder, name);
            } finally {
                try {
                    Posix.unlinkat(folder, temporary, false);
                } catch (Posix.Failure e) {
                    // As it should be: it was renamed.
                }
            }
        }

        private void finishFolders() {
            for (Made folder : complete) {
                byte[] path = folder.path();
                try {
                    int fd = folders.open(path);
                    boolean stays =
                            path.length == 0
                                    ? keepsTop
                                    : folder.existed() && (keepsFolders || !include.wants(path));
                    if (!stays && isSame(path, folder.found(), Posix.fstat(fd, path))) {
                        attributes(fd, path, folder.entry(), folder.existed());
                        flags(fd, path, folder.entry());
                        flagLater(folder.at(), folder.entry(), folder.found());
                    }
                } catch (Posix.Failure e) {
                    monitor.error(path, "attributes not restored: " + e.getMessage());
                }
            }
            complete.clear();
        }

        /**
         * Sets the flags that make things immutable.
         *
         * @param last whether no file gets another name any more, which an immutable one cannot
         */
        private void setLastFlags(boolean last) {
            List<Flagged> later = new ArrayList<>();
            for (Flagged one = flagged.poll(); one != null; one = flagged.poll()) {
                if (!last && one.linked()) {
                    later.add(one);
                    continue;
                }
                try {
                    int folder = folders.open(TargetFolders.parent(one.path()));
                    byte[] name = TargetFolders.last(one.path());
                    int fd =
                            Posix.openat(
                                    folder,
                                    name.length == 0 ? TargetFolders.utf8(".") : name,
                                    Posix.O_RDONLY | Posix.O_NONBLOCK | Posix.O_NOFOLLOW,
                                    0);
                    try {
                        if (isSame(one.path(), one.found(), Posix.fstat(fd, one.path()))) {
                            setFlags(fd, one.path(), one.flags(), LAST_FLAGS);
                        }
                    } finally {
                        Posix.close(fd);
                    }
                } catch (Posix.Failure e) {
                    monitor.warning(one.path(), "flags not restored: " + e.getMessage());
                }
            }
            flagged.addAll(later);
        }

        private boolean isSame(byte[] path, FileScanner.Stat made, FileScanner.Stat now) {
            boolean same = made.isSameFile(now);
            if (!same) {
                monitor.error(
                        path,
                        "somebody put something else there during the restore; it keeps its"
                                + " attributes. Restore again, into a folder that nobody uses");
            }
            return same;
        }
    }

    private static IOException cause(UncheckedIOException e) {
        return Objects.requireNonNull(e.getCause());
    }

    private void fail(Throwable e) {
        failure.compareAndSet(null, e);
    }

    private void failed(ManifestEntry entry) {
        if (entry.hardlink() != 0
                && failedInodes.add(entry.hardlink())
                && failedInodes.size() > MAX_FAILED) {
            fail(
                    new JobFailed(
                            "More than "
                                    + MAX_FAILED
                                    + " files with hard links could not be restored; the job's log"
                                    + " names the first"));
        }
    }

    private void flagLater(TreePath at, ManifestEntry entry, FileScanner.Stat found) {
        int flags = entry.attributes().flags();
        if ((flags & LAST_FLAGS) != 0
                && !flagged.offer(new Flagged(at, found, flags, entry.hardlink() != 0))) {
            monitor.warning(
                    at.bytes(),
                    "flags not restored: "
                            + MAX_FLAGGED
                            + " others wait for theirs; restore it by its path");
        }
    }

    private void tellOwners() {
        if (ownersTold.compareAndSet(false, true)) {
            monitor.warning(HERE, "owners are not restored: the agent does not run as root");
        }
    }

    private byte[] temporaryName() {
        return Leftovers.name(spec.job(), temporaryNumber.incrementAndGet());
    }

    /**
     * Owner, attributes, mode and time of what is open, in the order that keeps them and opens
     * nothing for a moment.
     *
     * @param existed whether it may have an access control list that the backup does not have
     */
    private void attributes(int fd, byte[] path, ManifestEntry entry, boolean existed)
            throws Posix.Failure {
        FileAttributes attributes = entry.attributes();
        if (root) {
            // Clears setuid and capabilities, so these come later.
            Posix.fchown(fd, attributes.uid(), attributes.gid(), path);
        } else {
            tellOwners();
        }
        if (existed) {
            dropAcls(fd, path, attributes);
        }
        // From the end: those of users first, which need a permission that the lists may take away.
        attributes.xattrs().reversed().forEach((name, value) -> xattr(fd, path, name, value));
        if (entry.type() != ManifestEntry.Type.SYMLINK) {
            Posix.fchmod(fd, attributes.mode(), path);
        }
        Posix.futimens(fd, attributes.modified(), path);
    }

    private void xattr(int fd, byte[] path, String name, byte[] value) {
        if (!FileScanner.isKept(name)) {
            monitor.warning(path, "attribute " + name + " refused");
            return;
        }
        try {
            Posix.fsetxattr(fd, name, value, path);
        } catch (Posix.Failure e) {
            monitor.warning(path, "attribute not restored: " + e.getMessage());
        }
    }

    /** Takes the lists away that the backup does not have. */
    private static void dropAcls(int fd, byte[] path, FileAttributes attributes)
            throws Posix.Failure {
        if (!attributes.xattrs().containsKey(FileScanner.DEFAULT_ACL)) {
            Posix.fremovexattr(fd, FileScanner.DEFAULT_ACL, path);
        }
        if (!attributes.xattrs().containsKey(FileScanner.ACCESS_ACL)) {
            try {
                // A list of the mode alone is none, and the mode is set in the same moment: without
                // the list, the group would for a moment have all that any of its members had.
                Posix.fsetxattr(fd, FileScanner.ACCESS_ACL, minimalAcl(attributes.mode()), path);
            } catch (Posix.Failure e) {
                if (e.errno() != Posix.EOPNOTSUPP) {
                    throw e;
                }
            }
        }
    }

    /** Version 2; owner, group and others, each as u16 tag, u16 rights, u32 no id. */
    private static byte[] minimalAcl(int mode) {
        ByteBuffer acl = ByteBuffer.allocate(28).order(ByteOrder.LITTLE_ENDIAN).putInt(2);
        acl.putShort((short) 0x01).putShort((short) (mode >> 6 & 7)).putInt(-1);
        acl.putShort((short) 0x04).putShort((short) (mode >> 3 & 7)).putInt(-1);
        return acl.putShort((short) 0x20).putShort((short) (mode & 7)).putInt(-1).array();
    }

    /** Sets and clears the flags that do not hinder what is still to be done with it. */
    private void flags(int fd, byte[] path, ManifestEntry entry) throws Posix.Failure {
        setFlags(fd, path, entry.attributes().flags() & ~LAST_FLAGS, entry.attributes().flags());
    }

    /**
     * Sets the flags of an open file to exactly {@code flags}.
     *
     * @param told those whose failure is told; others were inherited, and may stay
     */
    private void setFlags(int fd, byte[] path, int flags, int told) throws Posix.Failure {
        int now = Posix.flags(fd, path);
        int wanted = now & ~FileAttributes.SETTABLE_FLAGS | flags;
        if (now == wanted) {
            return;
        }
        try {
            Posix.setFlags(fd, wanted, path);
        } catch (Posix.Failure all) {
            // Some file systems have only some of them.
            StringBuilder lost = new StringBuilder();
            for (int bits = now ^ wanted; bits != 0; bits &= bits - 1) {
                int bit = Integer.lowestOneBit(bits);
                try {
                    Posix.setFlags(fd, now ^ bit, path);
                    now ^= bit;
                } catch (Posix.Failure e) {
                    if ((told & bit) != 0) {
                        lost.append(FLAG_LETTERS.charAt(Integer.numberOfTrailingZeros(bit)));
                    }
                }
            }
            if (!lost.isEmpty()) {
                monitor.warning(
                        path, "flags " + lost + " (chattr) not restored: " + all.getMessage());
            }
        }
    }

    /** Writes files; one per thread. */
    private final class Writer implements AutoCloseable {
        private final TargetFolders folders;
        private final Opener opener = new Opener();
        private @Nullable Open open;

        Writer(int target) {
            this.folders = new TargetFolders(target, RestoreJob.this::temporaryName);
        }

        /** A file being written. */
        private static final class Open {
            final FileTask task;
            final int fd;
            final TargetFolders.Place place;
            final FileChannel channel;
            long position;
            long dataBytes;
            int holes;
            boolean endsInHole;

            Open(FileTask task, int fd, TargetFolders.Place place) throws IOException {
                this.task = task;
                this.fd = fd;
                this.place = place;
                this.channel =
                        FileChannel.open(TargetFolders.byDescriptor(fd), StandardOpenOption.WRITE);
            }

            /** How many bytes of content follow here, past a hole that begins here. */
            long untilHole() {
                List<ManifestEntry.Hole> all = task.entry().holes();
                if (holes < all.size() && all.get(holes).offset() == position) {
                    position += all.get(holes).length();
                    holes++;
                }
                return holes < all.size() ? all.get(holes).offset() - position : Long.MAX_VALUE;
            }
        }

        void batch(List<FileTask> files) throws IOException {
            // Positions of the batch: every chunk of every file, in order.
            List<FileTask> withContent = new ArrayList<>();
            for (FileTask file : files) {
                if (file.entry().content().isEmpty()) {
                    if (begin(file)) {
                        finish();
                    }
                } else {
                    withContent.add(file);
                }
            }
            int fileAt = 0;
            int chunkAt = 0;
            while (fileAt < withContent.size()) {
                List<Reference> chunks = new ArrayList<>();
                List<ChunkId> ids = new ArrayList<>();
                List<int[]> places = new ArrayList<>();
                int f = fileAt;
                int c = chunkAt;
                while (f < withContent.size() && ids.size() < SLICE_CHUNKS) {
                    List<Reference> content = withContent.get(f).entry().content();
                    try {
                        chunks.add(content.get(c));
                        ids.add(chunks.getLast().id());
                    } catch (UncheckedIOException e) {
                        if (ids.isEmpty()) {
                            throughDamagedList(withContent.get(f), c, cause(e));
                            f++;
                            c = 0;
                            continue;
                        }
                        break; // first what comes before
                    }
                    places.add(new int[] {f, c});
                    c++;
                    if (c == content.size()) {
                        f++;
                        c = 0;
                    }
                }
                int[] done = {0};
                try {
                    storage.read(
                            ids,
                            (id, frame) -> {
                                int[] place = places.get(done[0]);
                                Reference chunk = chunks.get(done[0]);
                                done[0]++;
                                chunk(withContent.get(place[0]), place[1], chunk, frame);
                            });
                    fileAt = f;
                    chunkAt = c;
                } catch (IOException e) {
                    monitor.checkCancelled();
                    String damage = PieceReader.damage(e);
                    if (damage == null || done[0] >= places.size()) {
                        throw e;
                    }
                    int[] place = places.get(done[0]);
                    FileTask file = withContent.get(place[0]);
                    if (place[1] == 0) {
                        begin(file);
                    }
                    damaged(file, damage);
                    fileAt = place[0] + 1;
                    chunkAt = 0;
                }
            }
        }

        /** The list of a file's chunks is damaged from {@code chunk} on. */
        private void throughDamagedList(FileTask file, int chunk, IOException e)
                throws IOException {
            String damage = PieceReader.damage(e);
            if (damage == null) {
                throw e;
            }
            if (chunk == 0) {
                begin(file);
            }
            damaged(file, damage);
        }

        /** One chunk of a file; a failure that concerns the file alone is told and does not throw. */
        private void chunk(FileTask file, int index, Reference id, byte[] frame)
                throws IOException {
            monitor.checkCancelled();
            monitor.checkBytes();
            if (index == 0 && !begin(file)) {
                return;
            }
            Open at = open;
            if (at == null || at.task != file) {
                return; // failed before, which was told
            }
            byte[] plain;
            try {
                plain = opener.data(id, frame);
            } catch (StoreException.Corrupt e) {
                damaged(file, String.valueOf(e.getMessage()));
                return;
            }
            try {
                write(at, plain);
                if (index == file.entry().content().size() - 1) {
                    finish();
                }
            } catch (IOException e) {
                if (String.valueOf(e.getMessage()).contains("No space left")) {
                    throw new JobFailed(
                            "The target is full at "
                                    + PathBytes.text(file.path())
                                    + "; what was restored stays. Free space, then restore again");
                }
                drop(file, "not restored: " + FileScanner.reason(e));
            }
        }

        private boolean begin(FileTask file) throws IOException {
            abandon();
            try {
                TargetFolders.Place place = folders.place(file.path(), true);
                int fd =
                        Posix.openat(
                                place.folder(),
                                place.name(),
                                Posix.O_WRONLY | Posix.O_CREAT | Posix.O_EXCL | Posix.O_NOFOLLOW,
                                0600);
                try {
                    flags(fd, file.path(), file.entry()); // some can be set on empty files alone
                    monitor.holes(file.entry().holes().size());
                    open = new Open(file, fd, place);
                    return true;
                } catch (IOException e) {
                    Posix.close(fd);
                    TargetFolders.discard(place, false);
                    throw e;
                }
            } catch (IOException e) {
                failed(file.entry());
                monitor.error(file.path(), "not restored: " + FileScanner.reason(e));
                return false;
            }
        }

        /** Writes a chunk, or the part of it that is the file's, between the holes. */
        private void write(Open at, byte[] plain) throws IOException {
            ManifestEntry entry = at.task.entry();
            boolean alone = entry.content().size() > 1;
            int from = alone ? 0 : Math.min(entry.offset(), plain.length);
            int to = alone ? plain.length : (int) Math.min(plain.length, from + entry.dataBytes());
            boolean hole = to - from >= HOLE_BYTES && isZero(plain, from, to);
            at.endsInHole = hole;
            at.dataBytes += to - from;
            monitor.countRead(to - from);
            while (from < to) {
                int length = (int) Math.min(to - from, at.untilHole());
                ByteBuffer buffer = ByteBuffer.wrap(plain, from, length);
                long position = at.position;
                while (!hole && buffer.hasRemaining()) {
                    position += at.channel.write(buffer, position);
                }
                at.position += length;
                from += length;
            }
            if (firstByteNanos.get() < 0) {
                firstByteNanos.compareAndSet(-1, System.nanoTime() - startNanos);
            }
        }

        /** The file is whole: attributes, and its name. */
        private void finish() throws IOException {
            Open at = open;
            if (at == null) {
                return;
            }
            FileTask file = at.task;
            ManifestEntry entry = file.entry();
            if (at.dataBytes != entry.dataBytes()) {
                damaged(
                        file,
                        "its chunks hold "
                                + at.dataBytes
                                + " bytes instead of "
                                + entry.dataBytes());
                return;
            }
            try {
                at.channel.close();
                if (at.endsInHole || at.position < entry.size()) {
                    Posix.ftruncate(at.fd, entry.size(), file.path());
                }
                attributes(at.fd, file.path(), entry, false);
                if ((entry.attributes().flags() & LAST_FLAGS) != 0) {
                    flagLater(file.at(), entry, Posix.fstat(at.fd, file.path()));
                }
                if (spec.overwrite() == Overwrite.OLDER) {
                    FileScanner.Stat now = Existing.at(folders, file.path());
                    if (now != null && Existing.stays(Overwrite.OLDER, entry, now)) {
                        failed(entry); // nothing may become a link to it
                        monitor.countUnchanged();
                        abandon();
                        return;
                    }
                }
                folders.publish(at.place, file.path(), spec.overwrite().replaces(), false);
                Posix.close(at.fd);
                open = null;
                monitor.countFile();
            } catch (IOException e) {
                drop(file, "not restored: " + FileScanner.reason(e));
            }
        }

        /** Keeps what came before the damaged chunk beside the file's name. */
        private void damaged(FileTask file, String why) {
            failed(file.entry());
            Open at = open;
            String kept = "nothing of it is kept";
            if (at != null && at.task == file) {
                byte[] aside = concat(TargetFolders.last(file.path()), TargetFolders.utf8(DAMAGED));
                try {
                    int folder = folders.open(TargetFolders.parent(file.path()));
                    if (at.position > 0 && PathBytes.isSafeName(aside)) {
                        Posix.renameat(at.place.folder(), at.place.name(), folder, aside);
                        kept = "its first " + at.position + " bytes are in " + text(aside);
                    } else {
                        Posix.unlinkat(at.place.folder(), at.place.name(), false);
                    }
                } catch (Posix.Failure e) {
                    kept = "its rest could not be set aside: " + e.getMessage();
                }
                close(at);
            }
            monitor.error(file.path(), "damaged: " + why + "; " + kept);
        }

        private void drop(FileTask file, String why) {
            failed(file.entry());
            monitor.error(file.path(), why);
            abandon();
        }

        /** Removes a file that is not whole. */
        private void abandon() {
            Open at = open;
            if (at != null) {
                try {
                    Posix.unlinkat(at.place.folder(), at.place.name(), false);
                } catch (Posix.Failure e) {
                    monitor.warning(at.task.path(), "an incomplete file stays: " + e.getMessage());
                }
                close(at);
            }
        }

        private void close(Open at) {
            try {
                at.channel.close();
            } catch (IOException e) {
                monitor.warning(at.task.path(), FileScanner.reason(e));
            }
            Posix.close(at.fd);
            open = null;
        }

        @Override
        public void close() {
            abandon();
            folders.close();
            opener.close();
        }
    }

    private static String text(byte[] name) {
        return PathBytes.text(name);
    }

    private static byte[] concat(byte[] a, byte[] b) {
        byte[] both = Arrays.copyOf(a, a.length + b.length);
        System.arraycopy(b, 0, both, a.length, b.length);
        return both;
    }

    private static boolean isZero(byte[] bytes, int from, int to) {
        for (int at = from; at < to; at += ZEROS.length) {
            int length = Math.min(ZEROS.length, to - at);
            if (!Arrays.equals(bytes, at, at + length, ZEROS, 0, length)) {
                return false;
            }
        }
        return true;
    }
}
