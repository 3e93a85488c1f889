package io.holdfast.grid;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.apache.ignite.Ignite;
import org.apache.ignite.cluster.ClusterNode;
import org.apache.ignite.compute.ComputeJobResult;
import org.apache.ignite.spi.IgniteSpiAdapter;
import org.apache.ignite.spi.IgniteSpiMultipleInstancesSupport;
import org.apache.ignite.spi.failover.FailoverContext;
import org.apache.ignite.spi.failover.FailoverSpi;
import org.jspecify.annotations.Nullable;

/**
 * Fails a job over to the only member that has its data. While that member is away, the job waits on the task's own node, and
 * then moves to the member's new Ignite node.
 */
@IgniteSpiMultipleInstancesSupport(true)
final class MemberFailoverSpi extends IgniteSpiAdapter implements FailoverSpi {
    static final int MAX_FAILOVERS = 6;
    private static final String FAILOVER_COUNT_KEY = "moves";

    static Optional<ClusterNode> nodeOf(Ignite ignite, String member) {
        return ignite.cluster().nodes().stream()
                .filter(node -> member.equals(node.consistentId()))
                .findFirst();
    }

    /**
     * Counts a failover of the job.
     *
     * @return false if it has had too many
     */
    static boolean tryCountFailover(ComputeJobResult failed) {
        int moves = Objects.requireNonNullElse(failed.getJobContext().getAttribute(FAILOVER_COUNT_KEY), 0);
        failed.getJobContext().setAttribute(FAILOVER_COUNT_KEY, moves + 1);
        return moves < MAX_FAILOVERS;
    }

    @Override
    public ClusterNode failover(FailoverContext context, List<ClusterNode> topology) {
        ComputeJobResult failed = context.getJobResult();
        return nodeOf(ignite, failed.<MemberJob>getJob().member())
                .filter(node -> !node.id().equals(failed.getNode().id()))
                .orElseGet(() -> ignite.cluster().localNode());
    }

    @Override
    public void spiStart(@Nullable String instance) {}

    @Override
    public void spiStop() {}
}
