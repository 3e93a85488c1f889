package io.holdfast.reader;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What ordinary programs see in a real mount of two backups with the same files. Needs root. */
class FuseFileSystemIT {
    /** user::rw-, user:4001:r--, group::---, mask::r--, other::--- */
    private static final String ACL = "02000000"
            + "01000600ffffffff"
            + "02000400a10f0000"
            + "04000000ffffffff"
            + "10000400ffffffff"
            + "20000000ffffffff";

    private static final MemoryPiece PIECE = new MemoryPiece();

    @TempDir
    static Path folder;

    private static FuseFileSystem mount;

    private static FileAttributes attributes(int mode, Map<String, byte[]> xattrs) {
        return new FileAttributes(mode, 0, 4000, "", "", MemoryPiece.PLAIN.modified(), 0, new TreeMap<>(xattrs));
    }

    private static ManifestEntry file(String name, FileAttributes attributes, int hardlink) {
        return ManifestEntry.file(
                name.getBytes(UTF_8),
                attributes,
                3000,
                hardlink,
                List.of(PIECE.chunk("x".repeat(3000).getBytes(UTF_8))));
    }

    @BeforeAll
    static void mount() throws IOException {
        FileAttributes plain = attributes(0640, Map.of());
        ManifestEntry[] entries = {
            file("a", plain, 7),
            file("b", plain, 7),
            file("c", plain, 0),
            new ManifestEntry(
                    "null".getBytes(UTF_8),
                    ManifestEntry.Type.CHARACTER_DEVICE,
                    plain,
                    0,
                    new byte[0],
                    0,
                    0x103,
                    List.of(),
                    List.of(),
                    0,
                    Optional.empty(),
                    0),
            file(
                    "pay",
                    attributes(
                            0640,
                            Map.of("system.posix_acl_access", HexFormat.of().parseHex(ACL))),
                    0)
        };
        mount = new FuseFileSystem(
                new BackupNamespace(
                        List.of(
                                BackupNamespaceTest.backup(2, "/srv", "files/full"),
                                BackupNamespaceTest.backup(1, "/srv", "files/full")),
                        _ -> false,
                        Instant.EPOCH,
                        _ -> PIECE.open(entries)),
                System.err::println);
        sh("chmod 755 .; mkdir mnt; ln -s mnt/db1/latest/srv srv");
        mount.mount(folder.resolve("mnt"), FuseFileSystem.findLibrary().orElseThrow(), true);
    }

    @AfterAll
    static void unmount() {
        mount.close();
    }

    private static String sh(String script) throws IOException {
        Process shell = new ProcessBuilder("sh", "-ec", script)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .start();
        String said = new String(shell.getInputStream().readAllBytes(), UTF_8).strip();
        assertThat(shell.onExit().join().exitValue()).as(said).isZero();
        return said;
    }

    @Test
    void tarAndDuSeeTheData() throws IOException {
        assertThat(sh("tar --sparse -cf - srv/c | tar -xOf - | tr -cd x")).hasSize(3000);
        assertThat(sh("du -k srv/c")).startsWith("3\t");
    }

    @Test
    void hardLinksAreOneFileOnlyWithinABackup() throws IOException {
        assertThat(sh("cp -a mnt/db1 copy; cd copy/latest/srv; stat -c %n:%h *").lines())
                .containsExactly("a:2", "b:2", "c:1", "null:1", "pay:1");
    }

    @Test
    void aDeviceHasItsNumbers() throws IOException {
        assertThat(sh("stat -c %t:%T srv/null")).isEqualTo("1:3");
    }

    @Test
    void aclsDecideWhoReads() throws IOException {
        String reads = "setpriv --reuid %d --regid %d --clear-groups head -c1 srv/%s 2>/dev/null || true";

        assertThat(sh(reads.formatted(4002, 4000, "c"))).isEqualTo("x");
        assertThat(sh(reads.formatted(4002, 4000, "pay"))).isEmpty();
        assertThat(sh(reads.formatted(4001, 4001, "pay"))).isEqualTo("x");
    }
}
