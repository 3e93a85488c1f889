package io.holdfast.node.jobs;

import io.holdfast.agent.proto.v1.BackupOrder;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Job;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Overwrite;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.RestoreSpec.Flag;
import io.holdfast.standard.Site;
import io.holdfast.standard.Source;
import io.holdfast.standard.SourceKind;
import io.holdfast.standard.UndoCopy;
import io.holdfast.standard.Uuid7;
import io.holdfast.transport.wire.WireCodec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Builds the jobs of undo: the {@link UndoCopy} that a restore needs, and the restores that take it back. What links them is in
 * their identifiers, so a new leader finds it. Pure.
 */
public final class UndoPlanner {
    /** Of a restore's input and a copy's output: {@link UndoCopy#undoId}. A restore without it has its own id. */
    private static final String ID_PARAM = "undo-id";

    /** Of a copy's output: {@link UndoCopy#restore}. */
    private static final String COPY_OF_PARAM = "undo-of";

    /** Of a copy's output: each source for which its machine enters service by the restore. */
    private static final String TAKES_OVER_PARAM = "takes-over";

    /** Of the output of an undo's copy: each source for which its machine leaves service by that undo. */
    private static final String LEAVES_PARAM = "leaves";

    /** Of a copy's output: the interrupted restore that its own restore repeats. */
    private static final String REPEATS_PARAM = "repeats";

    /** A later restore of the same paths is a new one, over data that may have been in use since. */
    private static final Duration REPEAT_WITHIN = Duration.ofDays(1);

    /** Of an undo's input: the restore that it takes back. */
    private static final String UNDOES_PARAM = "undoes";

    /** Of an undo's input: the job that must be complete first. */
    private static final String AFTER_PARAM = "after";

    /** Of a disk's target: which disk of the backup it gets. An undo copy has only one. */
    private static final String DISK_PARAM = "disk";

    private UndoPlanner() {}

    /** Makes a restore one of several that are taken back together, by the given id. */
    public static StateCommand.JobOpened undoneBy(UUID undoId, StateCommand.JobOpened restore) {
        return new StateCommand.JobOpened(
                JobPlanner.withInputParam(restore.job(), Identifier.keyValue(ID_PARAM, undoId.toString())),
                restore.kind(),
                restore.client(),
                restore.level());
    }

    private static UUID undoIdOf(JobRecord restore) {
        return restore.input().param(ID_PARAM).map(UUID::fromString).orElse(restore.id());
    }

    /** An id that follows from another, and has its time. */
    public static UUID derivedId(UUID from, String purpose) {
        UUID hash = StateQueries.idOf(purpose + "/" + from);
        return Uuid7.of(
                from.getMostSignificantBits() >>> 16, // a caller may have chosen any UUID
                hash.getMostSignificantBits(),
                hash.getLeastSignificantBits());
    }

    /** The id of the job that makes a restore's undo copy. */
    public static UUID copyJobId(UUID restore) {
        return derivedId(restore, "undo-copy");
    }

    static boolean isSaved(ClusterState state, JobRecord restore) {
        return state.job(copyJobId(restore.id()))
                .filter(copy -> copy.state().isComplete())
                .isPresent();
    }

    /** Whether a restore may replace something, and must save that first. */
    static boolean mustSave(JobRecord job) {
        if (!job.isRestore()) {
            return false;
        }
        RestoreSpec spec = RestoreSpec.of(job.job());
        return spec.overwrite().replaces() && !spec.has(Flag.NO_UNDO) && !spec.has(Flag.DRY_RUN);
    }

