package io.holdfast.node.cli.cluster;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.holdfast.common.config.ConfigException;
import io.holdfast.node.api.GcView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.Saved;
import io.holdfast.node.api.SiteApi;
import io.holdfast.node.api.SitesView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.cli.enrolment.InvitationIssuer;
import io.holdfast.node.cli.enrolment.InviteExpiryOption;
import io.holdfast.node.cli.enrolment.JoinShellSnippet;
import io.holdfast.node.cli.retention.GcCommand;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ConfirmationOptions;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.MemberCaOptions;
import io.holdfast.node.cli.support.RevokeSupport;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.ClusterPlan;
import io.holdfast.node.init.EscrowedFiles;
import io.holdfast.node.init.InvitedMemberFolderCreator;
import io.holdfast.node.init.NodeCredentialIssuer;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Json;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.MbrFormat;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Site;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.join.JoinClient;
import io.holdfast.transport.join.JoinToken;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Commands to manage sites. */
@Command(
        name = "site",
        description = "Add the DR site or a witness, remove one, or declare a site lost.",
        subcommands = {SiteCommand.Add.class, SiteCommand.Remove.class, SiteCommand.Abandon.class},
        footer = {"", "Example: holdfast site add dr --host backup2.dr.example"})
public final class SiteCommand {
    static Saved<Mbr> applyChange(ClusterClient cluster, SiteApi.SiteChange change) {
        Saved<String> saved = cluster.write(api -> api.changeSite(change));
        Mbr mbr = MbrFormat.fromJson(Json.parse(saved.result()));
        cluster.updateSites(SitesView.of(mbr));
        return saved.with(mbr);
    }

    @Command(
            name = "add",
            description = {
                "Add the DR site, or a witness to two sites, while backups continue, and print what to run there.",
                "DR receives all that was backed up before. With a witness, DR takes over automatically."
            },
            footer = {
                "",
                "Example: holdfast site add dr --host backup2.dr.example",
                "         holdfast site add witness --host w.example"
            })
    static final class Add extends ApiCommand {
        @Parameters(index = "0", paramLabel = "SITE", description = "dr or witness.")
        private String site = "";

        @Option(
                names = "--host",
                required = true,
                split = ",",
                paramLabel = "HOST",
                description =
                        "Name or address by which all machines reach it. For dr as many as site local has; the first serves catalog and storage.")
        private List<String> hosts = List.of();

        @Mixin
        private MemberCaOptions caOptions = new MemberCaOptions();

        @Mixin
        private InviteExpiryOption validity = new InviteExpiryOption();

        @Option(names = "--folder", description = "Write the nodes' folders here instead, to be copied there.")
        private boolean writeFolders;

        private record Added(@JsonUnwrapped SitesView sites, List<JoinShellSnippet> join) {}

        /**
         * Joins on the node's behalf, writing its folder on this machine.
         *
         * @return the node's {@code node.yml}
         */
        static Path writeNodeFolder(Path dir, String node, JoinShellSnippet line, CommandOutput output)
                throws IOException, ConfigException {
            Path home = ClusterFolderLayout.nodeFolder(dir, node);
            if (Files.exists(home)) {
                Files.move(home, home.resolveSibling(node + ".before-" + System.currentTimeMillis()));
            }
            JoinClient client = new JoinClient(JoinToken.parse(line.token()), dir, output::note);
            Path config = new InvitedMemberFolderCreator(client.claim(), InstantSource.system(), new SecureRandom())
                    .writeNodeFolder(dir);
            client.confirm().ifPresent(output::note);
            return config;
        }

