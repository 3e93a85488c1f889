package io.holdfast.node.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class PiecePresencePollerTest {
    private final TestCluster cluster = TestCluster.create();
    private final JobRecord thiefs = cluster.complete(cluster.backup(TestCluster.CRIT, 1));
    private final JobRecord others = cluster.complete(cluster.backup(TestCluster.NONCRIT, 2));
    private final PiecePresencePoller proofs = new PiecePresencePoller(Duration.ofMillis(5), () -> 0);
    private final CompletableFuture<Void> walked = new CompletableFuture<>();
    private final AtomicInteger walks = new AtomicInteger();

    private List<JobRecord> ask(List<JobRecord> jobs) {
        if (jobs.contains(thiefs)) {
            walks.incrementAndGet();
            walked.join();
        }
        return jobs;
    }

    private List<JobRecord> firstFound(String era, JobRecord... waiting) throws InterruptedException {
        List<JobRecord> found = List.of();
        while (found.isEmpty()) {
            found = proofs.pollStored(era, List.of(waiting), this::ask);
        }
        return found;
    }

    @Test
    void aSlowProofHoldsUpNoOtherClientAndIsMadeOnce() throws InterruptedException {
        assertThat(firstFound("one", thiefs, others)).containsExactly(others);
        assertThat(firstFound("one", thiefs, others)).containsExactly(others);
        walked.complete(null);
        assertThat(firstFound("one", thiefs)).containsExactly(thiefs);
        assertThat(walks).hasValue(1);
    }

    @Test
    void whatWasAskedInAnotherEraIsAskedAgain() throws InterruptedException {
        assertThat(proofs.pollStored("one", List.of(thiefs), this::ask)).isEmpty();
        walked.complete(null);
        assertThat(firstFound("two", thiefs)).containsExactly(thiefs);
        assertThat(walks).hasValue(2);
    }
}
