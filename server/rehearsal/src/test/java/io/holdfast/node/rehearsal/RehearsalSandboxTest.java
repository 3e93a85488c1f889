package io.holdfast.node.rehearsal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.holdfast.agent.proto.v1.HelloReply;
import io.holdfast.agent.proto.v1.HelloRequest;
import io.holdfast.agent.proto.v1.RehearsalGrpc;
import io.holdfast.agent.proto.v1.SampleOrder;
import io.holdfast.agent.proto.v1.SampleReply;
import io.holdfast.catalog.CatalogDatabase;
import io.holdfast.catalog.CatalogDatabaseConfig;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.ManifestWriter;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.Timestamp;
import io.holdfast.chunk.memory.MemoryChunkStore;
import io.holdfast.modeswitch.SiteStateMachineConfig;
import io.holdfast.node.api.RehearsalText;
import io.holdfast.node.api.RehearsalView;
import io.holdfast.node.client.ApiJson;
import io.holdfast.node.rest.TestPki;
import io.holdfast.node.state.Polling;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.raft.RaftGroupSpec;
import io.holdfast.replication.raft.RaftHost;
import io.holdfast.replication.raft.RaftSettings;
import io.holdfast.replication.raft.RaftStorageIncarnation;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.SeedSnapshot;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.RehearsalResource;
import io.holdfast.standard.Site;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A sandbox beside a real Raft group, catalog and promise, which must be the same bytes afterwards. */
@Tag("slow")
class RehearsalSandboxTest {
    private static final SiteStateMachineConfig CONFIG =
            SiteStateMachineConfig.of(Site.DR, "d1", Set.of("d1"), Set.of("l1"));

    @TempDir
    Path temp;

    private Path data;
    private EpochGuard guard;
    private RaftHost raft;
    private CatalogDatabase catalog;
    private MemoryChunkStore store;
    private TestPki pki;
    private TlsMaterial rehearsal;

    @BeforeEach
    void production() throws Exception {
        data = Files.createDirectory(temp.resolve("data"));
        pki = new TestPki(TestCluster.CLUSTER);
        rehearsal = pki.of("rehearsal", "d1");
        guard = EpochGuard.create(data.resolve("promise"), TestCluster.FIRST);
        Path raftFolder = data.resolve("raft");
        raft = RaftHost.start(
                "d1",
                RaftStorageIncarnation.readOrCreate(raftFolder, UUID::randomUUID),
                raftFolder,
                Endpoint.of("127.0.0.1", freePort()),
                pki.of("node", "d1"),
                RaftSettings.LOOPBACK,
                InstantSource.system(),
                why -> {
                    throw new AssertionError(why);
                });
        raft.createLineage(new RaftGroupSpec(TestCluster.LOCAL_LINEAGE, List.of(raft.localMember(true, 1))));
        catalog = CatalogDatabase.open(CatalogDatabaseConfig.embedded(Files.createDirectory(data.resolve("catalog"))));
        store = new MemoryChunkStore(UUID.randomUUID());
    }

    @AfterEach
    void end() {
        catalog.close();
        raft.close();
        store.close();
    }

