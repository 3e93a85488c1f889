package io.holdfast.chunk;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import com.google.protobuf.WireFormat;
import io.holdfast.chunk.proto.v2.EarlierState;
import io.holdfast.chunk.proto.v2.Entry;
import io.holdfast.chunk.proto.v2.Node;
import io.holdfast.chunk.proto.v2.NodeIndex;
import io.holdfast.chunk.proto.v2.Omitted;
import io.holdfast.chunk.proto.v2.Part;
import io.holdfast.chunk.proto.v2.States;
import io.holdfast.chunk.proto.v2.Xattr;
import io.holdfast.standard.Coverage;
import io.holdfast.standard.FormatException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ref.SoftReference;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the manifest of a data piece, node by node as it is walked; at most one node of each level
 * of a large directory is in memory. Every node is validated (names that could escape the target folder, order, types, id
 * sizes), because it determines where a restore writes.
 *
 * <p>Thread-safe as far as its source is; an iterator or a content list belongs to one thread.
 */
public final class ManifestReader {
    /** Fetches and decrypts manifest nodes. */
    public interface NodeSource {
        FrameDecoder.Opened open(Reference node) throws IOException;
    }

    /** Checks whether there is enough memory to continue. Called from any thread. */
    public interface MemoryBudget {
        /**
         * @param bytes an upper bound of the next allocation
         * @throws IOException to abort reading
         */
        void require(long bytes) throws IOException;
    }

    /**
     * Limits the parsed size of a node. A writer emits at most 8,000 entries or chunk numbers, but a crafted node can encode an
     * entry in two bytes and a number in one.
     */
    static final long MAX_NODE_HEAP_BYTES = 25_000_000;

    /** The estimated heap size of a parsed entry, attribute or part. */
    static final int MESSAGE_BYTES = 250;

    /** Also applies to link targets. No file system allows more, and rendering a name takes 16 times its size. */
    static final int MAX_NAME_BYTES = 1 << 16;

    /** The estimated heap size of one element of a number list. */
    private static final int NUMBER_BYTES = 8;

    /** With 4,096 parts per index node, a real list needs far fewer levels. */
    private static final int MAX_INDEX_LEVELS = 8;

    private static final Parser<Node> PARSER = DiscardUnknownFieldsParser.wrap(Node.parser());

    /** A crafted node can exceed its estimate by this factor, through short strings or lists that grow during parsing. */
    private static final int WORST_CASE_FACTOR = 3;

    /** Nodes with a larger estimate are parsed one at a time per process, so that two do not count on the same free memory. */
    private static final long LARGE_NODE_BYTES = 1 << 19;

    private static final Object LARGE_NODE_LOCK = new Object();

    private final NodeSource source;
    private final MemoryBudget memoryGuard;

    /** Creates a reader without memory checks, for callers that retain little of what they read. */
    public ManifestReader(NodeSource source) {
        this(source, _ -> {});
    }

    /** @param memoryGuard called before each node is parsed and each entry is returned */
    public ManifestReader(NodeSource source, MemoryBudget memoryGuard) {
        this.source = source;
        this.memoryGuard = memoryGuard;
    }

    /** A parsed and validated node, with the child references that its body indexes. */
    private record Read(Reference id, Node body, ManifestChildRefs children, long heapBytes) {}

    /** The entries of a directory, in order of names. */
    public interface EntryIterator extends Iterator<ManifestEntry> {
        /** Estimates the size of the nodes that the iterator currently holds. */
        long memory();

        /**
         * If both iterators are at the end of a part, skips the following parts that they share without reading them. Speeds up
         * comparisons.
         */
        void skipSharedParts(EntryIterator other);
    }

    /**
     * The entries of a directory in order of names, read as the iterator moves; {@code hasNext} and
     * {@code next} may throw {@link UncheckedIOException}.
     *
     * @throws StoreException.Corrupt when the node is no directory
     */
    public Iterable<ManifestEntry> entries(Reference node) throws IOException {
        Read first = readNode(node);
        if (!first.body().hasDirectory() && !first.body().hasDirectoryIndex()) {
            throw corrupt(node, "it is " + first.body().getBodyCase() + ", not a directory");
        }
        return () -> new Entries(first);
    }

