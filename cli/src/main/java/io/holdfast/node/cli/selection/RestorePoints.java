package io.holdfast.node.cli.selection;

import io.holdfast.common.Retry;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.RestorePointApi.PendingWal;
import io.holdfast.node.api.RestorePointApi.Resolution;
import io.holdfast.node.api.RestorePointApi.Wish;
import io.holdfast.node.api.resolve.RestorePointResolver;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.standard.Micros;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;

/** Asks the leader which data a command means. */
final class RestorePoints {
    /** Must exceed the 25 s that a cancelled job takes to end if its agent is gone. */
    private static final Duration LISTING_TIMEOUT = Duration.ofSeconds(90);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(300);

    private RestorePoints() {}

    static Resolution ask(ClusterClient cluster, Wish wish) {
        return cluster.readNewest(true, api -> {
            try {
                return api.restorePoint(wish);
            } catch (ApiException e) {
                if (e.kind() != ApiException.Kind.NOT_FOUND) {
                    throw e;
                }
                // A leader of 0.4 lacks the call. A refusal is an answer, and no error.
                return RestorePointResolver.resolve(
                        ListedHistory.fetch(api, wish.client(), cluster::note), wish, Micros.of(Instant.now()));
            }
        });
    }

    /** Ends the continuous jobs whose data the answer may need, and asks again once that is a backup. */
    static Resolution afterListingWal(ClusterClient cluster, Wish wish, PendingWal pending)
            throws InterruptedException {
        List<UUID> ended = pending.jobs();
        ended.forEach(job -> end(cluster, job));
        Retry retry = Retry.upTo(LISTING_TIMEOUT, POLL_INTERVAL);
        while (true) {
            Resolution answer = ask(cluster, wish);
            PendingWal left = answer.pendingWal();
            // A job that has begun since then has only later data.
            if (left == null || (!left.listing() && left.jobs().stream().noneMatch(ended::contains))) {
                return answer;
            }
            if (!retry.pause()) {
                throw CliException.failed(
                        "The newest data is not listed yet; nothing was restored.",
                        "See whether the storage answers: holdfast status. To do without that data, name a backup by its id.");
            }
        }
    }

    private static void end(ClusterClient cluster, UUID job) {
        cluster.note("Ending job " + job + ", to restore what it has stored.");
        try {
            var _ = cluster.write(api -> api.cancelJob(job));
        } catch (ApiException e) {
            if (!e.isForbidden()) {
                throw e;
            }
            throw ApiException.forbidden(
                    "The newest data is in job %s, and ending that takes the right to back up; nothing was restored"
                            .formatted(job),
                    "Ask a backup operator. To do without that data, name a backup by its id");
        }
    }
}
