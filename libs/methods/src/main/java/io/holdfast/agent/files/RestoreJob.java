package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.JobStorage;
import io.holdfast.agent.piece.PieceKey;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.standard.Overwrite;
import java.io.IOException;
import java.util.List;
import java.util.UUID;

/**
 * Restores a data piece, or selected paths, into a folder. One thread walks the manifest ({@link RestoreTreeWriter}); others read chunks
 * in batches, verify and write them ({@link FileContentWriter}). Hard links come when all files are there, modes and times of
 * folders last, deepest first; in a large tree this is done for the part that is complete, so that memory does not grow with the
 * tree. The piece is untrusted: it may fail its restore, but not the agent.
 *
 * <p>The target folder stands for the folder that was backed up and takes its attributes (not when only some paths are restored;
 * {@link EmptyTargetCheck} says what it may hold). Everything is reached from the target's descriptor, step by step, and no symlink
 * below it is ever followed, also none that somebody plants meanwhile. Invalid names ({@code ..}, a slash) are refused.
 *
 * <p>The target may belong to an untrusted user. So files are unreachable until they have their owner and permissions
 * ({@link RestoreFolderManager}). These are set by descriptor only and come from the backup, regardless of the target's default ACLs. A
 * folder that was swapped meanwhile gets no attributes. {@code chattr} flags are set last.
 *
 * <p>A file with a chunk that is missing or damaged is named as an error; what came before that
 * chunk is kept as {@code NAME.holdfast-damaged}, and never under the file's own name. The other
 * files go on, and the job fails at the end. What replaces a file is written beside it, and takes its
 * place when it is whole.
 *
 * <p>Holes are holes again, and so are whole chunks of zeros. When {@link #run} returns, everything is on disk
 * ({@link PendingFsyncs}). Owners and devices need root; otherwise one warning is logged. Owners go by name ({@link OwnerMapper}).
 */
public final class RestoreJob {
    /** Twice as deep as a path can lead that Linux takes at once; only a made-up piece is deeper. */
    static final int MAX_DEPTH = 4096;

    /** Kilobytes of folders, hard links and flags, of which the first two take about one each, after which what is complete gets finished, and is forgotten. */
    static final int SETTLE_AFTER = 5_000;

    /**
     * Folders that were made and wait to be filled, in kilobytes: three eighths of the memory, beside {@link HardLinkIndex}.
     * One of them takes about one; attributes can make it thousands.
     */
    static final long MAX_WAITING = (Runtime.getRuntime().maxMemory() >> 13) * 3;

    /** When the subfolders that were met in one folder take so many kilobytes, they are filled before its further entries are read. */
    static final int SUBFOLDERS_AT_ONCE = 4096;

    private final Spec spec;
    private final PieceKey key;
    private final JobStorage storage;
    private final JobMonitor monitor;
    private final TargetSymlinkTrace route = new TargetSymlinkTrace();
    private final SharedRestoreContext state;

    /**
     * What to restore, and where to.
     *
     * @param piece expected id of the piece
     * @param pieceHeader id of its PIECE frame
     * @param target absolute path, as bytes; made when it is missing
     * @param from path below the piece's root: names in the target count from there; empty for the root
     * @param include paths below the piece's root; empty for everything
     * @param overwrite what becomes of what the target holds
     * @param numericOwners whether users and groups keep the numbers of the backup, whatever their names
     * @param unprivileged whether files lose set-uid, set-gid and capabilities, and no device is made
     * @param foreign whether another machine has made the piece, or a client that was revoked since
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
            boolean numericOwners,
            boolean unprivileged,
            boolean foreign,
            int workers) {
        /** Copies the list. */
        public Spec {
            include = List.copyOf(include);
        }

