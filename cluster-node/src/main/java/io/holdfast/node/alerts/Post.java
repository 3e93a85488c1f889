package io.holdfast.node.alerts;

import io.holdfast.standard.Resource;
import java.io.IOException;
import java.util.Optional;

/** How letters leave a node. What it throws is for people, and has no secret in it. Thread-safe. */
interface Post {
    /** Looks whether this node has what an alert needs, without sending. @throws IOException saying what it lacks */
    void check(Resource alert) throws IOException;

    /**
     * Sends, within a minute.
     *
     * @return why some of its readers have not got it, while others have
     * @throws IOException when nobody is known to have it
     */
    Optional<String> send(Resource alert, Letter letter) throws IOException;
}
