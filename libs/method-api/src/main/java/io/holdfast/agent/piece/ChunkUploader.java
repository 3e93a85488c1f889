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

    private final Shared job;
    private final ChunkSealer sealer;

    /** Also the lock that guards this list and {@code batchBytes}. */
    private final List<Waiting> batch = new ArrayList<>();

    private long batchBytes;

    /** Even while the batch is empty, odd while it holds something. */
    private final AtomicLong flushes = new AtomicLong();

    ChunkUploader(Shared job, ChunkSealer sealer) {
        this.job = job;
        this.sealer = sealer;
        job.sinks.add(this);
    }

    /** State shared by the uploaders of one pass of a job. Thread-safe. */
    static final class Shared {
        final JobStorage storage;
        final JobMonitor monitor;
        final ChunkIdSet dealtWith = new ChunkIdSet();

        /** Holds only chunks whose ids are already claimed, so that a node referring to one waits for its upload. */
        final RecentChunkCache sealed = new RecentChunkCache();

        /** Frames that are sealed but not yet sent; at most a few batches. */
        final Set<ChunkId> unsent = ConcurrentHashMap.newKeySet();

        private volatile Consumer<ChunkId> sent = id -> {};
        final List<ChunkUploader> sinks = new CopyOnWriteArrayList<>();

        private final ReentrantLock sending = new ReentrantLock();
        private final Deque<NodeBatch> closed = new ArrayDeque<>();
        private List<Waiting> open = new ArrayList<>();
        private int openBytes;

        Shared(JobStorage storage, JobMonitor monitor) {
            this.storage = storage;
            this.monitor = monitor;
        }

        /** Registers a listener for each frame that is sent, or that the storage already has. */
        void onSent(Consumer<ChunkId> to) {
            sent = to;
        }

        private synchronized boolean add(Waiting node) {
            open.add(node);
            // Until a node is sent its entries stay in memory, however well it compresses.
            openBytes += Math.max(node.frame().length, node.plainBytes());
            if (openBytes >= NODE_BATCH_BYTES || open.size() == BATCH_CHUNKS) {
                close();
                return true;
            }
            return false;
        }

        private synchronized void close() {
            if (!open.isEmpty()) {
                long[] flushes = new long[sinks.size()];
                for (int i = 0; i < flushes.length; i++) {
                    flushes[i] = sinks.get(i).flushes.get();
                }
                closed.add(new NodeBatch(open, flushes));
                open = new ArrayList<>();
                openBytes = 0;
            }
        }

        private synchronized boolean isReady() {
            NodeBatch first = closed.peek();
            if (first == null) {
                return false;
            }
            for (int i = 0; i < first.flushes().length; i++) {
                long then = first.flushes()[i];
                if ((then & 1) == 1 && sinks.get(i).flushes.get() == then) {
                    return false;
                }
            }
            return true;
        }

        private synchronized boolean isBehind() {
            return closed.size() > 1;
        }

        private synchronized List<Waiting> next() {
            return closed.remove().nodes();
        }
    }

    /** A frame waiting for upload, with its plaintext size. */
    @SuppressWarnings("ArrayRecordComponent")
    private record Waiting(ChunkId id, byte[] frame, int plainBytes) {}

    @SuppressWarnings("ArrayRecordComponent")
    private record NodeBatch(List<Waiting> nodes, long[] flushes) {}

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
    KnownChunk data(byte[] plain, int offset, int length, PieceWriter.Earlier before) {
        job.monitor.checkCancelled();
        ByteBuffer fingerprint = ByteBuffer.wrap(sealer.fingerprint(plain, offset, length));
        Reference same = before.find(fingerprint);
        if (same == null) {
            same = job.sealed.get(fingerprint);
        }
        if (same != null) {
            return new KnownChunk(same.withLength(length), fingerprint);
        }
        ChunkSealer.Sealed sealed = sealer.data(plain, offset, length);
        if (gather(new Waiting(sealed.reference().id(), sealed.frame(), length))) {
            sendReadyNodes();
        }
        job.sealed.put(fingerprint, sealed.reference());
        return new KnownChunk(sealed.reference().withLength(length), fingerprint);
    }

    /** Adds a chunk to the batch. Returns true if a full batch had to be sent first. */
    private boolean gather(Waiting chunk) {
        synchronized (batch) {
            boolean full =
                    batchBytes + chunk.frame().length > BATCH_BYTES || batch.size() == BATCH_CHUNKS;
            if (full) {
                sendBatch();
            }
            if (batch.isEmpty()) {
                flushes.incrementAndGet(); // before the id is claimed: see hasReadyBatch
            }
            if (job.dealtWith.add(chunk.id())) {
                job.unsent.add(chunk.id());
                batch.add(chunk);
                batchBytes += chunk.frame().length;
            } else if (batch.isEmpty()) {
                flushes.incrementAndGet();
            }
            return full;
        }
    }

    /**
     * Encrypts and queues a manifest node, unless an identical one is stored.
     *
     * @param before the nodes that the storage has with all their descendants, by fingerprint
     */
    KnownChunk node(byte[] plain, List<ChunkId> children, Map<ByteBuffer, Reference> before) {
        ByteBuffer all = ByteBuffer.allocate(4 + children.size() * ChunkId.BYTES + plain.length);
        all.putInt(children.size());
        children.forEach(child -> all.put(child.bytes()));
        all.put(plain);
        ByteBuffer fingerprint = ByteBuffer.wrap(sealer.fingerprint(all.array(), 0, all.limit()));
        Reference same = before.get(fingerprint);
        return new KnownChunk(same == null ? node(plain, children) : same, fingerprint);
    }

    /** Returns a folder's fingerprint; empty if it is very large. Encoded with a child count of -1, so it never equals a node's. */
    Optional<ByteBuffer> fingerprint(List<ManifestEntry> entries) {
        return FolderEntryEncoding.of(entries)
                .map(all -> ByteBuffer.wrap(sealer.fingerprint(all, 0, all.length)));
    }

    /** Encrypts and queues a manifest node; implements {@code ManifestWriter.NodeSink}. */
    Reference node(byte[] plain, List<ChunkId> children) {
        job.monitor.checkCancelled();
        ChunkSealer.Sealed sealed = sealer.node(plain, children);
        ChunkId id = sealed.reference().id();
        if (job.dealtWith.add(id)) {
            job.unsent.add(id);
            if (job.add(new Waiting(id, sealed.frame(), plain.length))) {
                sendReadyNodes();
                catchUp();
            }
        }
        return sealed.reference();
    }

    private void catchUp() {
        if (job.isBehind()) {
            job.sinks.forEach(ChunkUploader::sendBatch);
            job.sending.lock();
            try {
                while (job.isReady()) {
                    send(job.next());
                }
            } finally {
                job.sending.unlock();
            }
        }
    }

    /** Uploads this worker's batch, then any node batches that have become ready. */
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
                flushes.incrementAndGet();
            }
        }
    }

    /** Sends all remaining nodes. Every uploader of the job must have been flushed. */
    void finish() {
        job.close();
        flush();
    }

    private void sendReadyNodes() {
        while (job.isReady() && job.sending.tryLock()) {
            try {
                if (job.isReady()) {
                    send(job.next());
                }
            } finally {
                job.sending.unlock();
            }
        }
    }

    private void send(List<Waiting> chunks) {
        try {
            BitSet missing = job.storage.missing(chunks.stream().map(Waiting::id).toList());
            for (int i = 0; i < chunks.size(); i++) {
                Waiting chunk = chunks.get(i);
                if (missing.get(i)) {
                    job.monitor.checkCancelled();
                    job.storage.put(chunk.frame());
                    job.monitor.countSent(chunk.plainBytes(), chunk.frame().length);
                }
                // Recorded per chunk, so that a job stopped mid-batch keeps what it has sent.
                job.unsent.remove(chunk.id());
                job.sent.accept(chunk.id());
            }
            if (!missing.isEmpty()) {
                job.storage.flush();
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
