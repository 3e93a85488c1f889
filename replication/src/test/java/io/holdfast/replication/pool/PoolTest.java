package io.holdfast.replication.pool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.gc.GcEffect;
import io.holdfast.replication.ship.TestFrames;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolResource;
import io.holdfast.storage.client.PoolClient;
import io.holdfast.transport.tls.PeerIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A pool of a, b and c; d waits to be named. */
@Tag("slow")
class PoolTest {
    private static final int CHUNKS = 60;

    @TempDir
    Path folder;

    private TestPool pool;
    private final TestFrames.Piece piece = TestFrames.piece(1, CHUNKS, 200);

    @BeforeEach
    void start() throws IOException {
        pool = new TestPool(folder, "a", "b", "c", "d");
        pool.wish("a", "b", "c");
        pool.settle();
        assertThat(pool.record.state()).isEqualTo("steady");
    }

    @AfterEach
    void stop() throws IOException {
        pool.close();
    }

    private List<byte[]> shareOf(String node, List<byte[]> frames) {
        return frames.stream()
                .filter(frame -> pool.record.map().isOwner(node, Frame.id(frame).prefix()))
                .toList();
    }

    private static List<ChunkId> ids(List<byte[]> frames) {
        return frames.stream().map(Frame::id).toList();
    }

    private void assertEachHasItsShareAlone(List<byte[]> chunks) throws IOException {
        for (String node : pool.record.map().nodes()) {
            assertThat(pool.at(node).store.inventory().stream()
                            .filter(frame -> frame.kind() == FrameKind.DATA)
                            .map(ChunkStore.TailEntry::id))
                    .as(node)
                    .isNotEmpty()
                    .containsExactlyInAnyOrderElementsOf(ids(shareOf(node, chunks)));
        }
    }

    private void assertNobodyHas(TestFrames.Piece refused) {
        assertThat(pool.running()).noneMatch(member -> member.store.holds(Frame.id(refused.header())));
    }

    @Test
    void chunksGoToTheirOwnersAndManifestsToAll() throws IOException {
        ChunkId header = pool.backUp(piece);
        List<ChunkId> asked = List.of(Frame.id(piece.node()), header);
        assertThat(pool
                        .client(PeerIdentity.NODE_ROLE, "l1", pool.record.map())
                        .missingPieces(UUID.randomUUID(), asked)
                        .stream())
                .containsExactly(0);
        assertEachHasItsShareAlone(piece.chunks());
        for (String node : List.of("a", "b", "c")) {
            assertThat(pool.at(node).store.holds(header) && pool.at(node).store.holds(Frame.id(piece.node())))
                    .isTrue();
        }
        assertThat(pool.holds(piece)).isTrue();
        pool.restores(piece);
    }

    @Test
    void noMemberKeepsAPieceOfWhichOneLacksAChunk() throws IOException {
        try (TestPool.Job job = pool.begin(piece, List.of())) {
            job.send(piece.below().subList(1, CHUNKS + 1));
            assertThat(job.commit(piece))
                    .containsExactly(Frame.id(piece.chunks().getFirst()));
        }
        assertNobodyHas(piece);
    }

    /** No member that lacks the node misses anything of its own. */
    @Test
    void aNodeThatOnlyItsOwnerHasHidesNoChunks() throws IOException {
        ChunkId node = Frame.id(piece.node());
        PoolMap.Member owner = pool.record.map().owner(node.prefix(), Set.of());
        UUID session = UUID.randomUUID();
        for (byte[] frame : shareOf(owner.node(), piece.below())) {
            pool.at(owner.node()).store.append(session, frame, 0, frame.length);
        }
        PoolClient shipper = pool.client(PeerIdentity.STORAGE_ROLE, "d1", pool.record.map());
        try (TestPool.Job job = new TestPool.Job(shipper, shipper.openReplicationSession(session))) {
            assertThat(job.commit(piece)).containsExactly(node);
            assertNobodyHas(piece);
            job.send(piece.below());
            assertThat(job.commit(piece)).isEmpty();
        }
        pool.restores(piece);
    }

    @Test
    void aThiefIsToldNothingOfAnothersChunksAndCompletesNoPieceWithThem() throws IOException {
        ChunkId victims = pool.backUp(piece);
        TestFrames.Piece guess = TestFrames.ofAnother(1, CHUNKS, 200);
        try (TestPool.Job job = pool.begin(guess, List.of(victims))) {
            assertThat(job.pool()
                            .declareBasePieces(job.session(), List.of(victims))
                            .isEmpty())
                    .isTrue();
            assertThat(job.pool().missing(job.session(), ids(piece.chunks())).cardinality())
                    .isEqualTo(CHUNKS);
            job.send(List.of(guess.node()));
            job.send(shareOf("a", guess.chunks()));
            job.send(shareOf("b", guess.chunks()));
            assertThat(job.commit(guess)).containsExactlyInAnyOrderElementsOf(ids(shareOf("c", guess.chunks())));
        }
        assertThat(pool.holds(guess)).isFalse();
        assertNobodyHas(guess);
    }

