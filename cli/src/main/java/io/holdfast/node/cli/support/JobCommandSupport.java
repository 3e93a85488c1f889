package io.holdfast.node.cli.support;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.IdentifierView;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Protection;
import io.holdfast.node.api.StatusView;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.JobKind;
import io.holdfast.standard.Letters;
import io.holdfast.standard.PolicyResource.GreenAt;
import io.holdfast.standard.Source;
import io.holdfast.standard.Uuid7;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Starts, watches and prints jobs for commands. */
public final class JobCommandSupport {
    private static final long NO_RESPONSE_TIMEOUT_NANOS = 60_000_000_000L;

    /** How long the other site may be unreachable before the command stops waiting for it. */
    private static final long OTHER_SITE_TIMEOUT_NANOS = 5_000_000_000L;

    /** How often to check for {@link #BLOCKING_PROBLEMS} while waiting for the other site. */
    private static final long PROBLEM_CHECK_INTERVAL_NANOS = 45_000_000_000L;

    private static final long MIN_POLL_NANOS = 30_000_000;

    private static final List<String> BLOCKING_PROBLEMS = List.of("damage", "unreachable");

    private JobCommandSupport() {}

    /** Returns a new id. A job's id also identifies the request that starts it. */
    public static UUID newId() {
        return Uuid7.of(InstantSource.system().millis(), new SecureRandom());
    }

    /**
     * Starts a job. If the response is lost, checks whether the job exists before reporting an error.
     *
     * @param id the job id that {@code start} requests
     */
    public static JobView start(ClusterClient cluster, UUID id, Function<NodeApi, JobView> start) {
        try {
            return cluster.write(start);
        } catch (ApiException lost) {
            if (lost.kind() != ApiException.Kind.UNKNOWN) {
                throw lost;
            }
            try {
                return cluster.read(api -> api.job(id));
            } catch (ApiException e) {
                throw lost;
            }
        }
    }

    /**
     * Waits for a job to end. Follows a checkpointed backup to its successor, if that starts soon.
     *
     * @throws ApiException UNKNOWN if no node reports the job for a minute
     */
    public static JobView await(ClusterClient cluster, JobView started, CommandOutput output) {
        JobView job = started;
        boolean waitReported = false;
        long lastContact = System.nanoTime();
        long began = lastContact;
        boolean letsNodeWait = true;
        try (CommandOutput.Progress progress = output.progress();
                InterruptNotice _ = new InterruptNotice(
                        progress,
                        "%s job %s continues without this command. Check: holdfast jobs %s; to cancel it: holdfast jobs %s --cancel"
                                .formatted(started.kind(), started.id(), started.id(), started.id()))) {
            while (job.state() == JobView.State.OPEN || mayContinue(job, lastContact)) {
                if (!waitReported && job.progress().phase().startsWith(JobView.Progress.WAITS)) {
                    waitReported = true;
                    progress.note("The job %s. See: holdfast jobs %s"
                            .formatted(job.progress().phase(), job.id()));
                }
                progress.show(progressLine(job));
                long asked = System.nanoTime();
                try {
                    if (!letsNodeWait) {
                        sleepBeforePoll(began);
                    }
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    throw unknownOutcome(job, "the command was interrupted", e);
                }
                try {
                    UUID next = job.continuedBy();
                    UUID id = next == null ? job.id() : next;
                    boolean waits = letsNodeWait;
                    JobView now = cluster.poll(api -> waits ? api.awaitJob(id) : api.job(id));
                    // A node whose own state lags answers at once.
                    letsNodeWait = System.nanoTime() - asked > MIN_POLL_NANOS;
                    if (now.state() == JobView.State.OPEN || now.state() != job.state()) {
                        lastContact = System.nanoTime();
                    }
                    job = now;
                } catch (ApiException e) {
                    letsNodeWait = false;
                    boolean gone = e.kind() != ApiException.Kind.UNAVAILABLE && e.kind() != ApiException.Kind.NOT_FOUND;
                    if (gone || System.nanoTime() - lastContact > NO_RESPONSE_TIMEOUT_NANOS) {
                        throw unknownOutcome(job, String.valueOf(e.getMessage()), e);
                    }
                }
            }
        }
        return job;
    }

