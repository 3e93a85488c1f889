package io.holdfast.transport.auth;

import io.grpc.StatusRuntimeException;
import io.holdfast.agent.proto.v1.EpochNamespace;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.proto.v1.RequestContext;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.epoch.ImpossibleEpochException;
import io.holdfast.transport.epoch.StaleEpochException;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.util.Set;
import java.util.UUID;

/**
 * Checks a request's context first: known protocol, own namespace, same cluster, and no lower epoch than one accepted before. The namespace is checked before the epoch, so a rehearsal's token is refused by its type, however high it is. Thread-safe.
 *
 * <table>
 * <caption>An epoch higher than the highest accepted</caption>
 * <tr><th>from</th><th>is</th></tr>
 * <tr><td>a node; in a rehearsal its sandbox</td><td>adopted durably, before anything else is done</td></tr>
 * <tr><td>a storage, an operator</td><td>not adopted; the request is served</td></tr>
 * <tr><td>an agent, a portal</td><td>refused, with an alarm: their epoch comes from a node, which informs this process too ({@link JobTickets})</td></tr>
 * <tr><td>anybody, {@linkplain Epoch#mayFollow impossible}</td><td>refused, with an alarm</td></tr>
 * </table>
 */
public final class RequestContextCheck {
    private static final Set<String> EPOCH_FOLLOWER_ROLES = Set.of(PeerIdentity.AGENT_ROLE, PeerIdentity.PORTAL_ROLE);

    private final UUID cluster;
    private final EpochGuard epochGuard;
    private final SecurityAlarmSink alarms;
    private final EpochNamespace namespace;

    /** Checks requests of the production namespace. */
    public RequestContextCheck(UUID cluster, EpochGuard epochGuard, SecurityAlarmSink alarms) {
        this(cluster, epochGuard, alarms, EpochNamespace.PRODUCTION);
    }

    /** Checks requests of the given namespace, to which the guard must belong. */
    public RequestContextCheck(
            UUID cluster, EpochGuard epochGuard, SecurityAlarmSink alarms, EpochNamespace namespace) {
        this.cluster = cluster;
        this.epochGuard = epochGuard;
        this.alarms = alarms;
        this.namespace = namespace;
    }

    /**
     * A validated request context.
     *
     * @param epoch the sender's epoch
     * @param stale whether a higher epoch has been accepted; only possible with {@link #acceptStale}
     * @param operation the sender's operation id; all zeros if it sent none
     */
    public record Accepted(Epoch epoch, boolean stale, UUID operation) {}

    /**
     * Validates a request's context, rejecting stale epochs.
     *
     * @throws StatusRuntimeException STALE_EPOCH, REHEARSAL (another namespace), UNAUTHORIZED (foreign cluster), WRONG_VERSION,
     *     REFUSED (malformed, or an epoch that the sender may not announce), UNAVAILABLE (the epoch could not be made durable)
     */
    public Accepted accept(RequestContext context) {
        Accepted accepted = acceptStale(context);
        if (accepted.stale()) {
            throw RpcErrors.fromHandler(new StaleEpochException(accepted.epoch(), epochGuard.max()));
        }
        return accepted;
    }

    /** Like {@link #accept}, but allows a stale epoch. For requests that are safe in any epoch: describe, read, put chunks. */
    public Accepted acceptStale(RequestContext context) {
        requireCompatible(context, cluster, namespace);
        try {
            UUID operation = context.getOperation().isEmpty()
                    ? new UUID(0, 0)
                    : WireCodec.uuid(context.getOperation(), "operation id");
            Epoch epoch = Epoch.decode(context.getEpoch());
            if (epoch.compareTo(epochGuard.max()) > 0) {
                return new Accepted(epoch, handleHigherEpoch(epoch), operation);
            }
            return new Accepted(epoch, epoch.compareTo(epochGuard.max()) < 0, operation);
        } catch (FormatException e) {
            throw RpcErrors.fromHandler(e);
        }
    }

