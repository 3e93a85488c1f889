package io.holdfast.replication.pool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.proto.v1.OpenSessionRequest.Purpose;
import io.holdfast.agent.proto.v1.Ticket;
import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.replication.ship.TestFrames;
import io.holdfast.storage.client.StorageTarget;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What one compromised client cannot do to a pool of a, b and c, and which pieces a backup builds on there. */
@Tag("slow")
class PoolCompromisedClientTest {
    @TempDir
    Path folder;

    private TestPool pool;
    private final TestFrames.Piece guess = TestFrames.ofAnother(1, 30, 20);
    private final ChunkId header = Frame.id(guess.header());
    private final ChunkId node = Frame.id(guess.node());
    private long jobs = 100;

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

    private TestPool.Job nextJob(String... at) throws IOException {
        return pool.beginAt(TestFrames.ofAnother(jobs++, 1), at);
    }

    private static boolean knows(TestPool.Job job, ChunkId piece) throws IOException {
        return job.pool().declareBasePieces(job.session(), List.of(piece)).get(0);
    }

    /** How many of the guesses a job is told to be there, once it has named the piece. */
    private int told(TestPool.Job job, ChunkId piece) throws IOException {
        var _ = knows(job, piece);
        List<ChunkId> ids = guess.chunks().stream().map(Frame::id).toList();
        return ids.size() - job.pool().missing(job.session(), ids).cardinality();
    }

    /** Takes c out; the others have none of its chunks yet. */
    private void changeOwners() throws IOException {
        pool.wish("a", "b");
        pool.settle();
    }

    @Test
    void nobodyKeepsAPieceWhoseShareWasLetGoAfterItsProof() throws Exception {
        List<String> order = new ArrayList<>(List.of("a", "b", "c"));
        String asked = pool.record.map().owner(header.prefix(), Set.of()).node();
        order.remove(asked);
        String other = order.getFirst();
        UUID id = PieceHeader.parse(guess.header()).job();
        CompletableFuture<Void> walked = new CompletableFuture<>();
        try (TestPool.Job job = pool.begin(guess, List.of())) {
            job.send(guess.below());
            pool.at(other).reads = _ -> walked.complete(null);
            pool.at(asked).reads = _ -> {
                pool.at(asked).reads = _ -> {};
                walked.join();
                // Waits for the client's turn there, so the proof is over.
                assertThat(missingAt(job, other)).isFalse();
                var _ = pool.at(other).service.endJobs(List.of(id));
            };
            assertThat(job.commit(guess)).isNotEmpty();
        }
        assertThat(pool.running()).noneMatch(member -> member.store.holds(header));
    }

