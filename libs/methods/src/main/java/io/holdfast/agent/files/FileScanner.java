package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Timestamp;
import io.holdfast.common.ErrorText;
import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.Principal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Lists folders with file types and attributes, and applies exclusions, without reading content. Files are addressed by folder
 * descriptor and name, so no symlink is followed and no path is too long. Thread-safe: a job's workers share one instance.
 *
 * <p>The rules follow tar and restic:
 *
 * <ul>
 *   <li>Other file systems below the source are entered, unless the job says {@code
 *       one-file-system} ({@code READ:one-file-system}); then their mount points are kept as empty
 *       folders. File systems of the kernel ({@code proc}, {@code sysfs}, {@code cgroup2}, ...) below
 *       the source are never entered.
 *   <li>An exclude pattern that ends with a slash matches folders alone. One without another slash matches the name of a file or folder anywhere: {@code
 *       *.tmp}. One with a slash matches the path below the source, from its start when it begins
 *       with a slash: {@code /var/cache}, {@code build/*.o}. What is below an excluded folder is
 *       excluded too, and no pattern can re-include it. Otherwise the last pattern that matches decides, and one that begins with {@code !} re-includes what earlier ones exclude. The syntax is that of {@link Glob}.
 *   <li>Extended attributes of users ({@code user.*}), access control lists (POSIX, NFSv4, Samba), capabilities, and
 *       {@code trusted.*} as root, and SELinux labels. Not those that belong to the machine ({@code security.ima},
 *       {@code security.evm}).
 *   <li>The flags that {@code chattr} sets, and the holes of sparse files.
 *   <li>Sockets are skipped.
 * </ul>
 */
public class FileScanner {
    static final String ACCESS_ACL = "system.posix_acl_access";
    static final String DEFAULT_ACL = "system.posix_acl_default";

    static final String SELINUX_LABEL = "security.selinux";

    /** The ACLs of NFSv4 mounts, and those that Samba keeps. */
    static final Set<String> NETWORK_ACLS = Set.of(
            "system.nfs4_acl", "system.nfs4_acl_xdr", "security.NTACL", "security.nfs4acl_ndr", "security.nfs4acl_xdr");

    private static final int MAX_SKIPPED_XATTR_NAMES = 20;

    /** The maximum number of cached owner names; every file of a crafted tree may have a different owner. */
    private static final int MAX_CACHED_OWNERS = 50_000;

    private static final int MAX_XATTR_BYTES = 1 << 20;
    static final Set<String> KERNEL_FILE_SYSTEMS = Set.of(
            "proc",
            "sysfs",
            "cgroup",
            "cgroup2",
            "devpts",
            "devtmpfs",
            "debugfs",
            "tracefs",
            "securityfs",
            "pstore",
            "bpf",
            "configfs",
            "fusectl",
            "hugetlbfs",
            "mqueue",
            "binfmt_misc",
            "efivarfs",
            "autofs",
            "rpc_pipefs",
            "selinuxfs",
            "nsfs");

    private static final byte[] EMPTY_PATH = {};
    static final byte[] CACHE_TAG = RestoreFolderManager.utf8("CACHEDIR.TAG");
    private static final byte[] CACHE_SIGNATURE =
            RestoreFolderManager.utf8("Signature: 8a477f597d28d172789f06886806bc55");

    private final Rules rules;
    private final List<Rule> patterns = new ArrayList<>();
    private final Set<String> unmatchedPatterns = ConcurrentHashMap.newKeySet();
    private final Map<String, Long> skippedXattrs = new ConcurrentSkipListMap<>();
    private final PosixAcls acls = new PosixAcls();
    private final Map<Integer, String> userNames = new ConcurrentHashMap<>();
    private final Map<Integer, String> groupNames = new ConcurrentHashMap<>();

    /**
     * The exclusion rules.
     *
     * @param exclude glob patterns, as described for this class
     * @param excludeLarger the size in bytes above which files are excluded; 0 for no limit
     */
    public record Rules(List<String> exclude, boolean oneFileSystem, boolean excludeCaches, long excludeLarger) {
        public Rules {
            exclude = List.copyOf(exclude);
        }

        public static Rules of(List<String> exclude) {
            return new Rules(exclude, false, false, 0);
        }
    }

    /**
     * An exclude pattern.
     *
     * @param nameOnly whether it matches the file name instead of the path
     * @param excludes false if it re-includes its matches
     */
    private record Rule(String text, Pattern glob, boolean nameOnly, boolean foldersOnly, boolean excludes) {
        boolean matches(String relative) {
            return glob.matcher(nameOnly ? relative.substring(relative.lastIndexOf('/') + 1) : relative)
                    .matches();
        }
    }

    /** @throws IllegalArgumentException if a pattern is invalid */
    public FileScanner(Rules rules) {
        this.rules = rules;
        unmatchedPatterns.addAll(rules.exclude());
        for (String pattern : rules.exclude()) {
            boolean excludes = !pattern.startsWith("!");
            String trimmed = pattern.substring(excludes ? 0 : 1).replaceAll("/+$", "");
            if (trimmed.isEmpty()) {
                throw new IllegalArgumentException(
                        "exclude pattern '" + pattern + "' would exclude everything, or nothing");
            }
            try {
                boolean nameOnly = trimmed.indexOf('/') < 0;
                patterns.add(new Rule(pattern, glob(trimmed), nameOnly, pattern.endsWith("/"), excludes));
            } catch (PatternSyntaxException e) {
                throw new IllegalArgumentException(
                        "exclude pattern '" + pattern + "' is not a glob: " + e.getDescription(), e);
            }
        }
    }

    private static Pattern glob(String pattern) {
        if (pattern.startsWith("/")) {
            return Glob.compile(pattern.substring(1));
        }
        return Glob.compile(pattern.indexOf('/') < 0 ? pattern : "**/" + pattern);
    }

    /**
     * The result of {@code lstat}.
     *
     * @param mode type and permission bits
     * @param changed when any attribute was last changed
     * @param special {@code st_rdev} of a device
     * @param blocks allocated 512-byte blocks
     * @param mountRoot whether something is mounted here, even from the same file system. Before Linux 5.8, of folders only
     */
    public record Stat(
            int mode,
            int uid,
            int gid,
            long size,
            Timestamp modified,
            Timestamp changed,
            long inode,
            long device,
            long special,
            int links,
            long blocks,
            boolean mountRoot) {
        /** @throws IOException for an unknown file type */
        public ManifestEntry.Type type() throws IOException {
            return switch (mode & Posix.S_IFMT) {
                case Posix.S_IFREG -> ManifestEntry.Type.FILE;
                case Posix.S_IFDIR -> ManifestEntry.Type.DIRECTORY;
                case Posix.S_IFLNK -> ManifestEntry.Type.SYMLINK;
                case Posix.S_IFIFO -> ManifestEntry.Type.FIFO;
                case Posix.S_IFSOCK -> ManifestEntry.Type.SOCKET;
                case Posix.S_IFCHR -> ManifestEntry.Type.CHARACTER_DEVICE;
                case Posix.S_IFBLK -> ManifestEntry.Type.BLOCK_DEVICE;
                default -> throw new IOException("unknown file type " + Integer.toOctalString(mode));
            };
        }

        /** Whether {@code later} shows that the file was neither modified nor replaced. */
        public boolean isUnchanged(Stat later) {
            return size == later.size
                    && modified.equals(later.modified)
                    && changed.equals(later.changed)
                    && isSameFile(later)
                    && mode == later.mode;
        }

        boolean isSameFile(Stat other) {
            return inode == other.inode && device == other.device;
        }

        Stat withMountRoot(boolean isMountRoot) {
            return new Stat(
                    mode, uid, gid, size, modified, changed, inode, device, special, links, blocks, isMountRoot);
        }

        boolean isSparse() {
            return blocks < (size + 511) / 512;
        }

        /** Returns {@link #modified} in nanoseconds, truncated to 64 bits; for comparison only. */
        long mtimeNanos() {
            return nanos(modified);
        }

        long ctimeNanos() {
            return nanos(changed);
        }

        private static long nanos(Timestamp time) {
            return time.seconds() * 1_000_000_000L + time.nanos();
        }
    }

    /** Does not follow symlinks. */
    Stat stat(int folderFd, byte[] name) throws IOException {
        try {
            return Posix.stat(folderFd, name);
        } catch (Posix.Failure e) {
            throw toJdkException(e, name);
        }
    }

    /** Like {@link FolderHandles#open}, but throws the JDK's exception types. */
    static int open(FolderHandles folders, byte[] path) throws IOException {
        try {
            return folders.open(path);
        } catch (Posix.Failure e) {
            throw toJdkException(e, path);
        }
    }

    OpenFile openFile(int folderFd, byte[] name) throws IOException {
        return OpenFile.open(folderFd, name);
    }

    /** Passes each name in an open folder to the visitor until it returns false. */
    void list(int folderFd, byte[] path, Predicate<byte[]> visitor) throws IOException {
        try {
            Posix.forEachName(folderFd, path, visitor);
        } catch (Posix.Failure e) {
            throw toJdkException(e, path);
        }
    }

    /** Why a file cannot be used, in a few words and without its path. */
    static String reason(IOException e) {
        if (e instanceof AccessDeniedException) {
            return "permission denied";
        }
        if (e instanceof Posix.Failure f) {
            return f.reason();
        }
        if (e instanceof FileSystemException f && f.getReason() != null) {
            return f.getReason();
        }
        return ErrorText.of(e);
    }

    /** Converts a failure to the matching JDK exception, if there is one. */
    static IOException toJdkException(Posix.Failure e, byte[] path) {
        String text = PathBytes.text(path);
        if (e.isGone()) {
            return new NoSuchFileException(text);
        }
        return e.errno() == Posix.EACCES ? new AccessDeniedException(text) : e;
    }

    /**
     * @param relative a non-empty path below the source
     * @param isFolder evaluated only if a pattern needs it
     */
    boolean isExcluded(byte[] relative, BooleanSupplier isFolder) {
        String path = new String(relative, StandardCharsets.UTF_8);
        boolean excludes = false;
        for (Rule pattern : patterns) {
            if ((pattern.excludes() != excludes || unmatchedPatterns.contains(pattern.text()))
                    && pattern.matches(path)
                    && (!pattern.foldersOnly() || isFolder.getAsBoolean())) {
                excludes = pattern.excludes();
                unmatchedPatterns.remove(pattern.text());
            }
        }
        return excludes || KeptAside.matches(relative);
    }

    /** At the end of a walk, logs the patterns that matched nothing and the attributes that were not kept. */
    void logSummary(JobMonitor monitor) {
        if (!unmatchedPatterns.isEmpty()) {
            monitor.info(
                    EMPTY_PATH,
                    "exclude patterns that matched nothing: "
                            + unmatchedPatterns.stream().sorted().collect(Collectors.joining("', '", "'", "'")));
        }
        if (!skippedXattrs.isEmpty()) {
            monitor.info(
                    EMPTY_PATH,
                    "extended attributes that are not backed up, with their number of files: "
                            + skippedXattrs.entrySet().stream()
                                    .map(skipped -> skipped.getKey() + " (" + skipped.getValue() + ")")
                                    .collect(Collectors.joining(", ")));
            skippedXattrs.clear();
        }
    }

    public boolean hasExcludePatterns() {
        return !patterns.isEmpty();
    }

    boolean isTooLarge(Stat file) {
        return rules.excludeLarger() > 0 && file.size() > rules.excludeLarger();
    }

    /**
     * Whether a folder is excluded as a cache. Only its tag file is then backed up.
     *
     * @param folderFd an open folder that contains a {@code CACHEDIR.TAG}
     * @see <a href="https://bford.info/cachedir/">Cache Directory Tagging Specification</a>
     */
    boolean isCache(int folderFd) {
        if (!rules.excludeCaches()) {
            return false;
        }
        try (OpenFile tag = OpenFile.open(folderFd, CACHE_TAG)) {
            return Arrays.equals(tag.data().readNBytes(CACHE_SIGNATURE.length), CACHE_SIGNATURE);
        } catch (IOException e) {
            return false; // not excluded, so the error is reported when it is read
        }
    }

    static boolean isCacheTag(byte[] name) {
        return Arrays.equals(name, CACHE_TAG);
    }

    /** Returns why the file system mounted on an open folder is not entered; empty if it is. */
    String mountSkipReason(int folderFd) throws IOException {
        if (rules.oneFileSystem()) {
            return "another file system is mounted here; one-file-system keeps an empty folder";
        }
        String type = Files.getFileStore(path(folderFd, EMPTY_PATH)).type();
        return KERNEL_FILE_SYSTEMS.contains(type)
                ? "a file system of the kernel (" + type + ") is mounted here; kept as empty folder"
                : "";
    }

    FileAttributes attributes(int folderFd, byte[] name, Stat stat, int flags, SortedMap<String, byte[]> xattrs) {
        return new FileAttributes(
                stat.mode() & 07777,
                stat.uid(),
                stat.gid(),
                ownerName(userNames, stat.uid(), folderFd, name, "uid", "owner"),
                ownerName(groupNames, stat.gid(), folderFd, name, "gid", "group"),
                stat.modified(),
                flags & FileAttributes.SETTABLE_FLAGS,
                acls.withNames(xattrs));
    }

    /**
     * Returns a file's extended attributes by name, without following symlinks.
     *
     * @param name empty for the folder itself
     */
    SortedMap<String, byte[]> xattrs(int folderFd, byte[] name) throws IOException {
        byte[] path = Posix.procPath(folderFd, name);
        List<String> all = Posix.llistxattr(path);
        if (all.isEmpty()) {
            return new TreeMap<>();
        }
        SortedMap<String, byte[]> found = new TreeMap<>();
        long bytes = 0;
        for (String attribute : all) {
            if (isBackedUpXattr(attribute)) {
                byte[] value = Posix.lgetxattr(path, attribute);
                bytes += attribute.length() + value.length;
                if (bytes > MAX_XATTR_BYTES) {
                    throw new IOException("more than 1 MiB of them");
                }
                found.put(attribute, value);
            } else {
                boolean named = skippedXattrs.size() < MAX_SKIPPED_XATTR_NAMES || skippedXattrs.containsKey(attribute);
                skippedXattrs.merge(named ? attribute : "others", 1L, Long::sum);
            }
        }
        return found;
    }

    /** Whether an attribute belongs to the file rather than to the machine. */
    static boolean isBackedUpXattr(String xattr) {
        return xattr.startsWith("user.")
                || xattr.startsWith("trusted.")
                || xattr.equals("security.capability")
                || xattr.equals(SELINUX_LABEL)
                || NETWORK_ACLS.contains(xattr)
                || xattr.equals(ACCESS_ACL)
                || xattr.equals(DEFAULT_ACL);
    }

    private static Path path(int folderFd, byte[] name) {
        return PathBytes.path(Posix.procPath(folderFd, name));
    }

    /** Name of a user or group, from any file that it owns; empty when it has none. */
    private static String ownerName(
            Map<Integer, String> cache, int id, int folderFd, byte[] file, String idAttribute, String nameAttribute) {
        String name = cache.get(id);
        if (name == null) {
            name = ownerName(id, path(folderFd, file), idAttribute, nameAttribute);
            if (name == null) {
                return "";
            }
            if (cache.size() >= MAX_CACHED_OWNERS) {
                cache.clear();
            }
            cache.put(id, name);
        }
        return name;
    }

    /** Returns null if the file has just vanished or changed its owner. */
    private static @Nullable String ownerName(int id, Path file, String idAttribute, String nameAttribute) {
        try {
            Map<String, Object> at =
                    Files.readAttributes(file, "unix:" + idAttribute + "," + nameAttribute, LinkOption.NOFOLLOW_LINKS);
            if (!(at.get(idAttribute) instanceof Integer found) || found != id) {
                return null;
            }
            String name = at.get(nameAttribute) instanceof Principal principal ? principal.getName() : "";
            // The JDK returns the numeric id if there is no name.
            return name.equals(Integer.toString(id)) || name.equals(Integer.toUnsignedString(id)) ? "" : name;
        } catch (IOException e) {
            return null;
        }
    }
}
