package io.holdfast.node.methods;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.holdfast.agent.packages.HookStatement;
import io.holdfast.agent.packages.MethodRollout;
import io.holdfast.agent.packages.SignedAdminStatement;
import io.holdfast.agent.proto.v1.InstalledHook;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.agent.proto.v1.MediaAgentGrpc;
import io.holdfast.agent.proto.v1.PushReply;
import io.holdfast.agent.proto.v1.PushRequest;
import io.holdfast.agent.proto.v1.QueryReply;
import io.holdfast.agent.proto.v1.QueryRequest;
import io.holdfast.node.api.MethodApi;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.rest.TestPki;
import io.holdfast.node.state.IdleBackoff;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.TestCluster;
import io.holdfast.node.state.Timing;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.Job;
import io.holdfast.standard.Release;
import io.holdfast.standard.Uuid7;
import io.holdfast.transport.join.JoinToken;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.PeerIdentity;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A node and one agent, whose platform at first has no package of the method. */
@Timeout(120)
class MethodPushServiceTest implements MethodPushService.Peers {
    private static final TestPki PKI = new TestPki(TestCluster.CLUSTER);
    private static final String NODE = """
            node: l1
            site: local
            roles: [backup-server]
            mbr: mbr.json
            identity: identity
            data: data
            listen:
              host: 127.10.11.44
            """;

    private final TestCluster cluster = TestCluster.create();
    private final List<LogLine> log = new ArrayList<>();
    private volatile QueryReply has =
            QueryReply.newBuilder().setPlatform("aix-ppc").build();
    private volatile Instant now = Instant.now();
    private final AtomicInteger parts = new AtomicInteger();
    private final AtomicInteger statementsSent = new AtomicInteger();
    private final Semaphore installs = new Semaphore(0);
    private volatile Consumer<StreamObserver<PushReply>> atPush = this::install;
    private boolean looksAfterAgents = true;
    private GrpcServerHost agent;
    private NodeRpcClients peers;
    private MethodPushService service;

    @Override
    public List<MethodApi> otherNodes() {
        return List.of();
    }

    @Override
    public boolean managesAgents() {
        return looksAfterAgents;
    }

    @BeforeEach
    void start(@TempDir Path temp) throws Exception {
        agent = GrpcServerHost.builder(PKI.of(PeerIdentity.AGENT_ROLE, TestCluster.CRIT.toString()))
                .listen(new InetSocketAddress("127.10.11.22", 0))
                .service(new MediaAgentGrpc.MediaAgentImplBase() {
                    @Override
                    public void query(QueryRequest request, StreamObserver<QueryReply> reply) {
                        statementsSent.addAndGet(request.getStatementsCount());
                        reply.onNext(has);
                        reply.onCompleted();
                    }

                    @Override
                    public void push(PushRequest request, StreamObserver<PushReply> reply) {
                        parts.incrementAndGet();
                        atPush.accept(reply);
                    }
                })
                .start();
        Release one = new Release(1, 0, 0);
        MethodRollout tar = MethodRollout.none("tar")
                .withPackage(new MethodRollout.Item(one, "acme", List.of("linux-x64"), JoinToken.digest("x"), 1))
                .withStagedVersion(one, 100, List.of())
                .withTimestamp(Instant.EPOCH);
        cluster.put(TestCluster.client("crit", "127.10.11.22:" + agent.port(), "")
                        .toResource(TestCluster.CRIT))
                .put(SignedAdminStatement.sign(tar, PKI.of("operator", "ada")).toResource());
        InstantSource clock = InstantSource.system();
        peers = new NodeRpcClients(
                PKI.of(PeerIdentity.NODE_ROLE, "l1"),
                () -> TestCluster.FIRST,
                TestCluster::mbr,
                (_, _, _) -> {},
                clock,
                ClusterState::empty);
        Files.createFile(temp.resolve("mbr.json"));
        for (String name : List.of("ca", "cert", "key", "cluster-key", "cluster-pub")) {
            Files.createFile(Files.createDirectories(temp.resolve("identity")).resolve(name + ".pem"));
        }
        NodeConfig config = NodeConfig.load(Files.writeString(temp.resolve("node.yml"), NODE));
        service = new MethodPushService(config, TestCluster.mbr(), cluster::state, peers, this, () -> now);
        service.uploadPackage(new MethodApi.Part(
                JoinToken.digest("x"), 1, 0, Base64.getEncoder().encodeToString(new byte[] {'x'})));
    }

    private void install(StreamObserver<PushReply> reply) {
        has = has.toBuilder().setPresent(true).setVersion("1.0").build();
        reply.onNext(PushReply.newBuilder().setAcknowledged(true).build());
        reply.onCompleted();
        installs.release();
    }

    private void loseTheMethod() {
        has = QueryReply.newBuilder().setPlatform("linux-x64").build();
    }

    private void roundAfter(Duration time) throws Exception {
        now = now.plus(time);
        for (Future<?> visit : service.checkDueAgents()) {
            visit.get();
        }
    }

    @AfterEach
    void stop() throws Exception {
        service.close();
        peers.close();
        agent.close();
    }

