package io.holdfast.storage.grid;

import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** A task in a grid, as the member that began it sees it: one job for each of some members. Thread-safe. */
public final class GridTask {
    private final Map<String, CompletableFuture<byte[]>> results = new TreeMap<>();
    private final Map<String, byte[]> progress = new ConcurrentHashMap<>();
    private final CompletableFuture<Boolean> cancelled = new CompletableFuture<>();

    /** With no job ended. */
    public GridTask(Collection<String> members) {
        members.forEach(member -> results.put(member, new CompletableFuture<>()));
    }

    /** Those that have a job in it. */
    public Collection<String> members() {
        return results.keySet();
    }

    /** What a member's job returns. It fails with an {@link IOException} that says why the job was not done. */
    public CompletableFuture<byte[]> result(String member) {
        return Objects.requireNonNull(results.get(member), member);
    }

    /** The result of a job that is done, or the last report of one that runs. Empty for any other. */
    public Optional<byte[]> latest(String member) {
        CompletableFuture<byte[]> result = result(member);
        return switch (result.state()) {
            case SUCCESS -> Optional.of(result.resultNow());
            case RUNNING -> Optional.ofNullable(progress.get(member));
            case FAILED, CANCELLED -> Optional.empty();
        };
    }

    /** Whether all jobs are done, or known not to be. */
    public boolean hasEnded() {
        return results.values().stream().allMatch(CompletableFuture::isDone);
    }

    /** Waits until all jobs have ended, or the time is over. */
    public void await(Duration time) {
        var _ =
                CompletableFuture.allOf(results.values().toArray(CompletableFuture<?>[]::new))
                        .exceptionally(_ -> null)
                        .completeOnTimeout(null, time.toMillis(), TimeUnit.MILLISECONDS)
                        .join();
    }

    /** Gives up the jobs that have not ended. */
    public void cancel() {
        fail("the task was cancelled");
        cancelled.complete(true);
    }

    // ---- for the grid

    /** Notes how far a job is. */
    public void reported(String member, byte[] soFar) {
        progress.put(member, soFar);
    }

    /** Notes that a job waits for its member to return. */
    public void interrupted(String member) {
        progress.remove(member);
    }

    /** Ends a job as not done, unless it has ended. */
    public void fail(String member, String why) {
        result(member)
                .completeExceptionally(
                        new IOException("Storage " + member + " has not done its job: " + why));
    }

    /** The same for all jobs. */
    public void fail(String why) {
        members().forEach(member -> fail(member, why));
    }

    /** Runs once the task is cancelled. */
    public void onCancel(Runnable action) {
        var _ = cancelled.thenRun(action);
    }
}
