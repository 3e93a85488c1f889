package io.holdfast.chunk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.holdfast.chunk.ManifestEntry.Hole;
import io.holdfast.chunk.proto.v2.Content;
import io.holdfast.chunk.proto.v2.Directory;
import io.holdfast.chunk.proto.v2.Entry;
import io.holdfast.chunk.proto.v2.Node;
import io.holdfast.chunk.proto.v2.NodeIndex;
import io.holdfast.chunk.proto.v2.Part;
import io.holdfast.chunk.proto.v2.Xattr;
import io.holdfast.standard.FormatException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
@Tag("seldom")
class ManifestTest {
    private static final ManifestWriter.Limits TINY = new ManifestWriter.Limits(4, 3, 7, 20, 2000, 5);

    /** Nodes by id, as a sealer names them; checks what a sink is promised. */
    private static final class Nodes implements ManifestWriter.NodeSink, ManifestReader.NodeSource {
        final Map<Reference, byte[]> plain = new LinkedHashMap<>();
        final Map<Reference, List<ChunkId>> children = new LinkedHashMap<>();
        final Set<ChunkId> known = new HashSet<>();
        final ChunkSealer sealer = Samples.sealer();
        int opened;

        @Override
        public Reference put(byte[] bytes, List<ChunkId> children) {
            assertThat(children).doesNotHaveDuplicates();
            assertThat(children.size()).isLessThanOrEqualTo(Frame.MAX_CHILDREN);
            for (ChunkId child : children) {
                assertThat(known.contains(child)).isTrue();
            }
            Reference id = sealer.node(bytes, children).reference();
            known.add(id.id());
            plain.put(id, bytes);
            this.children.put(id, children);
            return id;
        }

        @Override
        public FrameDecoder.Opened open(Reference id) throws IOException {
            opened++;
            byte[] bytes = plain.get(id);
            if (bytes == null) {
                throw new StoreException.Corrupt("no node " + id);
            }
            return new FrameDecoder.Opened(FrameKind.NODE, bytes, children.get(id));
        }

        Reference chunk(long n) {
            Reference id = Samples.reference(n);
            known.add(id.id());
            return id;
        }
    }

    private final Nodes nodes = new Nodes();

    private List<ManifestEntry> read(Reference directory) throws IOException {
        List<ManifestEntry> entries = new ArrayList<>();
        new ManifestReader(nodes).entries(directory).forEach(entries::add);
        return entries;
    }

    @Test
    void aPatchedDirectoryHasTheChangedEntries_andReadsOnlyTheirParts() throws IOException {
        Random random = new Random(5);
        ManifestWriter writer = new ManifestWriter(nodes, new ManifestWriter.Limits(4, 3, 7, 20, 2000, 100));
        ManifestReader reader = new ManifestReader(nodes);
        FileAttributes plain =
                new FileAttributes(0644, 0, 0, "", "", new Timestamp(0, 0), 0, Collections.emptySortedMap());
        NavigableMap<byte[], ManifestEntry> wanted = new TreeMap<>(Arrays::compareUnsigned);
        Reference directory = writer.writeDirectory(List.of());
        for (int round = 0; round < 300; round++) {
            NavigableMap<byte[], Optional<ManifestEntry>> changes = new TreeMap<>(Arrays::compareUnsigned);
            for (int i = 0; i < 3; i++) {
                byte[] name = ("f" + random.nextInt(200)).getBytes(StandardCharsets.UTF_8);
                List<Reference> chunks = random.longs(1 + random.nextInt(9))
                        .mapToObj(nodes::chunk)
                        .toList();
                boolean removes = random.nextInt(300) < round;
                changes.put(
                        name,
                        removes
                                ? Optional.empty()
                                : Optional.of(ManifestEntry.file(name, plain, 99, 0, List.of(), chunks, 0)));
            }
            changes.forEach((name, entry) -> wanted.compute(name, (_, _) -> entry.orElse(null)));
            nodes.opened = 0;

            directory = writer.patchDirectory(reader, directory, changes).orElseThrow();

            assertThat(nodes.opened).isLessThanOrEqualTo(1 + 2 * changes.size());
            assertThat(read(directory)).containsExactlyElementsOf(wanted.values());
            for (byte[] name : changes.keySet()) {
                assertThat(reader.find(directory, name)).isEqualTo(Optional.ofNullable(wanted.get(name)));
            }
        }
    }

