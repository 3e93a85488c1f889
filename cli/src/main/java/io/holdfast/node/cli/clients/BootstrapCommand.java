package io.holdfast.node.cli.clients;

import io.holdfast.chunk.ClientKeys;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.enrolment.AgentEnroller;
import io.holdfast.node.cli.enrolment.ExistingClientKeys;
import io.holdfast.node.cli.enrolment.InvitationIssuer;
import io.holdfast.node.cli.enrolment.InviteExpiryOption;
import io.holdfast.node.cli.enrolment.JoinShellSnippet;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.ResourceFieldOptions;
import io.holdfast.node.cli.support.RevokeSupport;
import io.holdfast.node.init.Invitation;
import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.node.resourcefile.ResourceField;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Creates a single file that sets up a machine as a client. */
@Command(
        name = "bootstrap",
        description = "Build a self-contained agent installer for a client.",
        subcommands = {BootstrapCommand.Build.class},
        footer = {"", "Example: holdfast bootstrap build db1 --source /srv --out db1.run"})
public final class BootstrapCommand {
    /** Adds the client fields as options of {@code bootstrap build}, if the command tree contains it. */
    public static void addFields(CommandLine holdfast) {
        Optional.ofNullable(holdfast.getSubcommands().get("bootstrap"))
                .map(group -> group.getSubcommands().get("build"))
                .ifPresent(build -> ResourceFieldOptions.add(
                        build.getCommandSpec(),
                        EditableResourceType.CLIENT,
                        true,
                        EditableResourceType.CLIENT.fields().stream()
                                .map(ResourceField::key)
                                .collect(Collectors.toSet())));
    }

    @Command(
            name = "build",
            description = {
                "Write one executable with the agent, its runtime and a one-time token. The machine needs no Java. Methods, and newer agents, arrive by push.",
                "With --source it adds the client, as 'client add' does. For a client that has joined before, it asks for the passphrase.",
                "A stand-in (the client's replacement at DR) gets a file of its own, with '-dr' in its name."
            },
            footer = {
                "",
                "Example: holdfast bootstrap build db1 --source /etc --source /srv",
                "         holdfast bootstrap build db1 --out db1.run"
            })
    static final class Build extends ApiCommand {
        @Parameters(
                index = "0",
                paramLabel = "CLIENT",
                description = "Its name; also its host, unless --address is given.")
        private String name = "";

        @Option(names = "--out", paramLabel = "FILE", description = "Default: CLIENT.run, here.")
        private @Nullable Path outputFile;

        @Option(
                names = "--agent",
                paramLabel = "FILE",
                description = "The agent's archive. Default: that of this installation.")
        private @Nullable Path agentArchive;

        @Option(
                names = "--passphrase-file",
                paramLabel = "FILE",
                description = "First line: the passphrase, where it is needed. Default: ask.")
        private @Nullable Path passphraseFile;

        @Mixin
        private InviteExpiryOption validity = new InviteExpiryOption();

        private record Built(String file, String invitation, long bytes, String until) {}

        @Override
        public int run(ClusterClient cluster, CommandOutput output) throws IOException {
            Path archive = findAgentArchive();
            boolean isNew = !ResourceFieldOptions.givenFields(spec, EditableResourceType.CLIENT)
                    .isEmpty();
            ClientCommand.ClientWithKeys client = isNew
                    ? ClientCommand.Add.prepareClient(cluster, spec, name, false, passphraseFile)
                    : existingClient(cluster);
            List<Path> files =
                    installerPaths(outputFile, ClientResource.of(client.view().toResource()));
            List<Path> unfinished = new ArrayList<>();
            try {
                for (Path file : files) {
                    unfinished.add(createExecutable(file)); // before the cluster state is changed
                }
                Saved<InvitationIssuer.Agents> invited = new InvitationIssuer(cluster, validity)
                        .inviteAgents(client.view(), client.keys(), List.of(Site.LOCAL, Site.DR));
                List<Built> built = new ArrayList<>();
                StringBuilder text = new StringBuilder(isNew ? "Client " + name + " is added.\n" : "");
                for (JoinShellSnippet line : invited.result().join()) {
                    Path file = files.get(built.size());
                    line.writeBootstrap(archive, file);
                    unfinished.remove(file);
                    built.add(new Built(file.toString(), line.invitation(), Files.size(file), line.until()));
                    text.append("Wrote %s (%s). Run it on %s. It is a secret, and works once, until %s.\n"
                            .formatted(file, CliFormat.bytes(Files.size(file)), line.where(), line.until()));
                }
                output.printSaved(invited.with(built), text.toString());
                return ExitCode.DONE;
            } finally {
                for (Path file : unfinished) {
                    Files.deleteIfExists(file);
                }
            }
        }

        private Path findAgentArchive() throws IOException {
            Path archive = Optional.ofNullable(agentArchive)
                    .or(Invitation::agentArchive)
                    .orElseThrow(
                            () -> CliException.usage(
                                    "This installation has no agent archive; nothing was done.",
                                    "In a checkout, run ops/package, and give: --agent target/package/holdfast-agent-linux-x64.tar.gz"));
            try (InputStream _ = new GZIPInputStream(Files.newInputStream(archive))) {
                return archive;
            } catch (ZipException | EOFException e) {
                throw CliException.usage(
                        archive + " is not an agent archive; nothing was done.",
                        "Name a file holdfast-agent-linux-x64.tar.gz.");
            }
        }

        /** Loads an existing client without affecting its running agents. Only a revoked client, or one that never joined, gets a new secret. */
        private ClientCommand.ClientWithKeys existingClient(ClusterClient cluster) throws IOException {
            ResourceView view = cluster.findResource(Resource.Type.CLIENT, name)
                    .orElseThrow(() -> CliException.failed(
                            "There is no client " + name + ".", "To add it, specify what to back up: --source /srv"));
            Resource client = view.toResource();
            Optional<ClientKeys> unused =
                    passphraseFile == null ? new ExistingClientKeys(cluster).replaceIfUnused(client) : Optional.empty();
            return new ClientCommand.ClientWithKeys(
                    view,
                    unused.isPresent()
                            ? unused.get()
                            : AgentEnroller.keysFromPassphrase(
                                    cluster, client, passphraseFile, RevokeSupport.isRevoked(cluster, client)));
        }
    }

    /** Returns the installer paths: the client's own, then its stand-in's, if any. */
    private static List<Path> installerPaths(@Nullable Path outputFile, ClientResource client) {
        Path own = outputFile != null ? outputFile : Path.of(client.name() + ".run");
        String standIn = String.valueOf(own.getFileName()).replaceFirst("(\\.run)?$", "-dr$1");
        return client.drAddress().isPresent() ? List.of(own, own.resolveSibling(standIn)) : List.of(own);
    }

    private static Path createExecutable(Path file) throws IOException {
        try {
            return Files.createFile(
                    file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        } catch (FileAlreadyExistsException e) {
            throw CliException.failed(
                    file + " already exists; nothing was done.", "Delete it, or name another with --out.");
        }
    }
}
