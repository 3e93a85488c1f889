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

/** The state shared by a restore's threads: the job order, the first failure, and the failed files. Thread-safe. */
final class SharedRestoreContext {
    /** Bounds the memory for tracking failed hard-linked files; beyond it the restore fails. */
    private static final int MAX_FAILED_INODES = 100_000;

    private final RestoreJob.Spec spec;
    private final JobMonitor monitor;
    private final PendingFsyncs pendingFsyncs = new PendingFsyncs();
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

    /** Confined to the thread that walks the manifest. */
    PendingFsyncs pendingFsyncs() {
        return pendingFsyncs;
    }

    /** Aborts the restore. Only the first failure is kept. */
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

    /** Throws if the restore was cancelled or has failed. */
    void checkRunning() {
        monitor.checkCancelled();
        if (failure.get() != null) {
            throw new CancellationException("another thread of the restore failed");
        }
    }

    /** Records that a file was not restored, so that nothing is hard-linked to whatever is at its path. */
    void markFailed(ManifestEntry entry) {
        if (entry.hardlink() != 0 && failedInodes.add(entry.hardlink()) && failedInodes.size() > MAX_FAILED_INODES) {
            fail(new JobFailed("More than %s files with hard links could not be restored; the job's log names the first"
                    .formatted(MAX_FAILED_INODES)));
        }
    }

    boolean isFailedInode(int inode) {
        return failedInodes.contains(inode);
    }

    byte[] temporaryName() {
        return PartialFileCleanup.temporaryName(spec.job(), temporaryNumber.incrementAndGet());
    }

    /** Whether a path still leads to what the restore made there; logs an error if not. */
    boolean verifySameFile(byte[] path, FileScanner.Stat expected, FileScanner.Stat actual) {
        boolean same = expected.isSameFile(actual);
        if (!same) {
            monitor.error(
                    path,
                    "somebody put something else there during the restore; it keeps its"
                            + " attributes. Restore again, into a folder that nobody uses");
        }
        return same;
    }

    void recordFirstWrite() {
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
