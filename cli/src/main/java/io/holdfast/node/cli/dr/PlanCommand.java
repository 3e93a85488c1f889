package io.holdfast.node.cli.dr;

import io.holdfast.node.api.Counts;
import io.holdfast.node.api.PlanApi;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.cli.jobs.UndoOption;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ConfirmationOptions;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JobCommandSupport;
import io.holdfast.node.cli.support.TimeOptions;
import io.holdfast.standard.Site;
import io.holdfast.standard.Source;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that run and test recovery plans. Those that edit them are generic. */
@Command(
        name = "plan",
        subcommands = {
            PlanCommand.Run.class,
            PlanCommand.Test.class,
            PlanCommand.Runs.class,
            PlanCommand.Retry.class,
            PlanCommand.Skip.class,
            PlanCommand.Cancel.class,
            PlanCommand.Listing.class
        },
        footer = {"", "Example: holdfast plan run shop"})
public final class PlanCommand {
    static final String TRUSTED_HELP =
            "Load dumps, base backups and guests on the other machine, even if the plan is not trusted. They can run code there.";

    static final String NEWEST_HELP =
            "Restore each continuous source as far as it reaches, instead of all to one moment. Rows may then lack their files.";
    private static final String PLAN_HELP =
            "Its name. Without any file, the plan 'critical' covers all critical clients.";
    private static final String RUN_HELP = "A run's id, or a plan's name for its newest run or test.";
    private static final String NO_WAIT_HELP = "Return at once. The run goes on in any case if this command ends.";
    private static final String SCREENS_HELP = "Save each guest's screen as a PNG file in this folder.";

    /** Starts a run. Sending the request again, as after a change of leader, starts no second one. */
    static PlanRun start(ClusterClient cluster, PlanApi.PlanStart request, CommandOutput output) {
        PlanRun run = cluster.write(api -> api.startPlan(request));
        output.note("Started %s %s of plan %s.".formatted(run.noun(), run.id(), request.plan()));
        return run;
    }

    private static int report(
            ClusterClient cluster, PlanRun run, boolean wait, @Nullable Path screens, CommandOutput output)
            throws InterruptedException, IOException {
        PlanRun last = wait ? PlanRunPrinter.follow(cluster, run, output) : run;
        output.result(last, PlanRunPrinter.report(cluster, last));
        if (screens != null) {
            saveScreens(cluster.read(api -> api.planScreens(last.id())), screens, output);
        }
        return PlanRunPrinter.exitCode(last);
    }

    private static void saveScreens(List<PlanApi.GuestScreen> screens, Path folder, CommandOutput output)
            throws IOException {
        Files.createDirectories(folder);
        for (PlanApi.GuestScreen screen : screens) {
            String name = screen.client() + "-" + Source.parse(screen.source()).what();
            Path file = folder.resolve(name.replaceAll("[^\\p{L}\\p{N}._-]", "_") + ".png");
            Files.write(file, Base64.getDecoder().decode(screen.png()));
            output.note("Saved " + file);
        }
        if (screens.isEmpty()) {
            output.note("This has no screen of a guest.");
        }
    }

    private static PlanRun find(ClusterClient cluster, String text, Predicate<PlanRun> preferred) {
        List<PlanRun> matches = cluster.read(api -> api.planRuns()).stream()
                .filter(run ->
                        run.request().plan().equals(text) || run.id().toString().equals(text))
                .toList();
        return matches.stream()
                .filter(preferred)
                .findFirst()
                .or(() -> matches.stream().findFirst())
                .orElseThrow(() -> CliException.failed(
                        "There is no run of, or with the id, '" + text + "'.", "See: holdfast plan runs"));
    }

    @Command(
            name = "run",
            description =
                    "Recover a plan's clients at the active site: restore, confirm, start and check them, step by step. With --to, move them to a site without loss.",
            footer = {
                "",
                "Example: holdfast plan run shop",
                "         holdfast plan run critical --last-clean --dry-run",
                "         holdfast plan run shop --to local"
            })
    static final class Run extends ApiCommand {
        @Parameters(index = "0", paramLabel = "PLAN", description = PLAN_HELP)
        private String plan = "";