    /** Sleeps for a twentieth of the elapsed time (30 to 400 ms), so that the end of a short job is noticed promptly. */
    public static void sleepBeforePoll(long beganNanos) throws InterruptedException {
        Thread.sleep(Math.clamp((System.nanoTime() - beganNanos) / 20_000_000, 30, 400));
    }

    /** Prints a notice if the command is terminated, as by Ctrl-C, while it waits for a job. */
    public static final class InterruptNotice implements AutoCloseable {
        private final Thread shutdownHook;

        public InterruptNotice(CommandOutput.Progress progress, String line) {
            shutdownHook = new Thread(() -> progress.note(line), "farewell");
            Runtime.getRuntime().addShutdownHook(shutdownHook);
        }

        @Override
        public void close() {
            try {
                Runtime.getRuntime().removeShutdownHook(shutdownHook);
            } catch (IllegalStateException e) {
                // The JVM is already shutting down, and the hook is running.
            }
        }
    }

    /** Whether a checkpointed backup has a successor job, or may get one soon. */
    private static boolean mayContinue(JobView job, long since) {
        return job.state() == JobView.State.CHECKPOINTED
                && job.jobKind().writesBackup()
                && (job.continuedBy() != null || System.nanoTime() - since < NO_RESPONSE_TIMEOUT_NANOS);
    }

    /**
     * Waits for a finished backup to become green.
     *
     * @param level the level to wait for; null for that of the job's policy
     * @return the job, which may not be green: the wait ends if the other site is unreachable
     */
    public static JobView awaitGreen(
            ClusterClient cluster, JobView ended, @Nullable GreenAt level, CommandOutput output) {
        JobView job = ended;
        long lastContact = System.nanoTime();
        long away = 0;
        long lastCheck = lastContact;
        long began = lastContact;
        try (CommandOutput.Progress progress = output.progress()) {
            while (isAwaitingLevel(job, level) && away < OTHER_SITE_TIMEOUT_NANOS) {
                String unreachableNote = job.safety().away() ? " (unreachable)" : "";
                progress.show("backup %s  complete, waiting for the other site%s%s"
                        .formatted(
                                job.clientName(),
                                unreachableNote,
                                CliFormat.rpoRiskSuffix(job.safety().rpoAtRisk())));
                long asked = System.nanoTime();
                try {
                    sleepBeforePoll(began);
                    UUID id = job.id();
                    job = cluster.poll(api -> api.job(id));
                    lastContact = System.nanoTime();
                    away = job.safety().away() ? away + lastContact - asked : 0;
                    if (lastContact - lastCheck > PROBLEM_CHECK_INTERVAL_NANOS && isAwaitingLevel(job, level)) {
                        lastCheck = lastContact;
                        List<StatusView.Need> stuck = cluster.read(NodeApi::status).needs().stream()
                                .filter(n -> BLOCKING_PROBLEMS.contains(n.kind()))
                                .toList();
                        stuck.forEach(n -> progress.note("! " + n.line()));
                        if (!stuck.isEmpty()) {
                            return job;
                        }
                    }
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    return job;
                } catch (ApiException e) {
                    if (System.nanoTime() - lastContact > NO_RESPONSE_TIMEOUT_NANOS) {
                        throw unknownOutcome(job, String.valueOf(e.getMessage()), e);
                    }
                }
            }
        }
        return job;
    }

    private static GreenAt targetLevel(JobView job, @Nullable GreenAt level) {
        return level == null ? GreenAt.ofWord(job.safety().greenAt()) : level;
    }

    /** Whether a successful backup has not reached the level yet, but still can. */
    private static boolean isAwaitingLevel(JobView job, @Nullable GreenAt level) {
        String reached = job.safety().reached();
        return job.jobKind().writesBackup()
                && job.state().succeeded()
                && !reached.equals("none")
                && GreenAt.ofWord(reached).compareTo(targetLevel(job, level)) < 0;
    }

    /** Like {@link #exitCode(JobView)}, but {@link ExitCode#UNKNOWN} for a backup that has not reached the level. */
    public static int exitCode(JobView job, @Nullable GreenAt level) {
        return isAwaitingLevel(job, level) || isBackupLost(job) ? ExitCode.UNKNOWN : exitCode(job);
    }

