package io.holdfast.transport.pki;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.spec.X509EncodedKeySpec;
import java.util.HexFormat;

/**
 * Validates the DER of a certificate or a public key before the JDK parses it. The JDK follows algorithms within the parameters of
 * algorithms to any depth, before any signature is checked. Each level of ecdsa-with-Specified doubles its work, so a kilobyte takes a
 * thread for ever. It also rewrites elements of indefinite length, copying all that follows for each. So only strict DER passes: then the
 * JDK sees the same elements as this class. Pure; its time grows with the length.
 */
public final class DerValidator {
    /** As much as one message of a handshake may have. */
    private static final int MOST_BYTES = 16 << 10;

    /** Twice what a certificate has around its extensions' values. */
    private static final int MOST_LEVELS = 16;

    /** Of the fields of a TBSCertificate; algorithms have their parameters below. */
    private static final int FIELDS = 2;

    private static final int INDEFINITE = 0x80;
    private static final int CONSTRUCTED = 0x20;
    private static final int CLASS = 0xc0;
    private static final int LONG_TAG = 0x1f;
    static final int SEQUENCE = 0x30;
    private static final int SET = 0x31;

    /** Length and content of the object identifier 1.2.840.10045.4.3, which no certificate of RFC 5758 has. */
    private static final String ECDSA_WITH_SPECIFIED =
            text(HexFormat.of().parseHex("072a8648ce3d0403"));

    private DerValidator() {}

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
        if (der.length > MOST_BYTES
                || !isStrict(der, 0, der.length, 0)
                || text(der).contains(ECDSA_WITH_SPECIFIED)
                || mayHideIndefinites(der)) {
            throw new CertificateException(
                    "Refused a certificate or key: it is malformed, over 16 KiB, or nested as no real one is");
        }
    }

    /** Whether elements of definite length, in its shortest form, fill the range exactly, and likewise each that has parts. */
    private static boolean isStrict(byte[] der, int from, int to, int level) {
        int at = from;
        while (to - at >= 2 && level <= MOST_LEVELS) {
            int tag = der[at++];
            int first = Byte.toUnsignedInt(der[at++]);
            int digits = first - INDEFINITE;
            if ((tag & LONG_TAG) == LONG_TAG || digits == 0 || digits > Math.min(2, to - at)) {
                return false;
            }
            int length = digits < 0 ? first : 0;
            for (int i = 0; i < digits; i++) {
                length = length << 8 | Byte.toUnsignedInt(der[at++]);
            }
            boolean hasParts = (tag & CONSTRUCTED) != 0;
            // In parameters, the JDK reads on in a tagged element also where that says it has none.
            boolean hidesParts = !hasParts && (tag & CLASS) != 0 && level > FIELDS;
            boolean splitString = hasParts && (tag & CLASS) == 0 && tag != SEQUENCE && tag != SET;
            boolean padded = digits > 0 && length < (digits == 1 ? 0x80 : 0x100);
            if (length > to - at
                    || padded
                    || splitString
                    || hidesParts
                    || (hasParts && !isStrict(der, at, at + length, level + 1))) {
                return false;
            }
            at += length;
        }
        return at == to;
    }

    /**
     * The JDK parses the values of extensions and keys, too. They hold no algorithm, but may hold indefinite lengths: each takes
     * a byte that by chance is one of 256.
     */
    private static boolean mayHideIndefinites(byte[] der) {
        return text(der).chars().filter(each -> each == INDEFINITE).count()
                > 128 + der.length / 128;
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }
}
