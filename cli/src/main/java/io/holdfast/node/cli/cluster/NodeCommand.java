package io.holdfast.node.cli.cluster;

import io.holdfast.common.UnreadableFileExplainer;
import io.holdfast.node.api.CertificateView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.cli.access.CertificatesCommand;
import io.holdfast.node.cli.enrolment.InvitationIssuer;
import io.holdfast.node.cli.enrolment.InviteExpiryOption;
import io.holdfast.node.cli.enrolment.JoinShellSnippet;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ConfirmationOptions;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.MemberCaOptions;
import io.holdfast.node.cli.support.RevokeSupport;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.Invitation;
import io.holdfast.node.init.NodeCredentialIssuer;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Site;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Commands to manage nodes and their certificates. */
@Command(
        name = "node",
        description = "Nodes: list, add, remove, move, revoke and re-enrol them.",
        subcommands = {
            NodeCommand.Listing.class,
            NodeCommand.Show.class,
            StorageNodeCommands.Add.class,
            StorageNodeCommands.Remove.class,
            RecoveryCommands.MoveNode.class,
            NodeCommand.Revoke.class,
            NodeCommand.Enrol.class
        },
        footer = {"", "Example: holdfast node revoke l2 --reason 'disk was stolen'"})
public final class NodeCommand {
    public static StatusView.Member requireMember(StatusView status, String node) {
        return status.members().stream()
                .filter(m -> m.node().equals(node))
                .findFirst()
                .orElseThrow(() -> CliException.notListed("node", node));
    }

    public static CliFormat.Table toTable(List<StatusView.Member> members) {
        CliFormat.Table nodes = new CliFormat.Table("NODE", "SITE", "ADDRESS", "ROLE", "EPOCH", ">LOG", "LAST CONTACT");
        for (StatusView.Member m : members) {
            nodes.row(
                    m.node(),
                    m.site(),
                    m.address(),
                    m.reachable() ? m.role() + (m.leader() ? " leader" : "") : "no answer",
                    Objects.requireNonNullElse(m.epoch(), "-"),
                    m.appliedIndex() < 0 ? "-" : Long.toString(m.appliedIndex()),
                    CliFormat.time(m.lastContact()));
        }
        return nodes.verboseOnly("EPOCH").verboseOnly("LOG");
    }

    @Command(
            name = "list",
            description = "List the nodes of all sites, and whether they answer.",
            footer = {"", "Example: holdfast node list --json"})
    static final class Listing extends ApiCommand {
        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            List<StatusView.Member> members = cluster.status().members();
            output.result(members, toTable(members).toString());
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "show",
            description = "Show a node, its certificates and its problems.",
            footer = {"", "Example: holdfast node show d1"})
    static final class Show extends ApiCommand {
        @Parameters(index = "0", paramLabel = "NODE", description = "See: holdfast node list.")
        private String node = "";

        private record Shown(StatusView.Member node, List<CertificateView> certificates, List<StatusView.Need> needs) {}

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            StatusView status = cluster.status();
            Shown shown = new Shown(
                    requireMember(status, node),
                    cluster.read(api -> api.certificates()).stream()
                            .filter(c -> NodeCredentialIssuer.revocationSubjects(node)
                                    .contains(c.identity()))
                            .toList(),
                    status.needs().stream()
                            .filter(n -> n.subject().equals("node " + node))
                            .toList());
            StringBuilder text = new StringBuilder();
            shown.needs().forEach(n -> text.append("! ").append(n.line()).append('\n'));
            text.append(toTable(List.of(shown.node()))).append('\n');
            output.result(shown, text + CertificatesCommand.formatTable(shown.certificates()));
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "revoke",
            description = {
                "Refuse a node from now on, at both sites, within seconds: its certificates of"
                        + " every role, and every agent's certificate that it issued. Those agents are"
                        + " renewed by the other nodes of their site; a site without another node needs: client enrol.",
                "If it is the leader, move the cluster first: holdfast switchover, or failover."
            },
            footer = {"", "Example: holdfast node revoke l2 --reason 'disk was stolen'"})
    static final class Revoke extends ApiCommand {
        @Parameters(index = "0", paramLabel = "NODE", description = "See: holdfast status.")
        private String node = "";

        @Mixin
        private ConfirmationOptions confirmation = new ConfirmationOptions();

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            var _ = requireMember(cluster.status(), node);
            return RevokeSupport.confirmAndRevoke(
                    cluster,
                    output,
                    confirmation,
                    NodeCredentialIssuer.revocationSubjects(node),
                    "Node " + node,
                    "holdfast node enrol " + node);
        }
    }

    @Command(
            name = "enrol",
            description =
                    "Print a join command that gives a node new keys: after a revocation, on a new machine, or when its invitation has expired.",
            footer = {"", "Example: holdfast node enrol l2 --passphrase-file passphrase.txt"})
    static final class Enrol extends ApiCommand {
        @Parameters(index = "0", paramLabel = "NODE", description = "See: holdfast status.")
        private String node = "";

        @Mixin
        private MemberCaOptions caOptions = new MemberCaOptions();

        @Mixin
        private InviteExpiryOption validity = new InviteExpiryOption();

        @Option(
                names = "--folder",
                description =
                        "Write the keys here instead, into its folder below the one that init made. Needs no active site.")
        private boolean writeFolder;

        @Override
        public int run(ClusterClient cluster, CommandOutput output) throws Exception {
            StatusView.Member member = requireMember(cluster.status(), node);
            Path dir = cluster.context().clusterDir();
            if (!writeFolder) {
                InvitationIssuer issuer = new InvitationIssuer(cluster, validity);
                boolean neverRan = !member.reachable()
                        && issuer.findUnused("node/" + node)
                                .filter(i -> i.extraFields().containsKey(Invitation.FIRST_START_KEY))
                                .isPresent();
                Saved<JoinShellSnippet> invited = issuer.inviteNode(
                        node,
                        Site.ofWord(member.site()),
                        Endpoint.parse(member.address()).host(),
                        caOptions.open(cluster),
                        caOptions.encryptedFiles(dir),
                        neverRan);
                output.printSaved(invited, invited.result().text());
                return ExitCode.DONE;
            }
            Path file = ClusterFolderLayout.nodeFolder(caOptions.clusterDir(dir), node)
                    .resolve("node.yml");
            UnreadableFileExplainer.requireReadable(file);
            if (!Files.isRegularFile(file)) {
                throw CliException.failed(
                        "There is no file " + file + ".",
                        "Name the folder created by init with --cluster-dir; it has the nodes' folders.");
            }
            List<Path> written = new NodeCredentialIssuer(
                            caOptions.open(cluster), RevokeSupport.fetchRevocations(cluster), InstantSource.system())
                    .reissue(file);
            output.result(
                    written.stream().map(Path::toString).toList(),
                    "Node %s has new keys. Copy these folders to its machine, and start it again:\n  %s\n"
                            .formatted(
                                    node,
                                    String.join(
                                            "\n  ",
                                            written.stream().map(Path::toString).toList())));
            return ExitCode.DONE;
        }
    }
}
