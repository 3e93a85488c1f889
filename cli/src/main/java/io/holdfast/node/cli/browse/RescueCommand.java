package io.holdfast.node.cli.browse;

import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.tree.FileContent;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.RestorePointApi.Unclean;
import io.holdfast.node.cli.enrolment.AgentEnroller;
import io.holdfast.node.cli.enrolment.InvitationIssuer;
import io.holdfast.node.cli.enrolment.InviteExpiryOption;
import io.holdfast.node.cli.enrolment.JoinShellSnippet;
import io.holdfast.node.cli.selection.BackupSelection;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JobCommandSupport;
import io.holdfast.node.cli.support.ResourceLookup;
import io.holdfast.node.cli.support.RevokeSupport;
import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Restores a whole system onto empty disks: writes its rescue image, invites the machine that boots it, and starts the restore. */
@Command(
        name = "rescue",
        description = {
            "Restore a whole system onto empty disks, at the active site. The client must have been backed up with --system.",
            "Boot the image on the new machine, paste the printed line there, and confirm the disk. It needs the passphrase."
        },
        footer = {
            "",
            "Example: holdfast rescue web1 --output web1.iso",
            "         holdfast rescue web1 --output web1.iso --address 10.50.4.22 --last-clean",
            "         holdfast rescue web1 --output web1.iso --image-only"
        })
public final class RescueCommand extends ApiCommand {
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    @Parameters(
            index = "0",
            paramLabel = "CLIENT",
            description = "Its name, for its newest backup; or the id of a backup.")
    private String name = "";

    @Option(
            names = "--output",
            paramLabel = "FILE",
            description = "Write the backup's rescue image here. Omit it if you have that image.")
    private @Nullable Path imageFile;

    @Option(names = "--image-only", description = "Only write the image.")
    private boolean imageOnly;

    @Option(
            names = "--address",
            paramLabel = "HOST[:PORT]",
            description = "The new machine's address. Default: the client's address at the active site.")
    private @Nullable String address;

    @Option(names = "--at", paramLabel = "TIME", description = BackupReadCommand.AT_HELP)
    private @Nullable String at;

    @Option(
            names = "--last-clean",
            description = "After ransomware: use the newest backup that is neither suspect nor bad.")
    private boolean lastClean;

    @Option(
            names = "--no-wait",
            description = "Do not wait for the machine. Print the command that starts the restore once it has joined.")
    private boolean noWait;

    @Option(names = "--passphrase-file", paramLabel = "FILE", description = "First line: the passphrase. Default: ask.")
    private @Nullable Path passphraseFile;

    @Mixin
    private InviteExpiryOption validity = new InviteExpiryOption();

    /** The result of {@code --json}; each part is null if the options stop before it. */
    record Rescue(
            UUID backup,
            @Nullable String image,
            @Nullable JoinShellSnippet join,
            @Nullable JobView restore) {}

    @Override
    public int run(ClusterClient cluster, CommandOutput output) throws Exception {
        requireUsableOptions();
        BackupSelection choice = select(cluster);
        PieceView backup = choice.piece();
        choice.print(output);
        Optional<String> gaps = backup.facts().folderGaps();
        if (gaps.isPresent() && choice.isNamedByClient(name)) {
            throw CliException.refused(
                    "Refused: that backup " + gaps.get() + ". Nothing was restored.",
                    "To use it anyway, name it: holdfast rescue %s --output FILE. For an older one, add --at TIME."
                            .formatted(backup.piece()));
        }
        gaps.ifPresent(text -> output.note("That backup " + text + "."));
        ResourceView client =
                ResourceLookup.requireClient(cluster, backup.client().toString());
        String image = imageFile == null ? null : imageFile.toAbsolutePath().toString();
        JoinShellSnippet join;
        try (BackupReader reader = new BackupReader(new ClusterBackups(connect()), passphraseFile, null)) {
            if (imageOnly) {
                writeImage(reader, choice, output);
                output.result(new Rescue(backup.piece(), image, null, null), "");
                return ExitCode.DONE;
            }
            Site site = activeSite(cluster);
            ResourceView placed = atSite(cluster, client, site);
            writeImage(reader, choice, output);
            join = invite(cluster, placed, site, reader.passphrase());
        }
        String restore = "holdfast restore " + backup.piece() + ":" + ClientResource.RESCUE_SOURCE;
        String steps = "Boot the image, and log in as root. " + join.text();
        if (noWait) {
            output.result(new Rescue(backup.piece(), image, join, null), steps + "Once it has joined, run: " + restore);
            return ExitCode.DONE;
        }
        output.note(steps + "Waiting for it to join. If you stop waiting, run this later: " + restore);
        awaitJoin(cluster, join);
        JobView job = JobCommandSupport.await(cluster, start(cluster, choice), output);
        output.result(new Rescue(backup.piece(), image, join, job), JobCommandSupport.formatDetails(job));
        return JobCommandSupport.exitCode(job);
    }

