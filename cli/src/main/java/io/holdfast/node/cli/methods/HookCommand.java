package io.holdfast.node.cli.methods;

import com.google.common.collect.Maps;
import io.holdfast.agent.packages.HookStatement;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.methods.HookReport.Row;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ConfirmationOptions;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Resource;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Commands that give hooks to clients. Each change is one signed {@link HookStatement}. */
@Command(
        name = "hook",
        description =
                "Your own programs for plans and backups: signed once, and pushed to clients and their stand-ins.",
        subcommands = {HookCommand.Listing.class, HookCommand.Add.class, HookCommand.Remove.class},
        footer = {"", "Example: holdfast hook list"})
public final class HookCommand {
    /** What the commands print with {@code --json}. */
    private record Shown(List<Row> machines, List<String> warnings) {
        String text(String ifEmpty) {
            return HookReport.table(machines).toStringOr(ifEmpty)
                    + warnings.stream().map(line -> "! " + line + "\n").collect(Collectors.joining());
        }
    }

    /** Returns the clients whose agents get hooks, sorted by name. */
    private static Map<UUID, ClientResource> clientsOf(ClusterClient cluster) {
        Map<UUID, ClientResource> clients = new LinkedHashMap<>();
        for (ResourceView view : cluster.resources(Resource.Type.CLIENT)) {
            ClientResource client = ClientResource.of(view.toResource());
            if (!client.retired() && !client.isDevice()) {
                clients.put(view.id(), client);
            }
        }
        return clients;
    }

    private static MethodStatementClient.Entry requireHook(MethodStatementClient repository, String name) {
        return repository.entry(Resource.Type.HOOK, name).orElseThrow(() -> CliException.notListed("hook", name));
    }

    private static List<String> ids(Map<UUID, ClientResource> clients) {
        return clients.keySet().stream().map(UUID::toString).toList();
    }

    private static String names(Map<UUID, ClientResource> clients) {
        return CliFormat.names(
                clients.values().stream().map(ClientResource::name).toList());
    }

    /** A hook as it is before a command changes it. */
    private record Edit(
            MethodStatementClient repository,
            Map<UUID, ClientResource> clients,
            HookStatement before,
            Optional<String> invalidBecause) {
        static Edit of(ClusterClient cluster, String name) {
            MethodStatementClient repository = new MethodStatementClient(cluster);
            Optional<MethodStatementClient.Entry> entry = repository.entry(Resource.Type.HOOK, name);
            return new Edit(
                    repository,
                    clientsOf(cluster),
                    entry.map(one -> (HookStatement) one.statement()).orElse(HookStatement.none(name)),
                    entry.filter(one -> one.signer().isEmpty()).map(MethodStatementClient.Entry::problem));
        }

        Map<UUID, ClientResource> holders() {
            return Maps.filterKeys(clients, id -> before.fileFor(id.toString()).isPresent());
        }

        /** Returns the clients that the options name; without options, those that have the hook. */
        Map<UUID, ClientResource> choose(ClusterClient cluster, HookClientOptions clientOptions) {
            return clientOptions.isEmpty()
                    ? holders()
                    : Maps.filterKeys(clients, clientOptions.choose(cluster, clients)::contains);
        }

        /** Returns a new statement with only the entries of the other clients, which must have a valid signature. */
        HookStatement without(Map<UUID, ClientResource> chosen) {
            Map<UUID, ClientResource> others = Maps.filterKeys(holders(), id -> !chosen.containsKey(id));
            if (invalidBecause.isPresent() && !others.isEmpty()) {
                throw CliException.refused(
                        "Hook %s is also for %s, and that signature is no longer valid: %s."
                                .formatted(before.name(), names(others), invalidBecause.get()),
                        "Name those clients too, or first: holdfast hook remove " + before.name());
            }
            List<String> dropped = new ArrayList<>(before.clients().keySet());
            dropped.removeAll(ids(others));
            return before.without(
                    dropped,
                    repository.nextTimestamp(Resource.Type.HOOK, before.name()).toEpochMilli());
        }

        /** Signs and saves the statement, and waits for the machines. */
        int publish(
                HookStatement hook,
                Map<UUID, ClientResource> chosen,
                String headline,
                List<String> warnings,
                CommandOutput output) {
            Saved<HookStatement> saved = repository.write(hook);
            Shown shown = new Shown(HookReport.await(repository, hook, chosen), warnings);
            int exit = HookReport.exitCode(shown.machines());
            String outlook = exit == ExitCode.DONE
                    ? ""
                    : "The cluster tries again each minute. See: holdfast hook list " + hook.name() + "\n";
            output.printSaved(saved.with(shown), headline + "\n" + shown.text("") + outlook);
            return exit == ExitCode.DONE && !warnings.isEmpty() ? ExitCode.INCOMPLETE : exit;
        }
    }

