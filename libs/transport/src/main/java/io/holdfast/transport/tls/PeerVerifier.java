package io.holdfast.transport.tls;

import io.holdfast.standard.Rights;
import java.security.GeneralSecurityException;
import java.security.cert.CertPathValidator;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * Verifies a peer's certificate chain: it leads to the cluster's root, each issuer is within its scope ({@link IssuerIdentity}),
 * and the identity belongs to this cluster. Validity and revocation are checked separately on every call, so that an expired member
 * gets a clear error.
 */
final class PeerVerifier {
    /** Limited because the JDK takes quadratic time to normalise names for comparison. */
    private static final int MAX_NAME_BYTES = 512;

    private final X509Certificate root;
    private final UUID cluster;

    PeerVerifier(X509Certificate root, UUID cluster) {
        this.root = root;
        this.cluster = cluster;
    }

    /** The subject and start time of one certificate in a chain, which revocations are matched against. */
    record Link(String subject, Instant notBefore) {}

    /** A peer of this cluster, and the time in which its whole chain is valid. */
    record Verified(PeerIdentity identity, Instant notBefore, Instant notAfter, List<Link> chain, Rights rights) {
        /**
         * Returns this peer as identified by its enrolled key alone: valid until the peer itself is revoked after {@code
         * since}.
         */
        Verified byKeyEnrolledAt(Instant since) {
            return new Verified(
                    identity, Instant.MIN, Instant.MAX, List.of(new Link(identity.subject(), since)), rights);
        }

        /** @throws CertificateException if the peer or any of its issuers is revoked */
        void requireNotRevoked(RevocationLookup revocations) throws CertificateException {
            for (Link link : chain) {
                revocations.check(link.subject(), link.notBefore());
            }
        }

        /** @throws CertificateException if the chain has expired or is not yet valid */
        void requireValidAt(Instant now) throws CertificateException {
            if (now.isAfter(notAfter)) {
                throw new CertificateExpiredException(
                        "Refused %s: its certificate expired at %s, it is now %s. Renew the certificate of %s %s"
                                .formatted(identity, notAfter, now, identity.role(), identity.id()));
            }
            if (now.isBefore(notBefore)) {
                throw new CertificateNotYetValidException(
                        "Refused %s: its certificate is valid from %s on, it is now %s. Check the clocks"
                                .formatted(identity, notBefore, now));
            }
        }
    }

    Verified verify(List<X509Certificate> presented, Instant now) throws CertificateException {
        requireSmall(presented);
        List<X509Certificate> path =
                presented.stream().filter(c -> !c.equals(root)).toList();
        if (path.isEmpty()) {
            throw new CertificateException("Refused a peer that presented no certificate of its own");
        }
        X509Certificate leaf = path.get(0);
        Instant notBefore = Instant.MIN;
        Instant notAfter = Instant.MAX;
        for (X509Certificate certificate : path) {
            notBefore = later(notBefore, certificate.getNotBefore().toInstant());
            notAfter = earlier(notAfter, certificate.getNotAfter().toInstant());
        }
        Instant at = earlier(later(now, notBefore), notAfter);
        try {
            PKIXParameters parameters = new PKIXParameters(Set.of(new TrustAnchor(root, null)));
            parameters.setRevocationEnabled(false);
            parameters.setDate(Date.from(at));
            CertPathValidator.getInstance("PKIX")
                    .validate(CertificateFactory.getInstance("X.509").generateCertPath(path), parameters);
        } catch (GeneralSecurityException e) {
            throw new CertificateException(
                    "Refused certificate '%s': it was not issued by cluster %s, or its issuer was not valid with it (%s; valid from %s until %s)"
                            .formatted(leaf.getSubjectX500Principal(), cluster, e.getMessage(), notBefore, notAfter),
                    e);
        }
        PeerIdentity identity = PeerIdentity.from(leaf);
        if (!identity.cluster().equals(cluster)) {
            throw new CertificateException("Refused " + identity + ": this is cluster " + cluster);
        }
        if (leaf.getBasicConstraints() >= 0) {
            throw new CertificateException("Refused " + identity + ": a CA certificate cannot identify a peer");
        }
        return new Verified(identity, notBefore, notAfter, checkedLinks(identity, path), rights(identity, path));
    }

