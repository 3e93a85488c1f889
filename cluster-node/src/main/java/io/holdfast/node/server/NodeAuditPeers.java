package io.holdfast.node.server;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.AuditApi;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.audit.AuditPeers;
import io.holdfast.node.site.PeerMonitor;
import io.holdfast.node.site.SiteStateMachineDriver;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.NodeAddress;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;

/** The {@link AuditPeers} of a running node. */
record NodeAuditPeers(
        String self,
        RaftClusterStateStore log,
        SiteStateMachineDriver site,
        PeerMonitor watch,
        Function<Endpoint, NodeApi> nodes)
        implements AuditPeers {
    @Override
    public ClusterState state() {
        return log.state();
    }

    @Override
    public Optional<String> leader() {
        return site.serves() ? Optional.of(self) : site.activeLeader();
    }

    @Override
    public void submit(StateCommand.DeedsNoted command) {
        if (!site.serves() || state().draining().isPresent()) {
            throw unavailable(
                    self,
                    "accepts no audit entries now: it is not the leader, or is switching over");
        }
        log.submit(command, UUID.randomUUID());
    }

    @Override
    public List<String> others() {
        ClusterState state = state();
        return watch.all().stream()
                .map(seen -> seen.node().id())
                .filter(id ->
                        state.mbr().flatMap(m -> m.siteOf(id)).filter(state::isAbandoned).isEmpty())
                .toList();
    }

    @Override
    public boolean isThere(String node) {
        return seen(node).filter(PeerMonitor.PeerStatus::reachable).isPresent();
    }

    @Override
    public AuditApi ask(String node) {
        NodeAddress address =
                seen(node).orElseThrow(() -> unavailable(node, "is not a member")).node();
        return nodes.apply(Endpoint.of(address.host(), address.restPort()));
    }

    private Optional<PeerMonitor.PeerStatus> seen(String node) {
        return watch.all().stream().filter(s -> s.node().id().equals(node)).findFirst();
    }

    private static ApiException unavailable(String node, String why) {
        return new ApiException(
                ApiException.Kind.UNAVAILABLE, "Node " + node + " " + why, "See: holdfast status");
    }
}
