package io.holdfast.replication.ship;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.Filler;
import io.holdfast.chunk.LogPosition;
import io.holdfast.chunk.folder.FolderChunkStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RoundsTest {
    private static final UUID SESSION = UUID.randomUUID();
    private static final long FLOOD = 100 * Rounds.MEAN_ALLOWANCE_BYTES;

    private final TestFrames.Piece piece = TestFrames.piece(1, 3, 100);
    private final byte[] chunk = piece.chunks().getFirst();
    private long now;
    private FolderChunkStore store;
    private Rounds rounds;

    @BeforeEach
    void open(@TempDir Path folder) throws IOException {
        store = FolderChunkStore.open(folder, FolderChunkStore.Options.DEFAULT);
        rounds = new Rounds(store, 1, () -> now, new SplittableRandom(1));
    }

    @AfterEach
    void close() throws IOException {
        store.close();
    }

    private void send(List<byte[]> frames) throws IOException {
        for (byte[] frame : frames) {
            var _ = store.clientFrames(SESSION).append(frame, 0, frame.length);
        }
    }

    @Test
    void fillerIsDueWhenAndWhereTheFrameWouldHaveBeen() throws IOException {
        send(piece.chunks());
        LogPosition end = store.sync();
        send(List.of(chunk));
        assertThat(rounds.hasGrown(end)).as("before its sync").isFalse();
        store.sync();
        assertThat(rounds.hasGrown(end)).isTrue();
        assertThat(rounds.from(LogPosition.START).repeated()).as("an earlier round").isZero();

        Rounds.Round round = rounds.from(end);
        assertThat(rounds.isEmpty(round)).isFalse();
        assertThat(rounds.filler(round.repeated())).isEqualTo(chunk.length);
        assertThat(rounds.isEmpty(rounds.from(end))).isTrue();
        assertThat(rounds.rests(end)).isFalse();
    }

    @Test
    void muchThatWasHeldTakesAnAllowanceOfTheLineAndThenARest() throws IOException {
        int floods = 1_000;
        long filler = 0;
        for (int i = 1; i <= floods; i++) {
            filler += rounds.filler(i * FLOOD);
            now += Rounds.SHORTEST_REST.toNanos() - 1;
            assertThat(rounds.rests(LogPosition.START)).isTrue();
            now += 2 * Rounds.SHORTEST_REST.toNanos() + 1;
            assertThat(rounds.rests(LogPosition.START)).isFalse();
        }
        assertThat((double) filler / floods / Rounds.MEAN_ALLOWANCE_BYTES).isBetween(0.9, 1.1);
    }

    @Test
    void whoHasUsedUpAnAllowanceStillHasHisGuessCovered() {
        int guess = 160 << 10;
        int shown = 0;
        long repeated = 0;
        for (int i = 0; i < 10_000; i++) {
            repeated += FLOOD;
            var _ = rounds.filler(repeated);
            repeated += guess;
            shown += rounds.filler(repeated) < guess ? 1 : 0;
        }
        assertThat(shown).as("a hundredth").isBetween(60, 140);
    }

    @Test
    void fillerThatComesIsAnsweredByAQuestionAlone() throws IOException {
        byte[] filler = Filler.of(100_000);
        store.passOver(filler, 0, filler.length);
        Rounds.Round round = rounds.from(store.sync());
        assertThat(rounds.isEmpty(round)).isFalse();
        assertThat(rounds.filler(round.repeated())).isLessThan(Filler.LEAST_BYTES);
        assertThat(store.inventory()).isEmpty();
    }

    /** Else he fills a round but for one frame, and sees whether his guess pushes a large one into the next. */
    @Test
    void aRoundEndsAfterASecretNumberOfFrames() throws IOException {
        send(TestFrames.piece(2, 200, 100).chunks());
        store.sync();
        Rounds large = new Rounds(store, 100, () -> now, new SplittableRandom(1));
        Set<Integer> sizes = new TreeSet<>();
        for (int i = 0; i < 200; i++) {
            sizes.add(large.from(LogPosition.START).frames().size());
        }
        assertThat(sizes).hasSizeGreaterThan(50).allMatch(size -> size >= 50 && size <= 150);
    }

    @Test
    void aPieceEndsARest() throws IOException {
        var _ = rounds.filler(FLOOD);
        send(piece.below());
        store.sync();
        assertThat(rounds.rests(LogPosition.START)).isTrue();
        assertThat(store.commitPiece(SESSION, piece.header())).isEmpty();
        assertThat(rounds.rests(LogPosition.START)).isFalse();
    }
}
