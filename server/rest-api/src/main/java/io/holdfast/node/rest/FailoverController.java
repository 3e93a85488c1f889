package io.holdfast.node.rest;

import static io.holdfast.node.rest.ControllerSupport.asCaller;
import static io.holdfast.node.rest.ControllerSupport.callerId;
import static io.holdfast.node.rest.ControllerSupport.orEmpty;
import static io.holdfast.node.rest.ControllerSupport.requireField;

import io.holdfast.node.api.FailoverView;
import io.holdfast.node.api.LossLedgerView;
import io.holdfast.node.api.MoveView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.OutlookView;
import io.holdfast.node.api.PreflightView;
import io.holdfast.node.api.ReconcileView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.Saved;
import io.holdfast.node.api.SiteApi;
import io.holdfast.node.api.StandingView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.api.StorageView;
import io.holdfast.node.api.SwitchoverView;
import io.holdfast.node.api.VerificationView;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.annotation.Body;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;
import java.util.List;
import java.util.UUID;

/** The REST routes for failover and failback. Send a failover to a node of the site that is to take over. */
@Controller("/api/v1")
@ExecuteOn(TaskExecutors.BLOCKING)
class FailoverController {
    private final NodeApi api;

    FailoverController(NodeApi api) {
        this.api = api;
    }

    /** Previews a failover at this node. Changes nothing. */
    @Get("/failover/preflight")
    PreflightView preflight(HttpRequest<?> request) {
        return asCaller(request, api::failoverPreflight);
    }

    /** Makes this node's site the active one. The operator is taken from the certificate. */
    @Post("/failover")
    FailoverView failover(HttpRequest<?> request, @Body Requests.Failover body) {
        ControllerSupport.requireNotForwarded(request, "a failover");
        var complete = new Requests.Failover(
                body.force(),
                callerId(request),
                orEmpty(body.reason()),
                ControllerSupport.operationId(request, body.operation()));
        return asCaller(request, () -> api.failover(complete));
    }

    /** Lists what the lost site acknowledged and may be missing here. */
    @Get("/failover/loss-ledger")
    LossLedgerView lossLedger(HttpRequest<?> request) {
        return asCaller(request, api::lossLedger);
    }

    /** Enables or disables automatic failover. The operator is taken from the certificate. */
    @Post("/failover/automatic")
    Saved<StatusView> autoFailover(HttpRequest<?> request, @Body Requests.AutoFailover body) {
        var complete = new Requests.AutoFailover(body.on(), body.requires(), callerId(request), orEmpty(body.reason()));
        return asCaller(request, () -> api.autoFailover(complete));
    }

    /** Sets the policy for writes that cannot be PROTECTED. The operator is taken from the certificate. */
    @Post("/ack-policy")
    Saved<StatusView> ackPolicy(HttpRequest<?> request, @Body Requests.ChooseAckPolicy body) {
        var complete = new Requests.ChooseAckPolicy(
                requireField("policy", body.policy()), callerId(request), orEmpty(body.reason()));
        return asCaller(request, () -> api.ackPolicy(complete));
    }

    /** Hands the cluster over to the other site. The operator is taken from the certificate. */
    @Post("/switchover")
    SwitchoverView switchover(HttpRequest<?> request, @Body Requests.Switchover body) {
        var complete = new Requests.Switchover(
                requireField("to", body.to()),
                callerId(request),
                orEmpty(body.reason()),
                ControllerSupport.operationId(request, body.operation()),
                body.drainSeconds(),
                body.barrierSeconds());
        return asCaller(request, () -> api.switchover(complete));
    }

    /** Returns the progress of a failover or switchover that this node is serving. */
    @AllowNodes("reads the operation's progress from the leader")
    @Get("/moves/{operation}")
    MoveView move(HttpRequest<?> request, String operation) {
        UUID id = ControllerSupport.parseUuid("failover or switchover", operation);
        return asCaller(request, () -> api.move(id));
    }

    /** Returns the reconciliation report of a returned site. */
    @AllowNodes("forwards reads to the leader")
    @Get("/reconcile")
    ReconcileView reconcile(HttpRequest<?> request) {
        return asCaller(request, api::reconcileReport);
    }

    /** Applies one of the returned site's changes here. The operator is taken from the certificate. */
    @Post("/reconcile/apply")
    Saved<ReconcileView.Setting> reapply(HttpRequest<?> request, @Body Requests.Reapply body) {
        var complete = new Requests.Reapply(requireField("item", body.item()), body.oursVersion(), callerId(request));
        return asCaller(request, () -> api.reconcileApply(complete));
    }

    /** Signs all reconciliation reports. The operator is taken from the certificate. */
    @Post("/reconcile/sign")
    Saved<ReconcileView> sign(HttpRequest<?> request, @Body Requests.Sign body) {
        var complete = new Requests.Sign(callerId(request), orEmpty(body.reason()), body.dropRevocations());
        return asCaller(request, () -> api.reconcileSign(complete));
    }

    /** Returns the active site and the status of the other one, from local data. */
    @AllowOwners
    @Get("/sites/standing")
    StandingView standing(HttpRequest<?> request) {
        return asCaller(request, api::standing);
    }

    /** Returns the expected effect of a failover, from local data. */
    @Get("/sites/outlook")
    OutlookView outlook(HttpRequest<?> request) {
        return asCaller(request, api::outlook);
    }

    /** Adds or removes a site, or a storage node. */
    @Post("/sites")
    Saved<String> changeSite(HttpRequest<?> request, @Body SiteApi.SiteChange body) {
        var complete = new SiteApi.SiteChange(
                requireField("site", body.site()), requireField("hosts", body.hosts()), body.node(), body.move());
        return asCaller(request, () -> api.changeSite(complete));
    }

    /** Lists the storage services, and which site's store their jobs use. */
    @AllowNodes("forwards reads to the leader")
    @Get("/storages")
    List<StorageView> storages(HttpRequest<?> request) {
        return asCaller(request, api::storages);
    }

    /** Redirects a lost storage service's jobs to the other site's store. */
    @Post("/storages/failover")
    Saved<StorageView> storageFailover(HttpRequest<?> request, @Body Requests.StorageMove body) {
        Requests.StorageMove complete = withOperator(request, body);
        return asCaller(request, () -> api.storageFailover(complete));
    }

    /** Returns jobs to a repaired storage service. */
    @Post("/storages/failback")
    Saved<StorageView> storageFailback(HttpRequest<?> request, @Body Requests.StorageMove body) {
        Requests.StorageMove complete = withOperator(request, body);
        return asCaller(request, () -> api.storageFailback(complete));
    }

    /** Starts verifying the stores, or returns the progress. */
    @Post("/verifications")
    VerificationView verify(HttpRequest<?> request, @Body Requests.Verify body) {
        var complete = new Requests.Verify(requireField("run", body.run()), body.piece(), body.heal());
        return asCaller(request, () -> api.verify(complete));
    }

    private static Requests.StorageMove withOperator(HttpRequest<?> request, Requests.StorageMove body) {
        return new Requests.StorageMove(
                requireField("device", body.device()), body.force(), callerId(request), orEmpty(body.reason()));
    }
}
