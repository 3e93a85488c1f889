package io.holdfast.transport.tls;

import java.util.List;
import java.util.function.Consumer;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.slf4j.LoggerFactory;

/**
 * Routes gRPC's log into ours. gRPC logs a stack trace for each bad frame from a peer; this reduces it to one line, rate-limited by
 * {@link RefusalLogger}.
 */
final class GrpcLogBridge extends Handler {
    private static final org.slf4j.Logger log = LoggerFactory.getLogger(GrpcLogBridge.class);

    /** The loggers of gRPC and of Ratis's shaded copy. Strongly referenced, since the JDK discards unreferenced loggers. */
    private static final List<Logger> LOGGERS =
            List.of(Logger.getLogger("io.grpc"), Logger.getLogger("org.apache.ratis.thirdparty.io.grpc"));

    private final Consumer<String> lineSink;

    GrpcLogBridge(Consumer<String> lineSink) {
        this.lineSink = lineSink;
    }

    /** Replaces the default handler, which writes everything to standard error. */
    static void install() {
        GrpcLogBridge handler = new GrpcLogBridge(new RefusalLogger(log, System::nanoTime)::warn);
        for (Logger logger : LOGGERS) {
            logger.setUseParentHandlers(false);
            logger.addHandler(handler);
        }
    }

    @Override
    public void publish(LogRecord record) {
        if (record.getLevel().intValue() < Level.INFO.intValue()) {
            return;
        }
        Throwable thrown = record.getThrown();
        StringBuilder line = new StringBuilder("gRPC: ").append(record.getMessage());
        if (thrown != null) {
            line.append(": ").append(thrown);
            if (thrown.getStackTrace().length > 0) {
                line.append(" at ").append(thrown.getStackTrace()[0]);
            }
            log.debug("gRPC: {}", record.getMessage(), thrown);
        }
        lineSink.accept(line.toString());
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
}
