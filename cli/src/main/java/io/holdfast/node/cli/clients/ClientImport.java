package io.holdfast.node.cli.clients;

import com.google.common.collect.Lists;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.common.InputFiles;
import io.holdfast.common.config.ConfigException;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.CertificateApi;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.enrolment.AgentEnroller;
import io.holdfast.node.cli.enrolment.DedupDomainAssigner;
import io.holdfast.node.cli.enrolment.InvitationIssuer;
import io.holdfast.node.cli.enrolment.InviteExpiryOption;
import io.holdfast.node.cli.enrolment.JoinShellSnippet;
import io.holdfast.node.cli.enrolment.NewClientKeys;
import io.holdfast.node.cli.support.ChangeImpactPrinter;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JobCommandSupport;
import io.holdfast.node.init.AgentFolderCreator;
import io.holdfast.node.resourcefile.ApplyPlan;
import io.holdfast.node.resourcefile.ClientCsvFile;
import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.node.resourcefile.ResourceYamlFile;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.pki.Pem;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * {@code client add --from}: imports clients from a table. Validates all rows first, then writes and prints one batch at a time,
 * since a token can be shown only once. Existing clients are skipped, so it can be rerun. Single use.
 */
final class ClientImport {
    /** Certificates are requested concurrently because each waits for a disk write to the audit log. */
    private static final int MAX_CONCURRENT_REQUESTS = 8;

    /**
     * The options of the command.
     *
     * @param defaults values for empty cells, by field key
     * @param invite whether to print join commands even if every address has a port
     */
    record Options(
            Map<String, String> defaults,
            boolean invite,
            boolean dryRun,
            InviteExpiryOption validity,
            @Nullable Path clusterDir,
            @Nullable Path passphraseFile) {}

    /**
     * The JSON output.
     *
     * @param existing the clients in the file that already existed
     * @param agents the agent folders that were written
     */
    private record Done(List<String> added, List<String> existing, List<JoinShellSnippet> join, List<String> agents) {}

    /** The JSON output of a dry run. */
    private record Planned(List<String> wouldAdd, List<String> existing) {}

