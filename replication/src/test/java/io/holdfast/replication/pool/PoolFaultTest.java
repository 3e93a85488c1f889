package io.holdfast.replication.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.gc.GcEffect;
import io.holdfast.chunk.gc.StoreVerifier;
import io.holdfast.common.Waits;
import io.holdfast.replication.ship.TestFrames;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Members die, come back empty and rot at the worst moment. At first a is all there is. */
@Tag("slow")
class PoolFaultTest {
    @TempDir
    Path folder;

    private TestPool pool;
    private final TestFrames.Piece piece = TestFrames.piece(1, 30, 200);

    @BeforeEach
    void start() throws IOException {
        pool = new TestPool(folder, "a", "b", "c");
    }

    @AfterEach
    void stop() throws IOException {
        pool.close();
    }

    private void become(String... nodes) {
        pool.wish(nodes);
        pool.settle();
        assertThat(pool.record.state()).isEqualTo("steady");
    }

    private byte[] chunkOf(String node) {
        return piece.chunks().stream()
                .filter(frame -> pool.record.map().isOwner(node, Frame.id(frame).prefix()))
                .findFirst()
                .orElseThrow();
    }

    private void newDisk(String node) throws IOException {
        pool.at(node).kill();
        pool.at(node).disk++;
        pool.at(node).start();
    }

    @Test
    void aNewStoreDoesNotTakeOverFromOneThatItHasNeverHeard() throws IOException {
        pool.backUp(piece);
        pool.at("a").kill();
        pool.wish("b");
        pool.settle();
        assertThat(pool.record.state()).isEqualTo("moving");
        assertThat(pool.at("b").leveller.problems()).anyMatch(s -> s.contains("none of a"));

        pool.at("a").start();
        become("b");
        pool.restores(piece);
    }

    @Test
    void aNewStoreStaysEmptyWhileItsNodeDoesNotKnowOfItsEviction() throws IOException {
        become("a", "b", "c");
        pool.backUp(piece);
        pool.ship(piece);
        TestPool.Member evicted = pool.at("c");
        evicted.stale = pool.record;
        evicted.kill();
        become("a", "b");

        evicted.disk++;
        evicted.start();
        pool.pass(evicted);
        assertThat(evicted.store.usage().frames()).isZero();

        evicted.stale = null;
        become("a", "b", "c");
        assertThat(evicted.store.holds(Frame.id(chunkOf("c")))).isTrue();
    }

    @Test
    void aSilentMemberIsNotLetGoWithABackupThatOnlyItHas() throws IOException {
        become("a", "b");
        pool.at("b").kill();
        pool.stored.add(pool.backUp(piece));
        pool.at("a").kill();
        pool.at("b").start();
        pool.wish("b");
        pool.settle();
        assertThat(pool.record.state()).isEqualTo("moving");
        assertThat(pool.at("b").leveller.problems()).anyMatch(s -> s.contains("lacks 1 of"));

        pool.at("a").start();
        become("b");
        pool.restores(piece);
    }

    @Test
    void aBackupThatExpiresDuringAPassIsNotReportedAsLost() throws IOException {
        pool.stored.add(pool.backUp(piece));
        pool.wish("b");
        pool.at("b").beforeDial = () -> {
            pool.expired.addAll(pool.stored);
            pool.stored.clear();
        };

        boolean complete = pool.at("b").leveller.runPass();

        assertThat(pool.expired).hasSize(1);
        assertThat(pool.at("b").leveller.problems()).isEmpty();
        assertThat(complete).isTrue();
    }

    @Test
    void aSilentMemberIsNotRemovedWithABackupTakenWhileLeaving() throws IOException {
        become("a", "b");
        pool.at("b").kill();
        try (TestPool.Job job = pool.begin(piece, List.of())) {
            pool.at("b").start();
            pool.wish("b");
            pool.settle();
            assertThat(pool.record.state()).isEqualTo("draining");
            job.send(piece.below());
            assertThat(job.commit(piece)).isEmpty();
        }
        pool.stored.add(Frame.id(piece.header()));
        pool.at("a").kill();
        pool.settle();
        assertThat(pool.record.state()).isEqualTo("draining");

        pool.stored.clear(); // an operator has ended it
        become("b");
    }

    @Test
    void nothingIsHandedOverToAMemberThatMayNeverJoin() throws IOException {
        pool.backUp(piece);
        pool.wish("a", "b");
        pool.running().forEach(pool::pass);
        for (int round = 0; round < 3; round++) {
            var _ = pool.at("a").collect();
        }
        become("a");
        pool.restores(piece);
    }

