package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.common.PathBytes;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A backup of some paths below a folder. */
@Tag("slow")
class SourcesTest {
    @TempDir
    Path dir;

    private TestJobs jobs;
    private Path source;
    private Path target;

    @BeforeEach
    void makeTree() throws Exception {
        jobs = new TestJobs(Files.createDirectory(dir.resolve("cache")));
        source = dir.resolve("source");
        target = dir.resolve("target");
        for (String file : List.of("etc/hosts", "home/ada/a", "home/bob/b", "homes/c", "top")) {
            Path path = source.resolve(file);
            Files.createDirectories(path.getParent());
            Files.writeString(path, file);
        }
    }

    private BackupJob.Result backup(String... sources) throws Exception {
        jobs.sources = List.of(sources);
        return jobs.backup(source, true, BackupJob.Hook.NONE);
    }

    private List<String> restored(BackupJob.Result backup) throws Exception {
        jobs.restore(backup.pieceHeader(), target, false);
        try (var all = Files.walk(target)) {
            return all.filter(Files::isRegularFile)
                    .map(f -> target.relativize(f).toString())
                    .sorted()
                    .toList();
        }
    }

    @Test
    void aPieceHoldsOnlyTheSourcesAndTheirParentFolders() throws Exception {
        BackupJob.Result backup = backup("etc", "home/ada", "top");
        assertThat(backup.warnings()).isZero();
        assertThat(backup.files()).isEqualTo(3);
        assertThat(backup.sourceFiles()).containsExactly(1L, 1L, 1L);
        assertThat(restored(backup)).containsExactly("etc/hosts", "home/ada/a", "top");
    }

    /** What was in /home goes back to /home, whatever else its client backs up. */
    @Test
    void namesInTheTargetCountFromASourceWhenThatIsMeant() throws Exception {
        BackupJob.Result backup = backup("home/ada", "etc", "top");
        jobs.restore(backup.pieceHeader(), target, "home/ada", List.of("home/ada/a"));
        assertThat(target.resolve("a")).hasContent("home/ada/a");
        jobs.restore(backup.pieceHeader(), dir.resolve("one"), "top", List.of("top"));
        assertThat(dir.resolve("one/top")).hasContent("top");
        assertThatThrownBy(() -> jobs.restore(backup.pieceHeader(), dir.resolve("x"), "etc", List.of("top")))
                .hasMessageContaining("top is not in etc");
        assertThatThrownBy(() -> jobs.restore(backup.pieceHeader(), target, "etc/no such", List.of()))
                .hasMessageContainingAll(
                        "holdfast ls " + jobs.piece, "holdfast versions 'c:" + source + "/etc/no such'");
    }

    /** One source that is missing must not cost the others, nor be forgotten. */
    @Test
    void whatIsMissingIsNamedAndTheOthersAreKept() throws Exception {
        BackupJob.Result backup = backup("etc", "srv/db", "home/eve");
        assertThat(backup.warnings()).isEqualTo(2);
        assertThat(backup.sourceFiles()).containsExactly(1L, -1L, -1L);
        assertThat(jobs.log)
                .anyMatch(line -> line.startsWith("WARNING srv/db: this source is not there"))
                .anyMatch(line -> line.startsWith("WARNING home/eve: this source is not there"));
        assertThat(restored(backup)).containsExactly("etc/hosts");
    }

    /** As plain bytes, the paths of folders in each other take half a gigabyte here. */
    @Test
    void aVeryDeepTreeTakesLittleMemory() throws Exception {
        byte[] name = "n".repeat(250).getBytes(StandardCharsets.US_ASCII);
        int top = RestoreFolderManager.openTarget(PathBytes.of(source.resolve("etc")), false, new TargetSymlinkTrace());
        int at = top;
        for (int i = 0; i < RestoreJob.MAX_DEPTH; i++) {
            Posix.mkdirat(at, name, 0700);
            int next = Posix.openat(at, name, Posix.O_DIRECTORY, 0);
            if (at != top) {
                Posix.close(at);
            }
            at = next;
        }
        Posix.close(at);
        Posix.close(top);
        assertThat(backup("etc").warnings()).isEqualTo(1);
        assertThat(jobs.log).singleElement().asString().contains("more than 4096 folders deep");
        new ProcessBuilder("rm", "-rf", source.resolve("etc").toString())
                .start()
                .waitFor();
    }

