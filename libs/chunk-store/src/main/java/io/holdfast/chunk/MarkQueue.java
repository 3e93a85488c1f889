package io.holdfast.chunk;

/**
 * The frames that a walk has yet to visit, by number, newest first. Each step has bounded cost, so a client cannot slow a walk down
 * through its upload order.
 *
 * <p>Memory: that of a {@link FrameSet}. Not thread-safe.
 */
public final class MarkQueue {
    private static final int TURN = 64;

    private final FrameSet frames = new FrameSet();
    private int steps;

    /** Adds a frame; nothing happens when it waits already. */
    public void add(int frame) {
        frames.add(frame);
    }

    /** Told before the children of a node are looked up: a wide one is as much work as many steps. */
    public static void before(int children) {
        if (children > TURN) {
            yieldIfVirtual();
        }
    }

    /** Whether none waits. */
    public boolean isEmpty() {
        return frames.isEmpty();
    }

    /**
     * Takes the newest one. A walk can last minutes, so the other threads of this process get their turn now and then.
     *
     * @throws IllegalStateException when none waits
     */
    public int next() {
        if (isEmpty()) {
            throw new IllegalStateException("No frame waits");
        }
        if (++steps % TURN == 0) {
            yieldIfVirtual();
        }
        return frames.removeLast();
    }

    /** The kernel preempts a platform thread by itself; on a busy machine, each yield would cost it a whole time slice. */
    @SuppressWarnings("ThreadPriorityCheck") // virtual threads get no turn otherwise
    private static void yieldIfVirtual() {
        if (Thread.currentThread().isVirtual()) {
            Thread.yield();
        }
    }
}
