package io.holdfast.common.config;

import java.io.IOException;

/** The implementation of {@code holdfast portal}. Found by {@link java.util.ServiceLoader}. */
public interface PortalRunner {
    /**
     * Runs the portal until it is stopped.
     *
     * @throws IOException with a message for the user if it cannot start
     */
    void run(PortalConfig config) throws IOException, InterruptedException;
}
