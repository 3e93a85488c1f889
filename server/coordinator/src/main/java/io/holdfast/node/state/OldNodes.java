package io.holdfast.node.state;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.init.ClientDomain;
import io.holdfast.replication.state.Command;
import io.holdfast.standard.Release;
import io.holdfast.standard.Resource;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Keeps out of the record what a node of an older release cannot follow: such a node stops at a resource of a type that it
 * does not know, and passes over a field that it does not know. Only nodes that answer count, because it takes a new
 * resource, an invitation, to replace one that is lost. Thread-safe.
 */
public final class OldNodes {
    /** Where no node is asked. */
    public static final OldNodes NONE = new OldNodes(Map::of);

    private final Supplier<Map<String, String>> versions;

    /** @param versions of the other nodes that answer now, by id, as they say it */
    public OldNodes(Supplier<Map<String, String>> versions) {
        this.versions = versions;
    }

    /** Refuses a command that some node could not follow. @throws ApiException REFUSED, naming the node */
    public void requireKnown(Command command) {
        if (!(command instanceof Command.PutResource(Resource resource, _))) {
            return;
        }
        Optional<Release> needed = since(resource);
        if (needed.isEmpty()) {
            return;
        }
        new TreeMap<>(versions.get())
                .forEach((node, said) -> {
                    Optional<Release> runs =
                            Release.parse(said).filter(r -> r.compareTo(needed.get()) < 0);
                    if (runs.isPresent()) {
                        throw new ApiException(
                                ApiException.Kind.REFUSED,
                                "Refused %s '%s': it needs %s on every node, and node %s runs %s"
                                        .formatted(
                                                resource.type().word(),
                                                resource.name(),
                                                needed.get(),
                                                node,
                                                runs.get()),
                                "Finish the upgrade first: holdfast upgrade --check");
                    }
                });
    }

    /** The first release that knows all of a resource; empty when {@link Release#OLDEST_PEER} does. */
    private static Optional<Release> since(Resource resource) {
        // A leader of 0.2 would not bring the move to the client's agents, and their backups would
        // fail.
        return resource.type() == Resource.Type.CLIENT
                        && resource.optional().containsKey(ClientDomain.MOVE)
                ? Optional.of(new Release(0, 3, 0))
                : Optional.empty();
    }
}
