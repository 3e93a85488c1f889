package io.holdfast.harness.cluster;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.holdfast.agent.proto.v1.GridStanding;
import io.holdfast.agent.proto.v1.PoolGrpc;
import io.holdfast.agent.proto.v1.RequestContext;
import io.holdfast.agent.proto.v1.StandingRequest;
import io.holdfast.harness.history.OperationFailed;
import io.holdfast.standard.Epoch;
import io.holdfast.storage.client.StorageClient;
import io.holdfast.transport.tls.ChannelCache;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Asks the local pool's members directly, with a node's certificate. {@code storage pool} shows the same, but is too slow to catch
 * a short task, and cannot reach a member that is cut off. Thread-safe.
 */
public final class PoolProbe implements AutoCloseable {
    private static final int PORT = 6543;
    private static final int DEADLINE_SECONDS = 5;

    private final ClusterUnderTest cluster;
    private final ChannelCache channels;
    private final Supplier<RequestContext> contexts;

    public PoolProbe(ClusterUnderTest cluster, Epoch epoch) throws IOException {
        TlsMaterial identity = TlsMaterial.load(
                cluster.machines().programs().serverConfig("l1").resolveSibling("identity"));
        this.cluster = cluster;
        this.channels = new ChannelCache(identity);
        this.contexts = WireCodec.contexts(identity.identity().cluster(), () -> epoch);
    }

    /** Returns a member's view of the grid, and the tasks that run on that member. */
    public GridStanding gridStatus(String member) throws OperationFailed {
        try {
            return PoolGrpc.newBlockingStub(channel(member))
                    .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
                    .standing(StandingRequest.newBuilder()
                            .setContext(contexts.get())
                            .build())
                    .getGrid();
        } catch (StatusRuntimeException e) {
            throw OperationFailed.definite(member + " does not answer: " + e.getMessage());
        }
    }

    public UUID storeId(String member) throws RemoteException {
        return new StorageClient(channel(member), contexts, StorageClient.Options.DEFAULT)
                .status()
                .incarnation();
    }

    /** A member's address, as the cluster shows it. */
    public String endpoint(String member) {
        return cluster.endpoint(member, PORT).toString();
    }

    private ManagedChannel channel(String member) {
        ManagedChannel channel = channels.channel(cluster.endpoint(member, PORT), PeerIdentity.STORAGE_ROLE, member);
        channel.resetConnectBackoff();
        return channel;
    }

    @Override
    public void close() {
        channels.close();
    }
}
