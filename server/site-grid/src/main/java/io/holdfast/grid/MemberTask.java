package io.holdfast.grid;

import io.holdfast.common.LogSanitizer;
import io.holdfast.storage.grid.GridTask;
import io.holdfast.storage.grid.TaskKind;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.ignite.IgniteException;
import org.apache.ignite.cluster.ClusterNode;
import org.apache.ignite.compute.ComputeJob;
import org.apache.ignite.compute.ComputeJobResult;
import org.apache.ignite.compute.ComputeJobResultPolicy;
import org.apache.ignite.compute.ComputeTask;
import org.apache.ignite.compute.ComputeTaskSession;
import org.apache.ignite.compute.ComputeTaskSessionFullSupport;
import org.apache.ignite.resources.TaskSessionResource;
import org.jspecify.annotations.Nullable;

/**
 * Maps a request to the members whose stores it concerns, and passes their jobs' progress and results on to a {@link GridTask}. It
 * never leaves its node.
 */
@ComputeTaskSessionFullSupport
@SuppressWarnings("NullAway.Init") // Ignite injects the session
final class MemberTask implements ComputeTask<byte[], Boolean> {
    private static final long serialVersionUID = 1;
    private static final int MAX_REASON_CHARS = 500;

    private final TaskKind kind;
    private final transient GridTask task;

    @TaskSessionResource
    private transient ComputeTaskSession session;

    MemberTask(TaskKind kind, GridTask task) {
        this.kind = kind;
        this.task = task;
    }

    @Override
    public Map<? extends ComputeJob, ClusterNode> map(List<ClusterNode> nodes, byte @Nullable [] order) {
        session.addAttributeListener(
                (key, value) -> {
                    if (key instanceof String member
                            && task.members().contains(member)
                            && value instanceof byte[] progress) {
                        task.recordProgress(member, progress);
                    }
                },
                false);
        Map<MemberJob, ClusterNode> jobs = new HashMap<>();
        for (String member : task.members()) {
            nodes.stream()
                    .filter(node -> member.equals(node.consistentId()))
                    .findFirst()
                    .ifPresentOrElse(
                            node -> jobs.put(new MemberJob(member, kind, Objects.requireNonNull(order)), node),
                            () -> task.fail(member, "it is not in the grid"));
        }
        return jobs;
    }

    @Override
    public ComputeJobResultPolicy result(ComputeJobResult result, List<ComputeJobResult> before) {
        String member = result.<MemberJob>getJob().member();
        IgniteException failure = result.getException();
        if (failure != null && kind.failsOver() && MemberFailoverSpi.tryCountFailover(result)) {
            task.markInterrupted(member);
            return ComputeJobResultPolicy.FAILOVER;
        }
        Object outcome = failure == null ? result.getData() : failure.getMessage();
        if (outcome instanceof byte[] done) {
            task.result(member).complete(done);
        } else {
            task.fail(member, LogSanitizer.of(String.valueOf(outcome), MAX_REASON_CHARS));
        }
        return ComputeJobResultPolicy.WAIT;
    }

    @Override
    public @Nullable Boolean reduce(List<ComputeJobResult> results) {
        return true;
    }
}
