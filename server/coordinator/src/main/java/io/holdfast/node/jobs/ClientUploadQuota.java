package io.holdfast.node.jobs;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Sizes;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.PolicyResource;
import java.time.Duration;
import java.util.Optional;

/**
 * A client's upload quota for one {@link #PERIOD}, and its usage. Everything uploaded counts, including failed backups and data
 * already stored for another client, so the figure leaks nothing about others. Pure.
 *
 * @param sent by its backups that have ended
 * @param sinceMicros from when that is counted: later than the period's beginning where the cluster state has forgotten older jobs
 */
public record ClientUploadQuota(long limit, long sent, long sinceMicros) {
    private static final Duration PERIOD = Duration.ofDays(30);

    /** The client's own, or else its policy's; empty for none. A device has none: all its backups are small. */
    public static Optional<Long> limit(StateQueries lookup, Client client) {
        return client.view()
                .rules()
                .quota()
                .or(() -> lookup.policy(client).quota())
                .filter(bytes -> bytes != PolicyResource.NO_QUOTA && !client.view().isDevice());
    }

    /** As it stands at a time. */
    public static Optional<ClientUploadQuota> of(
            StateQueries lookup, Client client, long nowMicros) {
        long since = nowMicros - PERIOD.toMillis() * 1000;
        return limit(lookup, client)
                .map(limit ->
                        new ClientUploadQuota(
                                limit,
                                lookup.state().jobsOf(client.id()).stream()
                                        .filter(job -> job.isBackup() && job.endedMicros() > since)
                                        .mapToLong(job -> job.totals().bytesStored())
                                        .reduce(
                                                0,
                                                (sum, more) ->
                                                        AgentReportTruncator.count(sum + more)),
                                lookup.state()
                                        .keepsJobsFrom()
                                        .map(JobRecord::openedMicros)
                                        .filter(kept -> kept > since)
                                        .orElse(since)));
    }

    /** What the next backup may send. @throws ApiException when that is nothing */
    long left(String client) {
        if (sent >= limit) {
            throw new ApiException(
                    ApiException.Kind.REFUSED,
                    "Client %s has used up its quota: it has sent %s within 30 days, and may send %s"
                            .formatted(client, Sizes.of(sent), Sizes.of(limit)),
                    "If that is expected, raise it: holdfast client set "
                            + client
                            + " --quota SIZE");
        }
        return limit - sent;
    }
}
