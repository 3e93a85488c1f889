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

    /** Folders that are not whole yet. */
    private final Set<Unfinished> unfinished = ConcurrentHashMap.newKeySet();

    /** What is in folders whose node is written, by that node, until it is sent. */
    private final Map<ChunkId, List<ManifestEntry>> written = new ConcurrentHashMap<>();

    /** Chunks of large files that no folder has an entry of yet; lists that grow. */
    private final Set<List<KnownChunk>> reading =
            Collections.synchronizedSet(Collections.newSetFromMap(new IdentityHashMap<>()));

    private @org.jspecify.annotations.Nullable Reference last;

    /** A folder whose entries come one by one. Safe from any thread. */
    public interface Unfinished {
        /** A copy of the entries that are known. */
        List<ManifestEntry> entriesSoFar();
    }

    /** What a method remembers of a part piece, so that its next backup can go on from there. */
    public interface Notes {
        /** Remembers nothing. */
        Notes NONE = unsent -> part -> {};

        /**
         * Notes what the method has read so far. Called from any thread, before each part piece.
         *
         * @param unsent true of chunks that the part piece may lack
         */
        Note take(Predicate<ChunkId> unsent);
    }

    /** What a method had read when a part piece was begun. */
    public interface Note {
        /** Keeps the note, now that the storage has the part piece with this PIECE frame. */
        void keep(ChunkId part) throws IOException;
    }

    /**
     * For one reading of a source.
     *
     * @param monitor notified of each part piece
     * @param unsent ids that are sealed and were not given to the storage yet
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
     * A large file is being read.
     *
     * @param chunks grows; a {@link ChunkList}, or another list that is synchronized on itself
     */
    public void reading(List<KnownChunk> chunks) {
        reading.add(chunks);
    }

    /** A file that was being read has its entry in a folder now. */
    public void entered(List<KnownChunk> chunks) {
        reading.remove(chunks);
    }

    /** A folder begins to get its entries. */
    public void begun(Unfinished folder) {
        unfinished.add(folder);
    }

    /** A folder has got its node, which may not be sent yet. */
    public void finished(Unfinished folder, Reference node, List<ManifestEntry> entries) {
        if (unsent.contains(node.id())) {
            written.put(node.id(), entries);
        }
        unfinished.remove(folder);
    }

    /** Whether a chunk or node of this backup still waits to be sent. A node waits for all below it. */
    public boolean isUnsent(ChunkId id) {
        return unsent.contains(id);
    }

    /** The storage has been given this. */
    void sent(ChunkId id) {
        written.remove(id);
    }

    /**
     * Makes a part piece of what was sent.
     *
     * @return id of its PIECE frame; empty when there is nothing to keep
     */
    synchronized Optional<ChunkId> save() throws IOException {
        Note note = notes.take(unsent::contains);
        List<List<KnownChunk>> files;
        synchronized (reading) {
            files = List.copyOf(reading);
        }
        try (ChunkSealer sealer = new ChunkSealer(keys)) {
            Part sent = new Part(sealer);
            for (List<KnownChunk> chunks : files) {
                sent.addChunks(chunks);
            }
            // Before and after: meanwhile, folders are written and nodes are sent.
            written.keySet().removeIf(node -> !unsent.contains(node));
            Map<ChunkId, List<ManifestEntry>> waiting = new HashMap<>(written);
            for (Unfinished folder : unfinished) {
                sent.addEntries(folder.entriesSoFar());
            }
            waiting.putAll(written);
            for (List<ManifestEntry> entries : waiting.values()) {
                sent.addEntries(entries);
            }
            if (sent.isEmpty) {
                return Optional.empty();
            }
            if (last != null) {
                sent.list.add(last);
            }
            Reference root = sent.list.finish();
            storage.flush();
            storage.awaitDurable();
            PieceHeader header = PieceHeader.seal(record, job, true, chunking, root, keys);
            JobStorage.Committed answer = storage.commit(header.frame());
            if (!answer.missing().isEmpty()) {
                log.info(
                        "job {}: no part piece, the storage lacks {}",
                        job,
                        answer.missing().size());
                return Optional.empty();
            }
            note.keep(header.id());
            last = root;
            sent.kept.forEach((chunks, count) -> chunks.kept = count);
            monitor.kept(header.id());
            log.info("job {}: part piece {} keeps what was sent", job, header.id());
            return Optional.of(header.id());
        }
    }

    /** Saves; a failure costs time at the next backup alone. */
    void trySave() {
        try {
            var _ = save();
        } catch (IOException | RuntimeException e) {
            log.info("job {}: what was sent is not kept: {}", job, e.getMessage());
        }
    }

    /** A thread that saves from time to time, until it is closed. */
    public interface Saving extends AutoCloseable {
        @Override
        void close();
    }

    /** Saves repeatedly, {@code pause} after the last time. */
    public Saving every(Duration pause) {
        CountDownLatch ended = new CountDownLatch(1);
        Thread thread =
                Thread.ofVirtual()
                        .name("parts-" + job)
                        .start(() -> {
                            try {
                                while (!ended.await(pause.toMillis(), TimeUnit.MILLISECONDS)) {
                                    trySave();
                                }
                            } catch (InterruptedException e) {
                                Thread.currentThread().interrupt();
                            }
                        });
        return () -> {
            ended.countDown();
            // A save under way is let end: an interrupted one would cost the session.
            JobThreadJoiner.join(thread);
        };
    }

    /** The manifest of a part piece, sent as it is gathered. It names the last one, and so only what long lists have gained since. */
    private final class Part {
        private final ManifestWriter.SentList list;
        private final IdentityHashMap<ChunkList, Integer> kept = new IdentityHashMap<>();
        private boolean isEmpty = true;

        Part(ChunkSealer sealer) {
            this.list =
                    new ManifestWriter(
                                    (plain, children) -> {
                                        ChunkSealer.Sealed node = sealer.node(plain, children);
                                        storage.put(node.frame());
                                        return node.reference();
                                    })
                            .sentList();
        }

        /** @return false when the storage may lack it */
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
            int count = kept.getOrDefault(growing, growing.kept);
            isEmpty &= count == 0;
            boolean unbroken = true;
            for (Iterator<KnownChunk> rest = growing.from(count); rest.hasNext(); ) {
                unbroken &= add(rest.next().reference());
                count += unbroken ? 1 : 0;
            }
            kept.put(growing, count);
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
