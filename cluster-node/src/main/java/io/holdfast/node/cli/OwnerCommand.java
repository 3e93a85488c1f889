package io.holdfast.node.cli;

import io.holdfast.node.api.OwnerApi;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Data owners. {@link RecordCommands} brings the commands that change them. */
@Command(
        name = "owner",
        subcommands = {OwnerCommand.Systems.class, OwnerCommand.Verdicts.class},
        footer = {"", "Example: holdfast owner systems --orphaned"})
final class OwnerCommand {
    /** Lists clients with their owners. */
    @Command(
            name = "systems",
            description =
                    "List the clients with the people who answer for them, and whether these have certified a restore.",
            footer = {"", "Example: holdfast owner systems --orphaned"})
    static final class Systems extends ApiCommand {
        @Option(
                names = "--orphaned",
                description = "Only those for which nobody can sign in to the portal.")
        private boolean orphaned;

        @Override
        int run(ClusterClient cluster, Output output) {
            List<OwnerApi.Owned> all =
                    cluster.read(api -> api.systems()).stream()
                            .filter(system -> !orphaned || system.people().isEmpty())
                            .toList();
            Text.Table table =
                    new Text.Table("CLIENT", "OWNER", "PEOPLE", "CERTIFICATION", "UNTIL");
            all.forEach(system ->
                    table.row(
                            system.name(),
                            system.owner(),
                            system.people().isEmpty()
                                    ? "ORPHANED"
                                    : String.join(", ", system.people()),
                            system.certification().words(),
                            Text.time(system.until())));
            output.result(all, all.isEmpty() ? "None." : table.toString());
            return ExitCode.DONE;
        }
    }

    /** Lists a client's verdicts. */
    @Command(
            name = "verdicts",
            description =
                    "Show what the owners of a client have said of its restore tests; with --json, their signatures.",
            footer = {"", "Example: holdfast owner verdicts payroll --json"})
    static final class Verdicts extends ApiCommand {
        @Parameters(index = "0", paramLabel = "CLIENT", description = "Its name or id.")
        private String client = "";

        @Override
        int run(ClusterClient cluster, Output output) {
            List<OwnerApi.Verdict> all = cluster.read(api -> api.verdicts(client));
            Text.Table table =
                    new Text.Table(
                            "TESTED",
                            "BACKUP OF",
                            ">RESTORED",
                            ">TOOK",
                            "VERDICT",
                            "BY",
                            "COMMENT");
            for (OwnerApi.Verdict verdict : all) {
                OwnerApi.Judgement said = verdict.judgement();
                table.row(
                        Text.time(said.test().began()),
                        Text.time(said.test().point()),
                        Text.bytes(said.test().bytes()),
                        Text.millis(said.test().millis()),
                        verdict.flaw() != null
                                ? "VOID: " + verdict.flaw()
                                : said.satisfied() ? "satisfied" : "not satisfied",
                        verdict.by(),
                        said.comment());
            }
            output.result(
                    all,
                    all.isEmpty()
                            ? "No owner has judged a restore test of " + client + "."
                            : table.toString());
            return ExitCode.DONE;
        }
    }
}
