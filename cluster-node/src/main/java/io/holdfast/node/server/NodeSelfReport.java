package io.holdfast.node.server;

import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.node.service.enrolment.CertificateManager;
import io.holdfast.node.service.status.AlertService;
import io.holdfast.node.stores.DiskSpaceMonitor;
import io.holdfast.replication.site.HostHealthReport;
import io.holdfast.replication.site.NodeSiteStatus;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Release;
import io.holdfast.transport.tls.HandshakeLimiter;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Builds the status that a node reports to the other nodes. */
final class NodeSelfReport {
    private final CoreWiring core;
    private final StorageWiring storage;
    private final AlertService alerts;
    private final CertificateManager certificates;
    private final DiskSpaceMonitor disks;

    NodeSelfReport(CoreWiring core, StorageWiring storage, AlertService alerts, CertificateManager certificates) {
        this.core = core;
        this.storage = storage;
        this.alerts = alerts;
        this.certificates = certificates;
        Path data = core.config.data();
        this.disks = new DiskSpaceMonitor(List.of(data, data.resolve("store"), data.resolve("catalog")), core.clock);
    }

    NodeSiteStatus status() {
        HostHealthReport machine = hostHealth();
        return new NodeSiteStatus(
                core.site,
                core.authority.role().name(),
                Optional.of(core.stateStore.lineage()),
                core.peerMonitor.lastContactMicros().orElse(0L),
                Release.CURRENT.toString(),
                storage.shipping.report(),
                machine,
                core.authority.driver().get().state().config().revision());
    }

    HostHealthReport hostHealth() {
        return new HostHealthReport(
                Micros.of(core.clock.instant()),
                disks.disks(),
                certificates.expiringSoon(),
                alerts.unsentAlerts(),
                storage.folderStore.flatMap(FolderChunkStore::bucketUploader).map(ChunkStoreServer::bucketState),
                storage.intake(disks),
                HandshakeLimiter.floods(),
                core.alarms.alarms());
    }
}
