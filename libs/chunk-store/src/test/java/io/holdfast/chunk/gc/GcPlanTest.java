package io.holdfast.chunk.gc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ReachableFrames;
import io.holdfast.chunk.gc.GcEvent.Order;
import io.holdfast.chunk.gc.GcEvent.SyncState;
import io.holdfast.chunk.gc.GcPlan.Group;
import io.holdfast.chunk.gc.GcPlan.Outcome;
import io.holdfast.chunk.gc.GcPlan.Root;
import io.holdfast.standard.Epoch;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class GcPlanTest {
    private static final Epoch ONE = Epoch.parse("1.local");
    private static final Order ORDER = new Order(ONE, 0, 0, 0);
    private static final SyncState CALM = SyncState.unfrozen("ACTIVE");

    @Test
    void everyByteStandsInExactlyOneGroup() throws IOException {
        SplittableRandom random = new SplittableRandom(3);
        for (int round = 0; round < 200; round++) {
            int end = 40;
            int[][] children = new int[end][];
            for (int i = 0; i < end; i++) {
                children[i] = i < 10 ? new int[0] : random.ints(3, 0, i).toArray();
            }
            FrameGcStates fossils = new FrameGcStates();
            BitSet some = new BitSet();
            random.ints(20, 0, end).forEach(some::set);
            fossils.fossilise(1, Set.of(), some, 30);
            fossils.delete(random.nextBoolean() ? Set.of(1L) : Set.of());
            fossils.fossilise(2, Set.of(), some, end);
            fossils.pin(new UUID(1, 1), random.nextInt(end));
            GcState state = GcState.initial(GcState.Config.DEFAULT, ONE);
            List<Root> roots = List.of(
                    new Root(new UUID(2, 1), 37, true, "P30D", true),
                    new Root(new UUID(2, 2), 38, false, "expired", true),
                    new Root(new UUID(2, 3), 39, true, "legal hold", true));
            GcPlan plan = GcPlan.of(
                    roots,
                    end,
                    f -> f + 1,
                    f -> children[f],
                    new BitSet(),
                    fossils,
                    state,
                    ORDER,
                    CALM,
                    (_, _) -> GcPlan.Fate.ORPHANED,
                    _ -> {});
            assertThat(plan.frames()).isEqualTo(end);
            assertThat(plan.bytes()).isEqualTo(end * (end + 1) / 2);
            assertThat(plan.groups().stream().mapToLong(Group::bytes).sum()).isEqualTo(plan.bytes());
            assertThat(plan.groups().stream().mapToLong(Group::frames).sum()).isEqualTo(end);
            assertThat(plan.pieces()).hasSize(3);
            assertThat(plan.pieces().getLast().stays()).isFalse();
        }
    }

    /** Else each that breaks off leaves a long computation behind. */
    @Test
    void itEndsWhenNobodyWaitsForIt() {
        GcPlan.Fates gone = new GcPlan.Fates() {
            @Override
            public GcPlan.Fate of(UUID job, ChunkId header) {
                return GcPlan.Fate.ORPHANED;
            }

            @Override
            public void checkCancelled() throws IOException {
                throw new IOException("gone");
            }
        };
        assertThatThrownBy(() -> GcPlan.of(
                        List.of(new Root(new UUID(2, 1), 0, true, "P30D", true)),
                        1,
                        f -> 1,
                        f -> new int[0],
                        new BitSet(),
                        new FrameGcStates(),
                        GcState.initial(GcState.Config.DEFAULT, ONE),
                        ORDER,
                        CALM,
                        gone,
                        _ -> {}))
                .hasMessage("gone");
    }

    @Test
    void whatAJobHasNotReportedGetsNoWalkOfItsOwn() throws IOException {
        List<Root> roots = IntStream.rangeClosed(1, 20)
                .mapToObj(n -> new Root(new UUID(2, 1), n, n == 1, "so", n == 1))
                .toList();
        List<Integer> read = new ArrayList<>();
        ReachableFrames.Graph graph = frame -> {
            read.add(frame);
            return frame == 0 ? new int[0] : new int[] {0};
        };

        GcPlan plan = GcPlan.of(
                roots,
                21,
                f -> 1,
                graph,
                new BitSet(),
                new FrameGcStates(),
                GcState.initial(GcState.Config.DEFAULT, ONE),
                ORDER,
                CALM,
                (_, _) -> GcPlan.Fate.ORPHANED,
                _ -> {});

        assertThat(read).containsOnlyOnce(0);
        assertThat(plan.bytes(GcPlan.Outcome.STAYS)).isEqualTo(2);
        assertThat(plan.bytes(GcPlan.Outcome.WAITS)).isEqualTo(19);
    }

    @Test
    void eachGroupSaysWhy() throws IOException {
        // 0,1 below piece 2, which stays; 3 below piece 4, which has expired; 5 of nobody; 6
        // pinned.
        int[][] children = {{}, {}, {0, 1}, {}, {3}, {}, {}};
        FrameGcStates fossils = new FrameGcStates();
        fossils.pin(new UUID(1, 1), 6);
        List<Root> roots = List.of(
                new Root(new UUID(2, 1), 2, true, "kept for P30D", true),
                new Root(new UUID(2, 2), 4, false, "expired", true));
        GcPlan plan = GcPlan.of(
                roots,
                7,
                f -> 10,
                f -> children[f],
                new BitSet(),
                fossils,
                GcState.initial(GcState.Config.DEFAULT, ONE),
                ORDER,
                CALM,
                (_, _) -> GcPlan.Fate.ORPHANED,
                _ -> {});
        assertThat(plan.groups())
                .extracting(g -> g.outcome() + " " + g.frames())
                .containsExactly("STAYS 3", "STAYS 1", "WAITS 2", "WAITS 1");
        assertThat(plan.groups().getFirst().reason()).contains("kept for P30D");
        assertThat(plan.bytes(Outcome.GOES)).isZero();
        assertThat(plan.pieces())
                .extracting(p -> p.reason() + " " + p.bytes() + " " + p.ownBytes())
                .containsExactly("kept for P30D 30 30", "expired 20 20");
    }

    @Test
    void aBackupOwnsOnlyWhatItsExpiryWouldFree() throws IOException {
        int[][] children = {{}, {}, {0, 1}, {0}};
        GcPlan plan = GcPlan.of(
                List.of(
                        new Root(new UUID(2, 1), 2, true, "first", true),
                        new Root(new UUID(2, 2), 3, true, "second", true)),
                4,
                _ -> 10,
                f -> children[f],
                new BitSet(),
                new FrameGcStates(),
                GcState.initial(GcState.Config.DEFAULT, ONE),
                ORDER,
                CALM,
                (_, _) -> GcPlan.Fate.ORPHANED,
                _ -> {});
        assertThat(plan.pieces())
                .extracting(p -> p.reason() + " " + p.bytes() + " " + p.ownBytes())
                .containsExactly("first 30 20", "second 20 10");
    }
}
