package io.holdfast.node.rest;

import io.holdfast.standard.Rights;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.pki.MemberCredentials;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.net.http.HttpClient;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/** A cluster's certificates for tests. */
public final class TestPki {
    private static final Duration YEAR = Duration.ofDays(365);

    private final CertificateAuthority issuing;

    public TestPki(UUID cluster) {
        issuing = CertificateAuthority.createRoot(cluster, YEAR, InstantSource.system(), new SecureRandom())
                .createMemberIssuer("local", YEAR);
    }

    public CertificateAuthority issuing() {
        return issuing;
    }

    public TlsMaterial of(String role, String id) {
        return material(issuing.enrol(role, id, YEAR, List.of()));
    }

    /** Connections with this identity, however long a busy machine takes to make one. */
    public static HttpClient patient(TlsMaterial tls) {
        return HttpClient.newBuilder()
                .sslContext(tls.sslContext(Set.of(PeerIdentity.NODE_ROLE)))
                .version(HttpClient.Version.HTTP_1_1)
                .build();
    }

    /** Of somebody whose certificate ended a day ago. */
    public TlsMaterial expired(String role, String id) {
        var pair = CertificateAuthority.generateKeyPair(new SecureRandom());
        var now = InstantSource.system().instant();
        return material(new MemberCredentials(
                issuing.root(),
                issuing.issue(
                        role,
                        id,
                        pair.getPublic(),
                        now.minus(Duration.ofDays(2)),
                        now.minus(Duration.ofDays(1)),
                        List.of()),
                pair.getPrivate()));
    }

    /** An operator with these rights. */
    public TlsMaterial operator(String name, String rights) {
        return material(issuing.withRights(Rights.parse(rights)).enrol("operator", name, YEAR, List.of()));
    }

    private static TlsMaterial material(MemberCredentials credentials) {
        try {
            return TlsMaterial.of(credentials, InstantSource.system());
        } catch (CertificateException e) {
            throw new IllegalStateException(e);
        }
    }
}
