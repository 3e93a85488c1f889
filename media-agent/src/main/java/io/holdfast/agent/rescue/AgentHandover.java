package io.holdfast.agent.rescue;

import io.holdfast.agent.files.TreeRemoval;
import io.holdfast.agent.piece.JobMonitor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.stream.Stream;

/**
 * Gives a restored system the identity of the agent that restored it, so that it needs no second join. Hooks and settings stay.
 *
 * @param root the restored system
 * @param original the folder of the agent that made the backup, as that machine named it
 * @param own the folder of this agent
 */
record AgentHandover(Path root, Path original, Path own) {
    private static final String UNIT_LINKS = "etc/systemd/system/multi-user.target.wants";

    /** The agent's identity, and what it has learnt from the cluster. */
    private static final List<String> COPIED =
            List.of("agent.json", "identity", "data/epoch", "data/revocations", "data/servers");

    /** What describes the lost machine's disks and running jobs. */
    private static final List<String> DROPPED =
            List.of("data/cache", "data/jobs", "data/snapshots", "data/warm", "data/rescue/fingerprint");

    void run(JobMonitor monitor) throws IOException {
        Path restored = root.resolve(Path.of("/").relativize(original)).normalize();
        // A symlink would lead out of the restored system.
        if (!restored.startsWith(root)
                || !Files.isRegularFile(restored.resolve("agent.json"))
                || !Files.isDirectory(restored.resolve("data"))
                || !restored.resolve("data").toRealPath().equals(restored.resolve("data"))) {
            monitor.warn(
                    "The backup lacks the agent's folder %s. After the reboot, enrol the machine: holdfast client enrol --help"
                            .formatted(original));
            return;
        }
        Path folder = restored.resolveSibling(own.getFileName());
        if (!folder.equals(restored)) {
            TreeRemoval.remove(folder); // of an interrupted attempt
            Files.move(restored, folder);
        }
        for (String name : DROPPED) {
            TreeRemoval.remove(folder.resolve(name));
        }
        for (String name : COPIED) {
            TreeRemoval.remove(folder.resolve(name));
            copyTree(own.resolve(name), folder.resolve(name));
        }
        Path link = unitLink(original);
        if (Files.isSymbolicLink(link)) {
            Files.move(link, unitLink(own), StandardCopyOption.REPLACE_EXISTING);
        } else {
            monitor.warn("No service starts the agent in the restored system. Start it after the reboot, with "
                    + original.resolveSibling(own.getFileName()).resolve("agent.json"));
        }
    }

    private Path unitLink(Path agentFolder) {
        return root.resolve(UNIT_LINKS).resolve("holdfast-agent@" + agentFolder.getFileName() + ".service");
    }

    private static void copyTree(Path from, Path to) throws IOException {
        if (!Files.exists(from)) {
            return;
        }
        try (Stream<Path> walk = Files.walk(from)) {
            for (Path path : walk.toList()) {
                Files.copy(
                        path,
                        to.resolve(from.relativize(path)),
                        StandardCopyOption.COPY_ATTRIBUTES,
                        LinkOption.NOFOLLOW_LINKS);
            }
        }
    }
}
