package io.holdfast.node.cli.resources;

import com.google.common.collect.Lists;
import io.holdfast.common.InputFiles;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ForecastView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.enrolment.AgentEnroller;
import io.holdfast.node.cli.enrolment.DedupDomainAssigner;
import io.holdfast.node.cli.enrolment.InvitationIssuer;
import io.holdfast.node.cli.enrolment.InviteExpiryOption;
import io.holdfast.node.cli.enrolment.JoinShellSnippet;
import io.holdfast.node.cli.enrolment.NewClientKeys;
import io.holdfast.node.cli.enrolment.UnprotectedKeyOption;
import io.holdfast.node.cli.keys.KeyReleaseCommand;
import io.holdfast.node.cli.monitoring.AlertCommand;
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
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.node.resourcefile.ApplyPlan;
import io.holdfast.node.resourcefile.ApplyPlan.Change;
import io.holdfast.node.resourcefile.ApplyPlan.Verb;
import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.node.resourcefile.ResourceYamlFile;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Applies a configuration file to the resource DB. */
@Command(
        name = "apply",
        description = {
            "Apply a configuration file in the format of 'export'. Shows the changes, and any loss they cause, first.",
            "Resources missing from the file are kept unless --prune is given. A new client's agents get their keys and certificates.",
            "Safe to repeat after an interruption. The client that was being added"
                    + " may lack its certificates: holdfast client enrol NAME gives it new ones."
        },
        footer = {
            "",
            "Example: holdfast apply -f cluster.yaml --dry-run --exit-code",
            "         holdfast apply -f fleet.yaml --invite --valid 1d --json > join.json",
            "         holdfast apply -f cluster.yaml"
        })
public final class ApplyCommand extends ApiCommand {
    private static final int MAX_LINES_SHOWN = 200;

    @Option(
            names = {"-f", "--file"},
            required = true,
            paramLabel = "FILE",
            description = "The file; - is standard input.")
    private Path file = Path.of("-");

    @Option(names = "--dry-run", description = "Show the changes without applying them.")
    private boolean dryRun;

    @Option(names = "--exit-code", description = "With --dry-run: exit with 5 if the cluster differs from the file.")
    private boolean exitsOnDrift;

    @Option(
            names = "--prune",
            description = "Remove resources missing from the file, for the types that it has an entry for.")
    private boolean prune;

    @Option(
            names = "--cluster-dir",
            paramLabel = "DIR",
            description = "Where new agents' folders are made. Default: from the context.")
    private @Nullable Path clusterDir;

    @Option(
            names = "--passphrase-file",
            paramLabel = "FILE",
            description = "For new and moved clients, where this operator has no share of the data key.")
    private @Nullable Path passphraseFile;

    @Option(names = "--invite", description = "Print join commands for new clients instead of writing folders.")
    private boolean invite;

    @Mixin
    private InviteExpiryOption validity = new InviteExpiryOption();

    @Mixin
    private UnprotectedKeyOption unprotected = new UnprotectedKeyOption();

    @Mixin
    private ConfirmationOptions confirmation = new ConfirmationOptions();

    private final List<JoinShellSnippet> joinCommands = new ArrayList<>();
    private final List<Path> folders = new ArrayList<>();

    /**
     * The JSON output.
     *
     * @param join the join commands of new clients
     * @param agents the agent folders that were written
     */
    private record Shown(
            List<Change> changes,
            List<String> onlyInTheRecord,
            ForecastView forecast,
            List<JoinShellSnippet> join,
            List<String> agents) {}

    private Shown shown(ApplyPlan plan, ForecastView forecast) {
        return new Shown(
                plan.changes(),
                plan.others(),
                forecast,
                joinCommands,
                folders.stream().map(Path::toString).toList());
    }

    private void checkOptions() {
        if (exitsOnDrift && !dryRun) {
            throw CliException.usage(
                    "--exit-code needs --dry-run; nothing was changed.", "Add --dry-run, or omit --exit-code.");
        }
        if (!invite && spec.commandLine().getParseResult().hasMatchedOption("--valid")) {
            throw CliException.usage("--valid needs --invite; nothing was changed.", "Add --invite, or omit --valid.");
        }
        var _ = validity.duration();
    }