    private boolean missingAt(TestPool.Job job, String member) {
        ChunkId own = guess.chunks().stream()
                .map(Frame::id)
                .filter(id -> pool.record.map().isOwner(member, id.prefix()))
                .findFirst()
                .orElseThrow();
        try {
            return job.pool().missing(job.session(), List.of(own)).get(0);
        } catch (RemoteException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void oneQuestionWalksFewManifestsAndEachOnce() throws IOException {
        List<ChunkId> pieces = new ArrayList<>(Collections.nCopies(500, pool.backUp(guess)));
        for (int i = 0; i < 8; i++) {
            pieces.add(pool.backUp(TestFrames.ofAnother(10 + i, 1, 1)));
        }
        AtomicInteger reads = new AtomicInteger();
        pool.at("a").reads = id -> reads.addAndGet(id.equals(node) ? 1 : 0);
        try (TestPool.Job job = nextJob("a", "b", "c")) {
            assertThat(job.pool().declareBasePieces(job.session(), pieces).nextClearBit(0))
                    .isEqualTo(507);
        }
        assertThat(reads).as("for the view, and for the proof").hasValue(2);
    }

    /** A catalog asks this of each row in turn, and a manifest can take minutes to walk. */
    @Test
    void whetherAPieceIsKeptIsAnsweredWithoutAWalk() throws IOException {
        StorageTarget leader = pool.client(PeerIdentity.NODE_ROLE, "l1", pool.record.map());
        assertThat(leader.hasCommitted(UUID.randomUUID(), header)).isFalse();
        pool.backUp(guess);
        AtomicInteger reads = new AtomicInteger();
        pool.running().forEach(member -> member.reads = _ -> reads.incrementAndGet());
        pool.at("b").kill();
        assertThat(leader.hasCommitted(UUID.randomUUID(), header)).isTrue();
        assertThat(reads).hasValue(0);
        assertThat(leader.hasCommitted(UUID.randomUUID(), node)).isFalse();
    }

    @Test
    void aWalkEndsWithItsJob() throws IOException {
        pool.backUp(guess);
        try (TestPool.Job job = nextJob("a")) {
            pool.at("a").reads =
                    _ -> pool.at("a").service.endJobs(pool.at("a").service.jobIds());
            assertThatThrownBy(() -> knows(job, header)).hasMessageContaining("is not open");
        }
    }

    @Test
    void aPartIsBuiltOnWhileEachOwnerHasItsShare() throws IOException {
        ChunkId part = pool.backUp(TestFrames.asPart(guess));
        try (TestPool.Job job = nextJob("a", "b", "c")) {
            assertThat(knows(job, part)).isTrue();
        }
        changeOwners();
        try (TestPool.Job job = nextJob("a", "b")) {
            assertThat(knows(job, part)).isFalse();
        }
    }

    @Test
    void aPieceByAnOldMapIsBuiltOnOnceItIsLevelled() throws IOException {
        try (TestPool.Job job = pool.begin(guess, List.of())) {
            job.send(guess.below());
            changeOwners();
            assertThat(job.commit(guess)).isEmpty();
        }
        try (TestPool.Job job = nextJob("a", "b")) {
            assertThat(knows(job, header)).isFalse();
        }
        pool.settle();
        try (TestPool.Job job = nextJob("a", "b")) {
            assertThat(knows(job, header)).isTrue();
            assertThat(told(job, header)).isEqualTo(guess.chunks().size());
        }
    }

    /** Else it is a root again when the record forgets its job, and the others have swept their shares. */
    @Test
    void noJobKeepsAPieceAliveThatIsNoRoot() throws IOException {
        pool.expired.add(pool.backUp(guess));
        for (int night = 0; night < 3; night++) {
            try (TestPool.Job job = nextJob("a")) {
                assertThat(told(job, header)).isZero();
            }
            for (TestPool.Member member : pool.running()) {
                pool.pass(member);
                var _ = member.collect();
            }
        }
        assertThat(pool.running()).noneMatch(member -> member.store.holds(header));
    }

    /** A session at a keeps it there while the others sweep; then the record forgets its job. */
    private void comeBackHollow() throws IOException {
        pool.expired.add(pool.backUp(guess));
        try (var _ = nextJob("a")) {
            pool.collect();
        }
        assertThat(pool.at("b").store.holds(header)).isFalse();
        pool.expired.remove(header);
        pool.nobodys.add(header);
        pool.collect();
        pool.settle();
    }

    @Test
    void aPieceThatComesBackHollowHoldsUpNothing() throws IOException {
        comeBackHollow();
        assertThat(pool.at("b").leveller.notes())
                .singleElement()
                .asString()
                .contains("backup " + new UUID(9, 1), "holdfast expire --client crit");
        assertThat(pool.running())
                .allMatch(member -> member.leveller.problems().isEmpty() && member.leveller.isHealthy());

        TestFrames.Piece garbage = TestFrames.piece(2, 30, 20);
        pool.expired.add(pool.backUp(garbage));
        long kept = guess.chunks().stream()
                .filter(chunk -> pool.record.map().isOwner("a", Frame.id(chunk).prefix()))
                .count();
        pool.collect();
        assertThat(pool.at("a").chunks()).isEqualTo(kept);
        assertThat(pool.at("b").chunks()).isZero();

        pool.at("c").kill();
        pool.wish("a", "b");
        pool.settle();
        assertThat(pool.record.state()).isEqualTo("steady");
    }

    @Test
    void noBackupBuildsOnAPieceThatNobodyVouchesFor() throws IOException {
        pool.backUp(TestFrames.piece(2, guess.chunks()));
        comeBackHollow();
        assertThat(pool.holds(guess)).isTrue();
        try (TestPool.Job job = nextJob("a", "b", "c")) {
            assertThat(told(job, header)).isZero();
        }
    }

    @Test
    void readsOfOneClientWalkOneAtATimeAndHoldUpNoOther() throws Exception {
        TestFrames.Piece victims = TestFrames.piece(2, 30, 20);
        pool.backUp(guess);
        pool.backUp(victims);
        pool.ship(victims);
        pool.at("b").kill();
        pool.at("c").kill();
        AtomicInteger reads = new AtomicInteger();
        CompletableFuture<Void> held = new CompletableFuture<>();
        CompletableFuture<Void> goOn = new CompletableFuture<>();
        pool.at("a").reads = id -> {
            // The first is the view's walk, the second the search for what lies elsewhere.
            if (id.equals(node) && reads.incrementAndGet() == 2) {
                held.complete(null);
                goOn.join();
            }
        };
        ChunkId unknown = Frame.id(TestFrames.data(77, 1));
        try (TestPool.Job one = pool.reading(guess);
                TestPool.Job two = pool.reading(guess);
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            try {
                var _ = threads.submit(() -> one.pool().read(one.session(), unknown));
                held.join();
                var _ = threads.submit(() -> two.pool().read(two.session(), unknown));
                pool.restores(victims);
                assertThat(reads).hasValue(2);
            } finally {
                goOn.complete(null);
            }
        }
    }

    @Test
    void theLastMemberCollectsDespiteAHollowPiece() throws IOException {
        comeBackHollow();
        aloneCollects();
    }

    @Test
    void theLastMemberReportsAHollowBackupAndCollectsAfterRevocation() throws IOException {
        comeBackHollow();
        pool.wish("a");
        pool.settle();
        pool.nobodys.clear();
        assertThatThrownBy(pool.at("a")::collect)
                .hasMessageContainingAll("Refused to mark", "backup " + new UUID(9, 1) + " of client crit");
        pool.revoked.add(PieceHeader.parse(guess.header()).record().client());
        aloneCollects();
    }

    private void aloneCollects() throws IOException {
        pool.wish("a");
        pool.settle();
        TestPool.Member a = pool.at("a");
        long kept = a.chunks();
        pool.expired.add(pool.backUp(TestFrames.piece(2, 5, 20)));
        for (int round = 0; round < 3; round++) {
            var _ = a.collect();
        }
        assertThat(a.chunks()).isPositive().isEqualTo(kept);
    }

    @Test
    void aPieceThatNobodyCountsOnDoesNotExcuseABackupWithTheSameManifest() throws IOException {
        comeBackHollow();
        pool.wish("a");
        pool.settle();
        byte[] backup = TestFrames.ofAnother(1, guess.chunks()).header();
        assertThat(PieceHeader.parse(backup).root()).isEqualTo(node);
        pool.at("a").store.frames(UUID.randomUUID()).appendPiece(backup);
        assertThatThrownBy(pool.at("a")::collect).hasMessageContaining("Refused to mark");
    }

    @Test
    void aBackupBuildsOnWhatStandInsHaveUntilThatIsSwept() throws IOException {
        pool.at("b").kill();
        pool.backUp(guess);
        pool.settle();
        try (TestPool.Job job = nextJob("a", "c")) {
            assertThat(knows(job, header)).isTrue();
        }
        pool.at("b").start();
        pool.settle();
        pool.collect();
        pool.at("b").kill();
        pool.settle();
        try (TestPool.Job job = nextJob("a", "c")) {
            assertThat(knows(job, header)).isFalse();
        }
    }

    /** It is a single store with a part of each piece, and is never swept. A client need not send its ticket's map. */
    @Test
    void aStoreThatHasLeftOpensNoSessionForAnAgent() throws IOException {
        PieceHeader piece = PieceHeader.parse(guess.header());
        Map<Purpose, Ticket> tickets = new EnumMap<>(Purpose.class);
        for (Purpose purpose : List.of(Purpose.RESTORE, Purpose.BACKUP)) {
            tickets.put(purpose, pool.ticket(piece, piece.job(), purpose, TicketBody.newBuilder()));
        }
        pool.wish("b");
        pool.settle();
        List<String> opened = new ArrayList<>();
        for (String member : List.of("a", "b", "c")) {
            StorageTarget storage = pool.client(
                    PeerIdentity.AGENT_ROLE,
                    piece.record().client().toString(),
                    pool.at(member).address());
            for (Purpose purpose : tickets.keySet()) {
                String identifier = pool.record.storage() + (purpose == Purpose.BACKUP ? "?WRITE" : "?READ") + "?/x";
                try {
                    var _ = storage.openSession(piece.job(), identifier, purpose, tickets.get(purpose));
                    opened.add(member);
                } catch (RemoteException e) {
                    assertThat(e).hasMessageContaining("leaves its pool");
                }
            }
        }
        assertThat(opened).containsExactly("b", "b");
    }

    @Test
    void aPieceInArrearsIsTriedAgainAndNoOtherIsWalked() throws IOException {
        comeBackHollow();
        TestFrames.Piece victims = TestFrames.piece(2, 30, 21);
        pool.backUp(victims);
        pool.settle();
        TestPool.Member b = pool.at("b");
        List<ChunkId> read = new ArrayList<>();
        b.reads = read::add;
        pool.pass(b);
        assertThat(read).doesNotContain(Frame.id(victims.node()));
        assertThat(b.leveller.notes()).hasSize(1);

        pool.ship(guess);
        pool.pass(b);
        assertThat(b.leveller.notes()).isEmpty();
    }

    @Test
    void afterALongTryItRestsAndOthersAreLevelledMeanwhile() throws IOException {
        comeBackHollow();
        TestPool.Member b = pool.at("b");
        AtomicInteger tries = new AtomicInteger();
        b.reads = id -> {
            if (id.equals(node)) {
                tries.incrementAndGet();
                b.skipped = b.skipped.plusHours(1);
            }
        };
        pool.pass(b);
        TestFrames.Piece victims = TestFrames.piece(2, 30, 21);
        try (TestPool.Job job = pool.beginAt(victims, "a")) {
            job.send(victims.below());
            assertThat(job.commit(victims)).isEmpty();
        }
        pool.pass(b);
        assertThat(b.store.holds(Frame.id(victims.header()))).isTrue();
        assertThat(b.leveller.lacksShareOf(header)).isTrue();
        assertThat(b.leveller.notes()).hasSize(1);
        assertThat(tries).hasValue(1);

        b.skipped = b.skipped.plusHours(5);
        pool.pass(b);
        assertThat(tries).hasValue(2);
    }
}
