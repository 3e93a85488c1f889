package io.holdfast.node.api;

import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** An {@link AdminReport} as CSV, one row for each client. What is unknown is empty. Pure. */
public final class AdminReportCsv {
    private static final String HEADER =
            "client,group,owner,from,until,good,at_both_sites,with_warnings,failed,missed,cancelled,"
                    + "success_percent,newest_good_backup,mark,rpo,rpo_met,certification,last_restore_test,"
                    + "stored_bytes,size_bytes,all_backups_bytes\n";

    private AdminReportCsv() {}

    public static String of(AdminReport report) {
        return report.clients().stream().map(client -> row(report, client)).collect(Collectors.joining("", HEADER, ""));
    }

    private static String row(AdminReport report, AdminReport.Client client) {
        Outcomes outcomes = client.outcomes();
        return Stream.<@Nullable Object>of(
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
                        client.backupBytes())
                .map(cell -> Objects.toString(cell, ""))
                .collect(Collectors.joining(",", "", "\n"));
    }

    /** The apostrophe keeps a spreadsheet from running a name as a formula. */
    private static String quote(String name) {
        return (name.matches("(?s)\\s*[=+@-].*") ? "\"'" : "\"") + name.replace("\"", "\"\"") + '"';
    }
}
