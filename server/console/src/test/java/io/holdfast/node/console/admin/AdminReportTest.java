package io.holdfast.node.console.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.AdminReport;
import io.holdfast.node.api.AdminReportCsv;
import io.holdfast.node.api.AdminReportReader;
import io.holdfast.node.api.AdminReportText;
import io.holdfast.node.api.Apis;
import io.holdfast.node.api.BackupMark;
import io.holdfast.node.api.HistoryView;
import io.holdfast.node.api.Measure;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Outcomes;
import io.holdfast.node.api.OwnerApi.Certification;
import io.holdfast.node.api.RecoveryEvent;
import io.holdfast.node.api.RecoveryHistory;
import io.holdfast.node.api.RecoveryText;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class AdminReportTest {
    private static final Outcomes BAD_WEEK = new Outcomes(4, 3, 1, 2, 1, 0, 5_000);
    private static final Moment FROM = Moment.of(0);

    private static AdminReport.Client client(String name, BackupMark mark) {
        return new AdminReport.Client(
                name, "standard", "", BAD_WEEK, FROM, mark, "6h", false, Certification.UNKNOWN, null, 9L, null);
    }

    private static AdminReport report(List<HistoryView.Day> days, AdminReport.Client... clients) {
        return new AdminReport(
                FROM,
                Moment.of(86_400_000_000L),
                BAD_WEEK,
                List.of(clients),
                days,
                List.of(),
                new AdminReport.Cluster("local", null, 1_000L, null, List.of(), List.of(), List.of()),
                null);
    }

    @Test
    void itSaysWhatWentWrongAndWhatIsUnknown() {
        AdminReport report = report(List.of(), client("db1", BackupMark.SUSPECT), client("db2", null));
        assertThat(AdminReportText.lines(report, 1))
                .containsExactly(
                        "57.1 % of 7 backups succeeded, but 1 client has a suspect or bad backup.",
                        "Period: 1 Jan 1970, 00:00 to 2 Jan 1970, 00:00 UTC, 2 clients.",
                        "Backups: 4 good (3 at both sites, 1 with warnings); 2 failed, 1 missed.",
                        "RPO: met now by 0 of 2 clients with a target.",
                        "Restore tests: 0 of 2 clients certified by a restore test, 0 rejected; 0 tested by an owner in this period.",
                        "Last rehearsal: never.",
                        "Uploaded: 5.0 kB.",
                        "Dedup ratio: unknown, since a catalog or store does not answer.",
                        "Open problems: none.",
                        "Client db1: suspect backup, may be ransomware; 2 failed, 1 missed of 7 backups; RPO of 6h not met.",
                        "And 1 more. See: holdfast report");
    }

    @Test
    void aNameStaysTextInASpreadsheetAndWhatIsUnknownIsEmpty() {
        List<String> rows = AdminReportCsv.of(
                        report(List.of(), client("=a,\"b\"", BackupMark.BAD)), AdminReportCsv.Table.CLIENTS)
                .lines()
                .toList();
        assertThat(rows.getLast())
                .isEqualTo(
                        "\"'=a,\"\"b\"\"\",\"standard\",\"\",1970-01-01T00:00:00.000000Z,1970-01-02T00:00:00.000000Z,"
                                + "4,3,1,2,1,0,57.1,1970-01-01T00:00:00.000000Z,bad,6h,false,unknown,,5000,9,,");
        assertThat(rows.getFirst().split(",", -1))
                .hasSameSizeAs(rows.getLast().replace("a,", "a").split(",", -1));
    }

    private static RecoveryEvent test(RecoveryEvent.Result result, String client, Optional<Double> lost) {
        var source = new RecoveryEvent.Source(
                client,
                "=cmd\n/srv",
                RecoveryEvent.Fate.RESTORED,
                null,
                Measure.of(lost, Optional.of(Duration.ofMinutes(15))),
                Measure.of(Optional.of(9.0), Optional.empty()));
        return new RecoveryEvent(
                new UUID(0, 1),
                RecoveryEvent.Kind.TEST,
                "shop",
                "dr",
                "ada",
                FROM,
                9.5,
                result,
                null,
                List.of(source),
                0,
                List.of());
    }

    private static AdminReport report(RecoveryHistory history) {
        return new AdminReport(
                FROM,
                FROM,
                BAD_WEEK,
                List.of(client("db1", null), client("db2", null)),
                List.of(),
                List.of(),
                null,
                history);
    }

    @Test
    void aPlansTestCountsOnlyIfItHasPassed() {
        RecoveryEvent late = test(RecoveryEvent.Result.COMPLETE, "db1", Optional.of(900.2));
        RecoveryEvent skipped = test(RecoveryEvent.Result.NOT_TESTED, "db2", Optional.empty());
        AdminReport report = report(new RecoveryHistory(null, List.of(late, skipped), List.of()));
        assertThat(AdminReportText.lines(report, 0))
                .contains("Plan tests: 1 of 2 passed, 1 not tested.", "Failovers and recoveries: none.")
                .anyMatch(line -> line.endsWith("; 1 tested by an owner or a plan in this period."));
        assertThat(List.of(late, skipped))
                .extracting(event -> RecoveryText.loss(event) + "; " + RecoveryText.against(event.losses()))
                .containsExactly("15 min 1 s; 15m missed", "unknown; 15m, unknown");

        List<String> rows = AdminReportCsv.of(report, AdminReportCsv.Table.RECOVERIES)
                .lines()
                .toList();
        assertThat(rows).hasSize(3).allMatch(row -> row.split(",", -1).length == 20);
        assertThat(rows.getLast())
                .endsWith("not tested,9.5,,\"db2\",\"'=cmd /srv\",restored,,,false,900,unknown,9,,no target");
    }

    @Test
    void anUnknownHistoryDoesNotReadAsAnEmptyOne() {
        AdminReport report = report(new RecoveryHistory("No catalog answers", List.of(), List.of()));
        assertThat(AdminReportText.lines(report, 0))
                .contains("Plan tests: unknown.", "Failovers and recoveries: unknown.");
        assertThatThrownBy(() -> AdminReportCsv.of(report, AdminReportCsv.Table.RECOVERIES))
                .hasMessageContaining("incomplete");
    }

    @Test
    void withoutACatalogThereIsNoReportOfZeros() {
        NodeApi api = Apis.answering(_ -> new HistoryView("No catalog answers: c1", List.of(), List.of()));
        var scope = new AdminReportReader.Scope(7, null, null);
        assertThatThrownBy(() -> AdminReportReader.read(api, scope, Instant.EPOCH))
                .hasMessage("The report cannot be made. No catalog answers: c1.");
    }

    @Test
    void aLongPeriodIsListedByMonth() {
        AdminReport report = report(List.of(
                new HistoryView.Day("2026-10-31", Outcomes.NONE),
                new HistoryView.Day("2026-11-29", BAD_WEEK),
                new HistoryView.Day("2026-11-30", BAD_WEEK),
                new HistoryView.Day("2026-12-01", Outcomes.NONE)));
        var page = new ReportPage(new AdminReportReader.Scope(90, null, null), List.of(), report, null);
        assertThat(page.outcomesByPeriod())
                .containsOnlyKeys("2026-11", "2026-12")
                .containsEntry("2026-11", BAD_WEEK.plus(BAD_WEEK));
    }
}
