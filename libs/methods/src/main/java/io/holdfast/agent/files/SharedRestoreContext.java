package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.JobThreadJoiner;
import io.holdfast.chunk.ManifestEntry;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** The state shared by a restore's threads: the order, the first failure, and the failed files. Thread-safe. */
final class SharedRestoreContext {
    /** Inodes of several names that could not be restored, which is remembered of each. */
    private static final int MAX_FAILED = 100_000;

    private final RestoreJob.Spec spec;
    private final JobMonitor monitor;
    private final PendingFsyncs unsynced = new PendingFsyncs();
    private final long startNanos = System.nanoTime();
    private final AtomicLong firstByteNanos = new AtomicLong(-1);
    private final AtomicLong temporaryNumber = new AtomicLong();
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private final Set<Integer> failedInodes = ConcurrentHashMap.newKeySet();

    SharedRestoreContext(RestoreJob.Spec spec, JobMonitor monitor) {
        this.spec = spec;
        this.monitor = monitor;
    }

    RestoreJob.Spec spec() {
        return spec;
    }

    JobMonitor monitor() {
        return monitor;
    }

    /** For the walking thread alone. */
    PendingFsyncs unsynced() {
        return unsynced;
    }

    /** Ends the whole restore; the first failure counts. */
    void fail(Throwable e) {
        failure.compareAndSet(null, e);
    }

    boolean hasFailed() {
        return failure.get() != null;
    }

    /** Throws the first failure, if there was one. */
    void throwFailure() throws IOException {
        JobThreadJoiner.rethrow(failure.get());
    }

    /** Ends the caller when the restore was cancelled, or has failed. */
    void checkRunning() {
        monitor.checkCancelled();
        if (failure.get() != null) {
            throw new CancellationException("another thread of the restore failed");
        }
    }

    /** Notes that a file was not restored, so that no hard link is made to what stands in its place. */
    void failed(ManifestEntry entry) {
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

    /** Whether the file with this number of a hard link was not restored. */
    boolean isLost(int inode) {
        return failedInodes.contains(inode);
    }

    /** A new name for something that is not whole yet. */
    byte[] temporaryName() {
        return PartialFileCleanup.name(spec.job(), temporaryNumber.incrementAndGet());
    }

    /** Whether a path still leads to what the restore made there; logs an error if not. */
    boolean isSame(byte[] path, FileScanner.Stat made, FileScanner.Stat now) {
        boolean same = made.isSameFile(now);
        if (!same) {
            monitor.error(
                    path,
                    "somebody put something else there during the restore; it keeps its"
                            + " attributes. Restore again, into a folder that nobody uses");
        }
        return same;
    }

    /** Notes that content was written; the first time counts. */
    void wrote() {
        if (firstByteNanos.get() < 0) {
            firstByteNanos.compareAndSet(-1, System.nanoTime() - startNanos);
        }
    }

    boolean hasWritten() {
        return firstByteNanos.get() >= 0;
    }

    /** The time until the first content was written; 0 when none was. */
    long firstByteMillis() {
        long first = firstByteNanos.get();
        return first < 0 ? 0 : TimeUnit.NANOSECONDS.toMillis(first);
    }
}
