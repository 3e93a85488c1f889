package io.holdfast.transport.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.grpc.CallOptions;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.holdfast.agent.proto.v1.DescribeReply;
import io.holdfast.agent.proto.v1.DescribeRequest;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.proto.v1.MediaAgentGrpc;
import io.holdfast.agent.proto.v1.QueryReply;
import io.holdfast.agent.proto.v1.QueryRequest;
import io.holdfast.agent.proto.v1.StorageGrpc;
import io.holdfast.agent.proto.v1.StoreStatusReply;
import io.holdfast.agent.proto.v1.StoreStatusRequest;
import io.holdfast.common.SecurityAlarmLog;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.common.Waits;
import io.holdfast.standard.Endpoint;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.RpcErrors;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.ReentrantLock;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class GrpcTlsTest {
    private final TestPki pki = new TestPki();
    private final List<AutoCloseable> open = new ArrayList<>();

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable closeable : open.reversed()) {
            closeable.close();
        }
    }

    /** Says who called. */
    private static final class Who extends MediaAgentGrpc.MediaAgentImplBase {
        @Override
        public void describe(DescribeRequest request, StreamObserver<DescribeReply> replies) {
            PeerIdentity peer = PeerIdentity.current();
            replies.onNext(DescribeReply.newBuilder()
                    .setRole(peer.role())
                    .setId(peer.id())
                    .build());
            replies.onCompleted();
        }

        @Override
        public void query(QueryRequest request, StreamObserver<QueryReply> replies) {
            // never answers
        }
    }

    private GrpcServerHost serve(TlsMaterial tls) throws Exception {
        GrpcServerHost host = GrpcServerHost.builder(tls)
                .listen(new InetSocketAddress("127.0.0.1", 0))
                .service(new Who(), Set.of(PeerIdentity.NODE_ROLE, PeerIdentity.AGENT_ROLE))
                .service(new StorageGrpc.StorageImplBase() {}, Set.of(PeerIdentity.NODE_ROLE))
                .start();
        open.add(host);
        return host;
    }

    private ManagedChannel dial(GrpcServerHost host, TlsMaterial tls, String... roles) {
        ManagedChannel channel = GrpcTls.channel(Endpoint.of("127.0.0.1", host.port()), tls, Set.of(roles));
        open.add(channel::shutdownNow);
        return channel;
    }

    private static DescribeReply describe(ManagedChannel channel) throws RemoteException {
        try {
            return MediaAgentGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(10, TimeUnit.SECONDS)
                    .describe(DescribeRequest.getDefaultInstance());
        } catch (StatusRuntimeException e) {
            throw RpcErrors.of(e);
        }
    }

    private static RemoteException.Refused refused(ManagedChannel channel) {
        return refused(channel, ErrorDetail.Code.UNAUTHORIZED);
    }

    private static RemoteException.Refused refused(ManagedChannel channel, ErrorDetail.Code code) {
        Throwable thrown = catchThrowable(() -> describe(channel));
        assertThat(thrown).isInstanceOf(RemoteException.Refused.class);
        RemoteException.Refused refused = (RemoteException.Refused) thrown;
        assertThat(refused.code()).isEqualTo(code);
        return refused;
    }

    @Test
    void peersOfOneClusterKnowEachOther() throws Exception {
        GrpcServerHost host = serve(pki.member(PeerIdentity.STORAGE_ROLE, "s1"));
        DescribeReply reply = describe(dial(host, pki.member(PeerIdentity.NODE_ROLE, "l1"), PeerIdentity.STORAGE_ROLE));
        assertThat(reply.getRole()).isEqualTo("node");
        assertThat(reply.getId()).isEqualTo("l1");
    }

    /** The storage's answer to a ping comes eight seconds late. */
    @Test
    void anAgentOutlastsAStorageThatStandsStill() throws Exception {
        GrpcServerHost host = serve(pki.member(PeerIdentity.STORAGE_ROLE, "s1"));
        ReentrantLock standstill = new ReentrantLock();
        ServerSocket relay = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        open.add(relay);
        Thread.startVirtualThread(new FutureTask<>(() -> {
            try (Socket agent = relay.accept();
                    Socket storage = new Socket(relay.getInetAddress(), host.port())) {
                Thread.startVirtualThread(() -> copy(agent, storage, standstill));
                copy(storage, agent, standstill);
            }
            return null;
        }));
        ManagedChannel channel = GrpcTls.channel(
                Endpoint.of("127.0.0.1", relay.getLocalPort()),
                pki.member(PeerIdentity.AGENT_ROLE, UUID.randomUUID().toString()),
                Set.of(PeerIdentity.STORAGE_ROLE));
        open.add(channel::shutdownNow);
        Future<?> call = MediaAgentGrpc.newFutureStub(channel).query(QueryRequest.getDefaultInstance());
        describe(channel);

        standstill.lock();
        try {
            assertThatThrownBy(() -> call.get(18, TimeUnit.SECONDS)).isInstanceOf(TimeoutException.class);
        } finally {
            standstill.unlock();
        }
    }

    private static void copy(Socket from, Socket to, ReentrantLock gate) {
        byte[] bytes = new byte[1 << 14];
        try {
            for (int count; (count = from.getInputStream().read(bytes)) > 0; ) {
                gate.lock();
                try {
                    to.getOutputStream().write(bytes, 0, count);
                } finally {
                    gate.unlock();
                }
            }
        } catch (IOException e) {
            // The test is over.
        }
    }

    @Test
    void bothSitesTrustEachOthersIssuingAuthority() throws Exception {
        GrpcServerHost host = serve(pki.member(PeerIdentity.STORAGE_ROLE, "s1"));
        var dr = pki.root.createMemberIssuer("dr", Duration.ofDays(100));
        TlsMaterial drNode = TlsMaterial.of(
                dr.enrol(PeerIdentity.NODE_ROLE, "d1", Duration.ofDays(60), List.of("127.0.0.1")),
                java.time.InstantSource.system());
        assertThat(describe(dial(host, drNode, PeerIdentity.STORAGE_ROLE)).getId())
                .isEqualTo("d1");
    }

    @Test
    void foreignClientIsRefused() throws Exception {
        GrpcServerHost host = serve(pki.member(PeerIdentity.STORAGE_ROLE, "s1"));
        TlsMaterial intruder = new TestPki(pki.cluster).intruder(pki, PeerIdentity.NODE_ROLE, "x");
        assertThat(refused(dial(host, intruder, PeerIdentity.STORAGE_ROLE))).hasMessageContaining("certificate");
    }

    @Test
    void foreignServerIsRefused() throws Exception {
        TestPki other = new TestPki();
        GrpcServerHost host = serve(other.intruder(pki, PeerIdentity.STORAGE_ROLE, "x"));
        assertThat(refused(dial(host, pki.member(PeerIdentity.NODE_ROLE, "l1"), PeerIdentity.STORAGE_ROLE)))
                .hasMessageContaining("was not issued by cluster " + pki.cluster);
    }

    @Test
    void certificateThatNamesAnotherClusterUnderTheSameRootIsRefused() throws Exception {
        // A root that signs for another cluster cannot be made by init; the check stands all the
        // same.
        PeerIdentity other = new PeerIdentity(UUID.randomUUID(), PeerIdentity.NODE_ROLE, "l1");
        PeerVerifier verifier = new PeerVerifier(pki.root.root(), other.cluster());
        assertThatThrownBy(() ->
                        verifier.verify(pki.member(PeerIdentity.NODE_ROLE, "l1").chain(), Instant.now()))
                .hasMessageContaining(other.cluster().toString());
    }

    @Test
    void expiredClientIsToldWhoAndWhen() throws Exception {
        GrpcServerHost host = serve(pki.member(PeerIdentity.STORAGE_ROLE, "s1"));
        Instant ended = Instant.now().minusSeconds(3600).truncatedTo(java.time.temporal.ChronoUnit.SECONDS);
        TlsMaterial expired = pki.valid(PeerIdentity.AGENT_ROLE, "client-7", ended.minusSeconds(9000), ended);
        assertThat(refused(dial(host, expired, PeerIdentity.STORAGE_ROLE)))
                .hasMessageContaining("/agent/client-7")
                .hasMessageContaining("expired at " + ended);
    }

    @Test
    void anEnrolledKeyOutlivesItsCertificateAndIssuerButNotItsOwnRevocation() throws Exception {
        Instant enrolled = Instant.now().minusSeconds(9000);
        Instant expired = enrolled.plusSeconds(60);
        TlsMaterial agent = pki.valid(PeerIdentity.AGENT_ROLE, "ada", enrolled, expired);
        TlsMaterial node = pki.member(PeerIdentity.NODE_ROLE, "l1");
        Map<String, Instant> revoked = new ConcurrentHashMap<>(Map.of("issuer/local", Instant.now()));
        node.setRevocations(subject -> Optional.ofNullable(revoked.get(subject)));
        GrpcServerHost host = GrpcServerHost.builder(node)
                .listen(new InetSocketAddress("127.0.0.1", 0))
                .admitting((_, key) -> Optional.of(enrolled)
                        .filter(_ -> key.equals(agent.chain().getFirst().getPublicKey())))
                .service(new Who())
                .start();
        open.add(host);
        ManagedChannel channel = dial(host, agent, PeerIdentity.NODE_ROLE);

        assertThat(describe(channel).getId()).isEqualTo("ada");
        assertThat(refused(dial(host, pki.member(PeerIdentity.AGENT_ROLE, "ada"), PeerIdentity.NODE_ROLE)))
                .as("another key")
                .hasMessageContaining("issuer/local");
        revoked.put("agent/ada", enrolled);
        assertThat(refused(channel)).hasMessageContaining("agent/ada: its certificate was revoked");
    }

    @Test
    void expiredServerIsNamed() throws Exception {
        Instant ended = Instant.now().minusSeconds(3600).truncatedTo(java.time.temporal.ChronoUnit.SECONDS);
        GrpcServerHost host = serve(pki.valid(PeerIdentity.STORAGE_ROLE, "s9", ended.minusSeconds(9000), ended));
        assertThat(refused(dial(host, pki.member(PeerIdentity.NODE_ROLE, "l1"), PeerIdentity.STORAGE_ROLE)))
                .hasMessageContaining("/storage/s9")
                .hasMessageContaining("expired at " + ended);
    }

    @Test
    void certificateOfTomorrowIsRefused() throws Exception {
        GrpcServerHost host = serve(pki.member(PeerIdentity.STORAGE_ROLE, "s1"));
        Instant begins = Instant.now().plusSeconds(86_400);
        TlsMaterial early = pki.valid(PeerIdentity.NODE_ROLE, "l1", begins, begins.plusSeconds(60));
        assertThat(refused(dial(host, early, PeerIdentity.STORAGE_ROLE))).hasMessageContaining("is valid from");
    }

    /** Each open call may hold half a message: one agent must not fill a server's memory with them. */
    @Test
    void oneAgentHasAPartOfTheCalls() throws Exception {
        GrpcServerHost host = serve(pki.member(PeerIdentity.STORAGE_ROLE, "s1"));
        TlsMaterial evil = pki.member(PeerIdentity.AGENT_ROLE, "evil");
        List<ManagedChannel> channels = new ArrayList<>();
        for (int i = 0; i < PeerAuthInterceptor.MAX_CALLS_PER_AGENT; i++) {
            if (i % 8 == 0) {
                // Calls made before there is a connection may fail at once.
                ManagedChannel channel = dial(host, evil, PeerIdentity.STORAGE_ROLE);
                eventually(() -> assertThat(describe(channel).getId()).isEqualTo("evil"));
                channels.add(channel);
            }
            var _ = MediaAgentGrpc.newFutureStub(channels.getLast()).query(QueryRequest.getDefaultInstance());
        }
        ManagedChannel more = dial(host, evil, PeerIdentity.STORAGE_ROLE);
        eventually(() -> assertThat(catchThrowable(() -> describe(more)))
                .isInstanceOf(RemoteException.Unavailable.class)
                .hasMessageContaining("has 32 calls open"));
        TlsMaterial other = pki.member(PeerIdentity.AGENT_ROLE, "other");
        assertThat(describe(dial(host, other, PeerIdentity.STORAGE_ROLE)).getId())
                .isEqualTo("other");
        channels.getFirst().shutdownNow();
        eventually(() -> assertThat(describe(more).getId()).isEqualTo("evil"));
    }

    /** What another thread does soon. */
    private static void eventually(ThrowingRunnable holds) {
        Waits.await(Duration.ofSeconds(10)).ignoreExceptions().untilAsserted(holds);
    }

    @Test
    void unfitRolesAreRefusedOnBothEnds() throws Exception {
        GrpcServerHost host = serve(pki.member(PeerIdentity.STORAGE_ROLE, "s1"));
        assertThat(refused(
                        dial(host, pki.member(PeerIdentity.REHEARSAL_ROLE, "r"), PeerIdentity.STORAGE_ROLE),
                        ErrorDetail.Code.REHEARSAL))
                .hasMessageContaining("/rehearsal/r")
                .hasMessageContaining("MediaAgent");
        assertThat(refused(dial(host, pki.member(PeerIdentity.NODE_ROLE, "l1"), PeerIdentity.AGENT_ROLE)))
                .hasMessageContaining("its role is storage");
    }

    @Test
    void whoAnswersMustBeWhoWasMeant() throws Exception {
        GrpcServerHost host = serve(pki.member(PeerIdentity.AGENT_ROLE, "evil"));
        Endpoint at = Endpoint.of("127.0.0.1", host.port());
        SecurityAlarmLog alarms = new SecurityAlarmLog(java.time.InstantSource.system());
        try (ChannelCache cache = new ChannelCache(pki.member(PeerIdentity.NODE_ROLE, "l1"), alarms)) {
            assertThat(refused(cache.channel(at, PeerIdentity.AGENT_ROLE, "victim")))
                    .hasMessageContaining("/agent/evil")
                    .hasMessageContaining("instead of agent victim");
            assertThat(alarms.alarms()).singleElement().satisfies(alarm -> {
                assertThat(alarm.kind()).isEqualTo(SecurityAlarmSink.WRONG_IDENTITY);
                assertThat(alarm.subject()).isEqualTo("address " + at);
                assertThat(alarm.message()).contains("/agent/evil", "agent victim");
            });
            assertThat(describe(cache.channel(at, PeerIdentity.AGENT_ROLE, "evil"))
                            .getId())
                    .isEqualTo("l1");
        }
    }

    @Test
    void neitherTheOtherSitesAgentNorAReplacedOneIsMeant() throws Exception {
        TlsMaterial standIn = pki.member(PeerIdentity.AGENT_ROLE, "evil");
        Endpoint at = Endpoint.of("127.0.0.1", serve(standIn).port());
        TlsMaterial node = pki.member(PeerIdentity.NODE_ROLE, "l1");
        var meant = node.chain().getFirst().getPublicKey();
        var twin = Optional.of(new ExpectedAgent(
                meant, Instant.EPOCH, Optional.of(standIn.chain().getFirst().getPublicKey())));
        try (ChannelCache cache = new ChannelCache(node)) {
            assertThat(refused(cache.channel(at, PeerIdentity.AGENT_ROLE, "evil", twin)))
                    .hasMessageContaining("/agent/evil of the other site");
            var later = Optional.of(new ExpectedAgent(meant, Instant.now().plusSeconds(600), Optional.empty()));
            assertThat(refused(cache.channel(at, PeerIdentity.AGENT_ROLE, "evil", later)))
                    .hasMessageContaining("before its last enrolment");
            var another = Optional.of(new ExpectedAgent(meant, Instant.EPOCH, Optional.empty()));
            assertThat(describe(cache.channel(at, PeerIdentity.AGENT_ROLE, "evil", another))
                            .getId())
                    .isEqualTo("l1");
        }
    }

    @Test
    void rolesAreOfTheServiceNotOfThePort() throws Exception {
        GrpcServerHost host = serve(pki.member(PeerIdentity.NODE_ROLE, "l1"));
        ManagedChannel channel = dial(host, pki.member(PeerIdentity.AGENT_ROLE, "c1"), PeerIdentity.NODE_ROLE);
        assertThat(describe(channel).getId()).isEqualTo("c1");
        assertThatThrownBy(() -> status(channel))
                .isInstanceOf(RemoteException.Refused.class)
                .hasMessageContaining("Storage");
    }

    @Test
    void unbuiltCallIsWrongVersion() throws Exception {
        GrpcServerHost host = serve(pki.member(PeerIdentity.STORAGE_ROLE, "s1"));
        ManagedChannel channel = dial(host, pki.member(PeerIdentity.NODE_ROLE, "l1"), PeerIdentity.STORAGE_ROLE);
        assertThatThrownBy(() -> status(channel))
                .isInstanceOfSatisfying(
                        RemoteException.Refused.class,
                        e -> assertThat(e.code()).isEqualTo(ErrorDetail.Code.WRONG_VERSION));
    }

    /** gRPC repeats the name; whoever asks for long ones would get long answers. */
    @Test
    void anUnknownMethodIsNotRepeated() throws Exception {
        GrpcServerHost host = serve(pki.member(PeerIdentity.STORAGE_ROLE, "s1"));
        ManagedChannel channel = dial(host, pki.member(PeerIdentity.NODE_ROLE, "l1"), PeerIdentity.STORAGE_ROLE);
        var unknown = StorageGrpc.getStoreStatusMethod().toBuilder()
                .setFullMethodName("x".repeat(4_000) + "/y")
                .build();
        assertThatThrownBy(() -> ClientCalls.blockingUnaryCall(
                        channel,
                        unknown,
                        CallOptions.DEFAULT.withDeadlineAfter(10, TimeUnit.SECONDS),
                        StoreStatusRequest.getDefaultInstance()))
                .isInstanceOf(StatusRuntimeException.class)
                .hasMessage("UNIMPLEMENTED: This server knows no such method");
    }

    /** It is told why, and does not stay. */
    @Test
    void whoMayCallNothingLosesItsConnection() throws Exception {
        GrpcServerHost host = serve(pki.member(PeerIdentity.STORAGE_ROLE, "s1"));
        Instant ended = Instant.now().minusSeconds(3600);
        ManagedChannel channel = dial(
                host,
                pki.valid(PeerIdentity.AGENT_ROLE, "client-7", ended.minusSeconds(9000), ended),
                PeerIdentity.STORAGE_ROLE);
        assertThat(refused(channel)).hasMessageContaining("expired");
        CountDownLatch left = new CountDownLatch(1);
        channel.notifyWhenStateChanged(ConnectivityState.READY, left::countDown);
        assertThat(left.await(30, TimeUnit.SECONDS)).isTrue();
    }

    private static StoreStatusReply status(ManagedChannel channel) throws RemoteException {
        try {
            return ClientCalls.blockingUnaryCall(
                    channel,
                    StorageGrpc.getStoreStatusMethod(),
                    CallOptions.DEFAULT.withDeadlineAfter(10, TimeUnit.SECONDS),
                    StoreStatusRequest.getDefaultInstance());
        } catch (StatusRuntimeException e) {
            throw RpcErrors.of(e);
        }
    }

    @Test
    void nobodyThereIsUnavailableAndComesBackByItself() throws Exception {
        GrpcServerHost host = serve(pki.member(PeerIdentity.STORAGE_ROLE, "s1"));
        int port = host.port();
        ManagedChannel channel = dial(host, pki.member(PeerIdentity.NODE_ROLE, "l1"), PeerIdentity.STORAGE_ROLE);
        assertThat(describe(channel).getId()).isEqualTo("l1");
        host.abort();
        Waits.await(Duration.ofSeconds(10))
                .until(() -> catchThrowable(() -> describe(channel)), RemoteException.Unavailable.class::isInstance);

        GrpcServerHost again = GrpcServerHost.builder(pki.member(PeerIdentity.STORAGE_ROLE, "s1"))
                .listen(new InetSocketAddress("127.0.0.1", port))
                .service(new Who())
                .start();
        open.add(again);
        Waits.await(Duration.ofSeconds(10))
                .ignoreException(RemoteException.Unavailable.class)
                .until(() -> describe(channel) != null);
    }

    @Test
    void silenceAfterTheRequestIsUnknown() throws Exception {
        GrpcServerHost host = serve(pki.member(PeerIdentity.STORAGE_ROLE, "s1"));
        open.add(host::abort);
        ManagedChannel channel = dial(host, pki.member(PeerIdentity.NODE_ROLE, "l1"), PeerIdentity.STORAGE_ROLE);
        assertThat(describe(channel).getId()).isEqualTo("l1");
        assertThatThrownBy(() -> {
                    try {
                        MediaAgentGrpc.newBlockingStub(channel)
                                .withDeadlineAfter(1, TimeUnit.SECONDS)
                                .query(QueryRequest.getDefaultInstance());
                    } catch (StatusRuntimeException e) {
                        throw RpcErrors.of(e);
                    }
                })
                .isInstanceOf(RemoteException.Unknown.class);
    }

    @Test
    void takenPortIsSaid() throws Exception {
        GrpcServerHost host = serve(pki.member(PeerIdentity.STORAGE_ROLE, "s1"));
        assertThatThrownBy(() -> GrpcServerHost.builder(pki.member(PeerIdentity.STORAGE_ROLE, "s1"))
                        .listen(new InetSocketAddress("127.0.0.1", host.port()))
                        .service(new Who())
                        .start())
                .isInstanceOf(java.io.IOException.class)
                .hasMessageContaining(Integer.toString(host.port()))
                .hasMessageContaining("Free the port");
    }

    @Test
    void cacheLetsGoOfAgentsAndKeepsWhatIsInUse() {
        try (ChannelCache cache = new ChannelCache(pki.member(PeerIdentity.NODE_ROLE, "l1"))) {
            Endpoint at = Endpoint.of("127.0.0.1", 9);
            ManagedChannel storage = cache.channel(at, PeerIdentity.STORAGE_ROLE, "l1");
            ManagedChannel often = cache.channel(at, PeerIdentity.AGENT_ROLE, "often");
            ManagedChannel dialling = cache.channel(at, PeerIdentity.AGENT_ROLE, "dialling");
            List<ManagedChannel> all = new ArrayList<>();
            for (int i = 0; i < 4_200; i++) {
                dialling.getState(true);
                all.add(cache.channel(at, PeerIdentity.AGENT_ROLE, "client" + i));
                assertThat(cache.channel(at, PeerIdentity.AGENT_ROLE, "often")).isSameAs(often);
            }
            assertThat(List.of(storage, often, dialling, all.getLast())).noneMatch(ManagedChannel::isShutdown);
            assertThat(all.stream().filter(c -> !c.isShutdown()).count()).isLessThanOrEqualTo(2048);
            assertThat(cache.channel(at, PeerIdentity.AGENT_ROLE, "client0").isShutdown())
                    .isFalse();
        }
    }

    @Test
    void cacheGivesOneChannelForEachEndpointAndRoles() {
        try (ChannelCache cache = new ChannelCache(pki.member(PeerIdentity.NODE_ROLE, "l1"))) {
            Endpoint endpoint = Endpoint.of("127.0.0.1", 9);
            ManagedChannel channel = cache.channel(endpoint, Set.of(PeerIdentity.STORAGE_ROLE));
            assertThat(cache.channel(endpoint, Set.of(PeerIdentity.STORAGE_ROLE)))
                    .isSameAs(channel);
            assertThat(cache.channel(endpoint, Set.of(PeerIdentity.AGENT_ROLE))).isNotSameAs(channel);
            cache.evict(endpoint);
            assertThat(channel.isShutdown()).isTrue();
        }
    }
}
