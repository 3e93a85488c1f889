package io.holdfast.agent;

import io.holdfast.agent.files.BackupJob;
import io.holdfast.agent.files.FileScanner;
import io.holdfast.agent.files.RestoreJob;
import io.holdfast.agent.files.RestorePreview;
import io.holdfast.agent.piece.JobStorage;
import io.holdfast.agent.piece.Pace;
import io.holdfast.agent.piece.PieceKey;
import io.holdfast.agent.piece.RemoteStorage;
import io.holdfast.agent.proto.v1.BackupOrder;
import io.holdfast.agent.proto.v1.Grant;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.OpenSessionRequest.Purpose;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.PieceFields;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.agent.storage.StorageClient;
import io.holdfast.agent.wire.Errors;
import io.holdfast.agent.wire.Grants;
import io.holdfast.agent.wire.RemoteException;
import io.holdfast.agent.wire.Tickets;
import io.holdfast.agent.wire.Wire;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Overwrite;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes an order of a node into work: checks what it says, and binds it to this client's files and keys, and to the
 * storage that it names. Nothing is done yet. Thread-safe.
 */
final class Orders {
    private static final Logger log = LoggerFactory.getLogger(Orders.class);
    private static final Set<String> READ_PARAMS = Set.of("one-file-system");

    /** A path in the input's location, to which the backup keeps; may come several times. */
    private static final String SOURCE = "source";

    private final MediaAgentService.Options options;
    private final Path cacheFolder;
    private final HookedBackups hooked;
    private final Pace pace = new Pace(System::nanoTime);

    /** @param cacheFolder for what is known of unchanged files; it exists */
    Orders(MediaAgentService.Options options, Path cacheFolder, HookedBackups hooked) {
        this.options = options;
        this.cacheFolder = cacheFolder;
        this.hooked = hooked;
    }

    /** The work of an order. @throws RuntimeException that tells the caller what is wrong with it */
    Work work(UUID id, JobOrder order, Epoch epoch) {
        return switch (order.getWhatCase()) {
            case BACKUP -> backup(id, order, order.getBackup(), epoch);
            case RESTORE -> restore(id, order, order.getRestore(), epoch);
            case WHAT_NOT_SET ->
                    throw Errors.refused(
                            "Refused job " + id + ": it orders neither backup nor restore",
                            "Correct the order");
        };
    }

    private Work backup(UUID id, JobOrder order, BackupOrder what, Epoch epoch) {
        Identifier input = Identifier.parse(order.getInput());
        Identifier output = Identifier.parse(order.getOutput());
        requireMethod(input, "READ", "input of a backup");
        requireMethod(output, "WRITE", "output of a backup");
        requireHere(input, "input");
        Endpoint storage = requireStorage(output, "output");
        for (Identifier.Param param : input.params()) {
            boolean known =
                    param instanceof Identifier.Param.Positional(String value)
                            ? READ_PARAMS.contains(value)
                            : param instanceof Identifier.Param.KeyValue(String key, _)
                                    && key.equals(SOURCE);
            if (!known) {
                throw Errors.refused(
                        "Refused "
                                + order.getInput()
                                + ": this agent's READ knows the parameters "
                                + READ_PARAMS
                                + " and "
                                + SOURCE
                                + " only",
                        "Correct the client's input identifier");
            }
        }
        if (!input.location().startsWith("/")) {
            throw Errors.refused(
                    "Refused input " + order.getInput() + ": its location is not an absolute path",
                    "Correct the client's source path");
        }
        boolean incremental =
                switch (what.getLevel()) {
                    case "full" -> false;
                    case "incremental" -> true;
                    default ->
                            throw Errors.refused(
                                    "Refused level '" + what.getLevel() + "'",
                                    "Use full or incremental");
                };
        FileScanner.Rules rules =
                new FileScanner.Rules(
                        what.getExcludeList(),
                        input.has("one-file-system"),
                        what.getExcludeCaches(),
                        what.getExcludeLarger());
        try {
            new FileScanner(rules).excludesAnything();
        } catch (IllegalArgumentException e) {
            throw Errors.refused(
                    "Refused job " + id + ": " + e.getMessage(), "Correct the pattern");
        }
        Chunking chunking =
                new Chunking(
                        what.getChunking().getMin(),
                        what.getChunking().getAverage(),
                        what.getChunking().getMax(),
                        what.getChunking().getNormalization());
        BackupJob.Spec spec =
                new BackupJob.Spec(
                        id,
                        epoch.encoded(),
                        record(Wire.uuid(what.getPiece(), "piece id"), what.getFields()),
                        input.location().getBytes(StandardCharsets.UTF_8),
                        incremental,
                        chunking,
                        sources(input),
                        rules,
                        what.getMountedList(),
                        cacheFolder,
                        options.workers());
        String storageId = Tickets.read(order.getTicket()).getStorage();
        Work work =
                monitor -> {
                    try (RemoteStorage session =
                            RemoteStorage.open(
                                    client(storage, storageId, epoch),
                                    id,
                                    order.getOutput(),
                                    Purpose.BACKUP,
                                    order.getTicket())) {
                        JobStorage sent =
                                what.getBytesPerSecond() == 0
                                        ? session
                                        : pace.limit(session, what.getBytesPerSecond(), monitor);
                        BackupJob.Result result =
                                new BackupJob(spec, options.keys(), sent, monitor, options.clock())
                                        .run();
                        return outcome(result);
                    }
                };
        return hooked.with(id, what, input.location(), naming(storage, work));
    }

