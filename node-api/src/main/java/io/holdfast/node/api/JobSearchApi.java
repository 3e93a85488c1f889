package io.holdfast.node.api;

import io.holdfast.standard.JobKind;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The part of {@link NodeApi} for searching and counting jobs. */
public interface JobSearchApi {
    /** The maximum number of jobs in one response. */
    int PAGE = 50;

    /** Searches the jobs in the cluster state: running ones first, then the newest. */
    @Route("GET /history/jobs?text&client&kind&outcome&from=0&until&skip=0")
    Found searchJobs(Search search);

    /** Returns a job's progress over time. */
    @Route(value = "GET /jobs/{id}/course", idOf = "job")
    @AllowNodes("forwards reads to the leader")
    @AllowOwners
    Course jobCourse(UUID id);

    /**
     * A job filter. Absent fields match everything.
     *
     * @param text a part of the client's name, the job's id or a backup's message, in any case
     * @param client a name or id
     * @param kind {@code backup} or {@code restore}
     * @param outcome as in {@link Row}
     * @param from begun then or later, epoch microseconds; without {@code until}, also all that still run
     * @param until begun before then
     * @param skip number of jobs to skip
     */
    record Search(
            @Nullable String text,
            @Nullable String client,
            @Nullable String kind,
            @Nullable String outcome,
            long from,
            @Nullable Long until,
            int skip) {}

    /**
     * The results of a job search.
     *
     * @param rows at most {@value #PAGE}
     * @param matching the total number of matches
     * @param outcomes the number of jobs per outcome, ignoring the outcome filter
     * @param hours the last 24 hours, oldest first, ignoring the time and outcome filters
     * @param keptSince older jobs have been pruned from the cluster state; absent if the requested period is complete
     */
    record Found(
            List<Row> rows,
            int matching,
            Map<String, Integer> outcomes,
            List<Hour> hours,
            @Nullable Moment keptSince) {
        public Found {
            rows = List.copyOf(rows);
            outcomes = Map.copyOf(outcomes);
            hours = List.copyOf(hours);
        }

        public int count(String outcome) {
            return outcomes.getOrDefault(outcome, 0);
        }
    }

    /** How many jobs began in an hour, and how many of them failed. */
    record Hour(Moment from, int jobs, int failed) {}

    /**
     * A job summary; see {@link JobView} for the fields.
     *
     * @param kind {@code backup}, {@code restore}, or its {@code dry run}
     * @param message only set for backups
     * @param outcome {@code running}; {@code failed}, also when its piece lacks a source or is lost; {@code cancelled}; {@code
     *     moved} to a successor; of a restore {@code done}; of a backup {@code both-sites}, {@code one-site} or {@code expired}
     * @param progress absent while it runs and no leader reports it
     * @param part how far a running one is, 0 to 1, by the size of the backup before or of what it restores; absent when unknown
     */
    record Row(
            UUID id,
            String kind,
            String level,
            String clientName,
            String outcome,
            Moment started,
            String message,
            long warnings,
            JobView.@Nullable Progress progress,
            @Nullable Double part) {
        /** What the job does; unknown for a dry run. */
        public JobKind jobKind() {
            return JobKind.of(kind, level);
        }
    }

    /**
     * A job's progress over time.
     *
     * @param failures the number of consecutive failed jobs of this client and kind, up to this one
     * @param samples oldest first; the leader keeps them in memory for its last 500 jobs
     */
    record Course(Row job, int failures, List<Sample> samples) {
        public Course {
            samples = List.copyOf(samples);
        }
    }

    /** A job's byte counters at a point in time, in epoch milliseconds. */
    record Sample(long millis, long bytesRead, long bytesNew) {}
}
