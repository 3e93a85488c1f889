package io.holdfast.node.access;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.UndoApi;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.Resource;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Limits how far non-administrators may grow the cluster state, which every node holds in memory. Writes that do not grow it, and
 * those of administrators and schedules, are always accepted.
 */
final class RecordGrowthLimit {
    /**
     * Limit on the total {@link #estimateBytes} of resources; about 12,000 clients. Resources of data owners and users have
     * their own limits.
     */
    static final long MAX_RESOURCE_BYTES = 32 << 20;

    /** Limit on the total length of all jobs' identifiers: three times what typical jobs need. */
    static final long MAX_TOTAL_JOB_CHARS = 16 << 20;

    /** Jobs whose paths are no longer than this cannot fill the cluster state, which evicts the oldest jobs. */
    private static final int SMALL_JOB_CHARS = 500;

    private static final Set<Resource.Type> SEPARATELY_LIMITED_TYPES =
            Set.of(Resource.Type.VERDICT, Resource.Type.OWNER, Resource.Type.OWNER_NOTE, Resource.Type.ACCOUNT);

    private RecordGrowthLimit() {}

    static void check(ClusterState state, Requests.Changes changes) {
        long more = changes.put().stream()
                .mapToLong(view -> Math.max(
                        0,
                        estimateBytes(view.toResource())
                                - ResourceEditDeriver.findResource(state, view.id())
                                        .map(RecordGrowthLimit::estimateBytes)
                                        .orElse(0L)))
                .sum();
        if (more > 0
                && more
                                + state.resources().stream()
                                        .map(VersionedResource::resource)
                                        .filter(r -> !SEPARATELY_LIMITED_TYPES.contains(r.type()))
                                        .filter(r -> !r.type().isClientRecord())
                                        .mapToLong(RecordGrowthLimit::estimateBytes)
                                        .sum()
                        > MAX_RESOURCE_BYTES) {
            throw limitExceeded(
                    "the clients, groups and policies would take more than %s MiB of the cluster state"
                            .formatted(MAX_RESOURCE_BYTES >> 20),
                    "Remove what is not needed, or ask an administrator to add it");
        }
    }

    /** Backups may use only half of the job slots, leaving the rest for restores. */
    static void check(ClusterState state, Requests.Backup backup) {
        checkJob(state, backup.operation(), ClusterState.MAX_JOBS / 2, Stream.of(backup.source()));
    }

    static void check(ClusterState state, Requests.Restore restore) {
        checkJob(
                state,
                restore.operation(),
                ClusterState.MAX_JOBS,
                Stream.<@Nullable String>concat(
                        restore.include().stream(), Stream.of(restore.targetPath(), restore.from(), restore.grant())));
    }

    static void check(ClusterState state, UndoApi.UndoStart undo) {
        checkJob(state, undo.operation(), ClusterState.MAX_JOBS, Stream.empty());
    }

    private static void checkJob(
            ClusterState state, @Nullable UUID operation, int maxOpen, Stream<@Nullable String> paths) {
        if (Optional.ofNullable(operation)
                .or(Caller::operation)
                .flatMap(state::job)
                .isPresent()) {
            return; // a retry gets the result of the first request
        }
        if (state.openJobs().size() >= maxOpen) {
            throw limitExceeded(maxOpen + " jobs are open", "Wait for them, or cancel some; see: holdfast jobs");
        }
        if (paths.mapToLong(text -> Objects.toString(text, "").length() + 10).sum() > SMALL_JOB_CHARS
                && state.jobs().stream()
                                .flatMap(job -> job.job().pairs().stream())
                                .mapToLong(pair -> pair.input().toString().length()
                                        + pair.output().toString().length())
                                .sum()
                        > MAX_TOTAL_JOB_CHARS) {
            throw limitExceeded(
                    "jobs with long lists of paths have used up their share of the cluster state",
                    "Name fewer paths, or ask an administrator to start it");
        }
    }

    /** Estimates the resource's size in memory. */
    private static long estimateBytes(Resource resource) {
        return 500L
                + resource.domain().length()
                + resource.category().length()
                + resource.catalog().orElse("").length()
                + estimateBytes(resource.info())
                + estimateBytes(resource.optional());
    }

    private static long estimateBytes(Map<String, String> fields) {
        return fields.entrySet().stream()
                .mapToLong(field ->
                        64L + field.getKey().length() + field.getValue().length())
                .sum();
    }

    private static ApiException limitExceeded(String what, String hint) {
        return ApiException.refused("Refused: " + what, hint);
    }
}
