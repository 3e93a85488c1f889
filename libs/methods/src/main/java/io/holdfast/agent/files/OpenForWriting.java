package io.holdfast.agent.files;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.holdfast.chunk.ManifestEntry;
import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the files that processes have open or mapped for writing, whose changes the kernel may not report. Thread-safe. */
final class OpenForWriting {

    /** The search pauses this many times as long as it takes, which keeps it at a 200th of a core. */
    private static final int PAUSE_FACTOR = 200;

    /** See {@code proc_pid_maps(5)}. */
    private static final Pattern SHARED_MAPPING = Pattern.compile("\\S+ .w.s \\S+ \\S+ \\S+ +(/.*)");

    private Map<String, Boolean> found = Map.of();
    private long nextSearchNanos = System.nanoTime();

    /** Returns whether each is mapped, by its absolute path with one char for each byte. */
    synchronized Map<String, Boolean> files() {
        long began = System.nanoTime();
        if (began - nextSearchNanos >= 0) {
            Map<String, Boolean> files = new HashMap<>();
            ProcessHandle.allProcesses()
                    .filter(process -> !process.equals(ProcessHandle.current()))
                    .forEach(process -> search(Path.of("/proc", Long.toString(process.pid())), files));
            found = files;
            nextSearchNanos = began + PAUSE_FACTOR * (System.nanoTime() - began);
        }
        return found;
    }

    private static void search(Path process, Map<String, Boolean> files) {
        try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(process.resolve("fd"));
                Stream<String> maps = Files.lines(process.resolve("maps"), ISO_8859_1)) {
            maps.filter(line -> line.contains("s "))
                    .map(SHARED_MAPPING::matcher)
                    .filter(Matcher::matches)
                    .forEach(mapping -> files.put(mapping.group(1), true));
            descriptors.forEach(
                    link -> writtenFile(PathBytes.of(link)).ifPresent(file -> files.putIfAbsent(file, false)));
        } catch (IOException | UncheckedIOException | DirectoryIteratorException e) {
            // The process has ended.
        }
    }

    /** A descriptor's link has the permissions with which it was opened. */
    private static Optional<String> writtenFile(byte[] link) {
        try {
            return (Posix.stat(Posix.AT_FDCWD, link).mode() & 0200) == 0
                    ? Optional.empty()
                    : Optional.of(new String(Posix.readlinkat(Posix.AT_FDCWD, link), ISO_8859_1))
                            .filter(path -> path.startsWith("/"));
        } catch (IOException e) {
            return Optional.empty(); // it was closed
        }
    }

    /** Tells one feed which of these files have changed. Not thread-safe. */
    final class Watch {

        private Map<String, FileScanner.Stat> settled = Map.of();

        void hint(ChangeFeed feed, Instant now) {
            Map<String, FileScanner.Stat> next = new HashMap<>();
            files().forEach((file, isMapped) -> feed.relativeFile(file).ifPresent(path -> {
                try {
                    FileScanner.Stat stat = Posix.stat(Posix.AT_FDCWD, file.getBytes(ISO_8859_1));
                    FileScanner.Stat before = settled.get(file);
                    if (stat.type() == ManifestEntry.Type.FILE && (before == null || !before.isUnchanged(stat))) {
                        feed.hint(dirty -> dirty.addWhole(path));
                        if (isMapped) {
                            cleanPages(file.getBytes(ISO_8859_1));
                        }
                    }
                    // A second write within the granularity of its times would not show.
                    if (stat.changed().seconds() < now.getEpochSecond() - 1) {
                        next.put(file, stat);
                    }
                } catch (IOException e) {
                    // It was removed, which the feed reports.
                }
            }));
            settled = next;
        }

        /** A write to a mapped page changes the file's times only if that page was clean. */
        private static void cleanPages(byte[] file) throws IOException {
            int fd = Posix.openat(Posix.AT_FDCWD, file, Posix.O_RDONLY | Posix.O_NOFOLLOW | Posix.O_NONBLOCK, 0);
            try {
                Posix.fsync(fd, file);
            } finally {
                Posix.close(fd);
            }
        }
    }
}
