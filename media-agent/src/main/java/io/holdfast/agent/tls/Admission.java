package io.holdfast.agent.tls;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.LoggerFactory;

/**
 * How many connections this process accepts, on all its ports together. Whoever can reach a port can open thousands in a
 * second, faster than they can be looked at; without a bound at the very door the process would have no file left to open
 * for its own store, or no memory. When each may come in, {@link Doorman} says, and which may stay, {@link
 * OpenConnections}. Thread-safe.
 */
final class Admission {
    /** What one may take before it is looked at, and after: buffers, the state of its handshake. */
    private static final long BYTES_EACH = 64 << 10;

    private static final Complaints COMPLAINTS =
            new Complaints(LoggerFactory.getLogger(Admission.class), System::nanoTime);

    private static final Admission PROCESS = new Admission(most(files(), heap()));

    private final int most;
    private final AtomicInteger open = new AtomicInteger();

    Admission(int most) {
        this.most = most;
    }

    /** That of this process. */
    static Admission ofProcess() {
        return PROCESS;
    }

    /** Half of the files that the process may have open, and no more than its memory bears. */
    static int most(long files, long heapBytes) {
        return Math.clamp(Math.min(files / 2, heapBytes / BYTES_EACH), 64, 1 << 20);
    }

    /** How many more may wait at each port, unread. They take a file each, and hardly any memory. */
    int waiting() {
        return Math.min(most / 8, 1024);
    }

    private static long files() {
        return ManagementFactory.getOperatingSystemMXBean()
                        instanceof UnixOperatingSystemMXBean unix
                ? unix.getMaxFileDescriptorCount()
                : Long.MAX_VALUE;
    }

    private static long heap() {
        return Runtime.getRuntime().maxMemory();
    }

    /**
     * Somebody has connected. Whoever is let in is to {@link #leave}.
     *
     * @return false when there is no place: the connection is to be closed at once
     */
    boolean enter() {
        if (open.incrementAndGet() <= most) {
            return true;
        }
        open.decrementAndGet();
        COMPLAINTS.tell(
                "Refused a connection: "
                        + most
                        + " are open. Does somebody flood this machine? If there are so many agents,"
                        + " give the process more memory (-Xmx) and more files (ulimit -n)");
        return false;
    }

    /** One of those that were let in is closed. */
    void leave() {
        open.decrementAndGet();
    }
}
