package io.holdfast.agent.piece;

import io.holdfast.agent.proto.v1.ChangeCounts;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.agent.proto.v1.Progress;
import io.holdfast.agent.proto.v1.Told;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.common.PathEscaper;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The progress, log and cancellation of a running job. Thread-safe: the job's workers
 * count, one other thread reads {@link #progress}.
 */
public final class JobMonitor {
    /** Receives the job's log lines. Called by any worker; must not block. */
    public interface Log {
        /**
         * Logs one line.
         *
         * @param path lossy UTF-8, for display; may be empty
         */
        void line(LogLine.Level level, String path, String message);
    }

    /** The target disk of a restore. */
    public interface Disk {
        /** Checks the free space now, and returns whether writing {@code pendingBytes} more would leave too little. */
        boolean isFull(long pendingBytes) throws IOException;
    }

    /** Refuses a file or folder that a restore must not write, with all that is in it. */
    public interface TargetGuard {
        void check(String target) throws IOException;
    }

    /** The maximum length of a log line's path or message; above Linux's PATH_MAX. */
    private static final int MAX_CHARS = 4_200;

    /** How far a restore may exceed the size that the backup reported. */
    public static final long MORE_BYTES = 64L << 20;

    /** The {@link #outputTimeout} timeout that means no timeout. */
    public static final Duration NO_LIMIT = Duration.ofDays(36_500);

    /** How long the last state may take. */
    private static final Duration FINISH_GRACE = Duration.ofSeconds(10);

    private static final String FIRST_PHASE = "scan";
    private static final long ENTRY_ALLOWANCE = 1_000_000;
    private static final long BLOCK_BYTES = 4096;
    private static final int ENTRIES_PER_DISK_CHECK = 16;
    private static final long BYTES_PER_DISK_CHECK = 4L << 20;

    /** The maximum file system overhead of an extended attribute, beyond its name and value. */
    private static final long XATTR_OVERHEAD_BYTES = 64;

    private final LongAdder files = new LongAdder();
    private final LongAdder unchangedFiles = new LongAdder();
    private final LongAdder bytesRead = new LongAdder();
    private final LongAdder bytesNew = new LongAdder();
    private final LongAdder bytesStored = new LongAdder();
    private final LongAdder skippedCount = new LongAdder();
    private final List<String> lastingOmissions = new CopyOnWriteArrayList<>();
    private final LongAdder sparseBlocks = new LongAdder();
    private final AtomicInteger warnings = new AtomicInteger();
    private final AtomicInteger errors = new AtomicInteger();
    private final Log log;
    private final OmissionRecorder omissions = new OmissionRecorder();
    private final EncryptedPaths encryptedPaths = new EncryptedPaths();
    private volatile Optional<PieceHeader> committedPiece = Optional.empty();
    private volatile Map<ChunkId, ChangeCounts> changesByBase = Map.of();
    private volatile String phase = FIRST_PHASE;
    private volatile boolean cancelled;
    private @Nullable JobMonitor parent;
    private volatile @Nullable Long finishNanos;
    private boolean endsWithParent;
    private volatile Progress checkpoint = Progress.getDefaultInstance();
    private volatile long maxBytes = Long.MAX_VALUE;
    private volatile long maxEntries = Long.MAX_VALUE;
    private volatile long maxDiskBytes = Long.MAX_VALUE;
    private volatile Disk disk = _ -> false;
    private volatile TargetGuard targetGuard = _ -> {};
    private volatile Duration outputTimeout = NO_LIMIT;
    private long entryCount;
    private volatile long bytesAtDiskCheck;
    private long blocksAtDiskCheck;
    private volatile @Nullable JobStorage session;
    private volatile @Nullable ChunkId partPiece;

    public JobMonitor(Log log) {
        this.log = log;
    }

    /** Returns a monitor for a preparatory pass: it has this one's cancellation and limit of entries, and its own counts and no log. */
    public JobMonitor silent() {
        JobMonitor silent = new JobMonitor((_, _, _) -> {});
        silent.parent = this;
        silent.maxEntries = maxEntries;
        return silent;
    }

    /** Returns a monitor like {@link #silent} for one state of a continuous job. It is cancelled if it holds up that job's end. */
    public JobMonitor forState() {
        JobMonitor state = silent();
        state.endsWithParent = true;
        state.outputTimeout = outputTimeout;
        return state;
    }

    /** Adds what a {@link #forState} has read and sent. */
    void count(JobMonitor state) {
        bytesRead.add(state.bytesRead.sum());
        bytesNew.add(state.bytesNew.sum());
        bytesStored.add(state.bytesStored.sum());
    }

    /** Asks the job to stop; it ends with a {@link CancellationException} soon. */
    public void cancel() {
        cancelled = true;
    }

    /** Asks a continuous job to store its pending data and complete. */
    public void finish() {
        if (finishNanos == null) {
            finishNanos = System.nanoTime();
        }
    }

    public boolean isFinishing() {
        return finishNanos != null;
    }

    void recordCheckpoint(ChunkId header) {
        checkpoint =
                checkpoint.toBuilder().setCheckpoint(WireCodec.bytes(header)).build();
    }

    /** Reports that the latest checkpoint has all that was written before {@code moment}. */
    public void covers(Instant moment) {
        checkpoint =
                checkpoint.toBuilder().setCoveredSecond(moment.getEpochSecond()).build();
    }

    /** Reports that a continuous job cannot go on without a new base backup. */
    public void requestBaseBackup() {
        checkpoint = checkpoint.toBuilder().setNeedsBaseBackup(true).build();
    }

    /** Reports that the backed-up server runs on a data folder created by the given restore job. */
    public void reportRestoredBy(String job) {
        checkpoint = checkpoint.toBuilder().addRestoredBy(job).build();
    }

    public boolean isCancelled() {
        return cancelled || (parent != null && (parent.isCancelled() || (endsWithParent && parent.isOverdue())));
    }

    private boolean isOverdue() {
        Long asked = finishNanos;
        return asked != null && System.nanoTime() - asked > FINISH_GRACE.toNanos();
    }

    /** @throws CancellationException if the job has been cancelled */
    public void checkCancelled() {
        if (isCancelled()) {
            throw new CancellationException("cancelled");
        }
    }

    /**
     * Limits a restore to slightly more than the backup reported, since a piece of few chunks can expand beyond any disk. Folders
     * are not reported; ten per file plus a million are allowed.
     */
    public void allow(Told declaredSize) {
        maxBytes = declaredSize.getBytes() + MORE_BYTES;
        allowEntries(10 * declaredSize.getFiles() + ENTRY_ALLOWANCE);
    }

    /** Limits the disk space of a restore, counting one extra block per file. Never raises an existing limit. */
    public void allowRoom(long bytes) {
        maxDiskBytes = Math.min(maxDiskBytes, bytes);
    }

    /** Like {@link #allowRoom(long)}, but also polls the disk, since folders, links and attributes use unpredictable space. */
    public void allowRoom(long bytes, Disk watched) {
        disk = watched;
        allowRoom(bytes);
    }

    public void guardTargets(TargetGuard guard) {
        targetGuard = guard;
    }

    /** A method whose output is no path calls this for each place that it has found, before it writes. */
    public void checkTarget(String target) throws IOException {
        targetGuard.check(target);
    }

    /** Returns the disk space limit set by {@link #allowRoom}, in bytes. */
    public long room() {
        return maxDiskBytes;
    }

    /** Sets how long programs started from now on may produce no output before they are killed, unless they set their own limit. */
    public void allowSilence(Duration limit) {
        outputTimeout = limit;
    }

    /** Returns the output timeout set by {@link #allowSilence}. */
    public Duration silence() {
        return outputTimeout;
    }

    /** Limits the number of files and folders that a restore creates. Never raises an existing limit. */
    public void allowEntries(long limit) {
        maxEntries = Math.min(maxEntries, limit);
    }

    /**
     * Counts an entry about to be restored, plus one per block of its extended attributes, and enforces the limits. Only the
     * thread that walks the tree may call this.
     */
    public void entry(ManifestEntry entry) throws IOException {
        long attributes = 0;
        for (Map.Entry<String, byte[]> xattr : entry.attributes().xattrs().entrySet()) {
            attributes += XATTR_OVERHEAD_BYTES + xattr.getKey().length() + xattr.getValue().length;
        }
        long diskChecks = entryCount / ENTRIES_PER_DISK_CHECK;
        entryCount += 1 + attributes / BLOCK_BYTES;
        if (entryCount > maxEntries) {
            throw limitExceededError(maxEntries + " files and folders, or blocks of attributes");
        }
        if (entryCount / ENTRIES_PER_DISK_CHECK > diskChecks && disk.isFull(0)) {
            throw diskFullError();
        }
    }

    private static JobFailed diskFullError() {
        return new JobFailed(
                "There is no space left for this copy: it would fill its disk, of which a reserve is kept. Free up space, or restore less");
    }

    private static JobFailed limitExceededError(String limit) {
        return new JobFailed(
                "The backup holds more than %s, which is more than its job reported: its client may be compromised. What was restored stays. If you trust it, restore its folders one by one"
                        .formatted(limit));
    }

    /** Counts one disk block per hole of a sparse file, since the data between two holes occupies at least a block. */
    public void holes(int count) {
        sparseBlocks.add(count);
    }

    /** Fails a restore that exceeds the limits of {@link #allow}, {@link #allowRoom} or the {@link HeapGuard}. */
    public void checkBytes() throws IOException {
        HeapGuard.HEAP.require(0);
        long written = bytesRead.sum() + BLOCK_BYTES * sparseBlocks.sum();
        if (written > maxBytes) {
            throw limitExceededError(maxBytes + " bytes");
        }
        if (written + BLOCK_BYTES * files.sum() > maxDiskBytes
                || (written - bytesAtDiskCheck >= BYTES_PER_DISK_CHECK && isDiskFull(written))) {
            throw diskFullError();
        }
    }

    /** Checks the disk, allowing for blocks between holes that are counted but not yet written. */
    private synchronized boolean isDiskFull(long written) throws IOException {
        long coming = sparseBlocks.sum() - blocksAtDiskCheck;
        if (disk.isFull(BLOCK_BYTES * coming)) {
            return true;
        }
        blocksAtDiskCheck += coming;
        bytesAtDiskCheck = written;
        return false;
    }

    /** Logs and counts a line forwarded from the job's child process. */
    public void repeat(LogLine line) {
        switch (line.getLevel()) {
            case WARNING -> warnings.incrementAndGet();
            case ERROR -> errors.incrementAndGet();
            default -> {}
        }
        log.line(line.getLevel(), abbreviate(line.getPath()), abbreviate(line.getMessage()));
    }

    /** Adds the progress that a child process made between two reports. */
    public void follow(Progress before, Progress now) {
        files.add(now.getFiles() - before.getFiles());
        bytesRead.add(now.getBytesRead() - before.getBytesRead());
        if (!now.getPhase().equals(FIRST_PHASE)) {
            phase = now.getPhase();
        }
    }

    /** Adds a line from another component to the job's log. */
    public void say(String origin, String message) {
        log.line(LogLine.Level.INFO, abbreviate(origin), abbreviate(message));
    }

    /** Logs and counts a warning that has no path. */
    public void warn(String message) {
        warning(new byte[0], message);
    }

    void recordPartPiece(ChunkId pieceHeader) {
        partPiece = pieceHeader;
    }

    /** Returns the job's latest part piece: a checkpoint of the data uploaded so far. */
    public Optional<ChunkId> partPiece() {
        return Optional.ofNullable(partPiece);
    }

    /** Sets the job's current phase. */
    public void phase(String name) {
        phase = name;
    }

    /** Sets the storage session whose acknowledgements are reported as progress. */
    public void session(JobStorage storage) {
        session = storage;
    }

    /** Logs an informational message about a path. */
    public void info(byte[] path, String message) {
        log(LogLine.Level.INFO, path, message);
    }

    /** Logs and counts a warning about a path. */
    public void warning(byte[] path, String message) {
        warnings.incrementAndGet();
        log(LogLine.Level.WARNING, path, message);
    }

    /**
     * Like {@link #lacks(byte[], String)}, for a file, folder or disk that could not be backed up. Retention then keeps the
     * last complete backup.
     */
    public void leaveOut(byte[] path, String message) {
        skippedCount.increment();
        lacks(path, message);
    }

    /** Like {@link #leaveOut}, for a fault of the whole source that is known before it is read, and that no second reading mends. */
    public void leaveOutOfEveryPass(String message) {
        lastingOmissions.add(message);
        leaveOut(new byte[0], message);
    }

    /**
     * Logs a warning that the backup is incomplete, and stores it in the backup. Every restore of the path repeats it.
     *
     * @param path relative to the piece's root or, while a named source is dumped, to its folder
     */
    public void lacks(byte[] path, String message) {
        omissions.add(path, abbreviate(message));
        warning(path, message);
    }

    /** Like {@link #lacks(byte[], String)}, for the source as a whole. */
    public void lacks(String message) {
        lacks(new byte[0], message);
    }

    /** Returns the recorder of data that could not be backed up. */
    public OmissionRecorder omissions() {
        return omissions;
    }

    /** How often {@link #leaveOut} was called. */
    public long leftOut() {
        return skippedCount.sum();
    }

    /** Logs and counts an error about a path. */
    public void error(byte[] path, String message) {
        errors.incrementAndGet();
        log(LogLine.Level.ERROR, path, message);
    }

    private void log(LogLine.Level level, byte[] path, String message) {
        log.line(level, abbreviate(path), abbreviate(message));
    }

    /** Truncates a path before escaping it, since escaping can take 16 bytes of memory per input byte. */
    private static String abbreviate(byte[] path) {
        return path.length <= 8 * MAX_CHARS
                ? abbreviate(PathEscaper.of(path))
                : PathEscaper.of(Arrays.copyOf(path, MAX_CHARS / 8))
                        + "... ("
                        + path.length
                        + " bytes) ..."
                        + PathEscaper.of(Arrays.copyOfRange(path, path.length - MAX_CHARS / 16, path.length));
    }

    /** Truncates text, since log lines are buffered in memory and a path can be a megabyte long. */
    private static String abbreviate(String text) {
        return text.length() <= MAX_CHARS
                ? text
                : "%s... (%s characters) ...%s"
                        .formatted(
                                text.substring(0, MAX_CHARS / 2),
                                text.length(),
                                text.substring(text.length() - MAX_CHARS / 4));
    }

    /** How many warnings were logged. */
    public int warnings() {
        return warnings.get();
    }

    /** How many errors were logged. */
    public int errors() {
        return errors.get();
    }

    /** Counts a file that is backed up, or restored. */
    public void countFile() {
        files.increment();
    }

    /** Counts a file that the job did not have to read, or to write. */
    public void countUnchanged() {
        unchangedFiles.increment();
    }

    /** Counts plain bytes that were read from the source, or from the piece. */
    public void countRead(long bytes) {
        bytesRead.add(bytes);
    }

    /** Counts an uploaded frame. */
    void countSent(int plainBytes, int sealedBytes) {
        bytesNew.add(plainBytes);
        bytesStored.add(sealedBytes);
    }

    /** Forgets the omissions of the last pass, before a backup reads its sources. */
    public void forgetLeftOut() {
        skippedCount.reset();
        omissions.clear();
        for (String message : lastingOmissions) {
            skippedCount.increment();
            omissions.add(new byte[0], abbreviate(message));
        }
    }

    /** Resets {@link #warnings} to its value before a pass that is to be repeated. */
    public void forgetWarningsAfter(int kept) {
        warnings.set(kept);
    }

    /** Returns the number of files backed up or restored so far. */
    public long files() {
        return files.sum();
    }

    /** Returns the number of files skipped as unchanged. */
    public long unchanged() {
        return unchangedFiles.sum();
    }

    /** Returns the number of plaintext bytes read so far. */
    public long bytesRead() {
        return bytesRead.sum();
    }

    /** Returns a snapshot of the job's progress. */
    public Progress progress() {
        JobStorage storage = session;
        return checkpoint.toBuilder()
                .setFiles(files.sum())
                .setBytesRead(bytesRead.sum())
                .setBytesNew(bytesNew.sum())
                .setBytesStored(bytesStored.sum())
                .setBytesDurable(storage == null ? 0 : storage.durableBytes())
                .setChunksDurable(storage == null ? 0 : storage.durableFrames())
                .setPhase(phase)
                .build();
    }

    /** Returns the backed-up paths that look encrypted. */
    public EncryptedPaths encryptedPaths() {
        return encryptedPaths;
    }

    /** Returns the header of the complete piece that this job committed. Kept here because the session cannot read it back. */
    public Optional<PieceHeader> committedPiece() {
        return committedPiece;
    }

    void recordCommit(PieceHeader piece) {
        committedPiece = Optional.of(piece);
    }

    /** Records how the committed piece differs from the one with the header {@code base}, if the method knows it without the storage. */
    public void recordChanges(ChunkId base, ChangeCounts counts) {
        changesByBase = Map.of(base, counts);
    }

    /** Returns what was {@linkplain #recordChanges recorded} for this piece header. */
    public Optional<ChangeCounts> changesSince(ChunkId base) {
        return Optional.ofNullable(changesByBase.get(base));
    }
}
