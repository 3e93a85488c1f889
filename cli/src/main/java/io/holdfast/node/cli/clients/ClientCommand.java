package io.holdfast.node.cli.clients;

import io.holdfast.chunk.ClientKeys;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.enrolment.AgentEnroller;
import io.holdfast.node.cli.enrolment.DedupDomainAssigner;
import io.holdfast.node.cli.enrolment.InvitationIssuer;
import io.holdfast.node.cli.enrolment.InviteExpiryOption;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ConfirmationOptions;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JobCommandSupport;
import io.holdfast.node.cli.support.ResourceFieldOptions;
import io.holdfast.node.cli.support.ResourceLookup;
import io.holdfast.node.cli.support.RevokeSupport;
import io.holdfast.node.resourcefile.ClientDefaults;
import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.tls.PeerIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.Stack;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Clients: the systems whose data is backed up. */
@Command(
        name = "client",
        description = "Clients: the systems whose data is backed up.",
        subcommands = {
            ClientCommand.Add.class,
            ClientEnrolCommand.class,
            ClientCommand.Revoke.class,
            ClientCommand.Retire.class,
            ClientRenameCommand.class,
            ClientConfirmCommand.class,
            ClientWarmCommand.class,
            ClientGuestsCommand.class,
            ClientListCommand.class
        },
        footer = {"", "Example: holdfast client list"})
public final class ClientCommand {

    private static final List<Site> BOTH_SITES = List.of(Site.LOCAL, Site.DR);

    /** A client, with the keys that its agents are to get. */
    record ClientWithKeys(ResourceView view, ClientKeys keys) {}

    /** Fills in the defaults of a new client's fields. */
    static Map<String, String> withDefaults(Map<String, String> fields, String name, ClusterClient cluster) {
        return ClientDefaults.addTo(fields, name, cluster.context().operator());
    }

    @Command(
            name = "add",
            description = {
                "Add a client, and print the join command to run on it, which downloads, enrols and starts the agent. Without --address, NAME is its host; the usual port is 3456.",
                "With --address HOST:PORT, its agents' folders are written here instead, unless --invite is given."
            },
            footer = {
                "",
                "Example: holdfast client add db1 --source /etc --source /srv",
                "         holdfast client add hr --source /srv --private",
                "         holdfast client add ada-laptop --roaming --source /home/ada",
                "         holdfast client add thermostat-7 --method settings",
                "         holdfast client add --from hosts.csv --source /etc > lines.csv",
                "         holdfast client add crit --address 10.10.11.22 \\",
                "             --dr-address 10.50.4.22 --critical --source /home"
            })
    public static final class Add extends ApiCommand {
        @Parameters(index = "0", paramLabel = "NAME", description = "Unique among clients.")
        private String name = "";

        @Option(
                names = "--cluster-dir",
                paramLabel = "DIR",
                description = "The folder created by init. Default: from the context.")
        private @Nullable Path clusterDir;

        @Option(
                names = "--passphrase-file",
                paramLabel = "FILE",
                description =
                        "First line: the passphrase that opens the data key. Needed for a new dedup domain, and where this"
                                + " operator lacks the key.")
        private @Nullable Path passphraseFile;

        @Option(names = "--invite", description = "Print join commands, also with --address HOST:PORT.")
        private boolean invite;

        @Option(
                names = "--private",
                description = "Give it a dedup domain of its own, with a new key private-NAME. Needs the passphrase.")
        private boolean isPrivate;

        @Option(
                names = "--method",
                paramLabel = "settings",
                preprocessor = Device.class,
                description =
                        "Back up an appliance's settings and tag. Short for --source " + ClientResource.SETTINGS + ".")
        @SuppressWarnings("UnusedVariable") // the preprocessor turns it into --source
        private @Nullable String method;

        @Mixin
        private InviteExpiryOption validity = new InviteExpiryOption();

        /** Reads {@code --method settings} as the source that it stands for. */
        static final class Device implements IParameterPreprocessor {
            @Override
            public boolean preprocess(
                    Stack<String> args, CommandSpec command, ArgSpec option, Map<String, Object> info) {
                if (args.isEmpty() || !args.pop().equals("settings")) {
                    throw new CommandLine.ParameterException(
                            command.commandLine(),
                            "--method takes 'settings'. Any other method is named by --source METHOD://NAME.");
                }
                args.push("--source=" + ClientResource.SETTINGS);
                return true;
            }
        }

        // Only with "help" does picocli let the required NAME and --source be left out.
        @SuppressWarnings("deprecation")
        @Option(
                names = "--from",
                paramLabel = "FILE",
                help = true,
                description =
                        "Add all clients of a CSV file, instead of NAME. Its first line names the columns: name, and options without their dashes. An option that is given fills the empty cells.")
        private @Nullable Path csvFile;

