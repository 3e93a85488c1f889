package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.common.InputFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Keeps plans and warm copies from writing to a network mount or disk, where the other machine may have its live data. The machine's
 * administrator confirms one by its source, so that the confirmation lapses when something else is mounted there.
 */
public final class NetworkMounts {
    /** In the agent's folder for data: the confirmed sources, such as {@code nas:/export}, one per line. */
    private static final String FILE_NAME = "network-mounts";

    /** Partition tables, file systems and databases all write within this start of a device. */
    private static final int SIGNATURE_BYTES = 1 << 20;

    /** With cluster file systems, and autofs, whose real type is not known before it is used. */
    private static final Set<String> SHARED_TYPES = Set.of(
            "afs", "autofs", "beegfs", "ceph", "cifs", "fuse", "gfs2", "gpfs", "lustre", "nfs", "nfs4", "ocfs2",
            "pvfs2", "smb3");

    private static final Set<String> LOCAL_FUSE_TYPES =
            Set.of("fuse.bindfs", "fuse.encfs", "fuse.fuse-overlayfs", "fuse.gocryptfs", "fuse.mergerfs");

    private NetworkMounts() {}

    /** Refuses a target that is on, or contains, a network mount or disk that is not confirmed. */
    public static void requireConfirmed(Path home, Path target) throws IOException {
        Path file = home.resolve(FILE_NAME);
        List<String> confirmed = confirmedIn(file);
        Path real = resolveLinks(target); // first, since it may trigger an automount
        MountTable table = MountTable.read();
        Optional<MountTable.Mount> found = firstUnconfirmed(table, real, confirmed);
        if (found.isPresent()) {
            throw refusal(
                    found.get().point() + " is the network mount", found.get().source(), file);
        }
        Optional<String> disk = firstUnconfirmedDisk(table, new NetworkDisks(Path.of("/sys")), target, confirmed);
        if (disk.isPresent()) {
            throw refusal(target + " is on the network disk", disk.get(), file);
        }
    }

    /** Refuses a device with data of unknown origin that is not confirmed. A disk that a hypervisor shares looks like a local one. */
    public static void requireOwnDevice(Path home, Path device) throws IOException {
        Path file = home.resolve(FILE_NAME);
        if (!confirmedIn(file).contains(device.toString()) && !beginsBlank(device)) {
            throw refusal("There is data that may be the other machine's on", device.toString(), file);
        }
    }

    private static boolean beginsBlank(Path device) throws IOException {
        try (InputStream in = Files.newInputStream(device)) {
            byte[] start = in.readNBytes(SIGNATURE_BYTES);
            return Arrays.equals(start, new byte[start.length]);
        }
    }

    private static List<String> confirmedIn(Path file) throws IOException {
        return Files.exists(file)
                ? InputFiles.readText(file).lines().map(String::strip).toList()
                : List.of();
    }

    /** The target itself if it is a device, or the source of a mount. A machine that boots from a SAN has that disk to itself. */
    static Optional<String> firstUnconfirmedDisk(
            MountTable table, NetworkDisks disks, Path target, List<String> confirmed) throws IOException {
        Map<String, Set<Path>> devices = new LinkedHashMap<>();
        if (Files.exists(target)) {
            devices.put(target.toString(), disks.of(LvmSnapshots.deviceNumber(target)));
        }
        for (MountTable.Mount mount : mounts(table, resolveLinks(target)).toList()) {
            devices.put(mount.source(), disks.of(mount.blockDevice()));
        }
        Optional<MountTable.Mount> system = table.mountOf(Path.of("/"));
        Set<Path> own = system.isPresent() ? disks.of(system.get().blockDevice()) : Set.of();
        return devices.entrySet().stream()
                .filter(device -> !own.containsAll(device.getValue()))
                .map(Map.Entry::getKey)
                .filter(name -> !confirmed.contains(name))
                .findFirst();
    }

    private static JobFailed refusal(String what, String source, Path file) {
        return JobFailed.refusal(
                "%s %s; nothing was written. If both machines share it: holdfast client confirm CLIENT --source SOURCE --always. If it is this machine's own, add the line %2$s to %s"
                        .formatted(what, source, file));
    }

    static Optional<MountTable.Mount> firstUnconfirmed(MountTable table, Path target, List<String> confirmed) {
        return mounts(table, target)
                .filter(mount -> isShared(mount.type()) && !confirmed.contains(mount.source()))
                .findFirst();
    }

    /** The mount that a target is on, and those within it. */
    private static Stream<MountTable.Mount> mounts(MountTable table, Path target) {
        return Stream.concat(Stream.of(target), table.mountPointsBelow(target).stream())
                .flatMap(path -> table.mountOf(path).stream());
    }

    static boolean isShared(String type) {
        return SHARED_TYPES.contains(type) || (type.startsWith("fuse.") && !LOCAL_FUSE_TYPES.contains(type));
    }

    /** The real path of what may not exist yet. */
    private static Path resolveLinks(Path path) throws IOException {
        Path parent = path.getParent();
        return parent == null || Files.exists(path)
                ? path.toRealPath()
                : resolveLinks(parent).resolve(path.getFileName());
    }
}
