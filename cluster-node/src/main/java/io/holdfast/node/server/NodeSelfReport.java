package io.holdfast.node.server;

import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.common.SecurityAlarmLog;
import io.holdfast.node.service.AlertService;
import io.holdfast.node.service.CertificateManager;
import io.holdfast.node.site.PeerMonitor;
import io.holdfast.node.site.SiteStateMachineDriver;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.stores.DiskSpaceMonitor;
import io.holdfast.node.stores.StoreReplicationService;
import io.holdfast.replication.site.HostHealthReport;
import io.holdfast.replication.site.NodeSiteStatus;
import io.holdfast.standard.Release;
import io.holdfast.standard.Site;
import io.holdfast.transport.tls.HandshakeLimiter;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** What a node reports of itself to the other nodes. */
final class NodeSelfReport {
    private NodeSelfReport() {}

    static NodeSiteStatus status(
            Site site,
            RaftClusterStateStore log,
            PeerMonitor watch,
            SiteStateMachineDriver controller,
            StoreReplicationService shipping,
            HostHealthReport machine) {
        return new NodeSiteStatus(
                site,
                controller == null ? "BOOT" : controller.role(),
                Optional.of(log.lineage()),
                watch.lastContactMicros().orElse(0L),
                Release.CURRENT.toString(),
                shipping.report(),
                machine,
                controller == null ? 0 : controller.state().config().revision());
    }

    static HostHealthReport machine(
            Instant now,
            DiskSpaceMonitor disks,
            StorageWiring storage,
            AlertService alerts,
            @Nullable CertificateManager certificates,
            List<SecurityAlarmLog.Alarm> alarms) {
        return new HostHealthReport(
                ChronoUnit.MICROS.between(Instant.EPOCH, now),
                disks.look(),
                certificates == null ? List.of() : certificates.ending(),
                alerts.mute(),
                storage.folder().flatMap(FolderChunkStore::bucket).map(ChunkStoreServer::bucket),
                storage.intake(disks),
                HandshakeLimiter.floods(),
                alarms);
    }
}