    @Command(
            name = "list",
            description = "List the signed hooks, and the version on each machine: the beginning of its SHA-256.",
            footer = {"", "Example: holdfast hook list shop"})
    static final class Listing extends ApiCommand {
        @Parameters(index = "0", arity = "0..1", paramLabel = "HOOK", description = "Default: all.")
        private @Nullable String name;

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            MethodStatementClient repository = new MethodStatementClient(cluster);
            Map<UUID, ClientResource> clients = clientsOf(cluster);
            HookReport report = HookReport.of(HookReport.answeringNodes(repository));
            Shown shown = new Shown(new ArrayList<>(), new ArrayList<>());
            for (MethodStatementClient.Entry entry :
                    name == null ? repository.entries(Resource.Type.HOOK) : List.of(requireHook(repository, name))) {
                HookStatement hook = (HookStatement) entry.statement();
                report.rows(hook, clients).stream()
                        .filter(row -> row.signed() != null || row.has() != null)
                        .forEach(shown.machines()::add);
                if (entry.signer().isEmpty() && !hook.clients().isEmpty()) {
                    shown.warnings()
                            .add("%s: machines that lack it refuse it until it is added again: %s"
                                    .formatted(hook.name(), entry.problem()));
                }
            }
            output.result(shown, shown.text("No client has a signed hook. See: holdfast hook add --help\n"));
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "add",
            description = {
                "Sign a script or program as a hook of some clients, and wait until they and their stand-ins have it.",
                "Other clients keep their file of that name. Without a client, it replaces the hook for all that have it.",
                "Exit code 6: a machine gets it later. 1: a machine refuses it."
            },
            footer = {"", "Example: holdfast hook add shop ./shop --client web1"})
    static final class Add extends ApiCommand {
        @Parameters(index = "0", paramLabel = "HOOK", description = "The name by which plans and clients call it.")
        private String name = "";

        @Parameters(index = "1", paramLabel = "FILE", description = "The script or program.")
        private @Nullable Path path;

        @Mixin
        private HookClientOptions clientOptions = new HookClientOptions();

        @Override
        public int run(ClusterClient cluster, CommandOutput output) throws IOException {
            HookStatement.requireName(name);
            HookStatement.File file = HookFile.read(Objects.requireNonNull(path));
            Edit edit = Edit.of(cluster, name);
            Map<UUID, ClientResource> chosen = edit.choose(cluster, clientOptions);
            if (clientOptions.isEmpty()) {
                requireOneVersion(edit);
            }
            HookStatement others = edit.without(chosen);
            HookStatement hook = others.with(file, ids(chosen), others.millis());
            List<String> lacking = PackageUpload.toAllNodes(edit.repository(), path, file, output);
            return edit.publish(hook, chosen, "Signed hook %s for %s.".formatted(name, names(chosen)), lacking, output);
        }

        /** Without options, the clients are those of the last statement, which must be valid and leave no doubt. */
        private void requireOneVersion(Edit edit) {
            long versions = ids(edit.holders()).stream()
                    .map(edit.before()::fileFor)
                    .distinct()
                    .count();
            String next = "Say whom it is for, with --client, --group or --plan.";
            if (versions == 0) {
                throw CliException.usage("No client has hook " + name + " yet.", next);
            }
            if (versions > 1) {
                throw CliException.usage("The clients of hook " + name + " have different files.", next);
            }
            if (edit.invalidBecause().isPresent()) {
                throw CliException.usage("The signature of hook " + name + " is no longer valid.", next);
            }
        }
    }

    @Command(
            name = "remove",
            description = "Remove a signed hook from some clients, or from all. Files that were placed by hand stay.",
            footer = {"", "Example: holdfast hook remove shop --client web1"})
    static final class Remove extends ApiCommand {
        @Parameters(index = "0", paramLabel = "HOOK", description = "Its name.")
        private String name = "";

        @Mixin
        private HookClientOptions clientOptions = new HookClientOptions();

        @Mixin
        private ConfirmationOptions confirmation = new ConfirmationOptions();

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            Edit edit = Edit.of(cluster, name);
            var _ = requireHook(edit.repository(), name);
            Map<UUID, ClientResource> chosen =
                    Maps.filterKeys(edit.choose(cluster, clientOptions), edit.holders()::containsKey);
            if (chosen.isEmpty()) {
                throw CliException.failed(
                        (clientOptions.isEmpty() ? "No client" : "None of these clients") + " has a signed hook " + name
                                + ".",
                        "See: holdfast hook list");
            }
            HookStatement hook = edit.without(chosen);
            confirmation.require(
                    cluster,
                    "Backups and plans that call hook %s on %s will fail.".formatted(name, names(chosen)),
                    output);
            return edit.publish(
                    hook, chosen, "Removed hook %s from %s.".formatted(name, names(chosen)), List.of(), output);
        }
    }
}
