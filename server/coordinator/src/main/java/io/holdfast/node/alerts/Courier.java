package io.holdfast.node.alerts;

import io.holdfast.standard.Resource;
import java.io.IOException;
import java.nio.file.Path;
import java.security.PrivateKey;

/** Takes letters to data owners, on the way of an alert. Thread-safe. */
public interface Courier {
    /**
     * Sends one, within a minute.
     *
     * @param to a mail address or a URL
     * @throws IOException for people, without a secret; also where the alert does not allow that address
     */
    void send(Resource alert, String to, OwnerLetter letter) throws IOException;

    /**
     * That of a node.
     *
     * @param data its data folder
     * @param key of its certificate
     */
    static Courier of(String self, Path data, PrivateKey key) {
        return new Channels(self, data, key, Channels.LIMIT)::deliver;
    }
}
