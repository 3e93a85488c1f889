package io.holdfast.node.cli.methods;

import io.holdfast.agent.packages.MethodRollout;
import io.holdfast.agent.packages.PackageFile;
import io.holdfast.agent.packages.PackageManifest;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ConfirmationOptions;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.standard.Release;
import io.holdfast.standard.Source;
import io.holdfast.transport.join.JoinToken;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that change the available packages and their rollout. Each signs one statement. */
final class MethodEditCommands {
    private static final int INITIAL_ROLLOUT_PERCENT = 5;

    /** Every client has these methods built in, so even their first package is an upgrade. */
    private static final Set<String> BUILT_IN_METHODS = Set.of(PackageManifest.AGENT_PACKAGE, Source.FILES);

    private MethodEditCommands() {}

    private static int publishAndPrint(
            MethodStatementClient repository, MethodRollout rollout, CommandOutput output, String extraText) {
        Saved<MethodRollout> saved = repository.publish(rollout);
        output.printSaved(saved.with(MethodCommand.Shown.of(rollout, List.of())), describe(rollout) + extraText);
        return ExitCode.DONE;
    }

    private static String describe(MethodRollout rollout) {
        String nextSteps = rollout.next().isEmpty()
                ? ""
                : "Check progress: holdfast method show %s\nThen roll it out to all: holdfast method rollout %s\n"
                        .formatted(rollout.name(), rollout.name());
        return "Method %s: %s.\n%s".formatted(rollout.name(), rollout.plan(), nextSteps);
    }

    /** Parses a version, and requires that the method has a package of it. */
    private static Release requireVersion(MethodRollout rollout, String version) {
        return Release.parse(version)
                .filter(rollout.versions()::contains)
                .orElseThrow(() -> CliException.failed(
                        "Method " + rollout.name() + " has no version " + version + ".",
                        "It has " + rollout.versions() + "."));
    }

    private static boolean isNewerThan(Release version, Optional<Release> other) {
        return other.filter(o -> o.compareTo(version) >= 0).isEmpty();
    }

    @Command(
            name = "add",
            description = {
                "Put a package of a trusted vendor into the repository, at both sites.",
                "A new method goes to all clients that need it. A newer version goes to 5 %% of them first."
            },
            footer = {"", "Example: holdfast method add tar-1.0.zip"})
    static final class Add extends ApiCommand {
        @Parameters(index = "0", paramLabel = "FILE", description = "The package.")
        private @Nullable Path file;

        @Option(
                names = "--percent",
                paramLabel = "N",
                description = "Percentage of clients, rounded up, that get a newer version immediately.")
        private @Nullable Integer percent;

        @Override
        public int run(ClusterClient cluster, CommandOutput output) throws IOException {
            Path path = Objects.requireNonNull(file);
            MethodStatementClient repository = new MethodStatementClient(cluster);
            String sha256 = JoinToken.digest(path);
            PackageManifest manifest = verifyPackage(path, repository);
            MethodRollout.Item item = new MethodRollout.Item(
                    manifest.version(), manifest.vendor(), manifest.platforms(), sha256, Files.size(path));
            MethodRollout rollout = planRollout(repository, repository.rolloutOrNone(manifest.name()), item);
            List<String> lacking = PackageUpload.toAllNodes(repository, path, item, output);
            String warningLines =
                    lacking.stream().map(line -> "! " + line + "\n").collect(Collectors.joining());
            output.printSaved(
                    repository.publish(rollout).with(MethodCommand.Shown.of(rollout, lacking)),
                    "Added %s of %s. It may access: %s.\n%s%s"
                            .formatted(
                                    manifest.title(),
                                    manifest.vendor(),
                                    manifest.describeAccess(),
                                    describe(rollout),
                                    warningLines));
            return lacking.isEmpty() ? ExitCode.DONE : ExitCode.INCOMPLETE;
        }

        private static PackageManifest verifyPackage(Path path, MethodStatementClient repository) throws IOException {
            try (PackageFile file = PackageFile.open(path)) {
                String vendor = file.manifest().vendor();
                if (repository.trustedKeys(vendor).isEmpty()) {
                    throw CliException.refused(
                            "Refused " + path + ": its vendor " + vendor + " is not trusted.",
                            "Get that vendor's key, compare its fingerprint, then: holdfast method trust FILE");
                }
                if (!file.isSignedBy(repository.trustedKeys(vendor))) {
                    throw CliException.refused(
                            "Refused %s: no trusted key of vendor %s has signed it.".formatted(path, vendor),
                            "Ask the vendor. See the keys: holdfast method list");
                }
                file.verify();
                return file.manifest();
            } catch (PackageFile.InvalidPackage e) {
                throw CliException.refused(
                        "Refused " + path + ": " + e.getMessage() + ".",
                        "Get it from its vendor again. Vendors, see: holdfast method sign --help");
            }
        }

