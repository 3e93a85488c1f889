package io.holdfast.agent.piece;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.ReferenceList;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An append-only list of the chunks of a file or stream. A list of more than {@value #FEW} chunks is stored as consecutive
 * records in a file, so its heap use is constant. Prefer iteration: each {@link #get} reads the file. Thread-safe.
 */
public final class ChunkList extends AbstractList<KnownChunk> {
    /** The largest list that is kept on the heap. */
    public static final int FEW = 4;

    /** Id, content key, fingerprint, and the length as u32. */
    public static final int RECORD_BYTES =
            ChunkId.BYTES + Reference.KEY_BYTES + ChunkSealer.FINGERPRINT_BYTES + Integer.BYTES;

    private static final int PAGE_RECORDS = 512;

    /** The backing store of the records. Thread-safe. */
    public interface Records {
        /** Reads exactly {@code length} bytes to the start of {@code into}. */
        void read(long position, byte[] into, int length) throws IOException;
    }

    private final Records records;
    private List<KnownChunk> heapChunks = List.of();
    private long startOffset;
    private int size;

    /** The number of leading chunks that a part piece already references. Used only by {@link PartPieces}. */
    int checkpointedCount;

    /** An empty list. Nothing else may be appended to {@code scratch} until its last chunk is added. */
    public ChunkList(ScratchFile scratch) {
        this.records = scratch;
    }

    /** Opens a stored list of more than {@link #FEW} records at offset {@code startOffset}. */
    public ChunkList(Records records, long startOffset, int size) {
        if (size <= FEW) {
            throw new IllegalArgumentException("a stored list of " + size + " chunks");
        }
        this.records = records;
        this.startOffset = startOffset;
        this.size = size;
    }

    /** Puts a chunk's record into a buffer. */
    public static ByteBuffer encode(KnownChunk chunk, ByteBuffer into) {
        Reference reference = chunk.reference();
        return into.put(reference.id().bytes())
                .put(reference.key())
                .put(chunk.fingerprint().duplicate())
                .putInt(reference.length());
    }

    /**
     * Takes a record from a buffer.
     *
     * @param withLength false for a record that ends before the length
     */
    public static KnownChunk decode(ByteBuffer from, boolean withLength) {
        byte[] id = new byte[ChunkId.BYTES];
        byte[] key = new byte[Reference.KEY_BYTES];
        byte[] fingerprint = new byte[ChunkSealer.FINGERPRINT_BYTES];
        from.get(id).get(key).get(fingerprint);
        Reference reference = Reference.of(ChunkId.of(id), key);
        return new KnownChunk(reference.withLength(withLength ? from.getInt() : 0), ByteBuffer.wrap(fingerprint));
    }

    /** Like {@link List#copyOf}, but returns a file-backed list itself. The list must be complete. */
    public static List<KnownChunk> copyOf(List<KnownChunk> chunks) {
        return chunks instanceof ChunkList list ? list.snapshot() : List.copyOf(chunks);
    }

    private synchronized List<KnownChunk> snapshot() {
        return size > FEW ? this : heapChunks;
    }

    /** Returns the chunks' references, for a manifest entry. Avoids the cost of a stream in the common case of one chunk. */
    public static List<Reference> references(List<KnownChunk> chunks) {
        if (chunks instanceof ChunkList list && list.size() > FEW) {
            return list.new References();
        }
        return chunks.size() == 1
                ? List.of(chunks.get(0).reference())
                : chunks.stream().map(KnownChunk::reference).toList();
    }

    @Override
    public synchronized boolean add(KnownChunk chunk) {
        if (!(records instanceof ScratchFile scratch)) {
            throw new UnsupportedOperationException("a stored list is complete");
        }
        if (size == 0) {
            heapChunks = List.of(chunk);
        } else if (size < FEW) {
            List<KnownChunk> more = new ArrayList<>(heapChunks);
            more.add(chunk);
            heapChunks = List.copyOf(more);
        } else {
            if (size == FEW) {
                startOffset = scratch.size();
                heapChunks.forEach(earlier -> append(scratch, earlier));
            }
            if (scratch.size() != position(size)) {
                throw new IllegalStateException("Two lists grow in one scratch file");
            }
            append(scratch, chunk);
            heapChunks = List.of();
        }
        size = Math.incrementExact(size);
        return true;
    }

    private static void append(ScratchFile scratch, KnownChunk chunk) {
        ByteBuffer record = ByteBuffer.allocate(RECORD_BYTES);
        encode(chunk, record);
        scratch.append(record.array());
    }

    private synchronized long position(int index) {
        return startOffset + (long) RECORD_BYTES * index;
    }

    @Override
    public synchronized int size() {
        return size;
    }

    @Override
    public synchronized KnownChunk get(int index) {
        Objects.checkIndex(index, size);
        return size > FEW ? decode(readPage(index, 1), true) : heapChunks.get(index);
    }

    private ByteBuffer readPage(int from, int count) {
        byte[] bytes = new byte[RECORD_BYTES * count];
        try {
            records.read(position(from), bytes, bytes.length);
        } catch (IOException e) {
            throw new ChunkUploader.Failed(e);
        }
        return ByteBuffer.wrap(bytes);
    }

    @Override
    public Iterator<KnownChunk> iterator() {
        return from(0);
    }

    /** Returns an iterator from index {@code first} to the current end of the list. */
    public synchronized Iterator<KnownChunk> from(int first) {
        if (size <= FEW) {
            return heapChunks.listIterator(first);
        }
        int end = size;
        return new Iterator<>() {
            private int next = first;
            private @Nullable ByteBuffer page;

            @Override
            public boolean hasNext() {
                return next < end;
            }

            @Override
            public KnownChunk next() {
                if (!hasNext()) {
                    throw new NoSuchElementException();
                }
                if (page == null || !page.hasRemaining()) {
                    page = readPage(next, Math.min(PAGE_RECORDS, end - next));
                }
                next++;
                return decode(page, true);
            }
        };
    }

    /** A view of a complete list as the references of a manifest entry. */
    final class References extends ReferenceList {
        ChunkList chunks() {
            return ChunkList.this;
        }

        @Override
        public int size() {
            return chunks().size();
        }

        @Override
        public Reference get(int index) {
            return chunks().get(index).reference();
        }

        @Override
        public Iterator<Reference> iterator() {
            return chunks().stream().map(KnownChunk::reference).iterator();
        }
    }
}
