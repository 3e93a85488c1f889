package io.holdfast.node.jobs;

import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.agent.proto.v1.Grant;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.state.ClientOwnership;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.BackupRules;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Identifier.Param.KeyValue;
import io.holdfast.standard.Identifier.Param.Positional;
import io.holdfast.standard.Job;
import io.holdfast.standard.Micros;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.RestoreSpec.Flag;
import io.holdfast.standard.Retention;
import io.holdfast.standard.Site;
import io.holdfast.standard.Source;
import io.holdfast.standard.SourceKind;
import io.holdfast.standard.SourcePattern;
import io.holdfast.standard.UndoCopy;
import io.holdfast.standard.Uuid7;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds jobs' identifiers and catalog rows. Pure. The identifiers contain everything a job order needs (piece, include and
 * overwrite are params), so a new leader can rebuild the same order from the cluster state and attach to the running job.
 */
public final class JobPlanner {

    /** The method that reads a snapshot. A method's name is the first param. */
    private static final Positional SNAPSHOT_METHOD = new Positional("snap");

    private static final KeyValue ACCEPTS_MISSING = new KeyValue("accepts", "missing");

    private JobPlanner() {}

    /** @throws ApiException if the text is not a valid grant */
    public static Grant parseGrant(String text) {
        try {
            return Grant.parseFrom(Base64.getUrlDecoder().decode(text));
        } catch (IllegalArgumentException | InvalidProtocolBufferException e) {
            throw ApiException.usage(
                    "The grant is malformed: " + e.getMessage(),
                    "Let the command line make it: holdfast restore --help");
        }
    }

    /**
     * Checks what a job order will need: both ends of each pair, and the client's dedup domain.
     *
     * @throws ApiException when an address does not resolve at the active site, or the key is gone
     */
    public static void requireRunnable(StateQueries queries, StateQueries.Client client, Job job) {
        job.pairs().forEach(pair -> {
            queries.toPhysical(pair.input());
            queries.toPhysical(pair.output());
            NamedSourcePlanner.resolveNamedSources(queries, pair.input());
        });
        var _ = queries.domainKey(client);
    }

    /** A backup of a client's own sources into a new piece. */
    public static Job backup(StateQueries queries, Client client, UUID job, UUID piece) {
        return backup(queries, client, client.view().backupRoot(), client.view().backupParts(), job, piece);
    }

    /** A backup of all of {@code source} into a new piece. */
    public static Job backup(StateQueries queries, Client client, String source, UUID job, UUID piece) {
        if (!SourcePattern.isPattern(source)) {
            return backup(queries, client, source, List.of(), job, piece);
        }
        if (!client.view().sources().contains(source)) {
            throw ApiException.usage(
                    "Client %s does not have the source %s".formatted(client.name(), source),
                    "Name one guest, or one of: "
                            + String.join(", ", client.view().sources()));
        }
        return backup(queries, client, "/", List.of(source), job, piece);
    }

    /** @param parts the absolute paths in {@code source} and the named sources to back up; empty for all of {@code source} */
    public static Job backup(
            StateQueries queries, Client client, String source, List<String> parts, UUID job, UUID piece) {
        List<Identifier.Param> read = new ArrayList<>();
        if (client.view().rules().snapshot() == BackupRules.Snapshots.REQUIRED) {
            read.add(SNAPSHOT_METHOD);
        }
        if (client.view().rules().oneFileSystem()) {
            read.add(new Positional("one-file-system"));
        }
        if (parts.contains(ClientResource.RESCUE_SOURCE)) {
            read.add(new Positional(Source.LOCAL_FILE_SYSTEMS));
        }
        parts.forEach(part -> read.add(new KeyValue(Source.PARAM, part)));
        DeviceResource device = queries.device(client);
        Identifier input = Source.input(client.view().address(), source, read);
        Identifier output = new Identifier(
                device.storage(),
                "WRITE",
                List.of(
                        new KeyValue("IP", device.ip()),
                        new Positional("dedupe"),
                        new KeyValue("catalog", queries.catalog(client).name()),
                        new KeyValue("piece", piece.toString())),
                device.folder() + "/" + client.id());
        return Job.of(job, input, output);
    }

    static Job withOutputParam(Job backup, String key, String value) {
        return withOutputParams(backup, List.of(new KeyValue(key, value)));
    }

