package io.holdfast.node.api;

import io.holdfast.standard.Deed;

/**
 * Records audit events other than {@link NodeApi} calls, which are audited automatically; for example, sign-ins. Works without a
 * leader, aggregates floods of refusals, and never throws. Thread-safe.
 */
@FunctionalInterface
public interface Audit {
    /** Records an audit event with the given origin. */
    void note(Deed deed, Origin origin);

    /** Records an audit event for the current request. */
    default void note(Deed deed) {
        note(deed, Origin.current());
    }
}
