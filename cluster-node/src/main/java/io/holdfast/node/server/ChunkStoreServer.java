package io.holdfast.node.server;

import io.holdfast.catalog.PiecePresenceCheck;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.bucket.BucketSyncStatus;
import io.holdfast.chunk.folder.BucketUploader;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.chunk.gc.GcState;
import io.holdfast.chunk.gc.StoreVerifier;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.common.config.ConfigException;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.NodeStoreBinding;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.node.retention.RetentionService;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.PoolQueries;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.stores.PoolMemberRunner;
import io.holdfast.node.stores.StateBackupWriter;
import io.holdfast.node.stores.StorageFailoverManager;
import io.holdfast.node.stores.StoreGcClients;
import io.holdfast.replication.pool.PoolService;
import io.holdfast.replication.raft.RaftHost;
import io.holdfast.replication.site.HostHealthReport;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Site;
import io.holdfast.storage.service.ClientBudgets;
import io.holdfast.storage.service.GcService;
import io.holdfast.storage.service.PoolTaskService;
import io.holdfast.storage.service.StorageLimits;
import io.holdfast.storage.service.StorageService;
import io.holdfast.transport.auth.RequestContextCheck;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens and serves a node's chunk store, if it has one, and lets the catalog check which pieces are stored. */
final class ChunkStoreServer {
    private static final Logger LOG = LoggerFactory.getLogger(ChunkStoreServer.class);

    private final NodeConfig config;
    private final NodeParts parts;
    private final CoreWiring core;

    ChunkStoreServer(NodeParts parts, CoreWiring core) {
        this.config = core.config;
        this.parts = parts;
        this.core = core;
    }

    static Fact indexFact(NodeConfig config, ChunkStore store) {
        ChunkStore.Usage usage = store.usage();
        return new Fact.Index(config.node(), usage.frames(), usage.freeFrames());
    }

    /** Returns the state of the store's bucket for this node's health report. */
    static HostHealthReport.BucketState bucketState(BucketUploader uploader) {
        BucketSyncStatus report = uploader.status();
        return new HostHealthReport.BucketState(
                uploader.settings().location().toString(),
                report.trouble().map(BucketSyncStatus.SyncError::why).orElse(""),
                report.trouble()
                        .map(BucketSyncStatus.SyncError::since)
                        .or(report::waitingSince)
                        .map(since -> Micros.of(since))
                        .orElse(0L),
                report.waitingBytes(),
                report.lacksLock());
    }

    Optional<FolderChunkStore> openStore(NodeStoreBinding storeBinding) throws IOException, ConfigException {
        if (!config.hasRole(NodeConfig.STORAGE_ROLE)) {
            return Optional.empty();
        }
        FolderChunkStore store = FolderChunkStore.open(
                storeBinding.storeFolder(),
                new FolderChunkStore.Options(
                        FolderChunkStore.Options.DEFAULT.packBytes(),
                        new GcState.Config(config.collection().grace(), StoreGcClients.MAX_SKEW)));
        parts.own(store);
        storeBinding.bind(store.incarnation());
        store.findings().forEach(f -> LOG.warn("Store {}: {}", config.data(), f));
        store.setIndexListener(what -> LOG.warn("Store {}: {}", config.data(), what));
        store.bucketUploader().ifPresent(bucket -> bucket.start(news -> LOG.warn("{}", news)));
        return Optional.of(store);
    }

    /** Returns this node's view of its site, for its store's garbage collector (rule G4 in GC.md). */
    private GcService.Local localGcState(Epoch epoch, boolean rehearsing) {
        RaftClusterStateStore stateStore = core.stateStore;
        SiteRole role = core.authority.role();
        boolean settled = role.isSettled() && stateStore.state().epoch().equals(epoch);
        return new GcService.Local(
                settled,
                settled || !role.isSettled()
                        ? role.name()
                        : role + " in epoch " + stateStore.state().epoch(),
                rehearsing ? Set.of("a rehearsal") : Set.of());
    }