    /** Like {@link #entries}, for callers that must account for the memory they hold. */
    public EntryIterator iterator(Reference node) throws IOException {
        return (EntryIterator) entries(node).iterator();
    }

    /** Looks up a directory entry by name, reading one node per index level. */
    public Optional<ManifestEntry> find(Reference directory, byte[] name) throws IOException {
        ByteString wanted = ByteString.copyFrom(name);
        Read at = readNode(directory);
        for (int level = 0; at.body().hasDirectoryIndex() && level <= MAX_INDEX_LEVELS; level++) {
            List<Part> parts = at.body().getDirectoryIndex().getPartsList();
            Part within = parts.getFirst();
            for (Part part : parts) {
                within = compare(part.getFirstName(), wanted) <= 0 ? part : within;
            }
            at = readNode(at.children().get(within.getNode()));
        }
        if (!at.body().hasDirectory()) {
            throw corrupt(at.id(), "it is " + at.body().getBodyCase() + ", not a directory");
        }
        for (Entry entry : at.body().getDirectory().getEntriesList()) {
            if (name.length > 0 && entry.getName().equals(wanted)) {
                return Optional.of(decodeEntry(at, entry));
            }
        }
        return Optional.empty();
    }

    /**
     * The one entry of a piece's root node, as {@link ManifestWriter#writeRoot} wrote it: what was backed
     * up, under the empty name.
     *
     * @throws StoreException.Corrupt when the node is no root
     */
    public ManifestEntry root(Reference node) throws IOException {
        Read root = readNode(node);
        if (root.body().getDirectory().getEntriesCount() != 1) {
            throw corrupt(node, "it is no root: expected one entry with an empty name");
        }
        ManifestEntry top = decodeEntry(root, root.body().getDirectory().getEntries(0));
        if (top.name().length != 0) {
            throw corrupt(node, "it is no root: expected an empty name, not " + top);
        }
        return top;
    }

    /** Returns the root of the state that was current at a moment; empty if all states are later, or the piece has none. */
    public Optional<Reference> stateAt(Reference newest, Instant moment) throws IOException {
        Reference root = newest;
        for (int step = 0; step <= Coverage.MAX_SECONDS; step++) {
            Read read = readNode(root);
            States states = read.body().getStates();
            if (states.getSince() <= moment.getEpochSecond()) {
                return Optional.of(root).filter(_ -> read.body().hasStates());
            }
            // The oldest state that is still too new, or else the one just before this one.
            Optional<EarlierState> next = states.getEarlierList().stream()
                    .filter(earlier -> earlier.getSince() > moment.getEpochSecond())
                    .findFirst()
                    .or(() -> states.getEarlierList().reversed().stream().findFirst());
            if (next.isEmpty()) {
                return Optional.empty();
            }
            root = read.children().get(read.children().checkIndex(next.get().getRoot()));
        }
        throw corrupt(newest, "it has more states than a job has seconds");
    }

    /** Returns the parts of a large directory; none if the node has the entries itself. */
    List<ManifestWriter.Slice> slices(Reference directory) throws IOException {
        Read read = readNode(directory);
        return read.body().getDirectoryIndex().getPartsList().stream()
                .map(part -> new ManifestWriter.Slice(
                        read.children().get(part.getNode()),
                        part.getCount(),
                        part.getFirstName().toByteArray()))
                .toList();
    }

    public RootNotes rootNotes(Reference root) throws IOException {
        Node node = readNode(root).body();
        return new RootNotes(
                decodeOmissions(node.getOmissionsList()),
                List.copyOf(node.getTreeMethodsList()),
                Optional.of(node.getExclusions())
                        .filter(_ -> node.hasExclusions())
                        .map(stored -> new Exclusions(
                                stored.getPatternsList(),
                                stored.getCaches(),
                                stored.getLargerThan(),
                                decodeOmissions(stored.getSkippedList()))));
    }

    private static List<Omission> decodeOmissions(List<Omitted> omitted) {
        return omitted.stream()
                .map(stored -> Omission.of(stored.getPath().toByteArray(), stored.getReason()))
                .toList();
    }

