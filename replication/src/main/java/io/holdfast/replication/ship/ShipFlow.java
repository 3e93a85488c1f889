package io.holdfast.replication.ship;

/**
 * A store's replication backlog and speed.
 *
 * @param backlogBytes an upper bound of what the peer lacks
 * @param moving whether the shipper is connected, and has made progress within a minute or is waiting for its rate limit
 * @param sending whether it has used the link in the last few seconds
 * @param limited whether its rate limit has delayed it in the last few seconds
 * @param linkSpeed bytes per second when it last had a backlog and was not throttled; 0 if never measured
 */
public record ShipFlow(long backlogBytes, boolean moving, boolean sending, boolean limited, long linkSpeed) {}
