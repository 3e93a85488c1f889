package io.holdfast.replication.site;

import io.holdfast.replication.ship.ShipReport;
import io.holdfast.standard.Site;
import java.util.Optional;
import java.util.UUID;

/** The node-level status that {@link RaftSiteRpcHandler} needs. The components are as in {@link NodeDescription}. */
public record NodeSiteStatus(
        Site site,
        String state,
        Optional<UUID> lineage,
        long lastContactMicros,
        String version,
        ShipReport shipping,
        HostHealthReport machine,
        long mbrRevision) {}
