package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A backup keeps what it can, and names what it leaves out. Needs root. */
class OmissionsTest {
    @TempDir
    Path dir;

    private Path source;
    private Path file;
    private TestJobs jobs;

    @BeforeEach
    void tree() throws IOException {
        source = Files.createDirectory(dir.resolve("source"));
        file = Files.writeString(source.resolve("file"), "content");
        jobs = new TestJobs(Files.createDirectory(dir.resolve("cache")));
    }

    private BackupJob.Result backup() throws Exception {
        return jobs.backup(source, true, BackupJob.Hook.NONE);
    }

    @Test
    void aDeviceAsASourceCountsAsMissing() throws Exception {
        assumeTrue(Posix.isRoot(), "needs root");
        Path disk = source.resolve("disk");
        Posix.mknodat(Posix.AT_FDCWD, PathBytes.of(disk), Posix.S_IFBLK | 0600, 0);
        assertThat(backup().warnings()).as("inside a source").isZero();
        jobs.sources = List.of("file", "disk");
        assertThat(backup().sourceFiles()).containsExactly(1L, -1L);
        assertThat(jobs.log).singleElement().asString().contains("WARNING disk", "device");
        jobs.sources = List.of();
        assertThatThrownBy(() -> jobs.backup(disk, false, BackupJob.Hook.NONE)).hasMessageContaining("mount");
    }

    private void store(String name, UUID incarnation) throws IOException {
        Path packs = Files.createDirectories(source.resolve(name + "/packs"));
        Files.writeString(packs.resolve("0000000001.pack"), "frames");
        Files.writeString(packs.resolveSibling("STORE"), "holdfastStore 1\nincarnation " + incarnation + "\n");
    }

    @Test
    void theStoreThatReceivesTheBackupIsLeftOut() throws Exception {
        store("own", jobs.storage.incarnation());
        Files.writeString(source.resolve("own/notes"), "of a user");
        jobs.restore(backup().pieceHeader(), dir.resolve("target"), false);
        assertThat(dir.resolve("target/own").toFile().list()).containsExactly("notes");
        assertThat(backup().warnings()).isZero();
        assertThat(jobs.log).singleElement().asString().contains("own", "chunk store");
    }

    @Test
    void anotherStoreIsAWarningUnlessItIsASource() throws Exception {
        store("other", UUID.randomUUID());
        assertThat(backup().warnings()).isEqualTo(1);
        jobs.sources = List.of("other");
        assertThat(backup().files()).isEqualTo(2);
    }

    @Test
    void aPatternThatMatchesNothingIsMentioned() throws Exception {
        Files.writeString(source.resolve("a.tmp"), "x");
        jobs.rules = FileScanner.Rules.of(List.of("*.tmp", "a.*", "*.tpm"));
        assertThat(backup().warnings()).isZero();
        assertThat(jobs.log)
                .filteredOn(line -> line.contains("matched nothing"))
                .singleElement()
                .asString()
                .contains("*.tpm")
                .doesNotContain("a.*", "*.tmp");
    }

    @Test
    void sambaAclsAreKeptAndOtherAttributesAreCounted() throws Exception {
        assumeTrue(Posix.isRoot(), "needs root");
        byte[] path = PathBytes.of(file);
        int fd = Posix.openat(Posix.AT_FDCWD, path, Posix.O_RDONLY, 0);
        Posix.fsetxattr(fd, "security.NTACL", new byte[] {4, 0}, path);
        Posix.fsetxattr(fd, "security.other", new byte[] {1}, path);
        Posix.close(fd);
        backup();
        BackupJob.Result second = backup();
        assertThat(jobs.log).singleElement().asString().contains("security.other (1)");
        jobs.restore(second.pieceHeader(), dir.resolve("target"), false);
        assertThat(Posix.lgetxattr(PathBytes.of(dir.resolve("target/file")), "security.NTACL"))
                .containsExactly(4, 0);
        assertThat(FileScanner.isBackedUpXattr("system.nfs4_acl")).isTrue();
    }

    @Test
    void aFileUnderAWriteLeaseIsReadOnceTheLeaseIsGivenUp() throws Exception {
        String script = """
                import fcntl, signal, sys
                signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGIO])
                file = open(sys.argv[1], 'r+')
                fcntl.fcntl(file, fcntl.F_SETLEASE, fcntl.F_WRLCK)
                print(flush=True)
                signal.sigwait([signal.SIGIO])
                """;
        Process holder = new ProcessBuilder("python3", "-c", script, file.toString()).start();
        try {
            assertThat(holder.getInputStream().read()).isEqualTo('\n');
            assertThat(backup().files()).as("%s", jobs.log).isEqualTo(1);
        } finally {
            holder.destroy();
        }
    }
}
