package io.holdfast.agent.piece;

import io.holdfast.agent.proto.v1.BackupOrder;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.Chunker;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.ManifestWriter;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.RootNotes;
import io.holdfast.common.TempFileFolder;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.WalSource;
import io.holdfast.transport.wire.WireCodec;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * Writes a method's data as one data piece. The writer cuts streams into chunks, encrypts them, sends those that the storage lacks,
 * writes the manifest, and commits the piece. It knows no file system: a {@link Source} may read a tree of files, or a database's
 * dump from a pipe.
 *
 * <p>A writer is used once. Each thread of the source has a {@link Lane} of its own.
 */
public final class PieceWriter {
    /** Of one file or stream, in chunks of average size. Each 2,500 of them have a manifest node, which takes memory. */
    private static final long MOST_CHUNKS = 1 << 27;

    /** Of one folder. Further nodes are sealed and offered again by the next backup. */
    private static final int MOST_REMEMBERED_NODES = 1 << 14;

    private final Spec spec;
    private final ClientKeys keys;
    private final JobStorage storage;
    private final JobMonitor monitor;
    private final ChunkUploader.Shared shared;
    private final PartPieces parts;
    private volatile List<Contents> beside = List.of();
    private volatile boolean hasTop;
    private volatile Map<String, String> fields = Map.of();
    private final Set<String> treeMethods = new ConcurrentSkipListSet<>();
    private final List<Lane> lanes = new CopyOnWriteArrayList<>();

    /**
     * The piece to make.
     *
     * @param record the catalog's fields; the writer completes the size and {@code optional}
     * @param beside what the piece holds beside what its source reads
     * @param scratchFolder for the {@link ScratchFile}s of long lists
     */
    public record Spec(
            UUID job,
            CatalogRecord record,
            Chunking chunking,
            Beside beside,
            TempFileFolder scratchFolder) {
        /** With long lists in the system's temporary folder. */
        public Spec(UUID job, CatalogRecord record, Chunking chunking, Beside beside) {
            this(job, record, chunking, beside, TempFileFolder.ofSystem());
        }

        /** The same piece, with long lists in this folder. */
        public Spec withScratchFolder(TempFileFolder folder) {
            return new Spec(job, record, chunking, beside, folder);
        }

        /** A piece of one source. */
        public Spec(UUID job, CatalogRecord record, Chunking chunking) {
            this(job, record, chunking, Beside.NOTHING);
        }

        /** The piece that a node has ordered. */
        public static Spec of(UUID job, BackupOrder order) {
            var sizes = order.getChunking();
            return new Spec(
                    job,
                    WireCodec.record(
                            WireCodec.uuid(order.getPiece(), "backup id"), order.getFields()),
                    new Chunking(
                            sizes.getMin(),
                            sizes.getAverage(),
                            sizes.getMax(),
                            sizes.getNormalization()));
        }
    }

    /** Further sources of a piece, read first. They stand in its top folder, which its source writes by {@link Lane#top}. */
    public interface Beside {
        /** There are none. */
        Beside NOTHING = (_, _) -> List.of();

        /** Gives all data to the writer; each answer has the name that it is to have in the top folder. */
        List<Contents> readInto(PieceWriter writer, JobStorage storage) throws IOException;
    }

    /** Chunks that the storage has from an earlier backup: these are not sealed again. */
    public interface Earlier {
        /** There are none. */
        Earlier NONE = _ -> null;

        /** The chunk with this fingerprint; null when it is not known. */
        @Nullable Reference find(ByteBuffer fingerprint);
    }

    /** A method's half of a backup: the reading. */
    public interface Source {
        /** Gives all data to the writer's lanes, and returns when no thread uses a lane any more. */
        Contents readInto(PieceWriter writer) throws IOException;

        /** Called when all data is durable at the storage. What this throws prevents the piece. */
        default void beforeCommit() throws IOException {}
    }

