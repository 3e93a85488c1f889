package io.holdfast.node.console.overview;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.HistoryApi;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.OutlookView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.client.RehearsalReports;
import io.holdfast.node.console.CachedAnswer;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.standard.Permission;
import io.holdfast.standard.Resource;
import io.holdfast.web.page.PageController;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Get;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** Serves the {@link OverviewPage}. Unavailable parts are reported, and the rest is shown. */
@PageController
class OverviewPageController {
    private static final int RUNNING = 8;

    @Get("/")
    HttpResponse<?> overview(ConsoleRequest visit) {
        StatusView status = visit.status();
        if (status.clients().isEmpty()
                && status.leader() != null
                && visit.rights().may(Permission.CLIENTS)) {
            return visit.go("/start");
        }
        boolean seesAll = visit.rights().may(Permission.VIEW);
        Set<String> unknown = new LinkedHashSet<>();
        return visit.page(
                "overview/overview",
                new OverviewPage(
                        status,
                        ask(
                                unknown,
                                () ->
                                        visit.kept(
                                                "history",
                                                api -> api.history(HistoryApi.Period.MONTH))),
                        status.openJobs() == 0
                                ? List.of()
                                : ask(
                                                unknown,
                                                () ->
                                                        visit.recent(
                                                                "overview running",
                                                                Duration.ofSeconds(1),
                                                                OverviewPageController::running))
                                        .orElse(List.of()),
                        ask(
                                        unknown,
                                        () ->
                                                visit.recent(
                                                        "overview stores",
                                                        Duration.ofSeconds(30),
                                                        NodeApi::storeForecasts))
                                .orElse(List.of()),
                        seesAll
                                ? ask(
                                        unknown,
                                        () ->
                                                visit.kept(
                                                        "overview rehearsals",
                                                        OverviewPageController::rehearsals))
                                : Optional.empty(),
                        seesAll,
                        List.copyOf(unknown)));
    }

    private static List<JobView> running(NodeApi api) {
        return api.jobs(new Requests.JobFilter(null, JobView.State.OPEN, RUNNING));
    }

    /** Reads the reports directly: {@code NodeApi.outlook} would resolve every address of every client. */
    private static List<OutlookView.Rehearsal> rehearsals(NodeApi api) {
        return RehearsalReports.inShort(
                api.resources(Resource.Type.REHEARSAL.word()).stream()
                        .map(ResourceView::toResource));
    }

    private static <T> Optional<T> ask(Set<String> unknown, Supplier<CachedAnswer<T>> question) {
        try {
            return Optional.of(question.get().value());
        } catch (ApiException e) {
            if (!e.isForbidden()) {
                unknown.add(e.getMessage());
            }
            return Optional.empty();
        }
    }
}
