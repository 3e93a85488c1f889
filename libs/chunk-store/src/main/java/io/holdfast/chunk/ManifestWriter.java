package io.holdfast.chunk;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.holdfast.chunk.proto.v2.Content;
import io.holdfast.chunk.proto.v2.Directory;
import io.holdfast.chunk.proto.v2.Entry;
import io.holdfast.chunk.proto.v2.Node;
import io.holdfast.chunk.proto.v2.NodeIndex;
import io.holdfast.chunk.proto.v2.Omitted;
import io.holdfast.chunk.proto.v2.Part;
import io.holdfast.chunk.proto.v2.Sent;
import io.holdfast.chunk.proto.v2.States;
import io.holdfast.chunk.proto.v2.Xattr;
import io.holdfast.standard.FormatException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Writes the manifest of a data piece as NODE chunks, bottom-up: a directory's children first, then
 * the directory, so that children always reach the store before what refers to them. The bytes are
 * those of {@code manifest.proto}; an unchanged directory gives the same ones and deduplicates.
 *
 * <p>Large lists become trees. A list is cut after an element whose hash has its low 11 bits zero,
 * once a part has 512 elements, so that a change in the middle of a million names or chunks changes
 * one part and the index above it, not all that follows; and where a part would outgrow 1 MiB, 8,000
 * child ids or 8,000 chunks. Parts are listed in index nodes of up to 4,096. The hash of a chunk is
 * the first 8 bytes of its id, that of an entry FNV-1a of its name, mixed. Where a list is cut is the
 * writer's choice: a reader takes any.
 *
 * <p>Thread-safe as far as its sink is: it has no state of its own.
 */
public final class ManifestWriter {
    /** Encrypts and stores manifest nodes. */
    public interface NodeSink {
        /**
         * Stores a node and returns its reference, which must depend only on the arguments.
         *
         * @param plain the node's bytes; the sink takes ownership
         * @param children the distinct ids that it references, all stored earlier
         */
        Reference put(byte[] plain, List<ChunkId> children) throws IOException;
    }

    /** Size limits of nodes. Only tests use other than the defaults. */
    record Limits(int inlineChunks, int partMin, long partMask, int partMax, int nodeBytes, int indexParts) {
        static final Limits DEFAULT = new Limits(64, 512, 2047, 8000, 1 << 20, 4096);
    }

    /** An entry alone may have twice the size of a node: names and attributes are bounded by Linux. */
    private static final int MAX_ENTRY_BYTES = 2 << 20;

    static final int VERSION = 2;

    private final NodeSink sink;
    private final Limits limits;

    public ManifestWriter(NodeSink sink) {
        this(sink, Limits.DEFAULT);
    }

    ManifestWriter(NodeSink sink, Limits limits) {
        this.sink = sink;
        this.limits = limits;
    }

    /**
     * Writes a directory: the reference to its node, for {@link ManifestEntry#subtree}. Long content lists
     * and large directories are split into several nodes.
     *
     * @param sortedEntries sorted by name as unsigned bytes, no name twice, none empty
     * @throws IllegalArgumentException when they are not
     * @throws FormatException when an entry has more than 2 MiB of extended attributes
     */
    public Reference writeDirectory(List<ManifestEntry> sortedEntries) throws IOException {
        byte[] previous = {};
        for (ManifestEntry entry : sortedEntries) {
            if (Arrays.compareUnsigned(previous, entry.name()) >= 0) {
                throw new IllegalArgumentException("Entries are not sorted by unsigned bytes of names: " + entry);
            }
            previous = entry.name();
        }
        return writeEntries(sortedEntries, Node.getDefaultInstance());
    }

