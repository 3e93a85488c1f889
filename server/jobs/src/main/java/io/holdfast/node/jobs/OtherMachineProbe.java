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
    private static final int CONNECT_MILLIS = 1_000;

    private static final Duration HANDSHAKE = Duration.ofSeconds(10);
    private static final Duration MAX_AGE = Duration.ofSeconds(30);

    private final NodeRpcClients peers;
    private final Cache<UUID, CompletableFuture<Boolean>> recent =
            CacheBuilder.newBuilder().expireAfterWrite(MAX_AGE).build();

    public OtherMachineProbe(NodeRpcClients peers) {
        this.peers = peers;
    }

    /** Whether the machine has answered lately. Does not block: false while a probe runs. */
    public boolean hasAnswered(StateQueries lookup, StateQueries.Client client) {
        return recent.asMap()
                .computeIfAbsent(
                        client.id(),
                        _ ->
                                CompletableFuture.supplyAsync(
                                        () -> answersNow(lookup, peers, client),
                                        Thread::startVirtualThread))
                .getNow(false);
    }

    /** Probes the machine, blocking. Also false if the client's group allows only stand-ins. */
    static boolean answersNow(
            StateQueries lookup, NodeRpcClients peers, StateQueries.Client client) {
        ClientResource view = client.view();
        boolean isOriginal = lookup.state().epoch().site() == Site.DR;
        if (view.drAddress().isEmpty() || (isOriginal && lookup.group(client).standInsOnly())) {
            return false;
        }
        Endpoint agent = isOriginal ? view.address() : view.drAddress().get();
        // A roaming agent is reached through its tunnel.
        return ((isOriginal && view.roaming()) || NodeRpcClients.listens(agent, CONNECT_MILLIS))
                && peers.answers(
                        agent, client.id(), lookup.state().epoch().site().peer(), HANDSHAKE);
    }
}
