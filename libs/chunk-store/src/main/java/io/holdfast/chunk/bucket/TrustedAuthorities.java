package io.holdfast.chunk.bucket;

import io.holdfast.common.ErrorText;
import io.holdfast.common.InputFiles;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;

/** Reads the file of {@link BucketSettings#authorities}. */
public final class TrustedAuthorities {
    private TrustedAuthorities() {}

    /** Trusts the certificates of a PEM file, and no others. */
    public static TrustManager[] read(Path pem) throws IOException {
        try (InputStream in = new ByteArrayInputStream(InputFiles.read(pem))) {
            KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            for (Certificate one : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
                store.setCertificateEntry("authority-" + store.size(), one);
            }
            if (store.size() == 0) {
                throw new GeneralSecurityException("it has no certificate");
            }
            TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init(store);
            return factory.getTrustManagers();
        } catch (IOException | GeneralSecurityException e) {
            throw new IOException(
                    "The certificates to trust cannot be read from %s: %s"
                            .formatted(pem, ErrorText.of(e).replace(pem + ": ", "")),
                    e);
        }
    }
}