    /**
     * A run of consecutive directory entries, written by {@link #writeDirectory} as a directory of their own.
     *
     * @param entries their count, at least one
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    public record Slice(Reference node, long entries, byte[] firstName) {}

    /**
     * Writes a directory that is too large to be in memory at once.
     *
     * @param slices in the order of names, which must not overlap
     */
    public Reference joinSlices(List<Slice> slices) throws IOException {
        if (slices.isEmpty()) {
            return writeDirectory(List.of());
        }
        return writeIndex(
                slices.stream()
                        .map(s -> new Written(s.node, s.entries, 0, ByteString.copyFrom(s.firstName)))
                        .toList(),
                true);
    }

    /**
     * Writes a stored directory with some entries replaced, added or removed. Only the parts that have these names are read and written.
     *
     * @param changes in the order of names as unsigned bytes; empty for a name that is removed
     * @return empty if the directory has millions of entries, since its index would get deeper with each change
     */
    public Optional<Reference> patchDirectory(
            ManifestReader reader, Reference directory, NavigableMap<byte[], Optional<ManifestEntry>> changes)
            throws IOException {
        List<Written> parts = patchParts(reader, directory, changes);
        if (parts.size() > limits.indexParts) {
            return Optional.empty();
        }
        return Optional.of(parts.isEmpty() ? writeDirectory(List.of()) : writeIndex(parts, true));
    }

    private List<Written> patchParts(
            ManifestReader reader, Reference node, NavigableMap<byte[], Optional<ManifestEntry>> changes)
            throws IOException {
        List<Slice> slices = reader.slices(node);
        if (slices.isEmpty()) {
            SortedMap<byte[], ManifestEntry> entries = new TreeMap<>(Arrays::compareUnsigned);
            reader.entries(node).forEach(entry -> entries.put(entry.name(), entry));
            changes.forEach((name, entry) -> entries.compute(name, (_, _) -> entry.orElse(null)));
            return entries.isEmpty()
                    ? List.of()
                    : writeParts(List.copyOf(entries.values()), Node.getDefaultInstance(), true);
        }
        List<Written> parts = new ArrayList<>();
        for (int i = 0; i < slices.size(); i++) {
            Slice slice = slices.get(i);
            var own = i + 1 < slices.size() ? changes.headMap(slices.get(i + 1).firstName, false) : changes;
            own = new TreeMap<>(i > 0 ? own.tailMap(slice.firstName, true) : own);
            parts.addAll(
                    own.isEmpty()
                            ? List.of(new Written(slice.node, slice.entries, 0, ByteString.copyFrom(slice.firstName)))
                            : patchParts(reader, slice.node, own));
        }
        return parts;
    }

    /** Writes the root of a piece: a node with the one entry of what was backed up, its own
     * attributes included, under the empty name.
     *
     * @param top a directory (or a file); its name must be empty
     */
    public Reference writeRoot(ManifestEntry top) throws IOException {
        return writeRoot(top, RootNotes.NONE);
    }

    /** Writes the root of a piece, with notes of up to 1 MiB. */
    public Reference writeRoot(ManifestEntry top, RootNotes notes) throws IOException {
        return writeRoot(top, notes, Optional.empty());
    }

    /** Writes the root of a piece that may be one of a job's states. */
    public Reference writeRoot(ManifestEntry top, RootNotes notes, Optional<StateLinks> states) throws IOException {
        if (top.name().length != 0) {
            throw new IllegalArgumentException("The root of a piece has an empty name, not " + top);
        }
        Node.Builder root = Node.newBuilder().addAllTreeMethods(notes.treeMethods());
        root.addAllOmissions(encode(notes.omissions()));
        notes.exclusions()
                .ifPresent(exclusions -> root.getExclusionsBuilder()
                        .addAllPatterns(exclusions.patterns())
                        .setCaches(exclusions.caches())
                        .setLargerThan(exclusions.largerThan())
                        .addAllSkipped(encode(exclusions.skipped())));
        if (states.isEmpty()) {
            return writeEntries(List.of(top), root.build());
        }
        Children children = new Children();
        Entry.Builder entry = encodeMetadata(top);
        addChildren(entry, top, storedContent(top, false), children);
        States.Builder stored = root.getStatesBuilder()
                .setSince(states.get().since().getEpochSecond())
                .setUntil(states.get().until().getEpochSecond());
        states.get()
                .earlier()
                .forEach(link -> stored.addEarlierBuilder()
                        .setSince(link.since().getEpochSecond())
                        .setRoot(children.indexOf(link.root())));
        return put(root.setDirectory(Directory.newBuilder().addEntries(entry)), children);
    }

