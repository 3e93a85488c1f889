package io.holdfast.node.service.resources;

import io.holdfast.modeswitch.AddressMap;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ForecastView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.health.HealthChecks;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Resource;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Keeps chains and cycles out of the address map for DR. The state machine cannot refuse them, because older nodes accept them. Pure. */
public final class AddressChainCheck {
    private static final String LIST_COMMAND = "holdfast replication list";

    private AddressChainCheck() {}

    /** Refuses a change that creates a new chain. An existing chain does not block other writes. */
    static Optional<ForecastView.Refusal> refusal(ClusterState before, ClusterState after) {
        List<Endpoint> existing = chainedAddresses(before);
        return chainedAddresses(after).stream()
                .filter(address -> !existing.contains(address))
                .findFirst()
                .map(address -> new ForecastView.Refusal(
                        "address " + address,
                        "Address %s would be a DR address, and be mapped to another one".formatted(address),
                        "Use each address either at local or at DR; see: " + LIST_COMMAND));
    }

    /**
     * Checks that writing the resource creates no new chain.
     *
     * @throws ApiException REFUSED if it does
     */
    static void check(ClusterState state, Resource resource) {
        if (resource.type() != Resource.Type.REPLICATION && !resource.info().containsKey("drAddress")) {
            return;
        }
        ChangeImpactAnalyzer.DryRun trial = new ChangeImpactAnalyzer.DryRun(state, Instant.EPOCH);
        trial.apply(
                resource.name(), new StateCommand.PutResource(resource, StateCommand.ANY_VERSION), new ArrayList<>());
        refusal(state, trial.state()).ifPresent(refusal -> {
            throw ApiException.refused(refusal.message() + "; nothing was changed", refusal.next());
        });
    }

    /** Returns a health fact for each existing chain. */
    public static Stream<HealthChecks.Fact> healthFacts(ClusterState state) {
        return chainedAddresses(state).stream()
                .map(address -> new HealthChecks.Fact.Stated(new StatusView.Need(
                        "address-chain",
                        "address " + address,
                        "Address "
                                + address
                                + " is a DR address, and is mapped to another one: after a failover, jobs may dial the wrong machine. Remove one of the two mappings",
                        LIST_COMMAND)));
    }

    private static List<Endpoint> chainedAddresses(ClusterState state) {
        AddressMap all = state.addresses();
        if (all.chainedAddresses().isEmpty()) {
            return List.of();
        }
        // A retired client's addresses are free.
        return AddressMap.of(
                        all.rows(),
                        state.resources(Resource.Type.CLIENT).stream()
                                .map(VersionedResource::asClient)
                                .filter(client -> !client.retired())
                                .toList())
                .chainedAddresses();
    }
}
