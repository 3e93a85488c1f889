package io.holdfast.node.console;

import io.micronaut.http.HttpRequest;
import java.util.Optional;

/** Resolves the signed-in user of a request. Asked at every request; may block. Thread-safe. */
public interface SessionResolver {
    /** Returns the request's user; empty without a valid session. */
    Optional<ConsoleUser> find(HttpRequest<?> request);
}
