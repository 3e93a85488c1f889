package io.holdfast.node.service.routing;

import io.holdfast.modeswitch.SiteRole;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.Glance;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Saved;
import io.holdfast.node.site.SiteStateMachineDriver;
import io.holdfast.node.state.ApiErrors;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.WriteAckWaiter;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.NodeAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/** Routes a request to this node or the leader, and reports how safe a write is. Thread-safe. */
public final class LeaderRouter {
    /** How long a write waits for a leader: enough for a lease to expire and an election to follow. */
    private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(12);

    private final WriteForwarder forwarder = new WriteForwarder(new Leadership(), LEADER_TIMEOUT);

    private final String nodeId;
    private final RaftClusterStateStore stateStore;
    private final SiteStateMachineDriver siteDriver;
    private final WriteAckWaiter ackWaiter;
    private final Function<Endpoint, NodeApi> restClients;

    public LeaderRouter(
            String nodeId,
            RaftClusterStateStore stateStore,
            SiteStateMachineDriver siteDriver,
            WriteAckWaiter ackWaiter,
            Function<Endpoint, NodeApi> restClients) {
        this.nodeId = nodeId;
        this.stateStore = stateStore;
        this.siteDriver = siteDriver;
        this.ackWaiter = ackWaiter;
        this.restClients = restClients;
    }

    /** Whether the current request was forwarded by another node. */
    public static boolean isForwarded() {
        return Caller.current().map(Caller::forwardedBy).isPresent();
    }

    /** Wakes an idle node on a read, since a write may follow. */
    public void wake() {
        if (!Glance.isCurrent()) {
            siteDriver.idleBackoff().recordActivity();
        }
    }

    /** Returns the active site's leader, if it is another node and the request may be forwarded. */
    private Optional<NodeApi> leader() {
        wake();
        if (siteDriver.isServing() || isForwarded()) {
            return Optional.empty();
        }
        return siteDriver
                .activeLeader()
                .filter(id -> !id.equals(nodeId))
                .flatMap(id -> stateStore.state().mbr().flatMap(mbr -> mbr.node(id)))
                .map(this::apiOf);
    }

    public NodeApi apiOf(NodeAddress node) {
        return restClients.apply(Endpoint.of(node.host(), node.restPort()));
    }

    /** Runs a write at the leader of the active site, which may be this node. */
    public <T> T write(Function<NodeApi, T> remote, Supplier<T> local) {
        siteDriver.idleBackoff().recordActivity();
        return forwarder.write(remote, local);
    }

    /**
     * Makes a change on this node, the leader, and returns its protection level. If the ack policy requires protection, a change that
     * cannot be PROTECTED now is refused.
     */
    public <T> Saved<T> save(String description, Supplier<T> change) {
        ackWaiter.checkAckPolicy(description);
        return awaitAck(true, stateStore.trackWritesOf(change));
    }

    /** Like {@code save}, but bypasses the ack policy; for handling the loss of a site or store. */
    public <T> Saved<T> saveBypassingPolicy(Supplier<T> change) {
        return awaitAck(false, stateStore.trackWritesOf(change));
    }

    private <T> Saved<T> awaitAck(boolean policyApplies, RaftClusterStateStore.WriteResult<T> write) {
        return ackWaiter.awaitAck(write.lineage(), write.index(), policyApplies, write.result());
    }

    /** Writes locally, in order, bypassing the ack policy, and returns the protection level. */
    public Saved<?> writeLocally(List<StateCommand> commands) {
        return saveBypassingPolicy(
                () -> commands.stream().map(stateStore::submit).toList());
    }

    /** The store for invitations. Bypasses the ack policy, since a node may be joining to satisfy it again. */
    public InvitationStore invitationStore() {
        return new InvitationStore() {
            @Override
            public ClusterState state() {
                return stateStore.state();
            }

            @Override
            public boolean isActiveLeader() {
                return siteDriver.isServing();
            }

            @Override
            public void write(List<StateCommand> commands) {
                siteDriver.idleBackoff().recordActivity();
                var _ = writeLocally(commands);
            }
        };
    }

    private final class Leadership implements WriteForwarder.Leadership {
        @Override
        public boolean isLeader() {
            return siteDriver.isServing();
        }

        @Override
        public Optional<NodeApi> leader() {
            return LeaderRouter.this.leader();
        }

        @Override
        public boolean expectsLeaderSoon() {
            return !isForwarded() && siteDriver.role() == SiteRole.ACTIVE;
        }

        @Override
        public boolean isElected() {
            return stateStore.isLeader() && siteDriver.role() == SiteRole.ACTIVE;
        }

        @Override
        public ApiException noLeaderError() {
            return LeaderRouter.this.cannotServe();
        }
    }

    private ApiException cannotServe() {
        boolean active = siteDriver.role() == SiteRole.ACTIVE;
        String leaderNote = active ? ", and no leader is known" : "";
        return new ApiException(
                active ? ApiException.Kind.UNAVAILABLE : ApiException.Kind.REFUSED,
                "Refused at node %s: its site is %s%s".formatted(nodeId, siteDriver.role(), leaderNote),
                active
                        ? "Try again when a leader is elected; see: holdfast status"
                        : "Send it to a node of site "
                                + siteDriver.epoch().site().word(),
                siteDriver.epoch().toString(),
                siteDriver.role().name(),
                null);
    }

    /** Reads from the leader, or locally if it is unreachable. */
    public <T> T read(Function<NodeApi, T> remote, Supplier<T> local) {
        Optional<NodeApi> leader = leader();
        if (leader.isPresent()) {
            try {
                return remote.apply(leader.get());
            } catch (ApiException e) {
                if (!ApiErrors.isRetryable(e)) {
                    throw e;
                }
            }
        }
        requireState();
        return local.get();
    }

    /** @throws ApiException UNAVAILABLE while this node has not received the cluster state */
    public StateQueries queries() {
        requireState();
        return stateStore.queries();
    }

    /** Without the state, every list would seem empty. */
    private void requireState() {
        if (!stateStore.state().isSeeded()) {
            throw new ApiException(
                    ApiException.Kind.UNAVAILABLE,
                    "Node " + nodeId + " has not received the cluster state yet",
                    "Ask another node, or try again; see: holdfast status",
                    siteDriver.epoch().toString(),
                    siteDriver.role().name(),
                    null);
        }
    }
}
