package io.holdfast.node.api;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The part of {@link NodeApi} for two-person approval. While they are on, a call that destroys data or protection is refused with
 * {@link ApiException#isWaiting}, and kept. It is carried out when two people of a list have signed for it; who asks is
 * one of them if he is on that list. What changes something here must be signed.
 */
public interface ApprovalApi {
    /** The list and the requests, as the asked node knows them: all for who may approve, else the caller's own. */
    @Route("GET /approvals")
    Approvals approvals();

    /** Signs for a request, and carries it out if that was the last signature it needed. Where that fails, it waits on. */
    @Route(value = "POST /approvals/approve", patience = Route.Patience.LONG)
    Saved<Request> approve(Verdict verdict);

    /** Ends a request: one's own, or anybody's for who may approve. */
    @Route("POST /approvals/reject")
    Saved<Request> reject(Verdict verdict);

    /** Asks to switch four eyes on or off. Who asks for "on" and who approves it are the first two on the list. */
    @Route("POST /approvals/switch")
    Saved<Request> switchFourEyes(Switch wish);

    /** Asks to be put on the list, with the key that signs this. */
    @Route("POST /approvals/join")
    Saved<Request> joinFourEyes(Join wish);

    /**
     * A yes or a no.
     *
     * @param request its id
     * @param reason why, for the audit
     */
    record Verdict(UUID request, @Nullable String reason) {}

    /**
     * Whether four eyes are wanted.
     *
     * @param reason why, for who approves
     */
    record Switch(boolean on, @Nullable String reason) {}

    /**
     * The wish to be on the list.
     *
     * @param reason why, for who approves
     */
    record Join(@Nullable String reason) {}

    /**
     * How four eyes stand.
     *
     * @param people names of those on the list who are not revoked
     * @param requests those that wait, then the last that ended; the newest first
     */
    record Approvals(boolean on, List<String> people, List<Request> requests) {
        /** Copies the lists. */
        public Approvals {
            people = List.copyOf(people);
            requests = List.copyOf(requests);
        }

        /** Those that wait. */
        public List<Request> waiting() {
            return requests.stream().filter(r -> r.state() == State.WAITING).toList();
        }
    }

    /** Where a request stands. */
    enum State {
        /** For a signature, or two. */
        WAITING,
        /** Approved and carried out. */
        DONE,
        /** Somebody said no. */
        REJECTED,
        /** Nobody decided in time, or who asked was revoked. */
        LAPSED
    }

    /**
     * A request.
     *
     * @param what is asked for; goes on after "asks to"
     * @param harm what it would cost, a sentence each
     * @param details all that it would change, a line each; forgotten when it has ended
     * @param by who asks
     * @param reason in his words; may be empty
     * @param until when it lapses
     * @param signed names of those whose signature counts so far
     * @param outcome who ended it and why, in a sentence; empty while it waits
     * @param hindrance why the caller cannot approve it; absent when he can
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
        /** Copies the lists. */
        public Request {
            harm = List.copyOf(harm);
            details = List.copyOf(details);
            signed = List.copyOf(signed);
        }
    }
}
