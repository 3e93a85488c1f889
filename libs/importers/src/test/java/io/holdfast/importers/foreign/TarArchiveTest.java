package io.holdfast.importers.foreign;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Timestamp;
import io.holdfast.importers.ForeignBackup;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TarArchiveTest {
    private final Path folder;

    TarArchiveTest(@TempDir Path folder) {
        this.folder = folder;
    }

    private String shell(String script) throws IOException {
        return ForeignSample.shell(folder, Map.of(), script);
    }

    private static CollectedEntries read(String archive) throws IOException {
        return CollectedEntries.of(
                TarArchive.ofStream(new ByteArrayInputStream(archive.getBytes(ISO_8859_1)), Instant.EPOCH));
    }

    private static void assertRejected(String archive) {
        assertThatIOException().isThrownBy(() -> read(archive)).withMessageStartingWith("Cannot read the tar archive");
    }

    @ParameterizedTest
    @ValueSource(strings = {"gnu", "pax", "ustar"})
    void keepsMetadata(String format) throws IOException {
        CollectedEntries read = read(shell("""
                                long=$(printf %090d 0); mkdir $long; printf odd > $long/$long$'\\xff\\n'
                                printf content > BZh9; chmod 4751 BZh9; touch -d @1500000000.25 BZh9
                                ln BZh9 link; ln -s $'to\\xff' symlink; mkfifo fifo
                                tar c --owner=ann:70 --group=staff:71 BZh9 link symlink fifo $long /dev/null --format=\
                                """ + format));

        assertThat(read.get("BZh9").attributes())
                .isEqualTo(new FileAttributes(
                        04751,
                        70,
                        71,
                        "ann",
                        "staff",
                        new Timestamp(1_500_000_000, format.equals("pax") ? 250_000_000 : 0),
                        0,
                        new TreeMap<>()));
        assertThat(read.get("link")).isSameAs(read.get("BZh9"));
        assertThat(read.get("0".repeat(90) + "/" + "0".repeat(90) + "\377\n").data())
                .isEqualTo("odd");
        assertThat(read.get("symlink").data()).isEqualTo("to\377");
        assertThat(read.get("fifo").type()).isEqualTo(ManifestEntry.Type.FIFO);
        assertThat(read.get("dev/null").device()).isEqualTo(0x103);
        assertThat(read.skipped).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"gnu", "pax"})
    void keepsNumbersThatOctalCannotHold(String format) throws IOException {
        FileAttributes attributes = read(shell("touch -d @-5 a; tar c --owner=ann:4000000000 a -H " + format))
                .get("a")
                .attributes();

        assertThat(attributes.uid()).isEqualTo((int) 4_000_000_000L);
        assertThat(attributes.modified()).isEqualTo(new Timestamp(-5, 0));
    }

    @ParameterizedTest
    @ValueSource(strings = {"gnu", "pax --sparse-version=0.0", "pax --sparse-version=0.1", "pax --sparse-version=1.0"})
    void expandsSparseFiles(String format) throws IOException {
        String content =
                shell("for i in {1..6}; do truncate -s +16K a; echo $i >> a; done; truncate -s +16K a b; cat a");
        CollectedEntries read = read(shell("tar cS a b -H " + format));

        assertThat(read.get("a").data()).isEqualTo(content);
        assertThat(read.get("b").data()).isEqualTo("\0".repeat(16_384));
    }

    @Test
    void keepsXattrsAndNumericAcls() throws IOException {
        CollectedEntries read = read(shell("""
                                acl=$'user::rwx\\ngroup::r-x\\nother::---\\nuser:ann:r-x:54321\\ngroup:54322:r--\\nmask::r-x'
                                mkdir a; tar c a -H pax --pax-option=$'SCHILY.xattr.user.a:=\\xff\\n\\x01' \\
                                  --pax-option="SCHILY.acl.access:=$acl,SCHILY.acl.default:=user:ann:rwx"
                                """));

        assertThat(read.get("a").xattrs())
                .isEqualTo(Map.of("user.a", "ff0a01", "system.posix_acl_access", ForeignSample.ACL));
        assertThat(read.skipped).singleElement().asString().contains("default ACL", "user:ann:rwx");
    }

    @ParameterizedTest
    @ValueSource(strings = {"gnu", "pax"})
    void reportsWhatAnIncrementalArchiveLacks(String format) throws IOException {
        String tar = "tar c -g state a -H " + format;

        assertThat(read(shell("mkdir a; touch a/b; sleep 0.02; " + tar)).skipped)
                .isEmpty();
        assertThat(read(shell(tar)).skipped).singleElement().asString().contains("incremental");
    }

    @ParameterizedTest
    @ValueSource(strings = {"gzip", "bzip2", "zstd", "xz"})
    void decompressesEveryStreamToItsEnd(String program) throws IOException {
        String archive = shell("printf content > a; tar -b1 -c a | split -b 515 --filter=" + program);

        assertThat(read(archive).get("a").data()).isEqualTo("content");
        assertRejected(archive.substring(0, archive.length() - 2));
    }

    @Test
    void rejectsAllButOneCompleteArchive() throws IOException {
        String archive = shell("seq 200 > a; touch b; tar -b1 -c -H pax a b");

        for (int length = 0; length < archive.length(); length += 128) {
            assertRejected(archive.substring(0, length));
        }
        assertRejected(archive + archive);
        assertRejected(archive.replaceFirst("time=\\d", "time=x"));
        assertRejected("not a tar".repeat(200));
        assertRejected("\0".repeat(10_240));
    }

    @Test
    void takesTheOriginOfAFileFromItsContent() throws IOException {
        String checksum = shell("touch a; tar cf a.tar a; sha256sum a.tar").substring(0, 64);
        ForeignBackup backup = TarArchive.ofFile(folder.resolve("a.tar"), Instant.EPOCH);

        assertThat(backup.origin()).isEqualTo("tar/" + checksum);
        assertThat(CollectedEntries.of(backup).entries).containsOnlyKeys("a");
    }

    @ParameterizedTest
    @ValueSource(strings = {"gzip", "bzip2"})
    void ignoresOnlyZerosAfterCompressedData(String program) throws IOException {
        String padded = shell(
                "printf content > a; tar c a | " + program + " | dd bs=10240 iflag=fullblock conv=sync status=none");
        assertThat(read(padded).get("a").data()).isEqualTo("content");
        assertRejected(padded + "more");
    }

    @Test
    void readsZstdWithALongWindow() throws IOException {
        assertThat(read(shell("printf content > a; tar c a | zstd --long=30"))
                        .get("a")
                        .data())
                .isEqualTo("content");
    }

    @ParameterizedTest
    @CsvSource({
        "660, user:ann:rw-, ---, ---, 600",
        "664, user:ann:rw-, r--, r--, 644",
        "664, user:ann:---, rw-, r--, 600",
        "664, group:guests:---, rw-, r--, 660"
    })
    void nobodyGainsRightsByADroppedAcl(String mode, String named, String group, String other, String narrowed)
            throws IOException {
        CollectedEntries read = read(shell(
                "touch a; tar c a -H pax --mode=%s --pax-option=$'SCHILY.acl.access:=user::rw-\\n%s\\ngroup::%s\\nmask::rw-\\nother::%s'"
                        .formatted(mode, named, group, other)));
        assertThat(Integer.toOctalString(read.get("a").attributes().mode())).isEqualTo(narrowed);
        assertThat(read.skipped).singleElement().asString().contains(named);
    }
}
