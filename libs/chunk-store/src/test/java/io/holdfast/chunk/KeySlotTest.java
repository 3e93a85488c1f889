package io.holdfast.chunk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.chunk.KeySlot.Content;
import io.holdfast.standard.FormatException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class KeySlotTest {
    private static final byte[] SUBJECT = KeySlot.subject(Samples.DOMAIN);
    private static final byte[] SECRET = Samples.bytes(3, 32);
    private static final KeyPair HOLDER = Samples.keyPair(1);

    private static byte[] slot() {
        return KeySlot.sealFor(HOLDER.getPublic(), Content.DOMAIN_SECRET, SUBJECT, SECRET, Samples.secureRandom(10));
    }

    private static byte[] open(byte[] slot) throws WrongKey {
        return KeySlot.open(slot, HOLDER.getPrivate(), Content.DOMAIN_SECRET, SUBJECT);
    }

    @Test
    void slotsMatchTheGoldenFiles() throws Exception {
        Golden.assertMatches("key-slot-key.hex", slot());
        assertThat(open(Golden.read("key-slot-key.hex"))).isEqualTo(SECRET);
        char[] passphrase = "correct horse – batterie".toCharArray();
        byte[] slot =
                KeySlot.sealWithPassphrase(passphrase, Content.RECOVERY_KEY, SUBJECT, SECRET, Samples.secureRandom(11));
        Golden.assertMatches("key-slot-passphrase.hex", slot);
        assertThat(KeySlot.openWithPassphrase(
                        Golden.read("key-slot-passphrase.hex"), passphrase, Content.RECOVERY_KEY, SUBJECT))
                .isEqualTo(SECRET);
        assertThatThrownBy(() -> KeySlot.openWithPassphrase(slot, "wrong".toCharArray(), Content.RECOVERY_KEY, SUBJECT))
                .isInstanceOf(WrongPassphrase.class)
                .hasMessageContaining("recovery key")
                .hasMessageNotContaining("correct");
    }

    @Test
    void opensForItsHolderContentAndSubjectAlone() throws Exception {
        byte[] slot = slot();
        assertThat(open(slot)).isEqualTo(SECRET);
        assertThatThrownBy(() -> KeySlot.open(slot, Samples.keyPair(2).getPrivate(), Content.DOMAIN_SECRET, SUBJECT))
                .isInstanceOf(WrongKey.class);
        assertThatThrownBy(() -> KeySlot.open(slot, HOLDER.getPrivate(), Content.CLIENT_SECRET, SUBJECT))
                .isInstanceOf(FormatException.class)
                .hasMessageContaining("secret of a client");
        byte[] other = KeySlot.subject(new UUID(1, 2));
        assertThatThrownBy(() -> KeySlot.open(slot, HOLDER.getPrivate(), Content.DOMAIN_SECRET, other))
                .isInstanceOf(FormatException.class);
    }

    @Test
    void noTwoSlotsAreEqual() {
        SecureRandom random = new SecureRandom();
        byte[] one = KeySlot.sealFor(HOLDER.getPublic(), Content.ROOT_KEY, SUBJECT, SECRET, random);
        byte[] two = KeySlot.sealFor(HOLDER.getPublic(), Content.ROOT_KEY, SUBJECT, SECRET, random);
        assertThat(one).isNotEqualTo(two);
    }

    @Test
    void anyChangedByteIsFound() {
        byte[] slot = slot();
        for (int at = 0; at < slot.length; at++) {
            byte[] changed = slot.clone();
            changed[at] ^= 1;
            assertThatThrownBy(() -> open(changed))
                    .as("byte %d", at)
                    .isInstanceOfAny(WrongKey.class, FormatException.class);
        }
    }

    @Test
    void malformedSlotsAreRefusedWithoutWork() {
        char[] x = {'x'};
        byte[] slot = KeySlot.sealWithPassphrase(x, Content.RECOVERY_KEY, SUBJECT, SECRET, Samples.secureRandom(1));
        for (int length : new int[] {0, 1, 39, 40, 84}) {
            assertThatThrownBy(() ->
                            KeySlot.openWithPassphrase(Arrays.copyOf(slot, length), x, Content.RECOVERY_KEY, SUBJECT))
                    .isInstanceOf(FormatException.class);
        }
        byte[] version = slot.clone();
        version[4] = 1;
        assertThatThrownBy(() -> KeySlot.openWithPassphrase(version, x, Content.RECOVERY_KEY, SUBJECT))
                .isInstanceOf(FormatException.class)
                .hasMessageContaining("version 1");
        assertThatThrownBy(() -> open(slot)).isInstanceOf(FormatException.class).hasMessageContaining("holder 2");
        byte[] huge = slot.clone();
        huge[56] = 0x7f; // terabytes of memory
        assertThatThrownBy(() -> KeySlot.openWithPassphrase(huge, x, Content.RECOVERY_KEY, SUBJECT))
                .isInstanceOf(FormatException.class)
                .hasMessageContaining("Argon2id cost");
    }

    @Test
    void fuzzedSlotsDoNoHarm() {
        byte[] slot = slot();
        SplittableRandom random = new SplittableRandom(5);
        for (int i = 0; i < 300; i++) {
            byte[] bytes = FrameTest.mutate(slot, random);
            try {
                open(bytes);
            } catch (WrongKey | FormatException e) {
                assertThat(e.getMessage()).isNotBlank();
            }
        }
    }

    @Test
    void otherKindsOfKeysAreRefused() throws Exception {
        KeyPair rsa = KeyPairGenerator.getInstance("X25519").generateKeyPair();
        assertThatThrownBy(
                        () -> KeySlot.sealFor(rsa.getPublic(), Content.ROOT_KEY, SUBJECT, SECRET, new SecureRandom()))
                .isInstanceOf(FormatException.class)
                .hasMessageContaining("P-256");
    }
}
