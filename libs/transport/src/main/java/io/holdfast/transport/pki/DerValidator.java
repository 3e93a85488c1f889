package io.holdfast.transport.pki;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.spec.X509EncodedKeySpec;
import java.util.HexFormat;

/**
 * Validates the DER of a certificate or public key before the JDK parses it, to prevent denial of service. Before checking any
 * signature, the JDK follows nested algorithm parameters to any depth; each level of ecdsa-with-Specified doubles the work, so
 * one kilobyte can hang a thread. It also copies all remaining input for each indefinite-length element. Only strict DER is
 * accepted, so that the JDK sees the same elements as this class. Pure; runs in linear time.
 */
public final class DerValidator {
    /** Equals the size limit of a TLS handshake message. */
    private static final int MAX_BYTES = 16 << 10;

    /** Twice the depth at which a real certificate nests its extension values. */
    private static final int MAX_DEPTH = 16;

    /** The depth of a TBSCertificate's fields. Algorithm parameters are nested deeper. */
    private static final int TBS_FIELD_DEPTH = 2;

    private static final int INDEFINITE_LENGTH = 0x80;
    private static final int CONSTRUCTED = 0x20;
    private static final int TAG_CLASS_MASK = 0xc0;
    private static final int LONG_TAG = 0x1f;
    static final int SEQUENCE = 0x30;
    private static final int SET = 0x31;

    /** Length and content of the object identifier 1.2.840.10045.4.3, which no certificate of RFC 5758 has. */
    private static final String ECDSA_WITH_SPECIFIED = latin1(HexFormat.of().parseHex("072a8648ce3d0403"));

    private DerValidator() {}

    /**
     * Validates and parses a SubjectPublicKeyInfo.
     *
     * @param algorithm a {@link KeyFactory} algorithm name
     * @throws GeneralSecurityException if the bytes are not a key of that algorithm
     */
    public static PublicKey publicKey(String algorithm, byte[] der) throws GeneralSecurityException {
        requireSafeToParse(der);
        return KeyFactory.getInstance(algorithm).generatePublic(new X509EncodedKeySpec(der));
    }

    /** @throws CertificateException if the JDK could take excessive time to parse the input */
    static void requireSafeToParse(byte[] der) throws CertificateException {
        if (der.length > MAX_BYTES
                || !isStrict(der, 0, der.length, 0)
                || latin1(der).contains(ECDSA_WITH_SPECIFIED)
                || mayHideIndefiniteLengths(der)) {
            throw new CertificateException(
                    "Refused a certificate or key: it is malformed, over 16 KiB, or nested as no real one is");
        }
    }

    /** Whether the range consists exactly of elements with minimal definite lengths, recursively. */
    private static boolean isStrict(byte[] der, int from, int to, int level) {
        int at = from;
        while (to - at >= 2 && level <= MAX_DEPTH) {
            int tag = der[at++];
            int first = Byte.toUnsignedInt(der[at++]);
            int digits = first - INDEFINITE_LENGTH;
            if ((tag & LONG_TAG) == LONG_TAG || digits == 0 || digits > Math.min(2, to - at)) {
                return false;
            }
            int length = digits < 0 ? first : 0;
            for (int i = 0; i < digits; i++) {
                length = length << 8 | Byte.toUnsignedInt(der[at++]);
            }
            boolean hasParts = (tag & CONSTRUCTED) != 0;
            // Within parameters, the JDK descends into a tagged element even if it is marked
            // primitive.
            boolean hidesParts = !hasParts && (tag & TAG_CLASS_MASK) != 0 && level > TBS_FIELD_DEPTH;
            boolean splitString = hasParts && (tag & TAG_CLASS_MASK) == 0 && tag != SEQUENCE && tag != SET;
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
     * Whether the indefinite-length byte occurs far more often than chance (1 in 256). The JDK also parses extension and key
     * values, which hold no algorithms but could hide such lengths.
     */
    private static boolean mayHideIndefiniteLengths(byte[] der) {
        return latin1(der).chars().filter(each -> each == INDEFINITE_LENGTH).count() > 128 + der.length / 128;
    }

    private static String latin1(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }
}