    private static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress("127.0.0.1", 0));
            return socket.getLocalPort();
        }
    }

    private void seed(TestCluster cluster) throws Exception {
        StateCommand.EpochChange first =
                StateCommand.EpochChange.first(TestCluster.FIRST, TestCluster.LOCAL_LINEAGE, "init");
        Polling.seed(raft, TestCluster.LOCAL_LINEAGE, SeedSnapshot.of(cluster.state(), first));
    }

    private RehearsalSandbox open() throws IOException {
        return RehearsalSandbox.open(
                data.resolve("rehearsal"),
                new RehearsalSandbox.Production(
                        "d1",
                        "127.0.0.1",
                        rehearsal,
                        raft,
                        TestCluster.LOCAL_LINEAGE,
                        guard.max(),
                        store,
                        catalog,
                        Set.of("127.50.4.4"),
                        RaftSettings.LOOPBACK,
                        InstantSource.system(),
                        new SecureRandom()));
    }

    /** Every file of production that a rehearsal must leave alone, and its bytes. */
    private Map<String, Integer> bytes() throws IOException {
        Map<String, Integer> files = new TreeMap<>();
        try (var all = Files.walk(data)) {
            for (Path path : all.filter(Files::isRegularFile).toList()) {
                // The catalog's own file is compacted in the background; its rows are compared.
                if (!path.startsWith(data.resolve("catalog"))) {
                    files.put(path.toString(), Arrays.hashCode(Files.readAllBytes(path)));
                }
            }
        }
        return files;
    }

    @Test
    void aSiteIsPromotedInItAndProductionStaysTheSameBytes() throws Exception {
        TestCluster cluster = TestCluster.create();
        seed(cluster);
        Map<String, Integer> before = bytes();
        long applied = raft.appliedIndex(TestCluster.LOCAL_LINEAGE);
        try (RehearsalSandbox sandbox = open()) {
            SandboxFailover site = new SandboxFailover(sandbox.failoverEnvironment(), CONFIG, (_, _) -> {});
            ClusterState active = site.promote(TestCluster.FIRST, 1);
            assertThat(active.epoch()).isEqualTo(new Epoch(2, Site.DR));
            assertThat(active.resources()).hasSameSizeAs(cluster.state().resources());
            assertThat(active.suspendedClients()).containsOnlyKeys(TestCluster.NONCRIT);
            assertThat(site.lineage()).isNotEqualTo(RaftGroupSpec.idOf(TestCluster.CLUSTER, active.epoch()));
            assertThat(site.write(new StateCommand.AuditNote("a", "b", "c")).index())
                    .isPositive();
            assertThat(sandbox.guard().max()).isEqualTo(active.epoch());
            assertThat(guard.max()).isEqualTo(TestCluster.FIRST);
        }
        assertThat(data.resolve("rehearsal")).doesNotExist();
        assertThat(bytes()).isEqualTo(before);
        assertThat(raft.openLineages()).containsExactly(TestCluster.LOCAL_LINEAGE);
        assertThat(raft.appliedIndex(TestCluster.LOCAL_LINEAGE)).isEqualTo(applied);
        assertThat(raft.state(TestCluster.LOCAL_LINEAGE).epoch()).isEqualTo(TestCluster.FIRST);
    }

    /** The row, then the frames, of a protected piece are missing: a failover would have lost it. */
    @Test
    void whatIsShownAsProtectedAndIsNotThereIsNamed() throws Exception {
        TestCluster cluster = TestCluster.create();
        JobRecord job = cluster.markProtected(cluster.complete(cluster.backup(TestCluster.CRIT, 1)));
        seed(cluster);
        RehearsalView view = played();
        assertThat(view.verdict()).isEqualTo(RehearsalView.Verdict.FAILED);
        assertThat(view.problems())
                .singleElement()
                .satisfies(p -> assertThat(p).contains("shown as protected", "catalog"));
        assertThat(view.snapshot().protectedPieces()).isEqualTo(1);

        catalog.record(
                TestCluster.FIRST,
                new CatalogRow(job.row().orElseThrow(), job.pieceHeader().orElseThrow()));
        assertThat(played().problems())
                .singleElement()
                .satisfies(p -> assertThat(p).contains("shown as protected", "storage"));

        // Forgotten since, so nothing is missing.
        catalog.forget(TestCluster.FIRST, job.row().orElseThrow().piece(), "expired");
        assertThat(played().problems()).isEmpty();
    }

    private RehearsalView played() throws Exception {
        RehearsalRun run = new RehearsalRun(new UUID(7, 7), "d1", CONFIG, 3, 1);
        try (RehearsalSandbox sandbox = open()) {
            run.execute(sandbox, catalog);
        }
        return run.view(guard.max(), true);
    }

    /** Two protected pieces of client crit, whose agent at DR answers each sample so. */
    private RehearsalView sampled(Consumer<StreamObserver<SampleReply>> answer) throws Exception {
        return sampled(answer, _ -> {});
    }

    private RehearsalView sampled(Consumer<StreamObserver<SampleReply>> answer, Consumer<TestCluster> then)
            throws Exception {
        TestCluster cluster = TestCluster.create();
        int port = freePort();
        cluster.put(TestCluster.client("crit", "127.10.11.22:3456", "127.0.0.1:" + port)
                .toResource(TestCluster.CRIT));
        for (int i = 1; i <= 2; i++) {
            JobRecord job = cluster.markProtected(cluster.complete(cluster.backup(TestCluster.CRIT, i)));
            CatalogRecord row = job.row().orElseThrow();
            catalog.record(TestCluster.FIRST, new CatalogRow(row, emptyPiece(job.id(), row)));
        }
        then.accept(cluster);
        seed(cluster);
        RehearsalGrpc.RehearsalImplBase agent = new RehearsalGrpc.RehearsalImplBase() {
            @Override
            public void hello(HelloRequest request, StreamObserver<HelloReply> reply) {
                reply.onNext(HelloReply.getDefaultInstance());
                reply.onCompleted();
            }

            @Override
            public void sample(SampleOrder order, StreamObserver<SampleReply> reply) {
                answer.accept(reply);
            }
        };
        try (GrpcServerHost host = GrpcServerHost.builder(pki.of("agent", TestCluster.CRIT.toString()))
                .listen(new InetSocketAddress("127.0.0.1", port))
                .service(agent, Set.of("rehearsal"))
                .start()) {
            assertThat(host.port()).isEqualTo(port);
            return played();
        }
    }

    /** Stores the piece of an empty folder. */
    private ChunkId emptyPiece(UUID job, CatalogRecord row) throws IOException {
        ClientKeys keys = TestCluster.keys(TestCluster.CRIT);
        try (ChunkSealer sealer = new ChunkSealer(keys)) {
            ManifestWriter writer = new ManifestWriter((plain, children) -> {
                ChunkSealer.Sealed node = sealer.node(plain, children);
                store.append(job, node.frame(), 0, node.frame().length);
                return node.reference();
            });
            FileAttributes mode = new FileAttributes(0755, 0, 0, "", "", new Timestamp(0, 0), 0, new TreeMap<>());
            Reference root =
                    writer.writeRoot(ManifestEntry.directory(new byte[0], mode, writer.writeDirectory(List.of())));
            PieceHeader header = PieceHeader.seal(row, job, false, Chunking.DEFAULT, root, keys);
            assertThat(store.commitPiece(job, header.frame())).isEmpty();
            return header.id();
        }
    }

    /** The record has forgotten the job, or its copy in the store is older than the job's end. */
    @Test
    void twoWholePiecesOfOneJobAreNamedAndFailNoRehearsal() throws Exception {
        TestCluster cluster = TestCluster.create();
        ClusterState copy = cluster.state();
        JobRecord job = cluster.complete(cluster.backup(TestCluster.CRIT, 1));
        CatalogRecord row = job.row().orElseThrow();
        var _ = emptyPiece(job.id(), row.with(7, row.optional()));
        catalog.record(TestCluster.FIRST, new CatalogRow(row, emptyPiece(job.id(), row)));
        seed(cluster);
        RehearsalRun run = new RehearsalRun(new UUID(7, 7), "d1", CONFIG, 3, 1);
        try (RehearsalSandbox sandbox = open()) {
            run.execute(sandbox, catalog);
            String rows = NodeRecoveryCheck.checkCatalogRebuild(copy, Site.DR, sandbox, run);
            assertThat(run.view(guard.max(), true).problems()).isEmpty();
            assertThat(rows).contains("1 of 1 rows", "backup " + row.piece() + " of client crit");
        }
    }

    @Test
    void anAgentThatTalksWithoutEndDoesNotFillTheReport() throws Exception {
        RehearsalView view = sampled(reply -> {
            SampleReply.Builder much = SampleReply.newBuilder().setFiles(-1).setFirstByteMillis(1L << 60);
            for (int i = 0; i < 50; i++) {
                much.addProblems("\1".repeat(20_000));
            }
            reply.onNext(much.build());
            reply.onCompleted();
        });
        assertThat(view.verdict()).isEqualTo(RehearsalView.Verdict.FAILED);
        assertThat(view.samples()).hasSize(2).allSatisfy(s -> {
            assertThat(s.problems()).hasSize(20);
            assertThat(s.files()).isPositive();
        });
        assertThat(view.rto().firstByte()).isLessThanOrEqualTo(view.rto().samples());
        assertThat(ApiJson.print(view).length() + RehearsalText.of(view).length())
                .isLessThan(RehearsalResource.MAX_CHARS / 4);
    }

    private static void spoilt(StreamObserver<SampleReply> reply) {
        reply.onNext(SampleReply.newBuilder().addProblems("spoilt").build());
        reply.onCompleted();
    }

    @Test
    void aSampleThatFailsNamesItsClient() throws Exception {
        assertThat(sampled(RehearsalSandboxTest::spoilt).problems())
                .hasSize(2)
                .allMatch(problem -> problem.contains("of client crit"));
    }

    @Test
    void whatAClientMadeBeforeItsRevocationIsNoSample() throws Exception {
        RehearsalView view =
                sampled(RehearsalSandboxTest::spoilt, cluster -> cluster.apply(cluster.revocation(TestCluster.CRIT)));
        assertThat(view.samples()).isEmpty();
        assertThat(view.problems()).isEmpty();
    }

    @Test
    void anAgentThatHangsCostsItsOwnSampleAlone() throws Exception {
        List<Long> minutes = new CopyOnWriteArrayList<>();
        RehearsalView view = sampled(reply -> {
            minutes.add(Context.current().getDeadline().timeRemaining(TimeUnit.MINUTES));
            reply.onError(Status.DEADLINE_EXCEEDED.asRuntimeException());
        });
        assertThat(minutes).singleElement().satisfies(m -> assertThat(m).isLessThan(13));
        assertThat(view.problems()).isEmpty();
        assertThat(view.samples()).extracting(RehearsalView.Sample::how).containsExactly("FRAMES", "FRAMES");
        assertThat(view.gaps()).anySatisfy(g -> assertThat(g).contains("agent of client crit did not restore it"));
    }

    @Test
    void aRunWithoutAnythingProtectedNamesItsGaps() throws Exception {
        seed(TestCluster.create());
        RehearsalView view = played();
        assertThat(view.problems()).isEmpty();
        assertThat(view.verdict()).isEqualTo(RehearsalView.Verdict.GAPS);
        assertThat(view.gaps())
                .anySatisfy(g -> assertThat(g).contains("none is protected yet"))
                .anySatisfy(g -> assertThat(g).contains("agent of client crit"));
        assertThat(view.sandboxEpoch()).isEqualTo("2.dr");
        assertThat(view.rto().writable()).isNotNull();
        assertThat(view.rto().firstByte()).isNull();
        assertThat(view.clients())
                .extracting(RehearsalView.Client::name, RehearsalView.Client::fate)
                .containsExactly(tuple("crit", "GOES_ON"), tuple("noncrit", "SUSPENDED"));
        assertThat(view.clients().getFirst().identifiers())
                .allSatisfy(i -> assertThat(i.physical()).startsWith("127.50.4."));
    }

    @Test
    void aRetiredClientIsNeitherCountedNorExpectedToContinue() throws Exception {
        seed(TestCluster.create().set(TestCluster.CRIT, Map.of("retired", "true")));
        RehearsalView view = played();
        assertThat(view.clients()).extracting(RehearsalView.Client::name).containsExactly("noncrit");
        assertThat(view.gaps()).noneMatch(gap -> gap.contains("client crit"));
    }

    /** A Replication row is missing: the refusal names the address, and the client is critical. */
    @Test
    void whatHasNoMappingIsAProblem() throws Exception {
        seed(TestCluster.create().delete(new UUID(0x4e, 1)));
        RehearsalView view = played();
        assertThat(view.verdict()).isEqualTo(RehearsalView.Verdict.FAILED);
        assertThat(view.problems()).singleElement().satisfies(p -> assertThat(p).contains("crit", TestCluster.STORAGE));
        assertThat(view.clients().getFirst().fate()).isEqualTo("REFUSED");
    }

    @Test
    void itIsGoneWhenItIsStoppedAndWhenItCannotBeOpened() throws Exception {
        seed(TestCluster.create());
        RehearsalRun run = new RehearsalRun(new UUID(7, 7), "d1", CONFIG, 3, 1);
        try (RehearsalSandbox sandbox = open()) {
            sandbox.stop();
            assertThatThrownBy(() -> run.execute(sandbox, catalog)).isInstanceOf(InterruptedException.class);
        }
        assertThat(data.resolve("rehearsal")).doesNotExist();
        catalog.close();
        Files.createDirectories(data.resolve("rehearsal/left/over"));
        assertThatThrownBy(this::open).isInstanceOf(IOException.class);
        assertThat(data.resolve("rehearsal")).doesNotExist();
    }
}
