package io.holdfast.node.signin;

import io.holdfast.node.api.AccountView.Way;
import io.holdfast.node.api.Audit;
import io.holdfast.node.init.AccountSecrets;
import io.holdfast.node.init.SealingKey;
import io.holdfast.node.init.UserAccount;
import io.holdfast.node.signin.SessionManager.Claim;
import io.holdfast.standard.Deed;
import io.holdfast.standard.Letters;
import io.holdfast.web.page.SignInDeniedException;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/** Signs users in and out, and audits it. Asks no other node, and waits for no write. Thread-safe; blocks. */
public final class SignInService {
    /** How long a browser is recognized after a sign-in. */
    public static final Duration BROWSER_COOKIE_TTL = Duration.ofDays(400);

    private static final Duration CODE_ENTRY_TIMEOUT = Duration.ofMinutes(5);
    private static final String CODE_TICKET_PURPOSE = "password was right";
    private static final String LOG_IN_ACTION = "log in";
    private static final String UNKNOWN_USER = "stranger";
    private static final int MAX_NAME_LENGTH = 101;
    private static final int FREE_PORTAL_ATTEMPTS = 20;

    final SessionManager sessions;
    final SignInThrottle throttle;
    private final BrowserTokenSealer tokenSealer;
    private final Audit audit;
    final boolean atPortal;

    /** Portal attempts by user name: the portal reports the address, and a compromised portal could report a new one each time. */
    private final FailedAttemptCounter knownNameAttempts = new FailedAttemptCounter(FREE_PORTAL_ATTEMPTS);

    /**
     * Unknown names are throttled alike, so that responses do not reveal them, but separately, so that they cannot evict real
     * names.
     */
    private final FailedAttemptCounter unknownNameAttempts = new FailedAttemptCounter(FREE_PORTAL_ATTEMPTS);

    /** Code attempts by account. Only a caller who knows the password can add to them. */
    private final FailedAttemptCounter codeAttempts = new FailedAttemptCounter(SignInThrottle.FREE_ATTEMPTS);

    /** The result of a sign-in step. */
    public sealed interface Step {}

    /**
     * A completed sign-in.
     *
     * @param browserCookie lets this browser's attempts be counted separately from others at its address
     */
    public record SignedIn(String sessionCookie, String browserCookie) implements Step {}

    /** The password was correct. The browser must send {@code ticket} back with a second-factor code. */
    public record NeedsCode(String ticket) implements Step {}

    /** Creates the service for a node's console. */
    public SignInService(SessionManager sessions, Audit audit) {
        this(sessions, audit, false);
    }

    /** @param atPortal true to admit only data owners, false to admit everyone else */
    SignInService(SessionManager sessions, Audit audit, boolean atPortal) {
        this.atPortal = atPortal;
        this.sessions = sessions;
        this.tokenSealer = sessions.tokenSealer;
        this.throttle = new SignInThrottle(tokenSealer.clock());
        this.audit = audit;
    }

    /**
     * Checks a name and password. An unknown name takes as long as a wrong password, and gets the same answer.
     *
     * @param browserCookie the {@link SignedIn#browserCookie} of an earlier sign-in; any other value is ignored
     */
    public Step signInWithPassword(String typedName, String password, InetAddress from, String browserCookie)
            throws SignInDeniedException {
        requireClusterState();
        String name =
                com.google.common.base.Ascii.truncate(typedName.strip().transform(Letters::lower), MAX_NAME_LENGTH, "");
        // A portal must not learn whether a password is an administrator's.
        Optional<UserAccount> account = sessions.accountStore
                .account(name)
                .filter(a -> a.authMethod().hasPassword() && (!atPortal || a.isDataOwner()));
        Optional<String> known =
                tokenSealer.unseal("browser of " + name, browserCookie).map(note -> note.field(0));
        String source = known.orElse(SignInThrottle.sourceKey(from));
        try {
            if (atPortal && known.isEmpty()) {
                // An attempt that is throttled by its address does not count against the name.
                throttle.checkAllowed(source, name);
                var _ = (account.isPresent() ? knownNameAttempts : unknownNameAttempts)
                        .beginAttempt(name, tokenSealer.clock().instant());
            }
            SealingKey opener = unlockWithPassword(source, name, account, password)
                    .orElseThrow(() -> new SignInDeniedException("Name and password do not match."));
            UserAccount own = account.orElseThrow();
            knownNameAttempts.reset(name);
            return own.authMethod() == Way.PASSWORD
                    ? completeSignIn(own, opener, "password")
                    : new NeedsCode(tokenSealer.seal(
                            CODE_TICKET_PURPOSE, CODE_ENTRY_TIMEOUT, own.id().toString(), opener.print(), ""));
        } catch (SignInDeniedException e) {
            throw auditRefusal(account, e);
        }
    }

    void requireClusterState() throws SignInDeniedException {
        if (sessions.accountStore.mbr().isEmpty()) {
            throw new SignInDeniedException(
                    "This node has not received the cluster state yet. Try again in some seconds, or at another node.");
        }
    }

