package io.holdfast.node.signin;

import io.holdfast.node.api.AccountView;
import io.holdfast.node.api.PeopleApi;
import io.holdfast.node.api.PortalApi;
import io.holdfast.node.init.Account;
import io.holdfast.node.init.Seal;
import io.holdfast.node.init.Wallet;
import io.holdfast.node.signin.SignIns.In;
import io.holdfast.standard.Deed;
import io.holdfast.transport.join.Token;
import io.holdfast.web.page.Denied;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;

/**
 * What people change of their own accounts. Each change seals the account under a new opener, which ends all its sessions, and answers with a
 * new one. The key stays. It needs a leader, and throws {@link io.holdfast.node.api.ApiException} without. Thread-safe; blocks.
 */
public final class OwnAccount {
    private static final Duration FOR_SCAN = Duration.ofMinutes(30);
    private static final Duration LOOK_AGAIN = Duration.ofMillis(50);
    private static final int LOOKS = 100;

    private final SignIns signIns;
    private final OpenSessions sessions;
    private final Notes notes;
    private final BiConsumer<Session, PeopleApi.AccountChange> writer;

    /** A second factor that does not count yet; {@code ticket} comes back with its first code. */
    public record Draft(Factor factor, String ticket) {
        /** What a page shows of it to a person of a cluster. */
        public PortalApi.Draft shown(String cluster, String name) {
            return new PortalApi.Draft(
                    ticket, factor.uri(cluster, name), factor.secret(), factor.spares());
        }
    }

    /** @param writer calls {@link PeopleApi#changeOwnAccount} as the person of a session */
    public OwnAccount(SignIns signIns, BiConsumer<Session, PeopleApi.AccountChange> writer) {
        this.signIns = signIns;
        this.sessions = signIns.sessions;
        this.notes = sessions.notes;
        this.writer = writer;
    }

    /** Whose link that is. Looking does not use it up. */
    public String invited(String pass) throws Denied {
        return linked(pass).name();
    }

    private Session linked(String pass) throws Denied {
        signIns.requireRecord();
        Session session =
                sessions.claim(AccountView.Way.LINK, pass)
                        .flatMap(sessions::opened)
                        .orElseThrow(() ->
                                new Denied(
                                        "This link was used, has ended, or is not whole. An administrator makes a new one: holdfast user set NAME --reset"));
        signIns.requireRightDoor(session.account);
        return session;
    }

    /** Chooses the first password, which ends the link. */
    public In choose(String pass, String password) throws Denied {
        Session session = linked(pass);
        In in = seal(session, strong(session, password), session.wallet);
        signIns.note(session.name(), "log in", Deed.Result.DONE, "link");
        return in;
    }

    /** Changes the password. */
    public In changePassword(Session session, String old, String next) throws Denied {
        prove(session, old);
        return seal(session, strong(session, next), session.wallet);
    }

    /** The draft that a ticket of this session stands for; else a new one. */
    public Draft draft(Session session, String ticket) {
        String purpose = "factor for " + session.mark;
        Seal seed =
                notes.read(purpose, ticket)
                        .flatMap(note -> Seal.parse(note.word(0)))
                        .orElseGet(() -> Seal.random(notes.random()));
        return new Draft(new Factor(seed), notes.write(purpose, FOR_SCAN, seed.print()));
    }

    /** Makes a draft count, once the app has shown that it has it. */
    public In addFactor(Session session, String password, Draft draft, String code) throws Denied {
        if (session.wallet.factor().isPresent()) {
            throw new Denied("You have a second factor. Turn that off first.");
        }
        if (!code.matches("[\\d ]{6,8}")) {
            throw new Denied("Type the six digits that the app shows.");
        }
        prove(session, password);
        var _ = signIns.useCode(session.account, draft.factor(), code);
        return seal(session, password, session.wallet.with(Optional.of(draft.factor().seed())));
    }

    /** Turns the second factor off. It asks for no code: the session took one, which may have been the last spare one. */
    public In removeFactor(Session session, String password) throws Denied {
        prove(session, password);
        return seal(session, password, session.wallet.with(Optional.empty()));
    }

    /** How many spare codes are unused. */
    public long sparesLeft(Session session) {
        return session.wallet.factor().map(Factor::new).stream()
                .flatMap(factor -> factor.spares().stream().map(factor::mark))
                .filter(mark -> !sessions.spent.has(session.account, mark))
                .count();
    }

    private void prove(Session session, String password) throws Denied {
        if (signIns.opener(session.mark, session.name(), Optional.of(session.account), password)
                .isEmpty()) {
            signIns.note(
                    session.name(), "change own account", Deed.Result.REFUSED, "wrong password");
            throw new Denied("That is not your present password. Nothing was changed.");
        }
    }

    private static String strong(Session session, String password) throws Denied {
        Optional<String> weakness = Account.weakness(session.name(), password);
        if (weakness.isPresent()) {
            throw new Denied(weakness.get());
        }
        return password;
    }

    private In seal(Session session, String password, Wallet wallet) throws Denied {
        Account old = session.account;
        Seal opener = Seal.random(notes.random());
        Account next =
                signIns.throttle.hash(() ->
                        new Account(old.id(), old.name(), Map.of())
                                .underPassword(password, wallet, opener, notes.random()));
        writer.accept(
                session,
                new PeopleApi.AccountChange(
                        old.id(),
                        old.name(),
                        Token.digest(old.field(Account.WALLET)),
                        next.fields()));
        // The leader has it. The next page needs it in this node's copy.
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
