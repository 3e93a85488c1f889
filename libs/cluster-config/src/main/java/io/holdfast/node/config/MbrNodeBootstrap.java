package io.holdfast.node.config;

import io.holdfast.common.InputFiles;
import io.holdfast.common.UnreadableFileExplainer;
import io.holdfast.common.config.ConfigException;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.MbrFormat;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Boots a node from an MBR file: the MBR says which nodes there are and at which addresses; this machine is the node whose address
 * it can bind. Node-specific configuration (data folder, certificates, ports of catalog and storage) is in its {@code node.yml}:
 * the one that is named, else the one beside the MBR, else {@code nodes/ID/node.yml} beside it, as {@code init} writes them.
 *
 * <p>The file that is named becomes the node's copy, which it rewrites. Its signature is verified when
 * the node opens it; an epoch in it is a hint and fences nothing.
 */
public final class MbrNodeBootstrap {
    private static final int MAX_MBR_BYTES = 4 << 20;

    private final Predicate<String> canBind;

    public MbrNodeBootstrap() {
        this(MbrNodeBootstrap::canBind);
    }

    MbrNodeBootstrap(Predicate<String> canBind) {
        this.canBind = canBind;
    }

    /**
     * Loads the configuration of the node whose address this machine has.
     *
     * @param file the MBR
     * @param config the node's {@code node.yml}, if it is not beside the MBR
     * @throws IOException if the MBR is unreadable or lists no node on this machine
     * @throws ConfigException with every problem of the configuration
     */
    public NodeConfig load(Path file, Optional<Path> config) throws IOException, ConfigException {
        Path mbrFile = file.toAbsolutePath().normalize();
        Mbr mbr = readUnverified(mbrFile);
        List<NodeAddress> localNodes =
                sortedNodes(mbr).stream().filter(n -> canBind.test(n.host())).toList();
        if (localNodes.isEmpty()) {
            throw new IOException(
                    "The MBR %s lists no address of this machine; it lists %s. Give this machine the address of its node, or name the MBR of its own cluster"
                            .formatted(mbrFile, describeNodes(sortedNodes(mbr))));
        }
        NodeConfig found = findConfig(mbrFile, config, localNodes);
        requireListed(mbrFile, mbr, found, localNodes);
        return found;
    }

    /** Reads an MBR file without checking its signature. */
    public static Mbr readUnverified(Path file) throws IOException {
        UnreadableFileExplainer.requireReadable(file);
        if (!Files.isRegularFile(file)) {
            throw new IOException("There is no MBR at " + file + ". Name a copy of it, of any node: --mbr PATH");
        }
        try {
            if (Files.size(file) > MAX_MBR_BYTES) {
                throw new FormatException("MBR", Files.size(file) + " bytes", "a small file");
            }
            return MbrFormat.parseUnverified(InputFiles.readText(file));
        } catch (InputFiles.Refused e) {
            throw new IOException(
                    "The MBR %s is not usable: it is not UTF-8 text. Name a copy of another node of the same cluster"
                            .formatted(file),
                    e);
        } catch (FormatException e) {
            throw new IOException(
                    "The MBR %s is not usable: %s. Name a copy of another node of the same cluster"
                            .formatted(file, e.getMessage()),
                    e);
        }
    }

    private static NodeConfig findConfig(Path mbr, Optional<Path> explicitConfig, List<NodeAddress> localNodes)
            throws IOException, ConfigException {
        if (explicitConfig.isPresent()) {
            return NodeConfig.load(explicitConfig.get(), mbr);
        }
        Path beside = mbr.resolveSibling("node.yml");
        if (Files.isRegularFile(beside)) {
            return NodeConfig.load(beside, mbr);
        }
        List<NodeAddress> configured = localNodes.stream()
                .filter(n -> Files.isRegularFile(defaultConfigFile(mbr, n)))
                .toList();
        if (configured.size() == 1) {
            return NodeConfig.load(defaultConfigFile(mbr, configured.getFirst()), mbr);
        }
        if (configured.isEmpty()) {
            UnreadableFileExplainer.requireReadable(defaultConfigFile(mbr, localNodes.getFirst()));
        }
        String which = configured.isEmpty()
                ? "This machine is %s, and there is no configuration of it: neither %s nor %s"
                        .formatted(describeNodes(localNodes), beside, defaultConfigFile(mbr, localNodes.getFirst()))
                : "This machine has the addresses of several nodes: " + describeNodes(configured);
        throw new IOException(which + ". Say which: --config PATH of its node.yml");
    }

    private static Path defaultConfigFile(Path mbr, NodeAddress node) {
        return mbr.resolveSibling("nodes").resolve(node.id()).resolve("node.yml");
    }

    private static void requireListed(Path file, Mbr mbr, NodeConfig config, List<NodeAddress> localNodes)
            throws IOException {
        String own = config.listen().host();
        NodeAddress listed = mbr.node(config.node()).orElse(null);
        Site site = mbr.siteOf(config.node()).orElse(null);
        if (listed == null || !listed.host().equals(own) || site != config.site()) {
            throw new IOException(
                    "%s is of node %s at %s, site %s; the MBR %s lists %s. Name the MBR and the node.yml of one cluster"
                            .formatted(
                                    config.file(),
                                    config.node(),
                                    own,
                                    config.site().word(),
                                    file,
                                    listed == null
                                            ? "no such node, but " + describeNodes(sortedNodes(mbr))
                                            : describeNodes(List.of(listed))
                                                    + " at site "
                                                    + (site == null ? "none" : site.word())));
        }
        if (!localNodes.contains(listed)) {
            throw new IOException(
                    "Node %s is listed at %s, and this machine cannot bind it; it is %s. Give this machine that address, or start the node where it is"
                            .formatted(config.node(), own, describeNodes(localNodes)));
        }
    }

    private static List<NodeAddress> sortedNodes(Mbr mbr) {
        return mbr.sites().values().stream()
                .flatMap(List::stream)
                .sorted(Comparator.comparing(NodeAddress::id))
                .toList();
    }

    public static String describeNodes(List<NodeAddress> nodes) {
        return nodes.stream().map(n -> n.id() + " (" + n.host() + ")").collect(Collectors.joining(", "));
    }

    /** Whether the address belongs to this machine, tested by binding an ephemeral port. */
    public static boolean canBind(String host) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress(host, 0));
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
