package io.holdfast.agent.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.agent.proto.v1.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JobStateStoreTest {
    @TempDir
    Path dir;

    private final UUID job = UUID.randomUUID();

    /** A database that was frozen for a backup must not stay so, also when the agent dies twice. */
    @Test
    void whatIsOwedToAJobStaysUntilItIsDone(@TempDir Path folder) throws Exception {
        UUID job = UUID.randomUUID();
        JobStateStore.open(folder).begin(job, new byte[] {7});
        assertThat(JobStateStore.open(folder).pendingCleanups()).containsOnlyKeys(job);
        JobStateStore again = JobStateStore.open(folder);
        assertThat(again.pendingCleanups().get(job)).containsExactly(7);
        again.markCleanedUp(job);
        assertThat(JobStateStore.open(folder).pendingCleanups()).isEmpty();
    }

    @Test
    void anOutcomeStaysUntilItIsForgotten() throws Exception {
        JobStateStore book = JobStateStore.open(dir);
        book.begin(job, new byte[] {7});
        LogLine line = LogLine.newBuilder().setMessage("m").build();
        Outcome outcome = Outcome.newBuilder().setState(Outcome.State.COMPLETED).build();
        book.finish(job, List.of(line), outcome);
        JobStateStore again = JobStateStore.open(dir);
        assertThat(again.outcome(job)).contains(new JobStateStore.Finished(List.of(line), outcome));
        again.forget(job);
        again.forget(job);
        assertThat(JobStateStore.open(dir).outcome(job)).isEmpty();
    }

    @Test
    void aJobThatRanWhenTheAgentDiedHasFailed() throws Exception {
        JobStateStore.open(dir).begin(job, new byte[] {7});
        JobStateStore again = JobStateStore.open(dir);
        assertThat(again.outcome(job).orElseThrow().outcome()).satisfies(o -> {
            assertThat(o.getState()).isEqualTo(Outcome.State.FAILED);
            assertThat(o.getMessage()).contains("agent restarted");
        });
    }

    @Test
    void aDamagedRecordIsAFailure() throws Exception {
        JobStateStore book = JobStateStore.open(dir);
        book.finish(
                job,
                List.of(LogLine.newBuilder().setMessage("a line").build()),
                Outcome.newBuilder().setState(Outcome.State.COMPLETED).build());
        Path file = dir.resolve(job + ".outcome");
        byte[] whole = Files.readAllBytes(file);
        Random random = new Random(3);
        for (int round = 0; round < 500; round++) {
            byte[] bytes = whole.clone();
            bytes[random.nextInt(bytes.length)] ^= (byte) (1 + random.nextInt(255));
            Files.write(file, bytes);
            assertThat(book.outcome(job).orElseThrow().outcome().getState()).isEqualTo(Outcome.State.FAILED);
        }
        for (int length = 0; length < whole.length; length++) {
            Files.write(file, java.util.Arrays.copyOf(whole, length));
            try {
                JobStateStore.parse(Files.readAllBytes(file));
                throw new AssertionError(length + " bytes were taken");
            } catch (IOException expected) {
                assertThat(expected).hasMessageMatching("(?s).+");
            }
        }
    }
}
