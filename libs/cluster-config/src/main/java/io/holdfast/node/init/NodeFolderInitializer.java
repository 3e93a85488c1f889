package io.holdfast.node.init;

import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.SiteRoleFile;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.MbrFormat;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Site;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.tls.PeerIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.security.KeyPair;
import java.util.Optional;

/**
 * The inputs for creating a node's folder before its first start.
 *
 * @param mbr lists the node
 * @param clusterKey signs every copy of the MBR
 * @param id the node's id
 * @param storagePort where its storage listens, if it has one
 * @param device the backup media which that storage owns: an IP address or a host name
 */
public record NodeFolderInitializer(
        Mbr mbr, KeyPair clusterKey, String id, int storagePort, String device) {
    /**
     * Writes keys, certificates, MBR, {@code node.yml} and the first role.
     *
     * @param seed the resources that a new cluster begins with, for its local nodes; empty for every other node
     * @return its {@code node.yml}
     */
    public Path write(Path home, NodeCredentialIssuer credentialIssuer, Optional<String> seed)
            throws IOException {
        NodeAddress node = mbr.node(id).orElseThrow();
        Site site = mbr.siteOf(id).orElseThrow();
        Path identity = home.resolve("identity");
        credentialIssuer.writeCredentials(PeerIdentity.NODE, id, node.host(), identity);
        Pem.writeKey(identity.resolve("cluster-key.pem"), clusterKey.getPrivate());
        ClusterFolderLayout.writeNewFile(
                identity.resolve("cluster-pub.pem"),
                ClusterFolderLayout.publicKeyPem(clusterKey.getPublic()));
        if (node.roles().contains(NodeConfig.STORAGE)) {
            credentialIssuer.writeCredentials(
                    PeerIdentity.STORAGE, id, node.host(), home.resolve("storage-identity"));
        }
        if (node.roles().contains(NodeConfig.STORAGE) && !node.isStorageNode()) {
            credentialIssuer.writeCredentials(
                    PeerIdentity.REHEARSAL, id, node.host(), home.resolve("rehearsal-identity"));
        }
        if (site != Site.WITNESS && !node.isStorageNode()) {
            credentialIssuer.writeAgentIssuer(id, home.resolve("issuer"));
        }
        ClusterFolderLayout.writeNewFile(
                home.resolve("mbr.json"), MbrFormat.print(mbr, clusterKey.getPrivate()));
        if (seed.isPresent()) {
            ClusterFolderLayout.writeNewFile(home.resolve("resources.json"), seed.get());
        }
        ClusterFolderLayout.writeNewFile(
                home.resolve("node.yml"), nodeYaml(site, node, seed.isPresent()));
        ClusterFolderLayout.createPrivateFolder(home.resolve("data"));
        String role = seed.isPresent() ? "ACTIVE" : site == Site.WITNESS ? "WITNESS" : "STANDBY";
        new SiteRoleFile(role, mbr.epoch(), mbr.lineage()).write(home.resolve("data/role.json"));
        return home.resolve("node.yml");
    }

    private String nodeYaml(Site site, NodeAddress node, boolean seeded) {
        StringBuilder yaml = new StringBuilder();
        yaml.append("# Written by holdfast. The node reports invalid keys when it starts.\n")
                .append("node: ")
                .append(node.id())
                .append('\n')
                .append("site: ")
                .append(site.word())
                .append('\n')
                .append("roles: [")
                .append(
                        String.join(
                                ", ",
                                NodeConfig.ROLES.stream().filter(node.roles()::contains).toList()))
                .append("]\n")
                .append("mbr: mbr.json\n")
                .append("identity: identity\n");
        boolean storage = node.roles().contains(NodeConfig.STORAGE);
        boolean catalog = node.roles().contains(NodeConfig.CATALOG_SERVER);
        if (storage) {
            yaml.append("storageIdentity: storage-identity\n");
        }
        if (storage && !node.isStorageNode()) {
            yaml.append("rehearsalIdentity: rehearsal-identity\n");
        }
        if (site != Site.WITNESS && !node.isStorageNode()) {
            yaml.append("issuer: issuer\n");
        }
        yaml.append("data: data\n");
        if (seeded) {
            yaml.append("seed: resources.json\n");
        }
        yaml.append("listen:\n")
                .append("  host: '")
                .append(node.host())
                .append("'\n")
                .append("  rest: ")
                .append(node.restPort())
                .append('\n')
                .append("  raft: ")
                .append(node.raftPort())
                .append('\n')
                .append("  site: ")
                .append(node.sitePort())
                .append('\n');
        if (catalog) {
            yaml.append("  catalog: ").append(ClusterPlan.CATALOG_PORT).append('\n');
        }
        if (storage) {
            yaml.append("  storage: ")
                    .append(storagePort)
                    .append('\n')
                    .append("devices: ['")
                    .append(device)
                    .append("']\n");
        }
        if (catalog) {
            yaml.append("catalog:\n")
                    .append("  name: ")
                    .append(ClusterPlan.catalogName(site))
                    .append('\n')
                    .append("  database: sqlite\n");
        }
        return yaml.toString();
    }
}
