package io.holdfast.node.jobs;

import com.google.protobuf.ByteString;
import io.holdfast.agent.proto.v1.NamedSource;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Job;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.Site;
import io.holdfast.standard.Source;
import io.holdfast.standard.SourceKind;
import io.holdfast.standard.UndoCopy;
import io.holdfast.standard.WalSource;
import io.holdfast.transport.wire.WireCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Plans the parts of jobs that concern named {@link Source}s, such as databases. Has no method-specific logic except for files. Pure. */
public final class NamedSourcePlanner {

    /** The method that also restores one disk of a guest. */
    private static final String DISK_METHOD = SourceKind.DISK.method();

    private static final Pattern DEVICE_OR_IMAGE =
            Pattern.compile("/dev/(?!shm\\b).+|/.*\\.(?i:img|raw|qcow2?|iso|vmdk|vdi|vhdx?)");

    private NamedSourcePlanner() {}

    /** Returns the bytes of a backup that are dumps and images. A rescue image counts with the files, as it is restored with them. */
    public static long dumpBytes(JobRecord backup) {
        return MissingSourceDetector.sources(backup).stream()
                .filter(source -> Source.isNamed(source) && !source.equals(ClientResource.RESCUE_SOURCE))
                .mapToLong(source ->
                        MissingSourceDetector.fileCount(backup, source).orElse(0L))
                .sum();
    }

    /** Whether a restore loads a dump or an image, and writes no tree of files. */
    public static boolean loadsDump(Job restore) {
        Identifier output = restore.output();
        return !RestoreSpec.of(restore).writesFiles() && !JobPlanner.isSystemRestore(output);
    }

    /**
     * Returns the paths that a restore writes, relative to the piece's root. An in-place restore omits dumps, which have no
     * original location among the client's files.
     *
     * @param chosen empty for everything
     * @throws ApiException if dumps would have to be restored in place
     */
    static List<String> pathsToRestore(CatalogRecord row, String target, String from, List<String> chosen) {
        sourceAt(row, restoreRoot(row, from))
                .map(Source::parse)
                .ifPresent(source -> requireUnambiguousFolder(source, target));
        Optional<String> named = namedSources(row).findFirst();
        boolean inPlace = target.equals("/") && row.root().equals("/") && from.isEmpty();
        if (named.isEmpty() || !inPlace && !Source.isInFolder(target)) {
            return chosen;
        }
        List<String> files = fileSources(row);
        if (inPlace && chosen.isEmpty() && !files.isEmpty()) {
            return files.contains("") ? List.of() : files; // the root cannot be selected without the dumps
        }
        if (inPlace && !chosen.isEmpty() && chosen.stream().noneMatch(path -> Source.isInFolder("/" + path))) {
            return chosen;
        }
        throw ApiException.usage(
                named.get() + " has no original location among the client's files",
                "Restore its files to a new folder. Or restore it with its own method: "
                        + restoreCommand(row, named.get()));
    }

    /** Refuses to restore a disk's files into a folder that has the name of a device or image. */
    private static void requireUnambiguousFolder(Source source, String target) {
        if (readsDumpsOf(DISK_METHOD, source.method())
                && (target.equals(source.what())
                        || DEVICE_OR_IMAGE.matcher(target).matches())
                && !target.endsWith("/")) {
            throw ApiException.usage(
                    "%s would become a folder with the files of %s".formatted(target, source),
                    "For a device or image, write the target as disk://%s. For a folder, end it with a slash"
                            .formatted(target));
        }
    }

    /** Returns a backup's file sources, relative to {@code /}. */
    private static List<String> fileSources(CatalogRecord row) {
        return row.optional()
                .getOrDefault(CatalogRecord.SOURCES, "")
                .lines()
                .filter(source -> !Source.isNamed(source) && !MissingSourceDetector.hasFailed(row, source))
                .map(source -> source.substring(1))
                .toList();
    }

    private static Stream<String> namedSources(CatalogRecord row) {
        return row.optional()
                .getOrDefault(CatalogRecord.SOURCES, row.dataPiece())
                .lines()
                .filter(Source::isNamed);
    }

    private static String restoreCommand(CatalogRecord row, String source) {
        return "holdfast restore " + MissingSourceDetector.shellQuote(row.piece() + ":" + source);
    }

    private static String restoreRoot(CatalogRecord row, String from) {
        return from.isEmpty() ? row.root() : "/" + from;
    }

    private static Optional<String> sourceAt(CatalogRecord row, String path) {
        return namedSources(row)
                .filter(source -> Source.path(source).equals(path))
                .findFirst();
    }

