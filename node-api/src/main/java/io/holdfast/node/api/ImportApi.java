package io.holdfast.node.api;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The part of {@link NodeApi} for backups that other programs made. The caller encrypts and uploads them in the place of an agent. */
public interface ImportApi {
    /** Opens the job that imports one backup. It replaces an open one of the same origin. */
    @Route("POST /imports")
    ImportJob startImport(ImportRequest request);

    /** Reports an import's progress or end. A job without a report for two minutes fails. */
    @Route("POST /imports/reports")
    JobView reportImport(ImportReport report);

    /**
     * A backup to import.
     *
     * @param origin {@code PROGRAM/ID}, in letters, digits and hyphens
     * @param timeMicros when it was made
     * @param sources the absolute paths that it covers
     * @param keepUntilMicros retention must keep it until then
     * @param expiryMicros the expiry that was planned when it was made; absent when its program records none
     * @param publicKey of the caller's connection to the storage: P-256, X.509, in base64
     */
    record ImportRequest(
            String client,
            String origin,
            long timeMicros,
            List<String> sources,
            long keepUntilMicros,
            @Nullable Long expiryMicros,
            String publicKey) {
        public ImportRequest {
            sources = List.copyOf(sources);
        }
    }

    /**
     * The job order and credentials for uploading an imported backup.
     *
     * @param order the {@code JobOrder} that an agent would get, in base64
     * @param certificates for the caller's key, as an agent of the client; PEM
     */
    record ImportJob(UUID job, String order, String certificates) {}

    /**
     * A progress report of an import.
     *
     * @param events the {@code JobEvent}s that an agent would send, each in base64
     */
    record ImportReport(UUID job, List<String> events) {
        public ImportReport {
            events = List.copyOf(events);
        }
    }
}
