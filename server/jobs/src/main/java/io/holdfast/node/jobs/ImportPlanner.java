package io.holdfast.node.jobs;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ImportApi;
import io.holdfast.node.api.Moment;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Identifier.Param.KeyValue;
import io.holdfast.standard.Job;
import io.holdfast.standard.Source;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Pattern;

/** Builds the job of an import. As for any backup, its identifiers hold all that a new leader needs. Pure. */
public final class ImportPlanner {
    private static final String ORIGIN_PARAM = "origin";
    private static final String TIME_PARAM = "time";
    private static final String KEEP_UNTIL_PARAM = "keep";
    private static final String EXPIRY_PARAM = "expiry";
    private static final Pattern ORIGIN_PATTERN = Pattern.compile("[\\w-]{1,20}/[\\w-]{1,100}");

    private ImportPlanner() {}

    /** @throws ApiException USAGE if the request's origin, time or sources are invalid */
    public static Job createJob(
            StateQueries queries,
            StateQueries.Client client,
            ImportApi.ImportRequest request,
            UUID id,
            long nowMicros) {
        if (!ORIGIN_PATTERN.matcher(request.origin()).matches()) {
            throw ApiException.usage("The origin is malformed", "Write PROGRAM/ID, in letters, digits and hyphens");
        }
        if (request.timeMicros() <= 0 || Moment.isToCome(request.timeMicros(), nowMicros)) {
            throw ApiException.usage(
                    "The backup's time, %s, is not between 1970 and now".formatted(Moment.of(request.timeMicros())),
                    "Check the clocks");
        }
        ClientResource sources = withSources(client.view(), request.sources());
        Identifier output = JobPlanner.backup(queries, client, "/", id, JobPlanner.pieceIdFor(id))
                .output();
        List<Identifier.Param> params = new ArrayList<>(List.of(
                new KeyValue(ORIGIN_PARAM, request.origin()),
                new KeyValue(TIME_PARAM, Long.toString(request.timeMicros())),
                new KeyValue(KEEP_UNTIL_PARAM, Long.toString(request.keepUntilMicros()))));
        Optional.ofNullable(request.expiryMicros())
                .ifPresent(expiry -> params.add(new KeyValue(EXPIRY_PARAM, expiry.toString())));
        sources.parts().forEach(part -> params.add(new KeyValue(Source.PARAM, part)));
        return Job.of(id, Source.input(sources.address(), sources.sourcePath(), params), output);
    }

    /** Returns a copy of the client with these sources, which validates the paths. */
    public static ClientResource withSources(ClientResource client, List<String> paths) {
        if (client.sources().contains(ClientResource.SETTINGS)
                || !paths.stream().allMatch(path -> path.startsWith("/"))) {
            throw ApiException.usage(
                    "Only files can be imported", "Name absolute paths, and a client that is no device");
        }
        return new ClientResource(
                client.name(),
                client.address(),
                client.drAddress(),
                paths,
                client.critical(),
                client.owner(),
                client.domainKey(),
                client.group(),
                client.catalog(),
                client.retired(),
                client.rules(),
                client.tag(),
                false,
                ClientResource.DEFAULT_AWAY_LIMIT,
                false,
                false,
                false);
    }

    /** Returns an import's origin as {@code PROGRAM/ID}; empty for any other job. */
    public static Optional<String> origin(JobRecord job) {
        return job.isImport() ? param(job, ORIGIN_PARAM) : Optional.empty();
    }

    static long timeMicros(JobRecord job) {
        return param(job, TIME_PARAM).map(Long::parseLong).orElse(job.openedMicros());
    }

    static long expiryMicros(JobRecord job, long policyExpiryMicros) {
        return param(job, EXPIRY_PARAM).map(Long::parseLong).orElse(Math.max(policyExpiryMicros, keepUntilMicros(job)));
    }

    private static long keepUntilMicros(JobRecord job) {
        return param(job, KEEP_UNTIL_PARAM).map(Long::parseLong).orElse(0L);
    }

    /**
     * Returns the optional fields of an import's catalog row.
     *
     * @param reported may include the sources, which are known only after an archive has been read
     */
    static Map<String, String> catalogFields(JobRecord job, ClientResource client, Map<String, String> reported) {
        Map<String, String> fields = new TreeMap<>();
        fields.put(CatalogRecord.IMPORTED, origin(job).orElse(""));
        fields.put(CatalogRecord.KEEP_UNTIL, Long.toString(keepUntilMicros(job)));
        if (!JobPlanner.coversAllSources(
                reported.getOrDefault(CatalogRecord.SOURCES, "/").lines().toList(), client)) {
            fields.put(JobRecord.PARTIAL_KEY, "true");
        }
        return fields;
    }

    private static Optional<String> param(JobRecord job, String key) {
        return job.input().param(key);
    }
}