    /** As paths below the input's location. */
    private static List<String> sources(Identifier input) {
        String location = input.location();
        String folder = location.endsWith("/") ? location : location + "/";
        return input.params().stream()
                .filter(Identifier.Param.KeyValue.class::isInstance)
                .map(Identifier.Param::value)
                .map(source -> {
                    if (!source.startsWith(folder) || source.length() == folder.length()) {
                        throw Errors.refused(
                                "Refused source '" + source + "': it is not in " + location,
                                "Correct the client's sources");
                    }
                    return source.substring(folder.length());
                })
                .toList();
    }

    /** A storage that is lost is named, with what to do, instead of told in gRPC's words. */
    private static Work naming(Endpoint storage, Work work) {
        return monitor -> {
            try {
                return work.perform(monitor);
            } catch (RemoteException.Unavailable | RemoteException.Unknown e) {
                if (e instanceof RemoteException.Unavailable said && said.fromServer()) {
                    throw e;
                }
                log.warn("storage {} was lost to a job: {}", storage, e.getMessage());
                throw new IOException(
                        "Storage "
                                + storage
                                + " does not answer. What it has acknowledged is kept. Start it, or"
                                + " mend the way to it, then run the job again; only what it lacks"
                                + " is sent",
                        e);
            }
        };
    }

    private static Outcome.Builder outcome(BackupJob.Result result) {
        Outcome.Builder outcome =
                Outcome.newBuilder()
                        .setState(Outcome.State.COMPLETED)
                        .setPieceHeader(Wire.bytes(result.pieceHeader()))
                        .setRoot(Wire.bytes(result.root()))
                        .setSourceBytes(result.sourceBytes())
                        .setFilesTotal(result.files())
                        .setFilesUnchanged(result.unchanged())
                        .setLeftOut(result.leftOut())
                        .addAllSourceFiles(result.sourceFiles())
                        .addAllMounted(result.mounted())
                        .addAllUnmounted(result.unmounted())
                        .addAllHalfRestored(result.halfRestored())
                        .setWarnings(result.warnings());
        if (result.warnings() > 0) {
            outcome.setState(Outcome.State.COMPLETED_WITH_WARNINGS)
                    .setMessage(
                            result.warnings()
                                    + (result.warnings() == 1 ? " warning" : " warnings")
                                    + "; the job's log names each file");
        }
        return outcome;
    }

    private static CatalogRecord record(UUID piece, PieceFields fields) {
        return new CatalogRecord(
                piece,
                Wire.uuid(fields.getClient(), "client id"),
                fields.getClientName(),
                fields.getDataPiece(),
                fields.getType(),
                fields.getOwner(),
                fields.getLocation(),
                fields.getBackupTimeMicros(),
                fields.getExpiryMicros(),
                0,
                fields.getOriginCatalog(),
                fields.getOptionalMap());
    }

