package io.holdfast.node.rest;

import static io.holdfast.node.rest.ControllerSupport.asCaller;
import static io.holdfast.node.rest.ControllerSupport.callerId;
import static io.holdfast.node.rest.ControllerSupport.orEmpty;
import static io.holdfast.node.rest.ControllerSupport.requireField;

import io.holdfast.node.api.EndingView;
import io.holdfast.node.api.ExpiryView;
import io.holdfast.node.api.GcPlanView;
import io.holdfast.node.api.GcView;
import io.holdfast.node.api.HoldView;
import io.holdfast.node.api.LifetimeApi;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.RetentionView;
import io.holdfast.node.api.Saved;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.annotation.Body;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;
import java.util.List;

/** The REST routes for retention, legal holds and garbage collection. The operator is taken from the certificate. */
@Controller("/api/v1")
@ExecuteOn(TaskExecutors.BLOCKING)
class RetentionController {
    private final NodeApi api;

    RetentionController(NodeApi api) {
        this.api = api;
    }

    /** Returns the policies, and whether and why each backup is kept. */
    @AllowNodes("forwards reads to the leader")
    @Get("/retention")
    RetentionView retention(HttpRequest<?> request) {
        return asCaller(request, api::retention);
    }

    /** Confirms that the leader's clock is right after it has jumped ahead. */
    @Post("/retention/confirm-clock")
    GcView confirmClock(HttpRequest<?> request) {
        return asCaller(request, api::confirmClock);
    }

    /** Expires backups manually, after a delay. */
    @Post("/expiries")
    Saved<List<ExpiryView>> expire(HttpRequest<?> request, @Body Requests.Expire body) {
        var complete = new Requests.Expire(
                requireField("pieces", body.pieces()), callerId(request), orEmpty(body.reason()), body.unlistedOf());
        return asCaller(request, () -> api.expire(complete));
    }

    /** Lists the pending expiries and hold releases, which can still be undone. */
    @AllowNodes("forwards reads to the leader")
    @Get("/expiries")
    List<EndingView> endings(HttpRequest<?> request) {
        return asCaller(request, api::endings);
    }

    /** Cancels pending expiries or hold releases. */
    @Post("/expiries/take-back")
    Saved<List<EndingView>> takeBack(HttpRequest<?> request, @Body Requests.TakeBack body) {
        var complete =
                new Requests.TakeBack(requireField("ids", body.ids()), callerId(request), orEmpty(body.reason()));
        return asCaller(request, () -> api.takeBack(complete));
    }

    /** Lists the legal holds. */
    @AllowNodes("forwards reads to the leader")
    @Get("/holds")
    List<HoldView> holds(HttpRequest<?> request) {
        return asCaller(request, api::holds);
    }

    /** Places a legal hold. */
    @Post("/holds")
    Saved<HoldView> hold(HttpRequest<?> request, @Body Requests.Hold body) {
        var complete = new Requests.Hold(
                body.piece(), body.client(), callerId(request), orEmpty(body.reason()), body.operation());
        return asCaller(request, () -> api.hold(complete));
    }

    /** Releases a legal hold. */
    @Post("/holds/release")
    Saved<HoldView> release(HttpRequest<?> request, @Body Requests.Release body) {
        var complete =
                new Requests.Release(requireField("hold", body.hold()), callerId(request), orEmpty(body.reason()));
        return asCaller(request, () -> api.release(complete));
    }

    /** Marks a backup good or bad, with the client's later backups up to the next mark. */
    @Post("/marks")
    Saved<LifetimeApi.Marking> mark(HttpRequest<?> request, @Body LifetimeApi.Marking body) {
        var complete = new LifetimeApi.Marking(
                requireField("piece", body.piece()), requireField("mark", body.mark()), body.reason());
        return asCaller(request, () -> api.mark(complete));
    }

    /** Confirms that a client's machine at the active site has the current data. */
    @Post("/confirmations")
    Saved<LifetimeApi.Confirmation> confirm(HttpRequest<?> request, @Body LifetimeApi.Confirmation body) {
        var complete = new LifetimeApi.Confirmation(
                requireField("client", body.client()), body.sources(), body.always(), body.reason());
        return asCaller(request, () -> api.confirm(complete));
    }

    /** Returns the status of garbage collection. */
    @AllowNodes("forwards reads to the leader")
    @Get("/gc")
    GcView gc(HttpRequest<?> request) {
        return asCaller(request, api::gc);
    }

    /** Expires what is due, marks and sweeps every store now. */
    @Post("/gc")
    GcView collect(HttpRequest<?> request) {
        return asCaller(request, api::collect);
    }

    /** Explains why each byte of each store is kept or deleted. Changes nothing. */
    @AllowNodes("forwards reads to the leader")
    @Get("/gc/plan")
    GcPlanView plan(HttpRequest<?> request) {
        return asCaller(request, api::gcPlan);
    }

    /** Declares the other site lost. */
    @Post("/sites/abandon")
    Saved<GcView> abandon(HttpRequest<?> request, @Body Requests.Abandon body) {
        var complete =
                new Requests.Abandon(requireField("site", body.site()), callerId(request), orEmpty(body.reason()));
        return asCaller(request, () -> api.abandonSite(complete));
    }
}
