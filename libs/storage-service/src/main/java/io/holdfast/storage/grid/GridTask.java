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
    private final Map<String, CompletableFuture<byte[]>> resultsByMember = new TreeMap<>();
    private final Map<String, byte[]> progressByMember = new ConcurrentHashMap<>();
    private final CompletableFuture<Boolean> cancelled = new CompletableFuture<>();

    public GridTask(Collection<String> members) {
        members.forEach(member -> resultsByMember.put(member, new CompletableFuture<>()));
    }

    public Collection<String> members() {
        return resultsByMember.keySet();
    }

    /** What a member's job returns. It fails with an {@link IOException} that says why the job was not done. */
    public CompletableFuture<byte[]> result(String member) {
        return Objects.requireNonNull(resultsByMember.get(member), member);
    }

    /** The result of a job that is done, or the last report of one that runs. Empty for any other. */
    public Optional<byte[]> latest(String member) {
        CompletableFuture<byte[]> result = result(member);
        return switch (result.state()) {
            case SUCCESS -> Optional.of(result.resultNow());
            case RUNNING -> Optional.ofNullable(progressByMember.get(member));
            case FAILED, CANCELLED -> Optional.empty();
        };
    }

    /** Whether every job has succeeded or failed. */
    public boolean hasEnded() {
        return resultsByMember.values().stream().allMatch(CompletableFuture::isDone);
    }

    /** Waits until all jobs have ended, or the time is over. */
    public void await(Duration timeout) {
        var _ = CompletableFuture.allOf(resultsByMember.values().toArray(CompletableFuture<?>[]::new))
                .exceptionally(_ -> null)
                .completeOnTimeout(null, timeout.toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }

    /** Fails the unfinished jobs and runs the cancel actions. */
    public void cancel() {
        failAll("the task was cancelled");
        cancelled.complete(true);
    }

    // ---- Called by the grid

    public void recordProgress(String member, byte[] partialResult) {
        progressByMember.put(member, partialResult);
    }

    /** Clears the progress of a job that waits for its member to rejoin. */
    public void markInterrupted(String member) {
        progressByMember.remove(member);
    }

    /** Has no effect if the job has already ended. */
    public void fail(String member, String reason) {
        result(member).completeExceptionally(new IOException("Storage " + member + " has not done its job: " + reason));
    }

    public void failAll(String reason) {
        members().forEach(member -> fail(member, reason));
    }

    public void onCancel(Runnable action) {
        var _ = cancelled.thenRun(action);
    }
}
