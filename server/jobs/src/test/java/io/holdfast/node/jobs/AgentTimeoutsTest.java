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
        return timeouts.verdictIfExpired(START + time.toNanos()).map(AgentTimeouts.Verdict::state);
    }

    @Test
    void anAgentThatTalksAndIsAskedNothingHasAllTheTime() {
        timeouts.recordContact(START + Duration.ofDays(2).toNanos());
        assertThat(after(Duration.ofDays(2).plus(AgentTimeouts.SILENCE_TIMEOUT)))
                .isEmpty();
        assertThat(after(Duration.ofDays(2).plus(AgentTimeouts.SILENCE_TIMEOUT).plusSeconds(1)))
                .contains(JobState.FAILED);
    }

    @Test
    void ofAnAgentThatNobodyCallsSilenceSaysNothing() {
        assertThat(after(Duration.ofDays(1))).isEmpty();
        timeouts.recordContact(START);
        timeouts.recordDisconnect();
        assertThat(after(Duration.ofDays(1))).isEmpty();
    }

    @Test
    void anAgentStopsInTimeOrTheJobEndsWithoutIt() {
        timeouts.recordStopRequest(Reason.CHECKPOINT, START);
        timeouts.recordStopRequest(Reason.CHECKPOINT, START + AgentTimeouts.STOP_TIMEOUT.toNanos());
        assertThat(after(AgentTimeouts.STOP_TIMEOUT)).isEmpty();
        assertThat(after(AgentTimeouts.STOP_TIMEOUT.plusSeconds(1))).contains(JobState.CHECKPOINTED);
    }

    @Test
    void whatSomebodyCancelsDoesNotGoOnElsewhere() {
        timeouts.recordStopRequest(Reason.ON_REQUEST, START);
        timeouts.recordStopRequest(Reason.CHECKPOINT, START);
        assertThat(after(AgentTimeouts.STOP_TIMEOUT.plusSeconds(1))).contains(JobState.CANCELLED);
        assertThat(AgentTimeouts.STOP_TIMEOUT).isLessThan(SwitchoverTimeouts.STOP_TIMEOUT);
    }
}
