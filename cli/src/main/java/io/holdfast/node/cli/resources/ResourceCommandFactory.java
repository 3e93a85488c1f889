package io.holdfast.node.cli.resources;

import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.HistoryApi;
import io.holdfast.node.api.Recoverability;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.clients.ClientCommand;
import io.holdfast.node.cli.clients.ClientListCommand;
import io.holdfast.node.cli.cluster.CatalogCommand;
import io.holdfast.node.cli.cluster.RecoveryCommands;
import io.holdfast.node.cli.enrolment.DedupDomainAssigner;
import io.holdfast.node.cli.jobs.GroupRestoreCommand;
import io.holdfast.node.cli.jobs.GroupRestoresCommand;
import io.holdfast.node.cli.keys.KeyReleaseCommand;
import io.holdfast.node.cli.monitoring.AlertCommand;
import io.holdfast.node.cli.storage.PoolCommand;
import io.holdfast.node.cli.storage.VaultCommand;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.ChangeImpactPrinter;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ConfirmationOptions;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JobCommandSupport;
import io.holdfast.node.cli.support.ResourceFieldOptions;
import io.holdfast.node.cli.support.ResourceLookup;
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.node.resourcefile.ApplyPlan;
import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.node.resourcefile.ResourceField;
import io.holdfast.node.resourcefile.ResourceYamlFile;
import io.holdfast.standard.Resource;
import java.io.IOException;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.Parameters;

/**
 * Generates {@code add}, {@code set}, {@code show}, {@code list} and {@code remove} for each {@link EditableResourceType}. A type's own
 * command, such as {@code client add}, takes precedence.
 */
public final class ResourceCommandFactory {
    private ResourceCommandFactory() {}

    @Command(
            name = "group",
            subcommands = {GroupRestoreCommand.class, GroupRestoresCommand.class},
            footer = {"", "Example: holdfast group list"})
    public static final class Groups {}

    @Command(
            name = "schedule",
            footer = {"", "Example: holdfast schedule list"})
    public static final class Schedules {}

    @Command(
            name = "policy",
            footer = {"", "Example: holdfast policy list"})
    public static final class Policies {}

    @Command(
            name = "contact",
            footer = {"", "Example: holdfast contact list"})
    public static final class Contacts {}

    @Command(
            name = "link",
            footer = {"", "Example: holdfast link show dr"})
    public static final class Links {}

    @Command(
            name = "device",
            footer = {"", "Example: holdfast device list"})
    public static final class Devices {}

    @Command(
            name = "catalog",
            subcommands = {CatalogCommand.Listing.class, RecoveryCommands.Rebuild.class, RecoveryCommands.Move.class},
            footer = {"", "Example: holdfast catalog list"})
    public static final class Catalogs {}

    private static final Map<String, Function<EditableResourceType, Verb>> VERBS = new LinkedHashMap<>();

    static {
        VERBS.put("add", Add::new);
        VERBS.put("set", Set::new);
        VERBS.put("list", Listing::new);
        VERBS.put("show", Show::new);
        VERBS.put("remove", Remove::new);
    }

    /** Adds the generic subcommands that each resource type does not define itself. */
    public static void addTo(CommandLine holdfast) {
        for (EditableResourceType kind : EditableResourceType.values()) {
            CommandLine group = holdfast.getSubcommands().get(kind.type().word());
            if (group == null) {
                continue;
            }
            CommandLine add = group.getSubcommands().get("add");
            if (kind == EditableResourceType.CLIENT && add != null) {
                ClientCommand.Add.addFields(add.getCommandSpec());
            }
            if (group.getCommandSpec().usageMessage().description().length == 0) {
                group.getCommandSpec().usageMessage().description(kind.description());
            }
            if (group.getCommandSpec().userObject() == null) {
                continue; // a stub: none of these subcommands is being run
            }
            VERBS.forEach((name, verb) -> {
                if (!group.getSubcommands().containsKey(name)) {
                    group.addSubcommand(name, verb.apply(kind).toCommandLine());
                }
            });
        }
    }

    private static String nameInExample(String example) {
        return example.split(" ", 2)[0];
    }

