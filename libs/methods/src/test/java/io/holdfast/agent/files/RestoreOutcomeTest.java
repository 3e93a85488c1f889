package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.holdfast.agent.method.Method;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.proto.v1.Grant;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.chunk.ChunkId;
import io.holdfast.common.PathBytes;
import io.holdfast.standard.Identifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a complete restore, and its dry run, tell the operator. */
class RestoreOutcomeTest {
    @TempDir
    Path dir;

    private final List<String> log = new CopyOnWriteArrayList<>();
    private TestJobs jobs;
    private Path source;

    @BeforeEach
    void start() throws Exception {
        dir = dir.toRealPath();
        jobs = new TestJobs(Files.createDirectory(dir.resolve("cache")));
        source = Files.createDirectory(dir.resolve("source"));
        Files.writeString(source.resolve("plain"), "x");
    }

    private String message(Path target, RestoreOrder.Builder order) throws Exception {
        return message("", target, order);
    }

    private String message(String parameters, Path target, RestoreOrder.Builder order) throws Exception {
        Outcome.Builder outcome = outcome(parameters, target, order);
        assertThat(outcome.getState()).isEqualTo(Outcome.State.COMPLETED);
        return outcome.getMessage();
    }

    private Outcome.Builder outcome(String parameters, Path target, RestoreOrder.Builder order) throws Exception {
        ChunkId piece = jobs.backup(source, false, BackupJob.Hook.NONE).pieceHeader();
        Method.Restore restore = new Method.Restore(
                Identifier.parse("127.0.0.1:1?WRITE" + parameters + "?" + target),
                UUID.randomUUID(),
                jobs.piece,
                piece,
                header -> header.open(jobs.keys),
                order.build());
        return new FilesMethod("test", jobs.cache, 1, TestJobs.AHEAD)
                .target(restore)
                .run(jobs.storage, new JobMonitor((_, _, text) -> log.add(text)));
    }

    @Test
    void whatGivesPrivilegesIsCountedInAnotherClientsPiece() throws Exception {
        assumeTrue(Posix.isRoot());
        RestoreOrder.Builder granted = RestoreOrder.newBuilder().setGrant(Grant.getDefaultInstance());
        assertThat(message(dir.resolve("harmless"), granted)).isEmpty();
        Files.setAttribute(Files.createFile(source.resolve("uid")), "unix:mode", 04755);
        Files.createLink(source.resolve("uid-again"), source.resolve("uid"));
        Files.setAttribute(Files.createFile(source.resolve("gid")), "unix:mode", 02755);
        Files.setAttribute(Files.createDirectory(source.resolve("team")), "unix:mode", 02775);
        byte[] ping = PathBytes.of(Files.createFile(source.resolve("ping")));
        int fd = Posix.openat(Posix.AT_FDCWD, ping, Posix.O_WRONLY, 0);
        try {
            byte[] netRaw = HexFormat.of().parseHex("0100000200200000" + "00".repeat(12));
            Posix.fsetxattr(fd, "security.capability", netRaw, ping);
            Posix.mknodat(Posix.AT_FDCWD, PathBytes.of(source.resolve("null")), Posix.S_IFCHR | 0666, 0x103);
        } catch (Posix.Failure e) {
            assumeTrue(false, e.getMessage());
        } finally {
            Posix.close(fd);
        }
        for (boolean dry : new boolean[] {true, false}) {
            assertThat(message(dir.resolve("other"), granted.setDryRun(dry)))
                    .contains("3 files with set-uid, set-gid or capabilities, and 1 device");
        }
        assertThat(Files.getAttribute(dir.resolve("other/uid"), "unix:mode")).isEqualTo(0104755);
        assertThat(message(dir.resolve("own"), RestoreOrder.newBuilder())).isEmpty();

        Path copy = dir.resolve("copy");
        assertThat(message(":unprivileged", copy, RestoreOrder.newBuilder())).isEmpty();
        assertThat(copy.resolve("null")).doesNotExist();
        assertThat(Files.getAttribute(copy.resolve("uid"), "unix:mode")).isEqualTo(0100755);
        assertThat(Files.getAttribute(copy.resolve("gid"), "unix:mode")).isEqualTo(0100755);
        assertThat(Files.getAttribute(copy.resolve("team"), "unix:mode")).isEqualTo(042775);
        assertThatThrownBy(() ->
                        Posix.lgetxattr(PathBytes.of(copy.resolve("ping")), PrivilegedFileCounts.CAPABILITY_XATTR))
                .isInstanceOf(Posix.Failure.class);
    }

