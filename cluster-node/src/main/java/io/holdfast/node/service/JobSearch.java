package io.holdfast.node.service;

import io.holdfast.node.api.JobSearchApi;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.history.HistoryService;
import io.holdfast.node.history.JobRows;
import io.holdfast.node.jobs.JobJournal;
import io.holdfast.node.jobs.Protector;
import io.holdfast.node.state.RecordView;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import java.time.InstantSource;
import java.util.Map;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Searches this node's own record; only how far a job is, is asked of the leader. Thread-safe. */
public final class JobSearch implements JobSearchApi {
    private final Supplier<ClusterState> record;
    private final NodeService node;
    private final JobJournal journal;
    private final Protector protector;
    private final InstantSource clock;

    /** Of one node. */
    public JobSearch(
            Supplier<ClusterState> record,
            NodeService node,
            JobJournal journal,
            Protector protector,
            InstantSource clock) {
        this.record = record;
        this.node = node;
        this.journal = journal;
        this.protector = protector;
        this.clock = clock;
    }

    @Override
    public Found searchJobs(Search search) {
        ClusterState state = record.get();
        var _ = RecordView.in(state).mbr(); // refuses while this node has no record
        return new JobRows(state, protector.shown())
                .search(
                        search,
                        client -> HistoryService.isVisible(state, client),
                        () -> running(null),
                        clock.millis() * 1000);
    }

    /** Those of which something was heard. */
    private Map<UUID, JobView.Progress> running(@Nullable String client) {
        return node.jobs(new Requests.JobFilter(client, JobView.State.OPEN, 20 * PAGE)).stream()
                .filter(job -> !job.progress().phase().isEmpty())
                .collect(Collectors.toMap(JobView::id, JobView::progress));
    }

    @Override
    public Course jobCourse(UUID id) {
        return node.serving().read(leader -> leader.jobCourse(id), () -> course(id));
    }

    private Course course(UUID id) {
        ClusterState state = record.get();
        JobRecord job = JobService.record(RecordView.in(state), id);
        JobRows rows = new JobRows(state, protector.shown());
        return new Course(
                rows.row(
                        job,
                        job.state() == JobState.OPEN
                                ? running(job.client().toString()).get(id)
                                : null),
                rows.failures(job),
                journal.samples(id));
    }
}
