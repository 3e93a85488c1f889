package io.holdfast.node.cli;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.holdfast.agent.tls.PeerIdentity;
import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.init.ClusterInit;
import io.holdfast.node.recordfile.Kind;
import io.holdfast.node.recordfile.RecordFile;
import io.holdfast.node.recordfile.RecordPlan;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Uuid7;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Clients: the systems whose data is backed up. */
@Command(
        name = "client",
        description = "Clients: the systems whose data is backed up.",
        subcommands = {
            ClientCommand.Add.class,
            ClientCommand.Enrol.class,
            ClientCommand.Revoke.class,
            ClientCommand.Retire.class,
            ClientCommand.Listing.class
        },
        footer = {"", "Example: holdfast client list"})
final class ClientCommand {
    /** Adds a client. */
    @Command(
            name = "add",
            description =
                    "Add a client: its resource, and for its agent at each site a certificate and"
                            + " the client's keys.",
            footer = {
                "",
                "Example: holdfast client add crit --address 10.10.11.22:3456 \\",
                "             --dr-address 10.50.4.22:3456 --critical --source /home"
            })
    static final class Add extends ApiCommand {
        @Parameters(index = "0", paramLabel = "NAME", description = "Unique among clients.")
        private String name = "";

        @Option(
                names = "--cluster-dir",
                paramLabel = "DIR",
                description = "The folder that init made. Default: as the context says.")
        private @Nullable Path clusterDir;

        @Option(
                names = "--passphrase-file",
                paramLabel = "FILE",
                description =
                        "First line: the passphrase that opens the data key. Needed only where this"
                                + " operator has no share of the key.")
        private @Nullable Path passphraseFile;

        /** Those of a client, but for those that have a default. */
        static void addFields(CommandSpec command) {
            FieldOptions.add(command, Kind.CLIENT, true, Set.of("owner", "group"));
        }

        private ClientResource client(ClusterClient cluster) {
            Map<String, String> given = FieldOptions.given(spec, Kind.CLIENT);
            given.putIfAbsent("owner", cluster.context().operator());
            given.putIfAbsent("group", ClusterInit.GROUP);
            return ClientResource.of(
                    RecordPlan.change(
                                    new RecordFile.Entry(Kind.CLIENT, name, given, "", 1),
                                    Optional.empty(),
                                    Jobs::newId)
                            .orElseThrow()
                            .resource()
                            .toResource());
        }

        @Override
        int run(ClusterClient cluster, Output output) throws Exception {
            if (!name.matches("[A-Za-z0-9][A-Za-z0-9._-]{0,62}")) {
                throw new Problem(
                        ExitCode.USAGE,
                        "'"
                                + name
                                + "' cannot be a client's name: its agents' folders are called so.",
                        "Use letters, digits, '.', '_' and '-', at most 63.");
            }
            ClientResource client = client(cluster);
            String group = client.group();
            String domainKey = client.domainKey();
            List<ResourceView> others =
                    cluster.read(api -> api.resources(Resource.Type.CLIENT.word()));
            if (others.stream().anyMatch(r -> r.name().equals(name))) {
                throw new Problem(
                        ExitCode.FAILED,
                        "There is a client " + name + " already.",
                        "Choose another name; see: holdfast client list.");
            }
            others.forEach(other -> requireOtherAddresses(client, other));
            List<String> groups =
                    cluster.read(api -> api.resources(Resource.Type.GROUP.word())).stream()
                            .map(ResourceView::name)
                            .sorted()
                            .toList();
            if (!groups.contains(group)) {
                throw new Problem(
                        ExitCode.FAILED,
                        "There is no group " + group + "; client " + name + " was not added.",
                        groups.isEmpty()
                                ? "There is none yet. A new cluster has its first ones soon after"
                                        + " its nodes were started; try again in a moment."
                                : "Groups: " + String.join(", ", groups) + ".");
            }
            ResourceView key =
                    cluster.read(api -> api.resources(Resource.Type.DOMAIN_KEY.word())).stream()
                            .filter(r -> r.name().equals(domainKey))
                            .findFirst()
                            .orElseThrow(() ->
                                    new Problem(
                                            ExitCode.FAILED,
                                            "There is no domain key " + domainKey + ".",
                                            "The one that init made is called "
                                                    + ClusterInit.DOMAIN_KEY
                                                    + "."));
            UUID id = Uuid7.of(InstantSource.system().millis(), new SecureRandom());
            Resource resource = client.toResource(id);
            Enrolment.Enrolled enrolled =
                    Enrolment.add(cluster, resource, key.toResource(), clusterDir, passphraseFile);
            Map<String, Object> result = new LinkedHashMap<>();
            result.put("client", enrolled.stored().result());
            result.put("agents", enrolled.folders().stream().map(Path::toString).toList());
            StringBuilder text = new StringBuilder();
            text.append("Client ").append(name).append(" is ").append(id).append(". ");
            text.append(Enrolment.start(enrolled.folders()));
            if (client.drAddress().isEmpty()) {
                text.append("It has no DR address: in DR mode it is SUSPENDED.\n");
            }
            output.saved(enrolled.stored().with(result), text.toString());
            return ExitCode.DONE;
        }
    }

