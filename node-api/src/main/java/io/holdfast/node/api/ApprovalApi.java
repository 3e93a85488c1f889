package io.holdfast.node.api;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The part of {@link NodeApi} for two-person approval. While it is enabled, a call that destroys data or protection is stored and
 * refused with {@link ApiException#isWaiting}. It is executed once two listed approvers have signed it; a listed requester counts
 * as one. Calls that change approvals must be signed.
 */
public interface ApprovalApi {
    /** Returns the approvers and requests known to this node: all requests for approvers, otherwise the caller's own. */
    @Route("GET /approvals")
    Approvals approvals();

    /** Approves a request, and executes it if this was the last approval needed. If execution fails, it stays pending. */
    @Route(value = "POST /approvals/approve", patience = Route.Patience.LONG)
    Saved<Request> approve(Verdict verdict);

    /** Rejects a request: the caller's own, or any if the caller may approve. */
    @Route("POST /approvals/reject")
    Saved<Request> reject(Verdict verdict);

    /** Requests enabling or disabling two-person approval. On enabling, requester and approver become the first approvers. */
    @Route("POST /approvals/switch")
    Saved<Request> switchFourEyes(Switch wish);

    /** Requests adding the caller, with the key that signs this call, to the approvers. */
    @Route("POST /approvals/join")
    Saved<Request> joinFourEyes(Join wish);

    /**
     * An approval or a rejection.
     *
     * @param request its id
     * @param reason why, for the audit
     */
    record Verdict(UUID request, @Nullable String reason) {}

    /**
     * A request to enable or disable two-person approval.
     *
     * @param reason the justification, shown to the approver
     */
    record Switch(boolean on, @Nullable String reason) {}

    /**
     * A request to become an approver.
     *
     * @param reason the justification, shown to the approver
     */
    record Join(@Nullable String reason) {}

    /**
     * The status of two-person approval.
     *
     * @param people names of the approvers who are not revoked
     * @param requests pending requests, then recently closed ones; newest first
     */
    record Approvals(boolean on, List<String> people, List<Request> requests) {
        public Approvals {
            people = List.copyOf(people);
            requests = List.copyOf(requests);
        }

        /** The pending requests. */
        public List<Request> waiting() {
            return requests.stream().filter(r -> r.state() == State.WAITING).toList();
        }
    }

    /** The state of an approval request. */
    enum State {
        /** Awaiting one or two approvals. */
        WAITING,
        /** Approved and carried out. */
        DONE,
        /** Rejected or withdrawn. */
        REJECTED,
        /** Timed out, or the requester was revoked. */
        LAPSED
    }

    /**
     * An approval request.
     *
     * @param what the requested action, phrased to follow "asks to"
     * @param harm its risks, a sentence each
     * @param details all that it would change, a line each; cleared once it is closed
     * @param by the requester
     * @param reason the requester's justification; may be empty
     * @param until when it lapses
     * @param signed names of those whose signature counts so far
     * @param outcome who ended it and why, in a sentence; empty while it waits
     * @param hindrance why the caller cannot approve it; absent otherwise
     */
    record Request(
            UUID id,
            State state,
            String what,
            List<String> harm,
            List<String> details,
            String by,
            String reason,
            Moment asked,
            Moment until,
            List<String> signed,
            String outcome,
            @Nullable String hindrance) {
        public Request {
            harm = List.copyOf(harm);
            details = List.copyOf(details);
            signed = List.copyOf(signed);
        }
    }
}
