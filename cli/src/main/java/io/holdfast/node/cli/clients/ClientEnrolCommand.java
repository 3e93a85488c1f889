package io.holdfast.node.cli.clients;

import com.google.common.collect.Lists;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.common.InputFiles;
import io.holdfast.node.api.Counts;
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
import io.holdfast.node.cli.support.Passphrase;
import io.holdfast.node.cli.support.ResourceLookup;
import io.holdfast.node.cli.support.RevokeSupport;
import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.tls.RevocationLookup;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Invites new agents of existing clients. */
@Command(
        name = "enrol",
        description = {
            "Issue new join commands and a new secret for a client, after a revocation or an expired invitation. Once a new agent has joined, the one before it gets no job.",
            "With --site or --dr-address: for one agent only; the other is unaffected.",
            "Needs the passphrase, unless no agent of the client has ever joined and it has no backups."
        },
        footer = {
            "",
            "Example: holdfast client enrol crit --passphrase-file passphrase.txt",
            "         holdfast client enrol db1 --dr-address db1.dr.example",
            "         holdfast client enrol --from names.txt --valid 1d > lines.csv"
        })
final class ClientEnrolCommand extends ApiCommand {
    @Parameters(index = "0", paramLabel = "CLIENT", description = "Its name or id.")
    private String name = "";

    @Option(
            names = "--cluster-dir",
            paramLabel = "DIR",
            description = "Where the folders are made. Default: from the context.")
    private @Nullable Path clusterDir;

    @Option(
            names = "--passphrase-file",
            paramLabel = "FILE",
            description = "First line: the passphrase that opens the data key. Default: ask.")
    private @Nullable Path passphraseFile;

    @Option(names = "--site", paramLabel = "SITE", description = "Only its agent at local, or at dr.")
    private @Nullable String site;

    @Option(
            names = "--dr-address",
            paramLabel = "HOST[:PORT]",
            description = "Add a stand-in (its replacement at DR) at this address.")
    private @Nullable String drAddress;

    @Option(
            names = "--folder",
            description = "Write the folders of all its agents here, instead of printing join commands.")
    private boolean writeFolders;

    @Mixin
    private InviteExpiryOption validity = new InviteExpiryOption();

    // Only with "help" does picocli let the required CLIENT be left out.
    @SuppressWarnings("deprecation")
    @Option(
            names = "--from",
            paramLabel = "FILE",
            help = true,
            description =
                    "Enrol all clients that a file names, one per line, instead of CLIENT. Prints the join commands as CSV.")
    private @Nullable Path namesFile;

    /** The JSON output of {@code --from}. */
    private record Invited(List<JoinShellSnippet> join) {}

    @Override
    public int run(ClusterClient cluster, CommandOutput output) throws IOException {
        Optional<Site> only = selectedSite();
        List<Site> sites = only.map(List::of).orElse(List.of(Site.LOCAL, Site.DR));
        if (namesFile != null) {
            List<ResourceView> clients = readClients(cluster, namesFile);
            InvitationIssuer issuer = new InvitationIssuer(cluster, validity);
            inviteAll(issuer, clients, keysOf(cluster, clients, only, output), sites, output);
            return ExitCode.DONE;
        }
        ResourceView client = ResourceLookup.requireClient(cluster, name);
        if (drAddress != null) {
            client = client.with("drAddress", EditableResourceType.withAgentPort(drAddress));
        }
        ClientKeys keys = Objects.requireNonNull(
                keysOf(cluster, List.of(client), only, output).get(client.id()));
        if (!writeFolders) {
            Saved<InvitationIssuer.Agents> invited =
                    new InvitationIssuer(cluster, validity).inviteAgents(client, keys, sites);
            output.printSaved(
                    invited,
                    invited.result().text()
                            + (invited.result().join().size() > 1
                                    ? "Run both: an agent with the old secret cannot read what the other backs up with the new one.\n"
                                    : ""));
            return ExitCode.DONE;
        }
        AgentEnroller.Enrolled enrolled = AgentEnroller.enrol(cluster, clusterDir, client, keys);
        output.printSaved(
                enrolled.stored()
                        .with(enrolled.folders().stream().map(Path::toString).toList()),
                "Client " + client.name() + " is re-enrolled. " + AgentEnroller.startInstructions(enrolled.folders()));
        return ExitCode.DONE;
    }

    /** Returns the single site that the options select; empty for both. */
    private Optional<Site> selectedSite() {
        if (site == null && drAddress == null) {
            return Optional.empty();
        }
        Site one = site == null ? Site.DR : Site.ofWord(site);
        if (writeFolders || one == Site.WITNESS || (one == Site.LOCAL && drAddress != null)) {
            throw CliException.usage(
                    "These options cannot be combined.",
                    "Give one of --site local, --site dr, --dr-address and --folder.");
        }
        return Optional.of(one);
    }

