package io.holdfast.node.api;

import java.util.function.Supplier;

/** A read that an open page makes again and again. It brings a node no work, so it does not end its rest. */
public final class Glance {
    private static final ScopedValue<Boolean> NOW = ScopedValue.newInstance();

    private Glance() {}

    /** Makes such a read. */
    public static <T> T at(Supplier<T> read) {
        return ScopedValue.where(NOW, true).call(read::get);
    }

    /** Whether this thread makes one, or reads for another node, which may do so for a page of its own. */
    public static boolean isCurrent() {
        return NOW.isBound() || Caller.current().filter(Caller::isNode).isPresent();
    }
}
