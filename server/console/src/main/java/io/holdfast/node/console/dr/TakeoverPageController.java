package io.holdfast.node.console.dr;

import io.holdfast.node.api.FailoverView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.PreflightView;
import io.holdfast.node.api.Requests;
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
    private static final Duration LATELY = Duration.ofHours(1);
    private static final Duration FRESH = Duration.ofSeconds(5);

    private final BackgroundTask<FailoverView> takeover = new BackgroundTask<>();
    private volatile Instant lost = Instant.EPOCH;

    @Get("/takeover")
    HttpResponse<?> show(ConsoleRequest visit) {
        Optional<BackgroundTask.Run<FailoverView>> move = takeover.shown(visit.field("move"));
        SiteStatusSummary sites = visit.sites();
        if (SiteStatusSummary.isSilent(sites.there())) {
            lost = visit.now();
        }
        boolean open =
                move.filter(BackgroundTask.Run::running).isEmpty()
                        && !sites.is(sites.here()).equals("active");
        // A cached verdict is invalid once a node has joined, left or changed its role.
        String question =
                "preflight "
                        + sites.here().nodes()
                        + sites.there().nodes()
                        + sites.view().hasRecord();
        AnswerOrError<PreflightView> preflight =
                open
                        ? AnswerOrError.of(() ->
                                visit.recent(question, FRESH, NodeApi::failoverPreflight).value())
                        : AnswerOrError.not();
        return visit.page(
                "dr/takeover",
                new TakeoverPage(
                        sites,
                        preflight,
                        move,
                        !visit.field("force").isEmpty(),
                        lost.plus(LATELY).isAfter(visit.now()),
                        open ? ahead(visit, sites) : List.of(),
                        FailoverChecklists.steps(move, FailoverView::steps, visit.api())));
    }

    private static List<ChecklistItem> ahead(ConsoleRequest visit, SiteStatusSummary sites) {
        if (sites.here().equals(sites.active())) {
            return List.of(
                    new ChecklistItem(
                            "good",
                            SiteStatusSummary.title(sites.here())
                                    + " continues alone with the data it has",
                            "",
                            ""),
                    new ChecklistItem(
                            "warn",
                            "If "
                                    + SiteStatusSummary.name(sites.there())
                                    + " is active meanwhile, both sites will be active",
                            "",
                            "When they reconnect, one of them is fenced, and its backups are merged."));
        }
        return DrPageController.ahead(visit, DrPageController.outlook(visit));
    }

    @Post("/takeover")
    HttpResponse<?> takeOver(ConsoleRequest visit) {
        DrFormSupport.require(visit, Permission.MOVE);
        boolean force = !visit.field("force").isEmpty();
        if (!DrFormSupport.confirms(
                visit, force ? TakeoverPage.FORCE : visit.sites().view().name())) {
            return visit.go(
                    PageLinks.to("/takeover", "force", visit.field("force"), "wrong", "word"));
        }
        if (!DrFormSupport.isOfNow(visit)) {
            return visit.go(
                    PageLinks.to(
                            "/takeover",
                            "move",
                            takeover.newest().map(BackgroundTask.Run::id).orElse(null),
                            "wrong",
                            "epoch"));
        }
        NodeApi api = visit.api();
        String name = visit.name();
        UUID move =
                takeover.begin(
                        visit.now(),
                        id ->
                                api.failover(
                                        new Requests.Failover(
                                                force, name, DrFormSupport.REASON, id)));
        return visit.go(PageLinks.to("/takeover", "move", move));
    }

    @Get("/takeover/later")
    HttpResponse<?> later(ConsoleRequest visit) {
        return visit.go("/").cookie(TakeoverRedirectRule.later(visit));
    }
}
