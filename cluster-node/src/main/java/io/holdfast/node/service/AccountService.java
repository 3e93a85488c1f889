package io.holdfast.node.service;

import io.holdfast.node.api.AccountView;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.Dates;
import io.holdfast.node.api.PeopleApi;
import io.holdfast.node.api.Saved;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.SsoConfig;
import io.holdfast.node.init.UserAccount;
import io.holdfast.node.service.routing.LeaderRouter;
import io.holdfast.node.signin.AccountStore;
import io.holdfast.node.signin.UsedTokenMarks;
import io.holdfast.node.state.ClusterStateStore;
import io.holdfast.node.state.OwnerPortalData;
import io.holdfast.node.state.StateResources;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.Resource;
import io.holdfast.transport.join.JoinToken;
import io.holdfast.transport.pki.EcKeys;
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
 * Stores accounts in the cluster state, without being able to decrypt them. Bypasses the ack policy, so that access can be granted
 * and revoked while a site is down. Thread-safe.
 */
public final class AccountService implements PeopleApi, AccountStore {
    /** Each account takes about 3 kB of memory on every node. */
    private static final int MAX_ACCOUNTS = 12_000;

    private static final Set<String> SELF_EDITABLE_FIELDS = Set.of(
            UserAccount.AUTH_METHOD_FIELD,
            UserAccount.AUTH_DETAIL_FIELD,
            UserAccount.WRAPPED_KEY_FIELD,
            UserAccount.SECRETS_FIELD);

    private final LeaderRouter router;
    private final ClusterStateStore stateStore;
    private final TlsMaterial tls;
    private final String clusterPublicKey;
    private final InstantSource clock;

    public AccountService(
            LeaderRouter router,
            ClusterStateStore stateStore,
            TlsMaterial tls,
            Path identityFolder,
            InstantSource clock)
            throws IOException {
        this.router = router;
        this.stateStore = stateStore;
        this.tls = tls;
        this.clusterPublicKey =
                EcKeys.toBase64(ClusterFolderLayout.readPublicKey(identityFolder.resolve("cluster-pub.pem")));
        this.clock = clock;
    }

    @Override
    public Optional<Mbr> mbr() {
        return stateStore.state().mbr();
    }

    @Override
    public Optional<UserAccount> account(UUID id) {
        return StateResources.find(stateStore.state(), Resource.Type.ACCOUNT, id)
                .map(UserAccount::of);
    }

    @Override
    public Optional<UserAccount> account(String name) {
        return stateStore.state().resource(Resource.Type.ACCOUNT, name).map(r -> UserAccount.of(r.resource()));
    }

    @Override
    public List<UserAccount> allAccounts() {
        return StateResources.all(stateStore.state(), Resource.Type.ACCOUNT)
                .map(UserAccount::of)
                .toList();
    }

    @Override
    public Dates dateStyleOf(String name) {
        ClusterState state = stateStore.state();
        return state.resource(Resource.Type.ACCOUNT, name)
                .map(account -> OwnerPortalData.settings(state, account.resource())
                        .settings()
                        .dates())
                .orElse(Dates.ENGLISH);
    }

    @Override
    public Optional<SsoConfig> ssoConfig(boolean atPortal) {
        return stateStore
                .state()
                .resource(Resource.Type.SIGN_ON, SsoConfig.resourceName(atPortal))
                .map(r -> SsoConfig.of(r.resource().info()));
    }

    @Override
    public void recordUsedTokens(UUID account, UsedTokenMarks marks) {
        UsedUp used = new UsedUp(account, marks.print());
        var _ = router.write(leader -> leader.useUp(used), () -> useUp(used));
    }

    @Override
    public Accounts accounts(@Nullable String name) {
        return new Accounts(
                (name == null ? allAccounts().stream() : account(name).stream())
                        .map(this::view)
                        .toList(),
                clusterPublicKey);
    }

    @Override
    public Saved<AccountView> putAccount(AccountChange change) {
        return router.saveBypassingPolicy(() -> put(change));
    }

    private synchronized AccountView put(AccountChange change) {
        Optional<UserAccount> before = account(change.id());
        if (before.isEmpty()) {
            requireCanCreate(change);
        }
        UserAccount old = before.orElse(new UserAccount(change.id(), change.name(), Map.of()));
        UserAccount next = applyChange(old, UserAccount.CHAIN_FIELD, change);
        try {
            if (!tls.verifySigner(next.chain(), PeerIdentity.OPERATOR_ROLE).id().equals(next.name())) {
                throw new CertificateException("its certificate is somebody else's");
            }
        } catch (CertificateException | FormatException e) {
            throw invalid(change.name(), e);
        }
        return view(write(next));
    }

