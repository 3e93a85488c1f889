package io.holdfast.node.recovery;

import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.catalog.CatalogClient;
import io.holdfast.catalog.CatalogStatus;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.init.UnlockedMbr;
import io.holdfast.replication.site.NodeDescription;
import io.holdfast.replication.site.SiteRpcClient;
import io.holdfast.replication.state.LogTail;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.NodeAddress;
import io.holdfast.transport.tls.ChannelCache;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** Read-only queries to a cluster's surviving nodes, using an in-memory certificate issued from the MBR's keys. Not thread-safe. */
final class SurvivingNodeClient implements AutoCloseable {
    private static final Duration RPC_TIMEOUT = Duration.ofSeconds(20);
    private static final int CONNECT_TIMEOUT_MILLIS = 5_000;

    /** Allows for clock skew, while still starting after the revocation made by an earlier recovery. */
    private static final Duration CERT_BACKDATE = Duration.ofMinutes(2);

    private final UnlockedMbr keys;
    private final String nodeId;
    private final InstantSource clock;
    private final Map<String, NodeAddress> addressesById = new HashMap<>();
    private ChannelCache channels;

    /** @param nodeId the node whose identity is used */
    SurvivingNodeClient(UnlockedMbr keys, String nodeId, InstantSource clock) throws IOException {
        this.keys = keys;
        this.nodeId = nodeId;
        this.clock = clock;
        this.channels = new ChannelCache(keys.temporaryIdentity(
                PeerIdentity.NODE_ROLE, nodeId, clock.instant().minus(CERT_BACKDATE)));
    }

    /** Whether the node's site port accepts connections. */
    static boolean isListening(NodeAddress node) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(node.host(), node.sitePort()), CONNECT_TIMEOUT_MILLIS);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /**
     * Returns the descriptions of the nodes that are running.
     *
     * @throws ApiException if a node accepts connections but does not respond, since it must not be treated as lost
     */
    List<NodeDescription> describeRunning(List<NodeAddress> nodes) throws IOException {
        List<NodeDescription> answers = new ArrayList<>();
        for (NodeAddress node : nodes) {
            if (isListening(node)) {
                addressesById.put(node.id(), node);
                answers.add(describe(node));
            }
        }
        return answers;
    }

    private NodeDescription describe(NodeAddress node) throws IOException {
        try {
            return client(node).describe(Optional.empty());
        } catch (RemoteException e) {
            // The lost node may have been revoked just now.
            channels.close();
            channels = new ChannelCache(keys.temporaryIdentity(PeerIdentity.NODE_ROLE, nodeId, clock.instant()));
        }
        try {
            return client(node).describe(Optional.empty());
        } catch (RemoteException e) {
            if (e instanceof RemoteException.Refused refused && refused.code() == ErrorDetail.Code.UNAUTHORIZED) {
                throw ApiException.unavailable(
                        "Cannot authenticate with node %s at %s: %s".formatted(node.id(), node.site(), e.getMessage()),
                        "If the keys were rotated since this MBR was copied, use that node's mbr.json and the current passphrase. Otherwise compare the clocks of both machines.");
            }
            throw ApiException.unavailable(
                    "Something listens at %s, and does not answer as node %s: %s"
                            .formatted(node.site(), node.id(), e.getMessage()),
                    "Compare the clocks of both machines, see the log there, and repeat it.");
        }
    }

    /** Returns the address of a node that has responded. */
    NodeAddress address(NodeDescription node) {
        return Objects.requireNonNull(addressesById.get(node.node()));
    }

    /** Reads a node's cluster state, using the epoch that it has already promised so that its promise is not raised. */
    LogTail readState(NodeDescription node) throws RemoteException {
        Epoch promise = node.promise().orElseThrow();
        return node.lineage().isPresent()
                ? client(address(node)).readTail(node.lineage().get(), promise)
                : client(address(node)).readNewestTail(promise);
    }

    CatalogStatus catalogStatus(NodeDescription node, Endpoint at) throws RemoteException {
        return new CatalogClient(
                        channels.channel(at, PeerIdentity.NODE_ROLE, node.node()),
                        () -> WireCodec.context(
                                keys.mbr().cluster(), node.promise().orElseThrow()))
                .status();
    }

    private SiteRpcClient client(NodeAddress node) {
        return new SiteRpcClient(channels.channel(node.site(), PeerIdentity.NODE_ROLE, node.id()), RPC_TIMEOUT);
    }

    @Override
    public void close() {
        channels.close();
    }
}
