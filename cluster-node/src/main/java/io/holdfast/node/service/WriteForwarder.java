package io.holdfast.node.service;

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
        boolean serves();

        /** Returns the leader, if it is another node and the request may be forwarded. */
        Optional<NodeApi> leader();

        /** Whether it is worth waiting for a leader. */
        boolean mayHaveOneSoon();

        /** Returns the error to throw when no leader is available. */
        ApiException cannotServe();
    }

    private final Leadership site;
    private final Duration patience;

    /** @param leaderTimeout how long a write waits for a leader */
    WriteForwarder(Leadership site, Duration patience) {
        this.site = site;
        this.patience = patience;
    }

    /**
     * Executes the write at most once.
     *
     * @throws ApiException if no leader is found in time, in which case nothing was written
     */
    <T> T write(Function<NodeApi, T> there, Supplier<T> here) {
        long end = System.nanoTime() + patience.toNanos();
        while (true) {
            if (site.serves()) {
                return here.get();
            }
            Optional<NodeApi> leader = site.leader();
            if (leader.isPresent()) {
                return there.apply(leader.get());
            }
            if (!site.mayHaveOneSoon() || System.nanoTime() >= end) {
                throw site.cannotServe();
            }
            try {
                Thread.sleep(POLL_MILLIS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw site.cannotServe();
            }
        }
    }
}
