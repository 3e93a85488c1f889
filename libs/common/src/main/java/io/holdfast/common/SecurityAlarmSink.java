package io.holdfast.common;

/**
 * Receives alarms about behaviour that indicates an attacker or a broken program. Code that refuses such a request also raises an
 * alarm. Thread-safe; never throws.
 */
@FunctionalInterface
public interface SecurityAlarmSink {
    /** A peer's certificate is not that of the expected peer. */
    String WRONG_IDENTITY = "wrong-identity";

    /** Alarm kind: a peer sent an epoch that no failover or switchover can have produced. */
    String IMPOSSIBLE_EPOCH = "impossible-epoch";

    /** Alarm kind: a peer announced an epoch without being entitled to. */
    String FOREIGN_EPOCH = "foreign-epoch";

    /** A storage session that has no valid ticket, or exceeds what its ticket allows. */
    String TICKET = "ticket";

    /** An agent uploaded something that is not a frame, or a frame that it may not send that way. */
    String NO_FRAME = "no-frame";

    /** A client has used up its budget of server time at a storage. */
    String BUSY = "busy";

    /** A REST or gRPC request that its sender may not make. */
    String REQUEST = "request";

    /** A reported outcome that contradicts the storage. */
    String FALSE_REPORT = "false-report";

    /**
     * Raises an alarm.
     *
     * @param subject the offender: {@code client victim}, {@code node d1}, or the URI of a certificate
     * @param kind a lower-case, hyphenated category from a fixed set
     * @param message a human-readable description
     */
    void raise(String subject, String kind, String message);
}