        @Override
        public int run(ClusterClient cluster, CommandOutput output) throws IOException, ConfigException {
            Site added = Site.ofWord(site);
            InitCommand.requireNoPorts("--host", hosts, "");
            if (hosts.isEmpty()) {
                throw CliException.usage("--host names no host.", "See: holdfast site add --help");
            }
            List<String> names =
                    hosts.stream().map(h -> Endpoint.ofHost(h).host()).toList();
            Path dir = caOptions.clusterDir(cluster.context().clusterDir());
            for (String host : names) {
                if (new InetSocketAddress(host, 0).isUnresolved()) {
                    output.note(
                            "! This machine cannot resolve %s. Every node must be able to; if it is mistyped: holdfast site remove %s"
                                    .formatted(host, added.word()));
                }
            }
            CertificateAuthority issuer = caOptions.open(cluster);
            EscrowedFiles sealed = caOptions.encryptedFiles(dir);
            InvitationIssuer invitations = new InvitationIssuer(cluster, validity);
            Saved<Mbr> saved = applyChange(cluster, new SiteApi.SiteChange(added.word(), names, null, null));
            StringBuilder text = new StringBuilder("Site " + added.word() + " is added. ");
            text.append(writeFolders ? "Copy each folder to its machine, and start it there:\n" : "");
            List<JoinShellSnippet> lines = new ArrayList<>();
            for (NodeAddress node : saved.result().nodes(added)) {
                JoinShellSnippet line = invitations
                        .inviteNode(node.id(), added, node.host(), issuer, sealed, true)
                        .result();
                if (writeFolders) {
                    text.append("  holdfast server --config " + writeNodeFolder(dir, node.id(), line, output) + "\n");
                } else {
                    lines.add(line);
                    text.append(line.text());
                }
            }
            text.append("The MBR has changed: put a new copy of a node's mbr.json into the safe.\n");
            output.printSaved(saved.with(new Added(SitesView.of(saved.result()), lines)), text.toString());
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "remove",
            description = {
                "Remove the witness, or then the DR site, while backups continue. Its nodes are revoked; nothing on their disks is deleted.",
                "A witness need not answer. A DR site that is lost must be abandoned first: holdfast site abandon dr."
            },
            footer = {"", "Example: holdfast site remove witness --reason 'moves to another place'"})
    static final class Remove extends ApiCommand {
        @Parameters(index = "0", paramLabel = "SITE", description = "witness or dr.")
        private String site = "";

        @Mixin
        private ConfirmationOptions confirmation = new ConfirmationOptions();

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            Site removed = Site.ofWord(site);
            if (removed != Site.LOCAL) {
                confirmation.require(
                        cluster,
                        removed == Site.WITNESS
                                ? "Without a witness DR takes over only on command."
                                : "Without site dr every backup is UNPROTECTED; if it is lost, so are the backups that only it kept.",
                        output);
            }
            List<String> listed = cluster.status().members().stream()
                    .filter(member -> member.site().equals(removed.word()))
                    .map(StatusView.Member::node)
                    .toList();
            Saved<Mbr> saved = applyChange(cluster, new SiteApi.SiteChange(removed.word(), List.of(), null, null));
            // Derive the node ids too, since after an interrupted run the MBR no longer lists them.
            int count = removed == Site.WITNESS
                    ? 1
                    : saved.result().nodes(Site.LOCAL).size();
            List<String> nodes = Stream.concat(
                            IntStream.rangeClosed(1, count).mapToObj(n -> ClusterPlan.nodeId(removed, n)),
                            listed.stream())
                    .distinct()
                    .toList();
            RevokeSupport.revoke(
                    cluster,
                    nodes.stream()
                            .flatMap(n -> NodeCredentialIssuer.revocationSubjects(n).stream())
                            .toList(),
                    "site removed: " + confirmation.reason());
            StringBuilder text = new StringBuilder(
                    "Site %s is removed, and its certificates are revoked. Stop it there:\n".formatted(removed.word()));
            nodes.forEach(n -> text.append("  systemctl disable --now holdfast-server@" + n + "\n"));
            output.printSaved(saved.with(SitesView.of(saved.result())), text.toString());
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "abandon",
            description = {
                "Declare the other site permanently lost: garbage collection stops"
                        + " waiting for it, and this site resumes alone after a restart.",
                "Refused while it answers. Undone automatically if the site returns;"
                        + " deletion begins after a week (undeleteSeconds in node.yml)."
            },
            footer = {"", "Example: holdfast site abandon local --reason 'burnt down'"})
    static final class Abandon extends ApiCommand {
        @Parameters(index = "0", paramLabel = "SITE", description = "local or dr.")
        private String site = "";

        @Mixin
        private ConfirmationOptions confirmation = new ConfirmationOptions();

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            Site lost = Site.ofWord(site);
            confirmation.require(
                    cluster,
                    "Data that only site %s may still reference will no longer be kept.".formatted(lost.word()),
                    output);
            var request = new Requests.Abandon(lost.word(), cluster.context().operator(), confirmation.reason());
            Saved<GcView> saved = cluster.write(api -> api.abandonSite(request));
            output.printSaved(saved, GcCommand.format(saved.result()));
            return ExitCode.DONE;
        }
    }
}
