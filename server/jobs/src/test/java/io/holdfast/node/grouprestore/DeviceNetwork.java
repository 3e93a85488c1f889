package io.holdfast.node.grouprestore;

import io.grpc.stub.StreamObserver;
import io.holdfast.agent.orders.GroupRestoreOrderCrypto;
import io.holdfast.agent.proto.v1.ReadSettingsReply;
import io.holdfast.agent.proto.v1.ReadSettingsRequest;
import io.holdfast.agent.proto.v1.SettingsGrpc;
import io.holdfast.agent.proto.v1.WriteSettingsReply;
import io.holdfast.agent.proto.v1.WriteSettingsRequest;
import io.holdfast.agent.settings.DeviceSettingsService;
import io.holdfast.node.grouprestore.DeviceFleet.House;
import io.holdfast.node.jobs.DeviceConnection;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.Semaphore;

/**
 * Puts the houses of a {@link DeviceFleet} on the network. Each has a key, a certificate and a listener of its own, and the leader
 * dials as a node does: by gRPC over mutual TLS.
 */
final class DeviceNetwork implements AutoCloseable {
    /** Both ends of every handshake share this machine: with more at once, a slow one would let them time out. */
    private final Semaphore lines = new Semaphore(32);

    private final List<GrpcServerHost> hosts = new ArrayList<>();
    private final NodeRpcClients peers;

    DeviceNetwork(DeviceFleet fleet) {
        peers = new NodeRpcClients(
                DeviceFleet.PKI.of(PeerIdentity.NODE_ROLE, "l1"),
                () -> TestCluster.FIRST,
                TestCluster::mbr,
                (who, kind, _) -> fleet.alarms.add(who + " " + kind),
                InstantSource.system(),
                ClusterState::empty);
        DeviceConnection.Factory real = DeviceConnection.grpcFactory(peers);
        fleet.dial = (address, client) -> {
            lines.acquireUninterruptibly();
            return new Counted(real.connect(address, client), lines);
        };
    }

    /** Lets a house listen, with a certificate of this client. */
    void connect(House house, UUID as) throws IOException {
        TlsMaterial tls = DeviceFleet.PKI.of(PeerIdentity.AGENT_ROLE, as.toString());
        house.pair = new DeviceFleet.Pair(
                tls.chain().getFirst().getPublicKey(), GroupRestoreOrderCrypto.Agreement.of(tls.key()));
        hosts.add(GrpcServerHost.builder(tls)
                .listen(new InetSocketAddress(house.address.host(), house.address.requirePort()))
                .service(new Served(house), DeviceSettingsService.ROLES)
                .start());
    }

    private static final class Served extends SettingsGrpc.SettingsImplBase {
        private final House house;

        Served(House house) {
            this.house = house;
        }

        @Override
        public void read(ReadSettingsRequest request, StreamObserver<ReadSettingsReply> reply) {
            answer(reply, () -> house.read(request.toBuilder()));
        }

        @Override
        public void write(WriteSettingsRequest request, StreamObserver<WriteSettingsReply> reply) {
            answer(reply, () -> house.write(request.toBuilder()));
        }

        private static <T> void answer(StreamObserver<T> reply, Callable<T> call) {
            try {
                reply.onNext(call.call());
                reply.onCompleted();
            } catch (Exception e) {
                reply.onError(DeviceSettingsService.toRpcError(e));
            }
        }
    }

    private record Counted(DeviceConnection line, Semaphore lines) implements DeviceConnection {
        @Override
        public ReadSettingsReply read(ReadSettingsRequest.Builder request) throws RemoteException {
            return line.read(request);
        }

        @Override
        public WriteSettingsReply write(WriteSettingsRequest.Builder request) throws RemoteException {
            return line.write(request);
        }

        @Override
        public void close() {
            line.close();
            lines.release();
        }
    }

    @Override
    public void close() {
        hosts.forEach(GrpcServerHost::abort);
        peers.close();
    }
}
