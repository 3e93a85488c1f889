package io.holdfast.agent.files;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.ByteArrayOutputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;

/**
 * The ioctls of {@code linux/btrfs.h} for snapshots. They take folder descriptors, which prevents symlink attacks, and need no
 * {@code btrfs} program. Thread-safe.
 */
final class BtrfsIoctls {
    /** The inode number of the top folder of every subvolume. */
    static final long SUBVOLUME_ROOT_INODE = 256;

    /** The inode number of the empty folder that a snapshot has in the place of a nested subvolume. */
    static final long STUB_INODE = 2;

    static final int ETXTBSY = 26;
    static final int EROFS = 30;

    private static final long SNAP_DESTROY = 0x5000940fL;
    private static final long INO_LOOKUP = 0xd0009412L;
    private static final long SNAP_CREATE_V2 = 0x50009417L;
    private static final long SUBVOL_GETFLAGS = 0x80089419L;
    private static final long GET_SUBVOL_ROOTREF = 0xd000943dL;
    private static final long INO_LOOKUP_USER = 0xd000943eL;
    private static final long READ_ONLY = 2;
    private static final int ARGUMENT_BYTES = 4096;
    private static final int EOVERFLOW = 75;
    private static final byte[] NO_PATH = {};

    private BtrfsIoctls() {}

    private static MemorySegment allocateArgument(Arena memory) {
        return memory.allocate(ARGUMENT_BYTES, 8);
    }

    /** Whether this thread may remove a read-only snapshot. Probes with a harmless ioctl that needs the same capability. */
    static boolean canRemoveSnapshots(int folderFd) {
        try (Arena memory = Arena.ofConfined()) {
            Posix.ioctl(folderFd, INO_LOOKUP, allocateArgument(memory), NO_PATH);
            return true;
        } catch (Posix.Failure e) {
            return e.errno() != Posix.EPERM;
        }
    }

    static boolean isReadOnly(int subvolumeFd) throws Posix.Failure {
        try (Arena memory = Arena.ofConfined()) {
            MemorySegment flags = memory.allocate(JAVA_LONG);
            Posix.ioctl(subvolumeFd, SUBVOL_GETFLAGS, flags, NO_PATH);
            return (flags.get(JAVA_LONG, 0) & READ_ONLY) != 0;
        }
    }

    /** Makes a read-only snapshot of a subvolume, in a folder of the same file system. */
    static void createSnapshot(int subvolumeFd, int folderFd, byte[] name) throws Posix.Failure {
        try (Arena memory = Arena.ofConfined()) {
            // struct btrfs_ioctl_vol_args_v2: i64 fd, u64 transid, u64 flags, 32 bytes, name
            MemorySegment args = allocateArgument(memory);
            args.set(JAVA_LONG, 0, subvolumeFd);
            args.set(JAVA_LONG, 16, READ_ONLY);
            MemorySegment.copy(name, 0, args, JAVA_BYTE, 56, name.length);
            Posix.ioctl(folderFd, SNAP_CREATE_V2, args, name);
        }
    }

    static void removeSubvolume(int folderFd, byte[] name) throws Posix.Failure {
        try (Arena memory = Arena.ofConfined()) {
            // struct btrfs_ioctl_vol_args: i64 fd, name
            MemorySegment args = allocateArgument(memory);
            MemorySegment.copy(name, 0, args, JAVA_BYTE, 8, name.length);
            Posix.ioctl(folderFd, SNAP_DESTROY, args, name);
        }
    }

    /** Returns the paths of the directly nested subvolumes below a folder, stopping at about {@code limit}. */
    static List<byte[]> nestedSubvolumes(int folderFd, int limit) throws Posix.Failure {
        List<byte[]> paths = new ArrayList<>();
        try (Arena memory = Arena.ofConfined()) {
            // struct btrfs_ioctl_get_subvol_rootref_args: u64 next, 255 (u64 id, u64 in), u8 count
            MemorySegment page = allocateArgument(memory);
            MemorySegment lookup = allocateArgument(memory);
            boolean more = true;
            while (more && paths.size() < limit) {
                more = nextPage(folderFd, page);
                int count = page.get(JAVA_BYTE, ARGUMENT_BYTES - 8) & 0xff;
                for (int i = 0; i < count; i++) {
                    // struct btrfs_ioctl_ino_lookup_user_args: u64 in, u64 id, name[256], path
                    lookup.fill((byte) 0);
                    lookup.set(JAVA_LONG, 0, page.get(JAVA_LONG, 16 + 16L * i));
                    lookup.set(JAVA_LONG, 8, page.get(JAVA_LONG, 8 + 16L * i));
                    try {
                        Posix.ioctl(folderFd, INO_LOOKUP_USER, lookup, NO_PATH);
                    } catch (Posix.Failure e) {
                        continue; // outside the folder, or deleted
                    }
                    ByteArrayOutputStream path = new ByteArrayOutputStream();
                    copyCString(lookup, 272, path);
                    copyCString(lookup, 16, path);
                    paths.add(path.toByteArray());
                }
            }
        }
        return paths;
    }

    /** Fills the page and returns whether another follows. */
    private static boolean nextPage(int folderFd, MemorySegment page) throws Posix.Failure {
        try {
            Posix.ioctl(folderFd, GET_SUBVOL_ROOTREF, page, NO_PATH);
            return false;
        } catch (Posix.Failure e) {
            if (e.errno() != EOVERFLOW) {
                throw e;
            }
            return true;
        }
    }

    private static void copyCString(MemorySegment from, long offset, ByteArrayOutputStream to) {
        for (long at = offset; at < from.byteSize() && from.get(JAVA_BYTE, at) != 0; at++) {
            to.write(from.get(JAVA_BYTE, at));
        }
    }
}
