package io.holdfast.node.jobs;

import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.BackupQuery;
import io.holdfast.node.api.Moment;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Overwrite;
import io.holdfast.standard.Source;
import io.holdfast.standard.WalSource;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Decides whether a restore has given a machine the current data of a source. Pure. */
final class InPlaceRestores {
    private InPlaceRestores() {}

    /**
     * The sources that a restore writes whole, and to their own place. A PostgreSQL server has no fixed place: its next base backup tells
     * whether it runs on the restored folder.
     */
    static List<String> sources(JobRecord restore, CatalogRecord backup) {
        Identifier output = JobPlanner.location(restore.job());
        Overwrite overwrite = Overwrite.of(output);
        if (JobPlanner.isDryRun(restore.job())
                || !backup.client().equals(restore.client())
                || overwrite == Overwrite.NEVER
                || overwrite == Overwrite.OLDER
                || output.param("until").isPresent()) {
            return List.of();
        }
        return BackupFacts.of(backup).sources().stream()
                .filter(source ->
                        JobPlanner.without(restore).stream()
                                .noneMatch(lacking -> ClientResource.isIn(lacking, source)))
                .filter(source -> isWritten(source, backup.root(), output))
                .map(source -> WalSource.isWal(source) ? WalSource.baseOf(source) : source)
                .toList();
    }

    private static boolean isWritten(String source, String root, Identifier output) {
        String from = join(root, output.param("from").orElse(""));
        String path = Source.path(source);
        List<String> includes = JobPlanner.includes(output);
        if (!ClientResource.isIn(path, from)
                || (!includes.isEmpty()
                        && includes.stream()
                                .noneMatch(one -> ClientResource.isIn(path, join(root, one))))) {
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
        return target.get().method().equals(named.method())
                && target.get().what().equals(named.what())
                && NamedSourcePlanner.server(named.identifier(output.endpoint(), "READ"))
                        .equals(NamedSourcePlanner.server(output));
    }

    private static String join(String folder, String below) {
        return (folder + "/" + below).replaceAll("/+", "/").replaceFirst("(?<=.)/$", "");
    }

    /**
     * Whether a backup has the last data of a source. Later backups that are incomplete or not clean do not count.
     *
     * @param history the client's backups when the restore began, newest first
     */
    static boolean isLast(BackupFacts restored, String source, List<BackupFacts> history) {
        List<BackupQuery> queries =
                Stream.concat(
                                Stream.of(source),
                                Stream.of(source).filter(WalSource::isBase).map(WalSource::of))
                        .map(BackupQuery.UNDATED::containing)
                        .toList();
        return queries.stream().noneMatch(query -> query.isUnconfirmed(restored))
                && history.stream()
                        .filter(other ->
                                endMicros(other) > endMicros(restored)
                                        && !other.lacks().contains(source))
                        .noneMatch(other ->
                                queries.stream().anyMatch(query -> query.clean().allows(other)));
    }

    private static long endMicros(BackupFacts backup) {
        return Math.max(
                backup.timeMicros(), Moment.at(WalSource.coveredUntil(backup.fields())).micros());
    }
}
