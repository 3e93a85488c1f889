package io.holdfast.node.rest;

import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.micronaut.context.annotation.Replaces;
import io.micronaut.http.server.netty.ssl.CertificateProvidedSslBuilder;
import io.micronaut.http.server.netty.ssl.ServerSslBuilder;
import io.micronaut.http.ssl.ServerSslConfiguration;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import jakarta.inject.Singleton;
import java.util.Optional;
import javax.net.ssl.SSLException;

/**
 * The REST server's TLS setup: uses the node's in-memory key and accepts currently valid certificates of this cluster. Rehearsal
 * certificates are refused here; {@link RestConnectionLimits} checks other roles after the handshake.
 */
@Singleton
@Replaces(CertificateProvidedSslBuilder.class)
final class RestTlsSetup implements ServerSslBuilder {
    private final ServerSslConfiguration configuration;
    private final TlsMaterial tls;

    RestTlsSetup(ServerSslConfiguration configuration, TlsMaterial tls) {
        this.configuration = configuration;
        this.tls = tls;
    }

    @Override
    public ServerSslConfiguration getSslConfiguration() {
        return configuration;
    }

    @Override
    public Optional<SslContext> build() {
        try {
            return Optional.of(SslContextBuilder.forServer(tls.keyManager())
                    .trustManager(tls.trustManager(PeerIdentity.PRODUCTION_ROLES))
                    .clientAuth(ClientAuth.REQUIRE)
                    .protocols("TLSv1.3")
                    .build());
        } catch (SSLException e) {
            throw new IllegalStateException("Cannot use the key of " + tls.identity(), e);
        }
    }
}
