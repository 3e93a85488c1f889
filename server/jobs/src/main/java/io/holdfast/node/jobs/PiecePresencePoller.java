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
    private static final int MAX_CONCURRENT_REQUESTS = 4;

    /** Older results are discarded and requested again. Longer than the interval between an idle node's rounds. */
    private static final Duration RESULT_TTL = Duration.ofMinutes(2);

    private final Duration waitTimeout;
    private final LongSupplier nanoClock;
    private final Semaphore permits = new Semaphore(MAX_CONCURRENT_REQUESTS, true);
    private final Map<UUID, Query> pendingByClient = new HashMap<>();

    private record Answer(List<JobRecord> stored, long receivedNanos) {}

    private static final class Query {
        final Object topologyVersion;
        volatile @Nullable Answer answer;

        Query(Object topologyVersion) {
            this.topologyVersion = topologyVersion;
        }
    }

    /** @param waitTimeout how long a round waits for the requests that it has started */
    PiecePresencePoller(Duration waitTimeout, LongSupplier nanoClock) {
        this.waitTimeout = waitTimeout;
        this.nanoClock = nanoClock;
    }

    /**
     * Returns the jobs whose pieces the stores have confirmed so far.
     *
     * @param topologyVersion a result counts only if this has not changed since its request
     * @param query returns the stored ones among the given jobs; blocks
     */
    synchronized List<JobRecord> pollStored(
            Object topologyVersion, List<JobRecord> waiting, UnaryOperator<List<JobRecord>> query)
            throws InterruptedException {
        Map<UUID, List<JobRecord>> fresh = waiting.stream()
                .filter(job -> !pendingByClient.containsKey(job.client()))
                .collect(Collectors.groupingBy(JobRecord::client));
        CountDownLatch answered = new CountDownLatch(fresh.size());
        fresh.forEach((client, jobs) -> {
            Query question = new Query(topologyVersion);
            pendingByClient.put(client, question);
            Thread.ofVirtual().name("client-proof").start(() -> {
                List<JobRecord> stored = List.of();
                permits.acquireUninterruptibly();
                try {
                    stored = query.apply(jobs);
                } finally {
                    permits.release();
                    question.answer = new Answer(stored, nanoClock.getAsLong());
                    answered.countDown();
                }
            });
        });
        var _ = answered.await(waitTimeout.toNanos(), TimeUnit.NANOSECONDS);

        Set<JobRecord> stored = new HashSet<>();
        for (Map.Entry<UUID, Query> one : new ArrayList<>(pendingByClient.entrySet())) {
            Answer answer = one.getValue().answer;
            if (answer != null) {
                pendingByClient.remove(one.getKey());
                if (one.getValue().topologyVersion.equals(topologyVersion)
                        && nanoClock.getAsLong() - answer.receivedNanos() < RESULT_TTL.toNanos()) {
                    stored.addAll(answer.stored());
                }
            }
        }
        return waiting.stream().filter(stored::contains).toList();
    }
}
