package io.holdfast.node.service.status;

import io.holdfast.catalog.CatalogStatus;
import io.holdfast.common.SecurityAlarmLog;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.HealthView;
import io.holdfast.node.api.Level;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.ReconcileView;
import io.holdfast.node.api.RpoAtRisk;
import io.holdfast.node.api.SitesView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.api.VaultText;
import io.holdfast.node.api.VaultView;
import io.holdfast.node.continuous.ContinuousJobs;
import io.holdfast.node.health.MachineHealthChecks;
import io.holdfast.node.health.ProtectionHealthChecks;
import io.holdfast.node.jobs.DrProtectionRecorder;
import io.holdfast.node.jobs.JobDrainPlanner;
import io.holdfast.node.jobs.WaitReason;
import io.holdfast.node.merge.ReconcileReport;
import io.holdfast.node.plans.WarmCopies;
import io.holdfast.node.site.PeerMonitor;
import io.holdfast.node.site.SiteStateMachineDriver;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.PoolQueries;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.WriteAckWaiter;
import io.holdfast.node.stores.StoreReplicationService;
import io.holdfast.node.view.ReturnedSiteViews;
import io.holdfast.replication.ship.ShipStatus;
import io.holdfast.replication.site.NodeDescription;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.ReplicationStatus;
import io.holdfast.standard.CatalogResource;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.Micros;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Release;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.storage.client.StoreStatus;
import io.holdfast.transport.wire.RemoteException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Builds the cluster's status as this node sees it. Queries stores and catalogs in parallel, with a timeout. */
public final class StatusService {
    private static final long QUERY_TIMEOUT_MILLIS = 2_000;

    private final String nodeId;
    private final Site site;
    private final RaftClusterStateStore stateStore;
    private final PeerMonitor peerMonitor;
    private final NodeRpcClients rpcClients;
    private final Function<Endpoint, NodeApi> restClients;
    private final DrProtectionRecorder protectionRecorder;
    private final StoreReplicationService shipping;
    private final WriteAckWaiter ackWaiter;
    private final Supplier<Mbr> mbr;
    private final HealthCollector healthCollector;
    private final InstantSource clock;
    private final ContinuousJobs continuousJobs;
    private final Supplier<List<VaultView>> ownVaults;
    private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
    private final SiteStateMachineDriver controller;
    private final Supplier<Optional<String>> keyring;
    private final Supplier<Stream<WaitReason>> waitReasons;

    public StatusService(
            String nodeId,
            Site site,
            RaftClusterStateStore stateStore,
            PeerMonitor peerMonitor,
            NodeRpcClients rpcClients,
            Function<Endpoint, NodeApi> restClients,
            DrProtectionRecorder protectionRecorder,
            StoreReplicationService shipping,
            WriteAckWaiter ackWaiter,
            Supplier<Mbr> mbr,
            HealthCollector healthCollector,
            InstantSource clock,
            SiteStateMachineDriver controller,
            Supplier<Optional<String>> keyring,
            Supplier<Stream<WaitReason>> waitReasons,
            ContinuousJobs continuousJobs,
            Supplier<List<VaultView>> ownVaults) {
        this.ownVaults = ownVaults;
        this.continuousJobs = continuousJobs;
        this.nodeId = nodeId;
        this.site = site;
        this.stateStore = stateStore;
        this.peerMonitor = peerMonitor;
        this.rpcClients = rpcClients;
        this.restClients = restClients;
        this.protectionRecorder = protectionRecorder;
        this.shipping = shipping;
        this.ackWaiter = ackWaiter;
        this.mbr = mbr;
        this.healthCollector = healthCollector;
        this.clock = clock;
        this.controller = controller;
        this.keyring = keyring;
        this.waitReasons = waitReasons;
    }

    /** Returns the site whose catalogs this node reads when it serves a query itself. */
    public Site siteToRead(StateQueries queries) {
        return controller.state().mayCommand() ? queries.activeSite() : site;
    }

    // ---------------------------------------------------------------- status

