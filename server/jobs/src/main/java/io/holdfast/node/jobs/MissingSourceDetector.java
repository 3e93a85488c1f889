package io.holdfast.node.jobs;

import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.Sizes;
import io.holdfast.node.state.ClientOwnership;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Source;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Detects missing source data by comparing a backup with earlier ones: an unmounted disk looks like an empty folder. Such a
 * piece is kept with a warning, but does not count as the client's newest good backup. A manual full backup accepts the change
 * and becomes the new baseline. An instance is one finding. Pure.
 *
 * @param source a path on the client, or a named source
 * @param previousCount the source's files or bytes in the last backup that had all of it; 0 if unknown
 * @param currentCount its files or bytes in this backup
 */
record MissingSourceDetector(String source, Kind how, long before, long now) {
    /** The way in which data is missing. */
    enum Kind {
        /** The source does not exist, or is a symlink. */
        GONE,
        /** The source has lost most of its files. */
        FILES,
        /** The source has lost most of its bytes. */
        BYTES,
        /** A former mount point now has no disk, or an empty one. */
        UNMOUNTED,
        /** A restore into this folder was interrupted, or ran during the backup. */
        HALF_RESTORED
    }

    /** An optional catalog field: the file count of each source, one per line, in source order. */
    private static final String SOURCE_FILES = "sourceFiles";

    /** An optional catalog field: the actual and expected mount points, one per line. */
    private static final String MOUNTED = "mounted";

    /** All keys that {@link #catalogFields} may return. */
    static final List<String> FIELDS = List.of(SOURCE_FILES, MOUNTED, JobRecord.LACKS);

    /** Limited because the cluster state stores the mount points with every backup. */
    private static final int LONGEST_MOUNTED = 4_000;

    private static final int MOST_HALF_RESTORED = 5;

    /** The count that an agent reports for a source that exists but is empty. */
    private static final long EMPTY = -2;

    /** Sources with fewer files fluctuate too much to be checked for shrinkage. */
    private static final long FEWEST = 10;

    /** Smaller sources are not checked by size, because deleting one large file could remove most of their bytes. */
    private static final long LARGE = 1L << 30;

    /** Smaller dumps are mostly boilerplate, so their size says little. */
    private static final long SMALLEST_DUMP = 100_000;

    /** Returns the missing or shrunken sources and the missing disks of a completed backup. */
    static List<MissingSourceDetector> of(ClusterState state, JobRecord job, Outcome outcome) {
        List<String> sources = counted(job, outcome.getSourceFilesCount());
        boolean byHand = isMeasure(job);
        List<MissingSourceDetector> found = new ArrayList<>();
        if (sources.isEmpty()) {
            if (!byHand) {
                ofOne(state, job, outcome).ifPresent(found::add);
            }
        } else if (outcome.getSourceFilesCount() == sources.size()) {
            for (int i = 0; i < sources.size(); i++) {
                ofMany(state, job, sources.get(i), outcome.getSourceFiles(i), byHand)
                        .ifPresent(found::add);
            }
        }
        mounted(state, job).stream()
                .filter(outcome.getUnmountedList()::contains)
                .filter(path -> found.stream().noneMatch(s -> s.source().equals(path)))
                .forEach(path -> found.add(new MissingSourceDetector(path, Kind.UNMOUNTED, 0, 0)));
        if (!byHand) {
            List<String> all = sources(job);
            outcome.getHalfRestoredList().stream()
                    .filter(path -> isIn(path, all) && path.lines().count() == 1)
                    .limit(MOST_HALF_RESTORED)
                    .forEach(path ->
                            found.add(new MissingSourceDetector(path, Kind.HALF_RESTORED, 0, 0)));
        }
        return found;
    }

    /** Returns the sources to which an agent's counts refer: the listed sources, or a single named source. */
    private static List<String> counted(JobRecord job, long numbers) {
        return numbers == 1 && Source.of(input(job)).isPresent()
                ? sources(job)
                : JobPlanner.parts(input(job));
    }

