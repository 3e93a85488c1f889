package io.holdfast.node.cli.access;

import io.holdfast.node.api.CertificateApi;
import io.holdfast.node.api.CertificateView;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.cli.methods.MethodStatementClient;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.CommonOptions;
import io.holdfast.node.cli.support.DurationConverter;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.InServerTerminal;
import io.holdfast.node.cli.support.MemberCaOptions;
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.node.init.OperatorContext;
import io.holdfast.standard.OperatorResource;
import io.holdfast.standard.Resource;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Commands for certificates and their expiry. */
@Command(
        name = "certificates",
        description = {
            "List the cluster's certificates and when they expire. Agent certificates"
                    + " renew automatically; for the others, 'status' warns a month ahead."
        },
        subcommands = {CertificatesCommand.Renew.class},
        footer = {"", "Example: holdfast certificates"})
public final class CertificatesCommand extends ApiCommand {
    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        List<CertificateView> all = cluster.read(api -> api.certificates());
        output.result(all, formatTable(all));
        return ExitCode.DONE;
    }

    static String remark(CertificateView c) {
        return (c.endsSoon() ? "EXPIRES SOON " : "") + (c.problem() == null ? "" : c.problem());
    }

    public static String formatTable(List<CertificateView> all) {
        CliFormat.Table table = new CliFormat.Table("CERTIFICATE", "OF", "SEEN BY", "UNTIL", "");
        all.stream()
                .sorted(Comparator.comparing((CertificateView c) -> !c.endsSoon())
                        .thenComparing(CertificateView::identity)
                        .thenComparing(CertificateView::name))
                .forEach(c -> table.row(c.identity(), c.name(), c.holder(), CliFormat.time(c.until()), remark(c)));
        return table.toString();
    }

    @Command(
            name = "renew",
            description = "Renew the certificates of all nodes, their storages and issuers, all users, and"
                    + " your own, with the passphrase. Keys stay where they are; nothing is restarted.",
            footer = {"", "Example: holdfast certificates renew --passphrase-file passphrase.txt"})
    static final class Renew implements Callable<Integer> {
        @Mixin
        private CommonOptions options = new CommonOptions();

        @Mixin
        private MemberCaOptions caOptions = new MemberCaOptions();

        @Option(
                names = "--days",
                converter = DurationConverter.Days.class,
                paramLabel = "N",
                description = "Validity. Default: two years.")
        private int validityDays = (int) ClusterFolderCreator.MEMBER_VALIDITY.toDays();

        /** Renews the caller's own certificate first and locally, since it may have expired. */
        @Override
        public Integer call() throws Exception {
            CommandOutput output = options.output();
            OperatorContext context = options.context();
            TlsMaterial own = TlsMaterial.load(context.identity());
            CertificateAuthority issuer;
            try (ClusterClient cluster = new ClusterClient(context, own, output::note)) {
                issuer = caOptions.open(cluster);
            }
            Duration validity = Duration.ofDays(validityDays);
            if (InServerTerminal.CURRENT.isBound()) {
                output.note("Your own certificate belongs to your account, and is unchanged.");
            } else {
                own.renew(issuer.renew(own.chain().get(0), validity));
            }
            try (ClusterClient cluster = ClusterClient.open(context, output::note)) {
                return renew(cluster, output, issuer, validity, own);
            }
        }

        private static int renew(
                ClusterClient cluster,
                CommandOutput output,
                CertificateAuthority issuer,
                Duration validity,
                TlsMaterial own)
                throws CertificateException, IOException {
            List<CertificateView> before = cluster.read(api -> api.certificates());
            List<String> chains = new ArrayList<>();
            for (CertificateView certificate : before) {
                if (certificate.chain() != null) {
                    try {
                        chains.add(Pem.text(issuer.renewForNode(Pem.certificates(certificate.chain()), validity)));
                    } catch (CertificateException e) {
                        throw CliException.refused(
                                "No node was renewed. A node claiming to be %s requested more privileges than it has: %s."
                                        .formatted(certificate.holder(), e.getMessage()),
                                "It, or the node that answered, is compromised. See: holdfast node revoke --help");
                    }
                }
            }
            List<String> renewed =
                    new ArrayList<>(cluster.write(api -> api.renewCertificates(new CertificateApi.Renewals(chains))));
            if (!InServerTerminal.CURRENT.isBound()) {
                renewed.add(own.identity().subject());
                updateOperatorExpiry(cluster, own);
                new MethodStatementClient(cluster).renewSignatures();
            }
            if (!cluster.resources(Resource.Type.ACCOUNT).isEmpty()) {
                renewed.addAll(new AccountSupport(cluster).renew(issuer, validity));
            }
            List<String> missing = before.stream()
                    .filter(c -> c.until() == null && c.identity().startsWith("node/"))
                    .map(CertificateView::holder)
                    .toList();
            Map<String, Object> result = new LinkedHashMap<>();
            result.put("renewed", renewed);
            result.put("missing", missing);
            String missingNote = missing.isEmpty()
                    ? ""
                    : "Did not answer: %s. Repeat this when they are back.\n".formatted(String.join(", ", missing));
            output.result(result, "Renewed: %s\n%s".formatted(String.join(", ", renewed), missingNote));
            return missing.isEmpty() ? ExitCode.DONE : ExitCode.FAILED;
        }

        private static void updateOperatorExpiry(ClusterClient cluster, TlsMaterial own) {
            Instant until = own.chain().get(0).getNotAfter().toInstant();
            cluster.findResource(Resource.Type.OPERATOR, own.identity().id()).ifPresent(r -> {
                OperatorResource old = OperatorResource.of(r.toResource());
                ResourceView renewed = ResourceView.of(
                        new OperatorResource(old.name(), until.toString(), old.enrolledBy(), old.rights())
                                .toResource(r.id()),
                        r.version());
                var _ = cluster.put(renewed);
            });
        }
    }
}
