package io.holdfast.node.service.routing;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.NodeApi;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Serves a write here, or forwards it to the leader. If the active site has no leader, during an election or a membership change,
 * it waits for one before doing anything. Thread-safe; blocks.
 */
final class WriteForwarder {
    private static final long POLL_MILLIS = 50;

    /** This node's view of the current leadership. */
    interface Leadership {
        /** Whether this node leads, and may write. */
        boolean isLeader();

        /** Returns the leader, if it is another node and the request may be forwarded. */
        Optional<NodeApi> leader();

        /** Whether it is worth waiting for a leader. */
        boolean expectsLeaderSoon();

        /** Returns the error to throw when no leader is available. */
        ApiException noLeaderError();
    }

    private final Leadership leadership;
    private final Duration leaderTimeout;

    /** @param leaderTimeout how long a write waits for a leader */
    WriteForwarder(Leadership leadership, Duration leaderTimeout) {
        this.leadership = leadership;
        this.leaderTimeout = leaderTimeout;
    }

    /**
     * Executes the write at most once.
     *
     * @throws ApiException if no leader is found in time, in which case nothing was written
     */
    <T> T write(Function<NodeApi, T> remote, Supplier<T> local) {
        long end = System.nanoTime() + leaderTimeout.toNanos();
        while (true) {
            if (leadership.isLeader()) {
                return local.get();
            }
            Optional<NodeApi> leader = leadership.leader();
            if (leader.isPresent()) {
                return remote.apply(leader.get());
            }
            if (!leadership.expectsLeaderSoon() || System.nanoTime() >= end) {
                throw leadership.noLeaderError();
            }
            try {
                Thread.sleep(POLL_MILLIS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw leadership.noLeaderError();
            }
        }
    }
}
