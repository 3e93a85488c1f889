package io.holdfast.node.cli.storage;

import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.bucket.AccessKeySource;
import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.bucket.BucketSettings;
import io.holdfast.chunk.folder.BucketRecovery;
import io.holdfast.chunk.folder.BucketSettingsFile;
import io.holdfast.chunk.folder.VaultMarker;
import io.holdfast.common.ErrorText;
import io.holdfast.common.config.ConfigException;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JsonOption;
import io.holdfast.node.cli.support.TimeOptions;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.NodeStoreBinding;
import io.holdfast.standard.BucketLocation;
import io.holdfast.standard.Letters;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code holdfast storage attach} and {@code fetch}: they work on a store's folder and its bucket, and ask no node. */
final class BucketCommands {
    private BucketCommands() {}

    /** Base class with the options that locate a bucket and give access to it. */
    abstract static class AtBucket implements Callable<Integer> {
        @Parameters(
                index = "0",
                paramLabel = "s3://BUCKET/PREFIX",
                description =
                        "The bucket, which must exist, and a prefix for this store alone. In Azure: azure://ACCOUNT/CONTAINER/PREFIX.")
        private String location = "";

        @Option(
                names = "--endpoint",
                paramLabel = "URL",
                description = "The server, as in https://s3.example.com. Default: Amazon's or Microsoft's.")
        private @Nullable String endpoint;

        @Option(names = "--region", paramLabel = "NAME", description = "The bucket's region. Default: us-east-1.")
        private @Nullable String region;

        @Option(
                names = "--credentials",
                paramLabel = "FILE",
                description =
                        "File with the lines aws_access_key_id = ID and aws_secret_access_key ="
                                + " SECRET. It stays where it is, and the node must be able to read it. Default:"
                                + " the role of the machine or pod, or a key in the node's own environment. For azure://, it has the account's key or a shared access signature.")
        private @Nullable Path credentials;

        @Option(
                names = "--ca",
                paramLabel = "FILE",
                description = "The certificates to trust for the endpoint, as PEM.")
        private @Nullable Path caFile;

        @Option(
                names = "--tail-seconds",
                paramLabel = "N",
                description = "Longest time that backup data may wait on the node's disk before upload. Default: 300.")
        private @Nullable Integer tailSeconds;

        @Option(
                names = "--cache-gb",
                paramLabel = "N",
                description = "Size of the disk cache for the newest backups. Default: 2.")
        private @Nullable Integer cacheGb;

        @Option(
                names = "--scrub-days",
                paramLabel = "N",
                description = "Interval for verifying all data in the bucket. Default: 90.")
        private @Nullable Integer scrubDays;

        @Option(
                names = "--accept-unlocked",
                description =
                        "Accept a bucket without object lock, or an Azure container: whoever has its key can delete backups there, also locked ones.")
        private boolean acceptsUnlocked;

        @Mixin
        private JsonOption json = new JsonOption();

        /** @param previous the store's current settings, used for the options that are not given */
        BucketSettings settings(Optional<BucketSettings> previous) {
            return new BucketSettings(
                    BucketLocation.parse(location),
                    mapOption(endpoint, BucketSettings::parseEndpoint)
                            .or(() -> previous.flatMap(BucketSettings::endpoint)),
                    Optional.ofNullable(region)
                            .or(() -> previous.map(BucketSettings::region))
                            .orElse("us-east-1"),
                    mapOption(credentials, AtBucket::absolute).or(() -> previous.flatMap(BucketSettings::credentials)),
                    mapOption(caFile, AtBucket::absolute).or(() -> previous.flatMap(BucketSettings::authorities)),
                    mapOption(tailSeconds, n -> Duration.ofSeconds(n))
                            .or(() -> previous.map(BucketSettings::tail))
                            .orElse(Duration.ofMinutes(5)),
                    mapOption(cacheGb, n -> n * 1_000_000_000L)
                            .or(() -> previous.map(BucketSettings::cacheBytes))
                            .orElse(BucketSettings.DEFAULT_CACHE_BYTES),
                    mapOption(scrubDays, n -> Duration.ofDays(n))
                            .or(() -> previous.map(BucketSettings::scrub))
                            .orElse(Duration.ofDays(90)),
                    acceptsUnlocked
                            || previous.filter(BucketSettings::acceptsUnlocked).isPresent());
        }

