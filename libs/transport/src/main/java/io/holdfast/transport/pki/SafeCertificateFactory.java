package io.holdfast.transport.pki;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.security.Provider;
import java.security.Security;
import java.security.cert.CRL;
import java.security.cert.CRLException;
import java.security.cert.CertPath;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateFactorySpi;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The JDK's X.509 certificate factory, guarded by {@link DerValidator}. Installed process-wide, because TLS parses untrusted
 * certificates before calling a trust manager. Decodes PEM itself, since the JDK accepts that in handshakes too. Thread-safe.
 */
public final class SafeCertificateFactory extends CertificateFactorySpi {
    private static final String PROVIDER_NAME = "Holdfast";
    private static final String CERTIFICATE_TYPE = "X.509";
    private static final String PEM_DASHES = "-----";

    private final CertificateFactory delegate;

    private SafeCertificateFactory(CertificateFactory delegate) {
        this.delegate = delegate;
    }

    /** Makes this the process's default X.509 {@link CertificateFactory}. Idempotent. */
    public static void install() {
        try {
            Security.insertProviderAt(
                    new First(new SafeCertificateFactory(CertificateFactory.getInstance(CERTIFICATE_TYPE))), 1);
        } catch (CertificateException e) {
            throw new IllegalStateException("This JDK reads no certificates", e);
        }
    }

    private static final class First extends Provider {
        private static final long serialVersionUID = 1;

        First(SafeCertificateFactory reader) {
            super(PROVIDER_NAME, "1", "X.509 certificates that are cheap to parse");
            putService(
                    new Service(
                            this, "CertificateFactory", CERTIFICATE_TYPE, PROVIDER_NAME, List.of("X509"), Map.of()) {
                        @Override
                        public Object newInstance(@Nullable Object parameter) {
                            return reader;
                        }
                    });
        }
    }

    @Override
    public Certificate engineGenerateCertificate(InputStream in) throws CertificateException {
        InputStream der = readNextDer(in);
        if (der == null) {
            throw new CertificateException("No certificate, in DER or PEM");
        }
        return delegate.generateCertificate(der);
    }

    @Override
    public Collection<Certificate> engineGenerateCertificates(InputStream in) throws CertificateException {
        List<Certificate> all = new ArrayList<>();
        for (InputStream der = readNextDer(in); der != null; der = readNextDer(in)) {
            all.addAll(delegate.generateCertificates(der));
        }
        return all;
    }

    /** Reads and validates the next DER element or PEM block, and returns its DER; null at the end of the input. */
    private static @Nullable InputStream readNextDer(InputStream in) throws CertificateException {
        try {
            int first = in.read();
            if (first == DerValidator.SEQUENCE) {
                return readSequence(in);
            }
            StringBuilder text = new StringBuilder().append((char) first);
            if (!readThrough(PEM_DASHES + "BEGIN ", in, text) || !readThrough(PEM_DASHES, in, text)) {
                return null;
            }
            text.setLength(0);
            if (!readThrough(PEM_DASHES + "END ", in, text)) {
                throw new CertificateException("A block of PEM has no end");
            }
            String body = text.substring(0, text.lastIndexOf(PEM_DASHES));
            var _ = readThrough("\n", in, text);
            InputStream der = new ByteArrayInputStream(Base64.getMimeDecoder().decode(body));
            if (der.read() != DerValidator.SEQUENCE) {
                throw new CertificateException("A block of PEM holds no certificate");
            }
            return readSequence(der);
        } catch (IOException | IllegalArgumentException e) {
            throw new CertificateException("Cannot read a certificate: " + e.getMessage(), e);
        }
    }

    /** Appends input to {@code text} until it ends with {@code mark}. Returns false if the stream ends first. */
    private static boolean readThrough(String mark, InputStream in, StringBuilder text) throws IOException {
        for (int next = in.read(); next >= 0; next = in.read()) {
            if (text.append((char) next).indexOf(mark, text.length() - mark.length()) >= 0) {
                return true;
            }
        }
        return false;
    }

    /** Reads and validates the SEQUENCE whose tag was just consumed. */
    private static InputStream readSequence(InputStream in) throws IOException, CertificateException {
        int first = in.read();
        if (first < 0 || first == 0x80 || first > 0x82) {
            throw new CertificateException("A certificate has no definite length, or is far too long");
        }
        byte[] more = in.readNBytes(Math.max(0, first - 0x80));
        ByteArrayOutputStream whole = new ByteArrayOutputStream();
        whole.write(DerValidator.SEQUENCE);
        whole.write(first);
        whole.write(more);
        whole.write(in.readNBytes(first < 0x80 ? first : new BigInteger(1, more).intValue()));
        byte[] der = whole.toByteArray();
        DerValidator.requireSafeToParse(der);
        return new ByteArrayInputStream(der);
    }

    @Override
    public CertPath engineGenerateCertPath(List<? extends Certificate> certificates) throws CertificateException {
        return delegate.generateCertPath(certificates);
    }

    @Override
    public CRL engineGenerateCRL(InputStream in) throws CRLException {
        return delegate.generateCRL(in);
    }

    @Override
    public Collection<? extends CRL> engineGenerateCRLs(InputStream in) throws CRLException {
        return delegate.generateCRLs(in);
    }
}
