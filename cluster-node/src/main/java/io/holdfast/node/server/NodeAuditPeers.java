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
        String nodeId,
        RaftClusterStateStore stateStore,
        SiteStateMachineDriver siteDriver,
        PeerMonitor peerMonitor,
        Function<Endpoint, NodeApi> restClients)
        implements AuditPeers {
    @Override
    public ClusterState state() {
        return stateStore.state();
    }

    @Override
    public Optional<String> leader() {
        return siteDriver.isServing() ? Optional.of(nodeId) : siteDriver.activeLeader();
    }

    @Override
    public void submit(StateCommand.DeedsNoted command) {
        if (!siteDriver.isServing() || state().pendingSwitchover().isPresent()) {
            throw unavailable(nodeId, "accepts no audit entries now: it is not the leader, or is switching over");
        }
        stateStore.submit(command, UUID.randomUUID());
    }

    @Override
    public List<String> otherNodes() {
        ClusterState state = state();
        return peerMonitor.all().stream()
                .map(seen -> seen.node().id())
                .filter(id -> state.mbr()
                        .flatMap(m -> m.siteOf(id))
                        .filter(state::isAbandoned)
                        .isEmpty())
                .toList();
    }

    @Override
    public boolean isReachable(String node) {
        return peerStatus(node).filter(PeerMonitor.PeerStatus::reachable).isPresent();
    }

    @Override
    public AuditApi clientFor(String node) {
        NodeAddress address = peerStatus(node)
                .orElseThrow(() -> unavailable(node, "is not a member"))
                .node();
        return restClients.apply(Endpoint.of(address.host(), address.restPort()));
    }

    private Optional<PeerMonitor.PeerStatus> peerStatus(String node) {
        return peerMonitor.all().stream()
                .filter(s -> s.node().id().equals(node))
                .findFirst();
    }

    private static ApiException unavailable(String node, String why) {
        return ApiException.unavailable("Node " + node + " " + why, "See: holdfast status");
    }
}
