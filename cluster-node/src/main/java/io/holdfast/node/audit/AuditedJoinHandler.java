package io.holdfast.node.audit;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Audit;
import io.holdfast.node.api.Origin;
import io.holdfast.node.rest.JoinHandler;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.Deed;
import io.holdfast.standard.Json;
import io.holdfast.transport.join.JoinRequest;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/** Audits each attempt to join with a token, and whether the token was valid. */
public record AuditedJoinHandler(JoinHandler delegate, Audit audit, Supplier<ClusterState> clusterState)
        implements JoinHandler {
    @Override
    public Optional<String> installScript(UUID invitation) {
        return delegate.installScript(invitation);
    }

    @Override
    public Json claim(JoinRequest request, String from) {
        String name = clusterState
                .get()
                .resource(request.invitation())
                .map(r -> r.resource().name())
                .orElse("");
        Deed deed = new Deed("(newcomer)", "use invitation", name, Deed.Result.DONE, "");
        Origin origin = new Origin(from, "");
        try {
            Json answer = delegate.claim(request, from);
            audit.note(deed, origin);
            return answer;
        } catch (ApiException e) {
            if (e.kind() != ApiException.Kind.UNAVAILABLE) { // a joining machine tries each node until it finds the
                // leader
                audit.note(AuditDescriptions.withFailure(deed, e), origin);
            }
            throw e;
        }
    }

    @Override
    public Json completeJoin(JoinRequest request) {
        return delegate.completeJoin(request);
    }
}
