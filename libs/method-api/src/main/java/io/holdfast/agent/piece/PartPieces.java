package io.holdfast.agent.piece;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.ManifestWriter;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Reference;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checkpoints a running backup every ten minutes and when it is stopped, so that the next one can resume. A storage keeps and
 * reveals only data that a client's pieces reference, so the uploaded data is committed as a <em>part piece</em>, which is neither
 * catalogued nor restorable. The method keeps {@link Notes} on its content.
 *
 * <p>Workers continue during a checkpoint. Data that they have not yet sent is excluded.
 */
public final class PartPieces {
    private static final Logger log = LoggerFactory.getLogger(PartPieces.class);

    private final ClientKeys keys;
    private final JobStorage storage;
    private final CatalogRecord record;
    private final UUID job;
    private final Chunking chunking;
    private final JobMonitor monitor;
    private final Notes notes;
    private final Set<ChunkId> unsent;
    private final Set<Unfinished> unfinishedFolders = ConcurrentHashMap.newKeySet();

    /** The entries of finished folders whose manifest node is not sent yet, by node id. */
    private final Map<ChunkId, List<ManifestEntry>> unsentFolders = new ConcurrentHashMap<>();

    /** The growing chunk lists of large files that have no folder entry yet. */
    private final Set<List<KnownChunk>> filesInProgress =
            Collections.synchronizedSet(Collections.newSetFromMap(new IdentityHashMap<>()));

    private @org.jspecify.annotations.Nullable Reference previousRoot;

    /** A folder whose entries are still being collected. Thread-safe. */
    public interface Unfinished {
        /** Returns a copy of the entries collected so far. */
        List<ManifestEntry> entriesSoFar();
    }

    /** Captures a method's progress at each part piece, so that its next backup can resume from there. */
    public interface Notes {
        /** Remembers nothing. */
        Notes NONE = unsent -> part -> {};

        /**
         * Captures what the method has read so far. Called from any thread, before each part piece.
         *
         * @param unsent matches the chunks that the part piece may lack
         */
        Note take(Predicate<ChunkId> unsent);
    }

    /** A method's progress at the start of a checkpoint. */
    public interface Note {
        /** Persists the progress once the part piece with this header id is committed. */
        void keep(ChunkId part) throws IOException;
    }

    /**
     * Creates the checkpoints of one pass over a source.
     *
     * @param monitor notified of each part piece
     * @param unsent a live set of the frames that are sealed but not yet sent
     */
    PartPieces(
            PieceWriter.Spec spec,
            ClientKeys keys,
            JobStorage storage,
            JobMonitor monitor,
            Notes notes,
            Set<ChunkId> unsent) {
        this.keys = keys;
        this.storage = storage;
        this.record = spec.record();
        this.job = spec.job();
        this.chunking = spec.chunking();
        this.monitor = monitor;
        this.notes = notes;
        this.unsent = unsent;
    }

    /**
     * Includes a large file in checkpoints while it is being read.
     *
     * @param chunks a growing {@link ChunkList}, or another list that is synchronized on itself
     */
    public void reading(List<KnownChunk> chunks) {
        filesInProgress.add(chunks);
    }

    /** Stops tracking a file passed to {@link #filesInProgress}, once its folder has an entry for it. */
    public void entered(List<KnownChunk> chunks) {
        filesInProgress.remove(chunks);
    }

    /** Includes a folder in checkpoints while its entries are being collected. */
    public void begun(Unfinished folder) {
        unfinishedFolders.add(folder);
    }

    /** Records that a folder's manifest node is written. Its entries stay tracked until the node is sent. */
    public void finished(Unfinished folder, Reference node, List<ManifestEntry> entries) {
        if (unsent.contains(node.id())) {
            unsentFolders.put(node.id(), entries);
        }
        unfinishedFolders.remove(folder);
    }

    /** Whether a chunk or manifest node is still waiting for upload. A node is sent only after all its descendants. */
    public boolean isUnsent(ChunkId id) {
        return unsent.contains(id);
    }

    void onSent(ChunkId id) {
        unsentFolders.remove(id);
    }

