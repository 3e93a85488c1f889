package io.holdfast.transport.pki;

import com.google.protobuf.ByteString;
import java.io.ByteArrayInputStream;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;

/** Parses the certificate chains that messages carry. */
public final class CertificateChainParser {

    /** Limits responses that carry chains, since a parsed certificate can take 100 times its encoded size in memory. */
    public static final int MAX_RESPONSE_BYTES = 64 << 10;

    private static final int MAX_CHAIN_LENGTH = 4;
    private static final int MAX_CERTIFICATE_BYTES = 16 << 10;

    private CertificateChainParser() {}

    /**
     * Parses DER certificates.
     *
     * @throws CertificateException if they are malformed, too many or too large
     */
    public static List<X509Certificate> read(List<ByteString> chain) throws CertificateException {
        if (chain.size() > MAX_CHAIN_LENGTH || chain.stream().anyMatch(c -> c.size() > MAX_CERTIFICATE_BYTES)) {
            throw new CertificateException(
                    "Refused a chain of %s certificates: expected at most %s, each of at most %s bytes"
                            .formatted(chain.size(), MAX_CHAIN_LENGTH, MAX_CERTIFICATE_BYTES));
        }
        List<X509Certificate> certificates = new ArrayList<>();
        for (ByteString der : chain) {
            certificates.add(parse(der.toByteArray()));
        }
        return List.copyOf(certificates);
    }

    /** Parses one DER certificate. The caller bounds its size. */
    public static X509Certificate parse(byte[] der) throws CertificateException {
        CertificateFactory factory = CertificateFactory.getInstance("X.509");
        return (X509Certificate) factory.generateCertificate(new ByteArrayInputStream(der));
    }
}
