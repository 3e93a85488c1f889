package io.holdfast.agent.files;

import com.google.protobuf.ByteString;
import io.holdfast.agent.method.Method;
import io.holdfast.agent.method.Parameters;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.JobStorage;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.proto.v1.BackupOrder;
import io.holdfast.agent.proto.v1.DryRunCounts;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.agent.stream.UndoFolder;
import io.holdfast.agent.stream.WarmCopy;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Overwrite;
import io.holdfast.standard.RestoreSpec.Flag;
import io.holdfast.standard.Source;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The method for files and folders. Turns an order into a {@link BackupJob}, a {@link RestoreJob} or a {@link
 * RestorePreview}, and the job's result into an outcome.
 */
public final class FilesMethod implements Method {
    private static final String ONE_FILE_SYSTEM_FLAG = "one-file-system";

    /** A repeatable parameter that limits the backup to a path below the input's location. */
    private static final String SOURCE_PARAM = "source";

    private final String version;
    private final Path cacheFolder;
    private final int workers;
    private final InstantSource clock;
    private final OptionalSnapshots snapshots;
    private final FollowedFolders followed = new FollowedFolders();

    /**
     * @param cacheFolder an existing folder for the file caches, directly in the agent's folder for data
     * @param workers threads per job
     */
    public FilesMethod(String version, Path cacheFolder, int workers, InstantSource clock) {
        this.version = version;
        this.cacheFolder = cacheFolder;
        this.workers = workers;
        this.clock = clock;
        this.snapshots = new OptionalSnapshots(cacheFolder.resolveSibling(""), SnapshotViewBuilder::buildIfPossible);
    }

    @Override
    public String name() {
        return "files";
    }

    @Override
    public String version() {
        return version;
    }

    @Override
    public Parameters sourceParameters() {
        return new Parameters(List.of(ONE_FILE_SYSTEM_FLAG, Source.LOCAL_FILE_SYSTEMS), List.of(SOURCE_PARAM));
    }

    @Override
    public Parameters targetParameters() {
        // The node copies all except numeric-owners and unprivileged into the order's fields; copy
        // and program are for owners' copies.
        return new Parameters(
                List.of(
                        "overwrite",
                        Flag.DRY_RUN.word(),
                        Flag.NUMERIC_OWNERS.word(),
                        Flag.UNPRIVILEGED.word(),
                        Flag.DELETE.word(),
                        Flag.WARM.word(),
                        Flag.GUARDED.word(),
                        Flag.IN_PLACE.word()),
                List.of("overwrite", "from", "include", "without", "until", "copy", "program"));
    }

    @Override
    public Transfer source(Backup backup) {
        BackupJob.Spec spec = spec(backup);
        Optional<UndoFolder> undo = undoFolder(backup.order().getUndoOf());
        return (storage, monitor) -> {
            if (undo.isEmpty() && backup.order().getSnapshotIfPossible()) {
                return audited(
                        snapshots.run(
                                spec,
                                clock,
                                monitor,
                                seen -> new BackupJob(spec, backup.keys(), storage, monitor, seen)),
                        backup.keys(),
                        storage,
                        monitor);
            }
            BackupJob job = new BackupJob(spec, backup.keys(), storage, monitor, clock);
            if (undo.isEmpty()) {
                return audited(job.run(), backup.keys(), storage, monitor);
            }
            try (SavedFiles files = new SavedFiles(undo.get())) {
                return outcome(files.backUp(job));
            }
        };
    }

    /** Returns the outcome of a backup that has walked its sources, with what continuous protection had missed of them. */
    Outcome.Builder audited(BackupJob.Result result, ClientKeys keys, JobStorage storage, JobMonitor monitor) {
        return withChanges(outcome(result), followed.audit(keys, storage, monitor));
    }

    @Override
    public Transfer follow(Backup backup) {
        BackupJob.Spec spec = spec(backup);
        return (storage, monitor) -> followed.follow(spec, backup, storage, monitor);
    }

    @Override
    public boolean savesFirst() {
        return true;
    }

    OptionalSnapshots optionalSnapshots() {
        return snapshots;
    }

    private Path home() {
        return cacheFolder.resolveSibling("");
    }

    private Optional<UndoFolder> undoFolder(ByteString restore) {
        return restore.isEmpty()
                ? Optional.empty()
                : Optional.of(UndoFolder.of(home(), WireCodec.uuid(restore, "job id")));
    }

    /** Validates a backup order and converts it to a spec. */
    BackupJob.Spec spec(Backup backup) {
        UUID id = backup.piece().job();
        Identifier input = backup.input();
        BackupOrder order = backup.order();
        if (!input.location().startsWith("/")) {
            throw RpcErrors.refused(
                    "Refused input " + input + ": its location is not an absolute path",
                    "Correct the client's source path");
        }
        FileScanner.Rules rules = new FileScanner.Rules(
                order.getExcludeList(),
                input.has(ONE_FILE_SYSTEM_FLAG),
                order.getExcludeCaches(),
                order.getExcludeLarger());
        try {
            new FileScanner(rules).hasExcludePatterns();
        } catch (IllegalArgumentException e) {
            throw RpcErrors.refused("Refused job " + id + ": " + e.getMessage(), "Correct the pattern");
        }
        return new BackupJob.Spec(
                id,
                backup.epoch().encoded(),
                backup.piece().record(),
                input.location().getBytes(StandardCharsets.UTF_8),
                backup.incremental(),
                backup.piece().chunking(),
                sources(input),
                rules,
                order.getMountedList(),
                // An undo copy must not replace the file cache of its folder's backups.
                undoFolder(order.getUndoOf()).map(UndoFolder::path).orElse(cacheFolder),
                workers,
                backup.piece().beside(),
                input.has(Source.LOCAL_FILE_SYSTEMS));
    }

