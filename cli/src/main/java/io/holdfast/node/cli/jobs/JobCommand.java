package io.holdfast.node.cli.jobs;

import io.holdfast.node.api.JobView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.cli.selection.BackupSelection;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.JobCommandSupport;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Identifier.Param.KeyValue;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Resource;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.RestoreSpec.Flag;
import io.holdfast.standard.Source;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Commands for jobs that are specified as a pair of input and output identifiers. */
@Command(
        name = "job",
        description = "Low-level jobs, defined by an input and an output identifier.",
        subcommands = JobCommand.Run.class,
        footer = {"", "Example: holdfast job run INPUT OUTPUT"})
public final class JobCommand {
    @Command(
            name = "run",
            description = {
                "Start a job from two identifiers, as 'jobs ID' shows those of any other.",
                "A client's folder into a device is a backup; a backup into a client's folder is a restore.",
                "The first parameter names a method, as READ:postgres; READ:snap reads a snapshot."
            },
            footer = {
                "",
                "Example: holdfast job run '10.10.11.22:3456?READ?/home' \\",
                "             '10.10.11.44:6543?WRITE:dedupe?/mtree/backup'",
                "         holdfast job run '10.10.11.44:6543?READ:piece:0192...' \\",
                "             '10.10.11.22:3456?WRITE:postgres?copy'"
            })
    static final class Run extends ApiCommand {
        @Parameters(index = "0", paramLabel = "INPUT", description = "HOST:PORT?READ...?LOCATION")
        private String inputIdentifier = "";

        @Parameters(index = "1", paramLabel = "OUTPUT", description = "HOST:PORT?WRITE...?LOCATION")
        private String outputIdentifier = "";

        @Option(names = "--full", description = "For a backup: read every file.")
        private boolean full;

        @Mixin
        private ShareBackupOption sharing = new ShareBackupOption();

        @Mixin
        private JobWaitOption waiting = new JobWaitOption();

        @Option(
                names = "--passphrase-file",
                paramLabel = "FILE",
                description =
                        "To restore a backup of another client. First line: the passphrase that opens the data key. Default: ask.")
        private @Nullable Path passphraseFile;

        @Override
        public int run(ClusterClient cluster, CommandOutput output) throws IOException {
            Identifier input = Identifier.parse(inputIdentifier);
            Identifier target = Identifier.parse(outputIdentifier);
            if (!input.method().equals("READ") || !target.method().equals("WRITE")) {
                throw CliException.usage(
                        "A job reads its input and writes its output; this one would %s and %s."
                                .formatted(input.method(), target.method()),
                        "Expected HOST:PORT?READ...?LOCATION and HOST:PORT?WRITE...?LOCATION.");
            }
            UUID id = JobCommandSupport.newId();
            Function<NodeApi, JobView> start = input.param("piece").isPresent()
                    ? restoreCall(cluster, input, target, id, output)
                    : backupCall(cluster, input, target, id);
            JobView job = JobCommandSupport.start(cluster, id, start);
            return waiting.report(cluster, job, output);
        }

        private Function<NodeApi, JobView> backupCall(
                ClusterClient cluster, Identifier input, Identifier target, UUID id) {
            ResourceView client = clientAt(cluster, input.endpoint());
            ClientResource view = ClientResource.of(client.toResource());
            Optional<Source> named = Source.of(input);
            if (named.isEmpty()) {
                requireSupportedParams(input, view);
            }
            String source = named.isPresent() ? named.get().toString() : source(input, view);
            var request = new Requests.Backup(
                    client.id().toString(),
                    source,
                    full ? "full" : "incremental",
                    id,
                    named.isEmpty() && input.has("snap"),
                    target.toString(),
                    false);
            return api -> api.startBackup(request);
        }

        /** Rejects identifier parameters that the backup would ignore. */
        private static void requireSupportedParams(Identifier input, ClientResource client) {
            for (Identifier.Param param : input.params()) {
                String name = name(param);
                if (!List.of("files", "snap", "source:").contains(name)
                        && !(name.equals("one-file-system") && client.rules().oneFileSystem())
                        && !(name.equals(Source.LOCAL_FILE_SYSTEMS)
                                && client.rules().system())) {
                    throw CliException.usage(
                            "A backup of client %s does not support the parameter '%s'; nothing was started."
                                    .formatted(client.name(), name),
                            "Write HOST:PORT?READ?FOLDER, with snap, device:NAME or IP:HOST at most. All else is the client's: holdfast client set --help.");
                }
            }
        }

