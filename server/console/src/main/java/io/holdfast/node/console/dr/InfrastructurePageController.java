package io.holdfast.node.console.dr;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.GcPlanView;
import io.holdfast.node.api.GcView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.console.AnswerOrError;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.standard.Permission;
import io.holdfast.standard.Resource;
import io.holdfast.web.page.PageController;
import io.holdfast.web.page.PageLinks;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Get;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Serves the pages for nodes, stores and catalogs. */
@PageController
class InfrastructurePageController {
    private static final Duration CACHE_TTL = Duration.ofSeconds(5);

    /** For queries that contact every store. */
    private static final Duration SLOW_QUERY_TTL = Duration.ofMinutes(1);

    private final BackgroundTask<List<GcPlanView.Store>> gcPlanTask = new BackgroundTask<>();

    @Get("/cluster")
    HttpResponse<?> showCluster(ConsoleRequest request) {
        return request.render(
                "dr/cluster",
                new ClusterPage(
                        request.sites(),
                        request.status().members(),
                        request.status().needs()));
    }

    @Get("/catalogs")
    HttpResponse<?> showCatalogs(ConsoleRequest request) {
        DrFormSupport.requirePermission(request, Permission.VIEW);
        return request.render(
                "dr/catalogs",
                new CatalogsPage(request.status().catalogs(), request.status().needs()));
    }

    @Get("/storage")
    HttpResponse<?> showStorage(ConsoleRequest request) {
        DrFormSupport.requirePermission(request, Permission.VIEW);
        AnswerOrError<GcView> gc = request.sites().hasLeader()
                ? request.tryCached("storage gc", SLOW_QUERY_TTL, NodeApi::gc)
                : new AnswerOrError<>(
                        null,
                        ApiException.unavailable("Only the leader of the active site knows it, and none answers.", ""));
        AnswerOrError<List<ResourceView>> devices =
                request.tryCached("storage devices", CACHE_TTL, api -> api.resources(Resource.Type.DEVICE.word()));
        return request.render(
                "dr/storage",
                new StoragePage(
                        request.status().stores(),
                        Objects.requireNonNullElse(request.status().vaults(), List.of()),
                        request.status().needs(),
                        devices,
                        gc,
                        request.tryCached("storage endings", CACHE_TTL, NodeApi::endings),
                        request.tryCached("storage holds", CACHE_TTL, NodeApi::holds),
                        request.tryCached("storage forecasts", SLOW_QUERY_TTL, NodeApi::storeForecasts),
                        AnswerOrError.of(request::monthHistory)));
    }

    /** The plan makes each store walk all its backups, so it is computed only on demand, and one at a time. */
    @Get("/storage/why")
    HttpResponse<?> showGcPlan(ConsoleRequest request) {
        DrFormSupport.requirePermission(request, Permission.VIEW);
        Optional<BackgroundTask.Run<List<GcPlanView.Store>>> run =
                gcPlanTask.latestRun().filter(_ -> !request.field("plan").isEmpty());
        if (run.isPresent()) {
            return request.render("dr/why", run.get());
        }
        NodeApi api = request.api();
        return request.redirect(PageLinks.to(
                "/storage/why",
                "plan",
                gcPlanTask.startIfIdle(
                        request.now(),
                        _ -> api.gcPlan().stores().stream()
                                .map(InfrastructurePageController::withoutPieces)
                                .toList())));
    }

    private static GcPlanView.Store withoutPieces(GcPlanView.Store s) {
        return new GcPlanView.Store(
                s.site(), s.storage(), s.problem(), s.frames(), s.bytes(), s.groups(), List.of(), s.bucket());
    }
}
