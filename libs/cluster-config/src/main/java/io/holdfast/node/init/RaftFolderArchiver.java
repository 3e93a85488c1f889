package io.holdfast.node.init;

import io.holdfast.common.DurableFile;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.stream.Stream;

/** Sets a stopped node's Raft folder aside, so that it starts as a new member. */
public final class RaftFolderArchiver {
    private static final String ARCHIVE_SUBFOLDER = "set-aside";

    private RaftFolderArchiver() {}

    /**
     * Renames the folder. A mount point or a link to another disk stays in use, and its content moves into a folder within it. That takes
     * several steps, so the caller keeps the node from starting until this has returned.
     *
     * @return where the content is now
     */
    public static Path setAside(Path raft, String name) throws IOException {
        if (!Files.isSymbolicLink(raft)) {
            try {
                return Files.move(raft, raft.resolveSibling(name), StandardCopyOption.ATOMIC_MOVE);
            } catch (FileSystemException mountPoint) {
                // A bind mount can only be detected by trying to rename it.
            }
        }
        Path aside = Files.createDirectories(raft.resolve(ARCHIVE_SUBFOLDER).resolve(name));
        try (Stream<Path> entries = Files.list(raft)) {
            // Reverse order (specs, lineages, incarnation) leaves a usable folder if this is
            // interrupted.
            for (Path entry : entries.sorted(Comparator.reverseOrder()).toList()) {
                if (!entry.endsWith(ARCHIVE_SUBFOLDER) && !entry.endsWith("lost+found")) {
                    Files.move(entry, aside.resolve(raft.relativize(entry)), StandardCopyOption.ATOMIC_MOVE);
                }
            }
        }
        DurableFile.syncFolder(aside);
        DurableFile.syncParent(aside);
        DurableFile.syncFolder(raft);
        return aside;
    }
}
