package io.holdfast.node.client;

import java.util.function.Supplier;

/** Detects whether a node forwarded an operator's write and received a response. For one call, in one thread. */
public final class SentOn {
    private static final ScopedValue<SentOn> CURRENT = ScopedValue.newInstance();

    private boolean answered;

    /** Watches a call. */
    public <T> T during(Supplier<T> call) {
        return ScopedValue.where(CURRENT, this).call(call::get);
    }

    /** Whether another node has answered it, with a result or an error. */
    public boolean wasAnswered() {
        return answered;
    }

    /** Tells whoever watches that another node has answered. */
    public static void answered() {
        if (CURRENT.isBound()) {
            CURRENT.get().answered = true;
        }
    }
}
