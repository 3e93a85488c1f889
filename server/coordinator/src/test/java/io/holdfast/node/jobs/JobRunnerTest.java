package io.holdfast.node.jobs;

import static io.holdfast.node.site.FakeSite.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.holdfast.agent.proto.v1.AcknowledgeReply;
import io.holdfast.agent.proto.v1.AcknowledgeRequest;
import io.holdfast.agent.proto.v1.CancelReply;
import io.holdfast.agent.proto.v1.CancelRequest;
import io.holdfast.agent.proto.v1.CollectorGrpc;
import io.holdfast.agent.proto.v1.EndJobsReply;
import io.holdfast.agent.proto.v1.EndJobsRequest;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.proto.v1.JobEvent;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.MediaAgentGrpc;
import io.holdfast.agent.proto.v1.OpenSessionRequest.Purpose;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.PieceFields;
import io.holdfast.agent.proto.v1.Progress;
import io.holdfast.catalog.CatalogDatabase;
import io.holdfast.catalog.CatalogDatabaseConfig;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.catalog.CatalogService;
import io.holdfast.catalog.PiecePresenceCheck;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.memory.MemoryChunkStore;
import io.holdfast.common.SecurityAlarmLog;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.rest.TestPki;
import io.holdfast.node.site.NodeSiteRpcHandler;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.MixedVersionGuard;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.Polling;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.raft.RaftGroupSpec;
import io.holdfast.replication.raft.RaftHost;
import io.holdfast.replication.raft.RaftSettings;
import io.holdfast.replication.raft.RaftStorageIncarnation;
import io.holdfast.replication.ship.ShipReport;
import io.holdfast.replication.site.HostHealthReport;
import io.holdfast.replication.site.NodeSiteStatus;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.JobTotals;
import io.holdfast.replication.state.SeedSnapshot;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.CatalogResource;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.Site;
import io.holdfast.storage.client.StorageClient;
import io.holdfast.storage.client.StorageSession;
import io.holdfast.storage.service.StorageLimits;
import io.holdfast.storage.service.StorageService;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.GrpcTls;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.Revocation;
import io.holdfast.transport.tls.RevocationList;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A leader with real record, storage and catalog, and an agent that says what it likes. */
@Tag("slow")
class JobRunnerTest {
    private static final String NODE = "127.10.11.44";
    private static final TestPki PKI = new TestPki(TestCluster.CLUSTER);

    @TempDir
    Path temp;

    private final List<AutoCloseable> open = new ArrayList<>();
    private final List<Epoch> higher = new CopyOnWriteArrayList<>();
    private final SecurityAlarmLog alarms = new SecurityAlarmLog(InstantSource.system());
    private final MemoryChunkStore store = new MemoryChunkStore(UUID.randomUUID());
    private final TlsMaterial node = PKI.of(PeerIdentity.NODE_ROLE, "l1");
    private EpochGuard guard;
    private JobRunner leader;
    private JobProgressTracker journal;
    private RaftHost raft;
    private NodeRpcClients peers;
    private Duration lostAfter = JobFinalizer.RETRY_TIMEOUT;
    private volatile Duration agentLostAfter = Duration.ofMinutes(1);

    /** Empty events that an agent tells before each outcome. */
    private int chatter;

    private JobRunner.Preparation preparation = (_, _) -> {};

    /** Why the fake agent does not stop a job; null when it does. */
    private volatile @Nullable StatusRuntimeException notStopping = Status.UNIMPLEMENTED.asRuntimeException();

    private CatalogDatabase catalog;
    private int storagePort;
    private int catalogPort;

    private <T extends AutoCloseable> T own(T part) {
        open.add(part);
        return part;
    }

    @BeforeEach
    void serve() throws Exception {
        guard = EpochGuard.create(temp.resolve("promise"), TestCluster.FIRST);
        catalog = own(
                CatalogDatabase.open(CatalogDatabaseConfig.embedded(Files.createDirectory(temp.resolve("catalog")))));
        TlsMaterial storage = PKI.of(PeerIdentity.STORAGE_ROLE, "l1");
        StorageService service = own(
                new StorageService(store, guard, storage, () -> Set.of("127.10.11.45"), StorageLimits.DEFAULT, alarms));
        storagePort = own(GrpcServerHost.builder(storage)
                        .listen(new InetSocketAddress(NODE, 0))
                        .service(service, StorageService.ROLES)
                        .service(new Ending(service))
                        .start())
                .port();
        catalogPort = own(GrpcServerHost.builder(node)
                        .listen(new InetSocketAddress(NODE, 0))
                        .service(new CatalogService(
                                catalog, TestCluster.CLUSTER, guard, PiecePresenceCheck.ACCEPT_ALL, alarms))
                        .start())
                .port();
    }

    @AfterEach
    void end() throws Exception {
        for (AutoCloseable part : open.reversed()) {
            part.close();
        }
    }