    /** The other site may have lost it. Then no mark lets it go here, and no move must. */
    @Test
    void whatHasExpiredAtThisSiteAloneMovesAlong() throws IOException {
        ChunkId header = pool.backUp(piece);
        pool.expired.add(header);
        pool.spare.add(header);
        become("b", "c");
        pool.at("a").kill();
        pool.restores(piece);

        newDisk("c");
        become("b"); // nobody waits for it
        pool.collect();
        assertThat(pool.at("b").store.inventory()).isEmpty();
    }

    @Test
    void aLostChunkHoldsUpNothingButItsOwnPiece() throws IOException {
        ChunkId header = pool.backUp(piece);
        become("a", "b");
        byte[] lost = chunkOf("b");
        pool.at("a").rot(lost);
        pool.at("b").rot(lost);
        assertThat(pool.at("b").leveller.syncStatus().inSync()).isFalse();
        TestFrames.Piece garbage = TestFrames.ofAnother(2, 10);
        pool.expired.add(pool.backUp(garbage));
        pool.settle();
        pool.collect();

        assertThat(pool.at("b").leveller.problems())
                .singleElement()
                .asString()
                .contains("backup " + new UUID(9, 1) + " of client crit");
        assertThat(pool.at("a").leveller.isHealthy()).isFalse();
        assertThat(garbage.below()).noneMatch(this::isAnywhere);
        assertThat(piece.below())
                .filteredOn(frame -> frame != lost)
                .as("also what it had handed over")
                .allMatch(frame -> pool.at("a").store.holds(Frame.id(frame)));

        become("b", "c");
        pool.at("a").kill();
        pool.collect();
        assertThat(piece.below()).filteredOn(frame -> frame != lost).allMatch(this::isAnywhere);

        pool.expired.add(header);
        pool.settle();
        pool.collect();
        assertThat(piece.below()).noneMatch(this::isAnywhere);
    }

    private boolean isAnywhere(byte[] frame) {
        return pool.running().stream().anyMatch(member -> member.store.holds(Frame.id(frame)));
    }

    @Test
    void nothingIsSweptBelowANodeThatNobodyCanRead() throws IOException {
        become("a", "b");
        pool.backUp(piece);
        pool.at("a").rot(piece.node());
        pool.at("b").rot(piece.node());
        pool.settle();
        pool.collect();
        assertThat(piece.chunks()).allMatch(this::isAnywhere);
    }

    /** It has chunks of a piece that only the other one has kept. */
    @Test
    void aMemberThatHasNotReadTheRecordDoesNotMark() throws IOException {
        become("a", "b");
        try (TestPool.Job job = pool.begin(piece, List.of())) {
            job.send(piece.below());
        }
        pool.at("a").store.frames(UUID.randomUUID()).appendPiece(piece.header());
        pool.at("b").booting = true;
        for (int round = 0; round < 3; round++) {
            assertThat(pool.at("b").collect()).isInstanceOf(GcEffect.Wait.class);
        }
        assertThat(piece.chunks()).allMatch(this::isAnywhere);
    }

    @Test
    void aRestoreGoesOnBelowANodeThatOnlyTheOtherSiteHasWhole() throws IOException {
        become("a", "b");
        pool.backUp(piece);
        pool.ship(piece);
        pool.at("b").kill();
        pool.at("a").rot(piece.node());
        pool.restores(piece);
    }

    @Test
    void aRestoreGoesOnAtAMemberThatHasMissedThePiece() throws IOException {
        become("a", "b");
        pool.at("b").kill();
        pool.backUp(piece);
        pool.ship(piece);
        pool.otherSite.put(Frame.id(piece.header()), piece.header());
        pool.at("a").kill();
        pool.at("b").start();
        pool.restores(piece);
    }

    @Test
    void aMemberThatHasLostItsShareIsNotVerifiedAsWhole() throws Exception {
        become("a", "b");
        ChunkId header = pool.backUp(piece);
        assertThat(verify("b").pieces()).isEmpty();

        newDisk("b");
        pool.stored.add(header);
        assertThat(verify("b").pieces()).containsExactly(header);

        pool.stored.clear(); // the record has forgotten its job
        pool.settle();
        assertThat(verify("b").pieces()).containsExactly(header);
        assertThat(verify("a").pieces()).isEmpty();

        pool.expired.add(header);
        assertThat(verify("b").pieces()).isEmpty();
    }

    private StoreVerifier.Progress verify(String node) throws InterruptedException {
        TestPool.Member member = pool.at(node);
        FrameRepairer repairer = new FrameRepairer(
                member.store, member.leveller.repairSource(), _ -> FrameRepairer.Budget.unlimited(member.store));
        try (StoreVerifier verifier = new StoreVerifier(member.store, repairer, member.leveller::expectedPieces)) {
            UUID run = UUID.randomUUID();
            StoreVerifier.Progress now = Waits.await()
                    .until(() -> verifier.verify(run, List.of(), false).orElseThrow(), StoreVerifier.Progress::ended);
            assertThat(now.problem()).isEmpty();
            return now;
        }
    }
}