    private void requireCanCreate(AccountChange change) {
        ClusterState state = stateStore.state();
        if (state.resource(change.id()).isPresent()
                || account(change.name()).isPresent()
                || state.resource(Resource.Type.OPERATOR, change.name()).isPresent()) {
            throw refusal(change.name(), "an operator, a user or a token has that name already", "Choose another name");
        }
        if (state.resources(Resource.Type.ACCOUNT).size() >= MAX_ACCOUNTS) {
            throw refusal(
                    change.name(),
                    "there are " + MAX_ACCOUNTS + " users and tokens",
                    "Remove some; see: holdfast token list");
        }
    }

    private static UserAccount applyChange(UserAccount old, String guardField, AccountChange change) {
        UserAccount next = old.withFields(change.fields());
        if (!old.name().equals(change.name())
                || !(next.equals(old) || JoinToken.digest(old.field(guardField)).equals(change.replaces()))) {
            throw refusal(change.name(), "it was changed meanwhile", "Look at it, and try again");
        }
        return next;
    }

    @Override
    public Saved<AccountView> changeOwnAccount(AccountChange change) {
        return router.saveBypassingPolicy(() -> changeOwn(change));
    }

    private synchronized AccountView changeOwn(AccountChange change) {
        UserAccount old = requireAccount(change.id());
        if (Caller.current()
                        .filter(c -> !c.isNode() && c.id().equals(old.name()))
                        .isEmpty()
                || !change.fields().keySet().equals(SELF_EDITABLE_FIELDS)
                || !(old.authMethod().hasPassword() || old.authMethod() == AccountView.Way.LINK)
                || Stream.of(AccountView.Way.values())
                        .noneMatch(w -> w.hasPassword()
                                && w.name().equals(change.fields().get(UserAccount.AUTH_METHOD_FIELD)))) {
            throw refusal(
                    change.name(),
                    "users can change only their own password and second factor",
                    "Ask an administrator: holdfast user set NAME --reset");
        }
        return view(write(applyChange(old, UserAccount.SECRETS_FIELD, change)));
    }

    @Override
    public Saved<AccountView> deleteAccount(UUID id) {
        return router.saveBypassingPolicy(() -> delete(id));
    }

    private synchronized AccountView delete(UUID id) {
        AccountView gone = view(requireAccount(id));
        stateStore.delete(id);
        return gone;
    }

    @Override
    public Saved<UUID> useUp(UsedUp used) {
        return router.saveBypassingPolicy(() -> markUsed(used));
    }

    private synchronized UUID markUsed(UsedUp used) {
        UserAccount account = requireAccount(used.account());
        UsedTokenMarks known =
                UsedTokenMarks.parse(account.field(UserAccount.SPENT_FIELD)).unexpiredAt(clock.instant());
        UsedTokenMarks all = known.merge(UsedTokenMarks.parse(used.marks()).unexpiredAt(clock.instant()));
        if (all.expiryByMark().size() > UsedTokenMarks.MAX_PER_ACCOUNT) {
            throw refusal(
                    account.name(),
                    "more than %s of its sessions and codes are used up".formatted(UsedTokenMarks.MAX_PER_ACCOUNT),
                    "Give it a new key: holdfast user set " + account.name() + " --reset");
        }
        if (!all.equals(known)) {
            var _ = write(account.withFields(Map.of(UserAccount.SPENT_FIELD, all.print())));
        }
        return account.id();
    }

    private UserAccount write(UserAccount account) {
        try {
            stateStore.put(account.toResource());
            return account;
        } catch (FormatException e) {
            throw invalid(account.name(), e);
        }
    }

    private UserAccount requireAccount(UUID id) {
        return account(id)
                .orElseThrow(() -> ApiException.notFound("There is no account " + id, "See: holdfast user list"));
    }

    private AccountView view(UserAccount account) {
        return account.toView(tls.revocations(), clock.instant());
    }

    private static ApiException refusal(String name, String why, String hint) {
        return ApiException.refused("Refused account " + name + ": " + why, hint);
    }

    private static ApiException invalid(String name, Exception why) {
        return ApiException.usage("Refused account " + name + ": " + why.getMessage(), "See: holdfast user add --help");
    }
}
