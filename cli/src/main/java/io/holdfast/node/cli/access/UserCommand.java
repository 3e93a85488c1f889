package io.holdfast.node.cli.access;

import io.holdfast.node.api.AccountView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.enrolment.InviteExpiryOption;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ConfirmationOptions;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.MemberCaOptions;
import io.holdfast.node.init.AccountToken;
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.node.init.SealingKey;
import io.holdfast.node.init.SsoConfig;
import io.holdfast.node.init.UserAccount;
import io.holdfast.standard.Rights;
import io.holdfast.standard.TimeSpan;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.tls.CertifiedRights;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Users: who may sign in to the console. */
@Command(
        name = "user",
        description = "Users: who may sign in to the web console.",
        subcommands = {
            UserCommand.Add.class,
            UserCommand.Change.class,
            UserCommand.Listing.class,
            UserCommand.Remove.class
        },
        footer = {"", "Example: holdfast user add ada --role dr-operator"})
public final class UserCommand {
    /** The options that select how a user signs in: password, single sign-on or a setup link. */
    static final class CredentialOptions {
        @Option(
                names = "--password-file",
                paramLabel = "FILE",
                description = "First line: the password. Default: print a link at which the person chooses one.")
        private @Nullable Path passwordFile;

        @Option(
                names = "--sso",
                paramLabel = "WHO",
                description = "Sign in with this single sign-on identity instead of a password. See: holdfast sso set.")
        private @Nullable String ssoIdentity;

        @Option(
                names = "--trust-nodes",
                description = "With --sso and no key claim: accept that whoever has a node can act as this user.")
        private boolean trustNodes;

        @Mixin
        private InviteExpiryOption validity = new InviteExpiryOption();

        /** Refuses rights that a stolen node could use, for an account whose key the nodes have. */
        void requireTrustedNodes(Rights rights) {
            if (!trustNodes && rights.mayChange() && !rights.isOwner()) {
                throw CliException.refused(
                        "Without a key claim, whoever has a node could act as this user (%s); nothing was done."
                                .formatted(rights.title()),
                        "See --key-claim in: holdfast sso set --help. Or accept that with --trust-nodes.");
            }
        }

        /** Encrypts a new account's key under the chosen credential, saves the account, and prints how to sign in. */
        int saveWithCredential(
                AccountSupport.NewAccount fresh,
                ClusterClient cluster,
                AccountSupport accounts,
                Function<UserAccount, Saved<AccountView>> write,
                CommandOutput output)
                throws IOException {
            SecureRandom random = new SecureRandom();
            UserAccount account = fresh.account();
            boolean isOwner = account.isDataOwner();

            String signInUrl =
                    isOwner ? PortalCommand.defaultUrl(cluster) : AccountToken.consoleUrl(accounts.preferredEndpoint());
            Map<String, Object> result = new LinkedHashMap<>();
            result.put("user", account.name());
            result.put(isOwner ? "portal" : "console", signInUrl);
            String text = "Sign in at " + signInUrl;
            if (ssoIdentity != null) {
                String person = ssoIdentity;
                SsoConfig provider = requireProvider(cluster, accounts, account.name(), person, isOwner);
                if (provider.keyClaim().isEmpty()) {
                    requireTrustedNodes(CertifiedRights.ofOrNone(account.chain().getFirst()));
                    account = provider.sealAccount(account, person, fresh.secrets(), accounts.nodesPublicKey(), random);
                    text +=
                            "\nThe nodes can open this account: whoever steals one can act as this user. See --key-claim in: holdfast sso set --help";
                } else {
                    SealingKey claimed = SealingKey.random(random);
                    account = provider.sealAccount(account, person, fresh.secrets(), claimed, random);
                    result.put("claim", claimed.print());
                    text += " once the provider sends this as the user's claim %s. It is shown only now:\n\n  %s\n\n"
                            .formatted(provider.keyClaim(), claimed.print());
                }
            } else if (passwordFile != null) {
                String password = AccountSupport.readSecret(passwordFile);
                UserAccount.passwordWeakness(account.name(), password).ifPresent(why -> {
                    throw CliException.usage(why, "Choose another one; nothing was done.");
                });
                account = account.withPassword(password, fresh.secrets(), SealingKey.random(random), random);
            } else {
                AccountToken token = new AccountToken(account.id(), SealingKey.random(random));
                account = account.withInvitationLink(
                        token, accounts.now().plus(validity.duration()), fresh.secrets(), random);
                result.put("link", token.invitationLink(signInUrl));
                text =
                        "Give this link to that person alone, to choose a password. It works once, within %s:\n\n  %s\n\n"
                                .formatted(TimeSpan.of(validity.duration()), token.invitationLink(signInUrl));
            }
            Saved<AccountView> saved = write.apply(account);
            result.put("rights", saved.result().rights());
            output.printSaved(saved.with(result), describeRole(saved.result()) + " " + text);
            return ExitCode.DONE;
        }

        private SsoConfig requireProvider(
                ClusterClient cluster, AccountSupport accounts, String name, String person, boolean isOwner) {
            if (passwordFile != null || person.isBlank()) {
                throw CliException.usage(
                        "A user with --sso cannot also have a password.",
                        "For provider outages, add a second user with a password.");
            }
            if (accounts.users().stream()
                    .anyMatch(u -> !u.name().equals(name)
                            && person.equalsIgnoreCase(u.signOn())
                            && Rights.parse(u.rights()).isOwner() == isOwner)) {
                throw CliException.failed("Another user signs in as " + person + ".", "See: holdfast user list --json");
            }
            return SsoConfig.of(SsoCommand.requireConfig(cluster, isOwner).info());
        }
    }

    private static String describeRole(AccountView user) {
        return "User " + user.name() + " is " + Rights.parse(user.rights()).title() + ".";
    }