    public StatusView status() {
        StateQueries before = stateStore.queries();
        var stores = CompletableFuture.supplyAsync(() -> stores(before), executor);
        var catalogs = CompletableFuture.supplyAsync(() -> catalogs(before), executor);
        peerMonitor.pollAll();
        // Read everything else after these have responded, so that it is current.
        CompletableFuture.allOf(stores, catalogs).join();
        ClusterState state = stateStore.state();
        StateQueries queries = StateQueries.of(state);
        // Read the role first, so that a new role is never shown with the previous epoch.
        String role = controller.role().name();
        Epoch epoch = controller.epoch();
        Site active = epoch.site();
        Mbr currentMbr = mbr.get();
        List<JobRecord> unprotected = state.unprotectedPieces().stream().toList();
        Optional<NodeAddress> leader = leader(currentMbr);
        ReplicationStatus repl = state.replicationStatus();
        RpoAtRisk atRisk = controller.isServing() ? ackWaiter.atRiskAfterSettling() : null;
        List<StatusView.Member> members = members(currentMbr, leader);
        Optional<NodeAddress> asked = leaderToAsk(leader, members);
        List<VaultView> vaults = vaults(asked);
        return new StatusView(
                needs(asked),
                currentMbr.cluster(),
                currentMbr.name(),
                currentMbr.profile(),
                nodeId,
                site.word(),
                role,
                active == Site.DR ? "DR" : "NORMAL",
                epoch.toString(),
                active.word(),
                stateStore.lineage(),
                leader.map(NodeAddress::id).orElse(null),
                replication(currentMbr, state),
                repl.sinceMicros() == 0 ? null : Moment.of(repl.sinceMicros()),
                peerMonitor.lastContactMicros().map(Moment::of).orElse(null),
                state.ackPolicy().word(),
                state.ackPolicy() == state.effectiveAckPolicy(),
                level(atRisk),
                atRisk == null || isNothingAtRisk(atRisk) ? null : atRisk,
                rpoSeconds(state, unprotected),
                stateStore.appliedIndex(),
                stateStore.protectedIndex(),
                members,
                stores.join(),
                catalogs.join(),
                clients(queries, active),
                state.openJobs().size(),
                unprotected.size(),
                currentMbr.nodes(Site.WITNESS).isEmpty() ? null : state.autoFailover() ? "on" : "off",
                currentMbr.nodes(Site.WITNESS).isEmpty()
                        ? null
                        : state.autoFailoverRequires().word(),
                notes(state, stores.join(), vaults),
                healthCollector.alarms().stream().map(StatusService::alarm).toList(),
                shipping.linkView(active, peerMonitor).orElse(null),
                controller.isServing() ? WaitReason.count(waitReasons.get()) : null,
                WarmCopies.views(queries, Micros.now(clock), continuousJobs::replicatedCheckpoint),
                vaults);
    }

    /** Some problems, such as a silent agent, are known to the leader alone. A node's question is not passed on. */
    private Optional<NodeAddress> leaderToAsk(Optional<NodeAddress> leader, List<StatusView.Member> members) {
        boolean canAsk = Caller.current().filter(Caller::isNode).isEmpty()
                && members.stream().anyMatch(m -> !m.node().equals(nodeId) && LeaderNeeds.canBeAsked(m));
        return leader.filter(_ -> canAsk);
    }

    private List<VaultView> vaults(Optional<NodeAddress> leader) {
        List<VaultView> own = ownVaults.get();
        if (own.isEmpty() || leader.isEmpty()) {
            return own;
        }
        Callable<List<VaultView>> ask = () -> {
            try {
                return restClients.apply(leader.get().rest()).vaults();
            } catch (ApiException _) {
                return own;
            }
        };
        return callAll(List.of(Map.entry(own, ask))).stream().findFirst().orElse(own);
    }

    private List<StatusView.Need> needs(Optional<NodeAddress> leader) {
        List<StatusView.Need> own = healthCollector.needs();
        return leader.map(node -> LeaderNeeds.addTo(
                        own,
                        node.id(),
                        executor.submit(
                                () -> restClients.apply(node.rest()).status().needs())))
                .orElse(own);
    }

    private static StatusView.Alarm alarm(SecurityAlarmLog.Alarm alarm) {
        return new StatusView.Alarm(
                alarm.subject(), alarm.kind(), alarm.count(), Moment.at(alarm.last()), alarm.message());
    }

    private String replication(Mbr currentMbr, ClusterState state) {
        if (currentMbr.nodes(PeerMonitor.counterpartOf(site)).isEmpty()) {
            return "NONE";
        }
        return state.replicationStatus().mode().name();
    }

    private static @Nullable Level level(@Nullable RpoAtRisk atRisk) {
        return atRisk == null ? null : isNothingAtRisk(atRisk) ? Level.PROTECTED : Level.UNPROTECTED;
    }

    private static boolean isNothingAtRisk(RpoAtRisk atRisk) {
        return atRisk.changes() == 0 && atRisk.bytes() == 0;
    }

