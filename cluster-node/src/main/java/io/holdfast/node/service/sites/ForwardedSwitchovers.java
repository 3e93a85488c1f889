package io.holdfast.node.service.sites;

import io.holdfast.node.api.MoveView;
import io.holdfast.node.api.NodeApi;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which leader each outstanding switchover was forwarded to. That node has the progress, but loses leadership before the
 * switchover ends and could not be found otherwise. One entry per outstanding request. Thread-safe.
 */
public final class ForwardedSwitchovers {
    private final Map<UUID, NodeApi> leadersByOperation = new ConcurrentHashMap<>();

    /** Runs the call, and remembers the operation's leader until it returns. */
    <T> T forward(@Nullable UUID operation, NodeApi leader, Supplier<T> call) {
        if (operation == null) {
            return call.get();
        }
        leadersByOperation.put(operation, leader);
        try {
            return call.get();
        } finally {
            leadersByOperation.remove(operation, leader);
        }
    }

    /** Returns the progress of a forwarded switchover, or empty if it was not forwarded. */
    Optional<MoveView> progress(UUID operation) {
        return Optional.ofNullable(leadersByOperation.get(operation)).map(leader -> leader.move(operation));
    }
}
