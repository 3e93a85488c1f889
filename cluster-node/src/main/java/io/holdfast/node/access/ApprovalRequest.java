package io.holdfast.node.access;

import io.holdfast.node.api.ApprovalApi.State;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Rights;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * An approval request: the typed view of a resource of type {@code approval}. Only the leader writes one.
 *
 * @param version of the resource that it was read from
 * @param call the name of a method of {@link NodeApi}, or {@link #ENABLE_CALL}, {@link #DISABLE_CALL} or {@link #JOIN_CALL}
 * @param argument of that method, as JSON
 * @param rights the requester's, with which the call is executed
 * @param signers the requester, then the approvers
 * @param state never LAPSED: that is derived from the time
 */
record ApprovalRequest(
        UUID id,
        long version,
        String call,
        String argument,
        ApprovalReason danger,
        Rights rights,
        Instant requestedAt,
        List<Approver> signers,
        State state,
        String outcome) {
    static final String ENABLE_CALL = "four eyes on";
    static final String DISABLE_CALL = "four eyes off";
    static final String JOIN_CALL = "four eyes join";

    static ApprovalRequest of(VersionedResource stored) {
        JsonView info = Json.strings(stored.resource().info()).view();
        return new ApprovalRequest(
                stored.resource().id(),
                stored.version(),
                info.string("call"),
                info.string("argument"),
                new ApprovalReason(
                        info.string("what"),
                        info.string("harm").lines().toList(),
                        info.string("details").lines().toList(),
                        info.string("reason")),
                Rights.parse(info.string("rights")),
                Instant.parse(info.string("asked")),
                Approver.parse(info.string("signers")),
                State.valueOf(info.string("state")),
                info.string("outcome"));
    }

    /** Returns the command that stores this request. The command fails if the request was modified since it was read. */
    StateCommand.PutResource toCommand() {
        Map<String, String> info = new HashMap<>();
        info.put("call", call);
        info.put("argument", argument);
        info.put("what", danger.action());
        info.put("harm", String.join("\n", danger.harm()));
        info.put("details", String.join("\n", danger.details()));
        info.put("reason", danger.reason());
        info.put("rights", rights.toString());
        info.put("asked", requestedAt.toString());
        info.put("signers", Approver.format(signers));
        info.put("state", state.name());
        info.put("outcome", outcome);
        return new StateCommand.PutResource(
                new Resource(id, "", "", id.toString(), Resource.Type.APPROVAL, info, Optional.empty(), Map.of()),
                version);
    }

    Approver requester() {
        return signers.getFirst();
    }

    ApprovalRequest signedBy(Approver signer) {
        return new ApprovalRequest(
                id,
                version,
                call,
                argument,
                danger,
                rights,
                requestedAt,
                Stream.concat(signers.stream(), Stream.of(signer)).distinct().toList(),
                state,
                outcome);
    }

    /** Returns a copy in a final state, without the argument and details, which may be large. */
    ApprovalRequest ended(State finalState, String outcomeText) {
        return new ApprovalRequest(
                id,
                version,
                call,
                "",
                new ApprovalReason(danger.action(), danger.harm(), List.of(), danger.reason()),
                rights,
                requestedAt,
                signers,
                finalState,
                outcomeText);
    }
}
