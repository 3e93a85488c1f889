package io.holdfast.portal;

import io.holdfast.node.api.HistoryApi;
import io.holdfast.node.api.HistoryView;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.client.ApiJson;
import io.holdfast.portal.ledger.Follower;
import io.holdfast.portal.ledger.Ledger;
import io.holdfast.portal.ledger.Sum;
import io.holdfast.web.model.Strip;
import io.holdfast.web.page.Pages;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Get;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;

/** What an auditor asks for: verdicts, and the report. */
@Pages
public class EvidencePages {
    private final Ledger ledger;
    private final Follower follower;

    EvidencePages(Ledger ledger, Follower follower) {
        this.ledger = ledger;
        this.follower = follower;
    }

    /** One system, and the verdicts on it, newest first. */
    public record Evidence(
            OwnerApi.Owned system, HistoryView.Client history, List<OwnerApi.Verdict> verdicts) {}

    @Get("/tests")
    HttpResponse<?> tests(Stay stay) {
        return stay.page("tests", stay.systems());
    }

    @Get("/systems/{id}")
    HttpResponse<?> evidence(Stay stay, UUID id) {
        OwnerApi.Owned system = stay.system(id);
        HistoryView history = stay.api().history(new HistoryApi.Period(id.toString(), Strip.DAYS));
        return stay.page(
                "evidence",
                new Evidence(
                        system, history.clients().getFirst(), stay.api().verdicts(id.toString())));
    }

    @Get("/systems/{id}/evidence.json")
    HttpResponse<?> export(Stay stay, UUID id) {
        return Stay.download(
                stay.system(id).name() + "-evidence.json",
                "application/json",
                ApiJson.pretty(stay.api().verdicts(id.toString())) + "\n");
    }

    /** The ledger has all owners' numbers: it is asked for none but those that the cluster has just named to this person. */
    private Report report(Stay stay) {
        String chosen = stay.field("system");
        int days = Math.clamp(stay.number("days", 365), 1, Report.PERIODS.getLast());
        LocalDate first = LocalDate.ofInstant(stay.now(), ZoneOffset.UTC).minusDays(days - 1L);
        List<OwnerApi.Owned> shown =
                chosen.isEmpty() ? stay.systems() : List.of(stay.system(chosen));
        List<Long> ids = shown.stream().map(OwnerApi.Owned::ledger).toList();
        boolean complete = follower.isComplete(ids);
        boolean drawn = days <= Report.DRAWN_DAYS && shown.size() <= Report.DRAWN_SYSTEMS;
        Map<Long, Sum> sums = ledger.bySystem(ids, first.toEpochDay());
        return new Report(
                stay.systems(),
                chosen,
                first,
                days,
                shown.stream()
                        .map(system ->
                                new Report.Line(
                                        system,
                                        sums.getOrDefault(system.ledger(), Sum.NONE),
                                        drawn
                                                ? ledger.strip(
                                                        system.ledger(), first.toEpochDay(), days)
                                                : ""))
                        .toList(),
                ledger.byDay(ids, first.toEpochDay()),
                chosen.isEmpty()
                        ? shown.stream()
                                .flatMap(system -> Stream.ofNullable(system.verdict()))
                                .toList()
                        : stay.api().verdicts(chosen),
                complete);
    }

    @Get("/report")
    HttpResponse<?> show(Stay stay) {
        return stay.page("report", report(stay));
    }

    @Get("/report.csv")
    HttpResponse<?> csv(Stay stay) {
        Report report = report(stay);
        return Stay.download(
                "backups-" + report.last() + (report.complete() ? "" : "-incomplete") + ".csv",
                "text/csv",
                report.csv());
    }
}
