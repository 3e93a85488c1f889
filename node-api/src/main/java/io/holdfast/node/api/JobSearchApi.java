package io.holdfast.node.api;

import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Jobs as lists and charts show them: a part of {@link NodeApi}. */
public interface JobSearchApi {
    /** How many jobs one answer has at most. */
    int PAGE = 50;

    /** Jobs that the record still has: the running ones first, then the newest. */
    @Route("GET /history/jobs?text&client&kind&outcome&from&until&skip")
    Found searchJobs(Search search);

    /** How one job went, or goes. */
    @Route("GET /jobs/{id}/course")
    Course jobCourse(UUID id);

    /**
     * Which jobs. What is absent narrows nothing.
     *
     * @param text a part of the client's name, the job's id or a backup's message, in any case
     * @param client a name or id
     * @param kind {@code backup} or {@code restore}
     * @param outcome as in {@link Row}
     * @param from begun then or later, epoch microseconds; without {@code until}, also all that still run
     * @param until begun before then
     * @param skip so many are passed over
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
     * What a search has found.
     *
     * @param rows at most {@value #PAGE}
     * @param matching how many there are in all
     * @param outcomes how many there are of each, whichever one was asked for
     * @param hours the last 24, oldest first, whichever time and outcome were asked for
     * @param keptSince the record has forgotten jobs from before; absent when it has all of the time that was asked for
     */
    record Found(
            List<Row> rows,
            int matching,
            Map<String, Integer> outcomes,
            List<Hour> hours,
            @Nullable Moment keptSince) {
        /** Copies the lists and the map. */
        public Found {
            rows = List.copyOf(rows);
            outcomes = Map.copyOf(outcomes);
            hours = List.copyOf(hours);
        }

        /** How many have an outcome. */
        public int count(String outcome) {
            return outcomes.getOrDefault(outcome, 0);
        }
    }

    /** How many jobs began in an hour, and how many of them failed. */
    record Hour(Moment from, int jobs, int failed) {}

    /**
     * A job in short; {@link JobView} tells the fields.
     *
     * @param kind {@code backup}, {@code restore}, or its {@code dry run}
     * @param message of a backup alone
     * @param outcome {@code running}; {@code failed}, also when its piece lacks a source or is lost; {@code cancelled}; {@code
     *     moved} to a successor; of a restore {@code done}; of a backup {@code both-sites}, {@code one-site} or {@code expired}
     * @param progress absent while it runs and no leader tells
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
            @Nullable Double part) {}

    /**
     * How a job went.
     *
     * @param failures how many of its client and kind have failed in a row, up to this one
     * @param samples oldest first; the leader that followed it has them, of its last 500 jobs, until it ends
     */
    record Course(Row job, int failures, List<Sample> samples) {
        /** Copies the list. */
        public Course {
            samples = List.copyOf(samples);
        }
    }

    /** What a job had read, and found new, at a time in epoch milliseconds. */
    record Sample(long millis, long bytesRead, long bytesNew) {}
}
