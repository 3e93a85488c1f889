package io.holdfast.node.cli.access;

import com.google.common.base.Suppliers;
import io.holdfast.common.InputFiles;
import io.holdfast.common.UnreadableFileExplainer;
import io.holdfast.node.api.AccountView;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.CertificateApi;
import io.holdfast.node.api.PeopleApi;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JobCommandSupport;
import io.holdfast.node.cli.support.RevokeSupport;
import io.holdfast.node.init.AccountSecrets;
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.node.init.UserAccount;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Rights;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.join.JoinToken;
import io.holdfast.transport.pki.EcKeys;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.tls.IssuerIdentity;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.Revocation;
import io.holdfast.transport.tls.RevocationLookup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Shared code of the commands for users and tokens. Keys are generated and encrypted here; nodes receive nothing that they can decrypt. */
public final class AccountSupport {
    /** Help text for the options that take roles. */
    static final String ROLES_HELP =
            "viewer, restore-operator, backup-operator, dr-operator, security-officer or administrator; for some clients: ROLE:group=NAME, ROLE:domain=NAME; several with commas. Or data-owner, for the portal.";

    /** How far a replacement certificate is backdated, to allow for clock skew. */
    private static final Duration CLOCK_SKEW = Duration.ofMinutes(1);

    private final ClusterClient cluster;

    /** Fetched lazily, since there may be ten thousand accounts. */
    private final Supplier<List<AccountView>> allAccounts;

    private @Nullable String nodesPublicKey;
    private final Instant now = InstantSource.system().instant().truncatedTo(ChronoUnit.SECONDS);

    /** An account with a new key that is not encrypted yet. */
    record NewAccount(UserAccount account, AccountSecrets secrets) {}

    public AccountSupport(ClusterClient cluster) {
        this.cluster = cluster;
        this.allAccounts = Suppliers.memoize(() -> fetchAccounts(null));
    }

    private List<AccountView> fetchAccounts(@Nullable String name) {
        PeopleApi.Accounts known = cluster.read(api -> api.accounts(name));
        nodesPublicKey = known.nodesKey();
        return known.all();
    }

    /** Returns the account with this name, if any. Filters again because an older node returns all accounts. */
    List<AccountView> findByName(String name) {
        return fetchAccounts(name).stream().filter(a -> a.name().equals(name)).toList();
    }

    Instant now() {
        return now;
    }

    PublicKey nodesPublicKey() {
        if (nodesPublicKey == null) {
            var _ = allAccounts.get();
        }
        return EcKeys.publicKey(Objects.requireNonNull(nodesPublicKey));
    }

    List<AccountView> users() {
        return allAccounts.get().stream()
                .filter(a -> a.way() != AccountView.Way.TOKEN)
                .toList();
    }

    List<AccountView> tokens() {
        return allAccounts.get().stream()
                .filter(a -> a.way() == AccountView.Way.TOKEN)
                .toList();
    }

    /** @param kind {@code user} or {@code token} */
    static AccountView requireNamed(List<AccountView> accounts, String kind, String name) {
        return accounts.stream()
                .filter(a -> a.name().equals(name))
                .findFirst()
                .orElseThrow(() -> CliException.notListed(kind, name));
    }

    /** Refuses a name that is taken, or that people would have trouble typing. */
    void requireAvailableName(String name) {
        if (!name.matches("[a-z0-9][a-z0-9._@-]{0,99}")) {
            throw CliException.usage(
                    "'" + name + "' is not a valid name.", "Use up to 100 lower-case letters, digits and . _ @ -");
        }
        if (!findByName(name).isEmpty()
                || cluster.findResource(Resource.Type.OPERATOR, name).isPresent()) {
            throw CliException.failed(
                    "An operator, user or token named " + name + " already exists.",
                    "Choose another name. For a lost password: holdfast user set NAME --reset");
        }
    }

