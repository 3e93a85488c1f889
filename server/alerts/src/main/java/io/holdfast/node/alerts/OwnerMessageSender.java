package io.holdfast.node.alerts;

import io.holdfast.standard.Resource;
import java.io.IOException;
import java.nio.file.Path;
import java.security.PrivateKey;

/** Sends messages to data owners over an alert's channel. Thread-safe. */
public interface OwnerMessageSender {
    /**
     * Sends a message, blocking for at most a minute.
     *
     * @param to a mail address or a URL
     * @throws IOException if sending fails or the alert does not allow the address; the text is user-facing and contains no
     *     secret
     */
    void send(Resource alert, String to, OwnerMessage message) throws IOException;

    /**
     * Creates a node's sender.
     *
     * @param key the private key of the node's certificate
     */
    static OwnerMessageSender of(String nodeId, Path dataFolder, PrivateKey key) {
        return new MultiChannelAlertTransport(nodeId, dataFolder, key, MultiChannelAlertTransport.SEND_TIMEOUT)
                ::sendToOwner;
    }
}
