package io.holdfast.node.methods;

import io.holdfast.agent.packages.Attested;
import io.holdfast.agent.packages.Rollout;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DerivedValues;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Resource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * What the record says about vendors and methods. Signatures are not checked here: agents do that. Pure.
 *
 * @param digest as an agent has it that knows just these
 */
record Statements(List<Attested> all, Map<String, Rollout> rollouts, String digest) {
    private static final DerivedValues.Key<Attested> READ = new DerivedValues.Key<>();

    static Statements in(ClusterState state) {
        List<Attested> all =
                Stream.of(Resource.Type.VENDOR, Resource.Type.METHOD)
                        .flatMap(type -> state.resources(type).stream())
                        .flatMap(stored -> read(stored).stream())
                        .toList();
        Map<String, Rollout> rollouts = new TreeMap<>();
        for (Attested one : all) {
            if (one.statement() instanceof Rollout rollout) {
                rollouts.put(rollout.name(), rollout);
            }
        }
        return new Statements(all, rollouts, Attested.digest(all));
    }

    /** One that a later release has written must not stop the jobs. */
    private static Optional<Attested> read(VersionedResource stored) {
        try {
            return Optional.of(stored.derived().get(READ, () -> Attested.of(stored.resource())));
        } catch (FormatException e) {
            return Optional.empty();
        }
    }

    Rollout rollout(String method) {
        return rollouts.getOrDefault(method, Rollout.none(method));
    }

    /** The packages of all methods. */
    List<Rollout.Item> packages() {
        return rollouts.values().stream().flatMap(r -> r.packages().stream()).toList();
    }
}
