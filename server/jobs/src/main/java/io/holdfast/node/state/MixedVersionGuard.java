package io.holdfast.node.state;

import io.holdfast.node.api.ApiException;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.PlanResource;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Release;
import io.holdfast.standard.Resource;
import io.holdfast.standard.UndoCopy;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Refuses writes that a node of an older release cannot follow: it stops at an unknown resource type, and ignores an unknown
 * field. Only reachable nodes count, because replacing a lost node requires writing an invitation. Thread-safe.
 */
public final class MixedVersionGuard {
    /** A guard that allows every write. */
    public static final MixedVersionGuard NONE = new MixedVersionGuard(Map::of);

    /** The field of a run that has tasks which a node of 0.4 cannot read. Under this name, that node passes it over. */
    public static final String CHECKED_RUN_KEY = "checkedRun";

    private static final Release V0_5 = new Release(0, 5, 0);

    private final Supplier<Map<String, String>> versions;

    /** @param versions the reported version of each reachable node, by node id */
    public MixedVersionGuard(Supplier<Map<String, String>> versions) {
        this.versions = versions;
    }

    /**
     * Refuses a command that some node does not support.
     *
     * @throws ApiException REFUSED, naming the node
     */
    public void requireSupported(StateCommand command) {
        if (command instanceof StateCommand.JobOpened job && job.level().equals(UndoCopy.LEVEL)) {
            // A leader of 0.4 would restore an undo copy as the client's newest backup.
            requireRelease(V0_5, "the undo copy");
        }
        if (command instanceof StateCommand.PutResource put
                && (put.resource().type() == Resource.Type.HOOK
                        || put.resource().type() == Resource.Type.VAULT)) {
            requireRelease(
                    V0_5, put.resource().type().word() + " " + put.resource().name());
        }
        if (command instanceof StateCommand.PutResource put
                && put.resource().type() == Resource.Type.CLIENT
                && put.resource().info().containsKey(ClientResource.CONTINUOUS_KEY)) {
            requireRelease(V0_5, "continuous protection");
        }
        if (command instanceof StateCommand.PutResource put
                && put.resource().type() == Resource.Type.POLICY
                && put.resource().info().containsKey(PolicyResource.COPIES)) {
            requireRelease(V0_5, "'copies' in a policy");
        }
        if (command instanceof StateCommand.PutResource put && hasNewPlanFeatures(put)) {
            requireRelease(
                    V0_5,
                    put.resource().type() == Resource.Type.PLAN
                            ? "'prepare' or 'options' in a plan"
                            : "this run of a plan");
        }
    }

    private static boolean hasNewPlanFeatures(StateCommand.PutResource put) {
        Resource resource = put.resource();
        return resource.type() == Resource.Type.PLAN
                ? PlanResource.of(resource).steps().stream()
                        .anyMatch(step ->
                                step.prepare().isPresent() || !step.options().isEmpty())
                : resource.type() == Resource.Type.PLAN_RUN
                        && put.expectedVersion() == StateCommand.MUST_NOT_EXIST
                        && resource.info().containsKey(CHECKED_RUN_KEY);
    }

    private void requireRelease(Release needed, String subject) {
        new TreeMap<>(versions.get()).forEach((node, version) -> {
            Optional<Release> runs = Release.parse(version).filter(r -> r.compareTo(needed) < 0);
            if (runs.isPresent()) {
                throw ApiException.refused(
                        "Refused %s: it needs %s on every node, and node %s runs %s"
                                .formatted(subject, needed, node, runs.get()),
                        "Finish the upgrade first: holdfast upgrade --check");
            }
        });
    }
}