    static void addTo(RestoreOrder.Builder order, ClusterState state, JobRecord restore) {
        order.setUndo(
                RestoreSpec.of(restore.job()).has(Flag.NO_UNDO)
                        ? RestoreOrder.Undo.GIVEN_UP
                        : isSaved(state, restore) ? RestoreOrder.Undo.SAVED : RestoreOrder.Undo.REQUIRED);
        restore.input().param(UNDOES_PARAM).ifPresent(id -> order.setUndoes(WireCodec.bytes(UUID.fromString(id))));
        // A move first turns its target into a warm copy. Its undo must also revert what follows.
        UUID undoId = undoIdOf(restore);
        String target = RestoreSpec.of(restore.job()).target();
        order.setUndoWarmCopy(!undoId.equals(restore.id())
                && state.jobsOf(restore.client()).stream()
                        .flatMap(job -> job.row().stream())
                        .anyMatch(row -> UndoCopy.of(row)
                                        .filter(copy -> copy.undoId().equals(undoId))
                                        .isPresent()
                                && ClientResource.overlap(row.dataPiece(), target)));
    }

    /** The client's rules say what is worth a backup, and not what may be destroyed. */
    static void addTo(BackupOrder.Builder order, JobRecord copy) {
        order.clearExclude()
                .clearExcludeCaches()
                .clearExcludeLarger()
                .clearSnapshot()
                .clearShipWal()
                .clearEveryMoment()
                .clearBefore()
                .clearMounted()
                .setUndoOf(WireCodec.bytes(linkOf(copy).restore()));
    }

    static UndoCopy linkOf(JobRecord copy) {
        Identifier output = copy.output();
        return new UndoCopy(
                UUID.fromString(output.param(COPY_OF_PARAM).orElseThrow()),
                UUID.fromString(output.param(ID_PARAM).orElseThrow()));
    }

    /** @param inParent whether the target is a file, so that the copy is one of its folder */
    static StateCommand.JobOpened copyFor(StateQueries queries, JobRecord restore, boolean inParent) {
        Client client = JobPlanner.clientOf(queries, restore);
        List<String> takesOver = MachinesInService.of(queries.state(), client.id())
                .unconfirmedSources(
                        Stream.concat(
                                        InPlaceRestores.sourcesConfirmedBy(restore),
                                        restore.input().param(RestoreSpec.SOURCE_PARAM).stream())
                                .toList(),
                        JobMachine.siteOf(restore, queries),
                        Long.MAX_VALUE);
        List<Identifier.Param> params = new ArrayList<>();
        takesOver.forEach(source -> params.add(Identifier.keyValue(TAKES_OVER_PARAM, source)));
        if (isUndo(restore)) {
            InPlaceRestores.foldersLeftOutdatedBy(restore)
                    .forEach(source -> params.add(Identifier.keyValue(LEAVES_PARAM, source)));
        }
        interruptedBefore(queries.state(), restore)
                .ifPresent(first ->
                        params.add(Identifier.keyValue(REPEATS_PARAM, first.id().toString())));
        Job copy = JobPlanner.withOutputParams(
                copy(queries, client, sourceOf(restore, inParent), new UndoCopy(restore.id(), undoIdOf(restore))),
                params);
        return opening(
                JobMachine.isOnOtherMachine(restore) ? JobMachine.onOtherMachine(copy, restore.openedMicros()) : copy,
                client);
    }

    /**
     * The last attempt at the same restore that has saved something and failed. It may have replaced a part of the files or of a disk, so
     * only both copies have the former state. Any other target is replaced whole or not at all.
     */
    private static Optional<JobRecord> interruptedBefore(ClusterState state, JobRecord restore) {
        RestoreSpec spec = RestoreSpec.of(restore.job());
        if (isUndo(restore)
                || !(spec.writesFiles() || Source.parse(spec.target()).method().equals(SourceKind.DISK.method()))) {
            return Optional.empty();
        }
        StateQueries queries = StateQueries.of(state);
        return state.jobsOf(restore.client()).stream()
                .filter(job -> job.isRestore() && job.openedMicros() < restore.openedMicros())
                .filter(job -> restore.openedMicros() - job.endedMicros() < Micros.of(REPEAT_WITHIN))
                .filter(job -> JobMachine.siteOf(job, queries) == JobMachine.siteOf(restore, queries))
                .filter(job -> RestoreSpec.of(job.job()).target().equals(spec.target()))
                .filter(job -> isSaved(state, job) || (job.state().isComplete() && !JobPlanner.isDryRun(job.job())))
                .max(Comparator.comparingLong(JobRecord::openedMicros))
                .filter(job -> !job.state().isComplete() && !isUndo(job))
                .filter(job -> RestoreSpec.of(job.job()).include().equals(spec.include()));
    }