        private static <T, U> Optional<U> mapOption(@Nullable T option, Function<T, U> read) {
            return Optional.ofNullable(option).map(read);
        }

        private static Path absolute(Path file) {
            return file.toAbsolutePath().normalize();
        }

        abstract int run(CommandOutput output) throws IOException, ConfigException, InterruptedException;

        @Override
        public Integer call() throws IOException, ConfigException, InterruptedException {
            try {
                return run(json.output());
            } catch (StoreException.ReadOnly e) {
                throw CliException.refused(String.valueOf(e.getMessage()), "Nothing was changed.");
            } catch (FileSystemException e) {
                throw e; // reported by the top-level error handler
            } catch (IOException e) {
                throw CliException.failed(ErrorText.of(e) + ".", "Fix that, and run this again.");
            }
        }
    }

    @Command(
            name = "attach",
            description = {
                "Store a node's backups, including existing ones, in an S3 bucket or an Azure container.",
                "Run it on the node's machine, and restart the node. It tests the"
                        + " bucket first, and changes nothing if that fails. Run it again to"
                        + " test the bucket, or to change an option; the others are unchanged."
            },
            footer = {
                "",
                "Example: holdfast storage attach s3://backups/d1 --region eu-central-1 \\",
                "             --credentials /etc/holdfast/s3-key \\",
                "             --config /srv/holdfast/nodes/d1/node.yml",
                "         holdfast storage attach azure://acme/backups/d1 \\",
                "             --credentials /etc/holdfast/azure-key --accept-unlocked \\",
                "             --config /srv/holdfast/nodes/d1/node.yml"
            })
    static final class Attach extends AtBucket {
        @Option(names = "--config", required = true, paramLabel = "FILE", description = "The node's node.yml.")
        private Path configFile = Path.of("");

        @Override
        int run(CommandOutput output) throws IOException, ConfigException {
            NodeConfig config = NodeConfig.load(configFile);
            if (!config.hasRole(NodeConfig.STORAGE_ROLE)) {
                throw CliException.usage(
                        "Node " + config.node() + " has no storage.",
                        "Name the node.yml of a node with the role storage.");
            }
            NodeStoreBinding binding = new NodeStoreBinding(config);
            binding.requirePresent();
            Optional<BucketSettings> previous = previousSettings(binding.storeFolder());
            BucketSettings settings = settings(previous);
            AccessKeySource key = checkKey(settings, output);
            Bucket.Capabilities server =
                    BucketSettingsFile.attach(binding.storeFolder(), settings, Bucket.Opener.INSTALLED);
            boolean changed = !previous.equals(Optional.of(settings));
            output.result(
                    Map.of(
                            "node",
                            config.node(),
                            "location",
                            settings.location().toString(),
                            "changed",
                            changed,
                            "keySource",
                            Letters.lower(key.name()),
                            "objectLock",
                            server.locks(),
                            "conditionalPuts",
                            server.conditionalPuts()),
                    "Node %s %s its backups in %s%s.\nThe key comes from %s.\n%s%s"
                            .formatted(
                                    config.node(),
                                    changed ? "will keep" : "keeps",
                                    settings.location(),
                                    changed
                                            ? " after its next start"
                                            : ", and this user can write, read, list and delete there",
                                    settings.credentials().map(Path::toString).orElse(key.description()),
                                    server.locks()
                                            ? "The bucket has object lock: nobody can delete a backup there while its policy locks it.\n"
                                            : settings.location().isAzure()
                                                    ? "Holdfast sets no locks in Azure: whoever has the key can delete backups, also locked ones.\n"
                                                    : "The bucket has no object lock: whoever has its key can delete backups, also locked ones.\n",
                                    server.conditionalPuts()
                                            ? ""
                                            : "The server ignores conditional writes: never attach two stores to one prefix at the same moment.\n"));
            return ExitCode.DONE;
        }

