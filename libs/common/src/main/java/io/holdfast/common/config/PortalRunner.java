package io.holdfast.common.config;

import java.io.IOException;

/** The implementation of {@code holdfast portal}. Found by {@link java.util.ServiceLoader}. */
public interface PortalRunner {
    /**
     * Runs a portal until it is told to end.
     *
     * @throws IOException when it could not start: the message says what, to which thing, what next
     */
    void run(PortalConfig config) throws IOException, InterruptedException;
}
