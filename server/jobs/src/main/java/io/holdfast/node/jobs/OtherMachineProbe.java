package io.holdfast.node.jobs;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.StateQueries;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** Finds out whether a client's machine at the passive site answers. Thread-safe. */
public final class OtherMachineProbe {
    /** Short, because a lost site drops packets, and the stand-in's backup waits. */
    private static final int CONNECT_TIMEOUT_MILLIS = 1_000;

    private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration RESULT_TTL = Duration.ofSeconds(30);

    private final NodeRpcClients rpcClients;
    private final Cache<UUID, CompletableFuture<Boolean>> resultsByClient =
            CacheBuilder.newBuilder().expireAfterWrite(RESULT_TTL).build();

    public OtherMachineProbe(NodeRpcClients rpcClients) {
        this.rpcClients = rpcClients;
    }

    /** Whether the machine has answered lately. Does not block: false while a probe runs. */
    public boolean wasRecentlyReachable(StateQueries queries, StateQueries.Client client) {
        return resultsByClient
                .asMap()
                .computeIfAbsent(
                        client.id(),
                        _ -> CompletableFuture.supplyAsync(
                                () -> isReachable(queries, rpcClients, client), Thread::startVirtualThread))
                .getNow(false);
    }

    /** Probes the machine, blocking. Also false if the client's group allows only stand-ins. */
    static boolean isReachable(StateQueries queries, NodeRpcClients rpcClients, StateQueries.Client client) {
        ClientResource view = client.view();
        boolean isOriginal = queries.activeSite() == Site.DR;
        if (view.drAddress().isEmpty() || (isOriginal && queries.group(client).standInsOnly())) {
            return false;
        }
        Endpoint agent = isOriginal ? view.address() : view.drAddress().get();
        // A roaming agent is reached through its tunnel.
        return ((isOriginal && view.roaming()) || NodeRpcClients.isListening(agent, CONNECT_TIMEOUT_MILLIS))
                && rpcClients.isAgentReachable(
                        agent, client.id(), queries.activeSite().peer(), HANDSHAKE_TIMEOUT);
    }
}
