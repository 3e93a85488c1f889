package io.holdfast.web.page;

import io.holdfast.common.ErrorText;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.tls.TlsMaterial;
import io.micronaut.http.server.netty.ssl.ServerSslBuilder;
import io.micronaut.http.ssl.ServerSslConfiguration;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The certificate that a page server shows to browsers: the company's, or else its own.
 *
 * @param tls of a server that asks for no client's certificate
 */
public record HttpsCertificate(SslContext tls) {
    /**
     * Loads the company's certificate if it is usable, otherwise the server's own, so that a bad file never takes the console
     * down.
     *
     * @param folder may hold {@code cert.pem}, followed by its issuers, and an unencrypted {@code key.pem}
     * @param warnings receives the reason if the company's certificate is not usable
     */
    public static HttpsCertificate of(Path folder, TlsMaterial fallback, Consumer<String> warnings) throws IOException {
        Path chain = folder.resolve("cert.pem");
        Path key = folder.resolve("key.pem");
        if (Files.exists(folder)) {
            try {
                List<X509Certificate> certificates = Pem.readCertificates(chain);
                PrivateKey secret = Pem.readKey(key);
                requireMatchingKey(secret, certificates.getFirst());
                return of(SslContextBuilder.forServer(secret, certificates));
            } catch (IOException | GeneralSecurityException e) {
                warnings.accept(
                        "The console shows the node's own certificate because the one in %s cannot be used: %s. Put cert.pem and its key.pem (PKCS #8) there, and restart the node"
                                .formatted(folder, ErrorText.of(e)));
            }
        }
        return of(SslContextBuilder.forServer(fallback.keyManager()));
    }

    private static HttpsCertificate of(SslContextBuilder builder) throws IOException {
        return new HttpsCertificate(
                builder.protocols("TLSv1.3").sessionCacheSize(64).build());
    }

    private static void requireMatchingKey(PrivateKey key, X509Certificate certificate)
            throws GeneralSecurityException {
        Signature signature =
                Signature.getInstance(key.getAlgorithm().equals("RSA") ? "SHA256withRSA" : "SHA256withECDSA");
        signature.initSign(key);
        byte[] signed = signature.sign();
        signature.initVerify(certificate.getPublicKey());
        if (!signature.verify(signed)) {
            throw new CertificateException("the key does not match the first certificate");
        }
    }

    /** Hands the certificate to Micronaut. The console and the portal each declare a subclass as a bean. */
    public abstract static class SslBuilder implements ServerSslBuilder {
        private final ServerSslConfiguration configuration;
        private final HttpsCertificate certificate;

        protected SslBuilder(ServerSslConfiguration configuration, HttpsCertificate certificate) {
            this.configuration = configuration;
            this.certificate = certificate;
        }

        @Override
        public ServerSslConfiguration getSslConfiguration() {
            return configuration;
        }

        @Override
        public Optional<SslContext> build() {
            return Optional.of(certificate.tls());
        }
    }
}
