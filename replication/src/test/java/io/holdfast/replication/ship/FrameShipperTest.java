package io.holdfast.replication.ship;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.EndedJobPieces;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.LogPosition;
import io.holdfast.chunk.StoreCatchUpPlan;
import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.chunk.gc.GcEffect;
import io.holdfast.chunk.gc.GcEvent;
import io.holdfast.chunk.gc.GcState;
import io.holdfast.chunk.memory.MemoryChunkStore;
import io.holdfast.common.Waits;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import io.holdfast.storage.client.StorageClient;
import io.holdfast.storage.service.StorageLimits;
import io.holdfast.storage.service.StorageService;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.GrpcTls;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two stores, real sockets and TLS between them. */
@Tag("slow")
class FrameShipperTest {
    private static final Epoch ONE = new Epoch(1, Site.LOCAL);
    private static final Epoch TWO = new Epoch(2, Site.DR);
    private static final UUID SESSION = UUID.randomUUID();
    private static final UUID CLUSTER = UUID.randomUUID();
    private static final CertificateAuthority AUTHORITY = CertificateAuthority.createRoot(
                    CLUSTER, Duration.ofDays(9), InstantSource.system(), new SecureRandom())
            .createMemberIssuer("local", Duration.ofDays(9));

    private static ShipOptions options(Duration sessionAge) {
        return new ShipOptions(
                16,
                1 << 20,
                Duration.ofMillis(10),
                Duration.ofMillis(100),
                Duration.ofSeconds(20),
                Duration.ofMillis(10),
                Duration.ofMillis(100),
                Duration.ofMillis(100),
                sessionAge);
    }

    private ShipOptions options = options(Duration.ofMillis(300));

    @TempDir
    Path folder;

    private final List<AutoCloseable> open = new ArrayList<>();
    private final AtomicReference<Epoch> epoch = new AtomicReference<>(ONE);
    private final MemoryChunkStore local = new MemoryChunkStore(UUID.randomUUID());
    private final MemoryChunkStore peer = new MemoryChunkStore(UUID.randomUUID());
    private EpochGuard peerGuard;
    private StorageService service;
    private GrpcServerHost host;
    private ManagedChannel channel;

    private static TlsMaterial member(String role, String id) throws Exception {
        return TlsMaterial.of(AUTHORITY.enrol(role, id, Duration.ofDays(1), List.of()), InstantSource.system());
    }

    @BeforeEach
    void start() throws Exception {
        peerGuard = EpochGuard.create(folder.resolve("peer/epoch"), ONE);
        host = serve(peer, 0);
        channel = GrpcTls.channel(
                Endpoint.of("127.0.0.1", host.port()),
                member(PeerIdentity.NODE_ROLE, "l1"),
                Set.of(PeerIdentity.STORAGE_ROLE));
        open.add(channel::shutdownNow);
    }

