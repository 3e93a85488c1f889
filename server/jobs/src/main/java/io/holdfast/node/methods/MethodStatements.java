package io.holdfast.node.methods;

import io.holdfast.agent.packages.MethodRollout;
import io.holdfast.agent.packages.SignedAdminStatement;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DerivedValueCache;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Resource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The signed statements about vendors and methods in the cluster state. Signatures are not checked here: agents do that. Pure.
 *
 * @param digest equals the digest of an agent that has exactly these statements
 */
record MethodStatements(List<SignedAdminStatement> all, Map<String, MethodRollout> rollouts, String digest) {
    private static final DerivedValueCache.Key<SignedAdminStatement> CACHE_KEY = new DerivedValueCache.Key<>();

    static MethodStatements from(ClusterState state) {
        List<SignedAdminStatement> all = Stream.of(Resource.Type.VENDOR, Resource.Type.METHOD)
                .flatMap(type -> state.resources(type).stream())
                .flatMap(stored -> tryParse(stored).stream())
                .toList();
        Map<String, MethodRollout> rollouts = new TreeMap<>();
        for (SignedAdminStatement one : all) {
            if (one.statement() instanceof MethodRollout rollout) {
                rollouts.put(rollout.name(), rollout);
            }
        }
        return new MethodStatements(all, rollouts, SignedAdminStatement.digest(all));
    }

    /** Skips an unparseable statement, so that one written by a later release does not stop jobs. */
    private static Optional<SignedAdminStatement> tryParse(VersionedResource stored) {
        try {
            return Optional.of(stored.derived().get(CACHE_KEY, () -> SignedAdminStatement.of(stored.resource())));
        } catch (FormatException e) {
            return Optional.empty();
        }
    }

    MethodRollout rollout(String method) {
        return rollouts.getOrDefault(method, MethodRollout.none(method));
    }

    /** The packages of all methods. */
    List<MethodRollout.Item> packages() {
        return rollouts.values().stream().flatMap(r -> r.packages().stream()).toList();
    }
}
