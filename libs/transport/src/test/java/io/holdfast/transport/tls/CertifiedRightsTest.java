package io.holdfast.transport.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.standard.Rights;
import io.holdfast.transport.auth.CertificateAuthority;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class CertifiedRightsTest {
    private static final Duration LIFE = Duration.ofDays(60);
    private static final Rights SOME = Rights.parse("restore-operator:domain=Nord, viewer:group=süd west");
    private final TestPki pki = new TestPki();
    private final TlsMaterial node = pki.member("node", "l1");
    private final Instant begins = Instant.now().minusSeconds(60);

    private List<X509Certificate> bob(CertificateAuthority by) {
        return by.enrol("operator", "bob", begins, LIFE, List.of()).chain();
    }

    @Test
    void aDeputyPassesOnWhatItWasGivenAndNoMore() throws Exception {
        CertificateAuthority deputy =
                pki.local.withRights(SOME).createDeputy(IssuerIdentity.Scope.OPERATOR, "bob", begins, LIFE);

        assertThat(node.verifier().verify(bob(deputy), begins).rights()).isEqualTo(SOME);
        for (String more : List.of("administrator", "viewer")) {
            X509Certificate[] chain = bob(deputy.withRights(Rights.parse(more))).toArray(X509Certificate[]::new);
            assertThatThrownBy(() -> node.trustManager(Set.of("operator")).checkClientTrusted(chain, "EC"))
                    .hasMessageContaining("the invitation was for");
        }
    }

    @Test
    void aRenewalKeepsTheRights() throws Exception {
        X509Certificate old = bob(pki.local.withRights(SOME)).getFirst();
        assertThat(CertifiedRights.of(pki.local.renew(old, LIFE).getFirst())).isEqualTo(SOME);
        assertThat(CertifiedRights.of(bob(pki.local).getFirst())).isEqualTo(Rights.ADMINISTRATOR);
    }

    private Revocation revoke(String rights, String subject) throws CertificateException {
        return node.verifyRevocation(Revocation.sign(pki.operator(rights), List.of(subject), InstantSource.system())
                .text());
    }

    @Test
    void aRevocationCountsFromWhoMayRevoke() throws Exception {
        assertThat(revoke("security-officer", "operator/ada").subjects()).containsExactly("operator/ada");
        assertThatThrownBy(() -> revoke("security-officer", "node/l1")).hasMessageContaining("may not revoke");
        assertThatThrownBy(() -> revoke("dr-operator", "agent/x")).hasMessageContaining("may not revoke");
    }
}