    @Override
    public int run(ClusterClient cluster, CommandOutput output) throws Exception {
        checkOptions();
        String name = file.toString().equals("-") ? "standard input" : file.toString();
        ResourceYamlFile parsed = ResourceYamlFile.parse(name, InputFiles.readTextOrStandardInput(file));
        parsed.warnings(name).forEach(output::note);
        List<ResourceView> current = cluster.read(api -> api.resources(null));
        ApplyPlan plan = ApplyPlan.of(
                name,
                parsed.withClientDefaults(current, cluster.context().operator()),
                current,
                prune,
                JobCommandSupport::newId);
        if (plan.isEmpty()) {
            output.result(
                    shown(plan, ForecastView.NOTHING),
                    "Nothing to change: the configuration matches %s.\n%s".formatted(name, describeUnlisted(plan)));
            return ExitCode.DONE;
        }
        ChangeImpactPrinter impact = ChangeImpactPrinter.of(cluster, plan.toRequest());
        String summary = formatChanges(plan) + describeUnlisted(plan);
        if (dryRun) {
            boolean refused = !impact.forecast().refused().isEmpty();
            String refusalLines = refused ? "The cluster would refuse:\n" + impact.formatRefusals() : "";
            output.result(
                    shown(plan, impact.forecast()),
                    summary
                            + impact.formatWarnings()
                            + refusalLines
                            + formatTotals(plan, "Would be: ")
                            + " Nothing was changed.");
            if (refused) {
                return ExitCode.REFUSED;
            }
            return exitsOnDrift ? ExitCode.NEEDS_ATTENTION : ExitCode.DONE;
        }
        output.note(summary.stripTrailing());
        boolean moves = plan.changes().stream().anyMatch(DedupDomainAssigner::isMove);
        if (moves) {
            unprotected.requireDrOrAccepted(cluster);
        }
        impact.requireAccepted(cluster, confirmation, output);
        DedupDomainAssigner domains = new DedupDomainAssigner(cluster, passphraseFile);
        List<Change> changes = new ArrayList<>();
        for (Change change : plan.changes()) {
            changes.add(domains.withMove(change, unprotected));
        }
        plan = new ApplyPlan(changes, plan.others());
        Saved<?> saved = applyPlan(cluster, plan, parsed, output);
        output.printSaved(
                saved.with(shown(plan, impact.forecast())),
                formatTotals(plan, "Done: ") + "\n" + nextSteps(plan, folders));
        return moves && KeyReleaseCommand.warnOfPending(cluster) ? ExitCode.INCOMPLETE : ExitCode.DONE;
    }

    /**
     * Applies the plan in three steps. First come resources that others may refer to, and client removals, which free
     * addresses; then new clients with their agents; then the other removals.
     */
    private Saved<?> applyPlan(ClusterClient cluster, ApplyPlan plan, ResourceYamlFile parsed, CommandOutput output)
            throws IOException {
        List<Change> clients = plan.changesOf(Verb.ADD).stream()
                .filter(c -> c.kind() == EditableResourceType.CLIENT)
                .toList();
        List<ResourceView> put = plan.changes().stream()
                .filter(c -> c.verb() != Verb.REMOVE && !clients.contains(c))
                .map(Change::resource)
                .toList();
        List<ResourceView> added = new DedupDomainAssigner(cluster, passphraseFile)
                .withOwnersDomains(
                        clients.stream()
                                .map(c -> ResourceView.of(c.resource().toResource(), 0))
                                .toList(),
                        parsed.entries().stream()
                                .filter(entry -> entry.values().containsKey(DedupDomainAssigner.DOMAIN_KEY_FIELD))
                                .map(ResourceYamlFile.Entry::name)
                                .collect(Collectors.toSet()));
        NewClientKeys keys = new NewClientKeys(cluster, added, passphraseFile);
        List<java.util.UUID> first = removedIds(plan, true);
        List<Saved<?>> saved = new ArrayList<>();
        if (!put.isEmpty() || !first.isEmpty()) {
            saved.add(cluster.write(api -> api.change(new Requests.Changes(put, first))));
        }
        if (!added.isEmpty()) {
            saved.addAll(
                    invite
                            ? inviteAgents(cluster, added, keys, output)
                            : writeAgentFolders(cluster, added, keys, output));
        }
        List<java.util.UUID> removed = removedIds(plan, false);
        if (!removed.isEmpty()) {
            saved.add(cluster.write(api -> api.change(new Requests.Changes(List.of(), removed))));
        }
        return saved.getLast();
    }

