package io.holdfast.node.console;

import java.util.Optional;

/** A bean that redirects users before they get the requested page. Thread-safe. */
public interface PageRedirectRule {
    /** Returns the path to redirect to, if any. Called for each page GET by a signed-in user. */
    Optional<String> redirectPath(ConsoleRequest request);
}
