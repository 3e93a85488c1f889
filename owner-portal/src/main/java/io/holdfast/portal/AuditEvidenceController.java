package io.holdfast.portal;

import io.holdfast.node.api.HistoryApi;
import io.holdfast.node.api.HistoryView;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.client.ApiJson;
import io.holdfast.portal.ledger.JobFeedConsumer;
import io.holdfast.portal.ledger.JobStats;
import io.holdfast.portal.ledger.JobStatsStore;
import io.holdfast.web.model.DailyStatusChart;
import io.holdfast.web.page.PageController;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Get;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;

/** Serves the pages for auditors: verdicts, and the report. */
@PageController
public class AuditEvidenceController {
    private final JobStatsStore stats;
    private final JobFeedConsumer follower;

    AuditEvidenceController(JobStatsStore stats, JobFeedConsumer follower) {
        this.stats = stats;
        this.follower = follower;
    }

    /** One system, and the verdicts on it, newest first. */
    public record Evidence(
            OwnerApi.Owned system, HistoryView.Client history, List<OwnerApi.Verdict> verdicts) {}

    @Get("/tests")
    HttpResponse<?> tests(PortalRequest stay) {
        return stay.page("tests", stay.systems());
    }

    @Get("/systems/{id}")
    HttpResponse<?> evidence(PortalRequest stay, UUID id) {
        OwnerApi.Owned system = stay.system(id);
        HistoryView history =
                stay.api().history(new HistoryApi.Period(id.toString(), DailyStatusChart.DAYS));
        return stay.page(
                "evidence",
                new Evidence(
                        system, history.clients().getFirst(), stay.api().verdicts(id.toString())));
    }

    @Get("/systems/{id}/evidence.json")
    HttpResponse<?> export(PortalRequest stay, UUID id) {
        return PortalRequest.download(
                stay.system(id).name() + "-evidence.json",
                "application/json",
                ApiJson.pretty(stay.api().verdicts(id.toString())) + "\n");
    }

    /**
     * The store holds all owners' statistics, so it is queried only for the systems that the cluster has just listed for this
     * user.
     */
    private BackupReport report(PortalRequest stay) {
        String chosen = stay.field("system");
        int days = Math.clamp(stay.number("days", 365), 1, BackupReport.PERIODS.getLast());
        LocalDate first = LocalDate.ofInstant(stay.now(), ZoneOffset.UTC).minusDays(days - 1L);
        List<OwnerApi.Owned> shown =
                chosen.isEmpty() ? stay.systems() : List.of(stay.system(chosen));
        List<Long> ids = shown.stream().map(OwnerApi.Owned::ledger).toList();
        boolean complete = follower.isComplete(ids);
        boolean drawn =
                days <= BackupReport.DRAWN_DAYS && shown.size() <= BackupReport.DRAWN_SYSTEMS;
        Map<Long, JobStats> sums = stats.bySystem(ids, first.toEpochDay());
        return new BackupReport(
                stay.systems(),
                chosen,
                first,
                days,
                shown.stream()
                        .map(system ->
                                new BackupReport.Line(
                                        system,
                                        sums.getOrDefault(system.ledger(), JobStats.NONE),
                                        drawn
                                                ? stats.strip(
                                                        system.ledger(), first.toEpochDay(), days)
                                                : ""))
                        .toList(),
                stats.byDay(ids, first.toEpochDay()),
                chosen.isEmpty()
                        ? shown.stream()
                                .flatMap(system -> Stream.ofNullable(system.verdict()))
                                .toList()
                        : stay.api().verdicts(chosen),
                complete);
    }

    @Get("/report")
    HttpResponse<?> show(PortalRequest stay) {
        return stay.page("report", report(stay));
    }

    @Get("/report.csv")
    HttpResponse<?> csv(PortalRequest stay) {
        BackupReport report = report(stay);
        return PortalRequest.download(
                "backups-" + report.last() + (report.complete() ? "" : "-incomplete") + ".csv",
                "text/csv",
                report.csv());
    }
}
