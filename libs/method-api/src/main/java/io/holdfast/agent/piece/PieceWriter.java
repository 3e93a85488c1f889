package io.holdfast.agent.piece;

import io.holdfast.agent.proto.v1.BackupOrder;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.Chunker;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.Exclusions;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.ManifestWriter;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.RootNotes;
import io.holdfast.common.TempFileFolder;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.Continuous;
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
import java.util.NavigableMap;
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
    /** Counted in chunks of average size. Bounds memory use, since every 2,500 chunks need a manifest node. */
    private static final long MAX_CHUNKS_PER_FILE = 1 << 27;

    /** The limit per folder. The next backup seals and offers any further manifest nodes again. */
    private static final int MAX_REMEMBERED_NODES = 1 << 14;

    private final Spec spec;
    private final ClientKeys keys;
    private final JobStorage storage;
    private final JobMonitor monitor;
    private final ChunkUploader.Shared uploadState;
    private final PartPieces parts;
    private final SealerPool sealers;
    private volatile List<Contents> extraContents = List.of();
    private volatile boolean topFolderWritten;
    private volatile Map<String, String> extraCatalogFields = Map.of();
    private final Set<String> treeMethods = new ConcurrentSkipListSet<>();
    private Optional<Exclusions> exclusions = Optional.empty();
    private final List<Lane> lanes = new CopyOnWriteArrayList<>();

    /**
     * Describes the piece to write.
     *
     * @param record the catalog's fields; the writer completes the size and {@code optional}
     * @param beside additional sources to store next to the main source
     * @param scratchFolder holds the {@link ScratchFile}s of long chunk lists
     * @param workers how many threads seal one large file
     */
    public record Spec(
            UUID job,
            CatalogRecord record,
            Chunking chunking,
            Beside beside,
            TempFileFolder scratchFolder,
            int workers) {
        /** Seals each file on the thread that reads it. */
        public Spec(UUID job, CatalogRecord record, Chunking chunking, Beside beside, TempFileFolder scratchFolder) {
            this(job, record, chunking, beside, scratchFolder, 1);
        }

        /** Uses the system's temporary folder for scratch files. */
        public Spec(UUID job, CatalogRecord record, Chunking chunking, Beside beside) {
            this(job, record, chunking, beside, TempFileFolder.ofSystem());
        }

        public Spec withScratchFolder(TempFileFolder folder) {
            return new Spec(job, record, chunking, beside, folder, workers);
        }

        public Spec withWorkers(int count) {
            return new Spec(job, record, chunking, beside, scratchFolder, count);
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
                    WireCodec.record(WireCodec.uuid(order.getPiece(), "backup id"), order.getFields()),
                    new Chunking(sizes.getMin(), sizes.getAverage(), sizes.getMax(), sizes.getNormalization()));
        }
    }

    /** Additional sources of a piece, read before the main source. {@link Lane#top} adds them to the top folder. */
    public interface Beside {
        /** No additional sources. */
        Beside NOTHING = (_, _) -> List.of();

        /** Writes the data of these sources, and returns their entries for the top folder. */
        List<Contents> readInto(PieceWriter writer, JobStorage storage) throws IOException;
    }

    /** Chunks that the storage has from an earlier backup: these are not sealed again. */
    public interface Earlier {
        /** No earlier chunks. */
        Earlier NONE = _ -> null;

        /** The chunk with this fingerprint; null when it is not known. */
        @Nullable
        Reference find(ByteBuffer fingerprint);
    }

    /** Reads the data to back up; implemented by a method. */
    public interface Source {
        /** Gives all data to the writer's lanes, and returns when no thread uses a lane any more. */
        Contents readInto(PieceWriter writer) throws IOException;

        /** Called once all data is durable at the storage. An exception prevents the commit. */
        default void beforeCommit() throws IOException {}
    }

    /**
     * The result of reading a source. The byte and file totals include unchanged data.
     *
     * @param top one file or one folder, with an empty name
     */
    public record Contents(ManifestEntry top, long bytes, long files) {}

    /** The result of committing a piece. */
    public sealed interface Result {}

    /** The piece is durable; {@code header} is the id of its PIECE frame. */
    public record Committed(ChunkId header, ChunkId root, long bytes, long files) implements Result {}

    /** The commit failed because the storage lacks these chunks. A new writer must send them again. */
    public record Lacking(List<ChunkId> chunks) implements Result {
        public Lacking {
            chunks = List.copyOf(chunks);
        }
    }

    public PieceWriter(Spec spec, ClientKeys keys, JobStorage storage, JobMonitor monitor, PartPieces.Notes notes) {
        this.spec = spec;
        this.keys = keys;
        this.storage = storage;
        this.monitor = monitor;
        this.uploadState = new ChunkUploader.Shared(storage, monitor);
        this.parts = new PartPieces(spec, keys, storage, monitor, notes, uploadState.unsent);
        this.sealers = new SealerPool(keys, Math.max(0, spec.workers() - 1));
        uploadState.onSent(parts::onSent);
    }

    /** What a source has given, with the notes for its root. */
    public record Tree(Contents contents, RootNotes notes) {}

    private interface Ending<T> {
        T apply(Lane lane, Contents contents) throws IOException;
    }

    /**
     * Reads the source and commits the piece.
     *
     * @throws CancellationException if the job was cancelled; the data tracked by {@link #parts} is checkpointed
     * @throws IOException if the source or the storage failed; nothing was committed, unless only the commit's response was
     *     lost
     */
    public Result write(Source source) throws IOException {
        return read(source, (lane, contents) -> {
            Reference root = lane.manifest.writeRoot(contents.top(), rootNotes());
            awaitDurable(lane, source);
            return commit(spec.record(), root, contents);
        });
    }

    /** Like {@link #write}, but leaves the root and the commit to a {@link StateSeries}. */
    public Tree send(Source source) throws IOException {
        return read(source, (lane, contents) -> {
            awaitDurable(lane, source);
            ManifestEntry top = contents.top();
            if (top.type() == ManifestEntry.Type.FILE) { // its list of chunks ends with the lane
                top = ManifestEntry.file(
                                top.name(),
                                top.attributes(),
                                top.size(),
                                0,
                                top.holes(),
                                List.copyOf(top.content()),
                                top.offset())
                        .withDigest(top.digest());
            }
            return new Tree(new Contents(top, contents.bytes(), contents.files()), rootNotes());
        });
    }

    private void awaitDurable(Lane lane, Source source) throws IOException {
        lane.uploader.sendRemainingManifestNodes();
        monitor.phase("commit");
        storage.awaitDurable();
        monitor.checkCancelled();
        source.beforeCommit();
    }

    private <T> T read(Source source, Ending<T> ending) throws IOException {
        monitor.session(storage);
        monitor.phase("send");
        monitor.forgetLeftOut();
        try {
            extraContents = spec.beside().readInto(this, storage);
            Contents contents = addExtraTotals(source.readInto(this));
            // Track the top entry, which is in no folder, in case the job is stopped now.
            parts.begun(() -> List.of(contents.top()));
            lanes.forEach(Lane::flush);
            return ending.apply(lanes.isEmpty() ? newLane() : lanes.getFirst(), contents);
        } catch (ChunkUploader.Failed e) {
            throw Objects.requireNonNull(e.getCause());
        } catch (CancellationException e) {
            parts.trySave();
            throw e;
        } finally {
            sealers.close();
            lanes.forEach(Lane::close);
        }
    }

    private Contents addExtraTotals(Contents own) throws JobFailed {
        if (!topFolderWritten) {
            requireNothingBeside();
        }
        return new Contents(
                own.top(),
                own.bytes() + extraContents.stream().mapToLong(Contents::bytes).sum(),
                own.files() + extraContents.stream().mapToLong(Contents::files).sum());
    }

    /** Fails if the piece has additional sources. A source calls this as soon as it knows that it cannot use {@link Lane#top}. */
    public void requireNothingBeside() throws JobFailed {
        if (!extraContents.isEmpty()) {
            throw new JobFailed(
                    "The top folder of this backup has too many names to take the client's named sources, too; nothing was backed up");
        }
    }

    /** Adds one of the {@link RootNotes#treeMethods}. */
    public void addTreeMethod(String nameAndVersion) {
        treeMethods.add(nameAndVersion);
    }

    /** Sets the {@link RootNotes#exclusions}, before the source returns its contents. */
    public void setExclusions(Exclusions value) {
        exclusions = Optional.of(value);
    }

    private RootNotes rootNotes() {
        return new RootNotes(monitor.omissions().list(), List.copyOf(treeMethods), exclusions);
    }

    public JobMonitor monitor() {
        return monitor;
    }

    /** Sets {@link Continuous#AGENT_FIELDS} of the piece, or of the next checkpoint. */
    public void setContinuousFields(Map<String, String> fields) {
        extraCatalogFields = fields;
    }

    /** Commits the data so far as a complete piece, while the source continues. For single-lane sources; see {@link Continuous}. */
    public void checkpoint(Lane lane, Contents contents) throws IOException {
        lane.flush();
        Reference root = lane.manifest.writeRoot(contents.top(), rootNotes());
        lane.uploader.sendRemainingManifestNodes();
        storage.flush();
        storage.awaitDurable();
        UUID id = Continuous.checkpointId(spec.record().piece(), root.id().toString());
        if (!(commit(spec.record().withPiece(id), root, contents) instanceof Committed done)) {
            throw new JobFailed("The storage lacks chunks that it was sent; check its store");
        }
        monitor.recordCheckpoint(done.header());
    }

    /** Unwraps a source's unchecked I/O error. A storage failure is rethrown instead, since it must propagate. */
    public static IOException ofSource(UncheckedIOException e) {
        if (e instanceof ChunkUploader.Failed) {
            throw e;
        }
        return Objects.requireNonNull(e.getCause());
    }

    Result commit(CatalogRecord record, Reference root, Contents contents) throws IOException {
        SortedMap<String, String> optional = new TreeMap<>(record.optional());
        optional.putAll(extraCatalogFields);
        optional.putIfAbsent("job", spec.job().toString());
        optional.putIfAbsent("files", Long.toString(contents.files()));
        optional.putIfAbsent("root", root.id().toString());
        CatalogRecord complete = record.with(contents.bytes(), optional);
        PieceHeader header = PieceHeader.seal(complete, spec.job(), false, spec.chunking(), root, keys);
        JobStorage.Committed answer = storage.commit(header.frame());
        if (!answer.missing().isEmpty()) {
            return new Lacking(answer.missing());
        }
        monitor.recordCommit(header);
        return new Committed(header.id(), root.id(), contents.bytes(), contents.files());
    }

    /** Opens a lane for one thread of the source. A lane holds about 20 MB, until {@link #write} ends. */
    public Lane newLane() {
        Lane lane = new Lane();
        lanes.add(lane);
        return lane;
    }

    /** Returns the checkpointer, to which the source reports its files and folders in progress. */
    public PartPieces parts() {
        return parts;
    }

    /**
     * One thread's handle for writing to the piece; not thread-safe. Storage failures are thrown unchecked, so that a source cannot
     * mistake them for read errors. The source must let them propagate to {@link PieceWriter#write}.
     */
    public final class Lane {
        private final ChunkUploader uploader = new ChunkUploader(uploadState, new ChunkSealer(keys));
        private final ManifestWriter manifest = new ManifestWriter(uploader::addNode);
        private final ScratchFile scratch = new ScratchFile(spec.scratchFolder());
        private @Nullable Chunker chunker;

        private Lane() {}

        /** Returns an empty chunk list, valid until {@link #write} ends. The lane's earlier lists can no longer grow. */
        public ChunkList newList() {
            return new ChunkList(scratch);
        }

        /** @throws JobFailed if the size exceeds the limit for one file or stream: 128 TiB with the default chunking */
        public void requireSize(long bytes) throws JobFailed {
            long maxBytes = MAX_CHUNKS_PER_FILE * spec.chunking().averageBytes();
            if (bytes > maxBytes) {
                throw new JobFailed(String.format(
                        Locale.ROOT,
                        "it has more than %,d GiB of data, the limit for one file or dump. Split it",
                        maxBytes >> 30));
            }
        }

        private void close() {
            uploader.close();
            scratch.close();
        }

        /**
         * Stores content that is too small to split as one chunk. Does not retain the array.
         *
         * @param length from 1 to the chunking's minimum size, or to 32 KiB
         */
        public KnownChunk small(byte[] plain, int length, Earlier before) {
            monitor.countRead(length);
            return uploader.addData(plain, 0, length, before);
        }

        /** Stores small content as one chunk, reusing an earlier chunk with the same fingerprint. */
        public KnownChunk small(byte[] plain, int length, Map<ByteBuffer, Reference> before) {
            return small(plain, length, before::get);
        }

        /** Returns a pipeline that appends to {@code chunks}, for a source that cuts its own and counts what it reads. */
        public ChunkPipeline pipeline(List<KnownChunk> chunks) {
            return new ChunkPipeline(uploader, sealers, chunks);
        }

        /**
         * Chunks and stores a stream, without closing it.
         *
         * @param chunks receives each chunk as soon as it is queued for upload; see {@link #newList}
         * @return the number of bytes read
         * @throws IOException if the stream fails or is too long
         */
        public long stream(InputStream in, Earlier before, List<KnownChunk> chunks) throws IOException {
            InputStream source = new Counted(in);
            Chunker cutter = chunker;
            if (cutter == null) {
                cutter = new Chunker(spec.chunking(), source);
                chunker = cutter;
            } else {
                cutter.reset(source);
            }
            long bytes = 0;
            ChunkPipeline pipeline = pipeline(chunks);
            while (cutter.next()) {
                pipeline.add(cutter.buffer(), cutter.offset(), cutter.length(), before);
                bytes += cutter.length();
                requireSize(bytes);
            }
            pipeline.finish();
            return bytes;
        }

        /** Writes the manifest node of a folder, whose entries are sorted by name as unsigned bytes. */
        public Reference folder(List<ManifestEntry> entries) throws IOException {
            return manifest.writeDirectory(entries);
        }

        /**
         * Like {@link #folder(List)}, but reuses unchanged manifest nodes.
         *
         * @param before the folder's nodes in a stored piece, by fingerprint; these are neither sealed nor offered again
         * @param nodes receives the current nodes, plus the top node under the fingerprint of all entries
         */
        public Reference folder(List<ManifestEntry> entries, Map<ByteBuffer, Reference> before, List<KnownChunk> nodes)
                throws IOException {
            Optional<ByteBuffer> whole = uploader.fingerprint(entries);
            Optional<Reference> same = whole.map(before::get);
            if (same.isPresent()) {
                before.forEach((fingerprint, node) -> nodes.add(new KnownChunk(node, fingerprint)));
                return same.get();
            }
            Reference top = new ManifestWriter((plain, children) -> {
                        KnownChunk node = uploader.addNode(plain, children, before);
                        if (nodes.size() < MAX_REMEMBERED_NODES) {
                            nodes.add(node);
                        }
                        return node.reference();
                    })
                    .writeDirectory(entries);
            whole.ifPresent(fingerprint -> nodes.add(new KnownChunk(top, fingerprint)));
            return top;
        }

        /** Writes the manifest node of the piece's top folder, adding the entries of the {@link Beside} sources. */
        public Reference top(List<ManifestEntry> entries) throws IOException {
            topFolderWritten = true;
            if (extraContents.isEmpty()) {
                return folder(entries);
            }
            SortedMap<byte[], ManifestEntry> all = new TreeMap<>(Arrays::compareUnsigned);
            entries.forEach(entry -> all.put(entry.name(), entry));
            for (Contents other : extraContents) {
                if (all.put(other.top().name(), other.top()) != null) {
                    monitor.leaveOut(
                            other.top().name(), "skipped: a backup keeps its dumps under this name. Move it away");
                }
            }
            return folder(List.copyOf(all.values()));
        }

        /** Writes a folder of an earlier piece with some changes; see {@link ManifestWriter#patchDirectory}. */
        public Optional<Reference> patched(
                PieceReader earlier, Reference folder, NavigableMap<byte[], Optional<ManifestEntry>> changes)
                throws IOException {
            return manifest.patchDirectory(earlier.manifest(), folder, changes);
        }

        /** Writes the manifest node of a large folder from its slices: ranges of entries already written by {@link #folder}. */
        public Reference joined(List<ManifestWriter.Slice> slices) throws IOException {
            return manifest.joinSlices(slices);
        }

        /** Uploads the lane's pending chunks. Must be called before the thread idles, since manifest nodes wait for every lane. */
        public void flush() {
            uploader.flush();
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
