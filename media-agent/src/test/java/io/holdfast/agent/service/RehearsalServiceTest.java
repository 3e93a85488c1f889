package io.holdfast.agent.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.grpc.Channel;
import io.holdfast.agent.proto.v1.DescribeRequest;
import io.holdfast.agent.proto.v1.EpochNamespace;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.proto.v1.HelloRequest;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.MediaAgentGrpc;
import io.holdfast.agent.proto.v1.OpenSessionRequest.Purpose;
import io.holdfast.agent.proto.v1.RehearsalGrpc;
import io.holdfast.agent.proto.v1.RequestContext;
import io.holdfast.agent.proto.v1.SampleOrder;
import io.holdfast.agent.proto.v1.SampleReply;
import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.agent.proto.v1.Told;
import io.holdfast.chunk.ReadOnlyStoreView;
import io.holdfast.chunk.memory.MemoryChunkStore;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import io.holdfast.storage.client.StorageClient;
import io.holdfast.storage.service.StorageService;
import io.holdfast.transport.auth.JobTickets;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.ChannelCache;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A rehearsal at an agent and a storage that serve production at the same time. */
@Tag("slow")
class RehearsalServiceTest {
    private static final Epoch DRILL = new Epoch(99, Site.DR);

    @TempDir
    Path dir;

    private AgentFixture fixture;
    private ReadOnlyStoreView view;
    private TlsMaterial sandboxTls;
    private StorageService sandbox;
    private GrpcServerHost sandboxHost;
    private GrpcServerHost agentHost;
    private ChannelCache fromAgent;
    private ChannelCache fromSandbox;
    private ChannelCache fromNode;
    private AgentFixture.Run backup;
    private JobOrder backupOrder;

    @BeforeEach
    void start() throws Exception {
        fixture = new AgentFixture(dir.resolve("cluster"), new MemoryChunkStore(UUID.randomUUID()));
        Path source = dir.resolve("source");
        TestTree.nasty(source);
        backupOrder = fixture.backupOrder(source, "full").build();
        backup = fixture.run(backupOrder);
        fixture.acknowledge(backupOrder.getJob());

        sandboxTls = fixture.pki.member("rehearsal", "d1");
        view = new ReadOnlyStoreView(fixture.store);
        sandbox = StorageService.forRehearsal(
                view,
                EpochGuard.create(dir.resolve("sandbox-epoch"), DRILL),
                sandboxTls,
                () -> Set.of("127.0.0.1"),
                fixture.alarms);
        sandboxHost = GrpcServerHost.builder(sandboxTls)
                .listen(new InetSocketAddress("127.0.0.1", 0))
                .service(sandbox, StorageService.ROLES)
                .start();
        fromAgent = new ChannelCache(fixture.agentTls);
        agentHost = GrpcServerHost.builder(fixture.agentTls)
                .listen(new InetSocketAddress("127.0.0.1", 0))
                .service(fixture.service)
                .service(
                        new RehearsalService(new RehearsalService.Options(
                                fixture.agentTls.identity(),
                                () -> fixture.keys,
                                (at, id) -> fromAgent.channel(at, "rehearsal", id),
                                dir.resolve("cluster/agent/rehearsal"),
                                2)),
                        RehearsalService.ROLES)
                .start();
        fromSandbox = new ChannelCache(fixture.pki.member("rehearsal", "d1"));
        fromNode = new ChannelCache(fixture.pki.member("node", "l1"));
    }

    @AfterEach
    void stop() throws Exception {
        fromNode.close();
        fromSandbox.close();
        agentHost.close();
        fromAgent.close();
        sandboxHost.close();
        sandbox.close();
        view.close();
        fixture.close();
    }

    private Channel agent(ChannelCache as) {
        return as.channel(Endpoint.of("127.0.0.1", agentHost.port()), Set.of("agent"));
    }

    private RequestContext drill() {
        return WireCodec.rehearsalContext(fixture.pki.cluster, DRILL);
    }

    private SampleOrder.Builder order() {
        UUID sample = UUID.randomUUID();
        TicketBody ticket = TicketBody.newBuilder()
                .setCluster(WireCodec.bytes(fixture.pki.cluster))
                .setNamespace(EpochNamespace.DRILL)
                .setEpoch(DRILL.encoded())
                .setJob(WireCodec.bytes(sample))
                .setClient(WireCodec.bytes(fixture.client))
                .setAgent(fixture.client.toString())
                .setStorage("d1")
                .setPurpose(Purpose.RESTORE)
                .setPieces(backup.outcome.getPieceHeader())
                .setEndMicros(JobTickets.expiryMicros(InstantSource.system()))
                .build();
        return SampleOrder.newBuilder()
                .setContext(drill())
                .setTicket(JobTickets.sign(ticket, sandboxTls))
                .setSample(WireCodec.bytes(sample))
                .setInput("127.0.0.1:" + sandboxHost.port() + "?READ:IP:127.0.0.1,dedupe?/x")
                .setPiece(backupOrder.getBackup().getPiece())
                .setPieceHeader(backup.outcome.getPieceHeader())
                .setTold(told(backup.outcome.getSourceBytes()));
    }

