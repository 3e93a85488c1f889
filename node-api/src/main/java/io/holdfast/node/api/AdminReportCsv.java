package io.holdfast.node.api;

import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** An {@link AdminReport} as CSV. What is unknown is empty. Pure. */
public final class AdminReportCsv {
    private static final String HEADER =
            "client,group,owner,from,until,good,at_both_sites,with_warnings,failed,missed,cancelled,"
                    + "success_percent,newest_good_backup,mark,rpo,rpo_met,certification,last_restore_test,"
                    + "stored_bytes,size_bytes,all_backups_bytes,last_plan_test\n";

    private AdminReportCsv() {}

    /** What a row is. */
    public enum Table {
        CLIENTS,
        /** A source of a test, failover or run. */
        RECOVERIES,
        /** A day and an RPO target. */
        RPO
    }

    /** @throws ApiException if the table would lack rows, which CSV cannot say */
    public static String of(AdminReport report, Table table) {
        return switch (table) {
            case CLIENTS -> {
                Map<String, Moment> planTests = report.planTests();
                yield report.clients().stream()
                        .map(client -> row(report, client, planTests.get(client.name())))
                        .collect(Collectors.joining("", HEADER, ""));
            }
            case RECOVERIES -> RecoveryCsv.events(requireRecoveries(report));
            case RPO -> {
                RecoveryHistory history = requireRecoveries(report);
                if (report.cluster() == null) {
                    throw ApiException.usage(
                            "The RPO by day is kept only for all clients together",
                            "Leave out the group and the owner");
                }
                yield RecoveryCsv.rpo(history);
            }
        };
    }

    private static RecoveryHistory requireRecoveries(AdminReport report) {
        RecoveryHistory history = report.recoveries();
        if (history == null) {
            throw ApiException.refused("This table needs the right to view all clients", "Ask an administrator");
        }
        if (history.unknown() != null) {
            throw ApiException.unavailable(
                    "This table would be incomplete. " + history.unknown(), "See: holdfast status");
        }
        return history;
    }

    private static String row(AdminReport report, AdminReport.Client client, @Nullable Moment planTest) {
        Outcomes outcomes = client.outcomes();
        return line(
                quote(client.name()),
                quote(client.group()),
                quote(client.owner()),
                report.from(),
                report.until(),
                outcomes.good(),
                outcomes.atBoth(),
                outcomes.warned(),
                outcomes.failed(),
                outcomes.missed(),
                outcomes.cancelled(),
                outcomes.due() == 0 ? null : outcomes.percent().replace(" %", ""),
                client.newest(),
                client.mark() == null ? null : client.mark().word(),
                client.rpo(),
                client.rpoMet(),
                client.certification().words(),
                client.tested(),
                outcomes.storedBytes(),
                client.sizeBytes(),
                client.backupBytes(),
                planTest);
    }

    static String line(@Nullable Object... cells) {
        return Stream.of(cells).map(cell -> Objects.toString(cell, "")).collect(Collectors.joining(",", "", "\n"));
    }

    /** The apostrophe keeps a spreadsheet from running a name as a formula. */
    static String quote(String name) {
        return (name.matches("(?s)\\s*[=+@-].*") ? "\"'" : "\"") + name.replace("\"", "\"\"") + '"';
    }
}
