package io.holdfast.agent.storage;

import io.holdfast.chunk.gc.FrameSet;

/**
 * What one job sends that it has sent before. That keeps the disk as busy as new frames do, and never runs out of room. An honest agent
 * sends again only what a broken stream or a lost session had. Depends on nothing but the job's own frames. Thread-safe.
 */
final class Resent {
    /** So many bytes are never too many. */
    static final long FEW_BYTES = 1L << 30;

    private final FrameSet sent = new FrameSet();
    private long first;
    private long again;

    /**
     * Counts a frame, by its number in the store.
     *
     * @return true when the job has sent more than twice as much again as once, and {@link #FEW_BYTES}; the count then begins anew
     */
    synchronized boolean isTooMuchWith(int frame, int bytes) {
        if (sent.add(frame)) {
            first += bytes;
            return false;
        }
        again += bytes;
        boolean tooMuch = again > Math.max(FEW_BYTES, 2 * first);
        again = tooMuch ? 0 : again;
        return tooMuch;
    }

    /** Gives the memory back, when the job is over. */
    synchronized void forget() {
        sent.clear();
    }
}