    /** Two bytes each, and some hundred in memory: 4 MiB of them would end an agent. */
    @Test
    void aNodeOfVeryManyEmptyEntriesIsRefusedBeforeItIsRead() throws Exception {
        ByteArrayOutputStream many = new ByteArrayOutputStream();
        for (long i = 0; i <= ManifestReader.MAX_NODE_HEAP_BYTES; i += ManifestReader.MESSAGE_BYTES) {
            many.write(1 << 3 | 2);
            many.write(0);
        }
        assertIsTooMuch(Node.DIRECTORY_FIELD_NUMBER, many.toByteArray(), List.of());
    }

    /** One byte each, and four in memory; and a restore has hundreds of such files under way. */
    @Test
    void aNodeOfVeryManyNumbersIsRefusedBeforeItIsRead() throws Exception {
        Reference chunk = nodes.chunk(1);
        Content many = Content.newBuilder()
                .addAllChunks(Collections.nCopies(4_000_000, 0))
                .build();
        assertIsTooMuch(Node.CONTENT_FIELD_NUMBER, many.toByteArray(), List.of(chunk.id()));
    }

    /** A restore has hundreds of entries under way, and counts each by its chunks. */
    @Test
    void anEntryHoldsFewChunksAndNotItsNode() throws Exception {
        refused(Entry.newBuilder().addAllContent(Collections.nCopies(65, 0)), "65 chunks");
        Reference folder =
                new ManifestWriter(nodes).writeDirectory(List.of(Samples.file("f", List.of(nodes.chunk(1)), 1)));
        List<ChunkId> children = new ArrayList<>(nodes.children.get(folder));
        nodes.children.put(folder, children);
        ManifestEntry file = read(folder).getFirst();
        children.clear();
        assertThat(file.content()).containsExactly(nodes.chunk(1));
    }

    @Test
    void endlessNamesAndLinksAreRefused() throws Exception {
        ByteString endless = ByteString.copyFromUtf8("n".repeat(ManifestReader.MAX_NAME_BYTES + 1));
        refused(Entry.newBuilder().setLinkTarget(endless), "a name or a link of more than");
        refused(Entry.newBuilder().setName(endless), "a name or a link of more than");
    }

    /** A lack of memory is no damage: a restore would go on past that. */
    @Test
    void aReaderAsksForRoomBeforeEachNodeAndEntry() throws Exception {
        Reference folder = new ManifestWriter(nodes).writeDirectory(List.of(Samples.file("f", List.of(), 0)));
        IOException full = new IOException("full");
        int[] left = {1};
        ManifestReader reader = new ManifestReader(nodes, _ -> {
            if (left[0]-- <= 0) {
                throw full;
            }
        });

        assertThatThrownBy(reader.iterator(folder)::next).cause().isSameAs(full);
        assertThatThrownBy(() -> reader.iterator(folder)).isSameAs(full);
    }

    /** A reader holds all levels of an index at once. */
    @Test
    void theIndexNodesOfAFolderShareTheMemoryOfOne() throws Exception {
        Reference below = new ManifestWriter(nodes).writeDirectory(List.of(Samples.file("f", List.of(), 0)));
        int parts = (int) (ManifestReader.MAX_NODE_HEAP_BYTES / ManifestReader.MESSAGE_BYTES * 2 / 3);
        NodeIndex.Builder index = NodeIndex.newBuilder()
                .addAllParts(
                        Collections.nCopies(parts, Part.newBuilder().setCount(1).build()));
        for (int level = 0; level < 2; level++) {
            Node node = Node.newBuilder()
                    .setVersion(ManifestWriter.VERSION)
                    .setKeys(ByteString.copyFrom(below.key()))
                    .setDirectoryIndex(index)
                    .build();
            below = nodes.put(node.toByteArray(), List.of(below.id()));
        }
        assertThatThrownBy(new ManifestReader(nodes).iterator(below)::next).hasMessageContaining("bytes of memory");
    }

    private void assertIsTooMuch(int field, byte[] body, List<ChunkId> children) throws Exception {
        ByteArrayOutputStream node = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(node);
        out.writeUInt32(Node.VERSION_FIELD_NUMBER, ManifestWriter.VERSION);
        out.writeByteArray(field, body);
        out.flush();
        Reference id = nodes.put(node.toByteArray(), children);
        assertThatThrownBy(() -> read(id))
                .isInstanceOf(StoreException.Corrupt.class)
                .hasMessageContaining("bytes of memory");
    }

