package io.holdfast.transport.pki;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.standard.FormatException;
import java.security.KeyPairGenerator;
import java.security.PublicKey;
import java.security.spec.ECGenParameterSpec;
import java.util.Base64;
import org.junit.jupiter.api.Test;

class EcKeysTest {
    @Test
    void aPointBesideTheCurveIsNoKey() throws Exception {
        KeyPairGenerator keys = KeyPairGenerator.getInstance("EC");
        keys.initialize(new ECGenParameterSpec("secp256r1"));
        PublicKey key = keys.generateKeyPair().getPublic();
        assertThat(EcKeys.publicKey(EcKeys.toBase64(key))).isEqualTo(key);
        byte[] beside = key.getEncoded();
        beside[beside.length - 1] ^= 1;
        assertThatThrownBy(() -> EcKeys.publicKey(Base64.getEncoder().encodeToString(beside)))
                .isInstanceOf(FormatException.class);
    }
}
