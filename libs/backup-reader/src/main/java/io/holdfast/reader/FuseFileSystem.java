package io.holdfast.reader;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.collect.Iterators;
import com.google.common.collect.Maps;
import com.google.common.hash.Hashing;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.tree.FileContent;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.common.ErrorText;
import io.holdfast.reader.BackupNamespace.Folder;
import io.holdfast.reader.BackupNamespace.Item;
import io.holdfast.reader.BackupNamespace.Link;
import io.holdfast.reader.BackupNamespace.Stored;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.cryptomator.jfuse.api.DirFiller;
import org.cryptomator.jfuse.api.Errno;
import org.cryptomator.jfuse.api.FileInfo;
import org.cryptomator.jfuse.api.Fuse;
import org.cryptomator.jfuse.api.FuseBuilder;
import org.cryptomator.jfuse.api.FuseConfig;
import org.cryptomator.jfuse.api.FuseConnInfo;
import org.cryptomator.jfuse.api.FuseMountFailedException;
import org.cryptomator.jfuse.api.FuseOperations;
import org.cryptomator.jfuse.api.Stat;
import org.jspecify.annotations.Nullable;

/** Serves a {@link BackupNamespace} to the kernel, read-only, one request at a time. */
public final class FuseFileSystem implements FuseOperations, AutoCloseable {
    private static final List<String> LIBRARY_FOLDERS =
            List.of("/usr/lib/x86_64-linux-gnu", "/usr/lib/aarch64-linux-gnu", "/usr/lib64", "/usr/lib", "/lib64");

    /** Each cached file holds its chunk offsets and last chunks, up to 40 MB. */
    private static final int MAX_CACHED_FILES = 8;

    /** Each cached cursor holds a few manifest nodes. An evicted folder is read again from its start. */
    private static final int MAX_CACHED_FOLDERS = 16;

    /** libfuse's placeholder inode for directory entries. The C library hides entries with inode 0. */
    private static final long UNKNOWN_INODE = 0xffffffffL;

    private static final Duration UNMOUNT_POLL_INTERVAL = Duration.ofMillis(500);

    private final FuseBuilder builder = Fuse.builder();
    private final FuseStructs structs = new FuseStructs(builder.getClass().getPackageName());
    private final BackupNamespace namespace;
    private final Consumer<String> errors;
    private final Cache<String, FileContent> contentByPath = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumSize(MAX_CACHED_FILES)
            .build();
    private final Cache<Long, FolderCursor> cursorsByHandle = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumSize(MAX_CACHED_FOLDERS)
            .build();
    private volatile boolean allowOther;
    private boolean enforcesAcls;
    private long lastFolderHandle;
    private @Nullable Fuse fuse;

    /** @param errors receives the cause of each failed request, since the caller sees only EIO */
    public FuseFileSystem(BackupNamespace namespace, Consumer<String> errors) {
        this.namespace = namespace;
        this.errors = errors;
    }

    public static Optional<Path> findLibrary() {
        return LIBRARY_FOLDERS.stream()
                .flatMap(folder -> Stream.of("3", "4").map(abi -> Path.of(folder, "libfuse3.so." + abi)))
                .filter(Files::exists)
                .findFirst();
    }

