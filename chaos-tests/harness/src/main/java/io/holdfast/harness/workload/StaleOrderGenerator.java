package io.holdfast.harness.workload;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.holdfast.agent.proto.v1.RequestContext;
import io.holdfast.catalog.CatalogClient;
import io.holdfast.harness.cluster.RunContext;
import io.holdfast.harness.history.OperationFailed;
import io.holdfast.harness.history.OperationType;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import io.holdfast.storage.client.StorageClient;
import io.holdfast.storage.service.GcClient;
import io.holdfast.transport.tls.ChannelCache;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Acts as a deposed leader: with a node's certificate, it sends each site requests with an outdated epoch. The requests change
 * nothing if they are accepted.
 */
final class StaleOrderGenerator implements Generator {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final Map<Site, Integer> STORAGE_PORTS = Map.of(Site.LOCAL, 6543, Site.DR, 3456);

    private final RunContext context;
    private final TlsMaterial identity;
    private final ChannelCache channels;

    private enum Order {
        OPEN_SESSION,
        END_JOBS,
        SWEEP_CATALOG
    }

    StaleOrderGenerator(RunContext context) throws IOException {
        this.context = context;
        this.identity = TlsMaterial.load(
                context.machines().programs().serverConfig("l1").resolveSibling("identity"));
        this.channels = new ChannelCache(identity);
    }

    @Override
    public List<Client> start() {
        return Stream.of(Site.LOCAL, Site.DR)
                .map(site -> new Client("fencing-" + site.word(), Duration.ofSeconds(2), _ -> sendAll(site)))
                .toList();
    }

    private void sendAll(Site site) throws OperationFailed, InterruptedException {
        String node = context.machines().servers(site).getFirst();
        Epoch obeyed = Epoch.parse(context.monitor()
                .health(node)
                .orElseThrow(() -> OperationFailed.definite(node + " does not answer"))
                .text("epoch"));
        if (obeyed.n() == 0) {
            return;
        }
        Epoch stale = new Epoch(obeyed.n() - 1, obeyed.site() == Site.LOCAL ? Site.DR : Site.LOCAL);
        for (Order order : Order.values()) {
            context.history()
                    .invoke(
                            "fencing-" + site.word(),
                            OperationType.STALE_ORDER,
                            node,
                            Map.of("call", order.name(), "epoch", stale.toString(), "obeyed", obeyed.toString()))
                    .perform(TIMEOUT, () -> Map.of("accepted", isAccepted(order, node, stale)));
        }
    }

    private boolean isAccepted(Order order, String node, Epoch stale) throws RemoteException {
        try {
            send(order, node, WireCodec.contexts(identity.identity().cluster(), () -> stale));
            return true;
        } catch (RemoteException.Refused e) {
            if (!e.isStaleEpoch()) {
                throw e;
            }
            return false;
        }
    }

    private void send(Order order, String node, Supplier<RequestContext> contexts) throws RemoteException {
        int storagePort = STORAGE_PORTS.getOrDefault(context.machines().site(node), 0);
        switch (order) {
            case OPEN_SESSION -> {
                StorageClient storage = new StorageClient(
                        channel(node, storagePort, PeerIdentity.STORAGE_ROLE), contexts, StorageClient.Options.DEFAULT);
                storage.closeSession(storage.openReplicationSession(UUID.randomUUID()));
            }
            case END_JOBS ->
                new GcClient(channel(node, storagePort, PeerIdentity.STORAGE_ROLE), contexts)
                        .endJobs(List.of(UUID.randomUUID()));
            case SWEEP_CATALOG -> {
                var _ = new CatalogClient(channel(node, CatalogReader.PORT, PeerIdentity.NODE_ROLE), contexts)
                        .sweep(List.of(), 0, Optional.empty());
            }
        }
    }

    private Channel channel(String node, int port, String role) {
        ManagedChannel channel = channels.channel(context.cluster().endpoint(node, port), role, node);
        channel.resetConnectBackoff();
        return channel;
    }

    @Override
    public void close() {
        channels.close();
    }
}