    /** It must not end the agent, nor be left out in silence. */
    @Test
    void aFolderWithMoreFilesThanMemoryIsKeptInPart() throws Exception {
        for (int i = 0; i < 100; i++) {
            Files.createFile(source.resolve("etc/f" + i));
        }
        BackupJob.Result backup = jobs.backup(source, false, withSpare(13_000));
        assertThat(backup.warnings()).isEqualTo(1);
        assertThat(jobs.log).anyMatch(line -> line.startsWith("WARNING etc: ") && line.contains("skipped"));
        assertThat(backup.files()).isBetween(40L, 70L);
        assertThat(restored(backup)).contains("home/ada/a", "homes/c", "top");
    }

    /** Each of these folders is small, and so is their number of entries. */
    @Test
    void heavyFoldersInEachOtherCostNoOtherItsFiles() throws Exception {
        Path folder = source.resolve("etc");
        for (int depth = 0; depth < 20; depth++) {
            folder = Files.createDirectory(folder.resolve("z"));
            for (int i = 0; i < 5; i++) {
                Files.createSymbolicLink(folder.resolve("l" + i), Path.of("x".repeat(4000)));
            }
        }
        BackupJob.Result backup = jobs.backup(source, false, withSpare(50_000));

        assertThat(backup.leftOut()).isPositive();
        assertThat(backup.files()).isBetween(20L, 60L);
        assertThat(jobs.log).allMatch(line -> line.startsWith("WARNING etc/z/"));
        assertThat(restored(backup)).contains("etc/hosts", "home/ada/a", "homes/c", "top");
        assertThatThrownBy(() -> jobs.backup(source, false, withSpare(-1))).hasMessageContaining("memory is full");
    }

    private static BackupJob.Hook withSpare(long bytes) {
        return new BackupJob.Hook() {
            @Override
            public void beforeRead(Path path) {}

            @Override
            public long measureStepBytes() {
                return 5_000;
            }

            @Override
            public long spareBytes(long enough) {
                return bytes;
            }
        };
    }

    @Test
    void theLastPatternThatFitsDecides() throws Exception {
        jobs.rules = FileScanner.Rules.of(List.of("home/*", "!ada", "hosts"));
        assertThat(restored(backup())).containsExactly("home/ada/a", "homes/c", "top");
    }

    @Test
    void aPatternThatEndsWithASlashIsOfFolders() throws Exception {
        Files.createDirectories(source.resolve("homes/top"));
        Files.writeString(source.resolve("homes/top/d"), "d");
        jobs.rules = FileScanner.Rules.of(List.of("top/", "home/"));
        assertThat(restored(backup())).containsExactly("etc/hosts", "homes/c", "top");
    }

    /** It looks well, and holds nothing. */
    @Test
    void aBackupWithoutAFileIsWarnedOf() throws Exception {
        jobs.rules = FileScanner.Rules.of(List.of("*"));
        assertThat(backup().warnings()).isEqualTo(1);
        assertThat(jobs.log).singleElement().asString().contains("this backup contains no files");
    }

    /** A single source is never left out itself; nor is one of several, or what it stands in. */
    @Test
    void noRuleLeavesOutASource() throws Exception {
        jobs.rules = new FileScanner.Rules(List.of("home", "ada", "etc"), false, true, 0);
        Files.writeString(source.resolve("home/ada/CACHEDIR.TAG"), "Signature: 8a477f597d28d172789f06886806bc55");
        BackupJob.Result backup = backup("home/ada", "etc");
        assertThat(backup.warnings()).isZero();
        assertThat(restored(backup)).containsExactly("etc/hosts", "home/ada/CACHEDIR.TAG", "home/ada/a");
    }

