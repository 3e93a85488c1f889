package io.holdfast.node.rest;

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
import java.util.Optional;
import org.jspecify.annotations.Nullable;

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
        return ControllerSupport.asCaller(request, api::retention);
    }

    /** Confirms that the leader's clock is right after it has jumped ahead. */
    @Post("/retention/confirm-clock")
    GcView confirmClock(HttpRequest<?> request) {
        return ControllerSupport.asCaller(request, api::confirmClock);
    }

    /** Expires backups manually, after a delay. */
    @Post("/expiries")
    Saved<List<ExpiryView>> expire(HttpRequest<?> request, @Body Requests.Expire body) {
        Requests.Expire complete =
                new Requests.Expire(
                        ControllerSupport.requireField("pieces", body.pieces()),
                        RestAuthFilter.caller(request).id(),
                        orEmpty(body.reason()),
                        body.unlistedOf());
        return ControllerSupport.asCaller(request, () -> api.expire(complete));
    }

    /** Lists the pending expiries and hold releases, which can still be undone. */
    @AllowNodes("forwards reads to the leader")
    @Get("/expiries")
    List<EndingView> endings(HttpRequest<?> request) {
        return ControllerSupport.asCaller(request, api::endings);
    }

    /** Cancels pending expiries or hold releases. */
    @Post("/expiries/take-back")
    Saved<List<EndingView>> takeBack(HttpRequest<?> request, @Body Requests.TakeBack body) {
        Requests.TakeBack complete =
                new Requests.TakeBack(
                        ControllerSupport.requireField("ids", body.ids()),
                        RestAuthFilter.caller(request).id(),
                        orEmpty(body.reason()));
        return ControllerSupport.asCaller(request, () -> api.takeBack(complete));
    }

    /** Lists the legal holds. */
    @AllowNodes("forwards reads to the leader")
    @Get("/holds")
    List<HoldView> holds(HttpRequest<?> request) {
        return ControllerSupport.asCaller(request, api::holds);
    }

    /** Places a legal hold. */
    @Post("/holds")
    Saved<HoldView> hold(HttpRequest<?> request, @Body Requests.Hold body) {
        Requests.Hold complete =
                new Requests.Hold(
                        body.piece(),
                        body.client(),
                        RestAuthFilter.caller(request).id(),
                        orEmpty(body.reason()),
                        body.operation());
        return ControllerSupport.asCaller(request, () -> api.hold(complete));
    }

    /** Releases a legal hold. */
    @Post("/holds/release")
    Saved<HoldView> release(HttpRequest<?> request, @Body Requests.Release body) {
        Requests.Release complete =
                new Requests.Release(
                        ControllerSupport.requireField("hold", body.hold()),
                        RestAuthFilter.caller(request).id(),
                        orEmpty(body.reason()));
        return ControllerSupport.asCaller(request, () -> api.release(complete));
    }

    /** Marks a backup good or bad, with the client's later backups up to the next mark. */
    @Post("/marks")
    Saved<LifetimeApi.Marking> mark(HttpRequest<?> request, @Body LifetimeApi.Marking body) {
        var complete =
                new LifetimeApi.Marking(
                        ControllerSupport.requireField("piece", body.piece()),
                        ControllerSupport.requireField("mark", body.mark()),
                        body.reason());
        return ControllerSupport.asCaller(request, () -> api.mark(complete));
    }

    /** Confirms that a client's machine at the active site has the current data. */
    @Post("/confirmations")
    Saved<LifetimeApi.Confirmation> confirm(
            HttpRequest<?> request, @Body LifetimeApi.Confirmation body) {
        var complete =
                new LifetimeApi.Confirmation(
                        ControllerSupport.requireField("client", body.client()),
                        body.sources(),
                        body.always(),
                        body.reason());
        return ControllerSupport.asCaller(request, () -> api.confirm(complete));
    }

    /** Returns the status of garbage collection. */
    @AllowNodes("forwards reads to the leader")
    @Get("/gc")
    GcView gc(HttpRequest<?> request) {
        return ControllerSupport.asCaller(request, api::gc);
    }

    /** Expires what is due, marks and sweeps every store now. */
    @Post("/gc")
    GcView collect(HttpRequest<?> request) {
        return ControllerSupport.asCaller(request, api::collect);
    }

    /** Explains why each byte of each store is kept or deleted. Changes nothing. */
    @AllowNodes("forwards reads to the leader")
    @Get("/gc/plan")
    GcPlanView plan(HttpRequest<?> request) {
        return ControllerSupport.asCaller(request, api::gcPlan);
    }

    /** Declares the other site lost. */
    @Post("/sites/abandon")
    Saved<GcView> abandon(HttpRequest<?> request, @Body Requests.Abandon body) {
        Requests.Abandon complete =
                new Requests.Abandon(
                        ControllerSupport.requireField("site", body.site()),
                        RestAuthFilter.caller(request).id(),
                        orEmpty(body.reason()));
        return ControllerSupport.asCaller(request, () -> api.abandonSite(complete));
    }

    private static String orEmpty(@Nullable String reason) {
        return Optional.ofNullable(reason).orElse("");
    }
}
