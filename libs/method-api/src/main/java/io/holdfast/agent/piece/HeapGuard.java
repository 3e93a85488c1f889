package io.holdfast.agent.piece;

import java.util.function.LongSupplier;

/**
 * Aborts a job that reads a piece before it exhausts the heap and kills the agent or child process. Each of the job's structures is
 * bounded, but a crafted piece can fill all of them at once with oversized entries, so this measures actual heap use. Thread-safe.
 */
public final class HeapGuard {
    /** That of this process. */
    public static final HeapGuard HEAP =
            new HeapGuard(
                    Runtime.getRuntime().maxMemory(),
                    () -> Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory(),
                    System::gc);

    private final long most;
    private final LongSupplier used;
    private final Runnable collect;

    /** @param used bytes, with the garbage that {@code collect} takes away */
    HeapGuard(long most, LongSupplier used, Runnable collect) {
        this.most = most;
        this.used = used;
        this.collect = collect;
    }

    /**
     * Returns when four fifths of the heap hold so many more bytes. Where that takes a collection, seven tenths must: the next
     * one is then a tenth of the heap away. The last fifth is for what other threads take before they ask.
     *
     * @throws JobFailed when there is no such room
     */
    public void require(long bytes) throws JobFailed {
        if (fits(bytes, 8)) {
            return;
        }
        synchronized (this) {
            if (fits(bytes, 8)) {
                return;
            }
            collect.run();
            if (!fits(bytes, 7)) {
                throw new JobFailed(
                        ("This backup takes more memory than the agent can spare of its %d MiB; whatever was written stays."
                                        + " Name a part of it, or wait until the agent's other job has ended. Give the agent more memory"
                                        + " (-Xmx) only if you trust the backup: a compromised client can make one that fills any heap")
                                .formatted(most >> 20));
            }
        }
    }

    /**
     * How many bytes a backup may still take, up to thirteen sixteenths of the heap; perhaps less than none. The rest is for
     * nodes that are being written and sent.
     *
     * @param enough where so many are spare in spite of the garbage, that is not collected
     */
    public synchronized long spare(long enough) {
        long limit = most / 16 * 13;
        if (limit - used.getAsLong() < enough) {
            collect.run();
        }
        return limit - used.getAsLong();
    }

    private boolean fits(long bytes, int tenths) {
        return used.getAsLong() + bytes <= most / 10 * tenths;
    }
}
