package io.holdfast.node.jobs;

import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.Sizes;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Source;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Detects missing source data by comparing a backup with earlier ones: an unmounted disk looks like an empty folder. Such a
 * piece is kept with a warning, but does not count as the client's newest good backup. {@code --accept-missing} accepts the change
 * and becomes the new baseline. An instance is one finding. Pure.
 *
 * @param source a path on the client, or a named source
 * @param previousCount the source's files or bytes in the last backup that had all of it; 0 if unknown
 * @param currentCount its files or bytes in this backup
 */
record MissingSourceDetector(String source, Kind kind, long previousCount, long currentCount) {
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
    private static final String SOURCE_FILES_KEY = "sourceFiles";

    /** An optional catalog field: the actual and expected mount points, one per line. */
    private static final String MOUNTED_KEY = "mounted";

    /** All keys that {@link #catalogFields} may return. */
    static final List<String> FIELD_KEYS = List.of(SOURCE_FILES_KEY, MOUNTED_KEY, JobRecord.MISSING_SOURCES_KEY);

    /** Limited because the cluster state stores the mount points with every backup. */
    private static final int MAX_MOUNTED_CHARS = 4_000;

    private static final int MAX_HALF_RESTORED_PATHS = 5;

    /** The count that an agent reports for a source that exists but is empty. */
    private static final long EMPTY_SOURCE = -2;

    /** Sources with fewer files fluctuate too much to be checked for shrinkage. */
    private static final long MIN_FILES = 10;

    /** Smaller sources are not checked by size, because deleting one large file could remove most of their bytes. */
    private static final long MIN_SOURCE_BYTES = 1L << 30;

    /** Smaller dumps are mostly boilerplate, so their size says little. */
    private static final long MIN_DUMP_BYTES = 100_000;

    /** Returns the missing or shrunken sources and the missing disks of a completed backup. */
    static List<MissingSourceDetector> detect(ClusterState state, JobRecord job, Outcome outcome) {
        List<String> sources = countedSources(job, outcome.getSourceFilesCount());
        boolean resetsBaseline = JobPlanner.acceptsMissing(job.job());
        List<MissingSourceDetector> findings = new ArrayList<>();
        if (sources.isEmpty()) {
            if (!resetsBaseline) {
                checkTotals(state, job, outcome).ifPresent(findings::add);
            }
        } else if (outcome.getSourceFilesCount() == sources.size()) {
            for (int i = 0; i < sources.size(); i++) {
                String source = sources.get(i);
                long had = earlierBackups(state, job.client())
                        .flatMap(j -> fileCount(j, source).stream())
                        .findFirst()
                        .orElse(0L);
                checkSource(state, job, source, had, outcome.getSourceFiles(i), resetsBaseline)
                        .ifPresent(findings::add);
            }
            if (findings.isEmpty() && !resetsBaseline && sources.size() > 1) {
                checkBytesOfAll(state, job, outcome).ifPresent(findings::add);
            }
        }
        expectedMountPoints(state, job).stream()
                .filter(outcome.getUnmountedList()::contains)
                .filter(path -> findings.stream().noneMatch(s -> s.source().equals(path)))
                .forEach(path -> findings.add(new MissingSourceDetector(path, Kind.UNMOUNTED, 0, 0)));
        if (!resetsBaseline) {
            List<String> all = sources(job);
            outcome.getHalfRestoredList().stream()
                    .filter(path -> isInAny(path, all) && path.lines().count() == 1)
                    .limit(MAX_HALF_RESTORED_PATHS)
                    .forEach(path -> findings.add(new MissingSourceDetector(path, Kind.HALF_RESTORED, 0, 0)));
        }
        return findings;
    }

    /** Whether the cluster state has dropped all backups with which {@link #detect} would compare this one. */
    static boolean needsCatalog(ClusterState state, JobRecord job) {
        return !JobPlanner.acceptsMissing(job.job())
                && state.jobs().size() >= ClusterState.MAX_JOBS
                && earlierBackups(state, job.client()).findAny().isEmpty();
    }

