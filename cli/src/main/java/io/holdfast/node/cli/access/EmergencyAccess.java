package io.holdfast.node.cli.access;

import io.holdfast.common.InputFiles;
import io.holdfast.common.UnreadableFileExplainer;
import io.holdfast.common.config.ConfigException;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.MemberCaOptions;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.OperatorContext;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.MbrFormat;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Consumer;

/**
 * Obtains operator access from a node's folder and the passphrase alone. Works without an active site.
 *
 * @param home the node's folder, which contains the encrypted member CA
 */
public record EmergencyAccess(NodeConfig node, Path home, CertificateAuthority memberCa) {
    private static final Duration CERTIFICATE_VALIDITY = Duration.ofHours(1);

    /** Unlocks the member CA next to a {@code node.yml}. The caller wipes the passphrase. */
    public static EmergencyAccess open(Path file, char[] passphrase) throws IOException, ConfigException {
        UnreadableFileExplainer.requireReadable(file);
        NodeConfig node = NodeConfig.load(file);
        Path home = node.file().resolveSibling("");
        if (!Files.isDirectory(ClusterFolderLayout.memberCaFolder(home))) {
            throw CliException.failed(
                    "Node %s has no encrypted issuer in %s: it is a witness, or was made before version 0.2."
                            .formatted(node.node(), ClusterFolderLayout.memberCaFolder(home)),
                    "Use another node, or copy the folder ca there from any operator or node.");
        }
        return new EmergencyAccess(
                node, home, MemberCaOptions.open(ClusterFolderLayout.memberCaFolder(home), passphrase));
    }

    /** Connects to the cluster in the node's MBR as operator {@code passphrase@NODE}, whose key exists only in memory. */
    public ClusterClient connect(Consumer<String> notes) throws IOException, CertificateException {
        Mbr mbr = MbrFormat.parse(
                InputFiles.readText(node.mbr()),
                ClusterFolderLayout.readPublicKey(node.identity().resolve("cluster-pub.pem")));
        String name = "passphrase@" + node.node();
        List<OperatorContext.Node> nodes = OperatorContext.nodesOf(mbr);
        Path nowhere = home.resolve("no-operator");
        return new ClusterClient(
                new OperatorContext(
                        nowhere.resolve("context.json"), mbr.cluster(), mbr.name(), name, nowhere, home, nodes),
                TlsMaterial.of(
                        memberCa.enrol(PeerIdentity.OPERATOR_ROLE, name, CERTIFICATE_VALIDITY, List.of()),
                        InstantSource.system()),
                notes);
    }
}
