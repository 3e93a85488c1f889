package io.holdfast.replication.ship;

/**
 * How much a store has left to replicate, and how fast that goes.
 *
 * @param backlogBytes at most this much is missing at the peer
 * @param moving whether it is connected, and has made progress within a minute or waits for its rate limit
 * @param sending whether it uses the link now, or did a moment ago
 * @param limited whether its rate limit has made it wait just now
 * @param linkSpeed bytes per second when it last had a backlog and no limit slowed it; 0 if that never was
 */
public record ShipFlow(
        long backlogBytes, boolean moving, boolean sending, boolean limited, long linkSpeed) {}
