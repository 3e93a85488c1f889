package io.holdfast.node.rest;

import static io.holdfast.node.rest.ControllerSupport.asCaller;
import static io.holdfast.node.rest.ControllerSupport.callerId;
import static io.holdfast.node.rest.ControllerSupport.orEmpty;
import static io.holdfast.node.rest.ControllerSupport.requireField;

import io.holdfast.node.api.CertificateApi;
import io.holdfast.node.api.CertificateView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.annotation.Body;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;
import java.util.List;

/** The REST routes for listing, renewing and revoking certificates. */
@Controller("/api/v1")
@ExecuteOn(TaskExecutors.BLOCKING)
class CertificatesController {
    private final NodeApi api;

    CertificatesController(NodeApi api) {
        this.api = api;
    }

    /** The certificates of nodes, issuers and operators, and of the agents that nodes have seen. */
    @Get("/certificates")
    @AllowNodes("collects the certificates that other nodes have issued")
    List<CertificateView> certificates(HttpRequest<?> request) {
        return asCaller(request, api::certificates);
    }

    /** Issues a PEM certificate for the enrolled key of a client's agent. */
    @Post("/certificates/agents")
    List<String> certifyAgent(HttpRequest<?> request, @Body CertificateApi.AgentToCertify body) {
        requireField("client", body.client());
        requireField("site", body.site());
        return List.of(asCaller(request, () -> api.certifyAgent(body)));
    }

    /** Installs renewed certificates for the nodes' existing keys. */
    @Post("/certificates/renewals")
    List<String> renewCertificates(HttpRequest<?> request, @Body CertificateApi.Renewals body) {
        return asCaller(request, () -> api.renewCertificates(body));
    }

    /** Revokes certificates. The operator is taken from the certificate. */
    @Post("/revocations")
    Saved<ResourceView> revoke(HttpRequest<?> request, @Body CertificateApi.Revoke body) {
        var complete = new CertificateApi.Revoke(
                requireField("signed", body.signed()), callerId(request), orEmpty(body.reason()));
        return asCaller(request, () -> api.revoke(complete));
    }
}