    /** Handles an epoch above the highest accepted. Returns true if an even higher one was accepted concurrently. */
    private boolean handleHigherEpoch(Epoch epoch) {
        PeerIdentity peer = PeerIdentity.current();
        if (peer.role().equals(epochAuthorityRole(namespace))) {
            return !adoptEpoch(epoch, peer);
        }
        requirePossible(epoch, peer);
        if (EPOCH_FOLLOWER_ROLES.contains(peer.role())) {
            String message = "Refused epoch %s from %s: %s is obeyed here, and epochs come from nodes alone"
                    .formatted(epoch, peer, epochGuard.max());
            alarms.raise(peer.uri(), SecurityAlarmSink.FOREIGN_EPOCH, message);
            throw RpcErrors.refused(message, "Take the epoch of the order that a node gave");
        }
        return false;
    }

    /** Returns the role that may announce new epochs in a namespace. */
    static String epochAuthorityRole(EpochNamespace namespace) {
        return namespace == EpochNamespace.DRILL ? PeerIdentity.REHEARSAL_ROLE : PeerIdentity.NODE_ROLE;
    }

    private void requirePossible(Epoch epoch, PeerIdentity from) {
        try {
            epochGuard.requirePossible(epoch);
        } catch (ImpossibleEpochException e) {
            alarms.raise(from.uri(), SecurityAlarmSink.IMPOSSIBLE_EPOCH, String.valueOf(e.getMessage()));
            throw RpcErrors.fromHandler(e);
        }
    }

    /**
     * Durably adopts an epoch announced by a node.
     *
     * @return false if a higher epoch was already accepted
     * @throws StatusRuntimeException REFUSED (impossible), UNAVAILABLE (could not be made durable)
     */
    boolean adoptEpoch(Epoch epoch, PeerIdentity from) {
        requirePossible(epoch, from);
        try {
            epochGuard.observe(epoch);
            return true;
        } catch (StaleEpochException e) {
            return false;
        } catch (IOException e) {
            throw RpcErrors.unavailable(
                    "The epoch of the request could not be made durable: " + e.getMessage(),
                    "Repair the storage of the epoch file, then try again");
        }
    }

    /**
     * Checks the protocol, namespace and cluster, but not the epoch.
     *
     * @throws StatusRuntimeException WRONG_VERSION, REHEARSAL, UNAUTHORIZED (foreign cluster), REFUSED (malformed)
     */
    public static void requireCompatible(RequestContext context, UUID cluster, EpochNamespace namespace) {
        if (context.getProtocol() != WireCodec.PROTOCOL_VERSION) {
            throw RpcErrors.status(
                    ErrorDetail.Code.WRONG_VERSION,
                    "Refused protocol version %s: this program speaks version %s"
                            .formatted(context.getProtocol(), WireCodec.PROTOCOL_VERSION),
                    "Bring both programs to the same version");
        }
        if (context.getNamespace() != namespace) {
            throw RpcErrors.status(
                    ErrorDetail.Code.REHEARSAL,
                    "Refused an epoch of namespace %s: this service is of namespace %s, and its tokens are of another type"
                            .formatted(context.getNamespace(), namespace),
                    "A rehearsal talks to its own sandbox alone, and production never talks to one");
        }
        UUID from;
        try {
            from = WireCodec.uuid(context.getCluster(), "cluster id");
        } catch (FormatException e) {
            throw RpcErrors.fromHandler(e);
        }
        if (!from.equals(cluster)) {
            throw RpcErrors.status(
                    ErrorDetail.Code.UNAUTHORIZED,
                    "Refused a request for cluster " + from + ": this is cluster " + cluster,
                    "Connect to an endpoint of your own cluster");
        }
    }

    /** The highest epoch accepted. */
    public Epoch maxEpoch() {
        return epochGuard.max();
    }
}