    private static Told told(long bytes) {
        return Told.newBuilder().setBytes(bytes).build();
    }

    private SampleReply sample(SampleOrder order) {
        return RehearsalGrpc.newBlockingStub(agent(fromSandbox)).sample(order);
    }

    private static ErrorDetail.Code refusal(Throwable thrown) {
        RemoteException told = RpcErrors.of(thrown);
        assertThat(told).isInstanceOf(RemoteException.Refused.class);
        return ((RemoteException.Refused) told).code();
    }

    /** Every file below a folder, and its bytes. */
    private static Map<String, Integer> state(Path folder) throws IOException {
        Map<String, Integer> files = new TreeMap<>();
        try (var all = Files.walk(folder)) {
            for (Path path : all.toList()) {
                files.put(path.toString(), Files.isRegularFile(path) ? Arrays.hashCode(Files.readAllBytes(path)) : 0);
            }
        }
        return files;
    }

    @Test
    void aSampleIsRestoredHashedAndThrownAway() throws Exception {
        Map<String, Integer> before = state(dir.resolve("cluster"));
        SampleReply reply = sample(order().build());
        assertThat(reply.getProblemsList()).isEmpty();
        assertThat(reply.getFiles()).isEqualTo(backup.outcome.getFilesTotal());
        assertThat(reply.getChunks()).isGreaterThan(300);
        assertThat(state(dir.resolve("cluster"))).isEqualTo(before);
        assertThat(RehearsalGrpc.newBlockingStub(agent(fromSandbox))
                        .hello(HelloRequest.newBuilder().setContext(drill()).build())
                        .getId())
                .isEqualTo(fixture.client.toString());
    }

    @Test
    void aSampleThatFailsLeavesNothing() throws Exception {
        Map<String, Integer> before = state(dir.resolve("cluster"));
        assertThat(refusal(catchThrowable(
                        () -> sample(order().setPieceHeader(WireCodec.bytes(io.holdfast.chunk.ChunkId.of(new byte[32])))
                                .build()))))
                .isEqualTo(ErrorDetail.Code.NOT_FOUND);
        assertThat(refusal(catchThrowable(
                        () -> sample(order().setTold(told(Long.MAX_VALUE)).build()))))
                .isEqualTo(ErrorDetail.Code.FULL);
        assertThat(state(dir.resolve("cluster"))).isEqualTo(before);
        assertThat(sample(order().build()).getProblemsList()).isEmpty();
    }

    /** Stand-ins may share a machine, and what a backup has told is its client's word. */
    @Test
    void aSampleLeavesHalfOfTheDiskToOthers() throws Exception {
        long most = Files.getFileStore(dir).getUsableSpace() / 4 * 3;
        for (Told told :
                List.of(told(most), Told.newBuilder().setFiles(1L << 50).build())) {
            assertThat(refusal(catchThrowable(() -> sample(order().setTold(told).build()))))
                    .isEqualTo(ErrorDetail.Code.FULL);
        }
    }

    @Test
    void productionRefusesARehearsalsTokensByType() throws Exception {
        Map<String, Integer> before = state(dir.resolve("cluster"));
        DescribeRequest describe =
                DescribeRequest.newBuilder().setContext(drill()).build();
        JobOrder run = fixture.backupOrder(dir.resolve("source"), "full")
                .setContext(drill())
                .build();
        // By certificate, whatever the context says; and by context, whatever the certificate says.
        for (ChannelCache as : new ChannelCache[] {fromSandbox, fromNode}) {
            var stub = MediaAgentGrpc.newBlockingStub(agent(as));
            assertThat(refusal(catchThrowable(() -> stub.describe(describe)))).isEqualTo(ErrorDetail.Code.REHEARSAL);
            assertThat(refusal(catchThrowable(() -> stub.run(run).hasNext()))).isEqualTo(ErrorDetail.Code.REHEARSAL);
            StorageClient storage = new StorageClient(
                    as.channel(Endpoint.of("127.0.0.1", fixture.storageHost.port()), Set.of("storage")),
                    this::drill,
                    StorageClient.Options.DEFAULT);
            assertThat(refusal(catchThrowable(storage::status))).isEqualTo(ErrorDetail.Code.REHEARSAL);
            assertThat(refusal(catchThrowable(() -> storage.openReplicationSession(UUID.randomUUID()))))
                    .isEqualTo(ErrorDetail.Code.REHEARSAL);
        }
        assertThat(fixture.agentGuard.max()).isEqualTo(fixture.epoch);
        assertThat(state(dir.resolve("cluster"))).isEqualTo(before);
        assertThat(fixture.backup(dir.resolve("source"), "full").outcome.getMessage())
                .isEmpty();
    }

