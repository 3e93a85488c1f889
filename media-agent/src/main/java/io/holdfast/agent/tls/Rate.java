package io.holdfast.agent.tls;

/** Allows something so many times at once, and then so many times a second. Times are nanoseconds. For one thread. */
final class Rate {
    private final long each;
    private final long atOnce;

    /** When all that was taken is there again. */
    private long whole;

    Rate(int atOnce, int aSecond, long now) {
        this.each = 1_000_000_000L / aSecond;
        this.atOnce = atOnce * each;
        this.whole = now;
    }

    /** How long it is until the next time is allowed; 0 when it is now. */
    long waits(long now) {
        return Math.max(0, whole - now + each - atOnce);
    }

    /** @return false when it is not allowed now */
    boolean take(long now) {
        if (waits(now) > 0) {
            return false;
        }
        whole = now + Math.max(0, whole - now) + each;
        return true;
    }

    /** One that was taken does not count. */
    void giveBack() {
        whole -= each;
    }
}