        @Option(
                names = "--dry-run",
                description = "With --from: check the file and show its new clients, without adding them.")
        private boolean dryRun;

        private int addAll(Path file, ClusterClient cluster, CommandOutput output) throws Exception {
            if (!name.isEmpty()) {
                throw CliException.usage("NAME and --from cannot be combined.", "Use only one of them.");
            }
            if (isPrivate) {
                throw CliException.usage(
                        "--private is for one client, and --from adds many.",
                        "Add them, then: holdfast client set NAME --private");
            }
            var importOptions = new ClientImport.Options(
                    ResourceFieldOptions.givenFields(spec, EditableResourceType.CLIENT),
                    invite,
                    dryRun,
                    validity,
                    clusterDir,
                    passphraseFile);
            return new ClientImport(cluster, output, importOptions).run(file);
        }

        /** Adds the client fields as options. Those with a default are optional. */
        public static void addFields(CommandSpec command) {
            ResourceFieldOptions.add(command, EditableResourceType.CLIENT, true, ClientDefaults.KEYS);
        }

        private static ClientResource clientFromOptions(
                ClusterClient cluster, CommandSpec spec, String name, boolean isPrivate) {
            Map<String, String> fields =
                    withDefaults(ResourceFieldOptions.givenFields(spec, EditableResourceType.CLIENT), name, cluster);
            if (!fields.containsKey("source")) {
                throw CliException.usage(
                        "Missing --source: what should be backed up?",
                        "Add --source PATH, or --system for the whole machine.");
            }
            if (isPrivate) {
                DedupDomainAssigner.putPrivateKeyField(fields, name);
            }
            return ClientResource.of(ResourceFieldOptions.addition(EditableResourceType.CLIENT, name, fields)
                    .resource()
                    .toResource());
        }

        /** Builds a new client and its keys from the command's options. Saves nothing yet, except a new dedup domain's key. */
        static ClientWithKeys prepareClient(
                ClusterClient cluster, CommandSpec spec, String name, boolean isPrivate, @Nullable Path passphraseFile)
                throws IOException {
            requireValidName(name);
            ClientResource client = clientFromOptions(cluster, spec, name, isPrivate);
            String group = client.group();

            List<ResourceView> others = cluster.resources(Resource.Type.CLIENT);
            if (others.stream().anyMatch(r -> r.name().equals(name))) {
                throw CliException.failed(
                        "Client " + name + " already exists.",
                        "Choose another name. For a new join command: holdfast client enrol " + name);
            }
            others.forEach(other -> requireDistinctAddresses(client, other));
            List<String> groups = cluster.resources(Resource.Type.GROUP).stream()
                    .map(ResourceView::name)
                    .sorted()
                    .toList();
            if (!groups.contains(group)) {
                throw CliException.failed(
                        "There is no group " + group + "; client " + name + " was not added.",
                        groups.isEmpty()
                                ? "No groups yet. A new cluster creates its default groups shortly after startup; try again in a moment."
                                : "Groups: " + String.join(", ", groups) + ".");
            }
            DedupDomainAssigner domains = new DedupDomainAssigner(cluster, passphraseFile);
            if (isPrivate) {
                domains.createPrivateKey(name);
            }
            boolean isChosen = isPrivate
                    || ResourceFieldOptions.givenFields(spec, EditableResourceType.CLIENT)
                            .containsKey(DedupDomainAssigner.DOMAIN_KEY_FIELD);
            ResourceView view = domains.withOwnersDomains(
                            List.of(ResourceView.of(client.toResource(JobCommandSupport.newId()), 0)),
                            isChosen ? Set.of(name) : Set.of())
                    .getFirst();
            Resource resource = view.toResource();
            Resource key = domains.requireKey(ClientResource.of(resource).domainKey());
            return new ClientWithKeys(view, AgentEnroller.createInitialKeys(cluster, resource, key, passphraseFile));
        }