    @Test
    void aDryRunTellsTheRoomOfAFolderThatIsNotThereYet() throws Exception {
        assertThat(message(dir.resolve("new/er"), RestoreOrder.newBuilder().setDryRun(true)))
                .matches(".*Nothing was written\\. [0-9,]+ bytes are free there");
    }

    @Test
    void aPlansDryRunRefusesWhatCannotFitInPlaceOfWhatIsThere() throws Exception {
        assumeTrue(Posix.isRoot());
        Path small = Files.createDirectory(dir.resolve("small"));
        assumeTrue(run("mount", "-t", "tmpfs", "-o", "size=1m", "small", small.toString()));
        try {
            RestoreOrder.Builder order = RestoreOrder.newBuilder()
                    .setDryRun(true)
                    .setByPlan(true)
                    .setOverwrite(RestoreOrder.Overwrite.CHANGED);
            Files.copy(source.resolve("plain"), small.resolve("plain"));
            Files.writeString(small.resolve("old"), "o".repeat(900_000));
            Files.writeString(source.resolve("new"), "n".repeat(900_000));
            assertThat(message(":delete", small, order)).contains("1 would be removed");

            Files.writeString(source.resolve("more"), "m".repeat(900_000));
            assertThatThrownBy(() -> message(":delete", small, order))
                    .hasMessageContaining("bytes free, and the data takes");
        } finally {
            assertThat(run("umount", small.toString())).isTrue();
        }
    }

    private static boolean run(String... command) throws Exception {
        return new ProcessBuilder(command).start().waitFor() == 0;
    }

    @Test
    void aThiefsLinkDoesNotLeadHisNextPieceElsewhere() throws Exception {
        assumeTrue(Posix.isRoot());
        Path outside = Files.createDirectory(dir.resolve("outside"));
        Files.createSymbolicLink(source.resolve("docs"), outside);
        RestoreOrder.Builder foreign = RestoreOrder.newBuilder().setElsewhere(true);
        assertThat(message(dir.resolve("restored"), foreign)).isEmpty();
        for (String target : new String[] {"restored/docs", "restored/docs/new"}) {
            assertThatThrownBy(() -> message(dir.resolve(target), foreign))
                    .hasMessageContainingAll("is really '" + outside, "nothing was restored");
        }
        assertThat(outside).isEmptyDirectory();
    }

    @Test
    void aTargetBehindASymlinkIsNamed() throws Exception {
        assumeTrue(Posix.isRoot());
        Path outside = Files.createDirectory(dir.resolve("outside"));
        Files.createSymbolicLink(dir.resolve("hop"), outside);
        Path link = Files.createDirectory(dir.resolve("restored")).resolve("link");
        Files.createSymbolicLink(link, Path.of("./../hop"));
        for (boolean dry : new boolean[] {true, false}) {
            assertThat(message(link.resolve("new/er"), RestoreOrder.newBuilder().setDryRun(dry)))
                    .contains("symlink", "'" + outside + "/new/er'");
        }
        assertThat(outside.resolve("new/er/plain")).exists();
    }

    @Test
    void aThiefsLinkDoesNotTakeThePlaceOfHisSourceHoweverTheTargetIsSpelled() throws Exception {
        source = Files.createDirectory(source.resolve("deep"));
        Files.createSymbolicLink(source.resolve("source"), Path.of("/etc"));
        for (Path above : List.of(dir, dir.resolve("."), dir.resolve("cache/.."))) {
            for (boolean dry : new boolean[] {true, false}) {
                log.clear();
                RestoreOrder.Builder order = RestoreOrder.newBuilder()
                        .setElsewhere(true)
                        .setOverwrite(RestoreOrder.Overwrite.ALWAYS)
                        .setDryRun(dry);
                assertThat(outcome("", above, order).getState()).isEqualTo(Outcome.State.FAILED);
                assertThat(log).anyMatch(line -> line.endsWith("replace its own parent folder"));
                assertThatThrownBy(() -> outcome("", above.resolve("source"), order))
                        .hasMessageContaining("is a folder in this backup");
            }
        }
    }
}