    private static List<Omitted> encode(List<Omission> omissions) {
        return omissions.stream()
                .map(omission -> Omitted.newBuilder()
                        .setPath(ByteString.copyFrom(omission.pathBytes()))
                        .setReason(omission.reason())
                        .build())
                .toList();
    }

    /**
     * Writes what an interrupted backup has sent, as the root of a part piece.
     *
     * @param sent chunks and nodes, each once; everything below a node is kept with it
     */
    public Reference writeSent(List<Reference> sent) throws IOException {
        SentList list = newSentList();
        for (Reference reference : sent) {
            list.add(reference);
        }
        return list.finish();
    }

    /** Starts a streaming form of {@link #writeSent}, for more references than fit in memory. */
    public SentList newSentList() {
        return new SentList();
    }

    /** Writes each node as soon as it is full. A reference that is added twice may be in two of them. Not thread-safe. */
    public final class SentList {
        private final List<Reference> nodes = new ArrayList<>();
        private Children children = new Children();

        private SentList() {}

        public void add(Reference reference) throws IOException {
            if (children.size() == limits.partMax) {
                endNode();
            }
            children.indexOf(reference);
        }

        private void endNode() throws IOException {
            nodes.add(put(Node.newBuilder().setSent(Sent.getDefaultInstance()), children));
            children = new Children();
        }

        /** Writes the remaining nodes and returns the root. */
        public Reference finish() throws IOException {
            endNode();
            return nodes.size() == 1 ? nodes.getFirst() : writeSent(nodes);
        }
    }

    /** The children of a node that is being written, numbered as they are first mentioned. */
    private static final class Children {
        private final Map<Reference, Integer> numbers = new LinkedHashMap<>();

        int indexOf(Reference child) {
            return numbers.computeIfAbsent(child, c -> numbers.size());
        }

        int size() {
            return numbers.size();
        }
    }

    /** A written part of a list. {@code bytes} is the total length of its chunks, or 0. */
    private record Written(Reference node, long count, long bytes, ByteString firstName) {}

    /** Returns an empty list unless all lengths are known. */
    static List<Integer> chunkLengths(List<Reference> chunks) {
        List<Integer> lengths = chunks.stream().map(Reference::length).toList();
        return lengths.contains(0) ? List.of() : lengths;
    }

    /** @param template the other fields of each directory node */
    private Reference writeEntries(List<ManifestEntry> entries, Node template) throws IOException {
        return writeIndex(writeParts(entries, template, false), true);
    }

    /** Returns the node that lists a file's chunks; empty if they fit into its entry. */
    private Optional<Reference> storedContent(ManifestEntry entry, boolean reusesNodes) throws IOException {
        if (entry.content().size() <= limits.inlineChunks) {
            return Optional.empty();
        }
        return Optional.of(
                reusesNodes && entry.content() instanceof ManifestReader.SplitContent stored
                        ? stored.node()
                        : writeContent(entry.content()));
    }

    private static void addChildren(
            Entry.Builder stored, ManifestEntry entry, Optional<Reference> contentNode, Children children) {
        if (contentNode.isPresent()) {
            stored.setChunks(entry.content().size());
        } else {
            entry.content().forEach(chunk -> stored.addContent(children.indexOf(chunk)));
            if (entry.content().size() > 1) {
                stored.addAllLengths(chunkLengths(entry.content()));
            }
        }
        contentNode.or(entry::subtree).ifPresent(node -> stored.setSubtree(children.indexOf(node)));
    }