    /** Commits the uploaded data as a part piece. Returns its header id, or empty if nothing was committed. */
    synchronized Optional<ChunkId> save() throws IOException {
        Note note = notes.take(unsent::contains);
        List<List<KnownChunk>> files;
        synchronized (filesInProgress) {
            files = List.copyOf(filesInProgress);
        }
        try (ChunkSealer sealer = new ChunkSealer(keys)) {
            Part sent = new Part(sealer);
            for (List<KnownChunk> chunks : files) {
                sent.addChunks(chunks);
            }
            // Read before and after the unfinished folders, since workers finish folders and send
            // nodes meanwhile.
            unsentFolders.keySet().removeIf(node -> !unsent.contains(node));
            Map<ChunkId, List<ManifestEntry>> waiting = new HashMap<>(unsentFolders);
            for (Unfinished folder : unfinishedFolders) {
                sent.addEntries(folder.entriesSoFar());
            }
            waiting.putAll(unsentFolders);
            for (List<ManifestEntry> entries : waiting.values()) {
                sent.addEntries(entries);
            }
            if (sent.isEmpty) {
                return Optional.empty();
            }
            if (previousRoot != null) {
                sent.list.add(previousRoot);
            }
            Reference root = sent.list.finish();
            storage.flush();
            storage.awaitDurable();
            PieceHeader header = PieceHeader.seal(record, job, true, chunking, root, keys);
            JobStorage.Committed answer = storage.commit(header.frame());
            if (!answer.missing().isEmpty()) {
                log.info(
                        "job {}: checkpoint skipped, the storage lacks {} chunks",
                        job,
                        answer.missing().size());
                return Optional.empty();
            }
            note.keep(header.id());
            previousRoot = root;
            sent.checkpointedCounts.forEach((chunks, count) -> chunks.checkpointedCount = count);
            monitor.recordPartPiece(header.id());
            log.info("job {}: part piece {} keeps what was sent", job, header.id());
            return Optional.of(header.id());
        }
    }

    /** Like {@link #save}, but only logs a failure, which merely slows down the next backup. */
    void trySave() {
        try {
            var _ = save();
        } catch (IOException | RuntimeException e) {
            log.info("job {}: checkpoint failed: {}", job, e.getMessage());
        }
    }

    /** A handle on periodic checkpointing; closing it stops the thread. */
    public interface Saving extends AutoCloseable {
        @Override
        void close();
    }

    /** Starts saving part pieces in the background, with a fixed delay between them. */
    public Saving every(Duration delay) {
        CountDownLatch ended = new CountDownLatch(1);
        Thread thread = Thread.ofVirtual().name("parts-" + job).start(() -> {
            try {
                while (!ended.await(delay.toMillis(), TimeUnit.MILLISECONDS)) {
                    trySave();
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
        return () -> {
            ended.countDown();
            // Let a running save finish: interrupting it would break the session.
            JobThreadJoiner.join(thread);
        };
    }

    /**
     * The manifest of a part piece, uploaded as it is built. It references the previous part, so long chunk lists contribute
     * only their new chunks.
     */
    private final class Part {
        private final ManifestWriter.SentList list;
        private final IdentityHashMap<ChunkList, Integer> checkpointedCounts = new IdentityHashMap<>();
        private boolean isEmpty = true;

        Part(ChunkSealer sealer) {
            this.list = new ManifestWriter((plain, children) -> {
                        ChunkSealer.Sealed node = sealer.node(plain, children);
                        storage.put(node.frame());
                        return node.reference();
                    })
                    .newSentList();
        }

        /** Adds a reference. Returns false, adding nothing, if its frame is not sent yet. */
        private boolean add(Reference reference) throws IOException {
            if (unsent.contains(reference.id())) {
                return false;
            }
            list.add(reference);
            isEmpty = false;
            return true;
        }

        void addChunks(List<KnownChunk> chunks) throws IOException {
            if (!(chunks instanceof ChunkList growing)) {
                for (KnownChunk chunk : List.copyOf(chunks)) {
                    add(chunk.reference());
                }
                return;
            }
            int count = checkpointedCounts.getOrDefault(growing, growing.checkpointedCount);
            isEmpty &= count == 0;
            boolean unbroken = true;
            for (Iterator<KnownChunk> rest = growing.from(count); rest.hasNext(); ) {
                unbroken &= add(rest.next().reference());
                count += unbroken ? 1 : 0;
            }
            checkpointedCounts.put(growing, count);
        }

        void addEntries(List<ManifestEntry> entries) throws IOException {
            for (ManifestEntry entry : entries) {
                if (entry.content() instanceof ChunkList.References content) {
                    addChunks(content.chunks());
                } else {
                    for (Reference chunk : entry.content()) {
                        add(chunk);
                    }
                }
                if (entry.subtree().isPresent()) {
                    add(entry.subtree().get());
                }
            }
        }
    }
}