    private static byte[] name(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private List<ManifestEntry> oneOfEach(Reference subtree) {
        TreeMap<String, byte[]> xattrs = new TreeMap<>();
        xattrs.put("user.b", new byte[] {0, 1, -1});
        xattrs.put("user.a", new byte[0]);
        xattrs.put("user.\u00e9", new byte[] {1}); // one byte: not UTF-8
        return List.of(
                Samples.directory("dir", subtree),
                Samples.file("empty", List.of(), 0),
                ManifestEntry.file(
                        new byte[] {'f', (byte) 0xff, '\n'},
                        new FileAttributes(
                                07777,
                                -2,
                                0,
                                "",
                                "",
                                new Timestamp(-5, 999_999_999),
                                FileAttributes.SETTABLE_FLAGS,
                                xattrs),
                        Long.MAX_VALUE,
                        9,
                        List.of(new Hole(0, 4096), new Hole(8192, 1L << 40)),
                        List.of(nodes.chunk(1), nodes.chunk(2), nodes.chunk(1)),
                        0),
                ManifestEntry.file(
                        name("g-a-shared-chunk"),
                        Samples.attributes(0600, 1, 2, "u", "g", Long.MAX_VALUE),
                        77,
                        0,
                        List.of(),
                        List.of(nodes.chunk(3)),
                        4_000_000),
                special("g-fifo", ManifestEntry.Type.FIFO, 0, ""),
                special("h-socket", ManifestEntry.Type.SOCKET, 0, ""),
                special("i-char", ManifestEntry.Type.CHARACTER_DEVICE, 0x103, ""),
                special("j-block", ManifestEntry.Type.BLOCK_DEVICE, -1, ""),
                special("k-link", ManifestEntry.Type.SYMLINK, 0, "../a/./b"));
    }

    private static ManifestEntry special(String name, ManifestEntry.Type type, long device, String target) {
        TreeMap<String, byte[]> xattrs = new TreeMap<>();
        xattrs.put("trusted.x", new byte[] {2});
        return ManifestEntry.special(
                name(name),
                type,
                new FileAttributes(0600, 1, 2, "u", "g", new Timestamp(1L << 40, 1), 0, xattrs),
                name(target),
                0,
                device);
    }

    @Test
    void nodesMatchTheGoldenFiles() throws Exception {
        ManifestWriter writer = new ManifestWriter(nodes, TINY);
        Reference empty = writer.writeDirectory(List.of());
        Reference node = writer.writeDirectory(oneOfEach(empty).subList(0, 4));
        Golden.assertMatches("manifest-directory.hex", nodes.plain.get(node));
        List<Reference> many = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            many.add(nodes.chunk(i));
        }
        Reference split = writer.writeDirectory(List.of(Samples.file("large", many, 30)));
        StringBuilder tree = new StringBuilder();
        nodes.children.forEach((id, children) -> tree.append(id)
                .append(' ')
                .append(nodes.plain.get(id).length)
                .append(" bytes -> ")
                .append(children)
                .append('\n'));
        Golden.assertTextMatches("manifest-tree.txt", tree.toString());
        assertThat(read(split).getFirst().content()).isEqualTo(many);
    }

    @Test
    void everyTypeComesBackAsItWas() throws Exception {
        ManifestWriter writer = new ManifestWriter(nodes);
        Reference subtree = writer.writeDirectory(List.of());
        assertThat(read(subtree)).isEmpty();
        List<ManifestEntry> entries = oneOfEach(subtree);
        Reference node = writer.writeDirectory(entries);
        assertThat(read(node)).isEqualTo(entries);
        assertThat(nodes.children.get(node))
                .containsExactly(
                        subtree.id(),
                        nodes.chunk(1).id(),
                        nodes.chunk(2).id(),
                        nodes.chunk(3).id());
    }

    @Test
    void rootKeepsTheAttributesOfTheTop() throws Exception {
        ManifestWriter writer = new ManifestWriter(nodes);
        ManifestEntry top = Samples.directory("", writer.writeDirectory(List.of()));
        Reference root = writer.writeRoot(top);
        assertThat(new ManifestReader(nodes).root(root)).isEqualTo(top);
        assertThatThrownBy(() -> writer.writeRoot(Samples.directory("x", root)))
                .isInstanceOf(IllegalArgumentException.class);
        Reference directory = writer.writeDirectory(List.of(Samples.directory("x", writer.writeDirectory(List.of()))));
        assertThatThrownBy(() -> new ManifestReader(nodes).root(directory))
                .isInstanceOf(StoreException.Corrupt.class)
                .hasMessageContaining("no root");
    }