    /** Base class of the generated subcommands. */
    private abstract static class Verb extends ApiCommand {
        final EditableResourceType kind;
        final AlertCommand.Secret secret = new AlertCommand.Secret();
        final VaultCommand.Credentials credentials = new VaultCommand.Credentials();

        final CatalogCommand.NodeOption nodeOption = new CatalogCommand.NodeOption();

        Verb(EditableResourceType kind) {
            this.kind = kind;
        }

        /** Builds the picocli command, with the options of its resource type. */
        final CommandLine toCommandLine() {
            CommandLine line = new CommandLine(this);
            configure(line.getCommandSpec());
            return line;
        }

        abstract void configure(CommandSpec command);

        final void describe(CommandSpec command, String description, String example) {
            command.usageMessage()
                    .description(description)
                    .footer(
                            "",
                            "Example: holdfast " + String.join(" ", kind.type().word(), command.name(), example));
        }

        final void addFieldOptions(CommandSpec command, boolean isNew) {
            boolean placed = kind == EditableResourceType.CATALOG;
            ResourceFieldOptions.add(
                    command,
                    kind,
                    isNew,
                    placed
                            ? java.util.Set.of("address")
                            : kind == EditableResourceType.DEVICE ? PoolCommand.INHERITED_FIELDS : java.util.Set.of());
            if (placed) {
                command.addMixin("place", CommandSpec.forAnnotatedObject(nodeOption));
            }
            if (kind == EditableResourceType.ALERT) {
                command.addMixin("secret", CommandSpec.forAnnotatedObject(secret));
            }
            if (kind == EditableResourceType.VAULT) {
                command.addMixin("credentials", CommandSpec.forAnnotatedObject(credentials));
                if (isNew) {
                    OptionSpec location = command.findOption("--location");
                    command.remove(location)
                            .addPositional(PositionalParamSpec.builder()
                                    .index("1")
                                    .required(true)
                                    .type(String.class)
                                    .paramLabel(location.paramLabel())
                                    .description(location.description())
                                    .build());
                    describe(
                            command,
                            "Add a vault, and prepare its place, which must be empty or a vault already.",
                            "offsite s3://acme-vault --credentials key.txt --keep 'P35D, monthly 12'");
                }
            }
        }

        final Map<String, String> givenFields(ClusterClient cluster) {
            Map<String, String> given = ResourceFieldOptions.givenFields(spec, kind);
            nodeOption.putAddress(given, cluster);
            if (kind == EditableResourceType.VAULT && this instanceof Add) {
                given.put("location", spec.positionalParameters().get(1).getValue());
            }
            return given;
        }

        final boolean hasSecret() {
            return secret.isGiven() || credentials.isGiven();
        }

        /** Returns {@code a group}, {@code an alert}, and so on. */
        final String typeWithArticle() {
            return (kind == EditableResourceType.ALERT || kind == EditableResourceType.OWNER ? "an " : "a ")
                    + kind.type().word();
        }

        final List<ResourceView> fetchAll(ClusterClient cluster) {
            return cluster.resources(kind.type());
        }

        final ResourceView requireResource(ClusterClient cluster, String name) {
            List<ResourceView> all = fetchAll(cluster);
            return all.stream()
                    .filter(r -> ResourceLookup.isNamed(r, name))
                    .findFirst()
                    .orElseThrow(() -> notFound(name, all));
        }

        private CliException notFound(String name, List<ResourceView> all) {
            List<String> names = all.stream().map(ResourceView::name).toList();
            return CliException.failed(
                    "There is no " + kind.qualifiedName(name) + ".",
                    names.isEmpty() ? "None exist." : CliFormat.available(names));
        }

