package io.holdfast.node.server;

import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.common.config.ConfigException;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.NodeStoreBinding;
import io.holdfast.node.state.CatalogResponses;
import io.holdfast.node.state.IdleBackoff;
import io.holdfast.node.state.MasterBackupRecordFile;
import io.holdfast.node.state.NodeKeyringFiles;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.stores.DiskSpaceMonitor;
import io.holdfast.node.stores.PoolMemberRunner;
import io.holdfast.node.stores.StoreRepairService;
import io.holdfast.node.stores.StoreReplicationService;
import io.holdfast.node.view.HealthChecks.Fact;
import io.holdfast.replication.raft.RaftHost;
import io.holdfast.replication.site.HostHealthReport;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Mbr;
import io.holdfast.storage.service.ClientBudgets;
import io.holdfast.storage.service.GcService;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.RevocationList;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Wires the services around a node's chunk store, in method order. Starts nothing on a node without a store. */
final class StorageWiring {
    private final NodeConfig config;
    private final Consumer<AutoCloseable> started;
    private final ChunkStoreServer data;
    private final RaftClusterStateStore log;
    private final EpochGuard guard;
    private final Supplier<Mbr> mbr;
    private final NodeKeyringFiles keyring;
    private final SecurityAlarmSink alarms;
    private final InstantSource clock;

    private Optional<FolderChunkStore> folder = Optional.empty();
    private Optional<TlsMaterial> tls = Optional.empty();
    private Optional<StoreRepairService> care = Optional.empty();
    private Optional<ClientBudgets> budgets = Optional.empty();
    private Supplier<List<Fact>> copying = List::of;
    private Consumer<IdleBackoff> begin = _ -> {};

    /** @param started is given each part that must be closed when the node ends */
    StorageWiring(
            NodeConfig config,
            Consumer<AutoCloseable> started,
            RaftClusterStateStore log,
            EpochGuard guard,
            MasterBackupRecordFile mbrFile,
            SecurityAlarmSink alarms,
            InstantSource clock) {
        this.config = config;
        this.started = started;
        this.data = new ChunkStoreServer(config, started, clock);
        this.log = log;
        this.guard = guard;
        this.mbr = mbrFile::current;
        this.keyring = new NodeKeyringFiles(config, mbrFile, log::lineage);
        this.alarms = alarms;
        this.clock = clock;
    }

    /** Opens the store, and keeps a copy of the cluster state in it, and the node's keyring up to date. */
    void open(
            NodeStoreBinding ownStore,
            RaftHost raft,
            RaftEventFanout events,
            RevocationList revocations)
            throws IOException, ConfigException {
        folder = data.openStore(ownStore);
        events.to(keyring); // before the store's listener, which copies the MBR file
        keyring.follow(log.state());
        copying = data.copyRecord(raft, log, guard, events);
        if (folder.isPresent()) {
            tls = Optional.of(TlsMaterial.load(config.storageIdentity().orElseThrow(), clock));
            tls.get().obey(revocations);
        }
    }

    /** What ships it to the other site; not started. */
    StoreReplicationService ship(UUID cluster) {
        return own(
                new StoreReplicationService(
                        config.site(),
                        folder.map(store -> store),
                        folder.map(_ -> served()),
                        log,
                        guard::max,
                        cluster,
                        tls.orElse(null),
                        mbr,
                        alarms,
                        config.data().resolve("ship"),
                        config.collection().grace(),
                        clock));
    }

    /** Lets agents, nodes and other storages come. */
    void serve(
            StoreReplicationService shipping,
            NodeRpcClients peers,
            Function<Epoch, GcService.Local> here)
            throws IOException {
        if (folder.isEmpty()) {
            return;
        }
        TlsMaterial identity = tls.orElseThrow();
        PoolMemberRunner pooled =
                own(
                        new PoolMemberRunner(
                                folder.get(),
                                served(),
                                config.site(),
                                log::state,
                                identity,
                                guard::max,
                                shipping.other(),
                                piece ->
                                        CatalogResponses.piece(
                                                peers, StateQueries.in(log.state()), piece),
                                () -> here.apply(guard.max()).role().equals("BOOT"),
                                config.data().resolve("grid"),
                                alarms,
                                clock));
        begin = backoff -> shipping.alongside(() -> pooled.follow(backoff));
        StoreRepairService own =
                own(
                        new StoreRepairService(
                                folder.get(),
                                served(),
                                config.site(),
                                log,
                                shipping,
                                pooled,
                                config.data().resolve("ship"),
                                clock));
        care = Optional.of(own);
        ClientBudgets clients =
                data.serveStorage(
                        folder.get(),
                        own.verifier(),
                        pooled,
                        identity,
                        guard,
                        identity.identity().cluster(),
                        alarms,
                        here);

        budgets = Optional.of(clients);
    }

    /** What the node tells others of its store's clients. Asks the store nothing: that may be waiting for its disk. */
    Optional<HostHealthReport.Intake> intake(DiskSpaceMonitor disks) {
        return budgets.flatMap(clients ->
                disks.diskOf(config.data().resolve("store"))
                        .map(disk ->
                                new HostHealthReport.Intake(
                                        disk.folder(),
                                        clients.refuses(disk.freeBytes(), disk.totalBytes()),
                                        clients.most())));
    }

    /** Begins what runs by itself. */
    void start(IdleBackoff backoff) {
        care.ifPresent(StoreRepairService::start);
        begin.accept(backoff);
    }

    NodeKeyringFiles keyring() {
        return keyring;
    }

    Optional<ClientBudgets> budgets() {
        return budgets;
    }

    Optional<FolderChunkStore> folder() {
        return folder;
    }

    /** The certificate of role storage. */
    Optional<TlsMaterial> tls() {
        return tls;
    }

    /** The facts for the health checks. */
    Stream<Fact> facts() {
        return Stream.concat(
                copying.get().stream(),
                folder.stream().map(store -> ChunkStoreServer.index(config, store)));
    }

    private Endpoint served() {
        return config.listen().at(config.listen().storage().orElseThrow());
    }

    private <T extends AutoCloseable> T own(T part) {
        started.accept(part);
        return part;
    }
}
