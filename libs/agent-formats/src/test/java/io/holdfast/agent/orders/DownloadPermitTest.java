package io.holdfast.agent.orders;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.holdfast.agent.proto.v1.DownloadOrder;
import io.holdfast.agent.proto.v1.SignedStatement;
import io.holdfast.standard.Rights;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.security.SecureRandom;
import java.security.Signature;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class DownloadPermitTest {
    private static final Duration DAY = Duration.ofDays(1);
    private static final String ROUTE = "POST /api/v1/downloads";

    private final UUID cluster = UUID.randomUUID();
    private final UUID client = UUID.randomUUID();
    private final UUID piece = UUID.randomUUID();
    private final CertificateAuthority issuer = CertificateAuthority.createRoot(
                    cluster, DAY, InstantSource.system(), new SecureRandom())
            .createMemberIssuer("members", DAY);
    private final TlsMaterial agent = member(issuer, PeerIdentity.AGENT_ROLE, client.toString());
    private final TlsMaterial node = member(issuer, PeerIdentity.NODE_ROLE, "l1");
    private final TlsMaterial admin = person("administrator");

    DownloadPermitTest() throws Exception {}

    private static TlsMaterial member(CertificateAuthority by, String role, String id) throws Exception {
        return TlsMaterial.of(by.enrol(role, id, Duration.ofHours(1), List.of()), InstantSource.system());
    }

    private TlsMaterial person(String role) throws Exception {
        return member(issuer.withRights(Rights.parse(role)), PeerIdentity.OPERATOR_ROLE, "ada");
    }

    private static SignedStatement consent(UUID of, TlsMaterial signer) throws Exception {
        return SignedStatement.parseFrom(Base64.getDecoder().decode(DownloadPermit.signConsent(of, signer)));
    }

    private ByteString request(String path) {
        return ByteString.copyFromUtf8("{\"piece\":\"%s\",\"path\":\"%s\"}".formatted(piece, path));
    }

    private DownloadOrder.Builder order(TlsMaterial signer, String route, Instant time) throws Exception {
        String text = "holdfast request 1\n%s\n%s\n%s\n%s\n%s\n"
                .formatted(
                        cluster,
                        route,
                        Hashing.sha256().hashBytes(request("docs").toByteArray()),
                        time,
                        UUID.randomUUID());
        Signature signature = Signature.getInstance("SHA256withECDSA");
        signature.initSign(signer.key());
        signature.update(text.getBytes(UTF_8));
        return DownloadOrder.newBuilder()
                .setConsent(consent(client, admin))
                .setRequest(request("docs"))
                .setPermit(consent(client, signer).toBuilder()
                        .setBody(ByteString.copyFromUtf8(text))
                        .setSignature(ByteString.copyFrom(signature.sign())));
    }

    private DownloadOrder.Builder order(TlsMaterial signer) throws Exception {
        return order(signer, ROUTE, Instant.now());
    }

    private void assertRefused(DownloadOrder.Builder order, String why) {
        assertThatThrownBy(() -> DownloadPermit.verify(order.build(), agent)).hasMessageContaining(why);
    }

    @Test
    void anOwnerAndARestoreOperatorGetWhatTheySigned() throws Exception {
        for (String role : List.of("data-owner", "restore-operator")) {
            assertThat(DownloadPermit.verify(order(person(role)).build(), agent))
                    .isEqualTo(new DownloadPermit(piece, "docs"));
        }
    }

    @Test
    void aNodeCanNeitherMakeNorChangeNorKeepAPermit() throws Exception {
        assertRefused(order(node), "not a person");
        assertRefused(order(person("viewer")), "without restore permission");
        assertRefused(order(admin).setRequest(request("etc")), "another request");
        assertRefused(order(admin, "POST /api/v1/restores", Instant.now()), "another request");
        assertRefused(order(admin, ROUTE, Instant.now().minusSeconds(700)), "was signed at");
    }

    @Test
    void onlyAnAdministratorConsentsAndForOneClient() throws Exception {
        for (SignedStatement wrong : List.of(
                SignedStatement.getDefaultInstance(),
                consent(client, node),
                consent(client, person("restore-operator")),
                consent(UUID.randomUUID(), admin))) {
            assertRefused(order(admin).setConsent(wrong), "consent to downloads is not valid");
        }
    }
}
