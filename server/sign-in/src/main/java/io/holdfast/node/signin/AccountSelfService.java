package io.holdfast.node.signin;

import io.holdfast.common.Retry;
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
import java.util.function.BiConsumer;

/**
 * The changes that users make to their own accounts. Each change encrypts the account under a new opener key, which ends all
 * its sessions, and returns a new session. The account's private key stays. A change needs a leader, and throws {@link
 * io.holdfast.node.api.ApiException} without one. Thread-safe; blocks.
 */
public final class AccountSelfService {
    private static final Duration DRAFT_TTL = Duration.ofMinutes(30);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final Duration MAX_COPY_WAIT = Duration.ofSeconds(5);

    private final SignInService signInService;
    private final SessionManager sessions;
    private final BrowserTokenSealer tokenSealer;
    private final BiConsumer<UserSession, PeopleApi.AccountChange> writer;

    /** A second factor that is not active yet. The browser sends {@code ticket} back with the first code. */
    public record Draft(TotpFactor factor, String ticket) {
        public PortalApi.Draft toView(String cluster, String name) {
            return new PortalApi.Draft(
                    ticket, factor.provisioningUri(cluster, name), factor.secret(), factor.spareCodes());
        }
    }

    /** @param writer calls {@link PeopleApi#changeOwnAccount} as the session's user */
    public AccountSelfService(SignInService signInService, BiConsumer<UserSession, PeopleApi.AccountChange> writer) {
        this.signInService = signInService;
        this.sessions = signInService.sessions;
        this.tokenSealer = sessions.tokenSealer;
        this.writer = writer;
    }

    /** Returns the name of the user whom a link invites, without consuming the link. */
    public String invitedUserName(String linkToken) throws SignInDeniedException {
        return sessionForLink(linkToken).name();
    }

    private UserSession sessionForLink(String linkToken) throws SignInDeniedException {
        signInService.requireClusterState();
        UserSession session = sessions.parseClaim(AccountView.Way.LINK, linkToken)
                .flatMap(sessions::openSession)
                .orElseThrow(
                        () -> new SignInDeniedException(
                                "This link is used, expired or incomplete. An administrator can create a new one: holdfast user set NAME --reset"));
        signInService.checkPortalOrConsole(session.account);
        return session;
    }

    /** Sets the first password, which invalidates the invitation link. */
    public SignedIn setFirstPassword(String linkToken, String password) throws SignInDeniedException {
        UserSession session = sessionForLink(linkToken);
        SignedIn signedIn = reencryptAccount(session, requireStrongPassword(session, password), session.secrets);
        signInService.recordAudit(session.name(), "log in", Deed.Result.DONE, "link");
        return signedIn;
    }

    public SignedIn changePassword(UserSession session, String oldPassword, String newPassword)
            throws SignInDeniedException {
        verifyPassword(session, oldPassword);
        return reencryptAccount(session, requireStrongPassword(session, newPassword), session.secrets);
    }

    /** Returns the draft of a ticket from this session, or a new draft if the ticket is invalid. */
    public Draft factorDraft(UserSession session, String ticket) {
        String purpose = "factor for " + session.sessionMark;
        SealingKey seed = tokenSealer
                .unseal(purpose, ticket)
                .flatMap(note -> SealingKey.parse(note.field(0)))
                .orElseGet(() -> SealingKey.random(tokenSealer.random()));
        return new Draft(new TotpFactor(seed), tokenSealer.seal(purpose, DRAFT_TTL, seed.print()));
    }

    /** Activates a draft, once a valid code proves that the authenticator app has it. */
    public SignedIn addFactor(UserSession session, String password, Draft draft, String code)
            throws SignInDeniedException {
        if (session.secrets.secondFactor().isPresent()) {
            throw new SignInDeniedException("You have a second factor. Turn that off first.");
        }
        if (!code.matches("[\\d ]{6,8}")) {
            throw new SignInDeniedException("Type the six digits that the app shows.");
        }
        verifyPassword(session, password);
        var _ = signInService.consumeCode(session.account, draft.factor(), code);
        return reencryptAccount(
                session,
                password,
                session.secrets.withSecondFactor(Optional.of(draft.factor().seed())));
    }

    /** Turns the second factor off. Needs no code: signing in took one, which may have been the last spare code. */
    public SignedIn removeFactor(UserSession session, String password) throws SignInDeniedException {
        verifyPassword(session, password);
        return reencryptAccount(session, password, session.secrets.withSecondFactor(Optional.empty()));
    }

    public long spareCodesLeft(UserSession session) {
        return session.secrets.secondFactor().map(TotpFactor::new).stream()
                .flatMap(factor -> factor.spareCodes().stream().map(factor::spareCodeMark))
                .filter(mark -> !sessions.replayGuard.isUsed(session.account, mark))
                .count();
    }

    private void verifyPassword(UserSession session, String password) throws SignInDeniedException {
        if (signInService
                .unlockWithPassword(session.sessionMark, session.name(), Optional.of(session.account), password)
                .isEmpty()) {
            signInService.recordAudit(session.name(), "change own account", Deed.Result.REFUSED, "wrong password");
            throw new SignInDeniedException("That is not your current password. Nothing was changed.");
        }
    }

    private static String requireStrongPassword(UserSession session, String password) throws SignInDeniedException {
        Optional<String> weakness = UserAccount.passwordWeakness(session.name(), password);
        if (weakness.isPresent()) {
            throw new SignInDeniedException(weakness.get());
        }
        return password;
    }

    private SignedIn reencryptAccount(UserSession session, String password, AccountSecrets secrets)
            throws SignInDeniedException {
        UserAccount old = session.account;
        SealingKey opener = SealingKey.random(tokenSealer.random());
        UserAccount next = signInService.throttle.runHash(() -> new UserAccount(old.id(), old.name(), Map.of())
                .withPassword(password, secrets, opener, tokenSealer.random()));
        writer.accept(
                session,
                new PeopleApi.AccountChange(
                        old.id(), old.name(), JoinToken.digest(old.field(UserAccount.SECRETS_FIELD)), next.fields()));
        // The leader has committed the change. Wait for this node's copy, which the next page
        // reads.
        var _ = Retry.upTo(MAX_COPY_WAIT, POLL_INTERVAL)
                .until(() -> sessions.accountStore
                        .account(old.id())
                        .flatMap(a -> a.openSecrets(opener))
                        .isPresent());
        return signInService.issueCookies(next, opener);
    }
}