    /**
     * Mounts, and returns once the folder shows the backups.
     *
     * @param allowOther whether other users get access, subject to the backed-up permissions
     */
    public void mount(Path folder, Path library, boolean allowOther) throws IOException {
        this.allowOther = allowOther;
        builder.setLibraryPath(library.toString());
        Fuse built = builder.build(this);
        fuse = built;
        String options = "ro,nosuid,nodev,kernel_cache,entry_timeout=3600,attr_timeout=3600,fsname=holdfast";
        try {
            built.mount(
                    "holdfast", folder, "-s", "-o", options + (allowOther ? ",allow_other,default_permissions" : ""));
        } catch (FuseMountFailedException | IllegalArgumentException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Waits until the folder is unmounted. jfuse does not report that, so the folder's device is polled. */
    public static void awaitUnmount(Path folder) throws IOException, InterruptedException {
        while (!Files.getAttribute(folder, "unix:dev")
                .equals(Files.getAttribute(Objects.requireNonNull(folder.getParent()), "unix:dev"))) {
            Thread.sleep(UNMOUNT_POLL_INTERVAL);
        }
    }

    /** Unmounts. */
    @Override
    public synchronized void close() {
        try {
            if (fuse != null) {
                fuse.close();
            }
        } catch (TimeoutException e) {
            errors.accept("The mount is still in use; it ends with this process.");
        }
        fuse = null;
    }

    @Override
    public Errno errno() {
        return builder.errno();
    }

    @Override
    public Set<FuseOperations.Operation> supportedOperations() {
        return EnumSet.of(
                FuseOperations.Operation.INIT,
                FuseOperations.Operation.GET_ATTR,
                FuseOperations.Operation.OPEN_DIR,
                FuseOperations.Operation.READ_DIR,
                FuseOperations.Operation.RELEASE_DIR,
                FuseOperations.Operation.READLINK,
                FuseOperations.Operation.READ,
                FuseOperations.Operation.GET_XATTR,
                FuseOperations.Operation.LIST_XATTR);
    }

    @Override
    public void init(FuseConnInfo connection, @Nullable FuseConfig config) {
        structs.useInodes(Objects.requireNonNull(config));
        // ACLs turn on all permission checks, which would lock a user out of a private mount.
        enforcesAcls = allowOther && (connection.capable() & FuseConnInfo.FUSE_CAP_POSIX_ACL) != 0;
        if (enforcesAcls) {
            connection.setWant(connection.want() | FuseConnInfo.FUSE_CAP_POSIX_ACL);
        }
    }

    private interface Handler {
        int run() throws IOException;
    }

    /** Maps exceptions to errno values, since one that escapes a callback would kill the JVM. */
    private int handle(String path, Handler handler) {
        try {
            return handler.run();
        } catch (NoSuchFileException e) {
            return -errno().enoent();
        } catch (IOException | RuntimeException e) {
            errors.accept(path + ": " + ErrorText.of(e));
            return -errno().eio();
        }
    }

    @Override
    public int getattr(String path, Stat stat, @Nullable FileInfo info) {
        return handle(path, () -> {
            fillStat(stat, path, namespace.lookup(path));
            return 0;
        });
    }

    /** Where the kernel cannot enforce an ACL (before Linux 4.9), only the owner keeps access. */
    private int mode(ManifestEntry entry) {
        boolean hides =
                allowOther && !enforcesAcls && entry.attributes().xattrs().containsKey("system.posix_acl_access");
        return ArchiveWriter.mode(entry) & ~(hides ? 077 : 0);
    }

    private void fillStat(Stat stat, String path, Item item) {
        String identity = path;
        // For a folder, 1 tells find(1) that the number of subfolders is unknown.
        stat.setNLink((short) 1);
        Instant time = Instant.EPOCH;
        if (item instanceof Folder folder) {
            stat.setMode(Stat.S_IFDIR | 0555);
            time = folder.time();
        } else if (item instanceof Link link) {
            stat.setMode(Stat.S_IFLNK | 0777);
            stat.setSize(link.target().length());
            time = link.time();
        } else if (item instanceof Stored(PieceReader piece, ManifestEntry entry)) {
            FileAttributes attributes = entry.attributes();
            if (entry.hardlink() != 0) {
                identity = piece.header().id() + " " + entry.hardlink();
                // A backup has no link counts. Any above 1 makes programs compare inodes.
                stat.setNLink((short) 2);
            }
            structs.setAllocated(stat, entry.dataBytes());
            structs.setDevice(stat, entry.device());
            stat.setMode(mode(entry));
            stat.setUid(attributes.uid());
            stat.setGid(attributes.gid());
            stat.setSize(entry.size() + entry.linkTarget().length);
            time = Instant.ofEpochSecond(
                    Math.clamp(
                            attributes.modified().seconds(),
                            Instant.MIN.getEpochSecond(),
                            Instant.MAX.getEpochSecond()),
                    attributes.modified().nanos());
        }
        structs.setInode(
                stat, Hashing.murmur3_128().hashUnencodedChars(identity).asLong() >>> 1);
        stat.mTime().set(time);
        stat.cTime().set(time);
        stat.aTime().set(time);
    }

    @Override
    public int opendir(String path, FileInfo info) {
        info.setFh(++lastFolderHandle);
        return 0;
    }

    @Override
    public int releasedir(@Nullable String path, FileInfo info) {
        cursorsByHandle.invalidate(info.getFh());
        return 0;
    }

    @Override
    public int readdir(String path, DirFiller filler, long offset, FileInfo info, int flags) {
        return handle(path, () -> {
            FolderCursor cursor = cursorsByHandle.asMap().remove(info.getFh());
            if (cursor == null || !cursor.canSeekTo(offset)) {
                cursor = new FolderCursor(Iterators.concat(Iterators.forArray(".", ".."), namespace.list(path)));
            }
            cursor.fill(
                    offset,
                    (name, next) -> filler.fill(name, stat -> structs.setInode(stat, UNKNOWN_INODE), next, 0) == 0);
            cursorsByHandle.put(info.getFh(), cursor);
            return 0;
        });
    }

    @Override
    public int readlink(String path, ByteBuffer into, long capacity) {
        return handle(path, () -> {
            byte[] target = namespace.lookup(path) instanceof Link link
                    ? link.target().getBytes(UTF_8)
                    : requireStored(path).entry().linkTarget();
            into.put(target, 0, Math.min(target.length, into.remaining() - 1)).put((byte) 0);
            return 0;
        });
    }

    @Override
    public int read(String path, ByteBuffer into, long count, long offset, FileInfo info) {
        return handle(path, () -> {
            FileContent content = contentByPath.getIfPresent(path);
            if (content == null) {
                Stored file = requireStored(path);
                content = namespace.open(path, file);
                if (file.entry().content().size() > 1 || file.entry().size() > count) {
                    contentByPath.put(path, content);
                }
            }
            content.read(offset, into);
            return into.position();
        });
    }

    @Override
    public int getxattr(String path, String name, ByteBuffer into) {
        return handle(path, () -> {
            byte[] value = xattrs(path).get(new String(name.getBytes(UTF_8), ISO_8859_1));
            return value == null ? -errno().enodata() : copyValue(value, into);
        });
    }

    @Override
    public int listxattr(String path, ByteBuffer into) {
        return handle(
                path,
                () -> copyValue(
                        xattrs(path).keySet().stream()
                                .map(name -> name + '\0')
                                .collect(Collectors.joining())
                                .getBytes(ISO_8859_1),
                        into));
    }

    private Map<String, byte[]> xattrs(String path) throws IOException {
        return namespace.lookup(path) instanceof Stored stored
                ? Maps.filterKeys(stored.entry().attributes().xattrs(), name -> !name.equals(FileAttributes.ACL_NAMES))
                : Map.of();
    }

    /** Copies a value and returns its size. An empty buffer requests only the size. */
    private int copyValue(byte[] value, ByteBuffer into) {
        if (into.capacity() > 0) {
            if (into.remaining() < value.length) {
                return -errno().erange();
            }
            into.put(value);
        }
        return value.length;
    }

    private Stored requireStored(String path) throws IOException {
        if (namespace.lookup(path) instanceof Stored stored) {
            return stored;
        }
        throw new NoSuchFileException(path);
    }
}
