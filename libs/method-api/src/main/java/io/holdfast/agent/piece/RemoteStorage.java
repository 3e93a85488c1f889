package io.holdfast.agent.piece;

import io.holdfast.agent.proto.v1.OpenSessionRequest.Purpose;
import io.holdfast.agent.proto.v1.Ticket;
import io.holdfast.chunk.ChunkId;
import io.holdfast.storage.client.FrameSink;
import io.holdfast.storage.client.StorageClient;
import io.holdfast.storage.client.StorageSession;
import io.holdfast.storage.client.StorageTarget;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A job's session with a storage or pool, through a {@link StorageTarget}. The upload stream is opened on first use. */
public final class RemoteStorage implements JobStorage {
    private static final Logger log = LoggerFactory.getLogger(RemoteStorage.class);

    /** Shorter than the smallest session idle timeout of a storage. */
    private static final Duration MIN_KEEP_ALIVE_INTERVAL = Duration.ofSeconds(3);

    /** Long, since thousands of jobs may share a storage, but shorter than a channel's idle timeout. */
    private static final Duration MAX_KEEP_ALIVE_INTERVAL = Duration.ofSeconds(30);

    private final StorageTarget client;
    private final StorageSession session;
    private final Object streamLock = new Object();
    private StorageClient.@org.jspecify.annotations.Nullable PutStream stream;
    private final AtomicLong lastSequence = new AtomicLong();
    private final Map<Long, Integer> unackedSizesBySequence = new TreeMap<>();
    private final AtomicInteger openReads = new AtomicInteger();
    private final Thread keepAliveThread =
            Thread.ofVirtual().name("session-keep-alive").unstarted(this::keepAlive);
    private long durableBytes;
    private long durableFrames;
    private long ackedSequence;

    private RemoteStorage(StorageTarget client, StorageSession session) {
        this.client = client;
        this.session = session;
    }

    /**
     * Opens a session.
     *
     * @throws RemoteException if the storage refuses or is unreachable
     */
    public static RemoteStorage open(StorageTarget client, UUID job, String identifier, Purpose purpose, Ticket ticket)
            throws RemoteException {
        RemoteStorage storage = new RemoteStorage(client, client.openSession(job, identifier, purpose, ticket));
        storage.keepAliveThread.start();
        return storage;
    }

    /** Pings the session, since a job can go hours without a call while it compares files or waits for a lock. */
    private void keepAlive() {
        while (true) {
            try {
                Thread.sleep(Math.clamp(
                        session.idleTimeout().toMillis() / 3,
                        MIN_KEEP_ALIVE_INTERVAL.toMillis(),
                        MAX_KEEP_ALIVE_INTERVAL.toMillis()));
                if (openReads.get() == 0) {
                    client.keepAlive(session);
                }
            } catch (InterruptedException e) {
                return;
            } catch (RemoteException | RuntimeException e) {
                log.debug("session {} was not kept alive: {}", session.id(), e.toString());
            }
        }
    }

    @Override
    public UUID incarnation() {
        return session.storeIncarnation();
    }

    @Override
    public Set<ChunkId> knows(List<ChunkId> pieces) throws IOException {
        BitSet known = client.declareBasePieces(session, pieces);
        if (!known.isEmpty()) {
            Thread.ofVirtual().name("first-question").start(() -> warmUpLookups(pieces.getFirst()));
        }
        return known.stream().mapToObj(pieces::get).collect(Collectors.toSet());
    }

    /**
     * Triggers the storage's walk of the known pieces, which happens on a session's first lookup, so that it overlaps with
     * reading the source. A backup with few changes would otherwise make its first lookup at the end.
     */
    private void warmUpLookups(ChunkId any) {
        try {
            var _ = client.missing(session, List.of(any));
        } catch (IOException | RuntimeException e) {
            log.debug("the warm-up lookup of session {} failed: {}", session.id(), e.toString());
        }
    }

    @Override
    public BitSet missing(List<ChunkId> ids) throws IOException {
        return client.missing(session, ids);
    }

    private StorageClient.PutStream stream() {
        synchronized (streamLock) {
            StorageClient.PutStream open = stream;
            if (open == null) {
                open = client.put(session);
                open.onDurable(this::acknowledge);
                stream = open;
            }
            return open;
        }
    }

    @Override
    public void put(byte[] frame) throws IOException {
        long sequence = stream().put(frame);
        lastSequence.accumulateAndGet(sequence, Math::max);
        synchronized (unackedSizesBySequence) {
            if (sequence <= ackedSequence) {
                countDurable(frame.length);
            } else {
                unackedSizesBySequence.put(sequence, frame.length);
            }
        }
    }

    @Override
    public void flush() throws IOException {
        stream().flush();
    }

    private void acknowledge(long sequence) {
        synchronized (unackedSizesBySequence) {
            ackedSequence = Math.max(ackedSequence, sequence);
            var done = unackedSizesBySequence.entrySet().iterator();
            while (done.hasNext()) {
                Map.Entry<Long, Integer> frame = done.next();
                if (frame.getKey() > sequence) {
                    break;
                }
                countDurable(frame.getValue());
                done.remove();
            }
        }
    }

    private void countDurable(int frameBytes) {
        durableBytes += frameBytes;
        durableFrames++;
    }

    @Override
    public void awaitDurable() throws IOException {
        long last = lastSequence.get();
        if (last > 0) {
            stream().awaitDurable(last);
        }
    }

    @Override
    public long durableBytes() {
        synchronized (unackedSizesBySequence) {
            return durableBytes;
        }
    }

    @Override
    public long durableFrames() {
        synchronized (unackedSizesBySequence) {
            return durableFrames;
        }
    }

    @Override
    public Committed commit(byte[] pieceFrame) throws IOException {
        return new Committed(client.commitPiece(session, pieceFrame).missing());
    }

    @Override
    public void read(List<ChunkId> ids, FrameSink sink) throws IOException {
        countingAsOpenRead(() -> client.readIndependent(session, ids, sink));
    }

    @Override
    public void readUnverified(List<ChunkId> ids, FrameSink sink) throws IOException {
        countingAsOpenRead(() -> client.readUnverified(session, ids, sink));
    }

    private interface Read {
        void run() throws IOException;
    }

    private void countingAsOpenRead(Read read) throws IOException {
        openReads.incrementAndGet();
        try {
            read.run();
        } finally {
            openReads.decrementAndGet();
        }
    }

    @Override
    public int readsToFillLink() {
        return client.readConcurrency();
    }

    @Override
    public void close() {
        keepAliveThread.interrupt();
        synchronized (streamLock) {
            if (stream != null) {
                stream.close();
            }
        }
        try {
            client.closeSession(session);
        } catch (RemoteException e) {
            // The storage expires an idle session itself, and then releases its pins.
            log.info("session {} not closed: {}", session.id(), e.getMessage());
        }
    }
}
