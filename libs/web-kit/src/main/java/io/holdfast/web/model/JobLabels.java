package io.holdfast.web.model;

import io.holdfast.node.api.JobSearchApi.Row;
import io.holdfast.node.api.JobView;
import io.holdfast.web.page.PageFormat;
import io.holdfast.web.page.PageText;

/** The texts that lists and pages show for a job. Pure. */
public final class JobLabels {
    private static final int MAX_NOTE_CHARS = 90;

    private JobLabels() {}

    public static boolean isRunning(Row job) {
        return job.outcome().equals("running");
    }

    /** Returns a label such as {@code full backup} or {@code restore}. */
    public static String kind(Row job) {
        return (job.level() + " " + job.kind()).strip();
    }

    /** Returns the CSS class that colours the job's badge. */
    public static String badgeClass(Row job) {
        return switch (job.outcome()) {
            case "running" -> "live";
            case "failed" -> "bad";
            case "one-site", "cancelled" -> "warn";
            case "done" -> job.warnings() == 0 ? "good" : "warn";
            case "both-sites" -> "good";
            default -> "";
        };
    }

    public static String badgeText(Row job) {
        return switch (job.outcome()) {
            case "both-sites" -> "copied to both sites";
            case "one-site" -> "at one site only";
            default -> job.outcome();
        };
    }

    /** Describes the job's state in one sentence. */
    public static String title(Row job) {
        return switch (job.jobKind()) {
                    case CONTINUOUS -> "Continuous backup of ";
                    case BACKUP, IMPORT -> "Backup of ";
                    case UNDO_COPY -> "Undo copy of ";
                    case RESTORE -> "Restore to ";
                    case UNKNOWN -> "Dry run of a restore to ";
                }
                + job.clientName()
                + switch (job.outcome()) {
                    case "both-sites" -> " was copied to both sites";
                    case "one-site" -> " is done, and at one site only";
                    case "failed" -> " failed";
                    case "cancelled" -> " was cancelled";
                    case "moved" -> " continues at the other site";
                    case "expired" -> " has expired";
                    case "done" -> job.warnings() == 0 ? " is done" : " is done, with warnings";
                    default -> " is running";
                };
    }

    /** Returns the progress of a running job, otherwise the start of its message or its warning count. */
    public static String note(Row job) {
        if (isRunning(job)) {
            return progressText(job);
        }
        if (job.message().isEmpty()) {
            return job.warnings() == 0 ? "" : PageFormat.count(job.warnings(), "warning");
        }
        return abbreviate(PageText.of(job.message()));
    }

    public static String abbreviate(String text) {
        return text.length() > MAX_NOTE_CHARS ? text.substring(0, MAX_NOTE_CHARS) + "…" : text;
    }

    private static String progressText(Row job) {
        JobView.Progress progress = job.progress();
        if (progress == null) {
            return "No progress reported yet";
        }
        if (progress.phase().startsWith(JobView.Progress.WAITS)) {
            return "It " + abbreviate(progress.phase());
        }
        Double part = job.part();
        if (part == null || part < 0.02) {
            return PageFormat.count(progress.files(), "file") + " so far";
        }
        return "About "
                + (int) (part * 100)
                + " %, "
                + PageFormat.duration(Math.ceil(progress.seconds() * (1 - part) / part))
                + " left";
    }
}
