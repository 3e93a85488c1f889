package io.holdfast.node.init;

import io.holdfast.common.config.ConfigException;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.RevocationLookup;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;

/** Issues new keys and certificates for all of a node's roles, and its CA for agents. */
public final class NodeCredentialIssuer {
    private final CertificateAuthority memberCa;
    private final RevocationLookup revocations;
    private final InstantSource clock;

    /** New certificates start after any matching entry in {@code revocations}. */
    public NodeCredentialIssuer(CertificateAuthority memberCa, RevocationLookup revocations, InstantSource clock) {
        this.memberCa = memberCa;
        this.revocations = revocations;
        this.clock = clock;
    }

    /** Returns the subjects under which a node's certificates are revoked. */
    public static List<String> revocationSubjects(String node) {
        return List.of("issuer/" + node, "node/" + node, "rehearsal/" + node, "storage/" + node);
    }

    /**
     * Replaces the keys and certificates in a node's folder, leaving its other files unchanged.
     *
     * @return the folders that were written
     */
    public List<Path> reissue(Path configFile) throws IOException, ConfigException {
        NodeConfig config = NodeConfig.load(configFile);
        List<Path> written = new ArrayList<>();
        writeCredentials(PeerIdentity.NODE_ROLE, config, config.identity(), written);
        if (config.storageIdentity().isPresent()) {
            writeCredentials(
                    PeerIdentity.STORAGE_ROLE, config, config.storageIdentity().get(), written);
        }
        if (config.rehearsalIdentity().isPresent()) {
            writeCredentials(
                    PeerIdentity.REHEARSAL_ROLE,
                    config,
                    config.rehearsalIdentity().get(),
                    written);
        }
        if (config.issuer().isPresent()) {
            writeAgentIssuer(config.node(), config.issuer().get());
            written.add(config.issuer().get());
        }
        return written;
    }

    private void writeCredentials(String role, NodeConfig config, Path folder, List<Path> written) throws IOException {
        writeCredentials(role, config.node(), config.listen().host(), folder);
        written.add(folder);
    }

    void writeCredentials(String role, String node, String host, Path folder) throws IOException {
        memberCa.enrol(role, node, notBefore(role + "/" + node), ClusterFolderCreator.MEMBER_VALIDITY, List.of(host))
                .save(folder);
    }

    void writeAgentIssuer(String node, Path folder) throws IOException {
        memberCa.createAgentIssuer(node, notBefore("issuer/" + node), ClusterFolderCreator.MEMBER_VALIDITY)
                .save(folder);
    }

    /** Returns an issuer that uses a delegate CA. Its certificates start when the delegate's does. */
    static NodeCredentialIssuer ofDelegate(CertificateAuthority delegateCa) {
        return new NodeCredentialIssuer(
                delegateCa,
                RevocationLookup.NONE,
                InstantSource.fixed(
                        delegateCa.chain().getFirst().getNotBefore().toInstant().plus(CertificateAuthority.BACKDATE)));
    }

    private Instant notBefore(String subject) {
        return revocations.earliestNotBefore(subject, clock.instant().minus(CertificateAuthority.BACKDATE));
    }
}
