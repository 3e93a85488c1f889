package io.holdfast.transport.auth;

import io.holdfast.node.client.Identity;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.net.http.HttpClient;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/** The {@link Identity} of a node or operator, backed by its TLS credentials. */
public record TlsIdentity(TlsMaterial tls) implements Identity {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

    /** A pool of connections with this identity, to be shared by the clients of many nodes. */
    public static HttpClient newHttpClient(TlsMaterial tls) {
        return HttpClient.newBuilder()
                .sslContext(tls.sslContext(Set.of(PeerIdentity.NODE_ROLE)))
                .connectTimeout(CONNECT_TIMEOUT)
                .version(HttpClient.Version.HTTP_1_1)
                .build();
    }

    @Override
    public UUID cluster() {
        return tls.identity().cluster();
    }

    @Override
    public String id() {
        return tls.identity().id();
    }

    @Override
    public boolean isOperator() {
        return tls.identity().role().equals(PeerIdentity.OPERATOR_ROLE);
    }

    @Override
    public PrivateKey key() {
        return tls.key();
    }

    @Override
    public List<X509Certificate> chain() {
        return tls.chain();
    }
}
