package io.holdfast.grid;

import org.apache.ignite.IgniteLogger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs Ignite's messages at DEBUG or below: it warns, with a stack trace, of each closed connection, and of unused features.
 * {@link IgniteGrid} logs what operators need to know.
 */
final class IgniteLogBridge implements IgniteLogger {
    private static final Logger LOG = LoggerFactory.getLogger(IgniteLogBridge.class);

    @Override
    public IgniteLogger getLogger(Object category) {
        return this;
    }

    @Override
    public void trace(String message) {}

    @Override
    public void debug(String message) {}

    @Override
    public void info(String message) {
        LOG.trace("{}", message);
    }

    @Override
    public void warning(String message, @Nullable Throwable cause) {
        LOG.debug("{}", message, cause);
    }

    @Override
    public void error(String message, @Nullable Throwable cause) {
        LOG.debug("{}", message, cause);
    }

    @Override
    public boolean isTraceEnabled() {
        return false;
    }

    @Override
    public boolean isDebugEnabled() {
        return false;
    }

    @Override
    public boolean isInfoEnabled() {
        return LOG.isTraceEnabled();
    }

    /** In quiet mode, Ignite writes to standard output. */
    @Override
    public boolean isQuiet() {
        return false;
    }

    @Override
    public @Nullable String fileName() {
        return null;
    }
}