    /** The interrupted restore that is taken back together with that of a copy. */
    public static Optional<UUID> repeatedRestore(CatalogRecord copy) {
        return Identifier.parse(copy.location()).param(REPEATS_PARAM).map(UUID::fromString);
    }

    /** The copy of a source that something other than a restore job is about to replace. */
    static StateCommand.JobOpened copyOf(StateQueries queries, Client client, String source, UndoCopy link) {
        return opening(copy(queries, client, source, link), client);
    }

    private static StateCommand.JobOpened opening(Job copy, Client client) {
        return new StateCommand.JobOpened(copy, "backup", client.id(), UndoCopy.LEVEL);
    }

    private static Job copy(StateQueries queries, Client client, String source, UndoCopy link) {
        UUID id = copyJobId(link.restore());
        Job.Pair pair = new Job.Pair(
                Source.input(client.view().address(), source, List.of()),
                JobPlanner.backup(queries, client, source, List.of(), id, JobPlanner.pieceIdFor(id))
                        .output());
        return JobPlanner.withOutputParams(
                new Job(id, Optional.empty(), List.of(pair)),
                List.of(
                        Identifier.keyValue(COPY_OF_PARAM, link.restore().toString()),
                        Identifier.keyValue(ID_PARAM, link.undoId().toString())));
    }

    private static String sourceOf(JobRecord restore, boolean inParent) {
        String target = RestoreSpec.of(restore.job()).target();
        if (!Source.isNamed(target)) {
            return folderOf(target, inParent);
        }
        Source named = Source.parse(target);
        List<Identifier.Param> params = named.params().stream()
                .filter(param -> !(named.method().equals(SourceKind.DISK.method())
                        && param instanceof Identifier.Param.KeyValue pair
                        && pair.key().equals(DISK_PARAM)))
                .toList();
        return new Source(named.method(), named.isTree() ? folderOf(named.what(), inParent) : named.what(), params)
                .toString();
    }

    private static String folderOf(String path, boolean inParent) {
        return (inParent ? path.replaceFirst("[^/]+/*$", "") : path)
                .replaceAll("/+", "/")
                .replaceFirst("(?<=.)/$", "");
    }

    /** The site of the machine that a copy was made on, and that its undo writes to. */
    public static Site machineOf(CatalogRecord copy) {
        return BackupFacts.of(copy).machine().orElse(Site.LOCAL);
    }

