package io.holdfast.node.console.dr;

import io.holdfast.node.api.FailoverView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.PreflightView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.console.AnswerOrError;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.standard.Permission;
import io.holdfast.web.model.SiteStatusSummary;
import io.holdfast.web.page.PageController;
import io.holdfast.web.page.PageLinks;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Serves the pages for failing over to this node's site. Needs neither a leader nor the other site. */
@PageController
class TakeoverPageController {
    private static final Duration RECENT_LOSS_WINDOW = Duration.ofHours(1);
    private static final Duration PREFLIGHT_TTL = Duration.ofSeconds(5);

    private final BackgroundTask<FailoverView> takeover = new BackgroundTask<>();
    private volatile Instant siteLastSeenLostAt = Instant.EPOCH;

    @Get("/takeover")
    HttpResponse<?> show(ConsoleRequest request) {
        Optional<BackgroundTask.Run<FailoverView>> move = takeover.visibleRun(request.field("move"));
        SiteStatusSummary sites = request.sites();
        if (SiteStatusSummary.isSilent(sites.otherSite())) {
            siteLastSeenLostAt = request.now();
        }
        boolean open = move.filter(BackgroundTask.Run::running).isEmpty()
                && !sites.statusLabel(sites.thisSite()).equals("active");
        // A cached verdict is invalid once a node has joined, left or changed its role.
        String queryKey = "preflight "
                + sites.thisSite().nodes()
                + sites.otherSite().nodes()
                + sites.view().hasRecord();
        AnswerOrError<PreflightView> preflight =
                open ? request.tryCached(queryKey, PREFLIGHT_TTL, NodeApi::failoverPreflight) : AnswerOrError.empty();
        return request.render(
                "dr/takeover",
                new TakeoverPage(
                        sites,
                        preflight,
                        move,
                        !request.field("force").isEmpty(),
                        siteLastSeenLostAt.plus(RECENT_LOSS_WINDOW).isAfter(request.now()),
                        open ? readinessChecks(request, sites) : List.of(),
                        FailoverChecklists.steps(move, FailoverView::steps, request.api())));
    }

    private static List<ChecklistItem> readinessChecks(ConsoleRequest request, SiteStatusSummary sites) {
        if (sites.thisSite().equals(sites.active())) {
            return List.of(
                    new ChecklistItem(
                            "good",
                            SiteStatusSummary.capitalizedName(sites.thisSite())
                                    + " continues alone with the data it has",
                            "",
                            ""),
                    new ChecklistItem(
                            "warn",
                            "If %s is active meanwhile, both sites will be active"
                                    .formatted(SiteStatusSummary.name(sites.otherSite())),
                            "",
                            "When they reconnect, one of them is fenced, and its backups are merged."));
        }
        return DrPageController.readinessChecks(request, DrPageController.fetchOutlook(request));
    }

    @Post("/takeover")
    HttpResponse<?> takeOver(ConsoleRequest request) {
        DrFormSupport.requirePermission(request, Permission.MOVE);
        boolean force = !request.field("force").isEmpty();
        if (!DrFormSupport.isConfirmed(
                request,
                force ? TakeoverPage.FORCE_WORD : request.sites().view().name())) {
            return request.redirect(PageLinks.to("/takeover", "force", request.field("force"), "wrong", "word"));
        }
        if (!DrFormSupport.isCurrentEpoch(request)) {
            return request.redirect(PageLinks.to(
                    "/takeover",
                    "move",
                    takeover.latestRun().map(BackgroundTask.Run::id).orElse(null),
                    "wrong",
                    "epoch"));
        }
        NodeApi api = request.api();
        String name = request.userName();
        UUID move = takeover.startIfIdle(
                request.now(), id -> api.failover(new Requests.Failover(force, name, DrFormSupport.AUDIT_REASON, id)));
        return request.redirect(PageLinks.to("/takeover", "move", move));
    }

    @Get("/takeover/later")
    HttpResponse<?> postpone(ConsoleRequest request) {
        return request.redirect("/").cookie(TakeoverRedirectRule.postponeCookie(request));
    }
}
