package io.holdfast.web.model;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.JobView;
import io.holdfast.standard.Overwrite;
import io.holdfast.standard.RestoreSpec.Flag;
import io.holdfast.web.page.PageFormat;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The model of the last restore steps: the dry run to review, or the restore itself. Pure.
 *
 * @param next the job id for the restore after a dry run, so that submitting the form twice starts only one
 * @param needsPassphrase whether the restore needs a grant which this node does not hold
 * @param expectedBytes what the dry run of this restore has counted; 0 when unknown
 */
public record RestoreJobPageModel(
        JobView job,
        RestorePlan plan,
        UUID next,
        boolean needsPassphrase,
        long expectedBytes,
        @Nullable ApiException error) {
    public static final int ROWS_PER_PAGE = 50;

    private static String removalSuffix(JobView.DryRun counts) {
        return counts.removed() > 0 ? ", and remove " + PageFormat.count(counts.removed()) : "";
    }

    public boolean isDryRun() {
        return Flag.DRY_RUN.isIn(RestorePlan.outputIdentifier(job));
    }

    public boolean isRunning() {
        return job.state() == JobView.State.OPEN;
    }

    public Optional<JobView.DryRun> dryRunCounts() {
        return Optional.ofNullable(job.dryRun());
    }

    /** Whether the restore would overwrite files. Without dry-run counts, whether its mode allows that. */
    public boolean overwritesFiles() {
        return dryRunCounts()
                .map(c -> c.replaced() > 0 || c.removed() > 0)
                .orElse(plan.overwrite().replaces());
    }

    /**
     * Returns the plan that the user confirmed. If the review showed no overwrites, overwriting is turned off, in case files
     * have appeared since.
     *
     * @param confirmed whether the user typed the cluster's name
     * @throws ApiException USAGE if the restore overwrites files and is not confirmed
     */
    public RestorePlan confirmedPlan(boolean confirmed) {
        if (overwritesFiles() && !confirmed) {
            throw ApiException.usage("This restore overwrites files.", "Type the cluster's name to continue.");
        }
        return plan.overwrite().replaces() && !overwritesFiles()
                ? new RestorePlan(plan.selection(), plan.client(), plan.target(), Overwrite.NEVER)
                : plan;
    }

    /** The state in a sentence. */
    public String title() {
        String to = " to " + job.clientName();
        if (isRunning()) {
            return isDryRun() ? "Checking what would happen" : "Restoring" + to;
        }
        if (!job.state().succeeded()) {
            return isDryRun()
                    ? "The check has not passed; nothing was written"
                    : "The restore" + to + (job.state() == JobView.State.FAILED ? " has failed" : " was stopped");
        }
        if (isDryRun()) {
            return dryRunCounts()
                    .filter(c -> c.replaced() > 0 || c.removed() > 0)
                    .map(c -> "This would overwrite " + PageFormat.count(c.replaced(), "file") + removalSuffix(c))
                    .orElse(
                            dryRunCounts()
                                            .filter(c -> c.free() >= 0 && c.free() < c.bytes())
                                            .isPresent()
                                    ? "There may not be enough free space"
                                    : "Ready to restore");
        }
        return "Restored "
                + PageFormat.count(job.progress().files(), "file")
                + to
                + (job.warnings() > 0 ? ", with " + PageFormat.count(job.warnings(), "warning") : "");
    }

    public String buttonLabel() {
        return "Restore"
                + dryRunCounts()
                        .map(c -> " "
                                + PageFormat.count(c.files(), "file")
                                + (c.replaced() > 0 ? ", overwrite " + PageFormat.count(c.replaced()) : "")
                                + removalSuffix(c))
                        .orElse("");
    }

    /** The first lines of the log that are about a file. */
    public List<JobView.LogLine> fileLogLines() {
        return job.log().stream()
                .filter(line -> !line.path().isEmpty())
                .sorted(Comparator.comparing(line -> line.level().equals("INFO")))
                .limit(ROWS_PER_PAGE)
                .toList();
    }
}
