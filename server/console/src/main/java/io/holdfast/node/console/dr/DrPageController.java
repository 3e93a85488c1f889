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
import io.holdfast.node.console.AnswerOrError;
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
    private static final Duration CACHE_TTL = Duration.ofSeconds(1);
    private static final int REHEARSAL_SAMPLES = 3;

    private final BackgroundTask<SwitchoverView> switchover = new BackgroundTask<>();
    private final BackgroundTask<RehearsalView> rehearsal = new BackgroundTask<>();

    @Get("/dr")
    HttpResponse<?> show(ConsoleRequest request) {
        boolean seesAll = request.rights().may(Permission.VIEW);
        Optional<BackgroundTask.Run<SwitchoverView>> move =
                switchover.visibleRun(request.field("move")).filter(_ -> seesAll);
        SiteStatusSummary sites = request.sites();
        boolean loss = sites.hasFailedOver()
                || sites.view().needsSignature()
                || request.field("show").equals("loss");
        AnswerOrError<LossLedgerView> ledger =
                loss ? AnswerOrError.of(request.api()::lossLedger) : AnswerOrError.empty();
        AnswerOrError<ReconcileView> report = loss && sites.areBothReachable()
                ? request.tryCached("reconcile " + sites.phase(), CACHE_TTL, NodeApi::reconcileReport)
                : AnswerOrError.empty();
        Optional<BackgroundTask.Run<RehearsalView>> rehearsing =
                rehearsal.visibleRun(request.field("rehearsal")).filter(_ -> seesAll);
        AnswerOrError<OutlookView> outlook = sites.hasOneSite() ? AnswerOrError.empty() : fetchOutlook(request);
        return request.render(
                "dr/dr",
                new DrPage(
                        sites,
                        outlook,
                        readinessChecks(request, outlook),
                        ledger,
                        report,
                        move,
                        FailoverChecklists.steps(move, SwitchoverView::steps, request.api()),
                        rehearsing,
                        move.isPresent() && hasStandIns(request),
                        WayHome.of(request)));
    }

    /** Also returns true if the answer is unknown, for example while there is no leader. */
    private static boolean hasStandIns(ConsoleRequest request) {
        try {
            return request.api().clients().stream()
                    .anyMatch(client -> client.facts().drAddress() != null);
        } catch (ApiException e) {
            return true;
        }
    }

    static AnswerOrError<OutlookView> fetchOutlook(ConsoleRequest request) {
        return request.tryCached("outlook " + request.sites().view().epoch(), CACHE_TTL, NodeApi::outlook);
    }

    static List<ChecklistItem> readinessChecks(ConsoleRequest request, AnswerOrError<OutlookView> outlook) {
        AnswerOrError<StatusView> asked = AnswerOrError.of(request::status);
        StatusView status = asked.value();
        OutlookView known = outlook.value();
        return status != null && known != null
                ? FailoverChecklists.readinessChecks(
                        request.sites(), known, status.stores(), status.catalogs(), status.needs())
                : Stream.of(outlook, asked)
                        .flatMap(a -> Stream.ofNullable(a.error()))
                        .map(e -> new ChecklistItem("warn", "That cannot be shown", "", String.valueOf(e.getMessage())))
                        .toList();
    }

    @Post("/dr/switchover")
    HttpResponse<?> switchOver(ConsoleRequest request) {
        DrFormSupport.requirePermission(request, Permission.MOVE);
        if (!DrFormSupport.isConfirmed(request, request.sites().view().name())) {
            return request.redirect("/dr?show=move&wrong=word#word");
        }
        if (!DrFormSupport.isCurrentEpoch(request)) {
            UUID latest = switchover.latestRun().map(BackgroundTask.Run::id).orElse(null);
            return request.redirect(PageLinks.to("/dr", "move", latest, "wrong", "epoch"));
        }
        NodeApi api = request.api();
        String name = request.userName();
        String to = request.sites().passive().site();
        UUID move = switchover.startIfIdle(
                request.now(),
                id -> api.switchover(new Requests.Switchover(to, name, DrFormSupport.AUDIT_REASON, id, null, null)));
        return request.redirect(PageLinks.to("/dr", "move", move));
    }

    @Post("/dr/report/{item}/{version}")
    HttpResponse<?> reapplyChange(ConsoleRequest request, UUID item, long version) {
        DrFormSupport.requirePermission(request, Permission.MOVE);
        ReconcileView.Setting applied = request.api()
                .reconcileApply(new Requests.Reapply(item, version, request.userName()))
                .result();
        return request.redirectWithToast(
                "/dr#report", "The change of " + applied.type() + " " + applied.resource() + " is applied");
    }

    @Post("/dr/sign")
    HttpResponse<?> signReport(ConsoleRequest request) {
        DrFormSupport.requirePermission(request, Permission.MOVE);
        if (!DrFormSupport.isConfirmed(request, request.sites().view().name())) {
            return request.redirect("/dr?wrong=word#report");
        }
        if (!DrFormSupport.isCurrentEpoch(request)) {
            return request.redirect("/dr?wrong=epoch#report");
        }

        request.api().reconcileSign(new Requests.Sign(request.userName(), DrFormSupport.AUDIT_REASON, null));
        return request.redirectWithToast("/dr", "The report is signed");
    }

    @Post("/dr/rehearse")
    HttpResponse<?> rehearse(ConsoleRequest request) {
        DrFormSupport.requirePermission(request, Permission.MOVE);
        NodeApi api = request.api();
        UUID run =
                rehearsal.startIfIdle(request.now(), id -> api.rehearse(new Requests.Rehearsal(REHEARSAL_SAMPLES, id)));
        return request.redirect(PageLinks.to("/dr", "rehearsal", run) + "#rehearsals");
    }

    @Get("/dr/rehearsals/{id}")
    HttpResponse<?> showRehearsal(ConsoleRequest request, UUID id) {
        return request.render(
                "dr/rehearsal",
                request.api().resources(Resource.Type.REHEARSAL.word()).stream()
                        .filter(r -> r.id().equals(id))
                        .findFirst()
                        .orElseThrow(() -> ApiException.notFound(
                                "There is no report of a rehearsal " + id + ".", "See the page Disaster recovery.")));
    }
}
