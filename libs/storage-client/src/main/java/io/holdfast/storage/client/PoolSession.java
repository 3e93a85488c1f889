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
    private volatile Set<String> absent;

    /** @param sessions by node; members without one are excluded */
    PoolSession(PoolMap map, Map<String, StorageSession> sessions) {
        this.map = map;
        this.sessions = Map.copyOf(sessions);
        this.absent =
                map.nodes().stream()
                        .filter(node -> !sessions.containsKey(node))
                        .collect(Collectors.toUnmodifiableSet());
    }

    Set<String> absent() {
        return absent;
    }

    /** Never empty. */
    List<String> present() {
        Set<String> now = absent;
        return map.nodes().stream().filter(node -> !now.contains(node)).toList();
    }

    /** Includes members that were excluded later. */
    Set<String> opened() {
        return sessions.keySet();
    }

    StorageSession at(String node) {
        return Objects.requireNonNull(sessions.get(node));
    }

    String owner(ChunkId id) {
        return map.owner(id.prefix(), absent).node();
    }

    /** Whether the member is unreachable or has lost the session. Any other failure must reach the caller. */
    public static boolean isGone(RemoteException e) {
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
    synchronized void leaveOut(String node, RemoteException why) throws RemoteException {
        if (!isGone(why)
                || Thread.currentThread().isInterrupted()
                || Context.current().isCancelled()) {
            throw why;
        }
        if (absent.contains(node)) {
            return;
        }
        if (present().size() == 1) {
            throw why;
        }
        log.warn("Continues without storage {} of the pool: {}", node, why.getMessage());
        absent =
                Stream.concat(absent.stream(), Stream.of(node))
                        .collect(Collectors.toUnmodifiableSet());
    }

    /** @return true if no member failed */
    boolean hasAll(PoolResponses<?> answers) throws RemoteException {
        for (Map.Entry<String, RemoteException> failed : answers.failed().entrySet()) {
            leaveOut(failed.getKey(), failed.getValue());
        }
        return answers.failed().isEmpty();
    }
}
