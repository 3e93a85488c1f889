package io.holdfast.node.init;

import io.holdfast.node.api.ApiException;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.RevocationLookup;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.nio.file.Path;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.UUID;

/**
 * A node's CA for agents, which certifies only the client keys in the cluster state, and those of imports. If stolen, it can certify only agents, and
 * only until {@code node revoke}. Thread-safe.
 */
public final class AgentCertIssuer {
    /** The id of the dummy agent used to test a renewed issuer. Its key never leaves the process. */
    public static final String PROBE_AGENT_ID = "probe";

    /** Bounds how long the import of one backup may take. */
    private static final Duration IMPORT_CERT_VALIDITY = Duration.ofDays(7);

    private final Path folder;
    private final Duration validity;
    private final InstantSource clock;
    private final SecureRandom random;
    private volatile CertificateAuthority authority;

    private AgentCertIssuer(Path folder, Duration validity, InstantSource clock, SecureRandom random)
            throws IOException {
        this.folder = folder;
        this.validity = validity;
        this.clock = clock;
        this.random = random;
        this.authority = CertificateAuthority.load(folder, clock, random);
    }

    /**
     * Loads {@code ca.pem}, {@code cert.pem} and {@code key.pem}.
     *
     * @param validity the lifetime of issued certificates
     */
    public static AgentCertIssuer load(Path folder, Duration validity, InstantSource clock, SecureRandom random)
            throws IOException {
        return new AgentCertIssuer(folder, validity, clock, random);
    }

    /** Returns the issuer's certificate, followed by its parents. */
    public List<X509Certificate> chain() {
        return authority.chain();
    }

    /**
     * Certifies the recorded key of a client's agent. All certificates of a key start at its enrolment, so one revocation
     * covers them all, even those issued by a node unaware of it.
     *
     * @throws ApiException REFUSED if no key is recorded, or it was revoked
     */
    public List<X509Certificate> issue(Resource client, Site site, RevocationLookup revocations) {
        AgentPublicKey recorded = AgentPublicKey.of(client, site)
                .orElseThrow(() -> refusal(client, "the cluster state has no key of its agent at site " + site.word()));
        String subject = new PeerIdentity(
                        authority.cluster(),
                        PeerIdentity.AGENT_ROLE,
                        client.id().toString())
                .subject();
        if (revocations
                .revokedUntil(subject)
                .filter(u -> !recorded.since().isAfter(u))
                .isPresent()) {
            throw refusal(client, "its certificate was revoked");
        }
        ClientResource view = ClientResource.of(client);
        Endpoint address = site == Site.DR ? view.drAddress().orElse(view.address()) : view.address();
        return authority.issue(
                PeerIdentity.AGENT_ROLE,
                client.id().toString(),
                recorded.key(),
                revocations.earliestNotBefore(subject, recorded.since().minus(CertificateAuthority.BACKDATE)),
                clock.instant().plus(validity),
                List.of(address.host()));
    }

    /** Certifies the key with which an administrator's command uploads one import. Revoking the client revokes it too. */
    public List<X509Certificate> issueForImport(UUID client, PublicKey key, RevocationLookup revocations) {
        Instant now = clock.instant();
        return authority.issue(
                PeerIdentity.AGENT_ROLE,
                client.toString(),
                key,
                revocations.earliestNotBefore(
                        PeerIdentity.AGENT_ROLE + "/" + client, now.minus(CertificateAuthority.BACKDATE)),
                now.plus(IMPORT_CERT_VALIDITY),
                List.of());
    }

    private static ApiException refusal(Resource client, String reason) {
        return ApiException.refused(
                "Refused a certificate for the agent of client " + client.name() + ": " + reason,
                "Re-enrol it: holdfast client enrol " + client.name());
    }

    /**
     * Durably installs the issuer's renewed certificate chain.
     *
     * @param verifier a peer that must accept a test certificate issued with the new chain
     * @throws CertificateException if it does not, or the chain is for another key; nothing is changed
     */
    public synchronized void renew(List<X509Certificate> chain, TlsMaterial verifier)
            throws CertificateException, IOException {
        CertificateAuthority next = authority.withRenewedChain(chain);
        verifier.verifyPeer(next.enrol(PeerIdentity.AGENT_ROLE, PROBE_AGENT_ID, Duration.ofMinutes(1), List.of())
                .chain());
        Pem.writeCertificates(folder.resolve("cert.pem"), chain);
        authority = CertificateAuthority.load(folder, clock, random);
    }
}
