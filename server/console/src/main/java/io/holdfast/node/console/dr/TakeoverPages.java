package io.holdfast.node.console.dr;

import io.holdfast.node.api.FailoverView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.PreflightView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.console.Visit;
import io.holdfast.standard.Permission;
import io.holdfast.web.model.Sites;
import io.holdfast.web.page.Links;
import io.holdfast.web.page.Pages;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Takes over at this node's site. Needs no leader, and nothing of the other site. */
@Pages
class TakeoverPages {
    private static final Duration LATELY = Duration.ofHours(1);
    private static final Duration FRESH = Duration.ofSeconds(5);

    private final Errand<FailoverView> takeover = new Errand<>();
    private volatile Instant lost = Instant.EPOCH;

    @Get("/takeover")
    HttpResponse<?> show(Visit visit) {
        Optional<Errand.Run<FailoverView>> move = takeover.shown(visit.field("move"));
        Sites sites = visit.sites();
        if (Sites.isSilent(sites.there())) {
            lost = visit.now();
        }
        boolean open =
                move.filter(Errand.Run::running).isEmpty()
                        && !sites.is(sites.here()).equals("active");
        // A verdict is of no use once a node has come, gone or changed its role.
        String question =
                "preflight "
                        + sites.here().nodes()
                        + sites.there().nodes()
                        + sites.view().hasRecord();
        Asked<PreflightView> preflight =
                open
                        ? Asked.of(() ->
                                visit.recent(question, FRESH, NodeApi::failoverPreflight).value())
                        : Asked.not();
        return visit.page(
                "dr/takeover",
                new TakeoverPage(
                        sites,
                        preflight,
                        move,
                        !visit.field("force").isEmpty(),
                        lost.plus(LATELY).isAfter(visit.now()),
                        open ? ahead(visit, sites) : List.of(),
                        Checks.steps(move, FailoverView::steps, visit.api())));
    }

    private static List<Check> ahead(Visit visit, Sites sites) {
        if (sites.here().equals(sites.active())) {
            return List.of(
                    new Check(
                            "good",
                            Sites.title(sites.here()) + " goes on alone, with all that it has",
                            "",
                            ""),
                    new Check(
                            "warn",
                            "If " + Sites.name(sites.there()) + " is active meanwhile, both go on",
                            "",
                            "When they meet again, one of them is fenced, and its backups are merged."));
        }
        return DrPages.ahead(visit, DrPages.outlook(visit));
    }

    @Post("/takeover")
    HttpResponse<?> takeOver(Visit visit) {
        Forms.require(visit, Permission.MOVE);
        boolean force = !visit.field("force").isEmpty();
        if (!Forms.confirms(visit, force ? TakeoverPage.FORCE : visit.sites().view().name())) {
            return visit.go(Links.to("/takeover", "force", visit.field("force"), "wrong", "word"));
        }
        if (!Forms.isOfNow(visit)) {
            return visit.go(
                    Links.to(
                            "/takeover",
                            "move",
                            takeover.newest().map(Errand.Run::id).orElse(null),
                            "wrong",
                            "epoch"));
        }
        NodeApi api = visit.api();
        String name = visit.name();
        UUID move =
                takeover.begin(
                        visit.now(),
                        id -> api.failover(new Requests.Failover(force, name, Forms.REASON, id)));
        return visit.go(Links.to("/takeover", "move", move));
    }

    @Get("/takeover/later")
    HttpResponse<?> later(Visit visit) {
        return visit.go("/").cookie(TakeoverDetour.later(visit));
    }
}