    private static boolean isBackupLost(JobView job) {
        return job.jobKind().writesBackup()
                && job.state().succeeded()
                && job.safety().reached().equals("none");
    }

    private static ApiException unknownOutcome(JobView job, String why, Exception cause) {
        return new ApiException(
                ApiException.Kind.UNKNOWN,
                "The outcome of " + job.kind() + " job " + job.id() + " is not known: " + why,
                "It continues without this command. Check later: holdfast jobs " + job.id() + ".",
                job.epoch(),
                null,
                cause);
    }

    private static String progressLine(JobView job) {
        JobView.Progress p = job.progress();
        return String.format(
                Locale.ROOT,
                "%s %s  %s  %s files  %s read  %s new  %s stored  %s",
                job.kind(),
                job.clientName(),
                p.phase().isEmpty() ? "starting" : p.phase(),
                CliFormat.count(p.files()),
                CliFormat.bytes(p.bytesRead()),
                CliFormat.bytes(p.bytesNew()),
                CliFormat.bytes(p.bytesStored()),
                CliFormat.seconds(p.seconds()));
    }

    public static int exitCode(JobView job) {
        return switch (job.state()) {
            case OPEN, COMPLETE -> ExitCode.DONE;
            case COMPLETE_WITH_WARNINGS -> ExitCode.INCOMPLETE;
            case FAILED, CANCELLED -> ExitCode.FAILED;
            case CHECKPOINTED -> ExitCode.UNKNOWN;
        };
    }

    /** Whether a run or a group restore has undo copies. False if that is unknown, since its report must still be printed. */
    public static boolean isUndoable(ClusterClient cluster, UUID id) {
        try {
            return !cluster.read(api -> api.undoables(id.toString())).isEmpty();
        } catch (ApiException e) {
            return false;
        }
    }

    public static String formatProtection(Protection protection) {
        return protection == Protection.NOT_APPLICABLE ? "-" : protection.name();
    }

    public static String formatDetails(JobView job) {
        JobView.Progress p = job.progress();
        StringBuilder text = new StringBuilder();
        text.append(title(job)).append('\n');
        if (!job.message().isEmpty()) {
            text.append("  ").append(job.message()).append('\n');
        }
        appendLine(text, "job", job.id().toString());
        UUID piece = job.piece();
        if (piece != null) {
            appendLine(text, "backup", piece.toString());
        }
        if (job.continues() != null) {
            appendLine(text, "resumes", "job " + job.continues() + ", which was checkpointed");
        }
        if (job.continuedBy() != null) {
            appendLine(text, "resumed", "as job " + job.continuedBy());
        }
        appendLine(text, "started", CliFormat.time(job.started()) + Verbose.ifOn("  epoch " + job.epoch()));
        boolean backup = job.jobKind().writesBackup();
        String unchangedNote = p.filesUnchanged() == 0
                ? ""
                : backup
                        ? " (" + CliFormat.count(p.filesUnchanged()) + " unchanged)"
                        : ", and %s unchanged".formatted(CliFormat.count(p.filesUnchanged()));
        appendLine(text, "files", CliFormat.count(p.files()) + unchangedNote);
        if (backup) {
            String ratioNote = p.sourceBytes() <= p.bytesStored()
                    ? ""
                    : String.format(Locale.ROOT, " (%.1f %% of its size)", 100.0 * p.bytesStored() / p.sourceBytes());
            appendLine(
                    text,
                    "bytes",
                    "%s backed up, %s read, %s new, %s stored%s"
                            .formatted(
                                    CliFormat.bytes(p.sourceBytes()),
                                    CliFormat.bytes(p.bytesRead()),
                                    CliFormat.bytes(p.bytesNew()),
                                    CliFormat.bytes(p.bytesStored()),
                                    ratioNote));
        } else {
            appendLine(
                    text,
                    "bytes",
                    CliFormat.bytes(p.bytesRead())
                            + (isDryRun(job)
                                    ? " read, none written"
                                    : job.state() == JobView.State.FAILED ? " read" : " restored"));
        }
        Long first = p.firstByteMillis();
        String rateNote =
                p.seconds() > 0.05 ? ", " + CliFormat.bytes(Math.round(p.bytesRead() / p.seconds())) + "/s" : "";
        String firstByteNote =
                first == null || p.bytesRead() == 0 ? "" : ", first byte after " + CliFormat.millis(first);
        appendLine(text, "time", CliFormat.seconds(p.seconds()) + rateNote + firstByteNote);
        if (job.protection() != Protection.NOT_APPLICABLE) {
            Double seconds = job.protectedSeconds();
            String unprotectedNote = job.protection() == Protection.UNPROTECTED ? ": not yet at a second site" : "";
            String delayNote = seconds == null ? "" : " after " + CliFormat.seconds(seconds);
            appendLine(text, "safety", job.protection() + unprotectedNote + delayNote);
        }
        JobView.Safety safety = job.safety();
        if (Verbose.isOn() || safety.waitsFor() != null) {
            appendLine(text, "metadata", safety.level() + CliFormat.rpoRiskSuffix(safety.rpoAtRisk()));
        }
        for (JobView.Pair pair : job.identifiers()) {
            if (Verbose.isOn()
                    || pair.input().refusal() != null
                    || pair.output().refusal() != null) {
                appendIdentifier(text, "input", pair.input());
                appendIdentifier(text, "output", pair.output());
            } else if (job.jobKind() == JobKind.RESTORE) {
                appendLine(
                        text,
                        "target",
                        Source.place(Identifier.parse(pair.output().logical())));
            }
        }
        for (JobView.LogLine log : job.log()) {
            appendLine(
                    text,
                    Letters.lower(log.level()),
                    log.path().isEmpty() ? log.message() : log.path() + ": " + log.message());
        }
        return text.toString();
    }

