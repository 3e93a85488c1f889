package io.holdfast.agent.piece;

import com.google.common.util.concurrent.Uninterruptibles;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Waits for a job's threads, and propagates their failure. */
public final class JobThreadJoiner {
    private JobThreadJoiner() {}

    /** Waits until a thread has ended. An interrupt does not end the wait, and is set again afterwards. */
    public static void join(Thread thread) {
        Uninterruptibles.joinUninterruptibly(thread);
    }

    /** Throws what another thread has caught; does nothing for null. */
    public static void rethrow(@Nullable Throwable failed) throws IOException {
        switch (failed) {
            case null -> {}
            case IOException e -> throw e;
            case RuntimeException e -> throw e;
            case Error e -> throw e;
            default -> throw new IllegalStateException(failed);
        }
    }
}
