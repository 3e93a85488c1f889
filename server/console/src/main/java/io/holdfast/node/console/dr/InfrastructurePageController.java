package io.holdfast.node.console.dr;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.GcPlanView;
import io.holdfast.node.api.GcView;
import io.holdfast.node.api.HistoryApi;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.standard.Permission;
import io.holdfast.standard.Resource;
import io.holdfast.web.page.PageController;
import io.holdfast.web.page.PageLinks;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Get;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Serves the pages for nodes, stores and catalogs. */
@PageController
class InfrastructurePageController {
    private static final Duration FRESH = Duration.ofSeconds(5);

    /** For queries that contact every store. */
    private static final Duration SLOW = Duration.ofMinutes(1);

    private final BackgroundTask<List<GcPlanView.Store>> plan = new BackgroundTask<>();

    @Get("/cluster")
    HttpResponse<?> cluster(ConsoleRequest visit) {
        return visit.page(
                "dr/cluster",
                new ClusterPage(visit.sites(), visit.status().members(), visit.status().needs()));
    }

    @Get("/catalogs")
    HttpResponse<?> catalogs(ConsoleRequest visit) {
        DrFormSupport.require(visit, Permission.VIEW);
        return visit.page(
                "dr/catalogs", new CatalogsPage(visit.status().catalogs(), visit.status().needs()));
    }

    @Get("/storage")
    HttpResponse<?> storage(ConsoleRequest visit) {
        DrFormSupport.require(visit, Permission.VIEW);
        AnswerOrError<GcView> gc =
                visit.sites().hasLeader()
                        ? ask(visit, "gc", SLOW, NodeApi::gc)
                        : new AnswerOrError<>(
                                null,
                                new ApiException(
                                        ApiException.Kind.UNAVAILABLE,
                                        "Only the leader of the active site knows it, and none answers.",
                                        ""));
        AnswerOrError<List<ResourceView>> devices =
                ask(visit, "devices", FRESH, api -> api.resources(Resource.Type.DEVICE.word()));
        return visit.page(
                "dr/storage",
                new StoragePage(
                        visit.status().stores(),
                        visit.status().needs(),
                        devices,
                        gc,
                        ask(visit, "endings", FRESH, NodeApi::endings),
                        ask(visit, "holds", FRESH, NodeApi::holds),
                        ask(visit, "forecasts", SLOW, NodeApi::storeForecasts),
                        AnswerOrError.of(() ->
                                visit.kept("history", api -> api.history(HistoryApi.Period.MONTH))
                                        .value())));
    }

    /** The plan makes each store walk all its backups, so it is computed only on demand, and one at a time. */
    @Get("/storage/why")
    HttpResponse<?> why(ConsoleRequest visit) {
        DrFormSupport.require(visit, Permission.VIEW);
        Optional<BackgroundTask.Run<List<GcPlanView.Store>>> run =
                plan.newest().filter(_ -> !visit.field("plan").isEmpty());
        if (run.isPresent()) {
            return visit.page("dr/why", run.get());
        }
        NodeApi api = visit.api();
        return visit.go(
                PageLinks.to(
                        "/storage/why",
                        "plan",
                        plan.begin(
                                visit.now(),
                                _ ->
                                        api.gcPlan().stores().stream()
                                                .map(InfrastructurePageController::withoutPieces)
                                                .toList())));
    }

    private static GcPlanView.Store withoutPieces(GcPlanView.Store s) {
        return new GcPlanView.Store(
                s.site(),
                s.storage(),
                s.problem(),
                s.frames(),
                s.bytes(),
                s.groups(),
                List.of(),
                s.bucket());
    }

    private static <T> AnswerOrError<T> ask(
            ConsoleRequest visit, String question, Duration fresh, Function<NodeApi, T> call) {
        return AnswerOrError.of(() -> visit.recent("storage " + question, fresh, call).value());
    }
}