        @Option(
                names = "--to",
                paramLabel = "SITE",
                description =
                        "Move running clients to local or dr: warm the machines there, stop, back up, switch over, restore the rest, start.")
        private @Nullable String to;

        @Option(
                names = "--at",
                paramLabel = "TIME",
                description = "Recover the data as it was then, also on machines in service: '2026-12-19 14:30', 3h.")
        private @Nullable String at;

        @Option(
                names = "--last-clean",
                description =
                        "After ransomware: use the newest backups that are neither suspect nor bad, also on machines in service.")
        private boolean lastClean;

        @Option(names = "--newest", description = NEWEST_HELP)
        private boolean newest;

        @Option(
                names = {"-n", "--dry-run"},
                description = "Only preview the restores, and check that the hooks exist.")
        private boolean dryRun;

        @Option(names = "--trusted", description = TRUSTED_HELP)
        private boolean trusted;

        @Option(names = "--no-wait", description = NO_WAIT_HELP)
        private boolean noWait;

        @Mixin
        private UndoOption undo = new UndoOption();

        @Mixin
        private ConfirmationOptions confirmation = new ConfirmationOptions();

        @Override
        public int run(ClusterClient cluster, CommandOutput output) throws Exception {
            var request = new PlanApi.PlanStart(
                    JobCommandSupport.newId(),
                    plan,
                    false,
                    to == null ? null : Site.ofWord(to).word(),
                    dryRun,
                    at == null ? null : TimeOptions.latestBackupMicros(at),
                    lastClean,
                    trusted,
                    confirmation.reason(),
                    undo.isGivenUp(),
                    newest);
            if (!dryRun) {
                confirmation.require(
                        cluster,
                        to == null
                                ? "The sources of plan %s are replaced by their backups at the active site, and files that those lack are removed.%s"
                                        .formatted(
                                                plan,
                                                at == null && !lastClean
                                                        ? " A machine that is in service already keeps its data."
                                                        : "")
                                : "The clients of plan %s move to %s, where their data is replaced. Stop any application now that has no stop hook: what it writes after the last backup stays behind."
                                        .formatted(plan, to),
                        output);
            }
            return report(cluster, start(cluster, request, output), !noWait, null, output);
        }
    }

    @Command(
            name = "test",
            description =
                    "Test a plan at the passive site while production runs: restore, start and check its applications and guests in isolation, and compare the times with the RTO.",
            footer = {"", "Example: holdfast plan test shop --screens /tmp/screens"})
    static final class Test extends ApiCommand {
        @Parameters(index = "0", paramLabel = "PLAN", description = PLAN_HELP)
        private String plan = "";

        @Option(names = "--trusted", description = TRUSTED_HELP)
        private boolean trusted;

        @Option(names = "--screens", paramLabel = "DIR", description = SCREENS_HELP)
        private @Nullable Path screens;

        @Option(names = "--no-wait", description = NO_WAIT_HELP)
        private boolean noWait;

        @Override
        public int run(ClusterClient cluster, CommandOutput output) throws Exception {
            var request = new PlanApi.PlanStart(
                    JobCommandSupport.newId(), plan, true, null, false, null, false, trusted, null, false, false);
            return report(cluster, start(cluster, request, output), !noWait, screens, output);
        }
    }

    @Command(
            name = "runs",
            description = "List the runs and tests of plans, or show the report of one.",
            footer = {"", "Example: holdfast plan runs shop --wait"})
    static final class Runs extends ApiCommand {
        @Parameters(index = "0", arity = "0..1", paramLabel = "RUN", description = RUN_HELP)
        private @Nullable String run;

        @Option(names = "--wait", description = "Follow it until it ends or stops.")
        private boolean wait;

        @Option(names = "--screens", paramLabel = "DIR", description = SCREENS_HELP)
        private @Nullable Path screens;

