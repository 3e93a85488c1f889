package io.holdfast.reader;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.collect.Lists;
import io.holdfast.agent.piece.FrameSource;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.tree.ChangeCounter;
import io.holdfast.agent.tree.FileContent;
import io.holdfast.agent.tree.TreeDiff;
import io.holdfast.chunk.FolderOutline;
import io.holdfast.chunk.FrameDecoder;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Reference;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Counts the calls to a storage of the operations that walk a backup. A tree is given as its files' contents by path. */
@Tag("slow")
@Tag("gate")
class RoundTripsTest {
    private static final String MOUNTED = "/db1/1970-01-01T00:00:01Z/srv";

    private final MemoryPiece memory = new MemoryPiece();

    /** One file in each of {@code width ^ depth} folders. */
    private static NavigableMap<String, String> tree(int width, int depth) {
        NavigableMap<String, String> files = new TreeMap<>();
        for (int n = 0; n < Math.pow(width, depth); n++) {
            StringBuilder path = new StringBuilder("f");
            for (int level = 0, rest = n; level < depth; level++, rest /= width) {
                path.insert(0, "d" + rest % width + "/");
            }
            files.put(path.toString(), "content " + n);
        }
        return files;
    }

    private ManifestEntry[] entries(NavigableMap<String, String> files) throws IOException {
        NavigableMap<String, ManifestEntry> entries = new TreeMap<>();
        NavigableMap<String, NavigableMap<String, String>> folders = new TreeMap<>();
        files.forEach((path, content) -> {
            String[] parts = path.split("/", 2);
            if (parts.length == 1) {
                entries.put(path, memory.file(path, content));
            } else {
                folders.computeIfAbsent(parts[0], _ -> new TreeMap<>()).put(parts[1], content);
            }
        });
        for (var folder : folders.entrySet()) {
            entries.put(folder.getKey(), memory.folder(folder.getKey(), entries(folder.getValue())));
        }
        return entries.values().toArray(ManifestEntry[]::new);
    }

    private PieceReader open(NavigableMap<String, String> files) throws IOException {
        PieceHeader header = memory.seal(entries(files));
        return memory.open(header, memory.session(header));
    }

    private interface Files {
        void accept(String path, TreeDiff.Change change) throws IOException;
    }

    private static TreeDiff.Sink sink(Files files, Consumer<String> damaged) {
        return new TreeDiff.Sink() {
            @Override
            public void accept(TreeDiff.Change change) throws IOException {
                if (change.entry().type() == ManifestEntry.Type.FILE) {
                    files.accept(new String(change.path(), UTF_8), change);
                }
            }

            @Override
            public void onDamaged(byte[] path, String why) {
                damaged.accept(new String(path, UTF_8));
            }
        };
    }

    private static Map<String, TreeDiff.Kind> diff(PieceReader older, PieceReader newer) throws IOException {
        Map<String, TreeDiff.Kind> found = new TreeMap<>();
        TreeDiff.compare(
                older,
                older.root(),
                newer,
                newer.root(),
                sink((path, change) -> found.put(path, change.kind()), p -> found.put(p, null)));
        return found;
    }

