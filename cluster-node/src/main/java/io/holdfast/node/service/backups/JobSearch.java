package io.holdfast.node.service.backups;

import io.holdfast.node.api.JobApi;
import io.holdfast.node.api.JobSearchApi;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.history.HistoryService;
import io.holdfast.node.history.JobQueries;
import io.holdfast.node.jobs.DrProtectionRecorder;
import io.holdfast.node.jobs.JobProgressTracker;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.Micros;
import java.time.InstantSource;
import java.util.Map;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Searches the jobs in the local cluster state; only their progress is fetched from the leader. Thread-safe. */
public record JobSearch(
        Supplier<ClusterState> clusterState,
        JobApi node,
        JobProgressTracker progressTracker,
        DrProtectionRecorder protectionRecorder,
        InstantSource clock)
        implements JobSearchApi {

    @Override
    public Found searchJobs(Search search) {
        ClusterState state = clusterState.get();
        var _ = StateQueries.of(state).mbr(); // throws until this node has the cluster state
        return new JobQueries(state, protectionRecorder.shownProtectedFilter())
                .search(
                        search,
                        client -> HistoryService.isVisible(state, client),
                        () -> progressByJob(null),
                        Micros.now(clock));
    }

    /** Returns the progress of the open jobs that have reported any. */
    private Map<UUID, JobView.Progress> progressByJob(@Nullable String client) {
        return node.jobs(new Requests.JobFilter(client, JobView.State.OPEN, 20 * PAGE)).stream()
                .filter(job -> !job.progress().phase().isEmpty())
                .collect(Collectors.toMap(JobView::id, JobView::progress));
    }

    @Override
    public Course jobCourse(UUID id) {
        ClusterState state = clusterState.get();
        JobRecord job = JobService.requireJob(StateQueries.of(state), id);
        JobQueries rows = new JobQueries(state, protectionRecorder.shownProtectedFilter());
        return new Course(
                rows.row(
                        job,
                        job.state() == JobState.OPEN
                                ? progressByJob(job.client().toString()).get(id)
                                : null),
                rows.consecutiveFailures(job),
                progressTracker.samples(id));
    }
}
