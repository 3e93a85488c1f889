package io.holdfast.storage.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.holdfast.agent.proto.v1.CollectorGrpc;
import io.holdfast.agent.proto.v1.CollectorStatusReply;
import io.holdfast.agent.proto.v1.ExplainReply;
import io.holdfast.agent.proto.v1.ExplainRequest;
import io.holdfast.agent.proto.v1.FateGroup;
import io.holdfast.agent.proto.v1.GcOrder;
import io.holdfast.agent.proto.v1.GcStanding;
import io.holdfast.agent.proto.v1.PoolTaskRequest;
import io.holdfast.agent.proto.v1.SweepRequest;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.EndedJobPieces;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.chunk.gc.GcPlan;
import io.holdfast.chunk.gc.GcState;
import io.holdfast.chunk.gc.StoreVerifier;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.common.Waits;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.Site;
import io.holdfast.storage.client.StorageClient;
import io.holdfast.storage.client.StorageSession;
import io.holdfast.storage.grid.GridTask;
import io.holdfast.storage.grid.TaskKind;
import io.holdfast.transport.auth.RequestContextCheck;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.GrpcTls;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TestPki;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Orders over the wire, to a folder whose collector has no grace. */
class GcServiceTest {
    private static final Epoch ONE = new Epoch(1, Site.LOCAL);
    private static final Epoch TWO = new Epoch(2, Site.DR);
    private static final SecurityAlarmSink NOBODY_TOLD = (_, _, _) -> {};
    private static final UUID NOBODY = new UUID(7, 7);
    private static final TestPki PKI = new TestPki();
    private static final GcStanding CALM =
            GcStanding.newBuilder().setSettled(true).setRole("STANDBY").build();

    @TempDir
    Path folder;

    private final List<AutoCloseable> open = new ArrayList<>();
    private final AtomicReference<Epoch> epoch = new AtomicReference<>(ONE);
    private final AtomicReference<GcService.Local> local =
            new AtomicReference<>(new GcService.Local(true, "STANDBY", Set.of()));
    private final Set<ChunkId> pieces = new HashSet<>();
    private FolderChunkStore store;
    private GrpcServerHost host;
    private GcClient leader;
    private GcService collector;

    @BeforeEach
    void start() throws Exception {
        store = FolderChunkStore.open(
                folder.resolve("store"),
                new FolderChunkStore.Options(1 << 20, new GcState.Config(Duration.ZERO, Duration.ofMinutes(5))));
        open.add(store);
        TlsMaterial tls = PKI.member(PeerIdentity.STORAGE_ROLE, "s1");
        EpochGuard guard = EpochGuard.create(folder.resolve("epoch"), ONE);
        StoreVerifier verifier = new StoreVerifier(
                store,
                new FrameRepairer(store, (_, _) -> {}, _ -> FrameRepairer.Budget.unlimited(store)),
                () -> Set.copyOf(pieces));
        open.add(verifier);
        StorageService storage = new StorageService(store, guard, tls, Set::of, StorageLimits.DEFAULT, NOBODY_TOLD);
        open.add(storage);
        collector = new GcService(
                store, verifier, storage, guard, PKI.cluster, _ -> local.get(), InstantSource.system(), NOBODY_TOLD);
        open.add(collector);
        host = GrpcServerHost.builder(tls)
                .listen(new InetSocketAddress("127.0.0.1", 0))
                .service(collector, GcService.ROLES)
                .service(storage, StorageService.ROLES)
                .service(
                        new PoolTaskService(this::execute, new RequestContextCheck(PKI.cluster, guard, NOBODY_TOLD)),
                        PoolTaskService.ROLES)
                .start();
        open.add(host::abort);
        leader = new GcClient(channel(PeerIdentity.NODE_ROLE), this::context);
    }

    private io.holdfast.agent.proto.v1.RequestContext context() {
        return WireCodec.context(PKI.cluster, epoch.get());
    }

    private ManagedChannel channel(String role) {
        return channel(role, host);
    }

