package io.holdfast.drill.tree;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * The captured state of a tree: every path below a root ({@code .}) with its digest and attributes. Immutable. Consistent only if
 * the tree does not change during the capture.
 *
 * @param entries by printable path, sorted
 */
public record TreeDigest(SortedMap<String, TreeEntry> entries) {
    private static final int BUFFER_BYTES = 1 << 18;

    public TreeDigest {
        entries = Collections.unmodifiableSortedMap(new TreeMap<>(entries));
    }

    /** Returns the number of regular files. */
    public long files() {
        return entries.values().stream()
                .filter(e -> e.type() == TreeEntry.Type.FILE)
                .count();
    }

    /** Bytes of content; a file with several names counts once. */
    public long bytes() {
        return entries.entrySet().stream()
                .filter(e -> e.getValue().linkedWith().isEmpty()
                        || e.getValue().linkedWith().equals(e.getKey()))
                .mapToLong(e -> e.getValue().size())
                .sum();
    }

    /**
     * Captures a tree, with as many threads as there are processors.
     *
     * @throws IOException when the root cannot be listed; anything below it that cannot be read is
     *     an entry with {@link TreeEntry#unread()}
     */
    public static TreeDigest of(Path root) throws IOException {
        Path absolute = root.toAbsolutePath().normalize();
        if (!Files.isDirectory(absolute)) {
            throw new java.nio.file.NotDirectoryException(absolute.toString());
        }
        int threads = Math.max(2, Runtime.getRuntime().availableProcessors());
        try (ExecutorService executor = Executors.newFixedThreadPool(threads)) {
            return new TreeScan(absolute, executor).scan();
        }
    }

    /** One scan of a tree: one thread walks it, and a pool hashes the files. */
    private static final class TreeScan {
        private final Path root;
        private final byte[] rootBytes;
        private final ExecutorService executor;
        private final Map<String, TreeEntry> entries = new HashMap<>();
        private final Map<String, Future<TreeEntry>> pendingDigests = new HashMap<>();
        private final Map<Inode, List<String>> pathsByInode = new HashMap<>();

        private record Inode(long device, long number) {}

        TreeScan(Path root, ExecutorService executor) {
            this.root = root;
            this.rootBytes = RawFileNames.bytes(root);
            this.executor = executor;
        }

        TreeDigest scan() throws IOException {
            Deque<Path> folders = new ArrayDeque<>();
            visit(root, folders);
            while (!folders.isEmpty()) {
                Path folder = folders.removeLast();
                try (DirectoryStream<Path> children = Files.newDirectoryStream(folder)) {
                    for (Path child : children) {
                        visit(child, folders);
                    }
                } catch (IOException | java.nio.file.DirectoryIteratorException e) {
                    String key = RawFileNames.relativeKey(rootBytes, RawFileNames.bytes(folder));
                    entries.put(key, unreadableEntry(entries.get(key), e));
                }
            }
            for (Map.Entry<String, Future<TreeEntry>> one : pendingDigests.entrySet()) {
                entries.put(one.getKey(), awaitEntry(one.getValue()));
            }
            groupHardLinks();
            return new TreeDigest(new TreeMap<>(entries));
        }

        private void visit(Path path, Deque<Path> folders) throws IOException {
            byte[] bytes = RawFileNames.bytes(path);
            String key = RawFileNames.relativeKey(rootBytes, bytes);
            Map<String, Object> attributes;
            try {
                attributes = Files.readAttributes(path, "unix:*", LinkOption.NOFOLLOW_LINKS);
            } catch (IOException e) {
                if (path.equals(root)) {
                    throw e;
                }
                entries.put(key, unreadableEntry(null, e));
                return;
            }
            TreeEntry metadata = readMetadata(path, bytes, attributes);
            switch (metadata.type()) {
                case DIRECTORY -> {
                    folders.addLast(path);
                    entries.put(key, metadata);
                }
                case FILE -> pendingDigests.put(key, executor.submit(() -> withContent(path, metadata)));
                case SYMLINK, FIFO, SOCKET, BLOCK_DEVICE, CHARACTER_DEVICE, OTHER -> entries.put(key, metadata);
            }
            if (metadata.type() != TreeEntry.Type.DIRECTORY && (int) longAttribute(attributes, "nlink") > 1) {
                Inode inode = new Inode(longAttribute(attributes, "dev"), longAttribute(attributes, "ino"));
                pathsByInode.computeIfAbsent(inode, _ -> new ArrayList<>()).add(key);
            }
        }