        @Override
        public int run(ClusterClient cluster, CommandOutput output) throws Exception {
            if (csvFile != null) {
                return addAll(csvFile, cluster, output);
            }
            if (dryRun) {
                throw CliException.usage(
                        "--dry-run needs --from; nothing was added.",
                        "Name a CSV file with --from, or omit --dry-run.");
            }
            ClientWithKeys fresh = prepareClient(cluster, spec, name, isPrivate, passphraseFile);
            ResourceView added = fresh.view();
            ClientKeys keys = fresh.keys();
            UUID id = added.id();
            ClientResource client = ClientResource.of(added.toResource());
            if (invite
                    || Endpoint.parse(ResourceFieldOptions.givenFields(spec, EditableResourceType.CLIENT)
                                    .getOrDefault("address", name))
                            .port()
                            .isEmpty()) {
                Saved<InvitationIssuer.Agents> invited =
                        new InvitationIssuer(cluster, validity).inviteAgents(added, keys, BOTH_SITES);
                boolean lacksStandIn = client.drAddress().isEmpty()
                        && !client.isAtNeitherSite()
                        && !cluster.context().nodes(Site.DR).isEmpty();
                String standInHint = lacksStandIn
                        ? "After a failover, DR backs it up if it is still reachable, and else it is SUSPENDED. To prepare a stand-in (a replacement machine) at DR: holdfast client enrol %s --dr-address HOST\n"
                                .formatted(name)
                        : "";
                output.printSaved(
                        invited,
                        "Client %s is added. %s%s%s"
                                .formatted(name, invited.result().text(), deviceHint(client), standInHint));
                return ExitCode.DONE;
            }
            AgentEnroller.Enrolled enrolled = AgentEnroller.enrol(cluster, clusterDir, added, keys);
            Map<String, Object> result = new LinkedHashMap<>();
            result.put("client", enrolled.stored().result());
            result.put("agents", enrolled.folders().stream().map(Path::toString).toList());
            StringBuilder text = new StringBuilder();
            text.append("Client ").append(name).append(" is ").append(id).append(". ");
            text.append(AgentEnroller.startInstructions(enrolled.folders())).append(deviceHint(client));
            if (client.drAddress().isEmpty() && !client.isAtNeitherSite()) {
                text.append(
                        "It has no DR address: after a failover, its backups are SUSPENDED unless DR can reach it.\n");
            }
            output.printSaved(enrolled.stored().with(result), text.toString());
            return ExitCode.DONE;
        }
    }

    private static String deviceHint(ClientResource client) {
        return client.isDevice() ? """
                Say where its settings and its tag are, in the file data/settings.json of its agent, as in:
                  {"folder": "/etc/thermostat", "tag": "Acme xyz, South"}
                """ : "";
    }

    /** Two agents cannot listen at one address; a retired client's is free. */
    private static void requireDistinctAddresses(ClientResource added, ResourceView stored) {
        ClientResource other = ClientResource.of(stored.toResource());
        Set<Endpoint> taken = new LinkedHashSet<>(addresses(other));
        taken.retainAll(addresses(added));
        if (!other.retired() && !taken.isEmpty()) {
            throw CliException.failed(
                    "Address %s is already used by client %s; %s was not added."
                            .formatted(taken.iterator().next(), other.name(), added.name()),
                    "Give each agent an address of its own; see: holdfast client list.");
        }
    }

    private static List<Endpoint> addresses(ClientResource client) {
        return Stream.concat(Stream.of(client.address()), client.drAddress().stream())
                .toList();
    }

    @Command(
            name = "revoke",
            description = "Refuse a client's agents from now on, at both sites, within seconds. Its"
                    + " backups stay, and can be restored to another client.",
            footer = {"", "Example: holdfast client revoke laptop7 --reason stolen"})
    static final class Revoke extends ApiCommand {
        @Parameters(index = "0", paramLabel = "CLIENT", description = "Its name or id.")
        private String name = "";

        @Mixin
        private ConfirmationOptions confirmation = new ConfirmationOptions();

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            ResourceView client = ResourceLookup.requireClient(cluster, name);
            return RevokeSupport.confirmAndRevoke(
                    cluster,
                    output,
                    confirmation,
                    List.of(PeerIdentity.AGENT_ROLE + "/" + client.id()),
                    "Client " + client.name(),
                    "holdfast client enrol " + client.name());
        }
    }

    @Command(
            name = "retire",
            description = "Stop backing up a client. Its backups can be restored until they expire.",
            footer = {"", "Example: holdfast client retire laptop7"})
    static final class Retire extends ApiCommand {
        @Parameters(index = "0", paramLabel = "CLIENT", description = "Its name or id.")
        private String name = "";

        @Option(names = "--undo", description = "Resume its backups.")
        private boolean undo;

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            ResourceView old = ResourceLookup.requireClient(cluster, name);
            ResourceView changed = undo ? old.without("retired") : old.with("retired", "true");
            Saved<ResourceView> stored = cluster.put(changed);
            String newState = undo ? "backed up again." : "retired. Its backups can be restored until they expire.";
            output.printSaved(stored, "Client %s is %s".formatted(old.name(), newState));
            return ExitCode.DONE;
        }
    }

    static void requireValidName(String name) {
        if (!name.matches("[A-Za-z0-9][A-Za-z0-9._-]{0,62}")) {
            throw CliException.usage(
                    "'" + name + "' is not a valid client name: it is used as a folder name.",
                    "Use letters, digits, '.', '_' and '-', at most 63.");
        }
    }
}
