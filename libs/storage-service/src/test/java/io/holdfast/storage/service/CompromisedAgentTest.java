package io.holdfast.storage.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.proto.v1.OpenSessionRequest.Purpose;
import io.holdfast.agent.proto.v1.ReadReply;
import io.holdfast.agent.proto.v1.ReadRequest;
import io.holdfast.agent.proto.v1.StorageGrpc;
import io.holdfast.agent.proto.v1.Ticket;
import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.agent.service.TestKeys;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.memory.MemoryChunkStore;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.common.Waits;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import io.holdfast.storage.client.StorageClient;
import io.holdfast.storage.client.StorageSession;
import io.holdfast.storage.service.ClientBudget.Kind;
import io.holdfast.transport.auth.JobTickets;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What somebody tries at a storage who owns one agent, with its certificate: {@code evil}. */
@Tag("slow")
class CompromisedAgentTest extends StorageContract {
    private static final UUID EVIL = new UUID(66, 6);

    @Override
    ChunkStore newStore(Path below) {
        return new MemoryChunkStore(UUID.randomUUID());
    }

    /** Two clients use it up. */
    @Override
    StorageLimits limits() {
        return new StorageLimits(16, 8, Duration.ofMinutes(5), 4, 4, 16, 2 << 20, 2 * 14_000, 2);
    }

    /** One ticket opens many sessions, and each keeps bits for the frames that it knows: 4 kB here. */
    @Test
    void aClientsSessionsShareOneMemoryLimit() throws Exception {
        List<byte[]> frames =
                IntStream.range(0, 600).mapToObj(i -> TestFrames.data(i, 8)).toList();
        List<ChunkId> some = List.of(TestFrames.id(frames.getFirst()));
        StorageSession victims = backup(agent(), 2);
        putAll(agent(), victims, frames);
        StorageClient evil = evil();
        Ticket ticket = sign(backupTicket(1, "evil"));
        List<StorageSession> his = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            nanos.incrementAndGet();
            his.add(evil.openSession(new UUID(8, 1), OUTPUT, Purpose.BACKUP, ticket));
            putAll(evil, his.getLast(), frames);
            // A put uses its session until just after the reply, which changes the eviction order.
            Waits.await().until(() -> service.budgets().of("evil").used(Kind.WRITE_STREAMS) == 0);
        }

        assertThat(service.openSessionCount()).isEqualTo(1 + 3);
        assertThatThrownBy(() -> evil.missing(his.getFirst(), some)).hasMessageContaining("is not open");
        assertThat(evil.missing(his.getLast(), some).isEmpty()).isTrue();
        assertThat(agent().missing(victims, some).isEmpty()).isTrue();

        assertThat(service.budgets().refusals()).containsEntry(Kind.MEMORY, 3L);

