package io.holdfast.storage.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.holdfast.agent.proto.v1.CommitPieceRequest;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.proto.v1.HaveRequest;
import io.holdfast.agent.proto.v1.InventoryRequest;
import io.holdfast.agent.proto.v1.OpenSessionRequest;
import io.holdfast.agent.proto.v1.OpenSessionRequest.Purpose;
import io.holdfast.agent.proto.v1.PieceFields;
import io.holdfast.agent.proto.v1.PutRequest;
import io.holdfast.agent.proto.v1.ReadReply;
import io.holdfast.agent.proto.v1.ReadRequest;
import io.holdfast.agent.proto.v1.StorageGrpc;
import io.holdfast.agent.proto.v1.Ticket;
import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.LogPosition;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.StoreException;
import io.holdfast.common.SecurityAlarmLog;
import io.holdfast.common.Waits;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import io.holdfast.storage.client.CommitResult;
import io.holdfast.storage.client.StorageClient;
import io.holdfast.storage.client.StorageSession;
import io.holdfast.storage.client.StoreStatus;
import io.holdfast.storage.client.StoredPiece;
import io.holdfast.transport.auth.JobTickets;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.GrpcTls;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TestPki;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a storage promises over the wire, whatever store is below. Real sockets, real TLS. */
abstract class StorageContract {
    static final Epoch ONE = new Epoch(1, Site.LOCAL);
    static final Epoch TWO = new Epoch(2, Site.DR);
    static final String OUTPUT = "127.10.11.44:6543?WRITE:IP:127.10.11.45,dedupe?/mtree/backup/c";
    static final String INPUT = "127.10.11.44:6543?READ:IP:127.10.11.45,dedupe?/mtree/backup/c";
    static final TestPki PKI = new TestPki();
    private static final TlsMaterial NODE = PKI.member(PeerIdentity.NODE_ROLE, "l1");
    private static final TlsMaterial STORAGE = PKI.member(PeerIdentity.STORAGE_ROLE, "s1");

    @TempDir
    Path folder;

    final List<AutoCloseable> open = new ArrayList<>();
    final AtomicReference<Epoch> epoch = new AtomicReference<>(ONE);
    final AtomicLong nanos = new AtomicLong();
    final SecurityAlarmLog alarms = new SecurityAlarmLog(InstantSource.system());
    FaultyStore store;
    EpochGuard guard;
    StorageService service;
    GrpcServerHost host;

    /** A new store. */
    abstract ChunkStore newStore(Path below) throws IOException;

    @BeforeEach
    void start() throws Exception {
        store = new FaultyStore(newStore(folder));
        open.add(store);
        guard = EpochGuard.create(folder.resolve("epoch"), ONE);
        service = new StorageService(store, guard, STORAGE, () -> Set.of("127.10.11.45"), limits(), alarms, nanos::get);
        open.add(service);
        host = GrpcServerHost.builder(STORAGE)
                .listen(new InetSocketAddress("127.0.0.1", 0))
                .service(service, StorageService.ROLES)
                .start();
        open.add(host::abort);
    }

