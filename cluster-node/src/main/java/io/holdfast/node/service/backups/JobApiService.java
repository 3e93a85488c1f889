package io.holdfast.node.service.backups;

import io.holdfast.common.Retry;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.IdentifierView;
import io.holdfast.node.api.JobApi;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.jobs.JobProgressTracker;
import io.holdfast.node.service.routing.LeaderRouter;
import io.holdfast.node.service.status.StatusService;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.NodeAddress;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves jobs, with the log lines that other nodes have of them. */
public record JobApiService(
        String nodeId,
        LeaderRouter router,
        JobService jobService,
        JobProgressTracker progressTracker,
        StatusService status)
        implements JobApi {
    private static final Logger LOG = LoggerFactory.getLogger(JobApiService.class);
    private static final Duration MAX_WAIT = Duration.ofSeconds(1);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    @Override
    public JobView startBackup(Requests.Backup request) {
        return jobService.startBackup(request, false);
    }

    /** Starts a scheduled backup, and records a FAILED job if the ack policy refuses it. */
    public JobView startScheduled(Requests.Backup request) {
        return router.write(leader -> leader.startBackup(request), () -> jobService.startBackup(request, true));
    }

    @Override
    public JobView startRestore(Requests.Restore request) {
        return jobService.startRestore(request);
    }

    @Override
    public List<JobView> jobs(Requests.JobFilter filter) {
        return jobService.jobs(filter);
    }

    @Override
    public JobView job(UUID id) {
        return withRemoteLogs(router.read(leader -> leader.job(id), () -> jobService.job(id)));
    }

    @Override
    public JobView awaitJob(UUID id) {
        var _ = Retry.upTo(MAX_WAIT, POLL_INTERVAL).until(() -> !jobService.isOpen(id));
        return job(id);
    }

    /** Adds other nodes' log lines for a job that this process did not follow to its end. */
    private JobView withRemoteLogs(JobView view) {
        boolean askedByNode = Caller.current().filter(Caller::isNode).isPresent();
        if (view.state() == JobView.State.OPEN || progressTracker.hasOutcome(view.id()) || askedByNode) {
            return view;
        }
        List<JobView.LogLine> lines = view.log();
        for (NodeAddress node : status.reachableNodes()) {
            try {
                lines = JobProgressTracker.mergeLogs(
                        lines,
                        ScopedValue.where(Caller.CURRENT, new Caller("node", nodeId, null))
                                .call(() -> router.apiOf(node).job(view.id()).log()));
            } catch (ApiException e) {
                LOG.info("Lines of job {} at node {} are not shown: {}", view.id(), node.id(), e.getMessage());
            }
        }
        return view.withLog(lines);
    }

    @Override
    public JobView cancelJob(UUID id) {
        return jobService.cancel(id);
    }

    @Override
    public IdentifierView resolve(String identifier) {
        try {
            return router.queries().view(identifier);
        } catch (FormatException e) {
            throw ApiException.usage(String.valueOf(e.getMessage()), "");
        }
    }
}
