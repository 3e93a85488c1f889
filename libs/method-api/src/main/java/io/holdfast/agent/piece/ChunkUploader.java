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
 * Encrypts, batches and uploads one worker's chunks. Chunks are encrypted immediately, since that yields their ids. One request per
 * batch finds those that the storage lacks, and only they are sent. One per worker, not thread-safe; the sinks of a job share a
 * {@link Shared}.
 *
 * <p>A frame's children are sent before it. Chunks of files go through their
 * worker's batch; manifest nodes go through one queue of the job, in the order in which they were
 * finished, and a batch of them is sent only when every worker has flushed what it had gathered at
 * the time the batch was closed. Whoever flushes looks whether one is ready. Only a worker that finds
 * nodes piling up waits: it flushes for the others, who may be in the middle of a file for hours.
 */
final class ChunkUploader implements AutoCloseable {
    private static final int BATCH_CHUNKS = 1024;
    private static final int BATCH_BYTES = 4 << 20;
    private static final int NODE_BATCH_BYTES = 1 << 20;

    private final Shared job;
    private final ChunkSealer sealer;

    /** Guarded by itself, as is its size. */
    private final List<Waiting> batch = new ArrayList<>();

    private long batchBytes;

    /** Even while the batch is empty, odd while it holds something. */
    private final AtomicLong flushes = new AtomicLong();

    ChunkUploader(Shared job, ChunkSealer sealer) {
        this.job = job;
        this.sealer = sealer;
        job.sinks.add(this);
    }

    /** What the sinks of one pass of a job share. Thread-safe. */
    static final class Shared {
        final JobStorage storage;
        final JobMonitor monitor;
        final ChunkIdSet dealtWith = new ChunkIdSet();

        /** Of chunks whose ids were claimed already: so a node that refers to one waits for it. */
        final RecentChunkCache sealed = new RecentChunkCache();

        /** Sealed, and not given to the storage yet: at most a few batches. */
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

        /** Tells {@code to} of every frame that the storage was given, or has. */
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

    /** A frame that the storage may lack, and how many bytes it was made of. */
    @SuppressWarnings("ArrayRecordComponent")
    private record Waiting(ChunkId id, byte[] frame, int plainBytes) {}

    @SuppressWarnings("ArrayRecordComponent")
    private record NodeBatch(List<Waiting> nodes, long[] flushes) {}

    /** The storage or a file of the agent failed, not the file that was being read. */
    static final class Failed extends UncheckedIOException {
        private static final long serialVersionUID = 1;

        Failed(IOException cause) {
            super(cause.getMessage(), cause);
        }
    }

    /**
     * Takes a chunk of a file; keeps no array.
     *
     * @param before chunks that the file had and the storage has, by fingerprint: what is still the same
     *     need not be sealed again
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

    /** @return whether the batch was full, and has been sent */
    private boolean gather(Waiting chunk) {
        synchronized (batch) {
            boolean full =
                    batchBytes + chunk.frame().length > BATCH_BYTES || batch.size() == BATCH_CHUNKS;
            if (full) {
                sendBatch();
            }
            if (batch.isEmpty()) {
                flushes.incrementAndGet(); // before the id is claimed: see isReady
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
     * Takes a manifest node that may be what it was.
     *
     * @param before nodes that the storage has, with all below them, by fingerprint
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

    /** A folder's fingerprint, unless it is very large. No node has the same: none has -1 children. */
    Optional<ByteBuffer> fingerprint(List<ManifestEntry> entries) {
        return FolderEntryEncoding.of(entries)
                .map(all -> ByteBuffer.wrap(sealer.fingerprint(all, 0, all.length)));
    }

    /** Takes a manifest node, as {@code ManifestWriter.NodeSink}. */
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

    /** Asks and sends what was gathered, and node batches that became ready. */
    void flush() {
        sendBatch();
        sendReadyNodes();
    }

    /** From any thread. */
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

    /** Sends all nodes: when every sink of the job was flushed. */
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
                // One by one: a job that is stopped within a batch keeps what it has sent of it.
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
