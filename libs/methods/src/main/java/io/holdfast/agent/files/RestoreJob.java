package io.holdfast.agent.files;

import io.holdfast.agent.piece.FrameSource;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.PieceKey;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.common.PathBytes;
import io.holdfast.standard.Overwrite;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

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
 * chunk is kept as {@code NAME.holdfast-damaged}, and never under the file's own name. The other files continue, and the job fails at the end. An existing file is replaced only once the new one is complete.
 *
 * <p>Holes and all-zero chunks are restored as holes. When {@link #run} returns, everything is on disk
 * ({@link PendingFsyncs}). Owners and devices need root; otherwise one warning is logged. Owners are mapped by name ({@link OwnerMapper}).
 */
public final class RestoreJob {
    private static final int OWNER_ONLY_MODE = 0700;
    private static final int STICKY_BIT = 01000;

    /** Twice the depth that fits in PATH_MAX; only a crafted piece is deeper. */
    static final int MAX_DEPTH = 4096;

    /** Completed folders, pending hard links (about 1 KB each) and deferred flags are finalized and released at this total. */
    static final int FINALIZE_THRESHOLD_KB = 5_000;

    /**
     * The limit for created folders that wait to be filled: three eighths of the heap, leaving space for {@link HardLinkIndex}.
     * A folder takes about 1 KB, or megabytes with attributes.
     */
    static final long MAX_PENDING_FOLDERS_KB = (Runtime.getRuntime().maxMemory() >> 13) * 3;

    /** Once a folder's pending subfolders reach this size, they are filled before more of its entries are read. */
    static final int SUBFOLDER_BATCH_KB = 4096;

    private final Spec spec;
    private final PieceKey key;
    private final FrameSource storage;
    private final JobMonitor monitor;
    private final TargetSymlinkTrace symlinkTrace = new TargetSymlinkTrace();
    private final SharedRestoreContext context;
    private final TargetSync.@Nullable Options syncOptions;

    /**
     * What to restore, and where to.
     *
     * @param piece expected id of the piece
     * @param pieceHeader id of its PIECE frame
     * @param target absolute path, as bytes; made when it is missing
     * @param from path below the piece's root: names in the target count from there; empty for the root
     * @param include paths below the piece's root; empty for everything
     * @param overwrite how existing files are treated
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
        public Spec {
            include = List.copyOf(include);
        }

        /** Restores from the piece's root and maps owners by name. */
        public Spec(
                UUID job,
                UUID piece,
                ChunkId pieceHeader,
                byte[] target,
                List<String> include,
                Overwrite overwrite,
                int workers) {
            this(job, piece, pieceHeader, target, "", include, overwrite, false, false, false, workers);
        }
    }

    /**
     * The result of a restore.
     *
     * @param kept existing files that were left unchanged
     * @param errors files that were not restored completely; each is logged
     * @param symlinkNotice a sentence with the target's real path if symlinks led there; otherwise empty
     * @param changes a sentence with the numbers of replaced and removed files; empty if there are none
     */
    public record Result(
            long files,
            long bytes,
            long kept,
            int errors,
            int warnings,
            long firstByteMillis,
            PrivilegedFileCounts privileged,
            String symlinkNotice,
            String changes) {}

    /** The time to first byte is measured from this call. */
    public RestoreJob(Spec spec, PieceKey key, FrameSource storage, JobMonitor monitor) {
        this(spec, key, storage, monitor, null);
    }

    RestoreJob(
            Spec spec,
            PieceKey key,
            FrameSource storage,
            JobMonitor monitor,
            TargetSync.@Nullable Options syncOptions) {
        this.syncOptions = syncOptions;
        this.spec = spec;
        this.key = key;
        this.storage = storage;
        this.monitor = monitor;
        this.context = new SharedRestoreContext(spec, monitor);
    }

    /** Returns an entry's heap use, at least 1 KB. */
    static int heapKilobytes(ManifestEntry entry) {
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
        monitor.phase("restore");
        PrivilegedFileCounts privileged;
        String changes = "";
        try (PieceReader piece = PieceReader.open(storage, key, spec.pieceHeader(), monitor::checkCancelled)) {
            UUID found = piece.header().record().piece();
            if (!found.equals(spec.piece())) {
                throw new JobFailed("Header %s is that of backup %s, not of %s; nothing was restored"
                        .formatted(spec.pieceHeader(), found, spec.piece()));
            }
            RestoreRoot start = RestoreRoot.of(piece, spec);
            OriginalParents parents = new OriginalParents(piece, start, spec.target());
            int fd = openTarget();
            try (TargetSync sync =
                    syncOptions == null ? null : new TargetSync(syncOptions, spec, piece, start, fd, monitor)) {
                if (!symlinkTrace.symlinkNotice().isEmpty()) {
                    // Logged now, because a failed restore has no result to report it in.
                    monitor.info(spec.target(), symlinkTrace.symlinkNotice());
                }
                EmptyTargetCheck.check(fd, spec, piece, start);
                parents.restoreMissing(new AttributeWriter(
                        monitor, new OwnerMapper(spec.numericOwners(), monitor), spec.unprivileged()));
                boolean keepPrivate = parents.protectMoreThanTargets() && isForThisRestoreAlone(fd);
                if (keepPrivate) {
                    Posix.fchmod(fd, OWNER_ONLY_MODE, spec.target());
                    monitor.info(
                            spec.target(),
                            "is open to its owner only, because a folder above the original keeps others out");
                }
                if (sync != null) {
                    sync.begin();
                    monitor.phase("restore");
                }
                privileged = new RestoreTreeWriter(context, storage, piece, fd, isBlank(fd), start.include(), sync)
                        .run(start.top());
                if (keepPrivate) {
                    Posix.fchmod(fd, OWNER_ONLY_MODE, spec.target()); // it has got the original's mode
                }
                context.pendingFsyncs().sync(fd, spec.target(), symlinkTrace.isNew());
                // After an error, a file that the backup lacks may be the only copy of one that it
                // could not restore.
                if (sync != null && monitor.errors() == 0) {
                    sync.finish();
                }
                changes = sync == null ? "" : describeChanges(sync);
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
                context.firstByteMillis(),
                privileged,
                symlinkTrace.symlinkNotice(),
                changes);
    }

    private static String describeChanges(TargetSync sync) {
        return sync.replaced() + sync.removed() + sync.renamed() == 0
                ? ""
                : "Replaced %s%s and removed %d"
                        .formatted(
                                sync.replaced() + (sync.replaced() == 1 ? " file" : " files"),
                                sync.renamed() == 0 ? "" : ", renamed " + sync.renamed(),
                                sync.removed());
    }

    /** An empty folder was made for it, unless it is shared as {@code /tmp} is. */
    private boolean isForThisRestoreAlone(int target) throws IOException {
        return symlinkTrace.isNew()
                || (Posix.isEmpty(target, spec.target())
                        && (Posix.fstat(target, spec.target()).mode() & STICKY_BIT) == 0);
    }

    private int openTarget() throws IOException {
        try {
            return RestoreFolderManager.openTarget(spec.target(), true, symlinkTrace);
        } catch (Posix.Failure e) {
            throw unusableTargetError(spec, e);
        }
    }

    static JobFailed unusableTargetError(Spec spec, Posix.Failure e) {
        String why = switch (e.errno()) {
            case Posix.ENOTDIR, Posix.ELOOP ->
                " cannot be created: something on its path is not a folder; nothing was restored";
            case Posix.EACCES ->
                " may not be written by this agent; nothing was restored. Run the agent as a user with write access";
            default -> " cannot be used: " + e.getMessage() + "; nothing was restored";
        };
        return JobFailed.refusal("Target " + PathBytes.text(spec.target()) + why);
    }

    /** Returns the name under which a single-file piece is restored. */
    static byte[] singleFileName(PieceReader piece) {
        byte[] name = RestoreFolderManager.fileName(
                RestoreFolderManager.utf8(piece.header().record().root()));
        return PathBytes.isSafeName(name) ? name : RestoreFolderManager.utf8("restored");
    }

    /**
     * Also rejects temporary names in another machine's piece: no valid backup has them, and the next backup would count as
     * half restored.
     */
    static boolean isAllowedName(byte[] name, Spec spec) {
        return PathBytes.isSafeName(name) && !(spec.foreign() && PartialFileCleanup.isTemporaryName(name));
    }

    /** Whether the target has nothing to preserve, not even its own attributes. */
    private boolean isBlank(int target) throws IOException {
        return spec.overwrite() == Overwrite.REFUSE ? symlinkTrace.isNew() : Posix.isEmpty(target, spec.target());
    }
}
