package io.holdfast.node.service.enrolment;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.holdfast.agent.proto.v1.CertificatesGrpc;
import io.holdfast.agent.proto.v1.DescribeRequest;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.proto.v1.TellReply;
import io.holdfast.agent.proto.v1.TellRequest;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.init.AgentCertIssuer;
import io.holdfast.node.init.AgentPublicKey;
import io.holdfast.node.jobs.AgentReportTruncator;
import io.holdfast.node.jobs.DedupDomainMoveSender;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.pki.CertificateChainParser;
import io.holdfast.transport.tls.GrpcTls;
import io.holdfast.transport.tls.RevocationList;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.RpcErrors;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings an agent the revocations, the certificate and the dedup domain move that it lacks. The agent is identified by its enrolled
 * key, so its certificate may have expired or be of a revoked CA. Stateless.
 */
public final class AgentCredentialUpdater {
    private static final Logger LOG = LoggerFactory.getLogger(AgentCredentialUpdater.class);
    private static final Duration RPC_TIMEOUT = Duration.ofSeconds(10);

    private final Duration lifetime;
    private final TlsMaterial tls;
    private final Optional<AgentCertIssuer> issuer;
    private final RevocationList revocations;
    private final Supplier<ClusterState> state;
    private final InstantSource clock;

    /** @param certificate the agent's certificate, if it is currently valid */
    record Result(Optional<X509Certificate> certificate, Optional<String> problem) {}

    public AgentCredentialUpdater(
            NodeConfig config,
            TlsMaterial tls,
            Optional<AgentCertIssuer> issuer,
            RevocationList revocations,
            Supplier<ClusterState> state,
            InstantSource clock) {
        this.lifetime = config.certificates().validity();
        this.tls = tls;
        this.issuer = issuer;
        this.revocations = revocations;
        this.state = state;
        this.clock = clock;
    }

    /**
     * Renews the certificate of a job's agent if this node would refuse it, because the periodic renewal may be minutes away. A
     * failure is left to the job, which meets the same refusal.
     */
    public void renewIfRefused(JobRecord job, NodeRpcClients rpcClients) {
        StateQueries queries = StateQueries.of(state.get());
        Optional<VersionedResource> client = queries.state().resource(job.client());
        Endpoint address = JobPlanner.agentOf(queries, job);
        if (issuer.isEmpty() || client.isEmpty() || !isRefused(rpcClients, address, job.client())) {
            return;
        }
        Resource resource = client.get().resource();
        Site site = client.get().asClient().drAddress().equals(Optional.of(address)) ? Site.DR : Site.LOCAL;
        try {
            if (AgentPublicKey.findUnrevoked(resource, site, revocations).isPresent()
                    && update(resource, site, address).certificate().isPresent()) {
                rpcClients.dropFailedChannels(address);
            }
        } catch (StatusRuntimeException | CertificateException | FormatException e) {
            LOG.info(
                    "The certificate of client {} is not renewed: {}",
                    resource.name(),
                    AgentReportTruncator.truncateLine(e.getMessage()));
        }
    }

    private static boolean isRefused(NodeRpcClients rpcClients, Endpoint address, UUID client) {
        try {
            var _ = rpcClients
                    .agent(address, client, RPC_TIMEOUT)
                    .describe(DescribeRequest.newBuilder()
                            .setContext(rpcClients.context())
                            .build());
            return false;
        } catch (StatusRuntimeException e) {
            return RpcErrors.of(e) instanceof RemoteException.Refused refused
                    && refused.code() == ErrorDetail.Code.UNAUTHORIZED;
        }
    }

    /**
     * Updates the agent that was enrolled for a site. This node must have an issuer.
     *
     * @throws ApiException when the agent is revoked
     */
    Result update(Resource client, Site site, Endpoint address) throws CertificateException {
        ManagedChannel channel = GrpcTls.channel(
                address, tls, AgentPublicKey.of(client, site).orElseThrow().key());
        try {
            var agent = CertificatesGrpc.newBlockingStub(channel)
                    .withMaxInboundMessageSize(CertificateChainParser.MAX_RESPONSE_BYTES)
                    .withDeadlineAfter(RPC_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            TellReply before = agent.tell(TellRequest.getDefaultInstance());
            TellRequest lacking = missingUpdates(client, site, before);
            TellReply after = lacking.equals(TellRequest.getDefaultInstance()) ? before : agent.tell(lacking);
            List<X509Certificate> shown = CertificateChainParser.read(after.getChainList());
            if (!isValidFor(client, shown)) {
                return new Result(
                        Optional.empty(), Optional.of("Its agent shows a certificate that is not valid here"));
            }
            Optional<ApiException> notMoved = lacking.hasMove()
                    ? DedupDomainMoveSender.failureOf(client, site, lacking.getMove(), after)
                    : Optional.empty();
            return new Result(Optional.of(shown.getFirst()), notMoved.map(e -> e.getMessage() + ". " + e.next()));
        } finally {
            channel.shutdownNow();
        }
    }

    private TellRequest missingUpdates(Resource client, Site site, TellReply agent) throws CertificateException {
        TellRequest.Builder request = TellRequest.newBuilder();
        if (!agent.getRevocationsDigest().equals(revocations.digest())) {
            request.addAllRevocations(revocations.signedLines());
        }
        if (needsRenewal(client, CertificateChainParser.read(agent.getChainList()))) {
            for (X509Certificate issued : issuer.orElseThrow().issue(client, site, revocations)) {
                request.addChain(ByteString.copyFrom(issued.getEncoded()));
            }
        }
        DedupDomainMoveSender.deliverableMove(StateQueries.of(state.get()), client)
                .ifPresent(request::setMove);
        return request.build();
    }

    /** Whether the chain is valid for this client. Checks the subject too, since an agent could show any member's certificate. */
    private boolean isValidFor(Resource client, List<X509Certificate> chain) {
        try {
            return !chain.isEmpty() && tls.verifyPeer(chain).subject().equals("agent/" + client.id());
        } catch (CertificateException e) {
            return false;
        }
    }

    /** A roaming agent is renewed early, so that a long absence raises no warning about its certificate. */
    private boolean needsRenewal(Resource client, List<X509Certificate> chain) {
        return !isValidFor(client, chain)
                || expiresWithin(
                        ClientResource.of(client).roaming() ? 8.0 / 9 : 1.0 / 3,
                        chain.getFirst().getNotAfter().toInstant());
    }

    /**
     * Whether less than this fraction of the configured lifetime is left. The certificate's start date is unusable here: it is
     * the key's.
     */
    boolean expiresWithin(double fraction, Instant expiry) {
        return clock.instant()
                .plusMillis((long) (lifetime.toMillis() * fraction))
                .isAfter(expiry);
    }
}