        /** Shows a change's impact, asks for confirmation if needed, and saves it. */
        final int confirmAndSave(
                ClusterClient cluster,
                CommandOutput output,
                ConfirmationOptions confirmation,
                ApplyPlan.Change requested)
                throws IOException {
            ApplyPlan.Change change =
                    kind == EditableResourceType.ALERT ? secret.addTo(requested, cluster, output) : requested;
            Optional<ResourceView> row = kind == EditableResourceType.CATALOG
                    ? CatalogCommand.NodeOption.missingReplicationRow(change.resource(), cluster)
                    : Optional.empty();
            List<ResourceView> all =
                    Stream.concat(row.stream(), Stream.of(change.resource())).toList();
            ChangeImpactPrinter.of(cluster, new Requests.Changes(all, List.of()))
                    .requireAccepted(cluster, confirmation, output);
            if (kind == EditableResourceType.VAULT) {
                change = credentials.prepared(change, cluster); // only now, so that a refusal marks no place
            }
            row.ifPresent(first -> cluster.put(first));
            Saved<ResourceView> saved = cluster.put(change.resource());
            output.printSaved(
                    saved,
                    ApplyCommand.formatChange(change) + "\n" + String.join("\n", ApplyCommand.nextSteps(change)));
            return nodeOption.awaitServed(change.resource().name(), cluster, output)
                    ? ExitCode.DONE
                    : ExitCode.INCOMPLETE;
        }
    }

    @Command(name = "add")
    private static final class Add extends Verb {
        @Parameters(index = "0", paramLabel = "NAME", description = "Unique among its type.")
        private String name = "";

        @Mixin
        private ConfirmationOptions confirmation = new ConfirmationOptions();

        Add(EditableResourceType kind) {
            super(kind);
        }

        @Override
        void configure(CommandSpec command) {
            describe(command, "Add " + typeWithArticle() + ".", kind.example());
            addFieldOptions(command, true);
        }

        @Override
        public int run(ClusterClient cluster, CommandOutput output) throws IOException {
            if (fetchAll(cluster).stream().anyMatch(r -> r.name().equals(name))) {
                throw CliException.failed(
                        "There is already %s %s; nothing was changed.".formatted(typeWithArticle(), name),
                        "To change it: holdfast " + kind.type().word() + " set " + name + " ...");
            }
            Map<String, String> fields = givenFields(cluster);
            if (kind == EditableResourceType.DEVICE) {
                fields = PoolCommand.withInheritedFields(fields, cluster);
            }
            return confirmAndSave(cluster, output, confirmation, ResourceFieldOptions.addition(kind, name, fields));
        }
    }

    @Command(name = "set")
    private static final class Set extends Verb {
        @Parameters(index = "0", paramLabel = "NAME", description = "Its name or id.")
        private String name = "";

        @Mixin
        private ConfirmationOptions confirmation = new ConfirmationOptions();

        private final DedupDomainAssigner.Options domainOptions = new DedupDomainAssigner.Options();

        Set(EditableResourceType kind) {
            super(kind);
        }

        @Override
        void configure(CommandSpec command) {
            String creationNote = kind == EditableResourceType.POLICY
                    ? " With --retention, a policy that does not exist is made."
                    : kind.type() == Resource.Type.LINK ? " It need not be added first." : "";
            describe(
                    command,
                    "Change %s. Omitted options are unchanged; an empty value, '', clears one.%s"
                            .formatted(typeWithArticle(), creationNote),
                    kind.example());
            addFieldOptions(command, false);
            if (kind == EditableResourceType.CLIENT) {
                command.addMixin("domain", CommandSpec.forAnnotatedObject(domainOptions));
                command.usageMessage()
                        .footer(
                                "",
                                "Example: holdfast client set " + kind.example(),
                                "         holdfast client set db1 --domain-key payroll",
                                "         holdfast client set db1 --private");
            }
        }