    private ManagedChannel channel(String role, GrpcServerHost to) {
        ManagedChannel channel = GrpcTls.channel(
                Endpoint.of("127.0.0.1", to.port()), PKI.member(role, "x"), Set.of(PeerIdentity.STORAGE_ROLE));
        open.add(channel::shutdownNow);
        return channel;
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable closeable : open.reversed()) {
            closeable.close();
        }
    }

    private ChunkId put(int seed) throws Exception {
        TestFrames.Piece piece = TestFrames.piece(seed, 5, 500);
        for (byte[] frame : piece.below()) {
            store.append(NOBODY, frame, 0, frame.length);
        }
        assertThat(store.commitPiece(NOBODY, piece.header())).isEmpty();
        store.release(NOBODY);
        return TestFrames.id(piece.header());
    }

    private static GcOrder order() {
        return order(0);
    }

    private static GcOrder order(long skewMillis) {
        return GcOrder.newBuilder()
                .setLeaderMicros(ChronoUnit.MICROS.between(
                        java.time.Instant.EPOCH, InstantSource.system().instant()))
                .setPeersSkewMillis(skewMillis)
                .build();
    }

    private GcClient.Work mark(Set<ChunkId> expired) throws Exception {
        return leader.mark(UUID.randomUUID(), order(), expired, EndedJobPieces.NONE)
                .orElseThrow();
    }

    private GcClient.Work sweep(GcStanding standing) throws Exception {
        return leader.sweep(UUID.randomUUID(), order(), standing).orElseThrow();
    }

    /** A grid of this storage alone. */
    private GridTask execute(TaskKind kind, byte[] order, Collection<String> members) {
        GridTask task = new GridTask(members);
        members.stream().filter(one -> !one.equals("s1")).forEach(one -> task.fail(one, "it is not in the grid"));
        Thread.startVirtualThread(() -> {
            try {
                task.result("s1").complete(collector.runGridJob("s1", order, soFar -> {
                    task.recordProgress("s1", soFar);
                    return true;
                }));
            } catch (IOException | RuntimeException e) {
                task.fail("s1", e.toString());
            }
        });
        return task;
    }

    private static final Endpoint HERE = Endpoint.of("s1.example", 6543);
    private static final Endpoint AWAY = Endpoint.of("s0.example", 6543);

    /** Its first member knows no tasks, as one of 0.2. */
    private PoolTaskClient task(String role) throws Exception {
        GrpcServerHost old = GrpcServerHost.builder(PKI.member(PeerIdentity.STORAGE_ROLE, "s0"))
                .listen(new InetSocketAddress("127.0.0.1", 0))
                .service(new CollectorGrpc.CollectorImplBase() {}, GcService.ROLES)
                .start();
        open.add(old::abort);
        Map<Endpoint, ManagedChannel> channels = Map.of(AWAY, channel(role, old), HERE, channel(role));
        return new PoolTaskClient(
                List.of(new PoolMap.Member("s0", AWAY), new PoolMap.Member("s1", HERE)), channels::get, this::context);
    }

    private static PoolTaskRequest.Builder markTask(ChunkId expired) {
        return PoolTaskRequest.newBuilder().setMark(GcClient.markOrder(order(), Set.of(expired), EndedJobPieces.NONE));
    }

    private GcClient.Work asTask(PoolTaskRequest.Builder order) throws Exception {
        UUID id = UUID.randomUUID();
        UUID run = UUID.randomUUID();
        PoolTaskClient task = task(PeerIdentity.NODE_ROLE);
        Waits.await().until(() -> {
            task.begin(id, order, Map.of(HERE, run));
            return task.runsAt(HERE);
        });
        assertThat(task.runsAt(AWAY)).isFalse();
        assertThat(task.awaitGcResult(AWAY)).isEmpty();
        GcClient.Work done = task.awaitGcResult(HERE).orElseThrow();
        assertThat(done.run()).isEqualTo(run);
        return done;
    }

    @Test
    @Timeout(120)
    void ordersRunAsJobsUnderTheSameChecks() throws Exception {
        ChunkId expired = put(1);
        ChunkId kept = put(2);
        assertThat(asTask(markTask(expired)).frames()).isEqualTo(7);
        assertThat(asTask(markTask(expired)).outcome()).isEqualTo("DONE");
        Supplier<PoolTaskRequest.Builder> sweep = () -> PoolTaskRequest.newBuilder()
                .setSweep(SweepRequest.newBuilder().setOrder(order()).setStanding(CALM));
        local.set(new GcService.Local(true, "STANDBY", Set.of("a rehearsal")));
        assertThat(asTask(sweep.get()).reasons()).anyMatch(why -> why.contains("a rehearsal"));
        assertThat(store.holds(expired)).isTrue();
        local.set(new GcService.Local(true, "STANDBY", Set.of()));
        assertThat(asTask(sweep.get()).frames()).isEqualTo(7);
        assertThat(store.holds(expired)).isFalse();

        pieces.addAll(List.of(kept, expired));
        UUID run = UUID.randomUUID();
        PoolTaskClient task = Waits.await()
                .until(
                        () -> {
                            PoolTaskClient asked = task(PeerIdentity.NODE_ROLE).verify(run, List.of(), false);
                            return asked.verifyProgress(HERE)
                                    .filter(StoreVerifier.Progress::ended)
                                    .map(_ -> asked);
                        },
                        Optional::isPresent)
                .orElseThrow();
        assertThat(task.verifyProgress(HERE).orElseThrow().pieces()).containsExactly(expired);
        assertThat(task.verifyProgress(AWAY)).isEmpty();
        assertThat(collector.runningTasks()).isEmpty();
    }

    @Test
    void theGridBringsNeitherAnEpochNorAnOldOrderAndOnlyNodesBeginTasks() throws Exception {
        ChunkId piece = put(1);
        assertThat(task(PeerIdentity.STORAGE_ROLE)
                        .begin(UUID.randomUUID(), markTask(piece), Map.of())
                        .runsAt(HERE))
                .isFalse();

        UUID run = UUID.randomUUID();
        PoolTaskRequest.Builder job = markTask(piece).putRuns("s1", WireCodec.bytes(run));
        byte[] ofNewEpoch =
                job.setContext(WireCodec.context(PKI.cluster, TWO)).build().toByteArray();
        assertThatThrownBy(() -> collector.runGridJob("s1", ofNewEpoch, _ -> true))
                .hasMessageContaining("is obeyed here");
        assertThat(leader.status(List.of()).hasLast()).isFalse();

        var _ = leader.mark(run, order(), Set.of(), EndedJobPieces.NONE).orElseThrow();
        var _ = mark(Set.of());
        byte[] late = job.setContext(context()).build().toByteArray();
        assertThatThrownBy(() -> collector.runGridJob("s1", late, _ -> true)).hasMessageContaining("has ended");

        epoch.set(TWO);
        var _ = leader.status(List.of());
        assertThatThrownBy(() -> collector.runGridJob("s1", late, _ -> true)).hasMessageContaining("is obeyed here");
    }

    @Test
    void whatAJobLeftBehindGoesWithItsEnd() throws Exception {
        ChunkId left = put(1);
        ChunkId reported = put(2);
        EndedJobPieces ended =
                new EndedJobPieces(Map.of(new UUID(8, 1), Optional.empty(), new UUID(8, 2), Optional.of(reported)));
        var first = leader.mark(UUID.randomUUID(), order(), Set.of(), ended).orElseThrow();
        assertThat(first.frames()).isEqualTo(7);
        List<ExplainReply> lines = new ArrayList<>();
        leader.explain(
                ExplainRequest.newBuilder()
                        .setOrder(order())
                        .setStanding(CALM)
                        .setUnknown(FateGroup.newBuilder().setStays(true).setReason("unknown"))
                        .addAllEnded(GcClient.toEndedJobs(ended)),
                lines::add);
        assertThat(lines.stream()
                        .filter(ExplainReply::hasPiece)
                        .map(l -> l.getPiece().getStays()))
                .containsExactlyInAnyOrder(true, false);
        assertThat(store.holds(left)).isTrue();
    }

    @Test
    void aDryRunHearsWhoIsRevoked() throws Exception {
        TestFrames.Piece piece = TestFrames.piece(1, 5, 500);
        PieceHeader whole = PieceHeader.parse(piece.header());
        for (byte[] frame : piece.below()) {
            store.append(NOBODY, frame, 0, frame.length);
        }
        PieceHeader part = new PieceHeader(
                whole.record(),
                whole.job(),
                true,
                whole.domain(),
                whole.chunking(),
                whole.root(),
                whole.keyEpoch(),
                whole.recovery(),
                whole.rootKey());
        assertThat(store.commitPiece(NOBODY, part.frame())).isEmpty();
        store.release(NOBODY);
        EndedJobPieces ended = new EndedJobPieces(Map.of(), Map.of(TestFrames.CLIENT, Long.MAX_VALUE));
        List<ExplainReply> lines = new ArrayList<>();
        leader.explain(
                ExplainRequest.newBuilder()
                        .setOrder(order())
                        .setStanding(CALM)
                        .addAllRevoked(GcClient.toRevokedClients(ended)),
                lines::add);
        assertThat(lines.stream()
                        .filter(ExplainReply::hasPiece)
                        .map(l -> l.getPiece().getReason()))
                .containsExactly(GcPlan.Fate.ORPHANED.reason());
    }

    @Test
    void whatTwoMarksFindGoesAndTheRestStays() throws Exception {
        ChunkId gone = put(1);
        ChunkId stays = put(2);
        GcClient.Work first = mark(Set.of(gone));
        assertThat(first.outcome()).isEqualTo("DONE");
        assertThat(first.frames()).isEqualTo(7);
        assertThat(sweep(CALM).outcome()).isEqualTo("WAITS");
        UUID run = UUID.randomUUID();
        assertThat(leader.mark(run, order(), Set.of(gone), EndedJobPieces.NONE)
                        .orElseThrow()
                        .frames())
                .isZero();
        CollectorStatusReply status = leader.status(List.of(gone, stays));
        assertThat(GcClient.lastResult(status).map(GcClient.Work::run)).contains(run);
        assertThat(WireCodec.bits(status.getHeld()).cardinality()).isEqualTo(2);
        assertThat(status.getRunsList()).singleElement().matches(r -> r.getConfirmedBy() > 0);
        GcClient.Work swept = sweep(CALM);
        assertThat(swept.outcome()).isEqualTo("DONE");
        assertThat(swept.frames()).isEqualTo(7);
        assertThat(swept.bytes()).isEqualTo(first.bytes());
        assertThat(WireCodec.bits(leader.status(List.of(gone, stays)).getHeld()))
                .isEqualTo(java.util.BitSet.valueOf(new long[] {2}));
    }

    @Test
    void aStoreIsReadThroughAndSaysWhatItLacks() throws Exception {
        ChunkId here = put(1);
        ChunkId gone = ChunkId.of(new byte[32]);
        pieces.addAll(Set.of(here, gone));

        StoreVerifier.Progress all = verify(List.of());
        assertThat(all.problem()).isEmpty();
        assertThat(all.frames()).isEqualTo(7);
        assertThat(all.bytes()).isEqualTo(all.allBytes()).isPositive();
        assertThat(all.left()).isEqualTo(1);
        assertThat(all.pieces()).containsExactly(gone);

        assertThat(verify(List.of(here)).left()).isZero();
    }

    private StoreVerifier.Progress verify(List<ChunkId> asked) throws Exception {
        UUID run = UUID.randomUUID();
        return Waits.await().until(() -> leader.verify(run, asked, false), StoreVerifier.Progress::ended);
    }

    @Test
    void anOrderOfALowerEpochIsRefused() throws Exception {
        ChunkId gone = put(1);
        mark(Set.of(gone));
        mark(Set.of(gone));
        epoch.set(TWO);
        leader.status(List.of());
        epoch.set(ONE);
        for (var stale : List.<org.assertj.core.api.ThrowableAssert.ThrowingCallable>of(
                () -> mark(Set.of(gone)), () -> sweep(CALM))) {
            assertThatThrownBy(stale)
                    .isInstanceOfSatisfying(
                            RemoteException.Refused.class,
                            e -> assertThat(e.maxEpoch()).isEqualTo(Optional.of(TWO)));
        }
        assertThat(store.holds(gone)).isTrue();
        // In the new epoch the fossils of the old one count anew.
        epoch.set(TWO);
        assertThat(sweep(CALM).outcome()).isEqualTo("WAITS");
    }

    @Test
    void onlyNodesOrder() {
        GcClient agent = new GcClient(channel(PeerIdentity.AGENT_ROLE), this::context);
        assertThatThrownBy(() -> agent.mark(UUID.randomUUID(), order(), Set.of(), EndedJobPieces.NONE))
                .isInstanceOf(RemoteException.Refused.class);
    }

    @Test
    void whatTheNodeKnowsOfItsSiteFreezesTheSweep() throws Exception {
        ChunkId gone = put(1);
        mark(Set.of(gone));
        mark(Set.of(gone));
        local.set(new GcService.Local(false, "RECONCILING", Set.of()));
        assertThat(sweep(CALM).reasons()).singleElement().asString().contains("RECONCILING");
        local.set(new GcService.Local(true, "STANDBY", Set.of("a rehearsal")));
        assertThat(sweep(CALM).reasons()).singleElement().asString().contains("a rehearsal");
        local.set(new GcService.Local(true, "STANDBY", Set.of()));
        assertThat(sweep(CALM.toBuilder().setForced(true).build()).outcome()).isEqualTo("REFUSED");
        assertThat(store.holds(gone)).isTrue();
        assertThat(sweep(CALM).outcome()).isEqualTo("DONE");
    }

    @Test
    void clocksThatDisagreeAreRefused() throws Exception {
        put(1);
        assertThat(leader.mark(UUID.randomUUID(), order(600_000), Set.of(), EndedJobPieces.NONE)
                        .orElseThrow()
                        .reasons())
                .singleElement()
                .asString()
                .contains("clocks");
    }

    @Test
    void aRestoreUnderWayIsAwaited() throws Exception {
        ChunkId gone = put(1);
        StorageClient reader =
                new StorageClient(channel(PeerIdentity.STORAGE_ROLE), this::context, StorageClient.Options.DEFAULT);
        StorageSession session = reader.openReplicationSession(UUID.randomUUID());
        mark(Set.of(gone));
        mark(Set.of(gone));
        assertThat(sweep(CALM).reasons()).singleElement().asString().contains("sessions");
        reader.closeSession(session);
        mark(Set.of(gone));
        assertThat(sweep(CALM).outcome()).isEqualTo("DONE");
    }

    @Test
    void aStoreThatKnowsOfDamageProvesNothingUntilItIsRepaired() throws Exception {
        TestFrames.Piece piece = TestFrames.piece(1, 5, 500);
        for (byte[] below : piece.below()) {
            store.append(NOBODY, below, 0, below.length);
        }
        assertThat(store.commitPiece(NOBODY, piece.header())).isEmpty();
        assertThat(leader.status(List.of()).getSound()).isTrue();
        byte[] frame = piece.chunks().getFirst();
        spoil(frame);
        assertThatThrownBy(() -> store.read(TestFrames.id(frame)))
                .isInstanceOf(io.holdfast.chunk.StoreException.Corrupt.class);
        assertThat(leader.status(List.of()).getSound()).isFalse();
        assertThat(mark(Set.of()).outcome()).isEqualTo("FAILED");
        store.append(NOBODY, frame, 0, frame.length);
        store.sync();
        store.release(NOBODY);
        assertThat(leader.status(List.of()).getSound()).as("not walked yet").isFalse();
        assertThat(mark(Set.of()).outcome()).isEqualTo("DONE");
        assertThat(leader.status(List.of()).getSound()).isTrue();
    }

    /** Changes the last byte of a frame in whatever pack it is. */
    private void spoil(byte[] frame) throws java.io.IOException {
        String wanted = text(frame);
        List<Path> files;
        try (var all = java.nio.file.Files.walk(folder.resolve("store"))) {
            files = all.filter(java.nio.file.Files::isRegularFile).toList();
        }
        int spoiled = 0;
        for (Path file : files) {
            byte[] bytes = java.nio.file.Files.readAllBytes(file);
            int at = text(bytes).indexOf(wanted);
            if (at >= 0) {
                try (var in = new java.io.RandomAccessFile(file.toFile(), "rw")) {
                    in.seek(at + frame.length - 1L);
                    in.write(~frame[frame.length - 1]);
                }
                spoiled++;
            }
        }
        assertThat(spoiled).isEqualTo(1);
    }

    private static String text(byte[] bytes) {
        return new String(bytes, java.nio.charset.StandardCharsets.ISO_8859_1);
    }

    @Test
    void aRepeatedOrderIsDoneOnce() throws Exception {
        ChunkId gone = put(1);
        UUID run = UUID.randomUUID();
        var first = leader.mark(run, order(), Set.of(gone), EndedJobPieces.NONE);
        assertThat(leader.mark(run, order(), Set.of(gone), EndedJobPieces.NONE)).isEqualTo(first);
        assertThat(leader.status(List.of()).getRunsList()).singleElement().matches(r -> r.getConfirmedBy() == 0);
    }

    @Test
    void everyByteIsExplained() throws Exception {
        ChunkId gone = put(1);
        ChunkId stays = put(2);
        put(3);
        List<ExplainReply> lines = new ArrayList<>();
        leader.explain(
                ExplainRequest.newBuilder()
                        .setOrder(order())
                        .setStanding(CALM)
                        .setUnknown(group(true, "no catalog knows it"))
                        .addGroups(group(false, "expired", gone))
                        .addGroups(group(true, "kept for P30D", stays)),
                lines::add);
        assertThat(lines.getFirst().getTotals().getFrames()).isEqualTo(21);
        assertThat(lines.stream()
                        .filter(ExplainReply::hasGroup)
                        .mapToLong(l -> l.getGroup().getBytes())
                        .sum())
                .isEqualTo(lines.getFirst().getTotals().getBytes());
        assertThat(lines.stream().filter(ExplainReply::hasPiece)).hasSize(3);
        assertThat(lines.stream().filter(ExplainReply::hasGroup))
                .anyMatch(l -> l.getGroup().getReason().contains("no catalog knows it"));
    }

    private static FateGroup group(boolean stays, String reason, ChunkId... ids) {
        return FateGroup.newBuilder()
                .setStays(stays)
                .setReason(reason)
                .setIds(WireCodec.bytes(List.of(ids)))
                .build();
    }
}
