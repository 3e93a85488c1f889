package io.holdfast.node.signin;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.init.Account;
import io.holdfast.node.init.Keepsakes;
import io.holdfast.node.init.Pass;
import io.holdfast.node.init.Seal;
import io.holdfast.node.init.SignOn;
import io.holdfast.node.init.Wallet;
import io.holdfast.transport.pki.Keys;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What time ends, and what is used once. */
class EndsTest {
    private final SecureRandom random = new SecureRandom();
    private Instant now = Instant.ofEpochSecond(1_111_111_109);

    @Test
    void codesAreThoseOfRfc6238() {
        String secret = "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ";
        assertThat(Phone.code(secret, Instant.ofEpochSecond(59))).isEqualTo("287082");
        assertThat(Phone.code(secret, now)).isEqualTo("081804");
    }

    @Test
    void aCodeCountsOneStepEitherWayUnderOneMark() {
        Factor factor = new Factor(Seal.parse("A".repeat(43)).orElseThrow());
        String code = Phone.code(factor.secret(), now);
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
        Notes notes = new Notes(Seal.random(random), () -> now, random);
        String note = notes.write("session", OpenSessions.LIFE, "ada");
        assertThat(notes.read("session", note).orElseThrow().words()).containsExactly("ada");
        assertThat(notes.read("ticket", note)).isEmpty();
        assertThat(new Notes(Seal.random(random), () -> now, random).read("session", note))
                .isEmpty();
        now = now.plus(OpenSessions.LIFE);
        assertThat(notes.read("session", note)).isEmpty();
    }

    @Test
    void whoChangesTheRecordBreaksTheLock() {
        KeyPair nodes = Keys.generate(random);
        Wallet wallet =
                new Wallet(
                        Keys.generate(random).getPrivate(),
                        new Keepsakes(Map.of()),
                        Optional.empty());
        Account empty = new Account(UUID.randomUUID(), "ada", Map.of());
        Pass link = new Pass(empty.id(), Seal.random(random));
        Account invited = empty.underLink(link, now, wallet, random);
        assertThat(invited.opener(link.secret()).flatMap(invited::wallet)).contains(wallet);
        assertThat(invited.with(Map.of(Account.DETAIL, "9999999999")).opener(link.secret()))
                .isEmpty();
        assertThat(invited.with(Map.of(Account.WAY, "TOKEN")).opener(link.secret())).isEmpty();

        SignOn ours = new SignOn("https://id.acme.example", "holdfast", "", "email", "", "");
        Account ada = ours.lock(empty, "ada@acme.example", wallet, nodes.getPublic(), random);
        assertThat(ours.opener(ada, "", nodes.getPrivate())).isPresent();
        assertThat(
                        ours.opener(
                                ada.with(Map.of(Account.DETAIL, "eve@acme.example")),
                                "",
                                nodes.getPrivate()))
                .isEmpty();
        assertThat(
                        new SignOn("https://eve.example", "holdfast", "", "email", "", "")
                                .opener(ada, "", nodes.getPrivate()))
                .isEmpty();
    }
}
