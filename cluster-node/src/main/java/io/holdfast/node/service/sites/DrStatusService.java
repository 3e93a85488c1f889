package io.holdfast.node.service.sites;

import io.holdfast.node.api.DisasterApi;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.OutlookView;
import io.holdfast.node.api.StandingView;
import io.holdfast.node.service.routing.LeaderRouter;
import io.holdfast.node.site.PeerMonitor;
import io.holdfast.node.site.SiteStateMachineDriver;
import io.holdfast.node.site.SurvivorMonitor;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DivergenceReport;
import io.holdfast.replication.state.ReplicationStatus;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Site;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Reports on the two sites, from this node's cluster state and the other nodes' last reports. Thread-safe. */
public final class DrStatusService implements DisasterApi {
    private final String nodeId;
    private final Site site;
    private final RaftClusterStateStore stateStore;
    private final LeaderRouter router;
    private final PeerMonitor peerMonitor;
    private final SiteStateMachineDriver controller;
    private final SurvivorMonitor survivors;
    private final Supplier<Mbr> mbr;
    private final InstantSource clock;

    public DrStatusService(
            LeaderRouter router,
            RaftClusterStateStore stateStore,
            PeerMonitor peerMonitor,
            SiteStateMachineDriver controller,
            SurvivorMonitor survivors,
            Supplier<Mbr> mbr,
            InstantSource clock) {
        this.nodeId = controller.state().config().self();
        this.site = controller.state().config().site();
        this.stateStore = stateStore;
        this.peerMonitor = peerMonitor;
        this.controller = controller;
        this.survivors = survivors;
        this.mbr = mbr;
        this.router = router;
        this.clock = clock;
    }

    @Override
    public StandingView standing() {
        ClusterState state = stateStore.state();
        Epoch epoch = controller.epoch();
        Site active = epoch.site();
        StateQueries queries = StateQueries.of(state);
        List<StateQueries.Client> clients = active == Site.LOCAL
                ? List.of()
                : queries.clients().stream().filter(c -> !c.view().retired()).toList();
        int waiting = (int) clients.stream()
                .filter(c -> queries.suspensionReason(c, active).isPresent())
                .count();
        return new StandingView(
                mbr.get().name(),
                nodeId,
                site.word(),
                Moment.at(clock.instant()),
                epoch.toString(),
                state.isSeeded(),
                siteView(state, active),
                siteView(state, active.peer()),
                SiteSwitchViews.lastActivation(state.epochs(), active).orElse(null),
                state.isSeeded()
                        && state.epoch().equals(epoch)
                        && state.replicationStatus().mode() == ReplicationStatus.Mode.SYNC,
                state.unprotectedPieces().size(),
                state.divergenceReports().stream().anyMatch(DivergenceReport::isOpen),
                state.autoFailover() && mbr.get().has(Site.WITNESS),
                state.isAbandoned(active.peer()),
                clients.size() - waiting,
                waiting,
                (int) clients.stream().filter(queries::isSurvivor).count());
    }

    private StandingView.Side siteView(ClusterState state, Site which) {
        List<PeerMonitor.PeerStatus> peers = peerMonitor.membersAt(which);
        return new StandingView.Side(
                which.word(),
                mbr.get().nodes(which).stream()
                        .map(node -> nodeView(node, peers))
                        .toList(),
                which == site
                        ? null
                        : peerMonitor
                                .unreachableSinceMicros(which)
                                .map(Moment::of)
                                .orElse(null),
                which == site || peers.stream().anyMatch(s -> s.lastSeenMicros() > 0),
                SiteSwitchViews.contacts(state, which));
    }

    private StandingView.Node nodeView(NodeAddress node, List<PeerMonitor.PeerStatus> peers) {
        if (node.id().equals(nodeId)) {
            return new StandingView.Node(
                    nodeId, node.rest().toString(), controller.role().name(), controller.isServing());
        }
        return new StandingView.Node(
                node.id(),
                node.rest().toString(),
                peers.stream()
                        .filter(s -> s.reachable() && s.node().equals(node))
                        .findFirst()
                        .flatMap(PeerMonitor.PeerStatus::description)
                        .map(description -> description.state())
                        .orElse(null),
                controller.activeLeader().equals(Optional.of(node.id())));
    }

    @Override
    public OutlookView outlook() {
        return SiteSwitchViews.of(
                survivors.withExpectedSurvivors(router.queries()),
                controller.epoch().site().peer());
    }
}
