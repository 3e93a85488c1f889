package io.holdfast.node.signin;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.init.AccountSecrets;
import io.holdfast.node.init.AccountToken;
import io.holdfast.node.init.EscrowedFiles;
import io.holdfast.node.init.SealingKey;
import io.holdfast.node.init.SsoConfig;
import io.holdfast.node.init.UserAccount;
import io.holdfast.transport.pki.EcKeys;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What time ends, and what is used once. */
class TokenExpiryTest {
    private final SecureRandom random = new SecureRandom();
    private Instant now = Instant.ofEpochSecond(1_111_111_109);

    @Test
    void codesAreThoseOfRfc6238() {
        String secret = "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ";
        assertThat(FakeAuthenticator.code(secret, Instant.ofEpochSecond(59))).isEqualTo("287082");
        assertThat(FakeAuthenticator.code(secret, now)).isEqualTo("081804");
    }

    @Test
    void aCodeCountsOneStepEitherWayUnderOneMark() {
        TotpFactor factor = new TotpFactor(SealingKey.parse("A".repeat(43)).orElseThrow());
        String code = FakeAuthenticator.code(factor.secret(), now);
        assertThat(Stream.of(-30, 0, 30)
                        .map(s -> factor.verify(code, now.plusSeconds(s))
                                .orElseThrow()
                                .mark())
                        .distinct())
                .hasSize(1);
        assertThat(factor.verify(code, now.plusSeconds(60))).isEmpty();
        assertThat(factor.verify(code, now.minusSeconds(60))).isEmpty();
        assertThat(factor.verify("", now)).isEmpty();
    }

    @Test
    void aNoteEndsAndServesOnePurposeOfOneCluster() {
        BrowserTokenSealer notes = new BrowserTokenSealer(SealingKey.random(random), () -> now, random);
        String note = notes.seal("session", SessionManager.SESSION_TTL, "ada");
        assertThat(notes.unseal("session", note).orElseThrow().fields()).containsExactly("ada");
        assertThat(notes.unseal("ticket", note)).isEmpty();
        assertThat(new BrowserTokenSealer(SealingKey.random(random), () -> now, random).unseal("session", note))
                .isEmpty();
        now = now.plus(SessionManager.SESSION_TTL);
        assertThat(notes.unseal("session", note)).isEmpty();
    }

    @Test
    void whoChangesTheRecordBreaksTheLock() {
        KeyPair nodes = EcKeys.generate(random);
        AccountSecrets secrets =
                new AccountSecrets(EcKeys.generate(random).getPrivate(), new EscrowedFiles(Map.of()), Optional.empty());
        UserAccount empty = new UserAccount(UUID.randomUUID(), "ada", Map.of());
        AccountToken link = new AccountToken(empty.id(), SealingKey.random(random));
        UserAccount invited = empty.withInvitationLink(link, now, secrets, random);
        assertThat(invited.unwrapAccountKey(link.secret()).flatMap(invited::openSecrets))
                .contains(secrets);
        assertThat(invited.withFields(Map.of(UserAccount.AUTH_DETAIL_FIELD, "9999999999"))
                        .unwrapAccountKey(link.secret()))
                .isEmpty();
        assertThat(invited.withFields(Map.of(UserAccount.AUTH_METHOD_FIELD, "TOKEN"))
                        .unwrapAccountKey(link.secret()))
                .isEmpty();

        SsoConfig ours = new SsoConfig("https://id.acme.example", "holdfast", "", "email", "", "");
        UserAccount ada = ours.sealAccount(empty, "ada@acme.example", secrets, nodes.getPublic(), random);
        assertThat(ours.unwrapAccountKey(ada, "", nodes.getPrivate())).isPresent();
        assertThat(ours.unwrapAccountKey(
                        ada.withFields(Map.of(UserAccount.AUTH_DETAIL_FIELD, "eve@acme.example")),
                        "",
                        nodes.getPrivate()))
                .isEmpty();
        assertThat(new SsoConfig("https://eve.example", "holdfast", "", "email", "", "")
                        .unwrapAccountKey(ada, "", nodes.getPrivate()))
                .isEmpty();
    }
}
