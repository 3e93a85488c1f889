package io.holdfast.node.service.enrolment;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class AgentCertPollThrottleTest {
    private final AgentCertPollThrottle pace = new AgentCertPollThrottle();
    private final List<Integer> agents = IntStream.range(0, 10_000).boxed().toList();

    private List<Integer> at(int second) {
        return pace.acquire(agents, _ -> true, TimeUnit.SECONDS.toNanos(second));
    }

    @Test
    void agentsThatAreAlwaysDueAreEachAskedOnceBeforeAnyIsAskedAgain() {
        List<Integer> asked = new ArrayList<>();
        for (int second = 0; second <= 990; second++) {
            List<Integer> now = at(second);
            assertThat(now)
                    .hasSize(second == 0 ? AgentCertPollThrottle.MAX_BURST : AgentCertPollThrottle.POLLS_PER_SECOND);
            now.forEach(_ -> pace.release());
            asked.addAll(now);
        }
        assertThat(asked).isEqualTo(agents);
    }

    @Test
    void visitsToSilentMachinesDoNotPileUp() {
        assertThat(at(0)).hasSize(AgentCertPollThrottle.MAX_BURST);
        assertThat(at(60)).isEmpty();
        pace.release();
        assertThat(at(61)).containsExactly(AgentCertPollThrottle.MAX_BURST);
    }

    @Test
    void theOneThatIsDueIsFoundAtOnce() {
        assertThat(pace.acquire(agents, agent -> agent == 9_999, 0)).containsExactly(9_999);
        assertThat(pace.acquire(agents, agent -> agent == 7, 0)).containsExactly(7);
    }
}
