package io.holdfast.transport.tls;

import io.grpc.ProxyDetector;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.transport.pki.MemberCredentials;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.pki.SafeCertificateFactory;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keys and trust of one process: {@code ca.pem} (the cluster's root), {@code cert.pem} (own
 * certificate, then the issuing authorities') and {@code key.pem} (PKCS#8) of a folder. The key stays; its
 * certificate may be renewed while servers and channels use it ({@link #renew}): each new connection
 * presents the newest. Thread-safe.
 */
public final class TlsMaterial {
    /** A lazy holder, so that a command that logs nothing starts without loading the logging framework. */
    private static final class Log {
        static final Logger INFO = LoggerFactory.getLogger(TlsMaterial.class);
        static final RefusalLogger REFUSALS = new RefusalLogger(INFO, System::nanoTime);
    }

    static final int SESSION_RESUME_SECONDS = 5;

    static {
        // Early enough: every process loads its own keys before it talks to a peer.
        SafeCertificateFactory.install();
    }

    private final X509Certificate root;
    private final PrivateKey key;
    private final PeerIdentity identity;
    private final InstantSource clock;
    private final PeerVerifier verifier;
    private final Optional<Path> folder;
    private volatile List<X509Certificate> chain;
    private volatile RevocationLookup revocations = RevocationLookup.NONE;
    private volatile long renewals;
    private volatile Optional<ProxyDetector> agentProxy = Optional.empty();

    private TlsMaterial(MemberCredentials credentials, InstantSource clock, Optional<Path> folder)
            throws CertificateException {
        this.root = credentials.root();
        this.chain = credentials.chain();
        this.key = credentials.key();
        this.clock = clock;
        this.folder = folder;
        this.identity = PeerIdentity.from(chain.get(0));
        this.verifier = new PeerVerifier(root, identity.cluster());
    }

    /**
     * Loads a folder, with the system's clock.
     *
     * @throws IOException when a file is missing or unreadable, when key and certificate do not fit,
     *     or when the certificate names no identity; expiry is judged by the peers, not here
     */
    public static TlsMaterial load(Path folder) throws IOException {
        return load(folder, InstantSource.system());
    }

    /** Loads a folder; {@code clock} decides what has expired. */
    public static TlsMaterial load(Path folder, InstantSource clock) throws IOException {
        MemberCredentials credentials = new MemberCredentials(
                Pem.readCertificates(folder.resolve("ca.pem")).get(0),
                Pem.readCertificates(folder.resolve("cert.pem")),
                Pem.readKey(folder.resolve("key.pem")));
        try {
            requireMatchingKeys(credentials.chain().get(0).getPublicKey(), credentials.key());
            return new TlsMaterial(credentials, clock, Optional.of(folder));
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new IOException("TLS folder " + folder + " is not usable: " + e.getMessage(), e);
        }
    }

    /**
     * Creates material from in-memory credentials.
     *
     * @throws CertificateException if the certificate has no identity
     */
    public static TlsMaterial of(MemberCredentials credentials, InstantSource clock) throws CertificateException {
        return new TlsMaterial(credentials, clock, Optional.empty());
    }

    public PeerIdentity identity() {
        return identity;
    }

    /** The cluster's root certificate. */
    public X509Certificate root() {
        return root;
    }

    /** Returns this process's current certificate, followed by its issuers'. */
    public List<X509Certificate> chain() {
        return chain;
    }

    /** The folder that it was loaded from; empty for material from memory. */
    public Optional<Path> folder() {
        return folder;
    }

    public PrivateKey key() {
        return key;
    }

    /** Sets the revocations against which peers are checked from now on. */
    public void setRevocations(RevocationLookup lookup) {
        revocations = lookup;
    }

    /** Sets how channels of this identity reach roaming agents. */
    public void setAgentProxy(ProxyDetector proxy) {
        agentProxy = Optional.of(proxy);
    }

    Optional<ProxyDetector> agentProxy() {
        return agentProxy;
    }

    /** Returns the revocations against which peers are checked on every call. */
    public RevocationLookup revocations() {
        return revocations;
    }

    /** Returns a counter that increases with each renewal or revocation, which makes channels reconnect. */
    public long version() {
        return renewals + revocations.version();
    }

    /**
     * Installs a renewed certificate for the same key and identity, durably if loaded from a folder. The chain is verified, so
     * it may come from an untrusted sender.
     *
     * @return false if the current certificate is valid and expires no earlier
     * @throws CertificateException if the chain is invalid or for another key or identity; nothing is changed
     */
    public synchronized boolean renew(List<X509Certificate> renewed) throws CertificateException, IOException {
        Instant now = clock.instant();
        PeerVerifier.Verified next = verifier.verify(renewed, now);
        next.requireValidAt(now);
        next.requireNotRevoked(revocations);
        if (!next.identity().equals(identity)
                || !renewed.get(0).getPublicKey().equals(chain.get(0).getPublicKey())) {
            throw new CertificateException("Refused a renewed certificate of %s: this is %s, and its key stays"
                    .formatted(next.identity(), identity));
        }
        if (isOwnChainValid(now)
                && !next.notAfter().isAfter(verifier.verify(chain, now).notAfter())) {
            return false;
        }
        if (folder.isPresent()) {
            Pem.writeCertificates(folder.get().resolve("cert.pem"), renewed);
        }
        chain = List.copyOf(renewed);
        renewals++;
        Log.INFO.info("The certificate of {} is renewed until {}", identity, next.notAfter());
        return true;
    }

    private boolean isOwnChainValid(Instant now) {
        try {
            PeerVerifier.Verified present = verifier.verify(chain, now);
            present.requireValidAt(now);
            present.requireNotRevoked(revocations);
            return true;
        } catch (CertificateException e) {
            return false;
        }
    }

    /** Verifies and identifies a peer. @throws CertificateException when it is not a currently valid peer */
    public PeerIdentity verifyPeer(List<X509Certificate> peer) throws CertificateException {
        PeerVerifier.Verified verified = verifier.verify(peer, clock.instant());
        verified.requireValidAt(clock.instant());
        verified.requireNotRevoked(revocations);
        return verified.identity();
    }

    /**
     * Reads an operator's signed revocation.
     *
     * @throws CertificateException when no operator of this cluster has signed it
     */
    public Revocation verifyRevocation(String signed) throws CertificateException {
        return Revocation.verify(signed, verifier, clock.instant());
    }

    /** The clock for expiry checks. */
    public InstantSource clock() {
        return clock;
    }

    PeerVerifier verifier() {
        return verifier;
    }

    /** A JDK TLS context that accepts this cluster's peers in these roles. It compares identities, not host names. */
    public SSLContext sslContext(Set<String> roles) {
        try {
            SSLContext context = SSLContext.getInstance("TLSv1.3");
            context.init(new KeyManager[] {keyManager()}, new TrustManager[] {trustManager(roles)}, new SecureRandom());
            // A resumed session would not look at the server's certificate again.
            context.getClientSessionContext().setSessionTimeout(SESSION_RESUME_SECONDS);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("This JDK cannot speak TLS 1.3", e);
        }
    }

    /** Like {@link #keyManager}, but also presents the root, for joining members that know only its fingerprint. */
    public KeyManager keyManagerWithRoot() {
        return new OwnKey(List.of(root));
    }

    /**
     * Returns the TLS context of a joining member, which has no certificate yet and trusts only one cluster's nodes.
     *
     * @param isRoot recognises that cluster's root, which a node must present last
     */
    public static SSLContext joinSslContext(Predicate<X509Certificate> isRoot, InstantSource clock) {
        TrustManager nodes = new IdentityTrustManager((peers, _) -> {
            if (!isRoot.test(peers.getLast())) {
                throw new CertificateException("it is not a node of the cluster that invites");
            }
            PeerVerifier.Verified peer = new PeerVerifier(
                            peers.getLast(), PeerIdentity.from(peers.getFirst()).cluster())
                    .verify(peers, clock.instant());
            peer.requireValidAt(clock.instant());
            requireRole(peer.identity(), Set.of(PeerIdentity.NODE_ROLE));
        });
        try {
            SSLContext context = SSLContext.getInstance("TLSv1.3");
            context.init(new KeyManager[0], new TrustManager[] {nodes}, new SecureRandom());
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("This JDK cannot speak TLS 1.3", e);
        }
    }

    /** Returns a key manager that presents the current certificate on each new connection. */
    public KeyManager keyManager() {
        return new OwnKey(List.of());
    }

    /** Trusts whoever has this key, whatever its certificate says. */
    X509ExtendedTrustManager trustManager(PublicKey expected) {
        return new IdentityTrustManager((peers, _) -> {
            if (!peers.get(0).getPublicKey().equals(expected)) {
                throw new CertificateException("Refused peer '%s': it does not have the registered key"
                        .formatted(peers.get(0).getSubjectX500Principal()));
            }
        });
    }

    /**
     * Trusts peers of the same cluster whose certificates are valid and not revoked, and whose role is among
     * {@code roles}; on both ends, whatever their host names. It is asked before the peer has proven its key, so what it
     * refuses must not be held against the certificate's owner.
     */
    public X509ExtendedTrustManager trustManager(Set<String> roles) {
        Set<String> expected = Set.copyOf(roles);
        return new IdentityTrustManager((peers, _) -> identify(peers, expected));
    }

    /** Maps an address to the identity expected there. */
    public interface ExpectedPeer {
        /** Returns the peer id expected at this address; empty if any peer of the role is acceptable. */
        Optional<String> idAt(@Nullable String host, int port);
    }

    /**
     * Like {@link #trustManager(Set)} for one role, but also requires a dialled peer to have the expected id.
     *
     * @param agent rejects other peers with the same id
     * @param alarms notified of a mismatch. It blames the address rather than the responding peer, since the holder of the
     *     address can forward the connection to anyone
     */
    public X509ExtendedTrustManager trustManager(
            String role, ExpectedPeer expectedPeer, Optional<ExpectedAgent> agent, SecurityAlarmSink alarms) {
        Set<String> roles = Set.of(role);
        return new IdentityTrustManager((peers, dialled) -> {
            PeerIdentity peer = identify(peers, roles);
            if (dialled == null) {
                return;
            }
            Optional<String> id = expectedPeer.idAt(dialled.getPeerHost(), dialled.getPeerPort());
            Optional<String> mismatch = agent.flatMap(meant -> meant.mismatch(peers.getFirst()));
            if (id.isPresent() && (mismatch.isPresent() || !id.get().equals(peer.id()))) {
                String address = dialled.getPeerHost() + ":" + dialled.getPeerPort();
                String message = "Refused %s%s: it answered at %s instead of %s %s. %s"
                        .formatted(
                                peer,
                                mismatch.orElse(""),
                                address,
                                role,
                                id.get(),
                                mismatch.isPresent()
                                        ? "Stop it there, or enrol it again"
                                        : "It has taken that address, or calls are being forwarded");
                alarms.raise("address " + address, SecurityAlarmSink.WRONG_IDENTITY, message);
                throw new CertificateException(message);
            }
        });
    }

    private PeerIdentity identify(List<X509Certificate> peers, Set<String> expected) throws CertificateException {
        PeerIdentity peer = verifyPeer(peers);
        requireRole(peer, expected);
        return peer;
    }

    private static void requireRole(PeerIdentity peer, Set<String> expected) throws CertificateException {
        if (!expected.contains(peer.role())) {
            throw new CertificateException(
                    "Refused peer %s: its role is %s, expected one of %s".formatted(peer, peer.role(), expected));
        }
    }

    /**
     * Verifies a signer's certificate chain and returns its identity.
     *
     * @throws CertificateException unless the chain is currently valid for this cluster and role
     */
    public PeerIdentity verifySigner(List<X509Certificate> chain, String role) throws CertificateException {
        return identify(chain, Set.of(role));
    }

    /**
     * For gRPC servers: rejects other clusters' certificates in the handshake, but leaves dates and roles to {@link
     * PeerAuthInterceptor}, which can return a readable error.
     *
     * @param refusal wraps the exception, to choose the TLS alert
     */
    X509ExtendedTrustManager clusterTrustManager(Function<CertificateException, CertificateException> refusal) {
        return new IdentityTrustManager((peers, _) -> {
            try {
                var _ = verifier.verify(peers, clock.instant());
            } catch (CertificateException e) {
                Log.REFUSALS.warn("Handshake refused: " + e.getMessage());
                throw refusal.apply(e);
            }
        });
    }

    private static void requireMatchingKeys(PublicKey publicKey, PrivateKey privateKey)
            throws GeneralSecurityException {
        String algorithm = switch (publicKey.getAlgorithm()) {
            case "EC" -> "SHA256withECDSA";
            case "RSA" -> "SHA256withRSA";
            default -> publicKey.getAlgorithm();
        };
        byte[] probe = {1, 2, 3};
        Signature signature = Signature.getInstance(algorithm);
        signature.initSign(privateKey);
        signature.update(probe);
        byte[] signed = signature.sign();
        signature.initVerify(publicKey);
        signature.update(probe);
        if (!signature.verify(signed)) {
            throw new CertificateException("key.pem is not the key of the certificate in cert.pem");
        }
    }

    /** Omits the private key. */
    @Override
    public String toString() {
        return "TlsMaterial[" + identity + "]";
    }

    /** A key manager that offers this process's key under a single alias. */
    private final class OwnKey extends X509ExtendedKeyManager {
        private static final String KEY_ALIAS = "own";
        private final List<X509Certificate> extraCertificates;

        OwnKey(List<X509Certificate> extraCertificates) {
            this.extraCertificates = extraCertificates;
        }

        /** Key types are written {@code EC}, {@code EC_EC}, {@code EC_RSA}. */
        private boolean supportsKeyType(String keyType) {
            return keyType.equals(key.getAlgorithm()) || keyType.startsWith(key.getAlgorithm() + "_");
        }

        private @Nullable String alias(String... keyTypes) {
            return Arrays.stream(keyTypes).anyMatch(this::supportsKeyType) ? KEY_ALIAS : null;
        }

        @Override
        public String @Nullable [] getClientAliases(String type, Principal @Nullable [] issuers) {
            return supportsKeyType(type) ? new String[] {KEY_ALIAS} : null;
        }

        @Override
        public String @Nullable [] getServerAliases(String type, Principal @Nullable [] issuers) {
            return getClientAliases(type, issuers);
        }

        @Override
        public @Nullable String chooseClientAlias(
                String[] types, Principal @Nullable [] issuers, @Nullable Socket socket) {
            return alias(types);
        }

        @Override
        public @Nullable String chooseServerAlias(
                String type, Principal @Nullable [] issuers, @Nullable Socket socket) {
            return alias(type);
        }

        @Override
        public @Nullable String chooseEngineClientAlias(
                String[] types, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
            return alias(types);
        }

        @Override
        public @Nullable String chooseEngineServerAlias(
                String type, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
            return alias(type);
        }

        @Override
        public X509Certificate[] getCertificateChain(String alias) {
            return Stream.concat(chain.stream(), extraCertificates.stream()).toArray(X509Certificate[]::new);
        }

        @Override
        public PrivateKey getPrivateKey(String alias) {
            return key;
        }
    }

    private interface PeerTrustManager {
        /** @param dialled the client's engine for an outbound connection; otherwise null */
        void verify(List<X509Certificate> peers, @Nullable SSLEngine dialled) throws CertificateException;
    }

    /** Checks peer identities. As an extended trust manager, it replaces the JDK's host name verification. */
    private static final class IdentityTrustManager extends X509ExtendedTrustManager {
        private final PeerTrustManager delegate;

        IdentityTrustManager(PeerTrustManager delegate) {
            this.delegate = delegate;
        }

        private void check(X509Certificate[] peers) throws CertificateException {
            delegate.verify(List.of(peers), null);
        }

        @Override
        public void checkClientTrusted(X509Certificate[] peers, String type, Socket socket)
                throws CertificateException {
            check(peers);
        }

        @Override
        public void checkServerTrusted(X509Certificate[] peers, String type, Socket socket)
                throws CertificateException {
            check(peers);
        }

        @Override
        public void checkClientTrusted(X509Certificate[] peers, String type, SSLEngine engine)
                throws CertificateException {
            check(peers);
        }

        @Override
        public void checkServerTrusted(X509Certificate[] peers, String type, SSLEngine engine)
                throws CertificateException {
            delegate.verify(List.of(peers), engine);
        }

        @Override
        public void checkClientTrusted(X509Certificate[] peers, String type) throws CertificateException {
            check(peers);
        }

        @Override
        public void checkServerTrusted(X509Certificate[] peers, String type) throws CertificateException {
            check(peers);
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }

    /**
     * Rejects an oversized chain before it is parsed. A Holdfast certificate is smaller than 1 KiB.
     *
     * @param bytes the total DER size of the chain
     */
    public static void requireSmallChain(long bytes) throws CertificateException {
        int maxBytes = 8 << 10;
        if (bytes > maxBytes) {
            throw new CertificateException(
                    "Refused certificates of " + bytes + " bytes: a chain has at most " + maxBytes);
        }
    }
}
