package io.holdfast.agent.packages;

import io.holdfast.standard.FormatException;
import io.holdfast.transport.join.JoinToken;
import io.holdfast.transport.pki.DerValidator;
import io.holdfast.transport.pki.EcKeys;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;

/** The keys with which vendors sign packages. They are Ed25519, so a cluster's certificate key can never serve as one. */
public final class VendorKeys {
    private static final String ALGORITHM = "Ed25519";
    private static final Pattern PEM_BLOCK_PATTERN =
            Pattern.compile("-----BEGIN PUBLIC KEY-----([^-]{1,2000})-----END PUBLIC KEY-----");

    private VendorKeys() {}

    public static KeyPair generate() {
        try {
            return KeyPairGenerator.getInstance(ALGORITHM).generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("This JDK has no " + ALGORITHM, e);
        }
    }

    /** Returns the PEM text that a vendor publishes. */
    public static String pem(PublicKey key) {
        return "-----BEGIN PUBLIC KEY-----\n" + EcKeys.toBase64(key) + "\n-----END PUBLIC KEY-----\n";
    }

    /**
     * Parses all public keys in a PEM file; there are two during a key change.
     *
     * @throws FormatException if there is none
     */
    public static List<PublicKey> ofPem(String text) {
        List<PublicKey> keys = PEM_BLOCK_PATTERN
                .matcher(text)
                .results()
                .map(block -> parseKey(block.group(1).replaceAll("\\s", "")))
                .toList();
        if (keys.isEmpty()) {
            throw new FormatException("vendor's key", "(hidden)", "a block BEGIN PUBLIC KEY");
        }
        return keys;
    }

    /**
     * Parses a base64 X.509 key.
     *
     * @throws FormatException if it is not an Ed25519 public key
     */
    static PublicKey parseKey(String base64) {
        try {
            return DerValidator.publicKey(ALGORITHM, Base64.getDecoder().decode(base64));
        } catch (GeneralSecurityException | RuntimeException e) {
            throw new FormatException("vendor's key", "(hidden)", "a public key of Ed25519");
        }
    }

    /** Returns the fingerprint that users compare: the SHA-256 of the key's base64 line. */
    public static String fingerprint(PublicKey key) {
        return JoinToken.digest(EcKeys.toBase64(key));
    }

    static byte[] sign(PrivateKey key, byte[] bytes) {
        try {
            Signature signature = Signature.getInstance(ALGORITHM);
            signature.initSign(key);
            signature.update(bytes);
            return signature.sign();
        } catch (GeneralSecurityException e) {
            throw new FormatException("vendor's key", "(hidden)", "a private key of Ed25519");
        }
    }

    static boolean verify(PublicKey key, byte[] bytes, byte[] signed) {
        try {
            Signature signature = Signature.getInstance(ALGORITHM);
            signature.initVerify(key);
            signature.update(bytes);
            return signature.verify(signed);
        } catch (GeneralSecurityException e) {
            return false;
        }
    }
}
