package io.holdfast.grid;

import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import javax.cache.configuration.Factory;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.apache.ignite.ssl.AbstractSslContextFactory;
import org.jspecify.annotations.Nullable;

/**
 * Verifies, at both ends of a connection, that the peer is a storage that the cluster state lists as a member of this pool.
 * Remembers accepted peers, because connections outlive a revocation. Thread-safe.
 */
final class GridPeerVerifier extends X509ExtendedTrustManager {
    private final TlsMaterial tls;
    private final Predicate<String> isMember;
    private final SecurityAlarmSink alarms;
    private final Set<List<X509Certificate>> admitted = ConcurrentHashMap.newKeySet();

    GridPeerVerifier(TlsMaterial tls, Predicate<String> isMember, SecurityAlarmSink alarms) {
        this.tls = tls;
        this.isMember = isMember;
        this.alarms = alarms;
    }

    /** Ignite's TLS with these checks. Each is new, so no session of an earlier node is resumed through it. */
    Factory<SSLContext> contexts() {
        AbstractSslContextFactory contexts =
                new AbstractSslContextFactory() {
                    @Override
                    protected void checkParameters() {}

                    @Override
                    protected KeyManager[] createKeyManagers() {
                        return new KeyManager[] {tls.keyManager()};
                    }

                    @Override
                    protected TrustManager[] createTrustManagers() {
                        return new TrustManager[] {GridPeerVerifier.this};
                    }
                };
        contexts.setProtocols("TLSv1.3");
        return contexts;
    }

    /** Why somebody who was let in would not be now. */
    Optional<String> regret() {
        for (List<X509Certificate> chain : admitted) {
            try {
                requireMember(tls.judge(chain));
            } catch (CertificateException e) {
                return Optional.of(String.valueOf(e.getMessage()));
            }
        }
        return Optional.empty();
    }

    private void requireMember(PeerIdentity peer) throws CertificateException {
        if (!isMember.test(peer.id())) {
            throw new CertificateException(
                    "Storage " + peer.id() + " is not a member of this pool");
        }
    }

    /** @param socket null where Ignite does not say who has connected */
    private void admit(X509Certificate[] chain, @Nullable Socket socket)
            throws CertificateException {
        PeerIdentity shown = tls.judge(List.of(chain));
        if (!shown.role().equals(PeerIdentity.STORAGE)) {
            String message = "Refused a certificate of role " + shown.role() + " at a pool's port";
            if (socket != null) {
                // No key is proven yet, and anybody can copy a certificate: so its owner is not
                // named.
                String address = socket.getInetAddress().getHostAddress();
                alarms.raise(
                        "address " + address,
                        SecurityAlarmSink.REQUEST,
                        message + ", from " + address + ". Open that port to the members alone");
            }
            throw new CertificateException(message);
        }
        requireMember(shown);
        admitted.add(List.of(chain));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
            throws CertificateException {
        admit(chain, null);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
            throws CertificateException {
        admit(chain, socket);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
            throws CertificateException {
        admit(chain, null);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
            throws CertificateException {
        admit(chain, null);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
            throws CertificateException {
        admit(chain, socket);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
            throws CertificateException {
        admit(chain, null);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
