package io.holdfast.node.service.status;

import com.google.common.base.Suppliers;
import io.holdfast.common.SecurityAlarmLog;
import io.holdfast.modeswitch.AckPolicy;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.node.api.NeedSeverity;
import io.holdfast.node.api.RpoAtRisk;
import io.holdfast.node.api.StatusView.Need;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.health.BackupFreshnessCache;
import io.holdfast.node.health.BackupMarkHealthChecks;
import io.holdfast.node.health.GroupRestoreHealthChecks;
import io.holdfast.node.health.GuestHealthChecks;
import io.holdfast.node.health.HealthChecks;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.node.health.LateBackupHealthChecks;
import io.holdfast.node.health.MachineHealthChecks;
import io.holdfast.node.health.PlanHealthChecks;
import io.holdfast.node.health.PoolHealthChecks;
import io.holdfast.node.health.ProtectionHealthChecks;
import io.holdfast.node.health.SpaceHealthChecks;
import io.holdfast.node.site.PeerMonitor;
import io.holdfast.node.site.SiteStateMachineDriver;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.WriteAckWaiter;
import io.holdfast.node.stores.StoreReplicationService;
import io.holdfast.replication.ship.ShipReport;
import io.holdfast.replication.site.HostHealthReport;
import io.holdfast.replication.site.NodeDescription;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DivergenceReport;
import io.holdfast.replication.state.FailedOverStorage;
import io.holdfast.replication.state.ReplicationStatus;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.Micros;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Site;
import io.holdfast.transport.tls.HandshakeLimiter.Flood;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Collects the facts for {@link HealthChecks}: from the cluster state, this node, and the other nodes' last reports. No RPCs. */
public final class HealthCollector {
    private final String nodeId;
    private final Site site;
    private final RaftClusterStateStore stateStore;
    private final PeerMonitor peerMonitor;
    private final StoreReplicationService shipping;
    private final WriteAckWaiter ackWaiter;
    private final Supplier<Mbr> mbr;
    private final SiteStateMachineDriver controller;
    private final Supplier<HostHealthReport> hostHealth;
    private final List<HealthSource> sources;
    private final SecurityAlarmLog alarms;
    private final InstantSource clock;

    /**
     * @param hostHealth this node's own report
     * @param sources the components that contribute further facts
     */
    public HealthCollector(
            String nodeId,
            Site site,
            RaftClusterStateStore stateStore,
            PeerMonitor peerMonitor,
            StoreReplicationService shipping,
            WriteAckWaiter ackWaiter,
            Supplier<Mbr> mbr,
            SiteStateMachineDriver controller,
            Supplier<HostHealthReport> hostHealth,
            List<HealthSource> sources,
            SecurityAlarmLog alarms,
            InstantSource clock) {
        this.nodeId = nodeId;
        this.site = site;
        this.stateStore = stateStore;
        this.peerMonitor = peerMonitor;
        this.shipping = shipping;
        this.ackWaiter = ackWaiter;
        this.mbr = mbr;
        this.controller = controller;
        this.hostHealth = hostHealth;
        this.sources = List.copyOf(sources);
        this.alarms = alarms;
        this.clock = clock;
    }

    /** Returns the problems that need attention, most urgent first. */
    List<Need> needs() {
        return needs(alarms());
    }

    /** Like {@link #needs()}, with only this node's alarms, since each node sends the alerts for its own. */
    List<Need> needsWithOwnAlarms() {
        return needs(alarms.alarms());
    }

    /** The alarms last reported by all nodes, since an attacker may target any of them. */
    List<SecurityAlarmLog.Alarm> alarms() {
        return SecurityAlarmLog.merge(Stream.concat(
                alarms.alarms().stream(),
                peerMonitor.all().stream()
                        .flatMap(peer -> peer.description().stream())
                        .flatMap(node -> node.machine().alarms().stream())));
    }

