package io.holdfast.node.service;

import io.holdfast.node.api.AccountView;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.Dates;
import io.holdfast.node.api.PeopleApi;
import io.holdfast.node.api.Saved;
import io.holdfast.node.init.Account;
import io.holdfast.node.init.ClusterFiles;
import io.holdfast.node.init.SignOn;
import io.holdfast.node.signin.Marks;
import io.holdfast.node.signin.Register;
import io.holdfast.node.state.ClusterRecord;
import io.holdfast.node.state.OwnerNotes;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.Command;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.Resource;
import io.holdfast.transport.join.Token;
import io.holdfast.transport.pki.Keys;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the accounts in the record. It can open none. No ack policy stands in its way: people are let in and shut out
 * on the day when a site is lost, too. Thread-safe.
 */
public final class PeopleService implements PeopleApi, Register {
    /** Each takes about 3 kB of every node's memory. */
    private static final int MOST_ACCOUNTS = 12_000;

    private static final Set<String> OWN_FIELDS =
            Set.of(Account.WAY, Account.DETAIL, Account.LOCK, Account.WALLET);

    private final Serving serving;
    private final ClusterRecord log;
    private final TlsMaterial tls;
    private final String nodesKey;
    private final InstantSource clock;

    /** @param identity the node's folder of keys */
    public PeopleService(
            Serving serving, ClusterRecord log, TlsMaterial tls, Path identity, InstantSource clock)
            throws IOException {
        this.serving = serving;
        this.log = log;
        this.tls = tls;
        this.nodesKey = Keys.print(ClusterFiles.readPublicKey(identity.resolve("cluster-pub.pem")));
        this.clock = clock;
    }

    @Override
    public Optional<Mbr> mbr() {
        return log.state().mbr();
    }

    @Override
    public Optional<Account> account(UUID id) {
        return log.state()
                .resource(id)
                .map(VersionedResource::resource)
                .filter(r -> r.type() == Resource.Type.ACCOUNT)
                .map(Account::of);
    }

    @Override
    public Optional<Account> account(String name) {
        return log.state().resource(Resource.Type.ACCOUNT, name).map(r -> Account.of(r.resource()));
    }

    @Override
    public List<Account> everybody() {
        return log.state().resources(Resource.Type.ACCOUNT).stream()
                .map(r -> Account.of(r.resource()))
                .toList();
    }

    @Override
    public Dates dates(String name) {
        ClusterState state = log.state();
        return state.resource(Resource.Type.ACCOUNT, name)
                .map(account -> OwnerNotes.settings(state, account.resource()).settings().dates())
                .orElse(Dates.ENGLISH);
    }

    @Override
    public Optional<SignOn> signOn(boolean atPortal) {
        return log.state()
                .resource(Resource.Type.SIGN_ON, SignOn.name(atPortal))
                .map(r -> SignOn.of(r.resource().info()));
    }

    @Override
    public void spend(UUID account, Marks marks) {
        var _ = useUp(new UsedUp(account, marks.print()));
    }

    @Override
    public Accounts accounts(@Nullable String name) {
        return serving.read(
                leader -> leader.accounts(name),
                () ->
                        new Accounts(
                                (name == null ? everybody().stream() : account(name).stream())
                                        .map(this::view)
                                        .toList(),
                                nodesKey));
    }

    @Override
    public Saved<AccountView> putAccount(AccountChange change) {
        return serving.saveAnyway(leader -> leader.putAccount(change), () -> put(change));
    }

    private synchronized AccountView put(AccountChange change) {
        Optional<Account> before = account(change.id());
        if (before.isEmpty()) {
            requireRoom(change);
        }
        Account old = before.orElse(new Account(change.id(), change.name(), Map.of()));
        Account next = changed(old, Account.CHAIN, change);
        try {
            if (!tls.signer(next.chain(), PeerIdentity.OPERATOR).id().equals(next.name())) {
                throw new CertificateException("its certificate is somebody else's");
            }
        } catch (CertificateException | FormatException e) {
            throw unfit(change.name(), e);
        }
        return view(write(next));
    }

