package io.holdfast.chaos.kit;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.FileAppender;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A server or agent in this JVM, which a test handles like a process. It has no pid, so it cannot be paused, and destroying it
 * is an orderly stop. Programs share threads, so the log has the lines of all that ran during its life.
 */
final class EmbeddedProgram extends Process {
    private static final Logger LOG = LoggerFactory.getLogger(EmbeddedProgram.class);
    private static final int EXIT_FAILED = 1;
    private static final int EXIT_FATAL = 70;
    private static final int EXIT_STOPPED = 143;

    private final CompletableFuture<Integer> stop = new CompletableFuture<>();
    private final Thread main;
    private volatile int exit = EXIT_FAILED;

    /** Starts a program, which calls {@code fatal} where its process would halt. */
    interface Startup {
        AutoCloseable start(Consumer<String> fatal) throws Exception;
    }

    EmbeddedProgram(String name, Path log, Startup startup) {
        LoggerContext logging = (LoggerContext) LoggerFactory.getILoggerFactory();
        FileAppender<ILoggingEvent> appender = appender(logging, log);
        logging.getLogger("io.holdfast").setLevel(Level.INFO);
        logging.getLogger(Logger.ROOT_LOGGER_NAME).addAppender(appender);
        main = Thread.ofPlatform().daemon().name(name).start(() -> {
            run(name, startup);
            logging.getLogger(Logger.ROOT_LOGGER_NAME).detachAppender(appender);
            appender.stop();
        });
    }

    private void run(String name, Startup startup) {
        Consumer<String> fatal = why -> {
            LOG.error("{} ends: {}", name, why);
            stop.complete(EXIT_FATAL);
        };
        LOG.info("{} starts", name);
        try (var _ = startup.start(fatal)) {
            LOG.info("{} runs", name);
            exit = stop.join();
            LOG.info("{} stops", name);
        } catch (Exception e) {
            LOG.error("{} failed", name, e);
        }
        LOG.info("{} has ended", name);
    }

    private static FileAppender<ILoggingEvent> appender(LoggerContext logging, Path log) {
        PatternLayoutEncoder encoder = new PatternLayoutEncoder();
        encoder.setContext(logging);
        encoder.setPattern("%d{HH:mm:ss.SSS} %-5level [%thread] %logger{0} %msg%n%ex{short}");
        encoder.start();
        FileAppender<ILoggingEvent> appender = new FileAppender<>();
        appender.setContext(logging);
        appender.setName(log.toString());
        appender.setFile(log.toString());
        appender.setEncoder(encoder);
        appender.start();
        return appender;
    }

    @Override
    public void destroy() {
        stop.complete(EXIT_STOPPED);
    }

    @Override
    public int waitFor() throws InterruptedException {
        main.join();
        return exit;
    }

    @Override
    public int exitValue() {
        if (main.isAlive()) {
            throw new IllegalThreadStateException(main.getName() + " runs");
        }
        return exit;
    }

    @Override
    public long pid() {
        throw new UnsupportedOperationException(
                main.getName() + " runs in the test's JVM; name it among the real processes");
    }

    @Override
    public OutputStream getOutputStream() {
        return OutputStream.nullOutputStream();
    }

    @Override
    public InputStream getInputStream() {
        return InputStream.nullInputStream();
    }

    @Override
    public InputStream getErrorStream() {
        return InputStream.nullInputStream();
    }
}