    private void requireUsableOptions() {
        if (imageOnly && (imageFile == null || address != null || noWait)) {
            throw CliException.usage(
                    "--image-only needs --output, and takes neither --address nor --no-wait.",
                    "Write: holdfast rescue " + name + " --output FILE --image-only");
        }
        if (imageFile != null
                && (Files.exists(imageFile)
                        || !Files.isDirectory(imageFile.toAbsolutePath().resolveSibling("")))) {
            throw CliException.usage(
                    imageFile
                            + (Files.exists(imageFile) ? " exists" : " is not in a folder that exists")
                            + "; nothing was written.",
                    "Name a new file, or omit --output if you have this backup's image.");
        }
    }

    private BackupSelection select(ClusterClient cluster) {
        PieceView any = BackupSelection.find(cluster, name, at).piece();
        boolean isClient = ResourceLookup.findClient(cluster, name).isPresent();
        String source = ClientResource.RESCUE_SOURCE;
        if (isClient
                ? BackupSelection.containing(cluster, any.client(), source).isEmpty()
                : !any.sources().contains(source)) {
            throw CliException.failed(
                    (isClient ? "No backup of %s has a" : "Backup %s has no").formatted(name) + " rescue image.",
                    "Install the system yourself, and restore its files. For later backups: holdfast client set %s --system"
                            .formatted(any.clientName()));
        }
        BackupSelection choice =
                BackupSelection.find(cluster, name + ":" + source, at, lastClean ? Unclean.SKIP : Unclean.REFUSE);
        if (choice.piece().lacks().contains(source)) {
            throw CliException.failed(
                    "The rescue image of backup %s could not be built."
                            .formatted(choice.piece().piece()),
                    "Choose another backup; see: holdfast backups --client " + any.clientName());
        }
        return choice;
    }

    private static Site activeSite(ClusterClient cluster) {
        return Site.ofWord(cluster.readNewest(true, api -> api.status()).activeSite());
    }

    /** Returns the client with the new machine's address. */
    private ResourceView atSite(ClusterClient cluster, ResourceView client, Site site) {
        if (RevokeSupport.isRevoked(cluster, client.toResource())) {
            throw CliException.refused(
                    "Client " + client.name() + " was revoked: its secret may be compromised.",
                    "Give it a new one first, without running the join commands: holdfast client enrol "
                            + client.name());
        }
        ClientResource view = ClientResource.of(client.toResource());
        boolean isStandIn = site == Site.DR && !view.isAtNeitherSite();
        if (address != null) {
            ResourceView moved =
                    client.with(isStandIn ? "drAddress" : "address", EditableResourceType.withAgentPort(address));
            var _ = ClientResource.of(moved.toResource());
            return moved;
        }
        if (isStandIn && view.drAddress().isEmpty()) {
            throw CliException.usage(
                    "DR is active, and client " + client.name() + " has no address there.",
                    "Name the new machine's: --address HOST");
        }
        return client;
    }

    private void writeImage(BackupReader reader, BackupSelection choice, CommandOutput output) throws IOException {
        if (imageFile == null) {
            return;
        }
        PieceReader piece = reader.open(choice.piece());
        ManifestEntry image = piece.entry(choice.path() + "/" + ClientResource.RESCUE_IMAGE)
                .orElseThrow(() -> BackupReadCommand.notInBackup(choice));
        output.note("Writing %s (%s).".formatted(imageFile, CliFormat.bytes(image.size())));
        Path draft = Files.createTempFile(imageFile.toAbsolutePath().resolveSibling(""), ".rescue-", ".part");
        draft.toFile().deleteOnExit();
        try (FileChannel out = FileChannel.open(draft, StandardOpenOption.WRITE)) {
            new FileContent(piece, image).copyTo(Channels.newOutputStream(out));
            out.force(true);
        }
        Files.move(draft, imageFile, StandardCopyOption.ATOMIC_MOVE);
    }

    private JoinShellSnippet invite(ClusterClient cluster, ResourceView client, Site active, char[] passphrase)
            throws IOException {
        Resource resource = client.toResource();
        Site site = ClientResource.of(resource).drAddress().isPresent() ? active : Site.LOCAL;
        JoinShellSnippet join = new InvitationIssuer(cluster, validity)
                .inviteAgents(
                        client,
                        AgentEnroller.unlockKeys(cluster, resource, passphrase, false, "nothing was restored"),
                        List.of(site))
                .result()
                .join()
                .getFirst();
        return new JoinShellSnippet(
                join.invitation(), join.where(), join.line() + " && rear recover", join.token(), join.until());
    }

    /** An invitation is removed when its agent has started. */
    private static void awaitJoin(ClusterClient cluster, JoinShellSnippet join) throws InterruptedException {
        while (cluster.findResource(Resource.Type.INVITATION, join.invitation()).isPresent()) {
            if (Instant.now().isAfter(Instant.parse(join.until()))) {
                throw CliException.failed(
                        "No machine has joined before the line expired.", "Repeat this command, without --output.");
            }
            Thread.sleep(POLL_INTERVAL);
        }
    }

    private static JobView start(ClusterClient cluster, BackupSelection choice) {
        UUID id = JobCommandSupport.newId();
        var request = new Requests.Restore(
                choice.piece().piece(),
                choice.piece().client().toString(),
                ClientResource.RESCUE_SOURCE,
                choice.path(),
                List.of(),
                null,
                false,
                false,
                id,
                null,
                false,
                false,
                null);
        return JobCommandSupport.start(cluster, id, api -> api.startRestore(request));
    }
}