    private final ClusterClient cluster;
    private final CommandOutput output;
    private final Options options;
    private final Done result = new Done(new ArrayList<>(), new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    private final SecureRandom random = new SecureRandom();

    ClientImport(ClusterClient cluster, CommandOutput output, Options options) {
        this.cluster = cluster;
        this.output = output;
        this.options = options;
    }

    int run(Path file) throws IOException, ConfigException {
        List<ResourceYamlFile.Entry> rows =
                ClientCsvFile.parse(file.toString(), InputFiles.readTextOrStandardInput(file), output::note);
        new ResourceYamlFile(rows).warnings(file.toString()).forEach(output::note);
        List<ResourceView> resources = cluster.read(api -> api.resources(null));
        List<ResourceView> clients = findNewClients(file, rows, resources);
        if (clients.isEmpty()) {
            output.result(
                    options.dryRun() ? new Planned(List.of(), result.existing()) : result,
                    (rows.size() == 1 ? "Its client is" : "All " + CliFormat.count(rows.size()) + " clients are")
                            + " already present; nothing was changed.");
            return ExitCode.DONE;
        }
        for (List<ResourceView> batch : Lists.partition(clients, Requests.MOST_CHANGES / 10)) {
            ChangeImpactPrinter impact = ChangeImpactPrinter.of(cluster, new Requests.Changes(batch, List.of()));
            if (!impact.forecast().refused().isEmpty()) {
                throw CliException.refused(impact.formatRefusals().strip(), "No client was added. Correct that first.");
            }
            if (!impact.formatWarnings().isEmpty()) {
                output.note(impact.formatWarnings().strip());
            }
        }
        if (options.dryRun()) {
            List<String> names = clients.stream().map(ResourceView::name).toList();
            String clientLines =
                    names.stream().map(name -> "+ client " + name + "\n").collect(Collectors.joining());
            output.result(
                    new Planned(names, result.existing()),
                    "%s%s would be added; %s already present. Nothing was changed."
                            .formatted(
                                    clientLines,
                                    Counts.of(names.size(), "client"),
                                    CliFormat.count(result.existing().size())));
            return ExitCode.DONE;
        }
        clients = new DedupDomainAssigner(cluster, options.passphraseFile())
                .withOwnersDomains(
                        clients,
                        rows.stream()
                                .filter(row ->
                                        fieldsWithDefaults(row).containsKey(DedupDomainAssigner.DOMAIN_KEY_FIELD))
                                .map(ResourceYamlFile.Entry::name)
                                .collect(Collectors.toSet()));
        NewClientKeys keys = new NewClientKeys(cluster, clients, options.passphraseFile());
        boolean invites = options.invite()
                || rows.stream()
                        .anyMatch(row -> Endpoint.parse(fieldsWithDefaults(row).getOrDefault("address", row.name()))
                                .port()
                                .isEmpty());
        Saved<?> saved = addInBatches(
                clients,
                keys,
                invites ? Optional.of(new InvitationIssuer(cluster, options.validity())) : Optional.empty());
        String existingNote = result.existing().isEmpty()
                ? ". "
                : ", and "
                        + Counts.of(
                                result.existing().size(),
                                "that already existed is unchanged. ",
                                "that already existed are unchanged. ");
        String nextStep = invites
                ? "Each join command is a secret, and works once, until %s.\n"
                        .formatted(result.join().getFirst().until())
                : "Start each agent on its machine: holdfast agent --config FOLDER/agent.json\n";
        String summary = describeAdded() + existingNote + nextStep;
        output.note(summary + output.protectionLine(saved).strip());
        if (output.isJson()) {
            output.printSaved(saved.with(result), "");
        }
        return ExitCode.DONE;
    }

    private String describeAdded() {
        return Counts.of(result.added().size(), "client is", "clients are") + " added";
    }

    private Map<String, String> fieldsWithDefaults(ResourceYamlFile.Entry row) {
        Map<String, String> given = new HashMap<>(options.defaults());
        given.putAll(row.values());
        return given;
    }

    /**
     * Returns the clients in the file that do not exist yet.
     *
     * @throws ConfigException listing every invalid line
     */
    private List<ResourceView> findNewClients(
            Path file, List<ResourceYamlFile.Entry> rows, List<ResourceView> resources) throws ConfigException {
        Set<String> existingNames = resources.stream()
                .filter(r -> r.type().equals(Resource.Type.CLIENT.word()))
                .map(ResourceView::name)
                .collect(Collectors.toSet());
        List<ResourceYamlFile.Entry> entries = new ArrayList<>();
        for (ResourceYamlFile.Entry row : rows) {
            if (existingNames.contains(row.name())) {
                result.existing().add(row.name());
            } else {
                Map<String, String> words = ClientCommand.withDefaults(fieldsWithDefaults(row), row.name(), cluster);
                entries.add(new ResourceYamlFile.Entry(EditableResourceType.CLIENT, row.name(), words, "", row.line()));
            }
        }
        return ApplyPlan.of(file.toString(), new ResourceYamlFile(entries), resources, false, JobCommandSupport::newId)
                .changes()
                .stream()
                .map(change -> ResourceView.of(change.resource().toResource(), 0))
                .toList();
    }

    private Saved<?> addInBatches(List<ResourceView> clients, NewClientKeys keys, Optional<InvitationIssuer> issuer)
            throws IOException {
        Saved<?> saved = null;
        try (CommandOutput.Progress progress = output.progress()) {
            for (List<ResourceView> batch : Lists.partition(clients, InvitationIssuer.BATCH_SIZE)) {
                progress.show("Added "
                        + CliFormat.count(result.added().size())
                        + " of "
                        + Counts.of(clients.size(), "client"));
                try {
                    saved = issuer.isPresent()
                            ? invite(issuer.get(), batch, keys.generate(batch), progress)
                            : enrol(batch, keys.generate(batch), progress);
                } catch (ApiException | IOException | CliException e) {
                    progress.note(
                            "%s. Repeat this for the others. Any from %s to %s that are then reported as existing need: holdfast client enrol NAME"
                                    .formatted(
                                            describeAdded(),
                                            batch.getFirst().name(),
                                            batch.getLast().name()));
                    if (output.isJson() && !result.added().isEmpty()) {
                        output.result(result, "");
                    }
                    throw e;
                }
                batch.forEach(client -> result.added().add(client.name()));
            }
        }
        return Objects.requireNonNull(saved);
    }

    private Saved<?> invite(
            InvitationIssuer issuer,
            List<ResourceView> clients,
            Map<UUID, ClientKeys> keys,
            CommandOutput.Progress progress)
            throws IOException {
        Saved<List<JoinShellSnippet>> saved = issuer.inviteAll(clients, keys, List.of(Site.LOCAL, Site.DR));
        printCsv(progress, JoinShellSnippet.CSV_HEADER, saved.result().stream().map(JoinShellSnippet::csvRow));
        result.join().addAll(saved.result());
        return saved;
    }

    private Saved<?> enrol(List<ResourceView> clients, Map<UUID, ClientKeys> keys, CommandOutput.Progress progress)
            throws IOException {
        AgentFolderCreator enrolment = new AgentFolderCreator(
                Objects.requireNonNullElse(
                        options.clusterDir(), cluster.context().clusterDir()),
                cluster.identity().root(),
                random);
        Instant now = InstantSource.system().instant();
        List<AgentFolderCreator.Agents> all = new ArrayList<>();
        List<ResourceView> writes = new ArrayList<>();
        Saved<?> saved;
        try {
            for (ResourceView client : clients) {
                all.add(enrolment.createFolders(
                        client.id(), ClientResource.of(client.toResource()), AgentEnroller.dialInEndpoints(cluster)));
                all.getLast().saveClientKeys(Objects.requireNonNull(keys.get(client.id())));
                writes.add(ResourceView.of(all.getLast().addKeysTo(client.toResource(), now), 0));
            }
            saved = cluster.putAll(writes);
        } catch (ApiException | IOException e) {
            // The folders are useless without certificates; 'client enrol' creates new ones.
            for (AgentFolderCreator.Agents agents : all) {
                agents.deleteFolders();
            }
            throw e;
        }
        List<CertificateApi.AgentToCertify> wanted = all.stream()
                .flatMap(agents -> agents.certificateRequests().stream())
                .toList();
        List<String> chains = cluster.poll(api -> wanted.stream()
                .gather(Gatherers.mapConcurrent(MAX_CONCURRENT_REQUESTS, api::certifyAgent))
                .toList());
        for (AgentFolderCreator.Agents agents : all) {
            agents.certify((id, site) ->
                    Pem.certificates(chains.get(wanted.indexOf(new CertificateApi.AgentToCertify(id, site.word())))));
        }
        List<String> folders = all.stream()
                .flatMap(agents -> agents.folders().stream())
                .map(Path::toString)
                .toList();
        printCsv(progress, "folder", folders.stream().map(ClientImport::quoteCell));
        result.agents().addAll(folders);
        return saved;
    }

    /** Prints CSV rows, preceded by the header in the first batch. */
    private void printCsv(CommandOutput.Progress progress, String header, Stream<String> rows) {
        if (!output.isJson()) {
            progress.close();
            output.result(
                    result,
                    rows.collect(Collectors.joining("\n", result.added().isEmpty() ? header + "\n" : "", "\n")));
        }
    }

    private static String quoteCell(String cell) {
        return '"' + cell.replace("\"", "\"\"") + '"';
    }
}
