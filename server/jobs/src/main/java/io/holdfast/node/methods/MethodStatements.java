package io.holdfast.node.methods;

import io.holdfast.agent.packages.HookStatement;
import io.holdfast.agent.packages.MethodRollout;
import io.holdfast.agent.packages.PackageFileStore;
import io.holdfast.agent.packages.SignedAdminStatement;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DerivedValueCache;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Resource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/** The signed statements about vendors, methods and hooks in the cluster state. Signatures are not checked here: agents do that. Pure. */
record MethodStatements(
        List<SignedAdminStatement> all, Map<String, MethodRollout> rollouts, List<HookStatement> hooks) {
    private static final DerivedValueCache.Key<SignedAdminStatement> CACHE_KEY = new DerivedValueCache.Key<>();

    static MethodStatements from(ClusterState state) {
        List<SignedAdminStatement> all = Stream.of(Resource.Type.VENDOR, Resource.Type.METHOD, Resource.Type.HOOK)
                .flatMap(type -> state.resources(type).stream())
                .flatMap(stored -> tryParse(stored).stream())
                .toList();
        Map<String, MethodRollout> rollouts = new TreeMap<>();
        List<HookStatement> hooks = new ArrayList<>();
        for (SignedAdminStatement one : all) {
            if (one.statement() instanceof MethodRollout rollout) {
                rollouts.put(rollout.name(), rollout);
            } else if (one.statement() instanceof HookStatement hook) {
                hooks.add(hook);
            }
        }
        return new MethodStatements(all, rollouts, hooks);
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

    /** The statements about vendors and methods. An agent that takes no hooks can read only these. */
    List<SignedAdminStatement> aboutMethods() {
        return all.stream()
                .filter(one -> !(one.statement() instanceof HookStatement))
                .toList();
    }

    /** The hooks that a client is to have, each with the time at which its file was chosen. */
    Map<String, Long> hookDates(UUID client) {
        Map<String, Long> dates = new TreeMap<>();
        hooks.forEach(
                hook -> hook.assignment(client.toString()).ifPresent(own -> dates.put(hook.name(), own.millis())));
        return dates;
    }

    /** The packages of all methods, and the files of all hooks. */
    List<PackageFileStore.Content> packages() {
        return Stream.<PackageFileStore.Content>concat(
                        rollouts.values().stream().flatMap(r -> r.packages().stream()),
                        hooks.stream().flatMap(hook -> hook.files().stream()))
                .toList();
    }
}