        @Override
        public int run(ClusterClient cluster, CommandOutput output) throws IOException {
            Map<String, String> given = givenFields(cluster);
            if (given.isEmpty() && !hasSecret() && !domainOptions.isPrivate) {
                throw CliException.usage(
                        "Nothing to set for " + kind.qualifiedName(name) + ".",
                        "See: " + spec.qualifiedName() + " --help");
            }
            boolean mayCreate = kind.type() == Resource.Type.LINK
                    || kind == EditableResourceType.POLICY && given.containsKey("retention");
            if (mayCreate && fetchAll(cluster).stream().noneMatch(r -> ResourceLookup.isNamed(r, name))) {
                if (kind == EditableResourceType.POLICY) {
                    output.note("There is no policy " + name + " yet: creating it.");
                }
                return confirmAndSave(cluster, output, confirmation, ResourceFieldOptions.addition(kind, name, given));
            }
            ResourceView old = requireResource(cluster, name);
            if (domainOptions.isPrivate) {
                DedupDomainAssigner.putPrivateKeyField(given, old.name());
            }
            Map<String, String> words = new LinkedHashMap<>(kind.fieldValues(old.toResource()));
            words.putAll(given);
            Optional<ApplyPlan.Change> change = ApplyPlan.diff(
                    new ResourceYamlFile.Entry(kind, old.name(), words, ResourceYamlFile.comment(old), 1),
                    Optional.of(old),
                    JobCommandSupport::newId);
            if (change.isEmpty() && !hasSecret()) {
                output.result(old, "Nothing to change: " + kind.qualifiedName(old.name()) + ".");
                return ExitCode.DONE;
            }
            boolean moves = change.filter(DedupDomainAssigner::isMove).isPresent();
            if (moves) {
                domainOptions.unprotected.requireDrOrAccepted(cluster);
            }
            DedupDomainAssigner domains = new DedupDomainAssigner(cluster, domainOptions.passphraseFile);
            if (domainOptions.isPrivate) {
                domains.createPrivateKey(old.name());
            }
            ApplyPlan.Change requested =
                    change.orElseGet(() -> new ApplyPlan.Change(ApplyPlan.Verb.CHANGE, kind, old, List.of()));
            int exit = confirmAndSave(
                    cluster, output, confirmation, domains.withMove(requested, domainOptions.unprotected));
            return moves && KeyReleaseCommand.warnOfPending(cluster) ? ExitCode.INCOMPLETE : exit;
        }
    }

    @Command(name = "list")
    private static final class Listing extends Verb {
        Listing(EditableResourceType kind) {
            super(kind);
        }

        @Override
        void configure(CommandSpec command) {
            describe(command, "List the " + kind.section() + ".", "--json");
        }

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            List<String> header = new ArrayList<>();
            header.add(kind.type().word().toUpperCase(java.util.Locale.ROOT));
            kind.fields().forEach(f -> header.add(heading(f)));
            CliFormat.Table table = new CliFormat.Table(header.toArray(String[]::new));
            List<ResourceView> all = fetchAll(cluster);
            for (ResourceView view : all) {
                Map<String, String> words = kind.fieldValues(view.toResource());
                List<String> row = new ArrayList<>();
                row.add(view.name());
                kind.fields()
                        .forEach(f -> row.add(words.getOrDefault(f.key(), "-").replace("\n", ", ")));
                table.row(row.toArray(String[]::new));
            }
            output.result(all, table.toStringOr("None yet."));
            return ExitCode.DONE;
        }

