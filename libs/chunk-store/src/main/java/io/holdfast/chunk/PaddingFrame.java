package io.holdfast.chunk;

import java.util.UUID;

/**
 * A DATA frame of a reserved domain, which the shipper of release 0.2 sends to the other site as padding. A storage drops
 * it from another storage, and refuses it from a client.
 */
public final class PaddingFrame {
    /** "holdfast filler!" in ASCII, which cannot collide with a random UUID. */
    private static final UUID DOMAIN = new UUID(0x686f6c6466617374L, 0x2066696c6c657221L);

    private PaddingFrame() {}

    public static boolean isPadding(Frame.Header frame) {
        return frame.domain().equals(DOMAIN);
    }
}
