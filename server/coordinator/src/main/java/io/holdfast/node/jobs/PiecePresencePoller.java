package io.holdfast.node.jobs;

import io.holdfast.replication.state.JobRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Asks the stores, separately for each client, whether they have its pieces. A pool walks a manifest for this, and the client controls
 * how long that takes. So each client has at most one asynchronous request, whose result a later round picks up. Rounds must not overlap.
 */
final class PiecePresencePoller {
    private static final int AT_ONCE = 4;

    /** An answer that no round has taken for so long is asked for again. Longer than a calm node's pause. */
    private static final Duration FRESH = Duration.ofMinutes(2);

    private final Duration patience;
    private final LongSupplier nanos;
    private final Semaphore places = new Semaphore(AT_ONCE, true);
    private final Map<UUID, Question> open = new HashMap<>();

    private record Answer(List<JobRecord> stored, long at) {}

    private static final class Question {
        final Object era;
        volatile @Nullable Answer answer;

        Question(Object era) {
            this.era = era;
        }
    }

    /** @param patience how long a round waits for the questions that it has begun */
    PiecePresencePoller(Duration patience, LongSupplier nanos) {
        this.patience = patience;
        this.nanos = nanos;
    }

    /**
     * Those of some jobs of whose pieces the stores have said by now that they have them.
     *
     * @param era an answer counts only while this is equal to what it was at the question
     * @param ask blocks
     */
    synchronized List<JobRecord> stored(
            Object era, List<JobRecord> waiting, UnaryOperator<List<JobRecord>> ask)
            throws InterruptedException {
        Map<UUID, List<JobRecord>> fresh =
                waiting.stream()
                        .filter(job -> !open.containsKey(job.client()))
                        .collect(Collectors.groupingBy(JobRecord::client));
        CountDownLatch answered = new CountDownLatch(fresh.size());
        fresh.forEach((client, jobs) -> {
            Question question = new Question(era);
            open.put(client, question);
            Thread.ofVirtual()
                    .name("client-proof")
                    .start(() -> {
                        List<JobRecord> stored = List.of();
                        places.acquireUninterruptibly();
                        try {
                            stored = ask.apply(jobs);
                        } finally {
                            places.release();
                            question.answer = new Answer(stored, nanos.getAsLong());
                            answered.countDown();
                        }
                    });
        });
        var _ = answered.await(patience.toNanos(), TimeUnit.NANOSECONDS);

        Set<JobRecord> stored = new HashSet<>();
        for (Map.Entry<UUID, Question> one : new ArrayList<>(open.entrySet())) {
            Answer answer = one.getValue().answer;
            if (answer != null) {
                open.remove(one.getKey());
                if (one.getValue().era.equals(era)
                        && nanos.getAsLong() - answer.at() < FRESH.toNanos()) {
                    stored.addAll(answer.stored());
                }
            }
        }
        return waiting.stream().filter(stored::contains).toList();
    }
}
