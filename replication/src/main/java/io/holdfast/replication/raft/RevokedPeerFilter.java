package io.holdfast.replication.raft;

import io.holdfast.transport.tls.GrpcTls;
import io.holdfast.transport.tls.TlsMaterial;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.EnumSet;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.grpc.GrpcUtil;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;

/**
 * Terminates the calls of members whose certificate was revoked after they connected. New connections are refused in the handshake,
 * which is limited in time and concurrency. {@link EagerCommitGrpc} handles outgoing connections.
 */
record RevokedPeerFilter(TlsMaterial tls, GrpcTlsConfig config) implements GrpcServices.Customizer, ServerInterceptor {
    @Override
    public NettyServerBuilder customize(NettyServerBuilder builder, EnumSet<GrpcServices.Type> types) {
        return RaftEventLoops.configure(builder)
                .protocolNegotiator(new RaftConnectionLimiter(GrpcUtil.buildSslContextForServer(config)))
                .maxRstFramesPerWindow(GrpcTls.MAX_RESETS, GrpcTls.RESET_WINDOW_SECONDS)
                .maxInboundMetadataSize(GrpcTls.MAX_HEADER_BYTES)
                .handshakeTimeout(GrpcTls.HANDSHAKE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .intercept(this);
    }

    @Override
    public <A, B> ServerCall.Listener<A> interceptCall(
            ServerCall<A, B> call, Metadata headers, ServerCallHandler<A, B> next) {
        SSLSession session = Objects.requireNonNull(
                call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION), "Raft is served by TLS alone");
        requireNotRevoked(session);
        return new ForwardingServerCallListener.SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
            private long checkedTlsVersion = tls.version();

            @Override
            public void onMessage(A message) {
                long now = tls.version();
                if (now != checkedTlsVersion) {
                    requireNotRevoked(session);
                    checkedTlsVersion = now;
                }
                super.onMessage(message);
            }
        };
    }

    /** The exception closes the call. */
    private void requireNotRevoked(SSLSession session) {
        try {
            Certificate peer = session.getPeerCertificates()[0];
            tls.revocations().check((X509Certificate) peer);
        } catch (SSLPeerUnverifiedException | CertificateException e) {
            throw Status.PERMISSION_DENIED.withDescription(e.getMessage()).asRuntimeException();
        }
    }
}
