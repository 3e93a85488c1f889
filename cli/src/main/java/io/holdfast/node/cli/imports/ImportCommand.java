package io.holdfast.node.cli.imports;

import io.holdfast.common.InputFiles;
import io.holdfast.importers.ForeignBackup;
import io.holdfast.importers.foreign.BorgRepository;
import io.holdfast.importers.foreign.ResticRepository;
import io.holdfast.importers.foreign.TarArchive;
import io.holdfast.node.api.Counts;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.CommonOptions;
import io.holdfast.node.cli.support.DurationConverter;
import io.holdfast.node.cli.support.Passphrase;
import io.holdfast.node.cli.support.ResourceLookup;
import io.holdfast.node.cli.support.Terminal;
import io.holdfast.node.cli.support.TimeOptions;
import io.holdfast.standard.Resource;
import io.holdfast.transport.tls.CertifiedRights;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Imports the backups of other programs. */
@Command(
        name = "import",
        description = {
            "Import backups of restic, borg, tar, or Holdfast's format 1.",
            "They keep their times. A repeated import skips what is there. Exit code 6: something was left out; it is named."
        },
        subcommands = {
            ImportCommand.Restic.class,
            ImportCommand.Borg.class,
            ImportCommand.Tar.class,
            Format1ImportCommand.class
        },
        footer = {"", "Example: holdfast import restic /srv/restic-repo --client db1"})
public final class ImportCommand {
    /**
     * Base class of the import commands. Not an {@code ApiCommand}, which the console may run, because imports read local
     * files.
     */
    abstract static class Base implements Callable<Integer> {
        private static final int MAX_KEEP_DAYS = 36_500;

        @Option(
                names = "--passphrase-file",
                paramLabel = "FILE",
                description = "First line: this cluster's passphrase. Default: ask.")
        private @Nullable Path passphraseFile;

        @Option(
                names = "--keep",
                paramLabel = "DAYS",
                converter = DurationConverter.Days.class,
                description =
                        "For so long from now, retention leaves them alone. Then the client's policy applies, by their original times. Default: until you expire them.")
        int keepDays = MAX_KEEP_DAYS;

        @Mixin
        private CommonOptions options = new CommonOptions();

        @Override
        public final Integer call() throws Exception {
            if (keepDays < 0 || keepDays > MAX_KEEP_DAYS) {
                throw CliException.usage("--keep is " + keepDays + " days.", "Give 0 to " + MAX_KEEP_DAYS + ".");
            }
            CommandOutput output = options.output();
            try (ClusterClient cluster = ClusterClient.open(options.context(), output::note)) {
                if (!CertifiedRights.ofOrNone(cluster.identity().chain().getFirst())
                        .isAdministrator()) {
                    throw CliException.refused("Only an administrator may import backups.", "Ask one to do it.");
                }
                try (Passphrase passphrase = Passphrase.read(passphraseFile)) {
                    return run(cluster, passphrase.chars(), output);
                }
            }
        }

        abstract int run(ClusterClient cluster, char[] passphrase, CommandOutput output)
                throws IOException, InterruptedException;
    }

    /** Base class of the imports into one existing client. */
    abstract static class ForClient extends Base {
        @Option(
                names = "--client",
                required = true,
                paramLabel = "CLIENT",
                description = "Whose backups they become. Its agent need not run.")
        private String client = "";

        /** Returns the backups to import, oldest first. */
        abstract List<ForeignBackup> backups() throws IOException;

        @Override
        final int run(ClusterClient cluster, char[] passphrase, CommandOutput output)
                throws IOException, InterruptedException {
            Resource owner = ResourceLookup.requireClient(cluster, client).toResource();
            BackupImporter importer = new BackupImporter(cluster, output, passphrase);
            for (ForeignBackup backup : backups()) {
                var _ = importer.importBackup(owner, backup, Duration.ofDays(keepDays), null);
            }
            return importer.finish(
                    keepDays == Base.MAX_KEEP_DAYS
                            ? "They are kept until you expire them; see: holdfast expire --help"
                            : "In %s, the policy of %s expires those that are too old for it. To keep them, see: holdfast retention set --help"
                                    .formatted(Counts.of(keepDays, "day"), owner.name()));
        }
    }