        private MethodRollout planRollout(
                MethodStatementClient repository, MethodRollout before, MethodRollout.Item item) {
            String name = before.name();
            Release version = item.version();
            if (before.packages().contains(item)) {
                return before; // already listed; only upload it again
            }
            if (item.platforms().stream()
                    .anyMatch(p -> before.findPackage(version, p).isPresent())) {
                throw CliException.refused(
                        "The repository has another package of %s %s for that platform.".formatted(name, version),
                        "A changed package needs a higher version.");
            }
            if (before.packages().size() >= MethodRollout.MAX_PACKAGES) {
                throw CliException.refused(
                        "Method %s has %s packages already."
                                .formatted(name, before.packages().size()),
                        "Remove an old one: holdfast method remove " + name + " VERSION");
            }
            MethodRollout rollout = before.withPackage(item);
            if (!isNewerThan(
                    version, before.next().map(MethodRollout.Stage::version).or(before::current))) {
                return rollout; // for another platform, or for a future rollback
            }
            boolean replaces = before.current().isPresent() || BUILT_IN_METHODS.contains(name);
            return repository.stage(
                    rollout, version, Objects.requireNonNullElse(percent, replaces ? INITIAL_ROLLOUT_PERCENT : 100));
        }
    }

    @Command(
            name = "rollout",
            description = "Roll out a newer version to more clients. Clients that have it keep it.",
            footer = {"", "Example: holdfast method rollout tar --percent 25", "         holdfast method rollout tar"})
    static final class RollOut extends ApiCommand {
        @Parameters(index = "0", paramLabel = "METHOD", description = "Its name.")
        private String name = "";

        @Parameters(
                index = "1",
                arity = "0..1",
                paramLabel = "VERSION",
                description = "Default: the newest that is rolled out.")
        private @Nullable String version;

        @Option(names = "--percent", paramLabel = "N", description = "Percentage of clients, rounded up. Default: 100.")
        private int percent = 100;

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            MethodStatementClient repository = new MethodStatementClient(cluster);
            MethodRollout rollout = repository.rollout(name);
            Release wanted = version != null
                    ? requireVersion(rollout, version)
                    : rollout.next()
                            .map(MethodRollout.Stage::version)
                            .or(rollout::current)
                            .orElseThrow(() -> CliException.usage(
                                    "No version of " + name + " is rolled out.",
                                    "Name one of " + rollout.versions() + "."));
            if (!isNewerThan(wanted, rollout.current())) {
                throw CliException.refused(
                        "Every client of %s has %s already, or a higher version.".formatted(name, wanted),
                        "To go back: holdfast method rollback " + name);
            }
            return publishAndPrint(repository, repository.stage(rollout, wanted, percent), output, "");
        }
    }

    @Command(
            name = "rollback",
            description =
                    "Withdraw the newest version, and roll every client back. Without this, agents refuse a lower version.",
            footer = {"", "Example: holdfast method rollback tar"})
    static final class RollBack extends ApiCommand {
        @Parameters(index = "0", paramLabel = "METHOD", description = "Its name.")
        private String name = "";

        @Parameters(
                index = "1",
                arity = "0..1",
                paramLabel = "VERSION",
                description = "The version to return to. Default: the one before.")
        private @Nullable String version;

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            MethodStatementClient repository = new MethodStatementClient(cluster);
            MethodRollout rollout = repository.rollout(name);
            Optional<Release> to =
                    version == null ? rollout.previousVersion() : Optional.of(requireVersion(rollout, version));
            if (to.isEmpty() && !BUILT_IN_METHODS.contains(name)) {
                throw CliException.refused(
                        "Method " + name + " has no earlier version.",
                        "Add one first, or remove the method: holdfast method remove " + name);
            }
            if (to.filter(v -> isNewerThan(v, rollout.current())).isPresent()) {
                throw CliException.refused(
                        "Version " + to.get() + " of " + name + " is not an earlier version.",
                        "To upgrade: holdfast method rollout " + name + " VERSION");
            }
            return publishAndPrint(
                    repository,
                    rollout.rolledBack(to),
                    output,
                    to.isEmpty() ? "Agents go back to what was installed manually.\n" : "");
        }
    }

    @Command(
            name = "remove",
            description = "Remove a version that is not rolled out; or a whole method, also from the clients.",
            footer = {"", "Example: holdfast method remove tar 1.0"})
    static final class Remove extends ApiCommand {
        @Parameters(index = "0", paramLabel = "METHOD", description = "Its name.")
        private String name = "";

        @Parameters(index = "1", arity = "0..1", paramLabel = "VERSION", description = "Default: all.")
        private @Nullable String version;

        @Mixin
        private ConfirmationOptions confirmation = new ConfirmationOptions();

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            MethodStatementClient repository = new MethodStatementClient(cluster);
            if (version == null) {
                var _ = repository.requireMethod(name);
                MethodRollout rollout = repository.rolloutOrNone(name);
                String consequence = BUILT_IN_METHODS.contains(name)
                        ? "It continues with what was installed manually."
                        : "Clients whose backups need it: %s. Its old backups can then be restored only as files."
                                .formatted(repository.clientsUsing(name).size());
                confirmation.require(
                        cluster, "Every agent will remove its package of %s. %s".formatted(name, consequence), output);
                return publishAndPrint(repository, rollout.withoutVersions(rollout.versions()), output, "");
            }
            MethodRollout rollout = repository.rollout(name);
            Release gone = requireVersion(rollout, version);
            MethodRollout rest = rollout.withoutVersions(List.of(gone));
            if (!rest.current().equals(rollout.current()) || !rest.next().equals(rollout.next())) {
                throw CliException.refused(
                        "Version " + gone + " of " + name + " is rolled out.",
                        "First: holdfast method rollback " + name);
            }
            return publishAndPrint(repository, rest, output, "Version " + gone + " is removed.\n");
        }
    }
}
