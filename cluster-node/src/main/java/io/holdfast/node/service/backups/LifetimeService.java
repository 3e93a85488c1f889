package io.holdfast.node.service.backups;

import io.holdfast.node.api.EndingView;
import io.holdfast.node.api.ExpiryView;
import io.holdfast.node.api.GcPlanView;
import io.holdfast.node.api.GcView;
import io.holdfast.node.api.HoldView;
import io.holdfast.node.api.LifetimeApi;
import io.holdfast.node.api.LifetimeApi.Confirmation;
import io.holdfast.node.api.LifetimeApi.Marking;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.RetentionView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.retention.GcCoordinator;
import io.holdfast.node.service.routing.LeaderRouter;
import java.util.List;
import java.util.UUID;

/** Serves expiry, holds, marks, confirmations and garbage collection. */
public record LifetimeService(
        LeaderRouter router,
        GcCoordinator collector,
        JobService jobService,
        BackupMarkService marks,
        ConfirmationService confirmations)
        implements LifetimeApi {

    @Override
    public RetentionView retention() {
        return collector.retentionView();
    }

    @Override
    public Saved<List<ExpiryView>> expire(Requests.Expire request) {
        return router.save("the expiry", () -> collector.retentionService().expire(request));
    }

    @Override
    public List<EndingView> endings() {
        return collector.retentionService().pendingExpiries();
    }

    @Override
    public Saved<List<EndingView>> takeBack(Requests.TakeBack request) {
        return router.save("the undelete", () -> collector.retentionService().undelete(request));
    }

    @Override
    public List<HoldView> holds() {
        return collector.holdService().holds();
    }

    @Override
    public Saved<HoldView> hold(Requests.Hold request) {
        UUID id = jobService.operationId(request.operation());
        return router.save("the hold", () -> collector.holdService().addHold(request, id));
    }

    @Override
    public Saved<HoldView> release(Requests.Release request) {
        return router.save("the release", () -> collector.holdService().releaseHold(request));
    }

    @Override
    public Saved<Marking> mark(Marking request) {
        return router.save("the mark", () -> marks.mark(request));
    }

    @Override
    public Saved<Confirmation> confirm(Confirmation request) {
        return router.save("the confirmation", () -> confirmations.confirm(request));
    }

    @Override
    public GcView gc() {
        return collector.view();
    }

    @Override
    public GcView collect() {
        return collector.collectNow();
    }

    @Override
    public GcView confirmClock() {
        return collector.confirmClock();
    }

    @Override
    public GcPlanView gcPlan() {
        return collector.plan();
    }

    @Override
    public Saved<GcView> abandonSite(Requests.Abandon request) {
        return router.saveBypassingPolicy(() -> collector.abandonSite(request));
    }
}
