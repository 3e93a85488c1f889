package io.holdfast.node.service.status;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import io.holdfast.common.ErrorText;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Keeps the end of a node's stderr in two files of its data folder. A node may not read the journal, and a copy in memory would
 * lack what led to its last restart. A thread of its own writes them, so that a hung or full disk never blocks one that logs.
 * Thread-safe.
 */
public final class RecentLog {
    static final int MAX_FILE_BYTES = 2 << 20;
    private static final Duration FLUSH_TIMEOUT = Duration.ofSeconds(2);

    private final Path file;
    private final Path older;
    private final Semaphore freeQueueBytes = new Semaphore(MAX_FILE_BYTES);
    private final ExecutorService writer = Executors.newSingleThreadExecutor(
            Thread.ofPlatform().daemon().name("log").factory());
    private volatile Optional<String> gap = Optional.empty();

    public RecentLog(Path dataFolder) {
        file = dataFolder.resolve("node.log");
        older = dataFolder.resolve("node.log.1");
    }

    /** Returns a stream that writes to {@code stderr} and to this log. */
    public OutputStream tee(OutputStream stderr) {
        return new OutputStream() {
            @Override
            public void write(int oneByte) throws IOException {
                write(new byte[] {(byte) oneByte});
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                enqueue(Arrays.copyOfRange(bytes, offset, offset + length));
                stderr.write(bytes, offset, length);
            }

            @Override
            public void flush() throws IOException {
                stderr.flush();
            }
        };
    }

    private void enqueue(byte[] bytes) {
        if (!freeQueueBytes.tryAcquire(bytes.length)) {
            gap = Optional.of("the disk was too slow");
            return;
        }
        writer.execute(() -> {
            try {
                append(bytes);
            } catch (IOException e) {
                gap = Optional.of(ErrorText.of(e));
            } finally {
                freeQueueBytes.release(bytes.length);
            }
        });
    }

    private synchronized void append(byte[] bytes) throws IOException {
        if (file.toFile().length() + bytes.length > MAX_FILE_BYTES) {
            Files.move(file, older, StandardCopyOption.REPLACE_EXISTING);
        }
        var ownerOnly = PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
        try (OutputStream out =
                Channels.newOutputStream(Files.newByteChannel(file, Set.of(CREATE, APPEND), ownerOnly))) {
            out.write(bytes);
        }
    }

    /** Waits briefly until all that was logged is in the files, and returns whether it is. */
    public boolean flush() {
        try {
            writer.submit(() -> {}).get(FLUSH_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        } catch (ExecutionException | TimeoutException e) {
            return false;
        }
    }

    /** Returns the log, oldest line first. */
    String read() throws IOException {
        if (!flush()) {
            throw new IOException("the disk of " + file + " does not respond");
        }
        synchronized (this) {
            return textOf(older) + textOf(file);
        }
    }

    private static String textOf(Path file) throws IOException {
        try {
            return new String(Files.readAllBytes(file), UTF_8);
        } catch (NoSuchFileException _) {
            return "";
        }
    }

    /** Returns why lines were last dropped since this process started, if any were. */
    Optional<String> gap() {
        return gap;
    }
}