    /** What an agent does with an order; an exception is its refusal. */
    private interface Agent {
        Outcome.Builder run(JobOrder order) throws Exception;
    }

    /** Runs a backup of client crit, at whose address this agent listens with this certificate. */
    private RaftClusterStateStore backup(TlsMaterial certificate, Agent agent) throws Exception {
        return backups(1, certificate, agent);
    }

    private RaftClusterStateStore backups(int jobs, TlsMaterial certificate, Agent agent) throws Exception {
        return follow(
                cluster -> {
                    for (int i = 1; i <= jobs; i++) {
                        var _ = cluster.backup(TestCluster.CRIT, i);
                    }
                },
                certificate,
                agent);
    }

    private RaftClusterStateStore follow(Consumer<TestCluster> jobs, TlsMaterial certificate, Agent agent)
            throws Exception {
        int port = own(GrpcServerHost.builder(certificate)
                        .listen(new InetSocketAddress("127.10.11.22", 0))
                        .service(new Fake(agent, chatter, notStopping))
                        .start())
                .port();
        TestCluster cluster = TestCluster.create()
                .put(TestCluster.client("crit", "127.10.11.22:" + port, "").toResource(TestCluster.CRIT))
                .put(new DeviceResource("disk", "127.10.11.45", Endpoint.of(NODE, storagePort), TestCluster.LOCATION)
                        .toResource(new UUID(0x64, 2)))
                .put(new CatalogResource("main", Endpoint.of(NODE, catalogPort), false).toResource(new UUID(0xca, 1)));
        jobs.accept(cluster);
        raft = raft();
        seed(raft, cluster);
        RaftClusterStateStore log = new RaftClusterStateStore(
                raft, TestCluster.LOCAL_LINEAGE, guard::max, higher::add, alarms, MixedVersionGuard.NONE);
        peers = own(new NodeRpcClients(
                node, guard::max, TestCluster::mbr, alarms, InstantSource.system(), ClusterState::empty));
        journal = new JobProgressTracker(temp.resolve("logs"), InstantSource.system());
        JobRunner runner = own(
                new JobRunner(log, peers, journal, alarms, () -> true, preparation, lostAfter, () -> agentLostAfter));
        eventually("the record is here", () -> log.isLeader() && log.state().isSeeded());
        runner.start();
        leader = runner;
        return log;
    }

