package io.holdfast.node.console.overview;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.HistoryApi;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.console.Pages;
import io.holdfast.node.console.Visit;
import io.holdfast.standard.Permission;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Get;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** Serves the {@link Overview}. A part that cannot be had is named, and the others are shown. */
@Pages
class OverviewPages {
    private static final int RUNNING = 8;

    @Get("/")
    HttpResponse<?> overview(Visit visit) {
        StatusView status = visit.status();
        if (status.clients().isEmpty()
                && status.leader() != null
                && visit.rights().may(Permission.CLIENTS)) {
            return visit.go("/start");
        }
        Set<String> unknown = new LinkedHashSet<>();
        return visit.page(
                "overview/overview",
                new Overview(
                        status,
                        ask(
                                visit,
                                unknown,
                                "history",
                                visit.fresh(),
                                api -> api.history(HistoryApi.Period.MONTH)),
                        status.openJobs() == 0
                                ? List.of()
                                : ask(
                                                visit,
                                                unknown,
                                                "overview running",
                                                Duration.ofSeconds(1),
                                                api ->
                                                        api.jobs(
                                                                new Requests.JobFilter(
                                                                        null,
                                                                        JobView.State.OPEN,
                                                                        RUNNING)))
                                        .orElse(List.of()),
                        ask(
                                        visit,
                                        unknown,
                                        "overview stores",
                                        Duration.ofSeconds(30),
                                        NodeApi::storeForecasts)
                                .orElse(List.of()),
                        ask(
                                visit,
                                unknown,
                                "overview rehearsals",
                                Duration.ofSeconds(30),
                                api -> api.outlook().rehearsals()),
                        List.copyOf(unknown)));
    }

    private static <T> Optional<T> ask(
            Visit visit,
            Set<String> unknown,
            String what,
            Duration fresh,
            Function<NodeApi, T> question) {
        try {
            return Optional.of(visit.recent(what, fresh, question).value());
        } catch (ApiException e) {
            if (!e.isForbidden()) {
                unknown.add(e.getMessage());
            }
            return Optional.empty();
        }
    }
}
