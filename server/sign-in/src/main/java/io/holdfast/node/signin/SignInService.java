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
    public static final Duration KNOWN = Duration.ofDays(400);

    private static final Duration FOR_CODE = Duration.ofMinutes(5);
    private static final String HALF = "password was right";
    private static final String LOG_IN = "log in";
    private static final String STRANGER = "stranger";
    private static final int LONGEST_NAME = 101;
    private static final int FREE_AT_PORTAL = 20;

    final SessionManager sessions;
    final SignInThrottle throttle;
    private final BrowserTokenSealer notes;
    private final Audit audit;
    final boolean atPortal;

    /** Portal attempts by user name: the portal reports the address, and a compromised portal could report a new one each time. */
    private final FailedAttemptCounter names = new FailedAttemptCounter(FREE_AT_PORTAL);

    /**
     * Unknown names are throttled alike, so that responses do not reveal them, but separately, so that they cannot evict real
     * names.
     */
    private final FailedAttemptCounter madeUp = new FailedAttemptCounter(FREE_AT_PORTAL);

    /** Code attempts by account. Only a caller who knows the password can add to them. */
    private final FailedAttemptCounter codes = new FailedAttemptCounter(SignInThrottle.FREE);

    /** The result of a sign-in step. */
    public sealed interface Step {}

    /**
     * A completed sign-in.
     *
     * @param browserCookie lets this browser's attempts be counted separately from others at its address
     */
    public record SignedIn(String session, String browser) implements Step {}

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
        this.notes = sessions.notes;
        this.throttle = new SignInThrottle(notes.clock());
        this.audit = audit;
    }

    /**
     * Checks a name and password. An unknown name takes as long as a wrong password, and gets the same answer.
     *
     * @param browserCookie the {@link SignedIn#browserCookie} of an earlier sign-in; any other value is ignored
     */
    public Step password(String typed, String password, InetAddress from, String browser)
            throws SignInDeniedException {
        requireRecord();
        String name =
                com.google.common.base.Ascii.truncate(
                        typed.strip().transform(Letters::lower), LONGEST_NAME, "");
        // A portal must not learn whether a password is an administrator's.
        Optional<UserAccount> account =
                sessions.register
                        .account(name)
                        .filter(a -> a.way().hasPassword() && (!atPortal || a.isOwner()));
        Optional<String> known =
                notes.read("browser of " + name, browser).map(note -> note.word(0));
        String source = known.orElse(SignInThrottle.source(from));
        try {
            if (atPortal && known.isEmpty()) {
                // An attempt that is throttled by its address does not count against the name.
                throttle.requireTurn(source, name);
                var _ = (account.isPresent() ? names : madeUp).begin(name, notes.clock().instant());
            }
            SealingKey opener =
                    opener(source, name, account, password)
                            .orElseThrow(() ->
                                    new SignInDeniedException("Name and password do not match."));
            UserAccount own = account.orElseThrow();
            names.forget(name);
            return own.way() == Way.PASSWORD
                    ? admit(own, opener, "password")
                    : new NeedsCode(
                            notes.write(HALF, FOR_CODE, own.id().toString(), opener.print(), ""));
        } catch (SignInDeniedException e) {
            throw refused(account, e);
        }
    }

    void requireRecord() throws SignInDeniedException {
        if (sessions.register.mbr().isEmpty()) {
            throw new SignInDeniedException(
                    "This node has not received the cluster state yet. Try again in some seconds, or at another node.");
        }
    }

    Optional<SealingKey> opener(
            String source, String name, Optional<UserAccount> account, String password)
            throws SignInDeniedException {
        String salt = account.map(a -> a.field(UserAccount.DETAIL)).orElseGet(notes::fresh);
        return throttle.attempt(
                source,
                name,
                () -> {
                    SealingKey brought = SealingKey.ofPassword(password, salt);
                    return account.flatMap(a -> a.opener(brought));
                });
    }

    /** Whether the ticket is still valid for entering a code. */
    public boolean awaitsCode(String ticket) {
        return half(ticket).isPresent();
    }

    private Optional<Claim> half(String ticket) {
        return sessions.claim(HALF, ticket).filter(c -> factor(c).isPresent());
    }

    private static Optional<TotpFactor> factor(Claim claim) {
        return claim.account()
                .wallet(claim.opener())
                .flatMap(AccountSecrets::factor)
                .map(TotpFactor::new);
    }

    /** Checks the second-factor code that follows a correct password. */
    public SignedIn code(String ticket, String code) throws SignInDeniedException {
        Claim half =
                half(ticket)
                        .orElseThrow(() ->
                                new SignInDeniedException("That took too long. Sign in again."));
        try {
            boolean spare = useCode(half.account(), factor(half).orElseThrow(), code);
            return admit(
                    half.account(),
                    half.opener(),
                    spare ? "password and a spare code" : "password and code");
        } catch (SignInDeniedException e) {
            throw refused(Optional.of(half.account()), e);
        }
    }

    /** Verifies and consumes a code, and returns whether it was a spare code. */
    boolean useCode(UserAccount account, TotpFactor factor, String code)
            throws SignInDeniedException {
        Instant now = notes.clock().instant();
        String salt = account.name() + " " + account.field(UserAccount.DETAIL);
        var _ = codes.begin(salt, now);
        TotpFactor.Use use =
                factor.judge(code, now)
                        .orElseThrow(() ->
                                new SignInDeniedException(
                                        "That code is wrong. If the next one fails too, check the clocks: at this node it is "
                                                + LocalTime.ofInstant(now, ZoneOffset.UTC)
                                                        .truncatedTo(ChronoUnit.SECONDS)
                                                + " UTC."));
        if (!sessions.spent.take(account, use.mark(), use.until())) {
            throw new SignInDeniedException("That code was used already. Take the next one.");
        }
        codes.forget(salt);
        return use.until().equals(UsedTokenMarks.NEVER);
    }

    void requireRightDoor(UserAccount account) throws SignInDeniedException {
        if (account.isOwner() != atPortal) {
            throw new SignInDeniedException(
                    atPortal
                            ? "The portal is for data owners alone."
                            : "Data owners sign in at the portal, and not here.");
        }
    }

    SignedIn admit(UserAccount account, SealingKey opener, String how)
            throws SignInDeniedException {
        requireRightDoor(account);
        if (sessions.spent.isFull(account)) {
            throw new SignInDeniedException(
                    "This account has signed in and out here too often today. Sign in at another node.");
        }
        SignedIn in = cookies(account, opener);
        if (sessions.find(in.session()).isEmpty()) {
            throw new SignInDeniedException(
                    "The certificate of "
                            + account.name()
                            + " is revoked, or not valid now. An administrator can check: holdfast user list");
        }
        note(account.name(), LOG_IN, Deed.Result.DONE, how);
        return in;
    }

    SignedIn cookies(UserAccount account, SealingKey opener) {
        return new SignedIn(
                sessions.begin(account, opener),
                notes.write("browser of " + account.name(), KNOWN, notes.fresh()));
    }

    /** The session of an API token. It cannot be guessed, so nothing is throttled. */
    public Optional<UserSession> token(String text) {
        Optional<Claim> claim = sessions.claim(Way.TOKEN, text);
        Optional<UserSession> session = claim.flatMap(sessions::opened);
        if (session.isEmpty()) {
            note(
                    claim.map(c -> c.account().name()).orElse(STRANGER),
                    "use a token",
                    Deed.Result.REFUSED,
                    "It is expired, revoked or invalid.");
        }
        return session;
    }

    public void out(UserSession session) {
        sessions.end(session);
        note(session.name(), "log out", Deed.Result.DONE, "");
    }

    /** Audits a refused sign-in. An unknown name is never recorded, since it may be a password. */
    SignInDeniedException refused(Optional<UserAccount> account, SignInDeniedException why) {
        note(
                account.map(UserAccount::name).orElse(STRANGER),
                LOG_IN,
                Deed.Result.REFUSED,
                why.isEarly() ? "Too many attempts." : why.getMessage());
        return why;
    }

    void note(String who, String what, Deed.Result result, String detail) {
        audit.note(new Deed(who, what, "", result, detail));
    }
}