        for (StorageSession session : his.subList(3, 6)) {
            evil.closeSession(session);
        }
        assertThat(service.budgets().of("evil").used(Kind.MEMORY)).isZero();
    }

    /** A piece of agent evil, in a store of which each read takes ten seconds. */
    private TestFrames.Piece onASlowDisk() throws RemoteException {
        TestFrames.Piece piece = TestFrames.piece(1, 1, 100);
        StorageClient evil = evil();
        StorageSession session = open(backupTicket(1, "evil"));
        putAll(evil, session, piece.below());
        var _ = evil.commitPiece(session, piece.header());
        evil.closeSession(session);
        store.onRead = () -> nanos.addAndGet(TimeUnit.SECONDS.toNanos(10));
        return piece;
    }

    private TicketBody.Builder naming(TestFrames.Piece piece, TicketBody.Builder ticket) {
        return ticket.setPieces(WireCodec.bytes(List.of(TestFrames.id(piece.header()))));
    }

    /** Else he closes each session as its walk begins, and the pins of a thousand fill the heap. */
    @Test
    void aWalkEndsWithItsSessionAndLeavesNoPins() throws Exception {
        TestFrames.Piece piece = onASlowDisk();
        StorageClient evil = evil();
        StorageSession session = open(naming(piece, backupTicket(1, "evil")));
        int released = store.released.get();
        AtomicInteger reads = new AtomicInteger();
        store.onRead = () -> {
            if (reads.incrementAndGet() == 2) { // the first tells whose piece it is
                evil.closeSession(session);
            }
        };

        refused(() -> evil.missing(session, piece.belowIds()), ErrorDetail.Code.NOT_FOUND);

        assertThat(reads).hasValue(2);
        assertThat(store.released).as("at its end, and at that of the call").hasValue(released + 2);
    }

    @Test
    void whoReadsAManifestWithoutEndIsNamed() throws Exception {
        TestFrames.Piece piece = onASlowDisk();
        StorageClient evil = evil();
        StorageSession session = open(naming(piece, backupTicket(1, "evil")));
        for (int i = 0; i < 70; i++) {
            var _ = evil.read(session, TestFrames.id(piece.header()));
        }
        assertAlarm("busy");
    }

    @Test
    void aClientThatForcesAWalkInEverySessionIsReported() throws Exception {
        TestFrames.Piece piece = onASlowDisk();
        StorageClient evil = evil();
        Ticket ticket = sign(naming(piece, backupTicket(1, "evil")));
        for (int i = 0; i < 24; i++) {
            StorageSession session = evil.openSession(new UUID(8, 1), OUTPUT, Purpose.BACKUP, ticket);
            assertThat(evil.missing(session, piece.belowIds()).isEmpty()).isTrue();
            evil.closeSession(session);
        }
        assertAlarm("busy");
    }

    @Test
    void aRestoreMayTakeAnyTime() throws Exception {
        TestFrames.Piece piece = onASlowDisk();
        ChunkId header = TestFrames.id(piece.header());
        StorageClient evil = evil();
        UUID job = new UUID(8, 2);
        StorageSession session = evil.openSession(
                job, INPUT, Purpose.RESTORE, sign(naming(piece, ticket(job, "evil", Purpose.RESTORE))));
        for (int i = 0; i < 70; i++) {
            var _ = evil.read(session, header);
        }
        assertThat(alarms.alarms()).isEmpty();
    }

    /** Such as that memory outside the heap has run out, which ends no process. */
    @Test
    void aReadThatEndsByAnErrorGivesItsPlaceBack() throws Exception {
        StorageSession session = open(backupTicket(1, "evil"));
        byte[] frame = TestFrames.piece(1, 1, 100).node();
        StorageClient evil = evil();
        putAll(evil, session, List.of(frame));
        AtomicInteger failed = new AtomicInteger();
        store.onRead = () -> {
            failed.incrementAndGet();
            throw new InternalError("as the test has asked");
        };
        for (int i = 0; i < 200 && failed.get() <= limits().readStreams(); i++) {
            assertThatThrownBy(() -> evil.read(session, TestFrames.id(frame))).isInstanceOf(RemoteException.class);
        }
        assertThat(failed.get()).isGreaterThan(limits().readStreams());
    }

    @Test
    void aReadThatIsDoneKeepsItsPlaceWhileItsAnswerWaits() throws Exception {
        TestFrames.Piece piece = TestFrames.piece(1, 1, 3 << 20);
        byte[] frame = piece.below().getFirst();
        StorageClient evil = evil();
        StorageSession backup = open(backupTicket(1, "evil"));
        putAll(evil, backup, piece.below());
        var _ = evil.commitPiece(backup, piece.header());
        UUID job = new UUID(8, 2);
        Ticket ticket = sign(naming(piece, ticket(job, "evil", Purpose.RESTORE)));
        StorageSession session = evil.openSession(job, INPUT, Purpose.RESTORE, ticket);
        var _ = evil.read(session, TestFrames.id(piece.header()));
        var _ = evil.read(session, TestFrames.id(piece.node()));
        TlsMaterial his = PKI.member(PeerIdentity.AGENT_ROLE, "evil");
        ManagedChannel narrow = NettyChannelBuilder.forAddress("127.0.0.1", host.port())
                .sslContext(GrpcSslContexts.forClient()
                        .keyManager(his.keyManager())
                        .trustManager(his.trustManager(Set.of(PeerIdentity.STORAGE_ROLE)))
                        .build())
                .flowControlWindow(1 << 16)
                .build();
        open.add(narrow::shutdownNow);
        List<String> answers = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            var answer = new CompletableFuture<String>();
            var call = narrow.newCall(StorageGrpc.getReadMethod(), CallOptions.DEFAULT);
            call.start(
                    new ClientCall.Listener<>() {
                        @Override
                        public void onHeaders(Metadata headers) {
                            answer.complete("served");
                        }

                        @Override
                        public void onClose(Status status, Metadata trailers) {
                            answer.complete(status.toString());
                        }
                    },
                    new Metadata());
            call.sendMessage(ReadRequest.newBuilder()
                    .setContext(WireCodec.context(PKI.cluster, ONE))
                    .setSession(WireCodec.bytes(session.id()))
                    .setIds(WireCodec.bytes(List.of(TestFrames.id(frame))))
                    .build());
            call.halfClose();
            answers.add(answer.join());
        }
        assertThat(answers).startsWith("served", "served");
        assertThat(answers.subList(2, 6)).allMatch(answer -> answer.contains("No read streams left for this client"));
    }

    @Test
    void framesThatAreRefusedLeaveNoBufferBehind() throws Exception {
        StorageSession session = open(backupTicket(1, "evil"));
        StorageClient evil = evil();
        evil.closeSession(session);
        assertThatThrownBy(() -> putAll(evil, session, List.of(TestFrames.data(1, 3 << 20))))
                .isInstanceOf(RemoteException.Refused.class);
        assertThat(service.buffers.idleBytes()).isZero();
    }

    private StorageClient evil() {
        return client(PeerIdentity.AGENT_ROLE, "evil");
    }

    private void assertAlarm(String kind) {
        assertThat(alarms.alarms()).anySatisfy(alarm -> {
            assertThat(alarm.kind()).isEqualTo(kind);
            assertThat(alarm.subject()).endsWith("/agent/evil");
        });
    }

    private StorageSession open(TicketBody.Builder ticket) throws RemoteException {
        return open(sign(ticket));
    }

    private StorageSession open(Ticket ticket) throws RemoteException {
        return evil().openSession(new UUID(8, 1), OUTPUT, Purpose.BACKUP, ticket);
    }

    private StorageSession open(TicketBody.Builder ticket, UUID job) throws RemoteException {
        return evil().openSession(job, OUTPUT, Purpose.BACKUP, sign(ticket));
    }

    @Test
    void itsEpochIsNotObeyedNorIsAnImpossibleOneOfANode() throws Exception {
        for (Epoch made : List.of(new Epoch(Epoch.MAX_N, Site.DR), new Epoch(1_000, Site.DR))) {
            epoch.set(made);
            refused(() -> evil().status(), ErrorDetail.Code.REFUSED);
        }
        assertAlarm(SecurityAlarmSink.IMPOSSIBLE_EPOCH);
        assertAlarm(SecurityAlarmSink.FOREIGN_EPOCH);
        epoch.set(new Epoch(5_000, Site.DR));
        refused(() -> client(PeerIdentity.NODE_ROLE, "d1").status(), ErrorDetail.Code.REFUSED);
        epoch.set(TWO);
        client(PeerIdentity.STORAGE_ROLE, "d1").status();
        client(PeerIdentity.OPERATOR_ROLE, "ann").status();
        assertThat(EpochGuard.open(guard.file()).max()).isEqualTo(ONE);
        epoch.set(ONE);
        backup(agent());
    }

    @Test
    void withoutAJobItStoresNothing() {
        Ticket good = sign(backupTicket(1, "evil"));
        Ticket.Builder changed = good.toBuilder()
                .setBody(backupTicket(1, "evil").setMaxBytes(1L << 60).build().toByteString());
        List<Ticket> bad = List.of(
                Ticket.getDefaultInstance(),
                changed.build(),
                changed.setBody(ByteString.copyFromUtf8("junk")).build(),
                good.toBuilder().clearChain().build(),
                JobTickets.sign(backupTicket(1, "evil").build(), PKI.member(PeerIdentity.AGENT_ROLE, "evil")),
                sign(backupTicket(1, "victim")),
                sign(backupTicket(1, "evil").setStorage("s2")),
                sign(backupTicket(2, "evil")),
                sign(backupTicket(1, "evil").setPurpose(Purpose.RESTORE)),
                sign(backupTicket(1, "evil").setCluster(WireCodec.bytes(new UUID(1, 1)))));
        for (Ticket ticket : bad) {
            refused(() -> open(ticket), ErrorDetail.Code.UNAUTHORIZED);
        }
        assertAlarm(SecurityAlarmSink.TICKET);
        refused(() -> open(backupTicket(1, "evil").setEndMicros(1)), ErrorDetail.Code.REFUSED);
        assertThat(service.openSessionCount()).isZero();
    }

    @Test
    void aTicketsEpochIsANodes() throws Exception {
        epoch.set(TWO);
        open(backupTicket(1, "evil"));
        assertThat(EpochGuard.open(guard.file()).max()).isEqualTo(TWO);
        epoch.set(ONE);
        refused(() -> open(backupTicket(1, "evil")), ErrorDetail.Code.STALE_EPOCH);
    }

    @Test
    void itCommitsNothingInAnothersName() throws Exception {
        StorageSession session = open(backupTicket(1, "evil"));
        TestFrames.Piece other = TestFrames.piece(2, 1, 100);
        StorageClient evil = evil();
        putAll(evil, session, other.below());
        refused(() -> evil.commitPiece(session, other.header()), ErrorDetail.Code.REFUSED);
        assertAlarm(SecurityAlarmSink.TICKET);
        assertThat(store.holds(TestFrames.id(other.header()))).isFalse();
    }

    private int jobs;

    @Test
    void anAlarmDoesNotRepeatTheNameThatItHasMadeUp() throws Exception {
        TicketBody.Builder ticket = backupTicket(1, "evil");
        ticket.getFieldsBuilder().setClientName("laptop");
        StorageSession session = open(ticket);
        refused(() -> evil().commitPiece(session, TestFrames.piece(1, 1, 1).header()), ErrorDetail.Code.REFUSED);
        assertThat(alarms.alarms().toString()).contains("client laptop").doesNotContain("client crit");
    }

    @Test
    void itSendsNoMoreThanItsTicketAllows() throws Exception {
        StorageSession session = open(backupTicket(1, "evil").setMaxBytes(150_000));
        StorageClient evil = evil();
        putAll(evil, session, List.of(TestFrames.data(1, 100_000)));
        refused(() -> putAll(evil, session, List.of(TestFrames.data(2, 100_000))), ErrorDetail.Code.REFUSED);
        assertThat(store.holds(TestFrames.id(TestFrames.data(2, 100_000)))).isFalse();
    }

    @Test
    void anotherSessionIsNoOtherTicket() throws Exception {
        StorageClient evil = evil();
        putAll(evil, open(backupTicket(1, "evil").setMaxBytes(150_000)), List.of(TestFrames.data(1, 100_000)));
        StorageSession second = open(backupTicket(1, "evil").setMaxBytes(150_000));
        refused(() -> putAll(evil, second, List.of(TestFrames.data(2, 100_000))), ErrorDetail.Code.REFUSED);
    }

    /** Its agent can keep a job open for weeks, and is given a new ticket whenever it breaks the line. */
    @Test
    void whatAnOpenJobHasSentIsNotForgottenAndCountsAlsoWhereTheStoreHadIt() throws Exception {
        byte[] frame = TestFrames.data(1, 100_000);
        var _ = store.append(EVIL, frame, 0, frame.length);
        StorageClient evil = evil();
        StorageSession first = open(backupTicket(1, "evil").setMaxBytes(150_000));
        putAll(evil, first, List.of(frame));
        evil.closeSession(first);
        nanos.addAndGet(Duration.ofDays(20).toNanos());
        service.expireSessions();

        StorageSession second = open(backupTicket(1, "evil").setMaxBytes(150_000));

        assertThat(refused(() -> putAll(evil, second, List.of(TestFrames.data(2, 100_000))), ErrorDetail.Code.REFUSED))
                .hasMessageContaining("would send more than the 150000 bytes that are left of its client's quota");
        assertThat(service.endJobs(List.of(new UUID(8, 1)))).containsExactly((long) frame.length);
    }

    /** Each is a round trip to the other site, for which everybody waits. */
    @Test
    void itAsksForFewCommitsAtOnce() throws Exception {
        StorageSession session = open(backupTicket(1, "evil"));
        StorageClient evil = evil();
        byte[] another = TestFrames.piece(2, 1, 100).header();
        for (int i = 0; i < StorageSessionRegistry.COMMIT_BURST; i++) {
            assertThat(refused(() -> evil.commitPiece(session, another), ErrorDetail.Code.REFUSED))
                    .hasMessageNotContaining("commits");
        }
        assertThat(refused(() -> evil.commitPiece(session, another), ErrorDetail.Code.REFUSED))
                .hasMessageContaining("more than 20 commits");
    }

    /** A frame of 53 bytes costs the store three times as much memory, at both sites. */
    @Test
    void tinyFramesAreCountedForWhatTheyCost() throws Exception {
        StorageSession session = open(backupTicket(1, "evil").setMaxBytes(20_000));
        StorageClient evil = evil();
        List<byte[]> tiny = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            tiny.add(TestFrames.data(i, 0));
        }
        refused(() -> putAll(evil, session, tiny), ErrorDetail.Code.REFUSED);
        store.freeFrames = 1;
        StorageSession another = open(backupTicket(1, "evil"));
        assertThat(refused(() -> putAll(evil, another, tiny), ErrorDetail.Code.FULL))
                .hasMessageContaining("No space in the index left for this client");
    }

    @Test
    void itLeavesOthersHalfOfTheLastTenthOfTheIndex() throws Exception {
        StorageClient evil = evil();
        StorageSession session = open(backupTicket(1, "evil"));
        int taken = 0;
        try {
            for (; taken < 200; taken++) {
                store.freeFrames = 200L - taken;
                putAll(evil, session, List.of(TestFrames.data(taken, 8)));
            }
        } catch (RemoteException.Refused e) {
            assertThat(e).hasMessageContaining("No space in the index left");
        }
        assertThat(taken).isEqualTo(189);
        putAll(agent(), backup(agent(), 2), List.of(TestFrames.data(-1, 8)));
    }

    @Test
    void aPieceSaysWhatWasOrderedAndLittleMore() throws Exception {
        StorageSession session = open(backupTicket(1, "evil"));
        byte[] header = TestFrames.piece(1, 1, 100).header();
        byte[] padded = Arrays.copyOf(header, header.length + 1_000_000);
        assertThat(refused(() -> evil().commitPiece(session, padded), ErrorDetail.Code.REFUSED))
                .hasMessageContaining("a PIECE of this job has at most");
    }

    /** What a session may have pinned is kept by every mark: it ends with its job, and so does the ticket. */
    @Test
    void itsSessionsEndWithItsJob() throws Exception {
        StorageSession session = open(backupTicket(1, "evil"));
        UUID job = WireCodec.uuid(backupTicket(1, "evil").getJob(), "job");
        assertThat(service.jobIds()).containsExactly(job);
        service.endJobs(List.of(new UUID(0, 1)));
        List<ChunkId> any = List.of(TestFrames.id(TestFrames.data(1, 1)));
        assertThat(evil().missing(session, any).cardinality()).isOne();
        service.endJobs(List.of(job));
        assertThat(service.openSessionCount()).isZero();
        refused(() -> evil().missing(session, any), ErrorDetail.Code.NOT_FOUND);
        assertThat(refused(() -> open(backupTicket(1, "evil")), ErrorDetail.Code.REFUSED))
                .hasMessageContaining("has ended");
    }

    @Test
    void aTicketThatWasKeptEndsWithItsJob() {
        service.endJobs(List.of(WireCodec.uuid(backupTicket(1, "evil").getJob(), "job")));
        assertThat(refused(() -> open(backupTicket(1, "evil")), ErrorDetail.Code.REFUSED))
                .hasMessageContaining("has ended");
    }

    /** What it reads is pinned, and what is pinned after the end of a session would never be let go. */
    @Test
    void aStreamOfReadsEndsWithItsJob() throws Exception {
        StorageSession session = open(backupTicket(1, "evil"));
        byte[] frame = TestFrames.piece(1, 1, 100).node();
        putAll(evil(), session, List.of(frame));
        BlockingQueue<Object> heard = new LinkedBlockingQueue<>();
        StreamObserver<ReadRequest> read = StorageGrpc.newStub(channel(PeerIdentity.AGENT_ROLE, "evil"))
                .read(new StreamObserver<>() {
                    @Override
                    public void onNext(ReadReply reply) {
                        heard.addAll(reply.getFramesList());
                    }

                    @Override
                    public void onError(Throwable thrown) {
                        heard.add(RpcErrors.of(thrown));
                    }

                    @Override
                    public void onCompleted() {
                        heard.add("completed");
                    }
                });
        ReadRequest ask = ReadRequest.newBuilder()
                .setContext(WireCodec.context(PKI.cluster, ONE))
                .setSession(WireCodec.bytes(session.id()))
                .setIds(WireCodec.bytes(List.of(TestFrames.id(frame))))
                .build();
        read.onNext(ask);
        assertThat(heard.poll(20, TimeUnit.SECONDS)).isEqualTo(ByteString.copyFrom(frame));
        service.endJobs(service.jobIds());
        for (int round = 1; round < 6; round++) {
            int before = store.released.get();
            service.expireSessions();
            assertThat(store.released.get()).as("round " + round).isEqualTo(before + 1);
        }
        read.onNext(ask);
        assertThat(heard.poll(20, TimeUnit.SECONDS))
                .isInstanceOfSatisfying(
                        RemoteException.Refused.class, e -> assertThat(e.code()).isEqualTo(ErrorDetail.Code.NOT_FOUND));
        service.expireSessions();
        service.expireSessions();
        int last = store.released.get();
        service.expireSessions();
        assertThat(store.released.get()).isEqualTo(last);
    }

    /** The storage remembers each for some minutes. */
    @Test
    void itOpensNoMoreSessionsThanAJobNeeds() throws Exception {
        StorageClient evil = evil();
        Ticket ticket = sign(backupTicket(1, "evil"));
        for (int i = 0; i < StorageSessionRegistry.MAX_SESSIONS_PER_JOB; i++) {
            evil.closeSession(evil.openSession(new UUID(8, 1), OUTPUT, Purpose.BACKUP, ticket));
        }
        assertThat(refused(() -> open(ticket), ErrorDetail.Code.REFUSED))
                .hasMessageContaining("has opened " + StorageSessionRegistry.MAX_SESSIONS_PER_JOB + " sessions");
        open(backupTicket(2, "evil"), new UUID(8, 2));
    }

    /** Reading one takes many times its size, and comes before anything that proves a ticket. */
    @Test
    void ofLongCertificatesItReadsNone() throws Exception {
        byte[] padded = Arrays.copyOf(
                PKI.member(PeerIdentity.NODE_ROLE, "l1").chain().get(0).getEncoded(), 9_000);
        Ticket ticket = sign(backupTicket(1, "evil")).toBuilder()
                .setChain(0, ByteString.copyFrom(padded))
                .build();
        assertThat(refused(() -> open(ticket), ErrorDetail.Code.UNAUTHORIZED))
                .hasMessageContaining("a chain has at most");
    }

    @Test
    void itDoesNotFillTheDiskThatTheNodeNeeds() throws Exception {
        StorageSession session = open(backupTicket(1, "evil"));
        StorageClient evil = evil();
        List<byte[]> frames = List.of(TestFrames.data(1, 1_000));
        store.freeBytes = 50_500;
        assertThat(refused(() -> putAll(evil, session, frames), ErrorDetail.Code.FULL))
                .hasMessageContaining("No space left for this client")
                .hasMessageNotContaining("50");
        StorageClient node = client(PeerIdentity.NODE_ROLE, "d1");
        putAll(node, node.openReplicationSession(new UUID(8, 9)), frames);
        store.freeBytes = 70_000;
        putAll(evil, session, frames);
    }

    /** An honest first backup that is larger than the flood does not change that. */
    @Test
    void itLeavesOthersHalfOfTheLastTenthOfTheDisk() throws Exception {
        store.freeBytes = 1_000_000;
        assertThat(sends(agent(), "c1", 120)).isTrue();
        assertThat(sends(evil(), "evil", 200)).isFalse();
        assertThat(store.freeBytes - 50_000).as("above the reserve").isBetween(50_000L, 56_000L);
        assertThat(sends(evil(), "evil", 1)).isFalse();
        assertThat(sends(agent(), "c1", 4)).isTrue();
        assertThat(service.budgets().refusals()).containsEntry(Kind.STORED_BYTES, 2L);

        store.freeBytes = 200_000;
        assertThat(sends(evil(), "evil", 1)).as("once there is space again").isTrue();
    }

    /** One job, on a disk of 1 MB that keeps all. @return whether all of its frames of 5 kB were taken */
    @SuppressWarnings("NonAtomicVolatileUpdate") // one thread writes
    private boolean sends(StorageClient agent, String name, int frames) throws Exception {
        int job = ++jobs;
        StorageSession session =
                agent.openSession(new UUID(8, job), OUTPUT, Purpose.BACKUP, sign(backupTicket(job, name)));
        try {
            for (int i = 0; i < frames; i++) {
                byte[] frame = TestFrames.data(1_000 * job + i, 5_000);
                putAll(agent, session, List.of(frame));
                store.freeBytes -= frame.length;
            }
            return true;
        } catch (RemoteException.Refused e) {
            assertThat(e).hasMessageContaining("No space left");
            return false;
        } finally {
            agent.closeSession(session);
        }
    }

    private void aDayPasses() {
        nanos.addAndGet(Duration.ofDays(1).toNanos());
        service.saveBudgets();
    }

    /** He floods for two days before somebody revokes him; then it is nine days until his flood can be deleted. */
    @Test
    @Tag("slow")
    void othersGoOnUntilHisFloodIsDeleted() throws Exception {
        StorageClient victim = agent();
        StorageClient evil = evil();
        store.freeBytes = 400_000;
        for (int day = 0; day < 2 + 9; day++) {
            if (day < 2) {
                assertThat(sends(evil, "evil", 200)).isFalse();
            }
            // A quarter of a percent of the disk a day, on average.
            assertThat(sends(victim, "c1", day % 2)).as("day " + day).isTrue();
            aDayPasses();
        }
    }

    @Test
    void whileItsJobIsOpenTheStoreNamesItAndARestartForgetsNothing() throws Exception {
        Path sent = folder.resolve("sent");
        service.persistBudgetsTo(sent);
        StorageSession session = open(backupTicket(1, "evil").setMaxBytes(150_000));
        byte[] frame = TestFrames.data(1, 100_000);
        putAll(evil(), session, List.of(frame));
        service.endJobs(List.of(new UUID(8, 2)));
        assertThat(service.budgets().isRefusingBackups(store.freeBytes, 1_000_000))
                .isFalse();
        store.freeBytes = 52_000;
        refused(() -> putAll(evil(), session, List.of(TestFrames.data(2, 1))), ErrorDetail.Code.FULL);
        assertThat(service.budgets().isRefusingBackups(store.freeBytes, 1_000_000))
                .isTrue();
        List<ClientBudgets.Sender> most = service.budgets().topSenders();
        assertThat(most).extracting(ClientBudgets.Sender::client).containsExactly("evil");
        assertThat(service.budgets().isRefusingBackups(200_000, 1_000_000)).isFalse();

        stop();
        open.clear();
        Files.delete(guard.file());
        start();
        service.persistBudgetsTo(sent);

        assertThat(service.budgets().topSenders()).isEqualTo(most);
        StorageSession again = open(backupTicket(1, "evil").setMaxBytes(150_000));
        refused(() -> putAll(evil(), again, List.of(frame)), ErrorDetail.Code.REFUSED);
        assertThat(refused(() -> open(backupTicket(2, "evil"), new UUID(8, 2)), ErrorDetail.Code.REFUSED))
                .hasMessageContaining("has ended");
        assertThat(service.endJobs(List.of(new UUID(8, 1))).getFirst()).isGreaterThan(100_000);
    }

    @Test
    void whatItHasTakenOfTheLastTenthCountsAfterARestart() throws Exception {
        Path sent = folder.resolve("sent");
        service.persistBudgetsTo(sent);
        store.freeBytes = 150_000;
        assertThat(sends(evil(), "evil", 20)).isFalse();
        long free = store.freeBytes;
        stop();
        open.clear();
        Files.delete(guard.file());
        start();
        service.persistBudgetsTo(sent);
        store.freeBytes = free;
        assertThat(sends(evil(), "evil", 1)).isFalse();
    }

    /** A client's line has the start of its day, fifteen days of bytes, as many of manifests, and steps. */
    @Test
    void theCountsOfRelease02AreRead() throws Exception {
        long today = TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis());
        String client = "client evil " + today + " 700 20 3" + " 0".repeat(12 + 15 + 1);
        String job = "job " + new UUID(8, 1) + " 9000 8000 0 0";
        service.persistBudgetsTo(Files.write(folder.resolve("sent"), List.of(client, job)));

        assertThat(service.budgets().topSenders()).containsExactly(new ClientBudgets.Sender("evil", 723, 720));
        StorageSession session = open(backupTicket(1, "evil").setMaxBytes(10_000));
        refused(() -> putAll(evil(), session, List.of(TestFrames.data(1, 9))), ErrorDetail.Code.REFUSED);
    }

    @Test
    void aDamagedCountStopsNoBackup() throws Exception {
        for (String damage : List.of("client evil 1 2", "job 7 1", "client evil x", "\u0000")) {
            service.persistBudgetsTo(Files.writeString(folder.resolve("sent"), damage));
        }
        putAll(evil(), open(backupTicket(1, "evil")), List.of(TestFrames.data(1, 1_000)));
    }

    /** What it stores goes to the other site, too, whose disk may be smaller. */
    @Test
    void theOtherSiteLeavesItsNodeSomeRoom() throws Exception {
        StorageClient node = client(PeerIdentity.NODE_ROLE, "d1");
        StorageSession session = node.openReplicationSession(new UUID(8, 9));
        List<byte[]> frames = List.of(TestFrames.data(1, 1_000));
        store.freeBytes = 25_000;
        refused(() -> putAll(node, session, frames), ErrorDetail.Code.FULL);
        store.freeBytes = 30_000;
        putAll(node, session, frames);
    }

    @Test
    void whatItTakesIsNotWhatOthersNeed() throws Exception {
        List<StorageSession> taken = new ArrayList<>();
        Throwable full = null;
        while (full == null && taken.size() < 100) {
            full = catchThrowable(() -> taken.add(open(backupTicket(1, "evil"))));
        }
        assertThat(full)
                .isInstanceOf(RemoteException.Unavailable.class)
                .hasMessageContaining(
                        "No sessions left for this client at the storage: it may have 4 of the storage's 8");
        assertAlarm(SecurityAlarmSink.TICKET);
        StorageClient evil = evil();
        List<StorageClient.PutStream> streams = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            StorageClient.PutStream put = evil.put(taken.get(i));
            streams.add(put);
            put.awaitDurable(put.put(TestFrames.data(i, 9)));
        }
        StorageClient.PutStream third = evil.put(taken.get(2));
        assertThatThrownBy(() -> third.awaitDurable(third.put(TestFrames.data(3, 9))))
                .isInstanceOf(RemoteException.Unavailable.class);

        TestFrames.Piece piece = TestFrames.piece(1, 2, 100);
        StorageClient victim = agent();
        StorageSession session = backup(victim);
        putAll(victim, session, piece.below());
        assertThat(victim.commitPiece(session, piece.header()).committed()).isTrue();
        streams.forEach(StorageClient.PutStream::close);
    }

    /** Evil is a client of its own, of the same dedup domain, while the victim's piece is there. */
    private StorageSession besideAVictim(TestFrames.Piece victims) throws Exception {
        StorageClient victim = agent();
        StorageSession session = backup(victim);
        putAll(victim, session, victims.below());
        assertThat(victim.commitPiece(session, victims.header()).committed()).isTrue();
        return openAsAnother();
    }

    private StorageSession openAsAnother() throws RemoteException {
        return evil().openSession(
                        new UUID(8, 2),
                        OUTPUT,
                        Purpose.BACKUP,
                        sign(backupTicket(2, "evil").setClient(WireCodec.bytes(EVIL))));
    }

    @Test
    void itIsNotToldWhatOthersHave() throws Exception {
        TestFrames.Piece victims = TestFrames.piece(1, 2, 100);
        StorageSession session = besideAVictim(victims);
        StorageClient evil = evil();
        assertThat(evil.missing(session, victims.belowIds()).cardinality()).isEqualTo(3);
        assertThat(evil.declareBasePieces(session, List.of(TestFrames.id(victims.header())))
                        .isEmpty())
                .isTrue();
        // Having the bytes is no crime, and teaches nothing.
        putAll(evil, session, victims.chunks().subList(0, 1));
        assertThat(evil.missing(session, victims.belowIds()).cardinality()).isEqualTo(2);
    }

    @Test
    void aBackupReadsNoContent() throws Exception {
        TestFrames.Piece victims = TestFrames.piece(1, 2, 100);
        StorageSession session = besideAVictim(victims);
        List<byte[]> chunks = List.of(victims.chunks().getFirst(), TestFrames.data(-1, 100));
        putAll(evil(), session, chunks);
        for (byte[] chunk : chunks) {
            refused(() -> evil().read(session, TestFrames.id(chunk)), ErrorDetail.Code.NOT_FOUND);
        }
    }

    /** A bucket's name is the next thing to attack. */
    @Test
    void itIsNotToldWhereAFailureHasHappened() throws Exception {
        StorageSession session = openAsAnother();
        StorageClient evil = evil();
        byte[] node = TestFrames.piece(1, 1, 100).node();
        putAll(evil, session, List.of(node));
        ChunkId id = TestFrames.id(node);
        ((MemoryChunkStore) store.inner).damage(id, 300);
        assertThat(refused(() -> evil.read(session, id), ErrorDetail.Code.CORRUPT))
                .hasMessageContaining(id.toString())
                .hasMessageNotContaining("pack");
        StorageClient other = other();
        StorageSession whole = other.openReplicationSession(new UUID(8, 9));
        assertThatThrownBy(() -> other.read(whole, id)).hasMessageContaining("pack 1");

        String place = "s3://backups/l1";
        IOException cause = new IOException(place);
        for (IOException failure :
                List.of(new StoreException.Failed(place, cause), new StoreException.Full(place, cause), cause)) {
            TestFrames.Piece piece = TestFrames.piece(1, 1, 100);
            StorageSession own = open(backupTicket(1, "evil"));
            store.onSync = FaultyStore.NONE;
            putAll(evil, own, List.of(piece.chunks().getFirst(), piece.node()));
            store.onSync = () -> {
                throw failure;
            };
            assertThatThrownBy(() -> evil.commitPiece(own, piece.header()))
                    .hasMessageContaining("log of the storage")
                    .hasMessageNotContaining(place);
            assertThatThrownBy(() -> putAll(evil, own, List.of(TestFrames.data(1, 9))))
                    .hasMessageContaining("log of the storage")
                    .hasMessageNotContaining(place);
        }
    }

    @Test
    void aBugIsNotCalledAFailedDisk() throws Exception {
        store.onAppend = () -> {
            throw new IllegalStateException("s3://backups/l1");
        };
        StorageSession session = open(backupTicket(1, "evil"));
        assertThatThrownBy(() -> putAll(evil(), session, List.of(TestFrames.data(1, 9))))
                .isInstanceOf(RemoteException.Unknown.class)
                .hasMessageContaining("an internal error")
                .hasMessageNotContaining("read or write")
                .hasMessageNotContaining("s3:");
    }

    @Test
    void aTicketToFindNamesReadsNoContent() throws Exception {
        TestFrames.Piece piece = TestFrames.piece(1, 2, 100);
        var _ = besideAVictim(piece);
        UUID job = new UUID(8, 3);
        ChunkId header = TestFrames.id(piece.header());
        TicketBody.Builder ticket = ticket(job, "evil", Purpose.RESTORE).setPieces(WireCodec.bytes(List.of(header)));
        StorageSession finding = evil().openSession(job, INPUT, Purpose.RESTORE, sign(ticket.setNamesOnly(true)));
        assertThat(evil().read(finding, header)).isEqualTo(piece.header());
        assertThat(evil().read(finding, TestFrames.id(piece.node()))).isEqualTo(piece.node());
        ChunkId chunk = piece.belowIds().getFirst();
        assertThat(refused(() -> evil().read(finding, chunk), ErrorDetail.Code.NOT_FOUND))
                .hasMessageContaining("only a restore reads");
    }

    @Test
    void whatItsTicketsNameIsItsOwnOrNothing() throws Exception {
        // A node has signed what this agent told it: that its last backup had come as far as this
        // node.
        TestFrames.Piece victims = TestFrames.piece(1, 2, 100);
        StorageSession session = besideAVictim(victims);
        StorageClient evil = evil();
        ChunkSealer.Sealed node;
        try (ChunkSealer sealer = new ChunkSealer(TestKeys.of(EVIL))) {
            node = sealer.node(new byte[] {1}, victims.belowIds());
        }
        putAll(evil, session, List.of(node.frame()));
        ChunkId chunk = victims.belowIds().getFirst();
        List<ChunkId> told = List.of(node.reference().id(), chunk, TestFrames.id(victims.header()));
        StorageSession next = evil.openSession(
                new UUID(8, 2),
                OUTPUT,
                Purpose.BACKUP,
                sign(backupTicket(2, "evil").setClient(WireCodec.bytes(EVIL)).setPieces(WireCodec.bytes(told))));
        assertThat(evil.missing(next, victims.belowIds()).cardinality()).isEqualTo(3);
        for (ChunkId id : told) {
            refused(() -> evil.read(next, id), ErrorDetail.Code.NOT_FOUND);
        }
    }

    @Test
    void itReadsNothingOfOthersByNameOrByClaim() throws Exception {
        TestFrames.Piece victims = TestFrames.piece(1, 2, 100);
        StorageSession session = besideAVictim(victims);
        StorageClient evil = evil();
        ChunkId chunk = victims.belowIds().getFirst();
        StorageSession reading = evil.openSession(
                new UUID(8, 2),
                INPUT,
                Purpose.RESTORE,
                sign(ticket(new UUID(8, 2), "evil", Purpose.RESTORE).setClient(WireCodec.bytes(EVIL))));
        refused(() -> evil.read(reading, chunk), ErrorDetail.Code.NOT_FOUND);
        refused(() -> evil.read(reading, TestFrames.id(victims.header())), ErrorDetail.Code.NOT_FOUND);
        // A tree of its own over the victim's chunks makes them no more its own.
        ClientKeys keys = TestKeys.of(EVIL);
        ChunkSealer.Sealed node;
        try (ChunkSealer sealer = new ChunkSealer(keys)) {
            node = sealer.node(new byte[] {1}, List.of(chunk));
        }
        putAll(evil, session, List.of(node.frame()));
        assertThat(evil.read(session, node.reference().id())).isEqualTo(node.frame());
        refused(() -> evil.read(session, chunk), ErrorDetail.Code.NOT_FOUND);
        PieceHeader ordered = PieceHeader.parse(TestFrames.piece(2, 1, 1).header());
        byte[] claim = PieceHeader.seal(
                        ordered.record(), ordered.job(), false, ordered.chunking(), node.reference(), keys)
                .frame();
        assertThat(evil.commitPiece(session, claim).missing()).containsExactly(chunk);
    }

    @Test
    void itCannotPutOtherBytesInThePlaceOfAChunk() throws Exception {
        TestFrames.Piece victims = TestFrames.piece(1, 2, 100);
        StorageSession session = openAsAnother();
        byte[] honest = victims.chunks().getFirst();
        byte[] poison = honest.clone();
        poison[poison.length - 1] ^= 1;
        putAll(evil(), session, List.of(poison));
        assertThat(store.holds(TestFrames.id(honest))).isFalse();
        StorageClient victim = agent();
        StorageSession own = backup(victim);
        putAll(victim, own, victims.below());
        assertThat(victim.commitPiece(own, victims.header()).committed()).isTrue();
        assertThat(store.read(TestFrames.id(honest))).isEqualTo(honest);
    }

    /** Each would wait in the storage's memory for as long as the job lasts. */
    @Test
    void answersThatItLeavesNoRoomForDoNotPileUp() throws Exception {
        ServerInterceptor noRoom = new ServerInterceptor() {
            @Override
            public <A, B> ServerCall.Listener<A> interceptCall(
                    ServerCall<A, B> call, Metadata headers, ServerCallHandler<A, B> next) {
                return next.startCall(
                        new SimpleForwardingServerCall<>(call) {
                            @Override
                            public boolean isReady() {
                                return false;
                            }
                        },
                        headers);
            }
        };
        host = GrpcServerHost.builder(PKI.member(PeerIdentity.STORAGE_ROLE, "s1"))
                .listen(new InetSocketAddress("127.0.0.1", 0))
                .service(() -> ServerInterceptors.intercept(service, noRoom), StorageService.ROLES)
                .start();
        open.add(host::abort);
        BlockingQueue<Long> answers = new LinkedBlockingQueue<>();
        try (StorageClient.PutStream put = evil().put(open(backupTicket(1, "evil")))) {
            put.onDurable(answers::add);
            // Each is more than may wait for the disk, and so has a sync of its own.
            for (int i = 0; i < 3; i++) {
                put.put(TestFrames.data(i, 1_100_000));
            }
            put.finish();
        }
        assertThat(answers).containsExactly(3L);
    }

    /** Once parsed they take forty times their size, and the JDK keeps them. */
    @Test
    void aLongChainIsRefusedWhereverItIsShown() {
        var evil = PKI.member(PeerIdentity.AGENT_ROLE, "evil");
        var padded = new ArrayList<>(evil.chain());
        padded.addAll(Collections.nCopies(40, evil.root()));
        assertThatThrownBy(() -> evil.verifyPeer(padded)).hasMessageContaining("a chain has at most");
    }
}
