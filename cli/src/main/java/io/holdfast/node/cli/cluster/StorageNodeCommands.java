package io.holdfast.node.cli.cluster;

import io.holdfast.common.config.ConfigException;
import io.holdfast.node.api.Saved;
import io.holdfast.node.api.SiteApi;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.cli.enrolment.InvitationIssuer;
import io.holdfast.node.cli.enrolment.InviteExpiryOption;
import io.holdfast.node.cli.enrolment.JoinShellSnippet;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ConfirmationOptions;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.MemberCaOptions;
import io.holdfast.node.cli.support.RevokeSupport;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.init.EscrowedFiles;
import io.holdfast.node.init.NodeCredentialIssuer;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Site;
import io.holdfast.transport.auth.CertificateAuthority;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Adds and removes storage nodes. A site's other nodes form its quorum and cannot be removed. */
final class StorageNodeCommands {
    private StorageNodeCommands() {}

    private record Changed(String node, String site, List<JoinShellSnippet> join) {}

    @Command(
            name = "add",
            description = {
                "Add a storage node to a site while backups continue, and print what to run there.",
                "It keeps nothing until a device names it: holdfast device set NAME --storages l1,l4."
            },
            footer = {"", "Example: holdfast node add l4 --role storage --host store4.example"})
    static final class Add extends ApiCommand {
        @Parameters(index = "0", paramLabel = "NODE", description = "Its name, such as l4.")
        private String node = "";

        @Option(
                names = "--role",
                paramLabel = "storage",
                description = "The only one that can be added: a storage node has no vote.")
        private String role = NodeConfig.STORAGE_ROLE;

        @Option(
                names = "--host",
                required = true,
                paramLabel = "HOST",
                description = "Name or address by which all machines reach it.")
        private String host = "";

        @Option(names = "--site", paramLabel = "local|dr", description = "Default: local.")
        private String site = Site.LOCAL.word();

        @Mixin
        private MemberCaOptions caOptions = new MemberCaOptions();

        @Mixin
        private InviteExpiryOption validity = new InviteExpiryOption();

        @Option(names = "--folder", description = "Write the node's folder here instead, to be copied there.")
        private boolean writeFolder;

        @Override
        public int run(ClusterClient cluster, CommandOutput output) throws IOException, ConfigException {
            if (!role.equals(NodeConfig.STORAGE_ROLE)) {
                throw CliException.usage(
                        "A node of role %s cannot be added: these nodes form a site's quorum.".formatted(role),
                        "Use --role storage; or see: holdfast site add --help");
            }
            Site at = Site.ofWord(site);
            InitCommand.requireNoPorts("--host", List.of(host), "");
            String name = Endpoint.ofHost(host).host();
            Path dir = caOptions.clusterDir(cluster.context().clusterDir());
            CertificateAuthority issuer = caOptions.open(cluster);
            EscrowedFiles sealed = caOptions.encryptedFiles(dir);
            InvitationIssuer invitations = new InvitationIssuer(cluster, validity);
            Saved<?> saved =
                    SiteCommand.applyChange(cluster, new SiteApi.SiteChange(at.word(), List.of(name), node, null));
            JoinShellSnippet line =
                    invitations.inviteNode(node, at, name, issuer, sealed, true).result();
            String startStep = writeFolder
                    ? "Copy its folder to its machine, and start it there:\n  holdfast server --config "
                            + SiteCommand.Add.writeNodeFolder(dir, node, line, output)
                            + "\n"
                    : line.text();
            output.printSaved(
                    saved.with(new Changed(node, at.word(), writeFolder ? List.of() : List.of(line))),
                    "Storage node %s is added to site %s. %sThen name it among the storages of a device; see: holdfast device set --help\n"
                                    .formatted(node, at.word(), startStep)
                            + "The MBR has changed: put a new copy of a node's mbr.json into the safe.\n");
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "remove",
            description = {
                "Remove a storage node that no pool needs any more. It is revoked; nothing on its disk is deleted.",
                "First remove it from its device's --storages, and wait until the pool is steady."
            },
            footer = {"", "Example: holdfast node remove l4 --reason 'end of its lease'"})
    static final class Remove extends ApiCommand {
        @Parameters(index = "0", paramLabel = "NODE", description = "See: holdfast node list.")
        private String node = "";

        @Mixin
        private ConfirmationOptions confirmation = new ConfirmationOptions();

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            StatusView.Member member = NodeCommand.requireMember(cluster.status(), node);
            confirmation.require(cluster, "Node " + node + " is refused from then on.", output);
            Saved<?> saved =
                    SiteCommand.applyChange(cluster, new SiteApi.SiteChange(member.site(), List.of(), node, null));
            RevokeSupport.revoke(
                    cluster, NodeCredentialIssuer.revocationSubjects(node), "node removed: " + confirmation.reason());
            output.printSaved(
                    saved.with(new Changed(node, member.site(), List.of())),
                    "Node %s is removed, and its certificates are revoked. Stop it there:\n  systemctl disable --now holdfast-server@%s\n"
                            .formatted(node, node));
            return ExitCode.DONE;
        }
    }
}