    /** Starts the storage, GC and pool services, and returns the per-client budgets. */
    ClientBudgets serveStorage(
            FolderChunkStore store,
            StoreVerifier verifier,
            PoolMemberRunner member,
            TlsMaterial tls,
            BooleanSupplier rehearsing)
            throws IOException {
        EpochGuard guard = core.guard;
        UUID cluster = tls.identity().cluster();
        SecurityAlarmSink alarms = core.alarms;
        Set<String> devices = Set.copyOf(config.devices());
        StorageService service = parts.own(new StorageService(
                store,
                guard,
                tls,
                () -> devices,
                StorageLimits.of(config.streams(), config.collection().sessionIdle()),
                alarms));
        service.persistBudgetsTo(config.data().resolve("sent"));
        member.attach(service);
        GcService collector = parts.own(new GcService(
                store,
                verifier,
                service,
                guard,
                cluster,
                epoch -> member.withPoolPins(localGcState(epoch, rehearsing.getAsBoolean())),
                core.clock,
                alarms));
        member.grid().registerCollector(collector);
        RequestContextCheck check = new RequestContextCheck(cluster, guard, alarms);
        parts.own(GrpcServerHost.builder(tls)
                .alarms(alarms)
                .listen(core.address(config.listen().storage().orElseThrow()))
                .service(service, StorageService.ROLES)
                .service(collector, GcService.ROLES)
                .service(new PoolService(store, member.rebalancer(), member.grid(), check), PoolService.ROLES)
                .service(new PoolTaskService(member.grid()::execute, check), PoolTaskService.ROLES)
                .start());
        return service.budgets();
    }

    /**
     * Returns the check that delays a catalog row until its backup is durable at this site. Lost or expired backups may never
     * become durable, so they pass, and do not block later rows.
     */
    static PiecePresenceCheck presenceCheck(
            Optional<ChunkStore> store,
            NodeRpcClients rpcClients,
            RaftClusterStateStore stateStore,
            Site site,
            SiteAuthority authority) {
        PiecePresenceCheck durable = durableAt(store, rpcClients, stateStore, site);
        return header -> durable.isDurable(header)
                || StorageFailoverManager.isLost(stateStore.state(), header)
                || RetentionService.acceptsRowWithoutPiece(stateStore.state(), header, site, authority.role());
    }

    private static PiecePresenceCheck durableAt(
            Optional<ChunkStore> store, NodeRpcClients rpcClients, RaftClusterStateStore stateStore, Site site) {
        return header -> {
            // A store that has left its pool is given no more pieces.
            if (store.isPresent()
                    && (store.get().holds(header)
                            || PoolQueries.all(stateStore.state()).isEmpty())) {
                return store.get().holds(header);
            }
            StateQueries queries = stateStore.queries();
            for (var device : queries.devices()) {
                Optional<Endpoint> endpoint = queries.addressAt(device.storage(), site);
                if (endpoint.isPresent()) {
                    if (rpcClients.storage(endpoint.get()).hasCommitted(new UUID(0, 0), header)) {
                        return true;
                    }
                }
            }
            return false;
        };
    }

    /**
     * Starts keeping a copy of the cluster state in the node's store, if it has one.
     *
     * @return a supplier of health facts about that copy
     */
    Supplier<List<Fact>> startStateBackup(
            RaftHost raft, RaftClusterStateStore stateStore, EpochGuard guard, RaftEventFanout events)
            throws IOException {
        if (!config.hasRole(NodeConfig.STORAGE_ROLE)) {
            return List::of;
        }
        StateBackupWriter copier = parts.own(
                new StateBackupWriter(config, () -> raft.readTail(stateStore.lineage()), guard::max, core.clock));
        events.addListener(copier);
        copier.start();
        return copier::facts;
    }
}
