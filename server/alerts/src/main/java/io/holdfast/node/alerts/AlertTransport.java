package io.holdfast.node.alerts;

import io.holdfast.standard.Resource;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Delivers alert messages from a node. Exception messages are user-facing and contain no secrets. Thread-safe. */
interface AlertTransport {
    /**
     * Checks that this node has what the alert needs, without sending.
     *
     * @throws IOException naming what is missing
     */
    void check(Resource alert) throws IOException;

    /**
     * Sends a message, blocking for at most a minute.
     *
     * @throws IOException if no recipient is known to have received it
     */
    Delivery send(Resource alert, ChannelMessage message) throws IOException;

    /**
     * The outcome of a message that reached at least one recipient.
     *
     * @param refusal names the recipients that were permanently rejected
     * @param deferred the recipients for which the mail server asks for a retry
     */
    record Delivery(Optional<String> refusal, List<String> deferred) {
        static final Delivery COMPLETE = new Delivery(Optional.empty(), List.of());
    }
}
