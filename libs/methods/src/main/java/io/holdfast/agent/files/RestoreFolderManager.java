package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.Deque;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Manages the folders below a restore's target, each with a private staging area for new files.
 *
 * <p>Without staging, a file's owner could modify it before it gets its setuid bit or capabilities, a fifo could be swapped for a
 * symlink before it gets its mode, and a default ACL could widen permissions. A folder that only this process can enter and that
 * has no default ACL prevents all this. Folders created by the restore are private until finished. Existing ones get a staging
 * folder of mode 0700, from which complete files are moved into place.
 */
final class RestoreFolderManager extends FolderHandles {
    private static final int GROUP_AND_OTHER_BITS = 0077;
    private static final int S_ISGID = 02000;
    private static final byte[] EMPTY_PATH = {};

    private final Supplier<byte[]> temporaryNames;
    private final int uid = Posix.effectiveUid();
    private byte @Nullable [] parent;
    private @Nullable StagingFolder staging;

    /** @param temporaryNames supplies a new name on every call */
    RestoreFolderManager(int targetFd, Supplier<byte[]> temporaryNames) {
        super(targetFd);
        this.temporaryNames = temporaryNames;
    }

    /**
     * Opens the target folder one component at a time, following only symlinks that {@link SymlinkPolicy} trusts.
     *
     * @param path absolute
     * @param create whether to create missing folders instead of failing with ENOENT
     * @param trace records the resolved path, even if its end is missing
     * @return a descriptor, which the caller closes
     * @throws JobFailed if the path contains an untrusted symlink
     */
    static int openTarget(byte[] path, boolean create, TargetSymlinkTrace trace) throws IOException {
        SafePathResolver resolver = new SafePathResolver(path);
        Deque<byte[]> names = resolver.remainingNames();
        boolean wasInVolume = false;
        try (resolver) {
            while (!names.isEmpty()) {
                byte[] name = names.element();
                FileScanner.Stat stat = create
                        ? statOrCreate(resolver.currentFd(), name, trace)
                        : Posix.stat(resolver.currentFd(), name);
                names.pop();
                wasInVolume |= trace.isInVolume();
                boolean guarded = resolver.isTrustedUpTo(stat) && !wasInVolume;
                if (stat.type() == ManifestEntry.Type.SYMLINK) {
                    if (!guarded || !SymlinkPolicy.hasTrustedOwner(stat) || resolver.isAtSymlinkLimit()) {
                        throw JobFailed.refusal(
                                "Target %s leads through the symlink %s of user %s%s; nothing was restored. Name the real folder"
                                        .formatted(
                                                PathBytes.text(path),
                                                PathBytes.text(name),
                                                Integer.toUnsignedString(stat.uid()),
                                                guarded ? "" : ", in a place that other users can change"));
                    }
                    trace.follow(resolver.follow(name));
                } else {
                    resolver.enter(name);
                    trace.enter(name);
                }
            }
            return resolver.open(Posix.O_DIRECTORY);
        } catch (Posix.Failure e) {
            names.forEach(trace::enter);
            throw e;
        }
    }

    private static FileScanner.Stat statOrCreate(int folder, byte[] name, TargetSymlinkTrace trace)
            throws Posix.Failure {
        trace.setCreated(false);
        try {
            return Posix.stat(folder, name);
        } catch (Posix.Failure e) {
            if (e.errno() != Posix.ENOENT) {
                throw e;
            }
            Posix.mkdirat(folder, name, 0777);
            trace.setCreated(true);
            return Posix.stat(folder, name);
        }
    }

    /** Pushes a path's components onto the front of the deque, keeping their order. */
    static void pushComponents(Deque<byte[]> names, byte[] path) {
        int to = path.length;
        for (int i = path.length - 1; i >= -1; i--) {
            if (i < 0 || path[i] == '/') {
                if (to > i + 1) {
                    names.push(Arrays.copyOfRange(path, i + 1, to));
                }
                to = i;
            }
        }
    }

    /** A private folder inside one that others may enter, with a descriptor for each. */
    @SuppressWarnings("ArrayRecordComponent")
    private record StagingFolder(int parent, byte[] name, int folder) {}

    /**
     * The open folder and name under which to create an entry. Valid until a place in another folder is requested.
     *
     * @param needsMove whether the entry must be moved to its final name when complete
     */
    @SuppressWarnings("ArrayRecordComponent")
    record Place(int folder, byte[] name, boolean needsMove) {}