    /**
     * What a source has read. Bytes and files are all that the piece stands for, changed or not.
     *
     * @param top one file or one folder, with an empty name
     */
    public record Contents(ManifestEntry top, long bytes, long files) {}

    /** How the storage answered the commit. */
    public sealed interface Result {}

    /** The piece is durable; {@code header} is the id of its PIECE frame. */
    public record Committed(ChunkId header, ChunkId root, long bytes, long files)
            implements Result {}

    /** There is no piece, because the storage lacks these chunks. A new writer has to send them again. */
    public record Lacking(List<ChunkId> chunks) implements Result {
        /** Copies the list. */
        public Lacking {
            chunks = List.copyOf(chunks);
        }
    }

    /** A writer that has sent nothing yet. */
    public PieceWriter(
            Spec spec,
            ClientKeys keys,
            JobStorage storage,
            JobMonitor monitor,
            PartPieces.Notes notes) {
        this.spec = spec;
        this.keys = keys;
        this.storage = storage;
        this.monitor = monitor;
        this.shared = new ChunkUploader.Shared(storage, monitor);
        this.parts = new PartPieces(spec, keys, storage, monitor, notes, shared.unsent);
        shared.onSent(parts::sent);
    }

    /**
     * Lets the source read, and commits the piece.
     *
     * @throws CancellationException when the monitor was cancelled; what {@link #parts} knows of is kept
     * @throws IOException when the source or the storage failed; nothing was committed, unless only the answer to the
     *     commit was lost
     */
    public Result write(Source source) throws IOException {
        monitor.session(storage);
        monitor.phase("send");
        monitor.forgetLeftOut();
        try {
            beside = spec.beside().readInto(this, storage);
            Contents contents = withBeside(source.readInto(this));
            // No folder has this entry, and the job may yet be stopped.
            parts.begun(() -> List.of(contents.top()));
            lanes.forEach(Lane::flush);
            Lane last = lanes.isEmpty() ? newLane() : lanes.getFirst();
            Reference root = last.manifest.root(contents.top(), rootNotes());
            last.sink.finish();
            monitor.phase("commit");
            storage.awaitDurable();
            monitor.checkCancelled();
            source.beforeCommit();
            return commit(spec.record(), root, contents);
        } catch (ChunkUploader.Failed e) {
            throw Objects.requireNonNull(e.getCause());
        } catch (CancellationException e) {
            parts.trySave();
            throw e;
        } finally {
            lanes.forEach(Lane::close);
        }
    }

    private Contents withBeside(Contents own) throws JobFailed {
        if (!hasTop) {
            requireNothingBeside();
        }
        return new Contents(
                own.top(),
                own.bytes() + beside.stream().mapToLong(Contents::bytes).sum(),
                own.files() + beside.stream().mapToLong(Contents::files).sum());
    }

    /** For a source that will not write its top folder by {@link Lane#top}, as soon as it knows. */
    public void requireNothingBeside() throws JobFailed {
        if (!beside.isEmpty()) {
            throw new JobFailed(
                    "The top folder of this backup has too many names to take the client's named"
                            + " sources, too; nothing was backed up");
        }
    }

    /** Adds one of the {@link RootNotes#treeMethods}. */
    public void addTreeMethod(String nameAndVersion) {
        treeMethods.add(nameAndVersion);
    }

    private RootNotes rootNotes() {
        return new RootNotes(monitor.omissions().list(), List.copyOf(treeMethods));
    }

    /** What the job reports to. */
    public JobMonitor monitor() {
        return monitor;
    }

    /** Sets the moments that the piece, or the next checkpoint, can restore. */
    public void covers(WalSource.Coverage moments) {
        fields = Map.of(WalSource.COVERS, moments.text());
    }

