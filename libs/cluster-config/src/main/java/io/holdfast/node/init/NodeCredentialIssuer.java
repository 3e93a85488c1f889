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
    private final CertificateAuthority members;
    private final RevocationLookup revocations;
    private final InstantSource clock;

    /** New certificates start after any matching entry in {@code revocations}. */
    public NodeCredentialIssuer(
            CertificateAuthority members, RevocationLookup revocations, InstantSource clock) {
        this.members = members;
        this.revocations = revocations;
        this.clock = clock;
    }

    /** Returns the subjects under which a node's certificates are revoked. */
    public static List<String> subjects(String node) {
        return List.of("issuer/" + node, "node/" + node, "rehearsal/" + node, "storage/" + node);
    }

    /**
     * Replaces the keys and certificates in a node's folder, leaving its other files unchanged.
     *
     * @return the folders that were written
     */
    public List<Path> again(Path file) throws IOException, ConfigException {
        NodeConfig config = NodeConfig.load(file);
        List<Path> written = new ArrayList<>();
        member(PeerIdentity.NODE, config, config.identity(), written);
        if (config.storageIdentity().isPresent()) {
            member(PeerIdentity.STORAGE, config, config.storageIdentity().get(), written);
        }
        if (config.rehearsalIdentity().isPresent()) {
            member(PeerIdentity.REHEARSAL, config, config.rehearsalIdentity().get(), written);
        }
        if (config.issuer().isPresent()) {
            issuer(config.node(), config.issuer().get());
            written.add(config.issuer().get());
        }
        return written;
    }

    private void member(String role, NodeConfig config, Path folder, List<Path> written)
            throws IOException {
        member(role, config.node(), config.listen().host(), folder);
        written.add(folder);
    }

    void member(String role, String node, String host, Path folder) throws IOException {
        members.enrol(
                        role,
                        node,
                        begin(role + "/" + node),
                        ClusterFolderCreator.MEMBER_VALIDITY,
                        List.of(host))
                .save(folder);
    }

    void issuer(String node, Path folder) throws IOException {
        members.createAgentIssuer(
                        node, begin("issuer/" + node), ClusterFolderCreator.MEMBER_VALIDITY)
                .save(folder);
    }

    /** Returns an issuer that uses a delegate CA. Its certificates start when the delegate's does. */
    static NodeCredentialIssuer byDeputy(CertificateAuthority deputy) {
        return new NodeCredentialIssuer(
                deputy,
                RevocationLookup.NONE,
                InstantSource.fixed(
                        deputy.chain()
                                .getFirst()
                                .getNotBefore()
                                .toInstant()
                                .plus(CertificateAuthority.EARLY)));
    }

    private Instant begin(String subject) {
        return revocations.begin(subject, clock.instant().minus(CertificateAuthority.EARLY));
    }
}
