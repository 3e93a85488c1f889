package io.holdfast.node.jobs;

import io.grpc.StatusRuntimeException;
import io.holdfast.agent.orders.DomainMoveOrderCrypto;
import io.holdfast.agent.proto.v1.CertificatesGrpc;
import io.holdfast.agent.proto.v1.DomainMove;
import io.holdfast.agent.proto.v1.TellReply;
import io.holdfast.agent.proto.v1.TellRequest;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.init.DedupDomainMoveFields;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.pki.CertificateChainParser;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.WireCodec;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Delivers a client's dedup domain move to its agents, and checks their responses. Stateless. */
public final class DedupDomainMoveSender {
    private static final Duration RPC_TIMEOUT = Duration.ofSeconds(10);

    private DedupDomainMoveSender() {}

    /**
     * Whether a move is withheld until DR has it. Agents cannot move back, so a DR site without the move could not back them
     * up.
     */
    public static boolean waitsForDr(ClusterState state, Resource client) {
        return DedupDomainMoveFields.isPending(client) && state.epoch().site() == Site.LOCAL && !state.hasOneSite();
    }

    /** Returns the client's newest move, if it is not withheld and leads to the client's configured domain. */
    public static Optional<DomainMove> deliverableMove(StateQueries queries, Resource client) {
        return DedupDomainMoveFields.latestMove(client)
                .filter(_ -> !waitsForDr(queries.state(), client))
                .filter(move -> queries.client(client.id())
                        .map(known -> WireCodec.bytes(queries.domainKey(known).domain()))
                        .equals(Optional.of(DomainMoveOrderCrypto.terms(move).getDomain())));
    }

    /** Returns an error with advice if the reply shows that the agent still has the old domain's key; empty if it has moved. */
    public static Optional<ApiException> failureOf(Resource client, Site site, DomainMove move, TellReply reply) {
        String enrol = "holdfast client enrol " + client.name() + " --site " + site.word();
        String behind = "The agent of %s lacks the key of dedup domain %s, and makes no backup: "
                .formatted(client.name(), ClientResource.of(client).domainKey());
        return reply.getDomain().equals(DomainMoveOrderCrypto.terms(move).getDomain())
                ? Optional.empty()
                : Optional.of(ApiException.refused(
                        behind + AgentReportTruncator.truncateLine(reply.getMoveRefused()),
                        "Give it the key with: " + enrol));
    }

    /**
     * Gives a job's agent its client's domain move, if there is one. An agent that was away may lack the keys of the newest
     * backups.
     *
     * @throws ApiException if the agent of a backup cannot apply it; a restore may not need it
     */
    static void deliverBeforeJob(JobRecord job, StateQueries queries, NodeRpcClients rpcClients)
            throws RemoteException {
        Optional<Resource> client = queries.state()
                .resource(job.client())
                .map(r -> r.resource())
                .filter(_ -> job.isBackup() || job.isRestore());
        if (job.isBackup() && client.isPresent() && waitsForDr(queries.state(), client.get())) {
            throw ApiException.refused(
                    "Client " + client.get().name() + " makes no backup until DR has its new key",
                    "Bring DR back, or accept the risk: holdfast key release");
        }
        Optional<DomainMove> move = client.flatMap(resource -> deliverableMove(queries, resource));
        if (move.isEmpty()) {
            return;
        }
        TellReply reply;
        try {
            reply = CertificatesGrpc.newBlockingStub(rpcClients
                            .agent(JobPlanner.agentOf(queries, job), job.client())
                            .getChannel())
                    .withMaxInboundMessageSize(CertificateChainParser.MAX_RESPONSE_BYTES)
                    .withDeadlineAfter(RPC_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .tell(TellRequest.newBuilder().setMove(move.get()).build());
        } catch (StatusRuntimeException e) {
            throw AgentReportTruncator.wrapError(e);
        }
        Site site = ClientResource.of(client.orElseThrow()).drAddress().isPresent() ? queries.activeSite() : Site.LOCAL;
        Optional<ApiException> failure = failureOf(client.orElseThrow(), site, move.get(), reply);
        if (failure.isPresent() && job.isBackup()) {
            throw failure.get();
        }
    }
}
