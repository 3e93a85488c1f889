package io.holdfast.node.rest;

import io.holdfast.node.api.AuditApi;
import io.holdfast.node.api.NodeApi;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.annotation.Body;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import io.micronaut.http.annotation.QueryValue;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The REST routes for the audit log. */
@Controller("/api/v1/audit")
@ExecuteOn(TaskExecutors.BLOCKING)
class AuditController {
    private final NodeApi api;

    AuditController(NodeApi api) {
        this.api = api;
    }

    /** Lists audit log entries, newest first. */
    @AllowNodes("checks whether another node's version has an audit log")
    @Get
    AuditApi.AuditPage audit(
            HttpRequest<?> request,
            @QueryValue @Nullable String who,
            @QueryValue @Nullable String text,
            @QueryValue @Nullable String result,
            @QueryValue @Nullable Long since,
            @QueryValue @Nullable Long before,
            @QueryValue(defaultValue = "50") int limit) {
        return ControllerSupport.asCaller(
                request, () -> api.audit(new AuditApi.AuditFilter(who, text, result, since, before, limit)));
    }

    /** Returns the lines of one part of the audit log, exactly as they are hashed. Part 0 has entries 1 to 500. */
    @AllowNodes("fetches the entries missing from its own copy")
    @Get("/parts/{part}")
    List<String> auditPart(HttpRequest<?> request, long part) {
        return ControllerSupport.asCaller(request, () -> api.auditPart(part));
    }

    /** Has every node verify its copy of the audit log. */
    @AllowNodes("collects the other nodes' results for an operator")
    @Get("/proofs")
    List<AuditApi.AuditProof> verifyAudit(HttpRequest<?> request) {
        return ControllerSupport.asCaller(request, api::verifyAudit);
    }

    /** For nodes only: appends the calling node's audit events. */
    @AllowNodes("sends its queued audit events to the leader")
    @Post("/deeds")
    AuditApi.AuditSize enterDeeds(HttpRequest<?> request, @Body AuditApi.NotedDeeds body) {
        ControllerSupport.requireField("lines", body.lines());
        return ControllerSupport.asCaller(request, () -> api.enterDeeds(body));
    }
}
