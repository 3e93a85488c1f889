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
 * Checks a request's context first: known protocol, own namespace, same cluster, and no lower epoch than one accepted before. The
 * namespace comes before any epoch is looked at: a rehearsal's token is refused by its type, however high it is. Thread-safe.
 *
 * <table>
 * <caption>A higher epoch than the one obeyed here</caption>
 * <tr><th>from</th><th>is</th></tr>
 * <tr><td>a node; in a rehearsal its sandbox</td><td>obeyed, durably, before anything else is done</td></tr>
 * <tr><td>a storage, an operator</td><td>not obeyed; the request is served</td></tr>
 * <tr><td>an agent, a portal</td><td>refused, with an alarm: they have theirs from a node, which has told
 * this process, too ({@link JobTickets})</td></tr>
 * <tr><td>anybody, {@linkplain Epoch#mayFollow impossible}</td><td>refused, with an alarm</td></tr>
 * </table>
 */
public final class RequestContextCheck {
    private static final Set<String> FOLLOWERS = Set.of(PeerIdentity.AGENT, PeerIdentity.PORTAL);

    private final UUID cluster;
    private final EpochGuard guard;
    private final SecurityAlarmSink alarms;
    private final EpochNamespace namespace;

    /** Checks production's requests for one cluster and one guard. */
    public RequestContextCheck(UUID cluster, EpochGuard guard, SecurityAlarmSink alarms) {
        this(cluster, guard, alarms, EpochNamespace.PRODUCTION);
    }

    /** Checks requests of a namespace; the guard is one of that namespace. */
    public RequestContextCheck(
            UUID cluster, EpochGuard guard, SecurityAlarmSink alarms, EpochNamespace namespace) {
        this.cluster = cluster;
        this.guard = guard;
        this.alarms = alarms;
        this.namespace = namespace;
    }

    /**
     * A context that passed.
     *
     * @param epoch of the sender
     * @param stale true when a higher epoch has been accepted (only {@link #acceptStale} gives this)
     * @param operation the sender's operation id; all zeros when it gave none
     */
    public record Accepted(Epoch epoch, boolean stale, UUID operation) {}

    /**
     * Accepts the context of a request that must not be of a lower epoch.
     *
     * @throws StatusRuntimeException STALE_EPOCH, REHEARSAL (another namespace), UNAUTHORIZED (foreign
     *     cluster), WRONG_VERSION, REFUSED (malformed, or an epoch that is not the sender's to give),
     *     UNAVAILABLE (the epoch could not be made durable)
     */
    public Accepted accept(RequestContext context) {
        Accepted accepted = acceptStale(context);
        if (accepted.stale()) {
            throw RpcErrors.fromHandler(new StaleEpochException(accepted.epoch(), guard.max()));
        }
        return accepted;
    }

    /**
     * Accepts also a lower epoch: for requests that are harmless in any (to describe, to read, to put
     * chunks).
     */
    public Accepted acceptStale(RequestContext context) {
        requireFitting(context, cluster, namespace);
        try {
            UUID operation =
                    context.getOperation().isEmpty()
                            ? new UUID(0, 0)
                            : WireCodec.uuid(context.getOperation(), "operation id");
            Epoch epoch = Epoch.decode(context.getEpoch());
            if (epoch.compareTo(guard.max()) > 0) {
                return new Accepted(epoch, higher(epoch), operation);
            }
            return new Accepted(epoch, epoch.compareTo(guard.max()) < 0, operation);
        } catch (FormatException e) {
            throw RpcErrors.fromHandler(e);
        }
    }

    /** @return whether a still higher one was accepted meanwhile */
    private boolean higher(Epoch epoch) {
        PeerIdentity peer = PeerIdentity.current();
        if (peer.role().equals(speaker(namespace))) {
            return !obey(epoch, peer);
        }
        requirePossible(epoch, peer);
        if (FOLLOWERS.contains(peer.role())) {
            String message =
                    "Refused epoch "
                            + epoch
                            + " from "
                            + peer
                            + ": "
                            + guard.max()
                            + " is obeyed here, and epochs come from nodes alone";
            alarms.raise(peer.uri(), SecurityAlarmSink.FOREIGN_EPOCH, message);
            throw RpcErrors.refused(message, "Take the epoch of the order that a node gave");
        }
        return false;
    }

    /** Whose epochs are accepted in a namespace. */
    static String speaker(EpochNamespace namespace) {
        return namespace == EpochNamespace.DRILL ? PeerIdentity.REHEARSAL : PeerIdentity.NODE;
    }

    private void requirePossible(Epoch epoch, PeerIdentity from) {
        try {
            guard.requirePossible(epoch);
        } catch (ImpossibleEpochException e) {
            alarms.raise(
                    from.uri(), SecurityAlarmSink.IMPOSSIBLE_EPOCH, String.valueOf(e.getMessage()));
            throw RpcErrors.fromHandler(e);
        }
    }

    /**
     * Obeys an epoch that a node has given, durably.
     *
     * @param from that node
     * @return false when a higher one was accepted before
     * @throws StatusRuntimeException REFUSED (impossible), UNAVAILABLE (could not be made durable)
     */
    boolean obey(Epoch epoch, PeerIdentity from) {
        requirePossible(epoch, from);
        try {
            guard.observe(epoch);
            return true;
        } catch (StaleEpochException e) {
            return false;
        } catch (IOException e) {
            throw RpcErrors.status(
                    ErrorDetail.Code.UNAVAILABLE,
                    "The epoch of the request could not be made durable: " + e.getMessage(),
                    "Repair the storage of the epoch file, then try again",
                    null);
        }
    }

    /**
     * Checks all but the epoch, for a receiver that obeys none.
     *
     * @throws StatusRuntimeException WRONG_VERSION, REHEARSAL, UNAUTHORIZED (foreign cluster), REFUSED
     *     (malformed)
     */
    public static void requireFitting(
            RequestContext context, UUID cluster, EpochNamespace namespace) {
        if (context.getProtocol() != WireCodec.PROTOCOL) {
            throw RpcErrors.status(
                    ErrorDetail.Code.WRONG_VERSION,
                    "Refused protocol version "
                            + context.getProtocol()
                            + ": this program speaks version "
                            + WireCodec.PROTOCOL,
                    "Bring both programs to the same version",
                    null);
        }
        if (context.getNamespace() != namespace) {
            throw RpcErrors.status(
                    ErrorDetail.Code.REHEARSAL,
                    "Refused an epoch of namespace "
                            + context.getNamespace()
                            + ": this service is of namespace "
                            + namespace
                            + ", and its tokens are of another type",
                    "A rehearsal talks to its own sandbox alone, and production never talks to one",
                    null);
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
                    "Connect to an endpoint of your own cluster",
                    null);
        }
    }

    /** The highest epoch accepted. */
    public Epoch maxEpoch() {
        return guard.max();
    }
}
