package io.holdfast.transport.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.agent.proto.v1.EpochNamespace;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.proto.v1.OpenSessionRequest.Purpose;
import io.holdfast.agent.proto.v1.Ticket;
import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Micros;
import io.holdfast.standard.PoolMap;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.UUID;

/**
 * Signs job tickets and verifies them for one storage service. A node signs what an agent may do for one job; the agent presents
 * the ticket, and the storage enforces it. A compromised agent is thus limited to the jobs ordered for it. Thread-safe.
 */
public final class JobTickets {
    /** How long a ticket can open sessions, and thus how long a job may stay queued. */
    public static final Duration TICKET_TTL = Duration.ofHours(24);

    /** The maximum number of pieces that one ticket names. */
    public static final int MAX_PIECES = 1000;

    private static final String SIGNATURE_PURPOSE = "holdfast ticket 2";

    private final TlsMaterial tls;
    private final RequestContextCheck contextCheck;
    private final EpochNamespace namespace;
    private final SecurityAlarmSink alarms;
    private final InstantSource clock;

    /**
     * Creates a storage's ticket verifier.
     *
     * @param tls the storage's identity and trusted certificates
     * @param contextCheck adopts the epoch of a valid ticket
     * @param namespace production, or a rehearsal's sandbox
     */
    public JobTickets(
            TlsMaterial tls,
            RequestContextCheck contextCheck,
            EpochNamespace namespace,
            SecurityAlarmSink alarms,
            InstantSource clock) {
        this.tls = tls;
        this.contextCheck = contextCheck;
        this.namespace = namespace;
        this.alarms = alarms;
        this.clock = clock;
    }

    /**
     * Signs a ticket.
     *
     * @param signer a node; for namespace DRILL the sandbox of a rehearsal
     */
    public static Ticket sign(TicketBody body, TlsMaterial signer) {
        ByteString bytes = body.toByteString();
        SignedBytes signed = SignedBytes.sign(SIGNATURE_PURPOSE, bytes, signer);
        return Ticket.newBuilder()
                .setBody(bytes)
                .setSignature(signed.signature())
                .addAllChain(signed.chain())
                .build();
    }

    /** Returns the expiry of a ticket issued now. */
    public static long expiryMicros(InstantSource clock) {
        return Micros.of(clock.instant().plus(TICKET_TTL));
    }

    /**
     * Parses a ticket for its holder. Only the storage verifies the signature.
     *
     * @throws io.grpc.StatusRuntimeException REFUSED if the ticket is missing or malformed
     */
    public static TicketBody parseUnverified(Ticket ticket) {
        try {
            TicketBody body = TicketBody.parseFrom(ticket.getBody());
            if (!body.getStorage().isEmpty()) {
                return body;
            }
        } catch (InvalidProtocolBufferException e) {
            // Reported below.
        }
        throw RpcErrors.refused("The order has no ticket for a storage", "Run the job again, from a node");
    }

    /** A ticket by which a node limits its own session to one piece. It needs no signature, because it only takes rights away. */
    public static Ticket limitedTo(ByteString pieceHeader) {
        return Ticket.newBuilder()
                .setBody(TicketBody.newBuilder().setPieces(pieceHeader).build().toByteString())
                .build();
    }

    /** Extracts only the piece restriction set by {@link #limitedTo}. An empty ticket names no piece. */
    public static TicketBody limitOf(Ticket ticket) {
        try {
            return TicketBody.newBuilder()
                    .setPieces(TicketBody.parseFrom(ticket.getBody()).getPieces())
                    .build();
        } catch (InvalidProtocolBufferException e) {
            throw RpcErrors.refused("The session's ticket cannot be read", "Correct the sender");
        }
    }

    /**
     * Verifies the ticket of an agent that opens a session, and adopts its epoch.
     *
     * @throws io.grpc.StatusRuntimeException UNAUTHORIZED if the ticket is invalid or for another session, STALE_EPOCH, or
     *     REFUSED if it has expired
     */
    public TicketBody admit(Ticket ticket, PeerIdentity agent, UUID job, Purpose purpose) {
        PeerIdentity signer;
        TicketBody body;
        try {
            signer = verify(ticket);
            body = TicketBody.parseFrom(ticket.getBody());
            requireMatchesSession(body, agent, job, purpose);
        } catch (GeneralSecurityException | InvalidProtocolBufferException | FormatException e) {
            String message = "Refused %s: it has no ticket to %s here for job %s: %s"
                    .formatted(agent, purpose, job, e.getMessage());
            alarms.raise(agent.uri(), SecurityAlarmSink.TICKET, message);
            throw RpcErrors.status(
                    ErrorDetail.Code.UNAUTHORIZED, message, "Storages serve agents for jobs that a node has ordered");
        }
        Epoch epoch = Epoch.decode(body.getEpoch());
        if (!contextCheck.adoptEpoch(epoch, signer)) {
            throw RpcErrors.status(
                    ErrorDetail.Code.STALE_EPOCH,
                    "Refused a ticket of epoch %s: epoch %s has been obeyed here"
                            .formatted(epoch, contextCheck.maxEpoch()),
                    "The active site has changed; run the job again",
                    contextCheck.maxEpoch());
        }
        Instant end = Micros.toInstant(body.getEndMicros());
        if (clock.instant().isAfter(end)) {
            throw RpcErrors.refused("The ticket of job " + job + " expired at " + end, "Run the job again");
        }
        return body;
    }

    private PeerIdentity verify(Ticket ticket) throws GeneralSecurityException {
        PeerIdentity signer = new SignedBytes(ticket.getSignature(), ticket.getChainList())
                .verify(SIGNATURE_PURPOSE, ticket.getBody(), tls);
        String requiredRole = RequestContextCheck.epochAuthorityRole(namespace);
        if (!signer.role().equals(requiredRole)) {
            throw new CertificateException(signer + " has signed it, but does not have the role " + requiredRole);
        }
        return signer;
    }

    private void requireMatchesSession(TicketBody body, PeerIdentity agent, UUID job, Purpose purpose) {
        requireEqual("cluster", tls.identity().cluster(), WireCodec.uuid(body.getCluster(), "cluster id"));
        requireEqual("namespace", namespace, body.getNamespace());
        requireEqual("agent", agent.id(), body.getAgent());
        if (body.getPool().isEmpty()
                || !PoolMap.parse(body.getPool())
                        .nodes()
                        .contains(tls.identity().id())) {
            requireEqual("storage", tls.identity().id(), body.getStorage());
        }
        requireEqual("job", job, WireCodec.uuid(body.getJob(), "job id"));
        requireEqual("purpose", purpose, body.getPurpose());
        var _ = WireCodec.uuid(body.getClient(), "client id");
        var _ = WireCodec.chunkIds(body.getPieces(), MAX_PIECES);
        var _ = Epoch.decode(body.getEpoch());
    }

    private static void requireEqual(String field, Object expected, Object actual) {
        if (!expected.equals(actual)) {
            throw new FormatException(field + " of the ticket", actual.toString(), expected.toString());
        }
    }
}