    /** Like {@link #detect}, against the last successful backup of the same sources in the client's history, newest first. */
    static List<MissingSourceDetector> detectFromCatalog(
            ClusterState state, JobRecord job, Outcome outcome, Stream<CatalogRecord> history) {
        CatalogRecord before = history.filter(
                        row -> BackupFacts.of(row).sources().equals(sources(job))
                                && JobRecord.hasAllSources(row)
                                && !row.optional().containsKey(CatalogRecord.IMPORTED)
                                && MachinesInService.of(state, job.client())
                                        .unconfirmedSources(row)
                                        .isEmpty())
                .findFirst()
                .orElse(null);
        if (before == null) {
            return List.of();
        }
        List<String> sources = countedSources(job, outcome.getSourceFilesCount());
        if (sources.isEmpty()) {
            long hadFiles = Long.parseLong(before.optional().getOrDefault("files", "0"));
            return checkTotals(state, job, outcome, hadFiles, before.sizeBytes()).stream()
                    .toList();
        }
        List<String> had =
                before.optional().getOrDefault(SOURCE_FILES_KEY, "").lines().toList();
        return IntStream.range(0, sources.size())
                .filter(i -> i < had.size() && i < outcome.getSourceFilesCount())
                .mapToObj(i -> checkSource(
                        state, job, sources.get(i), Long.parseLong(had.get(i)), outcome.getSourceFiles(i), false))
                .flatMap(Optional::stream)
                .toList();
    }

    /** Returns the sources to which an agent's counts refer: the listed sources, or a single named source. */
    private static List<String> countedSources(JobRecord job, long numberOfCounts) {
        return numberOfCounts == 1 && Source.of(job.input()).isPresent() ? sources(job) : Source.several(job.input());
    }

    private static Optional<MissingSourceDetector> checkTotals(ClusterState state, JobRecord job, Outcome outcome) {
        String source = Source.place(job.input());
        JobRecord before = earlierBackups(state, job.client())
                .filter(j -> fileCount(j, source).isPresent())
                .findFirst()
                .orElse(null);
        if (before == null) {
            return Optional.empty();
        }
        long hadBytes =
                Source.several(before.input()).isEmpty() ? before.totals().sourceBytes() : 0;
        return checkTotals(state, job, outcome, fileCount(before, source).orElseThrow(), hadBytes);
    }

    private static Optional<MissingSourceDetector> checkTotals(
            ClusterState state, JobRecord job, Outcome outcome, long hadFiles, long hadBytes) {
        String source = Source.place(job.input());
        long files = outcome.getFilesTotal();
        if (hasShrunk(state, job, hadFiles, files) || files == 0 && hadFiles > 0) {
            return Optional.of(new MissingSourceDetector(source, Kind.FILES, hadFiles, files));
        }
        long bytes = outcome.getSourceBytes();
        return hadBytes >= MIN_SOURCE_BYTES && bytes < hadBytes / 10
                ? Optional.of(new MissingSourceDetector(source, Kind.BYTES, hadBytes, bytes))
                : Optional.empty();
    }

    /** An agent counts the bytes of several sources only together. */
    private static Optional<MissingSourceDetector> checkBytesOfAll(ClusterState state, JobRecord job, Outcome outcome) {
        return earlierBackups(state, job.client())
                .filter(before -> sources(before).equals(sources(job))
                        && JobRecord.hasAllSources(before.row().orElseThrow()))
                .findFirst()
                .map(before -> before.totals().sourceBytes())
                .filter(had -> had >= MIN_SOURCE_BYTES && outcome.getSourceBytes() < had / 10)
                .map(had -> new MissingSourceDetector(
                        Source.place(job.input()), Kind.BYTES, had, outcome.getSourceBytes()));
    }

    /** @param reportedCount files, or bytes for a named source; negative if the source is missing or empty */
    private static Optional<MissingSourceDetector> checkSource(
            ClusterState state, JobRecord job, String source, long had, long reportedCount, boolean resetsBaseline) {
        if (reportedCount < 0 && reportedCount != EMPTY_SOURCE) {
            return Optional.of(new MissingSourceDetector(source, Kind.GONE, had, 0));
        }
        if (Source.isNamed(source)) {
            return !resetsBaseline && had >= MIN_DUMP_BYTES && hasShrunk(state, job, had, reportedCount)
                    ? Optional.of(new MissingSourceDetector(source, Kind.BYTES, had, reportedCount))
                    : Optional.empty();
        }
        return !resetsBaseline
                        && (reportedCount == EMPTY_SOURCE && had > 0 || hasShrunk(state, job, had, reportedCount))
                ? Optional.of(new MissingSourceDetector(source, Kind.FILES, had, Math.max(0, reportedCount)))
                : Optional.empty();
    }

    /** The fewest files that a state of a folder must have, by its last backup that had all of it. */
    static long minFiles(ClusterState state, JobRecord job, String folder) {
        long had = earlierBackups(state, job.client())
                .flatMap(backup -> fileCount(backup, folder).stream())
                .findFirst()
                .orElse(0L);
        return smallestAccepted(state, job, had);
    }