    private static List<java.util.UUID> removedIds(ApplyPlan plan, boolean clients) {
        return plan.changesOf(Verb.REMOVE).stream()
                .filter(c -> clients == (c.kind() == EditableResourceType.CLIENT))
                .map(c -> c.resource().id())
                .toList();
    }

    private List<Saved<?>> inviteAgents(
            ClusterClient cluster, List<ResourceView> clients, NewClientKeys keys, CommandOutput output)
            throws IOException {
        InvitationIssuer issuer = new InvitationIssuer(cluster, validity);
        List<Saved<?>> saved = new ArrayList<>();
        try (CommandOutput.Progress progress = output.progress()) {
            for (List<ResourceView> batch : Lists.partition(clients, InvitationIssuer.BATCH_SIZE)) {
                progress.show(
                        "Added %s of %s clients".formatted(saved.size() * InvitationIssuer.BATCH_SIZE, clients.size()));
                Saved<List<JoinShellSnippet>> invited =
                        issuer.inviteAll(batch, keys.generate(batch), List.of(Site.LOCAL, Site.DR));
                saved.add(invited);
                joinCommands.addAll(invited.result());
                if (!output.isJson()) {
                    // Print now: a token cannot be shown again, and the next batch may fail.
                    progress.note(InvitationIssuer.instructions(invited.result()));
                }
            }
        } catch (ApiException | IOException | CliException e) {
            if (output.isJson() && !joinCommands.isEmpty()) {
                output.note(
                        "The join commands of the clients that were added are not shown. For new ones: holdfast client enrol --from FILE");
            }
            throw e;
        }
        return saved;
    }

    private List<Saved<?>> writeAgentFolders(
            ClusterClient cluster, List<ResourceView> clients, NewClientKeys keys, CommandOutput output)
            throws IOException {
        List<Saved<?>> saved = new ArrayList<>();
        try (CommandOutput.Progress progress = output.progress()) {
            for (ResourceView client : clients) {
                progress.show("Client %s: %s of %s".formatted(client.name(), saved.size() + 1, clients.size()));
                AgentEnroller.Enrolled enrolled =
                        AgentEnroller.enrol(cluster, clusterDir, client, keys.generate(client));
                saved.add(enrolled.stored());
                folders.addAll(enrolled.folders());
            }
        }
        return saved;
    }

    /** Formats a change, as in {@code ~ client db1: group sales -> gold}. */
    static String formatChange(Change change) {
        String fields =
                change.fields().stream().map(f -> formatField(change.verb(), f)).collect(Collectors.joining(", "));
        return change.verb().sign()
                + " "
                + change.kind().qualifiedName(change.resource().name())
                + (fields.isEmpty() ? "" : ": " + fields);
    }

