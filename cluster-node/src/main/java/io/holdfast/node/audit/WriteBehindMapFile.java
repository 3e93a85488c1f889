package io.holdfast.node.audit;

import io.holdfast.common.DurableFile;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A small persistent map of text lines. A background thread appends changes as {@code KEY LINE}, or {@code KEY} and a space for a
 * removal, so a full or stalled disk blocks no caller. Thread-safe.
 */
final class WriteBehindMapFile implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(WriteBehindMapFile.class);

    /** Written data survives a process crash immediately, and a power loss after this interval. */
    private static final Duration SYNC = Duration.ofMillis(200);

    private static final Duration RETRY = Duration.ofSeconds(2);

    /** The file is compacted when it exceeds twice the live lines by this many. */
    private static final int SLACK = 2_000;

    private final Path file;
    private final Map<String, String> lines;
    private final StringBuilder unwritten = new StringBuilder();
    private final Thread writer =
            Thread.ofPlatform().daemon().name("audit-spool").unstarted(this::run);
    private long changes = 1;
    private long written;
    private long inFile;
    private boolean anew = true;
    private boolean closed;
    private String problem = "";

    /** Replaces the file's contents with the given entries. */
    WriteBehindMapFile(Path file, Map<String, String> first) {
        this.file = file;
        this.lines = new LinkedHashMap<>(first);
        writer.start();
    }

    /** Reads the entries in insertion order, ignoring an incomplete last line. */
    static Map<String, String> read(Path file) throws IOException {
        Map<String, String> found = new LinkedHashMap<>();
        for (String line : AuditArchive.lines(file, 128 << 20)) {
            String[] parts = line.split(" ", 2);
            if (parts.length == 2 && parts[1].isEmpty()) {
                found.remove(parts[0]);
            } else {
                found.put(parts[0], parts[parts.length - 1]);
            }
        }
        return found;
    }

    synchronized void put(String key, String line) {
        lines.put(key, line);
        changed(key, line);
    }

    synchronized void remove(String key) {
        lines.remove(key);
        changed(key, "");
    }

    private void changed(String key, String line) {
        anew |= ++inFile > 2L * lines.size() + SLACK;
        if (!anew) {
            unwritten.append(key).append(' ').append(line).append('\n');
        }
        changes++;
        notifyAll();
    }

    /** Waits up to {@code timeout} for earlier changes to be written. Returns at once if the disk is failing. */
    synchronized void await(Duration patience) {
        long wanted = changes;
        long end = System.nanoTime() + patience.toNanos();
        try {
            while (written < wanted
                    && problem.isEmpty()
                    && !closed
                    && end - System.nanoTime() > 0) {
                TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns why the file cannot be written, or an empty string. */
    synchronized String problem() {
        return problem;
    }

    private void run() {
        try {
            while (hasWork(Long.MAX_VALUE)) {
                try {
                    long due = System.nanoTime() + SYNC.toNanos();
                    do {
                        write();
                    } while (due - System.nanoTime() > 0 && hasWork(due - System.nanoTime()));
                    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
                        channel.force(false);
                    }
                } catch (IOException e) {
                    if (!goesOnAfter(e)) {
                        return;
                    }
                    Thread.sleep(RETRY);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized boolean hasWork(long withinNanos) throws InterruptedException {
        long began = System.nanoTime();
        while (written == changes && !closed && System.nanoTime() - began < withinNanos) {
            TimeUnit.NANOSECONDS.timedWait(this, withinNanos - (System.nanoTime() - began));
        }
        return written < changes;
    }

    private void write() throws IOException {
        boolean whole;
        long upTo;
        byte[] bytes;
        synchronized (this) {
            whole = anew;
            if (whole) {
                unwritten.setLength(0);
                lines.forEach(
                        (key, line) -> unwritten.append(key).append(' ').append(line).append('\n'));
                inFile = lines.size();
            }
            bytes = unwritten.toString().getBytes(StandardCharsets.UTF_8);
            unwritten.setLength(0);
            unwritten.trimToSize();
            anew = false;
            upTo = changes;
        }
        if (whole) {
            Files.createDirectories(file.resolveSibling(""));
            DurableFile.writePrivate(file, bytes);
        } else {
            Files.write(file, bytes, StandardOpenOption.APPEND);
        }
        synchronized (this) {
            written = upTo;
            problem = "";
            notifyAll();
        }
    }

    private synchronized boolean goesOnAfter(IOException e) {
        if (problem.isEmpty()) {
            LOG.error("Cannot write {}; entries are queued in memory: {}", file, e.toString());
        }
        problem = e.toString();
        anew = true;
        changes++;
        notifyAll();
        return !closed;
    }

    /** Flushes pending changes and stops the writer. */
    @Override
    public void close() {
        synchronized (this) {
            closed = true;
            notifyAll();
        }
        try {
            writer.join(Duration.ofSeconds(5));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