    private List<Need> needs(List<SecurityAlarmLog.Alarm> raised) {
        ClusterState state = stateStore.state();
        long now = Micros.now(clock);
        if (controller.state().config().isOwnSiteLeaving()) {
            return HealthChecks.evaluate(List.of(new Fact.Leaving(site, true)), now);
        }
        List<Fact> facts = new ArrayList<>();
        addSiteFacts(facts, state);
        for (Site where : List.of(Site.LOCAL, Site.DR)) {
            ShipReport report = shipping.siteReport(where, peerMonitor);
            report.damage().forEach(d -> facts.add(new Fact.Damage(where, d)));
            report.notes().forEach(d -> facts.add(new Fact.Damage(where, d)));
        }
        facts.addAll(PoolHealthChecks.facts(StateQueries.of(state)));
        sources.stream()
                .flatMap(HealthSource::facts)
                .filter(f -> !(f instanceof Fact.Unanswered silent) || shouldReport(silent))
                .forEach(facts::add);
        addNodeFacts(facts, state);
        StateQueries queries = StateQueries.of(state);
        facts.addAll(BackupFreshnessCache.facts(queries, clock.instant()));
        facts.addAll(GroupRestoreHealthChecks.facts(state, now));
        PlanHealthChecks.facts(queries, now).forEach(facts::add);
        facts.addAll(BackupMarkHealthChecks.facts(queries));
        facts.addAll(MachineHealthChecks.facts(queries));
        facts.addAll(LateBackupHealthChecks.facts(state));
        facts.addAll(GuestHealthChecks.facts(queries));
        facts.addAll(ProtectionHealthChecks.facts(queries, clock.instant()));
        Supplier<Set<String>> devices = Suppliers.memoize(() -> deviceSubjects(queries));
        raised.forEach(a -> facts.add(new Fact.Alarm(
                a.subject(),
                devices.get().contains(a.subject()),
                a.kind(),
                a.count(),
                Micros.of(a.last()),
                queries.withDisplayNames(a.message()))));
        return HealthChecks.evaluate(facts, now).stream()
                .sorted(NeedSeverity.WORST_FIRST)
                .toList();
    }

    /** Returns the alarm subjects of all device clients. */
    private static Set<String> deviceSubjects(StateQueries queries) {
        return queries.clients().stream()
                .filter(client -> client.view().isDevice())
                .map(client -> "client " + client.name())
                .collect(Collectors.toSet());
    }

    /** Only the leader queries storages and catalogs. If their node is unreachable, the node is reported instead. */
    private boolean shouldReport(Fact.Unanswered silent) {
        return controller.isServing()
                && peerMonitor.all().stream()
                        .noneMatch(s -> !s.reachable()
                                && s.node().host().equals(silent.endpoint().host()));
    }

    private void addSiteFacts(List<Fact> facts, ClusterState state) {
        SiteRole role = controller.state().role();
        if (role == SiteRole.AWAIT_CONFIRM && mbr.get().has(Site.DR) && !isActiveElsewhere()) {
            facts.add(new Fact.UnconfirmedSite(
                    site,
                    mbr.get().nodes(site.peer()).stream().map(NodeAddress::id).toList(),
                    !state.isSeeded()));
        }
        Site active = controller.epoch().site();
        boolean beside = role == SiteRole.STANDBY || role == SiteRole.WITNESS;
        if (beside && active != site && state.isSeeded()) {
            peerMonitor
                    .unreachableSinceMicros(active)
                    .ifPresent(since -> facts.add(new Fact.ActiveSilent(
                            active,
                            since,
                            state.autoFailover()
                                    && !mbr.get().nodes(Site.WITNESS).isEmpty(),
                            peerMonitor.membersAt(active).stream().anyMatch(node -> node.lastSeenMicros() > 0))));
        }
        mbr.get().leaving().ifPresent(leaves -> facts.add(new Fact.Leaving(leaves, false)));
        if (controller.state().mayCommand()
                && mbr.get().has(Site.DR)
                && state.replicationStatus().mode() != ReplicationStatus.Mode.SYNC) {
            RpoAtRisk risk = ackWaiter.atRisk();
            facts.add(new Fact.AtRisk(
                    controller.state().replication().name(),
                    risk.since().micros(),
                    risk.changes(),
                    state.unprotectedPieces().size(),
                    risk.bytes(),
                    state.effectiveAckPolicy() == AckPolicy.PROTECTION && ackWaiter.isOtherSiteAway(),
                    Optional.of(site.peer())
                            .filter(s ->
                                    peerMonitor.membersAt(s).stream().noneMatch(PeerMonitor.PeerStatus::reachable))));
        }
        if (Set.of(ReplicationStatus.Mode.SYNC, ReplicationStatus.Mode.CATCHUP)
                        .contains(state.replicationStatus().mode())
                && (active == site || peerMonitor.unreachableSinceMicros(active).isEmpty())) {
            Fact.NotShipped.of(state).ifPresent(facts::add);
        }
        if (role == SiteRole.FENCED || role == SiteRole.RECONCILING) {
            facts.add(new Fact.Fenced(
                    site, controller.epoch().toString(), controller.epoch().site()));
        }
        if (!controller.problem().isEmpty() && role != SiteRole.ACTIVE && role != SiteRole.STANDBY) {
            facts.add(new Fact.Stuck(nodeId, controller.problem()));
        }
        state.failedOverStorages().stream()
                .filter(FailedOverStorage::isActive)
                .map(m -> new Fact.StorageLost(m.storage().toString(), m.sinceMicros(), m.servedAt()))
                .forEach(facts::add);
        state.divergenceReports().stream()
                .filter(DivergenceReport::isOpen)
                .map(r -> new Fact.Returned(r.epoch().site(), r.resources().size()))
                .forEach(facts::add);
    }

