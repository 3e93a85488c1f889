package io.holdfast.node.cli.dr;

import io.holdfast.common.Retry;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.SwitchoverView;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ConfirmationOptions;
import io.holdfast.node.cli.support.DurationConverter;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JobCommandSupport;
import io.holdfast.node.init.OperatorContext;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Hands the cluster over to the other site. */
@Command(
        name = "switchover",
        description = "Move the cluster to the other site without data loss. Both sites must be healthy.",
        footer = {
            "",
            "A backup that runs longer than --drain is checkpointed: what it has stored is kept, and",
            "another job resumes it as soon as a site is active at which its client is backed up",
            "(here again, if the switchover is rolled back). A restore is cancelled and must be started",
            "again. See: holdfast jobs",
            "",
            "Example: holdfast switchover --to local",
            "         holdfast switchover --to dr --drain 10s --barrier 5m"
        })
public final class SwitchoverCommand extends ApiCommand {
    private static final Duration MAX_API_WAIT = Duration.ofMinutes(1);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    @Option(names = "--to", required = true, paramLabel = "SITE", description = "local or dr.")
    private String targetSite = "";

    @Option(
            names = "--drain",
            paramLabel = "TIME",
            defaultValue = "60s",
            converter = DurationConverter.class,
            description = {
                "How long running jobs are waited for before they are checkpointed, 0s to 15m.",
                "Default: ${DEFAULT-VALUE}."
            })
    private Duration drainTimeout = Duration.ZERO;

    @Option(
            names = "--barrier",
            paramLabel = "TIME",
            defaultValue = "90s",
            converter = DurationConverter.class,
            description = {
                "How long the other site may take to catch up, 1s to 10m; then the switchover is",
                "rolled back. Default: ${DEFAULT-VALUE}."
            })
    private Duration barrierTimeout = Duration.ZERO;

    @Mixin
    private ConfirmationOptions confirmation = new ConfirmationOptions();

    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        Site site = Site.ofWord(targetSite);
        if (site == Site.WITNESS) {
            throw CliException.usage("The witness cannot be active.", "Use --to local or --to dr.");
        }
        UUID operation = JobCommandSupport.newId();
        int drainSeconds = Math.toIntExact(drainTimeout.toSeconds());
        int barrierSeconds = Math.toIntExact(barrierTimeout.toSeconds());
        // Validate the arguments before asking for confirmation.
        var _ = new Requests.Switchover(site.word(), "", "", operation, drainSeconds, barrierSeconds);
        confirmation.require(
                cluster,
                "Site %s becomes the active one; jobs that run longer than %s s are checkpointed."
                        .formatted(site.word(), drainSeconds),
                output);
        Requests.Switchover request = new Requests.Switchover(
                site.word(),
                cluster.context().operator(),
                confirmation.reason(),
                operation,
                drainSeconds,
                barrierSeconds);
        FailoverProgressPrinter steps = new FailoverProgressPrinter(operation, output);
        SwitchoverView view =
                cluster.write(api -> steps.runWithProgress(api, () -> api.switchover(request), SwitchoverView::steps));
        awaitApi(cluster, site, output);
        output.result(view, FailoverPrinter.format(view));
        return ExitCode.DONE;
    }

    /** A node that has just started can take over before it has opened its API. */
    private static void awaitApi(ClusterClient cluster, Site site, CommandOutput output) {
        List<OperatorContext.Node> nodes = cluster.context().nodes().stream()
                .filter(node -> node.site() == site)
                .toList();
        Retry retry = Retry.upTo(MAX_API_WAIT, POLL_INTERVAL);
        if (!nodes.isEmpty()
                && !retry.until(
                        () -> cluster.rankByHealth(nodes).stream().anyMatch(ClusterClient.NodeHealth::hasAnswered))) {
            output.note(
                    "Site %s is active, but its API does not answer here. See: holdfast status".formatted(site.word()));
        }
    }
}