    /** An import of a repository, which may hold the backups of several machines. */
    abstract static class FromRepository extends ForClient {
        @Parameters(
                index = "0",
                paramLabel = "REPOSITORY",
                description = "As its own program names it. Nothing in it is changed.")
        String repository = "";

        @Option(
                names = "--password-file",
                paramLabel = "FILE",
                description =
                        "First line: the repository's password. Default: its program's environment variables, or else ask.")
        private @Nullable Path passwordFile;

        @Option(
                names = "--host",
                paramLabel = "HOST",
                description = "Only the backups of this machine. Needed when there are several.")
        private @Nullable String host;

        /**
         * Returns the password as an environment variable; empty if a variable with {@code prefix} is already set, or no
         * password is entered.
         */
        final Map<String, String> passwordEnvironment(String variable, String prefix) throws IOException {
            if (passwordFile != null) {
                return Map.of(variable, InputFiles.readFirstLine(passwordFile));
            }
            if (System.getenv().keySet().stream().anyMatch(name -> name.startsWith(prefix))) {
                return Map.of();
            }
            Terminal terminal = Terminal.find().orElse(null);
            char[] typed = terminal == null ? null : terminal.readPassword("The repository's password: ");
            return typed == null || typed.length == 0 ? Map.of() : Map.of(variable, new String(typed));
        }

        final List<ForeignBackup> filterByHost(List<ForeignBackup> all) {
            List<String> hosts =
                    all.stream().map(ForeignBackup::host).distinct().sorted().toList();
            if (hosts.isEmpty()) {
                throw CliException.failed("The repository has no backups.", "Name another one.");
            }
            if (host == null ? hosts.size() > 1 : !hosts.contains(host)) {
                throw CliException.usage(
                        "The repository has backups of %s; nothing was imported.".formatted(String.join(", ", hosts)),
                        "Choose one with --host.");
            }
            return all.stream()
                    .filter(backup -> host == null || host.equals(backup.host()))
                    .toList();
        }
    }

    @Command(
            name = "restic",
            description = "Import the snapshots of a restic repository. Needs the program restic.",
            footer = {"", "Example: holdfast import restic /srv/restic-repo --client db1"})
    static final class Restic extends FromRepository {
        @Override
        List<ForeignBackup> backups() throws IOException {
            return filterByHost(
                    ResticRepository.list(repository, passwordEnvironment("RESTIC_PASSWORD", "RESTIC_PASSWORD")));
        }
    }

    @Command(
            name = "borg",
            description = "Import the archives of a borg repository. Needs the program borg.",
            footer = {"", "Example: holdfast import borg /srv/borg-repo --client db1"})
    static final class Borg extends FromRepository {
        @Override
        List<ForeignBackup> backups() throws IOException {
            return filterByHost(BorgRepository.list(repository, passwordEnvironment("BORG_PASSPHRASE", "BORG_PASS")));
        }
    }

    @Command(
            name = "tar",
            description = "Import a tar archive, plain or compressed. Its paths count from /.",
            footer = {"", "Example: holdfast import tar etc.tar.gz --client db1 --time 2025-06-30"})
    static final class Tar extends ForClient {
        @Parameters(index = "0", paramLabel = "FILE", description = "The archive, or - for standard input.")
        private String file = "";

        @Option(
                names = "--time",
                paramLabel = "TIME",
                description = "When it was made. Default: when the file was last changed; for standard input, now.")
        private @Nullable String time;

        @Override
        List<ForeignBackup> backups() throws IOException {
            Instant now = Instant.now();
            Optional<Instant> given =
                    Optional.ofNullable(time).map(text -> TimeOptions.parseStart(text, now, ZoneId.systemDefault()));
            if (file.equals("-")) {
                return List.of(TarArchive.ofStream(System.in, given.orElse(now)));
            }
            Path archive = Path.of(file);
            if (!Files.isRegularFile(archive)) {
                throw CliException.failed(file + " is not there, or is no file.", "Name an archive, or - for a pipe.");
            }
            return List.of(TarArchive.ofFile(
                    archive, given.orElse(Files.getLastModifiedTime(archive).toInstant())));
        }
    }
}