    @Test
    void aSandboxRefusesProduction() {
        assertThat(refusal(catchThrowable(
                        () -> RehearsalGrpc.newBlockingStub(agent(fromNode)).sample(order().build()))))
                .isEqualTo(ErrorDetail.Code.UNAUTHORIZED);
        assertThat(refusal(catchThrowable(
                        () -> sample(order().setContext(fixture.context()).build()))))
                .isEqualTo(ErrorDetail.Code.REHEARSAL);
        StorageClient storage = new StorageClient(
                fromNode.channel(Endpoint.of("127.0.0.1", sandboxHost.port()), RehearsalService.ROLES),
                fixture::context,
                StorageClient.Options.DEFAULT);
        assertThat(refusal(catchThrowable(storage::status))).isEqualTo(ErrorDetail.Code.REHEARSAL);
    }

    /** What nobody could remove kept the agent at DR from starting, and filled its disk. */
    @Test
    void whateverAPieceHoldsIsRemoved() throws Exception {
        TestTree.sh(
                dir,
                "mkdir -p left/a left/b && echo x >left/a/file && echo x >left/b/file && cd left &&"
                        + " name=$(printf %0250d 0) && for i in $(seq 20); do mkdir new && echo x"
                        + " >new/file && { [ $i = 1 ] || mv $name new; } && mv new $name; done");
        if (TestTree.isRoot()) {
            TestTree.sh(dir, "chattr +i left/a/file left/b || true");
        }
        TestTree.sh(dir, "chmod 0 left/a");
        service(dir.resolve("left"));
        assertThat(dir.resolve("left")).doesNotExist();
    }

    /** It may hold programs that make root of whoever starts them, and other people's files. */
    @Test
    void nobodyElseReachesASample() throws Exception {
        Path folder = dir.resolve("cluster/agent/rehearsal");
        Files.setPosixFilePermissions(dir.resolve("source"), PosixFilePermissions.fromString("rwxrwxrwx"));
        backupOrder = fixture.backupOrder(dir.resolve("source"), "full").build();
        backup = fixture.run(backupOrder);
        CompletableFuture<SampleReply> reply = CompletableFuture.supplyAsync(() -> sample(order().build()));
        Set<String> seen = new HashSet<>();
        while (!reply.isDone()) {
            try {
                seen.add(PosixFilePermissions.toString(Files.getPosixFilePermissions(folder)));
            } catch (NoSuchFileException e) {
                // Not yet, or no more.
            }
        }
        assertThat(reply.get().getProblemsList()).isEmpty();
        assertThat(seen).containsExactly("rwx------");
    }

    /** What there is to restore, the record knows from the client. */
    @Test
    void aSampleTakesNoMoreRoomThanItSaid() throws Exception {
        Path large = Files.createDirectories(dir.resolve("large"));
        byte[] chunk = TestTree.random(1, 1 << 20);
        try (var out = Files.newOutputStream(large.resolve("file"))) {
            for (int i = 0; i < 70; i++) {
                out.write(chunk);
            }
        }
        backupOrder = fixture.backupOrder(large, "full").build();
        backup = fixture.run(backupOrder);
        assertThat(sample(order().build()).getProblemsList()).isEmpty();
        assertThat(catchThrowable(() -> sample(order().setTold(told(1)).build())))
                .hasMessageContaining("more than 67108865 bytes");
        assertThat(dir.resolve("cluster/agent/rehearsal")).doesNotExist();
    }

    private void service(Path folder) {
        var _ = new RehearsalService(new RehearsalService.Options(
                fixture.agentTls.identity(),
                () -> fixture.keys,
                (_, _) -> {
                    throw new AssertionError();
                },
                folder,
                1));
    }

    @Test
    void leftOversOfADeadAgentAreRemoved() throws Exception {
        Path left = Files.createDirectories(dir.resolve("left/behind"));
        Files.writeString(left.resolve("secret"), "x");
        Files.setPosixFilePermissions(left, Set.of());
        service(dir.resolve("left"));
        assertThat(dir.resolve("left")).doesNotExist();
    }
}