    private static boolean hasShrunk(ClusterState state, JobRecord job, long previousCount, long files) {
        return previousCount >= MIN_FILES && files < smallestAccepted(state, job, previousCount);
    }

    private static long smallestAccepted(ClusterState state, JobRecord job, long previousCount) {
        StateQueries queries = StateQueries.of(state);
        int percent = queries.client(job.client())
                .map(client -> queries.policy(client).maxShrink())
                .orElse(PolicyResource.USUAL_SHRINK);
        return previousCount >= MIN_FILES ? previousCount * (100 - percent) / 100 : 0;
    }

    boolean isReportedByAgent() {
        return kind != Kind.FILES && kind != Kind.BYTES;
    }

    /** Returns the mount points that a backup's sources had when they were last backed up. */
    static List<String> expectedMountPoints(ClusterState state, JobRecord job) {
        if (JobPlanner.acceptsMissing(job.job())) {
            return List.of();
        }
        List<String> sources = sources(job);
        return earlierBackups(state, job.client())
                .filter(j -> !j.id().equals(job.id()))
                .filter(j -> sources.stream().allMatch(source -> isInAny(source, sources(j))))
                .findFirst()
                .flatMap(JobRecord::row)
                .map(row -> row.optional().getOrDefault(MOUNTED_KEY, ""))
                .stream()
                .flatMap(String::lines)
                .filter(path -> isInAny(path, sources))
                .toList();
    }

    private static boolean isInAny(String path, List<String> folders) {
        return folders.stream().anyMatch(folder -> ClientResource.isIn(path, folder));
    }

    static List<String> sources(JobRecord job) {
        List<String> parts = Source.several(job.input());
        return parts.isEmpty() ? List.of(Source.place(job.input())) : parts;
    }

