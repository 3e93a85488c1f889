package io.holdfast.node.service;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.DisasterApi;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.OutlookView;
import io.holdfast.node.api.StandingView;
import io.holdfast.node.site.PeerWatch;
import io.holdfast.node.site.SiteController;
import io.holdfast.node.state.ClusterLog;
import io.holdfast.node.state.RecordView;
import io.holdfast.node.view.Outlook;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.ReplState;
import io.holdfast.replication.state.ReturnReport;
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

/** Tells of the two sites from this node's record and from what the other nodes said last. Thread-safe. */
public final class DisasterService implements DisasterApi {
    private final String self;
    private final Site site;
    private final ClusterLog log;
    private final PeerWatch watch;
    private final SiteController controller;
    private final Supplier<Mbr> mbr;
    private final InstantSource clock;

    public DisasterService(
            ClusterLog log,
            PeerWatch watch,
            SiteController controller,
            Supplier<Mbr> mbr,
            InstantSource clock) {
        this.self = controller.state().config().self();
        this.site = controller.state().config().site();
        this.log = log;
        this.watch = watch;
        this.controller = controller;
        this.mbr = mbr;
        this.clock = clock;
    }

    @Override
    public StandingView standing() {
        ClusterState state = log.state();
        Epoch epoch = controller.epoch();
        Site active = epoch.site();
        List<RecordView.Client> clients =
                active == Site.LOCAL
                        ? List.of()
                        : RecordView.in(state).clients().stream()
                                .filter(c -> !c.view().retired())
                                .toList();
        int waiting =
                (int)
                        clients.stream()
                                .filter(c -> RecordView.suspension(c.view(), active).isPresent())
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
                Outlook.change(state.epochs(), active).orElse(null),
                state.isSeeded()
                        && state.epoch().equals(epoch)
                        && state.repl().mode() == ReplState.Mode.SYNC,
                state.unprotectedPieces().size(),
                state.reports().stream().anyMatch(ReturnReport::isOpen),
                state.autoFailover() && mbr.get().has(Site.WITNESS),
                state.isAbandoned(active.peer()),
                clients.size() - waiting,
                waiting);
    }

    private StandingView.Side side(ClusterState state, Site which) {
        List<PeerWatch.Seen> seen = watch.of(which);
        return new StandingView.Side(
                which.word(),
                mbr.get().nodes(which).stream().map(node -> node(node, seen)).toList(),
                which == site ? null : watch.silentSince(which).map(Moment::of).orElse(null),
                which == site || seen.stream().anyMatch(s -> s.atMicros() > 0),
                Outlook.contacts(state, which));
    }

    private StandingView.Node node(NodeAddress node, List<PeerWatch.Seen> seen) {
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
                        .flatMap(PeerWatch.Seen::description)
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
                    "Node " + self + " has not received the cluster's record yet",
                    "Ask another node, or try again; see: holdfast status");
        }
        return Outlook.of(state, controller.epoch().site().peer());
    }
}
