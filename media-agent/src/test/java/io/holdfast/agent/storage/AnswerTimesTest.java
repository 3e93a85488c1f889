package io.holdfast.agent.storage;

import static io.holdfast.agent.storage.AnswerTimes.PAUSE_NANOS;
import static io.holdfast.chunk.Pace.ID_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** By a clock that only the test moves. */
class AnswerTimesTest {
    private long now;
    private final AnswerTimes times = new AnswerTimes(() -> now, due -> now = due);

    private long took(AnswerTimes.Work work) throws IOException {
        long since = now;
        work.run();
        return now - since;
    }

    private long commitTakes() throws IOException {
        return took(() -> times.commit(() -> now += 7));
    }

    @Test
    void anAcknowledgementComesAtASecretMomentHoweverLongTheDiskTook() throws Exception {
        for (long disk : List.of(0L, PAUSE_NANOS - 1, 3 * PAUSE_NANOS)) {
            List<Long> tenths = new ArrayList<>();
            for (int i = 0; i < 1_000; i++) {
                long took = took(() -> times.sync(() -> now += disk));
                tenths.add(Math.floorDiv(took - Math.max(disk, PAUSE_NANOS), PAUSE_NANOS / 10));
            }
            assertThat(tenths).containsOnly(0L, 1L, 2L, 3L, 4L, 5L, 6L, 7L, 8L, 9L);
        }
    }

    @Test
    void commitsAndRefusalsWaitOnlyWhileAFrameIsNotAcknowledged() throws Exception {
        times.append(() -> {});
        assertThat(commitTakes()).isGreaterThanOrEqualTo(PAUSE_NANOS);
        assertThat(took(() -> times.beforeRefusal(now))).isGreaterThanOrEqualTo(PAUSE_NANOS);
        times.sync(() -> {});
        assertThat(commitTakes()).isEqualTo(7);
        assertThat(took(() -> times.beforeRefusal(now))).isZero();
    }

    @Test
    void aSyncDoesNotCoverWhatIsAppendedMeanwhile() throws Exception {
        times.append(() -> times.sync(() -> {}));
        assertThat(commitTakes()).isGreaterThanOrEqualTo(PAUSE_NANOS);
        times.sync(() -> times.append(() -> {}));
        assertThat(commitTakes()).isGreaterThanOrEqualTo(PAUSE_NANOS);
    }

    @Test
    void aCommitWaitsForAFrameThatCameDuringIt() throws Exception {
        StorageService.Call<Boolean> beside =
                () -> {
                    times.append(() -> {});
                    return true;
                };
        assertThat(took(() -> times.commit(beside))).isGreaterThanOrEqualTo(PAUSE_NANOS);
    }

    @Test
    void aQuestionTakesItsTimeWhateverWasFound() throws Exception {
        for (long each : List.of(0L, 100L, ID_NANOS - 1)) {
            assertThat(took(() -> times.lookUp(4_096, () -> now += 4_096 * each)))
                    .isEqualTo(4_096 * ID_NANOS);
        }
    }

    @Test
    void streamsThatWaitTogetherEndTogether() {
        List<Long> dues = new ArrayList<>();
        AnswerTimes agent = new AnswerTimes(() -> 0, dues::add);
        for (int stream = 0; stream < 16; stream++) {
            agent.afterContent(AnswerTimes.Source.BUCKET);
        }
        assertThat(dues).hasSize(16).containsOnly(dues.getFirst());
    }

    /** So a read that took a tenth of the mean makes each late answer a tenth more likely, and none certain. */
    @Test
    void theWaitAfterContentHasNoMemory() throws Exception {
        int[] longerThan = new int[4];
        for (int i = 0; i < 40_000; i++) {
            long took = took(() -> times.afterContent(AnswerTimes.Source.DISK));
            for (int means = 0; means < longerThan.length; means++) {
                longerThan[means] += took >= means * AnswerTimes.Source.DISK.nanos ? 1 : 0;
            }
        }
        for (int means = 1; means < longerThan.length; means++) {
            assertThat((double) longerThan[means] / longerThan[means - 1]).isBetween(0.3, 0.44);
        }
    }
}
