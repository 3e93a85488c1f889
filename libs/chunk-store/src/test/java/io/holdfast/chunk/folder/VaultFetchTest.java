package io.holdfast.chunk.folder;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Samples;
import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.bucket.MemoryBucket;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a reader learns of a vault in a bucket. */
class VaultFetchTest {
    private static final int PACK_OF_BACKUPS = 3;

    @TempDir
    Path temp;

    private Instant now = Instant.now();
    private final Instant nextWeek = now.plus(Duration.ofDays(7));
    private final MemoryBucket bucket = new MemoryBucket(() -> now, false);
    private final VaultMedium medium = VaultMedium.of(bucket, MemoryBucket.SETTINGS.location());

    @BeforeEach
    void writeOneBackup() throws IOException {
        ChunkSealer.Sealed root = Samples.sealer().node(Samples.bytes(1, 20), List.of());
        PieceHeader header = Samples.piece(root.reference());
        Map<ChunkId, byte[]> site = Map.of(root.reference().id(), root.frame(), header.id(), header.frame());
        try (VaultWriter writer = new VaultWriter(
                medium,
                medium.prepare(new UUID(1, 1)),
                (ids, sink) -> {
                    for (ChunkId id : ids) {
                        sink.accept(site.get(id));
                    }
                },
                new VaultWriter.Options(
                        temp.resolve("mirrors"),
                        new Epoch(1, Site.LOCAL),
                        Duration.ofDays(1),
                        5_000,
                        _ -> "",
                        _ -> {},
                        () -> now))) {
            VaultBackup backup =
                    VaultBackup.of(header.id(), header.record(), "").withUntil(nextWeek);
            writer.commit(Map.of(nextWeek, List.of(writer.send(backup).orElseThrow())), () -> {});
        }
    }

    private Path fetch(Instant asOf) throws Exception {
        Path folder = temp.resolve(UUID.randomUUID().toString());
        var _ = BucketRecovery.fetchInto(folder, MemoryBucket.SETTINGS, asOf, _ -> bucket);
        return folder;
    }

    private List<StartupScanFinding.Kind> findings(Instant asOf) throws Exception {
        Path folder = fetch(asOf);
        try (PackBackend packs = BucketSettingsFile.openBackend(folder)) {
            StoreStartupScan scan = StoreStartupScan.scan(folder, packs);
            scan.load(List.of(), _ -> {});
            return scan.findings().stream().map(StartupScanFinding::kind).toList();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", ".map", ".pack"})
    void aKeptPackThatIsGoneIsFoundEvenIfItIsDoomed(String lostSuffix) throws Exception {
        medium.add(new VaultNote(VaultNote.Kind.DOOMED, PACK_OF_BACKUPS, now.getEpochSecond()));
        assertThat(findings(Instant.MAX)).doesNotContain(StartupScanFinding.Kind.BACKUPS_LOST);

        for (Bucket.Item item : bucket.items("packs/000000000" + PACK_OF_BACKUPS)) {
            if (item.key().endsWith(lostSuffix)) {
                assertThat(bucket.delete(item.key(), item.version())).isTrue();
            }
        }

        assertThat(findings(Instant.MAX)).containsOnlyOnce(StartupScanFinding.Kind.BACKUPS_LOST);
    }

    @Test
    void aNoteCountsNeitherPastItsDateNorFromAfterATheft() throws Exception {
        Instant beforeTheft = now;
        medium.add(new VaultNote(VaultNote.Kind.KEEP, 5, now.minusSeconds(60).getEpochSecond()));
        now = now.plusSeconds(60);
        medium.add(new VaultNote(VaultNote.Kind.KEEP, 7, nextWeek.getEpochSecond()));

        assertThat(findings(beforeTheft)).doesNotContain(StartupScanFinding.Kind.BACKUPS_LOST);
        assertThat(findings(Instant.MAX)).containsOnlyOnce(StartupScanFinding.Kind.BACKUPS_LOST);
    }

    @Test
    void keysThatWereSetAsideAreFetchedInTheirOldestVersion() throws Exception {
        medium.setKeysAside(new byte[] {1, 2});
        String name = bucket.items("KEYS.").getFirst().key();
        now = now.plusSeconds(60);
        bucket.replace(name, new byte[] {3});
        medium.writeOnce("KEYS.unread-0/../../outside", new byte[] {4});

        assertThat(fetch(Instant.MAX).resolve(name)).hasBinaryContent(new byte[] {1, 2});
        assertThat(temp.resolve("outside")).doesNotExist();
    }
}
