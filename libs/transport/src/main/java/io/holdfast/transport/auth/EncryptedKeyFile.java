package io.holdfast.transport.auth;

import com.google.common.primitives.Bytes;
import io.holdfast.chunk.Argon2id;
import io.holdfast.chunk.Keyring;
import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.common.InputFiles;
import io.holdfast.standard.FormatException;
import io.holdfast.transport.pki.Pem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Base64;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * A passphrase-encrypted private key file: one PEM block {@value #PEM_LABEL} of
 *
 * <pre>
 * offset  bytes  what
 * 0       4      magic "HFSK"
 * 4       16     salt
 * 20      4      Argon2id memory, KiB
 * 24      4      Argon2id iterations
 * 28      4      Argon2id lanes
 * 32      12     nonce
 * 44      n+16   AES-256-GCM of the key in PKCS#8; all that stands before is associated data
 * </pre>
 *
 * <p>Once the passphrase has been changed, a second block holds the {@link Keyring}, and its master secret encrypts the key.
 *
 * <p>Needs Bouncy Castle at run time.
 */
public final class EncryptedKeyFile {
    private static final String KEYRING_LABEL = "HOLDFAST KEYRING";
    private static final Pattern KEYRING_BLOCK =
            Pattern.compile("-----BEGIN %s-----([^-]*)-----END %s-----".formatted(KEYRING_LABEL, KEYRING_LABEL));
    static final String PEM_LABEL = "HOLDFAST SEALED KEY";

    private static final int MAGIC = 0x4846534b;
    private static final int SALT_BYTES = 16;
    private static final int NONCE_BYTES = 12;
    private static final int HEADER_BYTES = 4 + SALT_BYTES + 12 + NONCE_BYTES;
    private static final int TAG_BITS = 128;

    private EncryptedKeyFile() {}

    /** Writes the file, mode 0600, durably. The caller wipes the passphrase. */
    static void write(Path file, PrivateKey key, char[] passphrase, SecureRandom random) throws IOException {
        Pem.writeSecret(file, PEM_LABEL, seal(key, passphrase, Argon2id.Cost.DEFAULT, random));
    }

    /** Returns a function that encrypts this key under a keyring's master secret. */
    public static Keyring.IssuerSealer sealer(PrivateKey key, SecureRandom random) {
        return secret -> seal(key, secret, Argon2id.Cost.MINIMAL, random);
    }

    /** Returns the text of the member CA's key file. */
    public static String ofIssuer(Keyring keyring) {
        return text(Base64.getDecoder().decode(keyring.issuerKey()), keyring);
    }

    /** Returns the text of a key file that any passphrase of the keyring unlocks. */
    public static String of(PrivateKey key, Keyring.Unlocked keyring, SecureRandom random) {
        return text(sealer(key, random).seal(keyring.secret()), keyring.keyring());
    }

    /** Returns a key file's text with its keyring replaced by a newer revision. */
    public static String withKeyring(Path file, Keyring keyring) throws IOException {
        return text(Pem.readBlock(file, PEM_LABEL), keyring);
    }

    private static String text(byte[] sealed, Keyring keyring) {
        return Pem.block(PEM_LABEL, sealed) + Pem.block(KEYRING_LABEL, keyring.bytes());
    }

    /**
     * Returns the keyring in a key file's text, if any.
     *
     * @throws FormatException if it is damaged
     */
    public static Optional<Keyring> keyring(String text) {
        Matcher block = KEYRING_BLOCK.matcher(text);
        if (!block.find()) {
            return Optional.empty();
        }
        byte[] bytes;
        try {
            bytes = Base64.getMimeDecoder().decode(block.group(1));
        } catch (IllegalArgumentException e) {
            throw new FormatException("keyring", "(hidden)", "base64");
        }
        return Optional.of(Keyring.parse(bytes));
    }

    private static byte[] seal(PrivateKey key, char[] passphrase, Argon2id.Cost cost, SecureRandom random) {
        byte[] salt = new byte[SALT_BYTES];
        byte[] nonce = new byte[NONCE_BYTES];
        random.nextBytes(salt);
        random.nextBytes(nonce);

        byte[] head = ByteBuffer.allocate(HEADER_BYTES)
                .putInt(MAGIC)
                .put(salt)
                .putInt(cost.memoryKib())
                .putInt(cost.iterations())
                .putInt(cost.lanes())
                .put(nonce)
                .array();
        byte[] plain = key.getEncoded();
        try {
            return Bytes.concat(
                    head, cipher(Cipher.ENCRYPT_MODE, head, passphrase).doFinal(plain));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("This JDK lacks AES-GCM", e);
        } finally {
            Arrays.fill(plain, (byte) 0);
        }
    }

    /**
     * Reads and decrypts a key file. The caller wipes the passphrase.
     *
     * @throws WrongPassphrase if the passphrase is wrong or the file was modified
     * @throws IOException if the file is missing or malformed
     */
    static PrivateKey read(Path file, char[] passphrase) throws IOException, WrongPassphrase {
        byte[] sealed = Pem.readBlock(file, PEM_LABEL);

        try {
            Optional<Keyring> keyring = keyring(InputFiles.readText(file));
            return keyring.isPresent()
                    ? keyring.get().unlock(passphrase).open(secret -> open(sealed, file, secret))
                    : open(sealed, file, passphrase);
        } catch (FormatException e) {
            throw new IOException("Key file " + file + " is damaged: " + e.getMessage(), e);
        }
    }

    private static PrivateKey open(byte[] all, Path file, char[] passphrase) throws IOException, WrongPassphrase {
        if (all.length <= HEADER_BYTES || ByteBuffer.wrap(all).getInt() != MAGIC) {
            throw new IOException("Key file " + file + " is damaged: it does not begin with HFSK");
        }
        byte[] head = Arrays.copyOf(all, HEADER_BYTES);
        byte[] plain = new byte[0];
        try {
            plain = cipher(Cipher.DECRYPT_MODE, head, passphrase).doFinal(all, HEADER_BYTES, all.length - HEADER_BYTES);
            return Pem.key(plain, file);
        } catch (AEADBadTagException e) {
            throw new WrongPassphrase("Wrong passphrase for the key in " + file + ", or the file was changed");
        } catch (FormatException e) {
            throw new IOException("Key file " + file + " is damaged: " + e.getMessage(), e);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("This JDK lacks AES-GCM", e);
        } finally {
            Arrays.fill(plain, (byte) 0);
        }
    }

    private static Cipher cipher(int mode, byte[] head, char[] passphrase) throws GeneralSecurityException {
        ByteBuffer in = ByteBuffer.wrap(head).position(4);
        byte[] salt = new byte[SALT_BYTES];
        in.get(salt);
        Argon2id.Cost cost = new Argon2id.Cost(in.getInt(), in.getInt(), in.getInt());
        byte[] derived = Argon2id.derive(passphrase, salt, cost, 32);
        try {
            Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
            cipher.init(
                    mode,
                    new SecretKeySpec(derived, "AES"),
                    new GCMParameterSpec(TAG_BITS, head, HEADER_BYTES - NONCE_BYTES, NONCE_BYTES));
            cipher.updateAAD(head);
            return cipher;
        } finally {
            Arrays.fill(derived, (byte) 0);
        }
    }
}