    /** Commits a whole piece of what a source with one lane has so far; see {@link WalSource}. The source goes on. */
    public void checkpoint(Lane lane, Contents contents) throws IOException {
        lane.flush();
        Reference root = lane.manifest.root(contents.top(), rootNotes());
        lane.sink.finish();
        storage.flush();
        storage.awaitDurable();
        UUID id = WalSource.checkpointId(spec.record().piece(), root.id().toString());
        if (!(commit(spec.record().withPiece(id), root, contents) instanceof Committed done)) {
            throw new JobFailed("The storage lacks chunks that it was sent; check its store");
        }
        monitor.checkpointed(done.header());
    }

    /** For a source that catches unchecked I/O errors: the cause of its own. A storage's is thrown on. */
    public static IOException ofSource(UncheckedIOException e) {
        if (e instanceof ChunkUploader.Failed) {
            throw e;
        }
        return Objects.requireNonNull(e.getCause());
    }

    private Result commit(CatalogRecord record, Reference root, Contents contents)
            throws IOException {
        SortedMap<String, String> optional = new TreeMap<>(record.optional());
        optional.putAll(fields);
        optional.putIfAbsent("job", spec.job().toString());
        optional.putIfAbsent("files", Long.toString(contents.files()));
        optional.putIfAbsent("root", root.id().toString());
        PieceHeader header =
                PieceHeader.seal(
                        record.with(contents.bytes(), optional),
                        spec.job(),
                        false,
                        spec.chunking(),
                        root,
                        keys);
        JobStorage.Committed answer = storage.commit(header.frame());
        if (!answer.missing().isEmpty()) {
            return new Lacking(answer.missing());
        }
        monitor.committed(header);
        return new Committed(header.id(), root.id(), contents.bytes(), contents.files());
    }

    /** Opens a lane for one thread of the source. A lane holds about 20 MB, until {@link #write} ends. */
    public Lane newLane() {
        Lane lane = new Lane();
        lanes.add(lane);
        return lane;
    }

    /** Keeps the work of an interrupted backup, as far as the source says what is in progress. */
    public PartPieces parts() {
        return parts;
    }

    /**
     * One thread's handle for writing to the piece; not thread-safe. Storage failures are thrown unchecked, so that a source cannot
     * mistake them for read errors. The source must let them propagate to {@link PieceWriter#write}.
     */
    public final class Lane {
        private final ChunkUploader sink = new ChunkUploader(shared, new ChunkSealer(keys));
        private final ManifestWriter manifest = new ManifestWriter(sink::node);
        private final ScratchFile scratch = new ScratchFile(spec.scratchFolder());
        private @Nullable Chunker chunker;

        private Lane() {}

        /** An empty list for the chunks of a stream. The lane's earlier lists cannot grow any more; all last until {@link #write} ends. */
        public ChunkList newList() {
            return new ChunkList(scratch);
        }

        /** @throws JobFailed when a file or stream with so much data is too large: 128 TiB with the default chunking */
        public void requireSize(long bytes) throws JobFailed {
            long most = MOST_CHUNKS * spec.chunking().averageBytes();
            if (bytes > most) {
                throw new JobFailed(
                        String.format(
                                Locale.ROOT,
                                "it has more than %,d GiB of data, the limit for one file or dump. Split it",
                                most >> 30));
            }
        }

        private void close() {
            sink.close();
            scratch.close();
        }

        /**
         * Takes a whole content that is too small to be cut; keeps no array.
         *
         * @param length from 1 to the chunking's smallest size, or to 32 KiB
         */
        public KnownChunk small(byte[] plain, int length, Earlier before) {
            monitor.countRead(length);
            return sink.data(plain, 0, length, before);
        }

        /** The same, with the earlier chunks by fingerprint. */
        public KnownChunk small(byte[] plain, int length, Map<ByteBuffer, Reference> before) {
            return small(plain, length, before::get);
        }

        /** Takes a block of a disk as one chunk; keeps no array. */
        public KnownChunk block(byte[] plain, int length) {
            return small(plain, length, Earlier.NONE);
        }