    public static Job withOutputParams(Job job, List<Identifier.Param> more) {
        return Job.of(job.id(), job.input(), job.output().plus(more));
    }

    public static Job withInputParam(Job job, Identifier.Param param) {
        return Job.of(job.id(), job.input().plus(List.of(param)), job.output());
    }

    /** Returns a copy of a backup of several sources that has these instead. */
    static Job withSources(Job backup, List<String> sources) {
        Identifier old = backup.input();
        List<Identifier.Param> params = new ArrayList<>(old.params());
        params.removeIf(p -> p instanceof KeyValue kv && kv.key().equals(Source.PARAM));
        sources.forEach(source -> params.add(new KeyValue(Source.PARAM, source)));
        Identifier input = old.withParams(params);
        return Job.of(backup.id(), input, backup.output());
    }

    /** Returns a copy of a backup job that is successful even if its sources have shrunk or lost a disk. */
    public static Job acceptingMissing(Job backup) {
        return withOutputParams(backup, List.of(ACCEPTS_MISSING));
    }

    static boolean acceptsMissing(Job backup) {
        return backup.output().params().contains(ACCEPTS_MISSING);
    }

    /** Returns a copy of a backup job that reads from a snapshot. */
    public static Job fromSnapshot(Job backup) {
        Identifier live = backup.input();
        if (Source.of(live).isPresent()) {
            return backup; // a named source's method decides how it is read
        }
        List<Identifier.Param> read = Stream.concat(
                        Stream.of(SNAPSHOT_METHOD), live.params().stream().filter(p -> !p.equals(SNAPSHOT_METHOD)))
                .toList();
        Identifier input = live.withParams(read);
        return Job.of(backup.id(), input, backup.output());
    }

    /** A backup of the same sources as an earlier job, read in the same way and with the same lock. */
    static Job repeatBackup(StateQueries queries, Client client, Job original, UUID id) {
        Identifier input = original.input();
        Job next = backup(queries, client, Source.place(input), Source.several(input), id, pieceIdFor(id));
        return ExpiryLockPlanner.withLockOf(
                original, input.params().contains(SNAPSHOT_METHOD) ? fromSnapshot(next) : next);
    }

    /** Reconstructs the job that made a catalog row, for jobs that are not in the cluster state. */
    public static Job reconstructBackup(CatalogRecord row, ClientResource client, UUID job) {
        List<Identifier.Param> read = row.optional()
                .getOrDefault(CatalogRecord.SOURCES, "")
                .lines()
                .<Identifier.Param>map(part -> new KeyValue(Source.PARAM, part))
                .toList();
        return Job.of(job, Source.input(client.address(), row.dataPiece(), read), Identifier.parse(row.location()));
    }

    /** Derives a backup's piece id from its job id, so that a repeated order names the same piece. */
    public static UUID pieceIdFor(UUID job) {
        return Uuid7.of(Uuid7.epochMillis(job), ~job.getMostSignificantBits(), ~job.getLeastSignificantBits());
    }

    /**
     * Makes absolute include paths relative to the source. Returns an empty list, meaning everything, if one is the source
     * itself.
     */
    static List<String> relativeIncludes(String source, List<String> include) {
        String below = source.endsWith("/") ? source : source + "/";
        return include.stream().anyMatch(path -> (path + "/").equals(below) || path.equals(below))
                ? List.of()
                : include.stream()
                        .map(path -> path.startsWith(below) ? path.substring(below.length()) : path)
                        .toList();
    }