    /** Whether another node is ACTIVE. With a witness, the active site's followers stay in AWAIT_CONFIRM permanently. */
    private boolean isActiveElsewhere() {
        return peerMonitor.all().stream()
                .filter(PeerMonitor.PeerStatus::reachable)
                .flatMap(s -> s.description().stream())
                .anyMatch(node -> node.hasRole(SiteRole.ACTIVE));
    }

    private static Fact bucketFact(
            NodeAddress node,
            HostHealthReport report,
            ClusterState state,
            List<SpaceHealthChecks.HeavySender> senders) {
        return new Fact.BucketState(
                node.id(),
                report.bucket(),
                StateQueries.of(state).devices().stream()
                        .filter(device -> node.isNamedBy(device.storage().host()))
                        .filter(_ -> node.roles().contains(NodeConfig.STORAGE_ROLE))
                        .toList(),
                senders);
    }

    /** Finds the clients that upload the most, including the last reports of unreachable nodes. */
    private List<SpaceHealthChecks.HeavySender> heavySenders(HostHealthReport own, ClusterState state) {
        List<HostHealthReport> all = new ArrayList<>(List.of(own));
        peerMonitor.all().forEach(peer -> peer.description().ifPresent(description -> all.add(description.machine())));
        return SpaceHealthChecks.topSenders(
                state, all, StoreReplicationService.recentlyRevokedClients(state, clock.instant()));
    }

    private static Fact floodFact(String node, Flood flood, ClusterState state) {
        StateQueries queries = StateQueries.of(state);
        List<String> there = queries.clients().stream()
                .map(StateQueries.Client::view)
                .filter(client -> Stream.concat(Stream.of(client.address()), client.drAddress().stream())
                        .anyMatch(at -> at.host().equals(flood.from())))
                .map(ClientResource::name)
                .toList();
        return new Fact.Flooded(
                node,
                new Flood(flood.port(), flood.from(), queries.displayName(flood.who())),
                there.size() == 1 ? Optional.of(there.getFirst()) : Optional.empty());
    }

    /** The bucket of the store at a host, as its node has last reported it. */
    Optional<HostHealthReport.BucketState> bucketAt(String host) {
        Optional<String> node = mbr.get().nodeAt(host).map(NodeAddress::id);
        return node.equals(Optional.of(nodeId))
                ? hostHealth.get().bucket()
                : peerMonitor.all().stream()
                        .filter(peer -> peer.reachable()
                                && node.equals(Optional.of(peer.node().id())))
                        .flatMap(peer -> peer.description().stream())
                        .findFirst()
                        .flatMap(description -> description.machine().bucket());
    }

    /** Adds facts about each node's reachability, disks, clock and certificates. */
    private void addNodeFacts(List<Fact> facts, ClusterState state) {
        HostHealthReport own = hostHealth.get();
        Map<String, Long> ahead = new TreeMap<>(Map.of(nodeId, 0L));
        Map<String, HostHealthReport.ExpiringCertificate> certificates = new TreeMap<>();
        List<SpaceHealthChecks.HeavySender> senders = heavySenders(own, state);
        List<Fact> disks = new ArrayList<>(SpaceHealthChecks.disks(nodeId, own, senders));
        mbr.get().node(nodeId).ifPresent(node -> facts.add(bucketFact(node, own, state, senders)));
        own.floods().forEach(f -> facts.add(floodFact(nodeId, f, state)));
        own.unsentAlerts().forEach(m -> facts.add(new Fact.UnsentAlert(nodeId, m)));
        own.certificates().forEach(c -> certificates.put(c.name(), c));
        for (PeerMonitor.PeerStatus peer : peerMonitor.all()) {
            String node = peer.node().id();
            if (!peer.reachable()) {
                Site where = mbr.get().siteOf(node).orElse(site);
                if (!state.isAbandoned(where)) {
                    facts.add(new Fact.UnreachableNode(node, where, peer.lastSeenMicros()));
                }
                continue;
            }
            HostHealthReport theirs =
                    peer.description().map(NodeDescription::machine).orElse(HostHealthReport.NONE);
            disks.addAll(SpaceHealthChecks.disks(node, theirs, senders));
            facts.add(bucketFact(peer.node(), theirs, state, senders));
            theirs.floods().forEach(f -> facts.add(floodFact(node, f, state)));
            theirs.unsentAlerts().forEach(m -> facts.add(new Fact.UnsentAlert(node, m)));
            theirs.certificates().forEach(c -> certificates.putIfAbsent(c.name(), c));
            if (theirs.clockMicros() != 0) {
                ahead.put(node, peer.clockOffsetMicros());
            }
        }
        facts.addAll(disks);
        facts.add(new Fact.Clocks(ahead));
        certificates.values().forEach(c -> facts.add(new Fact.Certificate(c)));
    }
}
