package io.holdfast.node.signin;

import io.holdfast.node.api.AccountView;
import io.holdfast.node.api.PeopleApi;
import io.holdfast.node.api.PortalApi;
import io.holdfast.node.init.AccountSecrets;
import io.holdfast.node.init.SealingKey;
import io.holdfast.node.init.UserAccount;
import io.holdfast.node.signin.SignInService.SignedIn;
import io.holdfast.standard.Deed;
import io.holdfast.transport.join.JoinToken;
import io.holdfast.web.page.SignInDeniedException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;

/**
 * The changes that users make to their own accounts. Each change encrypts the account under a new opener key, which ends all
 * its sessions, and returns a new session. The account's private key stays. A change needs a leader, and throws {@link
 * io.holdfast.node.api.ApiException} without one. Thread-safe; blocks.
 */
public final class AccountSelfService {
    private static final Duration FOR_SCAN = Duration.ofMinutes(30);
    private static final Duration LOOK_AGAIN = Duration.ofMillis(50);
    private static final int LOOKS = 100;

    private final SignInService signIns;
    private final SessionManager sessions;
    private final BrowserTokenSealer notes;
    private final BiConsumer<UserSession, PeopleApi.AccountChange> writer;

    /** A second factor that is not active yet. The browser sends {@code ticket} back with the first code. */
    public record Draft(TotpFactor factor, String ticket) {
        public PortalApi.Draft shown(String cluster, String name) {
            return new PortalApi.Draft(
                    ticket, factor.uri(cluster, name), factor.secret(), factor.spares());
        }
    }

    /** @param writer calls {@link PeopleApi#changeOwnAccount} as the session's user */
    public AccountSelfService(
            SignInService signIns, BiConsumer<UserSession, PeopleApi.AccountChange> writer) {
        this.signIns = signIns;
        this.sessions = signIns.sessions;
        this.notes = sessions.notes;
        this.writer = writer;
    }

    /** Returns the name of the user whom a link invites, without consuming the link. */
    public String invited(String pass) throws SignInDeniedException {
        return linked(pass).name();
    }

    private UserSession linked(String pass) throws SignInDeniedException {
        signIns.requireRecord();
        UserSession session =
                sessions.claim(AccountView.Way.LINK, pass)
                        .flatMap(sessions::opened)
                        .orElseThrow(() ->
                                new SignInDeniedException(
                                        "This link is used, expired or incomplete. An administrator can create a new one: holdfast user set NAME --reset"));
        signIns.requireRightDoor(session.account);
        return session;
    }

    /** Sets the first password, which invalidates the invitation link. */
    public SignedIn choose(String pass, String password) throws SignInDeniedException {
        UserSession session = linked(pass);
        SignedIn in = seal(session, strong(session, password), session.wallet);
        signIns.note(session.name(), "log in", Deed.Result.DONE, "link");
        return in;
    }

    public SignedIn changePassword(UserSession session, String old, String next)
            throws SignInDeniedException {
        prove(session, old);
        return seal(session, strong(session, next), session.wallet);
    }

    /** Returns the draft of a ticket from this session, or a new draft if the ticket is invalid. */
    public Draft draft(UserSession session, String ticket) {
        String purpose = "factor for " + session.mark;
        SealingKey seed =
                notes.read(purpose, ticket)
                        .flatMap(note -> SealingKey.parse(note.word(0)))
                        .orElseGet(() -> SealingKey.random(notes.random()));
        return new Draft(new TotpFactor(seed), notes.write(purpose, FOR_SCAN, seed.print()));
    }

    /** Activates a draft, once a valid code proves that the authenticator app has it. */
    public SignedIn addFactor(UserSession session, String password, Draft draft, String code)
            throws SignInDeniedException {
        if (session.wallet.factor().isPresent()) {
            throw new SignInDeniedException("You have a second factor. Turn that off first.");
        }
        if (!code.matches("[\\d ]{6,8}")) {
            throw new SignInDeniedException("Type the six digits that the app shows.");
        }
        prove(session, password);
        var _ = signIns.useCode(session.account, draft.factor(), code);
        return seal(session, password, session.wallet.with(Optional.of(draft.factor().seed())));
    }

    /** Turns the second factor off. Needs no code: signing in took one, which may have been the last spare code. */
    public SignedIn removeFactor(UserSession session, String password)
            throws SignInDeniedException {
        prove(session, password);
        return seal(session, password, session.wallet.with(Optional.empty()));
    }

    public long sparesLeft(UserSession session) {
        return session.wallet.factor().map(TotpFactor::new).stream()
                .flatMap(factor -> factor.spares().stream().map(factor::mark))
                .filter(mark -> !sessions.spent.has(session.account, mark))
                .count();
    }

    private void prove(UserSession session, String password) throws SignInDeniedException {
        if (signIns.opener(session.mark, session.name(), Optional.of(session.account), password)
                .isEmpty()) {
            signIns.note(
                    session.name(), "change own account", Deed.Result.REFUSED, "wrong password");
            throw new SignInDeniedException(
                    "That is not your current password. Nothing was changed.");
        }
    }

    private static String strong(UserSession session, String password)
            throws SignInDeniedException {
        Optional<String> weakness = UserAccount.weakness(session.name(), password);
        if (weakness.isPresent()) {
            throw new SignInDeniedException(weakness.get());
        }
        return password;
    }

    private SignedIn seal(UserSession session, String password, AccountSecrets secrets)
            throws SignInDeniedException {
        UserAccount old = session.account;
        SealingKey opener = SealingKey.random(notes.random());
        UserAccount next =
                signIns.throttle.hash(() ->
                        new UserAccount(old.id(), old.name(), Map.of())
                                .underPassword(password, secrets, opener, notes.random()));
        writer.accept(
                session,
                new PeopleApi.AccountChange(
                        old.id(),
                        old.name(),
                        JoinToken.digest(old.field(UserAccount.WALLET)),
                        next.fields()));
        // The leader has committed the change. Wait for this node's copy, which the next page
        // reads.
        for (int i = 0;
                i < LOOKS
                        && sessions.register
                                .account(old.id())
                                .flatMap(a -> a.wallet(opener))
                                .isEmpty();
                i++) {
            LockSupport.parkNanos(LOOK_AGAIN.toNanos());
        }
        return signIns.cookies(next, opener);
    }
}
