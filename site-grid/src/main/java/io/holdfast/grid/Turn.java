package io.holdfast.grid;

import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.SequenceInputStream;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * What a stranger sends while it shakes hands. Of all from one address, one at a time is worked on, and then none for as long: so a
 * flood has about half a core. Who waits for its other end has no turn. For the handshake's thread, but for {@link #cancel}.
 */
final class Turn extends InputStream {
    private static final int BUFFER_BYTES = 8 << 10;

    /** Longer work was the machine's being busy, or the first use of the code. */
    private static final long MOST_REST_NANOS = Duration.ofMillis(20).toNanos();

    private final Semaphore address;
    private final Socket plain;
    private volatile @Nullable Thread waiting;
    private boolean held;
    private long since;

    /** @param address one permit, for all who come from the same */
    Turn(Semaphore address, Socket plain) {
        this.address = address;
        this.plain = plain;
    }

    /** Waits for the first bytes, since who says nothing gets no buffers, and then for its turn. @return all that it sends */
    InputStream begin() throws IOException {
        InputStream in = plain.getInputStream();
        InputStream first = new ByteArrayInputStream(in.readNBytes(1));
        InputStream more =
                new ByteArrayInputStream(in.readNBytes(Math.min(in.available(), BUFFER_BYTES)));
        take();
        return new SequenceInputStream(
                first, new SequenceInputStream(more, new BufferedInputStream(this, BUFFER_BYTES)));
    }

    private void take() throws IOException {
        waiting = Thread.currentThread();
        try {
            if (plain.isClosed()) {
                throw new InterruptedIOException("It has made way");
            }
            address.acquire();
        } catch (InterruptedException e) {
            throw new InterruptedIOException("It has made way");
        } finally {
            waiting = null;
        }
        held = true;
        since = System.nanoTime();
    }

    /** Ends its wait, after its socket was closed. */
    void cancel() {
        Thread thread = waiting;
        if (thread != null) {
            thread.interrupt();
        }
    }

    /** The handshake is over, well or not: from now on it takes no turns. */
    void end() {
        if (held) {
            held = false;
            LockSupport.parkNanos(Math.min(MOST_REST_NANOS, System.nanoTime() - since));
            address.release();
        }
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        boolean shaking = held;
        end();
        int count = plain.getInputStream().read(into, offset, length);
        if (shaking) {
            take();
        }
        return count;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }
}
