package io.holdfast.node.jobs;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Sizes;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.Micros;
import io.holdfast.standard.PolicyResource;
import java.time.Duration;
import java.util.Optional;

/**
 * A client's upload quota for one {@link #PERIOD}, and its usage. Everything uploaded counts, including failed backups and data
 * already stored for another client, so the figure leaks nothing about others. Pure.
 *
 * @param sent the bytes uploaded by its finished backups
 * @param sinceMicros when the count begins; after the period's start if the cluster state has dropped older jobs
 */
public record ClientUploadQuota(long limit, long sent, long sinceMicros) {
    private static final Duration PERIOD = Duration.ofDays(30);

    /**
     * Returns the client's quota in bytes, or else its policy's; empty if unlimited. Devices have none, as their backups are
     * small.
     */
    public static Optional<Long> limit(StateQueries queries, Client client) {
        return client.view()
                .rules()
                .quota()
                .or(() -> queries.policy(client).quota())
                .filter(bytes ->
                        bytes != PolicyResource.NO_QUOTA && !client.view().isDevice());
    }

    /** Returns a client's quota and usage at the given time; empty if it has no quota. */
    public static Optional<ClientUploadQuota> of(StateQueries queries, Client client, long nowMicros) {
        long since = nowMicros - Micros.of(PERIOD);
        return limit(queries, client)
                .map(limit -> new ClientUploadQuota(
                        limit,
                        queries.state().jobsOf(client.id()).stream()
                                .filter(job -> job.isBackup() && job.endedMicros() > since)
                                .mapToLong(job -> job.totals().bytesStored())
                                .reduce(0, (sum, more) -> AgentReportTruncator.clampCount(sum + more)),
                        queries.state()
                                .jobHistoryStart()
                                .map(JobRecord::openedMicros)
                                .filter(kept -> kept > since)
                                .orElse(since)));
    }

    /**
     * Returns how many bytes the next backup may upload.
     *
     * @throws ApiException if the quota is used up
     */
    long remainingBytes(String client) {
        if (sent >= limit) {
            throw ApiException.refused(
                    "Client %s has used up its quota: it has sent %s within 30 days, and may send %s"
                            .formatted(client, Sizes.of(sent), Sizes.of(limit)),
                    "If that is expected, raise it: holdfast client set %s --quota SIZE".formatted(client));
        }
        return limit - sent;
    }
}