    @Test
    void unsortedEntriesAreRefused() {
        ManifestWriter writer = new ManifestWriter(nodes);
        ManifestEntry a = Samples.file("a", List.of(), 0);
        ManifestEntry b = Samples.file("b", List.of(), 0);
        ManifestEntry high = special("\u00e9", ManifestEntry.Type.FIFO, 0, ""); // 0xc3: above ASCII, unsigned
        for (List<ManifestEntry> wrong :
                List.of(List.of(b, a), List.of(a, a), List.of(high, a), List.of(Samples.file("", List.of(), 0)))) {
            assertThatThrownBy(() -> writer.writeDirectory(wrong)).isInstanceOf(IllegalArgumentException.class);
        }
    }

    @Test
    void namesThatCouldEscapeAreRefused() throws Exception {
        for (String bad : List.of(".", "..", "a/b", "/", "a\0b")) {
            assertThatThrownBy(() -> Samples.file(bad, List.of(), 0)).as(bad).isInstanceOf(FormatException.class);
            Node hostile = Node.newBuilder()
                    .setVersion(ManifestWriter.VERSION)
                    .setDirectory(Directory.newBuilder()
                            .addEntries(Entry.newBuilder()
                                    .setName(ByteString.copyFromUtf8(bad))
                                    .setType(Entry.Type.FILE)))
                    .build();
            Reference id = nodes.put(hostile.toByteArray(), List.of());
            assertThatThrownBy(() -> read(id))
                    .hasRootCauseInstanceOf(StoreException.Corrupt.class)
                    .hasStackTraceContaining("manifest entry");
        }
    }

    @Test
    void unknownVersionIsRefused() {
        Reference id = nodes.put(
                Node.newBuilder()
                        .setVersion(ManifestWriter.VERSION + 1)
                        .setDirectory(Directory.getDefaultInstance())
                        .build()
                        .toByteArray(),
                List.of());
        assertThatThrownBy(() -> read(id))
                .isInstanceOf(StoreException.Corrupt.class)
                .hasMessageContaining("version 3 is unknown here; expected version 2");
    }