    @Command(
            name = "add",
            description = "Create a user, with a key and a role of their own. Needs the passphrase.",
            footer = {"", "Example: holdfast user add ada --role restore-operator:group=web"})
    static final class Add extends ApiCommand {
        @Parameters(index = "0", paramLabel = "NAME", description = "The sign-in name, also shown in the audit log.")
        private String name = "";

        @Mixin
        private AccountSupport.RoleOption role = new AccountSupport.RoleOption();

        @Mixin
        private CredentialOptions credentialOptions = new CredentialOptions();

        @Mixin
        private MemberCaOptions caOptions = new MemberCaOptions();

        @Override
        public int run(ClusterClient cluster, CommandOutput output) throws IOException {
            Rights rights = role.rights(cluster, output);
            AccountSupport accounts = new AccountSupport(cluster);
            accounts.requireAvailableName(name);
            CertificateAuthority issuer = caOptions.open(cluster).withRights(rights);
            return credentialOptions.saveWithCredential(
                    accounts.createWithNewKey(name, Optional.empty(), issuer, ClusterFolderCreator.MEMBER_VALIDITY),
                    cluster,
                    accounts,
                    accounts::add,
                    output);
        }
    }

    @Command(
            name = "set",
            description = "Change a user's role, or reset a lost password or second factor. Needs the passphrase.",
            footer = {"", "Example: holdfast user set ada --reset"})
    static final class Change extends ApiCommand {
        @Parameters(index = "0", paramLabel = "NAME", description = "See: holdfast user list.")
        private String name = "";

        @Option(names = "--role", paramLabel = "ROLE", description = AccountSupport.ROLES_HELP)
        private @Nullable String role;

        @Option(
                names = "--reset",
                description =
                        "Make a new key: password, second factor and all sessions end. --password-file and --sso do that, too.")
        private boolean reset;

        @Mixin
        private CredentialOptions credentialOptions = new CredentialOptions();

        @Mixin
        private MemberCaOptions caOptions = new MemberCaOptions();

        @Override
        public int run(ClusterClient cluster, CommandOutput output) throws IOException {
            boolean needsNewKey =
                    reset || credentialOptions.passwordFile != null || credentialOptions.ssoIdentity != null;
            Optional<Rights> wanted = Optional.ofNullable(role).map(Rights::parse);
            if (!needsNewKey && wanted.isEmpty()) {
                throw CliException.usage("Nothing is to be changed.", "Give --role or --reset.");
            }
            AccountSupport accounts = new AccountSupport(cluster);
            wanted.ifPresent(rights -> OperatorCommand.warnOfEmptyScopes(cluster, rights, output));
            AccountView old = AccountSupport.requireNamed(
                    accounts.findByName(name).stream()
                            .filter(a -> a.way() != AccountView.Way.TOKEN)
                            .toList(),
                    "user",
                    name);
            CertificateAuthority opened = caOptions.open(cluster);
            CertificateAuthority issuer = opened.withRights(
                    wanted.orElseGet(() -> CertifiedRights.ofOrNone(AccountSupport.verifiedCertificate(old, opened))));
            if (needsNewKey) {
                return credentialOptions.saveWithCredential(
                        accounts.createWithNewKey(name, Optional.of(old), issuer, ClusterFolderCreator.MEMBER_VALIDITY),
                        cluster,
                        accounts,
                        next -> accounts.replace(old, next),
                        output);
            }
            // A portal has seen an owner's password and sessions, so these must never gain console
            // rights.
            if (wanted.orElseThrow().isOwner()
                    != CertifiedRights.ofOrNone(AccountSupport.verifiedCertificate(old, opened))
                            .isOwner()) {
                throw CliException.usage(
                        "A user who moves between portal and console needs a new password; nothing was done.",
                        "Add --reset.");
            }
            if (old.way() == AccountView.Way.SIGN_ON) {
                credentialOptions.requireTrustedNodes(wanted.orElseThrow());
            }
            Saved<AccountView> saved = accounts.replace(old, accounts.reissueCertificate(old, issuer));
            output.printSaved(
                    saved,
                    describeRole(saved.result())
                            + " Before: "
                            + Rights.parse(old.rights()).title()
                            + ". This also applies to open sessions.");
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "list",
            description = "List the users.",
            footer = {"", "Example: holdfast user list --json"})
    static final class Listing extends ApiCommand {
        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            return AccountSupport.printList("user", new AccountSupport(cluster).users(), output);
        }
    }

    @Command(
            name = "remove",
            description = "Remove a user: the key is revoked and all sessions end, at both sites.",
            footer = {"", "Example: holdfast user remove ada --reason 'left the company'"})
    static final class Remove extends ApiCommand {
        @Parameters(index = "0", paramLabel = "NAME", description = "See: holdfast user list.")
        private String name = "";

        @Mixin
        private ConfirmationOptions confirmation = new ConfirmationOptions();

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            AccountSupport accounts = new AccountSupport(cluster);
            AccountView user = AccountSupport.requireNamed(accounts.users(), "user", name);
            confirmation.require(cluster, "User " + name + " will be signed out and removed.", output);
            List<String> createdByUser = Stream.concat(accounts.users().stream(), accounts.tokens().stream())
                    .filter(a -> a.by().equals(name) && !a.equals(user))
                    .map(AccountView::name)
                    .toList();
            String stillValidNote = createdByUser.isEmpty()
                    ? ""
                    : " Created by that user and still valid: %s.".formatted(String.join(", ", createdByUser));
            output.printSaved(
                    accounts.remove(user, confirmation.reason()),
                    "User %s is removed.%s".formatted(name, stillValidNote));
            return ExitCode.DONE;
        }
    }
}
