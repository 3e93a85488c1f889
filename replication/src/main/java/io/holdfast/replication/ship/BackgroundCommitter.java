package io.holdfast.replication.ship;

import io.grpc.Context;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.storage.client.StorageSession;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.SequencedMap;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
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
    private static final int MAX_BACKGROUND_COMMITS = 8;

    private static final int MAX_CACHED_RESULTS = 32;

    private record Slow(ChunkId piece, StorageSession session, CompletableFuture<List<ChunkId>> missing) {}

    private final Duration foregroundTimeout;
    private final int shareDivisor;
    private final int maxTogether;
    private final LongSupplier nanoClock;

    /** By client, the {@code nanoClock} time at which its past commit waits are paid off. */
    private final Map<UUID, Long> paidOffAtNanos = new HashMap<>();

    private final Map<UUID, Slow> commitsByClient = new HashMap<>();

    /**
     * The frames that the peer lacked, by piece, kept until the piece is retried. Successes are not kept: the peer reports
     * those.
     */
    private final SequencedMap<ChunkId, List<ChunkId>> missingByPiece = new LinkedHashMap<>();

    /** @param retryInterval how often a piece is retried; the shipper waits a fifth of that for a commit */
    static BackgroundCommitter forPool(Duration retryInterval, LongSupplier nanoClock) {
        return new BackgroundCommitter(retryInterval.dividedBy(5), 4, MAX_BACKGROUND_COMMITS, nanoClock);
    }

    /** Creates a committer for a store outside a pool. Such a store caches what it has verified, so few commits are slow. */
    static BackgroundCommitter forSingleStore() {
        return new BackgroundCommitter(Duration.ofSeconds(5), 0, 64, System::nanoTime);
    }

    /**
     * @param foregroundTimeout how long the shipper waits for a commit
     * @param shareDivisor one client gets at most 1/{@code shareDivisor} of the shipper's time; 0 for no limit
     */
    private BackgroundCommitter(Duration foregroundTimeout, int shareDivisor, int maxTogether, LongSupplier nanoClock) {
        this.maxTogether = maxTogether;
        this.shareDivisor = shareDivisor;
        this.nanoClock = nanoClock;
        this.foregroundTimeout = foregroundTimeout;
    }

    /**
     * Commits a piece.
     *
     * @return the frames that the peer lacks; an empty optional if the piece must be retried later
     */
    Optional<List<ChunkId>> commit(PieceHeader piece, StorageSession session, Callable<List<ChunkId>> call)
            throws IOException {
        commitsByClient.values().removeIf(this::collectResult);
        List<ChunkId> answered = missingByPiece.remove(piece.id());
        if (answered != null || !mayBegin(piece)) {
            return Optional.ofNullable(answered);
        }
        long began = nanoClock.getAsLong();
        return await(piece, session, begin(call), began);
    }

    /**
     * Commits pieces of different clients side by side, and each client's in order, until one of that client's does not succeed.
     *
     * @return those that the peer has now
     */
    Set<ChunkId> commitTogether(
            List<PieceHeader> pieces, StorageSession session, Function<PieceHeader, Callable<List<ChunkId>>> calls)
            throws IOException {
        commitsByClient.values().removeIf(this::collectResult);
        Set<ChunkId> committed = new HashSet<>();
        Map<UUID, Queue<PieceHeader>> left = pieces.stream()
                .collect(Collectors.groupingBy(
                        piece -> piece.record().client(),
                        LinkedHashMap::new,
                        Collectors.toCollection(ArrayDeque::new)));
        while (true) {
            left.values().removeIf(queue -> queue.isEmpty() || !mayBegin(queue.element()));
            if (left.isEmpty()) {
                return committed;
            }
            Map<PieceHeader, CompletableFuture<List<ChunkId>>> wave = new LinkedHashMap<>();
            left.values().stream()
                    .limit(maxTogether)
                    .map(Queue::remove)
                    .forEach(piece -> wave.put(piece, begin(calls.apply(piece))));
            for (var commit : wave.entrySet()) {
                PieceHeader piece = commit.getKey();
                if (await(piece, session, commit.getValue(), nanoClock.getAsLong())
                        .equals(Optional.of(List.of()))) {
                    committed.add(piece.id());
                } else {
                    left.remove(piece.record().client());
                }
            }
        }
    }

    private boolean mayBegin(PieceHeader piece) {
        UUID client = piece.record().client();
        long now = nanoClock.getAsLong();
        paidOffAtNanos.values().removeIf(at -> at - now <= 0);
        return paidOffAtNanos.getOrDefault(client, now) - now <= shareDivisor * foregroundTimeout.toNanos()
                && !commitsByClient.containsKey(client)
                && commitsByClient.size() < MAX_BACKGROUND_COMMITS;
    }

    private static CompletableFuture<List<ChunkId>> begin(Callable<List<ChunkId>> call) {
        CompletableFuture<List<ChunkId>> missing = new CompletableFuture<>();
        Runnable run = () -> {
            try {
                missing.complete(call.call());
            } catch (Exception | OutOfMemoryError e) {
                missing.completeExceptionally(e);
            }
        };
        Thread.ofVirtual().name("ship-commit").start(Context.current().wrap(run));
        return missing;
    }

    /** @param began by {@link #nanoClock}: from when the client is charged */
    private Optional<List<ChunkId>> await(
            PieceHeader piece, StorageSession session, CompletableFuture<List<ChunkId>> missing, long began)
            throws IOException {
        UUID client = piece.record().client();
        long even = paidOffAtNanos.getOrDefault(client, began);
        try {
            return Optional.of(missing.get(foregroundTimeout.toNanos(), TimeUnit.NANOSECONDS));
        } catch (TimeoutException e) {
            commitsByClient.put(client, new Slow(piece.id(), session, missing));
            return Optional.empty();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RemoteException.Unavailable busy && busy.fromServer()) {
                return Optional.empty(); // usually busy verifying the same piece for another member of
                // this site
            }
            throw e.getCause() instanceof IOException failure
                    ? failure
                    : new IOException(String.valueOf(e.getCause()), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("while a backup was committed");
        } finally {
            paidOffAtNanos.put(client, even + shareDivisor * (nanoClock.getAsLong() - began));
        }
    }

    /** @return false while the commit is still running */
    private boolean collectResult(Slow slow) {
        if (!slow.missing().isDone()) {
            return false;
        }
        if (slow.missing().isCompletedExceptionally()) {
            log.warn(
                    "The commit of backup {} failed; will retry: {}",
                    slow.piece(),
                    slow.missing().exceptionNow().getMessage());
        } else if (!slow.missing().resultNow().isEmpty()) {
            missingByPiece.put(slow.piece(), slow.missing().resultNow());
            if (missingByPiece.size() > MAX_CACHED_RESULTS) {
                missingByPiece.pollFirstEntry();
            }
        }
        return true;
    }

    /** Runs an action once the session has no commit in progress: at once, or on the thread of the last commit. */
    void runAfterCommits(StorageSession session, Runnable action) {
        var _ = CompletableFuture.allOf(commitsByClient.values().stream()
                        .filter(slow -> slow.session().equals(session))
                        .map(Slow::missing)
                        .toArray(CompletableFuture<?>[]::new))
                .whenComplete((_, _) -> action.run());
    }
}
