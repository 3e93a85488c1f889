package io.holdfast.common;

/**
 * Receives alarms about what only an attacker or a broken program does. Whoever refuses such a thing raises an
 * alarm, beside the refusal itself. Thread-safe; never throws.
 */
@FunctionalInterface
public interface SecurityAlarms {
    /** A peer's certificate is not that of whom was dialled. */
    String WRONG_IDENTITY = "wrong-identity";

    /** An epoch that no change of the active site can have led to. */
    String IMPOSSIBLE_EPOCH = "impossible-epoch";

    /** An epoch from somebody who has none to give. */
    String FOREIGN_EPOCH = "foreign-epoch";

    /** A session with a storage without a ticket that allows it, or beyond what its ticket allows. */
    String TICKET = "ticket";

    /** What an agent has sent to be stored is no frame, or no frame that it may send so. */
    String NO_FRAME = "no-frame";

    /** A client has used up its budget of server time at a storage. */
    String BUSY = "busy";

    /** A request, by REST or gRPC, that is not for whoever sends it. */
    String REQUEST = "request";

    /** An outcome that is not what the storage has. */
    String FALSE_REPORT = "false-report";

    /**
     * Tells it.
     *
     * @param subject who did it: {@code client victim}, {@code node d1}, or the URI of a certificate
     * @param kind few words of small letters joined by hyphens, from a fixed set: what it was
     * @param message what happened, to which thing, for a person
     */
    void raise(String subject, String kind, String message);
}
