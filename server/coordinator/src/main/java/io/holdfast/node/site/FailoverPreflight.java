package io.holdfast.node.site;

import io.holdfast.modeswitch.SiteRole;
import io.holdfast.modeswitch.SiteState;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PreflightView;
import io.holdfast.node.state.ClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.view.ApiViewFactory;
import io.holdfast.replication.site.NodeDescription;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.Site;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** The checks before a failover: what a node sees, and whether it may take over. Changes nothing. */
record FailoverPreflight(
        String nodeId,
        String host,
        Site site,
        ClusterStateStore stateStore,
        SiteDependencies.PeerReports peerReports,
        Supplier<Mbr> mbr) {

    /** Polls all other nodes, and reports whether this node may take over. */
    PreflightView check(SiteStateMachineDriver driver) {
        peerReports.pollAll();
        SiteState state = driver.state();
        ClusterState cluster = stateStore.state();
        StateQueries queries = StateQueries.of(cluster);
        List<String> refusals = new ArrayList<>();
        List<String> seen = new ArrayList<>();
        PreflightView.Verdict verdict = PreflightView.Verdict.ALLOWED;
        for (PeerMonitor.PeerStatus peer : peerReports.membersAt(site.peer())) {
            seen.add(describePeer(peer));
            if (peer.reachable() && verdict == PreflightView.Verdict.ALLOWED) {
                verdict = PreflightView.Verdict.NEEDS_FORCE;
                refusals.add(
                        "Node %s of site %s answers. Use switchover for a planned move, or --force if that site must not go on"
                                .formatted(peer.node().id(), site.peer().word()));
            }
        }
        Optional<String> force = forceReason(state);
        if (force.isPresent()) {
            verdict = PreflightView.Verdict.NEEDS_FORCE;
            refusals.addFirst(force.get());
        }
        Optional<String> never = refusalReason(state);
        if (never.isPresent()) {
            verdict = PreflightView.Verdict.REFUSED;
            refusals.addFirst(never.get());
        }
        Epoch highest = highestEpoch(state);
        return new PreflightView(
                nodeId,
                site.word(),
                state.role().name(),
                driver.epoch().toString(),
                highest.successor(site).toString(),
                verdict,
                refusals,
                seen,
                cluster.replicationStatus().mode().name(),
                cluster.replicationStatus().sinceMicros() == 0
                        ? null
                        : Moment.of(cluster.replicationStatus().sinceMicros()),
                peerReports.lastContactMicros().map(Moment::of).orElse(null),
                ApiViewFactory.previewLossLedger(cluster, peerReports.lastContactMicros()),
                ApiViewFactory.backedUpClients(queries, site),
                ApiViewFactory.suspendedClients(queries, site),
                ApiViewFactory.unmappedIdentifiers(queries, site));
    }

    private Epoch highestEpoch(SiteState state) {
        Epoch highest = state.highestSeen();
        for (PeerMonitor.PeerStatus peer : peerReports.all()) {
            Optional<Epoch> promise = peer.description().flatMap(NodeDescription::promise);
            if (promise.isPresent() && promise.get().compareTo(highest) > 0) {
                highest = promise.get();
            }
        }
        return highest;
    }

    /** Returns the reason, if any, why this node cannot take over even with {@code --force}. */
    private Optional<String> refusalReason(SiteState state) {
        boolean listed = mbr.get().nodes(site).stream()
                .anyMatch(n -> n.id().equals(nodeId) && n.host().equals(host));
        if (!listed) {
            return Optional.of(
                    "The MBR does not list node %s at %s under site %s: only a node whose own address is listed there may take over. Correct the node's configuration, or the MBR"
                            .formatted(nodeId, host, site.word()));
        }
        if (state.config().isOwnSiteLeaving()) {
            return Optional.of("This site is removed from the cluster, and can no longer take over");
        }
        if (!stateStore.state().isSeeded()) {
            return Optional.of("This node has never received the cluster state: there is nothing to take over");
        }
        return switch (state.role()) {
            case STANDBY, AWAIT_CONFIRM, FENCED, RECONCILING -> Optional.empty();
            case DRAINING ->
                isHandingOver(state)
                        ? Optional.empty()
                        : Optional.of("This site is DRAINING for a switchover; run failover at the"
                                + " other one, or wait until the switchover ends");
            case ACTIVE -> Optional.of("This site is ACTIVE already");
            case WITNESS -> Optional.of("A witness stores no backup and is never active");
            case BOOT, SEALING, PROMOTING ->
                Optional.of("This site is %s; wait until it is STANDBY (see: holdfast status)".formatted(state.role()));
        };
    }

    /** Whether a switchover has passed its barrier, after which only a forced failover can undo it (T8f). */
    static boolean isHandingOver(SiteState state) {
        return state.role() == SiteRole.DRAINING
                && !state.group().stretched()
                && state.attempt()
                        .map(SiteState.Attempt::stage)
                        .filter(s -> s == SiteState.Stage.SEAL || s == SiteState.Stage.HANDOVER)
                        .isPresent();
    }

    /** Returns why this site's own role requires {@code --force}, if it does (transitions T5f and T8f). */
    private static Optional<String> forceReason(SiteState state) {
        return switch (state.role()) {
            case FENCED, RECONCILING ->
                Optional.of(
                        ("This site is %s and behind failover %s. Let it join the active site. If that is permanently lost,"
                                        + " --force continues from what this site has; what only the other one acknowledged is missing until it returns")
                                .formatted(state.role(), state.promise()));
            case DRAINING ->
                Optional.of(
                        "This site hands over to the other one. If that is lost, --force rolls the switchover back");
            case BOOT, AWAIT_CONFIRM, STANDBY, ACTIVE, SEALING, PROMOTING, WITNESS -> Optional.empty();
        };
    }

    private static String describePeer(PeerMonitor.PeerStatus peer) {
        String who = peer.node().id() + " at " + peer.node().host() + ":"
                + peer.node().sitePort();
        if (!peer.reachable()) {
            return who + " does not answer";
        }
        return who + " answers: " + peer.description().map(d -> d.state()).orElse("");
    }
}
