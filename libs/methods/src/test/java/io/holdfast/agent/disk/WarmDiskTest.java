package io.holdfast.agent.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.files.ImageLock;
import io.holdfast.agent.method.Method;
import io.holdfast.agent.piece.FakeStorage;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.agent.proto.v1.BackupOrder;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.agent.service.TestKeys;
import io.holdfast.agent.stream.StoredImage;
import io.holdfast.agent.stream.WarmCopy;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Site;
import io.holdfast.standard.Source;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Warm copies in raw files. {@code GuestRecoveryIT} has qcow2 files, devices and guests. */
class WarmDiskTest {
    private static final int BLOCK = StoredImage.BLOCK_BYTES;
    private static final int LAST_BLOCK = 1000;
    private static final RestoreOrder PLAIN = RestoreOrder.getDefaultInstance();
    private static final RestoreOrder DRY_RUN =
            RestoreOrder.newBuilder().setDryRun(true).build();
    private static final RestoreOrder OVERWRITE = RestoreOrder.newBuilder()
            .setOverwrite(RestoreOrder.Overwrite.ALWAYS)
            .build();

    private final UUID client = UUID.randomUUID();
    private final ClientKeys keys = TestKeys.of(client);
    private final FakeStorage storage = new FakeStorage().begin(client);

    @TempDir
    private Path home;

    private Path target;
    private DiskMethod method;

    /** @param blocks one letter for each block, and a dot for zeros */
    private record Backup(String blocks, UUID piece, ChunkId header) {
        byte[] bytes() {
            return bytesOf(blocks);
        }
    }

    @BeforeEach
    void setUp() {
        target = home.resolve("copy.raw");
        method = new DiskMethod("test", home);
    }

    private static byte[] bytesOf(String blocks) {
        byte[] bytes = new byte[(blocks.length() - 1) * BLOCK + LAST_BLOCK];
        for (int i = 0; i < blocks.length(); i++) {
            Arrays.fill(bytes, i * BLOCK, Math.min(bytes.length, (i + 1) * BLOCK), (byte) (blocks.charAt(i) - '.'));
        }
        return bytes;
    }

    private static Identifier identifier(String source, String direction) {
        return Source.parse(source).identifier(Endpoint.of("localhost", 1), direction);
    }

    private Backup backup(String blocks) throws IOException {
        String source = "disk://" + Files.write(home.resolve("source.raw"), bytesOf(blocks));
        UUID piece = UUID.randomUUID();
        CatalogRecord record =
                new CatalogRecord(piece, client, "host1", source, "disk/full", "", "", 0, 0, 0, "", Map.of());
        Method.Backup backup = new Method.Backup(
                identifier(source, "READ"),
                new PieceWriter.Spec(UUID.randomUUID(), record, Chunking.DEFAULT),
                keys,
                false,
                new Epoch(1, Site.LOCAL),
                BackupOrder.getDefaultInstance());
        byte[] header = method.source(backup)
                .run(storage, new JobMonitor((_, _, _) -> {}))
                .getPieceHeader()
                .toByteArray();
        return new Backup(blocks, piece, ChunkId.of(header));
    }

    private String restore(Backup backup, String flags, RestoreOrder order) throws IOException {
        Method.Restore restore = new Method.Restore(
                identifier("disk://" + target + flags, "WRITE"),
                UUID.randomUUID(),
                backup.piece(),
                backup.header(),
                piece -> piece.open(keys),
                order);
        return method.target(restore)
                .run(storage, new JobMonitor((_, _, _) -> {}))
                .getMessage();
    }

    private void assertWrites(long bytes, Backup backup, String flags, RestoreOrder order) throws IOException {
        assertThat(restore(backup, flags, order)).contains("; " + bytes + " bytes were written");
        assertThat(Arrays.mismatch(Files.readAllBytes(target), backup.bytes())).isEqualTo(-1);
    }

    private void assertInUse(Backup backup, RestoreOrder order, String words) throws IOException {
        byte[] before = Files.readAllBytes(target);
        assertThatThrownBy(() -> restore(backup, "?warm", order))
                .hasMessageContaining(words)
                .isInstanceOfSatisfying(
                        JobFailed.class, e -> assertThat(e.reason()).isEqualTo(EndReason.TARGET_IN_USE));
        assertThat(Arrays.mismatch(Files.readAllBytes(target), before)).isEqualTo(-1);
    }

