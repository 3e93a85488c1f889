package io.holdfast.agent.files;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.holdfast.chunk.ManifestEntry;
import io.holdfast.standard.Continuous;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Keeps the files that were written last open for a few seconds. A state is read after its moment, and must have a file that is
 * removed in between, since a database that is restored to that moment may name it. An older file is in the state before. Paths are
 * absolute, and have one char for each byte. Thread-safe.
 */
final class RecentFiles implements AutoCloseable {
    /** Until the next state has been read. Meanwhile the file system cannot be unmounted. */
    private static final Duration KEEP_TIME = Continuous.INTERVAL.multipliedBy(2);

    private static final int MAX_FILES = 1000;

    /** @param removed when that was reported, or {@link Instant#MAX} */
    private record Held(int fd, long sinceNanos, Instant removed) {}

    /** The oldest first. */
    private final SequencedMap<String, Held> byPath = new LinkedHashMap<>();

    /** Notes what a path is now, after any event. */
    synchronized void onChange(String path) {
        try {
            int fd = Posix.openat(Posix.AT_FDCWD, path.getBytes(ISO_8859_1), Posix.O_PATH | Posix.O_NOFOLLOW, 0);
            release(path);
            if (!isFileAt(fd, path)) {
                Posix.close(fd);
                return;
            }
            byPath.put(path, new Held(fd, System.nanoTime(), Instant.MAX));
            if (byPath.size() > MAX_FILES) {
                release(byPath.firstEntry().getKey());
            }
        } catch (IOException e) {
            byPath.computeIfPresent(path, (_, held) -> new Held(held.fd(), held.sinceNanos(), Instant.now()));
        }
    }

    /** A folder above it may have become a symlink, which leads out of the source. */
    private static boolean isFileAt(int fd, String path) {
        try {
            return Posix.fstat(fd, linkOf(fd)).type() == ManifestEntry.Type.FILE
                    && pathOf(fd).equals(path);
        } catch (IOException e) {
            return false;
        }
    }

    private void release(String path) {
        Optional.ofNullable(byPath.remove(path)).ifPresent(held -> Posix.close(held.fd()));
    }

    synchronized void releaseOld() {
        while (!byPath.isEmpty()
                && System.nanoTime() - byPath.firstEntry().getValue().sinceNanos() > KEEP_TIME.toNanos()) {
            release(byPath.firstEntry().getKey());
        }
    }

    private static String pathOf(int fd) throws IOException {
        return new String(Posix.readlinkat(Posix.AT_FDCWD, linkOf(fd)), ISO_8859_1);
    }

    private static byte[] linkOf(int fd) {
        return ("/proc/self/fd/" + fd).getBytes(ISO_8859_1);
    }

    @Override
    public synchronized void close() {
        List.copyOf(byPath.keySet()).forEach(this::release);
    }

    /**
     * Returns a scanner that still finds the files that were removed since a moment.
     *
     * @param onRemoved gets their paths, which the next state must examine
     */
    FileScanner scannerAt(Instant moment, FileScanner.Rules rules, Consumer<String> onRemoved) {
        return new FileScanner(rules) {
            @Override
            void list(int folderFd, byte[] path, Predicate<byte[]> visitor) throws IOException {
                Set<String> unseen = namesIn(folderFd, moment);
                boolean[] wantsMore = {true};
                super.list(folderFd, path, name -> {
                    if (!unseen.isEmpty()) {
                        unseen.remove(new String(name, ISO_8859_1));
                    }
                    wantsMore[0] = visitor.test(name);
                    return wantsMore[0];
                });
                for (Iterator<String> names = unseen.iterator(); wantsMore[0] && names.hasNext(); ) {
                    wantsMore[0] = visitor.test(names.next().getBytes(ISO_8859_1));
                }
            }

            @Override
            Stat stat(int folderFd, byte[] name) throws IOException {
                try {
                    return super.stat(folderFd, name);
                } catch (NoSuchFileException e) {
                    return fromHeld(folderFd, name, e, fd -> Posix.fstat(fd, name));
                }
            }

            @Override
            OpenFile openFile(int folderFd, byte[] name) throws IOException {
                try {
                    return super.openFile(folderFd, name);
                } catch (NoSuchFileException e) {
                    return fromHeld(folderFd, name, e, fd -> OpenFile.open(Posix.AT_FDCWD, linkOf(fd), 0));
                }
            }

            private <T> T fromHeld(int folderFd, byte[] name, NoSuchFileException gone, Use<T> use) throws IOException {
                if (folderFd == Posix.AT_FDCWD) {
                    throw gone;
                }
                String path = prefixOf(folderFd) + new String(name, ISO_8859_1);
                onRemoved.accept(path);
                synchronized (RecentFiles.this) {
                    Held held = byPath.get(path);
                    if (held == null || held.removed().isBefore(moment)) {
                        throw gone;
                    }
                    return use.apply(held.fd());
                }
            }
        };
    }

    private interface Use<T> {
        T apply(int fd) throws IOException;
    }

    private static String prefixOf(int folderFd) throws IOException {
        return (pathOf(folderFd) + "/").replace("//", "/");
    }

    private synchronized Set<String> namesIn(int folderFd, Instant moment) throws IOException {
        Set<String> names = new HashSet<>();
        if (!byPath.isEmpty()) {
            String prefix = prefixOf(folderFd);
            byPath.forEach((path, held) -> {
                if (path.startsWith(prefix)
                        && path.indexOf('/', prefix.length()) < 0
                        && !held.removed().isBefore(moment)) {
                    names.add(path.substring(prefix.length()));
                }
            });
        }
        return names;
    }
}
