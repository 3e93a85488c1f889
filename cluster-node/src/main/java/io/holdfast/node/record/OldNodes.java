package io.holdfast.node.record;

import io.holdfast.node.api.ApiException;
import io.holdfast.replication.state.Command;
import io.holdfast.standard.Release;
import io.holdfast.standard.Resource;
import io.holdfast.standard.ScheduleResource;
import io.holdfast.standard.Source;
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

    private static final Release SECOND = new Release(0, 2, 0);

    private final Supplier<Map<String, String>> versions;

    /** @param versions of the other nodes that answer now, by id, as they say it */
    public OldNodes(Supplier<Map<String, String>> versions) {
        this.versions = versions;
    }

    /** Whether all the other nodes, which are so many, answer that they run a later release than the first. */
    public boolean areNone(int others) {
        return versions.get().values().stream()
                        .flatMap(said -> Release.parse(said).stream())
                        .filter(runs -> runs.compareTo(SECOND) >= 0)
                        .count()
                >= others;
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

    /** The first release that knows all of a resource; empty when every one does. */
    private static Optional<Release> since(Resource resource) {
        return switch (resource.type()) {
            case ACCOUNT,
                    ALERT,
                    APPROVAL,
                    CONTACT,
                    FOUR_EYES,
                    GROUP_RESTORE,
                    INVITATION,
                    METHOD,
                    OWNER,
                    OWNER_NOTE,
                    POOL,
                    PORTAL,
                    SIGN_ON,
                    VENDOR,
                    VERDICT ->
                    Optional.of(SECOND);
            case CLIENT ->
                    Optional.of(SECOND)
                            .filter(_ ->
                                    "true".equals(resource.info().get("snapshot"))
                                            || resource.info()
                                                    .getOrDefault("sourcePath", "")
                                                    .lines()
                                                    .anyMatch(Source::isNamed));
            case SCHEDULE ->
                    Optional.of(SECOND).filter(_ -> ScheduleResource.of(resource).holdsBack());
            case DEVICE -> Optional.of(SECOND).filter(_ -> resource.info().containsKey("storages"));
            case CATALOG, DOMAIN_KEY, GROUP, OPERATOR, POLICY, REHEARSAL, REPLICATION, REVOCATION ->
                    Optional.empty();
        };
    }
}
