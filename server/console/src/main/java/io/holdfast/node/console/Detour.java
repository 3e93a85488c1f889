package io.holdfast.node.console;

import java.util.Optional;

/** A bean that sends people elsewhere before they get the page that they asked for. Thread-safe. */
public interface Detour {
    /** The path to go to instead; asked for each GET of a page by somebody who is signed in. */
    Optional<String> instead(Visit visit);
}
