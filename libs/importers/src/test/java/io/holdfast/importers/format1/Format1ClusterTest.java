package io.holdfast.importers.format1;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.luben.zstd.ZstdInputStream;
import com.google.common.hash.Hashing;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.importers.EntrySink;
import io.holdfast.importers.ForeignBackup;
import io.holdfast.importers.format1.Format1Cluster.Backup;
import io.holdfast.importers.format1.Format1Cluster.Hold;
import io.holdfast.standard.Resource;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Tag("gate")
class Format1ClusterTest {
    private static final Path SAMPLES = Path.of(System.getProperty("holdfast.sources"), "ops/frozen/samples");
    private static final String LINEAGE = "data/raft/lineages/109709bc-9ac3-5fdc-910c-55bd376fc896";
    private static final String LOG = LINEAGE + "/current/log_inprogress_0";
    private static final String PACK = "data/store/packs/0000000001.pack";

    @TempDir
    Path dir;

    @Test
    void readsEveryEntryAndChangesNothing() throws Exception {
        Path sample = unpack("format-1");
        List<String> before = fingerprint(sample);
        try (Format1Cluster cluster = Format1Cluster.open(sample)) {
            List<Backup> backups = cluster.backups("correct horse".toCharArray());
            List<String> rows = new ArrayList<>();
            for (Backup backup : backups) {
                int number = rows.size() + 1;
                ForeignBackup content = backup.content();
                rows.add("%d\t%s\t%s\t%s"
                        .formatted(
                                number,
                                backup.piece(),
                                backup.clientName(),
                                content.sources().getFirst()));
                assertThat(content.origin()).isEqualTo("holdfast-1/" + backup.piece());
                assertThat(Instant.EPOCH.plus(backup.expiryMicros(), ChronoUnit.MICROS))
                        .isAfter(content.time());
                assertThat(listing(backup))
                        .isEqualTo(Files.readAllLines(sample.resolve("expected/" + number + ".snap")));
            }
            assertThat(rows).isEqualTo(Files.readAllLines(sample.resolve("expected/backups.tsv")));
            assertThat(cluster.warnings()).isEmpty();
        }
        assertThat(fingerprint(sample)).isEqualTo(before);
    }

    @Test
    void readsResourcesAndHoldsFromAnyFolder() throws Exception {
        Path sample = unpack("format-1");
        for (String folder : List.of("", "cl", "cl/nodes/l1", "cl/nodes/d1")) {
            try (Format1Cluster cluster = Format1Cluster.open(sample.resolve(folder))) {
                assertThat(cluster.resources())
                        .map(Resource::name)
                        .containsExactly("nightly", "keep-35-days", "standard", "alpha", "beta");
                assertThat(cluster.holds()).map(Hold::reason).containsExactly("case 4711");
                assertThat(cluster.warnings()).isEmpty();
            }
        }
    }

    @Test
    void refusesAWrongPassphrase() throws Exception {
        try (Format1Cluster cluster = Format1Cluster.open(unpack("format-1"))) {
            assertThatThrownBy(() -> cluster.backups("wrong".toCharArray())).isInstanceOf(WrongPassphrase.class);
        }
    }

    @Test
    void refusesOtherFolders() throws Exception {
        assertThatThrownBy(() -> Format1Cluster.open(dir)).hasMessageContaining("no cluster of format 1 in " + dir);
        Path later = unpack("0.2-failover").resolve("cl/nodes/l1");
        assertThatThrownBy(() -> Format1Cluster.open(later)).hasMessageContaining("l1 is not of format 1");
        Files.delete(later.resolve("identity/ca.pem"));
        assertThatThrownBy(() -> Format1Cluster.open(later)).hasMessageContaining("store is not of format 1");
    }

    @Test
    void readsTheOtherCopyOfADamagedFrameOrNamesTheFile() throws Exception {
        Path sample = unpack("format-1");
        damageNoise(sample.resolve("cl/nodes/l1/" + PACK));
        try (Format1Cluster cluster = Format1Cluster.open(sample)) {
            Backup backup = cluster.backups("correct horse".toCharArray()).getLast();
            assertThat(listing(backup)).isEqualTo(Files.readAllLines(sample.resolve("expected/3.snap")));
            assertThat(cluster.warnings()).singleElement().asString().contains("l1/" + PACK);

            damageNoise(sample.resolve("cl/nodes/d1/" + PACK));
            assertThatThrownBy(() -> listing(backup))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("/src/beta/data/noise.bin");
        }
    }

