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

    private static final int BATCH = 16;

    /** A crafted piece of a few nodes can expand to unlimited paths, which the client's stand-in would index. */
    private static final long MAX_PATHS = 100_000_000;

    private static final int MAX_WAIT_MILLIS = 60_000;
    private static final Duration RETRY_AFTER = Duration.ofMinutes(1);
    private static final Duration STOP = Duration.ofSeconds(2);

    private final Path file;
    private final Supplier<ClientKeys> keys;
    private final InstantSource clock;
    private final Semaphore searches = new Semaphore(2, true);
    private final Map<ChunkId, Failure> failures = new ConcurrentHashMap<>();
    private @Nullable DesiredState wish;
    private @Nullable Thread indexer;
    private volatile boolean closed;

    /** Opens sessions with the storage services named in a search order. */
    public interface Storages {
        /** Opens a session, which the caller must close. */
        JobStorage open(FindStore store) throws IOException;
    }

    /** Why a piece is not in the index, and when that was found. */
    private record Failure(String why, Instant at) {}

    /**
     * The pieces that the index should contain, according to the latest order.
     *
     * @param pieces the store of each piece, highest priority first
     */
    private record DesiredState(Map<ChunkId, FindStore> pieces, Storages storages) {
        static DesiredState of(FindOrder order, Storages storages) {
            Map<ChunkId, FindStore> pieces = new LinkedHashMap<>();
            for (FindStore store : order.getStoresList()) {
                WireCodec.chunkIds(
                                JobTickets.read(store.getTicket()).getPieces(),
                                JobTickets.MAX_PIECES)
                        .forEach(piece -> pieces.put(piece, store));
            }
            if (pieces.size() > JobTickets.MAX_PIECES) {
                throw new FormatException(
                        "order to find",
                        pieces.size() + " backups",
                        0,
                        "at most " + JobTickets.MAX_PIECES);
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

    /** Starts indexing missing pieces, waits up to the order's time limit, and searches the pieces indexed so far. */
    public IndexSearch.Result find(FindOrder order, Storages storages)
            throws IOException, InterruptedException {
        try {
            return answer(order, storages);
        } catch (StoreException.Corrupt | InvalidProtocolBufferException e) {
            discard(e);
            return answer(order, storages);
        }
    }

    private IndexSearch.Result answer(FindOrder order, Storages storages)
            throws IOException, InterruptedException {
        Thread working = want(DesiredState.of(order, storages));
        boolean done =
                working.join(
                        Duration.ofMillis(Math.clamp(order.getWaitMillis(), 1, MAX_WAIT_MILLIS)));
        if (!searches.tryAcquire(10, TimeUnit.SECONDS)) {
            throw new JobFailed("This agent is busy with other searches; try again");
        }
        try {
            IndexSearch.Result found = read(plain -> IndexSearch.run(plain, order));
            FindSummary.Builder summary = found.summary().toBuilder().setIndexing(!done);
            WireCodec.chunkIds(order.getPieces(), JobTickets.MAX_PIECES).stream()
                    .map(failures::get)
                    .filter(Objects::nonNull)
                    .findFirst()
                    .ifPresent(failure -> summary.setProblem(failure.why));
            return new IndexSearch.Result(summary.build(), found.paths());
        } finally {
            searches.release();
        }
    }

    private synchronized Thread want(DesiredState next) {
        wish = next;
        if (indexer == null) {
            // Retry only on a new thread, so slowly failing pieces cannot keep one busy forever.
            Instant old = clock.instant().minus(RETRY_AFTER);
            if (failures.values().stream().allMatch(failure -> failure.at.isBefore(old))) {
                failures.clear();
            }
            indexer = Thread.ofPlatform().name("name-index").daemon().start(this::work);
        }
        return indexer;
    }

    /** Returns the latest desired state, or null if it is fulfilled or the index is closed; the indexer must then exit. */
    private synchronized @Nullable DesiredState next(@Nullable DesiredState fulfilled) {
        if (closed || Objects.equals(wish, fulfilled)) {
            wish = null;
            indexer = null;
        }
        return wish;
    }

    private void work() {
        DesiredState now = next(null);
        while (now != null) {
            boolean more = false;
            try {
                more = step(now);
            } catch (IOException | RuntimeException e) {
                fail(now.pieces.keySet(), e);
            }
            now = next(more ? null : now);
        }
    }

    /** Indexes a batch of pieces from one store and drops obsolete pieces. Returns false if there was nothing to add. */
    private boolean step(DesiredState now) throws IOException {
        Set<ChunkId> indexed = indexed(false);
        List<ChunkId> missing =
                now.pieces.keySet().stream()
                        .filter(piece -> !indexed.contains(piece) && !failures.containsKey(piece))
                        .toList();
        if (missing.isEmpty()) {
            if (!now.pieces.keySet().containsAll(indexed)) {
                add(now, List.of(), (_, _) -> {}); // reads no frames
            }
            return false;
        }
        FindStore store = Objects.requireNonNull(now.pieces.get(missing.getFirst()));
        List<ChunkId> there =
                missing.stream().filter(piece -> store.equals(now.pieces.get(piece))).toList();
        try (JobStorage session = now.storages.open(store)) {
            // Index the first piece alone, since a search may be waiting for it.
            addOrSplit(now, there.stream().limit(indexed.isEmpty() ? 1 : BATCH).toList(), session);
        } catch (IOException e) {
            fail(there, e);
        }
        return true;
    }

    /**
     * Indexes the pieces, bisecting on failure so that an unreadable piece does not exclude the others.
     *
     * @throws IOException if the storage or the local disk fails
     */
    private void addOrSplit(DesiredState now, List<ChunkId> pieces, JobStorage session)
            throws IOException {
        try {
            add(now, pieces, session);
        } catch (IOException e) {
            if (!(e instanceof JobFailed) && PieceReader.damage(e) == null) {
                throw e;
            }
            if (pieces.size() > 1) {
                addOrSplit(now, pieces.subList(0, pieces.size() / 2), session);
                addOrSplit(now, pieces.subList(pieces.size() / 2, pieces.size()), session);
            } else if (indexed(false).equals(indexed(true))) { // else the index itself was damaged
                fail(pieces, e);
            }
        }
    }

    private void add(DesiredState now, List<ChunkId> pieces, FrameSource session)
            throws IOException {
        SubfolderPrefetcher ahead =
                read(old -> new SubfolderPrefetcher(session, new FileNameIndexFormat.Reader(old)));
        Map<ChunkId, PieceReader> readers = new LinkedHashMap<>();
        try {
            for (ChunkId piece : pieces) {
                readers.put(
                        piece,
                        PieceReader.open(
                                ahead,
                                header -> header.open(keys.get()),
                                piece,
                                this::requireOpen));
            }
            rewrite(now, readers, ahead);
        } finally {
            readers.values().forEach(PieceReader::close);
        }
    }

    /** Replaces the index file without fsync: a file truncated by power loss fails to decrypt and is rebuilt. */
    private void rewrite(
            DesiredState now, Map<ChunkId, PieceReader> added, SubfolderPrefetcher ahead)
            throws IOException {
        Path next = file.resolveSibling(file.getFileName() + ".tmp");
        try {
            try (OutputStream sealed = Files.newOutputStream(next);
                    OutputStream plain =
                            SealedStream.seal(sealed, keys.get(), new SecureRandom())) {
                var _ =
                        read(old -> {
                            IndexMerge.run(
                                    new FileNameIndexFormat.Reader(old),
                                    now.pieces.keySet(),
                                    added,
                                    ahead,
                                    plain,
                                    paths -> requireRoom(next, paths));
                            return next;
                        });
            }
            Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(next);
        }
    }

    private void requireRoom(Path growing, long paths) throws IOException {
        requireOpen();
        if (paths > MAX_PATHS) {
            throw new JobFailed(
                    "The backups have more than " + MAX_PATHS + " paths, too many to be indexed");
        }
        if (Files.size(growing) > growing.toFile().getUsableSpace() / 4) {
            throw new JobFailed(
                    "The index would take more than a fifth of the free space at "
                            + file
                            + "; free up space there");
        }
    }

    private void requireOpen() {
        if (closed) {
            throw new CancellationException("The agent is stopping");
        }
    }

    /** Returns the indexed pieces, or none after discarding a damaged index. Reads only the header unless {@code verifyAll}. */
    private Set<ChunkId> indexed(boolean verifyAll) throws IOException {
        try {
            return read(plain -> {
                Set<ChunkId> pieces = new FileNameIndexFormat.Reader(plain).slots().keySet();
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
        T from(InputStream plain) throws IOException;
    }

    private <T> T read(Reading<T> reading) throws IOException {
        InputStream sealed;
        try {
            sealed = Files.newInputStream(file);
        } catch (NoSuchFileException e) {
            return reading.from(InputStream.nullInputStream());
        }
        try (sealed) {
            return reading.from(SealedStream.open(sealed, keys.get()));
        }
    }

    private void discard(IOException why) throws IOException {
        LOG.info("the index of names {} is rebuilt: {}", file, why.getMessage());
        Files.deleteIfExists(file);
        failures.clear();
    }

    private void fail(Collection<ChunkId> pieces, Exception e) {
        LOG.warn("{} backups are not indexed: {}", pieces.size(), e.toString());
        Failure failure = new Failure(ErrorText.of(e), clock.instant());
        pieces.forEach(piece -> failures.put(piece, failure));
    }

    /** Stops the indexer and waits briefly for it. Completed passes are kept. */
    @Override
    public void close() {
        Thread working;
        synchronized (this) {
            closed = true;
            working = indexer;
        }
        try {
            if (working != null && !working.join(STOP)) {
                LOG.warn("indexing did not stop in time");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
