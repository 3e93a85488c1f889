package io.holdfast.node.console.dr;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.LossLedgerView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.OutlookView;
import io.holdfast.node.api.ReconcileView;
import io.holdfast.node.api.RehearsalView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.api.SwitchoverView;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.standard.Permission;
import io.holdfast.standard.Resource;
import io.holdfast.web.model.SiteStatusSummary;
import io.holdfast.web.page.PageController;
import io.holdfast.web.page.PageLinks;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/** Serves the pages for DR readiness, data loss and failback. */
@PageController
class DrPageController {
    private static final Duration FRESH = Duration.ofSeconds(1);
    private static final int SAMPLES = 3;

    private final BackgroundTask<SwitchoverView> switchover = new BackgroundTask<>();
    private final BackgroundTask<RehearsalView> rehearsal = new BackgroundTask<>();

    @Get("/dr")
    HttpResponse<?> show(ConsoleRequest visit) {
        boolean seesAll = visit.rights().may(Permission.VIEW);
        Optional<BackgroundTask.Run<SwitchoverView>> move =
                switchover.shown(visit.field("move")).filter(_ -> seesAll);
        SiteStatusSummary sites = visit.sites();
        boolean loss =
                sites.tookOver()
                        || sites.view().needsSignature()
                        || visit.field("show").equals("loss");
        AnswerOrError<LossLedgerView> ledger =
                loss ? AnswerOrError.of(visit.api()::lossLedger) : AnswerOrError.not();
        AnswerOrError<ReconcileView> report =
                loss && sites.linked()
                        ? AnswerOrError.of(() ->
                                visit.recent(
                                                "reconcile " + sites.phase(),
                                                FRESH,
                                                NodeApi::reconcileReport)
                                        .value())
                        : AnswerOrError.not();
        Optional<BackgroundTask.Run<RehearsalView>> rehearsing =
                rehearsal.shown(visit.field("rehearsal")).filter(_ -> seesAll);
        AnswerOrError<OutlookView> outlook =
                sites.hasOneSite() ? AnswerOrError.not() : outlook(visit);
        return visit.page(
                "dr/dr",
                new DrPage(
                        sites,
                        outlook,
                        ahead(visit, outlook),
                        ledger,
                        report,
                        move,
                        FailoverChecklists.steps(move, SwitchoverView::steps, visit.api()),
                        rehearsing,
                        move.isPresent() && hasStandIns(visit)));
    }

    /** Also returns true if the answer is unknown, for example while there is no leader. */
    private static boolean hasStandIns(ConsoleRequest visit) {
        try {
            return visit.api().clients().stream()
                    .map(ClientView::facts)
                    .anyMatch(facts -> facts == null || facts.drAddress() != null);
        } catch (ApiException e) {
            return true;
        }
    }

    static AnswerOrError<OutlookView> outlook(ConsoleRequest visit) {
        return AnswerOrError.of(() ->
                visit.recent("outlook " + visit.sites().view().epoch(), FRESH, NodeApi::outlook)
                        .value());
    }

    static List<ChecklistItem> ahead(ConsoleRequest visit, AnswerOrError<OutlookView> outlook) {
        AnswerOrError<StatusView> asked = AnswerOrError.of(visit::status);
        StatusView status = asked.value();
        OutlookView known = outlook.value();
        return status != null && known != null
                ? FailoverChecklists.ahead(
                        visit.sites(), known, status.stores(), status.catalogs(), status.needs())
                : Stream.of(outlook, asked)
                        .flatMap(a -> Stream.ofNullable(a.error()))
                        .map(e ->
                                new ChecklistItem(
                                        "warn",
                                        "That cannot be shown",
                                        "",
                                        String.valueOf(e.getMessage())))
                        .toList();
    }

    @Post("/dr/switchover")
    HttpResponse<?> switchOver(ConsoleRequest visit) {
        DrFormSupport.require(visit, Permission.MOVE);
        if (!DrFormSupport.confirms(visit, visit.sites().view().name())) {
            return visit.go("/dr?show=move&wrong=word#move");
        }
        if (!DrFormSupport.isOfNow(visit)) {
            return visit.go(
                    PageLinks.to(
                            "/dr",
                            "move",
                            switchover.newest().map(BackgroundTask.Run::id).orElse(null),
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
                                                to, name, DrFormSupport.REASON, id, null, null)));
        return visit.go(PageLinks.to("/dr", "move", move));
    }

    @Post("/dr/report/{item}/{version}")
    HttpResponse<?> apply(ConsoleRequest visit, UUID item, long version) {
        DrFormSupport.require(visit, Permission.MOVE);
        ReconcileView.Setting made =
                visit.api()
                        .reconcileApply(new Requests.Reapply(item, version, visit.name()))
                        .result();
        return visit.done(
                "/dr#report",
                "The change of " + made.type() + " " + made.resource() + " is applied");
    }

    @Post("/dr/sign")
    HttpResponse<?> sign(ConsoleRequest visit) {
        DrFormSupport.require(visit, Permission.MOVE);
        if (!DrFormSupport.confirms(visit, visit.sites().view().name())) {
            return visit.go("/dr?wrong=word#report");
        }
        if (!DrFormSupport.isOfNow(visit)) {
            return visit.go("/dr?wrong=epoch#report");
        }

        visit.api().reconcileSign(new Requests.Sign(visit.name(), DrFormSupport.REASON, null));
        return visit.done("/dr", "The report is signed");
    }

    @Post("/dr/rehearse")
    HttpResponse<?> rehearse(ConsoleRequest visit) {
        DrFormSupport.require(visit, Permission.MOVE);
        NodeApi api = visit.api();
        UUID run =
                rehearsal.begin(
                        visit.now(), id -> api.rehearse(new Requests.Rehearsal(SAMPLES, id)));
        return visit.go(PageLinks.to("/dr", "rehearsal", run) + "#rehearsals");
    }

    @Get("/dr/rehearsals/{id}")
    HttpResponse<?> report(ConsoleRequest visit, UUID id) {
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
