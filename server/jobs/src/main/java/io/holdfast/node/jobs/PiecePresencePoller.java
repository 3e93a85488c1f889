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

    /** Older results are discarded and requested again. Longer than the interval between an idle node's rounds. */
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

    /** @param waitTimeout how long a round waits for the requests that it has started */
    PiecePresencePoller(Duration patience, LongSupplier nanos) {
        this.patience = patience;
        this.nanos = nanos;
    }

    /**
     * Returns the jobs whose pieces the stores have confirmed so far.
     *
     * @param topologyVersion a result counts only if this has not changed since its request
     * @param query returns the stored ones among the given jobs; blocks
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