    private Work restore(UUID id, JobOrder order, RestoreOrder what, Epoch epoch) {
        Identifier input = Identifier.parse(order.getInput());
        Identifier output = Identifier.parse(order.getOutput());
        requireMethod(input, "READ", "input of a restore");
        requireMethod(output, "WRITE", "output of a restore");
        requireHere(output, "output");
        Endpoint storage = requireStorage(input, "input");
        String target = what.getTarget().isEmpty() ? output.location() : what.getTarget();
        if (!output.location().isEmpty() && !target.equals(output.location())) {
            throw Errors.refused(
                    "Refused job "
                            + id
                            + ": its target "
                            + target
                            + " is not the location of its output "
                            + order.getOutput(),
                    "Correct the order");
        }
        if (!target.startsWith("/") || target.indexOf('\0') >= 0) {
            throw Errors.refused(
                    "Refused target '" + target + "': it is not an absolute path",
                    "Name an absolute path");
        }
        RestoreJob.Spec spec =
                new RestoreJob.Spec(
                        id,
                        Wire.uuid(what.getPiece(), "piece id"),
                        Wire.chunkId(what.getPieceHeader()),
                        target.getBytes(StandardCharsets.UTF_8),
                        what.getFrom(),
                        what.getIncludeList(),
                        overwrite(what),
                        options.workers());
        String storageId = Tickets.read(order.getTicket()).getStorage();
        PieceKey key = key(what.hasGrant(), what.getGrant());
        long orderNanos = System.nanoTime();
        Work work =
                monitor -> {
                    try (RemoteStorage session =
                            RemoteStorage.open(
                                    client(storage, storageId, epoch),
                                    id,
                                    order.getInput(),
                                    Purpose.RESTORE,
                                    order.getTicket())) {
                        long waited = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - orderNanos);
                        if (what.hasTold()) {
                            monitor.allow(what.getTold());
                        }
                        return what.getDryRun()
                                ? outcome(new RestorePreview(spec, key, session, monitor).run())
                                : outcome(
                                        new RestoreJob(spec, key, session, monitor).run(), waited);
                    }
                };
        return naming(storage, work);
    }

    /** What opens a piece: the client's own keys, or what another one has granted. */
    PieceKey key(boolean granted, Grant grant) {
        return granted ? Grants.key(grant, options.tls()) : piece -> piece.open(options.keys());
    }

    private static Overwrite overwrite(RestoreOrder what) {
        if (what.getOverwrite() == RestoreOrder.Overwrite.UNRECOGNIZED) {
            throw Errors.refused(
                    "This agent does not know what the restore is to overwrite",
                    "Install its newest version");
        }
        return Overwrite.valueOf(what.getOverwrite().name());
    }

    private static Outcome.Builder outcome(RestorePreview.Result result) {
        return Outcome.newBuilder()
                .setState(result.errors() > 0 ? Outcome.State.FAILED : Outcome.State.COMPLETED)
                .setMessage(
                        result.text()
                                + (result.errors() > 0
                                        ? ". " + result.errors() + " could not; the log names each"
                                        : ""))
                .setFilesTotal(result.created() + result.replaced())
                .setFilesUnchanged(result.kept());
    }

    private static Outcome.Builder outcome(RestoreJob.Result result, long waitedMillis) {
        Outcome.Builder outcome =
                Outcome.newBuilder()
                        .setState(Outcome.State.COMPLETED)
                        .setFilesUnchanged(result.kept())
                        .setSourceBytes(result.bytes())
                        .setFilesTotal(result.files())
                        .setWarnings(result.warnings())
                        .setFirstByteMillis(waitedMillis + result.firstByteMillis());
        if (result.errors() > 0) {
            return outcome.setState(Outcome.State.FAILED)
                    .setMessage(
                            result.errors()
                                    + (result.errors() == 1 ? " path was" : " paths were")
                                    + " not restored, or not whole; the job's log names each. "
                                    + result.files()
                                    + " files are restored");
        }
        if (result.warnings() > 0) {
            return outcome.setState(Outcome.State.COMPLETED_WITH_WARNINGS)
                    .setMessage(
                            result.warnings()
                                    + (result.warnings() == 1 ? " warning" : " warnings")
                                    + " in the job's log");
        }
        return outcome;
    }

    StorageClient client(Endpoint storage, String id, Epoch epoch) {
        return new StorageClient(
                options.storage().apply(storage, id),
                Wire.contexts(options.identity().cluster(), () -> epoch),
                StorageClient.Options.DEFAULT);
    }

    static void requireMethod(Identifier identifier, String method, String place) {
        if (!identifier.method().equals(method)) {
            throw Errors.refused(
                    "Refused "
                            + identifier
                            + ": the method of the "
                            + place
                            + " is "
                            + method
                            + ", not '"
                            + identifier.method()
                            + "'",
                    "Correct the order");
        }
    }

    void requireHere(Identifier identifier, String place) {
        Endpoint here = options.listen().get();
        Endpoint named = identifier.endpoint();
        boolean anyHost = here.host().equals("0.0.0.0") || here.host().equals("::");
        boolean samePort = named.port().equals(here.port());
        // A host name may well be this address; only two different addresses are certainly wrong.
        boolean sameHost =
                anyHost
                        || !named.isAddress()
                        || !here.isAddress()
                        || named.host().equals(here.host());
        if (!samePort || !sameHost) {
            throw Errors.refused(
                    "Refused "
                            + place
                            + " "
                            + identifier
                            + ": it names the agent at "
                            + named
                            + ", and this one listens at "
                            + here,
                    "Send the order to the agent that its " + place + " names");
        }
    }

    static Endpoint requireStorage(Identifier identifier, String place) {
        if (identifier.endpoint().port().isEmpty()) {
            throw Errors.refused(
                    "Refused " + place + " " + identifier + ": it names no port of a storage",
                    "Write HOST:PORT");
        }
        return identifier.endpoint();
    }
}
