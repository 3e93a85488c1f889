package io.holdfast.node.console;

import io.micronaut.http.HttpRequest;
import java.util.Optional;

/** Resolves the signed-in user of a request. Asked at every request; may block. Thread-safe. */
public interface SessionResolver {
    /** Whose request this is; empty without a session that is good now. */
    Optional<ConsoleUser> find(HttpRequest<?> request);
}