    private static String capitalize(String word) {
        return word.substring(0, 1).toUpperCase(Locale.ROOT) + word.substring(1);
    }

    public static boolean isDryRun(JobView job) {
        return job.jobKind() == JobKind.RESTORE
                && job.identifiers().stream()
                        .anyMatch(pair -> Identifier.parse(pair.output().logical())
                                .params()
                                .contains(new Identifier.Param.Positional("dry-run")));
    }

    private static String title(JobView job) {
        String qualifier = isDryRun(job) ? "dry run of a " : "full".equals(job.level()) ? "full " : "";
        String preposition = job.jobKind() == JobKind.RESTORE ? "to" : "of";
        String warningsNote = job.warnings() > 0 ? ", " + Counts.of(job.warnings(), "warning") : "";
        return "%s %s %s: %s%s%s"
                .formatted(
                        capitalize(qualifier + job.kind()),
                        preposition,
                        job.clientName(),
                        job.state(),
                        warningsNote,
                        greenSuffix(job));
    }

    /** Returns a suffix such as {@code , green (dr-log)} or {@code , waiting for the other site}; empty if neither applies. */
    public static String greenSuffix(JobView job) {
        JobView.Safety safety = job.safety();
        if (!job.jobKind().writesBackup()) {
            return "";
        }
        String waitsFor = safety.waitsFor();
        return waitsFor != null
                ? ", waiting for the other site" + Verbose.ifOn(" (" + waitsFor + ")")
                : safety.green() ? ", green (" + safety.reached() + ")" : "";
    }

    /** Returns the suffix {@code , continues as JOB} or {@code , will continue}; empty unless the job is a checkpointed backup. */
    public static String successorSuffix(JobView job) {
        if (job.state() != JobView.State.CHECKPOINTED || !job.jobKind().writesBackup()) {
            return "";
        }
        return job.continuedBy() == null ? ", will continue" : ", continues as " + job.continuedBy();
    }

    private static void appendIdentifier(StringBuilder text, String name, IdentifierView identifier) {
        appendLine(text, name, identifier.logical());
        String physical = identifier.physical();
        String refusal = identifier.refusal();
        if (physical != null && !physical.equals(identifier.logical())) {
            appendLine(text, "", "-> " + physical);
        } else if (refusal != null) {
            appendLine(text, "", "-> refused: " + refusal);
        }
    }

    private static void appendLine(StringBuilder text, String name, String value) {
        text.append(String.format(Locale.ROOT, "  %-8s %s%n", name, value));
    }
}
