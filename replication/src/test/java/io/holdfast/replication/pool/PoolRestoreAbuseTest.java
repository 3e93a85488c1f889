package io.holdfast.replication.pool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.grpc.Context;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Frame;
import io.holdfast.common.Waits;
import io.holdfast.replication.ship.TestFrames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One restore of his own piece to his machine: an operator's, or an owner's restore test. */
@Tag("slow")
class PoolRestoreAbuseTest {
    @TempDir
    Path folder;

    private TestPool pool;

    @BeforeEach
    void start() throws IOException {
        pool = new TestPool(folder, "a", "b", "c");
        pool.wish("a", "b", "c");
        pool.settle();
    }

    @AfterEach
    void stop() throws IOException {
        pool.close();
    }

    /** An ordinary backup, evenly spread. He reads all of it at b, which fetches the shares of the others for him. */
    @Test
    void aClientsReadsDoNotFillAMember() throws Exception {
        pool.running().forEach(member -> member.diskBytes = 10_000_000);
        TestFrames.Piece his = TestFrames.ofAnother(1, 600, 20_000);
        pool.backUp(his);
        pool.settle();
        long before = pool.at("b").store.usage().frameBytes();
        try (TestPool.Job job = pool.readingAt(his, "b")) {
            List<byte[]> read = new ArrayList<>();
            job.pool()
                    .read(job.session(), his.chunks().stream().map(Frame::id).toList(), (_, frame) -> read.add(frame));
            assertThat(read).hasSize(600);
        }
        long after = pool.at("b").store.usage().frameBytes();
        Throwable victims = catchThrowable(() -> pool.backUp(TestFrames.piece(2, 30, 1_000)));
        assertThat(victims)
                .as("b, a disk of 10,000,000, had %d and has %d bytes", before, after)
                .isNull();
    }

    /** They would be b's, so no bound of his would count them, and a store would take nobody else for half an hour. */
    @Test
    void readsThatHeBreaksOffLeaveNoSessionsAtTheOtherMembers() throws Exception {
        TestFrames.Piece his = TestFrames.ofAnother(1, 600, 20);
        pool.backUp(his);
        pool.settle();
        List<ChunkId> ids = his.chunks().stream().map(Frame::id).toList();
        try (TestPool.Job job = pool.readingAt(his, "b")) {
            for (int i = 0; i < 12; i++) {
                List<ChunkId> some = ids.subList(50 * i, 50 * i + 50);
                Context.CancellableContext call = Context.ROOT.withCancellation();
                CompletableFuture.delayedExecutor(5L + 5 * i, TimeUnit.MILLISECONDS)
                        .execute(call::close);
                call.run(() -> {
                    var _ = catchThrowable(() -> job.pool().read(job.session(), some, (_, _) -> {}));
                });
            }
            // Nor does b take the others for silent.
            job.pool().read(job.session(), ids.subList(0, 50), (_, _) -> {});
        }
        Waits.await(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(openSessions()).isZero());
    }

    private int openSessions() {
        return pool.running().stream()
                .mapToInt(member -> member.service.openSessionCount())
                .sum();
    }

    private static long heap() {
        System.gc();
        System.gc();
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }

    /** b has no room for him, and so lacks his piece. Each of his sessions there is told of 100,000 ids. */
    @Test
    @Tag("seldom")
    void aClientsSessionsDoNotFillAMembersHeap() throws Exception {
        byte[] tiny = TestFrames.data(1, 0);
        List<byte[]> chunks = new ArrayList<>();
        List<byte[]> nodes = new ArrayList<>();
        for (int n = 0; n < 13; n++) {
            List<byte[]> some = new ArrayList<>();
            for (int i = 0; i < 8_000; i++) {
                byte[] another = tiny.clone();
                ByteBuffer.wrap(another).putInt(another.length - 4, n * 8_000 + i);
                some.add(another);
            }
            nodes.add(TestFrames.ofAnother(100 + n, some).node());
            chunks.addAll(some);
        }
        TestFrames.Piece his = TestFrames.ofAnother(1, nodes);
        try (TestPool.Job job = pool.beginAt(his, "a")) {
            job.send(chunks);
            job.send(his.below());
            assertThat(job.commit(his)).isEmpty();
        }
        pool.at("b").diskBytes = 1; // as after he has sent b all that it takes of him
        pool.settle();
        assertThat(pool.at("b").store.holds(Frame.id(his.header()))).isFalse();

        List<ChunkId> manifest = new ArrayList<>(List.of(Frame.id(his.header()), Frame.id(his.node())));
        nodes.forEach(node -> manifest.add(Frame.id(node)));
        long before = heap();
        for (int i = 0; i < 8; i++) {
            TestPool.Job job = pool.readingAt(his, "b");
            job.pool().read(job.session(), manifest, (_, _) -> {});
        }
        assertThat(heap() - before).isLessThan(30 << 20);
    }

    /** At a store that is in no pool, and that the other site has not filled yet. */
    @Test
    void aTicketForNamesReadsNoContentAndItsRefusalsTellNothing() throws Exception {
        try (TestPool single = new TestPool(Files.createDirectory(folder.resolve("single")), "a")) {
            TestFrames.Piece his = TestFrames.ofAnother(1, 10, 20);
            single.ship(his);
            single.otherSite.put(Frame.id(his.header()), his.header());
            single.backUp(TestFrames.piece(2, List.of(his.chunks().get(4))));
            List<byte[]> all = new ArrayList<>(List.of(his.header(), his.node()));
            all.addAll(his.chunks());

            Set<String> answers = new HashSet<>();
            try (TestPool.Job job = single.readingNames(his)) {
                for (byte[] frame : all) {
                    ChunkId id = Frame.id(frame);
                    Throwable refused = catchThrowable(() -> job.pool().read(job.session(), List.of(id), (_, _) -> {}));
                    answers.add(String.valueOf(refused).replace(id.toString(), "ID"));
                }
            }
            assertThat(answers).singleElement().asString().contains("not in this store");
        }
    }
}
