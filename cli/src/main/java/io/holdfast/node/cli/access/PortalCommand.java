package io.holdfast.node.cli.access;

import io.holdfast.common.DurableFile;
import io.holdfast.common.UnreadableFileExplainer;
import io.holdfast.common.config.PortalConfig;
import io.holdfast.common.config.PortalRunner;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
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
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.OperatorContext;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Resource;
import io.holdfast.transport.pki.LegacyIdentityDetector;
import io.holdfast.transport.pki.MemberCredentials;
import io.holdfast.transport.tls.PeerIdentity;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Commands to run and manage the data owners' portals. */
@Command(
        name = "portal",
        description = "Run the data owners' portal until it is stopped (SIGTERM).",
        subcommands = {PortalCommand.Add.class, PortalCommand.Listing.class, PortalCommand.Revoke.class},
        footer = {"", "Example: holdfast portal --config /srv/holdfast-portal/portal.yml"})
public final class PortalCommand implements Callable<Integer> {
    private static final String ADDRESS_KEY = "address";
    private static final String EXPIRY_KEY = "until";

    @Option(names = "--config", paramLabel = "FILE", description = "The portal.yml that 'portal add' wrote.")
    private @Nullable Path config;

    @Override
    public Integer call() throws Exception {
        if (config == null) {
            throw CliException.usage(
                    "Which portal? Name its configuration with --config.", "To create one: holdfast portal add --help");
        }
        UnreadableFileExplainer.requireReadable(config);
        PortalConfig read = PortalConfig.load(config);
        LegacyIdentityDetector.requireNotLegacy(read.identity(), "The identity " + read.identity());
        ServiceLoader.load(PortalRunner.class)
                .findFirst()
                .orElseThrow(() -> CliException.failed(
                        "The portal's program is not on the class path.",
                        "Start it with the script, and give --config first."))
                .run(read);
        return ExitCode.DONE;
    }

    static String urlOf(ResourceView portal) {
        return "https://" + portal.info().get(ADDRESS_KEY);
    }

    static List<String> urls(ClusterClient cluster) {
        return cluster.resources(Resource.Type.PORTAL).stream()
                .map(PortalCommand::urlOf)
                .toList();
    }

    /** Returns the URL given to data owners: that of the first portal by name. */
    static String defaultUrl(ClusterClient cluster) {
        return cluster.resources(Resource.Type.PORTAL).stream()
                .findFirst()
                .map(PortalCommand::urlOf)
                .orElseThrow(() -> CliException.failed(
                        "A data owner signs in at a portal, and there is none; nothing was done.",
                        "Create one first: holdfast portal add --help"));
    }

    @Command(
            name = "add",
            description =
                    "Create the folder of a portal: its key, its certificate for two years, and portal.yml. Needs the passphrase.",
            footer = {"", "Example: holdfast portal add main --address backups.acme.example --folder portal"})
    static final class Add extends ApiCommand {
        @Parameters(
                index = "0",
                paramLabel = "NAME",
                description = "The portal's name. Links for new owners point to the first portal by name.")
        private String name = "";

        @Option(
                names = "--address",
                required = true,
                paramLabel = "HOST[:PORT]",
                description = "Where browsers reach it; no node's host. Default port: 8686.")
        private String address = "";

        @Option(
                names = "--folder",
                required = true,
                paramLabel = "DIR",
                description = "A new folder, to be copied to that host.")
        private @Nullable Path folder;

        @Option(
                names = "--renew",
                description =
                        "Renew an existing portal's certificate: replace its identity folder with the new one, then restart it.")
        private boolean renew;

        @Mixin
        private MemberCaOptions caOptions = new MemberCaOptions();