        /**
         * Returns the source to back up, or null for the client's own sources. With several, the location is only their common
         * folder.
         */
        private static @Nullable String source(Identifier input, ClientResource client) {
            List<String> several = paramValues(input, "source");
            if (several.isEmpty()) {
                return input.location();
            }
            if (!several.equals(client.backupParts())) {
                throw CliException.failed(
                        "These are not the sources that client %s has now; nothing was started."
                                .formatted(client.name()),
                        "See: holdfast client show " + client.name() + ".");
            }
            return null;
        }

        private static List<String> paramValues(Identifier identifier, String key) {
            return identifier.params().stream()
                    .filter(KeyValue.class::isInstance)
                    .map(KeyValue.class::cast)
                    .filter(p -> p.key().equals(key))
                    .map(KeyValue::value)
                    .toList();
        }

        private Function<NodeApi, JobView> restoreCall(
                ClusterClient cluster, Identifier input, Identifier target, UUID id, CommandOutput output)
                throws IOException {
            PieceView piece = BackupSelection.find(cluster, input.param("piece").orElseThrow(), null)
                    .piece();
            requireStoredAt(piece, input);
            ResourceView receiver = clientAt(cluster, target.endpoint());
            String client = receiver.id().toString();
            Identifier place = Source.where(target);
            Optional<Source> named = Source.of(place);
            if (named.isEmpty() && !place.params().stream().allMatch(p -> name(p).equals("files"))) {
                throw CliException.usage(
                        "A restore of files does not support the parameter '%s'; nothing was started."
                                .formatted(name(place.params().getLast())),
                        "Write HOST:PORT?WRITE?FOLDER, with any of from:PATH, include:PATH, overwrite, dry-run and numeric-owners.");
            }
            String from = target.param("from")
                    .or(() -> named.flatMap(n -> folderOf(piece, n)))
                    .orElse(null);
            RestoreSpec spec = RestoreSpec.of(target);
            sharing.check(piece, receiver, Objects.requireNonNullElse(from, ""), spec.include());
            String grant = ReadGrantIssuer.issue(cluster, piece.piece(), client, passphraseFile, output);
            var request = new Requests.Restore(
                    piece.piece(),
                    client,
                    Source.place(place),
                    from,
                    spec.include(),
                    spec.overwrite().word(),
                    spec.has(Flag.DRY_RUN),
                    spec.has(Flag.NUMERIC_OWNERS),
                    id,
                    grant,
                    spec.has(Flag.DELETE),
                    spec.has(Flag.NO_UNDO),
                    spec.until().map(Micros::of).orElse(null));
            return api -> api.startRestore(request);
        }

        private static void requireStoredAt(PieceView piece, Identifier input) {
            if (Stream.of(piece.location().logical(), piece.location().physical())
                    .filter(Objects::nonNull)
                    .noneMatch(at -> Identifier.parse(at).endpoint().equals(input.endpoint()))) {
                throw CliException.failed(
                        "Backup %s is not kept at %s; nothing was started.".formatted(piece.piece(), input.endpoint()),
                        "It is at " + piece.location().logical() + ".");
            }
        }

        /**
         * Returns the folder of the target's source in a multi-source backup: the source with that name, or else the only one
         * of that method.
         */
        private static Optional<String> folderOf(PieceView piece, Source target) {
            List<Source> fitting = piece.sources().stream()
                    .filter(source -> Source.isNamed(source) && !source.equals(piece.dataPiece()))
                    .map(Source::parse)
                    .filter(source -> source.method().equals(target.method()))
                    .toList();
            return fitting.stream()
                    .filter(source -> fitting.size() == 1 || source.what().equals(target.what()))
                    .findFirst()
                    .map(source -> Source.path(source.toString()).substring(1));
        }

        private static String name(Identifier.Param param) {
            return param instanceof KeyValue(String key, String _) ? key + ":" : param.value();
        }

        private static ResourceView clientAt(ClusterClient cluster, Endpoint address) {
            return cluster.resources(Resource.Type.CLIENT).stream()
                    .filter(r -> ClientResource.of(r.toResource()).address().equals(address))
                    .findFirst()
                    .orElseThrow(() -> CliException.failed(
                            "No client has its agent at " + address + ".",
                            "Identifiers name the local site's addresses; see: holdfast client list."));
        }
    }
}
