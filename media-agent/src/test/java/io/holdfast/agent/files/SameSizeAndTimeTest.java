package io.holdfast.agent.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.find.FileNameIndex;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.proto.v1.FindOrder;
import io.holdfast.agent.proto.v1.ListEntry;
import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.agent.service.TestTree;
import io.holdfast.agent.service.TreeDigest;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Reference;
import io.holdfast.standard.Overwrite;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Content changes while size and modification time stay, as after ransomware. */
@Tag("slow")
class SameSizeAndTimeTest {
    private static final FileTime THEN = FileTime.fromMillis(1_000_000);
    private static final List<String> CHANGED = List.of("large", "link", "medium", "sparse", "tiny");

    @TempDir
    Path dir;

    private Path source;
    private TestJobs jobs;
    private ChunkId clean;

    @BeforeEach
    void backUpThenChange() throws Exception {
        source = Files.createDirectory(dir.resolve("source"));
        jobs = new TestJobs(Files.createDirectory(dir.resolve("cache")));
        for (String suffix : List.of("", "-same")) {
            write("tiny" + suffix, 0, TestTree.random(1, 100));
            write("medium" + suffix, 0, "text ".repeat(4_000).getBytes(UTF_8));
            write("large" + suffix, 0, TestTree.random(2, 5 << 20));
            write("sparse" + suffix, 1 << 20, TestTree.random(3, 100));
            link("link" + suffix, "a");
        }
        write("empty", 0, new byte[0]);
        clean = jobs.backup(source, false, BackupJob.Hook.NONE).pieceHeader();
        for (String name : List.of("tiny", "medium", "sparse")) {
            write(name, 50, TestTree.random(4, 8));
        }
        write("large", (5 << 20) - 8, TestTree.random(4, 8));
        link("link", "b");
    }

    private void write(String name, long at, byte[] bytes) throws IOException {
        try (var file = new RandomAccessFile(source.resolve(name).toFile(), "rw")) {
            file.seek(at);
            file.write(bytes);
        }
        Files.setLastModifiedTime(source.resolve(name), THEN);
    }

    private void link(String name, String target) throws IOException {
        Path link = source.resolve(name);
        Files.deleteIfExists(link);
        Files.createSymbolicLink(link, Path.of(target));
        Files.getFileAttributeView(link, BasicFileAttributeView.class, LinkOption.NOFOLLOW_LINKS)
                .setTimes(THEN, null, null);
    }

    @Test
    void overwriteChangedAndItsDryRunCompareContent() throws Exception {
        jobs.preview(clean, source, Overwrite.CHANGED);
        assertThat(jobs.log)
                .isEqualTo(CHANGED.stream()
                        .map(name -> "INFO " + name + ": would be replaced")
                        .toList());

        assertThat(jobs.restore(clean, source, Overwrite.CHANGED).files()).isEqualTo(CHANGED.size());
        jobs.restore(clean, dir.resolve("fresh"), false);
        assertThat(TreeDigest.of(source)).isEqualTo(TreeDigest.of(dir.resolve("fresh")));
    }

    @Test
    void aRestoreThatLosesItsStorageLeavesEachFileOldOrNew() throws Exception {
        byte[] old = Files.readAllBytes(source.resolve("large"));
        String[] names = source.toFile().list();
        Thread walker = Thread.currentThread();
        jobs.storage.beforeRead = () -> {
            if (!Thread.currentThread().equals(walker)) {
                throw new IOException("storage is away");
            }
        };

        assertThatThrownBy(() -> jobs.restore(clean, source, true)).hasMessageContaining("storage is away");

        assertThat(source.toFile().list()).containsExactlyInAnyOrder(names);
        assertThat(Files.readAllBytes(source.resolve("large"))).isEqualTo(old);
    }

    @Test
    void theIndexHasTwoVersionsOfChangedFilesOnly() throws Exception {
        ChunkId later = jobs.backup(source, true, BackupJob.Hook.NONE).pieceHeader();
        FindOrder.Builder order = FindOrder.newBuilder()
                .setPattern("*")
                .setPieces(WireCodec.bytes(List.of(later, clean)))
                .setLimit(500)
                .setWaitMillis(60_000);
        order.addStoresBuilder()
                .getTicketBuilder()
                .setBody(TicketBody.newBuilder()
                        .setStorage("s1")
                        .setPieces(order.getPieces())
                        .build()
                        .toByteString());
        try (FileNameIndex index = new FileNameIndex(dir.resolve("names"), () -> jobs.keys, jobs.clock)) {
            assertThat(index.find(order.build(), _ -> jobs.storage).paths())
                    .filteredOn(path ->
                            path.getAllVersions() == 2 && !path.getVersions(0).getFolder())
                    .map(path ->
                            Path.of(path.getPath().toStringUtf8()).getFileName().toString())
                    .containsExactlyInAnyOrderElementsOf(CHANGED);
        }
    }

    @Test
    void listingsGiveOtherContentIdsForChangedFilesOnly() throws Exception {
        ChunkId later = jobs.backup(source, true, BackupJob.Hook.NONE).pieceHeader();
        for (String name : source.toFile().list()) {
            List<ListEntry> both = new ArrayList<>();
            PieceListingJob list = new PieceListingJob(found -> found.open(jobs.keys), jobs.storage, both::add);
            list.run(clean, name, false);
            list.run(later, name, false);
            assertThat(both.getFirst().getContentId() != both.getLast().getContentId())
                    .as(name)
                    .isEqualTo(CHANGED.contains(name));
        }
    }

    @Test
    void backupsWithoutDigestsDifferByTheirChunks() throws Exception {
        ChunkId later = jobs.backup(source, true, BackupJob.Hook.NONE).pieceHeader();
        assertThat(withoutDigest(clean).contentId())
                .isNotEqualTo(withoutDigest(later).contentId());
    }

    private ManifestEntry withoutDigest(ChunkId header) throws IOException {
        try (PieceReader piece = PieceReader.open(jobs.storage, found -> found.open(jobs.keys), header)) {
            return piece.steps(piece.root(), "tiny".getBytes(UTF_8))
                    .orElseThrow()
                    .getLast()
                    .withDigest(0);
        }
    }

    @Test
    void aFileThatIsNotReadAgainKeepsTheLengthsOfItsChunks() throws Exception {
        for (ChunkId header :
                List.of(clean, jobs.backup(source, true, BackupJob.Hook.NONE).pieceHeader())) {
            try (PieceReader piece = PieceReader.open(jobs.storage, found -> found.open(jobs.keys), header)) {
                for (String name : List.of("large", "large-same")) {
                    assertThat(piece.entry(name).orElseThrow().content().stream()
                                    .mapToLong(Reference::length)
                                    .sum())
                            .isEqualTo(5 << 20);
                }
            }
        }
    }
}