    @Test
    void whileAMemberIsSilentBackupsBuildOnEachOther() throws IOException {
        ChunkId before = pool.backUp(piece);
        pool.at("c").kill();
        pool.settle();
        TestFrames.Piece first = TestFrames.piece(2, piece.chunks());
        ChunkId without = pool.backUp(first, before);
        try (TestPool.Job job = pool.begin(TestFrames.piece(3, 1, 1), List.of(without))) {
            assertThat(job.pool()
                            .declareBasePieces(job.session(), List.of(without))
                            .get(0))
                    .isTrue();
            assertThat(job.pool().missing(job.session(), ids(first.below())).isEmpty())
                    .isTrue();
        }
    }

    @Test
    void aRestoreReadsNothingButItsPieceAtAnyMember() throws IOException {
        TestFrames.Piece other = TestFrames.ofAnother(2, 3);
        pool.backUp(piece);
        pool.backUp(other);
        pool.ship(other);
        try (TestPool.Job job = pool.reading(piece)) {
            for (ChunkId id : ids(other.below())) {
                assertThatThrownBy(() -> job.pool().read(job.session(), id))
                        .hasMessageContaining("is not in this store");
            }
        }
    }

    @Test
    void aStolenStorageOfTheOtherSiteVouchesForNoShare() throws IOException {
        PoolMap made =
                PoolMap.of(9, List.of(pool.at("a").address(), pool.at("d").address()), PoolMap.RENDEZVOUS);
        pool.at("d").stale = new PoolResource(pool.record.storage(), made, Optional.empty(), List.of());
        PoolClient shipper = pool.client(PeerIdentity.STORAGE_ROLE, "d", made);
        try (TestPool.Job job = new TestPool.Job(shipper, shipper.openReplicationSession(UUID.randomUUID()))) {
            job.send(piece.below());
            var _ = job.commit(piece);
        }
        assertThat(pool.at("a").store.holds(Frame.id(piece.header()))).isFalse();
    }

    @Test
    void aBackupOutlivesAMemberAndThatOneGetsItsShareWhenItIsBack() throws IOException {
        try (TestPool.Job job = pool.begin(piece, List.of())) {
            job.send(piece.below());
            pool.at("c").kill();
            assertThat(job.commit(piece)).containsExactlyInAnyOrderElementsOf(ids(shareOf("c", piece.chunks())));
            job.send(piece.below());
            assertThat(job.commit(piece)).isEmpty();
        }
        pool.restores(piece);
        assertThat(pool.at("a").collect()).isInstanceOf(GcEffect.Wait.class);

        pool.at("c").start();
        pool.restores(piece);
        pool.settle();
        pool.collect();
        assertEachHasItsShareAlone(piece.chunks());
        pool.restores(piece);
    }

    /** It was level when it looked last, and has missed a piece since. */
    @Test
    void aMemberSweepsNoChunkOfAPieceThatOnlyTheOthersHave() throws IOException {
        try (TestPool.Job job = pool.begin(piece, List.of())) {
            job.send(piece.below());
        }
        UUID session = UUID.randomUUID();
        pool.at("a").store.frames(session).appendPiece(piece.header());
        pool.at("a").store.release(session);
        for (int round = 0; round < 3; round++) {
            assertThat(pool.at("c").collect()).isInstanceOf(GcEffect.Fossilise.class);
        }
        assertEachHasItsShareAlone(piece.chunks());
    }

    @Test
    void aStandInKeepsAChunkUntilItsOwnerHasIt() throws IOException {
        PoolMap without = PoolMap.of(9, List.of(pool.at("a").address()), PoolMap.RENDEZVOUS);
        PoolClient shipper = pool.client(PeerIdentity.STORAGE_ROLE, "d1", without);
        try (TestPool.Job job = new TestPool.Job(shipper, shipper.openReplicationSession(UUID.randomUUID()))) {
            job.send(piece.below());
            assertThat(job.commit(piece)).isEmpty();
        }
        for (int round = 0; round < 3; round++) {
            assertThat(pool.at("a").collect()).isInstanceOf(GcEffect.Fossilise.class);
        }
        assertThat(pool.at("a").chunks()).isEqualTo(CHUNKS);
        pool.settle();
        pool.collect();
        assertEachHasItsShareAlone(piece.chunks());
    }

    @Test
    void aLostMembersChunksComeFromTheOtherSite() throws IOException {
        pool.backUp(piece);
        pool.at("c").kill();
        assertThat(pool.holds(piece)).isFalse();
        pool.wish("a", "b");
        pool.settle();
        assertThat(pool.record.state()).isEqualTo("moving");
        assertThat(pool.at("a").leveller.problems())
                .anyMatch(s -> s.contains("storage c of its pool does not answer"))
                .anyMatch(s -> s.contains("of backup " + new UUID(9, 1)));

        pool.ship(piece);
        pool.restores(piece);
        pool.settle();
        assertThat(pool.record.members()).hasSize(2);
        pool.otherSite.clear();
        assertThat(pool.holds(piece)).isTrue();
        assertThat(pool.at("a").leveller.problems()).isEmpty();
    }

