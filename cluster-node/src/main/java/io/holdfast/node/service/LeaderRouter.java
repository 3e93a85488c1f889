package io.holdfast.node.service;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.Glance;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Saved;
import io.holdfast.node.site.SiteStateMachineDriver;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.WriteAckWaiter;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Endpoint;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/** Routes a request to this node or the leader, and reports how safe a write is. Thread-safe. */
public final class LeaderRouter {
    /** How long a write waits for a leader: enough for a lease to expire and an election to follow. */
    private static final Duration ELECTION = Duration.ofSeconds(12);

    private final WriteForwarder atLeader = new WriteForwarder(new Leadership(), ELECTION);

    private final String self;
    private final RaftClusterStateStore log;
    private final SiteStateMachineDriver site;
    private final WriteAckWaiter acks;
    private final Function<Endpoint, NodeApi> nodes;

    LeaderRouter(
            String self,
            RaftClusterStateStore log,
            SiteStateMachineDriver site,
            WriteAckWaiter acks,
            Function<Endpoint, NodeApi> nodes) {
        this.self = self;
        this.log = log;
        this.site = site;
        this.acks = acks;
        this.nodes = nodes;
    }

    /** Whether the current request was forwarded by another node. */
    public static boolean isSentOn() {
        return Caller.current().map(Caller::forwardedBy).isPresent();
    }

    /** Wakes an idle node on a read, since a write may follow. */
    void wake() {
        if (!Glance.isCurrent()) {
            site.tempo().stir();
        }
    }

    /** Returns the active site's leader, if it is another node and the request may be forwarded. */
    private Optional<NodeApi> leader() {
        wake();
        if (site.serves() || isSentOn()) {
            return Optional.empty();
        }
        return site.activeLeader()
                .filter(id -> !id.equals(self))
                .flatMap(id -> log.state().mbr().flatMap(mbr -> mbr.node(id)))
                .map(node -> nodes.apply(Endpoint.of(node.host(), node.restPort())));
    }

    /** Runs a write at the leader of the active site, which may be this node. */
    public <T> T write(Function<NodeApi, T> there, Supplier<T> here) {
        site.tempo().stir();
        return atLeader.write(there, here);
    }

    /**
     * Writes at the leader under the cluster's ack policy, and returns the protection level. If the policy requires protection, a
     * write that cannot be PROTECTED now is refused.
     */
    public <T> Saved<T> save(String what, Function<NodeApi, Saved<T>> there, Supplier<T> here) {
        return write(
                there,
                () -> {
                    acks.require(what);
                    return saved(true, log.noting(here));
                });
    }

    /** Like {@code save}, but bypasses the ack policy; for handling the loss of a site or store. */
    public <T> Saved<T> saveAnyway(Function<NodeApi, Saved<T>> there, Supplier<T> here) {
        return write(there, () -> saved(false, log.noting(here)));
    }

    <T> Saved<T> saved(boolean binds, RaftClusterStateStore.WriteResult<T> did) {
        return acks.saved(did.lineage(), did.index(), binds, did.result());
    }

    /** Writes locally, in order, bypassing the ack policy, and returns the protection level. */
    public Saved<?> written(List<StateCommand> commands) {
        return saved(false, log.noting(() -> commands.stream().map(log::submit).toList()));
    }

    /** The store for invitations. Bypasses the ack policy, since a node may be joining to satisfy it again. */
    JoinAdmissionService.Store book() {
        return new JoinAdmissionService.Store() {
            @Override
            public ClusterState state() {
                return log.state();
            }

            @Override
            public boolean serves() {
                return site.serves();
            }

            @Override
            public void write(List<StateCommand> commands) {
                site.tempo().stir();
                var _ = written(commands);
            }
        };
    }

    private final class Leadership implements WriteForwarder.Leadership {
        @Override
        public boolean serves() {
            return site.serves();
        }

        @Override
        public Optional<NodeApi> leader() {
            return LeaderRouter.this.leader();
        }

        @Override
        public boolean mayHaveOneSoon() {
            return !isSentOn() && site.role().equals("ACTIVE");
        }

        @Override
        public ApiException cannotServe() {
            return LeaderRouter.this.cannotServe();
        }
    }

    private ApiException cannotServe() {
        boolean active = site.role().equals("ACTIVE");
        return new ApiException(
                active ? ApiException.Kind.UNAVAILABLE : ApiException.Kind.REFUSED,
                "Refused at node "
                        + self
                        + ": its site is "
                        + site.role()
                        + (active ? ", and no leader is known" : ""),
                active
                        ? "Try again when a leader is elected; see: holdfast status"
                        : "Send it to a node of site " + site.epoch().site().word(),
                site.epoch().toString(),
                site.role(),
                null);
    }

    /** Reads from the leader, or locally if it is unreachable. */
    public <T> T read(Function<NodeApi, T> there, Supplier<T> here) {
        Optional<NodeApi> leader = leader();
        if (leader.isPresent()) {
            try {
                return there.apply(leader.get());
            } catch (ApiException e) {
                if (e.kind() != ApiException.Kind.UNAVAILABLE
                        && e.kind() != ApiException.Kind.UNKNOWN) {
                    throw e;
                }
            }
        }
        requireState();
        return here.get();
    }

    /** @throws ApiException UNAVAILABLE while this node has not received the cluster state */
    StateQueries lookup() {
        requireState();
        return StateQueries.in(log.state());
    }

    /** Without the state, every list would seem empty. */
    private void requireState() {
        if (!log.state().isSeeded()) {
            throw new ApiException(
                    ApiException.Kind.UNAVAILABLE,
                    "Node " + self + " has not received the cluster state yet",
                    "Ask another node, or try again; see: holdfast status",
                    site.epoch().toString(),
                    site.role(),
                    null);
        }
    }
}
