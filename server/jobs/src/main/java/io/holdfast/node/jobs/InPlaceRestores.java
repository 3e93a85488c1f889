package io.holdfast.node.jobs;

import io.holdfast.catalog.CatalogRow;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.BackupQuery;
import io.holdfast.node.api.Moment;
import io.holdfast.node.state.BackupFactsReader;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Job;
import io.holdfast.standard.Overwrite;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.RestoreSpec.Flag;
import io.holdfast.standard.Source;
import io.holdfast.standard.UndoCopy;
import io.holdfast.standard.WalSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Decides whether a restore gives a machine the current data of a source. That is decided when the restore is ordered, and kept in its
 * input: a site that returns later may bring newer backups. Pure.
 */
public final class InPlaceRestores {
    /** The param of a restore's input for each source that it brings up to date. */
    private static final String CONFIRMS_PARAM = "confirms";

    /** The param for each folder in those sources that has a newer backup of its own. */
    private static final String OUTDATED_PARAM = "outdated";

    /** A WAL backup that extends past another backup started at most this long before it. */
    private static final long MAX_WAL_JOB_MICROS = TimeUnit.HOURS.toMicros(2);

    private InPlaceRestores() {}

    /**
     * Adds to a restore the sources that it brings up to date, for which its machine then enters service.
     *
     * @param history the client's backups, newest first; may block. If it throws an ApiException, the restore confirms nothing
     */
    public static Job withConfirmedSources(
            ClusterState state,
            StateQueries.Client target,
            Job restore,
            CatalogRecord backup,
            Supplier<Stream<CatalogRow>> history) {
        List<String> sources = MachinesInService.of(state, target.id())
                .unconfirmedSources(
                        sourcesRestoredInPlace(restore, backup),
                        MachinesInService.addressedMachine(
                                target.view(), state.epoch().site()),
                        Long.MAX_VALUE);
        if (sources.isEmpty() || !backup.client().equals(target.id()) || UndoCopy.is(backup)) {
            return restore;
        }
        List<BackupFacts> recent;
        try {
            recent = history.get()
                    .map(row -> BackupFactsReader.of(state, row.record()))
                    .takeWhile(other -> other.timeMicros() > backup.backupTimeMicros() - MAX_WAL_JOB_MICROS)
                    .toList();
        } catch (ApiException e) {
            return restore;
        }
        List<Identifier.Param> params = new ArrayList<>(restore.input().params());
        BackupFacts restored = BackupFactsReader.of(state, backup);
        for (String source : sources) {
            if (hasLatestData(restored, source, recent)) {
                params.add(Identifier.keyValue(CONFIRMS_PARAM, source));
                newerFolders(restored, source, recent)
                        .forEach(folder -> params.add(Identifier.keyValue(OUTDATED_PARAM, folder)));
            }
        }
        Identifier input = new Identifier(
                restore.input().endpoint(),
                restore.input().method(),
                params,
                restore.input().location());
        return Job.of(restore.id(), input, restore.output());
    }

    /** The late backups whose changes a restore replaces with those of the other machine, newest first. */
    static List<LateBackup> overwrittenBackups(ClusterState state, JobRecord restore) {
        Optional<UUID> restored = restore.piece();
        return LateBackupHolds.unreleased(state, restore.client()).stream()
                .filter(late -> late.machine() == JobMachine.siteOf(restore, StateQueries.of(state)))
                .filter(late -> late.clientSources().stream().anyMatch(source -> replacesPartOf(restore, source)))
                .takeWhile(late -> !restored.equals(Optional.of(late.piece())))
                .toList();
    }

    static boolean replacesPartOf(JobRecord restore, String source) {
        if (sourcesConfirmedBy(restore).anyMatch(written -> ClientResource.overlap(source, written))) {
            return true;
        }
        Identifier output = restore.output();
        RestoreSpec spec = RestoreSpec.of(output);
        if (spec.has(Flag.DRY_RUN) || !spec.overwrite().replaces()) {
            return false;
        }
        if (Source.isNamed(source) || Source.of(output).isPresent()) {
            return Source.isNamed(source)
                    && isSameServer(Source.parse(source), output)
                    && ClientResource.overlap(
                            pathInServer(Source.parse(source).what()), pathInServer(output.location()));
        }
        String from = spec.from();
        List<String> includes = spec.include();
        return (includes.isEmpty() ? Stream.of(from) : includes.stream())
                .map(path -> join(output.location(), path.startsWith(from) ? path.substring(from.length()) : ""))
                .anyMatch(written -> ClientResource.overlap(source, written));
    }

    /** Normalizes a source's path within its server. A remote counts as a folder, as in {@code drive:docs}. */
    private static String pathInServer(String location) {
        return join(location.replaceFirst("^([^/]*:)", "$1/"), "");
    }

    /** Empty for a backup, or if the restored backup's job is forgotten. */
    static Optional<BackupFacts> restoredBackup(ClusterState state, JobRecord job) {
        Optional<UUID> piece = job.piece().filter(_ -> job.isRestore());
        return state.jobsOf(job.client()).stream()
                .flatMap(backup -> backup.row().stream())
                .filter(row -> piece.equals(Optional.of(row.piece())))
                .map(BackupFacts::of)
                .findFirst();
    }

