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

/** EC P-256 keys, and their encoding as one word. Needs the JDK alone. */
public final class EcKeys {
    /** How every public key of that curve begins (RFC 5480). */
    private static final String P256 = "MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE";

    private EcKeys() {}

    /** A new pair. */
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
    public static String print(java.security.Key key) {
        return Base64.getEncoder().encodeToString(key.getEncoded());
    }

    /** Reads a public key. @throws FormatException when it is none of P-256 */
    public static PublicKey publicKey(String text) {
        PublicKey key;
        try {
            key = DerValidator.publicKey("EC", Base64.getDecoder().decode(text));
        } catch (GeneralSecurityException | RuntimeException e) {
            throw refused("public key");
        }
        if (!print(key).startsWith(P256) || !isOnCurve((ECPublicKey) key)) {
            throw refused("public key");
        }
        return key;
    }

    /** The JDK looks only when a key is used, and would then fail whoever seals something for many. */
    private static boolean isOnCurve(ECPublicKey key) {
        EllipticCurve curve = key.getParams().getCurve();
        BigInteger prime = ((ECFieldFp) curve.getField()).getP();
        BigInteger x = key.getW().getAffineX();
        BigInteger y = key.getW().getAffineY();
        BigInteger right = x.pow(3).add(curve.getA().multiply(x)).add(curve.getB());
        return x.max(y).compareTo(prime) < 0 && y.pow(2).subtract(right).mod(prime).signum() == 0;
    }

    /** Reads a private key. @throws FormatException when it is none */
    public static PrivateKey privateKey(String text) {
        try {
            return KeyFactory.getInstance("EC")
                    .generatePrivate(new PKCS8EncodedKeySpec(Base64.getDecoder().decode(text)));
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw refused("private key");
        }
    }

    private static FormatException refused(String what) {
        return new FormatException(what, "(hidden)", 0, "EC P-256 in base64");
    }
}
