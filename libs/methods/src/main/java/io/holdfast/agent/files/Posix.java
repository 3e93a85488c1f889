package io.holdfast.agent.files;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import com.google.common.primitives.Bytes;
import io.holdfast.chunk.Timestamp;
import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.Predicate;

/**
 * The system calls that the JDK lacks, by {@code java.lang.foreign}: everything relative to an open
 * folder ({@code openat} and similar, which prevent symlink attacks),
 * attributes of open files, fifos and devices, holes, flags, {@code syncfs}. Linux on x86-64 and
 * arm64. Thread-safe; no call holds a lock.
 *
 * <p>The attribute setters also accept an {@link #O_PATH} descriptor, the only way to open a symlink, fifo or device without side effects.
 *
 * <p>Longer than 700 lines because it is one flat list of system calls, each a few lines long, that share one way to
 * link and to read {@code errno}. A reader looks up one call, and needs none of the others.
 */
final class Posix {
    /** The current folder of the process, as a folder descriptor. */
    static final int AT_FDCWD = -100;

    static final int S_IFMT = 0170000;
    static final int S_IFSOCK = 0140000;
    static final int S_IFLNK = 0120000;
    static final int S_IFREG = 0100000;
    static final int S_IFBLK = 0060000;
    static final int S_IFDIR = 0040000;
    static final int S_IFCHR = 0020000;
    static final int S_IFIFO = 0010000;

    static final int EPERM = 1;
    private static final int ENOMEM = 12;
    static final int ENOENT = 2;
    static final int ENXIO = 6;
    static final int EBADF = 9;
    static final int EAGAIN = 11;
    static final int EACCES = 13;
    static final int EEXIST = 17;
    static final int ENOTDIR = 20;
    static final int EINVAL = 22;
    static final int ENOSPC = 28;
    static final int ERANGE = 34;
    private static final int ENOSYS = 38;
    private static final int EOVERFLOW = 75;
    static final int ELOOP = 40;
    static final int ENODATA = 61;
    static final int EOPNOTSUPP = 95;

    private static final boolean IS_ARM64 = System.getProperty("os.arch", "").equals("aarch64");
    static final int O_RDONLY = 0;
    static final int O_WRONLY = 1;
    static final int O_CREAT = 0100;
    static final int O_EXCL = 0200;
    static final int O_NONBLOCK = 04000;
    static final int O_CLOEXEC = 02000000;
    static final int O_PATH = 010000000;
    static final int O_DIRECTORY = IS_ARM64 ? 040000 : 0200000;
    private static final int O_DIRECT = IS_ARM64 ? 0200000 : 040000;
    static final int O_NOFOLLOW = IS_ARM64 ? 0100000 : 0400000;

    private static final int AT_SYMLINK_NOFOLLOW = 0x100;
    private static final int AT_REMOVEDIR = 0x200;
    private static final int AT_NO_AUTOMOUNT = 0x800;
    private static final int AT_EMPTY_PATH = 0x1000;
    private static final int RENAME_NOREPLACE = 1;
    private static final int STATX_BASIC_STATS = 0x7ff;
    private static final int STATX_ATTR_MOUNT_ROOT = 0x2000;
    private static final int STATX_BYTES = 256;
    private static final int STAT_BYTES = 144;
    private static final int STATVFS_BYTES = 112;
    private static final int F_SETFL = 4;
    private static final int PROT_READ = 1;
    private static final int MAP_SHARED = 1;
    private static final int POSIX_FADV_DONTNEED = 4;
    private static final int STATFS_BYTES = 120;
    private static final int SEEK_SET = 0;
    private static final int SEEK_DATA = 3;
    private static final int SEEK_HOLE = 4;
    private static final long FS_IOC_GETFLAGS = 0x80086601L;
    private static final long FS_IOC_SETFLAGS = 0x40086602L;
    private static final int DIRENT_BYTES = 1 << 16;
    private static final byte[] EMPTY_PATH = {};

    private static final Linker LINKER = Linker.nativeLinker();
    static final MemoryLayout CALL_STATE_LAYOUT = Linker.Option.captureStateLayout();
    private static final VarHandle ERRNO = CALL_STATE_LAYOUT.varHandle(MemoryLayout.PathElement.groupElement("errno"));

