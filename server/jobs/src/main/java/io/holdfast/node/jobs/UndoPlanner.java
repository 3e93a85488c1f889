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
import io.holdfast.standard.Overwrite;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.RestoreSpec.Flag;
import io.holdfast.standard.Site;
import io.holdfast.standard.Source;
import io.holdfast.standard.SourceKind;
import io.holdfast.standard.UndoCopy;
import io.holdfast.standard.Uuid7;
import io.holdfast.transport.wire.WireCodec;
import java.util.ArrayList;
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
                JobPlanner.withInputParam(
                        restore.job(), Identifier.keyValue(ID_PARAM, undoId.toString())),
                restore.kind(),
                restore.client(),
                restore.level());
    }

    private static UUID undoIdOf(JobRecord restore) {
        return JobPlanner.input(restore).param(ID_PARAM).map(UUID::fromString).orElse(restore.id());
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
                        : isSaved(state, restore)
                                ? RestoreOrder.Undo.SAVED
                                : RestoreOrder.Undo.REQUIRED);
        JobPlanner.input(restore)
                .param(UNDOES_PARAM)
                .ifPresent(id -> order.setUndoes(WireCodec.bytes(UUID.fromString(id))));
        // A move first turns its target into a warm copy. Its undo must also revert what follows.
        UUID undoId = undoIdOf(restore);
        String target = RestoreSpec.of(restore.job()).target();
        order.setUndoWarmCopy(
                !undoId.equals(restore.id())
                        && state.jobsOf(restore.client()).stream()
                                .flatMap(job -> job.row().stream())
                                .anyMatch(row ->
                                        UndoCopy.of(row)
                                                        .filter(copy ->
                                                                copy.undoId().equals(undoId))
                                                        .isPresent()
                                                && ClientResource.overlap(
                                                        row.dataPiece(), target)));
    }

    /** The client's rules say what is worth a backup, and not what may be destroyed. */
    static void addTo(BackupOrder.Builder order, JobRecord copy) {
        order.clearExclude()
                .clearExcludeCaches()
                .clearExcludeLarger()
                .clearSnapshot()
                .clearShipWal()
                .clearBefore()
                .clearMounted()
                .setUndoOf(WireCodec.bytes(linkOf(copy).restore()));
    }

    static UndoCopy linkOf(JobRecord copy) {
        Identifier output = JobPlanner.output(copy);
        return new UndoCopy(
                UUID.fromString(output.param(COPY_OF_PARAM).orElseThrow()),
                UUID.fromString(output.param(ID_PARAM).orElseThrow()));
    }

    /** @param inParent whether the target is a file, so that the copy is one of its folder */
    static StateCommand.JobOpened copyFor(
            StateQueries queries, JobRecord restore, boolean inParent) {
        Client client = JobPlanner.clientOf(queries, restore);
        List<String> takesOver =
                MachinesInService.of(queries.state(), client.id())
                        .unconfirmedSources(
                                Stream.concat(
                                                InPlaceRestores.sourcesConfirmedBy(restore),
                                                JobPlanner.input(restore)
                                                        .param(RestoreSpec.SOURCE_PARAM)
                                                        .stream())
                                        .toList(),
                                JobMachine.siteOf(restore, queries),
                                Long.MAX_VALUE);
        Job copy =
                JobPlanner.withOutputParams(
                        copy(
                                queries,
                                client,
                                sourceOf(restore, inParent),
                                new UndoCopy(restore.id(), undoIdOf(restore))),
                        takesOver.stream()
                                .<Identifier.Param>map(
                                        source -> Identifier.keyValue(TAKES_OVER_PARAM, source))
                                .toList());
        return opening(
                JobMachine.isOnOtherMachine(restore)
                        ? JobMachine.onOtherMachine(copy, restore.openedMicros())
                        : copy,
                client);
    }

    /** The copy of a source that something other than a restore job is about to replace. */
    static StateCommand.JobOpened copyOf(
            StateQueries queries, Client client, String source, UndoCopy link) {
        return opening(copy(queries, client, source, link), client);
    }

    private static StateCommand.JobOpened opening(Job copy, Client client) {
        return new StateCommand.JobOpened(copy, "backup", client.id(), UndoCopy.LEVEL);
    }

    private static Job copy(StateQueries queries, Client client, String source, UndoCopy link) {
        UUID id = copyJobId(link.restore());
        Job.Pair pair =
                new Job.Pair(
                        Source.input(client.view().address(), source, List.of()),
                        JobPlanner.location(
                                JobPlanner.backup(
                                        queries,
                                        client,
                                        source,
                                        List.of(),
                                        id,
                                        JobPlanner.pieceIdFor(id))));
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
        List<Identifier.Param> params =
                named.params().stream()
                        .filter(param ->
                                !(named.method().equals(SourceKind.DISK.method())
                                        && param instanceof Identifier.Param.KeyValue pair
                                        && pair.key().equals(DISK_PARAM)))
                        .toList();
        return new Source(
                        named.method(),
                        named.isTree() ? folderOf(named.what(), inParent) : named.what(),
                        params)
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
            StateQueries queries,
            List<CatalogRecord> copies,
            boolean dryRun,
            boolean noUndo,
            UUID id) {
        List<StateCommand.JobOpened> restores = new ArrayList<>();
        Map<List<Object>, UUID> lastByMachine = new HashMap<>();
        for (CatalogRecord copy : copies) {
            Client client = queries.client(copy.client().toString());
            UUID job = restores.isEmpty() ? id : derivedId(id, "undo-" + copy.piece());
            RestoreSpec target = RestoreSpec.to(copy.dataPiece());
            Job restore =
                    JobPlanner.restore(
                            copy,
                            client,
                            target.withOverwrite(
                                            target.writesFiles()
                                                    ? Overwrite.CHANGED
                                                    : Overwrite.ALWAYS)
                                    .with(Flag.NUMERIC_OWNERS, target.writesFiles())
                                    .with(Flag.DRY_RUN, dryRun)
                                    .with(Flag.NO_UNDO, noUndo),
                            job);
            UUID undone = UndoCopy.of(copy).orElseThrow().restore();
            restore =
                    JobPlanner.withInputParam(
                            restore, Identifier.keyValue(UNDOES_PARAM, undone.toString()));
            Site machine = machineOf(copy);
            UUID previous = lastByMachine.put(List.of(client.id(), machine), job);
            if (!dryRun) {
                if (previous != null) {
                    restore =
                            JobPlanner.withInputParam(
                                    restore, Identifier.keyValue(AFTER_PARAM, previous.toString()));
                }
                restore =
                        InPlaceRestores.withOutdatedSources(
                                restore,
                                JobPlanner.paramValues(
                                        Identifier.parse(copy.location()), TAKES_OVER_PARAM));
            }
            if (machine
                    != MachinesInService.addressedMachine(client.view(), queries.activeSite())) {
                restore = JobMachine.restoreOnOtherMachine(restore);
            }
            restores.add(
                    undoneBy(id, new StateCommand.JobOpened(restore, "restore", client.id(), "")));
        }
        return restores;
    }

    static boolean isUndo(JobRecord job) {
        return job.isRestore() && JobPlanner.input(job).param(UNDOES_PARAM).isPresent();
    }

    /** The job that must be complete before an undo's restore begins. */
    static Optional<UUID> predecessorOf(JobRecord job) {
        return JobPlanner.input(job)
                .param(AFTER_PARAM)
                .filter(_ -> job.isRestore())
                .map(UUID::fromString);
    }

    /** Whether a restore that an id would take back is still running. */
    public static boolean isRunning(ClusterState state, UUID id) {
        return state.openJobs().stream()
                .anyMatch(job ->
                        job.isRestore() && (job.id().equals(id) || undoIdOf(job).equals(id)));
    }

    /** Tells the operator how to take back a restore that has an undo copy, however it has ended. */
    static Outcome withHint(ClusterState state, JobRecord job, Outcome outcome) {
        if (!job.isRestore() || !isSaved(state, job)) {
            return outcome;
        }
        String hint = UndoCopy.hint(undoIdOf(job));
        return outcome.toBuilder()
                .setMessage(
                        outcome.getMessage().isEmpty() ? hint : outcome.getMessage() + ". " + hint)
                .build();
    }
}
