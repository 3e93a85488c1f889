package io.holdfast.node.cli.access;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.CertificateView;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.enrolment.InvitationIssuer;
import io.holdfast.node.cli.enrolment.InviteExpiryOption;
import io.holdfast.node.cli.enrolment.JoinShellSnippet;
import io.holdfast.node.cli.enrolment.OperatorRegistration;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ConfirmationOptions;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JobCommandSupport;
import io.holdfast.node.cli.support.MemberCaOptions;
import io.holdfast.node.cli.support.RevokeSupport;
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.node.init.OperatorContext;
import io.holdfast.node.init.OperatorFolder;
import io.holdfast.standard.OperatorResource;
import io.holdfast.standard.Permission;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Rights;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.pki.MemberCredentials;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.RevocationLookup;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Commands to manage the cluster's operators. */
@Command(
        name = "operator",
        description = "Operators: who may use the command line on this cluster.",
        subcommands = {
            OperatorCommand.Add.class,
            OperatorRecoverCommand.class,
            OperatorCommand.Revoke.class,
            OperatorCommand.Listing.class
        },
        footer = {"", "Example: holdfast operator list"})
public final class OperatorCommand {

    /** Warns about scopes that match no client, since a typo would otherwise go unnoticed until access is needed. */
    static void warnOfEmptyScopes(ClusterClient cluster, Rights rights, CommandOutput output) {
        for (Rights.Held held : rights.roles()) {
            Rights alone = new Rights(List.of(held));
            if (!alone.may(Permission.VIEW)
                    && !alone.isOwner()
                    && cluster.resources(Resource.Type.CLIENT).stream()
                            .noneMatch(c -> alone.may(Permission.VIEW, c.toResource()))) {
                output.note("! No client is in the scope of a " + held.title() + " yet.");
            }
        }
    }

    @Command(
            name = "add",
            description =
                    "Add an operator and print a join command, for that person only. It creates a key and a context; administrators also get the encrypted issuing CA.",
            footer = {
                "",
                "Example: holdfast operator add ada --passphrase-file passphrase.txt",
                "         holdfast operator add bob --role restore-operator:group=web"
            })
    static final class Add extends ApiCommand {
        @Parameters(index = "0", paramLabel = "NAME", description = "The name shown in the audit log.")
        private String name = "";

        @Option(
                names = "--folder",
                paramLabel = "DIR",
                description = "Write the keys and context to this new folder instead.")
        private @Nullable Path folder;

        @Option(
                names = "--role",
                paramLabel = "ROLE",
                description =
                        "viewer, restore-operator, backup-operator, dr-operator, security-officer or administrator (the default); with :group=NAME or :domain=NAME for those clients alone. May be repeated.")
        private List<String> roles = List.of();

        @Mixin
        private MemberCaOptions caOptions = new MemberCaOptions();

        @Mixin
        private InviteExpiryOption validity = new InviteExpiryOption();

