package io.holdfast.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.ChunkStore.TailEntry;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class StoreCatchUpPlanTest {
    private static TailEntry held(int n, boolean damaged) {
        return new TailEntry(
                ChunkId.of(Samples.bytes(n, 32)),
                FrameKind.DATA,
                100 + n,
                new LogPosition(1, 1000L * n),
                damaged ? Optional.of("damaged") : Optional.empty());
    }

    @Test
    void movesWhatTheTargetLacksOnceInLogOrder() {
        List<TailEntry> source = List.of(held(3, false), held(1, false), held(2, false), held(3, false));
        StoreCatchUpPlan plan = StoreCatchUpPlan.of(source, List.of(held(1, false), held(9, false)));
        assertThat(plan.frames()).containsExactly(held(3, false), held(2, false));
        assertThat(plan.bytes()).isEqualTo(205);
        assertThat(plan.damaged()).isEmpty();
        assertThat(StoreCatchUpPlan.of(source, source).frames()).isEmpty();
    }

    @Test
    void damageAtTheTargetIsRepairedAndDamageAtTheSourceIsTold() {
        StoreCatchUpPlan plan = StoreCatchUpPlan.of(
                List.of(held(1, false), held(2, true), held(3, true), held(3, false)), List.of(held(1, true)));
        assertThat(plan.frames()).containsExactly(held(1, false), held(3, false));
        assertThat(plan.damaged()).containsExactly(held(2, true));
    }
}
