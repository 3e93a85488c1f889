package io.holdfast.replication.pool;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall;
import io.grpc.MethodDescriptor;
import io.holdfast.agent.proto.v1.CommitPieceRequest;
import io.holdfast.agent.proto.v1.HaveRequest;
import io.holdfast.agent.proto.v1.OpenSessionRequest;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.memory.MemoryChunkStore;
import io.holdfast.common.Waits;
import io.holdfast.replication.ship.FrameShipper;
import io.holdfast.replication.ship.ShipOptions;
import io.holdfast.replication.ship.ShipPriorities;
import io.holdfast.replication.ship.TestFrames;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The pool is the other site's. The proofs of a thief's pieces take as long as the test likes. */
@Tag("slow")
@Timeout(120)
class PoolShippingTest implements ClientInterceptor {
    private static final Duration SOON = Duration.ofMillis(50);

    @TempDir
    Path folder;

    private final MemoryChunkStore local = new MemoryChunkStore(UUID.randomUUID());
    private final Set<ChunkId> thiefs = ConcurrentHashMap.newKeySet();
    private final AtomicInteger begun = new AtomicInteger();
    private final AtomicInteger opened = new AtomicInteger();
    private final Set<ChunkId> offered = ConcurrentHashMap.newKeySet();
    private final CountDownLatch proven = new CountDownLatch(1);

    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
        return new ForwardingClientCall.SimpleForwardingClientCall<>(next.newCall(method, options)) {
            @Override
            public void sendMessage(Q message) {
                if (message instanceof CommitPieceRequest commit
                        && thiefs.contains(Frame.id(commit.getFrame().toByteArray()))) {
                    begun.incrementAndGet();
                    Uninterruptibles.awaitUninterruptibly(proven);
                }
                if (message instanceof OpenSessionRequest) {
                    opened.incrementAndGet();
                } else if (message instanceof HaveRequest have) {
                    offered.addAll(WireCodec.chunkIds(have.getIds(), Integer.MAX_VALUE));
                }
                super.sendMessage(message);
            }
        };
    }

    private ChunkId commit(TestFrames.Piece piece) throws IOException {
        UUID session = UUID.randomUUID();
        for (byte[] frame : piece.below()) {
            local.append(session, frame, 0, frame.length);
        }
        assertThat(local.commitPiece(session, piece.header())).isEmpty();
        return Frame.id(piece.header());
    }

    private void awaitSessions(int more) {
        int until = opened.get() + 2 * more; // one at each member
        Waits.await().until(() -> opened.get() >= until);
    }

    private FrameShipper shipperTo(TestPool pool, Duration retryInterval, List<ChunkId> expected) throws IOException {
        Duration second = Duration.ofSeconds(1);
        return new FrameShipper(
                local,
                "dr",
                pool.through(this),
                () -> TestPool.ONE,
                Files.createDirectories(folder.resolve("cursor")),
                new ShipOptions(64, 1 << 20, SOON, second, second.multipliedBy(60), SOON, SOON, retryInterval, second),
                ShipPriorities.expecting(() -> expected),
                InstantSource.system(),
                System::nanoTime);
    }

    /** Starts the shipper while the whole pool is down, and then member a alone. */
    private static void returnWithOneMember(TestPool pool, FrameShipper shipper) throws IOException {
        pool.at("a").kill();
        pool.at("b").kill();
        shipper.start();
        Waits.await().until(() -> !shipper.status().lastError().isEmpty());
        pool.at("a").start();
    }

    @Test
    void theFirstMemberToReturnIsNotSentWhatALaterOneHas() throws Exception {
        TestFrames.Piece piece = TestFrames.piece(1, 40, 100);
        commit(piece);
        try (TestPool pool = new TestPool(folder, "a", "b")) {
            pool.wish("a", "b");
            pool.settle();
            pool.backUp(piece);
            long share = pool.at("a").chunks();
            try (FrameShipper shipper = shipperTo(pool, Duration.ofMinutes(1), List.of())) {
                returnWithOneMember(pool, shipper);
                Waits.await()
                        .until(() -> shipper.status().lagFrames() == 0
                                || shipper.status().lastError().contains("Waits for b"));
                pool.at("b").start();

                Waits.await().until(() -> shipper.status().lagFrames() == 0);
                assertThat(shipper.status().bytesMoved()).isZero();
                assertThat(pool.at("a").chunks()).isEqualTo(share);
            }
        }
    }

    @Test
    void aMemberThatDoesNotReturnOnlyDelaysShipping() throws Exception {
        ChunkId piece = commit(TestFrames.piece(1, 40, 100));
        try (TestPool pool = new TestPool(folder, "a", "b")) {
            pool.wish("a", "b");
            pool.settle();
            try (FrameShipper shipper = shipperTo(pool, SOON, List.of())) {
                returnWithOneMember(pool, shipper);

                Waits.await().until(() -> pool.at("a").store.holds(piece));
                assertThat(pool.at("a").chunks()).isEqualTo(40);
            }
        }
    }

    @Test
    void aLongProofHoldsUpItsOwnClientAlone() throws Exception {
        for (int seed = 1; seed <= 3; seed++) {
            thiefs.add(commit(TestFrames.ofAnother(seed, 2)));
        }
        ChunkId victims = commit(TestFrames.piece(9, 4, 100));
        try (TestPool pool = new TestPool(folder, "a", "b")) {
            pool.wish("a", "b");
            pool.settle();
            try (FrameShipper shipper = shipperTo(pool, Duration.ofSeconds(1), List.copyOf(thiefs))) {
                shipper.start();

                Waits.await().until(() -> pool.at("a").store.holds(victims) && begun.get() > 0);
                assertThat(begun).hasValue(1);
                assertThat(shipper.status().unshipped())
                        .extracting(piece -> piece.piece())
                        .containsAll(thiefs);

                // What is offered again with each session, the other site never sweeps.
                Waits.await().until(() -> shipper.status().lagFrames() == 0);
                awaitSessions(1);
                offered.clear();
                awaitSessions(2);
                assertThat(offered).isNotEmpty().isSubsetOf(thiefs);

                proven.countDown();
                Waits.await().until(() -> thiefs.stream().allMatch(pool.at("b").store::holds));
                Waits.await().until(() -> shipper.status().unshipped().isEmpty());
                shipper.pause();
                Waits.await().until(() -> pool.at("a").service.openSessionCount() == 0);
            } finally {
                proven.countDown();
            }
        }
    }
}