    @Test
    void largeDirectoriesAndFilesAreSplitWithinTheBounds() throws Exception {
        List<ManifestEntry> entries = new ArrayList<>();
        for (int i = 0; i < 30_000; i++) {
            entries.add(Samples.file("file-%08d".formatted(i), List.of(nodes.chunk(i)), 1000));
        }
        List<Reference> many = new ArrayList<>();
        for (int i = 0; i < 50_000; i++) {
            many.add(nodes.chunk(i % 30_000));
        }
        entries.add(Samples.file("z-large", many, 50_000L << 20));
        ManifestWriter writer = new ManifestWriter(nodes);
        Reference root = writer.writeDirectory(entries);
        assertThat(nodes.plain.values()).allMatch(bytes -> bytes.length <= 1 << 20);
        assertThat(nodes.children.values()).allMatch(ids -> ids.size() <= 8000);
        assertThat(nodes.plain.size()).isBetween(20, 80);
        List<ManifestEntry> back = read(root);
        assertThat(back.subList(0, 30_000)).isEqualTo(entries.subList(0, 30_000));
        nodes.opened = 0;
        assertThat(back.getLast().content()).hasSize(50_000);
        assertThat(new ArrayList<>(back.getLast().content())).isEqualTo(many);
        assertThat(nodes.opened).isLessThan(60);

        // What does not change is not written again.
        int before = nodes.plain.size();
        entries.remove(17_000);
        List<Reference> shifted = new ArrayList<>(many);
        shifted.add(25_000, nodes.chunk(1_000_000));
        entries.set(entries.size() - 1, Samples.file("z-large", shifted, 50_001L << 20));
        writer.writeDirectory(entries);
        assertThat(nodes.plain.size() - before).isLessThanOrEqualTo(6);
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3, 4, 5, 6})
    void treesOfAnyShapeComeBackAndAreDeterministic(long seed) throws Exception {
        SplittableRandom random = new SplittableRandom(seed);
        TreeMap<String, ManifestEntry> byName = new TreeMap<>();
        ManifestWriter writer = new ManifestWriter(nodes, TINY);
        for (int i = random.nextInt(400); i > 0; i--) {
            String name = Long.toString(random.nextLong(1L << 40), 36);
            List<Reference> content = new ArrayList<>();
            int chunks = random.nextInt(5) == 0 ? random.nextInt(300) : random.nextInt(6);
            for (int c = 0; c < chunks; c++) {
                content.add(nodes.chunk(random.nextInt(40)));
            }
            byName.put(name, Samples.file(name, content, chunks));
        }
        List<ManifestEntry> entries = List.copyOf(byName.values());
        Reference root = writer.writeDirectory(entries);
        assertThat(read(root)).isEqualTo(entries);
        // What was read back writes the same nodes again, split lists included.
        assertThat(writer.writeDirectory(read(root))).isEqualTo(root);
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void readerTakesAnyBytesWithoutHarm(long seed) throws Exception {
        SplittableRandom random = new SplittableRandom(seed);
        ManifestWriter writer = new ManifestWriter(nodes, TINY);
        List<ManifestEntry> entries = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            List<Reference> content = new ArrayList<>();
            for (int c = 0; c < i; c++) {
                content.add(nodes.chunk(c));
            }
            entries.add(Samples.file("f%03d".formatted(i), content, i));
        }
        Reference root = writer.writeDirectory(entries);
        List<Reference> all = List.copyOf(nodes.plain.keySet());
        for (int i = 0; i < 3000; i++) {
            Reference victim = all.get(random.nextInt(all.size()));
            byte[] whole = nodes.plain.get(victim);
            nodes.plain.put(victim, FrameTest.mutate(whole, random));
            FrameTest.onlyCorrupt(() -> {
                try {
                    for (ManifestEntry entry : read(root)) {
                        if (entry.content().size() < 1000) {
                            entry.content().forEach(id -> {});
                        }
                    }
                } catch (java.io.UncheckedIOException e) {
                    throw e.getCause();
                }
            });
            nodes.plain.put(victim, whole);
        }
    }

    @Test
    void hugeAttributesAreRefusedByName() {
        TreeMap<String, byte[]> xattrs = new TreeMap<>();
        for (int i = 0; i < 33; i++) {
            xattrs.put("user." + i, new byte[FileAttributes.MAX_XATTR_BYTES]);
        }
        ManifestEntry entry = ManifestEntry.special(
                name("big"),
                ManifestEntry.Type.FIFO,
                new FileAttributes(0, 0, 0, "", "", new Timestamp(0, 0), 0, xattrs),
                new byte[0],
                0,
                0);
        assertThatThrownBy(() -> new ManifestWriter(nodes).writeDirectory(List.of(entry)))
                .isInstanceOf(FormatException.class)
                .hasMessageContaining("big");
    }

    @Test
    void whatAnInterruptedBackupSentIsKeptUnderOneRoot() throws Exception {
        ManifestWriter writer = new ManifestWriter(nodes, TINY);
        List<Reference> sent = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            sent.add(nodes.chunk(i));
        }
        Reference root = writer.writeSent(sent);
        Set<ChunkId> reached = new HashSet<>();
        List<ChunkId> waiting = new ArrayList<>(List.of(root.id()));
        while (!waiting.isEmpty()) {
            ChunkId next = waiting.removeLast();
            reached.add(next);
            nodes.children.forEach((node, children) -> {
                if (node.id().equals(next)) {
                    waiting.addAll(children);
                }
            });
        }
        assertThat(reached).containsAll(sent.stream().map(Reference::id).toList());
        assertThatThrownBy(() -> read(root))
                .isInstanceOf(StoreException.Corrupt.class)
                .hasMessageContaining("part piece");
        assertThat(writer.writeSent(List.of())).isNotNull();
    }

    @Test
    void numbersAndKeysThatDoNotFitTheHeaderAreRefused() {
        Reference chunk = nodes.chunk(1);
        Entry.Builder file =
                Entry.newBuilder().setName(ByteString.copyFromUtf8("a")).setType(Entry.Type.FILE);
        for (int number : new int[] {1, -1, Integer.MAX_VALUE}) {
            Node wrong = Node.newBuilder()
                    .setVersion(2)
                    .setKeys(ByteString.copyFrom(chunk.key()))
                    .setDirectory(Directory.newBuilder().addEntries(file.clone().addContent(number)))
                    .build();
            Reference id = nodes.put(wrong.toByteArray(), List.of(chunk.id()));
            assertThatThrownBy(() -> read(id))
                    .hasRootCauseInstanceOf(StoreException.Corrupt.class)
                    .hasStackTraceContaining("of 1");
        }
        Node keyless = Node.newBuilder()
                .setVersion(2)
                .setDirectory(Directory.getDefaultInstance())
                .build();
        Reference id = nodes.put(keyless.toByteArray(), List.of(chunk.id()));
        assertThatThrownBy(() -> read(id))
                .isInstanceOf(StoreException.Corrupt.class)
                .hasMessageContaining("1 children and 0 bytes of keys");
    }

    @Test
    void attributesThatLinuxDoesNotHaveAreRefused() {
        refused(Entry.newBuilder().setMode(010000), "12 bits");
        refused(Entry.newBuilder().setMtimeNanos(1_000_000_000), "999,999,999");
        refused(Entry.newBuilder().setMtimeNanos(-1), "999,999,999");
        refused(Entry.newBuilder().setFlags(0x80000), "flags that can be set"); // extents
        refused(Entry.newBuilder().setType(Entry.Type.FIFO).setFlags(0x10), "flags only of");
        refused(xattr(new byte[0], 1), "1 to 255 bytes");
        refused(xattr(new byte[256], 1), "1 to 255 bytes");
        refused(xattr(new byte[] {'a', 0}, 1), "1 to 255 bytes");
        refused(xattr(name("user.a"), FileAttributes.MAX_XATTR_BYTES + 1), "65,536 bytes");
    }

    private static Entry.Builder xattr(byte[] name, int bytes) {
        return Entry.newBuilder()
                .addXattrs(Xattr.newBuilder()
                        .setName(ByteString.copyFrom(name))
                        .setValue(ByteString.copyFrom(new byte[bytes])));
    }

    @Test
    void holesAndOffsetsThatAreNotWithinTheirFileAreRefused() {
        Entry.Builder file = Entry.newBuilder().setSize(100);
        refused(file.clone().addHoles(1), "1 numbers");
        refused(file.clone().addHoles(0).addHoles(0), "not within its file");
        refused(file.clone().addHoles(90).addHoles(11), "not within its file");
        refused(file.clone().addHoles(-1).addHoles(5), "not within its file");
        refused(file.clone().addHoles(1).addHoles(-5), "not within its file");
        refused(file.clone().addHoles(1).addHoles(Long.MAX_VALUE), "not within its file");
        refused(file.clone().addHoles(1).addHoles(5).addHoles(0).addHoles(5), "not touching each other");
        refused(Entry.newBuilder().addHoles(0).addHoles(1), "not within its file");
        refused(Entry.newBuilder().setSize(-1), "a size");
        refused(file.clone().setOffset(5), "an offset only into");
        refused(file.clone().addContent(0).setOffset(-5), "an offset only into");
        refused(file.clone().addContent(0).setOffset(4 << 20), "an offset only into");
        refused(file.clone().addContent(0).addContent(0).setOffset(5), "an offset only into");
    }

    /** A reader names what is wrong with an entry of outside bytes. */
    private void refused(Entry.Builder entry, String expected) {
        if (entry.getType() == Entry.Type.TYPE_UNSPECIFIED) {
            entry.setType(Entry.Type.FILE);
        }
        if (entry.getName().isEmpty()) {
            entry.setName(ByteString.copyFromUtf8("f"));
        }
        Node node = Node.newBuilder()
                .setVersion(ManifestWriter.VERSION)
                .setKeys(ByteString.copyFrom(nodes.chunk(1).key()))
                .setDirectory(Directory.newBuilder().addEntries(entry))
                .build();
        Reference id = nodes.put(node.toByteArray(), List.of(nodes.chunk(1).id()));
        assertThatThrownBy(() -> read(id))
                .rootCause()
                .isInstanceOf(StoreException.Corrupt.class)
                .hasMessageContaining(expected);
    }

    /** Six such levels would be walked for ever, without one entry. */
    @Test
    void anEmptyPartOfADirectoryIsRefused() throws Exception {
        Reference empty = new ManifestWriter(nodes).writeDirectory(List.of());
        Part part = Part.newBuilder().setCount(1).build();
        Node index = Node.newBuilder()
                .setVersion(2)
                .setKeys(ByteString.copyFrom(empty.key()))
                .setDirectoryIndex(NodeIndex.newBuilder().addAllParts(Collections.nCopies(1000, part)))
                .build();
        Reference id = nodes.put(index.toByteArray(), List.of(empty.id()));
        assertThatThrownBy(() -> read(id)).hasRootCauseInstanceOf(StoreException.Corrupt.class);
        assertThat(nodes.opened).isEqualTo(2);
    }
}
