package io.holdfast.agent.piece;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.FolderEntryEncoding;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Reference;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts, batches and uploads one worker's chunks. Chunks are encrypted immediately, since that yields their ids. One request
 * per batch finds those that the storage lacks, and only they are sent. One per worker, not thread-safe; the uploaders of a job
 * share a {@link Shared}.
 *
 * <p>A frame's children are sent before it. Data chunks go through their worker's batch. Manifest nodes go through one queue
 * per job, in order of completion, and a node batch is sent only after every worker has flushed the chunks it held when that
 * batch was closed. Each flush checks for ready node batches. A worker blocks only if node batches pile up: it then flushes the
 * other workers, which may spend hours on one file.
 */
final class ChunkUploader implements AutoCloseable {
    private static final int BATCH_CHUNKS = 1024;
    private static final int BATCH_BYTES = 4 << 20;
    private static final int NODE_BATCH_BYTES = 1 << 20;

    private final Shared shared;
    private final ChunkSealer sealer;

    /** Also the lock that guards this list and {@code batchBytes}. */
    private final List<Waiting> batch = new ArrayList<>();

    private long batchBytes;

    /** Even while the batch is empty, odd while it holds something. */
    private final AtomicLong batchVersion = new AtomicLong();

    ChunkUploader(Shared shared, ChunkSealer sealer) {
        this.shared = shared;
        this.sealer = sealer;
        shared.uploaders.add(this);
    }

    /** State shared by the uploaders of one pass of a job. Thread-safe. */
    static final class Shared {
        final JobStorage storage;
        final JobMonitor monitor;
        final ChunkIdSet claimedIds = new ChunkIdSet();

        /** Holds only chunks whose ids are already claimed, so that a manifest node referring to one waits for its upload. */
        final RecentChunkCache recentChunks = new RecentChunkCache();

        /** Frames that are sealed but not yet sent; at most a few batches. */
        final Set<ChunkId> unsent = ConcurrentHashMap.newKeySet();

        private volatile Consumer<ChunkId> sentListener = id -> {};
        final List<ChunkUploader> uploaders = new CopyOnWriteArrayList<>();

        private final ReentrantLock nodeSendLock = new ReentrantLock();
        private final Deque<NodeBatch> closedBatches = new ArrayDeque<>();
        private List<Waiting> openBatch = new ArrayList<>();
        private int openBatchBytes;

        Shared(JobStorage storage, JobMonitor monitor) {
            this.storage = storage;
            this.monitor = monitor;
        }

        /** Registers a listener for each frame that is sent, or that the storage already has. */
        void onSent(Consumer<ChunkId> listener) {
            sentListener = listener;
        }

        private synchronized boolean add(Waiting node) {
            openBatch.add(node);
            // Until a node is sent its entries stay in memory, however well it compresses.
            openBatchBytes += Math.max(node.frame().length, node.plainBytes());
            if (openBatchBytes >= NODE_BATCH_BYTES || openBatch.size() == BATCH_CHUNKS) {
                closeBatch();
                return true;
            }
            return false;
        }

        private synchronized void closeBatch() {
            if (!openBatch.isEmpty()) {
                long[] flushes = new long[uploaders.size()];
                for (int i = 0; i < flushes.length; i++) {
                    flushes[i] = uploaders.get(i).batchVersion.get();
                }
                closedBatches.add(new NodeBatch(openBatch, flushes));
                openBatch = new ArrayList<>();
                openBatchBytes = 0;
            }
        }

        private synchronized boolean hasReadyBatch() {
            NodeBatch first = closedBatches.peek();
            if (first == null) {
                return false;
            }
            for (int i = 0; i < first.batchVersions().length; i++) {
                long then = first.batchVersions()[i];
                if ((then & 1) == 1 && uploaders.get(i).batchVersion.get() == then) {
                    return false;
                }
            }
            return true;
        }

        private synchronized boolean hasBacklog() {
            return closedBatches.size() > 1;
        }

        private synchronized List<Waiting> takeBatch() {
            return closedBatches.remove().nodes();
        }
    }

    /** A frame waiting for upload, with its plaintext size. */
    @SuppressWarnings("ArrayRecordComponent")
    private record Waiting(ChunkId id, byte[] frame, int plainBytes) {}

    @SuppressWarnings("ArrayRecordComponent")
    private record NodeBatch(List<Waiting> nodes, long[] batchVersions) {}

    /** A failure of the storage or of an agent's own file, as opposed to the file being backed up. */
    static final class Failed extends UncheckedIOException {
        private static final long serialVersionUID = 1;

        Failed(IOException cause) {
            super(cause.getMessage(), cause);
        }
    }

    /**
     * Encrypts and queues a data chunk. Does not retain the array.
     *
     * @param before the file's already stored chunks, which are reused instead of encrypted again
     */
    KnownChunk addData(byte[] plain, int offset, int length, PieceWriter.Earlier before) {
        ByteBuffer fingerprint = fingerprint(plain, offset, length);
        Reference same = find(fingerprint, before);
        return same != null
                ? new KnownChunk(same.withLength(length), fingerprint)
                : queue(seal(plain, offset, length), fingerprint, length);
    }

    ByteBuffer fingerprint(byte[] plain, int offset, int length) {
        shared.monitor.checkCancelled();
        return ByteBuffer.wrap(sealer.fingerprint(plain, offset, length));
    }