    /**
     * Returns where to create {@code path}.
     *
     * @param replace whether a file may exist there, which must stay until the new one is complete
     */
    Place stage(byte[] path, boolean replace) throws Posix.Failure {
        byte[] wanted = parent(path);
        int folder = open(wanted);
        if (!Arrays.equals(wanted, parent)) {
            closeStaging();
            if (!isPrivate(folder)) {
                staging = openStaging(folder);
            }
            parent = wanted;
        }
        StagingFolder ours = staging;
        if (ours != null) {
            return new Place(ours.folder(), temporaryNames.get(), true);
        }
        return replace ? new Place(folder, temporaryNames.get(), true) : new Place(folder, fileName(path), false);
    }

    /**
     * Moves a staged entry to its final name.
     *
     * @param replace whether to replace an existing entry instead of failing
     */
    void publish(Place place, byte[] path, boolean replace, boolean directory) throws Posix.Failure {
        if (place.needsMove()) {
            int folder = open(parent(path));
            if (replace) {
                Posix.renameat(place.folder(), place.name(), folder, fileName(path));
            } else {
                Posix.renameNoReplace(place.folder(), place.name(), folder, fileName(path), directory);
            }
        }
    }

    /** Removes a staged entry, on a best-effort basis. */
    static void discard(Place place, boolean directory) {
        try {
            Posix.unlinkat(place.folder(), place.name(), directory);
        } catch (Posix.Failure e) {
            // The caller reports the original failure.
        }
    }

    /** Whether only this user can enter the folder, and it has no default ACL. */
    private boolean isPrivate(int folder) throws Posix.Failure {
        FileScanner.Stat stat = Posix.fstat(folder, EMPTY_PATH);
        if (stat.uid() != uid || (stat.mode() & GROUP_AND_OTHER_BITS) != 0) {
            return false;
        }
        try {
            Posix.lgetxattr(Posix.procPath(folder, EMPTY_PATH), FileScanner.DEFAULT_ACL);
            return false;
        } catch (Posix.Failure e) {
            return e.errno() == Posix.ENODATA || e.errno() == Posix.EOPNOTSUPP;
        }
    }

    private StagingFolder openStaging(int folder) throws Posix.Failure {
        byte[] name = temporaryNames.get();
        Posix.mkdirat(folder, name, 0700);
        int stagingFd = Posix.openat(folder, name, Posix.O_DIRECTORY | Posix.O_NOFOLLOW, 0);
        try {
            FileScanner.Stat stat = Posix.fstat(stagingFd, name);
            if (stat.uid() == uid) {
                Posix.fremovexattr(stagingFd, FileScanner.DEFAULT_ACL, name);
                Posix.fremovexattr(stagingFd, FileScanner.ACCESS_ACL, name);
                Posix.fchmod(stagingFd, 0700 | stat.mode() & S_ISGID, name);
            }
            if (!isPrivate(stagingFd) && !isOnFat(stagingFd)) {
                // Somebody put another folder there.
                throw new Posix.Failure("make a private folder", name, Posix.EPERM);
            }
            int parentAgain = Posix.openat(folder, utf8("."), Posix.O_DIRECTORY, 0);
            return new StagingFolder(parentAgain, name, stagingFd);
        } catch (Posix.Failure e) {
            Posix.close(stagingFd);
            throw e;
        }
    }

    /** FAT, as of an EFI partition, has no private folders, and nothing that they protect: no setuid, symlink or ACL. */
    private static boolean isOnFat(int folder) {
        try {
            return Files.getFileStore(PathBytes.path(Posix.procPath(folder, EMPTY_PATH)))
                    .type()
                    .matches("vfat|msdos|exfat");
        } catch (IOException unknown) {
            return false;
        }
    }

    private void closeStaging() {
        StagingFolder ours = staging;
        if (ours != null) {
            staging = null;
            Posix.close(ours.folder());
            try {
                Posix.unlinkat(ours.parent(), ours.name(), true);
            } catch (Posix.Failure e) {
                // It was renamed, or holds a leftover that was already reported.
            }
            Posix.close(ours.parent());
        }
        parent = null;
    }

    @Override
    public void close() {
        closeStaging();
        super.close();
    }

    /** The part of a relative path before its last name; empty when there is none. */
    static byte[] parent(byte[] relative) {
        for (int i = relative.length - 1; i >= 0; i--) {
            if (relative[i] == '/') {
                return Arrays.copyOf(relative, i);
            }
        }
        return new byte[0];
    }

    static byte[] fileName(byte[] relative) {
        byte[] parent = parent(relative);
        return Arrays.copyOfRange(relative, parent.length == 0 ? 0 : parent.length + 1, relative.length);
    }

    static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
