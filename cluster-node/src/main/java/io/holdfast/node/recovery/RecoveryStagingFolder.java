package io.holdfast.node.recovery;

import io.holdfast.common.DurableFile;
import io.holdfast.common.InputFiles;
import io.holdfast.common.config.ConfigException;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.NodeYamlEditor;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.NodeCredentialIssuer;
import io.holdfast.node.init.NodeFolderInitializer;
import io.holdfast.node.init.UnlockedMbr;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.CatalogResource;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Identifier.Param.KeyValue;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The folder of a node that is being recovered. Files are staged in a subfolder and moved into place at the end, {@code node.yml}
 * last, so a failed recovery leaves no startable node and can be repeated. Empty folders and a store may already exist, as with
 * mounted disks.
 */
final class RecoveryStagingFolder implements AutoCloseable {
    private static final String CONFIG_FILE = "node.yml";

    private final String nodeId;
    private final Path nodeFolder;
    private final Path staging;

    /** @throws ApiException if the folder contains files, since a recovery overwrites nothing */
    RecoveryStagingFolder(Path folder, String nodeId) throws IOException {
        this.nodeId = nodeId;
        this.nodeFolder = ClusterFolderLayout.nodeFolder(folder, nodeId);
        this.staging = nodeFolder.resolve("recovering");
        requireNoFiles(nodeFolder);
        ClusterFolderLayout.deleteRecursively(staging);
    }

    static Path storePath(Path folder, String nodeId) {
        return ClusterFolderLayout.nodeFolder(folder, nodeId).resolve("data/store");
    }

    private void requireNoFiles(Path path) throws IOException {
        if (Files.notExists(path)
                || path.equals(staging)
                || path.equals(nodeFolder.resolve("data/store"))
                || path.endsWith("lost+found")) {
            return;
        }
        if (!Files.isDirectory(path)) {
            throw RecoveryPlan.refusal(
                    nodeId,
                    path + " already exists, and a recovery overwrites nothing",
                    "Move all but data/store out of " + nodeFolder + ", or name another --dir.");
        }
        for (Path below : list(path)) {
            requireNoFiles(below);
        }
    }

    private static List<Path> list(Path folder) throws IOException {
        try (Stream<Path> all = Files.list(folder)) {
            return all.sorted(Comparator.comparing(path -> path.endsWith(CONFIG_FILE)))
                    .toList();
        }
    }

    /**
     * Writes keys, MBR and configuration. Ports and devices are those that the cluster state has at the node's host.
     *
     * @param settings further sections of {@code node.yml}
     * @return the configuration, with paths in the staging folder
     */
    NodeConfig write(UnlockedMbr keys, NodeCredentialIssuer issuer, ClusterState state, String settings)
            throws IOException, ConfigException {
        StateQueries queries = StateQueries.of(state);
        Mbr mbr = queries.mbr();
        NodeAddress self = mbr.node(nodeId).orElseThrow();
        Site site = mbr.siteOf(nodeId).orElseThrow();
        Function<Endpoint, Optional<Integer>> port = logical -> site == Site.WITNESS
                ? Optional.empty()
                : queries.addressAt(logical, site)
                        .filter(at -> at.host().equals(self.host()))
                        .map(at -> at.port().orElseThrow());
        List<DeviceResource> devices = queries.devices().stream()
                .filter(d -> port.apply(d.storage()).isPresent())
                .toList();
        int storagePort = devices.stream()
                .findFirst()
                .flatMap(d -> port.apply(d.storage()))
                .orElse(NodeConfig.DEFAULT_STORAGE_PORT);
        Path file = new NodeFolderInitializer(mbr, keys.clusterKey(), nodeId, storagePort, self.host())
                .write(staging, issuer, Optional.empty());
        keys.sealedMemberCa().forSite(site).save(staging);
        String yaml = InputFiles.readText(file);
        List<String> media = devices.stream()
                .flatMap(device -> deviceAddress(queries, device, site).stream())
                .distinct()
                .toList();
        if (!media.isEmpty()) {
            yaml = NodeYamlEditor.withDevices(yaml, media);
        }
        for (CatalogResource catalog : queries.catalogs()) {
            Optional<Integer> here = port.apply(catalog.address());
            if (here.isPresent()) {
                yaml = NodeYamlEditor.withCatalogPort(yaml, here.get());
                if (site == Site.LOCAL) {
                    yaml = NodeYamlEditor.withCatalog(yaml, new NodeConfig.Catalog(catalog.name(), Optional.empty()));
                }
            }
        }
        DurableFile.write(file, (yaml + settings).getBytes(StandardCharsets.UTF_8));
        return NodeConfig.load(file);
    }

    private static Optional<String> deviceAddress(StateQueries queries, DeviceResource device, Site site) {
        Identifier logical =
                new Identifier(device.storage(), "WRITE", List.of(new KeyValue("IP", device.ip())), device.folder());
        return Optional.ofNullable(queries.view(logical, site).physical())
                .flatMap(physical -> Identifier.parse(physical).param("IP"));
    }

    /**
     * Moves the staged files into the node's folder.
     *
     * @param store the node's store, which is symlinked if it is elsewhere
     * @return the path of {@code node.yml}
     */
    Path finish(Optional<Path> store) throws IOException {
        Path own = Files.createDirectories(nodeFolder.resolve("data")).resolve("store");
        if (store.isPresent() && !(Files.exists(own) && Files.isSameFile(own, store.get()))) {
            Files.deleteIfExists(own);
            Files.createSymbolicLink(own, store.get().toRealPath());
        }
        move(staging, nodeFolder);
        return nodeFolder.resolve(CONFIG_FILE);
    }

    /** Moves file by file, because a subfolder may be on another disk. */
    private static void move(Path from, Path to) throws IOException {
        if (Files.isDirectory(from)) {
            Files.createDirectories(to, PosixFilePermissions.asFileAttribute(Files.getPosixFilePermissions(from)));
            for (Path below : list(from)) {
                move(below, to.resolve(from.relativize(below)));
            }
        } else {
            Files.move(from, to);
        }
        try (FileChannel moved = FileChannel.open(to)) {
            moved.force(true);
        }
    }

    @Override
    public void close() throws IOException {
        ClusterFolderLayout.deleteRecursively(staging);
    }
}