    private WarmCopy record() {
        return WarmCopy.open(home, "disk://" + target, new JobMonitor((_, _, _) -> {}));
    }

    private Optional<WarmCopy.State> state() throws IOException {
        try (WarmCopy record = record()) {
            return record.state();
        }
    }

    private void scribble(int block) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(target.toFile(), "rw")) {
            file.seek((long) block * BLOCK + 7);
            file.write(0xee);
        }
    }

    @Test
    void onlyChangedBlocksAreWrittenUntilTheCopyIsHandedOver() throws IOException {
        Backup first = backup(".ab.c");
        Backup second = backup("da..c");
        assertThat(restore(first, "?warm", DRY_RUN)).contains((2 * BLOCK + LAST_BLOCK) + " bytes would be");
        assertThat(target).doesNotExist();
        assertThat(home.resolve("warm")).doesNotExist();

        assertWrites(2 * BLOCK + LAST_BLOCK, first, "?warm", PLAIN);
        assertThat(restore(second, "?warm", DRY_RUN)).contains(2 * BLOCK + " bytes would be");
        assertWrites(2 * BLOCK, second, "?warm", PLAIN);
        Backup same = backup("da..c");
        assertWrites(0, same, "?warm", PLAIN);
        assertThat(state().orElseThrow()).extracting("piece", "complete").containsExactly(same.piece(), true);

        assertWrites(2 * BLOCK, first, "", PLAIN);
        assertThat(state()).isEmpty();
        assertInUse(second, PLAIN, "is not a warm copy");
    }

    @Test
    void aResizedDiskIsWrittenAnew() throws IOException {
        assertWrites(BLOCK + LAST_BLOCK, backup("ab"), "?warm", PLAIN);
        assertWrites(2 * BLOCK, backup("ab."), "?warm", PLAIN);
        assertWrites(LAST_BLOCK, backup("a"), "?warm", PLAIN);
    }

    @Test
    void anothersWriteStopsUpdatesUnlessTheyOverwrite() throws IOException {
        Backup backup = backup("a.b");
        restore(backup, "?warm", PLAIN);
        try (ImageLock user = new ImageLock(target)) {
            assertThat(user.tryLock()).isTrue();
            assertInUse(backup, OVERWRITE, "in use");
        }
        scribble(1);
        assertInUse(backup, PLAIN, "Somebody else has written");
        assertThatThrownBy(() -> restore(backup, "", PLAIN)).hasMessageContaining("--overwrite");
        assertWrites(BLOCK + LAST_BLOCK, backup, "?warm", OVERWRITE);

        scribble(0);
        restore(backup, "", OVERWRITE);
        assertThat(Arrays.mismatch(Files.readAllBytes(target), backup.bytes())).isEqualTo(-1);
        assertThat(state()).isEmpty();
    }

    /** Fails an update once it has written, and keeps the state of that moment for {@link #asIfKilled}. */
    private WarmCopy.State interrupt(Backup backup) throws IOException {
        Path stateFile;
        try (WarmCopy record = record()) {
            stateFile = record.path("state.json");
        }
        Path killed = home.resolve("killed.json");
        storage.beforeRead = () -> {
            try (RandomAccessFile file = new RandomAccessFile(target.toFile(), "r")) {
                if (file.read() == backup.blocks().charAt(0) - '.') {
                    Files.write(killed, Files.readAllBytes(stateFile));
                    throw new IOException("the storage is away");
                }
            }
        };
        assertThatThrownBy(() -> restore(backup, "?warm", PLAIN)).hasStackTraceContaining("is away");
        storage.beforeRead = () -> {};
        return state().orElseThrow();
    }

    private void asIfKilled() throws IOException {
        try (WarmCopy record = record()) {
            Files.write(record.path("state.json"), Files.readAllBytes(home.resolve("killed.json")));
        }
    }

    @Test
    void anInterruptedUpdateEndsWithTheBytesOfAnyBackup() throws IOException {
        Backup older = backup("a".repeat(17) + ".z");
        Backup newer = backup("b".repeat(17) + ".z");
        restore(older, "?warm", PLAIN);

        assertThat(interrupt(newer).complete()).isFalse();
        assertWrites(17 * BLOCK, older, "?warm", PLAIN);

        interrupt(newer);
        asIfKilled();
        assertWrites(17 * BLOCK, older, "?warm", PLAIN);

        interrupt(newer);
        asIfKilled();
        scribble(17);
        assertInUse(newer, PLAIN, "Somebody else has written");
    }
}
