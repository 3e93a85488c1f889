package io.holdfast.replication.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.gc.GcEffect;
import io.holdfast.chunk.memory.MemoryChunkStore;
import io.holdfast.common.Waits;
import io.holdfast.replication.ship.FrameShipper;
import io.holdfast.replication.ship.ShipOptions;
import io.holdfast.replication.ship.ShipPriorities;
import io.holdfast.replication.ship.TestFrames;
import io.holdfast.standard.PoolMap;
import io.holdfast.storage.client.PoolClient;
import io.holdfast.transport.tls.PeerIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A pool of a and b. A thief leaves out b, whose disk is small, and lets it fetch. */
@Tag("slow")
class PoolFreeSpaceTest {
    private static final long DISK = 1_000_000;

    @TempDir
    Path folder;

    private TestPool pool;
    private TestPool.Member b;
    private TestFrames.Piece flood;

    @BeforeEach
    void start() throws IOException {
        pool = new TestPool(folder, "a", "b", "c");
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
        PoolClient sender = pool.client(PeerIdentity.STORAGE_ROLE, "d1", alone);
        try (TestPool.Job job = new TestPool.Job(sender, sender.openReplicationSession(UUID.randomUUID()))) {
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
        assertThat(b.leveller.problems()).singleElement().asString().contains("has no space");
        assertThat(pool.at("a").leveller.isHealthy()).isFalse();
        TestFrames.Piece later = TestFrames.piece(3, ownedByB(3_000, 2, 100));
        pool.expired.add(pool.backUp(later));
        pool.collect();
        assertThat(b.store.holds(Frame.id(later.chunks().getFirst()))).isFalse();
        assertThat(flood.chunks()).allMatch(chunk -> pool.at("a").store.holds(Frame.id(chunk)));

        b.diskBytes = 10 * DISK;
        pool.settle();
        assertThat(b.leveller.problems()).isEmpty();
        assertThat(pool.at("a").leveller.isHealthy()).isTrue();
        assertThat(pool.holds(flood)).isTrue();
    }

    /** The way home of a storage asks this. */
    @Test
    void aPieceWithoutRoomIsADoubtUntilItsClientIsRevoked() throws IOException {
        withoutB(flood);
        pool.settle();
        assertThat(doubts()).containsExactly("storage b of the pool, which lacks chunks");
        pool.revoked.add(PieceHeader.parse(flood.header()).record().client());
        pool.settle();
        assertThat(doubts()).isEmpty();
    }

    private List<String> doubts() {
        return PoolSyncStatus.integrityDoubts(
                pool.record, Map.of("a", pool.at("a").leveller.syncStatus(), "b", b.leveller.syncStatus()));
    }

    @Test
    void nobodyLeavesWhileAPieceIsPutOff() throws IOException {
        withoutB(flood);
        pool.wish("b");
        pool.settle();
        assertThat(pool.record.state()).isEqualTo("moving");
    }

    /** Its earlier backup is put off, too, since the flood has taken its client's room. */
    @Test
    void aMemberLeavesOnceTheClientIsRevokedAndItsFloodIsEnded() throws IOException {
        ChunkId thiefs = withoutB(flood);
        pool.settle();
        TestFrames.Piece earlier = TestFrames.ofAnother(2, ownedByB(2_000, 2, 100));
        withoutB(earlier);
        UUID client = PieceHeader.parse(flood.header()).record().client();
        pool.revoked.add(client);
        pool.wish("b");
        pool.settle();
        assertThat(pool.record.state()).isEqualTo("moving");

        pool.givenUp.put(thiefs, client);
        pool.settle();
        assertThat(pool.record.state()).isEqualTo("steady");
        pool.at("a").kill();
        pool.restores(earlier);
        pool.backUp(TestFrames.piece(3, ownedByB(3_000, 2, 10_000)));
    }

    @Test
    void aLockedPieceOfARevokedClientKeepsAMemberThatAnswersAndNoLostOne() throws IOException {
        b.diskBytes = 0;
        TestFrames.Piece locked =
                TestFrames.lockedOfAnother(2, TestFrames.piece(2, 30, 100).chunks());
        ChunkId header = withoutB(locked);
        pool.settle();
        b.diskBytes = b.store.usage().frameBytes() + 1;
        pool.wish("b");
        pool.revoked.add(PieceHeader.parse(locked.header()).record().client());
        pool.settle();
        assertThat(pool.record.state()).isEqualTo("moving");

        pool.ship(locked);
        pool.at("a").kill();
        pool.wish("b", "c");
        pool.settle();
        assertThat(pool.record.state()).isEqualTo("steady");
        assertThat(b.leveller.lacksShareOf(header))
                .as("the other site must keep it")
                .isTrue();

        b.diskBytes = 0;
        pool.settle();
        assertThat(b.leveller.lacksShareOf(header)).isFalse();
        assertThat(pool.holds(locked)).isTrue();
    }

    @Test
    void aPieceUnderAHoldKeepsAMemberAndStatusSaysHowToGoOn() throws IOException {
        b.diskBytes = 0;
        pool.held.add(withoutB(TestFrames.ofAnother(2, 30, 100)));
        pool.settle();
        b.diskBytes = b.store.usage().frameBytes() + 1;
        pool.revoked.add(PieceHeader.parse(flood.header()).record().client());
        pool.wish("b");
        pool.settle();
        assertThat(pool.record.state()).isEqualTo("moving");
        List<String> notes = b.leveller.notes();

        pool.at("a").kill();
        pool.settle();
        assertThat(pool.record.state()).isEqualTo("steady");
        assertThat(notes).singleElement().asString().contains("client crit", "stop that member");
    }

    @Test
    void aLostMemberIsReplacedThatAloneHadSuchAPiece() throws IOException {
        ChunkId header = withoutB(flood);
        pool.held.add(header);
        pool.stored.add(header);
        pool.settle();
        pool.at("a").kill();
        pool.wish("b", "c");
        pool.settle();
        assertThat(pool.record.state()).isEqualTo("moving");
        pool.revoked.add(PieceHeader.parse(flood.header()).record().client());
        pool.settle();
        assertThat(pool.record.state()).isEqualTo("steady");
    }

    @Test
    void aRevokedClientsPieceThatIsNoBackupKeepsNobody() throws IOException {
        pool.nobodys.add(withoutB(TestFrames.lockedOfAnother(2, flood.chunks())));
        pool.wish("b");
        pool.settle();
        assertThat(pool.record.state()).isEqualTo("moving");
        pool.revoked.add(PieceHeader.parse(flood.header()).record().client());
        pool.settle();
        assertThat(pool.record.state()).isEqualTo("steady");
    }

    @Test
    void aPieceThatIsPutOffHasNoOtherWalkedAgain() throws IOException {
        TestFrames.Piece victims = TestFrames.piece(2, 5, 20);
        pool.backUp(victims);
        withoutB(flood);
        pool.settle();
        List<ChunkId> read = new ArrayList<>();
        b.reads = read::add;
        pool.pass(b);
        assertThat(read).doesNotContain(Frame.id(victims.node()));
        assertThat(b.leveller.problems()).singleElement().asString().contains("has no space");
    }

    @Test
    void whatIsPutOffOfARevokedClientPutsNoBackupInDoubt() throws IOException {
        withoutB(flood);
        pool.revoked.add(PieceHeader.parse(flood.header()).record().client());
        pool.at("c").diskBytes = DISK / 10;
        pool.wish("a", "b", "c");
        pool.settle();
        assertThat(pool.record.state()).isEqualTo("steady");
        assertThat(pool.at("c").leveller.notes()).singleElement().asString().contains("has no space");
        assertThat(pool.running())
                .allMatch(member -> member.leveller.problems().isEmpty() && member.leveller.isHealthy());
        pool.collect();
        pool.restores(flood);
    }

    @Test
    void aMemberJoinsWhileAPieceIsPutOff() throws IOException {
        b.diskBytes = DISK / 4;
        ChunkId thiefs = withoutB(flood);
        pool.wish("a", "b", "c");
        pool.settle();
        assertThat(pool.record.state()).isEqualTo("steady");
        assertThat(b.store.holds(thiefs)).isFalse();

        pool.collect();
        assertThat(pool.at("c").collect()).isInstanceOf(GcEffect.Fossilise.class);
        pool.restores(flood);

        b.diskBytes = 10 * DISK;
        pool.settle();
        assertThat(pool.holds(flood)).isTrue();
    }

    @Test
    void nobodyJoinsWithoutRoom() throws IOException {
        b.diskBytes = 0;
        pool.backUp(flood);
        pool.at("c").diskBytes = DISK / 10;
        pool.wish("a", "b", "c");
        pool.settle();
        assertThat(pool.record.state()).isEqualTo("moving");
    }

    /** The other site has chunks that b owns, and ships until it has to wait or b has all. */
    private void shipToPool() throws Exception {
        List<byte[]> chunks = flood.chunks();
        MemoryChunkStore far = new MemoryChunkStore(UUID.randomUUID());
        UUID session = UUID.randomUUID();
        for (byte[] chunk : chunks) {
            far.append(session, chunk, 0, chunk.length);
        }
        far.sync();
        try (FrameShipper shipper = new FrameShipper(
                far,
                "pool",
                pool.client(PeerIdentity.STORAGE_ROLE, "d1", pool.record.map()),
                () -> TestPool.ONE,
                Files.createDirectories(folder.resolve("cursor")),
                ShipOptions.DEFAULT,
                ShipPriorities.expecting(List::of),
                InstantSource.system(),
                System::nanoTime)) {
            shipper.start();
            Waits.await()
                    .until(() -> shipper.status().lastError().contains("No space left")
                            || b.store.holds(Frame.id(chunks.getLast())));
            shipper.pause();
            Waits.await().alias("all that was sent is there").until(() -> b.service.openSessionCount() == 0);
        }
    }

    @Test
    @Timeout(60)
    void whatComesBackFromTheOtherSiteLeavesRoomForClients() throws Exception {
        shipToPool();
        assertThat(DISK - b.store.usage().frameBytes()).isBetween(DISK / 10, DISK / 5);
        pool.backUp(TestFrames.piece(3, ownedByB(3_000, 2, 10_000)));
    }

    /** It has neither the piece nor its node, and is the only one that has the chunk. */
    @Test
    void whatIsBelowAPieceThatIsPutOffStays() throws IOException {
        withoutB(flood);
        pool.settle();
        b.diskBytes = b.store.usage().frameBytes();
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
