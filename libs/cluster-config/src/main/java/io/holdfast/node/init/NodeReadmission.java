package io.holdfast.node.init;

import io.holdfast.modeswitch.SiteRole;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.SiteRoleFile;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.epoch.MissingEpochException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Makes a node startable after it lost its epoch promise or role. It gets a promise that no node has exceeded and the role FENCED,
 * so it rejoins the active site like a returning node. Nothing is deleted; untrusted files are renamed to {@code lost-TIME-NAME}.
 *
 * <p>A readable role says which lineage the Raft log belongs to: then the log stays, because it may
 * hold what nobody else has. Without one the log is set aside, and the node joins as a new member.
 */
public final class NodeReadmission {
    private final NodeConfig config;
    private final long timeMillis;
    private final List<Path> archivedPaths = new ArrayList<>();

    /** The result of a readmission. */
    public record Done(Epoch promise, boolean newMember, List<Path> setAside) {}

    private NodeReadmission(NodeConfig config, long timeMillis) {
        this.config = config;
        this.timeMillis = timeMillis;
    }

    /** Returns why the node's promise or role file is unusable; empty if both are intact. */
    public static Optional<String> findDamage(NodeConfig config) throws IOException {
        try {
            EpochGuard.open(promiseFile(config));
        } catch (MissingEpochException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
        return readRole(config).isPresent()
                ? Optional.empty()
                : Optional.of("No readable role in " + config.roleFile());
    }

    /**
     * Readmits the node. It must be stopped, and every other node of its site must have been asked for its
     * promise: one that collects promises for a new epoch may have counted the lost one.
     *
     * @param active epoch of the active site
     * @param lineage of that epoch
     * @param promise highest epoch that any node has promised
     */
    public static Done readmit(NodeConfig config, Epoch active, UUID lineage, Epoch promise, long timeMillis)
            throws IOException {
        return new NodeReadmission(config, timeMillis).readmit(active, lineage, promise);
    }

    private Done readmit(Epoch active, UUID lineage, Epoch promise) throws IOException {
        Files.createDirectories(config.data());
        Optional<SiteRoleFile> before = readRole(config);
        if (before.isEmpty()) {
            setAside(config.roleFile());
            Path raft = config.data().resolve("raft");
            if (Files.exists(raft)) {
                archivedPaths.add(RaftFolderArchiver.setAside(raft, archiveName(raft)));
            }
        }
        SiteRoleFile role = before.map(r -> new SiteRoleFile(SiteRole.FENCED, r.epoch(), r.lineage()))
                .orElseGet(() -> new SiteRoleFile(SiteRole.FENCED, active, lineage));
        setAside(promiseFile(config));
        Epoch highest = promise.compareTo(role.epoch()) >= 0 ? promise : role.epoch();
        role.write(config.roleFile());
        EpochGuard.create(promiseFile(config), highest);
        return new Done(highest, before.isEmpty(), List.copyOf(archivedPaths));
    }

    private static Path promiseFile(NodeConfig config) {
        return config.data().resolve("promise");
    }

    private static Optional<SiteRoleFile> readRole(NodeConfig config) throws IOException {
        try {
            return SiteRoleFile.read(config.roleFile());
        } catch (FormatException damaged) {
            return Optional.empty();
        }
    }

    private String archiveName(Path path) {
        return "lost-" + timeMillis + "-" + path.getFileName();
    }

    private void setAside(Path path) throws IOException {
        if (Files.exists(path)) {
            Path to = path.resolveSibling(archiveName(path));
            Files.move(path, to);
            archivedPaths.add(to);
        }
    }
}
