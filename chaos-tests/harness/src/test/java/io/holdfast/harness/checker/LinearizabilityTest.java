package io.holdfast.harness.checker;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.harness.checker.Linearizability.Call;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LinearizabilityTest {
    private static Call<Integer> write(long start, long end, int value) {
        return new Call<>(start, end, _ -> Optional.of(value));
    }

    private static Call<Integer> read(long start, long end, int value) {
        return new Call<>(start, end, now -> Optional.of(now).filter(state -> state == value));
    }

    private static Verdict check(List<Call<Integer>> calls) {
        return Linearizability.check(0, calls, 100_000);
    }

    @Test
    void aReadDuringAWriteSeesEitherValueButNeverTheOldAfterTheNew() {
        assertThat(check(List.of(write(0, 10, 1), read(1, 2, 0), read(3, 4, 1))))
                .isEqualTo(Verdict.VALID);
        assertThat(check(List.of(write(0, 10, 1), read(1, 2, 1), read(3, 4, 0))))
                .isEqualTo(Verdict.INVALID);
    }

    @Test
    void anUnknownWriteTakesEffectLateOrNeverButNotBeforeItsStart() {
        assertThat(check(List.of(write(5, Call.NEVER, 1), read(8, 9, 0)))).isEqualTo(Verdict.VALID);
        assertThat(check(List.of(write(5, Call.NEVER, 1), read(6, 7, 0), read(8, 9, 1))))
                .isEqualTo(Verdict.VALID);
        assertThat(check(List.of(write(5, Call.NEVER, 1), read(1, 2, 1)))).isEqualTo(Verdict.INVALID);
    }

    @Test
    void aSearchThatIsTooLongIsUnknown() {
        List<Call<Integer>> calls = new ArrayList<>(
                IntStream.range(0, 30).mapToObj(i -> write(0, Call.NEVER, i)).toList());
        calls.add(read(1, 2, 99));
        assertThat(check(calls)).isEqualTo(Verdict.UNKNOWN);
    }

    @Test
    void itAgreesWithTryingEveryOrder() {
        Map<Verdict, Integer> seen = new EnumMap<>(Verdict.class);
        for (int seed = 0; seed < 3000; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            List<Call<Integer>> calls = new ArrayList<>();
            for (int i = 0; i < 6; i++) {
                long start = random.nextInt(20);
                long end = start + random.nextInt(8);
                calls.add(
                        random.nextBoolean()
                                ? read(start, end, random.nextInt(3))
                                : write(start, random.nextInt(4) == 0 ? Call.NEVER : end, random.nextInt(3)));
            }
            Verdict verdict = check(calls);
            assertThat(verdict).as("seed %d", seed).isEqualTo(hasOrder(0, calls, 0) ? Verdict.VALID : Verdict.INVALID);
            seen.merge(verdict, 1, Integer::sum);
        }
        assertThat(seen.values()).hasSize(2).allMatch(count -> count > 300);
    }

    /** Gives each call a point in time within its interval, in every order. */
    private static boolean hasOrder(int state, List<Call<Integer>> left, long time) {
        if (left.stream().allMatch(call -> call.end() == Call.NEVER)) {
            return true;
        }
        for (int i = 0; i < left.size(); i++) {
            List<Call<Integer>> rest = new ArrayList<>(left);
            Call<Integer> call = rest.remove(i);
            long point = Math.max(time, call.start());
            if (point <= call.end()
                    && call.step()
                            .apply(state)
                            .filter(next -> hasOrder(next, rest, point))
                            .isPresent()) {
                return true;
            }
        }
        return false;
    }
}
