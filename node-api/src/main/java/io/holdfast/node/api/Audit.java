package io.holdfast.node.api;

import io.holdfast.standard.Deed;

/**
 * Where a node notes what is no call of {@link NodeApi}, such as a log-in; calls are noted without it. Works while nobody
 * leads, sums floods of refusals, and never throws. Thread-safe.
 */
@FunctionalInterface
public interface Audit {
    /** Notes a deed that came from there. */
    void note(Deed deed, Origin origin);

    /** Notes a deed of the current request. */
    default void note(Deed deed) {
        note(deed, Origin.current());
    }
}
