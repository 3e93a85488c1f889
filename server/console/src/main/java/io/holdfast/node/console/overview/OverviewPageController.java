package io.holdfast.node.console.overview;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.OutlookView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.api.StoreForecast;
import io.holdfast.node.client.RehearsalReports;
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
    private static final int MAX_RUNNING_JOBS = 8;

    @Get("/")
    HttpResponse<?> overview(ConsoleRequest request) {
        StatusView status = request.status();
        if (status.clients().isEmpty()
                && status.leader() != null
                && request.rights().may(Permission.CLIENTS)) {
            return request.redirect("/start");
        }
        boolean seesAll = request.rights().may(Permission.VIEW);
        Set<String> errors = new LinkedHashSet<>();
        return request.render(
                "overview/overview",
                new OverviewPage(
                        status,
                        tryQuery(errors, request::monthHistory),
                        status.openJobs() == 0
                                ? List.of()
                                : tryQuery(errors, () -> runningJobs(request)).orElse(List.of()),
                        tryQuery(errors, () -> forecasts(request)).orElse(List.of()),
                        seesAll
                                ? tryQuery(
                                        errors,
                                        () -> request.cachedUntilChange(
                                                "overview rehearsals", OverviewPageController::rehearsals))
                                : Optional.empty(),
                        seesAll,
                        List.copyOf(errors)));
    }

    private static List<JobView> runningJobs(ConsoleRequest request) {
        var open = new Requests.JobFilter(null, JobView.State.OPEN, MAX_RUNNING_JOBS);
        return request.cached("overview running", Duration.ofSeconds(1), api -> api.jobs(open));
    }

    private static List<StoreForecast> forecasts(ConsoleRequest request) {
        return request.cached("overview stores", Duration.ofSeconds(30), NodeApi::storeForecasts);
    }

    /** Reads the reports directly: {@code NodeApi.outlook} would resolve every address of every client. */
    private static List<OutlookView.Rehearsal> rehearsals(NodeApi api) {
        return RehearsalReports.inShort(
                api.resources(Resource.Type.REHEARSAL.word()).stream().map(ResourceView::toResource));
    }

    private static <T> Optional<T> tryQuery(Set<String> errors, Supplier<T> query) {
        try {
            return Optional.of(query.get());
        } catch (ApiException e) {
            if (!e.isForbidden()) {
                errors.add(e.getMessage());
            }
            return Optional.empty();
        }
    }
}
