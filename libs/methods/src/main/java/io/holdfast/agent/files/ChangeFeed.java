package io.holdfast.agent.files;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.holdfast.chunk.ManifestEntry;
import io.holdfast.common.ErrorText;
import io.holdfast.common.PathBytes;
import io.holdfast.common.Retry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Gathers what the kernel reports of one source, on a thread of its own. It is only a hint: writes through {@code mmap}, through a
 * hard link elsewhere and to the device are not reported. Thread-safe.
 */
final class ChangeFeed implements AutoCloseable {

    /** The kernel's queue of 16,384 events then lasts for 300,000 a second. */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    private static final String CACHE_TAG = new String(FileScanner.CACHE_TAG, ISO_8859_1);

    /** What a feed depends on. When it changes, the feed has missed something. */
    record Place(Path folder, long device, long inode, boolean isFolder, List<MountTable.Mount> mounts) {

        /** @param source a real path */
        static Place of(Path source, FileScanner.Rules rules) throws IOException {
            FileScanner.Stat stat = Posix.stat(Posix.AT_FDCWD, PathBytes.of(source));
            MountTable table = MountTable.read();
            boolean isFolder = stat.type() == ManifestEntry.Type.DIRECTORY;
            return new Place(
                    source,
                    stat.device(),
                    isFolder ? stat.inode() : 0,
                    isFolder,
                    Stream.concat(
                                    Stream.of(source),
                                    table.mountPointsBelow(source).stream().filter(_ -> !rules.oneFileSystem()))
                            .flatMap(point -> table.mountOf(point).stream())
                            .filter(mount -> !FileScanner.KERNEL_FILE_SYSTEMS.contains(mount.type()))
                            .toList());
        }
    }

    private final String prefix;
    private final FileScanner scanner;
    private final FileScanner.Rules rules;
    private final List<Fanotify> groups = new ArrayList<>();
    private final RecentFiles recent = new RecentFiles();
    private DirtyTree dirty = new DirtyTree();
    private Instant lastRemoval = Instant.MIN;
    private boolean isClosed;

    /** The last event's folder and its place in the source, since events come in runs. */
    private String lastFolder = "";

    private Optional<String> lastRelative = Optional.empty();

    /** @throws IOException with the reason why this source has no feed */
    ChangeFeed(Place place, FileScanner.Rules rules) throws IOException {
        this.prefix = (new String(PathBytes.of(place.folder()), ISO_8859_1) + "/").replace("//", "/");
        this.scanner = new FileScanner(rules);
        this.rules = rules;
        if (!place.isFolder()) {
            throw new IOException("the source is a single file");
        }
        try {
            for (MountTable.Mount mount : place.mounts()) {
                Path point = mount.point().startsWith(place.folder()) ? mount.point() : place.folder();
                if (!isWatched(point)) {
                    continue;
                }
                if (NetworkMounts.isShared(mount.type()) || mount.type().startsWith("fuse")) {
                    throw new IOException("others may write to the %s at %s unseen".formatted(mount.type(), point));
                }
                groups.add(new Fanotify(PathBytes.of(point)));
            }
        } catch (IOException e) {
            close();
            throw e;
        }
        Thread.ofPlatform().daemon().name("change-feed").start(() -> {
            while (Retry.trySleep(POLL_INTERVAL) && drain()) {}
        });
    }

    private boolean isWatched(Path mountPoint) {
        return Files.isDirectory(mountPoint)
                && relative(new String(PathBytes.of(mountPoint), ISO_8859_1)).isPresent();
    }

    /** Returns an absolute folder's path in the source; empty if it is outside or excluded. */
    private Optional<String> relative(String folder) {
        if (!(folder + "/").startsWith(prefix)) {
            return Optional.empty();
        }
        String path = folder.substring(Math.min(folder.length(), prefix.length()));
        for (int end = path.length(); end > 0; end = path.lastIndexOf('/', end - 1)) {
            if (scanner.isExcluded(path.substring(0, end).getBytes(ISO_8859_1), () -> true)) {
                return Optional.empty();
            }
        }
        return Optional.of(path);
    }

    /** Returns an absolute file's path in the source; empty if it is outside or excluded. */
    Optional<String> relativeFile(String file) {
        int slash = file.lastIndexOf('/');
        return relative(file.substring(0, Math.max(1, slash)))
                .map(folder -> DirtyTree.join(folder, file.substring(slash + 1)))
                .filter(path -> !scanner.isExcluded(path.getBytes(ISO_8859_1), () -> false));
    }

    /** Returns false once the feed is closed. */
    private synchronized boolean drain() {
        for (Fanotify group : groups) {
            try {
                group.drain(this::onChange);
            } catch (IOException | RuntimeException e) {
                dirty.requireWalk(ErrorText.of(e));
            }
        }
        recent.releaseOld();
        return !isClosed;
    }

    private void onChange(String folder, String name, boolean isRemoval) {
        if (!folder.equals(lastFolder)) {
            lastFolder = folder;
            lastRelative = relative(folder);
        }
        lastRelative.ifPresent(path -> {
            // A burst must not slow the feed down further.
            if (dirty.reasonToWalk().isEmpty() && !name.equals(".")) {
                recent.onChange((folder + "/" + name).replace("//", "/"));
            }
            if (name.equals(".")) {
                dirty.addFolder(path);
            } else if (name.equals(CACHE_TAG)) {
                dirty.addWhole(path);
            } else if (isRemoval) {
                lastRemoval = Instant.now();
                dirty.addRemoved(DirtyTree.join(path, name), lastRemoval);
            } else {
                dirty.addWhole(DirtyTree.join(path, name));
            }
        });
    }

    /** Returns a scanner that still finds the new files that were removed since a moment. */
    FileScanner scannerAt(Instant moment) {
        return recent.scannerAt(
                moment,
                rules,
                file -> relativeFile(file).ifPresent(path -> hint(next -> next.addRemoved(path, moment))));
    }

    /** What the feed knows of the names that were removed since a moment. */
    enum Removals {
        NONE,
        /** There are some, and the next {@link ChangeFeed#take} has all changes. */
        KNOWN,
        UNKNOWN
    }

    synchronized Removals removalsSince(Instant moment) {
        var _ = drain();
        if (dirty.reasonToWalk().isPresent()) {
            return Removals.UNKNOWN;
        }
        return lastRemoval.isBefore(moment) ? Removals.NONE : Removals.KNOWN;
    }

    /** Adds what is known from elsewhere. */
    synchronized void hint(Consumer<DirtyTree> hints) {
        hints.accept(dirty);
    }

    /** Returns all that was reported up to now, and begins anew. */
    synchronized DirtyTree take() {
        var _ = drain();
        DirtyTree taken = dirty;
        dirty = new DirtyTree();
        return taken;
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        groups.forEach(Fanotify::close);
        groups.clear();
        recent.close();
    }
}
