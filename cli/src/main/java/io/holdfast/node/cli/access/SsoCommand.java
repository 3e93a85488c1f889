package io.holdfast.node.cli.access;

import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JobCommandSupport;
import io.holdfast.node.init.AccountToken;
import io.holdfast.node.init.SsoConfig;
import io.holdfast.standard.Resource;
import io.holdfast.transport.pki.Pem;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Single sign-on by OpenID Connect. */
@Command(
        name = "sso",
        description = "Single sign-on to the web console and to the portals, by OpenID Connect.",
        subcommands = {SsoCommand.Change.class, SsoCommand.Show.class, SsoCommand.Remove.class},
        footer = {"", "Example: holdfast sso show"})
public final class SsoCommand {
    /** The option that selects the portals instead of the console. */
    static final class AudienceOption {
        @Option(
                names = "--portal",
                description =
                        "For data owners at the portals, and not for the console. They need a client of their own at the provider.")
        private boolean portal;
    }

    static Optional<ResourceView> findConfig(ClusterClient cluster, boolean portal) {
        return cluster.findResource(Resource.Type.SIGN_ON, SsoConfig.resourceName(portal));
    }

    static ResourceView requireConfig(ClusterClient cluster, boolean portal) {
        return findConfig(cluster, portal)
                .orElseThrow(() -> CliException.failed(
                        portal ? "The portals have no single sign-on." : "This cluster has no single sign-on.",
                        "See: holdfast sso set --help"));
    }

    private static String describe(SsoConfig provider, ClusterClient cluster, boolean portal) {
        Stream<String> baseUrls = portal
                ? PortalCommand.urls(cluster).stream()
                : cluster.context().nodes().stream().map(n -> AccountToken.consoleUrl(n.rest()));
        String redirectLines = baseUrls.map(baseUrl -> "  " + baseUrl + SsoConfig.CALLBACK_PATH + "\n")
                .collect(Collectors.joining());
        String emailHint = provider.identifiesByEmail()
                ? "The provider must mark addresses as verified. By default, Entra ID and authentik do not: use --name-claim oid for the first, sub for the second.\n"
                : "";
        return "Users sign in at %s, where this cluster is client %s. They are identified by the claim %s.%nAllow these redirect addresses there, under the names that browsers use:%n"
                        .formatted(provider.issuer(), provider.client(), provider.nameClaim())
                + redirectLines
                + emailHint
                + "Add a user: holdfast user add NAME --role ROLE --sso WHO\n";
    }

    @Command(
            name = "set",
            description = "Configure the provider, with all its settings. Users with a password do not depend on it.",
            footer = {
                "",
                "Example: holdfast sso set https://id.acme.example/realms/it --client-id holdfast --secret-file secret.txt"
            })
    static final class Change extends ApiCommand {
        private static final int MAX_PEM_BYTES = 16 << 10;

        @Parameters(
                index = "0",
                paramLabel = "ISSUER",
                description = "The provider's address, exactly as in its tokens.")
        private String issuer = "";

        @Option(
                names = "--client-id",
                required = true,
                paramLabel = "ID",
                description = "This cluster's client id at the provider.")
        private String clientId = "";

        @Option(
                names = "--secret-file",
                paramLabel = "FILE",
                description = "First line: that client's secret. Default: it is a public client.")
        private @Nullable Path secretFile;

        @Option(
                names = "--name-claim",
                paramLabel = "CLAIM",
                description =
                        "The claim that identifies a user; users must not be able to change it. Default: email, where it is verified. For Entra ID: oid. For authentik: sub.")
        private String nameClaim = "email";

        @Option(
                names = "--key-claim",
                paramLabel = "CLAIM",
                description =
                        "The claim in which the provider keeps a secret for each user. Without one, a compromised node can act as these users.")
        private String keyClaim = "";

        @Option(
                names = "--file",
                paramLabel = "FILE",
                description = "The provider's CA certificate, in PEM. Default: a public one.")
        private @Nullable Path caFile;

        @Mixin
        private AudienceOption audience = new AudienceOption();

        @Override
        public int run(ClusterClient cluster, CommandOutput output) throws IOException {
            String pem = caFile == null ? "" : Pem.text(Pem.readCertificates(caFile));
            if (pem.length() > MAX_PEM_BYTES) {
                throw CliException.usage(
                        caFile + " has too many certificates.", "Use a file with only the provider's CA certificate.");
            }
            SsoConfig open = new SsoConfig(issuer, clientId, "", nameClaim, keyClaim, pem);
            if (findConfig(cluster, !audience.portal)
                    .filter(other -> SsoConfig.of(other.info()).isSameClient(open))
                    .isPresent()) {
                throw CliException.usage(
                        "Console and portals must not be the same client of the provider: a compromised portal could catch an administrator's code.",
                        "Create another client there, and name it with --client-id.");
            }
            AccountSupport accounts = new AccountSupport(cluster);
            SsoConfig next = secretFile == null
                    ? open
                    : open.withSecret(
                            AccountSupport.readSecret(secretFile), accounts.nodesPublicKey(), new SecureRandom());
            Optional<ResourceView> old = findConfig(cluster, audience.portal);
            ResourceView view = ResourceView.of(
                    next.toResource(old.map(ResourceView::id).orElseGet(JobCommandSupport::newId), audience.portal),
                    -1);
            Saved<ResourceView> saved = cluster.put(view);
            boolean another = old.filter(
                            o -> !SsoConfig.of(o.info()).providerBinding().equals(next.providerBinding()))
                    .isPresent();
            output.printSaved(
                    saved.with(saved.result().without(SsoConfig.SECRET_FIELD)),
                    describe(next, cluster, audience.portal)
                            + (another
                                    ? "Users of the previous provider cannot sign in until: holdfast user set NAME --sso WHO"
                                    : ""));
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "show",
            description = "Show the provider and the settings to enter there.",
            footer = {"", "Example: holdfast sso show --json"})
    static final class Show extends ApiCommand {
        @Mixin
        private AudienceOption audience = new AudienceOption();

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            ResourceView view = requireConfig(cluster, audience.portal);
            output.result(view, describe(SsoConfig.of(view.info()), cluster, audience.portal));
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "remove",
            description = "Turn single sign-on off. Its users stay, and cannot sign in again.",
            footer = {"", "Example: holdfast sso remove"})
    static final class Remove extends ApiCommand {
        @Mixin
        private AudienceOption audience = new AudienceOption();

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            UUID id = requireConfig(cluster, audience.portal).id();
            output.printSaved(
                    cluster.write(api -> api.deleteResource(id)),
                    "Single sign-on is off. Open sessions continue; to end them: holdfast user remove NAME");
            return ExitCode.DONE;
        }
    }
}
