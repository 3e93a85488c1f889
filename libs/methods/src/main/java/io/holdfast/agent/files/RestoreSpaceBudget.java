package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobMonitor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The space that a file system can spare for an owner's copy or another client's backup; negative below its reserve.
 *
 * @param bytes free bytes minus a reserve of 2 GB, clamped to between 1% and 10% of the disk
 * @param inodes likewise, with a reserve of 100,000; 0 where the file system counts none
 */
public record RestoreSpaceBudget(long bytes, long inodes) {
    private static final long RESERVE_BYTES = 2_000_000_000L;
    private static final long RESERVE_INODES = 100_000;

    // Field offsets in the 64-bit struct statvfs.
    private static final int BLOCK_BYTES = 8;
    private static final int ALL_BLOCKS = 16;
    private static final int FREE_BLOCKS = 32;
    private static final int ALL_INODES = 40;
    private static final int FREE_INODES = 56;

    /**
     * Returns the current budget of a folder's file system.
     *
     * @throws IOException if the folder does not exist
     */
    public static RestoreSpaceBudget at(Path folder) throws IOException {
        ByteBuffer stat = Posix.statvfs(PathBytes.of(folder));
        long block = stat.getLong(BLOCK_BYTES);
        return new RestoreSpaceBudget(
                above(
                        RESERVE_BYTES,
                        block * stat.getLong(FREE_BLOCKS),
                        block * stat.getLong(ALL_BLOCKS)),
                above(RESERVE_INODES, stat.getLong(FREE_INODES), stat.getLong(ALL_INODES)));
    }

    private static long above(long reserve, long free, long all) {
        return all <= 0 ? 0 : free - Math.max(all / 100, Math.min(reserve, all / 10));
    }

    /** Stops a restore before it uses the reserve of the target's disk. The target need not exist yet. */
    public static void keep(String target, JobMonitor monitor) {
        monitor.allowRoom(Long.MAX_VALUE, watch(PathBytes.path(RestoreFolderManager.utf8(target))));
    }

    /** Returns a check for whether a write would use the reserve of the target's disk. */
    public static JobMonitor.Disk watch(Path target) {
        return coming -> {
            Path there = target;
            while (!Files.isDirectory(there) && there.getParent() != null) {
                there = there.getParent();
            }
            RestoreSpaceBudget now = at(there);
            return now.bytes() < coming || now.inodes() < 0;
        };
    }
}
