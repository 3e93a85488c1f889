package io.holdfast.transport.pki;

import io.holdfast.standard.FormatException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.interfaces.ECPublicKey;
import java.security.spec.ECFieldFp;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.EllipticCurve;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;

/** Generates EC P-256 keys, and converts them to and from base64. Uses only the JDK. */
public final class EcKeys {
    /** The base64 prefix of every P-256 public key (RFC 5480). */
    private static final String P256_PREFIX = "MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE";

    private EcKeys() {}

    public static KeyPair generate(SecureRandom random) {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"), random);
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("This JDK has no EC P-256", e);
        }
    }

    /** Base64 of X.509 for a public key, of PKCS#8 for a private one. */
    public static String toBase64(java.security.Key key) {
        return Base64.getEncoder().encodeToString(key.getEncoded());
    }

    /**
     * Parses a base64 public key.
     *
     * @throws FormatException if it is not a valid P-256 key
     */
    public static PublicKey publicKey(String text) {
        PublicKey key;
        try {
            key = DerValidator.publicKey("EC", Base64.getDecoder().decode(text));
        } catch (GeneralSecurityException | RuntimeException e) {
            throw invalidKey("public key");
        }
        if (!toBase64(key).startsWith(P256_PREFIX) || !isOnCurve((ECPublicKey) key)) {
            throw invalidKey("public key");
        }
        return key;
    }

    /** Checked early because the JDK checks only on use, where one bad key would fail an encryption for many recipients. */
    private static boolean isOnCurve(ECPublicKey key) {
        EllipticCurve curve = key.getParams().getCurve();
        BigInteger prime = ((ECFieldFp) curve.getField()).getP();
        BigInteger x = key.getW().getAffineX();
        BigInteger y = key.getW().getAffineY();
        BigInteger right = x.pow(3).add(curve.getA().multiply(x)).add(curve.getB());
        return x.max(y).compareTo(prime) < 0
                && y.pow(2).subtract(right).mod(prime).signum() == 0;
    }

    /**
     * Parses a base64 private key.
     *
     * @throws FormatException if it is malformed
     */
    public static PrivateKey privateKey(String text) {
        try {
            return KeyFactory.getInstance("EC")
                    .generatePrivate(new PKCS8EncodedKeySpec(Base64.getDecoder().decode(text)));
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw invalidKey("private key");
        }
    }

    private static FormatException invalidKey(String what) {
        return new FormatException(what, "(hidden)", "EC P-256 in base64");
    }
}