    private void requireRoom(AccountChange change) {
        ClusterState state = log.state();
        if (state.resource(change.id()).isPresent()
                || account(change.name()).isPresent()
                || state.resource(Resource.Type.OPERATOR, change.name()).isPresent()) {
            throw refused(
                    change.name(),
                    "an operator, a user or a token has that name already",
                    "Choose another name");
        }
        if (state.resources(Resource.Type.ACCOUNT).size() >= MOST_ACCOUNTS) {
            throw refused(
                    change.name(),
                    "there are " + MOST_ACCOUNTS + " users and tokens",
                    "Remove some; see: holdfast token list");
        }
    }

    private static Account changed(Account old, String from, AccountChange change) {
        Account next = old.with(change.fields());
        if (!old.name().equals(change.name())
                || !(next.equals(old) || Token.digest(old.field(from)).equals(change.replaces()))) {
            throw refused(change.name(), "it was changed meanwhile", "Look at it, and try again");
        }
        return next;
    }

    @Override
    public Saved<AccountView> changeOwnAccount(AccountChange change) {
        return serving.saveAnyway(
                leader -> leader.changeOwnAccount(change), () -> changeOwn(change));
    }

    private synchronized AccountView changeOwn(AccountChange change) {
        Account old = existing(change.id());
        if (Caller.current().filter(c -> !c.isNode() && c.id().equals(old.name())).isEmpty()
                || !change.fields().keySet().equals(OWN_FIELDS)
                || !(old.way().hasPassword() || old.way() == AccountView.Way.LINK)
                || Stream.of(AccountView.Way.values())
                        .noneMatch(w ->
                                w.hasPassword()
                                        && w.name().equals(change.fields().get(Account.WAY)))) {
            throw refused(
                    change.name(),
                    "people change their own password and second factor, and nothing else",
                    "Ask an administrator: holdfast user set NAME --reset");
        }
        return view(write(changed(old, Account.WALLET, change)));
    }

    @Override
    public Saved<AccountView> deleteAccount(UUID id) {
        return serving.saveAnyway(leader -> leader.deleteAccount(id), () -> delete(id));
    }

    private synchronized AccountView delete(UUID id) {
        AccountView gone = view(existing(id));
        log.submit(new Command.DeleteResource(id, Command.ANY_VERSION));
        return gone;
    }

    @Override
    public Saved<UUID> useUp(UsedUp used) {
        return serving.saveAnyway(leader -> leader.useUp(used), () -> mark(used));
    }

    private synchronized UUID mark(UsedUp used) {
        Account account = existing(used.account());
        Marks known = Marks.parse(account.field(Account.SPENT)).at(clock.instant());
        Marks all = known.and(Marks.parse(used.marks()).at(clock.instant()));
        if (all.ends().size() > Marks.MOST) {
            throw refused(
                    account.name(),
                    "more than " + Marks.MOST + " of its sessions and codes are used up",
                    "Give it a new key: holdfast user set " + account.name() + " --reset");
        }
        if (!all.equals(known)) {
            var _ = write(account.with(Map.of(Account.SPENT, all.print())));
        }
        return account.id();
    }

    private Account write(Account account) {
        try {
            log.submit(new Command.PutResource(account.toResource(), Command.ANY_VERSION));
            return account;
        } catch (FormatException e) {
            throw unfit(account.name(), e);
        }
    }

    private Account existing(UUID id) {
        return account(id)
                .orElseThrow(() ->
                        new ApiException(
                                ApiException.Kind.NOT_FOUND,
                                "There is no account " + id,
                                "See: holdfast user list"));
    }

    private AccountView view(Account account) {
        return account.view(tls.revocations(), clock.instant());
    }

    private static ApiException refused(String name, String why, String next) {
        return new ApiException(
                ApiException.Kind.REFUSED, "Refused account " + name + ": " + why, next);
    }

    private static ApiException unfit(String name, Exception why) {
        return new ApiException(
                ApiException.Kind.USAGE,
                "Refused account " + name + ": " + why.getMessage(),
                "See: holdfast user add --help");
    }
}