        @Override
        public int run(ClusterClient cluster, CommandOutput output) throws Exception {
            if (run != null) {
                return report(cluster, find(cluster, run, _ -> true), wait, screens, output);
            }
            if (wait || screens != null) {
                throw CliException.usage("--wait and --screens need a run.", "Name its id, or its plan.");
            }
            List<PlanRun> runs = cluster.read(api -> api.planRuns());
            CliFormat.Table table = new CliFormat.Table("ID", "PLAN", "KIND", "SITE", "STARTED", "BY", "STATE");
            runs.forEach(one -> table.row(
                    one.id().toString(),
                    one.request().plan(),
                    one.noun(),
                    one.site(),
                    CliFormat.time(one.started()),
                    one.by(),
                    one.state().name()));
            output.result(runs, table.toStringOr("No plan has been run or tested."));
            return ExitCode.DONE;
        }
    }

    abstract static class Control extends ApiCommand {
        @Parameters(index = "0", paramLabel = "RUN", description = RUN_HELP)
        private String run = "";

        @Option(names = "--reason", paramLabel = "TEXT", description = "Reason, for the audit log.")
        private @Nullable String reason;

        final PlanRun send(ClusterClient cluster, PlanApi.PlanAction action) {
            var request = new PlanApi.PlanControl(
                    find(cluster, run, one -> !one.state().hasEnded()).id(), action, reason);
            return cluster.write(api -> api.controlPlan(request));
        }
    }

    @Command(
            name = "retry",
            description = "Repeat what has failed in a stopped run, and go on.",
            footer = {"", "Example: holdfast plan retry shop"})
    static final class Retry extends Control {
        @Override
        public int run(ClusterClient cluster, CommandOutput output) throws Exception {
            return report(cluster, send(cluster, PlanApi.PlanAction.RETRY), true, null, output);
        }
    }

    @Command(
            name = "skip",
            description =
                    "Go on with a stopped run without what has failed. A client whose restore is skipped is not started in that step.",
            footer = {"", "Example: holdfast plan skip shop --reason 'started by hand'"})
    static final class Skip extends Control {
        @Override
        public int run(ClusterClient cluster, CommandOutput output) throws Exception {
            return report(cluster, send(cluster, PlanApi.PlanAction.SKIP), true, null, output);
        }
    }

    @Command(
            name = "cancel",
            description = "End a run or a test. What it has done stays.",
            footer = {"", "Example: holdfast plan cancel shop"})
    static final class Cancel extends Control {
        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            PlanRun cancelled = send(cluster, PlanApi.PlanAction.CANCEL);
            output.result(cancelled, PlanRunPrinter.report(cluster, cancelled));
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "list",
            description = "List the plans, and what would make a run fail or slow.",
            footer = {"", "Example: holdfast plan list"})
    static final class Listing extends ApiCommand {
        private static final int MAX_PROBLEMS = 10;

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            List<PlanApi.PlanReadiness> plans = cluster.read(api -> api.plans());
            CliFormat.Table table = new CliFormat.Table("PLAN", "STEPS", "CLIENTS", "READY", "LAST TEST");
            StringBuilder problems = new StringBuilder();
            for (PlanApi.PlanReadiness plan : plans) {
                table.row(
                        plan.name(),
                        Integer.toString(plan.steps().size()),
                        Integer.toString(plan.clients().size()),
                        plan.problems().isEmpty()
                                ? "yes"
                                : Counts.of(plan.problems().size(), "problem"),
                        plan.lastTestState() == null
                                ? "never"
                                : CliFormat.time(plan.lastTested()) + " " + plan.lastTestState());
                plan.problems().stream()
                        .limit(MAX_PROBLEMS)
                        .forEach(problem -> problems.append("\n" + plan.name() + ": " + problem));
                if (plan.problems().size() > MAX_PROBLEMS) {
                    problems.append("\n" + plan.name() + ": --json lists the others");
                }
            }
            output.result(plans, table.toStringOr("There is no plan, and no client is critical.") + problems);
            return ExitCode.DONE;
        }
    }
}
