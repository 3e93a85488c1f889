package io.holdfast.node.signin;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.holdfast.node.api.AccountView;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.init.AccountSecrets;
import io.holdfast.node.init.AccountToken;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.EscrowedFiles;
import io.holdfast.node.init.OperatorContext;
import io.holdfast.node.init.OperatorFolder;
import io.holdfast.node.init.SealingKey;
import io.holdfast.node.init.UserAccount;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Mbr;
import io.holdfast.transport.pki.MemberCredentials;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves cookies and API tokens to {@link UserSession}s. A cookie holds the account's opener key, encrypted, so any node can
 * decrypt the account with it and none without. Decrypted accounts stay in memory until a few minutes after their last use. Each
 * request costs one AES-GCM operation and a few validity lookups in the cluster state. Thread-safe.
 */
public final class SessionManager implements AutoCloseable {
    /** Long enough for a night shift. */
    static final Duration SESSION_TTL = Duration.ofHours(12);

    private static final Logger LOG = LoggerFactory.getLogger(SessionManager.class);
    private static final Duration CACHE_TTL = Duration.ofMinutes(5);
    private static final int MAX_CACHED_SESSIONS = 256;
    private static final int MAX_FOLDER_BYTES = 256 << 10;
    private static final String COOKIE_PURPOSE = "session";

    final AccountStore accountStore;
    final BrowserTokenSealer tokenSealer;
    final ReplayGuard replayGuard;
    final PrivateKey clusterKey;
    private final TlsMaterial nodeTls;
    private final Path nodeFolder;
    private final Cache<String, UserSession> sessionCache = CacheBuilder.newBuilder()
            .maximumSize(MAX_CACHED_SESSIONS)
            .expireAfterAccess(CACHE_TTL)
            .build();
    private final AtomicBoolean cleanupScheduled = new AtomicBoolean();

    /** The credentials from a cookie, link or token; {@code mark} identifies the session. */
    record Claim(UserAccount account, SealingKey opener, String mark, Instant expiry) {}

    public SessionManager(NodeConfig config, TlsMaterial nodeTls, AccountStore accountStore, InstantSource clock)
            throws IOException {
        this.accountStore = accountStore;
        this.nodeTls = nodeTls;
        this.nodeFolder = config.identity().resolveSibling("");
        this.clusterKey = ClusterFolderLayout.readClusterKey(config.identity());
        this.tokenSealer = new BrowserTokenSealer(SealingKey.of(clusterKey), clock, new SecureRandom());
        this.replayGuard = new ReplayGuard(config.data().resolve("spent.json"), accountStore, clock);
    }

    /** Returns the cookie of a new session. It contains no input from the browser. */
    String newSessionCookie(UserAccount account, SealingKey opener) {
        return tokenSealer.seal(
                COOKIE_PURPOSE,
                SESSION_TTL,
                account.id().toString(),
                opener.print(),
                opener.keyedHash(tokenSealer.newNonce()));
    }

    /** Returns a cookie's session; empty if the cookie is invalid or the session has ended. */
    public Optional<UserSession> find(String cookie) {
        return parseClaim(COOKIE_PURPOSE, cookie).flatMap(this::openSession);
    }

    /** Decrypts a sealed token whose fields are the account id, the opener key and the mark. */
    Optional<Claim> parseClaim(String purpose, String text) {
        return tokenSealer
                .unseal(purpose, text)
                .flatMap(note -> accountStore
                        .account(UUID.fromString(note.field(0)))
                        .map(account -> new Claim(
                                account, SealingKey.parse(note.field(1)).orElseThrow(), note.field(2), note.expiry())));
    }

    /** Returns the claim of an invitation link or API token, if its account uses that sign-in method. */
    Optional<Claim> parseClaim(AccountView.Way signInMethod, String text) {
        return AccountToken.parse(text)
                .flatMap(pass -> accountStore
                        .account(pass.account())
                        .filter(account -> account.authMethod() == signInMethod)
                        .flatMap(account -> account.unwrapAccountKey(pass.secret())
                                .map(opener -> new Claim(
                                        account,
                                        opener,
                                        opener.keyedHash("pass"),
                                        account.linkExpiry().orElse(Instant.MAX)))))
                .filter(claim -> tokenSealer.clock().instant().isBefore(claim.expiry()));
    }

