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
        assertThat(
                        Stream.of(-30, 0, 30)
                                .map(s ->
                                        factor.judge(code, now.plusSeconds(s)).orElseThrow().mark())
                                .distinct())
                .hasSize(1);
        assertThat(factor.judge(code, now.plusSeconds(60))).isEmpty();
        assertThat(factor.judge(code, now.minusSeconds(60))).isEmpty();
        assertThat(factor.judge("", now)).isEmpty();
    }

    @Test
    void aNoteEndsAndServesOnePurposeOfOneCluster() {
        BrowserTokenSealer notes =
                new BrowserTokenSealer(SealingKey.random(random), () -> now, random);
        String note = notes.write("session", SessionManager.LIFE, "ada");
        assertThat(notes.read("session", note).orElseThrow().words()).containsExactly("ada");
        assertThat(notes.read("ticket", note)).isEmpty();
        assertThat(
                        new BrowserTokenSealer(SealingKey.random(random), () -> now, random)
                                .read("session", note))
                .isEmpty();
        now = now.plus(SessionManager.LIFE);
        assertThat(notes.read("session", note)).isEmpty();
    }

    @Test
    void whoChangesTheRecordBreaksTheLock() {
        KeyPair nodes = EcKeys.generate(random);
        AccountSecrets secrets =
                new AccountSecrets(
                        EcKeys.generate(random).getPrivate(),
                        new EscrowedFiles(Map.of()),
                        Optional.empty());
        UserAccount empty = new UserAccount(UUID.randomUUID(), "ada", Map.of());
        AccountToken link = new AccountToken(empty.id(), SealingKey.random(random));
        UserAccount invited = empty.underLink(link, now, secrets, random);
        assertThat(invited.opener(link.secret()).flatMap(invited::wallet)).contains(secrets);
        assertThat(invited.with(Map.of(UserAccount.DETAIL, "9999999999")).opener(link.secret()))
                .isEmpty();
        assertThat(invited.with(Map.of(UserAccount.WAY, "TOKEN")).opener(link.secret())).isEmpty();

        SsoConfig ours = new SsoConfig("https://id.acme.example", "holdfast", "", "email", "", "");
        UserAccount ada = ours.lock(empty, "ada@acme.example", secrets, nodes.getPublic(), random);
        assertThat(ours.opener(ada, "", nodes.getPrivate())).isPresent();
        assertThat(
                        ours.opener(
                                ada.with(Map.of(UserAccount.DETAIL, "eve@acme.example")),
                                "",
                                nodes.getPrivate()))
                .isEmpty();
        assertThat(
                        new SsoConfig("https://eve.example", "holdfast", "", "email", "", "")
                                .opener(ada, "", nodes.getPrivate()))
                .isEmpty();
    }
}