    /** A restore of a catalogued piece onto a client. The paths that {@code wanted} includes may be absolute. */
    public static Job restore(CatalogRecord row, Client target, RestoreSpec wanted, UUID job) {
        String from = wanted.from();
        if (wanted.until().isPresent()
                && !Continuous.hasStates(row)
                && (wanted.writesFiles()
                        || SourceKind.targetsOf(SourceKind.LIBVIRT.method())
                                .contains(Source.parse(wanted.target()).method()))) {
            throw ApiException.usage(
                    "Backup %s has only one state, so none of %s"
                            .formatted(row.piece(), wanted.until().get()),
                    "Name no moment");
        }
        if (!wanted.writesFiles()) {
            NamedSourcePlanner.requireRestorable(row, from, wanted.include(), Source.parse(wanted.target()));
        }
        List<String> paths = NamedSourcePlanner.pathsToRestore(
                row, wanted.target(), from, relativeIncludes(row.root(), wanted.include()));
        // Otherwise a data owner's copy could give all users privileged programs that have since
        // been patched.
        boolean isOwnersCopy =
                ClientOwnership.isOwnerJob(job, target.id()) && !wanted.target().equals(row.root());
        RestoreSpec spec = wanted.withPaths(from, paths)
                .withMissing(MissingSourceDetector.missingSources(
                        row, paths.isEmpty() && !from.isEmpty() ? List.of(from) : paths))
                .with(Flag.UNPRIVILEGED, isOwnersCopy);
        if (Source.isNamed(spec.target())) {
            ClientResource.requireNamed(spec.target(), true);
        }
        Identifier input = readIdentifier(Identifier.parse(row.location()), row.piece());
        Identifier output = spec.toIdentifier(target.view().address());
        return Job.of(job, input, output);
    }

    public static boolean isDryRun(Job restore) {
        return RestoreSpec.of(restore).has(Flag.DRY_RUN);
    }

    /** Whether a restore with this output writes all folders of its backup, although it selects only the rescue image. */
    static boolean isSystemRestore(Identifier output) {
        return Source.place(output).startsWith(ClientResource.RESCUE_SOURCE);
    }

    /** Whether a restore only prepares or tests a recovery, so that it counts in no history of restores. */
    public static boolean isPreparation(Job restore) {
        RestoreSpec spec = RestoreSpec.of(restore);
        return spec.has(Flag.DRY_RUN) || spec.has(Flag.WARM) || spec.has(Flag.TEST);
    }

    /** Whether a restore writes all of its piece: no chosen paths, not only a difference, and no dry run. */
    public static boolean writesWholePiece(Job restore) {
        RestoreSpec spec = RestoreSpec.of(restore);
        return spec.from().isEmpty() && spec.include().isEmpty() && !spec.has(Flag.IN_PLACE) && !isPreparation(restore);
    }

    /** The identifier from which a piece is read. */
    public static Identifier readIdentifier(Identifier location, UUID piece) {
        List<Identifier.Param> params = new ArrayList<>();
        location.param("IP").ifPresent(ip -> params.add(new KeyValue("IP", ip)));
        params.add(new Positional("dedupe"));
        params.add(new KeyValue("piece", piece.toString()));
        return new Identifier(location.endpoint(), "READ", params, location.location());
    }

    /** Returns the backup job that made a piece, if it is still in the cluster state. */
    public static Optional<JobRecord> findBackupJob(ClusterState state, UUID piece) {
        // The derivation inverts bits, so applying it to a piece id yields the job id.
        return piece.version() == 7 && piece.variant() == 2
                ? state.job(pieceIdFor(piece)).filter(job -> job.row().isPresent())
                : Optional.empty();
    }

    /**
     * Builds a backup's catalog row. The caller supplies the size, root and counts that the agent reports. The expiry follows
     * the longer of the two sites' retentions.
     */
    public static CatalogRecord catalogRow(
            StateQueries queries, JobRecord job, long sizeBytes, Map<String, String> extraFields) {
        Client client = clientOf(queries, job);
        PolicyResource policy = queries.policy(client);
        long time = job.isImport() ? ImportPlanner.timeMicros(job) : JobMachine.backupTimeMicros(job);
        long expiry = Math.max(
                expiryMicros(time, policy.retentionAt(Site.LOCAL)), expiryMicros(time, policy.retentionAt(Site.DR)));
        Map<String, String> optional = new TreeMap<>(extraFields);
        if (job.isImport()) {
            optional.putAll(ImportPlanner.catalogFields(job, client.view(), extraFields));
            expiry = ImportPlanner.expiryMicros(job, expiry);
        }
        ExpiryLockPlanner.lockOf(job.job())
                .or(() -> Optional.of(policy.lock()))
                .filter(lock -> lock.isPositive() && job.jobKind().isLockable())
                .ifPresent(lock -> optional.put(
                        job.isContinuous() ? Continuous.LOCK : PolicyResource.LOCK,
                        Retention.of(lock).toString()));
        List<String> parts = Source.several(job.input());
        if (!parts.isEmpty()) {
            optional.put(CatalogRecord.SOURCES, String.join("\n", parts));
        }
        if (job.isUndoCopy()) {
            optional.putAll(UndoPlanner.linkOf(job).fields());
            expiry = time + Micros.of(UndoCopy.KEEP);
        }
        if (job.isUndoCopy() || !coversAllSources(job.input(), client.view())) {
            optional.put(JobRecord.PARTIAL_KEY, "true");
        }
        optional.put("job", job.id().toString());
        optional.put("epoch", job.epoch().toString());
        optional.putAll(JobMachine.catalogFields(queries, job, client.view()));
        return new CatalogRecord(
                job.piece().orElseThrow(),
                client.id(),
                client.name(),
                Source.place(job.input()),
                NamedSourcePlanner.catalogType(job.input(), job.level()),
                client.view().owner(),
                job.output().toString(),
                time,
                expiry,
                sizeBytes,
                // Use the job's catalog: the client may have moved to another one since.
                job.output()
                        .param("catalog")
                        .orElseGet(() -> queries.catalog(client).name()),
                optional);
    }

