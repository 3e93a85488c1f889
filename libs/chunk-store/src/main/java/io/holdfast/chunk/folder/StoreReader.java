package io.holdfast.chunk.folder;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameDecoder;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.FrameSet;
import io.holdfast.chunk.ManifestReader;
import io.holdfast.chunk.PieceCompletenessVerifier;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.StoreException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntConsumer;

/**
 * Reads a store's frames without locking or modifying it, so the store may be running or mounted read-only. Sees the frames present
 * at its creation; those swept later read as damaged. Uses the store's index runs; each frame outside them takes 55 bytes of heap.
 * Only {@link #read}, {@link #holds} and {@link #planReads} are thread-safe.
 */
public final class StoreReader implements Closeable {
    /** One pack short of a power of two, so that the last pack does not double a heap table's capacity. */
    private static final int TABLE_FRAMES = (1 << 20) - PackFormat.MAX_FRAMES;

    /** The chunks of a batch are read in log order instead of manifest order, because in a bucket each seek is a request. */
    private static final int CHUNKS_PER_BATCH = 500_000;

    private final Path folder;
    private final boolean isVault;
    private final PackBackend backend;
    private final ChunkIndex index;
    private final PieceCompletenessVerifier verifier = new PieceCompletenessVerifier();
    private final List<StartupScanFinding> findings;

    /**
     * Loads the index from the runs, the pack indexes and, failing those, the packs.
     *
     * @throws IOException if the folder is not a store
     */
    public StoreReader(Path folder) throws IOException {
        this.folder = folder;
        this.isVault = VaultMarker.isIn(folder);
        this.backend = BucketSettingsFile.openBackend(folder);
        StoreStartupScan scan = StoreStartupScan.scan(folder, backend);
        if (scan.incarnation().isEmpty()) {
            throw new IOException(
                    "There is no chunk store at %s. Mount its disk, and name the folder that has the file STORE."
                            .formatted(folder));
        }
        IndexRunManager runs = new IndexRunManager(folder, scan.incarnation().get(), null, _ -> {});
        this.index = new ChunkIndex(runs, backend, TABLE_FRAMES);
        try {
            index.load(scan, _ -> {});
        } catch (IOException | RuntimeException e) {
            index.close();
            throw e;
        }
        index.publish(index.size());
        this.findings = scan.findings();
    }

    /** Describes the missing and damaged packs. Which pieces they held is unknown. */
    public List<String> damageMessages() {
        return findings.stream()
                .filter(finding -> switch (finding.kind()) {
                    case DAMAGE, PACK_LOST, BACKUPS_LOST -> true;
                    case TORN_TAIL, INDEX_REBUILT, STORE_FILE_REBUILT -> false;
                })
                .map(StartupScanFinding::message)
                .toList();
    }

    public boolean isVault() {
        return isVault;
    }

    /** Whether this is a vault that should have more {@link #pieces}. */
    public boolean hasLostBackups() {
        return findings.stream().anyMatch(finding -> finding.kind() == StartupScanFinding.Kind.BACKUPS_LOST);
    }

    /** The ids of all PIECE frames, each once, in the order of writing. */
    public List<ChunkId> pieces() {
        return index.pieces().stream()
                .mapToObj(n -> index.get(n).id())
                .distinct()
                .toList();
    }

    /**
     * Reads a frame and verifies it against its id.
     *
     * @throws StoreException.Missing when it is not here
     * @throws StoreException.Corrupt when its bytes have another id
     */
    public byte[] read(ChunkId id) throws IOException {
        ChunkIndex.Located at = index.locate(id);
        if (at == null) {
            throw new StoreException.Missing("Chunk " + id + " is not in store " + folder);
        }
        byte[] frame = new byte[at.frameBytes()];
        backend.read(at, new byte[PackFormat.RECORD_HEADER_BYTES], frame);
        if (!Frame.id(frame).equals(id)) {
            throw new StoreException.Corrupt("Chunk " + id + " in " + backend.packName(at.pack()) + " is damaged");
        }
        return frame;
    }

    public boolean holds(ChunkId id) {
        return index.locate(id) != null;
    }

    /** As {@link io.holdfast.chunk.ChunkStore#planReads}. */
    public int planReads(Collection<ChunkId> ids) {
        return backend.planReads(ids, index);
    }

    /**
     * Whether all frames below a root are stored. Reads only manifest nodes not verified before, and no data.
     *
     * @param beforeNode may throw to cancel the check
     */
    public boolean isComplete(ChunkId root, Runnable beforeNode) throws IOException {
        try {
            return verifier.findMissing(root, new Indexed(beforeNode)).isEmpty();
        } catch (StoreException.Corrupt e) {
            return false;
        }
    }

    /**
     * Decrypts every frame below a root. Each is read only once, since a small manifest may repeat a folder or chunk almost
     * endlessly. Holds one node in memory, plus a reference per queued frame.
     *
     * @param onChunk receives the plaintext length of each file chunk
     * @throws IOException at the first missing, damaged or malformed frame
     */
    public void decryptAll(Reference root, IntConsumer onChunk) throws IOException {
        try (FrameDecoder decoder = new FrameDecoder()) {
            ManifestReader manifest = new ManifestReader(node -> decoder.open(node, read(node.id())));
            var _ = manifest.root(root);
            FrameSet seen = new FrameSet();
            Deque<Reference> nodes = new ArrayDeque<>(List.of(root));
            SortedMap<Integer, Reference> chunks = new TreeMap<>();
            while (!nodes.isEmpty()) {
                for (Reference child : manifest.children(nodes.pop())) {
                    int number = index.findDurable(child.id());
                    if (number < 0) {
                        throw new StoreException.Missing("Chunk " + child.id() + " is not intact in store " + folder);
                    }
                    if (!seen.add(number)) {
                        continue;
                    }
                    if (index.kind(number) == FrameKind.NODE) {
                        nodes.push(child);
                    } else {
                        chunks.put(number, child);
                    }
                }
                if (nodes.isEmpty() || chunks.size() >= CHUNKS_PER_BATCH) {
                    for (Reference chunk : chunks.values()) {
                        onChunk.accept(decoder.data(chunk, read(chunk.id())).length);
                    }
                    chunks.clear();
                }
            }
        }
    }

    @Override
    public void close() throws IOException {
        index.close();
        backend.close();
    }

    private final class Indexed implements PieceCompletenessVerifier.StoredFrames {
        private final Runnable beforeNode;

        Indexed(Runnable beforeNode) {
            this.beforeNode = beforeNode;
        }

        @Override
        public int number(ChunkId id) {
            return index.findDurable(id);
        }

        @Override
        public ChunkId id(int number) {
            return index.get(number).id();
        }

        @Override
        public FrameKind kind(int number) {
            return index.kind(number);
        }

        @Override
        public List<ChunkId> children(ChunkId node) throws IOException {
            beforeNode.run();
            byte[] frame = read(node);
            return Frame.parse(frame, 0, frame.length).children();
        }
    }
}
