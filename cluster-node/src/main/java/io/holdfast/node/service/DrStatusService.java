package io.holdfast.node.service;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.DisasterApi;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.OutlookView;
import io.holdfast.node.api.StandingView;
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
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Reports on the two sites, from this node's cluster state and the other nodes' last reports. Thread-safe. */
public final class DrStatusService implements DisasterApi {
    private final String self;
    private final Site site;
    private final RaftClusterStateStore log;
    private final PeerMonitor watch;
    private final SiteStateMachineDriver controller;
    private final SurvivorMonitor survivors;
    private final Supplier<Mbr> mbr;
    private final InstantSource clock;

    public DrStatusService(
            RaftClusterStateStore log,
            PeerMonitor watch,
            SiteStateMachineDriver controller,
            SurvivorMonitor survivors,
            Supplier<Mbr> mbr,
            InstantSource clock) {
        this.self = controller.state().config().self();
        this.site = controller.state().config().site();
        this.log = log;
        this.watch = watch;
        this.controller = controller;
        this.survivors = survivors;
        this.mbr = mbr;
        this.clock = clock;
    }

    @Override
    public StandingView standing() {
        ClusterState state = log.state();
        Epoch epoch = controller.epoch();
        Site active = epoch.site();
        StateQueries lookup = StateQueries.in(state);
        List<StateQueries.Client> clients =
                active == Site.LOCAL
                        ? List.of()
                        : lookup.clients().stream().filter(c -> !c.view().retired()).toList();
        int waiting =
                (int)
                        clients.stream()
                                .filter(c -> lookup.suspension(c, active).isPresent())
                                .count();
        return new StandingView(
                mbr.get().name(),
                self,
                site.word(),
                Moment.of(ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant())),
                epoch.toString(),
                state.isSeeded(),
                side(state, active),
                side(state, active.peer()),
                SiteSwitchViews.change(state.epochs(), active).orElse(null),
                state.isSeeded()
                        && state.epoch().equals(epoch)
                        && state.repl().mode() == ReplicationStatus.Mode.SYNC,
                state.unprotectedPieces().size(),
                state.reports().stream().anyMatch(DivergenceReport::isOpen),
                state.autoFailover() && mbr.get().has(Site.WITNESS),
                state.isAbandoned(active.peer()),
                clients.size() - waiting,
                waiting,
                (int) clients.stream().filter(lookup::isSurvivor).count());
    }

    private StandingView.Side side(ClusterState state, Site which) {
        List<PeerMonitor.PeerStatus> seen = watch.of(which);
        return new StandingView.Side(
                which.word(),
                mbr.get().nodes(which).stream().map(node -> node(node, seen)).toList(),
                which == site ? null : watch.silentSince(which).map(Moment::of).orElse(null),
                which == site || seen.stream().anyMatch(s -> s.atMicros() > 0),
                SiteSwitchViews.contacts(state, which));
    }

    private StandingView.Node node(NodeAddress node, List<PeerMonitor.PeerStatus> seen) {
        if (node.id().equals(self)) {
            return new StandingView.Node(
                    self, node.rest().toString(), controller.role(), controller.serves());
        }
        return new StandingView.Node(
                node.id(),
                node.rest().toString(),
                seen.stream()
                        .filter(s -> s.reachable() && s.node().equals(node))
                        .findFirst()
                        .flatMap(PeerMonitor.PeerStatus::description)
                        .map(said -> said.state())
                        .orElse(null),
                controller.activeLeader().equals(Optional.of(node.id())));
    }

    @Override
    public OutlookView outlook() {
        ClusterState state = log.state();
        if (!state.isSeeded()) {
            throw new ApiException(
                    ApiException.Kind.UNAVAILABLE,
                    "Node " + self + " has not received the cluster state yet",
                    "Ask another node, or try again; see: holdfast status");
        }
        return SiteSwitchViews.of(
                survivors.expected(StateQueries.in(state)), controller.epoch().site().peer());
    }
}