    /** Two agents cannot listen at one address; a retired client's is free. */
    private static void requireOtherAddresses(ClientResource added, ResourceView stored) {
        ClientResource other = ClientResource.of(stored.toResource());
        Set<Endpoint> taken = new LinkedHashSet<>(addresses(other));
        taken.retainAll(addresses(added));
        if (!other.retired() && !taken.isEmpty()) {
            throw new Problem(
                    ExitCode.FAILED,
                    "Address "
                            + taken.iterator().next()
                            + " is that of client "
                            + other.name()
                            + " already; "
                            + added.name()
                            + " was not added.",
                    "Give each agent an address of its own; see: holdfast client list.");
        }
    }

    private static List<Endpoint> addresses(ClientResource client) {
        return Stream.concat(Stream.of(client.address()), client.drAddress().stream()).toList();
    }

    private static ResourceView named(ClusterClient cluster, Resource.Type type, String name) {
        return cluster.read(api -> api.resources(type.word())).stream()
                .filter(r -> r.name().equals(name) || r.id().toString().equals(name))
                .findFirst()
                .orElseThrow(() -> missing(type, name));
    }

    private static Problem missing(Resource.Type type, String name) {
        return new Problem(
                ExitCode.FAILED,
                "There is no " + type.word() + " " + name + ".",
                "See: holdfast client list.");
    }

    /** Enrols a client's agents anew. */
    @Command(
            name = "enrol",
            description =
                    "Give a client's agents new keys and certificates: after it was revoked, or"
                            + " when its folder is lost. The old keys stay good unless it was revoked before.",
            footer = {"", "Example: holdfast client enrol crit --passphrase-file passphrase.txt"})
    static final class Enrol extends ApiCommand {
        @Parameters(index = "0", paramLabel = "CLIENT", description = "Its name or id.")
        private String name = "";

        @Option(
                names = "--cluster-dir",
                paramLabel = "DIR",
                description = "Where the folders are made. Default: as the context says.")
        private @Nullable Path clusterDir;

        @Option(
                names = "--passphrase-file",
                paramLabel = "FILE",
                description = "First line: the passphrase that opens the data key. Default: ask.")
        private @Nullable Path passphraseFile;

        @Override
        int run(ClusterClient cluster, Output output) throws Exception {
            ResourceView read = named(cluster, Resource.Type.CLIENT, name);
            Resource client = read.toResource();
            Resource key =
                    named(cluster, Resource.Type.DOMAIN_KEY, ClientResource.of(client).domainKey())
                            .toResource();
            Enrolment.Enrolled enrolled =
                    Enrolment.enrol(
                            cluster,
                            clusterDir,
                            read,
                            Enrolment.byPassphrase(client, key, passphraseFile));
            output.saved(
                    enrolled.stored()
                            .with(enrolled.folders().stream().map(Path::toString).toList()),
                    "Client "
                            + client.name()
                            + " is enrolled anew. "
                            + Enrolment.start(enrolled.folders()));
            return ExitCode.DONE;
        }
    }

    /** Revokes a client's certificates. */
    @Command(
            name = "revoke",
            description =
                    "Refuse a client's agents from now on, at both sites, within seconds. Its"
                            + " backups stay, and can be restored to another client.",
            footer = {"", "Example: holdfast client revoke laptop7 --reason stolen"})
    static final class Revoke extends ApiCommand {
        @Parameters(index = "0", paramLabel = "CLIENT", description = "Its name or id.")
        private String name = "";

        @Mixin private Confirmation confirmation = new Confirmation();

        @Override
        int run(ClusterClient cluster, Output output) {
            ResourceView client = named(cluster, Resource.Type.CLIENT, name);
            return Revoking.revoke(
                    cluster,
                    output,
                    confirmation,
                    List.of(PeerIdentity.AGENT + "/" + client.id()),
                    "Client " + client.name(),
                    "holdfast client enrol " + client.name());
        }
    }

