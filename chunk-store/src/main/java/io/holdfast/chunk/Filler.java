package io.holdfast.chunk;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;

/**
 * A DATA frame of a reserved domain that crosses the line between the sites in the place of one that both have. The storage that gets it
 * drops it; from a client it takes none. See ADR 41.
 */
public final class Filler {
    /** "holdfast filler!" in ASCII: no UUID that is ever drawn. */
    private static final UUID DOMAIN = new UUID(0x686f6c6466617374L, 0x2066696c6c657221L);

    /** As the smallest chunk. */
    public static final int LEAST_BYTES =
            Frame.headerBytes(0) + Frame.SEAL_PREFIX_BYTES + Frame.TAG_BYTES;

    private static final int MOST_BYTES = Frame.headerBytes(0) + Frame.MAX_BODY_BYTES;

    private Filler() {}

    /** One of so many bytes, or as near as a frame can be. Its id is random, and with that the member of a pool that gets it. */
    public static byte[] of(long bytes) {
        byte[] frame = new byte[Math.clamp(bytes, LEAST_BYTES, MOST_BYTES)];
        Frame.writeHeader(frame, FrameKind.DATA, DOMAIN, List.of());
        ByteBuffer.wrap(frame)
                .putLong(Frame.headerBytes(0), ThreadLocalRandom.current().nextLong());
        return frame;
    }

    /** Whether a frame is one. */
    public static boolean is(Frame.Header frame) {
        return frame.domain().equals(DOMAIN);
    }
}
