package io.holdfast.node.server;

import io.holdfast.catalog.PieceGate;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.bucket.BucketReport;
import io.holdfast.chunk.folder.BucketMover;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.chunk.gc.GcState;
import io.holdfast.chunk.gc.Verifier;
import io.holdfast.common.Alarms;
import io.holdfast.common.Listening;
import io.holdfast.common.config.ConfigException;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.OwnStore;
import io.holdfast.node.rehearsal.Rehearsals;
import io.holdfast.node.retention.Lifetimes;
import io.holdfast.node.site.SiteController;
import io.holdfast.node.state.ClusterLog;
import io.holdfast.node.state.Peers;
import io.holdfast.node.state.Pools;
import io.holdfast.node.state.RecordView;
import io.holdfast.node.stores.PoolMember;
import io.holdfast.node.stores.RecordCopier;
import io.holdfast.node.stores.StorageMoves;
import io.holdfast.node.stores.StoreCollectors;
import io.holdfast.node.view.Needs.Fact;
import io.holdfast.replication.pool.PoolService;
import io.holdfast.replication.raft.RaftHost;
import io.holdfast.replication.site.MachineReport;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import io.holdfast.storage.service.ClientBudgets;
import io.holdfast.storage.service.CollectorService;
import io.holdfast.storage.service.StorageLimits;
import io.holdfast.storage.service.StorageService;
import io.holdfast.transport.auth.ContextCheck;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens and serves the chunk store of a node that has one, and tells its catalog what is stored. */
final class DataServers {
    private static final Logger LOG = LoggerFactory.getLogger(DataServers.class);

    private final NodeConfig config;
    private final Consumer<AutoCloseable> started;

    /** @param started is given each part that must be closed when the node ends */
    DataServers(NodeConfig config, Consumer<AutoCloseable> started) {
        this.config = config;
        this.started = started;
    }

    static Fact index(NodeConfig config, ChunkStore store) {
        ChunkStore.Usage usage = store.usage();
        return new Fact.Index(config.node(), usage.frames(), usage.freeFrames());
    }

    /** What the node tells others of its store's bucket. */
    static MachineReport.Bucket bucket(BucketMover mover) {
        BucketReport report = mover.report();
        return new MachineReport.Bucket(
                mover.settings().location().toString(),
                report.trouble().map(BucketReport.Trouble::why).orElse(""),
                report.trouble()
                        .map(BucketReport.Trouble::since)
                        .or(report::waitingSince)
                        .map(since -> since.toEpochMilli() * 1_000)
                        .orElse(0L),
                report.waitingBytes());
    }

    Optional<FolderChunkStore> openStore(OwnStore ownStore) throws IOException, ConfigException {
        if (!config.is(NodeConfig.STORAGE)) {
            return Optional.empty();
        }
        FolderChunkStore store =
                FolderChunkStore.open(
                        ownStore.folder(),
                        new FolderChunkStore.Options(
                                FolderChunkStore.Options.DEFAULT.packBytes(),
                                new GcState.Config(
                                        config.collection().grace(), StoreCollectors.MAX_SKEW)));
        own(store);
        ownStore.remember(store.incarnation());
        store.findings().forEach(f -> LOG.warn("Store {}: {}", config.data(), f));
        store.tellOfIndex(what -> LOG.warn("Store {}: {}", config.data(), what));
        store.bucket().ifPresent(bucket -> bucket.start(news -> LOG.warn("{}", news)));
        return Optional.of(store);
    }

    /** What this node knows of its site, for the collector of its store (G4). */
    static CollectorService.Local here(
            Epoch epoch, ClusterLog log, SiteController controller, Rehearsals rehearsals) {
        if (controller == null || rehearsals == null) {
            return new CollectorService.Local(false, "BOOT", Set.of());
        }
        String role = controller.role();
        boolean settled =
                (role.equals("ACTIVE") || role.equals("STANDBY"))
                        && log.state().epoch().equals(epoch);
        return new CollectorService.Local(
                settled,
                settled || !(role.equals("ACTIVE") || role.equals("STANDBY"))
                        ? role
                        : role + " in epoch " + log.state().epoch(),
                rehearsals.isUnderWay() ? Set.of("a rehearsal") : Set.of());
    }

