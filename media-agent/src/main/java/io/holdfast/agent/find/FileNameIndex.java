package io.holdfast.agent.find;

import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.agent.piece.FrameSource;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobStorage;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.proto.v1.FindOrder;
import io.holdfast.agent.proto.v1.FindStore;
import io.holdfast.agent.proto.v1.FindSummary;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.SealedStream;
import io.holdfast.chunk.StoreException;
import io.holdfast.common.ErrorText;
import io.holdfast.standard.FormatException;
import io.holdfast.transport.auth.JobTickets;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An encrypted index of the file names in all backups of one client. Each request lists the current pieces, and a temporary thread
 * updates the file while searches read the old version. It is rebuilt after corruption or key rotation. Thread-safe.
 */
public final class FileNameIndex implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FileNameIndex.class);

    private static final int MAX_PIECES_PER_PASS = 16;

    /** A crafted piece of a few nodes can expand to unlimited paths, which the client's stand-in would index. */
    private static final long MAX_PATHS = 100_000_000;

    private static final int MAX_WAIT_MILLIS = 60_000;
    private static final Duration RETRY_DELAY = Duration.ofMinutes(1);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);

    private final Path file;
    private final Supplier<ClientKeys> keys;
    private final InstantSource clock;
    private final Semaphore searchPermits = new Semaphore(2, true);
    private final Map<ChunkId, Failure> failures = new ConcurrentHashMap<>();
    private @Nullable DesiredState desiredState;
    private @Nullable Thread indexer;
    private volatile boolean closed;

    /** Opens sessions with the storage services named in a search order. */
    public interface Storages {
        /** Opens a session, which the caller must close. */
        JobStorage open(FindStore store) throws IOException;
    }

    /** Why a piece is not in the index, and when that was found. */
    private record Failure(String reason, Instant at) {}

    /**
     * The pieces that the index should contain, according to the latest search request ({@link FindOrder}).
     *
     * @param pieces the store of each piece, highest priority first
     */
    private record DesiredState(Map<ChunkId, FindStore> pieces, Storages storages) {
        static DesiredState of(FindOrder order, Storages storages) {
            Map<ChunkId, FindStore> pieces = new LinkedHashMap<>();
            for (FindStore store : order.getStoresList()) {
                WireCodec.chunkIds(JobTickets.parseUnverified(store.getTicket()).getPieces(), JobTickets.MAX_PIECES)
                        .forEach(piece -> pieces.put(piece, store));
            }
            if (pieces.size() > JobTickets.MAX_PIECES) {
                throw new FormatException(
                        "order to find", pieces.size() + " backups", "at most " + JobTickets.MAX_PIECES);
            }
            return new DesiredState(pieces, storages);
        }
    }

    /** An index in {@code file}, whose folder must exist. Nothing is read or written before the first order. */
    public FileNameIndex(Path file, Supplier<ClientKeys> keys, InstantSource clock) {
        this.file = file;
        this.keys = keys;
        this.clock = clock;
    }

    /** Starts indexing missing pieces, waits up to the search's time limit, and searches the pieces indexed so far. */
    public IndexSearch.Result find(FindOrder order, Storages storages) throws IOException, InterruptedException {
        try {
            return indexAndSearch(order, storages);
        } catch (StoreException.Corrupt | InvalidProtocolBufferException e) {
            discard(e);
            return indexAndSearch(order, storages);
        }
    }

    private IndexSearch.Result indexAndSearch(FindOrder order, Storages storages)
            throws IOException, InterruptedException {
        Thread thread = requestIndexing(DesiredState.of(order, storages));
        boolean done = thread.join(Duration.ofMillis(Math.clamp(order.getWaitMillis(), 1, MAX_WAIT_MILLIS)));
        if (!searchPermits.tryAcquire(10, TimeUnit.SECONDS)) {
            throw new JobFailed("This agent is busy with other searches; try again");
        }
        try {
            IndexSearch.Result found = read(plain -> IndexSearch.run(plain, order));
            FindSummary.Builder summary = found.summary().toBuilder().setIndexing(!done);
            WireCodec.chunkIds(order.getPieces(), JobTickets.MAX_PIECES).stream()
                    .map(failures::get)
                    .filter(Objects::nonNull)
                    .findFirst()
                    .ifPresent(failure -> summary.setProblem(failure.reason));
            return new IndexSearch.Result(summary.build(), found.paths());
        } finally {
            searchPermits.release();
        }
    }

    private synchronized Thread requestIndexing(DesiredState next) {
        desiredState = next;
        if (indexer == null) {
            // Retry only on a new thread, so slowly failing pieces cannot keep one busy forever.
            Instant old = clock.instant().minus(RETRY_DELAY);
            if (failures.values().stream().allMatch(failure -> failure.at.isBefore(old))) {
                failures.clear();
            }
            indexer = Thread.ofPlatform().name("name-index").daemon().start(this::runIndexer);
        }
        return indexer;
    }

    /** Returns the latest desired state, or null if it is fulfilled or the index is closed; the indexer must then exit. */
    private synchronized @Nullable DesiredState nextDesiredState(@Nullable DesiredState fulfilled) {
        if (closed || Objects.equals(desiredState, fulfilled)) {
            desiredState = null;
            indexer = null;
        }
        return desiredState;
    }

    private void runIndexer() {
        DesiredState desired = nextDesiredState(null);
        while (desired != null) {
            boolean more = false;
            try {
                more = indexNextBatch(desired);
            } catch (IOException | RuntimeException e) {
                recordFailure(desired.pieces.keySet(), e);
            }
            desired = nextDesiredState(more ? null : desired);
        }
    }

    /** Indexes a batch of pieces from one store and drops obsolete pieces. Returns false if there was nothing to add. */
    private boolean indexNextBatch(DesiredState desired) throws IOException {
        Set<ChunkId> indexed = indexedPieces(false);
        List<ChunkId> missing = desired.pieces.keySet().stream()
                .filter(piece -> !indexed.contains(piece) && !failures.containsKey(piece))
                .toList();
        if (missing.isEmpty()) {
            if (!desired.pieces.keySet().containsAll(indexed)) {
                indexPieces(desired, List.of(), (_, _) -> {}); // reads no frames
            }
            return false;
        }
        FindStore store = Objects.requireNonNull(desired.pieces.get(missing.getFirst()));
        List<ChunkId> inStore = missing.stream()
                .filter(piece -> store.equals(desired.pieces.get(piece)))
                .toList();
        try (JobStorage session = desired.storages.open(store)) {
            // Index the first piece alone, since a search may be waiting for it.
            indexReadablePieces(
                    desired,
                    inStore.stream()
                            .limit(indexed.isEmpty() ? 1 : MAX_PIECES_PER_PASS)
                            .toList(),
                    session);
        } catch (IOException e) {
            recordFailure(inStore, e);
        }
        return true;
    }

    /**
     * Indexes the pieces, bisecting on failure so that an unreadable piece does not exclude the others.
     *
     * @throws IOException if the storage or the local disk fails
     */
    private void indexReadablePieces(DesiredState desired, List<ChunkId> pieces, JobStorage session)
            throws IOException {
        try {
            indexPieces(desired, pieces, session);
        } catch (IOException e) {
            if (!(e instanceof JobFailed) && PieceReader.damage(e) == null) {
                throw e;
            }
            if (pieces.size() > 1) {
                indexReadablePieces(desired, pieces.subList(0, pieces.size() / 2), session);
                indexReadablePieces(desired, pieces.subList(pieces.size() / 2, pieces.size()), session);
            } else if (indexedPieces(false).equals(indexedPieces(true))) { // else the index itself was damaged
                recordFailure(pieces, e);
            }
        }
    }

    private void indexPieces(DesiredState desired, List<ChunkId> pieces, FrameSource session) throws IOException {
        SubfolderPrefetcher prefetcher =
                read(old -> new SubfolderPrefetcher(session, new FileNameIndexFormat.Reader(old)));
        Map<ChunkId, PieceReader> readers = new LinkedHashMap<>();
        try {
            for (ChunkId piece : pieces) {
                readers.put(
                        piece,
                        PieceReader.open(prefetcher, header -> header.open(keys.get()), piece, this::requireOpen));
            }
            rewrite(desired, readers, prefetcher);
        } finally {
            readers.values().forEach(PieceReader::close);
        }
    }

    /** Replaces the index file without fsync: a file truncated by power loss fails to decrypt and is rebuilt. */
    private void rewrite(DesiredState desired, Map<ChunkId, PieceReader> added, SubfolderPrefetcher prefetcher)
            throws IOException {
        Path next = file.resolveSibling(file.getFileName() + ".tmp");
        try {
            try (OutputStream sealed = Files.newOutputStream(next);
                    OutputStream plain = SealedStream.seal(sealed, keys.get(), new SecureRandom())) {
                var _ = read(old -> {
                    IndexMerge.run(
                            new FileNameIndexFormat.Reader(old),
                            desired.pieces.keySet(),
                            added,
                            prefetcher,
                            plain,
                            paths -> checkSizeLimits(next, paths));
                    return next;
                });
            }
            Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(next);
        }
    }

    private void checkSizeLimits(Path tempFile, long paths) throws IOException {
        requireOpen();
        if (paths > MAX_PATHS) {
            throw new JobFailed("The backups have more than " + MAX_PATHS + " paths, too many to be indexed");
        }
        if (Files.size(tempFile) > tempFile.toFile().getUsableSpace() / 4) {
            throw new JobFailed("The index would take more than a fifth of the free space at %s; free up space there"
                    .formatted(file));
        }
    }

    private void requireOpen() {
        if (closed) {
            throw new CancellationException("The agent is stopping");
        }
    }

    /** Returns the indexed pieces, or none after discarding a damaged index. Reads only the header unless {@code verifyAll}. */
    private Set<ChunkId> indexedPieces(boolean verifyAll) throws IOException {
        try {
            return read(plain -> {
                Set<ChunkId> pieces =
                        new FileNameIndexFormat.Reader(plain).slots().keySet();
                if (verifyAll) {
                    plain.transferTo(OutputStream.nullOutputStream());
                }
                return pieces;
            });
        } catch (StoreException.Corrupt | InvalidProtocolBufferException e) {
            discard(e);
            return Set.of();
        }
    }

    private interface Reading<T> {
        T read(InputStream plain) throws IOException;
    }

    private <T> T read(Reading<T> reading) throws IOException {
        InputStream sealed;
        try {
            sealed = Files.newInputStream(file);
        } catch (NoSuchFileException e) {
            return reading.read(InputStream.nullInputStream());
        }
        try (sealed) {
            return reading.read(SealedStream.open(sealed, keys.get()));
        }
    }

    private void discard(IOException cause) throws IOException {
        LOG.info("the index of names {} is rebuilt: {}", file, cause.getMessage());
        Files.deleteIfExists(file);
        failures.clear();
    }

    private void recordFailure(Collection<ChunkId> pieces, Exception e) {
        LOG.warn("{} backups are not indexed: {}", pieces.size(), e.toString());
        Failure failure = new Failure(ErrorText.of(e), clock.instant());
        pieces.forEach(piece -> failures.put(piece, failure));
    }

    /** Stops the indexer and waits briefly for it. Completed passes are kept. */
    @Override
    public void close() {
        Thread thread;
        synchronized (this) {
            closed = true;
            thread = indexer;
        }
        try {
            if (thread != null && !thread.join(STOP_TIMEOUT)) {
                LOG.warn("indexing did not stop in time");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
