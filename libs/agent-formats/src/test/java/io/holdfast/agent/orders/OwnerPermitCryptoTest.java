package io.holdfast.agent.orders;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.holdfast.agent.proto.v1.Grant;
import io.holdfast.agent.proto.v1.LendOrder;
import io.holdfast.agent.proto.v1.Permit;
import io.holdfast.agent.service.TestKeys;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.WrongKey;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import io.holdfast.transport.tls.TestPki;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.security.PublicKey;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** To whom an agent lends its pieces. */
class OwnerPermitCryptoTest {
    private static final UUID PAYROLL = new UUID(3, 4);
    private static final UUID LAB = new UUID(7, 8);
    private static final UUID THIEF = new UUID(7, 9);
    private static final TestPki PKI = new TestPki();
    private static final ClientKeys KEYS = TestKeys.of(PAYROLL);
    private static final Reference ROOT = Reference.of(ChunkId.of(new byte[32]), new byte[32]);
    private static final PieceHeader PIECE = PieceHeader.seal(
            new CatalogRecord(
                    new UUID(1, 5),
                    PAYROLL,
                    "payroll",
                    "/home",
                    "files/full",
                    "finance",
                    "h:1?WRITE?/x",
                    1,
                    2,
                    3,
                    "catalog",
                    Map.of()),
            new UUID(9, 5),
            false,
            Chunking.DEFAULT,
            ROOT,
            KEYS);
    private static final TlsMaterial OWN = PKI.member("agent", PAYROLL.toString());
    private static final TlsMaterial READER = PKI.member("agent", LAB.toString());
    private static final TlsMaterial OTHER = PKI.member("agent", THIEF.toString());
    private static final TlsMaterial SIGNER = PKI.member("operator", OwnerPermitCrypto.SIGNER_ID_PREFIX + "finance");
    private static final Map<UUID, List<PublicKey>> BOTH = Map.of(PAYROLL, keys(OWN), LAB, keys(READER));

    private static List<PublicKey> keys(TlsMaterial agent) {
        return List.of(agent.chain().getFirst().getPublicKey());
    }

    private static Grant lend(Permit permit, UUID reader) throws IOException {
        return OwnerPermitCrypto.issueGrant(
                LendOrder.newBuilder()
                        .setFrame(ByteString.copyFrom(PIECE.frame()))
                        .setPermit(permit)
                        .setReader(WireCodec.bytes(reader))
                        .build(),
                KEYS,
                OWN);
    }

    @Test
    void theGrantOpensThePieceForTheKeyInThePermitAlone() throws Exception {
        Grant grant = lend(OwnerPermitCrypto.sign(BOTH, SIGNER), LAB);
        assertThat(ReadGrantCrypto.pieceKey(grant, READER).open(PIECE)).isEqualTo(ROOT);
        assertThatThrownBy(() -> ReadGrantCrypto.pieceKey(grant, PKI.member("agent", LAB.toString()))
                        .open(PIECE))
                .isInstanceOf(WrongKey.class);
    }

    @Test
    void aPermitMustNameBothClients() {
        assertThatThrownBy(() -> lend(OwnerPermitCrypto.sign(BOTH, SIGNER), THIEF))
                .hasMessageContaining("does not name both");
        assertThatThrownBy(() ->
                        lend(OwnerPermitCrypto.sign(Map.of(LAB, keys(READER), THIEF, keys(OTHER)), SIGNER), THIEF))
                .hasMessageContaining("does not name both");
    }

    @Test
    void nobodyMakesOrWidensOneWithoutThePassphrase() {
        Map<UUID, List<PublicKey>> wider = Map.of(PAYROLL, keys(OWN), THIEF, keys(OTHER));
        for (TlsMaterial forger : List.of(
                PKI.member("node", OwnerPermitCrypto.SIGNER_ID_PREFIX + "l1"),
                PKI.member("operator", "admin"),
                PKI.operator("data-owner"),
                OTHER,
                new TestPki().member("operator", OwnerPermitCrypto.SIGNER_ID_PREFIX + "finance"))) {
            assertThatThrownBy(() -> lend(OwnerPermitCrypto.sign(wider, forger), THIEF))
                    .hasMessageContaining("Refused to lend");
        }
        Permit changed = OwnerPermitCrypto.sign(BOTH, SIGNER).toBuilder()
                .setClients(OwnerPermitCrypto.sign(wider, SIGNER).getClients())
                .build();
        assertThatThrownBy(() -> lend(changed, THIEF)).hasMessageContaining("its signature");
        assertThatThrownBy(() -> lend(Permit.getDefaultInstance(), LAB)).hasMessageContaining("Refused to lend");
    }

    @Test
    void aPermitThatNamesMoreThanTheNextIsWider() {
        Permit permit = OwnerPermitCrypto.sign(BOTH, SIGNER);
        assertThat(OwnerPermitCrypto.exceeds(permit, BOTH)).isFalse();
        assertThat(OwnerPermitCrypto.exceeds(permit, Map.of(PAYROLL, keys(OWN))))
                .isTrue();
        assertThat(OwnerPermitCrypto.exceeds(permit, Map.of(PAYROLL, keys(OWN), LAB, keys(OTHER))))
                .isTrue();
    }
}