        /**
         * Reads a stream to its end, and leaves it open.
         *
         * @param chunks gets each chunk as soon as it is cut; see {@link #newList}
         * @return how many bytes the stream had
         * @throws IOException when the stream failed, or is too long
         */
        public long stream(InputStream in, Earlier before, List<KnownChunk> chunks)
                throws IOException {
            InputStream source = new Counted(in);
            Chunker cutter = chunker;
            if (cutter == null) {
                cutter = new Chunker(spec.chunking(), source);
                chunker = cutter;
            } else {
                cutter.reset(source);
            }
            long bytes = 0;
            while (cutter.next()) {
                chunks.add(sink.data(cutter.buffer(), cutter.offset(), cutter.length(), before));
                bytes += cutter.length();
                requireSize(bytes);
            }
            return bytes;
        }

        /** The same, with the earlier chunks by fingerprint. */
        public long stream(
                InputStream in, Map<ByteBuffer, Reference> before, List<KnownChunk> chunks)
                throws IOException {
            return stream(in, before::get, chunks);
        }

        /** Writes the node of a folder, whose entries are sorted by name as unsigned bytes. */
        public Reference folder(List<ManifestEntry> entries) throws IOException {
            return manifest.directory(entries);
        }

        /**
         * As {@link #folder(List)}, for a folder that is backed up repeatedly.
         *
         * @param before its nodes in a piece that the storage has, by fingerprint: these are neither sealed nor offered again
         * @param nodes gets its nodes of today, and its top one also by the fingerprint of all entries
         */
        public Reference folder(
                List<ManifestEntry> entries,
                Map<ByteBuffer, Reference> before,
                List<KnownChunk> nodes)
                throws IOException {
            Optional<ByteBuffer> whole = sink.fingerprint(entries);
            Optional<Reference> same = whole.map(before::get);
            if (same.isPresent()) {
                before.forEach((fingerprint, node) -> nodes.add(new KnownChunk(node, fingerprint)));
                return same.get();
            }
            Reference top =
                    new ManifestWriter(
                                    (plain, children) -> {
                                        KnownChunk node = sink.node(plain, children, before);
                                        if (nodes.size() < MOST_REMEMBERED_NODES) {
                                            nodes.add(node);
                                        }
                                        return node.reference();
                                    })
                            .directory(entries);
            whole.ifPresent(fingerprint -> nodes.add(new KnownChunk(top, fingerprint)));
            return top;
        }

        /** As {@link #folder} for the piece's top folder, which also gets what is {@link Beside} the source. */
        public Reference top(List<ManifestEntry> entries) throws IOException {
            hasTop = true;
            if (beside.isEmpty()) {
                return folder(entries);
            }
            SortedMap<byte[], ManifestEntry> all = new TreeMap<>(Arrays::compareUnsigned);
            entries.forEach(entry -> all.put(entry.name(), entry));
            for (Contents other : beside) {
                if (all.put(other.top().name(), other.top()) != null) {
                    monitor.leaveOut(
                            other.top().name(),
                            "skipped: a backup keeps its dumps under this name. Move it away");
                }
            }
            return folder(List.copyOf(all.values()));
        }

        /** Writes the node of a folder that was written slice by slice, each by {@link #folder}. */
        public Reference joined(List<ManifestWriter.Slice> slices) throws IOException {
            return manifest.joined(slices);
        }

        /** Sends what the lane has gathered. A thread calls this before it idles: nodes wait for every lane. */
        public void flush() {
            sink.flush();
        }
    }

    /** A stream that counts what is read, and fails once the job is cancelled. */
    private final class Counted extends FilterInputStream {
        Counted(InputStream in) {
            super(in);
        }

        @Override
        public int read(byte[] into, int offset, int length) throws IOException {
            monitor.checkCancelled();
            int count = super.read(into, offset, length);
            if (count > 0) {
                monitor.countRead(count);
            }
            return count;
        }
    }
}
