package io.holdfast.agent.find;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.piece.FakeStorage;
import io.holdfast.agent.proto.v1.FindOrder;
import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.agent.service.TestKeys;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.ManifestWriter;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.SealedStream;
import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.Timestamp;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class FileNameIndexTest {
    /** With signs on both sides of the slash: the order of a walk is not that of the bytes. */
    private static final List<String> NAMES = List.of("a", "a b", "a.b", "ab", "é");

    private final ClientKeys keys = TestKeys.of(UUID.randomUUID());
    private final FakeStorage storage = new FakeStorage();
    private final UUID session = UUID.randomUUID();
    private final AtomicInteger reads = new AtomicInteger();
    private Instant now = Instant.EPOCH;
    private String owner = "";
    private Path file;
    private FileNameIndex index;

    @BeforeEach
    void open(@TempDir Path folder) {
        file = folder.resolve("names");
        index = new FileNameIndex(file, () -> keys, () -> now);
        storage.beforeRead = reads::incrementAndGet;
    }

    @AfterEach
    void close() {
        index.close();
    }

    @Test
    void answersWhatThePiecesHoldWhileTheyComeAndGo() throws Exception {
        Random random = new Random(14);
        Map<String, Integer> files = new TreeMap<>();
        Map<ChunkId, Map<String, Integer>> held = new HashMap<>();
        List<ChunkId> pieces = new ArrayList<>();
        for (int round = 0; round < 40; round++) {
            pieces.removeIf(_ -> random.nextInt(3) == 0);
            for (int more = round % 10 == 0 ? 20 : random.nextInt(4); more > 0; more--) {
                String path = random.ints(2 + random.nextInt(3), 0, NAMES.size())
                        .mapToObj(n -> "/" + NAMES.get(n))
                        .collect(Collectors.joining());
                files.keySet().removeIf(old -> old.startsWith(path + "/") || path.startsWith(old + "/"));
                files.put(path, random.nextInt(3));
                String source = random.nextInt(4) == 0 ? "/a" : "";
                Map<String, Integer> part = new TreeMap<>(files);
                part.keySet().removeIf(name -> !name.startsWith(source + "/"));
                pieces.addFirst(piece(source, part));
                held.put(pieces.getFirst(), part);
            }
            Map<String, List<Integer>> places = new TreeMap<>();
            for (ChunkId piece : pieces) {
                held.get(piece)
                        .forEach((path, size) -> places.computeIfAbsent(path + " " + size, _ -> new ArrayList<>())
                                .add(pieces.indexOf(piece)));
            }
            places.replaceAll((_, in) -> List.of(in.getFirst(), in.getLast(), in.size()));

            Map<String, List<Integer>> found = find(order("*", pieces)).paths().stream()
                    .flatMap(path -> path.getVersionsList().stream()
                            .filter(v -> !v.getFolder())
                            .map(v -> Map.entry(
                                    path.getPath().toStringUtf8() + " " + v.getSize(),
                                    List.of(v.getNewest(), v.getOldest(), v.getPieces()))))
                    .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));

            assertThat(found).as("round %d", round).isEqualTo(places);
        }
    }

    @Test
    void fetchesOnlyChangedFoldersAndNothingForASearch() throws Exception {
        Map<String, Integer> files = new TreeMap<>();
        IntStream.range(0, 50).forEach(n -> files.put("/" + n + "/file", n));
        ChunkId first = piece("", files);
        find(order("", List.of(first)));
        assertThat(reads).as("header, root, top folder, all fifty in it").hasValue(4);
        files.put("/7/file", 99);
        List<ChunkId> both = List.of(piece("", files), first);
        reads.set(0);

        find(order("", both));
        IndexSearch.Result found = find(order("file", both).setLimit(2));

        assertThat(reads).as("header, root, top folder, changed folder").hasValue(4);
        assertThat(paths(found)).containsExactly("/7/file", "/49/file");
        assertThat(found.summary().getPaths()).isEqualTo(50);
        assertThat(paths(find(order("file", both).setLimit(1).setPieces(WireCodec.bytes(first)))))
                .containsExactly("/49/file");
    }

    @Test
    void theFileIsSealedAndForgetsWhatHasExpired() throws Exception {
        ChunkId kept = piece("", Map.of("/payroll", 1));
        find(order("", List.of(kept, piece("", Map.of("/dismissals", 1)))));
        assertThat(opened(keys)).contains("dismissals");

        find(order("", List.of(kept)));

        assertThat(opened(keys)).contains("payroll").doesNotContain("dismissals");
        assertThat(Files.readString(file, StandardCharsets.ISO_8859_1)).doesNotContain("payroll");
        assertThatThrownBy(() -> opened(TestKeys.of(UUID.randomUUID()))).isInstanceOf(StoreException.Corrupt.class);
    }

    @Test
    void aCutOrChangedFileIsMadeAnew() throws Exception {
        List<ChunkId> pieces = new ArrayList<>(List.of(piece("", Map.of("/payroll", 1))));
        find(order("", pieces));
        byte[] whole = Files.readAllBytes(file);
        for (int at = 0; at < whole.length; at++) {
            byte[] changed = whole.clone();
            changed[at] ^= 1;
            Files.write(file, at % 2 == 0 ? changed : Arrays.copyOf(whole, at));
            assertThat(paths(find(order("pay", pieces)))).as("at %d", at).containsExactly("/payroll");
        }
        Files.write(file, Arrays.copyOf(whole, whole.length - 1));
        pieces.add(piece("", Map.of("/payday", 1)));
        find(order("", pieces));
        assertThat(opened(keys)).contains("payday");
    }

    @Test
    void aMissingPieceIsNamedAndKeepsNoOtherOut() throws Exception {
        List<ChunkId> pieces =
                List.of(piece("", Map.of("/x1", 1)), ChunkId.of(new byte[32]), piece("", Map.of("/x2", 1)));

        IndexSearch.Result found = find(order("x", pieces));

        assertThat(paths(found)).containsExactly("/x1", "/x2");
        assertThat(found.summary().getSearched().toByteArray()).containsExactly(0b101);
        assertThat(found.summary().getProblem()).contains("00000000");
    }

    @Test
    void saysThatItIsIndexingThenWhyThatFailedAndTriesAgainLater() throws Exception {
        List<ChunkId> pieces = List.of(piece("", Map.of("/x", 1)));
        CountDownLatch stuck = new CountDownLatch(1);
        storage.beforeRead = () -> {
            stuck.await();
            throw new IOException("storage is away");
        };
        assertThat(find(order("x", pieces).setWaitMillis(0)).summary().getIndexing())
                .isTrue();

        stuck.countDown();
        assertThat(find(order("x", pieces)).summary().getProblem()).contains("storage is away");

        storage.beforeRead = () -> {};
        now = now.plusSeconds(61);
        assertThat(paths(find(order("x", pieces)))).containsExactly("/x");
    }

    @Test
    void aUsersEndlessFoldersHideNothingElse() throws Exception {
        ChunkId piece = piece("", Map.of(("/" + "d".repeat(250)).repeat(80) + "/x", 1, "/x", 1));

        IndexSearch.Result found = find(order("x", List.of(piece)));

        assertThat(paths(found)).containsExactly("/x");
        assertThat(found.summary().getTooDeep()).isTrue();
    }

    /** The roots of a whole batch are held at once, and a thief makes each as large as he can. */
    @Test
    void hugeRootsAreIndexedFewAtATime() throws Exception {
        ChunkId first = piece("", Map.of("/x", 1));
        find(order("", List.of(first)));
        List<ChunkId> pieces = new ArrayList<>(List.of(first));
        owner = "u".repeat(1_900_000);
        for (int i = 0; i < 16; i++) {
            pieces.add(piece("/x", Map.of("/x", i)));
        }
        reads.set(0);

        IndexSearch.Result found = find(order("x", pieces));

        assertThat(found.summary().getProblem()).isEmpty();
        assertThat(found.paths().getFirst().getVersionsCount()).isGreaterThan(1);
        assertThat(reads).as("more than a header and a root of each").hasValueGreaterThan(32);
    }

    private String opened(ClientKeys with) throws IOException {
        try (InputStream sealed = Files.newInputStream(file)) {
            return new String(SealedStream.open(sealed, with).readAllBytes(), UTF_8);
        }
    }

    private static List<String> paths(IndexSearch.Result found) {
        return found.paths().stream().map(path -> path.getPath().toStringUtf8()).toList();
    }

    private IndexSearch.Result find(FindOrder.Builder order) throws Exception {
        return index.find(order.build(), _ -> storage);
    }

    private static FindOrder.Builder order(String pattern, List<ChunkId> pieces) {
        FindOrder.Builder order = FindOrder.newBuilder()
                .setPattern(pattern)
                .setPieces(WireCodec.bytes(pieces))
                .setLimit(500)
                .setWaitMillis(60_000);
        order.addStoresBuilder()
                .getTicketBuilder()
                .setBody(TicketBody.newBuilder()
                        .setStorage("s1")
                        .setPieces(order.getPieces())
                        .build()
                        .toByteString());
        return order;
    }

    /** @param files absolute paths, each with a number that is its size and its time */
    private ChunkId piece(String source, Map<String, Integer> files) throws IOException {
        try (ChunkSealer sealer = new ChunkSealer(keys)) {
            ManifestWriter manifest = new ManifestWriter((plain, children) -> {
                ChunkSealer.Sealed node = sealer.node(plain, children);
                storage.store.append(session, node.frame(), 0, node.frame().length);
                return node.reference();
            });
            CatalogRecord row = new CatalogRecord(
                    UUID.randomUUID(),
                    keys.client(),
                    "hr",
                    source.isEmpty() ? "/" : source,
                    "files/full",
                    "ada",
                    "s1:1?READ?/x",
                    1,
                    Long.MAX_VALUE,
                    0,
                    "main",
                    Map.of());
            PieceHeader header = PieceHeader.seal(
                    row,
                    session,
                    false,
                    Chunking.DEFAULT,
                    manifest.writeRoot(entry(manifest, "", source, files)),
                    keys);
            assertThat(storage.store.commitPiece(session, header.frame())).isEmpty();
            return header.id();
        }
    }

    private ManifestEntry entry(ManifestWriter manifest, String name, String path, Map<String, Integer> files)
            throws IOException {
        int number = files.getOrDefault(path, 0);
        FileAttributes attributes =
                new FileAttributes(0644, 0, 0, owner, "", new Timestamp(number, 0), 0, new TreeMap<>());
        if (files.containsKey(path)) {
            return ManifestEntry.file(name.getBytes(UTF_8), attributes, number, 0, List.of());
        }
        List<ManifestEntry> entries = new ArrayList<>();
        for (String child : files.keySet().stream()
                .filter(p -> p.startsWith(path + "/"))
                .map(p -> p.substring(path.length() + 1).replaceAll("/.*", ""))
                .distinct()
                .sorted()
                .toList()) {
            entries.add(entry(manifest, child, path + "/" + child, files));
        }
        return ManifestEntry.directory(name.getBytes(UTF_8), attributes, manifest.writeDirectory(entries));
    }
}
