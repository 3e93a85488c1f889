package io.holdfast.node.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.proto.v1.CancelRequest.Reason;
import io.holdfast.replication.state.JobState;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class AgentTimeoutsTest {
    private static final long START = Long.MAX_VALUE - 5; // such clocks may wrap

    private final AgentTimeouts timeouts = new AgentTimeouts(START);

    private Optional<JobState> after(Duration time) {
        return timeouts.verdict(START + time.toNanos()).map(AgentTimeouts.Verdict::state);
    }

    @Test
    void anAgentThatTalksAndIsAskedNothingHasAllTheTime() {
        timeouts.heard(START + Duration.ofDays(2).toNanos());
        assertThat(after(Duration.ofDays(2).plus(AgentTimeouts.SILENCE))).isEmpty();
        assertThat(after(Duration.ofDays(2).plus(AgentTimeouts.SILENCE).plusSeconds(1)))
                .contains(JobState.FAILED);
    }

    @Test
    void ofAnAgentThatNobodyCallsSilenceSaysNothing() {
        assertThat(after(Duration.ofDays(1))).isEmpty();
        timeouts.heard(START);
        timeouts.hungUp();
        assertThat(after(Duration.ofDays(1))).isEmpty();
    }

    @Test
    void anAgentStopsInTimeOrTheJobEndsWithoutIt() {
        timeouts.asked(Reason.CHECKPOINT, START);
        timeouts.asked(Reason.CHECKPOINT, START + AgentTimeouts.STOP.toNanos());
        assertThat(after(AgentTimeouts.STOP)).isEmpty();
        assertThat(after(AgentTimeouts.STOP.plusSeconds(1))).contains(JobState.CHECKPOINTED);
    }

    @Test
    void whatSomebodyCancelsDoesNotGoOnElsewhere() {
        timeouts.asked(Reason.ON_REQUEST, START);
        timeouts.asked(Reason.CHECKPOINT, START);
        assertThat(after(AgentTimeouts.STOP.plusSeconds(1))).contains(JobState.CANCELLED);
        assertThat(AgentTimeouts.STOP).isLessThan(SwitchoverTimeouts.STOP);
    }
}
