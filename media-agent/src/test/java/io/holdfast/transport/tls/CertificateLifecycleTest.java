package io.holdfast.transport.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.holdfast.agent.config.ClientKeysFile;
import io.holdfast.agent.proto.v1.CertificatesGrpc;
import io.holdfast.agent.proto.v1.DescribeReply;
import io.holdfast.agent.proto.v1.DescribeRequest;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.proto.v1.JobEvent;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.MediaAgentGrpc;
import io.holdfast.agent.proto.v1.PutReply;
import io.holdfast.agent.proto.v1.PutRequest;
import io.holdfast.agent.proto.v1.StorageGrpc;
import io.holdfast.agent.proto.v1.TellReply;
import io.holdfast.agent.proto.v1.TellRequest;
import io.holdfast.agent.service.AgentKeyring;
import io.holdfast.agent.service.CredentialUpdateService;
import io.holdfast.agent.service.TestKeys;
import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.standard.Endpoint;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.pki.CertificateChainParser;
import io.holdfast.transport.pki.MemberCredentials;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.RpcErrors;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Issuers, renewal and revocation. */
@Tag("slow")
class CertificateLifecycleTest {
    private static final Duration DAY = Duration.ofDays(1);
    private static final char[] PASSPHRASE = "correct horse".toCharArray();

    @TempDir
    Path folder;

    private final TestPki pki = new TestPki();
    private final List<AutoCloseable> open = new ArrayList<>();
    private CertificateAuthority members;
    private CertificateAuthority agents;

