package io.holdfast.replication.raft;

import io.holdfast.common.DurableFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The files of one Raft server. {@link RaftHost} makes one change at a time.
 *
 * <pre>
 * incarnation            see {@link RaftStorageIncarnation}
 * lineages/UUID          Ratis' files of one lineage
 * specs/UUID[.created]   the members a lineage was opened with, for a restart before Ratis has logged them
 * archive/UUID           closed lineages; nothing is ever deleted
 * </pre>
 */
final class RaftFolder {
    static final String LINEAGES_DIR = "lineages";
    static final String ARCHIVE_DIR = "archive";
    private static final String SPECS_DIR = "specs";

    private final Path folder;
    private final RaftSettings settings;

    RaftFolder(Path folder, RaftSettings settings) {
        this.folder = folder;
        this.settings = settings;
    }

    /** Creates missing subfolders, and refuses a folder on which Ratis must not start. */
    void prepare() throws IOException {
        for (String name : List.of(LINEAGES_DIR, SPECS_DIR, ARCHIVE_DIR)) {
            Files.createDirectories(folder.resolve(name));
        }
        DurableFile.syncFolder(folder);
        checkLineageMetadata();
        requireSpace();
    }

    /** Refuses a nearly full disk, with a clearer message than Ratis would give. */
    private void requireSpace() throws IOException {
        long free = Files.getFileStore(folder).getUsableSpace();
        if (free < settings.freeSpaceMinBytes()) {
            throw new IOException(
                    "The disk below %s has %s MB free, and the cluster state needs %s MB to go on. Free some, or make the disk larger, then start this node again; nothing is lost"
                            .formatted(folder, free / 1_000_000, settings.freeSpaceMinBytes() / 1_000_000));
        }
    }

    /**
     * Ratis silently formats a folder without {@code raft-meta}. If it has no log, a crash interrupted its creation, and it is
     * archived. If it has one, data was lost, and the start is refused.
     */
    private void checkLineageMetadata() throws IOException {
        try (Stream<Path> found = Files.list(folder.resolve(LINEAGES_DIR))) {
            for (Path lineage : found.toList()) {
                Path current = lineage.resolve("current");
                if (Files.exists(current.resolve("raft-meta"))) {
                    continue;
                }
                if (hasFileWithPrefix(current, "log_") || hasFileWithPrefix(lineage.resolve("sm"), "snapshot")) {
                    throw new IOException(
                            "Lineage folder %s has lost its file current/raft-meta. Start this node with an empty Raft folder, as a new member."
                                    .formatted(lineage));
                }
                archive(lineage);
            }
        }
    }

    private static boolean hasFileWithPrefix(Path folder, String prefix) throws IOException {
        if (!Files.isDirectory(folder)) {
            return false;
        }
        try (Stream<Path> files = Files.list(folder)) {
            return files.anyMatch(f -> f.getFileName().toString().startsWith(prefix));
        }
    }

    /** The files that name the first members of a lineage, pending or created. */
    List<Path> specFiles() throws IOException {
        try (Stream<Path> files = Files.list(folder.resolve(SPECS_DIR))) {
            return files.filter(f -> !f.getFileName().toString().endsWith(".tmp"))
                    .toList();
        }
    }

    Path pendingSpec(UUID lineage) {
        return folder.resolve(SPECS_DIR).resolve(lineage.toString());
    }

    Path createdSpec(UUID lineage) {
        return folder.resolve(SPECS_DIR).resolve(lineage + ".created");
    }

    /** Marks the lineage as created, after which its folder must exist at every start. */
    void markCreated(RaftGroupSpec spec) throws IOException {
        Path group = lineageFolder(spec.lineage());
        for (Path path : List.of(group.resolve("current"), group, folder.resolve(LINEAGES_DIR))) {
            DurableFile.syncFolder(path);
        }
        Path pending = pendingSpec(spec.lineage());
        if (Files.exists(pending)) {
            Files.move(pending, createdSpec(spec.lineage()), StandardCopyOption.ATOMIC_MOVE);
            DurableFile.syncFolder(folder.resolve(SPECS_DIR));
        }
    }

    /**
     * Archives a lineage that Ratis has closed.
     *
     * @return its folder in the archive; empty if it had no folder
     */
    Optional<Path> archiveLineage(UUID lineage) throws IOException {
        // Delete the specification first, or a restart would expect or create the folder.
        boolean known = Files.deleteIfExists(pendingSpec(lineage));
        if (Files.deleteIfExists(createdSpec(lineage)) || known) {
            DurableFile.syncFolder(folder.resolve(SPECS_DIR));
        }
        Path group = lineageFolder(lineage);
        return Files.isDirectory(group) ? Optional.of(archive(group)) : Optional.empty();
    }

    private Path archive(Path group) throws IOException {
        Path archive = folder.resolve(ARCHIVE_DIR);
        String name = group.getFileName().toString();
        Path target = archive.resolve(name);
        for (int n = 2; Files.exists(target); n++) {
            target = archive.resolve(name + "." + n);
        }
        Files.move(group, target, StandardCopyOption.ATOMIC_MOVE);
        DurableFile.syncFolder(archive);
        DurableFile.syncFolder(folder.resolve(LINEAGES_DIR));
        return target;
    }

    /**
     * Restores the latest archived folder of a lineage. A voter must come back with its log and vote, or entries that a
     * majority has committed could be lost.
     *
     * @return whether a folder was restored
     */
    boolean unarchive(UUID lineage) throws IOException {
        Path target = lineageFolder(lineage);
        if (Files.exists(target)) {
            return false;
        }
        Optional<Path> newest = Optional.empty();
        Path archive = folder.resolve(ARCHIVE_DIR);
        Path next = archive.resolve(lineage.toString());
        for (int n = 2; Files.exists(next); n++) {
            if (Files.exists(next.resolve("current").resolve("raft-meta"))) {
                newest = Optional.of(next);
            }
            next = archive.resolve(lineage + "." + n);
        }
        if (newest.isEmpty()) {
            return false;
        }
        Files.move(newest.get(), target, StandardCopyOption.ATOMIC_MOVE);
        DurableFile.syncFolder(folder.resolve(LINEAGES_DIR));
        DurableFile.syncFolder(archive);
        return true;
    }

    Path lineageFolder(UUID lineage) {
        return folder.resolve(LINEAGES_DIR).resolve(lineage.toString());
    }
}