    /** @return its clients' budgets */
    ClientBudgets serveStorage(
            FolderChunkStore store,
            Verifier verifier,
            PoolMember member,
            TlsMaterial tls,
            EpochGuard guard,
            UUID cluster,
            Alarms alarms,
            Function<Epoch, CollectorService.Local> here)
            throws IOException {
        Set<String> devices = Set.copyOf(config.devices());
        StorageService service =
                own(
                        new StorageService(
                                store,
                                guard,
                                tls,
                                () -> devices,
                                StorageLimits.DEFAULT.sessionIdle(
                                        config.collection().sessionIdle()),
                                alarms));
        service.remembersIn(config.data().resolve("sent"));
        member.serves(service);
        CollectorService collector =
                own(
                        new CollectorService(
                                store,
                                verifier,
                                service,
                                guard,
                                cluster,
                                here.andThen(member::pinned),
                                InstantSource.system(),
                                alarms));
        own(
                GrpcServerHost.builder(tls)
                        .alarms(alarms)
                        .listen(address(config.listen().storage().orElseThrow()))
                        .service(service, StorageService.ROLES)
                        .service(collector, CollectorService.ROLES)
                        .service(
                                new PoolService(
                                        store,
                                        member.leveller(),
                                        member.grid()::census,
                                        new ContextCheck(cluster, guard, alarms)),
                                PoolService.ROLES)
                        .start());
        return service.budgets();
    }

    /**
     * Rows are applied only once the piece is durable at this site, wherever its storage runs. A piece
     * that was lost with its storage never will be, nor may one that has expired; their rows must not
     * hold up those behind them.
     */
    static PieceGate gate(
            Optional<ChunkStore> store,
            Peers peers,
            ClusterLog log,
            Site site,
            Supplier<SiteController> controller) {
        PieceGate durable = durableAt(store, peers, log, site);
        return header ->
                durable.isDurable(header)
                        || StorageMoves.isLost(log.state(), header)
                        || Lifetimes.isListedWithout(
                                log.state(), header, site, role(controller.get()));
    }

    private static String role(SiteController controller) {
        return controller == null ? "BOOT" : controller.role();
    }

    private static PieceGate durableAt(
            Optional<ChunkStore> store, Peers peers, ClusterLog log, Site site) {
        return header -> {
            // A store that has left its pool is given no more pieces.
            if (store.isPresent()
                    && (store.get().holds(header) || Pools.of(log.state()).isEmpty())) {
                return store.get().holds(header);
            }
            RecordView lookup = RecordView.in(log.state());
            for (var device : lookup.devices()) {
                Optional<Endpoint> endpoint = lookup.at(device.storage(), site);
                if (endpoint.isPresent()) {
                    if (peers.storage(endpoint.get()).keeps(new UUID(0, 0), header)) {
                        return true;
                    }
                }
            }
            return false;
        };
    }

    /** Keeps a copy of the record in the store, where the node has one. @return what is wrong with that */
    Supplier<List<Fact>> copyRecord(RaftHost raft, ClusterLog log, EpochGuard guard, RaftFan events)
            throws IOException {
        if (!config.is(NodeConfig.STORAGE)) {
            return List::of;
        }
        RecordCopier copier =
                own(
                        new RecordCopier(
                                config,
                                () -> raft.readTail(log.lineage()),
                                guard::max,
                                InstantSource.system()));
        events.to(copier);
        copier.start();
        return copier::facts;
    }

    private InetSocketAddress address(int port) {
        return new InetSocketAddress(Listening.host(config.listen().host()), port);
    }

    private <T extends AutoCloseable> T own(T part) {
        started.accept(part);
        return part;
    }
}
