package io.holdfast.node.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.proto.v1.CancelRequest.Reason;
import io.holdfast.replication.state.JobState;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class PatienceTest {
    private static final long START = Long.MAX_VALUE - 5; // such clocks may wrap

    private final Patience patience = new Patience(START);

    private Optional<JobState> after(Duration time) {
        return patience.verdict(START + time.toNanos()).map(Patience.Verdict::state);
    }

    @Test
    void anAgentThatTalksAndIsAskedNothingHasAllTheTime() {
        patience.heard(START + Duration.ofDays(2).toNanos());
        assertThat(after(Duration.ofDays(2).plus(Patience.SILENCE))).isEmpty();
        assertThat(after(Duration.ofDays(2).plus(Patience.SILENCE).plusSeconds(1)))
                .contains(JobState.FAILED);
    }

    @Test
    void ofAnAgentThatNobodyCallsSilenceSaysNothing() {
        assertThat(after(Duration.ofDays(1))).isEmpty();
        patience.heard(START);
        patience.hungUp();
        assertThat(after(Duration.ofDays(1))).isEmpty();
    }

    @Test
    void itStopsInTimeOrTheJobEndsWithoutIt() {
        patience.asked(Reason.CHECKPOINT, START);
        patience.asked(Reason.CHECKPOINT, START + Patience.STOP.toNanos());
        assertThat(after(Patience.STOP)).isEmpty();
        assertThat(after(Patience.STOP.plusSeconds(1))).contains(JobState.CHECKPOINTED);
    }

    @Test
    void whatSomebodyCancelsDoesNotGoOnElsewhere() {
        patience.asked(Reason.ON_REQUEST, START);
        patience.asked(Reason.CHECKPOINT, START);
        assertThat(after(Patience.STOP.plusSeconds(1))).contains(JobState.CANCELLED);
        assertThat(Patience.STOP).isLessThan(MoveLimits.STOP);
    }
}
