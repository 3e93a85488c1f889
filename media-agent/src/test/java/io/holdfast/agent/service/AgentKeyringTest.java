package io.holdfast.agent.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.config.ClientKeysFile;
import io.holdfast.agent.orders.DomainMoveOrderCrypto;
import io.holdfast.agent.proto.v1.DomainMove;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.KeySlot;
import io.holdfast.chunk.RecoveryKey;
import io.holdfast.transport.tls.TestPki;
import io.holdfast.transport.tls.TlsMaterial;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AgentKeyringTest {
    private static final UUID PAYROLL = new UUID(7, 7);

    private final TestPki pki = new TestPki();
    private final UUID client = UUID.randomUUID();
    private final TlsMaterial agent = pki.member("agent", client.toString());
    private final TlsMaterial administrator = pki.operator("administrator");
    private final byte[] secret = ClientKeys.newSecret(new SecureRandom());
    private final RecoveryKey recovery = RecoveryKey.create(new SecureRandom());

    @TempDir
    Path identity;

    private AgentKeyring keys;

    @BeforeEach
    void enrol() throws Exception {
        ClientKeysFile.save(TestKeys.of(client), identity);
        keys = new AgentKeyring(identity);
    }

    private DomainMove move(UUID whose, int number, UUID domain, TlsMaterial recipient, TlsMaterial signer) {
        Optional<DomainMove> previous =
                number == 1 ? Optional.empty() : Optional.of(move(whose, number - 1, domain, recipient, signer));
        return DomainMoveOrderCrypto.create(
                whose,
                previous,
                domain,
                secret,
                recovery.publicKey(),
                List.of(recipient.chain().getFirst().getPublicKey()),
                Optional.empty(),
                signer);
    }

    private DomainMove after(
            Optional<DomainMove> previous, TlsMaterial recipient, Optional<DomainMoveOrderCrypto.NewSecret> next) {
        return DomainMoveOrderCrypto.create(
                client,
                previous,
                UUID.randomUUID(),
                secret,
                recovery.publicKey(),
                List.of(recipient.chain().getFirst().getPublicKey()),
                next,
                administrator);
    }

    private byte[] ownSecret(ClientKeys of) throws Exception {
        return KeySlot.open(
                of.recoverySlot(), recovery.privateKey(), KeySlot.Content.CLIENT_SECRET, KeySlot.subject(client));
    }

    @Test
    void anAgentThatMissedRotationsGetsTheirSecretsWithALaterMove() throws Exception {
        byte[] second = ClientKeys.newSecret(new SecureRandom());
        byte[] third = ClientKeys.newSecret(new SecureRandom());
        ClientKeys before = keys.get();
        DomainMove one = after(Optional.empty(), agent, Optional.of(new DomainMoveOrderCrypto.NewSecret(2, second)));
        DomainMove two = after(Optional.of(one), agent, Optional.of(new DomainMoveOrderCrypto.NewSecret(3, third)));

        keys.applyMove(after(Optional.of(two), agent, Optional.empty()), agent);

        assertThat(keys.get().epoch()).isEqualTo(3);
        assertThat(ownSecret(keys.get()))
                .isEqualTo(ownSecret(before.movedTo(
                        PAYROLL, secret, recovery.publicKey(), List.of(second, third), new SecureRandom())))
                .isNotEqualTo(ownSecret(
                        before.movedTo(PAYROLL, secret, recovery.publicKey(), List.of(), new SecureRandom())));
    }

    @Test
    void anAgentThatJoinedWithALeakedSecretFollowsNoLaterMove() {
        DomainMove rotation = after(
                Optional.empty(),
                pki.member("agent", client.toString()),
                Optional.of(new DomainMoveOrderCrypto.NewSecret(2, secret)));

        assertThatThrownBy(() -> keys.applyMove(after(Optional.of(rotation), agent, Optional.empty()), agent))
                .hasMessageContaining("from before the keys were rotated");
    }

    @Test
    void aMoveOutlastsARestartAndKeepsTheOwnSecret() throws Exception {
        byte[] own = KeySlot.open(
                keys.get().recoverySlot(),
                TestKeys.RECOVERY.getPrivate(),
                KeySlot.Content.CLIENT_SECRET,
                KeySlot.subject(client));

        keys.applyMove(move(client, 1, PAYROLL, agent, administrator), agent);

        ClientKeys restarted = new AgentKeyring(identity).get();
        assertThat(restarted.encoded()).isEqualTo(keys.get().encoded());
        assertThat(restarted.domain()).isEqualTo(PAYROLL);
        assertThat(restarted.domainSecret()).isEqualTo(secret);
        assertThat(KeySlot.open(
                        restarted.recoverySlot(),
                        recovery.privateKey(),
                        KeySlot.Content.CLIENT_SECRET,
                        KeySlot.subject(client)))
                .isEqualTo(own);
    }

    @Test
    void onlyAnAdministratorMovesIt() {
        for (TlsMaterial signer : List.of(
                pki.member("node", "l1"),
                agent,
                pki.operator("restore-operator"),
                new TestPki().operator("administrator"))) {
            assertThatThrownBy(() -> keys.applyMove(move(client, 1, PAYROLL, agent, signer), agent))
                    .isInstanceOf(GeneralSecurityException.class);
        }
        DomainMove altered = move(client, 1, PAYROLL, agent, administrator).toBuilder()
                .setTerms(move(client, 2, PAYROLL, agent, administrator).getTerms())
                .build();
        assertThatThrownBy(() -> keys.applyMove(altered, agent)).hasMessageContaining("signature");
        assertThat(keys.get().domain()).isEqualTo(TestKeys.DOMAIN);
    }

    @Test
    void aMoveForAnotherClientOrAgentIsRefused() {
        assertThatThrownBy(() -> keys.applyMove(move(UUID.randomUUID(), 1, PAYROLL, agent, administrator), agent))
                .hasMessageContaining("another client's");
        TlsMaterial earlier = pki.member("agent", client.toString());
        assertThatThrownBy(() -> keys.applyMove(move(client, 1, PAYROLL, earlier, administrator), agent))
                .hasMessageContaining("joined after the move");
    }

    @Test
    void anEarlierMoveCannotUndoALaterOne() throws Exception {
        DomainMove first = move(client, 1, new UUID(6, 6), agent, administrator);
        keys.applyMove(move(client, 2, PAYROLL, agent, administrator), agent);

        AgentKeyring restarted = new AgentKeyring(identity);
        assertThatThrownBy(() -> restarted.applyMove(first, agent)).hasMessageContaining("a later move");
        assertThat(restarted.get().domain()).isEqualTo(PAYROLL);
    }
}
