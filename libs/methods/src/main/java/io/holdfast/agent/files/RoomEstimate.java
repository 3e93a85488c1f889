package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Lets the dry run of a plan's restore refuse files that cannot fit, even in the room of those that they replace. */
final class RoomEstimate implements RestorePreview.Changes {
    private final byte[] target;
    private long freedBytes;

    RoomEstimate(byte[] target) {
        this.target = target.clone();
    }

    @Override
    public void lose(byte[] path, boolean isOfWarmCopy) {
        try {
            freedBytes +=
                    Posix.stat(Posix.AT_FDCWD, PathBytes.join(target, path)).blocks() * 512;
        } catch (Posix.Failure e) {
            // It is gone, so its room is free already.
        }
    }

    @Override
    public void create(byte[] path, boolean isFolder) {}

    @Override
    public void touch(byte[] path) {}

    /** @param bytes of the files that the restore would write */
    void require(long bytes, JobMonitor monitor) throws IOException {
        Path folder = PathBytes.path(target);
        if (Files.isDirectory(folder)
                && !MountTable.read().mountPointsBelow(folder.toRealPath()).isEmpty()) {
            return; // which part goes to which file system is not known
        }
        while (!Files.isDirectory(folder) && folder.getParent() != null) {
            folder = folder.getParent();
        }
        FreeSpaceCheck.require(folder, bytes - freedBytes, monitor);
    }
}
