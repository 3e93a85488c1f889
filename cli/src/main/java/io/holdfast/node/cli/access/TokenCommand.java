package io.holdfast.node.cli.access;

import io.holdfast.node.api.AccountView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ConfirmationOptions;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.MemberCaOptions;
import io.holdfast.node.init.AccountToken;
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.node.init.SealingKey;
import io.holdfast.node.init.UserAccount;
import io.holdfast.standard.Rights;
import io.holdfast.standard.TimeSpan;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Commands for API tokens, which let scripts authenticate without a certificate. */
@Command(
        name = "token",
        description = "API tokens for scripts, each with a role and an expiry date.",
        subcommands = {TokenCommand.Add.class, TokenCommand.Listing.class, TokenCommand.Revoke.class},
        footer = {"", "Example: holdfast token add grafana --role viewer"})
public final class TokenCommand {
    private static String accountName(String name) {
        return name.startsWith(UserAccount.TOKEN_NAME_PREFIX) ? name : UserAccount.TOKEN_NAME_PREFIX + name;
    }

    @Command(
            name = "add",
            description = "Create a token, and print it once. Needs the passphrase.",
            footer = {"", "Example: holdfast token add deploy --role backup-operator:group=web --valid 30d"})
    static final class Add extends ApiCommand {
        @Parameters(index = "0", paramLabel = "NAME", description = "Shown in the audit log as token.NAME.")
        private String name = "";

        @Mixin
        private AccountSupport.RoleOption role = new AccountSupport.RoleOption();

        @Option(names = "--valid", paramLabel = "TIME", description = "Validity; at most 730d. Default: 90d.")
        private String validFor = "90d";

        @Mixin
        private MemberCaOptions caOptions = new MemberCaOptions();

        @Override
        public int run(ClusterClient cluster, CommandOutput output) throws IOException {
            Rights rights = role.rights(cluster, output);
            Duration validity = TimeSpan.parse(validFor);
            if (!validity.isPositive() || validity.compareTo(ClusterFolderCreator.MEMBER_VALIDITY) > 0) {
                throw CliException.usage(
                        "A token cannot be valid for " + validFor + ".", "Give --valid a time of at most 730d.");
            }
            AccountSupport accounts = new AccountSupport(cluster);
            accounts.requireAvailableName(accountName(name));
            AccountSupport.NewAccount fresh = accounts.createWithNewKey(
                    accountName(name), Optional.empty(), caOptions.open(cluster).withRights(rights), validity);
            SecureRandom random = new SecureRandom();
            AccountToken token = new AccountToken(fresh.account().id(), SealingKey.random(random));
            Saved<AccountView> saved = accounts.add(
                    fresh.account().withApiToken(token, fresh.secrets().withoutEnrolmentKeys(), random));
            Moment until = saved.result().until();
            String api = AccountToken.consoleUrl(accounts.preferredEndpoint()) + "/api/v1";
            output.printSaved(
                    saved.with(new TreeMap<>(
                            Map.of("name", accountName(name), "token", token.print(), "until", until, "api", api))),
                    "This token is %s until %s. It is shown only now:%n%n  %s%n%nSend it in the header 'Authorization: Bearer TOKEN', as to %s/status"
                            .formatted(rights.title(), CliFormat.time(until), token.print(), api));
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "list",
            description = "List the tokens.",
            footer = {"", "Example: holdfast token list --json"})
    static final class Listing extends ApiCommand {
        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            return AccountSupport.printList("token", new AccountSupport(cluster).tokens(), output);
        }
    }

    @Command(
            name = "revoke",
            description = "Revoke a token now, at both sites.",
            footer = {"", "Example: holdfast token revoke deploy --reason 'was in a log'"})
    static final class Revoke extends ApiCommand {
        @Parameters(index = "0", paramLabel = "NAME", description = "See: holdfast token list.")
        private String name = "";

        @Mixin
        private ConfirmationOptions confirmation = new ConfirmationOptions();

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            AccountSupport accounts = new AccountSupport(cluster);
            AccountView token = AccountSupport.requireNamed(accounts.tokens(), "token", accountName(name));
            confirmation.require(cluster, "Scripts that use " + token.name() + " will be refused.", output);
            output.printSaved(accounts.remove(token, confirmation.reason()), "Revoked " + token.name() + ".");
            return ExitCode.DONE;
        }
    }
}
