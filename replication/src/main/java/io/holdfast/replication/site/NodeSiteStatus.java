package io.holdfast.replication.site;

import io.holdfast.replication.ship.ShipReport;
import io.holdfast.standard.Site;
import java.util.Optional;
import java.util.UUID;

/**
 * The node-level status that {@link RaftSiteRpcHandler} needs.
 *
 * @param site the node's site
 * @param state of its site, for example STANDBY
 * @param lineage the one it works with; empty when there is none
 * @param lastContactMicros when it last heard of the other site, epoch microseconds; 0 for never
 * @param version of the program
 * @param shipping of its store
 * @param machine that it runs on
 * @param mbrRevision on its disk, and in its site state machine; 0 when it does not say
 */
public record NodeSiteStatus(
        Site site,
        String state,
        Optional<UUID> lineage,
        long lastContactMicros,
        String version,
        ShipReport shipping,
        HostHealthReport machine,
        long mbrRevision) {}
