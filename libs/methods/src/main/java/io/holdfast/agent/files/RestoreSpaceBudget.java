package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.common.PathBytes;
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
    private static final int BLOCK_SIZE_OFFSET = 8;
    private static final int TOTAL_BLOCKS_OFFSET = 16;
    private static final int FREE_BLOCKS_OFFSET = 32;
    private static final int TOTAL_INODES_OFFSET = 40;
    private static final int FREE_INODES_OFFSET = 56;

    /**
     * Returns the current budget of a folder's file system.
     *
     * @throws IOException if the folder does not exist
     */
    public static RestoreSpaceBudget of(Path folder) throws IOException {
        ByteBuffer stat = Posix.statvfs(PathBytes.of(folder));
        long block = stat.getLong(BLOCK_SIZE_OFFSET);
        return new RestoreSpaceBudget(
                freeAboveReserve(
                        RESERVE_BYTES,
                        block * stat.getLong(FREE_BLOCKS_OFFSET),
                        block * stat.getLong(TOTAL_BLOCKS_OFFSET)),
                freeAboveReserve(RESERVE_INODES, stat.getLong(FREE_INODES_OFFSET), stat.getLong(TOTAL_INODES_OFFSET)));
    }

    private static long freeAboveReserve(long reserve, long free, long total) {
        return total <= 0 ? 0 : free - Math.max(total / 100, Math.min(reserve, total / 10));
    }

    /** Stops a restore before it uses the reserve of the target's disk. The target need not exist yet. */
    public static void enforceReserve(String target, JobMonitor monitor) {
        monitor.allowRoom(Long.MAX_VALUE, reserveCheck(PathBytes.path(RestoreFolderManager.utf8(target))));
    }

    /** Returns a check for whether a write would use the reserve of the target's disk. */
    public static JobMonitor.Disk reserveCheck(Path target) {
        return coming -> {
            Path there = target;
            while (!Files.isDirectory(there) && there.getParent() != null) {
                there = there.getParent();
            }
            RestoreSpaceBudget now = of(there);
            return now.bytes() < coming || now.inodes() < 0;
        };
    }
}