    /** Returns an equal chunk that is stored or queued; null if none is known. */
    @Nullable
    Reference find(ByteBuffer fingerprint, PieceWriter.Earlier before) {
        Reference same = before.find(fingerprint);
        return same != null ? same : shared.recentChunks.get(fingerprint);
    }

    ChunkSealer.Sealed seal(byte[] plain, int offset, int length) {
        return sealer.data(plain, offset, length);
    }

    /** Queues a data chunk of {@code length} plain bytes for upload. */
    KnownChunk queue(ChunkSealer.Sealed sealed, ByteBuffer fingerprint, int length) {
        if (addToBatch(new Waiting(sealed.reference().id(), sealed.frame(), length))) {
            sendReadyNodes();
        }
        shared.recentChunks.put(fingerprint, sealed.reference());
        return new KnownChunk(sealed.reference().withLength(length), fingerprint);
    }

    /** Adds a chunk to the batch. Returns true if a full batch had to be sent first. */
    private boolean addToBatch(Waiting chunk) {
        synchronized (batch) {
            boolean full = batchBytes + chunk.frame().length > BATCH_BYTES || batch.size() == BATCH_CHUNKS;
            if (full) {
                sendBatch();
            }
            if (batch.isEmpty()) {
                batchVersion.incrementAndGet(); // before the id is claimed: see hasReadyBatch
            }
            if (shared.claimedIds.add(chunk.id())) {
                shared.unsent.add(chunk.id());
                batch.add(chunk);
                batchBytes += chunk.frame().length;
            } else if (batch.isEmpty()) {
                batchVersion.incrementAndGet();
            }
            return full;
        }
    }

    /**
     * Encrypts and queues a manifest node, unless an identical one is stored.
     *
     * @param before the nodes that the storage has with all their descendants, by fingerprint
     */
    KnownChunk addNode(byte[] plain, List<ChunkId> children, Map<ByteBuffer, Reference> before) {
        ByteBuffer all = ByteBuffer.allocate(4 + children.size() * ChunkId.BYTES + plain.length);
        all.putInt(children.size());
        children.forEach(child -> all.put(child.bytes()));
        all.put(plain);
        ByteBuffer fingerprint = ByteBuffer.wrap(sealer.fingerprint(all.array(), 0, all.limit()));
        Reference same = before.get(fingerprint);
        return new KnownChunk(same == null ? addNode(plain, children) : same, fingerprint);
    }

    /** Returns a folder's fingerprint; empty if it is very large. Encoded with a child count of -1, so it never equals a node's. */
    Optional<ByteBuffer> fingerprint(List<ManifestEntry> entries) {
        return FolderEntryEncoding.of(entries).map(all -> ByteBuffer.wrap(sealer.fingerprint(all, 0, all.length)));
    }

    /** Encrypts and queues a manifest node; implements {@code ManifestWriter.NodeSink}. */
    Reference addNode(byte[] plain, List<ChunkId> children) {
        shared.monitor.checkCancelled();
        ChunkSealer.Sealed sealed = sealer.node(plain, children);
        ChunkId id = sealed.reference().id();
        if (shared.claimedIds.add(id)) {
            shared.unsent.add(id);
            if (shared.add(new Waiting(id, sealed.frame(), plain.length))) {
                sendReadyNodes();
                drainBacklog();
            }
        }
        return sealed.reference();
    }

    private void drainBacklog() {
        if (shared.hasBacklog()) {
            shared.uploaders.forEach(ChunkUploader::sendBatch);
            shared.nodeSendLock.lock();
            try {
                while (shared.hasReadyBatch()) {
                    send(shared.takeBatch());
                }
            } finally {
                shared.nodeSendLock.unlock();
            }
        }
    }

    /** Uploads this worker's batch, then any manifest node batches that have become ready. */
    void flush() {
        sendBatch();
        sendReadyNodes();
    }

    /** May be called from any thread. */
    private void sendBatch() {
        synchronized (batch) {
            if (!batch.isEmpty()) {
                send(batch);
                batch.clear();
                batchBytes = 0;
                batchVersion.incrementAndGet();
            }
        }
    }

    /** Sends all remaining manifest nodes. Every uploader of the job must have been flushed. */
    void sendRemainingManifestNodes() {
        shared.closeBatch();
        flush();
    }

    private void sendReadyNodes() {
        while (shared.hasReadyBatch() && shared.nodeSendLock.tryLock()) {
            try {
                if (shared.hasReadyBatch()) {
                    send(shared.takeBatch());
                }
            } finally {
                shared.nodeSendLock.unlock();
            }
        }
    }

    private void send(List<Waiting> chunks) {
        try {
            BitSet missing =
                    shared.storage.missing(chunks.stream().map(Waiting::id).toList());
            for (int i = 0; i < chunks.size(); i++) {
                Waiting chunk = chunks.get(i);
                if (missing.get(i)) {
                    shared.monitor.checkCancelled();
                    shared.storage.put(chunk.frame());
                    shared.monitor.countSent(chunk.plainBytes(), chunk.frame().length);
                }
                // Recorded per chunk, so that a job stopped mid-batch keeps what it has sent.
                shared.unsent.remove(chunk.id());
                shared.sentListener.accept(chunk.id());
            }
            if (!missing.isEmpty()) {
                shared.storage.flush();
            }
        } catch (IOException e) {
            throw new Failed(e);
        }
    }

    @Override
    public void close() {
        sealer.close();
    }
}
