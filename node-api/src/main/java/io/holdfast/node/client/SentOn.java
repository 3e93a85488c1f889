package io.holdfast.node.client;

import java.util.function.Supplier;

/** Detects whether a node forwarded an operator's write and received a response. For one call, in one thread. */
public final class SentOn {
    private static final ScopedValue<SentOn> CURRENT = ScopedValue.newInstance();

    private boolean answered;

    /** Runs the call while tracking whether it is forwarded and answered. */
    public <T> T during(Supplier<T> call) {
        return ScopedValue.where(CURRENT, this).call(call::get);
    }

    /** Whether another node responded to the forwarded call, with a result or an error. */
    public boolean wasAnswered() {
        return answered;
    }

    /** Records in the current thread's tracker, if any, that another node has responded. */
    public static void answered() {
        if (CURRENT.isBound()) {
            CURRENT.get().answered = true;
        }
    }
}