    /** @param reusesNodes whether entries that were read from a manifest keep the nodes that list their chunks */
    private List<Written> writeParts(List<ManifestEntry> entries, Node template, boolean reusesNodes)
            throws IOException {
        List<Written> parts = new ArrayList<>();
        Directory.Builder part = Directory.newBuilder();
        Children children = new Children();
        long bytes = 0;
        for (ManifestEntry entry : entries) {
            Entry.Builder stored = encodeMetadata(entry);
            Optional<Reference> split = storedContent(entry, reusesNodes);
            int childCount =
                    split.or(entry::subtree).isPresent() ? 1 : entry.content().size();
            int storedBytes = stored.build().getSerializedSize();
            if (storedBytes > MAX_ENTRY_BYTES) {
                throw new FormatException("manifest entry", entry.toString(), "at most 2 MiB of attributes");
            }
            long entryBytes = storedBytes + 16L + childCount * (3L + Reference.KEY_BYTES);
            if (part.getEntriesCount() > 0
                    && (bytes + entryBytes > limits.nodeBytes || children.size() + childCount > limits.partMax)) {
                parts.add(flush(template, part, children));
                children = new Children();
                bytes = 0;
            }
            addChildren(stored, entry, split, children);
            part.addEntries(stored);
            bytes += entryBytes;
            if (part.getEntriesCount() >= limits.partMin && (hash(entry.name()) & limits.partMask) == 0) {
                parts.add(flush(template, part, children));
                children = new Children();
                bytes = 0;
            }
        }
        if (parts.isEmpty() || part.getEntriesCount() > 0) {
            parts.add(flush(template, part, children));
        }
        return parts;
    }

    /** Puts a part of a directory and empties the builder. */
    private Written flush(Node template, Directory.Builder part, Children children) throws IOException {
        ByteString firstName = part.getEntriesCount() == 0
                ? ByteString.EMPTY
                : part.getEntries(0).getName();
        Written written = new Written(
                put(template.toBuilder().setDirectory(part), children), part.getEntriesCount(), 0, firstName);
        part.clear();
        return written;
    }

    private Reference writeContent(List<Reference> chunks) throws IOException {
        List<Written> parts = new ArrayList<>();
        List<Reference> part = new ArrayList<>();
        for (Reference chunk : chunks) {
            part.add(chunk);
            if (part.size() >= limits.partMax
                    || part.size() >= limits.partMin && (chunk.id().prefix() & limits.partMask) == 0) {
                parts.add(flushContent(part));
            }
        }
        if (!part.isEmpty()) {
            parts.add(flushContent(part));
        }
        return writeIndex(parts, false);
    }

    private Written flushContent(List<Reference> part) throws IOException {
        Children children = new Children();
        List<Integer> lengths = chunkLengths(part);
        Content.Builder content = Content.newBuilder().addAllLengths(lengths);
        part.forEach(chunk -> content.addChunks(children.indexOf(chunk)));
        Written written = new Written(
                put(Node.newBuilder().setContent(content), children),
                part.size(),
                lengths.stream().mapToLong(Integer::longValue).sum(),
                ByteString.EMPTY);
        part.clear();
        return written;
    }

    /** Writes levels of index nodes until one node covers all parts, and returns its reference. */
    private Reference writeIndex(List<Written> parts, boolean ofDirectory) throws IOException {
        List<Written> level = parts;
        while (level.size() > 1) {
            List<Written> above = new ArrayList<>();
            for (int from = 0; from < level.size(); from += limits.indexParts) {
                List<Written> group = level.subList(from, Math.min(level.size(), from + limits.indexParts));
                above.add(writeIndexNode(group, ofDirectory));
            }
            level = above;
        }
        return level.getFirst().node();
    }