    Optional<SealingKey> unlockWithPassword(String source, String name, Optional<UserAccount> account, String password)
            throws SignInDeniedException {
        String salt = account.map(a -> a.field(UserAccount.AUTH_DETAIL_FIELD)).orElseGet(tokenSealer::newNonce);
        return throttle.attempt(source, name, () -> {
            SealingKey passwordKey = SealingKey.ofPassword(password, salt);
            return account.flatMap(a -> a.unwrapAccountKey(passwordKey));
        });
    }

    /** Whether the ticket is still valid for entering a code. */
    public boolean awaitsCode(String ticket) {
        return pendingClaim(ticket).isPresent();
    }

    private Optional<Claim> pendingClaim(String ticket) {
        return sessions.parseClaim(CODE_TICKET_PURPOSE, ticket)
                .filter(c -> totpFactor(c).isPresent());
    }

    private static Optional<TotpFactor> totpFactor(Claim claim) {
        return claim.account()
                .openSecrets(claim.opener())
                .flatMap(AccountSecrets::secondFactor)
                .map(TotpFactor::new);
    }

    /** Checks the second-factor code that follows a correct password. */
    public SignedIn signInWithCode(String ticket, String code) throws SignInDeniedException {
        Claim claim =
                pendingClaim(ticket).orElseThrow(() -> new SignInDeniedException("That took too long. Sign in again."));
        try {
            boolean spare = consumeCode(claim.account(), totpFactor(claim).orElseThrow(), code);
            return completeSignIn(
                    claim.account(), claim.opener(), spare ? "password and a spare code" : "password and code");
        } catch (SignInDeniedException e) {
            throw auditRefusal(Optional.of(claim.account()), e);
        }
    }

    /** Verifies and consumes a code, and returns whether it was a spare code. */
    boolean consumeCode(UserAccount account, TotpFactor factor, String code) throws SignInDeniedException {
        Instant now = tokenSealer.clock().instant();
        String salt = account.name() + " " + account.field(UserAccount.AUTH_DETAIL_FIELD);
        var _ = codeAttempts.beginAttempt(salt, now);
        TotpFactor.Use use = factor.verify(code, now)
                .orElseThrow(() -> new SignInDeniedException(
                        "That code is wrong. If the next one fails too, check the clocks: at this node it is "
                                + LocalTime.ofInstant(now, ZoneOffset.UTC).truncatedTo(ChronoUnit.SECONDS)
                                + " UTC."));
        if (!sessions.replayGuard.tryConsume(account, use.mark(), use.expiry())) {
            throw new SignInDeniedException("That code was used already. Take the next one.");
        }
        codeAttempts.reset(salt);
        return use.expiry().equals(UsedTokenMarks.NEVER_EXPIRES);
    }

    void checkPortalOrConsole(UserAccount account) throws SignInDeniedException {
        if (account.isDataOwner() != atPortal) {
            throw new SignInDeniedException(
                    atPortal
                            ? "The portal is for data owners alone."
                            : "Data owners sign in at the portal, and not here.");
        }
    }

    SignedIn completeSignIn(UserAccount account, SealingKey opener, String method) throws SignInDeniedException {
        checkPortalOrConsole(account);
        if (sessions.replayGuard.hasTooManyPending(account)) {
            throw new SignInDeniedException(
                    "This account has signed in and out here too often today. Sign in at another node.");
        }
        SignedIn signedIn = issueCookies(account, opener);
        if (sessions.find(signedIn.sessionCookie()).isEmpty()) {
            throw new SignInDeniedException(
                    "The certificate of %s is revoked, or not valid now. An administrator can check: holdfast user list"
                            .formatted(account.name()));
        }
        recordAudit(account.name(), LOG_IN_ACTION, Deed.Result.DONE, method);
        return signedIn;
    }

    SignedIn issueCookies(UserAccount account, SealingKey opener) {
        return new SignedIn(
                sessions.newSessionCookie(account, opener),
                tokenSealer.seal("browser of " + account.name(), BROWSER_COOKIE_TTL, tokenSealer.newNonce()));
    }

    /** The session of an API token. It cannot be guessed, so nothing is throttled. */
    public Optional<UserSession> authenticateToken(String text) {
        Optional<Claim> claim = sessions.parseClaim(Way.TOKEN, text);
        Optional<UserSession> session = claim.flatMap(sessions::openSession);
        if (session.isEmpty()) {
            recordAudit(
                    claim.map(c -> c.account().name()).orElse(UNKNOWN_USER),
                    "use a token",
                    Deed.Result.REFUSED,
                    "It is expired, revoked or invalid.");
        }
        return session;
    }

    public void signOut(UserSession session) {
        sessions.endSession(session);
        recordAudit(session.name(), "log out", Deed.Result.DONE, "");
    }

    /** Audits a refused sign-in. An unknown name is never recorded, since it may be a password. */
    SignInDeniedException auditRefusal(Optional<UserAccount> account, SignInDeniedException denial) {
        recordAudit(
                account.map(UserAccount::name).orElse(UNKNOWN_USER),
                LOG_IN_ACTION,
                Deed.Result.REFUSED,
                denial.isRateLimited() ? "Too many attempts." : denial.getMessage());
        return denial;
    }

    void recordAudit(String user, String action, Deed.Result result, String detail) {
        audit.note(new Deed(user, action, "", result, detail));
    }
}
