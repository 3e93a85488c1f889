package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;

/** Checks before a restore that its data fits. */
public final class FreeSpaceCheck {
    /** File systems that neither compress nor grow, so that their free space says what fits. */
    private static final Set<String> FIXED_SIZE_FILE_SYSTEMS =
            Set.of("ext2", "ext3", "ext4", "xfs", "tmpfs", "vfat", "exfat");

    private FreeSpaceCheck() {}

    /** Refuses if the bytes cannot fit, and warns if they may not. */
    public static void require(Path folder, long bytes, JobMonitor monitor) throws IOException {
        long free = folder.toFile().getFreeSpace();
        if (bytes > free) {
            String shortage = "%s has %d bytes free, and the data takes %d".formatted(folder, free, bytes);
            if (FIXED_SIZE_FILE_SYSTEMS.contains(Files.getFileStore(folder).type())) {
                throw JobFailed.refusal(shortage + "; nothing was restored. Free up space, or name another folder");
            }
            monitor.warn(shortage + ". It fits only if that file system compresses or grows");
        }
    }

    /** The space that deleting a file frees: none if it has another name. */
    public static long allocatedBytes(Path file) throws IOException {
        FileScanner.Stat stat = Posix.stat(Posix.AT_FDCWD, PathBytes.of(file));
        return stat.links() == 1 ? stat.blocks() * 512 : 0;
    }
}