    /** Whether the job is a manual full backup, which accepts all changes. A data owner's backup never does. */
    private static boolean isMeasure(JobRecord job) {
        return job.level().equals("full")
                && !JobScheduler.isOfSchedule(job.id(), job.client())
                && !ClientOwnership.haveAsked(job);
    }

    private static Optional<MissingSourceDetector> ofOne(
            ClusterState state, JobRecord job, Outcome outcome) {
        String source = Source.place(input(job));
        return before(state, job.client())
                .filter(j -> files(j, source).isPresent())
                .findFirst()
                .flatMap(j -> {
                    long files = files(j, source).orElseThrow();
                    long bytes =
                            JobPlanner.parts(input(j)).isEmpty() ? j.totals().sourceBytes() : 0;
                    if (hasShrunk(state, job, files, outcome.getFilesTotal())
                            || outcome.getFilesTotal() == 0 && files > 0) {
                        return Optional.of(
                                new MissingSourceDetector(
                                        source, Kind.FILES, files, outcome.getFilesTotal()));
                    }
                    return bytes >= LARGE && outcome.getSourceBytes() < bytes / 10
                            ? Optional.of(
                                    new MissingSourceDetector(
                                            source, Kind.BYTES, bytes, outcome.getSourceBytes()))
                            : Optional.empty();
                });
    }

    /** @param reportedCount files, or bytes for a named source; negative if the source is missing or empty */
    private static Optional<MissingSourceDetector> ofMany(
            ClusterState state, JobRecord job, String source, long told, boolean byHand) {
        long had =
                before(state, job.client())
                        .flatMap(j -> files(j, source).stream())
                        .findFirst()
                        .orElse(0L);
        if (told < 0 && told != EMPTY) {
            return Optional.of(new MissingSourceDetector(source, Kind.GONE, had, 0));
        }
        if (Source.isNamed(source)) {
            return !byHand && had >= SMALLEST_DUMP && hasShrunk(state, job, had, told)
                    ? Optional.of(new MissingSourceDetector(source, Kind.BYTES, had, told))
                    : Optional.empty();
        }
        return !byHand && (told == EMPTY && had > 0 || hasShrunk(state, job, had, told))
                ? Optional.of(new MissingSourceDetector(source, Kind.FILES, had, Math.max(0, told)))
                : Optional.empty();
    }

    private static boolean hasShrunk(ClusterState state, JobRecord job, long before, long files) {
        StateQueries record = StateQueries.in(state);
        int percent =
                record.client(job.client())
                        .map(client -> record.policy(client).maxShrink())
                        .orElse(PolicyResource.USUAL_SHRINK);
        return before >= FEWEST && files < before * (100 - percent) / 100;
    }

    boolean isToldByAgent() {
        return how != Kind.FILES && how != Kind.BYTES;
    }

    /** Returns the mount points that a backup's sources had when they were last backed up. */
    static List<String> mounted(ClusterState state, JobRecord job) {
        if (isMeasure(job)) {
            return List.of();
        }
        List<String> sources = sources(job);
        return before(state, job.client())
                .filter(j -> !j.id().equals(job.id()))
                .filter(j -> sources.stream().allMatch(source -> isIn(source, sources(j))))
                .findFirst()
                .flatMap(JobRecord::row)
                .map(row -> row.optional().getOrDefault(MOUNTED, ""))
                .stream()
                .flatMap(String::lines)
                .filter(path -> isIn(path, sources))
                .toList();
    }

    private static boolean isIn(String path, List<String> folders) {
        return folders.stream().anyMatch(folder -> ClientResource.isIn(path, folder));
    }

    static List<String> sources(JobRecord job) {
        List<String> parts = JobPlanner.parts(input(job));
        return parts.isEmpty() ? List.of(Source.place(input(job))) : parts;
    }

    private static Identifier input(JobRecord job) {
        return job.job().pairs().getFirst().input();
    }

