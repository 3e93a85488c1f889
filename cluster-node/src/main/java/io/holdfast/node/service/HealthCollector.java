package io.holdfast.node.service;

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
import io.holdfast.node.health.HealthChecks;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.node.health.MachineHealthChecks;
import io.holdfast.node.health.PoolHealthChecks;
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
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Site;
import io.holdfast.transport.tls.HandshakeLimiter.Flood;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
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
    private final String self;
    private final Site site;
    private final RaftClusterStateStore log;
    private final PeerMonitor watch;
    private final StoreReplicationService shipping;
    private final WriteAckWaiter acks;
    private final Supplier<Mbr> mbr;
    private final SiteStateMachineDriver controller;
    private final Supplier<HostHealthReport> machine;
    private final List<HealthSource> sources;
    private final SecurityAlarmLog alarms;
    private final InstantSource clock;

    /**
     * @param hostHealth this node's own report
     * @param sources the components that contribute further facts
     */
    public HealthCollector(
            String self,
            Site site,
            RaftClusterStateStore log,
            PeerMonitor watch,
            StoreReplicationService shipping,
            WriteAckWaiter acks,
            Supplier<Mbr> mbr,
            SiteStateMachineDriver controller,
            Supplier<HostHealthReport> machine,
            List<HealthSource> sources,
            SecurityAlarmLog alarms,
            InstantSource clock) {
        this.self = self;
        this.site = site;
        this.log = log;
        this.watch = watch;
        this.shipping = shipping;
        this.acks = acks;
        this.mbr = mbr;
        this.controller = controller;
        this.machine = machine;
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
        return SecurityAlarmLog.sum(
                Stream.concat(
                        alarms.alarms().stream(),
                        watch.all().stream()
                                .flatMap(seen -> seen.description().stream())
                                .flatMap(node -> node.machine().alarms().stream())));
    }

    private List<Need> needs(List<SecurityAlarmLog.Alarm> raised) {
        ClusterState state = log.state();
        long now = micros(clock.instant());
        if (controller.state().config().leaves()) {
            return HealthChecks.of(List.of(new Fact.Leaving(site, true)), now);
        }
        List<Fact> facts = new ArrayList<>();
        sites(facts, state);
        for (Site where : List.of(Site.LOCAL, Site.DR)) {
            ShipReport report = shipping.at(where, watch);
            report.damage().forEach(d -> facts.add(new Fact.Damage(where, d)));
            report.notes().forEach(d -> facts.add(new Fact.Damage(where, d)));
        }
        facts.addAll(PoolHealthChecks.facts(StateQueries.in(state)));
        sources.stream()
                .flatMap(HealthSource::facts)
                .filter(f -> !(f instanceof Fact.Unanswered silent) || isNews(silent))
                .forEach(facts::add);
        machines(facts, state);
        StateQueries lookup = StateQueries.in(state);
        facts.addAll(BackupFreshnessCache.of(lookup, clock.instant()));
        facts.addAll(GroupRestoreHealthChecks.facts(state, now));
        facts.addAll(BackupMarkHealthChecks.facts(lookup));
        facts.addAll(MachineHealthChecks.facts(lookup));
        Supplier<Set<String>> devices = Suppliers.memoize(() -> devices(lookup));
        raised.forEach(a ->
                facts.add(
                        new Fact.Alarm(
                                a.subject(),
                                devices.get().contains(a.subject()),
                                a.kind(),
                                a.count(),
                                micros(a.last()),
                                lookup.readable(a.message()))));
        return HealthChecks.of(facts, now).stream().sorted(NeedSeverity.WORST_FIRST).toList();
    }

    /** Returns the alarm subjects of all device clients. */
    private static Set<String> devices(StateQueries lookup) {
        return lookup.clients().stream()
                .filter(client -> client.view().isDevice())
                .map(client -> "client " + client.view().name())
                .collect(Collectors.toSet());
    }

    /** Only the leader queries storages and catalogs. If their node is unreachable, the node is reported instead. */
    private boolean isNews(Fact.Unanswered silent) {
        return controller.serves()
                && watch.all().stream()
                        .noneMatch(s ->
                                !s.reachable() && s.node().host().equals(silent.endpoint().host()));
    }

    private static long micros(Instant at) {
        return ChronoUnit.MICROS.between(Instant.EPOCH, at);
    }

    private void sites(List<Fact> facts, ClusterState state) {
        SiteRole role = controller.state().role();
        if (role == SiteRole.AWAIT_CONFIRM && mbr.get().has(Site.DR) && !isActiveElsewhere()) {
            facts.add(
                    new Fact.UnconfirmedSite(
                            site,
                            mbr.get().nodes(site.peer()).stream().map(NodeAddress::id).toList(),
                            !state.isSeeded()));
        }
        Site active = controller.epoch().site();
        boolean beside = role == SiteRole.STANDBY || role == SiteRole.WITNESS;
        if (beside && active != site && state.isSeeded()) {
            watch.silentSince(active)
                    .ifPresent(since ->
                            facts.add(
                                    new Fact.ActiveSilent(
                                            active,
                                            since,
                                            state.autoFailover()
                                                    && !mbr.get().nodes(Site.WITNESS).isEmpty())));
        }
        mbr.get().leaving().ifPresent(leaves -> facts.add(new Fact.Leaving(leaves, false)));
        if (controller.state().mayCommand()
                && mbr.get().has(Site.DR)
                && state.repl().mode() != ReplicationStatus.Mode.SYNC) {
            RpoAtRisk risk = acks.atRisk();
            facts.add(
                    new Fact.AtRisk(
                            controller.state().replication().name(),
                            risk.since().micros(),
                            risk.changes(),
                            state.unprotectedPieces().size(),
                            risk.bytes(),
                            state.bindingPolicy() == AckPolicy.PROTECTION && acks.isAway(),
                            Optional.of(site.peer())
                                    .filter(s ->
                                            watch.of(s).stream()
                                                    .noneMatch(
                                                            PeerMonitor.PeerStatus::reachable))));
        }
        if (Set.of(ReplicationStatus.Mode.SYNC, ReplicationStatus.Mode.CATCHUP)
                        .contains(state.repl().mode())
                && (active == site || watch.silentSince(active).isEmpty())) {
            Fact.NotShipped.of(state).ifPresent(facts::add);
        }
        if (role == SiteRole.FENCED || role == SiteRole.RECONCILING) {
            facts.add(
                    new Fact.Fenced(
                            site, controller.epoch().toString(), controller.epoch().site()));
        }
        if (!controller.problem().isEmpty()
                && role != SiteRole.ACTIVE
                && role != SiteRole.STANDBY) {
            facts.add(new Fact.Stuck(self, controller.problem()));
        }
        state.storageMoves().stream()
                .filter(FailedOverStorage::isActive)
                .map(m ->
                        new Fact.StorageLost(m.storage().toString(), m.sinceMicros(), m.servedAt()))
                .forEach(facts::add);
        state.reports().stream()
                .filter(DivergenceReport::isOpen)
                .map(r -> new Fact.Returned(r.epoch().site(), r.resources().size()))
                .forEach(facts::add);
    }

    /** Whether another node is ACTIVE. With a witness, the active site's followers stay in AWAIT_CONFIRM permanently. */
    private boolean isActiveElsewhere() {
        return watch.all().stream()
                .filter(PeerMonitor.PeerStatus::reachable)
                .flatMap(s -> s.description().stream())
                .map(NodeDescription::state)
                .anyMatch(SiteRole.ACTIVE.name()::equals);
    }

    private static Fact bucket(
            NodeAddress node,
            HostHealthReport report,
            ClusterState state,
            List<SpaceHealthChecks.HeavySender> senders) {
        return new Fact.BucketState(
                node.id(),
                report.bucket(),
                StateQueries.in(state).devices().stream()
                        .filter(device -> node.isNamedBy(device.storage().host()))
                        .filter(_ -> node.roles().contains(NodeConfig.STORAGE))
                        .toList(),
                senders);
    }

    /** Finds the clients that upload the most, including the last reports of unreachable nodes. */
    private List<SpaceHealthChecks.HeavySender> senders(HostHealthReport own, ClusterState state) {
        List<HostHealthReport> all = new ArrayList<>(List.of(own));
        watch.all().forEach(seen -> seen.description().ifPresent(said -> all.add(said.machine())));
        return SpaceHealthChecks.senders(
                state, all, StoreReplicationService.revokedLately(state, clock.instant()));
    }

    private static Fact flooded(String node, Flood flood, ClusterState state) {
        StateQueries lookup = StateQueries.in(state);
        List<String> there =
                lookup.clients().stream()
                        .map(StateQueries.Client::view)
                        .filter(client ->
                                Stream.concat(
                                                Stream.of(client.address()),
                                                client.drAddress().stream())
                                        .anyMatch(at -> at.host().equals(flood.from())))
                        .map(ClientResource::name)
                        .toList();
        return new Fact.Flooded(
                node,
                new Flood(flood.port(), flood.from(), lookup.subject(flood.who())),
                there.size() == 1 ? Optional.of(there.getFirst()) : Optional.empty());
    }

    /** The bucket of the store at a host, as its node has last reported it. */
    Optional<HostHealthReport.BucketState> bucketAt(String host) {
        Optional<String> node = mbr.get().nodeAt(host).map(NodeAddress::id);
        return node.equals(Optional.of(self))
                ? machine.get().bucket()
                : watch.all().stream()
                        .filter(seen ->
                                seen.reachable() && node.equals(Optional.of(seen.node().id())))
                        .flatMap(seen -> seen.description().stream())
                        .findFirst()
                        .flatMap(said -> said.machine().bucket());
    }

    /** Adds facts about each node's reachability, disks, clock and certificates. */
    private void machines(List<Fact> facts, ClusterState state) {
        HostHealthReport own = machine.get();
        Map<String, Long> ahead = new TreeMap<>(Map.of(self, 0L));
        Map<String, HostHealthReport.ExpiringCertificate> certificates = new TreeMap<>();
        List<SpaceHealthChecks.HeavySender> senders = senders(own, state);
        List<Fact> disks = new ArrayList<>(SpaceHealthChecks.disks(self, own, senders));
        mbr.get().node(self).ifPresent(node -> facts.add(bucket(node, own, state, senders)));
        own.floods().forEach(f -> facts.add(flooded(self, f, state)));
        own.mute().forEach(m -> facts.add(new Fact.UnsentAlert(self, m)));
        own.certificates().forEach(c -> certificates.put(c.name(), c));
        for (PeerMonitor.PeerStatus seen : watch.all()) {
            String node = seen.node().id();
            if (!seen.reachable()) {
                Site where = mbr.get().siteOf(node).orElse(site);
                if (!state.isAbandoned(where)) {
                    facts.add(new Fact.UnreachableNode(node, where, seen.atMicros()));
                }
                continue;
            }
            HostHealthReport theirs =
                    seen.description().map(NodeDescription::machine).orElse(HostHealthReport.NONE);
            disks.addAll(SpaceHealthChecks.disks(node, theirs, senders));
            facts.add(bucket(seen.node(), theirs, state, senders));
            theirs.floods().forEach(f -> facts.add(flooded(node, f, state)));
            theirs.mute().forEach(m -> facts.add(new Fact.UnsentAlert(node, m)));
            theirs.certificates().forEach(c -> certificates.putIfAbsent(c.name(), c));
            if (theirs.clockMicros() != 0) {
                ahead.put(node, seen.aheadMicros());
            }
        }
        facts.addAll(disks);
        facts.add(new Fact.Clocks(ahead));
        certificates.values().forEach(c -> facts.add(new Fact.Certificate(c)));
    }
}