        private static String heading(ResourceField field) {
            return field.optionName().substring(2).replace('-', ' ').toUpperCase(java.util.Locale.ROOT);
        }
    }

    @Command(name = "show")
    private static final class Show extends Verb {
        @Parameters(index = "0", paramLabel = "NAME", description = "Its name or id.")
        private String name = "";

        Show(EditableResourceType kind) {
            super(kind);
        }

        @Override
        void configure(CommandSpec command) {
            describe(command, "Show " + typeWithArticle() + " and what uses it.", nameInExample(kind.example()));
        }

        /**
         * The JSON output.
         *
         * @param namedBy the referring resources, such as {@code client db1}
         * @param backups for a client, its backup status
         * @param recoverability for a client, a description of what it can be restored to
         */
        private record Shown(
                ResourceView resource,
                List<String> namedBy,
                @org.jspecify.annotations.Nullable ClientView backups,
                @org.jspecify.annotations.Nullable String recoverability) {}

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            ResourceView view = requireResource(cluster, name);
            List<String> namedBy = cluster.read(api -> api.resources(null)).stream()
                    .filter(r -> refersTo(r.toResource(), view.name()))
                    .map(r -> r.type() + " " + r.name())
                    .toList();
            Optional<ClientView> backups = kind == EditableResourceType.CLIENT
                    ? cluster.read(api -> api.clients()).stream()
                            .filter(c -> c.id().equals(view.id()))
                            .findFirst()
                    : Optional.empty();
            CliFormat.Table table = new CliFormat.Table(view.type().toUpperCase(java.util.Locale.ROOT), view.name());
            String comment = ResourceYamlFile.comment(view);
            if (!comment.isEmpty()) {
                table.row("comment", comment.replace("\n", " "));
            }
            Map<String, String> words = new LinkedHashMap<>(kind.fieldValues(view.toResource()));
            if (kind == EditableResourceType.CLIENT) {
                words.putIfAbsent(DedupDomainAssigner.DOMAIN_KEY_FIELD, ClusterFolderCreator.DEFAULT_DOMAIN_KEY);
            }
            words.forEach((key, value) -> table.row(key, value.replace("\n", ", ")));
            backups.ifPresent(b -> {
                table.row("last good backup", b.lastBackup() == null ? "never" : CliFormat.time(b.lastBackup()));
                table.row("next backup", b.nextBackup() == null ? "none: " + b.idle() : CliFormat.time(b.nextBackup()));
                if (b.rpo() != null) {
                    table.row("RPO", ClientListCommand.formatRpo(b.rpo()));
                }
                b.continuous().forEach(wal -> table.row(wal.title(), wal.words()));
                if (b.connected() != null) {
                    table.row("agent", b.roamingWords() + (b.refused() == null ? "" : ": " + b.refused()));
                }
                if (b.rto() != null) {
                    table.row("RTO", ClientListCommand.formatRto(b.rto()));
                }
                if (b.quota() != null) {
                    table.row(
                            "quota used",
                            b.quota().words() + ", since "
                                    + CliFormat.time(b.quota().since()));
                }
            });
            if (!namedBy.isEmpty()) {
                table.row("used by", CliFormat.names(namedBy));
            }
            Optional<String> sentence = backups.flatMap(b -> recoverability(cluster, b));
            output.result(
                    new Shown(view, namedBy, backups.orElse(null), sentence.orElse(null)),
                    table + sentence.map(s -> "\n" + s).orElse(""));
            return ExitCode.DONE;
        }

        private static Optional<String> recoverability(ClusterClient cluster, ClientView client) {
            return cluster.read(api -> api.history(new HistoryApi.Period(client.name(), 1))).clients().stream()
                    .findFirst()
                    .map(c -> Recoverability.of(c, ZonedDateTime.now(ZoneId.systemDefault()))
                                    .text()
                            + (c.trouble() == null ? "" : " " + c.trouble() + "."));
        }

        private boolean refersTo(Resource other, String wanted) {
            return EditableResourceType.of(other.type())
                    .filter(k -> k.fields().stream()
                            .filter(f -> f.referencedType().equals(Optional.of(kind.type())))
                            .anyMatch(f -> k.fieldValues(other)
                                    .getOrDefault(f.key(), "")
                                    .equals(wanted)))
                    .isPresent();
        }
    }

    @Command(name = "remove")
    private static final class Remove extends Verb {
        @Parameters(index = "0", paramLabel = "NAME", description = "Its name or id.")
        private String name = "";

        @Mixin
        private ConfirmationOptions confirmation = new ConfirmationOptions();

        Remove(EditableResourceType kind) {
            super(kind);
        }

        @Override
        void configure(CommandSpec command) {
            describe(
                    command,
                    "Remove " + typeWithArticle()
                            + (kind == EditableResourceType.VAULT
                                    ? ". Nothing in it is deleted."
                                    : ". Refused while something needs it."),
                    nameInExample(kind.example()));
        }

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            ResourceView old = requireResource(cluster, name);
            ChangeImpactPrinter.of(cluster, new Requests.Changes(List.of(), List.of(old.id())))
                    .requireAccepted(cluster, confirmation, output);
            output.printSaved(
                    cluster.write(api -> api.deleteResource(old.id())), "Removed: " + kind.qualifiedName(old.name()));
            return ExitCode.DONE;
        }
    }
}
