package io.holdfast.reader;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.proto.v1.ChangeCounts;
import io.holdfast.agent.proto.v1.CompareOrder;
import io.holdfast.agent.proto.v1.CompareReply;
import io.holdfast.agent.tree.ChangeCounter;
import io.holdfast.agent.tree.ChangeLister;
import io.holdfast.agent.tree.TreeDiff;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.Timestamp;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TreeDiffTest {
    private final MemoryPiece memory = new MemoryPiece();

    private static List<String> diff(PieceReader older, PieceReader newer) throws IOException {
        List<String> lines = new ArrayList<>();
        TreeDiff.compare(older, older.root(), newer, newer.root(), new TreeDiff.Sink() {
            @Override
            public void accept(TreeDiff.Change change) {
                lines.add(change.kind() + " " + new String(change.path(), UTF_8));
            }

            @Override
            public void onDamaged(byte[] path, String why) {
                lines.add("DAMAGED " + new String(path, UTF_8));
            }
        });
        return lines;
    }

    private ManifestEntry large(String name) throws IOException {
        return memory.folder(
                name,
                IntStream.range(10_000, 19_000)
                        .mapToObj(n -> memory.file("f" + n, "same"))
                        .toArray(ManifestEntry[]::new));
    }

    @Test
    void theEqualPartsOfALargeFolderAreNotRead() throws IOException {
        ManifestEntry same = memory.file("f", "same");
        List<ManifestEntry> entries = new ArrayList<>();
        for (int n = 100_000; n < 160_000; n++) {
            entries.add(ManifestEntry.file(("f" + n).getBytes(UTF_8), same.attributes(), 4, 0, same.content()));
        }
        PieceReader older = memory.open(entries.toArray(ManifestEntry[]::new));
        entries.add(memory.file("last", "new"));
        entries.set(40_000, memory.file("f140000", "edit"));
        entries.remove(20_000);
        PieceReader newer = memory.open(entries.toArray(ManifestEntry[]::new));

        assertThat(diff(older, newer)).containsExactly("REMOVED f120000", "CHANGED f140000", "ADDED last");
        assertThat(memory.reads)
                .as("header, root, index, the first part and three others, of each")
                .isLessThanOrEqualTo(14);
    }

    @Test
    void namesEachKindOfChangeInOrder() throws IOException {
        ManifestEntry mode = memory.file("mode", "m");
        FileAttributes secret = new FileAttributes(0600, 0, 0, "root", "root", new Timestamp(0, 0), 0, new TreeMap<>());
        PieceReader older = memory.open(
                memory.file("edited", "one"),
                memory.folder("gone", memory.file("inner", "i")),
                mode,
                memory.file("same", "s"),
                memory.file("type", "t"));
        PieceReader newer = memory.open(
                memory.file("added", "a"),
                memory.file("edited", "two"),
                ManifestEntry.file(mode.name(), secret, 1, 0, mode.content()),
                memory.file("same", "s"),
                memory.folder("type", memory.file("inner", "i")));

        assertThat(diff(older, newer))
                .containsExactly(
                        "ADDED added",
                        "CHANGED edited",
                        "REMOVED gone",
                        "REMOVED gone/inner",
                        "METADATA mode",
                        "CHANGED type",
                        "ADDED type/inner");
    }

    @Test
    void readsNoFolderThatIsTheSameInBoth() throws IOException {
        ManifestEntry same = large("same");
        PieceReader older = memory.open(memory.file("a", "1"), same);
        PieceReader newer = memory.open(memory.file("a", "22"), same);

        assertThat(diff(older, newer)).containsExactly("CHANGED a");
        assertThat(memory.reads).as("the root node and the top folder of each").isEqualTo(4);
    }

    private PieceReader sharingAChunk(String content) throws IOException {
        List<Reference> chunk = List.of(memory.chunk(content.getBytes(UTF_8)));
        return memory.open(
                ManifestEntry.file(new byte[] {'a'}, MemoryPiece.PLAIN, 3, 0, List.of(), chunk, 0),
                ManifestEntry.file(new byte[] {'b'}, MemoryPiece.PLAIN, 3, 0, List.of(), chunk, 3));
    }

    @Test
    void aFileWithoutADigestHasNotChangedWithItsNeighbour() throws IOException {
        assertThat(diff(sharingAChunk("onetwo"), sharingAChunk("onesix"))).containsExactly("CHANGED b");
    }

    @Test
    void goesOnBehindAFolderThatIsLost() throws IOException {
        ManifestEntry lost = memory.folder("lost", memory.file("inner", "i"));
        memory.frames.remove(lost.subtree().orElseThrow().id());

        assertThat(diff(memory.open(), memory.open(lost, memory.file("next", "n"))))
                .containsExactly("ADDED lost", "DAMAGED lost", "ADDED next");
    }

    @Test
    void aLookupInALargeFolderReadsOnePartOfIt() throws IOException {
        ManifestEntry folder = large("large");
        PieceReader piece = memory.open(folder);
        for (int n = 9_990; n < 19_010; n += 97) {
            memory.reads = 0;
            assertThat(piece.find(folder, ("f" + n).getBytes(UTF_8)).isPresent())
                    .as("f" + n)
                    .isEqualTo(n >= 10_000 && n < 19_000);
            assertThat(memory.reads).as("the index and one part").isEqualTo(2);
        }
    }

    @Test
    void lengthsAloneDoNotChangeAFile() throws IOException {
        MemoryPiece pieces = new MemoryPiece();
        Reference chunk = pieces.chunk(new byte[100]);
        List<PieceReader> both = new ArrayList<>();
        for (int length : new int[] {0, 100}) {
            both.add(pieces.open(ManifestEntry.file(
                    new byte[] {'f'},
                    MemoryPiece.PLAIN,
                    10_000,
                    0,
                    Collections.nCopies(100, chunk.withLength(length)))));
        }
        List<CompareReply> changes = new ArrayList<>();
        ChangeLister.run(CompareOrder.newBuilder().setLimit(9).build(), both.get(0), both.get(1), changes::add);
        assertThat(changes).isEmpty();
    }

    @Test
    void countsEachRenameOnceAndEncryptedFilesOnlyInThePlaceOfOthers() throws IOException {
        PieceReader older = memory.open(
                memory.file("deleted", "d"),
                memory.file("edited.x", "one"),
                memory.folder("from", memory.file("a", "twin"), memory.file("b.x", "b")));
        PieceReader newer = memory.open(
                memory.file("edited.x", "three"),
                memory.file("new1.x", "1"),
                memory.file("new2.x", "2"),
                memory.folder("to", memory.file("a", "twin"), memory.file("b.x", "b"), memory.file("c", "twin")));
        assertThat(ChangeCounter.count(older, newer, path -> new String(path, UTF_8).endsWith(".x"), () -> false))
                .isEqualTo(ChangeCounts.newBuilder()
                        .setAdded(3)
                        .setChanged(1)
                        .setRenamed(2)
                        .setDeleted(1)
                        .setEncrypted(2)
                        .build());
        assertThat(ChangeCounter.count(older, newer, _ -> false, () -> true).getPartial())
                .isTrue();
    }

    @Test
    void filesUnderDifferentKeysAreComparedByContent() throws IOException {
        String large = "x".repeat(600_000);
        MemoryPiece rotated = new MemoryPiece();
        PieceReader older = memory.open(
                memory.file("edited", large + "a"), memory.file("large", large + "a"), memory.file("small", "s"));
        PieceReader newer = rotated.open(
                rotated.file("edited", large + "b"), rotated.file("large", large + "a"), rotated.file("small", "s"));

        assertThat(diff(older, newer)).containsExactly("CHANGED edited");
    }
}