    private JobRecord backup(String sources) {
        cluster.set(TestCluster.CRIT, Map.of("sourcePath", sources));
        UUID id = Uuid7.of(cluster.now() / 1000, 0, 1);
        Job job = JobPlanner.backup(cluster.lookup(), cluster.lookup().client("crit"), id, JobPlanner.pieceIdFor(id));
        return cluster.open(job, "backup", TestCluster.CRIT, "full");
    }

    @Test
    @Tag("slow")
    void everyHourAnAgentIsBroughtWhatItHasLostWithoutAnyJob() throws Exception {
        cluster.set(TestCluster.CRIT, Map.of("sourcePath", "tar:///srv"));
        loseTheMethod();
        roundAfter(Duration.ZERO);
        assertThat(installs.drainPermits()).isOne();

        loseTheMethod();
        roundAfter(Duration.ofMinutes(59));
        assertThat(parts).hasValue(1);

        now = now.plus(Duration.ofMinutes(1));
        service.start(new IdleBackoff(System::nanoTime, Timing.REAL));
        installs.acquire();
        assertThat(has.getVersion()).isEqualTo("1.0");
    }

    private void addHook() {
        HookStatement shop = HookStatement.none("shop")
                .with(new HookStatement.File(JoinToken.digest("x"), 1), List.of(TestCluster.CRIT.toString()), 1);
        cluster.put(SignedAdminStatement.sign(shop, PKI.of("operator", "ada")).toResource());
    }

    private MethodApi.HookMachine hooksAfter(Duration time) throws Exception {
        now = now.plus(time);
        for (Future<?> visit : service.deliverDueHooks()) {
            visit.get();
        }
        return service.hooks().stream()
                .filter(machine -> machine.client().equals(TestCluster.CRIT))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void anAgentThatTakesNoHooksIsSentNoneAndIsNamed() throws Exception {
        has = has.toBuilder()
                .setStatementsDigest(SignedAdminStatement.digest(
                        MethodStatements.from(cluster.state()).all()))
                .build();
        addHook();

        hooksAfter(Duration.ZERO);

        assertThat(statementsSent).hasValue(0);
        assertThat(parts).hasValue(0);
        assertThat(service.hookFailures()).singleElement().asString().contains("shop", "too old to take hooks");
    }

    @Test
    void aHookThatCouldNotBePushedIsTriedAgainSoonAndThenLeftAlone() throws Exception {
        has = has.toBuilder().setTakesHooks(true).build();
        atPush = reply -> reply.onError(Status.UNAVAILABLE.asRuntimeException());
        addHook();
        assertThat(hooksAfter(Duration.ZERO).silence()).isNotNull();
        assertThat(service.hookFailures()).isEmpty();

        atPush = reply -> {
            has = has.toBuilder()
                    .addHooks(InstalledHook.newBuilder().setName("shop").setSha256(JoinToken.digest("x")))
                    .build();
            install(reply);
        };
        assertThat(hooksAfter(Duration.ofSeconds(2)).hooks())
                .containsExactly(new MethodApi.HookCheck("shop", JoinToken.digest("x"), null));

        has = has.toBuilder().clearHooks().build();
        hooksAfter(Duration.ofMinutes(59));
        assertThat(installs.drainPermits()).isOne();
        service.prepare(backup("/srv"), log::add);
        assertThat(installs.drainPermits()).isOne();
    }

    @Test
    void aPushEndsWithItsJobThoughTheAgentDoesNotAnswer() {
        loseTheMethod();
        JobRecord job = backup("tar:///srv");
        Context.CancellableContext call = Context.ROOT.withCancellation();
        atPush = _ -> call.cancel(null);

        assertThatThrownBy(() -> call.call(() -> {
                    service.prepare(job, log::add);
                    return null;
                }))
                .hasMessageContaining(MethodPusher.STOPPED_MESSAGE);
        assertThat(service.failures()).isEmpty();
    }

    @Test
    void aPushEndsWhenItsMethodIsRemoved() throws Exception {
        cluster.set(TestCluster.CRIT, Map.of("sourcePath", "tar:///srv"));
        loseTheMethod();
        atPush = reply -> {
            cluster.put(
                    SignedAdminStatement.sign(MethodRollout.none("tar").withTimestamp(now), PKI.of("operator", "ada"))
                            .toResource());
            reply.onNext(PushReply.getDefaultInstance());
            reply.onCompleted();
        };

        roundAfter(Duration.ZERO);

        assertThat(parts).hasValue(1);
        assertThat(service.failures()).isEmpty();
    }

    @Test
    void asTheOnlySourceItRefusesTheJob() {
        assertThatThrownBy(() -> service.prepare(backup("tar:///srv"), log::add))
                .hasMessageContaining("no package of tar 1.0 for aix-ppc");
    }

    @Test
    void amongSeveralSourcesTheJobGoesOnAndTheFailureIsToldUntilItIsOver() throws Exception {
        JobRecord job = backup("/etc\ntar:///srv");
        service.prepare(job, log::add);

        assertThat(log.getLast().getLevel()).isEqualTo(LogLine.Level.WARNING);
        assertThat(service.failures()).extracting(MethodApi.Check::method).containsExactly("tar");
        looksAfterAgents = false;
        assertThat(service.failures()).isEmpty();

        looksAfterAgents = true;
        has = has.toBuilder().setPresent(true).setVersion("1.0").build();
        service.prepare(job, log::add);
        assertThat(service.failures()).isEmpty();
    }
}
