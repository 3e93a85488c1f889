package io.holdfast.node.service.backups;

import io.holdfast.catalog.CatalogFilter;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.common.LogSanitizer;
import io.holdfast.common.Uuids;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.UndoApi;
import io.holdfast.node.grouprestore.GroupRestoreRecord;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.jobs.UndoPlanner;
import io.holdfast.node.plans.RunStore;
import io.holdfast.node.state.BackupFactsReader;
import io.holdfast.node.state.ClientNames;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Letters;
import io.holdfast.standard.Micros;
import io.holdfast.standard.UndoCopy;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds undo copies, and starts the restores that take them back. Runs on the leader. Thread-safe. */
public record UndoService(JobService jobs, PieceService pieces) implements UndoApi {
    @Override
    public List<Undoable> undoables(@Nullable String id) {
        StateQueries queries = jobs.queries().get();
        return copies(queries, id).stream().map(copy -> view(queries, copy)).toList();
    }

    private static Undoable view(StateQueries queries, CatalogRecord copy) {
        UndoCopy link = UndoCopy.of(copy).orElseThrow();
        return new Undoable(
                link.undoId(),
                link.restore(),
                copy.client(),
                ClientNames.currentName(queries.state(), copy),
                UndoPlanner.machineOf(copy).word(),
                copy.dataPiece(),
                copy.piece(),
                Moment.of(copy.backupTimeMicros()),
                Moment.of(copy.expiryMicros()));
    }

    /** Newest first. */
    private List<CatalogRecord> copies(StateQueries queries, @Nullable String typed) {
        String id = typed == null ? null : Letters.lower(typed.strip());
        if (id != null && !id.matches("[0-9a-f-]{%d,36}".formatted(UndoCopy.SHORT_ID_DIGITS))) {
            throw ApiException.usage(
                    "Not an id: '" + LogSanitizer.of(id, 60) + "'",
                    "Give the one that the restore has printed, or see: holdfast undo");
        }
        ClusterState state = queries.state();
        long now = Micros.now(jobs.clock());
        Stream<CatalogRecord> recent =
                state.jobs().stream().filter(JobRecord::isUndoCopy).flatMap(job -> job.row().stream());
        // The catalogs are asked only if the cluster state may have dropped the copy's job.
        boolean isRecent = id != null
                && Uuids.parse(id).filter(whole -> !state.isJobDropped(whole)).isPresent();
        Stream<CatalogRecord> older = isRecent || state.jobHistoryStart().isEmpty()
                ? Stream.empty()
                : pieces
                        .availableRows(
                                queries, CatalogFilter.all().between(now - Micros.of(UndoCopy.KEEP), Long.MAX_VALUE))
                        .stream()
                        .map(CatalogRow::record)
                        .filter(UndoCopy::is);
        Set<UUID> seen = new HashSet<>();
        List<CatalogRecord> found = Stream.concat(recent, older)
                .filter(copy -> seen.add(copy.piece()) && copy.expiryMicros() > now)
                .filter(copy -> id == null || matchingId(copy, id).isPresent())
                .filter(copy -> !BackupFactsReader.of(state, copy).isGone())
                .sorted(Comparator.comparingLong(CatalogRecord::backupTimeMicros)
                        .reversed())
                .toList();
        List<String> ids = id == null
                ? List.of()
                : found.stream()
                        .flatMap(copy -> matchingId(copy, id).stream())
                        .map(UUID::toString)
                        .distinct()
                        .limit(5)
                        .toList();
        if (ids.size() > 1) {
            throw ApiException.usage(
                    "More than one restore has the id " + id, "Name one of: " + String.join(", ", ids));
        }
        return id == null ? found : withInterrupted(queries, found);
    }

    /** Adds the copies of the interrupted restores that these repeat. Newest first. */
    private List<CatalogRecord> withInterrupted(StateQueries queries, List<CatalogRecord> found) {
        return Stream.concat(
                        found.stream(),
                        found.stream()
                                .flatMap(copy -> UndoPlanner.repeatedRestore(copy).stream())
                                .flatMap(restore -> copies(queries, restore.toString()).stream()))
                .distinct()
                .sorted(Comparator.comparingLong(CatalogRecord::backupTimeMicros)
                        .reversed())
                .toList();
    }

    private static Optional<UUID> matchingId(CatalogRecord copy, String typed) {
        UndoCopy link = UndoCopy.of(copy).orElseThrow();
        return Stream.of(link.undoId(), link.restore())
                .filter(id -> id.toString().endsWith(typed) || id.toString().startsWith(typed))
                .findFirst();
    }

    @Override
    public UndoJobs startUndo(UndoStart request) {
        StateQueries queries = jobs.queries().get();
        List<CatalogRecord> copies = copies(queries, request.id());
        if (copies.isEmpty()) {
            throw nothingToUndo(request.id());
        }
        UUID undone = matchingId(copies.getFirst(), Letters.lower(request.id().strip()))
                .orElseThrow();
        if (UndoPlanner.isRunning(queries.state(), undone)
                || GroupRestoreRecord.find(queries.state(), undone)
                        .filter(group -> !group.state().hasEnded())
                        .isPresent()
                || RunStore.find(queries.state(), undone)
                        .filter(run -> !run.run().state().hasEnded())
                        .isPresent()) {
            throw ApiException.refused(undone + " has not ended; nothing was undone", "Wait for its end, or cancel it");
        }
        copies.forEach(copy -> requireReachable(queries, copy));
        List<StateCommand.JobOpened> restores = UndoPlanner.undo(
                queries, copies, request.dryRun(), request.noUndo(), jobs.operationId(request.operation()));
        for (StateCommand.JobOpened restore : restores) {
            jobs.open(restore);
            if (queries.activeSite() != UndoPlanner.machineOf(copies.getFirst())) {
                jobs.jobRunner().failFast(restore.job().id());
            }
        }
        return new UndoJobs(restores.stream().map(restore -> restore.job().id()).toList());
    }

    public static ApiException nothingToUndo(String id) {
        return ApiException.notFound(
                "There is nothing to undo for %s: no restore has that id, or it replaced nothing but a warm copy, had --no-undo, or is over %d days old"
                        .formatted(LogSanitizer.of(id, 60), UndoCopy.KEEP.toDays()),
                "See what can be undone: holdfast undo");
    }

    /** The passive site's machine reads from that site's store. */
    private static void requireReachable(StateQueries queries, CatalogRecord copy) {
        StateQueries.Client client = queries.client(copy.client().toString());
        if (UndoPlanner.machineOf(copy) == MachinesInService.addressedMachine(client.view(), queries.activeSite())) {
            JobService.requireNotSuspended(queries, client);
        } else if (JobPlanner.findBackupJob(queries.state(), copy.piece())
                .filter(JobRecord::isUnprotectedPiece)
                .isPresent()) {
            throw ApiException.refused(
                    "The undo copy of %s has not reached the site of its machine yet; nothing was undone"
                            .formatted(client.name()),
                    "Try again when the sites are in sync: holdfast status");
        }
    }
}
