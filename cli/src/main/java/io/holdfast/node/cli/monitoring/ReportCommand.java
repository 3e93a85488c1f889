package io.holdfast.node.cli.monitoring;

import io.holdfast.node.api.AdminReport;
import io.holdfast.node.api.AdminReportCsv;
import io.holdfast.node.api.AdminReportReader;
import io.holdfast.node.api.AdminReportText;
import io.holdfast.node.api.RecoveryHistory;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.DurationConverter;
import io.holdfast.node.cli.support.ExitCode;
import java.time.InstantSource;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Prints the administrator's report. */
@Command(
        name = "report",
        description =
                "Report success rates, RPO by day, every test, failover and move against RPO and RTO, and growth.",
        footer = {
            "",
            "Example: holdfast report",
            "         holdfast report --period 1y",
            "         holdfast report --period 30d --csv > backups.csv",
            "         holdfast report --period 1y --csv --table recoveries > recoveries.csv",
            "To get it by mail: holdfast alert set ops --report weekly"
        })
public final class ReportCommand extends ApiCommand {
    @Option(
            names = {"--period", "--days"},
            converter = DurationConverter.Days.class,
            paramLabel = "TIME",
            defaultValue = "7",
            description =
                    "As 1y or 4w, or a number of days (UTC), including today; 1 means the last 24 hours. Default: ${DEFAULT-VALUE}.")
    private int days;

    @Option(names = "--group", paramLabel = "GROUP", description = "Only this group's clients.")
    private @Nullable String group;

    @Option(names = "--owner", paramLabel = "OWNER", description = "Only this owner's clients.")
    private @Nullable String owner;

    @Option(names = "--csv", description = "Print one table, by default with a row for each client.")
    private boolean csv;

    @Option(names = "--table", paramLabel = "TABLE", description = "For --csv: clients, recoveries or rpo.")
    private AdminReportCsv.@Nullable Table table;

    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        if (csv && output.isJson()) {
            throw CliException.usage("--csv and --json cannot be combined.", "Give one of them.");
        }
        if (table != null && !csv) {
            throw CliException.usage("--table chooses what --csv prints.", "Add --csv.");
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
                csv
                        ? AdminReportCsv.of(report, Objects.requireNonNullElse(table, AdminReportCsv.Table.CLIENTS))
                        : text(report));
        return ExitCode.DONE;
    }

    private static String text(AdminReport report) {
        RecoveryHistory recoveries = report.recoveries();
        return String.join("\n", AdminReportText.lines(report, Integer.MAX_VALUE))
                + (recoveries == null ? "" : RecoveryTables.of(recoveries));
    }
}