    private static final MethodHandle OPENAT = variadic("openat", 3, JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT, JAVA_INT);
    private static final MethodHandle CLOSE = handle("close", JAVA_INT, JAVA_INT);
    private static final MethodHandle PREAD = handle("pread", JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_LONG);
    private static final MethodHandle PWRITE = handle("pwrite", JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_LONG);
    private static final MethodHandle FSYNC = handle("fsync", JAVA_INT, JAVA_INT);
    private static final MethodHandle FLISTXATTR = handle("flistxattr", JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG);
    private static final MethodHandle LSEEK = handle("lseek", JAVA_LONG, JAVA_INT, JAVA_LONG, JAVA_INT);
    private static final MethodHandle FTRUNCATE = handle("ftruncate", JAVA_INT, JAVA_INT, JAVA_LONG);
    private static final MethodHandle GETDENTS = syscall(217, 61, JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG);
    private static final MethodHandle STATX =
            syscall(332, 291, JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT, JAVA_INT, ADDRESS);
    private static final MethodHandle NEWFSTATAT = syscall(262, 79, JAVA_INT, JAVA_INT, ADDRESS, ADDRESS, JAVA_INT);
    private static final MethodHandle NAME_TO_HANDLE_AT =
            syscall(303, 264, JAVA_INT, JAVA_INT, ADDRESS, ADDRESS, ADDRESS, JAVA_INT);
    private static final MethodHandle IOCTL = variadic("ioctl", 2, JAVA_INT, JAVA_INT, JAVA_LONG, ADDRESS);
    private static final MethodHandle FCNTL = variadic("fcntl", 2, JAVA_INT, JAVA_INT, JAVA_INT, ADDRESS);
    private static final MethodHandle MKDIRAT = handle("mkdirat", JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT);
    private static final MethodHandle SYMLINKAT = handle("symlinkat", JAVA_INT, ADDRESS, JAVA_INT, ADDRESS);
    private static final MethodHandle LINKAT =
            handle("linkat", JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT, ADDRESS, JAVA_INT);
    private static final MethodHandle MKNODAT = syscall(259, 33, JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT, JAVA_LONG);
    private static final MethodHandle RENAMEAT = handle("renameat", JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT, ADDRESS);
    private static final MethodHandle RENAMEAT2 =
            syscall(316, 276, JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT, ADDRESS, JAVA_INT);
    private static final MethodHandle UNLINKAT = handle("unlinkat", JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT);
    private static final MethodHandle FCHOWNAT =
            handle("fchownat", JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT, JAVA_INT, JAVA_INT);
    private static final MethodHandle CHMOD = handle("chmod", JAVA_INT, ADDRESS, JAVA_INT);
    private static final MethodHandle FCHMOD = handle("fchmod", JAVA_INT, JAVA_INT, JAVA_INT);
    private static final MethodHandle FUTIMENS = handle("futimens", JAVA_INT, JAVA_INT, ADDRESS);
    private static final MethodHandle UTIMENSAT = handle("utimensat", JAVA_INT, JAVA_INT, ADDRESS, ADDRESS, JAVA_INT);
    private static final MethodHandle FSETXATTR =
            handle("fsetxattr", JAVA_INT, JAVA_INT, ADDRESS, ADDRESS, JAVA_LONG, JAVA_INT);
    private static final MethodHandle SETXATTR =
            handle("setxattr", JAVA_INT, ADDRESS, ADDRESS, ADDRESS, JAVA_LONG, JAVA_INT);
    private static final MethodHandle FREMOVEXATTR = handle("fremovexattr", JAVA_INT, JAVA_INT, ADDRESS);
    private static final MethodHandle LLISTXATTR = handle("llistxattr", JAVA_LONG, ADDRESS, ADDRESS, JAVA_LONG);
    private static final MethodHandle LGETXATTR = handle("lgetxattr", JAVA_LONG, ADDRESS, ADDRESS, ADDRESS, JAVA_LONG);
    private static final MethodHandle READLINKAT =
            handle("readlinkat", JAVA_LONG, JAVA_INT, ADDRESS, ADDRESS, JAVA_LONG);
    private static final MethodHandle STATVFS = handle("statvfs", JAVA_INT, ADDRESS, ADDRESS);
    private static final MethodHandle SYNCFS = handle("syncfs", JAVA_INT, JAVA_INT);
    private static final MethodHandle GETEUID = handle("geteuid", JAVA_INT);
    private static final MethodHandle STRERROR = handle("strerror", ADDRESS, JAVA_INT);

    /** For large files only, so that a short job need not link them. */
    private static final class Cache {
        static final MethodHandle FSTATFS = handle("fstatfs", JAVA_INT, JAVA_INT, ADDRESS);
        static final MethodHandle MMAP =
                handle("mmap", JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_INT, JAVA_INT, JAVA_INT, JAVA_LONG);
        static final MethodHandle MUNMAP = handle("munmap", JAVA_INT, JAVA_LONG, JAVA_LONG);
        static final MethodHandle MINCORE = handle("mincore", JAVA_INT, JAVA_LONG, JAVA_LONG, ADDRESS);
        static final MethodHandle FADVISE = handle("posix_fadvise", JAVA_INT, JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT);
        static final MethodHandle GETPAGESIZE = handle("getpagesize", JAVA_INT);
    }

