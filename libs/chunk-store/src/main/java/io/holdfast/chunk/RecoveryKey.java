package io.holdfast.chunk;

import static io.holdfast.chunk.KeySlot.Content.RECOVERY_KEY;

import io.holdfast.standard.FormatException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.Arrays;
import java.util.UUID;
import java.util.function.UnaryOperator;

/**
 * The recovery key of a dedup domain, which decrypts all its pieces given only a store. It is kept in the cluster state under a
 * passphrase, and decrypted only where the user enters that. Clients encrypt their secrets for its public key, which the encrypted
 * key also contains, so a server cannot substitute another.
 */
public final class RecoveryKey {
    private final PublicKey publicKey;
    private final PrivateKey privateKey;

    private RecoveryKey(PublicKey publicKey, PrivateKey privateKey) {
        this.publicKey = publicKey;
        this.privateKey = privateKey;
    }

    public static RecoveryKey create(SecureRandom random) {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"), random);
            KeyPair pair = generator.generateKeyPair();
            return new RecoveryKey(pair.getPublic(), pair.getPrivate());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("This JDK has no EC P-256", e);
        }
    }

    /** Encrypts this key with a passphrase, for the cluster state. The caller wipes the passphrase. */
    public byte[] seal(UUID domain, char[] passphrase, SecureRandom random) {
        return seal(keyPair ->
                KeySlot.sealWithPassphrase(passphrase, RECOVERY_KEY, KeySlot.subject(domain), keyPair, random));
    }

    /** Encrypts this key with the keyring's master secret, for the cluster state. */
    public byte[] seal(UUID domain, Keyring.Unlocked keyring, SecureRandom random) {
        return seal(keyPair ->
                KeySlot.sealWithMasterSecret(keyring.secret(), RECOVERY_KEY, KeySlot.subject(domain), keyPair, random));
    }

    private byte[] seal(UnaryOperator<byte[]> seal) {
        byte[] publicBytes = publicKey.getEncoded();
        byte[] privateBytes = privateKey.getEncoded();
        byte[] keyPair = ByteBuffer.allocate(1 + publicBytes.length + privateBytes.length)
                .put((byte) publicBytes.length)
                .put(publicBytes)
                .put(privateBytes)
                .array();
        try {
            return seal.apply(keyPair);
        } finally {
            Arrays.fill(keyPair, (byte) 0);
            Arrays.fill(privateBytes, (byte) 0);
        }
    }

    /**
     * Decrypts the result of {@link #seal}.
     *
     * @throws WrongPassphrase if the passphrase is wrong, or the slot was changed
     * @throws FormatException if the slot is not a recovery key of that domain
     */
    public static RecoveryKey open(UUID domain, byte[] slot, char[] passphrase) throws WrongPassphrase {
        byte[] keyPair = KeySlot.openWithPassphrase(slot, passphrase, RECOVERY_KEY, KeySlot.subject(domain));
        try {
            int publicBytes = keyPair[0] & 0xff;
            KeyFactory factory = KeyFactory.getInstance("EC");
            return new RecoveryKey(
                    factory.generatePublic(new X509EncodedKeySpec(Arrays.copyOfRange(keyPair, 1, 1 + publicBytes))),
                    factory.generatePrivate(
                            new PKCS8EncodedKeySpec(Arrays.copyOfRange(keyPair, 1 + publicBytes, keyPair.length))));
        } catch (GeneralSecurityException | RuntimeException e) {
            throw new FormatException("recovery key", keyPair.length + " bytes", "an EC key pair");
        } finally {
            Arrays.fill(keyPair, (byte) 0);
        }
    }

    public PublicKey publicKey() {
        return publicKey;
    }

    public PrivateKey privateKey() {
        return privateKey;
    }

    /** Omits the key material. */
    @Override
    public String toString() {
        return "RecoveryKey";
    }
}