    /** Validates a node of any kind, including its entries, and returns its children. Reads no other node. */
    public List<Reference> children(Reference node) throws IOException {
        Read read = readNode(node);
        List<Entry> entries = read.body().getDirectory().getEntriesList();
        for (int i = 0; i < entries.size(); i++) {
            ManifestEntry entry = decodeEntry(read, entries.get(i));
            if (i > 0 && compare(entries.get(i - 1).getName(), entries.get(i).getName()) >= 0) {
                throw corrupt(node, "entries are not sorted: " + entry);
            }
        }
        return IntStream.range(0, read.children().size())
                .mapToObj(read.children()::get)
                .toList();
    }

    /**
     * Reads a NODE and validates its child indexes.
     *
     * @throws StoreException.Corrupt if it is not a valid NODE
     */
    private Read readNode(Reference id) throws IOException {
        FrameDecoder.Opened opened = source.open(id);
        if (opened.kind() != FrameKind.NODE) {
            throw corrupt(id, "it is a " + opened.kind());
        }
        long memory;
        try {
            memory = estimateHeapBytes(CodedInputStream.newInstance(opened.plain()), Node.getDescriptor());
        } catch (IOException e) {
            throw corrupt(id, e.getMessage());
        }
        if (memory > MAX_NODE_HEAP_BYTES) {
            throw corrupt(id, "what it lists would take " + memory + " bytes of memory");
        }
        Node node;
        if (opened.plain().length + memory > LARGE_NODE_BYTES) {
            synchronized (LARGE_NODE_LOCK) {
                node = parse(id, opened.plain(), memory);
            }
        } else {
            node = parse(id, opened.plain(), memory);
        }
        if (node.getVersion() != ManifestWriter.VERSION) {
            throw corrupt(
                    id,
                    "version %s is unknown here; expected version %s"
                            .formatted(node.getVersion(), ManifestWriter.VERSION));
        }
        try {
            ManifestChildRefs children = new ManifestChildRefs(opened.children(), node.getKeys());
            switch (node.getBodyCase()) {
                case DIRECTORY -> {}
                case CONTENT -> children.checkIndexes(node.getContent().getChunksList());
                case DIRECTORY_INDEX -> checkIndex(children, node.getDirectoryIndex());
                case CONTENT_INDEX -> checkIndex(children, node.getContentIndex());
                case SENT -> throw new StoreException.Corrupt("it is of a part piece, without names");
                case BODY_NOT_SET -> throw new StoreException.Corrupt("it has no body");
            }
            return new Read(id, node, children, opened.plain().length + memory);
        } catch (StoreException.Corrupt e) {
            throw corrupt(id, e.getMessage());
        }
    }

    private Node parse(Reference id, byte[] plain, long memory) throws IOException {
        memoryGuard.require(2L * plain.length + WORST_CASE_FACTOR * memory);
        try {
            return PARSER.parseFrom(plain);
        } catch (InvalidProtocolBufferException e) {
            throw corrupt(id, e.getMessage());
        }
    }

