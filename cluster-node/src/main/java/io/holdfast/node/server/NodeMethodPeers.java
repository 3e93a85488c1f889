package io.holdfast.node.server;

import io.holdfast.node.api.MethodApi;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.methods.MethodPushService;
import io.holdfast.node.site.PeerMonitor;
import io.holdfast.node.state.MasterBackupRecordFile;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Site;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/** The rest of the cluster, as a running node's method repository needs it. */
record NodeMethodPeers(
        NodeConfig config,
        MasterBackupRecordFile mbr,
        PeerMonitor peerMonitor,
        SiteAuthority authority,
        Function<Endpoint, NodeApi> restClients)
        implements MethodPushService.Peers {

    private Stream<NodeAddress> reachableNodes(Site site) {
        return peerMonitor.all().stream()
                .filter(PeerMonitor.PeerStatus::reachable)
                .map(PeerMonitor.PeerStatus::node)
                .filter(mbr.current().nodes(site)::contains);
    }

    @Override
    public List<MethodApi> otherNodes() {
        return Stream.concat(
                        reachableNodes(config.site()),
                        reachableNodes(config.site().peer()))
                .<MethodApi>map(node -> restClients.apply(Endpoint.of(node.host(), node.restPort())))
                .toList();
    }

    /**
     * The leader manages agents, because {@code status} queries it. At the other site, the reachable node with the lowest id
     * does.
     */
    @Override
    public boolean managesAgents() {
        if (authority.serves()) {
            return true;
        }
        Optional<String> leader = authority.driver().get().activeLeader();
        return reachableNodes(config.site())
                .map(NodeAddress::id)
                .noneMatch(id -> id.compareTo(config.node()) < 0 || leader.equals(Optional.of(id)));
    }
}
