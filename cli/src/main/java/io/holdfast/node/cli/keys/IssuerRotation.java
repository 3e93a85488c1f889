package io.holdfast.node.cli.keys;

import com.google.common.collect.Lists;
import io.holdfast.node.api.CertificateApi;
import io.holdfast.node.api.CertificateView;
import io.holdfast.node.cli.access.AccountSupport;
import io.holdfast.node.cli.methods.MethodStatementClient;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.RevokeSupport;
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.standard.Resource;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.tls.IssuerIdentity;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.RevocationLookup;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Replaces the member CA: a successor under the same root certifies the keys that nodes and users have, and then the former CA is
 * revoked. Until that last step both are valid, so this can stop anywhere. The CAs are named {@code members}, {@code members-2},
 * and so on.
 */
final class IssuerRotation {
    private static final String FIRST_CA_NAME = "members";
    private static final int MAX_SUBJECTS_PER_REVOCATION = 100;

    private final ClusterClient cluster;

    IssuerRotation(ClusterClient cluster) {
        this.cluster = cluster;
    }

    /** Creates the next member CA, which expires with the root CA. */
    static CertificateAuthority successor(CertificateAuthority root, CertificateAuthority current) {
        return root.createMemberIssuer(
                caName(generationOf(current.chain().getFirst()) + 1),
                Duration.between(now(), root.root().getNotAfter().toInstant()));
    }

    private static String caName(int generation) {
        return generation == 1 ? FIRST_CA_NAME : FIRST_CA_NAME + "-" + generation;
    }

    private static int generationOf(X509Certificate memberCa) {
        try {
            String id = IssuerIdentity.from(memberCa).id();
            return id.equals(FIRST_CA_NAME) ? 1 : Integer.parseInt(id.substring(FIRST_CA_NAME.length() + 1));
        } catch (CertificateException e) {
            throw new IllegalStateException("The member CA has no name", e);
        }
    }

    private static Instant now() {
        return InstantSource.system().instant();
    }

    private List<String> unrevokedPredecessors(X509Certificate memberCa) {
        RevocationLookup revoked = RevokeSupport.fetchRevocations(cluster);
        return IntStream.range(1, generationOf(memberCa))
                .mapToObj(generation -> "issuer/" + caName(generation))
                .filter(subject -> revoked.revokedUntil(subject).isEmpty())
                .toList();
    }

    /** Whether a predecessor of this CA is not revoked yet. */
    boolean isUnfinished(X509Certificate memberCa) {
        return !unrevokedPredecessors(memberCa).isEmpty();
    }

    /** Refuses a rotation that would lock out a node or revoke the approvers. */
    void checkPreconditions() {
        var _ = nodeChains();
        if (cluster.read(api -> api.approvals()).on()) {
            throw CliException.refused(
                    "A new CA would revoke the approvers of two-person approval; nothing was changed.",
                    "Turn it off for the rotation, or use --keep-ca. See: holdfast approval --help");
        }
    }

    /** @param missing nodes that would be cut off by a revocation of the former CA */
    static void requireNoMissingNodes(List<String> missing) {
        if (!missing.isEmpty()) {
            throw CliException.refused(
                    "The CA is not replaced: that needs every node, and %s did not confirm."
                            .formatted(String.join(", ", missing)),
                    "Repeat this when all nodes run. To rotate only the keys of backups now: --keep-ca.");
        }
    }

    /** Returns the certificate chains of all nodes in all their roles. Fails if a node is unreachable. */
    private List<List<X509Certificate>> nodeChains() {
        List<CertificateView> all = cluster.read(api -> api.certificates());
        requireNoMissingNodes(all.stream()
                .filter(c -> c.until() == null && c.identity().startsWith(PeerIdentity.NODE_ROLE + "/"))
                .map(CertificateView::holder)
                .toList());
        return all.stream()
                .flatMap(c -> Stream.ofNullable(c.chain()))
                .map(Pem::certificates)
                .toList();
    }

    private static boolean isIssuedBy(List<X509Certificate> chain, CertificateAuthority memberCa) {
        return chain.getLast().equals(memberCa.chain().getFirst());
    }

    /** Returns a validity that outlasts {@code old}, since members only accept a certificate that expires later. */
    private static Duration validityBeyond(X509Certificate old) {
        Duration left = Duration.between(now(), old.getNotAfter().toInstant()).plusMinutes(1);
        return left.compareTo(ClusterFolderCreator.MEMBER_VALIDITY) > 0 ? left : ClusterFolderCreator.MEMBER_VALIDITY;
    }

    /** Reissues this operator's certificate under the CA, unless it is from that CA already. */
    void recertifySelf(CertificateAuthority memberCa) throws CertificateException, IOException {
        TlsMaterial own = cluster.identity();
        if (!isIssuedBy(own.chain(), memberCa)) {
            X509Certificate leaf = own.chain().getFirst();
            if (!own.renew(memberCa.renew(leaf, validityBeyond(leaf)))) {
                throw new CertificateException("The new CA ends before your certificate does");
            }
        }
    }

    /**
     * Moves nodes, users and method statements to the CA, and revokes its predecessors.
     *
     * @return the subjects that are revoked with them
     */
    List<String> finish(CertificateAuthority memberCa, String reason) throws CertificateException, IOException {
        List<String> former = unrevokedPredecessors(memberCa.chain().getFirst());
        recertifyNodes(memberCa, former);
        AccountSupport accounts = new AccountSupport(cluster);
        List<String> left = new ArrayList<>(accounts.recertify(memberCa, ClusterFolderCreator.MEMBER_VALIDITY));
        new MethodStatementClient(cluster).renewSignatures();
        left.addAll(subjects(Resource.Type.OPERATOR, PeerIdentity.OPERATOR_ROLE));
        left.addAll(subjects(Resource.Type.PORTAL, PeerIdentity.PORTAL_ROLE));
        left.remove(cluster.identity().identity().subject());
        String why = reason.isEmpty() ? "key rotate" : "key rotate: " + reason;
        // Also revoke them by name, so that listings show them as revoked.
        for (List<String> batch : Lists.partition(left, MAX_SUBJECTS_PER_REVOCATION)) {
            var _ = RevokeSupport.revoke(cluster, batch, why);
        }
        var _ = RevokeSupport.revoke(cluster, former, why);
        return left;
    }

    private List<String> subjects(Resource.Type type, String role) {
        return cluster.resources(type).stream()
                .map(view -> role + "/" + view.name())
                .toList();
    }

    private void recertifyNodes(CertificateAuthority memberCa, List<String> former) throws CertificateException {
        List<String> renewed = new ArrayList<>();
        for (List<X509Certificate> chain : nodeChains()) {
            if (!isIssuedBy(chain, memberCa)) {
                if (!former.contains(IssuerIdentity.from(chain.getLast()).subject())) {
                    throw new CertificateException("A node shows a certificate of a revoked CA");
                }
                renewed.add(Pem.text(memberCa.takeOverForNode(chain, validityBeyond(chain.getFirst()))));
            }
        }
        var _ = cluster.write(api -> api.renewCertificates(new CertificateApi.Renewals(renewed)));
        requireNoMissingNodes(nodeChains().stream()
                .filter(chain -> !isIssuedBy(chain, memberCa))
                .map(chain -> chain.getFirst().getSubjectX500Principal().getName())
                .toList());
    }
}