    private static String text(FileContent content) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        content.copyTo(out);
        return out.toString(UTF_8);
    }

    private static Map<String, String> readAll(PieceReader piece) throws IOException {
        Map<String, String> found = new TreeMap<>();
        TreeDiff.walk(
                piece,
                piece.root(),
                sink(
                        (path, change) -> found.put(path, text(new FileContent(piece, change.entry()))),
                        path -> found.put(path, "damaged")));
        return found;
    }

    @Test
    void countingANightsChangesCostsACallForEachLevelAndReadsOnlyChangedFolders() throws IOException {
        NavigableMap<String, String> files = tree(5, 5);
        PieceHeader before = memory.seal(entries(files));
        List<String> changed = Lists.partition(List.copyOf(files.keySet()), 25).stream()
                .map(List::getFirst)
                .toList();
        changed.forEach(path -> files.put(path, "edited" + path));
        PieceHeader after = memory.seal(entries(files));
        FrameSource session = memory.session(before, after);

        assertThat(ChangeCounter.count(
                                memory.open(before, session), memory.open(after, session), _ -> false, () -> false)
                        .getChanged())
                .isEqualTo(125);
        assertThat(memory.reads).isEqualTo(2 * (2 + 5 + 25 + 3 * 125));
        assertThat(memory.calls).isLessThan(20);
    }

    @Test
    void aMovedTreeIsComparedInFewCalls() throws IOException {
        NavigableMap<String, String> before = new TreeMap<>();
        NavigableMap<String, String> after = new TreeMap<>();
        tree(4, 5).forEach((path, content) -> {
            before.put("old/" + path, content);
            after.put("new/" + path, content);
        });
        assertThat(diff(open(before), open(after))).hasSize(2048);
        assertThat(memory.calls).isLessThan(50);
    }

    @Test
    void anArchiveCostsNoCallForEachFileOrFolder() throws IOException {
        for (int[] shape : new int[][] {{2, 11}, {13, 3}, {20_000, 1}}) {
            NavigableMap<String, String> files = tree(shape[0], shape[1]);
            PieceReader piece = open(files);
            memory.calls = 0;
            assertThat(readAll(piece)).isEqualTo(files);
            assertThat(memory.calls).as("width " + shape[0]).isLessThan(files.size() / 30);
        }
    }

    @Test
    void moreContentThanTheCacheHoldsIsFetchedAboutOnce() throws IOException {
        NavigableMap<String, String> files = tree(7, 3);
        Random random = new Random(1);
        byte[] bytes = new byte[80_000];
        files.replaceAll((_, _) -> {
            random.nextBytes(bytes);
            return HexFormat.of().formatHex(bytes);
        });
        assertThat(readAll(open(files)).equals(files)).isTrue();
        assertThat(memory.bytes)
                .isLessThan(memory.frames.values().stream()
                                .mapToLong(frame -> frame.length)
                                .sum()
                        * 11
                        / 10);
        assertThat(memory.calls).isLessThan(files.size() / 5);
    }

    @Test
    void aLostFrameFailsOnlyItsOwnFolder() throws IOException {
        ManifestEntry[] top = entries(tree(30, 2));
        memory.frames.remove(top[7].subtree().orElseThrow().id());
        PieceHeader header = memory.seal(top);

        Map<String, String> found = readAll(memory.open(header, memory.session(header)));

        assertThat(found).hasSize(29 * 30 + 1).containsEntry(new String(top[7].name(), UTF_8), "damaged");
        assertThat(memory.calls).isLessThan(30);
    }

    private BackupNamespace mount(PieceReader piece) {
        return new BackupNamespace(
                List.of(BackupNamespaceTest.backup(1, "/srv", "files/full")), _ -> false, Instant.EPOCH, _ -> piece);
    }

    /** Walks as programs do: lists a folder, and takes its names in an order of their own. */
    private static void copy(BackupNamespace mount, String path, Random order, Map<String, String> into)
            throws IOException {
        BackupNamespace.Stored item = (BackupNamespace.Stored) mount.lookup(path);
        if (item.entry().type() == ManifestEntry.Type.DIRECTORY) {
            List<String> names = Lists.newArrayList(mount.list(path));
            Collections.shuffle(names, order);
            for (String name : names) {
                copy(mount, path + "/" + name, order, into);
            }
        } else if (into != null) {
            into.put(path.substring(MOUNTED.length() + 1), text(mount.open(path, item)));
        }
    }

    @Test
    void aMountIsListedWithoutContentAndCopiedInFewCalls() throws IOException {
        NavigableMap<String, String> files = tree(12, 3);
        copy(mount(open(files)), MOUNTED, new Random(1), null);
        assertThat(memory.reads).as("the nodes").isEqualTo(2 + 12 + 144 + 1728);
        assertThat(memory.calls).isLessThan(files.size() / 30);

        memory.calls = 0;
        Map<String, String> copied = new TreeMap<>();
        copy(mount(open(files)), MOUNTED, new Random(2), copied);
        assertThat(copied).isEqualTo(files);
        assertThat(memory.calls).isLessThan(files.size() / 10);
    }

    @Test
    void filesThatAreReadLongAfterTheirListingCostFewCalls() throws IOException {
        NavigableMap<String, String> files = tree(20, 3);
        BackupNamespace mount = mount(open(files));
        copy(mount, MOUNTED, new Random(1), null);
        memory.calls = 0;
        Map<String, String> copied = new TreeMap<>();
        for (String path : files.keySet()) {
            copy(mount, MOUNTED + "/" + path, new Random(1), copied);
        }
        assertThat(copied.equals(files)).isTrue();
        assertThat(memory.calls).isLessThan(files.size() / 30);
    }

    @Test
    void aFolderThatIsLostAfterItsListingFailsNoFileOfAMount() throws IOException {
        NavigableMap<String, String> files = tree(12, 2);
        PieceHeader header = memory.seal(entries(files));
        PieceReader piece = memory.open(header, memory.session(header));
        BackupNamespace mount = mount(piece);
        copy(mount, MOUNTED, new Random(1), null);
        piece.endWalk();
        memory.frames.remove(piece.root().subtree().orElseThrow().id());
        Map<String, String> copied = new TreeMap<>();
        for (String path : files.keySet()) {
            copy(mount, MOUNTED + "/" + path, new Random(1), copied);
        }
        assertThat(copied).isEqualTo(files);
    }

    @Test
    void oneFileOfAMountFetchesLittleElse() throws IOException {
        BackupNamespace mount = mount(open(tree(12, 3)));
        copy(mount, MOUNTED + "/d3/d4/d5", new Random(1), new TreeMap<>());
        assertThat(memory.reads).isLessThan(10);
    }

    @Test
    void aMalformedNodeGivesHintsOrAnIoException() throws IOException {
        Reference node = memory.folder("", entries(tree(9, 1))).subtree().orElseThrow();
        ManifestEntry[] mixed = {memory.folder("a"), memory.file("b", "1"), memory.file("c", "2")};
        Random random = new Random(1);
        for (Reference folder : List.of(node, memory.folder("", mixed).subtree().orElseThrow())) {
            try (FrameDecoder decoder = new FrameDecoder()) {
                FrameDecoder.Opened whole = decoder.open(folder, memory.frames.get(folder.id()));
                assertThat(FolderOutline.of(whole, 9)).hasSameSizeAs(whole.children());
                for (int i = 0; i < 50_000; i++) {
                    byte[] plain = whole.plain().clone();
                    for (int n = random.nextInt(4); n >= 0; n--) {
                        plain[random.nextInt(plain.length)] = (byte) random.nextInt();
                    }
                    var mutated = new FrameDecoder.Opened(whole.kind(), plain, whole.children());
                    assertThat(catchThrowable(() -> FolderOutline.of(mutated, 9)))
                            .matches(thrown -> thrown == null || thrown instanceof IOException);
                }
            }
        }
    }

    /** Equal folders and files recur, since names and contents are drawn from a few. */
    private static NavigableMap<String, String> edited(NavigableMap<String, String> old, Random random) {
        NavigableMap<String, String> files = new TreeMap<>(old);
        List<String> paths = new ArrayList<>(files.keySet());
        paths.stream().filter(_ -> random.nextInt(20) == 0).forEach(files::remove);
        for (int n = random.nextInt(300); n > 0; n--) {
            StringBuilder path = new StringBuilder();
            for (int depth = random.nextInt(6); depth > 0; depth--) {
                path.append('d').append(random.nextInt(4)).append('/');
            }
            files.put(path + "f" + random.nextInt(2), "c" + random.nextInt(3));
        }
        return files;
    }

    @Test
    void readingAheadChangesNoAnswer() throws IOException {
        for (int seed = 0; seed < 40; seed++) {
            Random random = new Random(seed);
            NavigableMap<String, String> before = edited(new TreeMap<>(), random);
            NavigableMap<String, String> after = edited(before, random);
            Map<String, TreeDiff.Kind> expected = new TreeMap<>();
            before.keySet().forEach(path -> expected.put(path, TreeDiff.Kind.REMOVED));
            after.forEach((path, content) -> expected.compute(
                    path,
                    (_, was) -> was == null
                            ? TreeDiff.Kind.ADDED
                            : content.equals(before.get(path)) ? null : TreeDiff.Kind.CHANGED));

            assertThat(diff(open(before), open(after))).as("seed " + seed).isEqualTo(expected);
            assertThat(readAll(open(after))).as("seed " + seed).isEqualTo(after);
            Map<String, String> copied = new TreeMap<>();
            copy(mount(open(after)), MOUNTED, random, copied);
            assertThat(copied).as("seed " + seed).isEqualTo(after);
        }
    }
}