        private AccessKeySource checkKey(BucketSettings settings, CommandOutput output) throws IOException {
            if (settings.credentials().isPresent()) {
                KeyFileAccessCheck.check(settings.credentials().get(), configFile)
                        .ifPresent(output::note);
                return AccessKeySource.FILE;
            }
            try (Bucket bucket = Bucket.Opener.INSTALLED.open(settings)) {
                AccessKeySource source = bucket.keySource();
                // Unlike user.name, this works for a container's user who has no name.
                String caller = Files.getOwner(Path.of("/proc/self")).getName();
                KeyFileAccessCheck.check(
                                source, caller, Files.getOwner(configFile).getName())
                        .ifPresent(output::note);
                return source;
            }
        }

        /** Treats corrupt settings as absent, since this command is the way to rewrite them. */
        private static Optional<BucketSettings> previousSettings(Path store) throws IOException {
            try {
                return BucketSettingsFile.read(store);
            } catch (StoreException.Corrupt e) {
                return Optional.empty();
            }
        }
    }

    @Command(
            name = "fetch",
            description = {
                "Rebuild a store's folder from its bucket after a disk loss.",
                "It fetches indexes and the cluster state, not the backups, and only reads. The folder"
                        + " serves recover, verify-mbr and catalog rebuild as their --store. A node that starts"
                        + " with it takes the bucket over, unless that is a vault. Exit code 6: some items were skipped and are listed."
            },
            footer = {
                "",
                "Example: holdfast storage fetch s3://backups/d1 --region eu-central-1 \\",
                "             --credentials /etc/holdfast/s3-key \\",
                "             --to /srv/holdfast/nodes/d1/data/store"
            })
    static final class Fetch extends AtBucket {
        @Option(names = "--to", required = true, paramLabel = "DIR", description = "A new or empty folder.")
        private Path folder = Path.of("");

        @Option(
                names = "--as-of",
                paramLabel = "TIME",
                description =
                        "Ignore objects written after this time, e.g. with a stolen key: 2d (ago), or '2026-12-19 14:30'.")
        private @Nullable String asOf;

        @Override
        int run(CommandOutput output) throws IOException, InterruptedException {
            BucketSettings settings = settings(Optional.empty());
            Instant until = asOf == null ? Instant.MAX : TimeOptions.parse(asOf, Instant.now(), ZoneId.systemDefault());
            BucketRecovery.Result found = BucketRecovery.fetchInto(folder, settings, until, Bucket.Opener.INSTALLED);
            List<String> problems = found.problems();
            problems.forEach(output::note);
            boolean isVault = VaultMarker.isIn(folder);
            output.result(
                    Map.of(
                            "store", folder.toString(),
                            "packs", found.packs(),
                            "bytes", found.bytes(),
                            "newest", found.newest().map(Fetch::formatTime).orElse(""),
                            "record", found.record().map(Fetch::formatTime).orElse(""),
                            "problems", problems),
                    "%s %s %s now: %s in %s packs%s.\n%s\n"
                            .formatted(
                                    folder,
                                    isVault ? "has the indexes of the vault" : "is the store of",
                                    settings.location(),
                                    CliFormat.bytes(found.bytes()),
                                    CliFormat.count(found.packs()),
                                    found.newest()
                                            .map(at -> ", the last of " + formatTime(at))
                                            .orElse(""),
                                    found.record()
                                            .map(at ->
                                                    "Its copy of the cluster state is from %s. %s: holdfast recover --store %s"
                                                            .formatted(
                                                                    formatTime(at),
                                                                    isVault
                                                                            ? "No node can start on a vault. To copy it to a new one"
                                                                            : "Start its node; or, where that is lost",
                                                                    folder))
                                            .orElse(
                                                    isVault
                                                            ? "It has no copy of the cluster state. To get files: holdfast extract --help"
                                                            : "It has no copy of the cluster state, so it serves only a cluster that still runs.")));
            return problems.isEmpty() ? ExitCode.DONE : ExitCode.INCOMPLETE;
        }

        private static String formatTime(Instant at) {
            return at.truncatedTo(ChronoUnit.SECONDS).toString();
        }
    }
}
