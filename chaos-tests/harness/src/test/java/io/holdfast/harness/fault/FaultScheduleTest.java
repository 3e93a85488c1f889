package io.holdfast.harness.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.harness.fault.FaultSchedule.PlannedFault;
import io.holdfast.harness.fault.FaultSchedule.Round;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class FaultScheduleTest {
    private static List<Round> untilCovered(long seed) {
        FaultSchedule schedule = new FaultSchedule(
                Arrays.stream(Fault.values())
                        .map(fault -> new FaultChoice(fault, Optional.empty()))
                        .toList(),
                seed,
                8);
        List<Round> rounds = new ArrayList<>();
        while (!schedule.hasCoveredAllFaults()) {
            rounds.add(schedule.nextRound());
        }
        return rounds;
    }

    @Test
    void aSeedDecidesTheRounds() {
        assertThat(untilCovered(7)).isEqualTo(untilCovered(7)).isNotEqualTo(untilCovered(8));
    }

    @Test
    void everyFaultHasItsTurnAndOnlyNetworkAndProcessFaultsOverlap() {
        for (long seed = 0; seed < 200; seed++) {
            List<Round> rounds = untilCovered(seed);
            assertThat(rounds)
                    .flatMap(Round::faults)
                    .map(PlannedFault::fault)
                    .as("seed %d", seed)
                    .contains(Fault.values());
            assertThat(rounds)
                    .filteredOn(round -> round.faults().size() > 1)
                    .allSatisfy(round -> assertThat(round.faults())
                            .map(planned -> planned.fault().scope())
                            .containsExactly(Fault.Scope.NETWORK, Fault.Scope.PROCESS));
        }
    }
}