    /** Returns the sources as paths relative to the input's location. */
    private static List<String> sources(Identifier input) {
        String location = input.location();
        String folder = location.endsWith("/") ? location : location + "/";
        return input.params().stream()
                .filter(Identifier.Param.KeyValue.class::isInstance)
                .map(Identifier.Param::value)
                .map(source -> {
                    if (!source.startsWith(folder) || source.length() == folder.length()) {
                        throw RpcErrors.refused(
                                "Refused source '" + source + "': it is not in " + location,
                                "Correct the client's sources");
                    }
                    return source.substring(folder.length());
                })
                .toList();
    }

    @Override
    public Transfer target(Restore restore) {
        UUID id = restore.job();
        Identifier output = restore.output();
        RestoreOrder order = restore.order();
        String target = order.getTarget().isEmpty() ? output.location() : order.getTarget();
        if (!output.location().isEmpty() && !target.equals(output.location())) {
            throw RpcErrors.refused(
                    "Refused job %s: its target %s is not the location of its output %s".formatted(id, target, output),
                    "Correct the job request");
        }
        if (!target.startsWith("/") || target.indexOf('\0') >= 0) {
            throw RpcErrors.refused(
                    "Refused target '" + target + "': it is not an absolute path", "Name an absolute path");
        }
        Overwrite overwrite = overwriteMode(order);
        TargetSync.Mode mode = syncMode(output, overwrite);
        return (storage, monitor) -> {
            String folder = Flag.IN_PLACE.isIn(output) && isSingleFile(restore, storage)
                    ? RestoreRoot.normalize(target.replaceFirst("[^/]+/*$", ""))
                    : target;
            RestoreJob.Spec spec = new RestoreJob.Spec(
                    id,
                    restore.piece(),
                    restore.header(),
                    folder.getBytes(StandardCharsets.UTF_8),
                    order.getFrom(),
                    order.getIncludeList(),
                    mode.isWarm() ? Overwrite.CHANGED : overwrite,
                    Flag.NUMERIC_OWNERS.isIn(output),
                    Flag.UNPRIVILEGED.isIn(output),
                    isForeign(order),
                    workers);
            // The folder for owners' copies is an administrator's choice, and nothing else is
            // restored above it.
            if (spec.foreign() && output.param("copy").isEmpty()) {
                TargetSymlinkTrace.requireNoSymlinks(spec.target());
            }
            Path home = home();
            String name = RestoreRoot.normalize(target);
            boolean isForUndo = spec.overwrite().replaces() && order.getUndo() != RestoreOrder.Undo.UNDO_UNSPECIFIED;
            TargetSync.Options sync = mode != TargetSync.Mode.ADD || isForUndo || WarmCopy.exists(home, name)
                    ? new TargetSync.Options(
                            mode,
                            home,
                            name,
                            order.getUndo(),
                            undoFolder(order.getUndoes()).map(CreatedFiles::new))
                    : null;
            if (order.getDryRun()) {
                RoomEstimate room = new RoomEstimate(spec.target());
                RestorePreview.Result seen = new RestorePreview(
                                spec,
                                restore.key(),
                                storage,
                                monitor,
                                sync,
                                order.getByPlan() ? room : RestorePreview.Changes.IGNORED)
                        .run();
                if (order.getByPlan()) {
                    room.require(seen.bytes(), monitor);
                }
                return withCautions(
                        outcome(seen, folder, monitor.warnings()), order, seen.privileged(), seen.symlinkNotice());
            }
            if (sync != null
                    && isForUndo
                    && order.getUndo() == RestoreOrder.Undo.REQUIRED
                    && UndoSurvey.run(spec, sync, restore, storage, monitor)) {
                return UndoFolder.unsaved().setUnsavedInParent(!folder.equals(target));
            }
            if (order.hasGrant()) {
                RestoreSpaceBudget.enforceReserve(folder, monitor);
            }
            RestoreJob.Result done;
            try {
                done = new RestoreJob(spec, restore.key(), storage, monitor, sync).run();
            } finally {
                if (order.getUndo() == RestoreOrder.Undo.REQUIRED) {
                    UndoFolder.of(home, id).delete(); // without an undo copy, nothing refers to it
                }
            }
            return withCautions(
                    withChanges(outcome(done), done.changes()), order, done.privileged(), done.symlinkNotice());
        };
    }