    @Test
    void aNewDiskIsFilled() throws IOException {
        pool.backUp(piece);
        pool.ship(piece);
        pool.at("b").kill();
        pool.at("b").disk++;
        pool.at("b").start();
        assertThat(pool.holds(piece)).isFalse();
        assertThat(pool.at("b").leveller.isHealthy()).isFalse();
        pool.settle();
        assertEachHasItsShareAlone(piece.chunks());
        assertThat(pool.holds(piece)).isTrue();
    }

    @Test
    void nobodyLeavesWhileABackupSendsToIt() throws IOException {
        try (TestPool.Job job = pool.begin(piece, List.of())) {
            job.send(piece.below());
            pool.wish("a", "b", "d");
            pool.settle();
            assertThat(pool.record.state()).isEqualTo("draining");
            assertThat(job.commit(piece)).isEmpty();
        }
        pool.settle();
        assertThat(pool.record.state()).isEqualTo("steady");
        pool.at("c").kill();
        pool.collect();
        assertEachHasItsShareAlone(piece.chunks());
    }

    @Test
    void whatHasExpiredGoesEverywhereAndIsNotFetchedBack() throws IOException {
        pool.expired.add(pool.backUp(piece));
        pool.settle();
        pool.collect();
        pool.settle();
        for (TestPool.Member member : pool.running()) {
            assertThat(member.store.inventory()).isEmpty();
        }
    }

    @Test
    void aStoreWithPiecesOfItsOwnDoesNotJoin() throws IOException {
        UUID session = UUID.randomUUID();
        for (byte[] frame : piece.below()) {
            pool.at("d").store.append(session, frame, 0, frame.length);
        }
        assertThat(pool.at("d").store.commitPiece(session, piece.header())).isEmpty();
        pool.wish("a", "b", "c", "d");
        pool.settle();
        assertThat(pool.record.state()).isEqualTo("moving");
        assertThat(pool.at("d").leveller.problems()).singleElement().asString().contains("which the pool does not");
    }

    /** Nothing is at the other site, so no lost chunk comes back unseen. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void noChunkOfALivePieceIsEverLost(long seed) throws IOException {
        SplittableRandom random = new SplittableRandom(seed);
        List<TestFrames.Piece> live = new ArrayList<>();
        for (int step = 0; step < Integer.getInteger("steps", 120); step++) {
            TestPool.Member one = pool.at(String.valueOf((char) ('a' + random.nextInt(4))));
            int what = random.nextInt(12);
            if (!one.up) {
                one.start();
            } else if (what == 0 && pool.running().size() == 4) {
                one.kill();
            } else if (what == 1 && random.nextBoolean()) {
                pool.wish(Stream.of("a", "b", "c", "d")
                        .filter(node -> node.equals("a") || node.equals("b") || random.nextBoolean())
                        .toArray(String[]::new));
            } else if (what == 2) {
                one.stale = one.stale == null && random.nextBoolean() ? pool.record : null;
            } else if (what == 3 && !live.isEmpty()) {
                pool.expired.add(
                        Frame.id(live.remove(random.nextInt(live.size())).header()));
            } else if (what <= 5) {
                live.add(backUpBeside(random, 100 + step, live));
            } else if (what <= 8) {
                pool.running().forEach(pool::pass);
                pool.step();
            } else if (pool.record.member(one.node).isPresent()) {
                var _ = one.collect();
            }
            if (pool.running().size() == 4) {
                for (TestFrames.Piece whole : live) {
                    assertThat(ids(whole.below()))
                            .as("seed %d, step %d", seed, step)
                            .allMatch(id -> pool.record.members().stream()
                                    .anyMatch(member ->
                                            pool.at(member.node()).store.holds(id)));
                }
            }
        }
        assertThat(live).isNotEmpty();
    }

    /** A backup that shares chunks with earlier ones; a member marks between its frames and its commit. */
    private TestFrames.Piece backUpBeside(SplittableRandom random, long seed, List<TestFrames.Piece> before)
            throws IOException {
        TestFrames.Piece next = TestFrames.piece(
                seed,
                random.ints(0, 80)
                        .distinct()
                        .limit(20)
                        .mapToObj(n -> TestFrames.data(n, 100))
                        .toList());
        try (TestPool.Job job = pool.begin(
                next, before.stream().map(one -> Frame.id(one.header())).toList())) {
            job.send(next.below());
            if (pool.at("a").up) {
                var _ = pool.at("a").collect();
            }
            for (int pass = 0; !job.commit(next).isEmpty(); pass++) {
                assertThat(pass).isLessThan(3);
                job.send(next.below());
            }
        }
        return next;
    }
}