    private RaftHost raft() throws IOException {
        int port;
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress(NODE, 0));
            port = socket.getLocalPort();
        }
        Path folder = temp.resolve("raft");
        RaftHost raft = own(RaftHost.start(
                "l1",
                RaftStorageIncarnation.readOrCreate(folder, UUID::randomUUID),
                folder,
                Endpoint.of(NODE, port),
                node,
                RaftSettings.LOOPBACK,
                InstantSource.system(),
                why -> {}));
        raft.createLineage(new RaftGroupSpec(TestCluster.LOCAL_LINEAGE, List.of(raft.localMember(true, 1))));
        return raft;
    }

    private static void seed(RaftHost raft, TestCluster cluster) throws Exception {
        StateCommand.EpochChange first =
                StateCommand.EpochChange.first(TestCluster.FIRST, TestCluster.LOCAL_LINEAGE, "init");
        Polling.seed(raft, TestCluster.LOCAL_LINEAGE, SeedSnapshot.of(cluster.state(), first));
    }

    private static JobRecord ended(RaftClusterStateStore log) throws InterruptedException {
        eventually("the job ends", () -> job(log).state() != JobState.OPEN);
        return job(log);
    }

    private static JobRecord job(RaftClusterStateStore log) {
        return log.state().job(TestCluster.jobId(1)).orElseThrow();
    }

    private static TlsMaterial crit() {
        return PKI.of(PeerIdentity.AGENT_ROLE, TestCluster.CRIT.toString());
    }

    private static final class Fake extends MediaAgentGrpc.MediaAgentImplBase {
        private final Agent agent;
        private final int chatter;
        private final @Nullable StatusRuntimeException notStopping;
        private volatile boolean cancelled;

        Fake(Agent agent, int chatter, @Nullable StatusRuntimeException notStopping) {
            this.notStopping = notStopping;
            this.agent = agent;
            this.chatter = chatter;
        }

        @Override
        public void run(JobOrder order, StreamObserver<JobEvent> events) {
            Outcome outcome;
            try {
                outcome =
                        (cancelled ? Outcome.newBuilder().setState(Outcome.State.CANCELLED) : agent.run(order)).build();
            } catch (Exception e) {
                events.onError(RpcErrors.fromHandler(e));
                return;
            }
            for (int i = 0; i < chatter; i++) {
                events.onNext(JobEvent.getDefaultInstance());
            }
            events.onNext(JobEvent.newBuilder().setOutcome(outcome).build());
            events.onCompleted();
        }

        @Override
        public void cancel(CancelRequest request, StreamObserver<CancelReply> reply) {
            if (notStopping != null) {
                reply.onError(notStopping);
                return;
            }
            cancelled = true;
            reply.onNext(CancelReply.getDefaultInstance());
            reply.onCompleted();
        }

        @Override
        public void acknowledge(AcknowledgeRequest request, StreamObserver<AcknowledgeReply> reply) {
            reply.onNext(AcknowledgeReply.getDefaultInstance());
            reply.onCompleted();
        }
    }

    /** All that a leader of jobs needs of a collector. */
    private static final class Ending extends CollectorGrpc.CollectorImplBase {
        private final StorageService storage;

        Ending(StorageService storage) {
            this.storage = storage;
        }

        @Override
        public void endJobs(EndJobsRequest request, StreamObserver<EndJobsReply> reply) {
            reply.onNext(EndJobsReply.newBuilder()
                    .addAllSent(storage.endJobs(WireCodec.uuids(request.getJobs(), 1)))
                    .build());
            reply.onCompleted();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "leftOut, 0, COMPLETE_WITH_WARNINGS, 'The backup is incomplete: its job left out 3 .*holdfast jobs .*'",
        "warnings, 0, COMPLETE, 'The backup was made with warnings; see: holdfast jobs .*'",
        "leftOut, 3, COMPLETE, ''"
    })
    void aRestoreSaysWhatTheCatalogKnowsUnlessTheManifestListsTheOmissions(
            String field, long listed, JobState state, String message) throws Exception {
        JobRecord restore = endedRestore(cluster -> openRestore(cluster, Map.of(field, "3")), listed);
        assertThat(restore.message()).matches(message);
        assertThat(restore.state()).isEqualTo(state);
    }

    /** The restore itself warns, since {@code rescue} is only one of the commands that start it. */
    @ParameterizedTest
    @CsvSource({
        "lacks, /srv, 0, COMPLETE_WITH_WARNINGS, 'The backup lacks /srv\\. After the reboot.*'",
        "lacks, /srv, 3, COMPLETE_WITH_WARNINGS, 'The backup lacks /srv\\. After the reboot.*'",
        "lacks, /, 0, COMPLETE_WITH_WARNINGS, 'The backup lacks /\\. After the reboot.* changed'",
        "standIn, true, 0, COMPLETE_WITH_WARNINGS, 'The backup is unconfirmed for /, /srv\\..*'",
        "lacks, postgres://shop, 0, COMPLETE, ''"
    })
    void aSystemsRestoreWarnsOfFoldersWithoutTheirCurrentFiles(
            String field, String value, long listed, JobState state, String message) throws Exception {
        Map<String, String> fields =
                Map.of(CatalogRecord.SOURCES, "/\n/srv\npostgres://shop\nrescue://system", field, value);
        JobRecord restore = endedRestore(
                cluster -> openRestore(cluster, fields, ClientResource.RESCUE_SOURCE, "rescue:/system"), listed);
        assertThat(restore.message()).matches(message);
        assertThat(restore.state()).isEqualTo(state);
    }

    /** Runs a restore that its agent completes, with {@code leftOut} omissions in the manifest. */
    private JobRecord endedRestore(Consumer<TestCluster> restore, long leftOut) throws Exception {
        return ended(follow(
                restore,
                crit(),
                _ -> Outcome.newBuilder().setState(Outcome.State.COMPLETED).setLeftOut(leftOut)));
    }

    private void openRestore(TestCluster cluster, Map<String, String> fieldsOfBackup) {
        openRestore(cluster, fieldsOfBackup, "/target", null);
    }

    private void openRestore(
            TestCluster cluster, Map<String, String> fieldsOfBackup, String target, @Nullable String from) {
        JobRecord backup = cluster.complete(cluster.backup(TestCluster.CRIT, 2), 7, fieldsOfBackup);
        CatalogRecord row = backup.row().orElseThrow();
        assertThatCode(() -> catalog.record(
                        TestCluster.FIRST,
                        new CatalogRow(row, backup.pieceHeader().orElseThrow())))
                .doesNotThrowAnyException();
        var _ = cluster.open(
                JobPlanner.restore(
                        row,
                        cluster.lookup().client(TestCluster.CRIT).orElseThrow(),
                        RestoreSpec.to(target).withPaths(Objects.toString(from, ""), List.of()),
                        TestCluster.jobId(1)),
                "restore",
                TestCluster.CRIT,
                "");
    }

    private static Outcome.Builder completed(ChunkId header) {
        return Outcome.newBuilder()
                .setState(Outcome.State.COMPLETED)
                .setPieceHeader(WireCodec.bytes(header))
                .setRoot(ByteString.copyFrom(new byte[32]));
    }

    /** Sends an empty tree, and makes of it the piece that was ordered. */
    private ChunkId store(TlsMaterial as, JobOrder order) throws Exception {
        return store(as, order, false);
    }

    private ChunkId store(TlsMaterial as, JobOrder order, boolean part) throws Exception {
        ClientKeys keys = TestCluster.keys(TestCluster.CRIT);
        ChunkSealer.Sealed root;
        try (ChunkSealer sealer = new ChunkSealer(keys)) {
            root = sealer.node("root".getBytes(StandardCharsets.UTF_8), List.of());
        }
        byte[] node = root.frame();
        PieceFields fields = order.getBackup().getFields();
        PieceHeader header = PieceHeader.seal(
                new CatalogRecord(
                        WireCodec.uuid(order.getBackup().getPiece(), "piece"),
                        WireCodec.uuid(fields.getClient(), "client"),
                        fields.getClientName(),
                        fields.getDataPiece(),
                        fields.getType(),
                        fields.getOwner(),
                        fields.getLocation(),
                        fields.getBackupTimeMicros(),
                        fields.getExpiryMicros(),
                        0,
                        fields.getOriginCatalog(),
                        fields.getOptionalMap()),
                WireCodec.uuid(order.getJob(), "job"),
                part,
                Chunking.DEFAULT,
                root.reference(),
                keys);
        ManagedChannel channel =
                GrpcTls.channel(Endpoint.of(NODE, storagePort), as, PeerIdentity.STORAGE_ROLE, "l1", alarms);
        try {
            StorageClient client = new StorageClient(channel, order::getContext, StorageClient.Options.DEFAULT);
            StorageSession session = client.openSession(
                    WireCodec.uuid(order.getJob(), "job"), order.getOutput(), Purpose.BACKUP, order.getTicket());
            try (StorageClient.PutStream put = client.put(session)) {
                put.put(node);
                put.finish();
            }
            assertThat(client.commitPiece(session, header.frame()).committed()).isTrue();
        } finally {
            channel.shutdownNow();
        }
        return header.id();
    }

    private void assertAlarm(String subject, String kind) {
        assertThat(alarms.alarms()).anySatisfy(alarm -> {
            assertThat(alarm.subject()).isEqualTo(subject);
            assertThat(alarm.kind()).isEqualTo(kind);
        });
    }

    @Test
    void whatTheStorageConfirmsIsComplete() throws Exception {
        TlsMaterial crit = crit();
        JobRecord job = ended(backup(crit, order -> completed(store(crit, order))));
        assertThat(job.message()).isEmpty();
        assertThat(job.state()).isEqualTo(JobState.COMPLETE);
        assertThat(job.stored().orElseThrow().incarnation()).isEqualTo(store.incarnation());
        assertThat(catalog.status().pieces()).isEqualTo(1);
        assertThat(alarms.alarms()).isEmpty();
    }

    @Test
    void whatAJobHasSentIsCountedByItsStorageAndItsTicketEndsWithIt() throws Exception {
        List<JobOrder> orders = new CopyOnWriteArrayList<>();
        JobRecord job = ended(backup(crit(), order -> {
            orders.add(order);
            store(crit(), order, true);
            return Outcome.newBuilder()
                    .setState(Outcome.State.FAILED)
                    .setTotals(Progress.newBuilder().setBytesStored(1L << 45));
        }));

        assertThat(job.totals().bytesStored()).as("one small node").isBetween(1L, 200L);
        assertThatThrownBy(() -> store(crit(), orders.getFirst())).hasMessageContaining("has ended");
    }

    @Test
    void whoHasUsedUpHisQuotaGetsNoTicket() throws Exception {
        RaftClusterStateStore log = follow(
                cluster -> {
                    cluster.set(TestCluster.CRIT, Map.of("quota", "1MB"));
                    cluster.pass(Duration.between(Instant.ofEpochMilli(cluster.now() / 1000), Instant.now()));
                    cluster.apply(new StateCommand.JobEnded(
                            cluster.backup(TestCluster.CRIT, 2).id(),
                            JobState.FAILED,
                            Optional.empty(),
                            Optional.empty(),
                            JobTotals.NONE.withBytesStored(1_000_000),
                            "",
                            Optional.empty()));
                    var _ = cluster.backup(TestCluster.CRIT, 1);
                },
                crit(),
                order -> completed(store(crit(), order)));

        assertThat(ended(log).state()).isEqualTo(JobState.FAILED);
        assertThat(job(log).message()).contains("has used up its quota", "holdfast client set crit --quota");
    }

    @Test
    void aJobThatIsCancelledInItsPushEndsThatAndDoesNotBegin() throws Exception {
        CountDownLatch pushes = new CountDownLatch(1);
        notStopping = null;
        preparation = (_, _) -> {
            CountDownLatch stopped = new CountDownLatch(1);
            Context.current().addListener(_ -> stopped.countDown(), Runnable::run);
            pushes.countDown();
            stopped.await();
            throw new ApiException(ApiException.Kind.REFUSED, "no method", "");
        };
        TlsMaterial crit = crit();
        RaftClusterStateStore log = backup(crit, order -> completed(store(crit, order)));
        pushes.await();

        leader.cancel(job(log));

        assertThat(ended(log).state()).isEqualTo(JobState.CANCELLED);
    }

    /** Once this was a job that nothing could end, and that held up every planned move. */
    @Test
    void whatAnAgentCallsTheRootIsNotAsked() throws Exception {
        TlsMaterial crit = crit();
        JobRecord job = ended(
                backup(crit, order -> completed(store(crit, order)).setRoot(ByteString.copyFrom(new byte[60_000]))));
        assertThat(job.state()).isEqualTo(JobState.COMPLETE);
        assertThat(job.row().orElseThrow().optional().get("root")).hasSize(64);
    }

    /** Whoever owns a client does not fill the record of the cluster. */
    @Test
    void ofALongStoryTheBeginningIsKept() throws Exception {
        String story = "x".repeat(900_000);
        JobRecord job = ended(backup(
                crit(),
                order -> Outcome.newBuilder().setState(Outcome.State.FAILED).setMessage(story)));
        assertThat(job.state()).isEqualTo(JobState.FAILED);
        assertThat(job.message()).hasSizeBetween(AgentReportTruncator.MAX_CHARS, AgentReportTruncator.MAX_CHARS + 100);
    }

    @Test
    void oneClientLeavesSlotsToOthers() throws Exception {
        AtomicInteger now = new AtomicInteger();
        AtomicInteger most = new AtomicInteger();
        CyclicBarrier together = new CyclicBarrier(JobSlots.MAX_JOBS_PER_CLIENT);
        RaftClusterStateStore log = backups(2 * JobSlots.MAX_JOBS_PER_CLIENT, crit(), order -> {
            most.accumulateAndGet(now.incrementAndGet(), Math::max);
            together.await();
            now.decrementAndGet();
            return Outcome.newBuilder().setState(Outcome.State.FAILED);
        });
        eventually("all have ended", () -> log.state().openJobs().isEmpty());
        assertThat(most).hasValue(JobSlots.MAX_JOBS_PER_CLIENT);
    }

    @Test
    void aCancelledJobDoesNotWaitForASlot() throws Exception {
        notStopping = null;
        Set<UUID> begun = ConcurrentHashMap.newKeySet();
        CountDownLatch end = new CountDownLatch(1);
        RaftClusterStateStore log = backups(JobSlots.MAX_JOBS_PER_CLIENT + 1, crit(), order -> {
            begun.add(WireCodec.uuid(order.getJob(), "job"));
            end.await();
            return Outcome.newBuilder().setState(Outcome.State.FAILED);
        });
        eventually(
                "one job waits",
                () -> begun.size() == JobSlots.MAX_JOBS_PER_CLIENT
                        && leader.waitReasons().count() == 1);
        JobRecord waiting = log.state().openJobs().stream()
                .filter(job -> !begun.contains(job.id()))
                .findFirst()
                .orElseThrow();

        leader.cancel(waiting);

        eventually(
                "it is cancelled",
                () -> log.state().job(waiting.id()).orElseThrow().state() == JobState.CANCELLED);
        assertThat(leader.waitReasons()).isEmpty();
        assertThat(log.state().openJobs()).hasSize(JobSlots.MAX_JOBS_PER_CLIENT);
        end.countDown();
    }

    /** Else it would go on for ever, twice a second, until the record has no other jobs. */
    @Test
    void withoutAPlannedMoveNoneStopsABackupAgainAndAgain() throws Exception {
        RaftClusterStateStore log = follow(
                cluster -> {
                    JobRecord first = cluster.end(cluster.backup(TestCluster.CRIT, 1), JobState.CHECKPOINTED, "");
                    cluster.apply(JobDrainPlanner.successor(
                            cluster.lookup(), first, cluster.lookup().client("crit")));
                },
                crit(),
                order -> Outcome.newBuilder().setState(Outcome.State.CHECKPOINTED));
        eventually("the successor ends", () -> log.state().openJobs().isEmpty());
        JobRecord successor =
                log.state().job(job(log).continuedBy().orElseThrow()).orElseThrow();
        assertThat(successor.state()).isEqualTo(JobState.FAILED);
        assertThat(JobDrainPlanner.resumableBackups(log.state())).isEmpty();
        assertAlarm("client crit", SecurityAlarmSink.FALSE_REPORT);
    }

    @Test
    void whatWasCancelledGetsNoSuccessorWhateverItsAgentSays() throws Exception {
        CountDownLatch begun = new CountDownLatch(1);
        CountDownLatch cancelled = new CountDownLatch(1);
        RaftClusterStateStore log = backup(crit(), order -> {
            begun.countDown();
            cancelled.await();
            return Outcome.newBuilder().setState(Outcome.State.CHECKPOINTED);
        });
        begun.await();
        assertThatThrownBy(() -> leader.cancel(job(log))).isInstanceOf(RemoteException.class);
        cancelled.countDown();

        assertThat(ended(log).state()).isEqualTo(JobState.CANCELLED);
        assertThat(JobDrainPlanner.resumableBackups(log.state())).isEmpty();
    }

    @Test
    void whoeverTalksWithoutEndIsHeardSlowly() throws Exception {
        chatter = 7_501;
        long from = System.nanoTime();
        ended(backup(crit(), order -> Outcome.newBuilder().setState(Outcome.State.FAILED)));
        assertThat(Duration.ofNanos(System.nanoTime() - from)).isGreaterThan(Duration.ofSeconds(3));
    }

    /** The fake does not know how to stop a job. */
    @Test
    void whoDoesNotStopHoldsNobodyUp() throws Exception {
        CountDownLatch never = new CountDownLatch(1);
        CountDownLatch begun = new CountDownLatch(1);
        RaftClusterStateStore log = backup(crit(), order -> {
            begun.countDown();
            never.await();
            return completed(TestCluster.chunkId(7));
        });
        begun.await();
        assertThatThrownBy(() -> leader.checkpoint(job(log))).isInstanceOf(RemoteException.class);
        leader.endTimedOutJobs(System.nanoTime());
        assertThat(job(log).state()).isEqualTo(JobState.OPEN);
        eventually("the job ends without its agent", () -> {
            leader.endTimedOutJobs(System.nanoTime() + AgentTimeouts.STOP_TIMEOUT.toNanos());
            return job(log).state() != JobState.OPEN;
        });
        assertThat(job(log).state()).isEqualTo(JobState.CHECKPOINTED);
        assertThat(job(log).message()).contains("it may still be running");
        eventually("nobody follows it", leader::isIdle);
        never.countDown();
    }

    @Test
    void aPieceThatNobodyStoredIsNoBackup() throws Exception {
        JobRecord job = ended(backup(crit(), order -> completed(TestCluster.chunkId(7))));
        assertThat(job.state()).isEqualTo(JobState.FAILED);
        assertThat(job.message()).contains("the storage does not have it");
        assertAlarm("client crit", SecurityAlarmSink.FALSE_REPORT);
        assertThat(catalog.status().pieces()).isZero();
    }

    @Test
    void aBackupThatNobodyStoredConfirmsNoMachine() throws Exception {
        RaftClusterStateStore log = follow(
                cluster -> {
                    cluster.apply(MachinesInService.of(cluster.state(), TestCluster.CRIT)
                            .withMachineInService(List.of("/data"), Site.DR, 0, _ -> 0)
                            .toCommand());
                    var _ = cluster.complete(
                            cluster.backup(TestCluster.CRIT, 2), 7, Map.of(BackupFacts.STAND_IN, "true"));
                    var _ = cluster.backup(TestCluster.CRIT, 1);
                },
                crit(),
                _ -> completed(TestCluster.chunkId(7)).addUpToDate("/data"));

        assertThat(ended(log).state()).isEqualTo(JobState.FAILED);
        assertThat(MachinesInService.of(log.state(), TestCluster.CRIT).machineAt("/data", Long.MAX_VALUE))
                .isEqualTo(Site.DR);
    }

    /** Collection would let it go, and every piece would be shown UNPROTECTED for the lack of it. */
    @Test
    void aPartOfABackupIsNoBackup() throws Exception {
        JobRecord job = ended(backup(crit(), order -> completed(store(crit(), order, true))));
        assertThat(job.state()).isEqualTo(JobState.FAILED);
        assertThat(job.message()).contains("stored a part of it");
        assertAlarm("client crit", SecurityAlarmSink.FALSE_REPORT);
        assertThat(catalog.status().pieces()).isZero();
    }

    @Test
    void anotherJobsPieceIsNoBackup() throws Exception {
        PieceHeader other = other();
        JobRecord job = ended(backup(crit(), order -> completed(other.id())));
        assertThat(job.state()).isEqualTo(JobState.FAILED);
        assertThat(job.message()).contains("of client victim");
        assertAlarm("client crit", SecurityAlarmSink.FALSE_REPORT);
    }

    /** A piece of client victim, in the store. */
    private PieceHeader other() throws Exception {
        UUID nobody = new UUID(7, 7);
        ClientKeys keys = TestCluster.keys(TestCluster.NONCRIT);
        ChunkSealer.Sealed root;
        try (ChunkSealer sealer = new ChunkSealer(keys)) {
            root = sealer.node(new byte[1], List.of());
        }
        byte[] node = root.frame();
        var _ = store.append(nobody, node, 0, node.length);
        PieceHeader header = PieceHeader.seal(
                new CatalogRecord(
                        new UUID(1, 1),
                        TestCluster.NONCRIT,
                        "victim",
                        "/data",
                        "files/full",
                        "ann",
                        "x",
                        1,
                        2,
                        3,
                        "main",
                        java.util.Map.of()),
                new UUID(2, 2),
                false,
                Chunking.DEFAULT,
                root.reference(),
                keys);
        assertThat(store.commitPiece(nobody, header.frame())).isEmpty();
        return header;
    }

    @Test
    void whoeverAnswersAtAClientsAddressIsNotThatClient() throws Exception {
        String evil = TestCluster.NONCRIT.toString();
        AtomicInteger ordered = new AtomicInteger();
        JobRecord job = ended(backup(PKI.of(PeerIdentity.AGENT_ROLE, evil), order -> {
            ordered.incrementAndGet();
            return completed(TestCluster.chunkId(7));
        }));
        assertThat(job.state()).isEqualTo(JobState.FAILED);
        assertThat(job.message()).contains("Refused client noncrit: it answered at", "instead of client crit");
        assertThat(ordered).hasValue(0);
        assertThat(alarms.alarms()).singleElement().satisfies(alarm -> {
            assertThat(alarm.kind()).isEqualTo(SecurityAlarmSink.WRONG_IDENTITY);
            assertThat(alarm.subject()).startsWith("address 127.10.11.22:");
            assertThat(alarm.message()).contains(evil);
        });
    }

    @Test
    void theEpochThatAnAgentAnswersIsNotBelieved() throws Exception {
        AtomicInteger ordered = new AtomicInteger();
        RaftClusterStateStore log = backup(crit(), order -> {
            ordered.incrementAndGet();
            throw RpcErrors.status(ErrorDetail.Code.STALE_EPOCH, "stale", "", new Epoch(2, Site.DR));
        });
        eventually("it is asked again", () -> ordered.get() >= 3);
        assertThat(higher).isEmpty();
        assertThat(job(log).state()).isEqualTo(JobState.OPEN);
        agentLostAfter = Duration.ZERO;
        assertThat(ended(log).state()).isEqualTo(JobState.FAILED);
        assertAlarm("client crit", SecurityAlarmSink.FOREIGN_EPOCH);
    }

    @Test
    void theEpochInAnAgentsCancelReplyIsNotTrusted() throws Exception {
        CountDownLatch pushes = new CountDownLatch(1);
        CountDownLatch cancelled = new CountDownLatch(1);
        notStopping = RpcErrors.status(ErrorDetail.Code.STALE_EPOCH, "stale", "", new Epoch(2, Site.DR));
        preparation = (_, _) -> {
            pushes.countDown();
            cancelled.await();
        };
        TlsMaterial crit = crit();
        RaftClusterStateStore log = backup(crit, order -> completed(store(crit, order)));
        pushes.await();
        agentLostAfter = Duration.ZERO;

        assertThatThrownBy(() -> leader.cancel(job(log)))
                .isInstanceOfSatisfying(
                        RemoteException.Refused.class,
                        e -> assertThat(e.maxEpoch()).isEmpty());
        cancelled.countDown();

        assertThat(ended(log).state()).isEqualTo(JobState.FAILED);
        assertThat(higher).isEmpty();
        assertAlarm("client crit", SecurityAlarmSink.FOREIGN_EPOCH);
    }

    /** Else some months of hourly reports leave no node the memory for a snapshot. */
    @Test
    void manyLongReportsDoNotFillTheRecord() throws Exception {
        TlsMaterial crit = crit();
        String story = "x".repeat(3_900);
        RaftClusterStateStore log = follow(
                cluster -> {
                    for (int i = 2; i < 7; i++) {
                        var _ = cluster.end(
                                cluster.backup(TestCluster.CRIT, i),
                                JobState.FAILED,
                                "x".repeat(AgentReportQuota.MAX_CHARS_PER_CLIENT / 5 + 1));
                    }
                    var _ = cluster.backup(TestCluster.CRIT, 1, "incremental");
                },
                crit,
                order -> completed(store(crit, order))
                        .setMessage(story)
                        .addMounted("/data/db")
                        .addMounted("/data/" + story)
                        .addHalfRestored("/data/" + story));
        JobRecord job = ended(log);
        assertThat(job.message()).hasSizeLessThan(400);
        assertThat(job.row().orElseThrow().optional())
                .containsEntry("mounted", "/data/db")
                .containsEntry("lacks", "/data");
        assertThat(temp.resolve("logs/" + job.id() + ".log"))
                .content()
                .contains(AgentReportQuota.TRUNCATION_NOTICE, story);
        assertThat(AgentReportQuota.isUsedUp(log.state(), TestCluster.NONCRIT)).isFalse();
    }

    /** It has completed, at a site that was cut off, more than this one will ever take. */
    @Test
    void aSiteThatReturnsDoesNotWaitForARevokedClient() throws Exception {
        List<TestCluster> cutOff = new ArrayList<>();
        RaftClusterStateStore log = follow(cutOff::add, crit(), _ -> Outcome.newBuilder());
        TestCluster there = cutOff.getFirst();
        JobRecord flood = there.complete(there.backup(TestCluster.CRIT, 1));
        NodeSiteStatus status = new NodeSiteStatus(
                Site.LOCAL, "ACTIVE", Optional.of(log.lineage()), 0, "test", ShipReport.NONE, HostHealthReport.NONE, 0);
        NodeSiteRpcHandler site = new NodeSiteRpcHandler(raft, guard, null, () -> status, null, log, peers, null, null);
        UUID lineage = UUID.randomUUID();
        assertThatThrownBy(() -> site.mergeJobs(TestCluster.FIRST, lineage, List.of(flood)))
                .hasMessageContaining("not arrived yet, among them 1 of client crit")
                .hasMessageContaining("holdfast client revoke");

        log.submit(there.revocation(TestCluster.CRIT));

        assertThat(site.mergeJobs(TestCluster.FIRST, lineage, List.of(flood)).merged())
                .containsExactly(flood.id());
        assertThat(log.state().unprotectedPieces()).as("it may still come").hasSize(1);
        assertThat(log.state().awaitedPieces()).isEmpty();
    }

    /** It says nothing, so no message of it would show that it is revoked. */
    @Test
    void aRevokedAgentIsCutAndItsJobEnds() throws Exception {
        RevocationList revoked = RevocationList.open(temp.resolve("revocations"), node);
        node.setRevocations(revoked);
        CountDownLatch begun = new CountDownLatch(1);
        CountDownLatch cut = new CountDownLatch(1);
        RaftClusterStateStore log = backup(crit(), _ -> {
            io.grpc.Context.current().addListener(_ -> cut.countDown(), Runnable::run);
            begun.countDown();
            cut.await();
            return completed(TestCluster.chunkId(7));
        });
        begun.await();
        revoked.addAll(List.of(Revocation.sign(
                        PKI.of(PeerIdentity.OPERATOR_ROLE, "ada"),
                        List.of("agent/" + TestCluster.CRIT),
                        InstantSource.system())
                .text()));
        leader.endTimedOutJobs(System.nanoTime());
        eventually("the agent is cut", () -> cut.getCount() == 0);
        assertThat(ended(log).state()).isEqualTo(JobState.FAILED);
        assertThat(job(log).message()).contains("revoked");
    }

    @Test
    void deadAgentsHoldUpNoLivingOne() throws Exception {
        int dead = 300;
        RaftClusterStateStore log = follow(
                cluster -> {
                    for (int i = 1; i <= dead; i++) {
                        UUID id = new UUID(0xdead, i);
                        cluster.put(TestCluster.client("dead" + i, "127.10.11.99:" + (20_000 + i), "")
                                .toResource(id));
                        var _ = cluster.backup(id, i);
                    }
                    var _ = cluster.backup(TestCluster.CRIT, dead + 1);
                },
                crit(),
                order -> completed(store(crit(), order)));
        eventually(
                "the living one is backed up",
                () -> log.state().lastGoodBackupMicros(TestCluster.CRIT).isPresent());
        assertThat(log.state().openJobs()).as("the dead ones, still waited for").hasSize(dead);
    }

    @Test
    void aDeadStorageIsNamedAndNotWaitedForWithoutEnd() throws Exception {
        storagePort = 1;
        lostAfter = Duration.ofSeconds(1);
        RaftClusterStateStore log = backup(
                crit(),
                _ -> Outcome.newBuilder()
                        .setState(Outcome.State.COMPLETED)
                        .setPieceHeader(WireCodec.bytes(TestCluster.chunkId(1))));
        assertThat(ended(log).state()).isEqualTo(JobState.FAILED);
        assertThat(job(log).message()).contains("Storage " + NODE + ":1 did not answer");
        assertThat(journal.view(job(log).id()).lines())
                .filteredOn(l -> l.level().equals("WARNING"))
                .singleElement()
                .asString()
                .contains("waits for storage");
    }

    @Test
    void aDeadCatalogIsNamedAndNotWaitedForWithoutEnd() throws Exception {
        catalogPort = 1;
        lostAfter = Duration.ofSeconds(1);
        RaftClusterStateStore log = backup(crit(), order -> completed(store(crit(), order)));
        eventually(
                "it says why it waits",
                () -> journal.view(job(log).id()).progress().getPhase().equals("waits for catalog main"));
        assertThat(ended(log).state()).isEqualTo(JobState.FAILED);
        assertThat(job(log).message()).contains("Catalog main did not answer");
        assertThat(journal.view(job(log).id()).lines())
                .filteredOn(l -> l.level().equals("WARNING"))
                .hasSize(1);
    }

    @Test
    void aFirstBackupByHandSaysInPlainWordsThatNoAgentListens() throws Exception {
        UUID id = new UUID(0xdead, 1);
        RaftClusterStateStore log = follow(
                cluster -> {
                    cluster.put(
                            TestCluster.client("new", "127.10.11.99:20001", "").toResource(id));
                    var _ = cluster.backup(id, 1);
                },
                crit(),
                _ -> Outcome.newBuilder());
        UUID job = job(log).id();
        eventually(
                "it says why it waits",
                () -> journal.view(job).progress().getPhase().equals("waits for its agent, which does not answer"));
        leader.failFast(job);
        assertThat(ended(log).message())
                .endsWith(
                        "at 127.10.11.99:20001: Cannot connect: connection refused. Start the agent, then run the job again");
    }
}
