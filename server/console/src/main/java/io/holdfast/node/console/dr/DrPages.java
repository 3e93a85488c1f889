package io.holdfast.node.console.dr;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.LossLedgerView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.OutlookView;
import io.holdfast.node.api.ReconcileView;
import io.holdfast.node.api.RehearsalView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.api.SwitchoverView;
import io.holdfast.node.console.Visit;
import io.holdfast.standard.Permission;
import io.holdfast.standard.Resource;
import io.holdfast.web.model.Sites;
import io.holdfast.web.page.Links;
import io.holdfast.web.page.Pages;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/** Would it work now, what was lost, and the way home. */
@Pages
class DrPages {
    private static final Duration FRESH = Duration.ofSeconds(1);
    private static final int SAMPLES = 3;

    private final Errand<SwitchoverView> switchover = new Errand<>();
    private final Errand<RehearsalView> rehearsal = new Errand<>();

    @Get("/dr")
    HttpResponse<?> show(Visit visit) {
        boolean seesAll = visit.rights().may(Permission.VIEW);
        Optional<Errand.Run<SwitchoverView>> move =
                switchover.shown(visit.field("move")).filter(_ -> seesAll);
        Sites sites = visit.sites();
        boolean loss =
                sites.tookOver()
                        || sites.view().needsSignature()
                        || visit.field("show").equals("loss");
        Asked<LossLedgerView> ledger = loss ? Asked.of(visit.api()::lossLedger) : Asked.not();
        Asked<ReconcileView> report =
                loss && sites.linked()
                        ? Asked.of(() ->
                                visit.recent(
                                                "reconcile " + sites.phase(),
                                                FRESH,
                                                NodeApi::reconcileReport)
                                        .value())
                        : Asked.not();
        Optional<Errand.Run<RehearsalView>> rehearsing =
                rehearsal.shown(visit.field("rehearsal")).filter(_ -> seesAll);
        Asked<OutlookView> outlook = sites.hasOneSite() ? Asked.not() : outlook(visit);
        return visit.page(
                "dr/dr",
                new DrPage(
                        sites,
                        outlook,
                        ahead(visit, outlook),
                        ledger,
                        report,
                        move,
                        Checks.steps(move, SwitchoverView::steps, visit.api()),
                        rehearsing));
    }

    static Asked<OutlookView> outlook(Visit visit) {
        return Asked.of(() ->
                visit.recent("outlook " + visit.sites().view().epoch(), FRESH, NodeApi::outlook)
                        .value());
    }

    static List<Check> ahead(Visit visit, Asked<OutlookView> outlook) {
        Asked<StatusView> asked = Asked.of(visit::status);
        StatusView status = asked.value();
        OutlookView known = outlook.value();
        return status != null && known != null
                ? Checks.ahead(
                        visit.sites(), known, status.stores(), status.catalogs(), status.needs())
                : Stream.of(outlook, asked)
                        .flatMap(a -> Stream.ofNullable(a.error()))
                        .map(e ->
                                new Check(
                                        "warn",
                                        "That cannot be shown",
                                        "",
                                        String.valueOf(e.getMessage())))
                        .toList();
    }

    @Post("/dr/switchover")
    HttpResponse<?> switchOver(Visit visit) {
        Forms.require(visit, Permission.MOVE);
        if (!Forms.confirms(visit, visit.sites().view().name())) {
            return visit.go("/dr?show=move&wrong=word#move");
        }
        if (!Forms.isOfNow(visit)) {
            return visit.go(
                    Links.to(
                            "/dr",
                            "move",
                            switchover.newest().map(Errand.Run::id).orElse(null),
                            "wrong",
                            "epoch"));
        }
        NodeApi api = visit.api();
        String name = visit.name();
        String to = visit.sites().passive().site();
        UUID move =
                switchover.begin(
                        visit.now(),
                        id ->
                                api.switchover(
                                        new Requests.Switchover(
                                                to, name, Forms.REASON, id, null, null)));
        return visit.go(Links.to("/dr", "move", move));
    }

    @Post("/dr/report/{item}/{version}")
    HttpResponse<?> apply(Visit visit, UUID item, long version) {
        Forms.require(visit, Permission.MOVE);
        ReconcileView.Setting made =
                visit.api()
                        .reconcileApply(new Requests.Reapply(item, version, visit.name()))
                        .result();
        return visit.done(
                "/dr#report",
                "The change of " + made.type() + " " + made.resource() + " is made here, too");
    }

    @Post("/dr/sign")
    HttpResponse<?> sign(Visit visit) {
        Forms.require(visit, Permission.MOVE);
        if (!Forms.confirms(visit, visit.sites().view().name())) {
            return visit.go("/dr?wrong=word#report");
        }
        if (!Forms.isOfNow(visit)) {
            return visit.go("/dr?wrong=epoch#report");
        }

        visit.api().reconcileSign(new Requests.Sign(visit.name(), Forms.REASON, null));
        return visit.done("/dr", "The report is signed");
    }

    @Post("/dr/rehearse")
    HttpResponse<?> rehearse(Visit visit) {
        Forms.require(visit, Permission.MOVE);
        NodeApi api = visit.api();
        UUID run =
                rehearsal.begin(
                        visit.now(), id -> api.rehearse(new Requests.Rehearsal(SAMPLES, id)));
        return visit.go(Links.to("/dr", "rehearsal", run) + "#rehearsals");
    }

    @Get("/dr/rehearsals/{id}")
    HttpResponse<?> report(Visit visit, UUID id) {
        return visit.page(
                "dr/rehearsal",
                visit.api().resources(Resource.Type.REHEARSAL.word()).stream()
                        .filter(r -> r.id().equals(id))
                        .findFirst()
                        .orElseThrow(() ->
                                new ApiException(
                                        ApiException.Kind.NOT_FOUND,
                                        "There is no report of a rehearsal " + id + ".",
                                        "See the page Disaster recovery.")));
    }
}
