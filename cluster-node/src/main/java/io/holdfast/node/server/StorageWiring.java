package io.holdfast.node.server;

import io.holdfast.catalog.CatalogDatabase;
import io.holdfast.catalog.PiecePresenceCheck;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.common.InputFiles;
import io.holdfast.common.config.ConfigException;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.NodeYamlEditor;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.site.SiteStateMachineDriver;
import io.holdfast.node.state.CatalogResponses;
import io.holdfast.node.state.NodeKeyringFiles;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.stores.DiskSpaceMonitor;
import io.holdfast.node.stores.PoolMemberRunner;
import io.holdfast.node.stores.StateBackupFile;
import io.holdfast.node.stores.StoreRepairService;
import io.holdfast.node.stores.StoreReplicationService;
import io.holdfast.node.vaults.SiteStores;
import io.holdfast.node.vaults.VaultAccess;
import io.holdfast.node.vaults.VaultFallback;
import io.holdfast.node.vaults.VaultFeeders;
import io.holdfast.replication.ship.ShipReport;
import io.holdfast.replication.ship.ShipStatus;
import io.holdfast.replication.site.HostHealthReport;
import io.holdfast.standard.Endpoint;
import io.holdfast.storage.service.ClientBudgets;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Wires and serves a node's chunk store and its catalog, as far as it has them. */
final class StorageWiring {
    final NodeKeyringFiles keyring;
    final Optional<FolderChunkStore> folderStore;
    final Optional<ChunkStore> store;

    /** The node's TLS identity for the storage role. */
    final Optional<TlsMaterial> tls;

    final StoreReplicationService shipping;
    final Optional<ClientBudgets> budgets;
    final Optional<CatalogDatabase> catalog;
    private final NodeConfig config;
    private final PrivateKey clusterKey;
    private final VaultAccess vaultAccess;
    private final VaultFallback vaultFallback;
    private final Supplier<List<Fact>> stateBackupFacts;
    private final Optional<PoolMemberRunner> poolMember;
    private final Optional<StoreRepairService> repair;

    StorageWiring(NodeParts parts, CoreWiring core, BooleanSupplier rehearsing, Consumer<String> onFatal)
            throws IOException, ConfigException {
        config = core.config;
        RaftClusterStateStore stateStore = core.stateStore;
        InstantSource clock = core.clock;
        ChunkStoreServer data = new ChunkStoreServer(parts, core);
        keyring = new NodeKeyringFiles(config, core.mbrFile, stateStore::lineage);
        folderStore = data.openStore(core.storeBinding);
        store = folderStore.map(opened -> opened);
        core.events.addListener(keyring); // before the store's listener, which copies the MBR file
        keyring.synchronize(stateStore.state());
        stateBackupFacts = data.startStateBackup(core.raft, stateStore, core.guard, core.events);
        tls = folderStore.isEmpty()
                ? Optional.empty()
                : Optional.of(TlsMaterial.load(config.storageIdentity().orElseThrow(), clock));
        tls.ifPresent(identity -> identity.setRevocations(core.revocations));
        shipping = parts.own(new StoreReplicationService(
                config.site(),
                store,
                folderStore.map(_ -> storageEndpoint()),
                stateStore,
                core.guard::max,
                core.cluster,
                tls.orElse(null),
                core.mbrFile::current,
                core.alarms,
                config.data().resolve("ship"),
                config.collection().grace(),
                clock,
                this::damageReport));
        clusterKey = ClusterFolderLayout.readClusterKey(config.identity());
        vaultAccess =
                new VaultAccess(core.cluster, clusterKey, config.data().resolve("vaults"), Bucket.Opener.INSTALLED);
        vaultFallback = parts.own(new VaultFallback(shipping.otherSiteStore(), stateStore::state, vaultAccess, clock));
        if (folderStore.isEmpty()) {
            poolMember = Optional.empty();
            repair = Optional.empty();
            budgets = Optional.empty();
        } else {
            TlsMaterial identity = tls.orElseThrow();
            PoolMemberRunner pooled = parts.own(new PoolMemberRunner(
                    folderStore.get(),
                    storageEndpoint(),
                    config.site(),
                    stateStore::state,
                    identity,
                    core.guard::max,
                    vaultFallback,
                    piece -> CatalogResponses.piece(core.rpcClients, stateStore.queries(), piece),
                    () -> core.authority.role() == SiteRole.BOOT,
                    config.data().resolve("grid"),
                    core.alarms,
                    clock));
            StoreRepairService repairs = parts.own(new StoreRepairService(
                    folderStore.get(),
                    storageEndpoint(),
                    config.site(),
                    stateStore,
                    pooled,
                    config.data().resolve("ship"),
                    clock));
            poolMember = Optional.of(pooled);
            repair = Optional.of(repairs);
            budgets =
                    Optional.of(data.serveStorage(folderStore.get(), repairs.verifier(), pooled, identity, rehearsing));
        }
        PiecePresenceCheck gate =
                ChunkStoreServer.presenceCheck(store, core.rpcClients, stateStore, core.site, core.authority);
        catalog = parts.own(new CatalogServer(config, core.tls, core.guard, gate, core.alarms, onFatal))
                .start(stateStore::state);
    }

    void startShipping(SiteStateMachineDriver controller) {
        poolMember.ifPresent(
                pooled -> shipping.start(controller, () -> pooled.updateGridMembership(controller.idleBackoff())));
    }

    void startScrubbing() {
        repair.ifPresent(StoreRepairService::start);
    }

    private ShipReport damageReport() {
        return repair.map(StoreRepairService::report)
                .map(report -> report.plus(new ShipReport(ShipStatus.CatchUp.NONE, List.of(), vaultFallback.notes())))
                .orElse(ShipReport.NONE);
    }

    VaultFeeders newVaults(CoreWiring core, BooleanSupplier mayExpire) throws IOException {
        RaftClusterStateStore stateStore = core.stateStore;
        String settings = NodeYamlEditor.portableSettings(InputFiles.readText(config.file()));
        VaultFeeders.RecordSource record = () -> new StateBackupFile(
                        config.node(),
                        core.clock.instant(),
                        core.guard.max(),
                        settings,
                        core.raft.readTail(stateStore.lineage()))
                .seal(clusterKey, new SecureRandom());
        return new VaultFeeders(
                new VaultFeeders.Node(
                        stateStore,
                        core.rpcClients,
                        SiteStores.of(store, store.map(_ -> storageEndpoint()), stateStore, core.rpcClients),
                        record,
                        core.authority::serves,
                        mayExpire,
                        config.collection().grace(),
                        config.data(),
                        core.storeBinding.storeFolder(),
                        config.mbr(),
                        core.clock),
                vaultAccess);
    }

    /** Returns the clients' upload status for the health report. Does not call the store, which may be blocked on its disk. */
    Optional<HostHealthReport.Intake> intake(DiskSpaceMonitor disks) {
        return budgets.flatMap(clients -> disks.diskOf(config.data().resolve("store"))
                .map(disk -> new HostHealthReport.Intake(
                        disk.folder(),
                        clients.isRefusingBackups(disk.freeBytes(), disk.totalBytes()),
                        clients.topSenders())));
    }

    Stream<Fact> healthFacts() {
        return Stream.concat(
                stateBackupFacts.get().stream(),
                folderStore.stream().map(store -> ChunkStoreServer.indexFact(config, store)));
    }

    private Endpoint storageEndpoint() {
        return config.listen().endpointAt(config.listen().storage().orElseThrow());
    }
}