    @BeforeEach
    void issuers() throws IOException {
        pki.local.save(folder.resolve("members"));
        members = CertificateAuthority.load(folder.resolve("members"), InstantSource.system(), new SecureRandom());
        agents = members.createAgentIssuer("l1", DAY.multipliedBy(9));
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable closeable : open.reversed()) {
            closeable.close();
        }
    }

    private static TlsMaterial of(MemberCredentials credentials) throws CertificateException {
        return TlsMaterial.of(credentials, InstantSource.system());
    }

    private PeerIdentity judge(MemberCredentials peer) throws CertificateException {
        return pki.member("node", "l1").verifyPeer(peer.chain());
    }

    private RevocationList list(String name, TlsMaterial tls) throws IOException {
        return RevocationList.open(folder.resolve(name), tls);
    }

    private static String revoke(TlsMaterial operator, String... subjects) {
        return Revocation.sign(operator, List.of(subjects), InstantSource.system())
                .text();
    }

    // ---------------------------------------------------------------- issuers

    @Test
    void aSealedAuthorityLeavesNoOpenKeyAndGoesOnIssuingWithThePassphraseAlone() throws Exception {
        pki.local.seal(folder.resolve("ca"), PASSPHRASE);
        try (Stream<Path> files = Files.list(folder.resolve("ca"))) {
            for (Path file : files.toList()) {
                assertThat(Files.readString(file)).doesNotContain("BEGIN PRIVATE KEY");
            }
        }
        CertificateAuthority again =
                CertificateAuthority.open(folder.resolve("ca"), PASSPHRASE, InstantSource.system(), new SecureRandom());
        assertThat(judge(again.enrol("storage", "s1", DAY, List.of())).id()).isEqualTo("s1");
        assertThatThrownBy(() -> CertificateAuthority.open(
                        folder.resolve("ca"),
                        "battery staple".toCharArray(),
                        InstantSource.system(),
                        new SecureRandom()))
                .isInstanceOf(WrongPassphrase.class);
        assertThatThrownBy(() ->
                        CertificateAuthority.load(folder.resolve("ca"), InstantSource.system(), new SecureRandom()))
                .isInstanceOf(IOException.class);
    }

    @Test
    void anIssuerOfAgentsCanCertifyNobodyElse() throws Exception {
        assertThat(judge(agents.enrol("agent", "c1", DAY, List.of())).id()).isEqualTo("c1");
        for (String role : PeerIdentity.ROLES) {
            if (!role.equals("agent")) {
                MemberCredentials forged = agents.enrol(role, "x", DAY, List.of());
                assertThatThrownBy(() -> judge(forged))
                        .as(role)
                        .hasMessageContaining("certified by holdfast-issuer://")
                        .hasMessageContaining("agents of cluster");
            }
        }
        assertThatThrownBy(() -> pki.member("node", "l1").verifyPeer(agents.chain()))
                .isInstanceOf(CertificateException.class);
        assertThatThrownBy(() -> agents.createAgentIssuer("x", DAY)).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void noCertificateOutlivesItsIssuer() throws Exception {
        MemberCredentials agent = agents.enrol("agent", "c1", DAY.multipliedBy(90), List.of());
        assertThat(agent.chain().get(0).getNotAfter())
                .isEqualTo(agents.chain().get(0).getNotAfter());
    }

    // ---------------------------------------------------------------- renewal

    @Test
    void aRenewedCertificateOfTheSameKeyIsKeptAndPresentedWithoutARestart() throws Exception {
        agents.enrol("agent", "c1", DAY, List.of("127.0.0.1")).save(folder.resolve("id"));
        TlsMaterial agent = TlsMaterial.load(folder.resolve("id"));
        TlsMaterial node = pki.member("node", "l1");
        RevocationList known = list("known", agent);
        ClientKeysFile.save(TestKeys.of(UUID.randomUUID()), folder.resolve("id"));
        AgentKeyring keys = new AgentKeyring(folder.resolve("id"));
        GrpcServerHost host = GrpcServerHost.builder(agent)
                .listen(new InetSocketAddress("127.0.0.1", 0))
                .service(new CredentialUpdateService(agent, known, keys), CredentialUpdateService.ROLES)
                .start();
        open.add(host);
        ManagedChannel channel = GrpcTls.channel(
                Endpoint.of("127.0.0.1", host.port()),
                node,
                agent.chain().get(0).getPublicKey());
        open.add(channel::shutdownNow);
        var renewed = agents.renew(agent.chain().get(0), DAY.multipliedBy(2));
        TellRequest.Builder request = TellRequest.newBuilder();
        for (var certificate : renewed) {
            request.addChain(com.google.protobuf.ByteString.copyFrom(certificate.getEncoded()));
        }
        TellReply reply = CertificatesGrpc.newBlockingStub(channel).tell(request.build());
        assertThat(CertificateChainParser.read(reply.getChainList())).isEqualTo(renewed);
        assertThat(TlsMaterial.load(folder.resolve("id")).chain()).isEqualTo(renewed);
        assertThat(renewed.get(0).getSubjectAlternativeNames().toString()).contains("127.0.0.1");
        ManagedChannel again =
                GrpcTls.channel(Endpoint.of("127.0.0.1", host.port()), node, Set.of(PeerIdentity.AGENT_ROLE));
        open.add(again::shutdownNow);
        assertThat(CertificatesGrpc.newBlockingStub(again)
                        .tell(TellRequest.getDefaultInstance())
                        .getRevocationsDigest())
                .isEqualTo(known.digest());

        // What is another's, or of another key, or ends no later, changes nothing.
        for (MemberCredentials other : List.of(
                agents.enrol("agent", "c2", DAY.multipliedBy(5), List.of()),
                agents.enrol("agent", "c1", DAY.multipliedBy(5), List.of()))) {
            assertThatThrownBy(() -> agent.renew(other.chain())).hasMessageContaining("its key stays");
        }
        assertThat(agent.renew(agents.renew(renewed.get(0), DAY))).isFalse();
        assertThat(agent.chain()).isEqualTo(renewed);
    }

    @Test
    void whoHasNotTheRecordedKeyIsNotRenewed() throws Exception {
        TlsMaterial thief = of(agents.enrol("agent", "c1", DAY, List.of()));
        GrpcServerHost host = serve(thief);
        ManagedChannel channel = GrpcTls.channel(
                Endpoint.of("127.0.0.1", host.port()),
                pki.member("node", "l1"),
                pki.member("agent", "c1").chain().get(0).getPublicKey());
        open.add(channel::shutdownNow);
        assertThat(refused(channel)).hasMessageContaining("it does not have the registered key");
    }

    // ---------------------------------------------------------------- revocation

    @Test
    void onlyOperatorsRevokeAndWhatIsRevokedStaysSo() throws Exception {
        TlsMaterial node = pki.member("node", "l1");
        TlsMaterial operator = pki.member("operator", "ada");
        RevocationList list = list("r", node);
        node.setRevocations(list);
        MemberCredentials agent = agents.enrol("agent", "c1", DAY, List.of());
        String good = revoke(operator, "agent/c1");
        assertThat(list.addAll(List.of(revoke(node, "agent/c1")))).isFalse();
        assertThat(list.addAll(List.of(good.replace("agent/c1", "agent/c2")))).isFalse();
        assertThat(list.addAll(List.of(good.replace(pki.cluster.toString(), "x"), "", "junk")))
                .isFalse();
        InstantSource later = InstantSource.fixed(Instant.now().plus(DAY));
        String ahead = Revocation.sign(operator, List.of("agent/c1"), later).text();
        assertThat(list.addAll(List.of(ahead))).as("it would hold for ever").isFalse();
        assertThat(judgedBy(node, agent)).isNull();

        assertThat(list.addAll(List.of(good))).isTrue();
        assertThat(list.addAll(List.of(good))).isFalse();
        assertThat(judgedBy(node, agent)).hasMessageContaining("agent/c1").hasMessageContaining("revoked");
        TlsMaterial restarted = pki.member("node", "l1");
        restarted.setRevocations(list("r", restarted));
        assertThat(judgedBy(restarted, agent)).hasMessageContaining("revoked");
        assertThat(list("r", restarted).digest()).isEqualTo(list.digest());

        // The same client is enrolled anew: its certificate begins after the revocation.
        var pair = CertificateAuthority.generateKeyPair(new SecureRandom());
        Instant begins = list.revokedUntil("agent/c1").orElseThrow().plusSeconds(1);
        var anew = agents.issue("agent", "c1", pair.getPublic(), begins, begins.plus(DAY), List.of());
        list.check(anew.get(0));
    }

    private static Throwable judgedBy(TlsMaterial judge, MemberCredentials peer) {
        return catchThrowable(() -> judge.verifyPeer(peer.chain()));
    }

    /** Also long after: else whoever has a revoked key need only have it renewed. */
    @Test
    void whatIsRevokedStaysSoWhenItIsRenewed() throws Exception {
        Instant enrolled = Instant.now().minus(DAY);
        var node = members.enrol("node", "d1", enrolled, DAY.multipliedBy(9), List.of());
        var issuer = members.createAgentIssuer("d1", enrolled, DAY.multipliedBy(9));
        RevocationLookup hourAgo = _ -> Optional.of(Instant.now().minusSeconds(3600));
        RevocationLookup before = _ -> Optional.of(enrolled.minusSeconds(60));
        for (var old : List.of(node.chain().get(0), issuer.chain().get(0))) {
            var renewed = members.renew(old, DAY.multipliedBy(20)).get(0);
            assertThat(renewed.getNotAfter()).isAfter(old.getNotAfter());
            Instant begins = renewed.getNotBefore().toInstant();
            assertThatThrownBy(() -> hourAgo.check("x", begins)).hasMessageContaining("revoked");
            before.check("x", begins);
        }
    }

    @Test
    void withANodeGoesWhatItsIssuerHasCertified() throws Exception {
        TlsMaterial node = pki.member("node", "l2");
        RevocationList list = list("r", node);
        node.setRevocations(list);
        MemberCredentials agent = agents.enrol("agent", "c1", DAY, List.of());
        list.addAll(List.of(revoke(pki.member("operator", "ada"), "issuer/l1", "node/l1")));
        assertThat(judgedBy(node, agent)).hasMessageContaining("issuer/l1");
        assertThat(judgedBy(node, members.enrol("agent", "c1", DAY, List.of()))).isNull();
    }

    /** Answers who calls; takes frames until it is told to stop. */
    private static final class Who extends MediaAgentGrpc.MediaAgentImplBase {
        @Override
        public void describe(DescribeRequest request, StreamObserver<DescribeReply> replies) {
            replies.onNext(DescribeReply.newBuilder()
                    .setId(PeerIdentity.current().id())
                    .build());
            replies.onCompleted();
        }

        /** Says something as long as somebody listens. */
        @Override
        public void run(JobOrder order, StreamObserver<JobEvent> events) {
            ServerCallStreamObserver<JobEvent> call = (ServerCallStreamObserver<JobEvent>) events;
            while (!call.isCancelled()) {
                call.onNext(JobEvent.getDefaultInstance());
                LockSupport.parkNanos(10_000_000);
            }
        }
    }

    private static final class Store extends StorageGrpc.StorageImplBase {
        @Override
        public StreamObserver<PutRequest> put(StreamObserver<PutReply> answers) {
            return new StreamObserver<>() {
                @Override
                public void onNext(PutRequest request) {
                    answers.onNext(PutReply.getDefaultInstance());
                }

                @Override
                public void onError(Throwable t) {}

                @Override
                public void onCompleted() {
                    answers.onCompleted();
                }
            };
        }
    }

    private GrpcServerHost serve(TlsMaterial tls) throws IOException {
        GrpcServerHost host = GrpcServerHost.builder(tls)
                .listen(new InetSocketAddress("127.0.0.1", 0))
                .service(new Who())
                .service(new Store())
                .start();
        open.add(host);
        return host;
    }

    private static RemoteException refused(ManagedChannel channel) {
        Throwable thrown = catchThrowable(() -> MediaAgentGrpc.newBlockingStub(channel)
                .withDeadlineAfter(10, TimeUnit.SECONDS)
                .describe(DescribeRequest.getDefaultInstance()));
        assertThat(thrown).isInstanceOf(StatusRuntimeException.class);
        return RpcErrors.of((StatusRuntimeException) thrown);
    }

    private ManagedChannel agentOfNodeThatObeys(RevocationList list) throws Exception {
        TlsMaterial node = pki.member("node", "l1");
        node.setRevocations(list);
        GrpcServerHost host = serve(node);
        TlsMaterial agent = of(agents.enrol("agent", "c1", DAY, List.of()));
        ManagedChannel channel = GrpcTls.channel(Endpoint.of("127.0.0.1", host.port()), agent, Set.of("node"));
        open.add(channel::shutdownNow);
        return channel;
    }

    @Test
    void aRevokedPeersNextCallIsRefusedAndItsLongCallEnds() throws Exception {
        RevocationList list = list("r", pki.member("node", "l1"));
        ManagedChannel channel = agentOfNodeThatObeys(list);
        LongCall put = new LongCall(channel);
        list.addAll(List.of(revoke(pki.member("operator", "ada"), "agent/c1")));
        assertThat(put.ended()).hasMessageContaining("revoked");
        assertThat(refused(channel)).hasMessageContaining("revoked");
    }

    /** Also when it calls nothing: it could still send what costs time. */
    @Test
    void aRevokedPeersConnectionIsCut() throws Exception {
        RevocationList list = list("r", pki.member("node", "l1"));
        ManagedChannel channel = agentOfNodeThatObeys(list);
        LongCall put = new LongCall(channel);
        put.requests.onCompleted();
        CompletableFuture<Void> cut = new CompletableFuture<>();
        channel.notifyWhenStateChanged(ConnectivityState.READY, () -> cut.complete(null));
        list.addAll(List.of(revoke(pki.member("operator", "ada"), "agent/c1")));
        assertThat(cut).succeedsWithin(Duration.ofSeconds(60));
    }

    /** A call that has been answered once, and goes on. */
    private static final class LongCall implements StreamObserver<PutReply> {
        private final CompletableFuture<Throwable> ended = new CompletableFuture<>();
        private final CompletableFuture<Boolean> answered = new CompletableFuture<>();
        private final StreamObserver<PutRequest> requests;

        LongCall(ManagedChannel channel) throws Exception {
            requests = StorageGrpc.newStub(channel).put(this);
            requests.onNext(PutRequest.getDefaultInstance());
            assertThat(answered.get(10, TimeUnit.SECONDS)).isTrue();
        }

        @Override
        public void onNext(PutReply response) {
            answered.complete(true);
        }

        @Override
        public void onError(Throwable t) {
            ended.complete(t);
        }

        @Override
        public void onCompleted() {
            ended.complete(new AssertionError("ended well"));
        }

        /** Says one thing more; answers how the call ended. */
        Throwable ended() throws Exception {
            requests.onNext(PutRequest.getDefaultInstance());
            return ended.get(10, TimeUnit.SECONDS);
        }
    }

    @Test
    void aRevokedServerIsLeft() throws Exception {
        GrpcServerHost host = serve(pki.member("storage", "s1"));
        TlsMaterial agent = pki.member("agent", "c1");
        RevocationList list = list("r", agent);
        agent.setRevocations(list);
        ManagedChannel channel = GrpcTls.channel(Endpoint.of("127.0.0.1", host.port()), agent, Set.of("storage"));
        open.add(channel::shutdownNow);
        assertThat(MediaAgentGrpc.newBlockingStub(channel)
                        .describe(DescribeRequest.getDefaultInstance())
                        .getId())
                .isEqualTo("c1");
        LongCall put = new LongCall(channel);
        list.addAll(List.of(revoke(pki.member("operator", "ada"), "storage/s1")));
        assertThat(put.ended()).hasMessageContaining("revoked");
        assertThat(refused(channel)).hasMessageContaining("storage/s1");
    }

    /** It could keep its job open for ever, and tell operators what it likes. */
    @Test
    void aRevokedAgentIsHeardNoMore() throws Exception {
        GrpcServerHost host = serve(pki.member("agent", "c1"));
        TlsMaterial node = pki.member("node", "l1");
        RevocationList list = list("r", node);
        node.setRevocations(list);
        ManagedChannel channel = GrpcTls.channel(Endpoint.of("127.0.0.1", host.port()), node, Set.of("agent"));
        open.add(channel::shutdownNow);
        Iterator<JobEvent> events = MediaAgentGrpc.newBlockingStub(channel)
                .withDeadlineAfter(10, TimeUnit.SECONDS)
                .run(JobOrder.getDefaultInstance());
        events.next();
        list.addAll(List.of(revoke(pki.member("operator", "ada"), "agent/c1")));
        assertThatThrownBy(() -> events.forEachRemaining(_ -> {})).hasMessageContaining("revoked");
    }

    @Test
    void agentsWaitUntilTheRecordWasRead() throws Exception {
        TlsMaterial node = pki.member("node", "l1");
        RevocationList list = list("r", node);
        list.setCurrent(false);
        node.setRevocations(list);
        GrpcServerHost host = serve(node);
        for (String role : List.of("agent", "node")) {
            ManagedChannel channel =
                    GrpcTls.channel(Endpoint.of("127.0.0.1", host.port()), pki.member(role, "x"), Set.of("node"));
            open.add(channel::shutdownNow);
            if (role.equals("agent")) {
                RemoteException refusal = refused(channel);
                assertThat(refusal).isInstanceOf(RemoteException.Unavailable.class);
                assertThat(refusal).hasMessageContaining("has not read the cluster state");
                list.awaitCurrent(Duration.ofMillis(1));
                assertThat(list.isCurrent()).isFalse();
                Thread.ofVirtual().start(() -> list.setCurrent(true));
                list.awaitCurrent(Duration.ofDays(1));
            }
            assertThat(MediaAgentGrpc.newBlockingStub(channel)
                            .describe(DescribeRequest.getDefaultInstance())
                            .getId())
                    .isEqualTo("x");
        }
    }

    @Test
    void errorCodeOfARevokedPeerIsUnauthorized() throws Exception {
        TlsMaterial node = pki.member("node", "l1");
        RevocationList list = list("r", node);
        node.setRevocations(list);
        list.addAll(List.of(revoke(pki.member("operator", "ada"), "agent/c1")));
        GrpcServerHost host = serve(node);
        ManagedChannel channel =
                GrpcTls.channel(Endpoint.of("127.0.0.1", host.port()), pki.member("agent", "c1"), Set.of("node"));
        open.add(channel::shutdownNow);
        assertThat(refused(channel))
                .isInstanceOfSatisfying(
                        RemoteException.Refused.class,
                        e -> assertThat(e.code()).isEqualTo(ErrorDetail.Code.UNAUTHORIZED));
    }

    /** A parsed certificate may take a hundred times its size, and whoever owns a client makes its own. */
    @Test
    void aChainThatNobodyIssuesIsNotEvenParsed() {
        ByteString large = ByteString.copyFrom(new byte[20 << 10]);
        assertThatThrownBy(() -> CertificateChainParser.read(List.of(large)))
                .isInstanceOf(CertificateException.class)
                .hasMessageContaining("each of at most 16384 bytes");
        assertThatThrownBy(() -> CertificateChainParser.read(java.util.Collections.nCopies(5, ByteString.EMPTY)))
                .hasMessageContaining("a chain of 5 certificates");
    }

    @Test
    void aDeputyCertifiesItsOwnMemberAndNobodyElse() throws Exception {
        Instant begin = Instant.now().minusSeconds(60);
        CertificateAuthority d1 = members.createDeputy(IssuerIdentity.Scope.NODE, "d1", begin, DAY);
        CertificateAuthority ada = members.createDeputy(IssuerIdentity.Scope.OPERATOR, "ada", begin, DAY);
        CertificateAuthority issuer = d1.createAgentIssuer("d1", begin, DAY);
        assertThat(judge(d1.enrol("storage", "d1", begin, DAY, List.of())).subject())
                .isEqualTo("storage/d1");
        assertThat(judge(ada.enrol("operator", "ada", begin, DAY, List.of())).subject())
                .isEqualTo("operator/ada");
        assertThat(judge(issuer.enrol("agent", "x", DAY, List.of())).subject()).isEqualTo("agent/x");
        for (MemberCredentials forged : List.of(
                d1.enrol("node", "l1", begin, DAY, List.of()),
                d1.enrol("operator", "d1", begin, DAY, List.of()),
                d1.enrol("agent", "d1", begin, DAY, List.of()),
                d1.enrol("node", "d1", begin.plusSeconds(9), DAY, List.of()),
                issuer.enrol("node", "d1", begin, DAY, List.of()),
                d1.createAgentIssuer("l1", begin, DAY).enrol("agent", "x", DAY, List.of()),
                d1.createAgentIssuer("d1", begin.plusSeconds(9), DAY).enrol("agent", "x", DAY, List.of()),
                ada.enrol("operator", "bob", begin, DAY, List.of()),
                ada.enrol("node", "ada", begin, DAY, List.of()))) {
            assertThatThrownBy(() -> judge(forged), "%s", forged)
                    .isInstanceOf(CertificateException.class)
                    .hasMessageContaining("may certify");
        }
    }

    @Test
    void aNodeGetsNothingRenewedThatItWasNotGiven() throws Exception {
        Instant begin = Instant.now().minusSeconds(60);
        CertificateAuthority d1 = members.createDeputy(IssuerIdentity.Scope.NODE, "d1", begin, DAY);
        for (List<X509Certificate> own : List.of(
                agents.chain(),
                members.enrol("node", "l1", DAY, List.of()).chain(),
                d1.enrol("storage", "d1", begin, DAY, List.of()).chain(),
                d1.createAgentIssuer("d1", begin, DAY).chain())) {
            assertThat(members.renewForNode(own, DAY)).hasSize(2);
        }
        for (MemberCredentials forged : List.of(
                agents.enrol("operator", "thief", DAY, List.of()),
                agents.enrol("node", "l1", DAY, List.of()),
                members.enrol("operator", "ada", DAY, List.of()),
                d1.enrol("operator", "d1", begin, DAY, List.of()),
                d1.enrol("node", "l1", begin, DAY, List.of()),
                d1.enrol("node", "d1", begin.plusSeconds(9), DAY, List.of()))) {
            assertThatThrownBy(() -> members.renewForNode(forged.chain(), DAY), "%s", forged)
                    .isInstanceOf(CertificateException.class);
        }
    }
}
