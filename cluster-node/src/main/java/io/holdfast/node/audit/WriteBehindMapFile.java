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
    private static final Duration SYNC_INTERVAL = Duration.ofMillis(200);

    private static final Duration RETRY_DELAY = Duration.ofSeconds(2);

    /** The file is compacted when it exceeds twice the live lines by this many. */
    private static final int COMPACTION_SLACK_LINES = 2_000;

    private final Path file;
    private final Map<String, String> lines;
    private final StringBuilder unwritten = new StringBuilder();
    private final Thread writer =
            Thread.ofPlatform().daemon().name("audit-spool").unstarted(this::run);
    private long changeCount = 1;
    private long writtenCount;
    private long linesInFile;
    private boolean needsRewrite = true;
    private boolean closed;
    private String problem = "";

    /** Replaces the file's contents with the given entries. */
    WriteBehindMapFile(Path file, Map<String, String> initial) {
        this.file = file;
        this.lines = new LinkedHashMap<>(initial);
        writer.start();
    }

    /** Reads the entries in insertion order, ignoring an incomplete last line. */
    static Map<String, String> read(Path file) throws IOException {
        Map<String, String> found = new LinkedHashMap<>();
        for (String line : AuditArchive.readLines(file, 128 << 20)) {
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
        recordChange(key, line);
    }

    synchronized void remove(String key) {
        lines.remove(key);
        recordChange(key, "");
    }

    private void recordChange(String key, String line) {
        needsRewrite |= ++linesInFile > 2L * lines.size() + COMPACTION_SLACK_LINES;
        if (!needsRewrite) {
            unwritten.append(key).append(' ').append(line).append('\n');
        }
        changeCount++;
        notifyAll();
    }

    /** Waits up to {@code timeout} for earlier changes to be written. Returns at once if the disk is failing. */
    synchronized void awaitWritten(Duration timeout) {
        long wanted = changeCount;
        long end = System.nanoTime() + timeout.toNanos();
        try {
            while (writtenCount < wanted && problem.isEmpty() && !closed && end - System.nanoTime() > 0) {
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
            while (awaitWork(Long.MAX_VALUE)) {
                try {
                    long due = System.nanoTime() + SYNC_INTERVAL.toNanos();
                    do {
                        write();
                    } while (due - System.nanoTime() > 0 && awaitWork(due - System.nanoTime()));
                    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
                        channel.force(false);
                    }
                } catch (IOException e) {
                    if (!shouldRetryAfter(e)) {
                        return;
                    }
                    Thread.sleep(RETRY_DELAY);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized boolean awaitWork(long withinNanos) throws InterruptedException {
        long began = System.nanoTime();
        while (writtenCount == changeCount && !closed && System.nanoTime() - began < withinNanos) {
            TimeUnit.NANOSECONDS.timedWait(this, withinNanos - (System.nanoTime() - began));
        }
        return writtenCount < changeCount;
    }

    private void write() throws IOException {
        boolean rewrite;
        long upTo;
        byte[] bytes;
        synchronized (this) {
            rewrite = needsRewrite;
            if (rewrite) {
                unwritten.setLength(0);
                lines.forEach((key, line) ->
                        unwritten.append(key).append(' ').append(line).append('\n'));
                linesInFile = lines.size();
            }
            bytes = unwritten.toString().getBytes(StandardCharsets.UTF_8);
            unwritten.setLength(0);
            unwritten.trimToSize();
            needsRewrite = false;
            upTo = changeCount;
        }
        if (rewrite) {
            Files.createDirectories(file.resolveSibling(""));
            DurableFile.writePrivate(file, bytes);
        } else {
            Files.write(file, bytes, StandardOpenOption.APPEND);
        }
        synchronized (this) {
            writtenCount = upTo;
            problem = "";
            notifyAll();
        }
    }

    private synchronized boolean shouldRetryAfter(IOException e) {
        if (problem.isEmpty()) {
            LOG.error("Cannot write {}; entries are queued in memory: {}", file, e.toString());
        }
        problem = e.toString();
        needsRewrite = true;
        changeCount++;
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
