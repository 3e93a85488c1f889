package io.holdfast.agent.files;

import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** The part of {@code /} that a backup of a whole system reads. Paths have no leading slash. Immutable. */
final class LocalFileSystems {
    private final boolean isSystem;

    /** Why each other mount is left out, by its path in Latin-1. */
    private final Map<String, String> reasonsByPoint = new HashMap<>();

    private LocalFileSystems(boolean isSystem) {
        this.isSystem = isSystem;
    }

    /** Contains nothing and skips nothing unless the backup is of a system. */
    static LocalFileSystems of(BackupJob.Spec spec) throws IOException {
        return spec.isSystem() ? of(MountTable.read()) : new LocalFileSystems(false);
    }

    static LocalFileSystems of(MountTable mounts) {
        LocalFileSystems local = new LocalFileSystems(true);
        for (Path point : mounts.mountPointsBelow(Path.of("/"))) {
            mounts.whyNotLocal(point)
                    .ifPresent(reason -> local.reasonsByPoint.put(
                            text(PathBytes.of(point)).substring(1), reason + "; kept as empty folder"));
        }
        // Restored as plain files, snapper's snapshots would share no blocks, and fill the disk.
        for (Path point : mounts.localMountPoints()) {
            if (mounts.typeOf(point).equals("btrfs")) {
                local.reasonsByPoint.putIfAbsent(
                        text(PathBytes.of(point.resolve(".snapshots"))).substring(1),
                        "it has snapshots of btrfs; kept as empty folder");
            }
        }
        return local;
    }

    /** The mount point of another file system counts as local, and its contents do not. */
    boolean contains(byte[] path) {
        if (!isSystem) {
            return false;
        }
        String text = text(path);
        for (int slash = text.indexOf('/'); slash >= 0; slash = text.indexOf('/', slash + 1)) {
            if (reasonsByPoint.containsKey(text.substring(0, slash))) {
                return false;
            }
        }
        return true;
    }

    /** Returns why a folder is not entered; empty if it is. */
    String skipReason(byte[] folder) {
        return isSystem ? reasonsByPoint.getOrDefault(text(folder), "") : "";
    }

    private static String text(byte[] path) {
        return new String(path, StandardCharsets.ISO_8859_1);
    }
}