    @Test
    void theFolderOfARunningDatabaseMakesNoGoodBackupUnlessItIsExcluded() throws Exception {
        for (String marker : List.of("postmaster.pid", "ibtmp1")) {
            Path file = Files.writeString(source.resolve("home/ada/" + marker), "4711");
            jobs.rules = FileScanner.Rules.of(List.of());
            assertThat(backup().warnings()).isEqualTo(1);
            assertThat(jobs.log).anyMatch(line -> line.contains("the folder of a database"));
            assertThat(backup("etc").warnings()).isZero();
            jobs.rules = FileScanner.Rules.of(List.of("ada"));
            assertThat(backup().warnings()).isZero();
            Files.delete(file);
        }
    }

    @Test
    void aCopyIsNoMoreOpenThanTheFoldersAboveItsOriginal() throws Exception {
        Files.setPosixFilePermissions(dir, PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.setPosixFilePermissions(source.resolve("home"), PosixFilePermissions.fromString("rwxr-x---"));
        BackupJob.Result backup = backup();
        Files.move(source, dir.resolve("lost"));

        for (String from : List.of("home/ada", "home/ada/a", "etc")) {
            Path copy = dir.resolve(from.replace('/', '-'));
            jobs.restore(backup.pieceHeader(), copy, from, List.of());
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(copy)))
                    .as(from)
                    .isEqualTo(from.equals("etc") ? "rwxr-xr-x" : "rwx------");
        }

        Path prepared = Files.createDirectory(dir.resolve("prepared"));
        jobs.restore(backup.pieceHeader(), prepared, "home/ada", List.of());
        jobs.restore(backup.pieceHeader(), source.resolve("home/ada"), "home/ada", List.of());
        assertThat(Stream.of(prepared, source.resolve("home"), source.resolve("home/ada")))
                .extracting(path -> PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
                .containsExactly("rwx------", "rwxr-x---", "rwxr-xr-x");
    }

    @Test
    void cachesAndLargeFilesAreLeftOut() throws Exception {
        jobs.rules = new FileScanner.Rules(List.of(), false, true, 9);
        Files.writeString(
                source.resolve("home/ada/CACHEDIR.TAG"),
                "Signature: 8a477f597d28d172789f06886806bc55\n# see https://bford.info/cachedir/");
        Files.writeString(source.resolve("home/bob/CACHEDIR.TAG"), "no sign");
        Files.createSymbolicLink(source.resolve("homes/CACHEDIR.TAG"), Path.of("/dev/zero"));
        BackupJob.Result backup = backup();
        List<String> log = List.copyOf(jobs.log);
        assertThat(restored(backup))
                .as("a tag stays with its folder, unless it is too large itself")
                .containsExactly("etc/hosts", "home/bob/CACHEDIR.TAG", "homes/c", "top");
        assertThat(log)
                .contains("INFO home/ada: is marked as a cache by its CACHEDIR.TAG, and skipped")
                .contains("INFO home/bob/b: skipped: it has 10 bytes");
    }

    @Test
    void anEmptySourceAndASymlinkAreReported() throws Exception {
        Files.createDirectory(source.resolve("mnt"));
        Files.createSymbolicLink(source.resolve("data"), source.resolve("homes"));
        BackupJob.Result backup = backup("etc", "mnt", "data", "data/c");
        assertThat(backup.warnings()).isEqualTo(3);
        assertThat(backup.sourceFiles()).containsExactly(1L, -2L, -1L, -1L);
        assertThat(jobs.log)
                .anyMatch(line -> line.startsWith("WARNING mnt: this source is an empty folder"))
                .anyMatch(line -> line.startsWith("WARNING data: this source is a symlink"))
                .anyMatch(line -> line.startsWith("WARNING data/c: this source is not there"));
    }
}
