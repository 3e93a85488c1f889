package io.holdfast.node.history;

import io.holdfast.node.api.JobSearchApi;
import io.holdfast.node.api.JobSearchApi.Found;
import io.holdfast.node.api.JobSearchApi.Hour;
import io.holdfast.node.api.JobSearchApi.Row;
import io.holdfast.node.api.JobSearchApi.Search;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.jobs.JobDrainPlanner;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.view.ApiViewFactory;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Letters;
import io.holdfast.standard.Source;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Searches and counts the jobs in the cluster state. Pure. A search across all clients checks each job's time first, and examines
 * only those in range.
 */
public final class JobQueries {
    private static final long HOUR_MICROS = 3_600_000_000L;
    private static final int HOURS = 24;
    private static final Comparator<JobRecord> BY_TIME = Comparator.comparingLong(JobRecord::openedMicros);

    private final ClusterState state;
    private final Set<UUID> lostJobs;
    private final Predicate<JobRecord> isProtected;
    private final Map<UUID, String> clientNames = new HashMap<>();

    /** @param isProtected whether a job's backup may be shown as at both sites */
    public JobQueries(ClusterState state, Predicate<JobRecord> isProtected) {
        this.state = state;
        this.lostJobs = state.lostPieces();
        this.isProtected = isProtected;
    }

    /**
     * Returns one page of matching jobs, with counts by outcome and hour.
     *
     * @param visible selects the clients whose jobs are included
     * @param running supplies the progress of running jobs; called only if the page has one
     */
    public Found search(
            Search search, Predicate<UUID> visible, Supplier<Map<UUID, JobView.Progress>> running, long nowMicros) {
        long firstHour = nowMicros / HOUR_MICROS - HOURS + 1;
        int[] begun = new int[HOURS];
        int[] failed = new int[HOURS];
        Map<String, Integer> outcomes = new HashMap<>();
        List<JobRecord> matching = new ArrayList<>();
        long oldest = Math.min(search.from(), firstHour * HOUR_MICROS);
        Predicate<JobRecord> wanted = matcher(search, visible);
        for (JobRecord job : search.client() == null
                ? state.jobs()
                : state.jobsOf(StateQueries.of(state).client(search.client()).id())) {
            if ((job.openedMicros() < oldest && !isRunning(job)) || !wanted.test(job)) {
                continue;
            }
            String outcome = outcome(job);
            long hour = job.openedMicros() / HOUR_MICROS - firstHour;
            if (hour >= 0 && hour < HOURS) {
                begun[(int) hour]++;
                failed[(int) hour] += outcome.equals("failed") ? 1 : 0;
            }
            if (isInRange(search, job)) {
                outcomes.merge(outcome, 1, Integer::sum);
                if (search.outcome() == null || search.outcome().equals(outcome)) {
                    matching.add(job);
                }
            }
        }
        matching.sort(Comparator.comparing(JobQueries::isRunning).thenComparing(BY_TIME));
        List<JobRecord> page = matching.reversed().stream()
                .skip(Math.max(0, search.skip()))
                .limit(JobSearchApi.PAGE)
                .toList();
        Map<UUID, JobView.Progress> progress = page.stream().anyMatch(JobQueries::isRunning) ? running.get() : Map.of();
        return new Found(
                page.stream().map(job -> row(job, progress.get(job.id()))).toList(),
                matching.size(),
                outcomes,
                IntStream.range(0, HOURS)
                        .mapToObj(i -> new Hour(Moment.of((firstHour + i) * HOUR_MICROS), begun[i], failed[i]))
                        .toList(),
                state.jobHistoryStart()
                        .map(JobRecord::openedMicros)
                        .filter(since -> since > search.from())
                        .map(Moment::of)
                        .orElse(null));
    }

    private Predicate<JobRecord> matcher(Search search, Predicate<UUID> visible) {
        String text = Objects.requireNonNullElse(search.text(), "").strip().transform(Letters::lower);
        Map<UUID, Boolean> seen = new HashMap<>();
        return job -> (search.kind() == null || search.kind().equals(job.kind()))
                && seen.computeIfAbsent(job.client(), visible::test)
                && (text.isEmpty()
                        || (clientName(job) + " " + job.id() + " " + message(job))
                                .transform(Letters::lower)
                                .contains(text));
    }