        @Override
        public int run(ClusterClient cluster, CommandOutput output) throws Exception {
            Rights rights = roles.isEmpty() ? Rights.ADMINISTRATOR : Rights.parse(String.join(",", roles));
            warnOfEmptyScopes(cluster, rights, output);
            OperatorContext context = cluster.context();
            Optional<ResourceView> before = cluster.findResource(Resource.Type.OPERATOR, name);
            RevocationLookup revocations = RevokeSupport.fetchRevocations(cluster);
            String subject = PeerIdentity.OPERATOR_ROLE + "/" + name;
            InvitationIssuer invitations = new InvitationIssuer(cluster, validity);
            if (before.isPresent()
                    && revocations.revokedUntil(subject).isEmpty()
                    && invitations.findUnused(subject).isEmpty()) {
                throw CliException.failed(
                        "Operator " + name + " already exists.",
                        "Choose another name, or revoke that one first: holdfast operator revoke " + name);
            }
            if (cluster.findResource(Resource.Type.ACCOUNT, name).isPresent()) {
                throw CliException.failed("A user or token named " + name + " already exists.", "Choose another name.");
            }
            Path dir = caOptions.clusterDir(context.clusterDir());
            Path home = folder;
            CertificateAuthority issuer = caOptions.open(cluster).withRights(rights);
            UUID id = before.map(ResourceView::id).orElseGet(JobCommandSupport::newId);
            if (home == null) {
                Saved<JoinShellSnippet> invited =
                        invitations.inviteOperator(name, id, issuer, caOptions.encryptedFiles(dir));
                output.printSaved(
                        invited,
                        "Operator " + name + " is added. " + invited.result().text());
                return ExitCode.DONE;
            }
            MemberCredentials credentials = issuer.enrol(
                    PeerIdentity.OPERATOR_ROLE,
                    name,
                    revocations.earliestNotBefore(
                            subject, InstantSource.system().instant().minus(CertificateAuthority.BACKDATE)),
                    ClusterFolderCreator.MEMBER_VALIDITY,
                    List.of());
            Path file = OperatorFolder.create(home, context, name, credentials, dir);
            Saved<ResourceView> saved;
            try {
                saved = OperatorRegistration.register(
                        cluster, id, name, credentials.chain().getFirst());
            } catch (ApiException e) {
                if (e.kind() != ApiException.Kind.UNKNOWN) {
                    OperatorFolder.delete(home);
                }
                throw e;
            }
            Map<String, Object> result = new LinkedHashMap<>();
            result.put("operator", name);
            result.put("context", file.toString());
            output.printSaved(
                    saved.with(result),
                    "Operator %s is created. Give this folder to that person, and delete it here: %s\nIn it: export HOLDFAST_CONTEXT=\"$PWD/%s\"\n"
                            .formatted(name, home, file.getFileName()));
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "revoke",
            description = "Refuse an operator from now on, at both sites, within seconds.",
            footer = {"", "Example: holdfast operator revoke ada --reason 'left the company'"})
    static final class Revoke extends ApiCommand {
        @Parameters(index = "0", paramLabel = "NAME", description = "See: holdfast operator list.")
        private String name = "";

        @Mixin
        private ConfirmationOptions confirmation = new ConfirmationOptions();

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            if (cluster.findResource(Resource.Type.OPERATOR, name).isEmpty()) {
                throw CliException.notListed("operator", name);
            }
            return RevokeSupport.confirmAndRevoke(
                    cluster,
                    output,
                    confirmation,
                    List.of(PeerIdentity.OPERATOR_ROLE + "/" + name),
                    "Operator " + name,
                    "holdfast operator add " + name);
        }
    }

    private record Listed(
            @JsonUnwrapped CertificateView certificate,
            @Nullable String rights) {}

    @Command(
            name = "list",
            description = "List the operators.",
            footer = {"", "Example: holdfast operator list --json"})
    static final class Listing extends ApiCommand {
        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            List<CertificateView> operators = cluster.read(api -> api.certificates()).stream()
                    .filter(c -> c.identity().startsWith(PeerIdentity.OPERATOR_ROLE + "/"))
                    .toList();
            Map<String, String> rights = new HashMap<>();
            cluster.resources(Resource.Type.OPERATOR)
                    .forEach(r -> rights.put(
                            r.name(),
                            OperatorResource.of(r.toResource()).rights().toString()));
            CliFormat.Table table = new CliFormat.Table("CERTIFICATE", "ROLES", "UNTIL", "");
            operators.forEach(c -> table.row(
                    c.identity(),
                    rights.getOrDefault(c.name(), "unknown"),
                    CliFormat.time(c.until()),
                    CertificatesCommand.remark(c)));
            output.result(
                    operators.stream()
                            .map(c -> new Listed(c, rights.get(c.name())))
                            .toList(),
                    table.toString());
            return ExitCode.DONE;
        }
    }
}
