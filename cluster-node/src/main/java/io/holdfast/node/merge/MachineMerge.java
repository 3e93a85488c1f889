package io.holdfast.node.merge;

import com.google.common.collect.Sets;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.MachinesInService.Change;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Compares and joins what two sites say of a client's {@link MachinesInService}. Pure. */
final class MachineMerge {
    private MachineMerge() {}

    /**
     * Returns the first of the returned site's changes that put a machine into service while this site had the other one in service.
     * A site that has recorded nothing had the original.
     */
    static Optional<Change> firstDisputed(ClusterState state, Resource theirs) {
        MachinesInService ours = MachinesInService.of(state, theirs.recordedClient());
        return read(theirs).changes().stream()
                .filter(change -> !ours.changes().contains(change))
                .filter(change -> !ours.unconfirmedSources(
                                List.of(change.source()), change.machine(), change.fromMicros())
                        .isEmpty())
                .findFirst();
    }

    /** Adds this site's changes, without which a replaced machine's backups would be the default again. */
    static Resource withOurChanges(Resource merged, Resource ours) {
        MachinesInService machines = read(merged);
        List<Change> changes = Stream.concat(read(ours).changes().stream(), machines.changes().stream())
                .distinct()
                .toList();
        return new MachinesInService(
                        machines.client(),
                        changes,
                        Sets.union(read(ours).replacements(), machines.replacements()),
                        machines.replicated(),
                        machines.version())
                .toResource();
    }

    /** Says what the operator has to choose. It names no source, since a user who may not see the client reads it too. */
    static String describeConflict(Change disputed) {
        return ("both machines were in service: the %1$s there, from %3$s, and the %2$s here."
                        + " Apply this only if the %1$s has the right data: restores then skip the %2$s's backups from that time on."
                        + " Otherwise they skip the %1$s's")
                .formatted(name(disputed.machine()), name(disputed.machine().peer()), time(disputed));
    }

    /** Replaces the stored form of a view's changes with words. */
    static ResourceView inWords(ResourceView view) {
        return view.with(
                MachinesInService.CHANGES_KEY,
                read(view.toResource()).changes().reversed().stream()
                        .map(change ->
                                "%s from %s: %s".formatted(name(change.machine()), time(change), change.source()))
                        .collect(Collectors.joining("; ")));
    }

    private static MachinesInService read(Resource resource) {
        return MachinesInService.of(resource, StateCommand.ANY_VERSION);
    }

    private static String name(Site machine) {
        return machine == Site.LOCAL ? "original" : "stand-in";
    }

    private static Instant time(Change change) {
        return Micros.toInstant(change.fromMicros()).truncatedTo(ChronoUnit.SECONDS);
    }
}