    /**
     * Returns the start of a new certificate's validity: after all revoked certificates of the name, and after the one it
     * replaces.
     */
    private Instant validityStart(String name, Optional<AccountView> old) {
        Instant wanted = old.map(a -> Collections.max(List.of(
                        now.minus(CLOCK_SKEW),
                        leafCertificate(a).getNotBefore().toInstant().plusSeconds(1))))
                .orElse(now.minus(CertificateAuthority.BACKDATE));
        Instant begin = RevokeSupport.fetchRevocations(cluster).earliestNotBefore(subject(name), wanted);
        if (begin.isAfter(now)) {
            LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(1)); // wait until the new certificate is valid
        }
        return begin;
    }

    private static X509Certificate leafCertificate(AccountView account) {
        return Pem.certificates(account.chain()).getFirst();
    }

    private static String subject(String name) {
        return PeerIdentity.OPERATOR_ROLE + "/" + name;
    }

    /** Generates a key pair and issues its certificate. */
    NewAccount createWithNewKey(String name, Optional<AccountView> old, CertificateAuthority issuer, Duration validity)
            throws IOException {
        KeyPair pair = EcKeys.generate(new SecureRandom());
        List<X509Certificate> chain = issuer.issue(
                PeerIdentity.OPERATOR_ROLE,
                name,
                pair.getPublic(),
                validityStart(name, old),
                now.plus(validity),
                List.of());
        return new NewAccount(
                UserAccount.create(
                        old.map(AccountView::id).orElseGet(JobCommandSupport::newId),
                        name,
                        chain,
                        cluster.context().operator()),
                AccountSecrets.of(pair.getPrivate(), cluster.context().identity()));
    }

    /** Returns an account's certificate after verifying it, so that a compromised node cannot get its own key certified. */
    static X509Certificate verifiedCertificate(AccountView account, CertificateAuthority issuer) {
        try {
            X509Certificate leaf = leafCertificate(account);
            leaf.verify(issuer.chain().getFirst().getPublicKey());
            if (!PeerIdentity.from(leaf).subject().equals(subject(account.name()))) {
                throw new CertificateException("it is somebody else's");
            }
            return leaf;
        } catch (GeneralSecurityException e) {
            throw CliException.refused(
                    "This issuer did not issue %s the certificate listed in the cluster state: %s."
                            .formatted(account.name(), e.getMessage()),
                    "The node that answered may be compromised. See: holdfast node revoke --help");
        }
    }

    /** Issues a new certificate for the account's existing key, with the rights that {@code issuer} grants. */
    UserAccount reissueCertificate(AccountView old, CertificateAuthority issuer) {
        X509Certificate leaf = verifiedCertificate(old, issuer);
        try {
            RevokeSupport.fetchRevocations(cluster).check(leaf);
        } catch (CertificateException e) {
            throw CliException.refused(
                    "The key of " + old.name() + " is revoked.", "Add --reset, which makes a new one.");
        }
        return withChain(
                old,
                issuer.issue(
                        PeerIdentity.OPERATOR_ROLE,
                        old.name(),
                        leaf.getPublicKey(),
                        validityStart(old.name(), Optional.of(old)),
                        now.plus(ClusterFolderCreator.MEMBER_VALIDITY),
                        List.of()));
    }

    private static UserAccount withChain(AccountView old, List<X509Certificate> chain) {
        return new UserAccount(old.id(), old.name(), Map.of(UserAccount.CHAIN_FIELD, Pem.text(chain)));
    }

    /** Renews the certificates of all users who are not revoked, and returns their subjects. Tokens keep their expiry. */
    List<String> renew(CertificateAuthority issuer, Duration validity) throws CertificateException {
        List<String> renewed = new ArrayList<>();
        for (AccountView user : users()) {
            if (!UserAccount.PROBLEM_REVOKED.equals(user.problem())
                    && !user.name().startsWith(UserAccount.TOKEN_NAME_PREFIX)) {
                var _ = put(withChain(user, issuer.renew(verifiedCertificate(user, issuer), validity)), user.chain());
                renewed.add(subject(user.name()));
            }
        }
        return renewed;
    }

    /**
     * Has a new CA certify the keys of all users whose certificates are valid.
     *
     * @return the subjects of the tokens, which keep their certificates
     */
    public List<String> recertify(CertificateAuthority successor, Duration validity) throws CertificateException {
        RevocationLookup revoked = RevokeSupport.fetchRevocations(cluster);
        List<String> tokens = new ArrayList<>();
        for (AccountView account : allAccounts.get()) {
            if (account.way() == AccountView.Way.TOKEN || account.name().startsWith(UserAccount.TOKEN_NAME_PREFIX)) {
                tokens.add(subject(account.name()));
            } else if (isValid(account, revoked)) {
                var _ = put(withChain(account, successor.renew(leafCertificate(account), validity)), account.chain());
            }
        }
        return tokens;
    }

    private boolean isValid(AccountView account, RevocationLookup revoked) {
        List<X509Certificate> chain = Pem.certificates(account.chain());
        try {
            revoked.check(chain.getFirst());
            revoked.check(
                    IssuerIdentity.from(chain.getLast()).subject(),
                    chain.getLast().getNotBefore().toInstant());
            return cluster.identity().verifyPeer(chain).subject().equals(subject(account.name()));
        } catch (CertificateException e) {
            return false;
        }
    }

    Saved<AccountView> add(UserAccount account) {
        return put(account, "");
    }

    private Saved<AccountView> put(UserAccount account, String oldChain) {
        var request =
                new PeopleApi.AccountChange(account.id(), account.name(), JoinToken.digest(oldChain), account.fields());
        return cluster.write(api -> api.putAccount(request));
    }

    /** Writes an account with a new certificate, and revokes all earlier ones. */
    Saved<AccountView> replace(AccountView old, UserAccount next) {
        Saved<AccountView> saved = put(next, old.chain());
        Instant before = next.chain().getFirst().getNotBefore().toInstant().minusSeconds(1);
        if (RevokeSupport.fetchRevocations(cluster)
                .revokedUntil(subject(old.name()))
                .filter(until -> !until.isBefore(before))
                .isEmpty()) {
            String signed = Revocation.sign(
                            cluster.identity(), List.of(subject(old.name())), InstantSource.fixed(before))
                    .text();
            try {
                var request = new CertificateApi.Revoke(
                        signed, cluster.context().operator(), "replaced by a new certificate");
                var _ = cluster.write(api -> api.revoke(request));
            } catch (ApiException e) {
                throw new ApiException(
                        e.kind(),
                        "User %s is changed, but the old certificate may still be valid: %s"
                                .formatted(old.name(), e.getMessage()),
                        "Repeat this command.",
                        null,
                        null,
                        e);
            }
        }
        return saved;
    }

    /** Revokes an account's certificate, then deletes the account. In this order an interrupted call can be repeated. */
    Saved<AccountView> remove(AccountView account, String reason) {
        if (account.name().equals(cluster.context().operator())) {
            throw CliException.refused(
                    "You are " + account.name() + ", and cannot remove your own account.",
                    "Ask another administrator.");
        }
        if (!UserAccount.PROBLEM_REVOKED.equals(account.problem())) {
            var _ = RevokeSupport.revoke(cluster, List.of(subject(account.name())), reason);
        }
        return cluster.write(api -> api.deleteAccount(account.id()));
    }

    /** Returns the REST endpoint of the node that users should connect to. */
    Endpoint preferredEndpoint() {
        return cluster.rankByHealth(cluster.context().nodes()).getFirst().node().rest();
    }

    /** Reads a secret from the first line of a file. */
    static String readSecret(Path file) throws IOException {
        UnreadableFileExplainer.requireReadable(file);
        if (!Files.exists(file)) {
            throw CliException.usage("There is no file " + file + ".", "Write one whose first line is the secret.");
        }
        return InputFiles.readFirstLine(file);
    }

    static int printList(String kind, List<AccountView> accounts, CommandOutput output) {
        CliFormat.Table table =
                new CliFormat.Table(kind.toUpperCase(Locale.ROOT), "ROLE", "OPENED BY", "UNTIL", "MADE BY", "");
        accounts.forEach(a -> table.row(
                a.name(),
                a.rights(),
                a.way().words(),
                CliFormat.time(a.until()),
                a.by(),
                Objects.toString(a.problem(), "")));
        String none = "There is no " + kind + ". See: holdfast " + kind + " add --help";
        output.result(accounts, table.toStringOr(none));
        return ExitCode.DONE;
    }

    /** The option {@code --role} of a new user or token. */
    static final class RoleOption {
        @Option(names = "--role", required = true, paramLabel = "ROLE", description = ROLES_HELP)
        private String role = "";

        /** Parses the roles, and warns of scopes without a client. */
        Rights rights(ClusterClient cluster, CommandOutput output) {
            Rights rights = Rights.parse(role);
            OperatorCommand.warnOfEmptyScopes(cluster, rights, output);
            return rights;
        }
    }
}
