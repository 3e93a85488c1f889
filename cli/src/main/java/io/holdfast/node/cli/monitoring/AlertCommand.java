package io.holdfast.node.cli.monitoring;

import io.holdfast.common.InputFiles;
import io.holdfast.node.api.AlertApi;
import io.holdfast.node.api.CertificateView;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.Terminal;
import io.holdfast.node.init.AlertSecretCipher;
import io.holdfast.node.resourcefile.ApplyPlan;
import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.standard.AlertResource;
import io.holdfast.standard.Resource;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.tls.PeerIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The alert-specific commands. {@code ResourceCommandFactory} supplies those common to all resources. */
@Command(
        name = "alert",
        subcommands = {AlertCommand.Listing.class, AlertCommand.SendTest.class},
        footer = {"", "Example: holdfast alert add chat --via slack --secret-file url.txt"})
public final class AlertCommand {
    @Command(
            name = "list",
            description = "List the alerts. Delivery failures appear in 'status'.",
            footer = {"", "Example: holdfast alert list"})
    static final class Listing extends ApiCommand {
        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            List<ResourceView> all = cluster.resources(Resource.Type.ALERT);
            CliFormat.Table table = new CliFormat.Table("ALERT", "VIA", "TO", "SEVERITY", "OWNER", "GROUP", "SECRET");
            for (ResourceView view : all) {
                AlertResource alert = AlertResource.of(view.toResource());
                table.row(
                        alert.name(),
                        AlertResource.word(alert.via()),
                        alert.mail()
                                .map(m -> String.join(", ", m.to()))
                                .or(alert::program)
                                .orElse("-"),
                        AlertResource.word(alert.severity()),
                        alert.owner().orElse("-"),
                        alert.group().orElse("-"),
                        AlertSecretCipher.isSecretMissing(view.toResource())
                                ? "MISSING"
                                : alert.needsSecret() ? "sealed" : "-");
            }
            output.result(all, table.toStringOr("No alerts yet: nobody is notified. See: holdfast alert add --help"));
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "test",
            description =
                    "Send a test alert from every node, since any may be the last one running. Exit code 1 if one fails.",
            footer = {"", "Example: holdfast alert test ops"})
    static final class SendTest extends ApiCommand {
        @Parameters(arity = "0..1", paramLabel = "NAME", description = "The alert. Default: all.")
        private @Nullable String name;

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            List<String> names = name != null
                    ? List.of(name)
                    : cluster.resources(Resource.Type.ALERT).stream()
                            .map(ResourceView::name)
                            .toList();
            if (names.isEmpty()) {
                throw CliException.failed(
                        "No alert is configured: nobody is notified.", "See: holdfast alert add --help");
            }
            List<AlertApi.AlertTried> tried = new ArrayList<>();
            try (CommandOutput.Progress progress = output.progress()) {
                for (String alert : names) {
                    progress.show("Each node sends alert " + alert + " ...");
                    tried.addAll(cluster.write(api -> api.testAlert(new AlertApi.AlertTrial(alert))));
                }
            }
            CliFormat.Table table = new CliFormat.Table("ALERT", "NODE", "TEST");
            tried.forEach(t -> table.row(t.alert(), t.node(), t.problem() == null ? "sent" : "FAILED: " + t.problem()));
            output.result(tried, table.toString());
            return tried.stream().allMatch(t -> t.problem() == null) ? ExitCode.DONE : ExitCode.FAILED;
        }
    }

    /** Returns the user's next steps after an alert was saved. */
    public static List<String> nextSteps(ResourceView alert) {
        return List.of(
                AlertSecretCipher.isSecretMissing(alert.toResource())
                        ? "Alert "
                                + alert.name()
                                + " cannot be sent until it has its password or URL: "
                                + AlertSecretCipher.setSecretCommand(alert.name())
                        : "Try it: holdfast alert test " + alert.name());
    }

    /** The secret option of {@code add} and {@code set}. The secret is encrypted before it leaves this process. */
    public static final class Secret {
        @Option(
                names = "--secret-file",
                paramLabel = "FILE",
                description = "First line: the mail password or the webhook URL; may be /dev/stdin. Default: ask.")
        private @Nullable Path file;

        public boolean isGiven() {
            return file != null;
        }

        /** Adds the encrypted secret to a change, if one is given or required. */
        public ApplyPlan.Change addTo(ApplyPlan.Change change, ClusterClient cluster, CommandOutput output)
                throws IOException {
            Resource resource = change.resource().toResource();
            AlertResource alert = AlertResource.of(resource);
            alert.owner()
                    .filter(owner -> cluster.resources(Resource.Type.CLIENT).stream()
                            .noneMatch(c -> owner.equals(c.info().get("owner"))))
                    .ifPresent(owner ->
                            output.note("No client has the owner '%s' yet: until one has, this alert sends nothing."
                                    .formatted(owner)));
            if (!isGiven() && !AlertSecretCipher.isSecretMissing(resource)) {
                return change;
            }
            if (!alert.needsSecret()) {
                throw CliException.usage(
                        "Alert " + alert.name() + " takes no secret; nothing was changed.",
                        "A password requires --user.");
            }
            Resource sealed = AlertSecretCipher.seal(
                    resource, readSecret(alert), nodePublicKeys(cluster, output, alert.name()), new SecureRandom());
            List<ApplyPlan.Difference> fields = new ArrayList<>(change.fields());
            fields.add(new ApplyPlan.Difference(
                    "secret", AlertSecretCipher.isSecretMissing(resource) ? "" : "the old one", "sealed"));
            return new ApplyPlan.Change(
                    change.verb(),
                    EditableResourceType.ALERT,
                    ResourceView.of(sealed, change.resource().version()),
                    fields);
        }

        private String readSecret(AlertResource alert) throws IOException {
            String what = alert.mail()
                    .map(m -> m.oauth().isPresent() ? "client secret" : "password at " + m.smtp())
                    .orElse("URL");
            if (file == null) {
                return Terminal.find()
                        .flatMap(t -> Optional.ofNullable(t.readPassword("The " + what + ": ")))
                        .map(String::new)
                        .orElseThrow(() -> CliException.usage(
                                "Alert %s needs its %s; nothing was changed.".formatted(alert.name(), what),
                                "Use --secret-file FILE."));
            }
            if (!Files.isReadable(file) || Files.isDirectory(file)) {
                // Do not print the file name: the user may have passed the secret itself.
                throw CliException.usage(
                        "The file given with --secret-file cannot be read.", "Write the " + what + " into one.");
            }
            return InputFiles.readText(file).replaceFirst("\n+$", "");
        }

        /** Returns the public keys of the reachable nodes by node id, after verifying their certificates. */
        private static Map<String, PublicKey> nodePublicKeys(ClusterClient cluster, CommandOutput output, String alert)
                throws IOException {
            Map<String, PublicKey> keys = new TreeMap<>();
            for (CertificateView view : cluster.read(api -> api.certificates())) {
                if (!view.identity().startsWith(PeerIdentity.NODE_ROLE + "/")) {
                    continue;
                }
                if (view.chain() == null) {
                    output.note("Node "
                            + view.holder()
                            + " does not answer and did not get the secret. When it is back: "
                            + AlertSecretCipher.setSecretCommand(alert));
                    continue;
                }
                List<X509Certificate> chain = Pem.certificates(view.chain());
                try {
                    keys.put(
                            cluster.identity()
                                    .verifySigner(chain, PeerIdentity.NODE_ROLE)
                                    .id(),
                            chain.getFirst().getPublicKey());
                } catch (CertificateException e) {
                    throw new IOException(
                            "No secret is encrypted for the certificate of node %s: %s"
                                    .formatted(view.holder(), e.getMessage()),
                            e);
                }
            }
            return keys;
        }
    }
}