    /** Returns a source's file count in a backup; empty if the source is absent or incomplete there. */
    private static Optional<Long> files(JobRecord job, String source) {
        Map<String, String> optional = job.row().map(CatalogRecord::optional).orElseThrow();
        if (optional.getOrDefault(JobRecord.LACKS, "")
                .lines()
                .anyMatch(lost -> ClientResource.isIn(lost, source))) {
            return Optional.empty();
        }
        List<String> files = optional.getOrDefault(SOURCE_FILES, "").lines().toList();
        List<String> sources = counted(job, files.size());
        if (sources.isEmpty()) {
            return Source.place(input(job)).equals(source)
                    ? Optional.of(job.totals().files())
                    : Optional.empty();
        }
        int at = sources.indexOf(source);
        return at < 0 || at >= files.size()
                ? Optional.empty()
                : Optional.of(Math.max(0, Long.parseLong(files.get(at))));
    }

    /** Whether a piece has no files or dump at all of one of its sources. */
    static boolean hasFailed(CatalogRecord row, String source) {
        int at =
                row.optional()
                        .getOrDefault(CatalogRecord.SOURCES, row.dataPiece())
                        .lines()
                        .toList()
                        .indexOf(source);
        return at >= 0
                && row.optional()
                        .getOrDefault(SOURCE_FILES, "")
                        .lines()
                        .skip(at)
                        .limit(1)
                        .anyMatch("-1"::equals);
    }

    static Map<String, String> fields(List<MissingSourceDetector> found, Outcome outcome) {
        Map<String, String> fields = new java.util.TreeMap<>();
        if (outcome.getSourceFilesCount() > 0) {
            fields.put(
                    SOURCE_FILES,
                    outcome.getSourceFilesList().stream()
                            .map(String::valueOf)
                            .collect(Collectors.joining("\n")));
        }
        String mounted = mounted(found, outcome.getMountedList());
        if (!mounted.isEmpty()) {
            fields.put(MOUNTED, mounted);
        }
        if (!found.isEmpty()) {
            fields.put(
                    JobRecord.LACKS,
                    found.stream()
                            .map(MissingSourceDetector::source)
                            .collect(Collectors.joining("\n")));
        }
        return fields;
    }

    /**
     * Lists the missing mount points, which stay expected until the change is accepted, then the reported ones. The agent's
     * list is untrusted, so only the shortest paths that fit are kept.
     */
    private static String mounted(List<MissingSourceDetector> found, List<String> told) {
        StringBuilder lines = new StringBuilder();
        Stream.concat(
                        found.stream()
                                .filter(s -> s.how() == Kind.UNMOUNTED)
                                .map(MissingSourceDetector::source),
                        told.stream()
                                .filter(path -> path.lines().count() == 1)
                                .sorted(Comparator.comparingInt(String::length)))
                .distinct()
                .filter(path -> lines.length() + path.length() < LONGEST_MOUNTED)
                .forEach(path -> lines.append(lines.isEmpty() ? "" : "\n").append(path));
        return lines.toString();
    }

    /**
     * Returns the sources that are missing or incomplete in a backup and that a restore needs.
     *
     * @param wanted paths below the piece's root; empty for all
     */
    static List<String> lacking(CatalogRecord row, List<String> wanted) {
        String root = row.root().endsWith("/") ? row.root() : row.root() + "/";
        return wanted.isEmpty()
                ? row.optional().getOrDefault(JobRecord.LACKS, "").lines().toList()
                : wanted.stream()
                        .flatMap(path -> lacking(row, root + path).stream())
                        .distinct()
                        .toList();
    }

    /** Returns the missing or incomplete sources that overlap a path on the client. */
    private static List<String> lacking(CatalogRecord row, String path) {
        return row.optional()
                .getOrDefault(JobRecord.LACKS, "")
                .lines()
                .filter(lost -> ClientResource.overlap(path, Source.path(lost)))
                .toList();
    }

