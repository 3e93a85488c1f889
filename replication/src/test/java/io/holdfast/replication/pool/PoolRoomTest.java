package io.holdfast.replication.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.storage.PoolClient;
import io.holdfast.agent.tls.PeerIdentity;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.gc.GcEffect;
import io.holdfast.replication.ship.TestFrames;
import io.holdfast.standard.PoolMap;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A pool of a and b. A thief leaves out b, whose disk is small, and lets it fetch. */
@Tag("slow")
class PoolRoomTest {
    private static final long DISK = 1_000_000;

    @TempDir Path folder;
    private TestPool pool;
    private TestPool.Member b;
    private TestFrames.Piece flood;

    @BeforeEach
    void start() throws IOException {
        pool = new TestPool(folder, "a", "b");
        pool.wish("a", "b");
        pool.settle();
        b = pool.at("b");
        b.diskBytes = DISK;
        flood = TestFrames.ofAnother(1, ownedByB(1_000, 110, 10_000));
    }

    @AfterEach
    void stop() throws IOException {
        pool.close();
    }

    private List<byte[]> ownedByB(long seed, int count, int bytes) {
        return LongStream.iterate(seed, n -> n + 1)
                .mapToObj(n -> TestFrames.data(n, bytes))
                .filter(frame -> pool.record.map().isOwner("b", Frame.id(frame).prefix()))
                .limit(count)
                .toList();
    }

    private ChunkId withoutB(TestFrames.Piece piece) throws IOException {
        PoolMap alone = PoolMap.of(9, List.of(pool.at("a").address()), PoolMap.RENDEZVOUS);
        PoolClient sender = pool.client(PeerIdentity.STORAGE, "d1", alone);
        try (TestPool.Job job = new TestPool.Job(sender, sender.replicate(UUID.randomUUID()))) {
            job.send(piece.below());
            assertThat(job.commit(piece)).isEmpty();
        }
        return Frame.id(piece.header());
    }

    @Test
    void othersBackUpAndAreLevelledAndGarbageGoes() throws IOException {
        ChunkId thiefs = withoutB(flood);
        ChunkId missed = withoutB(TestFrames.piece(2, ownedByB(2_000, 2, 100)));
        pool.settle();

        assertThat(b.store.holds(thiefs)).isFalse();
        assertThat(b.store.holds(missed)).isTrue();
        assertThat(b.leveller.sentences()).singleElement().asString().contains("has no room");
        assertThat(pool.at("a").leveller.isSound()).isFalse();
        TestFrames.Piece later = TestFrames.piece(3, ownedByB(3_000, 2, 100));
        pool.expired.add(pool.backUp(later));
        pool.collect();
        assertThat(b.store.holds(Frame.id(later.chunks().getFirst()))).isFalse();
        assertThat(flood.chunks()).allMatch(chunk -> pool.at("a").store.holds(Frame.id(chunk)));

        b.diskBytes = 10 * DISK;
        pool.settle();
        assertThat(b.leveller.sentences()).isEmpty();
        assertThat(pool.at("a").leveller.isSound()).isTrue();
        assertThat(pool.holds(flood)).isTrue();
    }

    @Test
    void nobodyLeavesWhileAPieceIsPutOff() throws IOException {
        withoutB(flood);
        pool.wish("b");
        pool.settle();
        assertThat(pool.record.state()).isEqualTo("moving");
    }

    /** It has neither the piece nor its node, and is the only one that has the chunk. */
    @Test
    void whatIsBelowAPieceThatIsPutOffStays() throws IOException {
        withoutB(flood);
        pool.settle();
        byte[] chunk = ownedByB(2_000, 1, 100).getFirst();
        TestFrames.Piece piece = TestFrames.ofAnother(2, List.of(chunk));
        UUID session = UUID.randomUUID();
        b.store.append(session, chunk, 0, chunk.length);
        b.store.sync();
        b.store.release(session);
        pool.at("a").store.append(session, piece.node(), 0, piece.node().length);
        pool.at("a").store.frames(session).appendPiece(piece.header());

        for (int round = 0; round < 3; round++) {
            assertThat(b.collect()).isInstanceOf(GcEffect.Fossilise.class);
        }
        assertThat(b.store.holds(Frame.id(piece.node()))).isFalse();
        assertThat(b.store.holds(Frame.id(chunk))).isTrue();
    }
}