    /** One client may use it all. */
    StorageLimits limits() {
        return new StorageLimits(16, 4, Duration.ofMinutes(5), 2, 2, 8, 1 << 20, 1 << 20, 1);
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable closeable : open.reversed()) {
            closeable.close();
        }
    }

    ManagedChannel channel(String role, String id) {
        ManagedChannel channel = GrpcTls.channel(
                Endpoint.of("127.0.0.1", host.port()), PKI.member(role, id), Set.of(PeerIdentity.STORAGE_ROLE));
        open.add(channel::shutdownNow);
        return channel;
    }

    StorageClient client(String role, String id) {
        return client(role, id, 32L << 20);
    }

    StorageClient client(String role, String id, long inFlight) {
        return new StorageClient(
                channel(role, id),
                WireCodec.contexts(PKI.cluster, epoch::get),
                new StorageClient.Options(Duration.ofSeconds(20), Duration.ofSeconds(20), inFlight));
    }

    StorageClient agent() {
        return client(PeerIdentity.AGENT_ROLE, "c1");
    }

    StorageSession backup(StorageClient client) throws RemoteException {
        return backup(client, 1);
    }

    /** The other site's storage, which reads whatever is there. */
    StorageClient other() {
        return client(PeerIdentity.STORAGE_ROLE, "d1");
    }

    /** A session of agent c1 for the piece of a seed. */
    StorageSession backup(StorageClient client, long seed) throws RemoteException {
        return client.openSession(new UUID(8, seed), OUTPUT, Purpose.BACKUP, sign(backupTicket(seed, "c1")));
    }

    /** What a node says of the job that makes {@code TestFrames.piece(seed)}. */
    TicketBody.Builder backupTicket(long seed, String agent) {
        PieceHeader piece;
        try {
            piece = PieceHeader.parse(TestFrames.piece(seed, 1, 1).header());
        } catch (StoreException.Corrupt e) {
            throw new AssertionError(e);
        }
        CatalogRecord record = piece.record();
        return ticket(piece.job(), agent, Purpose.BACKUP)
                .setMaxBytes(100 << 20)
                .setPiece(WireCodec.bytes(record.piece()))
                .setFields(PieceFields.newBuilder()
                        .setClient(WireCodec.bytes(record.client()))
                        .setClientName(record.clientName())
                        .setDataPiece(record.dataPiece())
                        .setType(record.type())
                        .setOwner(record.owner())
                        .setLocation(record.location())
                        .setBackupTimeMicros(record.backupTimeMicros())
                        .setExpiryMicros(record.expiryMicros())
                        .setOriginCatalog(record.originCatalog()));
    }

    TicketBody.Builder ticket(UUID job, String agent, Purpose purpose) {
        return TicketBody.newBuilder()
                .setCluster(WireCodec.bytes(PKI.cluster))
                .setEpoch(epoch.get().encoded())
                .setJob(WireCodec.bytes(job))
                .setClient(WireCodec.bytes(new UUID(5, 6)))
                .setAgent(agent)
                .setStorage("s1")
                .setPurpose(purpose)
                .setDomain(WireCodec.bytes(TestFrames.DOMAIN))
                .setEndMicros(JobTickets.expiryMicros(InstantSource.system()));
    }

    static Ticket sign(TicketBody.Builder body) {
        return JobTickets.sign(body.build(), NODE);
    }

    static void putAll(StorageClient client, StorageSession session, List<byte[]> frames) throws RemoteException {
        try (StorageClient.PutStream put = client.put(session)) {
            for (byte[] frame : frames) {
                put.put(frame);
            }
            put.finish();
        }
    }

    interface Action {
        void run() throws Throwable;
    }

    static RemoteException.Refused refused(Action action, ErrorDetail.Code code) {
        Throwable thrown = catchThrowable(action::run);
        assertThat(thrown).isInstanceOf(RemoteException.Refused.class);
        RemoteException.Refused refused = (RemoteException.Refused) thrown;
        assertThat(refused.code()).as(refused.getMessage()).isEqualTo(code);
        return refused;
    }

    /** A commit does not sync, so a session must know no frame that is not durable. */
    @Test
    void aFrameIsKnownOnceItIsDurable() throws Exception {
        List<byte[]> frames = List.of(TestFrames.data(1, 100), TestFrames.data(2, 100));
        List<ChunkId> ids = frames.stream().map(TestFrames::id).toList();
        StorageClient evil = client(PeerIdentity.AGENT_ROLE, "evil");
        StorageSession session =
                evil.openSession(new UUID(8, 2), OUTPUT, Purpose.BACKUP, sign(backupTicket(2, "evil")));
        CompletableFuture<Void> syncing = new CompletableFuture<>();
        CompletableFuture<Void> goOn = new CompletableFuture<>();
        store.onSync = () -> {
            syncing.complete(null);
            goOn.join();
        };
        try (StorageClient.PutStream put = evil.put(session)) {
            for (byte[] frame : frames) {
                put.put(frame);
            }
            put.flush();
            syncing.get(20, TimeUnit.SECONDS);
            try {
                assertThat(evil.missing(session, ids).stream()).containsExactly(0, 1);
                for (ChunkId id : ids) {
                    assertThat(refused(() -> evil.read(session, id), ErrorDetail.Code.NOT_FOUND))
                            .hasMessageContaining("is not in this store");
                }
            } finally {
                goOn.complete(null);
            }
            put.awaitDurable(2);
            assertThat(evil.missing(session, ids).stream()).isEmpty();
        }
    }

    @Test
    void aBackupCanBeRestored() throws Exception {
        TestFrames.Piece piece = TestFrames.piece(1, 20, 30_000);
        StorageClient client = agent();
        StorageSession session = backup(client);
        assertThat(session.storeIncarnation()).isEqualTo(store.incarnation());
        assertThat(client.missing(session, piece.belowIds()).cardinality()).isEqualTo(21);

        CommitResult early = client.commitPiece(session, piece.header());
        assertThat(early.committed()).isFalse();
        assertThat(early.missing()).containsExactly(TestFrames.id(piece.node()));

        try (StorageClient.PutStream put = client.put(session)) {
            AtomicLong told = new AtomicLong();
            put.onDurable(told::set);
            for (byte[] frame : piece.chunks()) {
                put.put(frame);
            }
            put.awaitDurable(20);
            assertThat(put.durableSequence()).isEqualTo(20);
            assertThat(client.missing(session, piece.belowIds()).stream()).containsExactly(20);
            byte[] padded = new byte[piece.node().length + 10];
            System.arraycopy(piece.node(), 0, padded, 7, piece.node().length);
            assertThat(put.put(padded, 7, piece.node().length)).isEqualTo(21);
            java.util.Arrays.fill(padded, (byte) 0); // free again once put returned
            put.finish();
            assertThat(told.get()).isEqualTo(21);
        }
        CommitResult result = client.commitPiece(session, piece.header());
        assertThat(result.committed()).isTrue();
        assertThat(client.commitPiece(session, piece.header()).committed()).isTrue();
        client.closeSession(session);
        client.closeSession(session);

        UUID job = UUID.randomUUID();
        StorageSession restore = client.openSession(
                job,
                INPUT,
                Purpose.RESTORE,
                sign(ticket(job, "c1", Purpose.RESTORE)
                        .setPieces(WireCodec.bytes(List.of(TestFrames.id(piece.header()))))));
        // From the top: a session may read what it has read the name of.
        List<ChunkId> order = new ArrayList<>();
        order.add(TestFrames.id(piece.header()));
        order.addAll(piece.belowIds().reversed());
        order.addAll(piece.belowIds());
        order.add(TestFrames.id(piece.header()));
        List<ChunkId> got = new ArrayList<>();
        client.read(restore, order, (id, frame) -> {
            assertThat(TestFrames.id(frame)).isEqualTo(id);
            got.add(id);
        });
        assertThat(got).isEqualTo(order);
        assertThat(client.read(restore, TestFrames.id(piece.header()))).isEqualTo(piece.header());

        StorageClient node = client(PeerIdentity.NODE_ROLE, "l1");
        StoredPiece stored = node.findPiece(TestFrames.id(piece.header())).orElseThrow();
        assertThat(stored.header().frame()).isEqualTo(piece.header());
        assertThat(stored.store()).isEqualTo(store.incarnation());
        assertThat(stored.position()).isEqualTo(store.durableEnd());
        assertThat(node.findPiece(TestFrames.id(piece.node()))).isEmpty();
        assertThat(node.findPiece(TestFrames.id(TestFrames.data(-1, 10)))).isEmpty();

        StoreStatus status = node.status();
        assertThat(status.incarnation()).isEqualTo(store.incarnation());
        assertThat(status.frames()).isEqualTo(22);
        assertThat(status.end()).isEqualTo(store.durableEnd());
        List<ChunkStore.TailEntry> listed = new ArrayList<>();
        node.inventory(LogPosition.START, listed::add);
        assertThat(listed).isEqualTo(store.inventory());
        listed.clear();
        node.inventory(store.inventory().get(19).after(), listed::add);
        assertThat(listed).hasSize(2);
    }

    @Test
    void handlesManyIdsAndManyFrames() throws Exception {
        List<byte[]> frames = new ArrayList<>();
        for (int i = 0; i < 3_000; i++) {
            frames.add(TestFrames.data(i, 50));
        }
        StorageClient client = agent();
        StorageSession session = backup(client);
        putAll(client, session, frames);
        List<ChunkId> ids = new ArrayList<>(frames.stream().map(TestFrames::id).toList());
        ids.addAll(List.copyOf(ids));
        ids.add(TestFrames.id(TestFrames.data(-1, 10)));
        assertThat(client.missing(session, ids).stream()).containsExactly(6_000);
        AtomicLong read = new AtomicLong();
        other().read(
                        other().openReplicationSession(UUID.randomUUID()),
                        ids.subList(0, 6_000),
                        (id, frame) -> read.incrementAndGet());
        assertThat(read.get()).isEqualTo(6_000);
    }

    @Test
    void smallFramesTravelTogetherAndArriveAtAFlush() throws Exception {
        StorageClient client = agent();
        StorageSession session = backup(client);
        try (StorageClient.PutStream put = client.put(session)) {
            List<byte[]> frames = new ArrayList<>();
            for (int i = 0; i < 600; i++) {
                frames.add(TestFrames.data(i, i % 7 == 0 ? 60_000 : 100 + 10 * i));
            }
            CompletableFuture<Long> durable = new CompletableFuture<>();
            put.onDurable(sequence -> {
                if (sequence == frames.size()) {
                    durable.complete(sequence);
                }
            });
            for (byte[] frame : frames) {
                put.put(frame);
            }
            put.flush();
            assertThat(durable.get(20, TimeUnit.SECONDS)).isEqualTo(frames.size());
            for (byte[] frame : frames) {
                assertThat(store.read(TestFrames.id(frame))).isEqualTo(frame);
            }
            put.put(TestFrames.data(600, 100));
        } // closed without a flush: the last one is not acknowledged
    }

    @Test
    void largestFramePasses() throws Exception {
        byte[] frame = TestFrames.data(3, 4 << 20);
        StorageClient client = agent();
        StorageSession session = backup(client);
        putAll(client, session, List.of(frame));
        assertThat(other().read(other().openReplicationSession(UUID.randomUUID()), TestFrames.id(frame)))
                .isEqualTo(frame);
    }

    @Test
    void heldFramesAreAcknowledgedLikeNewOnes() throws Exception {
        TestFrames.Piece piece = TestFrames.piece(2, 5, 1_000);
        StorageClient client = agent();
        StorageSession session = backup(client);
        putAll(client, session, piece.below());
        try (StorageClient.PutStream put = client.put(session)) {
            for (byte[] frame : piece.below()) {
                put.put(frame);
            }
            put.finish();
            assertThat(put.durableSequence()).isEqualTo(6);
        }
        try (StorageClient.PutStream empty = client.put(session)) {
            empty.finish();
        }
    }

    @Test
    void identifiersAreChecked() {
        StorageClient client = agent();
        UUID job = new UUID(8, 1);
        Ticket ticket = sign(backupTicket(1, "c1"));
        assertThat(refused(
                        () -> client.openSession(
                                job, OUTPUT.replace("127.10.11.45", "127.10.11.4"), Purpose.BACKUP, ticket),
                        ErrorDetail.Code.REFUSED))
                .hasMessageContaining("Device 127.10.11.4 of")
                .hasMessageContaining("[127.10.11.45]");
        refused(() -> client.openSession(job, INPUT, Purpose.BACKUP, ticket), ErrorDetail.Code.REFUSED);
        refused(() -> client.openSession(job, OUTPUT, Purpose.RESTORE, ticket), ErrorDetail.Code.REFUSED);
        refused(() -> client.openSession(job, "???", Purpose.BACKUP, ticket), ErrorDetail.Code.REFUSED);
        refused(() -> client.openSession(job, OUTPUT, Purpose.PURPOSE_UNSPECIFIED, ticket), ErrorDetail.Code.REFUSED);
    }

    @Test
    void rolesAreChecked() {
        StorageClient agent = agent();
        StorageClient node = client(PeerIdentity.NODE_ROLE, "l1");
        refused(() -> agent.openReplicationSession(UUID.randomUUID()), ErrorDetail.Code.UNAUTHORIZED);
        refused(() -> backup(node), ErrorDetail.Code.UNAUTHORIZED);
        refused(agent::status, ErrorDetail.Code.UNAUTHORIZED);
        for (String other : List.of(PeerIdentity.AGENT_ROLE, "operator")) {
            refused(
                    () -> client(other, "x").findPiece(TestFrames.id(TestFrames.data(1, 9))),
                    ErrorDetail.Code.UNAUTHORIZED);
        }
        refused(() -> agent.inventory(LogPosition.START, t -> {}), ErrorDetail.Code.UNAUTHORIZED);
    }

    @Test
    void staleEpochMayPutChunksButCommitNothing() throws Exception {
        TestFrames.Piece piece = TestFrames.piece(4, 3, 500);
        StorageClient client = agent();
        StorageSession session = backup(client, 4);
        guard.promise(TWO);
        assertThat(client.missing(session, piece.belowIds()).cardinality()).isEqualTo(4);
        putAll(client, session, piece.below());
        assertThat(store.holds(TestFrames.id(piece.node()))).isTrue();
        RemoteException.Refused stale =
                refused(() -> client.commitPiece(session, piece.header()), ErrorDetail.Code.STALE_EPOCH);
        assertThat(stale.maxEpoch()).contains(TWO);
        assertThat(store.holds(TestFrames.id(piece.header()))).isFalse();
        refused(() -> backup(client), ErrorDetail.Code.STALE_EPOCH);
        epoch.set(TWO);
        assertThat(client.commitPiece(session, piece.header()).committed()).isTrue();
    }

    @Test
    void aNodesHigherEpochIsObeyedDurably() throws Exception {
        epoch.set(TWO);
        client(PeerIdentity.NODE_ROLE, "d1").status();
        assertThat(EpochGuard.open(guard.file()).max()).isEqualTo(TWO);
        epoch.set(ONE);
        refused(() -> backup(agent()), ErrorDetail.Code.STALE_EPOCH);
    }

    @Test
    void fullDiskFailsTheStreamAndLosesNothingAcknowledged() throws Exception {
        StorageClient client = agent();
        StorageSession session = backup(client);
        byte[] first = TestFrames.data(1, 100);
        byte[] second = TestFrames.data(2, 100);
        try (StorageClient.PutStream put = client.put(session)) {
            put.awaitDurable(put.put(first));
            store.onAppend = () -> {
                throw new StoreException.Full("no space", new IOException("ENOSPC"));
            };
            long sequence = put.put(second);
            assertThat(refused(() -> put.awaitDurable(sequence), ErrorDetail.Code.FULL))
                    .hasMessageContaining("no space")
                    .hasMessageContaining("Free space");
            refused(() -> put.put(second), ErrorDetail.Code.FULL);
            assertThat(put.durableSequence()).isEqualTo(1);
        }
        assertThat(store.holds(TestFrames.id(first))).isTrue();
        store.onAppend = FaultyStore.NONE;
        putAll(client, session, List.of(second));
        assertThat(store.holds(TestFrames.id(second))).isTrue();
    }

    @Test
    void failedSyncIsUnknownNotAcknowledged() throws Exception {
        StorageClient client = agent();
        StorageSession session = backup(client);
        store.onSync = () -> {
            throw new StoreException.Failed("pack 3", new IOException("EIO"));
        };
        try (StorageClient.PutStream put = client.put(session)) {
            long sequence = put.put(TestFrames.data(1, 100));
            assertThatThrownBy(() -> put.awaitDurable(sequence))
                    .isInstanceOf(RemoteException.Unknown.class)
                    .hasMessageContaining("could not read or write");
            assertThat(put.durableSequence()).isZero();
        }
    }

    @Test
    void senderBlocksWhileTooMuchIsInFlight() throws Exception {
        CountDownLatch disk = new CountDownLatch(1);
        store.onSync = () -> {
            try {
                disk.await();
            } catch (InterruptedException e) {
                throw new IOException(e);
            }
        };
        StorageClient client = client(PeerIdentity.AGENT_ROLE, "c1", 300_000);
        StorageSession session = backup(client);
        AtomicLong sent = new AtomicLong();
        try (StorageClient.PutStream put = client.put(session)) {
            CompletableFuture<Void> sender = CompletableFuture.runAsync(() -> {
                try {
                    for (int i = 0; i < 10; i++) {
                        sent.set(put.put(TestFrames.data(i, 100_000)));
                    }
                    put.finish();
                } catch (RemoteException e) {
                    throw new IllegalStateException(e);
                }
            });
            Waits.await(Duration.ofSeconds(10)).until(() -> sent.get() >= 2);
            Thread.sleep(50);
            assertThat(sent.get()).isEqualTo(2);
            assertThat(put.durableSequence()).isZero();
            disk.countDown();
            sender.get(20, TimeUnit.SECONDS);
            assertThat(put.durableSequence()).isEqualTo(10);
        }
    }

    @Test
    void storageTakesNoMoreThanItsBoundUnsyncedFromAllStreamsOfAClient() throws Exception {
        CountDownLatch disk = new CountDownLatch(1);
        store.onSync = () -> {
            try {
                disk.await();
            } catch (InterruptedException e) {
                throw new IOException(e);
            }
        };
        StorageClient client = agent();
        StorageSession session = backup(client);
        AtomicLong appended = new AtomicLong();
        store.onAppend = appended::incrementAndGet;
        try (StorageClient.PutStream put = client.put(session);
                StorageClient.PutStream beside = client.put(session)) {
            for (int i = 0; i < 10; i++) {
                (i % 2 == 0 ? put : beside).put(TestFrames.data(i, 300_000)); // bound: 1 MiB
            }
            Waits.await(Duration.ofSeconds(10)).until(() -> appended.get() >= 3);
            Thread.sleep(50);
            assertThat(appended.get())
                    .as("and one request of a stream that had none")
                    .isBetween(3L, 4L);
            disk.countDown();
            put.finish();
            beside.finish();
            assertThat(appended.get()).isEqualTo(10);
        }
    }

    @Test
    void missingAndDamagedFramesAreNamed() throws Exception {
        StorageClient client = other();
        StorageSession session = client.openReplicationSession(UUID.randomUUID());
        byte[] frame = TestFrames.data(1, 100);
        putAll(client, session, List.of(frame));
        ChunkId absent = TestFrames.id(TestFrames.data(2, 100));
        List<ChunkId> got = new ArrayList<>();
        assertThat(refused(
                        () -> client.read(session, List.of(TestFrames.id(frame), absent), (id, bytes) -> got.add(id)),
                        ErrorDetail.Code.NOT_FOUND))
                .hasMessageContaining(absent.toString());
        assertThat(got).containsExactly(TestFrames.id(frame));
        assertThatThrownBy(() -> client.read(session, List.of(TestFrames.id(frame)), (id, bytes) -> {
                    throw new IOException("the target is full");
                }))
                .hasMessage("the target is full");
        assertThat(client.read(session, TestFrames.id(frame))).isEqualTo(frame);
    }

    @Test
    void killedStorageLeavesAnUnknownOutcome() throws Exception {
        StorageClient client = agent();
        StorageSession session = backup(client);
        try (StorageClient.PutStream put = client.put(session)) {
            put.awaitDurable(put.put(TestFrames.data(1, 100)));
            host.abort();
            assertThatThrownBy(() -> {
                        while (true) {
                            put.awaitDurable(put.put(TestFrames.data(2, 100)));
                        }
                    })
                    .isInstanceOf(RemoteException.Unknown.class);
        }
        Throwable thrown = catchThrowable(client::status);
        assertThat(thrown).isInstanceOf(RemoteException.class);
    }

    @Test
    void sessionsAreBoundedIdleOnesEndAndBelongToOnePeer() throws Exception {
        StorageClient client = agent();
        StorageSession first = backup(client);
        for (int i = 0; i < 3; i++) {
            backup(client);
        }
        assertThatThrownBy(() -> backup(client))
                .isInstanceOf(RemoteException.Unavailable.class)
                .hasMessageContaining("No sessions left for this client");
        assertThat(refused(
                        () -> client(PeerIdentity.AGENT_ROLE, "c2")
                                .missing(first, List.of(TestFrames.id(TestFrames.data(1, 9)))),
                        ErrorDetail.Code.UNAUTHORIZED))
                .hasMessageContaining("belongs to another peer");
        nanos.addAndGet(Duration.ofMinutes(6).toNanos());
        service.expireSessions();
        assertThat(service.openSessionCount()).isZero();
        assertThat(store.released.get()).isEqualTo(4);
        assertThat(refused(
                        () -> client.missing(first, List.of(TestFrames.id(TestFrames.data(1, 9)))),
                        ErrorDetail.Code.NOT_FOUND))
                .hasMessageContaining(first.id().toString());
    }

    @Test
    void aSessionThatIsKeptAliveDoesNotExpire() throws Exception {
        StorageClient client = agent();
        StorageSession session = backup(client);
        for (int i = 0; i < 3; i++) {
            nanos.addAndGet(Duration.ofMinutes(4).toNanos());
            client.keepAlive(session);
            service.expireSessions();
            assertThat(service.openSessionCount()).isEqualTo(1);
        }
        client.closeSession(session);
        refused(() -> client.keepAlive(session), ErrorDetail.Code.NOT_FOUND);
    }

    @Test
    void sessionInUseDoesNotExpireAndStreamsAreBounded() throws Exception {
        StorageClient client = agent();
        StorageSession session = backup(client);
        try (StorageClient.PutStream put = client.put(session);
                StorageClient.PutStream other = client.put(session);
                StorageClient.PutStream third = client.put(session)) {
            put.awaitDurable(put.put(TestFrames.data(1, 9)));
            other.awaitDurable(other.put(TestFrames.data(2, 9)));
            assertThatThrownBy(() -> third.awaitDurable(third.put(TestFrames.data(3, 9))))
                    .isInstanceOf(RemoteException.Unavailable.class);
            nanos.addAndGet(Duration.ofMinutes(6).toNanos());
            service.expireSessions();
            put.awaitDurable(put.put(TestFrames.data(4, 9)));
            client.closeSession(session);
            long sequence = put.put(TestFrames.data(5, 9));
            refused(() -> put.awaitDurable(sequence), ErrorDetail.Code.NOT_FOUND);
        }
    }

    /** Whoever had stolen one storage's certificate could keep the other site from deleting anything, for good. */
    @Test
    void aSessionToReplicateEndsAlsoWhileItIsUsed() throws Exception {
        StorageClient peer = client(PeerIdentity.STORAGE_ROLE, "d1");
        StorageSession session = peer.openReplicationSession(UUID.randomUUID());
        StorageSession backup = backup(agent());
        List<ChunkId> asked = List.of(TestFrames.id(TestFrames.data(1, 9)));
        for (int i = 0; i < 15; i++) {
            nanos.addAndGet(Duration.ofMinutes(4).toNanos());
            peer.missing(session, asked);
            agent().missing(backup, asked);
            service.expireSessions();
            assertThat(service.openSessionCount()).isEqualTo(2);
        }
        nanos.addAndGet(Duration.ofMinutes(4).toNanos());
        service.expireSessions();
        refused(() -> peer.missing(session, asked), ErrorDetail.Code.NOT_FOUND);
        agent().missing(backup, asked);
    }

    @Test
    void repeatedOpenWithOneOperationIdGivesOneSession() throws Exception {
        UUID operation = UUID.randomUUID();
        StorageClient client = new StorageClient(
                channel(PeerIdentity.AGENT_ROLE, "c1"),
                () -> WireCodec.context(PKI.cluster, ONE, operation),
                StorageClient.Options.DEFAULT);
        assertThat(backup(client)).isEqualTo(backup(client));
        assertThat(service.openSessionCount()).isEqualTo(1);
    }

    // ---------------------------------------------------------------- malformed requests

    @Test
    void malformedUnaryRequestsAreRefused() throws Exception {
        StorageGrpc.StorageBlockingStub stub = StorageGrpc.newBlockingStub(channel(PeerIdentity.AGENT_ROLE, "c1"))
                .withDeadlineAfter(20, TimeUnit.SECONDS);
        ByteString session = WireCodec.bytes(backup(agent()).id());
        var context = WireCodec.context(PKI.cluster, ONE);
        ByteString junk = ByteString.copyFrom(new byte[33]);
        List<Action> requests = List.of(
                () -> stub.openSession(OpenSessionRequest.newBuilder()
                        .setContext(context)
                        .setIdentifier(OUTPUT)
                        .setPurpose(Purpose.BACKUP)
                        .setJob(junk)
                        .build()),
                () -> stub.openSession(OpenSessionRequest.newBuilder()
                        .setContext(context)
                        .setPurposeValue(77)
                        .build()),
                () -> stub.have(HaveRequest.newBuilder()
                        .setContext(context)
                        .setSession(session)
                        .setIds(junk)
                        .build()),
                () -> stub.have(HaveRequest.newBuilder()
                        .setContext(context)
                        .setSession(session)
                        .setIds(ByteString.copyFrom(new byte[4097 * 32]))
                        .build()),
                () -> stub.have(HaveRequest.newBuilder()
                        .setContext(context)
                        .setSession(junk)
                        .build()),
                () -> stub.commitPiece(CommitPieceRequest.newBuilder()
                        .setContext(context)
                        .setSession(session)
                        .setFrame(junk)
                        .build()),
                () -> stub.commitPiece(CommitPieceRequest.newBuilder()
                        .setContext(context)
                        .setSession(session)
                        .setFrame(ByteString.copyFrom(TestFrames.data(1, 9)))
                        .build()),
                () -> stub.have(HaveRequest.newBuilder()
                        .setContext(context.toBuilder().setEpoch(-5))
                        .setSession(session)
                        .build()));
        for (int i = 0; i < requests.size(); i++) {
            Action request = requests.get(i);
            StatusRuntimeException thrown = catchThrowableOfType(StatusRuntimeException.class, request::run);
            assertThat(RpcErrors.of(thrown))
                    .as("request %d: %s", i, thrown)
                    .isInstanceOfSatisfying(
                            RemoteException.Refused.class,
                            e -> assertThat(e.code()).isEqualTo(ErrorDetail.Code.REFUSED));
        }
        StatusRuntimeException absent = catchThrowableOfType(
                StatusRuntimeException.class,
                () -> stub.have(HaveRequest.newBuilder()
                        .setContext(context)
                        .setSession(WireCodec.bytes(UUID.randomUUID()))
                        .build()));
        assertThat(((RemoteException.Refused) RpcErrors.of(absent)).code()).isEqualTo(ErrorDetail.Code.NOT_FOUND);
        StorageGrpc.StorageBlockingStub node = StorageGrpc.newBlockingStub(channel(PeerIdentity.NODE_ROLE, "l1"))
                .withDeadlineAfter(20, TimeUnit.SECONDS);
        StatusRuntimeException negative = catchThrowableOfType(
                StatusRuntimeException.class,
                () -> node.inventory(InventoryRequest.newBuilder()
                                .setContext(context)
                                .setFromPack(-1)
                                .build())
                        .hasNext());
        assertThat(((RemoteException.Refused) RpcErrors.of(negative)).code()).isEqualTo(ErrorDetail.Code.REFUSED);
    }

    ErrorDetail.Code putting(PutRequest... requests) throws Exception {
        CompletableFuture<ErrorDetail.Code> outcome = new CompletableFuture<>();
        StreamObserver<PutRequest> stream =
                StorageGrpc.newStub(channel(PeerIdentity.AGENT_ROLE, "c1")).put(observer(outcome));
        for (PutRequest request : requests) {
            stream.onNext(request);
        }
        stream.onCompleted();
        return outcome.get(20, TimeUnit.SECONDS);
    }

    private static <T> StreamObserver<T> observer(CompletableFuture<ErrorDetail.Code> outcome) {
        return new StreamObserver<>() {
            @Override
            public void onNext(T reply) {}

            @Override
            public void onError(Throwable thrown) {
                RemoteException e = RpcErrors.of(thrown);
                if (e instanceof RemoteException.Refused refused) {
                    outcome.complete(refused.code());
                } else {
                    outcome.completeExceptionally(e);
                }
            }

            @Override
            public void onCompleted() {
                outcome.complete(ErrorDetail.Code.CODE_UNSPECIFIED);
            }
        };
    }

    @Test
    void malformedStreamsAreRefused() throws Exception {
        var context = WireCodec.context(PKI.cluster, ONE);
        ByteString session = WireCodec.bytes(backup(agent()).id());
        ByteString frame = ByteString.copyFrom(TestFrames.data(1, 50));
        PutRequest good = PutRequest.newBuilder()
                .setContext(context)
                .setSession(session)
                .setSequence(1)
                .addFrames(frame)
                .build();
        assertThat(putting(good)).isEqualTo(ErrorDetail.Code.CODE_UNSPECIFIED);
        PutRequest third =
                PutRequest.newBuilder().setSequence(3).addFrames(frame).build();
        PutRequest two = good.toBuilder().addFrames(frame).build();
        assertThat(putting(two, third)).isEqualTo(ErrorDetail.Code.CODE_UNSPECIFIED);
        assertThat(putting(good, third)).isEqualTo(ErrorDetail.Code.REFUSED);
        assertThat(putting(good.toBuilder().clearContext().build())).isEqualTo(ErrorDetail.Code.REFUSED);
        assertThat(putting(good.toBuilder()
                        .setSession(ByteString.copyFromUtf8("x"))
                        .build()))
                .isEqualTo(ErrorDetail.Code.REFUSED);
        assertThat(putting(good.toBuilder().setSequence(2).build())).isEqualTo(ErrorDetail.Code.REFUSED);
        assertThat(putting(good, good)).isEqualTo(ErrorDetail.Code.REFUSED);
        // Each of these ends its job.
        List<ErrorDetail.Code> codes = new ArrayList<>();
        for (byte[] wrong :
                List.of(new byte[200], new byte[0], TestFrames.piece(1, 1, 1).header())) {
            codes.add(putting(good.toBuilder()
                    .setSession(
                            WireCodec.bytes(backup(agent(), 2 + codes.size()).id()))
                    .setFrames(0, ByteString.copyFrom(wrong))
                    .build()));
        }
        assertThat(codes).containsExactly(ErrorDetail.Code.CORRUPT, ErrorDetail.Code.CORRUPT, ErrorDetail.Code.REFUSED);
        assertThat(service.openSessionCount()).isEqualTo(1);

        assertThat(reading(r -> r.setContext(context).setSession(session).setIds(frame)))
                .isEqualTo(ErrorDetail.Code.REFUSED);
        assertThat(reading(r ->
                        r.setContext(context).setSession(session).setIds(ByteString.copyFrom(new byte[1025 * 32]))))
                .isEqualTo(ErrorDetail.Code.REFUSED);
        assertThat(reading(r -> r.setContext(context).setSession(frame))).isEqualTo(ErrorDetail.Code.REFUSED);
        assertThat(reading(r -> r.setSession(session))).isEqualTo(ErrorDetail.Code.WRONG_VERSION);
    }

    private ErrorDetail.Code reading(Consumer<ReadRequest.Builder> build) throws Exception {
        ReadRequest.Builder request = ReadRequest.newBuilder();
        build.accept(request);
        CompletableFuture<ErrorDetail.Code> outcome = new CompletableFuture<>();
        StreamObserver<ReadRequest> stream = StorageGrpc.newStub(channel(PeerIdentity.AGENT_ROLE, "c1"))
                .read(StorageContract.<ReadReply>observer(outcome));
        stream.onNext(request.build());
        stream.onCompleted();
        return outcome.get(20, TimeUnit.SECONDS);
    }

    /** An older agent would take the last of several frames for the only one. */
    @Test
    void framesTravelTogetherOnlyForWhoAsks() throws Exception {
        StorageClient client = other();
        StorageSession session = client.openReplicationSession(UUID.randomUUID());
        List<byte[]> frames = List.of(TestFrames.data(1, 50), TestFrames.data(2, 50));
        putAll(client, session, frames);
        for (boolean together : new boolean[] {false, true}) {
            var read = StorageGrpc.newBlockingV2Stub(channel(PeerIdentity.STORAGE_ROLE, "d1"))
                    .read();
            read.write(ReadRequest.newBuilder()
                    .setContext(WireCodec.context(PKI.cluster, ONE))
                    .setSession(WireCodec.bytes(session.id()))
                    .setIds(WireCodec.bytes(frames.stream().map(TestFrames::id).toList()))
                    .setTogether(together)
                    .build());
            assertThat(read.read().getFramesCount()).isEqualTo(together ? 2 : 1);
            read.cancel("enough", null);
        }
    }

    @Test
    void answersOfHaveFillTheirBytes() throws Exception {
        StorageClient client = agent();
        StorageSession session = backup(client);
        byte[] held = TestFrames.data(1, 50);
        putAll(client, session, List.of(held));
        ByteString bits = StorageGrpc.newBlockingStub(channel(PeerIdentity.AGENT_ROLE, "c1"))
                .withDeadlineAfter(20, TimeUnit.SECONDS)
                .have(HaveRequest.newBuilder()
                        .setContext(WireCodec.context(PKI.cluster, ONE))
                        .setSession(WireCodec.bytes(session.id()))
                        .setIds(WireCodec.bytes(java.util.Collections.nCopies(9, TestFrames.id(held))))
                        .build())
                .getMissing();
        assertThat(bits.size()).isEqualTo(2);
        assertThat(WireCodec.bits(bits)).isEqualTo(new BitSet());
    }
}
