package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobMonitor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The space that a file system can spare for an owner's copy or another client's backup; negative below its reserve.
 *
 * @param bytes all that is free but two gigabytes; of a small disk but a tenth, and of a large one a hundredth
 * @param inodes likewise, but a hundred thousand; 0 where the file system counts none
 */
public record RestoreSpaceBudget(long bytes, long inodes) {
    private static final long RESERVE_BYTES = 2_000_000_000L;
    private static final long RESERVE_INODES = 100_000;

    // Places in a struct statvfs of 64 bits.
    private static final int BLOCK_BYTES = 8;
    private static final int ALL_BLOCKS = 16;
    private static final int FREE_BLOCKS = 32;
    private static final int ALL_INODES = 40;
    private static final int FREE_INODES = 56;

    /** Of the one that a folder is on, now. @throws IOException when the folder is not there */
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

    /** Lets a restore leave the reserve of the disk that an absolute path is on, or would be made on. */
    public static void keep(String target, JobMonitor monitor) {
        monitor.allowRoom(Long.MAX_VALUE, watch(PathBytes.path(RestoreFolderManager.utf8(target))));
    }

    /** Says when the reserve of that disk is about to be used. */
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
