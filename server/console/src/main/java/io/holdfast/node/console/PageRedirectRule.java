package io.holdfast.node.console;

import java.util.Optional;

/** A bean that redirects users before they get the requested page. Thread-safe. */
public interface PageRedirectRule {
    /** The path to go to instead; asked for each GET of a page by somebody who is signed in. */
    Optional<String> instead(ConsoleRequest visit);
}
