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
    private final Set<List<X509Certificate>> admittedChains = ConcurrentHashMap.newKeySet();

    GridPeerVerifier(TlsMaterial tls, Predicate<String> isMember, SecurityAlarmSink alarms) {
        this.tls = tls;
        this.isMember = isMember;
        this.alarms = alarms;
    }

    /** Returns a new TLS context factory with these checks, so that no session of an earlier Ignite node is resumed. */
    Factory<SSLContext> newContextFactory() {
        AbstractSslContextFactory contexts = new AbstractSslContextFactory() {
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

    /** Rechecks all admitted peers, and returns why one of them would now be refused. */
    Optional<String> recheckAdmitted() {
        for (List<X509Certificate> chain : admittedChains) {
            try {
                requireMember(tls.verifyPeer(chain));
            } catch (CertificateException e) {
                return Optional.of(String.valueOf(e.getMessage()));
            }
        }
        return Optional.empty();
    }

    private void requireMember(PeerIdentity peer) throws CertificateException {
        if (!isMember.test(peer.id())) {
            throw new CertificateException("Storage " + peer.id() + " is not a member of this pool");
        }
    }

    /** @param socket null where Ignite does not say who has connected */
    private void admit(X509Certificate[] chain, @Nullable Socket socket) throws CertificateException {
        PeerIdentity claimed = tls.verifyPeer(List.of(chain));
        if (!claimed.role().equals(PeerIdentity.STORAGE_ROLE)) {
            String message = "Refused a certificate of role " + claimed.role() + " at a pool's port";
            if (socket != null) {
                // Name the address, not the certificate's owner: the key is not proven yet, and
                // anybody can copy a certificate.
                String address = socket.getInetAddress().getHostAddress();
                alarms.raise(
                        "address " + address,
                        SecurityAlarmSink.REQUEST,
                        message + ", from " + address + ". Open that port to the members alone");
            }
            throw new CertificateException(message);
        }
        requireMember(claimed);
        admittedChains.add(List.of(chain));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        admit(chain, null);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        admit(chain, socket);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        admit(chain, null);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        admit(chain, null);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        admit(chain, socket);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        admit(chain, null);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
