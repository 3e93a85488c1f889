package io.holdfast.node.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class CertificatePollScheduleTest {
    private final CertificatePollSchedule pace = new CertificatePollSchedule();
    private final List<Integer> agents = IntStream.range(0, 10_000).boxed().toList();

    private List<Integer> at(int second) {
        return pace.next(agents, _ -> true, TimeUnit.SECONDS.toNanos(second));
    }

    @Test
    void agentsThatAreAlwaysDueAreEachAskedOnceBeforeAnyIsAskedAgain() {
        List<Integer> asked = new ArrayList<>();
        for (int second = 0; second <= 990; second++) {
            List<Integer> now = at(second);
            assertThat(now)
                    .hasSize(
                            second == 0
                                    ? CertificatePollSchedule.AT_FIRST
                                    : CertificatePollSchedule.PER_SECOND);
            now.forEach(_ -> pace.ended());
            asked.addAll(now);
        }
        assertThat(asked).isEqualTo(agents);
    }

    @Test
    void visitsToSilentMachinesDoNotPileUp() {
        assertThat(at(0)).hasSize(CertificatePollSchedule.AT_FIRST);
        assertThat(at(60)).isEmpty();
        pace.ended();
        assertThat(at(61)).containsExactly(CertificatePollSchedule.AT_FIRST);
    }

    @Test
    void theOneThatIsDueIsFoundAtOnce() {
        assertThat(pace.next(agents, agent -> agent == 9_999, 0)).containsExactly(9_999);
        assertThat(pace.next(agents, agent -> agent == 7, 0)).containsExactly(7);
    }
}
