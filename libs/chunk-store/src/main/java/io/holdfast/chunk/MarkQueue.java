package io.holdfast.chunk;

/**
 * The frames that a walk has yet to visit, by number, newest first. Each step has bounded cost, so a client cannot slow a walk down
 * through its upload order.
 *
 * <p>Memory: that of a {@link FrameSet}. Not thread-safe.
 */
public final class MarkQueue {
    private static final int STEPS_PER_YIELD = 64;

    private final FrameSet frames = new FrameSet();
    private int steps;

    /** Adds a frame unless it is already queued. */
    public void add(int frame) {
        frames.add(frame);
    }

    /** Call before looking up a node's children, since a wide node is as much work as many steps. */
    public static void yieldIfWide(int children) {
        if (children > STEPS_PER_YIELD) {
            yieldIfVirtual();
        }
    }

    public boolean isEmpty() {
        return frames.isEmpty();
    }

    /**
     * Removes and returns the newest frame. Yields periodically, because a walk can take minutes.
     *
     * @throws IllegalStateException if the queue is empty
     */
    public int next() {
        if (isEmpty()) {
            throw new IllegalStateException("The queue is empty");
        }
        if (++steps % STEPS_PER_YIELD == 0) {
            yieldIfVirtual();
        }
        return frames.removeLast();
    }

    /** The kernel preempts a platform thread by itself; on a busy machine, each yield would cost it a whole time slice. */
    @SuppressWarnings("ThreadPriorityCheck") // virtual threads are not preempted
    private static void yieldIfVirtual() {
        if (Thread.currentThread().isVirtual()) {
            Thread.yield();
        }
    }
}