    private static TargetSync.Mode syncMode(Identifier output, Overwrite overwrite) {
        if (Flag.WARM.isIn(output)) {
            return overwrite == Overwrite.ALWAYS ? TargetSync.Mode.WARM_OVERWRITE : TargetSync.Mode.WARM;
        }
        if (!Flag.DELETE.isIn(output)) {
            return TargetSync.Mode.ADD;
        }
        return Flag.GUARDED.isIn(output) ? TargetSync.Mode.GUARDED : TargetSync.Mode.DELETE;
    }

    private static boolean isSingleFile(Restore restore, JobStorage storage) throws IOException {
        try (PieceReader piece = PieceReader.open(storage, restore.key(), restore.header())) {
            return piece.entry(restore.order().getFrom())
                    .filter(entry -> entry.type() != ManifestEntry.Type.DIRECTORY)
                    .isPresent();
        }
    }

    private static Outcome.Builder withChanges(Outcome.Builder outcome, String changes) {
        return outcome.setMessage(sentences(outcome.getMessage(), changes));
    }

    private static boolean isForeign(RestoreOrder order) {
        return order.hasGrant() || order.getRevoked() || order.getElsewhere();
    }

    /** Appends cautions for the operator to the message. They are not warnings, because the restore did what was ordered. */
    private static Outcome.Builder withCautions(
            Outcome.Builder outcome, RestoreOrder order, PrivilegedFileCounts privileged, String symlinkNotice) {
        String cautions = sentences(isForeign(order) ? privileged.caution() : "", symlinkNotice);
        if (outcome.hasDryRun()) {
            outcome.getDryRunBuilder().setCaution(cautions);
        }
        return outcome.setMessage(sentences(outcome.getMessage(), cautions));
    }

    private static String sentences(String... parts) {
        return Stream.of(parts).filter(part -> !part.isEmpty()).collect(Collectors.joining(". "));
    }

    private static Overwrite overwriteMode(RestoreOrder order) {
        if (order.getOverwrite() == RestoreOrder.Overwrite.UNRECOGNIZED) {
            throw RpcErrors.refused(
                    "This agent does not support the restore's overwrite mode", "Install its newest version");
        }
        return Overwrite.valueOf(order.getOverwrite().name());
    }

    private static Outcome.Builder outcome(BackupJob.Result result) {
        Outcome.Builder outcome = Outcome.newBuilder()
                .setState(Outcome.State.COMPLETED)
                .setPieceHeader(WireCodec.bytes(result.pieceHeader()))
                .setRoot(WireCodec.bytes(result.root()))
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
                    .setMessage(result.warnings()
                            + (result.warnings() == 1 ? " warning" : " warnings")
                            + "; the job's log names each file");
        }
        return outcome;
    }

    /** Returns the free space on the target's disk; empty if unknown. */
    private static Optional<Long> freeBytes(String target) {
        return Stream.iterate(new File(target), Objects::nonNull, File::getParentFile)
                .filter(at -> at.getTotalSpace() > 0)
                .findFirst()
                .map(File::getUsableSpace);
    }

    private static Outcome.Builder outcome(RestorePreview.Result result, String target, int warnings) {
        Optional<Long> free = freeBytes(target);
        DryRunCounts.Builder counts = DryRunCounts.newBuilder()
                .setBytes(result.bytes())
                .setReplaced(result.replaced())
                .setRemoved(result.removed());
        free.ifPresent(counts::setFreeBytes);
        return Outcome.newBuilder()
                .setDryRun(counts)
                .setState(
                        result.errors() > 0
                                ? Outcome.State.FAILED
                                : warnings > 0 ? Outcome.State.COMPLETED_WITH_WARNINGS : Outcome.State.COMPLETED)
                .setWarnings(warnings)
                .setMessage(result.summary()
                        + free.map(bytes -> String.format(Locale.ROOT, ". %,d bytes are free there", bytes))
                                .orElse("")
                        + (result.errors() > 0 ? ". " + result.errors() + " could not; the log names each" : ""))
                .setFilesTotal(result.created() + result.replaced())
                .setFilesUnchanged(result.kept());
    }

    private static Outcome.Builder outcome(RestoreJob.Result result) {
        Outcome.Builder outcome = Outcome.newBuilder()
                .setState(Outcome.State.COMPLETED)
                .setFilesUnchanged(result.kept())
                .setSourceBytes(result.bytes())
                .setFilesTotal(result.files())
                .setWarnings(result.warnings())
                .setFirstByteMillis(result.firstByteMillis());
        if (result.errors() > 0) {
            return outcome.setState(Outcome.State.FAILED)
                    .setMessage(("%s%s not restored, or only in part; the job's log names each. %s files are restored."
                                    + " No file was replaced by an incomplete one. Remove the cause and restore those paths again, or take them from another backup")
                            .formatted(
                                    result.errors(),
                                    result.errors() == 1 ? " path was" : " paths were",
                                    result.files()));
        }
        if (result.warnings() > 0) {
            return outcome.setState(Outcome.State.COMPLETED_WITH_WARNINGS)
                    .setMessage(result.warnings()
                            + (result.warnings() == 1 ? " warning" : " warnings")
                            + " in the job's log");
        }
        return outcome;
    }
}
