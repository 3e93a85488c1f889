package io.holdfast.node.console;

import io.micronaut.http.HttpRequest;
import java.util.Optional;

/** Knows who is signed in. Asked at every request; may block. Thread-safe. */
public interface Sessions {
    /** Whose request this is; empty without a session that is good now. */
    Optional<Person> find(HttpRequest<?> request);
}
