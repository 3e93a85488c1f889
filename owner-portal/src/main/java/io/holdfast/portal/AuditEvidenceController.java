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
    private final JobStatsStore statsStore;
    private final JobFeedConsumer feedConsumer;

    AuditEvidenceController(JobStatsStore statsStore, JobFeedConsumer feedConsumer) {
        this.statsStore = statsStore;
        this.feedConsumer = feedConsumer;
    }

    /** One system, and the verdicts on it, newest first. */
    public record Evidence(OwnerApi.Owned system, HistoryView.Client history, List<OwnerApi.Verdict> verdicts) {}

    @Get("/tests")
    HttpResponse<?> listRestoreTests(PortalRequest request) {
        return request.render("tests", MyDataPage.fetchCards(request.api()));
    }

    @Get("/systems/{id}")
    HttpResponse<?> showEvidence(PortalRequest request, UUID id) {
        OwnerApi.Owned system = request.system(id);
        HistoryView history = request.api().history(new HistoryApi.Period(id.toString(), DailyStatusChart.DAYS));
        return request.render(
                "evidence",
                new Evidence(system, history.clients().getFirst(), request.api().verdicts(id.toString())));
    }

    @Get("/systems/{id}/evidence.json")
    HttpResponse<?> exportEvidence(PortalRequest request, UUID id) {
        return PortalRequest.textAttachment(
                request.system(id).name() + "-evidence.json",
                "application/json",
                ApiJson.pretty(request.api().verdicts(id.toString())) + "\n");
    }

    /**
     * The store holds all owners' statistics, so it is queried only for the systems that the cluster has just listed for this
     * user.
     */
    private BackupReport buildReport(PortalRequest request) {
        String chosen = request.field("system");
        int days = Math.clamp(request.numberField("days", 365), 1, BackupReport.PERIOD_CHOICES_DAYS.getLast());
        LocalDate first = LocalDate.ofInstant(request.now(), ZoneOffset.UTC).minusDays(days - 1L);
        List<OwnerApi.Owned> shown = chosen.isEmpty() ? request.systems() : List.of(request.system(chosen));
        List<Long> ids = shown.stream().map(OwnerApi.Owned::ledger).toList();
        boolean complete = feedConsumer.isComplete(ids);
        boolean drawn = days <= BackupReport.MAX_CHART_DAYS && shown.size() <= BackupReport.MAX_CHART_SYSTEMS;
        Map<Long, JobStats> sums = statsStore.totalsBySystem(ids, first.toEpochDay());
        return new BackupReport(
                request.systems(),
                chosen,
                first,
                days,
                shown.stream()
                        .map(system -> new BackupReport.Line(
                                system,
                                sums.getOrDefault(system.ledger(), JobStats.NONE),
                                drawn ? statsStore.dailyStatusLetters(system.ledger(), first.toEpochDay(), days) : ""))
                        .toList(),
                statsStore.totalsByDay(ids, first.toEpochDay()),
                chosen.isEmpty()
                        ? shown.stream()
                                .flatMap(system -> Stream.ofNullable(system.verdict()))
                                .toList()
                        : request.api().verdicts(chosen),
                complete);
    }

    @Get("/report")
    HttpResponse<?> showReport(PortalRequest request) {
        return request.render("report", buildReport(request));
    }

    @Get("/report.csv")
    HttpResponse<?> downloadCsv(PortalRequest request) {
        BackupReport report = buildReport(request);
        return PortalRequest.textAttachment(
                "backups-" + report.lastDay() + (report.complete() ? "" : "-incomplete") + ".csv",
                "text/csv",
                report.toCsv());
    }
}
