package io.holdfast.node.alerts;

import io.holdfast.standard.Resource;
import java.io.IOException;
import java.nio.file.Path;
import java.security.PrivateKey;

/** Sends messages to data owners over an alert's channel. Thread-safe. */
public interface OwnerMessageSender {
    /**
     * Sends one, within a minute.
     *
     * @param to a mail address or a URL
     * @throws IOException for people, without a secret; also where the alert does not allow that address
     */
    void send(Resource alert, String to, OwnerMessage letter) throws IOException;

    /**
     * That of a node.
     *
     * @param data its data folder
     * @param key of its certificate
     */
    static OwnerMessageSender of(String self, Path data, PrivateKey key) {
        return new MultiChannelAlertTransport(self, data, key, MultiChannelAlertTransport.LIMIT)
                ::deliver;
    }
}
