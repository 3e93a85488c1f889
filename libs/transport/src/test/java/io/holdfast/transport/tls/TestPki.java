package io.holdfast.transport.tls;

import io.holdfast.standard.Rights;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.pki.MemberCredentials;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.UUID;

/** A cluster's certificates, for tests. */
public final class TestPki {
    public final UUID cluster;
    public final CertificateAuthority root;
    public final CertificateAuthority local;
    private final SecureRandom random = new SecureRandom();

    public TestPki() {
        this(UUID.randomUUID());
    }

    public TestPki(UUID cluster) {
        this.cluster = cluster;
        Instant then = Instant.now().minus(Duration.ofDays(30));
        this.root = CertificateAuthority.createRoot(cluster, Duration.ofDays(3650), () -> then, random);
        this.local = root.createMemberIssuer("local", Duration.ofDays(1825));
    }

    public TlsMaterial member(String role, String id) {
        return material(local.enrol(role, id, Duration.ofDays(60), List.of()));
    }

    public TlsMaterial valid(String role, String id, Instant from, Instant until) {
        KeyPair pair = CertificateAuthority.generateKeyPair(random);
        return material(new MemberCredentials(
                root.root(), local.issue(role, id, pair.getPublic(), from, until, List.of()), pair.getPrivate()));
    }

    /** Trusts {@code other} while presenting a certificate of this cluster. */
    public TlsMaterial intruder(TestPki other, String role, String id) {
        MemberCredentials own = local.enrol(role, id, Duration.ofDays(60), List.of());
        return material(new MemberCredentials(other.root.root(), own.chain(), own.key()));
    }

    /** An operator with these rights. */
    public TlsMaterial operator(String rights) {
        return material(
                local.withRights(Rights.parse(rights)).enrol("operator", "bob", Duration.ofDays(60), List.of()));
    }

    private static TlsMaterial material(MemberCredentials credentials) {
        try {
            return TlsMaterial.of(credentials, InstantSource.system());
        } catch (CertificateException e) {
            throw new AssertionError(e);
        }
    }
}
