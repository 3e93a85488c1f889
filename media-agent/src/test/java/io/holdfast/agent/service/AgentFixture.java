package io.holdfast.agent.service;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.holdfast.agent.method.Method;
import io.holdfast.agent.orders.ReadGrantCrypto;
import io.holdfast.agent.proto.v1.AcknowledgeRequest;
import io.holdfast.agent.proto.v1.BackupOrder;
import io.holdfast.agent.proto.v1.Grant;
import io.holdfast.agent.proto.v1.JobEvent;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.agent.proto.v1.MediaAgentGrpc;
import io.holdfast.agent.proto.v1.OpenSessionRequest.Purpose;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.PieceFields;
import io.holdfast.agent.proto.v1.Progress;
import io.holdfast.agent.proto.v1.RequestContext;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.agent.proto.v1.Ticket;
import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.common.SecurityAlarmLog;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import io.holdfast.storage.service.StorageLimits;
import io.holdfast.storage.service.StorageService;
import io.holdfast.transport.auth.JobTickets;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.ChannelCache;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.GrpcTls;
import io.holdfast.transport.tls.TestPki;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/** A storage and an agent on loopback with real TLS, and a node that orders. */
public final class AgentFixture implements AutoCloseable {
    /** Ahead of the files' times, so that a cache trusts them without waiting. */
    public static final InstantSource AHEAD = () -> Instant.now().plusSeconds(3600);

    /** Much less than a test's own heap. */
    public static final long CHILD_HEAP_BYTES = 160L << 20;

    public final Epoch epoch = new Epoch(1, Site.LOCAL);
    public final Path dir;
    public final TestPki pki = new TestPki();
    public final UUID client = UUID.randomUUID();
    public volatile ClientKeys keys = TestKeys.of(client);
    public final ChunkStore store;
    public final TlsMaterial agentTls;
    public final TlsMaterial storageTls = pki.member("storage", "s1");
    public final TlsMaterial nodeTls = pki.member("node", "l1");
    public final SecurityAlarmLog alarms = new SecurityAlarmLog(InstantSource.system());
    public final StorageService storage;
    public final GrpcServerHost storageHost;
    public final EpochGuard agentGuard;
    private final List<Method> methods;
    private final ChannelCache channels;
    private final ChannelCache nodeChannels;
    public MediaAgentService service;
    public GrpcServerHost agentHost;
    private ManagedChannel node;
    private int port;

    public AgentFixture(Path dir, ChunkStore store, Method... methods) throws Exception {
        this.methods = List.of(methods);
        this.dir = dir;
        this.store = store;
        Files.createDirectories(dir.resolve("storage"));
        Files.createDirectories(dir.resolve("agent"));
        this.storage = new StorageService(
                store,
                EpochGuard.create(dir.resolve("storage/epoch"), epoch),
                storageTls,
                () -> Set.of("127.0.0.1"),
                StorageLimits.DEFAULT,
                alarms);
        this.storageHost = GrpcServerHost.builder(storageTls)
                .listen(new InetSocketAddress("127.0.0.1", 0))
                .service(storage, StorageService.ROLES)
                .start();
        this.agentTls = pki.member("agent", client.toString());
        this.channels = new ChannelCache(agentTls);
        this.nodeChannels = new ChannelCache(nodeTls);
        this.agentGuard = EpochGuard.create(dir.resolve("agent/epoch"), epoch);
        startAgent();
    }

    /** Starts the agent's service on the same data, as after a restart. */
    public void startAgent() throws Exception {
        service = new MediaAgentService(
                new MediaAgentService.Options(
                        agentTls.identity(),
                        () -> Endpoint.of("127.0.0.1", port),
                        agentGuard,
                        alarms,
                        agentTls,
                        () -> keys,
                        (at, id) -> channels.channel(at, "storage", id),
                        dir.resolve("agent"),
                        2,
                        CHILD_HEAP_BYTES,
                        "test",
                        AHEAD),
                methods);
        agentHost = GrpcServerHost.builder(agentTls)
                .listen(new InetSocketAddress("127.0.0.1", 0))
                .service(service)
                .start();
        port = agentHost.port();
        node = nodeChannels.channel(Endpoint.of("127.0.0.1", port), Set.of("agent"));
    }

    public RequestContext context() {
        return WireCodec.context(pki.cluster, epoch);
    }

    public MediaAgentGrpc.MediaAgentBlockingStub agent() {
        return MediaAgentGrpc.newBlockingStub(node);
    }

    /** A stub of a caller with another role. */
    public ManagedChannel as(String role) {
        return GrpcTls.channel(Endpoint.of("127.0.0.1", port), pki.member(role, "x1"), Set.of("agent"));
    }

    public String agentId(String method, String location) {
        return "127.0.0.1:" + port + "?" + method + "?" + location;
    }

    public String storageId(String method) {
        return "127.0.0.1:" + storageHost.port() + "?" + method + ":IP:127.0.0.1,dedupe?/mtree/backup/" + client;
    }