    private GrpcServerHost serve(ChunkStore store, int port) throws Exception {
        service = new StorageService(
                store,
                peerGuard,
                member(PeerIdentity.STORAGE_ROLE, "d1"),
                Set::of,
                StorageLimits.DEFAULT,
                (_, _, _) -> {});
        open.add(service);
        GrpcServerHost started = GrpcServerHost.builder(member(PeerIdentity.STORAGE_ROLE, "d1"))
                .listen(new InetSocketAddress("127.0.0.1", port))
                .service(service, StorageService.ROLES)
                .start();
        open.add(started::abort);
        return started;
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable closeable : open.reversed()) {
            closeable.close();
        }
    }

    private FrameShipper shipper(ChunkStore from) {
        return shipper(from, epoch::get);
    }

    private FrameShipper shipper(ChunkStore from, Supplier<Epoch> now) {
        return shipper(from, now, System::nanoTime, List.of());
    }

    private FrameShipper expecting(List<ChunkId> pieces) {
        return shipper(local, epoch::get, System::nanoTime, pieces);
    }

    private FrameShipper shipper(ChunkStore from, Supplier<Epoch> now, LongSupplier nanoClock, List<ChunkId> expected) {
        FrameShipper shipper = new FrameShipper(
                from,
                "127.0.0.1:" + host.port(),
                new StorageClient(channel, WireCodec.contexts(CLUSTER, now), options.toClientOptions()),
                now,
                folder.resolve("cursors"),
                options,
                ShipPriorities.expecting(() -> expected),
                InstantSource.system(),
                nanoClock);
        open.add(shipper);
        return shipper;
    }

    private static void append(ChunkStore store, List<byte[]> frames) throws Exception {
        for (byte[] frame : frames) {
            store.append(SESSION, frame, 0, frame.length);
        }
        store.sync();
    }

    private static ChunkId commit(ChunkStore store, TestFrames.Piece piece) throws Exception {
        append(store, piece.below());
        assertThat(store.commitPiece(SESSION, piece.header())).isEmpty();
        return TestFrames.id(piece.header());
    }

    private static void await(String what, Callable<Boolean> condition) {
        Waits.await(Duration.ofSeconds(30))
                .pollInterval(Duration.ofMillis(5))
                .alias(what)
                .until(condition);
    }

    private static long committed(FrameShipper shipper) {
        return shipper.status().piecesCommitted();
    }

    private static void awaitCaughtUp(FrameShipper shipper) throws Exception {
        await("caught up: " + shipper.status(), () -> shipper.status().state() == ShipStatus.State.CAUGHT_UP);
    }

    @Test
    void aLimitHoldsFramesBackUntilTheirTimeOrUntilItIsLifted() throws Exception {
        AtomicLong nanos = new AtomicLong();
        TestFrames.Piece piece = TestFrames.piece(1, 10, 20_000);
        ChunkId header = commit(local, piece);
        FrameShipper shipper = shipper(local, epoch::get, nanos::get, List.of());
        shipper.setRateLimit(piece.chunks().getFirst().length / 10);
        shipper.start();
        for (int sent = 1; sent <= 3; sent++) {
            ChunkId last = TestFrames.id(piece.chunks().get(sent - 1));
            await(
                    "frame " + sent + ", then a wait",
                    () -> peer.holds(last) && shipper.flow().limited());
            assertThat(shipper.status().framesMoved()).isEqualTo(sent);
            nanos.addAndGet(Duration.ofSeconds(11).toNanos());
        }
        assertThat(shipper.flow().backlogBytes()).isGreaterThan(100_000);

        shipper.setRateLimit(FrameShipper.NO_LIMIT);
        await("the piece", () -> peer.holds(header));
        awaitCaughtUp(shipper);
        assertThat(shipper.flow().backlogBytes()).isZero();
    }

    @Test
    void shipsWhileTheJobRunsAndCommitsThePiece() throws Exception {
        FrameShipper shipper = shipper(local);
        shipper.start();
        TestFrames.Piece piece = TestFrames.piece(1, 40, 20_000);
        append(local, piece.chunks());
        ChunkId last = TestFrames.id(piece.chunks().getLast());
        await("chunks before the piece is committed", () -> peer.holds(last));

        ChunkId header = commit(local, piece);
        await("the piece", () -> peer.holds(header) && committed(shipper) == 1);
        awaitCaughtUp(shipper);
        assertThat(peer.holds(header)).isTrue();
        ShipStatus status = shipper.status();
        assertThat(status.position()).isEqualTo(local.durableEnd());
        assertThat(status.lagBytes()).isZero();
        assertThat(status.framesMoved()).isEqualTo(42);
        assertThat(status.bytesMoved()).isEqualTo(local.usage().frameBytes());
        assertThat(status.piecesCommitted()).isEqualTo(1);
        assertThat(status.peerIncarnation()).contains(peer.incarnation());
        assertThat(status.lastContact()).isPresent();
        assertThat(status.lastError()).isEmpty();
    }

    @Test
    void askingForThePeersSpaceDoesNotWaitForTheFramesInFlight() throws Exception {
        options = new ShipOptions(
                16,
                1 << 20,
                options.pollInterval(),
                options.heartbeat(),
                options.callTimeout(),
                options.initialBackoff(),
                options.maxBackoff(),
                Duration.ofNanos(1), // the space is asked for before each frame
                Duration.ofMinutes(5));
        CountDownLatch disk = new CountDownLatch(1);
        AtomicInteger appended = new AtomicInteger();
        answersInItsPlace(watched(call -> {
            appended.addAndGet(call.equals("append") ? 1 : 0);
            if (call.equals("sync")) {
                disk.await();
            }
        }));
        ChunkId header = commit(local, TestFrames.piece(1, 10, 40_000));
        var _ = shipper(local).start();
        try {
            await("ten frames, of which none is durable", () -> appended.get() >= 10);
        } finally {
            disk.countDown();
        }
        await("the piece", () -> peer.holds(header));
    }

    /** Otherwise the link carries one checkpoint for each round trip. */
    @Test
    void thePiecesOfDifferentClientsAreCommittedSideBySide() throws Exception {
        options = options(Duration.ofMinutes(5));
        CountDownLatch allBegun = new CountDownLatch(3);
        AtomicInteger together = new AtomicInteger();
        answersInItsPlace(watched(call -> {
            if (call.equals("commitPiece")) {
                allBegun.countDown();
                together.addAndGet(allBegun.await(3, TimeUnit.SECONDS) ? 1 : 0);
            }
        }));
        List<ChunkId> headers = new ArrayList<>();
        for (int n = 0; n < 5; n++) {
            headers.add(commit(local, TestFrames.piece(new UUID(7, n % 3), n, List.of(TestFrames.data(n, 100)))));
        }
        FrameShipper shipper = shipper(local).start();

        await("all pieces", () -> committed(shipper) == 5);
        awaitCaughtUp(shipper);
        assertThat(together).hasValue(5);
        assertThat(peer.pieces().stream().map(ChunkStore.TailEntry::id))
                .containsSubsequence(headers.get(0), headers.get(3))
                .containsSubsequence(headers.get(1), headers.get(4));
        assertThat(shipper.status().bytesMoved()).isEqualTo(local.usage().frameBytes());
    }

    /** Whoever fills the memory beside the heap for a moment must not end replication for good. */
    @Test
    void goesOnWhenThereIsMemoryAgain() throws Exception {
        AtomicInteger full = new AtomicInteger(2);
        FrameShipper shipper = shipper(local, () -> {
            if (full.getAndDecrement() > 0) {
                throw new OutOfMemoryError("Cannot reserve direct buffer memory");
            }
            return ONE;
        });
        shipper.start();
        ChunkId header = commit(local, TestFrames.piece(1, 4, 2_000));
        await("the piece", () -> peer.holds(header) && committed(shipper) == 1);
    }

    /** As when the peer reads a thief's manifest from its bucket. */
    @Test
    void anEndlessProofHoldsUpNoOtherClient() throws Exception {
        TestFrames.Piece his = TestFrames.ofAnother(1, 3);
        CountDownLatch proven = new CountDownLatch(1);
        AtomicBoolean isHis = new AtomicBoolean(true);
        answersInItsPlace(watched(call -> {
            if (call.equals("commitPiece") && isHis.getAndSet(false)) {
                proven.await();
            }
        }));
        ChunkId slow = commit(local, his);
        ChunkId honest = commit(local, TestFrames.piece(2, 3, 1_000));
        var _ = shipper(local).start();
        try {
            await("the honest piece", () -> peer.holds(honest));
        } finally {
            proven.countDown();
        }
        await("his piece", () -> peer.holds(slow));
    }

    @Test
    void movesOnlyWhatIsMissing() throws Exception {
        List<ChunkId> pieces = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            TestFrames.Piece piece = TestFrames.piece(i, 30, 3_000);
            pieces.add(commit(local, piece));
            append(peer, piece.chunks().subList(0, 10 + i));
            if (i == 2) {
                commit(peer, piece);
            }
        }
        StoreCatchUpPlan plan = StoreCatchUpPlan.of(local.inventory(), peer.inventory());
        FrameShipper shipper = shipper(local).start();
        awaitCaughtUp(shipper);
        assertThat(shipper.status().bytesMoved()).isEqualTo(plan.bytes());
        assertThat(shipper.status().piecesCommitted()).isEqualTo(5);
        assertThat(pieces).allMatch(peer::holds);

        shipper.close();
        assertThat(shipper.status().state()).isEqualTo(ShipStatus.State.CLOSED);
        TestFrames.Piece more = TestFrames.piece(9, 2, 1_000);
        ChunkId header = commit(local, more);
        FrameShipper again = shipper(local).start();
        await("the new piece", () -> peer.holds(header) && committed(again) == 1);
        assertThat(again.status().framesMoved()).isEqualTo(4);
        assertThat(again.status().piecesCommitted()).isEqualTo(1); // older ones lie before the cursor
    }

    @Test
    void lostCursorCostsOffersNotBytes() throws Exception {
        commit(local, TestFrames.piece(1, 30, 1_000));
        FrameShipper shipper = shipper(local).start();
        awaitCaughtUp(shipper);
        shipper.close();
        try (var files = Files.list(folder.resolve("cursors"))) {
            for (Path file : files.toList()) {
                Files.writeString(file, "nonsense");
            }
        }
        FrameShipper again = shipper(local).start();
        awaitCaughtUp(again);
        assertThat(again.status().bytesMoved()).isZero();
        assertThat(again.status().piecesCommitted()).isEqualTo(1);
    }

    @Test
    void killedPeerComesBackAndGetsTheRest() throws Exception {
        FrameShipper shipper = shipper(local).start();
        List<ChunkId> headers = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            headers.add(commit(local, TestFrames.piece(i, 10, 5_000)));
            if (i % 4 == 2) {
                int port = host.port();
                host.abort();
                await("noticed", () -> shipper.status().state() == ShipStatus.State.CONNECTING);
                host = serve(peer, port);
            }
        }
        awaitCaughtUp(shipper);
        assertThat(headers).allMatch(peer::holds);
        assertThat(StoreCatchUpPlan.of(local.inventory(), peer.inventory()).bytes())
                .isZero();
        // What was in flight at each of the three kills, at most the newest piece, goes twice.
        long frameBytes = local.usage().frameBytes();
        assertThat(shipper.status().bytesMoved()).isLessThanOrEqualTo(frameBytes + 3 * frameBytes / 12);
    }

    @Test
    void aFullPeerIsToldOfUntilItHasSpaceAndKeepsNoSessionOfTheFailures() throws Exception {
        int sessions = 3;
        StorageService few = new StorageService(
                peer,
                peerGuard,
                member(PeerIdentity.STORAGE_ROLE, "d1"),
                Set::of,
                new StorageLimits(16, sessions, Duration.ofHours(1), 32, 64, 64, 64 << 20, 64 << 20, 1),
                (_, _, _) -> {});
        open.add(few);
        AtomicInteger refused = new AtomicInteger();
        int port = host.port();
        host.abort();
        host = GrpcServerHost.builder(member(PeerIdentity.STORAGE_ROLE, "d1"))
                .listen(new InetSocketAddress("127.0.0.1", port))
                .service(few, StorageService.ROLES)
                .start();
        open.add(host::abort);
        peer.onFull(refused::incrementAndGet);
        FrameShipper shipper = shipper(local);
        shipper.start();
        ChunkId header = commit(local, TestFrames.piece(1, 10, 20_000));
        await("refusals", () -> refused.get() > 3 * sessions);
        await("the reason", () -> shipper.status().lastError().contains("No space left"));
        assertThat(peer.holds(header)).isFalse();

        peer.onFull(null);
        await("the piece", () -> peer.holds(header) && committed(shipper) == 1);
        awaitCaughtUp(shipper);
        assertThat(shipper.status().lastError()).isEmpty();
    }

    @Test
    void anotherStoreAtThePeerIsBegunFromTheStart() throws Exception {
        ChunkId header = commit(local, TestFrames.piece(1, 20, 1_000));
        FrameShipper shipper = shipper(local).start();
        awaitCaughtUp(shipper);
        int port = host.port();
        host.abort();
        MemoryChunkStore wiped = new MemoryChunkStore(UUID.randomUUID());
        host = serve(wiped, port);
        await("everything again", () -> wiped.holds(header));
        awaitCaughtUp(shipper);
        assertThat(shipper.status().peerIncarnation()).contains(wiped.incarnation());
        assertThat(shipper.status().framesMoved()).isEqualTo(44);
    }

    @Test
    void flippedBitIsNamedStopsOnlyItsPieceAndIsShippedOnceHealed() throws Exception {
        TestFrames.Piece bad = TestFrames.piece(1, 5, 1_000);
        TestFrames.Piece good = TestFrames.piece(2, 5, 1_000);
        ChunkId badHeader = commit(local, bad);
        ChunkId flipped = TestFrames.id(bad.chunks().get(3));
        local.damage(flipped, 4711);
        ChunkId goodHeader = commit(local, good);
        FrameShipper shipper = shipper(local).start();
        await("the good piece", () -> peer.holds(goodHeader) && committed(shipper) == 1);
        awaitCaughtUp(shipper);
        ShipStatus status = shipper.status();
        assertThat(status.damage()).singleElement().satisfies(damage -> {
            assertThat(damage.id()).isEqualTo(flipped);
            assertThat(damage.message()).contains(flipped.toString());
        });
        assertThat(shipper.report().damage())
                .singleElement()
                .satisfies(text -> assertThat(text).contains(flipped.toString()));
        assertThat(status.unshipped()).singleElement().satisfies(stuck -> {
            assertThat(stuck.piece()).isEqualTo(badHeader);
            assertThat(stuck.missing()).containsExactly(flipped);
        });
        assertThat(peer.holds(flipped)).isFalse();
        assertThat(peer.holds(badHeader)).isFalse();
        assertThat(shipper.status().piecesCommitted()).isEqualTo(1);

        append(local, List.of(bad.chunks().get(3)));
        await("the healed piece", () -> peer.holds(badHeader) && committed(shipper) == 2);
        await(
                "no problems: " + shipper.status(),
                () -> shipper.status().damage().isEmpty()
                        && shipper.status().unshipped().isEmpty());
        assertThat(peer.holds(badHeader)).isTrue();
    }

    @Test
    void problemsAreFoundAgainByANewShipper() throws Exception {
        TestFrames.Piece bad = TestFrames.piece(1, 5, 1_000);
        ChunkId header = commit(local, bad);
        local.damage(TestFrames.id(bad.chunks().get(0)), 77);
        FrameShipper first = shipper(local).start();
        await("the problem", () -> first.status().unshipped().size() == 1);
        first.close();
        append(local, List.of(bad.chunks().get(0)));
        FrameShipper second = shipper(local).start();
        await("the healed piece", () -> peer.holds(header) && committed(second) == 1);
    }

    @Test
    void whatThePeerHasLostBehindTheCursorIsGivenAgain() throws Exception {
        TestFrames.Piece first = TestFrames.piece(1, 5, 1_000);
        commit(local, first);
        FrameShipper shipper = shipper(local).start();
        awaitCaughtUp(shipper);
        ChunkId lost = TestFrames.id(first.chunks().get(2));
        peer.damage(lost, 5);
        try {
            byte[] unused = peer.read(lost);
            throw new AssertionError("read " + unused.length + " damaged bytes");
        } catch (StoreException.Corrupt e) {
            assertThat(e).hasMessageContaining(lost.toString());
        }
        ChunkId header = commit(local, TestFrames.piece(2, first.chunks()));
        await("the second piece", () -> peer.holds(header) && committed(shipper) == 2);
        assertThat(peer.read(lost)).isEqualTo(first.chunks().get(2));
    }

    @Test
    void staleEpochStopsItUntilTheEpochChanges() throws Exception {
        peerGuard.promise(TWO);
        ChunkId header = commit(local, TestFrames.piece(1, 3, 1_000));
        FrameShipper shipper = shipper(local).start();
        await("stale", () -> shipper.status().state() == ShipStatus.State.STALE_EPOCH);
        assertThat(shipper.status().lastError()).contains("1.local").contains("2.dr");
        assertThat(peer.holds(header)).isFalse();
        epoch.set(TWO);
        await("the piece", () -> peer.holds(header) && committed(shipper) == 1);
        awaitCaughtUp(shipper);
    }

    /** With a stolen certificate, somebody answers in the peer's place for a while. */
    @Test
    void whatAFalsePeerSaidItHadIsGivenToTheRightOne() throws Exception {
        answersInItsPlace(new MemoryChunkStore(peer.incarnation()));
        ChunkId header = commit(local, TestFrames.piece(1, 5, 1_000));
        FrameShipper shipper = expecting(List.of(header));
        shipper.start();
        await("taken", () -> committed(shipper) == 1);
        awaitCaughtUp(shipper);
        answersInItsPlace(peer);
        await("the piece", () -> peer.holds(header));
        assertThat(StoreCatchUpPlan.of(local.inventory(), peer.inventory()).bytes())
                .isZero();
    }

    @Test
    void anEpochThatAFalsePeerNamedIsNotAwaitedForEver() throws Exception {
        EpochGuard right = peerGuard;
        peerGuard = EpochGuard.create(folder.resolve("false/epoch"), new Epoch(900, Site.DR));
        answersInItsPlace(peer);
        ChunkId header = commit(local, TestFrames.piece(1, 3, 1_000));
        FrameShipper shipper = shipper(local).start();
        await("stale", () -> shipper.status().state() == ShipStatus.State.STALE_EPOCH);
        peerGuard = right;
        answersInItsPlace(peer);
        await("the piece", () -> peer.holds(header));
    }

    private void answersInItsPlace(ChunkStore store) throws Exception {
        int port = host.port();
        host.abort();
        host = serve(store, port);
    }

    @Test
    void epochThatRisesUnderWayStopsCommits() throws Exception {
        options = options(Duration.ofMinutes(5)); // another session would be refused from the start
        FrameShipper shipper = shipper(local).start();
        commit(local, TestFrames.piece(1, 3, 1_000));
        awaitCaughtUp(shipper);
        peerGuard.promise(TWO);
        TestFrames.Piece piece = TestFrames.piece(2, 3, 1_000);
        ChunkId header = commit(local, piece);
        await("stale", () -> shipper.status().state() == ShipStatus.State.STALE_EPOCH);
        assertThat(peer.holds(header)).isFalse();
        assertThat(peer.holds(TestFrames.id(piece.node()))).isTrue(); // chunks are harmless
    }

    @Test
    void pausedItSendsNothing() throws Exception {
        FrameShipper shipper = shipper(local).start();
        awaitCaughtUp(shipper);
        shipper.pause();
        await("paused", () -> shipper.status().state() == ShipStatus.State.PAUSED);
        ChunkId header = commit(local, TestFrames.piece(1, 3, 1_000));
        Thread.sleep(100);
        assertThat(shipper.status().framesMoved()).isZero();
        assertThat(shipper.status().lagFrames()).isEqualTo(5);
        assertThat(shipper.status().lagBytes()).isEqualTo(local.usage().frameBytes());
        shipper.resume();
        await("the piece", () -> peer.holds(header) && committed(shipper) == 1);
    }

    @Test
    void shipsBetweenFolderStores() throws Exception {
        FolderChunkStore.Options packs = new FolderChunkStore.Options(1 << 20);
        FolderChunkStore from = FolderChunkStore.open(folder.resolve("from"), packs);
        open.add(from);
        FolderChunkStore to = FolderChunkStore.open(folder.resolve("to"), packs);
        open.add(to);
        int port = host.port();
        host.abort();
        host = serve(to, port);
        FrameShipper shipper = shipper(from).start();
        ChunkId header = commit(from, TestFrames.piece(1, 60, 50_000));
        await("the piece", () -> to.holds(header) && committed(shipper) == 1);
        awaitCaughtUp(shipper);
        assertThat(StoreCatchUpPlan.of(from.inventory(), to.inventory()).bytes())
                .isZero();
        assertThat(shipper.status().bytesMoved()).isEqualTo(from.usage().frameBytes());
        assertThat(to.inventory()).hasSize(62);
        assertThat(LogPosition.START).isLessThan(to.durableEnd());
    }

    /** A collector waits for the sessions that were open at its mark: none may stay for ever. */
    @Test
    void aPeerThatCollectsIsNotKeptWaiting() throws Exception {
        FolderChunkStore.Options impatient =
                new FolderChunkStore.Options(1 << 20, new GcState.Config(Duration.ZERO, Duration.ofMinutes(5)));
        FolderChunkStore to = FolderChunkStore.open(folder.resolve("to"), impatient);
        open.add(to);
        int port = host.port();
        host.abort();
        host = serve(to, port);
        FrameShipper shipper = shipper(local).start();
        ChunkId header = commit(local, TestFrames.piece(1, 3, 1_000));
        await("the piece", () -> to.holds(header) && committed(shipper) == 1);
        awaitCaughtUp(shipper);
        long moved = shipper.status().framesMoved();
        Set<UUID> before = to.gcStatus().state().sessions();
        assertThat(before).isNotEmpty();
        assertThat(to.runMarkPhase(order(), Set.of(header), EndedJobPieces.NONE).getLast())
                .isInstanceOf(GcEffect.Fossilise.class);
        await("another session", () -> to.gcStatus().state().sessions().stream().noneMatch(before::contains));
        await("the sweep", () -> {
            to.runMarkPhase(order(), Set.of(header), EndedJobPieces.NONE);
            return to.sweep(order(), GcEvent.SyncState.unfrozen("STANDBY")).getLast() instanceof GcEffect.Delete;
        });
        assertThat(to.inventory()).isEmpty();
        assertThat(shipper.status().framesMoved()).isEqualTo(moved);
    }

    private static GcEvent.Order order() {
        long micros = System.nanoTime() / 1_000;
        return new GcEvent.Order(ONE, micros, micros, 0);
    }

    /** One for which a millisecond passes whenever it looks at the clock: it takes the same turns on any machine. */
    private FrameShipper counting(ChunkId... expected) {
        options = options(Duration.ofMinutes(5));
        AtomicLong nanos = new AtomicLong(System.nanoTime());
        return shipper(local, epoch::get, () -> nanos.addAndGet(1_000_000), List.of(expected));
    }

    /** The flood has room at its own site, and is larger than the other site's disk. */
    @Test
    void oneClientDoesNotFillASmallerPeer() throws Exception {
        peer.onDiskOf(20_000_000);
        ChunkId flood = commit(local, TestFrames.ofAnother(1, 1_500, 20_000));
        List<ChunkId> expected = new CopyOnWriteArrayList<>(List.of(flood));
        FrameShipper shipper = expecting(expected);
        shipper.start();
        await("the flood's end", () -> shipper.status().lastError().contains("No space left"));

        ChunkId header = commit(local, TestFrames.piece(2, 20, 20_000));
        expected.add(header);
        await("the backup of another client", () -> peer.holds(header));
        assertThat(peer.holds(flood)).isFalse();
        assertThat(shipper.status().lastError()).contains("No space left");

        peer.onDiskOf(100_000_000);
        await("the flood", () -> peer.holds(flood));
        awaitCaughtUp(shipper);
        await("no complaint", () -> shipper.status().lastError().isEmpty());
    }

    /** As after the peer has swept what a long job had sent. */
    @Test
    void whatIsSentAgainDoesNotFillThePeerEither() throws Exception {
        peer.onDiskOf(4_000_000);
        answersInItsPlace(new MemoryChunkStore(peer.incarnation()));
        ChunkId flood = commit(local, TestFrames.ofAnother(1, 300, 20_000));
        FrameShipper shipper = expecting(List.of(flood));
        shipper.start();
        await("taken", () -> committed(shipper) == 1);
        awaitCaughtUp(shipper);
        answersInItsPlace(peer);

        await("set aside", () -> !shipper.status().unshipped().isEmpty());
        assertThat(peer.usage().freeForReplication())
                .as("half of the last tenth")
                .isGreaterThan(200_000);
    }

    /** In the order of the log the small piece comes last. */
    @Test
    void aBackupOvertakesWhatAnotherClientHasWritten() throws Exception {
        ChunkId flood = commit(local, TestFrames.ofAnother(1, 400));
        ChunkId header = commit(local, TestFrames.piece(2, 1, 1_000));
        FrameShipper shipper = counting(flood, header).start();

        awaitCaughtUp(shipper);
        assertThat(peer.inventory().subList(0, 200))
                .extracting(ChunkStore.TailEntry::id)
                .contains(header);
        assertThat(StoreCatchUpPlan.of(local.inventory(), peer.inventory()).bytes())
                .isZero();
        assertThat(shipper.status().piecesCommitted()).isEqualTo(2);
        await("the end of the catch-up", () -> shipper.status().catchUp().done());
        assertThat(shipper.status().catchUp().bytesMissing())
                .isEqualTo(local.usage().frameBytes());
    }

    /** Each new proof would slow down those before it, and the other site would do nothing else. */
    @Test
    void aProofThatOutlastsItsCallIsNotBegunAgain() throws Exception {
        ChunkId header = commit(local, TestFrames.piece(1, 3, 1_000));
        AtomicInteger proofs = new AtomicInteger();
        CountDownLatch proved = new CountDownLatch(1);
        open.add(proved::countDown);
        answersInItsPlace(watched(call -> {
            if (call.equals("commitPiece")) {
                proofs.incrementAndGet();
                proved.await();
            }
        }));
        FrameShipper first = shipper(local).start();
        await("the proof", () -> proofs.get() == 1);
        first.close();

        FrameShipper second = shipper(local).start();
        await(
                "the second request",
                () -> proofs.get() > 1 || !second.status().unshipped().isEmpty());
        assertThat(proofs).hasValue(1);
        proved.countDown();
        await("the piece", () -> peer.holds(header) && committed(second) == 1);
    }

    private interface Watcher {
        void before(String call) throws Exception;
    }

    /** The peer's store, with somebody who hears of each call first. */
    private ChunkStore watched(Watcher watcher) {
        return (ChunkStore) Proxy.newProxyInstance(
                ChunkStore.class.getClassLoader(), new Class<?>[] {ChunkStore.class}, (_, method, arguments) -> {
                    watcher.before(method.getName());
                    try {
                        return method.invoke(peer, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    /** A stolen client sends a chain of nodes, and commits it when the peer has swept them. */
    @Test
    void aDeepPieceThatThePeerLacksCostsFewCommits() throws Exception {
        options = options(Duration.ofMinutes(5));
        TestFrames.Piece deep = TestFrames.piece(0, 1, 100);
        for (int level = 1; level < 200; level++) {
            append(local, deep.below());
            deep = TestFrames.piece(level, List.of(deep.node()));
        }
        ShipCursor.of(folder.resolve("cursors"), local.incarnation(), peer.incarnation())
                .save(local.durableEnd());
        ChunkId header = commit(local, deep);
        AtomicInteger calls = new AtomicInteger();

        shipper(local, () -> {
                    calls.addAndGet(peer.holds(header) ? 0 : 1); // afterwards it idles
                    return ONE;
                })
                .start();

        await("the piece", () -> peer.holds(header));
        assertThat(calls).as("each call asks for the epoch").hasValueLessThan(50);
    }

    @Test
    void aDeepPieceComesBackFromThePeerInFewQuestions() throws Exception {
        TestFrames.Piece deep = TestFrames.piece(0, 1, 100);
        for (int level = 1; level < 700; level++) {
            append(peer, deep.below());
            deep = TestFrames.piece(level, List.of(deep.node()));
        }
        ChunkId header = commit(peer, deep);
        RemoteRepairSource there = new RemoteRepairSource(
                new StorageClient(channel, WireCodec.contexts(CLUSTER, epoch::get), options.toClientOptions()),
                options);
        AtomicInteger questions = new AtomicInteger();
        FrameRepairer.RemoteStore other = new FrameRepairer.RemoteStore() {
            @Override
            public void read(List<ChunkId> ids, FrameRepairer.Sink sink) throws IOException {
                assertThat(questions.incrementAndGet()).isLessThan(100);
                there.read(ids, sink);
            }

            @Override
            public List<ChunkStore.TailEntry> tail(LogPosition from) throws IOException {
                return there.tail(from);
            }
        };

        assertThat(new FrameRepairer(local, other, _ -> FrameRepairer.Budget.unlimited(local)).repairPiece(header))
                .isEmpty();
        assertThat(local.holds(header)).isTrue();
    }

    @Test
    void aShipperThatIsClosedLeavesNoSessionAtItsPeer() throws Exception {
        options = options(Duration.ofHours(1));
        FrameShipper shipper = shipper(local).start();
        awaitCaughtUp(shipper);
        assertThat(service.openSessionCount()).isOne();
        shipper.close();
        await("the end of its session", () -> service.openSessionCount() == 0);
    }
}
