package io.holdfast.node.service.routing;

import io.holdfast.common.Retry;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.NodeApi;
import java.net.ConnectException;
import java.net.http.HttpConnectTimeoutException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Serves a write here, or forwards it to the leader. If the active site has no leader, during an election or a membership change,
 * it waits for one before doing anything. So it does if the leader accepts no connection: it has just died, or it was elected
 * while starting, before its REST port opened. Thread-safe; blocks.
 */
final class WriteForwarder {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    /** This node's view of the current leadership. */
    interface Leadership {
        /** Whether this node leads, and may write. */
        boolean isLeader();

        /** Returns the leader, if it is another node and the request may be forwarded. */
        Optional<NodeApi> leader();

        /** Whether it is worth waiting for any leader. Not so for a forwarded request, which must not be forwarded again. */
        boolean expectsLeaderSoon();

        /** Whether this node was elected to lead the active site, though it may not serve yet. */
        boolean isElected();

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
     * @throws ApiException if no leader is reached in time, in which case nothing was written
     */
    <T> T write(Function<NodeApi, T> remote, Supplier<T> local) {
        Retry retry = Retry.upTo(leaderTimeout, POLL_INTERVAL);
        while (true) {
            if (leadership.isLeader()) {
                return local.get();
            }
            Supplier<ApiException> error = leadership::noLeaderError;
            Optional<NodeApi> leader = leadership.leader();
            if (leader.isPresent()) {
                try {
                    return remote.apply(leader.get());
                } catch (ApiException e) {
                    if (!wasNeverSent(e)) {
                        throw e;
                    }
                    error = () -> e;
                }
            }
            boolean worthWaiting = leadership.expectsLeaderSoon() || leadership.isElected();
            if (!worthWaiting || !retry.tryPause()) {
                throw error.get();
            }
        }
    }

    private static boolean wasNeverSent(ApiException e) {
        return e.getCause() instanceof ConnectException || e.getCause() instanceof HttpConnectTimeoutException;
    }
}