    /**
     * Builds the restores that take back what these copies were made for. Those of one machine run in turn.
     *
     * @param copies newest first
     * @param id becomes the id of the first restore, and the one that takes all of them back
     */
    public static List<StateCommand.JobOpened> undo(
            StateQueries queries, List<CatalogRecord> copies, boolean dryRun, boolean noUndo, UUID id) {
        List<StateCommand.JobOpened> restores = new ArrayList<>();
        Map<List<Object>, UUID> lastByMachine = new HashMap<>();
        for (CatalogRecord copy : copies) {
            Client client = queries.client(copy.client().toString());
            UUID job = restores.isEmpty() ? id : derivedId(id, "undo-" + copy.piece());
            RestoreSpec target = RestoreSpec.to(copy.dataPiece());
            Job restore = JobPlanner.restore(
                    copy,
                    client,
                    target.withOverwrite(target.writesFiles() ? Overwrite.CHANGED : Overwrite.ALWAYS)
                            .with(Flag.NUMERIC_OWNERS, target.writesFiles())
                            .with(Flag.DRY_RUN, dryRun)
                            .with(Flag.NO_UNDO, noUndo),
                    job);
            UUID undone = UndoCopy.of(copy).orElseThrow().restore();
            restore = JobPlanner.withInputParam(restore, Identifier.keyValue(UNDOES_PARAM, undone.toString()));
            Site machine = machineOf(copy);
            UUID previous = lastByMachine.put(List.of(client.id(), machine), job);
            if (!dryRun) {
                if (previous != null) {
                    restore = JobPlanner.withInputParam(restore, Identifier.keyValue(AFTER_PARAM, previous.toString()));
                }
                restore = InPlaceRestores.withOutdatedSources(
                        restore, Identifier.parse(copy.location()).values(TAKES_OVER_PARAM));
                restore = InPlaceRestores.withConfirmedSources(restore, sourcesToServeAgain(queries, client, copy));
            }
            if (machine != MachinesInService.addressedMachine(client.view(), queries.activeSite())) {
                restore = JobMachine.restoreOnOtherMachine(restore);
            }
            restores.add(undoneBy(id, new StateCommand.JobOpened(restore, "restore", client.id(), "")));
        }
        return restores;
    }

    /** The sources that an undo took out of service, unless the other machine has worked since. */
    private static List<String> sourcesToServeAgain(StateQueries queries, Client client, CatalogRecord copy) {
        Site machine = machineOf(copy);
        return Identifier.parse(copy.location()).values(LEAVES_PARAM).stream()
                .filter(_ -> machine == MachinesInService.addressedMachine(client.view(), queries.activeSite()))
                .filter(source -> LateBackup.newestAvailableMicros(
                                queries.state(), client.id(), machine.peer(), source, Long.MAX_VALUE)
                        < copy.backupTimeMicros())
                .toList();
    }

    static boolean isUndo(JobRecord job) {
        return job.isRestore() && job.input().param(UNDOES_PARAM).isPresent();
    }

    /** The job that must be complete before an undo's restore begins. */
    static Optional<UUID> predecessorOf(JobRecord job) {
        return job.input().param(AFTER_PARAM).filter(_ -> job.isRestore()).map(UUID::fromString);
    }

    /** Whether a restore that an id would take back is still running. */
    public static boolean isRunning(ClusterState state, UUID id) {
        return state.openJobs().stream()
                .anyMatch(job ->
                        job.isRestore() && (job.id().equals(id) || undoIdOf(job).equals(id)));
    }

    /** Tells the operator how to take back a restore that has an undo copy, however it has ended. */
    static Outcome withHint(ClusterState state, JobRecord job, Outcome outcome) {
        if (!job.isRestore() || JobPlanner.isDryRun(job.job())) {
            return outcome;
        }
        List<String> sentences = new ArrayList<>(List.of(outcome.getMessage()));
        if (isUndo(job)
                && outcome.getState() == Outcome.State.COMPLETED
                && !InPlaceRestores.foldersLeftOutdatedBy(job).isEmpty()) {
            sentences.add("This machine has left service for it, so restores skip its backups from now on");
        }
        (isSaved(state, job) ? Optional.of(job) : interruptedBefore(state, job))
                .ifPresent(saved -> sentences.add(UndoCopy.hint(undoIdOf(saved))));
        sentences.remove("");
        return outcome.toBuilder().setMessage(String.join(". ", sentences)).build();
    }

    /** For an undo whose machine does not answer, which may be that of a lost site. */
    static String otherWayToCopy(JobRecord job) {
        return isUndo(job)
                ? ". An undo writes to the machine that was restored. To get what was saved onto the one in use: holdfast restore %s --target FOLDER"
                        .formatted(job.piece().orElseThrow())
                : "";
    }
}
