package io.holdfast.node.audit;

import io.holdfast.node.access.CallPolicies;
import io.holdfast.node.access.CallPolicy.Audit;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Apis;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Origin;
import io.holdfast.node.api.Requests;
import io.holdfast.node.client.SentOn;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.Deed;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Audits each call by which a person changes something, whatever its outcome. The node that serves the call logs it; a forwarding
 * node does so only if it gets no response. So each call is logged once, and forwarding cannot hide it. Thread-safe.
 */
public final class AuditInterceptor {

    private static final int MAX_TRACKED_POLLS = 100;

    private final NodeApi delegate;
    private final AuditSpool spool;
    private final Supplier<ClusterState> clusterState;

    /** Verifications that are already audited. Callers repeat the request to poll for progress. */
    private final Set<List<Object>> auditedPolls = ConcurrentHashMap.newKeySet();

    private AuditInterceptor(NodeApi delegate, AuditSpool spool, Supplier<ClusterState> clusterState) {
        this.delegate = delegate;
        this.spool = spool;
        this.clusterState = clusterState;
    }

    /** Wraps the API so that its calls are audited. */
    public static NodeApi wrap(NodeApi node, AuditSpool spool, Supplier<ClusterState> clusterState) {
        return Apis.answering(new AuditInterceptor(node, spool, clusterState)::intercept);
    }

    private Object intercept(Apis.Call call) {
        Caller caller = Caller.current().orElse(null);
        if (caller == null
                || caller.isNode()
                || (caller.forwardedBy() != null && auditOf(call) == Audit.AT_FIRST_NODE)) {
            return call.on(delegate);
        }
        if (auditOf(call) == Audit.NEVER || auditOf(call) == Audit.IF_FORBIDDEN) {
            return invokeRead(call, caller);
        }
        if (!(call.argument() instanceof Requests.Verify verify)) {
            return invokeWrite(call, caller);
        }
        List<Object> poll = List.of(caller.id(), verify);
        Object answer = auditedPolls.contains(poll) ? call.on(delegate) : invokeWrite(call, caller);
        if (auditedPolls.size() >= MAX_TRACKED_POLLS) {
            auditedPolls.clear();
        }
        auditedPolls.add(poll);
        return answer;
    }

    private Object invokeRead(Apis.Call call, Caller caller) {
        try {
            return call.on(delegate);
        } catch (ApiException e) {
            if (e.isForbidden() && auditOf(call) == Audit.IF_FORBIDDEN) {
                spool.note(
                        AuditDescriptions.withFailure(AuditDescriptions.nameOnly(caller.id(), call), e),
                        origin(caller));
            }
            throw e;
        }
    }

    private Object invokeWrite(Apis.Call call, Caller caller) {
        List<Deed> events = describe(call, caller);
        Deed combined = AuditDescriptions.combine(events);
        boolean urgent = call.argument() instanceof Requests.Failover;
        AuditSpool.Draft draft = spool.begin(combined, origin(caller));
        if (!urgent) {
            spool.awaitWritten();
        }
        SentOn sentOn = new SentOn();
        List<Deed> outcome = List.of(combined.ended(Deed.Result.UNKNOWN, "broken off; see the node's log"));
        try {
            Object answer = sentOn.during(() -> call.on(delegate));
            outcome = events.stream()
                    .map(deed -> AuditDescriptions.withResponse(deed, answer))
                    .toList();
            return answer;
        } catch (RuntimeException e) {
            outcome = List.of(AuditDescriptions.withFailure(combined, e));
            throw e;
        } finally {
            spool.end(draft, sentOn.wasAnswered() && auditOf(call) != Audit.AT_FIRST_NODE ? List.of() : outcome);
            if (!urgent) {
                spool.awaitWritten();
            }
        }
    }

    private List<Deed> describe(Apis.Call call, Caller caller) {
        try {
            return AuditDescriptions.describeRequest(caller.id(), call, clusterState.get());
        } catch (RuntimeException e) {
            // Rejecting a malformed request is left to the service that handles it.
            return List.of(AuditDescriptions.nameOnly(caller.id(), call));
        }
    }

    private static Origin origin(Caller caller) {
        String from = caller.from();
        return from == null || !Origin.current().equals(Origin.NONE) ? Origin.current() : new Origin(from, "");
    }

    private static Audit auditOf(Apis.Call call) {
        return CallPolicies.of(call).audit();
    }
}
