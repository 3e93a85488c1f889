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
    static final Duration LIFE = Duration.ofHours(12);

    private static final Logger LOG = LoggerFactory.getLogger(SessionManager.class);
    private static final Duration KEPT = Duration.ofMinutes(5);
    private static final int MOST_OPEN = 256;
    private static final int FOLDER_BYTES = 256 << 10;
    private static final String COOKIE = "session";

    final AccountStore register;
    final BrowserTokenSealer notes;
    final ReplayGuard spent;
    final PrivateKey nodesKey;
    private final TlsMaterial node;
    private final Path home;
    private final Cache<String, UserSession> open =
            CacheBuilder.newBuilder().maximumSize(MOST_OPEN).expireAfterAccess(KEPT).build();
    private final AtomicBoolean sweeps = new AtomicBoolean();

    /** The credentials from a cookie, link or token; {@code mark} identifies the session. */
    record Claim(UserAccount account, SealingKey opener, String mark, Instant until) {}

    public SessionManager(
            NodeConfig config, TlsMaterial node, AccountStore register, InstantSource clock)
            throws IOException {
        this.register = register;
        this.node = node;
        this.home = config.identity().resolveSibling("");
        this.nodesKey = ClusterFolderLayout.readClusterKey(config.identity());
        this.notes = new BrowserTokenSealer(SealingKey.of(nodesKey), clock, new SecureRandom());
        this.spent = new ReplayGuard(config.data().resolve("spent.json"), register, clock);
    }

    /** Returns the cookie of a new session. It contains no input from the browser. */
    String begin(UserAccount account, SealingKey opener) {
        return notes.write(
                COOKIE, LIFE, account.id().toString(), opener.print(), opener.mark(notes.fresh()));
    }

    /** Returns a cookie's session; empty if the cookie is invalid or the session has ended. */
    public Optional<UserSession> find(String cookie) {
        return claim(COOKIE, cookie).flatMap(this::opened);
    }

    /** Decrypts a sealed token whose fields are the account id, the opener key and the mark. */
    Optional<Claim> claim(String purpose, String text) {
        return notes.read(purpose, text)
                .flatMap(note ->
                        register.account(UUID.fromString(note.word(0)))
                                .map(account ->
                                        new Claim(
                                                account,
                                                SealingKey.parse(note.word(1)).orElseThrow(),
                                                note.word(2),
                                                note.until())));
    }

    /** Returns the claim of an invitation link or API token, if its account uses that sign-in method. */
    Optional<Claim> claim(AccountView.Way way, String text) {
        return AccountToken.parse(text)
                .flatMap(pass ->
                        register.account(pass.account())
                                .filter(account -> account.way() == way)
                                .flatMap(account ->
                                        account.opener(pass.secret())
                                                .map(opener ->
                                                        new Claim(
                                                                account,
                                                                opener,
                                                                opener.mark("pass"),
                                                                account.linkEnd()
                                                                        .orElse(Instant.MAX)))))
                .filter(claim -> notes.clock().instant().isBefore(claim.until()));
    }

    /** Ends a session: at this node at once, and at the others as soon as there is a leader. */
    void end(UserSession session) {
        var _ = spent.take(session.account, session.mark, session.until().plus(KEPT));
        open.asMap().values().remove(session);
    }

    Optional<UserSession> opened(Claim claim) {
        // The cache key depends on the opener key. Any node can seal tokens, so a mark alone must
        // not give access to a cached session.
        String key = claim.opener().mark(claim.mark());
        try {
            Optional<Mbr> mbr = register.mbr();
            if (mbr.isPresent() && !spent.has(claim.account(), claim.mark())) {
                UserSession session = open.getIfPresent(key);
                if (session == null || !isCurrent(session, claim.account(), mbr.get())) {
                    session = unpack(claim, mbr.get());
                    open.put(key, session);
                    sweepLater();
                }
                X509Certificate own = session.tls.chain().getFirst();
                node.revocations()
                        .check(
                                PeerIdentity.OPERATOR + "/" + session.name(),
                                own.getNotBefore().toInstant());
                if (notes.clock().instant().isBefore(own.getNotAfter().toInstant())) {
                    return Optional.of(session);
                }
            }
        } catch (CertificateException e) {
            LOG.debug("Rejected a session of {}: {}", claim.account(), e.getMessage());
        } catch (IOException | FormatException e) {
            LOG.warn("{} cannot be opened: {}", claim.account(), e.getMessage());
        }
        open.invalidate(key);
        return Optional.empty();
    }

    private static boolean isCurrent(UserSession session, UserAccount now, Mbr mbr) {
        return session.mbr.equals(mbr)
                && Stream.of(UserAccount.WALLET, UserAccount.CHAIN)
                        .allMatch(f -> session.account.field(f).equals(now.field(f)));
    }

    /**
     * Decrypts the account into an in-memory folder. That folder is left to the garbage collector, since a command may still
     * read it.
     */
    private UserSession unpack(Claim claim, Mbr mbr) throws CertificateException, IOException {
        UserAccount account = claim.account();
        AccountSecrets secrets =
                account.wallet(claim.opener())
                        .orElseThrow(() -> new CertificateException("it was encrypted again"));
        List<X509Certificate> chain = account.chain();
        if (!node.signer(chain, PeerIdentity.OPERATOR).id().equals(account.name())) {
            throw new IOException("its certificate is somebody else's");
        }
        Path folder = OperatorFolder.inMemory(FOLDER_BYTES).getPath("/operator");
        Path context =
                OperatorFolder.fill(
                        folder,
                        mbr.name(),
                        OperatorContext.nodesOf(mbr),
                        account.name(),
                        new MemberCredentials(node.root(), chain, secrets.key()),
                        secrets.shares());
        // Loading proves that the key is the certificate's.
        UserSession session =
                new UserSession(
                        claim, secrets, TlsMaterial.load(folder.resolve("identity")), mbr, context);
        if (session.rights().isAdministrator()
                && Files.isDirectory(ClusterFolderLayout.members(home))) {
            EscrowedFiles.issuer(home).save(folder);
        }
        return session;
    }

    /** Schedules a cache cleanup, so that decrypted keys leave memory even without further requests. */
    private void sweepLater() {
        if (open.size() > 0 && sweeps.compareAndSet(false, true)) {
            CompletableFuture.delayedExecutor(1, TimeUnit.MINUTES)
                    .execute(() -> {
                        open.cleanUp();
                        sweeps.set(false);
                        sweepLater();
                    });
        }
    }

    @Override
    public void close() {
        spent.close();
        open.asMap().values().forEach(UserSession::disconnect);
        open.invalidateAll();
    }
}