        private static TreeEntry readMetadata(Path path, byte[] bytes, Map<String, Object> attributes) {
            int mode = (int) longAttribute(attributes, "mode");
            TreeEntry.Type type = TreeEntry.Type.ofMode(mode);
            Optional<String> unread = Optional.empty();
            String target = "";
            int flags = 0;
            SortedMap<String, String> extended = Collections.emptySortedMap();
            try {
                if (type == TreeEntry.Type.SYMLINK) {
                    target = linkTarget(path);
                }
                extended = TreeEntry.toHexValues(XattrReader.read(bytes));
                if (type == TreeEntry.Type.FILE || type == TreeEntry.Type.DIRECTORY) {
                    flags = ChattrFlagReader.read(bytes);
                }
            } catch (IOException e) {
                unread = Optional.of(String.valueOf(e.getMessage()));
            }
            boolean device = type == TreeEntry.Type.BLOCK_DEVICE || type == TreeEntry.Type.CHARACTER_DEVICE;
            return new TreeEntry(
                    type,
                    mode & 07777,
                    longAttribute(attributes, "uid"),
                    longAttribute(attributes, "gid"),
                    instant(attributes.get("lastModifiedTime")),
                    0,
                    "",
                    target,
                    device ? longAttribute(attributes, "rdev") : 0,
                    "",
                    flags,
                    extended,
                    unread);
        }

        private static String linkTarget(Path link) throws IOException {
            Path target = Files.readSymbolicLink(link);
            String shown = target.toString();
            if (shown.indexOf('\ufffd') < 0) {
                byte[] utf8 = shown.getBytes(java.nio.charset.StandardCharsets.UTF_8);
                return RawFileNames.printable(utf8, 0, utf8.length);
            }
            // The target is not valid text, and only its URI form keeps all bytes. That needs an
            // absolute path, so a relative target is resolved against "/".
            byte[] absolute = RawFileNames.bytes(Path.of("/").resolve(target));
            int from = target.isAbsolute() ? 0 : 1;
            return RawFileNames.printable(absolute, from, absolute.length);
        }

        private static TreeEntry withContent(Path path, TreeEntry metadata) {
            MessageDigest sha256;
            try {
                sha256 = MessageDigest.getInstance("SHA-256");
            } catch (NoSuchAlgorithmException e) {
                throw new IllegalStateException("every JDK has SHA-256", e);
            }
            long size = 0;
            Optional<String> unread = metadata.unread();
            byte[] buffer = new byte[BUFFER_BYTES];
            try (InputStream in = Files.newInputStream(path, LinkOption.NOFOLLOW_LINKS)) {
                for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
                    sha256.update(buffer, 0, n);
                    size += n;
                }
            } catch (IOException e) {
                unread = Optional.of(String.valueOf(e.getMessage()));
            }
            return new TreeEntry(
                    metadata.type(),
                    metadata.mode(),
                    metadata.uid(),
                    metadata.gid(),
                    metadata.modified(),
                    size,
                    HexFormat.of().formatHex(sha256.digest()),
                    metadata.target(),
                    metadata.device(),
                    metadata.linkedWith(),
                    metadata.flags(),
                    metadata.attributes(),
                    unread);
        }

        private static TreeEntry unreadableEntry(@Nullable TreeEntry seen, Exception why) {
            TreeEntry.Type type = seen == null ? TreeEntry.Type.OTHER : seen.type();
            return new TreeEntry(
                    type,
                    seen == null ? 0 : seen.mode(),
                    seen == null ? 0 : seen.uid(),
                    seen == null ? 0 : seen.gid(),
                    seen == null ? Instant.EPOCH : seen.modified(),
                    0,
                    "",
                    "",
                    0,
                    "",
                    0,
                    seen == null ? Collections.emptySortedMap() : seen.attributes(),
                    Optional.of(String.valueOf(why.getMessage())));
        }

        private void groupHardLinks() {
            for (List<String> group : pathsByInode.values()) {
                if (group.size() > 1) {
                    String first = Collections.min(group);
                    group.forEach(key -> entries.computeIfPresent(key, (_, e) -> e.linkedWith(first)));
                }
            }
        }

        private static long longAttribute(Map<String, Object> attributes, String name) {
            if (attributes.get(name) instanceof Number number) {
                return number.longValue();
            }
            throw new IllegalStateException("the file system shows no " + name);
        }

        private static Instant instant(@Nullable Object attribute) {
            if (!(attribute instanceof FileTime time)) {
                throw new IllegalStateException("the file system shows no modification time");
            }
            return time.toInstant();
        }

        private static TreeEntry awaitEntry(Future<TreeEntry> future) throws IOException {
            try {
                return future.get();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new java.io.InterruptedIOException("interrupted while digesting");
            } catch (ExecutionException e) {
                switch (e.getCause()) {
                    case UncheckedIOException io -> throw new IOException(io);
                    case null, default -> throw new IOException(e);
                }
            }
        }
    }
}
