package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.standard.TextFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Keeps plans and warm copies from writing to a network mount, where the other machine may have its live data. The machine's
 * administrator confirms one by its source, so that the confirmation lapses when something else is mounted there.
 */
public final class NetworkMounts {
    /** In the agent's folder for data: the confirmed sources, such as {@code nas:/export}, one per line. */
    private static final String FILE_NAME = "network-mounts";

    /** With cluster file systems, and autofs, whose real type is not known before it is used. */
    private static final Set<String> SHARED_TYPES =
            Set.of(
                    "afs", "autofs", "beegfs", "ceph", "cifs", "fuse", "gfs2", "gpfs", "lustre",
                    "nfs", "nfs4", "ocfs2", "pvfs2", "smb3");

    private static final Set<String> LOCAL_FUSE_TYPES =
            Set.of(
                    "fuse.bindfs",
                    "fuse.encfs",
                    "fuse.fuse-overlayfs",
                    "fuse.gocryptfs",
                    "fuse.mergerfs");

    private NetworkMounts() {}

    /** Refuses a target that is on, or contains, a network mount that is not confirmed. */
    public static void requireConfirmed(Path home, Path target) throws IOException {
        Path file = home.resolve(FILE_NAME);
        List<String> confirmed =
                Files.exists(file)
                        ? TextFiles.decode(Files.readAllBytes(file))
                                .lines()
                                .map(String::strip)
                                .toList()
                        : List.of();
        Path real = resolveLinks(target); // first, since it may trigger an automount
        Optional<MountTable.Mount> found = firstUnconfirmed(MountTable.read(), real, confirmed);
        if (found.isPresent()) {
            throw JobFailed.refusal(
                    "%s is the network mount %s; nothing was written. If both machines share it: holdfast client confirm CLIENT --source SOURCE --always. If it is this machine's own, add the line %2$s to %s"
                            .formatted(found.get().point(), found.get().source(), file));
        }
    }

    static Optional<MountTable.Mount> firstUnconfirmed(
            MountTable table, Path target, List<String> confirmed) {
        return Stream.concat(Stream.of(target), table.mountPointsBelow(target).stream())
                .flatMap(path -> table.mountOf(path).stream())
                .filter(mount -> isShared(mount.type()) && !confirmed.contains(mount.source()))
                .findFirst();
    }

    private static boolean isShared(String type) {
        return SHARED_TYPES.contains(type)
                || (type.startsWith("fuse.") && !LOCAL_FUSE_TYPES.contains(type));
    }

    /** The real path of what may not exist yet. */
    private static Path resolveLinks(Path path) throws IOException {
        Path parent = path.getParent();
        return parent == null || Files.exists(path)
                ? path.toRealPath()
                : resolveLinks(parent).resolve(path.getFileName());
    }
}