    /**
     * Whether a restore moves a dump to another machine: between a client and its stand-in, or to another server of the same
     * agent. An attacker who controls one must not gain the other through the dump.
     */
    static boolean isCrossMachineRestore(CatalogRecord row, JobRecord restore, ClientResource target) {
        Identifier output = restore.output();
        Optional<Identifier> dumped = sourceAt(
                        row, restoreRoot(row, RestoreSpec.of(output).from()))
                .map(source -> Source.parse(source).identifier(output.endpoint(), "READ"));
        Site machine = JobMachine.siteOf(restore, target);
        return !isMadeAt(row, machine)
                || dumped.filter(input -> !serverKey(input).equals(serverKey(output))
                                || isOtherMethod(input, output)
                                || isOtherBaseServer(input, output))
                        .isPresent();
    }

    /** A base backup's server is named by the location, unless that is a new folder. */
    private static boolean isOtherBaseServer(Identifier input, Identifier output) {
        return WalSource.isBase(Source.place(output))
                && !output.location().startsWith("/")
                && !output.location().equals(input.location());
    }

    /** Whether a backup was made by its client's machine at a site. */
    private static boolean isMadeAt(CatalogRecord row, Site machine) {
        return BackupFacts.of(row).machine().equals(Optional.of(machine));
    }

    /** MariaDB and MySQL read each other's dumps, but are separate servers. */
    private static boolean isOtherMethod(Identifier input, Identifier output) {
        return Source.of(output)
                .filter(to -> !to.isTree()
                        && !to.method().equals(DISK_METHOD)
                        && !to.method()
                                .equals(restoreMethodFor(
                                        Source.of(input).orElseThrow().method())))
                .isPresent();
    }

    /**
     * Returns the client's own databases on the target server; empty for a restore to another client. Taken from the cluster
     * state, because the piece may be malicious.
     */
    static List<String> ownDatabasesAtTarget(StateQueries queries, CatalogRecord row, JobRecord restore) {
        Identifier output = restore.output();
        Optional<Source> target = Source.of(output).filter(named -> !named.isTree());
        if (target.isEmpty() || !restore.client().equals(row.client())) {
            return List.of();
        }
        return queries.client(row.client()).stream()
                .flatMap(client -> client.view().sources().stream())
                .filter(Source::isNamed)
                .map(Source::parse)
                .filter(source -> target.get().method().equals(source.method()))
                .filter(source ->
                        serverKey(source.identifier(output.endpoint(), "READ")).equals(serverKey(output)))
                .map(Source::what)
                .toList();
    }

    private static String restoreMethodFor(String method) {
        return SourceKind.targetsOf(method).getFirst();
    }

    private static boolean readsDumpsOf(String method, String other) {
        return SourceKind.targetsOf(other).contains(method);
    }

    static List<String> serverKey(Identifier identifier) {
        return List.of(
                identifier.param("IP").orElse(""), identifier.param("server").orElse("main"));
    }

    /** Refuses a target whose method cannot read the dump, and a restore of part of a dump. */
    static void requireRestorable(CatalogRecord row, String from, List<String> include, Source target) {
        String path = restoreRoot(row, from);
        Optional<String> source = sourceAt(row, path);
        String method = source.map(Source::parse).map(Source::method).orElse(Source.FILES);
        if (!readsDumpsOf(target.method(), method)) {
            throw ApiException.usage(
                    "%s of backup %s cannot be restored to %s: it is not a backup of that method"
                            .formatted(source.orElse(path), row.piece(), target),
                    source.map(_ -> "Name a target that begins with %s://, or a folder for its files"
                                    .formatted(restoreMethodFor(method)))
                            .orElseGet(() -> adviseSourceOrFolder(row, target)));
        }
        if (!include.isEmpty()) {
            throw ApiException.usage(
                    source.orElse(path) + " is restored as a whole",
                    "Omit the paths to include, or name a folder as the target");
        }
    }

    /** Returns {@code METHOD/LEVEL}, with {@code mixed} for several methods. Dumps always count as full. */
    static String catalogType(Identifier input, String level) {
        List<Source> named = Source.allOf(input);
        if (named.stream().allMatch(Source::isTree)) {
            return Source.FILES + "/" + level;
        }
        List<String> methods = named.stream().map(Source::method).distinct().toList();
        if (Source.several(input).size() > named.size()) {
            return "mixed/" + level;
        }
        return (methods.size() == 1 ? methods.getFirst() : "mixed")
                + (level.equals(Continuous.LEVEL) || level.equals(UndoCopy.LEVEL) ? "/" + level : "/full");
    }

    /** Returns the file paths that a backup is limited to; empty if it reads its whole location. */
    static List<String> filePaths(Identifier input) {
        return Source.several(input).stream()
                .filter(source -> !Source.isNamed(source) && !source.equals("/"))
                .toList();
    }

