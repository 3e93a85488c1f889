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

    /** Of so many clients at once. */
    private static final int MOST_SLOW = 8;

    private static final int MOST_ANSWERS = 32;

    private record Slow(
            ChunkId piece, StorageSession session, CompletableFuture<List<ChunkId>> lacks) {}

    private final Duration patience;
    private final int share;
    private final LongSupplier nanos;

    /** By client, when the time that the log has waited for it is made up for. */
    private final Map<UUID, Long> evenAt = new HashMap<>();

    private final Map<UUID, Slow> byClient = new HashMap<>();

    /** What the peer lacked of pieces, until they are tried again. That it has one, it says itself. */
    private final SequencedMap<ChunkId, List<ChunkId>> answers = new LinkedHashMap<>();

    /** @param look after which a piece is tried again; the log waits for a fifth of that */
    static BackgroundCommitter atPool(Duration look, LongSupplier nanos) {
        return new BackgroundCommitter(look.dividedBy(5), 4, nanos);
    }

    /** A single store remembers what it has proven, so few commits take long there. */
    static BackgroundCommitter atOneStore() {
        return new BackgroundCommitter(Duration.ofSeconds(5), 0, System::nanoTime);
    }

    /**
     * @param patience how long the log waits for a commit
     * @param share it waits for one client for this part of its time at most; 0 for no such bound
     */
    private BackgroundCommitter(Duration patience, int share, LongSupplier nanos) {
        this.share = share;
        this.nanos = nanos;
        this.patience = patience;
    }

    /**
     * Commits a piece.
     *
     * @return what the peer lacks of it; no list when the piece is to be tried again later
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
                        .empty(); // as a rule it proves the same piece for another member of this
                // site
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

    /** @return false while there is none */
    private boolean takeAnswer(Slow slow) {
        if (!slow.lacks().isDone()) {
            return false;
        }
        if (slow.lacks().isCompletedExceptionally()) {
            log.warn(
                    "The commit of backup {} is tried again: {}",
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

    /** Runs something once no commit goes on in a session: at once, or in the thread of the last one. */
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
