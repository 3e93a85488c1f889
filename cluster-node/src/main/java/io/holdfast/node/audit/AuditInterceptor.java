package io.holdfast.node.audit;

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
    /**
     * Non-GET calls that are treated as reads: a package takes effect only when a statement names it, and an import is audited
     * at its start.
     */
    private static final Set<String> READS = Set.of("forecast", "uploadPackage", "reportImport");

    /** Reads that are audited when refused for lack of permission. */
    private static final Set<String> GUARDED = Set.of("ls", "changes", "frames", "auditPart");

    /** The read that gives a backup's key to whoever has the passphrase. It is audited like a restore. */
    private static final String OPENS = "sealedPiece";

    /** Calls that fan out to every node. Only the node that received the original call audits them. */
    private static final Set<String> AT_EVERY_NODE = Set.of("testAlert", "renewCertificates");

    private static final int MOST_POLLED = 100;

    private final NodeApi inner;
    private final AuditSpool spool;
    private final Supplier<ClusterState> record;

    /** Verifications that are already audited. Callers repeat the request to poll for progress. */
    private final Set<List<Object>> polled = ConcurrentHashMap.newKeySet();

    private AuditInterceptor(NodeApi inner, AuditSpool spool, Supplier<ClusterState> record) {
        this.inner = inner;
        this.spool = spool;
        this.record = record;
    }

    /** Wraps the API so that its calls are audited. */
    public static NodeApi around(NodeApi node, AuditSpool spool, Supplier<ClusterState> record) {
        return Apis.answering(new AuditInterceptor(node, spool, record)::answer);
    }

    private Object answer(Apis.Call call) {
        Caller caller = Caller.current().orElse(null);
        if (caller == null
                || caller.isNode()
                || (caller.forwardedBy() != null && AT_EVERY_NODE.contains(call.name()))) {
            return call.on(inner);
        }
        if ((call.route().startsWith("GET ") && !call.name().equals(OPENS))
                || READS.contains(call.name())) {
            return read(call, caller);
        }
        if (!(call.argument() instanceof Requests.Verify verify)) {
            return change(call, caller);
        }
        List<Object> poll = List.of(caller.id(), verify);
        Object answer = polled.contains(poll) ? call.on(inner) : change(call, caller);
        if (polled.size() >= MOST_POLLED) {
            polled.clear();
        }
        polled.add(poll);
        return answer;
    }

    private Object read(Apis.Call call, Caller caller) {
        try {
            return call.on(inner);
        } catch (ApiException e) {
            if (e.isForbidden() && GUARDED.contains(call.name())) {
                spool.note(
                        AuditDescriptions.thrown(
                                AuditDescriptions.bare(caller.id(), call.name()), e),
                        origin(caller));
            }
            throw e;
        }
    }

    private Object change(Apis.Call call, Caller caller) {
        List<Deed> asked = asked(call, caller);
        Deed whole = AuditDescriptions.together(asked);
        boolean hurries = call.argument() instanceof Requests.Failover;
        AuditSpool.Draft draft = spool.begin(whole, origin(caller));
        if (!hurries) {
            spool.await();
        }
        SentOn sentOn = new SentOn();
        List<Deed> outcome =
                List.of(whole.ended(Deed.Result.UNKNOWN, "broken off; see the node's log"));
        try {
            Object answer = sentOn.during(() -> call.on(inner));
            outcome = asked.stream().map(deed -> AuditDescriptions.answered(deed, answer)).toList();
            return answer;
        } catch (RuntimeException e) {
            outcome = List.of(AuditDescriptions.thrown(whole, e));
            throw e;
        } finally {
            spool.end(
                    draft,
                    sentOn.wasAnswered() && !AT_EVERY_NODE.contains(call.name())
                            ? List.of()
                            : outcome);
            if (!hurries) {
                spool.await();
            }
        }
    }

    private List<Deed> asked(Apis.Call call, Caller caller) {
        try {
            return AuditDescriptions.asked(caller.id(), call.name(), call.argument(), record.get());
        } catch (RuntimeException e) {
            // Rejecting a malformed request is left to the service that handles it.
            return List.of(AuditDescriptions.bare(caller.id(), call.name()));
        }
    }

    private static Origin origin(Caller caller) {
        String from = caller.from();
        return from == null || !Origin.current().equals(Origin.NONE)
                ? Origin.current()
                : new Origin(from, "");
    }
}
