package io.holdfast.grid;

import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;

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

    /** A new one: no session of an earlier listener is resumed through it. */
    SSLContext context() {
        try {
            SSLContext context = SSLContext.getInstance("TLSv1.3");
            context.init(
                    new KeyManager[] {tls.keyManager()},
                    new TrustManager[] {this},
                    new SecureRandom());
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("This JDK cannot speak TLS 1.3", e);
        }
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

    private void admit(X509Certificate[] chain, Socket socket) throws CertificateException {
        PeerIdentity shown = tls.judge(List.of(chain));
        if (!shown.role().equals(PeerIdentity.STORAGE)) {
            // No key is proven yet, and anybody can copy a certificate: so its owner is not named.
            String address = socket.getInetAddress().getHostAddress();
            String message =
                    "Refused a certificate of role %s from %s at a pool's port. That is a member's address: look what else runs there"
                            .formatted(shown.role(), address);
            alarms.raise("address " + address, SecurityAlarmSink.REQUEST, message);
            throw new CertificateException(message);
        }
        requireMember(shown);
        admitted.add(List.of(chain));
    }

    private static CertificateException noSocket() {
        return new CertificateException("A pool's grid shakes hands on sockets alone");
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
            throws CertificateException {
        admit(chain, socket);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
            throws CertificateException {
        admit(chain, socket);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
            throws CertificateException {
        throw noSocket();
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
            throws CertificateException {
        throw noSocket();
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
            throws CertificateException {
        throw noSocket();
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
            throws CertificateException {
        throw noSocket();
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