    /** Estimates the parsed size of a protobuf message without parsing it. */
    private static long estimateHeapBytes(CodedInputStream in, Descriptors.Descriptor type) throws IOException {
        long memory = 0;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            Descriptors.FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
            boolean inBytes = WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED;
            if (field != null && inBytes && field.getJavaType() == Descriptors.FieldDescriptor.JavaType.MESSAGE) {
                int outer = in.pushLimit(in.readRawVarint32());
                memory += MESSAGE_BYTES + estimateHeapBytes(in, field.getMessageType());
                in.popLimit(outer);
            } else if (field != null && field.isPackable()) {
                int before = in.getTotalBytesRead();
                in.skipField(tag);
                memory += NUMBER_BYTES * (long) (in.getTotalBytesRead() - before);
            } else {
                in.skipField(tag);
            }
        }
        return memory;
    }

    private static void checkIndex(ManifestChildRefs children, NodeIndex index) throws StoreException.Corrupt {
        if (index.getPartsCount() == 0) {
            throw new StoreException.Corrupt("an index without parts");
        }
        for (Part part : index.getPartsList()) {
            children.checkIndex(part.getNode());
            if (part.getCount() <= 0) {
                throw new StoreException.Corrupt("an index with an empty part");
            }
        }
    }

    private ManifestEntry decodeEntry(Read in, Entry entry) throws StoreException.Corrupt {
        Reference node = in.id();
        ManifestEntry.Type type = decodeType(node, entry.getType());
        if (Math.max(entry.getName().size(), entry.getLinkTarget().size()) > MAX_NAME_BYTES) {
            throw corrupt(node, "a name or a link of more than " + MAX_NAME_BYTES + " bytes");
        }
        try {
            Optional<Reference> subtree = entry.hasSubtree()
                    ? Optional.of(in.children().get(in.children().checkIndex(entry.getSubtree())))
                    : Optional.empty();
            boolean split = type == ManifestEntry.Type.FILE && subtree.isPresent();
            return new ManifestEntry(
                    entry.getName().toByteArray(),
                    type,
                    decodeAttributes(entry),
                    entry.getSize(),
                    entry.getLinkTarget().toByteArray(),
                    entry.getHardlink(),
                    entry.getDevice(),
                    decodeHoles(entry),
                    split ? splitContent(subtree.get(), entry) : inlineContent(in.children(), entry),
                    entry.getOffset(),
                    split ? Optional.empty() : subtree,
                    entry.getDigest());
        } catch (FormatException | StoreException.Corrupt e) {
            throw corrupt(node, e.getMessage());
        }
    }

    private static FileAttributes decodeAttributes(Entry entry) {
        SortedMap<String, byte[]> xattrs = new TreeMap<>();
        for (Xattr xattr : entry.getXattrsList()) {
            xattrs.put(
                    xattr.getName().toString(StandardCharsets.ISO_8859_1),
                    xattr.getValue().toByteArray());
        }
        return new FileAttributes(
                entry.getMode(),
                entry.getUid(),
                entry.getGid(),
                entry.getUser(),
                entry.getGroup(),
                new Timestamp(entry.getMtimeSeconds(), entry.getMtimeNanos()),
                entry.getFlags(),
                xattrs);
    }

    private static List<ManifestEntry.Hole> decodeHoles(Entry entry) throws StoreException.Corrupt {
        int count = entry.getHolesCount();
        if (count == 0) {
            return List.of();
        }
        if (count % 2 != 0 || count / 2 > ManifestEntry.MAX_HOLES) {
            throw new StoreException.Corrupt("a list of " + count + " numbers for the holes of a file");
        }
        List<ManifestEntry.Hole> holes = new ArrayList<>(count / 2);
        long end = 0;
        for (int i = 0; i < count; i += 2) {
            long offset = end + entry.getHoles(i);
            long length = entry.getHoles(i + 1);
            if (offset < end || length <= 0 || length > entry.getSize() - offset) {
                throw new StoreException.Corrupt("a hole that is not within its file");
            }
            holes.add(new ManifestEntry.Hole(offset, length));
            end = offset + length;
        }
        return List.copyOf(holes);
    }

    /** Returns a copy, so that a long-lived entry does not keep its node in memory. */
    private static List<Reference> inlineContent(ManifestChildRefs children, Entry entry)
            throws StoreException.Corrupt {
        Reference[] chunks = new Reference[entry.getContentCount()];
        if (chunks.length > ManifestWriter.Limits.DEFAULT.inlineChunks()) {
            throw new StoreException.Corrupt("an entry that lists " + chunks.length + " chunks");
        }
        for (int i = 0; i < chunks.length; i++) {
            chunks[i] = withLength(children.get(children.checkIndex(entry.getContent(i))), entry.getLengthsList(), i);
        }
        return List.of(chunks);
    }

    private static Reference withLength(Reference chunk, List<Integer> lengths, int index) {
        return index < lengths.size() ? chunk.withLength(Math.max(0, lengths.get(index))) : chunk;
    }

    private ReferenceList splitContent(Reference content, Entry entry) throws StoreException.Corrupt {
        if (entry.getChunks() <= 0 || entry.getChunks() > Integer.MAX_VALUE) {
            throw new StoreException.Corrupt("a file of " + entry.getChunks() + " chunks");
        }
        return new SplitContent(content, (int) entry.getChunks());
    }

    private static ManifestEntry.Type decodeType(Reference node, Entry.Type type) throws StoreException.Corrupt {
        return switch (type) {
            case FILE -> ManifestEntry.Type.FILE;
            case DIRECTORY -> ManifestEntry.Type.DIRECTORY;
            case SYMLINK -> ManifestEntry.Type.SYMLINK;
            case FIFO -> ManifestEntry.Type.FIFO;
            case SOCKET -> ManifestEntry.Type.SOCKET;
            case CHARACTER_DEVICE -> ManifestEntry.Type.CHARACTER_DEVICE;
            case BLOCK_DEVICE -> ManifestEntry.Type.BLOCK_DEVICE;
            case TYPE_UNSPECIFIED, UNRECOGNIZED -> throw corrupt(node, "an entry of a type unknown here");
        };
    }

    private static int compare(ByteString a, ByteString b) {
        return ByteString.unsignedLexicographicalComparator().compare(a, b);
    }

    private static StoreException.Corrupt corrupt(Reference node, @Nullable String why) {
        return new StoreException.Corrupt("Manifest node " + node + " is damaged: " + why);
    }

    /** Walks a directory, its index nodes on a stack. */
    private final class Entries implements EntryIterator {
        /** An index node that is being walked. */
        private record Level(Read index, Deque<Part> parts) {}

        private final Deque<Level> indexes = new ArrayDeque<>();
        private Read leaf;
        private Iterator<Entry> entries = java.util.Collections.emptyIterator();
        private byte @Nullable [] previous;

        Entries(Read first) {
            leaf = first;
            enter(first);
        }

        @Override
        public long memory() {
            long memory = leaf.heapBytes();
            for (Level level : indexes) {
                memory += level.index().heapBytes();
            }
            return memory;
        }

        @Override
        public void skipSharedParts(EntryIterator other) {
            while (other instanceof Entries that
                    && nextPart().isPresent()
                    && nextPart().equals(that.nextPart())) {
                indexes.element().parts().remove();
                that.indexes.element().parts().remove();
            }
        }

        private Optional<Reference> nextPart() {
            Level level = indexes.peek();
            return entries.hasNext() || level == null || level.parts().isEmpty()
                    ? Optional.empty()
                    : Optional.of(
                            level.index().children().get(level.parts().element().getNode()));
        }

        private void enter(Read node) {
            if (node.body().hasDirectoryIndex()) {
                indexes.push(new Level(
                        node, new ArrayDeque<>(node.body().getDirectoryIndex().getPartsList())));
            } else {
                leaf = node;
                entries = node.body().getDirectory().getEntriesList().iterator();
            }
        }

        @Override
        public boolean hasNext() {
            while (!entries.hasNext() && !indexes.isEmpty()) {
                Level level = indexes.element();
                if (!level.parts().isEmpty()) {
                    descend(level.index().children().get(level.parts().remove().getNode()));
                } else {
                    indexes.pop();
                }
            }
            return entries.hasNext();
        }

        private void descend(Reference part) {
            try {
                Read node = readNode(part);
                if (indexes.size() > MAX_INDEX_LEVELS
                        || !node.body().hasDirectory() && !node.body().hasDirectoryIndex()) {
                    throw corrupt(part, "part of a directory is " + node.body().getBodyCase());
                }
                if (node.body().hasDirectory() && node.body().getDirectory().getEntriesCount() == 0) {
                    // Names must ascend, so only an empty part could be listed again and again.
                    throw corrupt(part, "part of a directory has no entries");
                }
                enter(node);
                long held = memory() - leaf.heapBytes();
                if (held > MAX_NODE_HEAP_BYTES) {
                    throw corrupt(part, "its folder's index takes " + held + " bytes of memory");
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public ManifestEntry next() {
            if (!hasNext()) {
                throw new NoSuchElementException();
            }
            try {
                Entry next = entries.next();
                memoryGuard.require((long) MESSAGE_BYTES * next.getXattrsCount());
                ManifestEntry entry = decodeEntry(leaf, next);
                if (previous != null && Arrays.compareUnsigned(previous, entry.name()) >= 0) {
                    throw corrupt(leaf.id(), "entries are not sorted: " + entry);
                }
                if (entry.name().length == 0) {
                    throw corrupt(leaf.id(), "an entry of a directory has no name");
                }
                previous = entry.name();
                return entry;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /**
     * The chunk list of a large file, loaded lazily. One node per level is cached, softly, because a restore has many files in
     * progress.
     */
    final class SplitContent extends ReferenceList {
        private final Reference root;
        private final int size;
        private final List<SoftReference<Loaded>> path = new ArrayList<>();

        /** The range of chunks in the cached leaf node, which need no index lookup. */
        private long leafFrom;

        private long leafTo;

        /** The node that lists the chunks. */
        Reference node() {
            return root;
        }

        /** A node that covers chunks from {@code from}. */
        private record Loaded(Reference id, long from, Read node) {}

        SplitContent(Reference root, int size) {
            this.root = root;
            this.size = size;
        }

        @Override
        public int size() {
            return size;
        }

        @Override
        public synchronized Reference get(int index) {
            java.util.Objects.checkIndex(index, size);
            try {
                return find(index);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        List<Reference> roots() {
            return List.of(root);
        }

        @Override
        synchronized Optional<ChunkPosition> locate(long dataOffset) throws IOException {
            Read node = load(0, root, 0);
            long from = 0;
            long start = 0;
            for (int level = 1; level < MAX_INDEX_LEVELS + 2 && !node.body().hasContent(); level++) {
                Part on = null;
                for (Part part : node.body().getContentIndex().getPartsList()) {
                    if (part.getBytes() <= 0 || part.getCount() > size - from) {
                        break;
                    }
                    if (dataOffset - start < part.getBytes()) {
                        on = part;
                        break;
                    }
                    from += part.getCount();
                    start += part.getBytes();
                }
                if (on == null) {
                    return Optional.empty();
                }
                node = load(level, node.children().get(on.getNode()), from);
            }
            List<Integer> lengths = node.body().getContent().getLengthsList();
            return lengths.size() > size - from
                    ? Optional.empty()
                    : new ChunkPosition((int) from, start).advanceTo(dataOffset, lengths);
        }

        private Reference find(int index) throws IOException {
            Reference id = root;
            long from = 0;
            long to = size;
            int level = 0;
            Loaded leaf = index >= leafFrom && index < leafTo ? path.getLast().get() : null;
            if (leaf != null) {
                id = leaf.id;
                from = leafFrom;
                to = leafTo;
                level = path.size() - 1;
            }
            for (; level < MAX_INDEX_LEVELS + 2; level++) {
                Read node = load(level, id, from);
                if (node.body().hasContent()) {
                    leafFrom = from;
                    leafTo = to;
                    List<Integer> chunks = node.body().getContent().getChunksList();
                    if (index - from >= chunks.size()) {
                        throw corrupt(id, "it has fewer chunks than its index says");
                    }
                    int at = (int) (index - from);
                    return withLength(
                            node.children().get(chunks.get(at)),
                            node.body().getContent().getLengthsList(),
                            at);
                }
                if (!node.body().hasContentIndex()) {
                    throw corrupt(id, "part of a file is " + node.body().getBodyCase());
                }
                Part on = null;
                for (Part part : node.body().getContentIndex().getPartsList()) {
                    if (index < from + part.getCount()) {
                        on = part;
                        to = Math.min(to, from + part.getCount());
                        break;
                    }
                    from += part.getCount();
                }
                if (on == null) {
                    throw corrupt(id, "it has fewer chunks than its file says");
                }
                id = node.children().get(on.getNode());
            }
            throw corrupt(root, "more than " + MAX_INDEX_LEVELS + " levels of index nodes");
        }

        private Read load(int level, Reference id, long from) throws IOException {
            Loaded loaded = level < path.size() ? path.get(level).get() : null;
            if (loaded == null || loaded.from != from || !loaded.id.equals(id)) {
                loaded = new Loaded(id, from, readNode(id));
                leafTo = 0;
                path.subList(level, path.size()).clear();
                path.add(new SoftReference<>(loaded));
            }
            return loaded.node;
        }
    }
}
