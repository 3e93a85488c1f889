package io.holdfast.replication.ship;

import io.grpc.Context;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.storage.client.StorageSession;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs slow commits in the background so that they do not stall replication. A pool walks the whole manifest for each commit, and
 * the client controls its size; a single store may have to read it from a bucket. While a client has a background commit, none of
 * its others starts. Commits that finish just in time are limited too: at a pool, one client gets at most a quarter of the
 * shipper's time in the long run.
 *
 * <p>Confined to the shipper's thread.
 */
final class BackgroundCommitter {
    private static final Logger log = LoggerFactory.getLogger(FrameShipper.class);

    /** Each client has at most one background commit. */
    private static final int MOST_SLOW = 8;

    private static final int MOST_ANSWERS = 32;

    private record Slow(
            ChunkId piece, StorageSession session, CompletableFuture<List<ChunkId>> lacks) {}

    private final Duration patience;
    private final int share;
    private final LongSupplier nanos;

    /** By client, the {@code nanoClock} time at which its past commit waits are paid off. */
    private final Map<UUID, Long> evenAt = new HashMap<>();

    private final Map<UUID, Slow> byClient = new HashMap<>();

    /**
     * The frames that the peer lacked, by piece, kept until the piece is retried. Successes are not kept: the peer reports
     * those.
     */
    private final SequencedMap<ChunkId, List<ChunkId>> answers = new LinkedHashMap<>();

    /** @param retryInterval how often a piece is retried; the shipper waits a fifth of that for a commit */
    static BackgroundCommitter atPool(Duration look, LongSupplier nanos) {
        return new BackgroundCommitter(look.dividedBy(5), 4, nanos);
    }

    /** A single store caches what it has verified, so few of its commits are slow. */
    static BackgroundCommitter atOneStore() {
        return new BackgroundCommitter(Duration.ofSeconds(5), 0, System::nanoTime);
    }

    /**
     * @param foregroundTimeout how long the shipper waits for a commit
     * @param shareDivisor one client gets at most 1/{@code shareDivisor} of the shipper's time; 0 for no limit
     */
    private BackgroundCommitter(Duration patience, int share, LongSupplier nanos) {
        this.share = share;
        this.nanos = nanos;
        this.patience = patience;
    }

    /**
     * Commits a piece.
     *
     * @return the frames that the peer lacks; an empty optional if the piece must be retried later
     */
    Optional<List<ChunkId>> commit(
            PieceHeader piece, StorageSession session, Callable<List<ChunkId>> call)
            throws IOException {
        byClient.values().removeIf(this::takeAnswer);
        List<ChunkId> answered = answers.remove(piece.id());
        UUID client = piece.record().client();
        long began = nanos.getAsLong();
        evenAt.values().removeIf(at -> at - began <= 0);
        long even = evenAt.getOrDefault(client, began);
        if (answered != null
                || even - began > share * patience.toNanos()
                || byClient.containsKey(client)
                || byClient.size() >= MOST_SLOW) {
            return Optional.ofNullable(answered);
        }
        CompletableFuture<List<ChunkId>> lacks = new CompletableFuture<>();
        Runnable run =
                () -> {
                    try {
                        lacks.complete(call.call());
                    } catch (Exception | OutOfMemoryError e) {
                        lacks.completeExceptionally(e);
                    }
                };
        Thread.ofVirtual().name("ship-commit").start(Context.current().wrap(run));
        try {
            return Optional.of(lacks.get(patience.toNanos(), TimeUnit.NANOSECONDS));
        } catch (TimeoutException e) {
            byClient.put(client, new Slow(piece.id(), session, lacks));
            return Optional.empty();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RemoteException.Unavailable busy && busy.fromServer()) {
                return Optional
                        .empty(); // usually busy verifying the same piece for another member of this site
            }
            throw e.getCause() instanceof IOException failure
                    ? failure
                    : new IOException(String.valueOf(e.getCause()), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("while a backup was committed");
        } finally {
            evenAt.put(client, even + share * (nanos.getAsLong() - began));
        }
    }

    /** @return false while the commit is still running */
    private boolean takeAnswer(Slow slow) {
        if (!slow.lacks().isDone()) {
            return false;
        }
        if (slow.lacks().isCompletedExceptionally()) {
            log.warn(
                    "The commit of backup {} failed; will retry: {}",
                    slow.piece(),
                    slow.lacks().exceptionNow().getMessage());
        } else if (!slow.lacks().resultNow().isEmpty()) {
            answers.put(slow.piece(), slow.lacks().resultNow());
            if (answers.size() > MOST_ANSWERS) {
                answers.pollFirstEntry();
            }
        }
        return true;
    }

    /** Runs an action once the session has no commit in progress: at once, or on the thread of the last commit. */
    void after(StorageSession session, Runnable then) {
        var _ =
                CompletableFuture.allOf(
                                byClient.values().stream()
                                        .filter(slow -> slow.session().equals(session))
                                        .map(Slow::lacks)
                                        .toArray(CompletableFuture<?>[]::new))
                        .whenComplete((_, _) -> then.run());
    }
}
