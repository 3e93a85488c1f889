package io.holdfast.storage.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.holdfast.agent.proto.v1.CollectorGrpc;
import io.holdfast.agent.proto.v1.ExplainGroup;
import io.holdfast.agent.proto.v1.ExplainReply;
import io.holdfast.agent.proto.v1.ExplainRequest;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.GrpcTls;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.WireCodec;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
@Tag("gate")
class GcClientTest {
    private static final UUID CLUSTER = UUID.randomUUID();
    private static final CertificateAuthority AUTHORITY = CertificateAuthority.createRoot(
                    CLUSTER, Duration.ofDays(9), InstantSource.system(), new SecureRandom())
            .createMemberIssuer("local", Duration.ofDays(9));

    private static TlsMaterial member(String role, String id) throws Exception {
        return TlsMaterial.of(AUTHORITY.enrol(role, id, Duration.ofDays(1), List.of()), InstantSource.system());
    }

    /** Somebody with the certificate of one storage ended the leader that asked for an explanation. */
    @Test
    void anExplanationWithoutEndIsNotHeardOut() throws Exception {
        var endless = new CollectorGrpc.CollectorImplBase() {
            @Override
            public void explain(ExplainRequest request, StreamObserver<ExplainReply> replies) {
                var out = (ServerCallStreamObserver<ExplainReply>) replies;
                String reason = "z".repeat(4 << 20);
                while (!out.isCancelled()) {
                    if (out.isReady()) {
                        out.onNext(ExplainReply.newBuilder()
                                .setGroup(ExplainGroup.newBuilder().setReason(reason))
                                .build());
                    } else {
                        Thread.onSpinWait();
                    }
                }
            }
        };
        try (GrpcServerHost host = GrpcServerHost.builder(member(PeerIdentity.STORAGE_ROLE, "d1"))
                .listen(new InetSocketAddress("127.0.0.1", 0))
                .service(endless, Set.of(PeerIdentity.NODE_ROLE))
                .start()) {
            ManagedChannel channel = GrpcTls.channel(
                    Endpoint.of("127.0.0.1", host.port()),
                    member(PeerIdentity.NODE_ROLE, "l1"),
                    Set.of(PeerIdentity.STORAGE_ROLE));
            try {
                GcClient client = new GcClient(channel, WireCodec.contexts(CLUSTER, () -> new Epoch(1, Site.LOCAL)));
                AtomicLong heard = new AtomicLong();
                assertThatThrownBy(() -> client.explain(
                                ExplainRequest.newBuilder(), line -> heard.addAndGet(line.getSerializedSize())))
                        .isInstanceOf(RemoteException.Unknown.class)
                        .hasMessageContaining("too long a report");
                assertThat(heard).hasValueLessThanOrEqualTo(64L << 20);
            } finally {
                channel.shutdownNow();
            }
        }
    }
}