    /** Returns the named sources listed in an input, with their addresses resolved. */
    static List<NamedSource> resolveNamedSources(StateQueries queries, Identifier input) {
        List<NamedSource> resolved = new ArrayList<>();
        for (String source : Source.several(input)) {
            if (Source.isNamed(source)) {
                Identifier logical = Source.input(input.endpoint(), source, List.of());
                String physical = queries.toPhysical(logical).toString();
                resolved.add(NamedSource.newBuilder()
                        .setSource(source)
                        .setInput(physical)
                        .build());
            }
        }
        return resolved;
    }

    /**
     * Returns the newest pieces that hold a backup's named sources, so that a method can continue where its logs ended.
     * Excludes pieces from before a revocation or from the other machine, or a malicious dump could live on in a trusted piece.
     */
    static ByteString previousPieces(ClusterState state, JobRecord backup, CatalogRecord planned) {
        return WireCodec.bytes(previousBackups(state, backup, planned).stream()
                .map(job -> job.pieceHeader().orElseThrow())
                .toList());
    }

    /** Returns the jobs of {@link #previousPieces}. A continuous one builds on its source's last continuous and last scheduled backup. */
    static List<JobRecord> previousBackups(ClusterState state, JobRecord backup, CatalogRecord planned) {
        Site machine = isMadeAt(planned, Site.DR) ? Site.DR : Site.LOCAL;
        BiPredicate<UUID, Long> revoked = state.revokedSince();
        String followed = Source.place(backup.input());
        long since = backup.isContinuous() ? ContinuousPlanner.historyStartMicros(state, backup.client(), followed) : 0;
        Stream<Predicate<CatalogRecord>> wanted = backup.isContinuous()
                ? Stream.of(
                        row -> Continuous.isOf(row) && row.dataPiece().equals(followed),
                        row -> ContinuousPlanner.isBaseOf(row, followed))
                : Source.allOf(backup.input()).stream().map(source -> row -> hasDump(row, source.toString()));
        return wanted.flatMap(hasSource -> JobOrderFactory.baseJobs(state, backup)
                        .filter(job -> job.openedMicros() >= since && !revoked.test(job.client(), job.openedMicros()))
                        .filter(job -> job.row()
                                .filter(r -> isMadeAt(r, machine))
                                .filter(hasSource)
                                .isPresent())
                        .limit(1))
                .distinct()
                .sorted((a, b) -> Long.compare(b.openedMicros(), a.openedMicros()))
                .toList();
    }

    public static boolean hasDump(CatalogRecord row, String source) {
        return !UndoCopy.is(row)
                && namedSources(row).anyMatch(source::equals)
                && !MissingSourceDetector.hasFailed(row, source);
    }

    /** Returns a note for a file restore whose backup has dumps, so that nobody assumes that a database was restored. */
    static Optional<String> unrestoredDumpsNote(ClusterState state, JobRecord restore) {
        Identifier output = restore.output();
        if (Source.of(output).filter(target -> !target.isTree()).isPresent()) {
            return Optional.empty();
        }
        return restore.piece()
                .flatMap(piece -> JobPlanner.findBackupJob(state, piece))
                .flatMap(JobRecord::row)
                .flatMap(row -> unrestoredDumpsNote(row, output));
    }

    private static Optional<String> unrestoredDumpsNote(CatalogRecord row, Identifier output) {
        boolean leftOut = !fileSources(row).isEmpty()
                && RestoreSpec.of(output).include().equals(fileSources(row))
                && output.location().equals("/");
        List<String> dumps = namedSources(row)
                .filter(source -> !Source.parse(source).isTree() && hasDump(row, source))
                .filter(source -> leftOut || isIncluded(row, output, Source.path(source)))
                .toList();
        return dumps.stream()
                .findFirst()
                .map(first -> "This has %s of %s. To restore it by its own method: %s"
                        .formatted(
                                leftOut ? "nothing" : "only the dump's files",
                                AgentReportTruncator.truncateLine(String.join(", ", dumps)),
                                restoreCommand(row, first)));
    }

    private static boolean isIncluded(CatalogRecord row, Identifier output, String folder) {
        List<String> include = RestoreSpec.of(output).include();
        String root = row.root().equals("/") ? "" : row.root();
        return (include.isEmpty() ? Stream.of(RestoreSpec.of(output).from()) : include.stream())
                .map(path -> root + "/" + path)
                .anyMatch(path -> ClientResource.overlap(path, folder));
    }

    private static String adviseSourceOrFolder(CatalogRecord row, Source target) {
        return namedSources(row)
                .filter(one -> Source.parse(one).method().equals(target.method()))
                .findFirst()
                .map(one -> "Name one of its sources, as in: %s --target %s"
                        .formatted(restoreCommand(row, one), MissingSourceDetector.shellQuote(target.toString())))
                .orElse("Name a folder as the target");
    }
}
