package io.holdfast.agent.pki;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.spec.X509EncodedKeySpec;
import java.util.HexFormat;

/**
 * Looks at a certificate or a public key before the JDK parses it. The JDK follows algorithms within the parameters of algorithms
 * to any depth, before any signature is checked. Each level of ecdsa-with-Specified doubles its work, so a kilobyte takes a thread
 * for ever. Whether the bytes are well-formed is left to the JDK. Pure; its time grows with the length.
 */
public final class Der {
    /** Twice what a certificate has, its extensions included. */
    private static final int MOST_LEVELS = 32;

    /** Length and content of the object identifier 1.2.840.10045.4.3, which no certificate of RFC 5758 has. */
    private static final String ECDSA_WITH_SPECIFIED =
            text(HexFormat.of().parseHex("072a8648ce3d0403"));

    private Der() {}

    /**
     * Reads a SubjectPublicKeyInfo.
     *
     * @param algorithm as {@link KeyFactory} names it
     * @throws GeneralSecurityException when it is no key of that algorithm
     */
    public static PublicKey publicKey(String algorithm, byte[] der)
            throws GeneralSecurityException {
        requireCheap(der);
        return KeyFactory.getInstance(algorithm).generatePublic(new X509EncodedKeySpec(der));
    }

    /** @throws CertificateException for what the JDK must not see */
    static void requireCheap(byte[] der) throws CertificateException {
        if (text(der).contains(ECDSA_WITH_SPECIFIED) || isTooDeep(der, 0, der.length, 0)) {
            throw new CertificateException(
                    "Refused a certificate or key: it is nested as no real one is");
        }
    }

    /** Takes the content of every element for elements, as far as they fit: the JDK does not always ask the tag either. */
    private static boolean isTooDeep(byte[] der, int from, int to, int level) {
        if (level > MOST_LEVELS) {
            return true;
        }
        int at = from;
        while (to - at >= 2) {
            int first = Byte.toUnsignedInt(der[at + 1]);
            at += 2;
            long length = first < 0x80 ? first : first == 0x80 ? to - at : 0;
            for (int more = first - 0x80; more > 0 && at < to && length < to; more--) {
                length = length << 8 | Byte.toUnsignedInt(der[at++]);
            }
            if (length > to - at) {
                return false;
            }
            if (isTooDeep(der, at, at + (int) length, level + 1)) {
                return true;
            }
            at += (int) length;
        }
        return false;
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }
}