    /** What a job said, from its order to its outcome. */
    public static final class Run {
        public final List<Progress> progress = new ArrayList<>();
        public final List<LogLine> log = new ArrayList<>();
        public Outcome outcome;

        public List<String> logOf(LogLine.Level level) {
            return log.stream()
                    .filter(l -> l.getLevel() == level)
                    .map(l -> l.getPath() + ": " + l.getMessage())
                    .toList();
        }
    }

    public static Run collect(Iterator<JobEvent> events) {
        Run run = new Run();
        while (events.hasNext()) {
            JobEvent event = events.next();
            switch (event.getEventCase()) {
                case PROGRESS -> run.progress.add(event.getProgress());
                case LOG -> run.log.add(event.getLog());
                case OUTCOME -> run.outcome = event.getOutcome();
                default -> throw new AssertionError(event);
            }
        }
        return run;
    }

    /** What a node signs for an order, as its storage wants it. */
    public Ticket ticket(JobOrder.Builder order, TlsMaterial storage) {
        TicketBody.Builder body = TicketBody.newBuilder()
                .setCluster(order.getContext().getCluster())
                .setEpoch(order.getContext().getEpoch())
                .setJob(order.getJob())
                .setClient(WireCodec.bytes(client))
                .setAgent(client.toString())
                .setStorage(storage.identity().id())
                .setDomain(WireCodec.bytes(keys.domain()))
                .setEndMicros(JobTickets.expiryMicros(InstantSource.system()));
        if (order.hasBackup()) {
            body.setPurpose(Purpose.BACKUP)
                    .setMaxBytes(1L << 40)
                    .setPieces(order.getBackup().getPredecessors())
                    .setPiece(order.getBackup().getPiece())
                    .setFields(order.getBackup().getFields());
        } else {
            body.setPurpose(Purpose.RESTORE).setPieces(order.getRestore().getPieceHeader());
        }
        return JobTickets.sign(body.build(), nodeTls);
    }

    /** What lets a piece of this client come as another client's would. */
    public Grant grant(ByteString header) {
        try {
            PieceHeader piece = PieceHeader.parse(store.read(WireCodec.chunkId(header)));
            return ReadGrantCrypto.create(
                    piece,
                    piece.open(keys),
                    List.of(agentTls.chain().getFirst().getPublicKey()),
                    pki.member("operator", "ada"));
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    /** A ticket to list a piece. */
    public Ticket readTicket(ByteString header) {
        return ticket(
                JobOrder.newBuilder()
                        .setContext(context())
                        .setJob(WireCodec.bytes(UUID.randomUUID()))
                        .setRestore(RestoreOrder.newBuilder().setPieceHeader(header)),
                storageTls);
    }

    private JobOrder.Builder withTicket(JobOrder.Builder order) {
        return order.setTicket(ticket(order, storageTls));
    }

    public JobOrder.Builder backupOrder(Path source, String level) {
        Chunking c = Chunking.DEFAULT;
        return withTicket(JobOrder.newBuilder()
                .setContext(context())
                .setJob(WireCodec.bytes(UUID.randomUUID()))
                .setInput(agentId("READ", source.toString()))
                .setOutput(storageId("WRITE"))
                .setBackup(BackupOrder.newBuilder()
                        .setPiece(WireCodec.bytes(UUID.randomUUID()))
                        .setLevel(level)
                        .setChunking(io.holdfast.agent.proto.v1.Chunking.newBuilder()
                                .setMin(c.minBytes())
                                .setAverage(c.averageBytes())
                                .setMax(c.maxBytes())
                                .setNormalization(c.normalization()))
                        .setFields(PieceFields.newBuilder()
                                .setClient(WireCodec.bytes(client))
                                .setClientName("crit")
                                .setDataPiece(source.toString())
                                .setType("files/" + level)
                                .setOwner("owner")
                                .setLocation(storageId("READ"))
                                .setBackupTimeMicros(1)
                                .setExpiryMicros(Long.MAX_VALUE)
                                .setOriginCatalog("main"))));
    }

    public Run run(JobOrder order) {
        return collect(agent().run(order));
    }

    public Run backup(Path source, String level) {
        return run(backupOrder(source, level).build());
    }

    public JobOrder.Builder restoreOrder(JobOrder backup, Outcome outcome, Path target) {
        return withTicket(JobOrder.newBuilder()
                .setContext(context())
                .setJob(WireCodec.bytes(UUID.randomUUID()))
                .setInput(storageId("READ"))
                .setOutput(agentId("WRITE", target.toString()))
                .setRestore(RestoreOrder.newBuilder()
                        .setPiece(backup.getBackup().getPiece())
                        .setPieceHeader(outcome.getPieceHeader())
                        .setTarget(target.toString())));
    }

    public void acknowledge(ByteString job) {
        agent().acknowledge(AcknowledgeRequest.newBuilder()
                .setContext(context())
                .setJob(job)
                .build());
    }

    @Override
    public void close() throws IOException {
        service.close();
        agentHost.close();
        channels.close();
        nodeChannels.close();
        storageHost.close();
        storage.close();
        store.close();
    }
}
