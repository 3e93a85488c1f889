package io.holdfast.node.jobs;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.holdfast.agent.proto.v1.ReadSettingsReply;
import io.holdfast.agent.proto.v1.ReadSettingsRequest;
import io.holdfast.agent.proto.v1.SettingsGrpc;
import io.holdfast.agent.proto.v1.WriteSettingsReply;
import io.holdfast.agent.proto.v1.WriteSettingsRequest;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.standard.Endpoint;
import io.holdfast.transport.wire.RemoteException;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * A connection to one device, for the two calls of {@code settings.proto}. Each call fills in this node's epoch. A device's
 * error text is quoted and truncated ({@link AgentReportTruncator}), and any epoch in its error is ignored.
 */
public interface DeviceConnection extends AutoCloseable {
    ReadSettingsReply read(ReadSettingsRequest.Builder request) throws RemoteException;

    WriteSettingsReply write(WriteSettingsRequest.Builder request) throws RemoteException;

    @Override
    void close();

    interface Factory {
        /** Returns a connection to an address, whose peer must authenticate as the client. Connects on the first call. */
        DeviceConnection connect(Endpoint address, UUID client);
    }

    /** Returns a factory of gRPC connections. They are not pooled, because a node cannot keep thousands open. */
    static Factory grpcFactory(NodeRpcClients rpcClients) {
        return (address, client) -> new Grpc(rpcClients, rpcClients.newAgentChannel(address, client));
    }

    /** The gRPC implementation. */
    record Grpc(NodeRpcClients rpcClients, ManagedChannel channel) implements DeviceConnection {
        private static final Duration TAG_TIMEOUT = Duration.ofSeconds(15);
        private static final Duration SETTINGS_TIMEOUT = Duration.ofSeconds(60);
        private static final int MAX_REPLY_BYTES = 384 << 10;

        @Override
        public ReadSettingsReply read(ReadSettingsRequest.Builder request) throws RemoteException {
            try {
                return stub(request.hasFields() ? SETTINGS_TIMEOUT : TAG_TIMEOUT)
                        .read(request.setContext(rpcClients.context()).build());
            } catch (StatusRuntimeException e) {
                throw toRemoteException(e);
            }
        }

        @Override
        public WriteSettingsReply write(WriteSettingsRequest.Builder request) throws RemoteException {
            try {
                return stub(SETTINGS_TIMEOUT)
                        .write(request.setContext(rpcClients.context()).build());
            } catch (StatusRuntimeException e) {
                throw toRemoteException(e);
            }
        }

        private SettingsGrpc.SettingsBlockingStub stub(Duration timeout) {
            return SettingsGrpc.newBlockingStub(channel)
                    .withMaxInboundMessageSize(MAX_REPLY_BYTES)
                    .withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS);
        }

        private static RemoteException toRemoteException(StatusRuntimeException cause) {
            RemoteException error = AgentReportTruncator.wrapError(cause);
            return error instanceof RemoteException.Refused refused && refused.isStaleEpoch()
                    ? new RemoteException.Unavailable(String.valueOf(error.getMessage()), cause)
                    : error;
        }

        @Override
        public void close() {
            channel.shutdownNow();
        }
    }
}