    @Test
    void aTornLogGivesWayToAnotherNodeOrToTheArchive() throws Exception {
        Path sample = unpack("format-1");
        for (String node : List.of("l1", "d1")) {
            Path log = sample.resolve("cl/nodes/" + node + "/" + LOG);
            Files.write(log, Arrays.copyOf(Files.readAllBytes(log), 1000));
            try (Format1Cluster cluster = Format1Cluster.open(sample)) {
                assertThat(cluster.resources()).map(Resource::name).contains("alpha", "beta");
                assertThat(cluster.warnings())
                        .hasSize(node.equals("l1") ? 1 : 3)
                        .anyMatch(text -> text.contains(log.toString()));
            }
        }
    }

    /** Flips a bit in the one frame of about 40,000 bytes. */
    private static void damageNoise(Path pack) throws IOException {
        byte[] bytes = Files.readAllBytes(pack);
        ByteBuffer in = ByteBuffer.wrap(bytes);
        int at = 64;
        while (in.getInt(at + 4) / 1000 != 40) {
            at += 48 + in.getInt(at + 4);
        }
        bytes[at + 1000] ^= 1;
        Files.write(pack, bytes);
    }

    private Path unpack(String sample) throws IOException {
        try (var tar = new TarArchiveInputStream(
                new ZstdInputStream(Files.newInputStream(SAMPLES.resolve(sample + ".tar.zst"))))) {
            for (var entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
                if (entry.isDirectory()) {
                    Files.createDirectories(dir.resolve(entry.getName()));
                } else {
                    Files.copy(tar, dir.resolve(entry.getName()));
                }
            }
        }
        return dir.resolve("hf-frozen");
    }

    private static List<String> fingerprint(Path folder) throws IOException {
        List<String> lines = new ArrayList<>();
        try (Stream<Path> all = Files.walk(folder)) {
            for (Path file : all.sorted().toList()) {
                lines.add(file + " " + Files.size(file) + " " + Files.getLastModifiedTime(file));
            }
        }
        return lines;
    }

    private static List<String> listing(Backup backup) throws IOException {
        Listing listing = new Listing(backup.content().sources().getFirst().length());
        backup.content().entries().readInto(listing);
        return listing.lines.entrySet().stream()
                .map(line -> line.getKey() + line.getValue())
                .toList();
    }

    /** Prints entries as the sample's {@code .snap} files do. */
    private static final class Listing implements EntrySink {
        final Map<String, String> lines = new LinkedHashMap<>();
        private final int sourceLength;

        Listing(int sourceLength) {
            this.sourceLength = sourceLength;
        }

        @Override
        public void folder(byte[] path, FileAttributes attributes) {
            add(path, 0040000, attributes, "");
        }

        @Override
        public void file(byte[] path, FileAttributes attributes, InputStream content) throws IOException {
            byte[] bytes = content.readAllBytes();
            add(
                    path,
                    0100000,
                    attributes,
                    " size=%d %.24s".formatted(bytes.length, Hashing.sha256().hashBytes(bytes)));
        }

        @Override
        public void special(
                byte[] path, ManifestEntry.Type type, FileAttributes attributes, byte[] linkTarget, long device) {
            switch (type) {
                case SYMLINK -> add(path, 0120000, attributes, " -> b'" + escape(linkTarget) + "'");
                case FIFO -> add(path, 0010000, attributes, "");
                case CHARACTER_DEVICE -> add(path, 0020000, attributes, " dev=" + device / 256 + ":" + device % 256);
                default -> throw new AssertionError(type);
            }
        }

        @Override
        public void hardLink(byte[] path, byte[] existing) {
            String first = name(existing);
            String line = lines.getOrDefault(first, "").replaceFirst("( hard=.*)? size=", " hard=" + first + " size=");
            lines.put(first, line);
            lines.put(name(path), line);
        }

        @Override
        public void skipped(byte[] path, String why) {
            throw new AssertionError(why);
        }

        private void add(byte[] path, int type, FileAttributes of, String rest) {
            StringBuilder line = new StringBuilder(" 0o%o %d:%d mtime=%d"
                    .formatted(
                            type | of.mode(),
                            Integer.toUnsignedLong(of.uid()),
                            Integer.toUnsignedLong(of.gid()),
                            of.modified().seconds() * 1_000_000_000
                                    + of.modified().nanos()));
            of.xattrs()
                    .forEach((name, value) ->
                            line.append(" " + name + "=" + HexFormat.of().formatHex(value)));
            lines.put(name(path), line + rest);
        }

        private String name(byte[] path) {
            return "'." + escape(path).substring(sourceLength) + "'";
        }

        private static String escape(byte[] bytes) {
            StringBuilder text = new StringBuilder();
            for (byte b : bytes) {
                text.append(
                        switch (b) {
                            case '\n' -> "\\n";
                            case '\\' -> "\\\\";
                            default -> b < ' ' ? "\\x%02x".formatted(b) : Character.toString(b);
                        });
            }
            return text.toString();
        }
    }
}