    private List<ResourceView> readClients(ClusterClient cluster, Path file) throws IOException {
        if (!name.isEmpty() || drAddress != null || writeFolders) {
            throw CliException.usage(
                    "--from cannot be combined with CLIENT, --dr-address or --folder.",
                    "Use those for one client at a time.");
        }
        List<String> names = InputFiles.readTextOrStandardInput(file)
                .lines()
                .map(String::strip)
                .filter(line -> !line.isEmpty())
                .distinct()
                .toList();
        if (names.isEmpty()) {
            throw CliException.usage(file + " names no client.", "Write one name per line.");
        }
        Map<String, ResourceView> known = new HashMap<>();
        cluster.resources(Resource.Type.CLIENT).forEach(client -> known.put(client.name(), client));
        List<String> unknown =
                names.stream().filter(one -> !known.containsKey(one)).toList();
        if (!unknown.isEmpty()) {
            throw CliException.failed(
                    "There is no client %s; none was enrolled.".formatted(CliFormat.names(unknown)),
                    "Write one name per line. See: holdfast client list");
        }
        return names.stream().map(one -> Objects.requireNonNull(known.get(one))).toList();
    }

    /** Returns the keys for the clients' new agents, by client id. Asks for the passphrase at most once. */
    private Map<UUID, ClientKeys> keysOf(
            ClusterClient cluster, List<ResourceView> clients, Optional<Site> only, CommandOutput output)
            throws IOException {
        if (only.isPresent()) {
            RevocationLookup revocations = RevokeSupport.fetchRevocations(cluster);
            clients.forEach(client -> requireEnrollableAt(only.get(), client.toResource(), revocations));
        }
        ExistingClientKeys existing = new ExistingClientKeys(cluster);
        Map<UUID, ClientKeys> keys = new HashMap<>();
        List<Resource> locked = new ArrayList<>();
        for (ResourceView view : clients) {
            Resource client = view.toResource();
            boolean invitesAllAgents =
                    only.isEmpty() || ClientResource.of(client).drAddress().isEmpty();
            Optional<ClientKeys> unused =
                    passphraseFile == null && invitesAllAgents ? existing.replaceIfUnused(client) : Optional.empty();
            unused.ifPresentOrElse(fresh -> keys.put(client.id(), fresh), () -> locked.add(client));
        }
        if (locked.isEmpty()) {
            return keys;
        }
        if (namesFile != null && passphraseFile == null) {
            output.note("The passphrase must open the keys of "
                    + CliFormat.names(locked.stream().map(Resource::name).toList())
                    + ".");
        }
        String consequence = namesFile == null
                ? "client " + clients.getFirst().name() + " was not enrolled"
                : "no client was enrolled";
        try (Passphrase passphrase = Passphrase.read(passphraseFile)) {
            keys.putAll(existing.unlock(locked, passphrase.chars(), only.isEmpty(), consequence));
        }
        return keys;
    }

    private static void requireEnrollableAt(Site site, Resource client, RevocationLookup revocations) {
        if (site == Site.DR && ClientResource.of(client).drAddress().isEmpty()) {
            throw CliException.usage(
                    "Client " + client.name() + " has no address at DR.", "Give it one with --dr-address.");
        }
        if (RevokeSupport.isRevoked(revocations, client)) {
            throw CliException.refused(
                    "Client " + client.name() + " was revoked: its secret may be compromised.",
                    "Give all its agents a new one: holdfast client enrol " + client.name());
        }
    }

    private static void inviteAll(
            InvitationIssuer issuer,
            List<ResourceView> clients,
            Map<UUID, ClientKeys> keys,
            List<Site> sites,
            CommandOutput output)
            throws IOException {
        List<JoinShellSnippet> join = new ArrayList<>();
        List<Saved<?>> saved = new ArrayList<>();
        try (CommandOutput.Progress progress = output.progress()) {
            for (List<ResourceView> batch : Lists.partition(clients, InvitationIssuer.BATCH_SIZE)) {
                progress.show("Invited %s of %s clients"
                        .formatted(saved.size() * InvitationIssuer.BATCH_SIZE, clients.size()));
                Saved<List<JoinShellSnippet>> invited = issuer.inviteAll(batch, keys, sites);
                saved.add(invited);
                join.addAll(invited.result());
            }
        }
        // Printed at the end: after a failure, a repeat replaces the invitations of the earlier
        // batches anyway.
        List<String> rows = join.stream().map(JoinShellSnippet::csvRow).toList();
        output.result(
                saved.getLast().with(new Invited(join)), JoinShellSnippet.CSV_HEADER + "\n" + String.join("\n", rows));
        output.note("%s invited. Each join command is a secret, and works once, until %s.\n%s"
                .formatted(
                        Counts.of(join.size(), "agent is", "agents are"),
                        join.getFirst().until(),
                        output.protectionLine(saved.getLast()).strip()));
    }
}
