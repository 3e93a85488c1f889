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
            Moment began,
            boolean running,
            @Nullable T result,
            @Nullable ApiException error) {}

    private @Nullable Run<T> newest;

    /** Starts a run unless one is in progress, and returns the id of the current run. */
    synchronized UUID begin(Instant now, Function<UUID, T> work) {
        if (newest != null && newest.running()) {
            return newest.id();
        }
        UUID id = Uuid7.of(now.toEpochMilli(), RANDOM);
        newest = new Run<>(id, Moment.of(now.toEpochMilli() * 1000), true, null, null);
        Thread.ofVirtual()
                .name("errand")
                .start(() -> {
                    try {
                        end(work.apply(id), null);
                    } catch (ApiException e) {
                        end(null, e);
                    } catch (RuntimeException e) {
                        LOG.error("Operation {} of the console has failed", id, e);
                        end(
                                null,
                                new ApiException(
                                        ApiException.Kind.UNKNOWN,
                                        "Operation " + id + " ended without an answer.",
                                        "The log of this node has the details."));
                    }
                });
        return id;
    }

    private synchronized void end(@Nullable T result, @Nullable ApiException error) {
        newest =
                newest().map(run -> new Run<T>(run.id(), run.began(), false, result, error))
                        .orElseThrow();
    }

    synchronized Optional<Run<T>> newest() {
        return Optional.ofNullable(newest);
    }

    /** Returns the latest run if it is in progress or has this id. Only the page that started a run shows its outcome. */
    Optional<Run<T>> shown(String id) {
        return newest().filter(run -> run.running() || run.id().toString().equals(id));
    }
}
