package io.holdfast.node.api;

import java.util.function.Supplier;

/** Marks a read as background polling by an open web page, so that it does not wake an idle node. */
public final class Glance {
    private static final ScopedValue<Boolean> POLLING = ScopedValue.newInstance();

    private Glance() {}

    /** Runs a read as a poll. */
    public static <T> T at(Supplier<T> read) {
        return ScopedValue.where(POLLING, true).call(read::get);
    }

    /** Whether this thread runs a poll, or reads for another node, which may be polling. */
    public static boolean isCurrent() {
        return POLLING.isBound() || Caller.current().filter(Caller::isNode).isPresent();
    }
}