    private static boolean isInRange(Search search, JobRecord job) {
        boolean begun = job.openedMicros() >= search.from();
        return search.until() == null ? begun || isRunning(job) : begun && job.openedMicros() < search.until();
    }

    private static boolean isRunning(JobRecord job) {
        return job.state() == JobState.OPEN;
    }

    private String clientName(JobRecord job) {
        return clientNames.computeIfAbsent(job.client(), id -> ApiViewFactory.clientName(state, id));
    }

    /** Hides a restore's message, which may name files that not every viewer of the job may see. */
    private String message(JobRecord job) {
        return job.isBackup() ? JobDrainPlanner.displayMessage(state, job) : "";
    }

    private String outcome(JobRecord job) {
        return switch (job.state()) {
            case OPEN -> "running";
            case FAILED -> "failed";
            case CANCELLED -> "cancelled";
            case CHECKPOINTED -> job.isBackup() ? "moved" : "cancelled";
            case COMPLETE, COMPLETE_WITH_WARNINGS ->
                job.row().map(piece -> backupOutcome(job, piece)).orElse("done");
        };
    }

    private String backupOutcome(JobRecord job, CatalogRecord piece) {
        if (!JobRecord.hasAllSources(piece) || lostJobs.contains(job.id())) {
            return "failed";
        }
        if (job.isExpired()) {
            return "expired";
        }
        return isProtected.test(job) && state.soleKeepingSite(piece.piece()).isEmpty() ? "both-sites" : "one-site";
    }

    /**
     * Builds a job's result row.
     *
     * @param progress the latest report, if the job is running
     */
    public Row row(JobRecord job, JobView.@Nullable Progress progress) {
        return new Row(
                job.id(),
                JobPlanner.isDryRun(job.job()) ? "dry run" : job.kind(),
                job.level(),
                clientName(job),
                outcome(job),
                Moment.of(job.openedMicros()),
                lostJobs.contains(job.id()) ? "Its data was lost with the store" : message(job),
                job.totals().warnings(),
                isRunning(job) ? progress : ApiViewFactory.totals(job),
                isRunning(job) && progress != null ? fractionDone(job, progress).orElse(null) : null);
    }

    /** Estimates the completed fraction. Empty once the job has outgrown its reference job. */
    private Optional<Double> fractionDone(JobRecord job, JobView.Progress progress) {
        return referenceJob(job)
                .filter(_ -> !job.isContinuous())
                .map(JobRecord::totals)
                // With only a few files, a single one may take all the time.
                .filter(whole -> !job.level().equals("incremental") || whole.files() >= 100)
                .map(whole -> job.level().equals("incremental")
                        ? (double) progress.files() / whole.files()
                        : (double) progress.bytesRead() / whole.sourceBytes())
                .filter(part -> part >= 0 && part < 1);
    }

    /**
     * Returns the job to measure progress against: the previous backup of the same sources, or the backup that a full restore
     * reads.
     */
    private Optional<JobRecord> referenceJob(JobRecord job) {
        if (job.isBackup()) {
            return state.jobsOf(job.client()).stream()
                    .filter(other -> other.row().isPresent()
                            && !other.isUndoCopy()
                            && !other.isContinuous()
                            && source(other).equals(source(job)))
                    .findFirst();
        }
        return job.piece()
                .filter(_ -> JobPlanner.writesWholePiece(job.job()))
                .flatMap(piece -> JobPlanner.findBackupJob(state, piece));
    }

    private static String source(JobRecord job) {
        return Source.place(job.input());
    }

    /** How many jobs of its client and kind have failed in a row, up to this one. */
    public int consecutiveFailures(JobRecord job) {
        return (int) state.jobsOf(job.client()).stream()
                .filter(other -> other.kind().equals(job.kind()) && other.openedMicros() <= job.openedMicros())
                .filter(other -> other.isContinuous() == job.isContinuous())
                .takeWhile(other -> outcome(other).equals("failed"))
                .count();
    }
}