    /** Returns the warning for a restore whose backup lacks sources, naming a backup that has each. */
    static String restored(ClusterState state, JobRecord restore, List<String> without) {
        Optional<JobRecord> backup =
                JobPlanner.pieceOf(restore.job()).flatMap(piece -> backupOf(state, piece));
        return without.stream()
                .map(source ->
                        "The backup lacks "
                                + quoted(AgentReportTruncator.line(source))
                                + ", or most of it; "
                                + backup.flatMap(b -> whole(state, b.client(), source))
                                        .map(j ->
                                                "it is in backup "
                                                        + JobPlanner.pieceOf(j.job()).orElseThrow()
                                                        + " of "
                                                        + Moment.of(j.openedMicros()))
                                        .orElse("no other backup is known to have it"))
                .collect(Collectors.joining(". "));
    }

    private static Optional<JobRecord> backupOf(ClusterState state, UUID piece) {
        return state.jobs().stream()
                .filter(j -> j.row().filter(row -> row.piece().equals(piece)).isPresent())
                .findFirst();
    }

    private static Optional<JobRecord> whole(ClusterState state, UUID client, String source) {
        return before(state, client)
                .filter(j -> !j.isExpired() && isIn(source, sources(j)))
                .filter(j -> lacking(j.row().orElseThrow(), Source.path(source)).isEmpty())
                .findFirst();
    }

    /** The complete backups of a client that are confirmed for some source, newest first. */
    private static Stream<JobRecord> before(ClusterState state, UUID client) {
        MachinesInService machines = MachinesInService.of(state, client);
        return state.jobsOf(client).stream()
                .filter(j -> j.row().isPresent() && j.isLiveBackup() && j.state().isComplete())
                .filter(j -> !machines.unconfirmed(j.row().orElseThrow()).containsAll(sources(j)));
    }

    String message(JobRecord job, ClientResource client) {
        String location = Source.place(input(job));
        String again =
                "holdfast backup "
                        + client.name()
                        + (location.equals(client.sourcePath())
                                ? ""
                                : " --source " + quoted(location))
                        + " --full";
        return switch (how) {
            case GONE -> {
                if (Source.isNamed(source)) {
                    yield "Source "
                            + source
                            + " has failed, and is not in this backup; the job's"
                            + " log says why. Earlier good backups are kept";
                }
                String others =
                        client.sources().stream()
                                .filter(s -> !s.equals(source))
                                .map(s -> " --source " + quoted(s))
                                .collect(Collectors.joining());
                yield "Source "
                        + source
                        + " is missing, or a symlink or device, and not in this backup."
                        + " Earlier good backups are kept. Mount it; if it has moved, or is"
                        + " gone for good, update the list of sources: holdfast client set "
                        + client.name()
                        + (others.isEmpty() ? " --source PATH" : others);
            }
            case UNMOUNTED ->
                    "A disk was mounted at "
                            + quoted(AgentReportTruncator.line(source))
                            + " at the last good backup, and none is now: its files are not in this backup."
                            + " Earlier good backups are kept. Mount it; if this is intended, accept it with: "
                            + again;
            case HALF_RESTORED ->
                    "A restore into "
                            + quoted(AgentReportTruncator.line(source))
                            + " was interrupted, or still running: this backup has what it had"
                            + " written so far. Earlier good backups are kept. Repeat the restore,"
                            + " or remove what it left there, whose names begin with .holdfast-";
            case FILES -> few(now + " files", Long.toString(before), location, again);
            case BYTES -> few(Sizes.of(now), Sizes.of(before), location, again);
        };
    }

    private String few(String are, String were, String location, String again) {
        return "Only "
                + are
                + (source.equals(location) ? "" : " in " + source)
                + " where the last good backup had "
                + were
                + (Source.isNamed(source) ? ": has it lost data?" : ": is a disk not mounted?")
                + " Earlier good backups are kept. If this is intended, accept it with: "
                + again;
    }

    static String quoted(String word) {
        return word.matches("[A-Za-z0-9/.:_-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
    }
}
