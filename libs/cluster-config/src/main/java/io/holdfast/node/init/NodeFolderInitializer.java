package io.holdfast.node.init;

import io.holdfast.modeswitch.SiteRole;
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
import java.util.List;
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
public record NodeFolderInitializer(Mbr mbr, KeyPair clusterKey, String id, int storagePort, String device) {
    /**
     * Writes keys, certificates, MBR, {@code node.yml} and the first role.
     *
     * @param seed the resources that a new cluster begins with, for its local nodes; empty for every other node
     * @return its {@code node.yml}
     */
    public Path write(Path home, NodeCredentialIssuer credentialIssuer, Optional<String> seed) throws IOException {
        NodeAddress node = mbr.node(id).orElseThrow();
        Site site = mbr.siteOf(id).orElseThrow();
        Path identity = home.resolve("identity");
        credentialIssuer.writeCredentials(PeerIdentity.NODE_ROLE, id, node.host(), identity);
        Pem.writeKey(identity.resolve("cluster-key.pem"), clusterKey.getPrivate());
        ClusterFolderLayout.writeNewFile(
                identity.resolve("cluster-pub.pem"), ClusterFolderLayout.publicKeyPem(clusterKey.getPublic()));
        if (node.roles().contains(NodeConfig.STORAGE_ROLE)) {
            credentialIssuer.writeCredentials(
                    PeerIdentity.STORAGE_ROLE, id, node.host(), home.resolve("storage-identity"));
        }
        if (node.roles().contains(NodeConfig.STORAGE_ROLE) && !node.isStorageNode()) {
            credentialIssuer.writeCredentials(
                    PeerIdentity.REHEARSAL_ROLE, id, node.host(), home.resolve("rehearsal-identity"));
        }
        if (site != Site.WITNESS && !node.isStorageNode()) {
            credentialIssuer.writeAgentIssuer(id, home.resolve("issuer"));
        }
        ClusterFolderLayout.writeNewFile(home.resolve("mbr.json"), MbrFormat.print(mbr, clusterKey.getPrivate()));
        if (seed.isPresent()) {
            ClusterFolderLayout.writeNewFile(home.resolve("resources.json"), seed.get());
        }
        ClusterFolderLayout.writeNewFile(home.resolve("node.yml"), nodeYaml(site, node, seed.isPresent()));
        ClusterFolderLayout.createPrivateFolder(home.resolve("data"));
        SiteRole role = seed.isPresent() ? SiteRole.ACTIVE : site == Site.WITNESS ? SiteRole.WITNESS : SiteRole.STANDBY;
        new SiteRoleFile(role, mbr.epoch(), mbr.lineage()).write(home.resolve("data/role.json"));
        return home.resolve("node.yml");
    }

    private String nodeYaml(Site site, NodeAddress node, boolean seeded) {
        List<String> roles =
                NodeConfig.ROLES.stream().filter(node.roles()::contains).toList();
        StringBuilder yaml = new StringBuilder();
        yaml.append("""
                # Written by holdfast. The node reports invalid keys when it starts.
                node: %s
                site: %s
                roles: [%s]
                mbr: mbr.json
                identity: identity
                """.formatted(node.id(), site.word(), String.join(", ", roles)));
        boolean storage = node.roles().contains(NodeConfig.STORAGE_ROLE);
        boolean catalog = node.roles().contains(NodeConfig.CATALOG_SERVER_ROLE);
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
        yaml.append("listen:\n  host: '%s'\n  rest: %s\n  raft: %s\n  site: %s\n"
                .formatted(node.host(), node.restPort(), node.raftPort(), node.sitePort()));
        if (catalog) {
            yaml.append("  catalog: ").append(ClusterPlan.CATALOG_PORT).append('\n');
        }
        if (storage) {
            yaml.append("  storage: %s\ndevices: ['%s']\n".formatted(storagePort, device));
        }
        if (catalog) {
            yaml.append("catalog:\n  name: " + ClusterPlan.catalogName(site) + "\n  database: sqlite\n");
        }
        return yaml.toString();
    }
}
