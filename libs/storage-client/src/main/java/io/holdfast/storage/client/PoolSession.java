package io.holdfast.storage.client;

import io.grpc.Context;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.chunk.ChunkId;
import io.holdfast.standard.PoolMap;
import io.holdfast.transport.wire.RemoteException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A sender's sessions at the members of a pool. A member that fails is left out from then on. Thread-safe. */
public final class PoolSession {
    private static final Logger log = LoggerFactory.getLogger(PoolClient.class);

    final PoolMap map;
    private final Map<String, StorageSession> sessions;
    private volatile Set<String> excludedNodes;

    /** @param sessions by node; members without one are excluded */
    PoolSession(PoolMap map, Map<String, StorageSession> sessions) {
        this.map = map;
        this.sessions = Map.copyOf(sessions);
        this.excludedNodes = map.nodes().stream()
                .filter(node -> !sessions.containsKey(node))
                .collect(Collectors.toUnmodifiableSet());
    }

    Set<String> excludedNodes() {
        return excludedNodes;
    }

    /** Never empty. */
    List<String> activeNodes() {
        Set<String> now = excludedNodes;
        return map.nodes().stream().filter(node -> !now.contains(node)).toList();
    }

    /** Includes members that were excluded later. */
    Set<String> nodesWithSession() {
        return sessions.keySet();
    }

    StorageSession sessionAt(String node) {
        return Objects.requireNonNull(sessions.get(node));
    }

    String owner(ChunkId id) {
        return map.owner(id.prefix(), excludedNodes).node();
    }

    /** Whether the member is unreachable or has lost the session. Any other failure must reach the caller. */
    public static boolean isMemberGone(RemoteException e) {
        return switch (e) {
            case RemoteException.Refused refused -> refused.code() == ErrorDetail.Code.NOT_FOUND;
            case RemoteException.Unavailable unavailable -> !unavailable.fromServer();
            case RemoteException.Unknown _ -> true;
        };
    }

    /**
     * Continues the session without a member.
     *
     * @throws RemoteException {@code cause}, unless the member is gone and others remain
     */
    synchronized void exclude(String node, RemoteException cause) throws RemoteException {
        if (!isMemberGone(cause)
                || Thread.currentThread().isInterrupted()
                || Context.current().isCancelled()) {
            throw cause;
        }
        if (excludedNodes.contains(node)) {
            return;
        }
        if (activeNodes().size() == 1) {
            throw cause;
        }
        log.warn("Continues without storage {} of the pool: {}", node, cause.getMessage());
        excludedNodes = Stream.concat(excludedNodes.stream(), Stream.of(node)).collect(Collectors.toUnmodifiableSet());
    }

    /** @return true if no member failed */
    boolean excludeFailed(PoolResponses<?> answers) throws RemoteException {
        for (Map.Entry<String, RemoteException> failed : answers.failed().entrySet()) {
            exclude(failed.getKey(), failed.getValue());
        }
        return answers.failed().isEmpty();
    }
}
