package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.chunk.ManifestEntry;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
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
    private static final int OTHERS = 0077;
    private static final int S_ISGID = 02000;
    private static final byte[] HERE = {};

    private final Supplier<byte[]> temporaryNames;
    private final int user = Posix.user();
    private byte @Nullable [] parent;
    private @Nullable StagingFolder workshop;

    /** @param temporaryNames supplies a new name on every call */
    RestoreFolderManager(int target, Supplier<byte[]> temporaryNames) {
        super(target);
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
    static int openTarget(byte[] path, boolean makes, TargetSymlinkTrace route) throws IOException {
        SafePathResolver walk = new SafePathResolver(path);
        Deque<byte[]> names = walk.names();
        boolean wasInVolume = false;
        try (walk) {
            while (!names.isEmpty()) {
                byte[] name = names.element();
                FileScanner.Stat stat =
                        makes
                                ? statOrMake(walk.folder(), name, route)
                                : Posix.stat(walk.folder(), name);
                names.pop();
                wasInVolume |= route.isInVolume();
                boolean guarded = walk.isGuardedTo(stat) && !wasInVolume;
                if (stat.type() == ManifestEntry.Type.SYMLINK) {
                    if (!guarded || !SymlinkPolicy.isOurs(stat) || walk.isEndless()) {
                        throw JobFailed.refusal(
                                "Target "
                                        + PathBytes.text(path)
                                        + " leads through the symlink "
                                        + PathBytes.text(name)
                                        + " of user "
                                        + Integer.toUnsignedString(stat.uid())
                                        + (guarded
                                                ? ""
                                                : ", in a place that other users can change")
                                        + "; nothing was restored. Name the real folder");
                    }
                    route.follow(walk.follow(name));
                } else {
                    walk.enter(name);
                    route.enter(name);
                }
            }
            return walk.open(Posix.O_DIRECTORY);
        } catch (Posix.Failure e) {
            names.forEach(route::enter);
            throw e;
        }
    }

    private static FileScanner.Stat statOrMake(int folder, byte[] name, TargetSymlinkTrace route)
            throws Posix.Failure {
        route.made(false);
        try {
            return Posix.stat(folder, name);
        } catch (Posix.Failure e) {
            if (e.errno() != Posix.ENOENT) {
                throw e;
            }
            Posix.mkdirat(folder, name, 0777);
            route.made(true);
            return Posix.stat(folder, name);
        }
    }

    /** Pushes a path's components onto the front of the deque, keeping their order. */
    static void addNames(Deque<byte[]> names, byte[] path) {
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
    record Place(int folder, byte[] name, boolean moves) {}

    /**
     * Returns where to create {@code path}.
     *
     * @param replace whether a file may exist there, which must stay until the new one is complete
     */
    Place place(byte[] path, boolean replaces) throws Posix.Failure {
        byte[] wanted = parent(path);
        int folder = open(wanted);
        if (!Arrays.equals(wanted, parent)) {
            closeWorkshop();
            if (!isOurs(folder)) {
                workshop = openWorkshop(folder);
            }
            parent = wanted;
        }
        StagingFolder ours = workshop;
        if (ours != null) {
            return new Place(ours.folder(), temporaryNames.get(), true);
        }
        return replaces
                ? new Place(folder, temporaryNames.get(), true)
                : new Place(folder, last(path), false);
    }

    /**
     * Moves a staged entry to its final name.
     *
     * @param replace whether to replace an existing entry instead of failing
     */
    void publish(Place place, byte[] path, boolean replaces, boolean directory)
            throws Posix.Failure {
        if (place.moves()) {
            int folder = open(parent(path));
            if (replaces) {
                Posix.renameat(place.folder(), place.name(), folder, last(path));
            } else {
                Posix.moveNew(place.folder(), place.name(), folder, last(path), directory);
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
    private boolean isOurs(int folder) throws Posix.Failure {
        FileScanner.Stat stat = Posix.fstat(folder, HERE);
        if (stat.uid() != user || (stat.mode() & OTHERS) != 0) {
            return false;
        }
        try {
            Posix.lgetxattr(Posix.below(folder, HERE), FileScanner.DEFAULT_ACL);
            return false;
        } catch (Posix.Failure e) {
            return e.errno() == Posix.ENODATA || e.errno() == Posix.EOPNOTSUPP;
        }
    }

    private StagingFolder openWorkshop(int folder) throws Posix.Failure {
        byte[] name = temporaryNames.get();
        Posix.mkdirat(folder, name, 0700);
        int made = Posix.openat(folder, name, Posix.O_DIRECTORY | Posix.O_NOFOLLOW, 0);
        try {
            FileScanner.Stat stat = Posix.fstat(made, name);
            if (stat.uid() == user) {
                Posix.fremovexattr(made, FileScanner.DEFAULT_ACL, name);
                Posix.fremovexattr(made, FileScanner.ACCESS_ACL, name);
                Posix.fchmod(made, 0700 | stat.mode() & S_ISGID, name);
            }
            if (!isOurs(made)) {
                // Somebody put another folder there.
                throw new Posix.Failure("make a private folder", name, Posix.EPERM);
            }
            int parentAgain = Posix.openat(folder, utf8("."), Posix.O_DIRECTORY, 0);
            return new StagingFolder(parentAgain, name, made);
        } catch (Posix.Failure e) {
            Posix.close(made);
            throw e;
        }
    }

    private void closeWorkshop() {
        StagingFolder ours = workshop;
        if (ours != null) {
            workshop = null;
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
        closeWorkshop();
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

    static byte[] last(byte[] relative) {
        byte[] parent = parent(relative);
        return Arrays.copyOfRange(
                relative, parent.length == 0 ? 0 : parent.length + 1, relative.length);
    }

    static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