    private static long expiryMicros(long timeMicros, Retention retention) {
        return retention
                .certainly()
                .map(Duration::toMillis)
                .map(ms -> timeMicros + ms * 1000)
                .orElse(Long.MAX_VALUE);
    }

    /** Returns a suffix for read errors that names the only site that keeps a piece; empty if both do. */
    public static String singleSiteHint(StateQueries queries, UUID piece) {
        return queries.onlySiteKeeping(piece)
                .map(site -> ". Only site %s keeps this backup: its storage must be reachable".formatted(site.word()))
                .orElse("");
    }

    /** Whether a backup of this input includes all current sources of its client. */
    public static boolean coversAllSources(Identifier input, ClientResource client) {
        if (input.params().isEmpty() && client.allSources().equals(List.of(input.location()))) {
            return true; // fast path: the status checks every client
        }
        List<String> parts = Source.several(input);
        List<String> sources = new ArrayList<>(parts.isEmpty() ? List.of(Source.place(input)) : parts);
        // The guests that were found have taken the pattern's place. A backup of one named guest
        // has no parts.
        SourcePattern.in(client.sources())
                .filter(pattern ->
                        parts.stream().anyMatch(part -> pattern.nameIn(part).isPresent()))
                .ifPresent(pattern -> sources.add(pattern.toString()));
        return coversAllSources(sources, client);
    }

    static boolean coversAllSources(List<String> sources, ClientResource client) {
        return client.allSources().stream()
                .allMatch(wanted -> sources.stream().anyMatch(source -> ClientResource.isIn(wanted, source)));
    }

    /** Returns the resolved address of the agent that runs a job. */
    public static Endpoint agentOf(StateQueries queries, JobRecord job) {
        return JobMachine.addressResolver(queries, job)
                .toPhysical(job.clientEnd())
                .endpoint();
    }

    /** Returns the physical identifier from which a backup is read now. */
    public static Identifier physicalInput(StateQueries queries, CatalogRow row) {
        Identifier input = readIdentifier(Identifier.parse(row.record().location()), row.piece());
        return queries.toPhysicalForRead(input, row.piece());
    }

    static Client clientOf(StateQueries queries, JobRecord job) {
        return queries.client(job.client())
                .orElseThrow(() -> ApiException.notFound(
                        "Client " + job.client() + " of job " + job.id() + " is gone",
                        "Create the client again, or start another job"));
    }

    /** Refuses a restore of another client's piece without a grant, which the agent could not decrypt. */
    public static void requireReadable(CatalogRecord row, Client reader, @Nullable String grant) {
        if (grant != null) {
            var _ = parseGrant(grant);
        } else if (!row.client().equals(reader.id())) {
            throw ApiException.refused(
                    "Backup %s belongs to client %s: the agent of client %s has no key for it"
                            .formatted(row.piece(), row.clientName(), reader.name()),
                    "Name the passphrase with --passphrase-file, or use client " + row.clientName());
        }
    }

    /** Returns the current domain key of a piece's client, for a read ticket. Only the piece's header names its original domain. */
    public static DomainKeyResource domainKeyOf(StateQueries queries, CatalogRecord row) {
        return queries.client(row.client())
                .map(queries::domainKey)
                .orElseThrow(() -> ApiException.refused(
                        "Client %s of backup %s is gone, and with it the name of its domain key"
                                .formatted(row.clientName(), row.piece()),
                        "Create the client again under the same id"));
    }
}
