package io.holdfast.node.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.holdfast.agent.proto.v1.DomainMove;
import io.holdfast.agent.proto.v1.DomainMoveTerms;
import io.holdfast.agent.proto.v1.TellReply;
import io.holdfast.node.init.AgentPublicKey;
import io.holdfast.node.state.TestCluster;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.wire.WireCodec;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class DedupDomainMoveSenderTest {
    private static final UUID PAYROLL = new UUID(7, 7);

    private final PublicKey agent = newKey();
    private final DomainMove move = DomainMove.newBuilder()
            .setTerms(DomainMoveTerms.newBuilder()
                    .setDomain(WireCodec.bytes(PAYROLL))
                    .addRecipients(
                            DomainMoveTerms.Recipient.newBuilder().setKey(ByteString.copyFrom(agent.getEncoded())))
                    .build()
                    .toByteString())
            .build();

    private static PublicKey newKey() {
        return CertificateAuthority.generateKeyPair(new SecureRandom()).getPublic();
    }

    private Optional<String> failure(PublicKey recorded, TellReply reply) {
        Resource client = TestCluster.client("db1", "127.10.11.24:3456", "")
                .toResource(UUID.randomUUID())
                .withOptional(
                        AgentPublicKey.fieldName(Site.LOCAL),
                        new AgentPublicKey(Instant.EPOCH, recorded).toFieldValue());
        return DedupDomainMoveSender.failureOf(client, Site.LOCAL, move, reply)
                .map(e -> e.getMessage() + ". " + e.next());
    }

    @Test
    void anAgentThatTellsTheNewDomainHasMoved() {
        assertThat(failure(
                        agent,
                        TellReply.newBuilder()
                                .setDomain(WireCodec.bytes(PAYROLL))
                                .build()))
                .isEmpty();
    }

    @Test
    void anAgentThatRefusesIsQuotedWithTheRemedy() {
        TellReply reply = TellReply.newBuilder()
                .setDomain(WireCodec.bytes(new UUID(1, 1)))
                .setMoveRefused("the signer is revoked")
                .build();
        assertThat(failure(agent, reply).orElseThrow())
                .contains("the signer is revoked", "holdfast client enrol db1 --site local");
    }
}
