package io.holdfast.node.alerts;

import io.holdfast.standard.Resource;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Delivers alert messages from a node. Exception messages are user-facing and contain no secrets. Thread-safe. */
interface AlertTransport {
    /** Looks whether this node has what an alert needs, without sending. @throws IOException saying what it lacks */
    void check(Resource alert) throws IOException;

    /**
     * Sends, within a minute.
     *
     * @throws IOException when nobody is known to have it
     */
    Delivery send(Resource alert, ChannelMessage message) throws IOException;

    /**
     * The outcome of a message that at least one recipient has got.
     *
     * @param refusal names the recipients who were refused for good
     * @param deferred the recipients for whom the mail server asks for another try
     */
    record Delivery(Optional<String> refusal, List<String> deferred) {
        static final Delivery COMPLETE = new Delivery(Optional.empty(), List.of());
    }
}
