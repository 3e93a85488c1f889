package io.holdfast.storage.service;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.StoreException;
import io.holdfast.transport.wire.RpcErrors;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deduplicates running commits, to at most one per piece. A client can craft a manifest whose verification outlasts the other
 * site's timeout. Verification then continues; restarting it for each retry would keep it from ever finishing. Thread-safe.
 */
final class InFlightCommits {
    private static final Logger log = LoggerFactory.getLogger(StorageService.class);
    private static final int MAX_ATTEMPTS = 64;

    /** Pool members replicate the same piece at about the same time, and most commits take less than this. */
    private static final long WAIT_TIMEOUT_MILLIS = 500;

    private final Map<ChunkId, CountDownLatch> commitsByPiece = new ConcurrentHashMap<>();

    /**
     * Commits a piece, or returns its missing frames.
     *
     * @throws io.grpc.StatusRuntimeException UNAVAILABLE while another commit of it is running
     */
    List<ChunkId> commit(SessionScopedStore store, byte[] pieceFrame) throws IOException {
        return runExclusively(Frame.id(pieceFrame), () -> commitWithRetries(store, pieceFrame));
    }

    /** Runs a commit unless another commit of the same piece is still running. */
    <B> B runExclusively(ChunkId piece, StorageService.Call<B> commit) throws IOException {
        CountDownLatch ended = new CountDownLatch(1);
        if (!tryRegister(piece, ended)) {
            throw RpcErrors.unavailable("The storage is still verifying backup " + piece, "Try again later");
        }
        try {
            return commit.run();
        } finally {
            commitsByPiece.remove(piece);
            ended.countDown();
        }
    }

    private boolean tryRegister(ChunkId piece, CountDownLatch ended) {
        long until = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(WAIT_TIMEOUT_MILLIS);
        try {
            CountDownLatch other = commitsByPiece.putIfAbsent(piece, ended);
            while (other != null && other.await(until - System.nanoTime(), TimeUnit.NANOSECONDS)) {
                other = commitsByPiece.putIfAbsent(piece, ended);
            }
            return other == null;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** A damaged manifest node counts as missing once detected, so a retry asks the sender for it. */
    private static List<ChunkId> commitWithRetries(SessionScopedStore store, byte[] frame) throws IOException {
        String before = "";
        for (int round = 1; ; round++) {
            try {
                return store.commit(frame);
            } catch (StoreException.Corrupt e) {
                String now = String.valueOf(e.getMessage());
                if (round == MAX_ATTEMPTS || now.equals(before)) {
                    throw e; // the piece itself is invalid, so retrying cannot help
                }
                log.warn("Damage found while verifying a backup: {}", now);
                before = now;
            }
        }
    }
}
