package io.holdfast.node.service.resources;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.StatusView.Need;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.node.init.DedupDomainMoveFields;
import io.holdfast.node.jobs.DedupDomainMoveSender;
import io.holdfast.node.state.ClusterStateStore;
import io.holdfast.node.state.StateResources;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.ReplicationStatus;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.Resource;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Releases dedup domain moves to the agents once DR has them. The release is written to the cluster state, since a later leader
 * cannot tell which moves DR has acknowledged.
 */
public final class PendingDomainMoves {
    private static final Logger LOG = LoggerFactory.getLogger(PendingDomainMoves.class);
    private static final Duration ACK_TIMEOUT = Duration.ofSeconds(3);

    private PendingDomainMoves() {}

    /** Releases all pending moves if DR acknowledges them within seconds. For the leader; concurrent calls are harmless. */
    public static void release(ClusterStateStore store) {
        ClusterState state = store.state();
        List<VersionedResource> pending = state.resources(Resource.Type.CLIENT).stream()
                .filter(client -> DedupDomainMoveFields.isPending(client.resource()))
                .toList();
        if (pending.isEmpty() || state.pendingSwitchover().isPresent()) {
            return;
        }
        try {
            // The index is read after the state, so it covers all of these moves.
            if (waitingClients(state).isEmpty() || store.awaitProtected(store.appliedIndex(), ACK_TIMEOUT)) {
                pending.forEach(client -> release(store, client));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static void release(ClusterStateStore store, VersionedResource client) {
        try {
            store.submit(new StateCommand.PutResource(
                    DedupDomainMoveFields.withPending(client.resource(), false), client.version()));
        } catch (ApiException e) {
            // Retried in the next round, unless another caller has already released it.
            LOG.debug("Cannot release the move of {}: {}", client.resource().name(), e.getMessage());
        }
    }

    /**
     * Releases a write's moves before responding, so that a backup can follow at once.
     *
     * @return the updated resources
     */
    static List<ResourceView> releaseWritten(ClusterStateStore store, List<ResourceView> written) {
        if (written.stream().noneMatch(view -> DedupDomainMoveFields.isPending(view.toResource()))) {
            return written;
        }
        release(store);
        ClusterState state = store.state();
        return written.stream()
                .map(view -> state.resource(view.id())
                        .map(now -> ResourceView.of(now.resource(), now.version()))
                        .orElse(view))
                .toList();
    }

    private static List<String> waitingClients(ClusterState state) {
        return StateResources.all(state, Resource.Type.CLIENT)
                .filter(client -> DedupDomainMoveSender.waitsForDr(state, client))
                .map(Resource::name)
                .toList();
    }

    /** Reports the clients that wait for DR, except in SYNC, where the wait is only a round trip. */
    public static Stream<Fact> healthFacts(ClusterState state) {
        List<String> clients =
                state.replicationStatus().mode() == ReplicationStatus.Mode.SYNC ? List.of() : waitingClients(state);
        if (clients.isEmpty()) {
            return Stream.empty();
        }
        String affected = clients.size() == 1 ? "client " + clients.getFirst() : clients.size() + " clients";
        String message = "Backups of %s are stopped until DR has their new keys. Bring DR back, or accept the risk"
                .formatted(affected);
        return Stream.of(new Fact.Stated(new Need("key-waits", "site dr", message, "holdfast key release")));
    }
}