    private double rpoSeconds(ClusterState state, List<JobRecord> unprotected) {
        long now = Micros.now(clock);
        long oldest =
                unprotected.stream().mapToLong(JobRecord::endedMicros).min().orElse(now);
        boolean behind = stateStore.isLeader() && stateStore.protectedIndex() < stateStore.appliedIndex();
        if (behind && state.replicationStatus().mode() != ReplicationStatus.Mode.SYNC) {
            oldest = Math.min(oldest, Math.max(1, state.replicationStatus().sinceMicros()));
        }
        Site active = controller.epoch().site();
        if (active != site && !controller.isServing()) {
            // Changes at the active site since it went silent may not have arrived.
            oldest = Math.min(oldest, peerMonitor.unreachableSinceMicros(active).orElse(oldest));
            if (peerMonitor.lastContactMicros().isEmpty()) {
                // It may have gone silent before this node started, at any time after its last
                // known job.
                oldest = Math.min(
                        oldest,
                        state.jobs().stream()
                                .mapToLong(JobRecord::openedMicros)
                                .max()
                                .orElse(oldest));
            }
        }
        return Math.max(0, (now - oldest) / 1e6);
    }

    private Optional<NodeAddress> leader(Mbr currentMbr) {
        return (stateStore.isLeader() ? Optional.of(nodeId) : controller.activeLeader()).flatMap(currentMbr::node);
    }

    private List<StatusView.Member> members(Mbr currentMbr, Optional<NodeAddress> leader) {
        List<StatusView.Member> members = new ArrayList<>();
        currentMbr
                .node(nodeId)
                .ifPresent(n -> members.add(member(
                        n,
                        site,
                        true,
                        controller.role().name(),
                        leader.filter(l -> l.id().equals(nodeId)).isPresent(),
                        controller.epoch().toString(),
                        stateStore.appliedIndex(),
                        Moment.at(clock.instant()),
                        Release.CURRENT.toString())));
        for (PeerMonitor.PeerStatus peer : peerMonitor.all()) {
            Optional<NodeDescription> d = peer.description();
            members.add(member(
                    peer.node(),
                    currentMbr.siteOf(peer.node().id()).orElse(site),
                    peer.reachable(),
                    peer.reachable() ? d.map(NodeDescription::state).orElse("UNKNOWN") : "UNKNOWN",
                    leader.filter(l -> l.id().equals(peer.node().id())).isPresent(),
                    d.flatMap(NodeDescription::promise).map(Epoch::toString).orElse(null),
                    d.map(NodeDescription::appliedIndex).orElse(-1L),
                    peer.lastSeenMicros() == 0 ? null : Moment.of(peer.lastSeenMicros()),
                    d.map(NodeDescription::version).orElse(null)));
        }
        return members;
    }

    private static StatusView.Member member(
            NodeAddress node,
            Site site,
            boolean reachable,
            String role,
            boolean leader,
            @Nullable String epoch,
            long applied,
            @Nullable Moment contact,
            @Nullable String version) {
        return new StatusView.Member(
                node.id(),
                site.word(),
                node.rest().toString(),
                reachable,
                node.isStorageNode() && role.equals("STANDBY") ? "STORAGE" : role,
                leader,
                epoch,
                applied,
                contact,
                version);
    }