        /** A restore whose paths count from the piece's root, and whose owners go by name. */
        public Spec(
                UUID job,
                UUID piece,
                ChunkId pieceHeader,
                byte[] target,
                List<String> include,
                Overwrite overwrite,
                int workers) {
            this(
                    job,
                    piece,
                    pieceHeader,
                    target,
                    "",
                    include,
                    overwrite,
                    false,
                    false,
                    false,
                    workers);
        }
    }

    /**
     * What was done.
     *
     * @param kept files that were there, and stay as they are
     * @param errors files that are not restored, or not whole: each has its log line
     * @param detour a sentence that says where symlinks have led the target; empty without any
     */
    public record Result(
            long files,
            long bytes,
            long kept,
            int errors,
            int warnings,
            long firstByteMillis,
            PrivilegedFileCounts privileged,
            String detour) {}

    /** A job that has not begun; its time to the first byte counts from here. */
    public RestoreJob(Spec spec, PieceKey key, JobStorage storage, JobMonitor monitor) {
        this.spec = spec;
        this.key = key;
        this.storage = storage;
        this.monitor = monitor;
        this.state = new SharedRestoreContext(spec, monitor);
    }

    /** What an entry takes in memory, at least one. */
    static int kilobytes(ManifestEntry entry) {
        return (int) (entry.memory() >> 10);
    }

    /**
     * Restores, and returns when everything is on disk.
     *
     * @throws JobFailed when the target cannot be used or the key does not fit; nothing was
     *     written
     * @throws CancellationException when the monitor was cancelled; what was written stays
     * @throws IOException when the storage failed, or the target is full; what was written stays
     */
    public Result run() throws IOException {
        monitor.session(storage);
        monitor.phase("restore");
        PrivilegedFileCounts privileged;
        try (PieceReader piece =
                PieceReader.open(storage, key, spec.pieceHeader(), monitor::checkCancelled)) {
            UUID found = piece.header().record().piece();
            if (!found.equals(spec.piece())) {
                throw new JobFailed(
                        "Header "
                                + spec.pieceHeader()
                                + " is that of backup "
                                + found
                                + ", not of "
                                + spec.piece()
                                + "; nothing was restored");
            }
            RestoreRoot start = RestoreRoot.of(piece, spec);
            int fd = openTarget();
            try {
                if (!route.detour().isEmpty()) {
                    // A restore that breaks off has no result to say it in.
                    monitor.info(spec.target(), route.detour());
                }
                EmptyTargetCheck.check(fd, spec, piece, start);
                privileged =
                        new RestoreTreeWriter(
                                        state, storage, piece, fd, isBlank(fd), start.include())
                                .run(start.top());
                state.unsynced().sync(fd, spec.target(), route.isNew());
            } finally {
                Posix.close(fd);
            }
        }
        return new Result(
                monitor.files(),
                monitor.bytesRead(),
                monitor.unchanged(),
                monitor.errors(),
                monitor.warnings(),
                state.firstByteMillis(),
                privileged,
                route.detour());
    }

    private int openTarget() throws IOException {
        try {
            return RestoreFolderManager.openTarget(spec.target(), true, route);
        } catch (Posix.Failure e) {
            throw unusable(spec, e);
        }
    }

    /** What is said of a target that cannot be opened. */
    static JobFailed unusable(Spec spec, Posix.Failure e) {
        String why =
                switch (e.errno()) {
                    case Posix.ENOTDIR, Posix.ELOOP ->
                            " cannot be created: something on its path is not a folder; nothing was restored";
                    case Posix.EACCES ->
                            " may not be written by this agent; nothing was"
                                    + " restored. Run the agent as a user with write access";
                    default -> " cannot be used: " + e.getMessage() + "; nothing was restored";
                };
        return JobFailed.refusal("Target " + PathBytes.text(spec.target()) + why);
    }

    /** The name that a piece of a single file gets below the target: its own. */
    static byte[] nameOfSingle(PieceReader piece) {
        byte[] name =
                RestoreFolderManager.last(
                        RestoreFolderManager.utf8(piece.header().record().root()));
        return PathBytes.isSafeName(name) ? name : RestoreFolderManager.utf8("restored");
    }

    /** Whether a piece may bring a name. No backup holds that of an unfinished file: the next one would count as half restored. */
    static boolean admits(byte[] name, Spec spec) {
        return PathBytes.isSafeName(name) && !(spec.foreign() && PartialFileCleanup.isOne(name));
    }

    /** Whether the target holds nothing that a restore has to respect, not even its own attributes. */
    private boolean isBlank(int target) throws IOException {
        return spec.overwrite() == Overwrite.REFUSE
                ? route.isNew()
                : Posix.isEmpty(target, spec.target());
    }
}