    /** Adds to an undo the sources for which it puts its machine into service again. */
    static Job withConfirmedSources(Job undo, List<String> sources) {
        return withInputParams(undo, CONFIRMS_PARAM, sources);
    }

    /** Adds to a restore the sources for which it takes its machine out of service. */
    static Job withOutdatedSources(Job restore, List<String> sources) {
        return withInputParams(restore, OUTDATED_PARAM, sources);
    }

    private static Job withInputParams(Job restore, String key, List<String> sources) {
        Job next = restore;
        for (String source : sources) {
            next = JobPlanner.withInputParam(next, Identifier.keyValue(key, source));
        }
        return next;
    }

    /** The folders that are excepted from {@link #sourcesConfirmedBy}. */
    static List<String> foldersLeftOutdatedBy(JobRecord restore) {
        return restore.input().values(OUTDATED_PARAM);
    }

    /** Returns the sources that {@link #withConfirmedSources} added to a restore. */
    static Stream<String> sourcesConfirmedBy(JobRecord restore) {
        return restore.input().values(CONFIRMS_PARAM).stream();
    }

    /**
     * The sources that a restore writes whole, and to their own place. A PostgreSQL server has no fixed place: its next base backup tells
     * whether it runs on the restored folder.
     */
    static List<String> sourcesRestoredInPlace(Job restore, CatalogRecord backup) {
        Identifier output = restore.output();
        RestoreSpec spec = RestoreSpec.of(output);
        if (spec.has(Flag.DRY_RUN)
                || spec.overwrite() == Overwrite.NEVER
                || spec.overwrite() == Overwrite.OLDER
                || output.param("until").isPresent()) { // in any method's own notation too
            return List.of();
        }
        return BackupFacts.of(backup).sources().stream()
                .filter(source -> BackupFacts.of(backup).lacks().stream()
                        .noneMatch(lacking -> ClientResource.isIn(lacking, source)))
                .filter(source -> isRestoredInPlace(source, backup.root(), output))
                .map(WalSource::baseOf)
                .toList();
    }

    private static boolean isRestoredInPlace(String source, String root, Identifier output) {
        if (!Source.isNamed(source) && JobPlanner.isSystemRestore(output)) {
            return true;
        }
        RestoreSpec spec = RestoreSpec.of(output);
        String from = join(root, spec.from());
        String path = Source.path(source);
        List<String> includes = spec.include();
        if (!ClientResource.isIn(path, from)
                || (!includes.isEmpty()
                        && includes.stream().noneMatch(one -> ClientResource.isIn(path, join(root, one))))) {
            return false;
        }
        Optional<Source> target = Source.of(output);
        if (!Source.isNamed(source) || target.isEmpty()) {
            return !Source.isNamed(source)
                    && target.isEmpty()
                    && join(output.location(), "").equals(from);
        }
        if (WalSource.isBase(source) || WalSource.isWal(source)) {
            return target.get().method().equals(WalSource.BASE_METHOD);
        }
        Source named = Source.parse(source);
        return isSameServer(named, output) && named.what().equals(output.location());
    }

    private static boolean isSameServer(Source named, Identifier output) {
        Identifier input = named.identifier(output.endpoint(), "READ");
        return Source.of(output)
                        .filter(target -> target.method().equals(named.method()))
                        .isPresent()
                && input.param("device").equals(output.param("device"))
                && NamedSourcePlanner.serverKey(input).equals(NamedSourcePlanner.serverKey(output));
    }

    private static String join(String folder, String below) {
        return (folder + "/" + below).replaceAll("/+", "/").replaceFirst("(?<=.)/$", "");
    }

    /**
     * Whether a backup has the last data of a source. Later backups that are incomplete or not clean do not count.
     *
     * @param history the client's backups since about its time
     */
    static boolean hasLatestData(BackupFacts restored, String source, List<BackupFacts> history) {
        List<BackupQuery> queries = List.of(
                BackupQuery.UNDATED.containing(source),
                BackupQuery.UNDATED.containing(WalSource.of(source)).continuous());
        return queries.stream().noneMatch(query -> query.isUnconfirmed(restored))
                && history.stream()
                        .filter(other -> endMicros(other) > endMicros(restored)
                                && !other.lacks().contains(source))
                        .noneMatch(other ->
                                queries.stream().anyMatch(query -> query.clean().allows(other)));
    }

    private static Stream<String> newerFolders(BackupFacts restored, String source, List<BackupFacts> history) {
        return history.stream()
                .filter(other -> other.timeMicros() > restored.timeMicros())
                .filter(BackupQuery.UNDATED.containing(source).clean()::allowsForPart)
                .flatMap(other ->
                        other.sources().stream().filter(folder -> !other.lacks().contains(folder)))
                .filter(folder -> !Source.isNamed(folder))
                .distinct();
    }

    static long endMicros(BackupFacts backup) {
        return Math.max(
                backup.timeMicros(),
                Moment.at(Continuous.coveredUntil(backup.fields())).micros());
    }
}
