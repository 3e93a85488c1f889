package io.holdfast.node.console.dr;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Moment;
import io.holdfast.standard.Uuid7;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A task that outlives the request that started it, so that a reload or a closed browser does not affect it. One runs at
 * a time: a second click joins the first. The newest is remembered until the node ends. Thread-safe.
 */
public final class BackgroundTask<T> {
    private static final Logger LOG = LoggerFactory.getLogger(BackgroundTask.class);
    private static final SecureRandom RANDOM = new SecureRandom();

    /**
     * The state of one run of the task.
     *
     * @param id the operation's id
     * @param result null until the run has succeeded
     */
    public record Run<T>(
            UUID id,
            Moment startedAt,
            boolean running,
            @Nullable T result,
            @Nullable ApiException error) {}

    private @Nullable Run<T> latestRun;

    /** Starts a run unless one is in progress, and returns the id of the current run. */
    synchronized UUID startIfIdle(Instant now, Function<UUID, T> work) {
        if (latestRun != null && latestRun.running()) {
            return latestRun.id();
        }
        UUID id = Uuid7.of(now.toEpochMilli(), RANDOM);
        latestRun = new Run<>(id, Moment.at(now), true, null, null);
        Thread.ofVirtual().name("errand").start(() -> {
            try {
                complete(work.apply(id), null);
            } catch (ApiException e) {
                complete(null, e);
            } catch (RuntimeException e) {
                LOG.error("Operation {} of the console has failed", id, e);
                complete(
                        null,
                        ApiException.unknown(
                                "Operation " + id + " ended without an answer.",
                                "The log of this node has the details."));
            }
        });
        return id;
    }

    private synchronized void complete(@Nullable T result, @Nullable ApiException error) {
        latestRun = latestRun()
                .map(run -> new Run<T>(run.id(), run.startedAt(), false, result, error))
                .orElseThrow();
    }

    synchronized Optional<Run<T>> latestRun() {
        return Optional.ofNullable(latestRun);
    }

    /** Returns the latest run if it is in progress or has this id. Only the page that started a run shows its outcome. */
    Optional<Run<T>> visibleRun(String id) {
        return latestRun().filter(run -> run.running() || run.id().toString().equals(id));
    }
}