    /**
     * Runs the calls in parallel. Each entry's key is the fallback result for a timeout, so that nothing disappears from the
     * status.
     */
    private <T> List<T> callAll(List<Map.Entry<T, Callable<T>>> calls) {
        List<T> answers = new ArrayList<>();
        try {
            for (Future<T> answer : executor.invokeAll(
                    calls.stream().map(Map.Entry::getValue).toList(), QUERY_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)) {
                answers.add(answer.isCancelled() ? calls.get(answers.size()).getKey() : answer.get());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException e) {
            throw new IllegalStateException("asking stores and catalogs failed", e);
        }
        return answers;
    }

    /** Returns a warning for each unreachable storage or catalog that this site would use if it were active. */
    public List<String> unreachableServices() {
        StateQueries queries = stateStore.queries();
        Map<String, BooleanSupplier> answers = new TreeMap<>();
        for (Endpoint at : NodeRpcClients.resolveAll(
                queries, queries.devices().stream().map(DeviceResource::storage).toList(), site)) {
            answers.put(
                    "storage " + at,
                    () -> PoolQueries.stores(queries.state(), at).stream()
                            .anyMatch(one -> store(site, one).reachable()));
        }
        for (Endpoint at : NodeRpcClients.resolveAll(queries, queries.catalogAddresses(), site)) {
            answers.put("catalog " + at, () -> catalog("", site, at).reachable());
        }
        List<Map.Entry<String, Callable<String>>> calls = new ArrayList<>();
        answers.forEach((who, asked) -> calls.add(Map.entry("", () -> asked.getAsBoolean() ? who : "")));
        List<String> alive = callAll(calls);
        return answers.keySet().stream()
                .filter(who -> !alive.contains(who))
                .map(who ->
                        "%s of site %s DOES NOT ANSWER: no backup or restore that needs it would work. Start it, or correct its address; see: holdfast replication list"
                                .formatted(who, site.word()))
                .toList();
    }

    /** Queries the sizes of each store of both sites, without grids and buckets. A store that does not respond within two seconds is reported as unreachable. */
    public List<StatusView.Store> stores() {
        return storeSizes(stateStore.queries());
    }

    private static StatusView.Store unreachable(Site where, Endpoint at) {
        return new StatusView.Store(where.word(), at.toString(), false, -1, -1, -1, -1, null, null, null);
    }

    private List<StatusView.Store> stores(StateQueries queries) {
        Duration timeout = Duration.ofMillis(QUERY_TIMEOUT_MILLIS);
        PoolGridStatus grids = PoolGridStatus.query(queries.state(), rpcClients, timeout, executor);
        return storeSizes(queries).stream()
                .map(grids::withGridStatus)
                .map(this::withBucket)
                .toList();
    }

    private List<StatusView.Store> storeSizes(StateQueries queries) {
        List<Map.Entry<StatusView.Store, Callable<StatusView.Store>>> calls = new ArrayList<>();
        List<Endpoint> storages =
                queries.devices().stream().map(DeviceResource::storage).toList();
        for (Site where : List.of(Site.LOCAL, Site.DR)) {
            for (Endpoint name : NodeRpcClients.resolveAll(queries, storages, where)) {
                for (Endpoint at : PoolQueries.stores(queries.state(), name)) {
                    calls.add(Map.entry(unreachable(where, at), () -> store(where, at)));
                }
            }
        }
        return callAll(calls);
    }

    private StatusView.Store withBucket(StatusView.Store store) {
        return healthCollector
                .bucketAt(Endpoint.parse(store.endpoint()).host())
                .map(bucket -> store.inBucket(new StatusView.Bucket(bucket.location(), bucket.waitingBytes())))
                .orElse(store);
    }

    private StatusView.Store store(Site where, Endpoint endpoint) {
        try {
            StoreStatus s = rpcClients.store(endpoint).status();
            return new StatusView.Store(
                    where.word(),
                    endpoint.toString(),
                    true,
                    s.frameBytes(),
                    s.frames(),
                    s.freeBytes(),
                    s.streams() == 0 ? -1 : s.streams(),
                    null,
                    null,
                    null);
        } catch (RemoteException e) {
            return unreachable(where, endpoint);
        }
    }

    private List<StatusView.CatalogState> catalogs(StateQueries queries) {
        List<Map.Entry<StatusView.CatalogState, Callable<StatusView.CatalogState>>> calls = new ArrayList<>();
        for (CatalogResource catalog : queries.catalogs()) {
            for (Site where : List.of(Site.LOCAL, Site.DR)) {
                queries.addressAt(catalog.address(), where)
                        .ifPresent(endpoint -> calls.add(Map.entry(
                                unreachable(catalog.name(), where, endpoint),
                                () -> catalog(catalog.name(), where, endpoint))));
            }
        }
        return callAll(calls);
    }

    private StatusView.CatalogState catalog(String name, Site where, Endpoint endpoint) {
        try {
            CatalogStatus s = rpcClients.catalog(endpoint).status();
            return new StatusView.CatalogState(name, where.word(), endpoint.toString(), true, s.pieces());
        } catch (RemoteException e) {
            return unreachable(name, where, endpoint);
        }
    }

    private static StatusView.CatalogState unreachable(String name, Site where, Endpoint endpoint) {
        return new StatusView.CatalogState(name, where.word(), endpoint.toString(), false, -1);
    }

    private static List<StatusView.ClientState> clients(StateQueries queries, Site active) {
        List<StatusView.ClientState> clients = new ArrayList<>();
        for (StateQueries.Client client : queries.clients()) {
            Optional<String> why = queries.noBackupReason(client, active);
            clients.add(new StatusView.ClientState(
                    client.id(),
                    client.name(),
                    client.view().critical() ? "critical" : "non-critical",
                    client.view().retired() ? "RETIRED" : why.isPresent() ? "SUSPENDED" : "ACTIVE",
                    why.orElse(null),
                    queries.addressAt(client.view().address(), active)
                            .map(Endpoint::toString)
                            .orElse(null)));
        }
        return clients;
    }

    /** Returns notes on unusual conditions that need no immediate action. */
    private static List<String> notes(ClusterState state, List<StatusView.Store> stores, List<VaultView> vaults) {
        List<String> notes = new ArrayList<>();
        vaults.forEach(vault -> VaultText.rescued(vault).ifPresent(notes::add));
        if (state.hasOneSite()) {
            notes.add(
                    "UNPROTECTED: this cluster has one site, and %s lost with it. Next: holdfast site add dr --host HOST"
                            .formatted(
                                    state.resources(Resource.Type.VAULT).isEmpty()
                                            ? "its backups are"
                                            : "what no vault has is"));
        }
        state.abandonedSite()
                .ifPresent(a -> notes.add(
                        "Site %s is abandoned since %s: after the undo period (undeleteSeconds in node.yml), expired data is deleted without waiting for it"
                                .formatted(
                                        a.site().word(),
                                        Moment.of(a.timeMicros()).iso())));
        PoolQueries.all(state).stream()
                .filter(pool -> !pool.state().equals("steady"))
                .forEach(pool -> notes.add("The pool at %s is %s, to have %s as members; see: holdfast storage pool"
                        .formatted(
                                pool.storage(),
                                pool.state(),
                                String.join(", ", pool.goal().nodes()))));
        notes.addAll(PoolGridStatus.notes(PoolQueries.all(state), stores));
        notes.addAll(JobDrainPlanner.statusLines(StateQueries.of(state)));
        MachineHealthChecks.takeoverNote(StateQueries.of(state)).ifPresent(notes::add);
        notes.addAll(ProtectionHealthChecks.notes(StateQueries.of(state)));
        return notes;
    }

    // ---------------------------------------------------------------- health

    HealthView health() {
        Map<String, String> checks = new TreeMap<>();
        checks.put("raft", stateStore.state().isSeeded() ? "ok" : "the cluster state is not loaded yet");
        checks.put("site", controller.problem().isEmpty() ? "ok" : controller.problem());
        checks.put("shipping", shipping.healthText());
        boolean writable = controller.isServing() && stateStore.state().isSeeded();
        return new HealthView(
                "UP",
                nodeId,
                site.word(),
                controller.role().name(),
                controller.epoch().toString(),
                writable,
                checks,
                mbr.get().revision() > 1 ? SitesView.of(mbr.get()) : null,
                keyring.get().orElse(null));
    }

    // ---------------------------------------------------------------- reconcile

    /** Returns the progress of the other site's return after a failover, as the active leader knows it. */
    public ReconcileView reconcile() {
        ClusterState state = stateStore.state();
        ShipStatus.CatchUp catchUp = shipping.siteReport(site, peerMonitor).catchUp();
        return ReturnedSiteViews.lastForcedFailover(state)
                .map(change -> ReconcileReport.view(
                        state,
                        change,
                        reconcileStage(state, change.epoch().site().peer(), catchUp),
                        protectionRecorder::isShownProtected,
                        catchUp))
                .orElseGet(() -> ReconcileReport.withoutReturn(state));
    }

    private String reconcileStage(ClusterState state, Site returned, ShipStatus.CatchUp catchUp) {
        if (state.epoch().site() == returned) {
            return "DONE";
        }
        List<NodeDescription> nodes = peerMonitor.answersAt(returned).toList();
        if (nodes.isEmpty()) {
            return "WAITING";
        }
        if (!nodes.stream().allMatch(node -> node.hasRole(SiteRole.STANDBY))) {
            return "RECONCILING";
        }
        return state.replicationStatus().mode() == ReplicationStatus.Mode.SYNC
                        && catchUp.done()
                        && protectionRecorder.areAllShownProtected(state)
                        && !continuousJobs.awaitsReturnedCheckpoints(state)
                ? "DONE"
                : "CATCHUP";
    }

    /** Returns the other nodes that responded to the last poll. */
    public List<NodeAddress> reachableNodes() {
        return peerMonitor.all().stream()
                .filter(PeerMonitor.PeerStatus::reachable)
                .map(PeerMonitor.PeerStatus::node)
                .toList();
    }

    public void close() {
        executor.shutdownNow();
    }
}
