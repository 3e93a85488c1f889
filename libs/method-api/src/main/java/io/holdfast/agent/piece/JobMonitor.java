package io.holdfast.agent.piece;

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
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The progress, log and cancellation of a running job. Thread-safe: the job's workers
 * count, one other thread reads {@link #progress}.
 */
public final class JobMonitor {
    /** Takes the lines of the job's log. Called by any worker; must not block. */
    public interface Log {
        /**
         * One line.
         *
         * @param path lossy UTF-8, for display; may be empty
         */
        void line(LogLine.Level level, String path, String message);
    }

    /** Where a restore writes. */
    public interface Disk {
        /** Whether the restore has to stop for want of room, when so many bytes are about to be taken; looks now. */
        boolean isFull(long coming) throws IOException;
    }

    /** Longest path, or message, of a line; more than Linux takes at once as a path. */
    private static final int MAX_CHARS = 4_200;

    /** How far a restore may exceed the size that the backup reported. */
    public static final long MORE_BYTES = 64L << 20;

    /** A {@link #silence} that never ends. */
    public static final Duration NO_LIMIT = Duration.ofDays(36_500);

    private static final String FIRST_PHASE = "scan";
    private static final long MORE_ENTRIES = 1_000_000;
    private static final long BLOCK_BYTES = 4096;
    private static final int ENTRIES_A_LOOK = 16;
    private static final long BYTES_A_LOOK = 4L << 20;

    /** What a file system takes for an extended attribute beside its name and value, at most. */
    private static final long XATTR_BYTES = 64;

    private final LongAdder files = new LongAdder();
    private final LongAdder unchanged = new LongAdder();
    private final LongAdder bytesRead = new LongAdder();
    private final LongAdder bytesNew = new LongAdder();
    private final LongAdder bytesStored = new LongAdder();
    private final LongAdder leftOut = new LongAdder();
    private final LongAdder blocks = new LongAdder();
    private final AtomicInteger warnings = new AtomicInteger();
    private final AtomicInteger errors = new AtomicInteger();
    private final Log log;
    private final OmissionRecorder omissions = new OmissionRecorder();
    private final EncryptedPaths encryptedPaths = new EncryptedPaths();
    private volatile Optional<PieceHeader> committedPiece = Optional.empty();
    private volatile String phase = FIRST_PHASE;
    private volatile boolean cancelled;
    private volatile boolean finishing;
    private volatile Progress checkpoint = Progress.getDefaultInstance();
    private volatile long mostBytes = Long.MAX_VALUE;
    private volatile long mostEntries = Long.MAX_VALUE;
    private volatile long room = Long.MAX_VALUE;
    private volatile Disk disk = _ -> false;
    private volatile Duration silence = NO_LIMIT;
    private long entries;
    private volatile long bytesAtLook;
    private long blocksAtLook;
    private volatile @Nullable JobStorage session;
    private volatile @Nullable ChunkId part;

    /** A monitor that writes to {@code log}. */
    public JobMonitor(Log log) {
        this.log = log;
    }

    /** Asks the job to stop; it ends with a {@link CancellationException} soon. */
    public void cancel() {
        cancelled = true;
    }

    /** Asks a job that has no end of its own to store what there is, and to complete. */
    public void finish() {
        finishing = true;
    }

    /** Whether {@link #finish} was called. */
    public boolean isFinishing() {
        return finishing;
    }

    void checkpointed(ChunkId header) {
        checkpoint = checkpoint.toBuilder().setCheckpoint(WireCodec.bytes(header)).build();
    }

    /** Reports that the newest checkpoint has all that its database had committed before a moment. */
    public void covers(Instant moment) {
        checkpoint = checkpoint.toBuilder().setCoveredSecond(moment.getEpochSecond()).build();
    }

    /** Reports that a job which ships WAL cannot go on without a new base backup. */
    public void requestBaseBackup() {
        checkpoint = checkpoint.toBuilder().setNeedsBaseBackup(true).build();
    }

    /** Reports that a server which is backed up runs on the data folder that this restore job made. */
    public void reportRestoredBy(String job) {
        checkpoint = checkpoint.toBuilder().addRestoredBy(job).build();
    }

    /** Whether it was asked to stop. */
    public boolean isCancelled() {
        return cancelled;
    }

    /** Ends the caller when the job was asked to stop. @throws CancellationException then */
    public void checkCancelled() {
        if (cancelled) {
            throw new CancellationException("cancelled");
        }
    }

    /**
     * Limits a restore to slightly more than the backup reported, since a piece of few chunks can expand beyond any disk. Folders
     * are not reported; ten per file plus a million are allowed.
     */
    public void allow(Told told) {
        mostBytes = told.getBytes() + MORE_BYTES;
        allowEntries(10 * told.getFiles() + MORE_ENTRIES);
    }

    /** Lets a restore take at most so many bytes of its disk, with a block for each file; a lower limit stays. */
    public void allowRoom(long bytes) {
        room = Math.min(room, bytes);
    }

    /** The same, and the disk is looked at repeatedly: folders, links and attributes take room that no sum foresees. */
    public void allowRoom(long bytes, Disk watched) {
        disk = watched;
        allowRoom(bytes);
    }

    /** What {@link #allowRoom} has left it, in bytes. */
    public long room() {
        return room;
    }

    /** Ends each program that the job starts from now on, and that has no limit of its own, when it writes nothing for so long. */
    public void allowSilence(Duration most) {
        silence = most;
    }

    /** What {@link #allowSilence} has said last. */
    public Duration silence() {
        return silence;
    }

    /** Lets a restore make at most so many files and folders; a lower limit stays. */
    public void allowEntries(long most) {
        mostEntries = Math.min(mostEntries, most);
    }

    /** Counts what a restore is about to make, and once more for each block of its extended attributes; for its walking thread alone. */
    public void entry(ManifestEntry entry) throws IOException {
        long attributes = 0;
        for (Map.Entry<String, byte[]> xattr : entry.attributes().xattrs().entrySet()) {
            attributes += XATTR_BYTES + xattr.getKey().length() + xattr.getValue().length;
        }
        long looks = entries / ENTRIES_A_LOOK;
        entries += 1 + attributes / BLOCK_BYTES;
        if (entries > mostEntries) {
            throw tooMuch(mostEntries + " files and folders, or blocks of attributes");
        }
        if (entries / ENTRIES_A_LOOK > looks && disk.isFull(0)) {
            throw noRoom();
        }
    }

    private static JobFailed noRoom() {
        return new JobFailed(
                "There is no space left for this copy: it would fill its disk, of which a reserve is kept. Free up space, or restore less");
    }

    private static JobFailed tooMuch(String most) {
        return new JobFailed(
                "The backup holds more than "
                        + most
                        + ", which is more than its job reported: its client may be compromised."
                        + " What was restored stays. If you trust it, restore its folders one by one");
    }

    /** A file with holes takes a block of the disk for what is between two of them, however little that is. */
    public void holes(int count) {
        blocks.add(count);
    }

    /** Ends a restore that has written more than {@link #allow} or {@link #allowRoom} lets it, or that leaves its process no {@link HeapGuard}. */
    public void checkBytes() throws IOException {
        HeapGuard.HEAP.require(0);
        long written = bytesRead.sum() + BLOCK_BYTES * blocks.sum();
        if (written > mostBytes) {
            throw tooMuch(mostBytes + " bytes");
        }
        if (written + BLOCK_BYTES * files.sum() > room
                || (written - bytesAtLook >= BYTES_A_LOOK && isDiskFull(written))) {
            throw noRoom();
        }
    }

    /** The blocks between holes are counted before they are written. */
    private synchronized boolean isDiskFull(long written) throws IOException {
        long coming = blocks.sum() - blocksAtLook;
        if (disk.isFull(BLOCK_BYTES * coming)) {
            return true;
        }
        blocksAtLook += coming;
        bytesAtLook = written;
        return false;
    }

    /** Logs and counts a line of another process that works for this job. */
    public void repeat(LogLine line) {
        switch (line.getLevel()) {
            case WARNING -> warnings.incrementAndGet();
            case ERROR -> errors.incrementAndGet();
            default -> {}
        }
        log.line(line.getLevel(), brief(line.getPath()), brief(line.getMessage()));
    }

    /** Counts what such a process has done between two of its reports. */
    public void follow(Progress before, Progress now) {
        files.add(now.getFiles() - before.getFiles());
        bytesRead.add(now.getBytesRead() - before.getBytesRead());
        if (!now.getPhase().equals(FIRST_PHASE)) {
            phase = now.getPhase();
        }
    }

    /** Adds a line from another component to the job's log. */
    public void say(String who, String what) {
        log.line(LogLine.Level.INFO, brief(who), brief(what));
    }

    /** A warning that is about no file. */
    public void warn(String what) {
        warning(new byte[0], what);
    }

    /** Notes the newest part piece of the job. */
    void kept(ChunkId pieceHeader) {
        part = pieceHeader;
    }

    /** The newest part piece of the job: what it had sent until then. */
    public Optional<ChunkId> partPiece() {
        return Optional.ofNullable(part);
    }

    /** Names the step that the job has reached. */
    public void phase(String name) {
        phase = name;
    }

    /** Names the storage whose acknowledgements count as progress. */
    public void session(JobStorage with) {
        session = with;
    }

    /** Logs a fact about a path. */
    public void info(byte[] path, String message) {
        log(LogLine.Level.INFO, path, message);
    }

    /** Logs and counts a warning about a path. */
    public void warning(byte[] path, String message) {
        warnings.incrementAndGet();
        log(LogLine.Level.WARNING, path, message);
    }

    /** As {@link #lacks(byte[], String)}, for a file, folder or disk that could not be backed up. Retention then keeps the last whole backup. */
    public void leaveOut(byte[] path, String message) {
        leftOut.increment();
        lacks(path, message);
    }

    /**
     * Warns of something that the backup lacks, and stores the warning in it. Every restore of that path repeats it.
     *
     * @param path below the piece's root; while a named source is dumped, below its folder
     */
    public void lacks(byte[] path, String message) {
        omissions.add(path, brief(message));
        warning(path, message);
    }

    /** As {@link #lacks(byte[], String)}, about the source as a whole. */
    public void lacks(String message) {
        lacks(new byte[0], message);
    }

    /** What the backup lacks so far. */
    public OmissionRecorder omissions() {
        return omissions;
    }

    /** How often {@link #leaveOut} was called. */
    public long leftOut() {
        return leftOut.sum();
    }

    /** Logs and counts an error about a path. */
    public void error(byte[] path, String message) {
        errors.incrementAndGet();
        log(LogLine.Level.ERROR, path, message);
    }

    private void log(LogLine.Level level, byte[] path, String message) {
        log.line(level, brief(path), brief(message));
    }

    /** Cut before it is spelled out, which can take 16 bytes of memory for each of its own. */
    private static String brief(byte[] path) {
        return path.length <= 8 * MAX_CHARS
                ? brief(PathEscaper.of(path))
                : PathEscaper.of(Arrays.copyOf(path, MAX_CHARS / 8))
                        + "... ("
                        + path.length
                        + " bytes) ..."
                        + PathEscaper.of(
                                Arrays.copyOfRange(
                                        path, path.length - MAX_CHARS / 16, path.length));
    }

    /** Lines wait in memory until somebody reads them, and a path may take a megabyte. */
    private static String brief(String text) {
        return text.length() <= MAX_CHARS
                ? text
                : text.substring(0, MAX_CHARS / 2)
                        + "... ("
                        + text.length()
                        + " characters) ..."
                        + text.substring(text.length() - MAX_CHARS / 4);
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
        unchanged.increment();
    }

    /** Counts plain bytes that were read from the source, or from the piece. */
    public void countRead(long bytes) {
        bytesRead.add(bytes);
    }

    /** Counts a frame that the storage lacked. */
    void countSent(int plainBytes, int sealedBytes) {
        bytesNew.add(plainBytes);
        bytesStored.add(sealedBytes);
    }

    /** Forgets all omissions, before a backup reads its sources again. */
    public void forgetLeftOut() {
        leftOut.reset();
        omissions.clear();
    }

    /** The sum of {@link #countFile}. */
    public long files() {
        return files.sum();
    }

    /** The sum of {@link #countUnchanged}. */
    public long unchanged() {
        return unchanged.sum();
    }

    /** The sum of {@link #countRead}. */
    public long bytesRead() {
        return bytesRead.sum();
    }

    /** Where the job is now. */
    public Progress progress() {
        JobStorage with = session;
        return checkpoint.toBuilder()
                .setFiles(files.sum())
                .setBytesRead(bytesRead.sum())
                .setBytesNew(bytesNew.sum())
                .setBytesStored(bytesStored.sum())
                .setBytesDurable(with == null ? 0 : with.durableBytes())
                .setChunksDurable(with == null ? 0 : with.durableFrames())
                .setPhase(phase)
                .build();
    }

    /** Where a backup notes the files that look encrypted. */
    public EncryptedPaths encryptedPaths() {
        return encryptedPaths;
    }

    /** The whole piece that this job has committed. Its session cannot read that header back. */
    public Optional<PieceHeader> committedPiece() {
        return committedPiece;
    }

    void committed(PieceHeader piece) {
        committedPiece = Optional.of(piece);
    }
}