        @Override
        public int run(ClusterClient cluster, CommandOutput output) throws IOException {
            Endpoint given = Endpoint.parse(address);
            Endpoint at = Endpoint.of(given.host(), given.port().orElse(PortalConfig.DEFAULT_PORT));
            Path home = Objects.requireNonNull(folder);
            List<Endpoint> nodes = cluster.context().nodes().stream()
                    .map(OperatorContext.Node::rest)
                    .toList();
            if (nodes.stream().anyMatch(node -> node.host().equalsIgnoreCase(at.host()))) {
                throw CliException.usage(
                        at.host()
                                + " is a node's host: browsers would send this portal the cookies of that node's console.",
                        "Give the portal a name or an address of its own.");
            }
            Optional<ResourceView> old = cluster.findResource(Resource.Type.PORTAL, name);
            if (old.isEmpty() && renew) {
                throw CliException.notListed("portal", name);
            }
            if (old.isPresent() && !renew) {
                throw CliException.failed(
                        "Portal " + name + " already exists.",
                        "Choose another name. For a new certificate, add --renew.");
            }
            if (ClusterFolderLayout.isOccupied(home)) {
                throw CliException.usage("Folder " + home + " is not empty.", "Name a new one with --folder.");
            }
            MemberCredentials own = caOptions
                    .open(cluster)
                    .enrol(
                            PeerIdentity.PORTAL_ROLE,
                            name,
                            RevokeSupport.validityStart(cluster, PeerIdentity.PORTAL_ROLE + "/" + name),
                            ClusterFolderCreator.MEMBER_VALIDITY,
                            List.of(at.host()));
            Map<String, String> info = Map.of(
                    ADDRESS_KEY,
                    at.toString(),
                    EXPIRY_KEY,
                    own.chain().getFirst().getNotAfter().toInstant().toString());
            ResourceView listed = new ResourceView(
                    old.map(ResourceView::id).orElseGet(JobCommandSupport::newId),
                    -1,
                    "",
                    "",
                    name,
                    Resource.Type.PORTAL.word(),
                    info,
                    null,
                    Map.of());
            // Register the portal before writing its key, so that it can always be revoked.
            Saved<ResourceView> saved = cluster.put(listed);
            Path file = home.resolve("portal.yml");
            own.save(home.resolve("identity"));
            DurableFile.write(file, PortalConfig.initialYaml(at, nodes).getBytes(StandardCharsets.UTF_8));
            String folderStep = renew
                    ? "Replace its old identity with " + home.resolve("identity")
                    : "Copy its folder to that host";
            output.printSaved(
                    saved.with(new TreeMap<>(
                            Map.of("portal", name, ADDRESS_KEY, urlOf(listed), "config", file.toString()))),
                    "Portal %s is created, for %s. %s, and start it there: holdfast portal --config %s\n"
                            .formatted(name, urlOf(listed), folderStep, file));
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "list",
            description = "List the portals.",
            footer = {"", "Example: holdfast portal list --json"})
    static final class Listing extends ApiCommand {
        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            List<ResourceView> all = cluster.resources(Resource.Type.PORTAL);
            CliFormat.Table table = new CliFormat.Table("PORTAL", "ADDRESS", "CERTIFICATE UNTIL");
            all.forEach(p -> table.row(p.name(), urlOf(p), p.info().getOrDefault(EXPIRY_KEY, "-")));
            output.result(all, all.isEmpty() ? "None yet." : table.toString());
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "revoke",
            description = "Refuse a portal from now on, at both sites.",
            footer = {"", "Example: holdfast portal revoke main --reason 'its machine was broken into'"})
    static final class Revoke extends ApiCommand {
        @Parameters(index = "0", paramLabel = "NAME", description = "See: holdfast portal list.")
        private String name = "";

        @Mixin
        private ConfirmationOptions confirmation = new ConfirmationOptions();

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            ResourceView portal = cluster.findResource(Resource.Type.PORTAL, name)
                    .orElseThrow(() -> CliException.notListed("portal", name));
            confirmation.require(cluster, "Portal " + name + " will be refused by every node, forever.", output);
            var _ = RevokeSupport.revoke(
                    cluster, List.of(PeerIdentity.PORTAL_ROLE + "/" + name), confirmation.reason());
            output.printSaved(
                    cluster.write(api -> api.deleteResource(portal.id())),
                    "Portal %s is revoked. If it was compromised, so are the passwords typed there: holdfast user set NAME --reset"
                            .formatted(name));
            return ExitCode.DONE;
        }
    }
}
