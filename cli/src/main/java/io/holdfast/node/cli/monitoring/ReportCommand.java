package io.holdfast.node.cli.monitoring;

import io.holdfast.node.api.AdminReport;
import io.holdfast.node.api.AdminReportCsv;
import io.holdfast.node.api.AdminReportReader;
import io.holdfast.node.api.AdminReportText;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.DurationConverter;
import io.holdfast.node.cli.support.ExitCode;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Prints the administrator's report. */
@Command(
        name = "report",
        description =
                "Report success rates, failed and missed backups, RPO, restore tests, growth and the dedup ratio.",
        footer = {
            "",
            "Example: holdfast report",
            "         holdfast report --days 30 --csv > backups.csv",
            "To get it by mail: holdfast alert set ops --report weekly"
        })
public final class ReportCommand extends ApiCommand {
    @Option(
            names = "--days",
            converter = DurationConverter.Days.class,
            paramLabel = "N",
            defaultValue = "7",
            description =
                    "Number of days (UTC), including today; 1 means the last 24 hours. Default: ${DEFAULT-VALUE}.")
    private int days;

    @Option(names = "--group", paramLabel = "GROUP", description = "Only this group's clients.")
    private @Nullable String group;

    @Option(names = "--owner", paramLabel = "OWNER", description = "Only this owner's clients.")
    private @Nullable String owner;

    @Option(names = "--csv", description = "Print a table with one row for each client.")
    private boolean csv;

    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        if (csv && output.isJson()) {
            throw CliException.usage("--csv and --json cannot be combined.", "Give one of them.");
        }
        var scope = new AdminReportReader.Scope(days, group, owner);
        AdminReport report = cluster.read(
                api -> AdminReportReader.read(api, scope, InstantSource.system().instant()));
        if (report.clients().isEmpty() && (group != null || owner != null)) {
            throw CliException.failed(
                    "No client matches "
                            + (group == null ? "" : "--group " + group + (owner == null ? "" : " "))
                            + (owner == null ? "" : "--owner " + owner)
                            + ".",
                    "See: holdfast client list");
        }
        output.result(
                report,
                csv ? AdminReportCsv.of(report) : String.join("\n", AdminReportText.lines(report, Integer.MAX_VALUE)));
        return ExitCode.DONE;
    }
}
