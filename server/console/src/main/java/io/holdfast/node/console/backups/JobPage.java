package io.holdfast.node.console.backups;

import io.holdfast.node.api.JobSearchApi;
import io.holdfast.node.api.JobSearchApi.Row;
import io.holdfast.node.api.JobSearchApi.Sample;
import io.holdfast.node.api.JobView;
import io.holdfast.node.console.AnswerOrError;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.standard.JobKind;
import io.holdfast.standard.Permission;
import io.holdfast.web.model.JobLabels;
import io.holdfast.web.page.PageFormat;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The model of one job's page.
 *
 * @param detail the job's log and identifiers
 * @param hasPermission tests the user's permissions on the job's client
 */
public record JobPage(
        JobSearchApi.Course course,
        AnswerOrError<JobView> detail,
        boolean hasTwoSites,
        Predicate<Permission> hasPermission) {
    private static final int MAX_LOG_LINES = 80;
    private static final int MAX_LINE_CHARS = 300;

    private static final List<Hint> HINTS = List.of(
            new Hint(
                    "agent did not answer",
                    "Its agent is stopped, or the machine or the network is down. On the machine:",
                    "sudo systemctl status --all 'holdfast-agent@*'"),
            new Hint(
                    "no space|is full",
                    "A disk is full. See what fills the stores, and what can be freed:",
                    "holdfast gc --dry-run"),
            new Hint(
                    "permission denied",
                    "The agent's user may not read or write there. Check which user it runs as, on the machine:",
                    "systemctl show 'holdfast-agent@*' --property Id,User"),
            new Hint(
                    "no such file|does not exist|not mounted",
                    "A folder is missing. Mount its disk, or correct the client's sources. On the machine:",
                    "findmnt"),
            new Hint(
                    "certificate|revoked",
                    "One side does not trust the other. See whose certificate has expired:",
                    "holdfast certificates"),
            new Hint("corrupt|damaged", "Stored data is damaged. Verify and repair the stores:", "holdfast verify"),
            new Hint("catalog|storage|ack policy", "A cluster component failed. Check its status:", "holdfast status"));

    /** Advice for the failures whose message matches {@code messageRegex}. */
    public record Hint(String messageRegex, String advice, String command) {}

    /** A step of the job; {@code tone} is {@code wait} if the job has not reached it. */
    public record Step(String tone, String text, String figure) {}

    static JobPage of(ConsoleRequest request, UUID id) {
        Duration live = Duration.ofMillis(500);
        JobSearchApi.Course course = request.cached("course " + id, live, api -> api.jobCourse(id));
        Row job = course.job();
        AnswerOrError<JobView> detail = request.tryCached(
                "job " + id + job.outcome(),
                JobLabels.isRunning(job) ? live : Duration.ofMinutes(1),
                api -> api.job(id));
        return new JobPage(
                course,
                detail,
                !request.status().replication().equals("NONE"),
                permission -> request.rights().may(permission)
                        || Optional.ofNullable(
                                        ClientsPage.clientsByName(request.api()).get(job.clientName()))
                                .filter(client -> request.rights().may(permission, client.toResource()))
                                .isPresent());
    }

    public Row job() {
        return course.job();
    }

    /** Returns the job's result message, in as much detail as the user may read. */
    public String message() {
        JobView whole = detail.value();
        return isBackup() || whole == null ? job().message() : whole.message();
    }

    public boolean isBackup() {
        return job().jobKind().writesBackup();
    }

    /** Whether the job made a backup that is still retained. */
    public boolean canBeRestored() {
        return List.of("both-sites", "one-site").contains(job().outcome());
    }

    /** Whether the job is running and the user may stop it. */
    public boolean canBeCancelled() {
        return JobLabels.isRunning(job()) && hasPermission.test(isBackup() ? Permission.BACK_UP : Permission.RESTORE);
    }

    /** Returns advice if the job failed with a known kind of error. */
    public Optional<Hint> failureHint() {
        return HINTS.stream()
                .filter(hint -> job().outcome().equals("failed")
                        && Pattern.compile(hint.messageRegex(), Pattern.CASE_INSENSITIVE)
                                .matcher(message())
                                .find())
                .findFirst();
    }

    /** Returns the job's steps, each with its progress. */
    public List<Step> steps() {
        boolean succeeded = canBeRestored() || List.of("done", "expired").contains(job().outcome());
        JobView.Progress progress = job().progress();
        List<Step> steps = new ArrayList<>();
        steps.add(new Step("good", "Ordered", PageFormat.timeOfDay(PageFormat.toInstant(job().started()))));
        steps.add(new Step(
                succeeded ? "good" : JobLabels.badgeClass(job()),
                isBackup() ? "Read and store" : job().jobKind() == JobKind.RESTORE ? "Fetch and write" : "Compare",
                progress == null ? "" : PageFormat.duration(progress.seconds())));
        if (isBackup() && (canBeRestored() || JobLabels.isRunning(job()))) {
            steps.add(new Step(succeeded ? "good" : "wait", "Safe at one site", ""));
            if (hasTwoSites) {
                steps.add(new Step(
                        job().outcome().equals("both-sites") ? "good" : "wait",
                        "Copied to both sites",
                        Optional.ofNullable(detail.value())
                                .map(JobView::protectedSeconds)
                                .map(s -> "+" + PageFormat.duration(s))
                                .orElse("")));
            }
        }
        return steps;
    }

    /** The times of {@link #speeds}, in epoch seconds. */
    public List<Long> chartTimes() {
        return course.samples().stream()
                .skip(1)
                .map(sample -> sample.millis() / 1000)
                .toList();
    }

    /** Returns the read speed between consecutive samples, in MB/s. */
    public List<Double> speeds() {
        List<Sample> all = course.samples();
        return IntStream.range(1, all.size())
                .mapToObj(i -> speed(all.get(i - 1), all.get(i), Sample::bytesRead))
                .toList();
    }

    /** Describes the average speed. Requires at least two samples. */
    public String speedSummary() {
        Sample first = course.samples().getFirst();
        Sample last = course.samples().getLast();
        return speed(first, last, Sample::bytesRead)
                + " MB/s on average"
                + (isBackup() ? ", " + speed(first, last, Sample::bytesNew) + " of them new" : "");
    }

    private static double speed(Sample from, Sample to, ToLongFunction<Sample> bytes) {
        return Math.rint(Math.max(0, bytes.applyAsLong(to) - bytes.applyAsLong(from))
                        / 100.0
                        / (to.millis() - from.millis()))
                / 10;
    }

    /** Explains why the job's log is empty: an agent does not log successes. */
    public String emptyLogMessage() {
        if (JobLabels.isRunning(job())) {
            return "Nothing to report so far. Warnings, errors and skipped files appear here.";
        }
        if (job().warnings() > 0) {
            return "The log is not available here: it is kept by the node that ran the job.";
        }
        return message().isEmpty()
                ? "It ended without a warning or an error. Successful files are counted above, and not listed."
                : "This node has no further details.";
    }

    /** Returns the last log lines, as many as the page shows. */
    public static List<JobView.LogLine> logTail(JobView job) {
        return job.log()
                .subList(
                        Math.max(0, job.log().size() - MAX_LOG_LINES), job.log().size());
    }

    public static String truncatedLine(JobView.LogLine line) {
        String text = formatLog(line);
        return (text.length() > MAX_LINE_CHARS ? text.substring(0, MAX_LINE_CHARS) + "…" : text) + "\n";
    }

    static String formatLog(JobView job) {
        return job.log().stream().map(line -> formatLog(line) + "\n").collect(Collectors.joining());
    }

    /** Replaces control characters, so that a file name cannot forge a log line or control a terminal. */
    private static String formatLog(JobView.LogLine line) {
        return ((line.level().equals("INFO") ? "" : line.level() + " ")
                        + (line.path().isEmpty() ? "" : line.path() + ": ")
                        + line.message())
                .replaceAll("[\\p{Cc}\\p{Cf}]", "?");
    }
}
