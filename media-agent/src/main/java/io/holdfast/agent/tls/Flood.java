package io.holdfast.agent.tls;

import io.holdfast.agent.OneLine;

/**
 * So many connections to a port come to nothing that others wait for their turn, or an agent sends {@link Crumbs} without end, or more than {@link FrameBuffers} keeps.
 *
 * @param from an address, or words for several
 * @param who has shaken hands on many of those connections, as the URI of a certificate or the name of a person; empty when nobody has
 */
public record Flood(int port, String from, String who) {
    private static final int MAX_TEXT = 200;

    /** Keeps the start of longer texts, in one line. */
    public Flood {
        from = OneLine.of(from, MAX_TEXT);
        who = OneLine.of(who, MAX_TEXT);
    }
}
