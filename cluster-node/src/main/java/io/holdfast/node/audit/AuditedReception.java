package io.holdfast.node.audit;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Audit;
import io.holdfast.node.api.Origin;
import io.holdfast.node.rest.Reception;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.Deed;
import io.holdfast.standard.Json;
import io.holdfast.transport.join.Knock;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/** Notes who comes with a token, and whether it was good. */
public record AuditedReception(Reception inner, Audit audit, Supplier<ClusterState> record)
        implements Reception {
    @Override
    public Optional<String> script(UUID invitation) {
        return inner.script(invitation);
    }

    @Override
    public Json claim(Knock knock, String from) {
        String name =
                record.get().resource(knock.invitation()).map(r -> r.resource().name()).orElse("");
        Deed deed = new Deed("(newcomer)", "use invitation", name, Deed.Result.DONE, "");
        Origin origin = new Origin(from, "");
        try {
            Json answer = inner.claim(knock, from);
            audit.note(deed, origin);
            return answer;
        } catch (ApiException e) {
            if (e.kind()
                    != ApiException.Kind
                            .UNAVAILABLE) { // a newcomer tries each node, until one leads
                audit.note(Deeds.thrown(deed, e), origin);
            }
            throw e;
        }
    }

    @Override
    public Json done(Knock knock) {
        return inner.done(knock);
    }
}