    /** Set once statx proves unusable: before Linux 4.11, or under an old container's seccomp filter. */
    private static volatile boolean lacksStatx;

    private Posix() {}

    /** A system call failed; the message is {@code call path: reason}. */
    static final class Failure extends IOException {
        private static final long serialVersionUID = 1;
        private final int errno;

        Failure(String call, byte[] path, int errno) {
            super(call + " " + PathBytes.text(path) + ": " + Posix.reason(errno));
            this.errno = errno;
        }

        int errno() {
            return errno;
        }

        /** Returns the error text without the call and the path. */
        String reason() {
            return errno == EACCES ? "permission denied" : Posix.reason(errno);
        }

        /** Whether the path has vanished or changed its type. */
        boolean isGone() {
            return errno == ENOENT || errno == ENOTDIR || errno == ELOOP;
        }
    }

    /** A native call, which returns a negative value on failure. */
    interface Call {
        long invoke(SyscallBuffer arena, MemorySegment state) throws Throwable;
    }

    static long call(String name, byte[] path, Call call) throws Failure {
        return call(name, path, SyscallBuffer.begin(), call);
    }

    /** For callers that fill the buffer before the call or read it afterwards. */
    private static long call(String name, byte[] path, SyscallBuffer arena, Call call) throws Failure {
        try {
            MemorySegment state = arena.callState();
            long result = call.invoke(arena, state);
            if (result < 0) {
                throw new Failure(name, path, errno(state));
            }
            return result;
        } catch (Failure e) {
            throw e;
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }

    /** Opens; the caller closes. {@code O_CLOEXEC} is added. */
    static int openat(int folderFd, byte[] name, int flags, int mode) throws Failure {
        return (int) call("open", name, (arena, state) ->
                (int) OPENAT.invokeExact(state, folderFd, cString(arena, name), flags | O_CLOEXEC, mode));
    }

    static void close(int fd) {
        try {
            closeChecked(fd, EMPTY_PATH);
        } catch (Failure e) {
            // The descriptor is released regardless.
        }
    }

    /** Closes a descriptor and throws any deferred write error, as NFS reports them. */
    static void closeChecked(int fd, byte[] path) throws Failure {
        call("close", path, (arena, state) -> (int) CLOSE.invokeExact(state, fd));
    }

    /** Reads at most {@code length} bytes from a position; 0 at the end. */
    static int pread(int fd, byte[] into, int offset, int length, long position, byte[] path) throws Failure {
        SyscallBuffer memory = SyscallBuffer.begin();
        MemorySegment content = memory.content();
        long wanted = Math.min(length, SyscallBuffer.CONTENT_BYTES);
        int count = (int) call(
                "read", path, memory, (arena, state) -> (long) PREAD.invokeExact(state, fd, content, wanted, position));
        MemorySegment.copy(content, JAVA_BYTE, 0, into, offset, count);
        return count;
    }

    /** Writes at most {@code length} bytes at a position, and returns the count. */
    static int pwrite(int fd, byte[] from, int offset, int length, long position, byte[] path) throws Failure {
        int some = Math.min(length, SyscallBuffer.CONTENT_BYTES);
        return (int) call("write", path, (arena, state) -> {
            MemorySegment content = arena.content();
            MemorySegment.copy(from, offset, content, JAVA_BYTE, 0, some);
            return (long) PWRITE.invokeExact(state, fd, content, (long) some, position);
        });
    }

    /** Writes at most a segment's bytes at a position, and returns the count. */
    static int pwrite(int fd, MemorySegment from, long position, byte[] path) throws Failure {
        return (int) call(
                "write", path, (arena, state) -> (long) PWRITE.invokeExact(state, fd, from, from.byteSize(), position));
    }

    /** Also clears the file's other status flags. */
    static void setDirect(int fd, boolean isDirect, byte[] path) throws Failure {
        fcntl(fd, F_SETFL, MemorySegment.ofAddress(isDirect ? O_DIRECT : 0), path);
    }

    /** The magic number of a file's file system. */
    static long fileSystemType(int fd, byte[] path) throws Failure {
        SyscallBuffer memory = SyscallBuffer.begin();
        MemorySegment found = memory.allocate(STATFS_BYTES, 8);
        call("statfs", path, memory, (arena, state) -> (int) Cache.FSTATFS.invokeExact(state, fd, found));
        return found.get(JAVA_LONG, 0);
    }

    static int pageBytes() {
        try {
            return (int) Cache.GETPAGESIZE.invokeExact(SyscallBuffer.begin().callState());
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }

    /** The pages of a range that the page cache lacks, counted from its start. None if the caller may not write to the file. */
    static BitSet uncachedPages(int fd, long offset, long length, byte[] path) throws Failure {
        int pages = Math.toIntExact(Math.ceilDiv(length, pageBytes()));
        long mapping = call("mmap", path, (arena, state) ->
                (long) Cache.MMAP.invokeExact(state, 0L, length, PROT_READ, MAP_SHARED, fd, offset));
        try {
            SyscallBuffer memory = SyscallBuffer.begin();
            MemorySegment found = memory.content().asSlice(0, pages);
            call("mincore", path, memory, (arena, state) ->
                    (int) Cache.MINCORE.invokeExact(state, mapping, length, found));
            ByteBuffer states = memory.copyOf(found, pages);
            BitSet uncached = new BitSet(pages);
            for (int page = 0; page < pages; page++) {
                uncached.set(page, (states.get(page) & 1) == 0);
            }
            return uncached;
        } finally {
            call("munmap", path, (arena, state) -> (int) Cache.MUNMAP.invokeExact(state, mapping, length));
        }
    }

    /** Only a hint: the kernel keeps pages that are dirty or mapped. */
    static void dropFromCache(int fd, long offset, long length) {
        try {
            var _ = (int) Cache.FADVISE.invokeExact(
                    SyscallBuffer.begin().callState(), fd, offset, length, POSIX_FADV_DONTNEED);
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }

    /** Returns the next data offset at or after {@code position}; {@code end} if there is none. */
    static long seekData(int fd, long position, long end, byte[] path) throws Failure {
        return seek(fd, position, end, SEEK_DATA, path);
    }

    /** Returns the next hole's offset at or after {@code position}; {@code end} if there is none. */
    static long seekHole(int fd, long position, long end, byte[] path) throws Failure {
        return seek(fd, position, end, SEEK_HOLE, path);
    }

    private static long seek(int fd, long position, long end, int whence, byte[] path) throws Failure {
        try {
            return Math.min(end, seek(fd, position, whence, path));
        } catch (Failure e) {
            if (e.errno() == ENXIO) {
                return end;
            }
            throw e;
        }
    }

    private static long seek(int fd, long position, int whence, byte[] path) throws Failure {
        return call("seek", path, (arena, state) -> (long) LSEEK.invokeExact(state, fd, position, whence));
    }

    static void ftruncate(int fd, long size, byte[] path) throws Failure {
        call("truncate", path, (arena, state) -> (int) FTRUNCATE.invokeExact(state, fd, size));
    }

    /**
     * The names in an open folder, in no order, without {@code .} and {@code ..}.
     *
     * @throws Failure also when they would take half of the memory
     */
    static List<byte[]> list(int folderFd, byte[] path) throws Failure {
        List<byte[]> names = new ArrayList<>();
        long[] capacity = {Runtime.getRuntime().maxMemory() / 2};
        forEachName(folderFd, path, name -> {
            capacity[0] -= ExternalSorter.OBJECT_BYTES + name.length;
            return capacity[0] >= 0 && names.add(name);
        });
        if (capacity[0] < 0) {
            throw new Failure("take the names of all files in memory in", path, ENOMEM);
        }
        return names;
    }

    /** Returns up to {@code limit} matching names, so it is safe on a folder of any size. The filter must make no system call. */
    static List<byte[]> listMatching(int folderFd, byte[] path, int limit, Predicate<byte[]> filter) throws Failure {
        List<byte[]> names = new ArrayList<>();
        forEachName(folderFd, path, name -> !filter.test(name) || names.add(name) && names.size() < limit);
        return names;
    }

    static boolean isEmpty(int folderFd, byte[] path) throws Failure {
        return listMatching(folderFd, path, 1, _ -> true).isEmpty();
    }

    static long countEntries(int folderFd, byte[] path) throws Failure {
        long[] names = {0};
        forEachName(folderFd, path, _ -> ++names[0] > 0);
        return names[0];
    }

    /** Passes each name to the visitor until it returns false. The visitor must not call this class. */
    static void forEachName(int folderFd, byte[] path, Predicate<byte[]> visitor) throws Failure {
        seek(folderFd, 0, SEEK_SET, path);
        SyscallBuffer memory = SyscallBuffer.begin();
        MemorySegment entries = memory.content();
        while (true) {
            long size = call("list", path, memory, (arena, state) ->
                    (long) GETDENTS.invokeExact(state, folderFd, entries, (long) DIRENT_BYTES));
            if (size == 0) {
                return;
            }
            // struct dirent64: u64 inode, i64 offset, u16 length, u8 type, name, zero
            ByteBuffer read = memory.copyOf(entries, (int) size);
            for (int at = 0; at < size; at += read.getChar(at + 16)) {
                int end = at + 19;
                while (read.get(end) != 0) {
                    end++;
                }
                byte[] name = new byte[end - at - 19];
                read.get(at + 19, name);
                if (!isSelfOrParent(name) && !visitor.test(name)) {
                    return;
                }
            }
        }
    }

    private static boolean isSelfOrParent(byte[] name) {
        return name[0] == '.' && (name.length == 1 || name.length == 2 && name[1] == '.');
    }

    /** Does not follow symlinks. */
    static FileScanner.Stat stat(int folderFd, byte[] name) throws Failure {
        return stat(folderFd, name, AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT, name);
    }

    static FileScanner.Stat fstat(int fd, byte[] path) throws Failure {
        return stat(fd, EMPTY_PATH, AT_EMPTY_PATH, path);
    }

    /** Returns the raw {@code struct statvfs} of a path's file system. */
    static ByteBuffer statvfs(byte[] path) throws Failure {
        SyscallBuffer memory = SyscallBuffer.begin();
        MemorySegment found = memory.allocate(STATVFS_BYTES, 8);
        call("statvfs", path, memory, (arena, state) -> (int) STATVFS.invokeExact(state, cString(arena, path), found));
        return memory.copyOf(found, STATVFS_BYTES);
    }

    private static FileScanner.Stat stat(int folderFd, byte[] name, int flags, byte[] path) throws Failure {
        if (lacksStatx) {
            return fstatat(folderFd, name, flags, path);
        }
        try {
            return statx(folderFd, name, flags, path);
        } catch (Failure e) {
            if (e.errno() != ENOSYS && e.errno() != EPERM) {
                throw e;
            }
            FileScanner.Stat stat = fstatat(folderFd, name, flags, path);
            lacksStatx = true;
            return stat;
        }
    }

    private static FileScanner.Stat fstatat(int folderFd, byte[] name, int flags, byte[] path) throws Failure {
        SyscallBuffer memory = SyscallBuffer.begin();
        MemorySegment found = memory.allocate(STAT_BYTES, 8);
        call("stat", path, memory, (arena, state) ->
                (int) NEWFSTATAT.invokeExact(state, folderFd, cString(arena, name), found, flags));
        ByteBuffer stat = memory.copyOf(found, STAT_BYTES);
        return new FileScanner.Stat(
                stat.getInt(IS_ARM64 ? 16 : 24),
                stat.getInt(IS_ARM64 ? 24 : 28),
                stat.getInt(IS_ARM64 ? 28 : 32),
                stat.getLong(48),
                new Timestamp(stat.getLong(88), stat.getInt(96)),
                new Timestamp(stat.getLong(104), stat.getInt(112)),
                stat.getLong(8),
                stat.getLong(0),
                stat.getLong(IS_ARM64 ? 32 : 40),
                stat.getInt(IS_ARM64 ? 20 : 16),
                stat.getLong(64),
                isMountedFolder(folderFd, name, stat.getInt(IS_ARM64 ? 16 : 24)));
    }

    private static FileScanner.Stat statx(int folderFd, byte[] name, int flags, byte[] path) throws Failure {
        SyscallBuffer memory = SyscallBuffer.begin();
        MemorySegment found = memory.allocate(STATX_BYTES, 8);
        call("stat", path, memory, (arena, state) ->
                (int) STATX.invokeExact(state, folderFd, cString(arena, name), flags, STATX_BASIC_STATS, found));
        ByteBuffer statx = memory.copyOf(found, STATX_BYTES);
        return new FileScanner.Stat(
                statx.getChar(28),
                statx.getInt(20),
                statx.getInt(24),
                statx.getLong(40),
                new Timestamp(statx.getLong(112), statx.getInt(120)),
                new Timestamp(statx.getLong(96), statx.getInt(104)),
                statx.getLong(32),
                makedev(statx.getInt(136), statx.getInt(140)),
                makedev(statx.getInt(128), statx.getInt(132)),
                statx.getInt(16),
                statx.getLong(48),
                (statx.getLong(56) & STATX_ATTR_MOUNT_ROOT) != 0
                        ? (statx.getLong(8) & STATX_ATTR_MOUNT_ROOT) != 0
                        : isMountedFolder(folderFd, name, statx.getChar(28)));
    }

    /** Before Linux 5.8, only the mount's id tells a bind mount from a folder of the same file system. */
    private static boolean isMountedFolder(int folderFd, byte[] name, int mode) {
        if ((mode & S_IFMT) != S_IFDIR) {
            return false;
        }
        int slash = Bytes.lastIndexOf(name, (byte) '/');
        byte[] parent = name.length == 0 ? new byte[] {'.', '.'} : Arrays.copyOf(name, slash + 1);
        try {
            return mountId(folderFd, name) != mountId(folderFd, parent);
        } catch (Failure _) {
            return false; // the file system has no handles, so callers have only the device to compare
        }
    }

    private static int mountId(int folderFd, byte[] name) throws Failure {
        SyscallBuffer memory = SyscallBuffer.begin();
        // A handle without room makes the call fail with EOVERFLOW, after it has stored the mount's id.
        MemorySegment handle = memory.allocate(8, 8).fill((byte) 0);
        MemorySegment id = memory.allocate(4, 4);
        try {
            call("name_to_handle_at", name, memory, (arena, state) -> (int)
                    NAME_TO_HANDLE_AT.invokeExact(state, folderFd, cString(arena, name), handle, id, AT_EMPTY_PATH));
        } catch (Failure e) {
            if (e.errno() != EOVERFLOW) {
                throw e;
            }
        }
        return id.get(JAVA_INT, 0);
    }

    /** A device number as {@code mknod} takes it. */
    private static long makedev(int major, int minor) {
        return (major & 0xfffff000L) << 32 | (major & 0xfffL) << 8 | (minor & 0xffffff00L) << 12 | minor & 0xffL;
    }

    /** Returns the inode flags, including those that {@code chattr} sets; 0 if unavailable. */
    static int flags(int fd, byte[] path) {
        try {
            return ioctl(fd, FS_IOC_GETFLAGS, 0, path);
        } catch (Failure e) {
            return 0;
        }
    }

    static void setFlags(int fd, int flags, byte[] path) throws Failure {
        var _ = ioctl(fd, FS_IOC_SETFLAGS, flags, path);
    }

    static void fcntl(int fd, int command, MemorySegment argument, byte[] path) throws Failure {
        call("fcntl", path, (arena, state) -> (int) FCNTL.invokeExact(state, fd, command, argument));
    }

    static void ioctl(int fd, long request, MemorySegment argument, byte[] path) throws Failure {
        call("flags of", path, (arena, state) -> (int) IOCTL.invokeExact(state, fd, request, argument));
    }

    /** Runs an ioctl whose argument points to an int, and returns that int's new value. */
    static int ioctl(int fd, long request, int number, byte[] path) throws Failure {
        SyscallBuffer memory = SyscallBuffer.begin();
        MemorySegment argument = memory.allocateFrom(JAVA_LONG, Integer.toUnsignedLong(number));
        call("flags of", path, memory, (arena, state) -> (int) IOCTL.invokeExact(state, fd, request, argument));
        return argument.get(JAVA_INT, 0);
    }

    static void mkdirat(int folderFd, byte[] name, int mode) throws Failure {
        call("mkdir", name, (arena, state) -> (int) MKDIRAT.invokeExact(state, folderFd, cString(arena, name), mode));
    }

    static void symlinkat(byte[] target, int folderFd, byte[] name) throws Failure {
        call("symlink", name, (arena, state) ->
                (int) SYMLINKAT.invokeExact(state, cString(arena, target), folderFd, cString(arena, name)));
    }

    /** Makes a hard link; a symlink is linked itself, never what it points to. */
    static void linkat(int fromFd, byte[] from, int toFd, byte[] to) throws Failure {
        call("link", to, (arena, state) ->
                (int) LINKAT.invokeExact(state, fromFd, cString(arena, from), toFd, cString(arena, to), 0));
    }

    /**
     * Makes a fifo or a device.
     *
     * @param mode type and permissions
     */
    static void mknodat(int folderFd, byte[] name, int mode, long device) throws Failure {
        call("mknod", name, (arena, state) ->
                (int) MKNODAT.invokeExact(state, folderFd, cString(arena, name), mode, device));
    }

    /** Atomically replaces an existing file. */
    static void renameat(int fromFd, byte[] from, int toFd, byte[] to) throws Failure {
        call("rename", to, (arena, state) ->
                (int) RENAMEAT.invokeExact(state, fromFd, cString(arena, from), toFd, cString(arena, to)));
    }

    /**
     * Fails with {@link #EEXIST} if the destination exists.
     *
     * @param directory whether a folder is moved
     */
    static void renameNoReplace(int fromFd, byte[] from, int toFd, byte[] to, boolean directory) throws Failure {
        try {
            rename(fromFd, from, toFd, to, RENAME_NOREPLACE);
        } catch (Failure e) {
            if (e.errno() != EINVAL && e.errno() != ENOSYS) {
                throw e;
            }
            // NFS and Linux before 3.15 lack the flag. A folder replaces only an empty one,
            // and a hard link replaces nothing.
            if (directory) {
                renameat(fromFd, from, toFd, to);
            } else {
                linkat(fromFd, from, toFd, to);
                unlinkat(fromFd, from, false);
            }
        }
    }

    private static void rename(int fromFd, byte[] from, int toFd, byte[] to, int flags) throws Failure {
        call("rename", to, (arena, state) ->
                (int) RENAMEAT2.invokeExact(state, fromFd, cString(arena, from), toFd, cString(arena, to), flags));
    }

    static void unlinkat(int folderFd, byte[] name, boolean directory) throws Failure {
        call("unlink", name, (arena, state) ->
                (int) UNLINKAT.invokeExact(state, folderFd, cString(arena, name), directory ? AT_REMOVEDIR : 0));
    }

    static void fchown(int fd, int uid, int gid, byte[] path) throws Failure {
        call("chown", path, (arena, state) ->
                (int) FCHOWNAT.invokeExact(state, fd, cString(arena, EMPTY_PATH), uid, gid, AT_EMPTY_PATH));
    }

    /** Not for symlinks, which have no permissions. */
    static void fchmod(int fd, int mode, byte[] path) throws Failure {
        call("chmod", path, (arena, state) -> {
            int result = (int) FCHMOD.invokeExact(state, fd, mode);
            return result < 0 && errno(state) == EBADF
                    ? (int) CHMOD.invokeExact(state, procPathOf(arena, fd), mode)
                    : result;
        });
    }

    /** Sets both the modification and the access time. */
    static void futimens(int fd, Timestamp modified, byte[] path) throws Failure {
        call("utimens", path, (arena, state) -> {
            MemorySegment times = times(arena, modified);
            int result = (int) FUTIMENS.invokeExact(state, fd, times);
            return result < 0 && errno(state) == EBADF
                    ? (int) UTIMENSAT.invokeExact(state, AT_FDCWD, procPathOf(arena, fd), times, 0)
                    : result;
        });
    }

    /** Each char of the name is one byte. */
    static void fsetxattr(int fd, String name, byte[] value, byte[] path) throws Failure {
        call("setxattr " + name, path, (arena, state) -> {
            MemorySegment key = cString(arena, latin1(name));
            MemorySegment bytes = cString(arena, value);
            long length = value.length;
            int result = (int) FSETXATTR.invokeExact(state, fd, key, bytes, length, 0);
            return result < 0 && errno(state) == EBADF
                    ? (int) SETXATTR.invokeExact(state, procPathOf(arena, fd), key, bytes, length, 0)
                    : result;
        });
    }

    /** Does nothing if the attribute is absent. */
    static void fremovexattr(int fd, String name, byte[] path) throws Failure {
        try {
            call("removexattr " + name, path, (arena, state) ->
                    (int) FREMOVEXATTR.invokeExact(state, fd, cString(arena, latin1(name))));
        } catch (Failure e) {
            if (e.errno() != ENODATA && e.errno() != EOPNOTSUPP) {
                throw e;
            }
        }
    }

    /**
     * Names of a file's extended attributes, each byte one char; empty where there are none.
     *
     * @param path not followed if it is a symlink; see {@link #procPath}
     */
    static List<String> llistxattr(byte[] path) throws Failure {
        return listxattr(path, (arena, state, list, capacity) ->
                (long) LLISTXATTR.invokeExact(state, cString(arena, path), list, capacity));
    }

    static List<String> flistxattr(int fd, byte[] path) throws Failure {
        return listxattr(
                path, (arena, state, list, capacity) -> (long) FLISTXATTR.invokeExact(state, fd, list, capacity));
    }

    private static List<String> listxattr(byte[] path, Filling filling) throws Failure {
        try {
            return splitNames(callWithGrowingBuffer("listxattr", path, filling));
        } catch (Failure e) {
            if (e.errno() == EOPNOTSUPP) {
                return List.of();
            }
            throw e;
        }
    }

    private static List<String> splitNames(byte[] list) {
        List<String> names = new ArrayList<>();
        int from = 0;
        for (int i = 0; i < list.length; i++) {
            if (list[i] == 0) {
                names.add(new String(list, from, i - from, StandardCharsets.ISO_8859_1));
                from = i + 1;
            }
        }
        return names;
    }

    /** The value of an extended attribute; {@link #ENODATA} when there is none. */
    static byte[] lgetxattr(byte[] path, String name) throws Failure {
        return callWithGrowingBuffer("getxattr " + name, path, (arena, state, value, capacity) -> (long)
                LGETXATTR.invokeExact(state, cString(arena, path), cString(arena, latin1(name)), value, capacity));
    }

    /** A call that fills a buffer, or fails with ERANGE if it is too small. */
    private interface Filling {
        long invoke(SyscallBuffer arena, MemorySegment state, MemorySegment buffer, long capacity) throws Throwable;
    }

    private static byte[] callWithGrowingBuffer(String name, byte[] path, Filling filling) throws Failure {
        for (int capacity = 512; ; capacity *= 16) {
            try {
                SyscallBuffer memory = SyscallBuffer.begin();
                MemorySegment buffer = memory.allocate(capacity);
                long size = call(
                        name, path, memory, (arena, state) -> filling.invoke(arena, state, buffer, buffer.byteSize()));
                return buffer.asSlice(0, size).toArray(JAVA_BYTE);
            } catch (Failure e) {
                if (e.errno() != ERANGE || capacity > 1 << 16) {
                    throw e;
                }
            }
        }
    }

    static byte[] readlinkat(int folderFd, byte[] name) throws Failure {
        SyscallBuffer memory = SyscallBuffer.begin();
        MemorySegment target = memory.allocate(4096);
        long size = call("readlink", name, memory, (arena, state) ->
                (long) READLINKAT.invokeExact(state, folderFd, cString(arena, name), target, 4096L));
        return target.asSlice(0, size).toArray(JAVA_BYTE);
    }

    static void fsync(int fd, byte[] path) throws Failure {
        call("fsync", path, (arena, state) -> (int) FSYNC.invokeExact(state, fd));
    }

    static void syncfs(int fd, byte[] path) throws Failure {
        call("syncfs", path, (arena, state) -> (int) SYNCFS.invokeExact(state, fd));
    }

    static int effectiveUid() {
        try (Arena arena = Arena.ofConfined()) {
            return (int) GETEUID.invokeExact(arena.allocate(CALL_STATE_LAYOUT));
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }

    static boolean isRoot() {
        return effectiveUid() == 0;
    }

    /**
     * Returns a {@code /proc/self/fd} path to a folder's entry, for calls that take no descriptor. It stays short and valid
     * regardless of depth and renames.
     *
     * @param name empty for the folder itself
     */
    static byte[] procPath(int folderFd, byte[] name) {
        byte[] open = ("/proc/self/fd/" + folderFd + "/").getBytes(StandardCharsets.US_ASCII);
        byte[] path = Arrays.copyOf(open, open.length + Math.max(1, name.length));
        path[open.length] = '.';
        System.arraycopy(name, 0, path, open.length, name.length);
        return path;
    }

    private static MemorySegment procPathOf(SyscallBuffer arena, int fd) {
        return cString(arena, ("/proc/self/fd/" + fd).getBytes(StandardCharsets.US_ASCII));
    }

    @SuppressWarnings("restricted")
    private static String reason(int errno) {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment text = (MemorySegment) STRERROR.invokeExact(arena.allocate(CALL_STATE_LAYOUT), errno);
            return text.reinterpret(256).getString(0);
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }

    private static int errno(MemorySegment state) {
        return (int) ERRNO.get(state, 0L);
    }

    private static byte[] latin1(String name) {
        return name.getBytes(StandardCharsets.ISO_8859_1);
    }

    static MemorySegment cString(SyscallBuffer arena, byte[] bytes) {
        MemorySegment segment = arena.allocate(bytes.length + 1L);
        byte[] ended = Arrays.copyOf(bytes, bytes.length + 1);
        MemorySegment.copy(ended, 0, segment, JAVA_BYTE, 0, ended.length);
        return segment;
    }

    /** Two {@code struct timespec}: access and modification time. */
    private static MemorySegment times(SyscallBuffer arena, Timestamp time) {
        MemorySegment times = arena.allocate(JAVA_LONG, 4);
        for (int i = 0; i < 4; i += 2) {
            times.setAtIndex(JAVA_LONG, i, time.seconds());
            times.setAtIndex(JAVA_LONG, i + 1L, time.nanos());
        }
        return times;
    }

    /** A function of the C library; the handle takes a {@link #CALL_STATE_LAYOUT} before the arguments. */
    static MethodHandle handle(String name, MemoryLayout result, MemoryLayout... args) {
        return link(name, FunctionDescriptor.of(result, args), new Linker.Option[0]);
    }

    /** A system call by its number on each platform, for those that glibc 2.17 does not export. */
    private static MethodHandle syscall(long x64, long arm64, MemoryLayout result, MemoryLayout... args) {
        FunctionDescriptor function = FunctionDescriptor.of(result, args).insertArgumentLayouts(0, JAVA_LONG);
        return MethodHandles.insertArguments(
                link("syscall", function, Linker.Option.firstVariadicArg(1)), 1, IS_ARM64 ? arm64 : x64);
    }

    private static MethodHandle variadic(String name, int firstVariadic, MemoryLayout result, MemoryLayout... args) {
        return link(name, FunctionDescriptor.of(result, args), Linker.Option.firstVariadicArg(firstVariadic));
    }

    @SuppressWarnings("restricted")
    private static MethodHandle link(String name, FunctionDescriptor function, Linker.Option... options) {
        Linker.Option[] all = Arrays.copyOf(options, options.length + 1);
        all[options.length] = Linker.Option.captureCallState("errno");
        return LINKER.downcallHandle(
                LINKER.defaultLookup()
                        .find(name)
                        .orElseThrow(() -> new UnsupportedOperationException("no system call " + name)),
                function,
                all);
    }
}
