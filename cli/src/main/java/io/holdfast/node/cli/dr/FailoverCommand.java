package io.holdfast.node.cli.dr;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.FailoverView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.PlanApi;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.PreflightView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.cli.access.EmergencyAccess;
import io.holdfast.node.cli.jobs.UndoOption;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ConfirmationOptions;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JobCommandSupport;
import io.holdfast.node.cli.support.Passphrase;
import io.holdfast.node.init.ClusterPlan;
import io.holdfast.node.init.OperatorContext;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.PlanResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Fails over to the other site. */
@Command(
        name = "failover",
        description = {
            "Take over at the DR site when the active site is lost. An operator needs no passphrase.",
            "What had not reached the DR site is listed in the loss ledger."
        },
        footer = {
            "",
            "Example: holdfast failover --dry-run",
            "         holdfast failover --yes --json",
            "         holdfast failover --plan shop",
            "         holdfast failover --config /srv/holdfast/nodes/d1/node.yml"
        })
public final class FailoverCommand extends ApiCommand {
    @Option(names = "--force", description = "Fail over even if the active site is reachable.")
    private boolean force;

    @Option(names = "--dry-run", description = "Show the pre-flight only; change nothing.")
    private boolean dryRun;

    @Option(
            names = "--plan",
            paramLabel = "PLAN",
            description = "Then run this recovery plan, as 'holdfast plan run' does.")
    private @Nullable String plan;

    @Option(names = "--trusted", description = "With --plan. " + PlanCommand.TRUSTED_HELP)
    private boolean trusted;

    @Option(names = "--newest", description = "With --plan: " + PlanCommand.NEWEST_HELP)
    private boolean newest;

    @Mixin
    private UndoOption undo = new UndoOption();

    @Mixin
    private ConfirmationOptions confirmation = new ConfirmationOptions();

    @Option(
            names = "--site",
            paramLabel = "SITE",
            defaultValue = "dr",
            description = "The site that takes over. Default: ${DEFAULT-VALUE}.")
    private String site = "";

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "On a node, without any operator's context: its node.yml. Needs the passphrase.")
    private @Nullable Path config;

    @Option(
            names = "--passphrase-file",
            paramLabel = "FILE",
            description = "With --config. First line: the passphrase. Default: ask.")
    private @Nullable Path passphraseFile;

    @Option(
            names = "--host",
            paramLabel = "HOST",
            description = "A node of that site, where the context is older than the site and does not list it.")
    private @Nullable String host;

    /** The JSON result with {@code --plan}. */
    record FailoverAndRun(FailoverView failover, PlanRun run) {}

    @Override
    public ClusterClient connect() throws Exception {
        if (config == null) {
            return super.connect();
        }
        try (Passphrase passphrase = Passphrase.read(passphraseFile)) {
            return EmergencyAccess.open(config, passphrase.chars()).connect(output()::note);
        }
    }

    @Override
    public int run(ClusterClient cluster, CommandOutput output) throws InterruptedException {
        Site to = Site.ofWord(site);
        if (host != null) {
            Endpoint given = Endpoint.parse(host);
            Endpoint rest = Endpoint.of(given.host(), given.port().orElse(ClusterPlan.REST_PORT));
            Optional.ofNullable(cluster.rankByHealth(List.of(new OperatorContext.Node(host, to, rest)))
                            .getFirst()
                            .api()
                            .health()
                            .sites())
                    .ifPresent(cluster::updateSites);
        }
        List<ClusterClient.NodeHealth> nodes = cluster.failoverCandidates(to);
        ClusterClient.NodeHealth node = nodes.get(0);
        if (plan == null
                ? trusted || undo.isGivenUp()
                : node.api().plans().stream().noneMatch(known -> known.name().equals(plan))) {
            throw CliException.usage(
                    plan == null
                            ? (trusted ? "--trusted" : "--no-undo") + " needs --plan."
                            : "There is no plan '" + plan + "'; nothing was done.",
                    "See the plans with: holdfast plan list");
        }
        PreflightView preflight = node.api().failoverPreflight();
        boolean refused = preflight.verdict() == PreflightView.Verdict.REFUSED
                || preflight.verdict() == PreflightView.Verdict.NEEDS_FORCE && !force;
        if (dryRun) {
            String moment = plan == null || newest ? "" : commonMoment(node.api(), plan, preflight);
            output.result(preflight, FailoverPrinter.format(preflight) + moment);
            return refused ? ExitCode.REFUSED : ExitCode.DONE;
        }
        // Print the full pre-flight only if the user has a decision to make, since the result
        // repeats it.
        String checked = FailoverPrinter.format(preflight);
        output.note(refused || force || !confirmation.assumesYes() ? checked : checked.split("\n", 2)[0]);
        if (refused) {
            throw new ApiException(
                    ApiException.Kind.REFUSED,
                    "Failover at %s refused: %s".formatted(preflight.node(), String.join("; ", preflight.refusals())),
                    preflight.verdict() == PreflightView.Verdict.NEEDS_FORCE
                            ? "Use holdfast switchover --to %s while both sites are up; --force only when you know that the active site is lost."
                                    .formatted(to.word())
                            : "See holdfast status.",
                    preflight.epoch(),
                    preflight.role(),
                    null);
        }
        confirmation.require(
                cluster,
                "Site "
                        + to.word()
                        + " becomes the active site."
                        + (plan == null
                                ? ""
                                : " Then the sources of plan " + plan + " are replaced there by their backups."),
                output);
        UUID operation = JobCommandSupport.newId();
        Requests.Failover request =
                new Requests.Failover(force, cluster.context().operator(), confirmation.reason(), operation);
        FailoverView view = new FailoverProgressPrinter(operation, output)
                .runWithProgress(node.api(), () -> node.api().failover(request), FailoverView::steps);
        String done = FailoverPrinter.format(view, preflight.lossLedger()) + rescued(node.api());
        if (plan != null) {
            output.note(done);
            var start = new PlanApi.PlanStart(
                    JobCommandSupport.newId(),
                    plan,
                    false,
                    null,
                    false,
                    null,
                    false,
                    trusted,
                    confirmation.reason(),
                    undo.isGivenUp(),
                    newest);
            PlanRun run = PlanRunPrinter.follow(cluster, PlanCommand.start(cluster, start, output), output);
            output.result(new FailoverAndRun(view, run), PlanRunPrinter.report(cluster, run));
            return PlanRunPrinter.exitCode(run);
        }
        output.result(view, done);
        if (config != null) {
            output.note("For all other commands: holdfast operator recover NAME --config " + config);
        }
        return ExitCode.DONE;
    }

    /** A failover that is done must not end as failed because of this question. */
    private static String rescued(NodeApi api) {
        try {
            return FailoverPrinter.formatRescued(true, api.status().vaults());
        } catch (ApiException _) {
            return "";
        }
    }

    /** An estimate, since only the active site can plan a run. */
    private static String commonMoment(NodeApi api, String plan, PreflightView preflight) {
        List<ClientResource> clients = api.resources(Resource.Type.CLIENT.word()).stream()
                .map(client -> ClientResource.of(client.toResource()))
                .toList();
        Optional<PlanResource> stored = api.resources(Resource.Type.PLAN.word()).stream()
                .filter(one -> one.name().equals(plan))
                .findFirst()
                .map(one -> PlanResource.of(one.toResource()));
        return FailoverPrinter.formatCommonMoment(preflight.lossLedger(), clients, stored);
    }
}