    /** Ends a session: at this node at once, and at the others as soon as there is a leader. */
    void endSession(UserSession session) {
        var _ = replayGuard.tryConsume(
                session.account, session.sessionMark, session.expiry().plus(CACHE_TTL));
        sessionCache.asMap().values().remove(session);
    }

    Optional<UserSession> openSession(Claim claim) {
        // The cache key depends on the opener key. Any node can seal tokens, so a mark alone must
        // not give access to a cached session.
        String key = claim.opener().keyedHash(claim.mark());
        try {
            Optional<Mbr> mbr = accountStore.mbr();
            if (mbr.isPresent() && !replayGuard.isUsed(claim.account(), claim.mark())) {
                UserSession session = sessionCache.getIfPresent(key);
                if (session == null || !isCurrent(session, claim.account(), mbr.get())) {
                    session = decryptSession(claim, mbr.get());
                    sessionCache.put(key, session);
                    scheduleCleanup();
                }
                X509Certificate own = session.tls.chain().getFirst();
                nodeTls.revocations()
                        .check(
                                PeerIdentity.OPERATOR_ROLE + "/" + session.name(),
                                own.getNotBefore().toInstant());
                if (tokenSealer.clock().instant().isBefore(own.getNotAfter().toInstant())) {
                    return Optional.of(session);
                }
            }
        } catch (CertificateException e) {
            LOG.debug("Rejected a session of {}: {}", claim.account(), e.getMessage());
        } catch (IOException | FormatException e) {
            LOG.warn("{} cannot be opened: {}", claim.account(), e.getMessage());
        }
        sessionCache.invalidate(key);
        return Optional.empty();
    }

    private static boolean isCurrent(UserSession session, UserAccount current, Mbr mbr) {
        return session.mbr.equals(mbr)
                && Stream.of(UserAccount.SECRETS_FIELD, UserAccount.CHAIN_FIELD)
                        .allMatch(f -> session.account.field(f).equals(current.field(f)));
    }

    /**
     * Decrypts the account into an in-memory folder. That folder is left to the garbage collector, since a command may still
     * read it.
     */
    private UserSession decryptSession(Claim claim, Mbr mbr) throws CertificateException, IOException {
        UserAccount account = claim.account();
        AccountSecrets secrets = account.openSecrets(claim.opener())
                .orElseThrow(() -> new CertificateException("it was encrypted again"));
        List<X509Certificate> chain = account.chain();
        if (!nodeTls.verifySigner(chain, PeerIdentity.OPERATOR_ROLE).id().equals(account.name())) {
            throw new IOException("its certificate is somebody else's");
        }
        Path folder = OperatorFolder.newInMemoryFileSystem(MAX_FOLDER_BYTES).getPath("/operator");
        Path context = OperatorFolder.writeFiles(
                folder,
                mbr.name(),
                OperatorContext.nodesOf(mbr),
                account.name(),
                new MemberCredentials(nodeTls.root(), chain, secrets.key()),
                secrets.enrolmentKeys());
        // Loading proves that the key is the certificate's.
        UserSession session =
                new UserSession(claim, secrets, TlsMaterial.load(folder.resolve("identity")), mbr, context);
        if (session.rights().isAdministrator() && Files.isDirectory(ClusterFolderLayout.memberCaFolder(nodeFolder))) {
            EscrowedFiles.readMemberCa(nodeFolder).save(folder);
        }
        return session;
    }

    /** Schedules a cache cleanup, so that decrypted keys leave memory even without further requests. */
    private void scheduleCleanup() {
        if (sessionCache.size() > 0 && cleanupScheduled.compareAndSet(false, true)) {
            CompletableFuture.delayedExecutor(1, TimeUnit.MINUTES).execute(() -> {
                sessionCache.cleanUp();
                cleanupScheduled.set(false);
                scheduleCleanup();
            });
        }
    }

    @Override
    public void close() {
        replayGuard.close();
        sessionCache.asMap().values().forEach(UserSession::disconnect);
        sessionCache.invalidateAll();
    }
}