    /**
     * Returns an operator's rights.
     *
     * @throws CertificateException if they exceed those of an issuer
     */
    private static Rights rights(PeerIdentity identity, List<X509Certificate> path) throws CertificateException {
        if (!identity.role().equals(PeerIdentity.OPERATOR_ROLE)) {
            return Rights.NONE;
        }
        Rights claimed = CertifiedRights.of(path.getFirst());
        for (X509Certificate issuer : path.subList(1, path.size())) {
            Rights given = CertifiedRights.of(issuer);
            if (!given.covers(claimed)) {
                throw new CertificateException("Refused %s as %s: the invitation was for %s"
                        .formatted(identity, claimed.title(), given.title()));
            }
        }
        return claimed;
    }

    /** Must run first: gRPC parses handshake certificates lazily, and a parsed one takes forty times its encoded size. */
    private static void requireSmall(List<X509Certificate> presented) throws CertificateException {
        long bytes = 0;
        for (X509Certificate certificate : presented) {
            bytes += certificate.getEncoded().length;
        }
        TlsMaterial.requireSmallChain(bytes);
        for (X509Certificate certificate : presented) {
            if (certificate.getIssuerX500Principal().getEncoded().length > MAX_NAME_BYTES
                    || certificate.getSubjectX500Principal().getEncoded().length > MAX_NAME_BYTES) {
                throw new CertificateException(
                        "Refused a certificate with a name of more than %s bytes".formatted(MAX_NAME_BYTES));
            }
        }
    }

    /** @throws CertificateException if an issuer has exceeded its scope */
    private List<Link> checkedLinks(PeerIdentity identity, List<X509Certificate> path) throws CertificateException {
        List<Link> links = new ArrayList<>();
        links.add(new Link(identity.subject(), path.get(0).getNotBefore().toInstant()));
        for (X509Certificate certificate : path.subList(1, path.size())) {
            IssuerIdentity issuer = IssuerIdentity.from(certificate);
            if (!issuer.cluster().equals(cluster) || !issuer.mayCertify(identity.role())) {
                throw new CertificateException(
                        "Refused %s: it was certified by %s, which may certify %s of cluster %s alone"
                                .formatted(identity, issuer, issuer.scope().word(), issuer.cluster()));
            }
            if (issuer.isDeputy()) {
                checkDeputyScope(issuer, certificate, path.subList(0, links.size()));
            }
            links.add(new Link(issuer.subject(), certificate.getNotBefore().toInstant()));
        }
        return List.copyOf(links);
    }

    /**
     * Checks that a deputy certified only its own member, or that node's agent CA. The certificate must share the deputy's
     * start time, so that it cannot be dated past a revocation.
     *
     * @param below the chain from the peer's certificate up to, but excluding, the deputy's
     */
    private static void checkDeputyScope(
            IssuerIdentity deputy, X509Certificate certificate, List<X509Certificate> below)
            throws CertificateException {
        PeerIdentity peer = PeerIdentity.from(below.getFirst());
        boolean own = peer.role().equals(PeerIdentity.AGENT_ROLE)
                ? below.size() == 2
                        && IssuerIdentity.from(below.getLast())
                                .equals(new IssuerIdentity(deputy.cluster(), IssuerIdentity.Scope.AGENTS, deputy.id()))
                : below.size() == 1 && peer.id().equals(deputy.id());
        if (!own
                || !below.getLast()
                        .getNotBefore()
                        .toInstant()
                        .equals(certificate.getNotBefore().toInstant())) {
            throw new CertificateException(
                    "Refused %s: it was certified by the deputy of %s, which may certify that one alone, from its own beginning on"
                            .formatted(peer, deputy.subject()));
        }
    }

    private static Instant later(Instant a, Instant b) {
        return a.isAfter(b) ? a : b;
    }

    private static Instant earlier(Instant a, Instant b) {
        return a.isBefore(b) ? a : b;
    }
}
