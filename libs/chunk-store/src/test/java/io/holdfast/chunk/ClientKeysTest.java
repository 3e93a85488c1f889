package io.holdfast.chunk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.standard.FormatException;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class ClientKeysTest {
    @Test
    void goldenKeysComeBack() throws Exception {
        ClientKeys keys = Samples.keys();
        Golden.assertMatches("client-keys.hex", keys.encoded());
        ClientKeys read = ClientKeys.parse(Golden.read("client-keys.hex"));
        assertThat(read.encoded()).isEqualTo(keys.encoded());
        assertThat(read.client()).isEqualTo(Samples.CLIENT);
        assertThat(read.domain()).isEqualTo(Samples.DOMAIN);
        assertThat(read.epoch()).isEqualTo(1);
    }

    @Test
    void aRotationSealsAnewAndStillReadsOlderPieces() throws Exception {
        ClientKeys keys = Samples.keys();
        Reference root = Samples.reference(1);
        PieceHeader before = Samples.piece(root);
        ClientKeys next = ClientKeys.parse(keys.movedTo(
                        keys.domain(),
                        keys.domainSecret(),
                        Samples.RECOVERY.getPublic(),
                        List.of(new byte[32]),
                        Samples.secureRandom(4))
                .encoded());
        assertThat(next.epoch()).isEqualTo(2);
        assertThat(before.open(next)).isEqualTo(root);
        PieceHeader after = PieceHeader.seal(before.record(), before.job(), false, before.chunking(), root, next);
        assertThat(after.open(next)).isEqualTo(root);
        assertThat(after.recover(Samples.RECOVERY.getPrivate())).isEqualTo(root);
        assertThatThrownBy(() -> after.open(keys)).isInstanceOf(WrongKey.class).hasMessageContaining("secret 2");
    }

    @Test
    void damagedKeysAreRefusedAndNeverPrinted() {
        byte[] bytes = Samples.keys().encoded();
        String secret = HexFormat.of().formatHex(Samples.keys().domainSecret(), 0, 4);
        assertThat(Samples.keys().toString()).doesNotContain(secret);
        SplittableRandom random = new SplittableRandom(5);
        for (int i = 0; i < 2000; i++) {
            byte[] changed = FrameTest.mutate(bytes, random);
            if (java.util.Arrays.equals(changed, bytes)) {
                continue;
            }
            assertThatThrownBy(() -> ClientKeys.parse(changed))
                    .isInstanceOf(FormatException.class)
                    .hasMessageNotContaining(secret);
        }
    }
}