    private Written writeIndexNode(List<Written> group, boolean ofDirectory) throws IOException {
        Children children = new Children();
        NodeIndex.Builder index = NodeIndex.newBuilder();
        long count = 0;
        for (Written part : group) {
            index.addParts(Part.newBuilder()
                    .setNode(children.indexOf(part.node()))
                    .setCount(part.count())
                    .setBytes(part.bytes())
                    .setFirstName(part.firstName()));
            count += part.count();
        }
        Node.Builder node = Node.newBuilder();
        Reference written = put(ofDirectory ? node.setDirectoryIndex(index) : node.setContentIndex(index), children);
        long bytes = group.stream().allMatch(part -> part.bytes() > 0)
                ? group.stream().mapToLong(Written::bytes).sum()
                : 0;
        return new Written(written, count, bytes, group.getFirst().firstName());
    }

    private Reference put(Node.Builder node, Children children) throws IOException {
        byte[] keys = new byte[Reference.KEY_BYTES * children.size()];
        List<ChunkId> ids = new ArrayList<>(children.size());
        for (Reference child : children.numbers.keySet()) {
            child.copyKeyTo(keys, Reference.KEY_BYTES * ids.size());
            ids.add(child.id());
        }
        byte[] plain = node.setVersion(VERSION)
                .setKeys(UnsafeByteOperations.unsafeWrap(keys))
                .build()
                .toByteArray();
        return sink.put(plain, ids);
    }

    /** Encodes an entry without its content and subtree references. */
    private static Entry.Builder encodeMetadata(ManifestEntry entry) {
        FileAttributes attributes = entry.attributes();
        Entry.Builder stored = Entry.newBuilder()
                .setName(ByteString.copyFrom(entry.name()))
                .setType(storedType(entry.type()))
                .setMode(attributes.mode())
                .setUid(attributes.uid())
                .setGid(attributes.gid())
                .setUser(attributes.user())
                .setGroup(attributes.group())
                .setMtimeSeconds(attributes.modified().seconds())
                .setMtimeNanos(attributes.modified().nanos())
                .setFlags(attributes.flags())
                .setSize(entry.size())
                .setLinkTarget(ByteString.copyFrom(entry.linkTarget()))
                .setHardlink(entry.hardlink())
                .setDevice(entry.device())
                .setOffset(entry.offset())
                .setDigest(entry.digest());
        // Each char is one byte, so the map is already in byte order.
        attributes
                .xattrs()
                .forEach((name, value) -> stored.addXattrs(Xattr.newBuilder()
                        .setName(ByteString.copyFrom(name, StandardCharsets.ISO_8859_1))
                        .setValue(ByteString.copyFrom(value))));
        long end = 0;
        for (ManifestEntry.Hole hole : entry.holes()) {
            stored.addHoles(hole.offset() - end).addHoles(hole.length());
            end = hole.offset() + hole.length();
        }
        return stored;
    }

    static Entry.Type storedType(ManifestEntry.Type type) {
        return switch (type) {
            case FILE -> Entry.Type.FILE;
            case DIRECTORY -> Entry.Type.DIRECTORY;
            case SYMLINK -> Entry.Type.SYMLINK;
            case FIFO -> Entry.Type.FIFO;
            case SOCKET -> Entry.Type.SOCKET;
            case CHARACTER_DEVICE -> Entry.Type.CHARACTER_DEVICE;
            case BLOCK_DEVICE -> Entry.Type.BLOCK_DEVICE;
        };
    }

    /** Hashes a name to choose split points: FNV-1a, then the MurmurHash3 finalizer to mix the low bits. */
    public static long hash(byte[] name) {
        long h = 0xcbf29ce484222325L;
        for (byte b : name) {
            h = (h ^ (b & 0xff)) * 0x100000001b3L;
        }
        h = (h ^ h >>> 33) * 0xff51afd7ed558ccdL;
        h = (h ^ h >>> 33) * 0xc4ceb9fe1a85ec53L;
        return h ^ h >>> 33;
    }
}