    /** Ends a client's backups. */
    @Command(
            name = "retire",
            description =
                    "Back a client up no more. Its backups stay, and can be restored until they"
                            + " expire.",
            footer = {"", "Example: holdfast client retire laptop7"})
    static final class Retire extends ApiCommand {
        @Parameters(index = "0", paramLabel = "CLIENT", description = "Its name or id.")
        private String name = "";

        @Option(names = "--undo", description = "Back it up again.")
        private boolean undo;

        @Override
        int run(ClusterClient cluster, Output output) {
            ResourceView old =
                    cluster.read(api -> api.resources(Resource.Type.CLIENT.word())).stream()
                            .filter(r -> r.name().equals(name) || r.id().toString().equals(name))
                            .findFirst()
                            .orElseThrow(() -> missing(Resource.Type.CLIENT, name));
            ResourceView changed = undo ? old.without("retired") : old.with("retired", "true");
            Saved<ResourceView> stored = cluster.write(api -> api.putResource(changed));
            output.saved(
                    stored,
                    "Client "
                            + old.name()
                            + (undo
                                    ? " is backed up again."
                                    : " is retired. Its backups can be restored until they"
                                            + " expire."));
            return ExitCode.DONE;
        }
    }

    /**
     * A client in a list: its resource, and how its backups stand.
     *
     * @param idle why none will be started by schedule
     */
    private record Listed(
            @JsonUnwrapped ResourceView client,
            @Nullable Moment lastBackup,
            @Nullable Moment nextBackup,
            @Nullable String idle,
            ClientView.@Nullable Rpo rpo,
            ClientView.@Nullable Rto rto) {
        static Listed of(ResourceView client, Optional<ClientView> backups) {
            return new Listed(
                    client,
                    backups.map(ClientView::lastBackup).orElse(null),
                    backups.map(ClientView::nextBackup).orElse(null),
                    backups.map(ClientView::idle).orElse(null),
                    backups.map(ClientView::rpo).orElse(null),
                    backups.map(ClientView::rto).orElse(null));
        }
    }

    /** {@code 3h, now 25 m}; what would be lost now stands beside what may be. */
    static String rpo(ClientView.Rpo rpo) {
        return rpo.target()
                + (rpo.held() ? ", now " : " MISSED, now ")
                + Text.seconds(rpo.seconds())
                + (rpo.problem() == null ? "" : ": " + rpo.problem());
    }

    /** {@code 1h, takes 12 m}: what a restore has measured stands beside what it may take. */
    static String rto(ClientView.Rto rto) {
        return rto.target()
                + (rto.seconds() == null
                        ? ", not measured"
                        : (Boolean.TRUE.equals(rto.held()) ? ", takes " : " MISSED, takes ")
                                + Text.seconds(rto.seconds()));
    }

    /** Lists clients. */
    @Command(
            name = "list",
            description =
                    "List the clients: when each was backed up well last, and when its schedule"
                            + " does it again.",
            footer = {"", "Example: holdfast client list --json"})
    static final class Listing extends ApiCommand {
        @Override
        int run(ClusterClient cluster, Output output) {
            Map<UUID, ClientView> backups = new HashMap<>();
            cluster.read(api -> api.clients()).forEach(c -> backups.put(c.id(), c));
            List<Listed> clients =
                    cluster.read(api -> api.resources(Resource.Type.CLIENT.word())).stream()
                            .map(r -> Listed.of(r, Optional.ofNullable(backups.get(r.id()))))
                            .toList();
            Text.Table table =
                    new Text.Table(
                            "CLIENT",
                            "LAST BACKUP",
                            "NEXT BACKUP",
                            "RPO",
                            "RTO",
                            "GROUP",
                            "SOURCE",
                            "ADDRESS",
                            "DR ADDRESS",
                            "CATEGORY",
                            "OWNER");
            for (Listed listed : clients) {
                ClientResource client = ClientResource.of(listed.client().toResource());
                table.row(
                        client.name(),
                        listed.lastBackup() == null ? "never" : Text.time(listed.lastBackup()),
                        listed.nextBackup() == null ? "none" : Text.time(listed.nextBackup()),
                        listed.rpo() == null ? "-" : rpo(listed.rpo()),
                        listed.rto() == null ? "-" : rto(listed.rto()),
                        client.group(),
                        client.retired() ? "retired" : String.join(", ", client.sources()),
                        client.address().toString(),
                        client.drAddress().map(Endpoint::toString).orElse("-"),
                        listed.client().category(),
                        client.owner());
            }
            output.result(
                    clients,
                    table.isEmpty()
                            ? "No clients yet. Add one: holdfast client add --help"
                            : table.toString());
            return ExitCode.DONE;
        }
    }
}