    /** Returns a source's file count in a backup; empty if the source is absent or incomplete there. */
    static Optional<Long> fileCount(JobRecord job, String source) {
        Map<String, String> optional = job.row().map(CatalogRecord::optional).orElseThrow();
        if (optional.getOrDefault(JobRecord.MISSING_SOURCES_KEY, "")
                .lines()
                .anyMatch(lost -> ClientResource.isIn(lost, source))) {
            return Optional.empty();
        }
        List<String> files = optional.getOrDefault(SOURCE_FILES_KEY, "").lines().toList();
        List<String> sources = countedSources(job, files.size());
        if (sources.isEmpty()) {
            return Source.place(job.input()).equals(source)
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
        int at = row.optional()
                .getOrDefault(CatalogRecord.SOURCES, row.dataPiece())
                .lines()
                .toList()
                .indexOf(source);
        return at >= 0
                && row.optional()
                        .getOrDefault(SOURCE_FILES_KEY, "")
                        .lines()
                        .skip(at)
                        .limit(1)
                        .anyMatch("-1"::equals);
    }

    static Map<String, String> catalogFields(List<MissingSourceDetector> findings, Outcome outcome) {
        Map<String, String> fields = new TreeMap<>();
        if (outcome.getSourceFilesCount() > 0) {
            fields.put(
                    SOURCE_FILES_KEY,
                    outcome.getSourceFilesList().stream().map(String::valueOf).collect(Collectors.joining("\n")));
        }
        String mounted = formatMountPoints(findings, outcome.getMountedList());
        if (!mounted.isEmpty()) {
            fields.put(MOUNTED_KEY, mounted);
        }
        if (!findings.isEmpty()) {
            fields.put(
                    JobRecord.MISSING_SOURCES_KEY,
                    findings.stream().map(MissingSourceDetector::source).collect(Collectors.joining("\n")));
        }
        return fields;
    }

    /**
     * Lists the missing mount points, which stay expected until the change is accepted, then the reported ones. The agent's
     * list is untrusted, so only the shortest paths that fit are kept.
     */
    private static String formatMountPoints(List<MissingSourceDetector> findings, List<String> reported) {
        StringBuilder lines = new StringBuilder();
        Stream.concat(
                        findings.stream()
                                .filter(s -> s.kind() == Kind.UNMOUNTED)
                                .map(MissingSourceDetector::source),
                        reported.stream()
                                .filter(path -> path.lines().count() == 1)
                                .sorted(Comparator.comparingInt(String::length)))
                .distinct()
                .filter(path -> lines.length() + path.length() < MAX_MOUNTED_CHARS)
                .forEach(path -> lines.append(lines.isEmpty() ? "" : "\n").append(path));
        return lines.toString();
    }

    /**
     * Returns the sources that are missing or incomplete in a backup and that a restore needs.
     *
     * @param wanted paths below the piece's root; empty for all
     */
    static List<String> missingSources(CatalogRecord row, List<String> wanted) {
        String root = row.root().endsWith("/") ? row.root() : row.root() + "/";
        return wanted.isEmpty()
                ? row.optional()
                        .getOrDefault(JobRecord.MISSING_SOURCES_KEY, "")
                        .lines()
                        .toList()
                : wanted.stream()
                        .flatMap(path -> missingSources(row, root + path).stream())
                        .distinct()
                        .toList();
    }

    /** Returns the missing or incomplete sources that overlap a path on the client. */
    private static List<String> missingSources(CatalogRecord row, String path) {
        return row.optional()
                .getOrDefault(JobRecord.MISSING_SOURCES_KEY, "")
                .lines()
                .filter(lost -> ClientResource.overlap(path, Source.path(lost)))
                .toList();
    }

    /** Returns the warning for a restore whose backup lacks sources, naming a backup that has each. */
    static String restoreWarning(ClusterState state, JobRecord restore, List<String> missing) {
        Optional<JobRecord> backup = restore.piece().flatMap(piece -> backupOf(state, piece));
        List<String> sentences = new ArrayList<>();
        for (String source : missing) {
            String where = backup.flatMap(b -> newestBackupWith(state, b.client(), source))
                    .map(j -> "it is in backup " + j.piece().orElseThrow() + " of " + Moment.of(j.openedMicros()))
                    .orElse("no other backup is known to have it");
            String name = shellQuote(AgentReportTruncator.truncateLine(source));
            sentences.add("The backup lacks " + name + ", or most of it; " + where);
        }
        return String.join(". ", sentences);
    }

    private static Optional<JobRecord> backupOf(ClusterState state, UUID piece) {
        return state.jobs().stream()
                .filter(j -> j.row().filter(row -> row.piece().equals(piece)).isPresent())
                .findFirst();
    }

    private static Optional<JobRecord> newestBackupWith(ClusterState state, UUID client, String source) {
        return earlierBackups(state, client)
                .filter(j -> !j.isExpired() && isInAny(source, sources(j)))
                .filter(j -> missingSources(j.row().orElseThrow(), Source.path(source))
                        .isEmpty())
                .findFirst();
    }

    /** The complete backups of a client that are confirmed for some source, newest first. */
    private static Stream<JobRecord> earlierBackups(ClusterState state, UUID client) {
        MachinesInService machines = MachinesInService.of(state, client);
        return state.jobsOf(client).stream()
                .filter(j ->
                        j.row().isPresent() && j.isLiveBackup() && j.state().isComplete())
                .filter(j -> !machines.unconfirmedSources(j.row().orElseThrow()).containsAll(sources(j)));
    }

    String warningMessage(JobRecord job, ClientResource client) {
        String location = Source.place(job.input());
        String sourceOption = location.equals(client.backupRoot()) ? "" : " --source " + shellQuote(location);
        String acceptCommand = "holdfast backup %s --accept-missing".formatted(client.name() + sourceOption);
        return switch (kind) {
            case GONE -> {
                if (Source.isNamed(source)) {
                    yield "Source %s has failed, and is not in this backup; the job's log says why. Earlier good backups are kept"
                            .formatted(source);
                }
                String others = client.sources().stream()
                        .filter(s -> !s.equals(source))
                        .map(s -> " --source " + shellQuote(s))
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
                "A disk was mounted at %s at the last good backup, and none is now: its files are not in this backup. Earlier good backups are kept. Mount it; if this is intended, accept it with: %s"
                        .formatted(shellQuote(AgentReportTruncator.truncateLine(source)), acceptCommand);
            case HALF_RESTORED ->
                "A restore into "
                        + shellQuote(AgentReportTruncator.truncateLine(source))
                        + " was interrupted, or still running: this backup has what it had"
                        + " written so far. Earlier good backups are kept. Repeat the restore,"
                        + " or remove what it left there, whose names begin with .holdfast-";
            case FILES -> shrinkMessage(currentCount + " files", Long.toString(previousCount), location, acceptCommand);
            case BYTES -> shrinkMessage(Sizes.of(currentCount), Sizes.of(previousCount), location, acceptCommand);
        };
    }

    private String shrinkMessage(String current, String previous, String location, String acceptCommand) {
        return "Only %s%s where the last good backup had %s%s Earlier good backups are kept. If this is intended, accept it with: %s"
                .formatted(
                        current,
                        source.equals(location) ? "" : " in " + source,
                        previous,
                        Source.isNamed(source) ? ": has it lost data?" : ": is a disk not mounted?",
                        acceptCommand);
    }

    static String shellQuote(String word) {
        return word.matches("[A-Za-z0-9/.:_-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
    }
}