    /** Returns the manual steps and consequences that follow from a change, one per line. */
    static List<String> nextSteps(Change change) {
        if (change.kind() == EditableResourceType.ALERT && change.verb() != Verb.REMOVE) {
            return AlertCommand.nextSteps(change.resource());
        }
        if (change.kind() == EditableResourceType.VAULT && change.verb() == Verb.ADD) {
            return List.of("How far it is, and whether it locks: holdfast vault show "
                    + change.resource().name());
        }
        if (change.kind() == EditableResourceType.CATALOG
                && change.verb() == Verb.CHANGE
                && change.fields().stream().anyMatch(f -> f.key().equals("address"))) {
            return List.of(
                    "A new database there is filled from DR's. Without DR it gets only the backups still in the cluster state; for the rest: holdfast catalog rebuild --help");
        }
        if (change.kind() != EditableResourceType.CLIENT || change.verb() != Verb.CHANGE) {
            return List.of();
        }
        String name = change.resource().name();
        List<String> lines = new ArrayList<>(DedupDomainAssigner.consequences(change));
        for (ApplyPlan.Difference field : change.fields()) {
            boolean atDr = field.key().equals("drAddress");
            if (field.key().equals("catalog")) {
                lines.add(
                        "The new backups of "
                                + name
                                + " are listed there. Existing ones stay in their catalog until they expire, and can be restored as before.");
            } else if (atDr && field.after().isEmpty()) {
                lines.add(
                        "Client %s has no DR address: after a failover, its backups are SUSPENDED unless DR can reach it."
                                .formatted(name));
            } else if (atDr && field.before().isEmpty()) {
                lines.add("The agent of %s at DR needs keys: holdfast client enrol %s --site dr".formatted(name, name));
            } else if (atDr || field.key().equals("address")) {
                lines.add("Configure the agent of %s%s to listen at %s (\"listen\" in its agent.json), then restart it."
                        .formatted(name, atDr ? " at DR" : "", field.after()));
            }
        }
        return List.copyOf(lines);
    }

    private static String nextSteps(ApplyPlan plan, List<Path> folders) {
        List<String> lines = new ArrayList<>(
                plan.changes().stream().flatMap(c -> nextSteps(c).stream()).toList());
        plan.changes().stream()
                .filter(c -> c.kind() == EditableResourceType.VAULT)
                .forEach(c -> lines.addAll(VaultCommand.stepsAfterApply(c)));
        if (!folders.isEmpty()) {
            AgentEnroller.startInstructions(folders).lines().forEach(lines::add);
        }
        String firstLines = lines.stream().limit(MAX_LINES_SHOWN).collect(Collectors.joining("\n"));
        String moreNote = lines.size() > MAX_LINES_SHOWN
                ? "\nAnd %s more of these.".formatted(CliFormat.count(lines.size() - MAX_LINES_SHOWN))
                : "";
        return firstLines + moreNote;
    }

    private static String formatField(Verb verb, ApplyPlan.Difference field) {
        String after = formatValue(field.after());
        if (verb == Verb.CHANGE && field.key().equals(DedupDomainAssigner.DOMAIN_KEY_FIELD)) {
            return field.key() + " " + keyName(field.before()) + " -> " + keyName(field.after());
        }
        return verb == Verb.ADD
                ? field.key() + " " + after
                : field.key() + " " + formatValue(field.before()) + " -> " + after;
    }

    private static String keyName(String value) {
        return value.isEmpty() ? ClusterFolderCreator.DEFAULT_DOMAIN_KEY : value;
    }

    private static String formatValue(String value) {
        return value.isEmpty() ? "none" : value.replace("\n", " ");
    }

    private static String formatChanges(ApplyPlan plan) {
        StringBuilder text = new StringBuilder();
        plan.changes().stream()
                .limit(MAX_LINES_SHOWN)
                .forEach(c -> text.append(formatChange(c)).append('\n'));
        if (plan.changes().size() > MAX_LINES_SHOWN) {
            text.append("And ")
                    .append(CliFormat.count(plan.changes().size() - MAX_LINES_SHOWN))
                    .append(" more; all: --dry-run --json\n");
        }
        return text.toString();
    }

    private String describeUnlisted(ApplyPlan plan) {
        if (plan.others().isEmpty()) {
            return "";
        }
        return "Not in the file, left unchanged: "
                + CliFormat.names(plan.others())
                + (prune ? ".\n" : ". --prune removes those of the kinds that the file lists.\n");
    }

    private static String formatTotals(ApplyPlan plan, String prefix) {
        return "%s%s added, %s changed, %s removed."
                .formatted(
                        prefix,
                        CliFormat.count(plan.changesOf(Verb.ADD).size()),
                        CliFormat.count(plan.changesOf(Verb.CHANGE).size()),
                        CliFormat.count(plan.changesOf(Verb.REMOVE).size()));
    }
}
