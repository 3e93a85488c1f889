package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.collect.MoreCollectors;
import io.holdfast.agent.MethodHost;
import io.holdfast.agent.method.Method;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.agent.service.TreeDigest;
import io.holdfast.agent.stream.WarmCopy;
import io.holdfast.chunk.ChunkId;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Json;
import io.holdfast.standard.Overwrite;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Exact restores and warm copies of files. */
class TargetSyncTest {
    private static final String EXACT = ":overwrite:changed,delete";
    private static final String WARM = ":warm,in-place";
    private static final FileTime THEN = FileTime.from(Instant.parse("2026-05-01T10:00:00Z"));

    @TempDir
    Path dir;

    private final List<String> log = new CopyOnWriteArrayList<>();
    private TestJobs jobs;
    private JobMonitor monitor;
    private Path home;
    private Path source;
    private Path target;
    private ChunkId piece;
    private String from = "";

    @BeforeEach
    void start() throws Exception {
        dir = dir.toRealPath();
        home = dir.resolve("agent/data");
        jobs = new TestJobs(Files.createDirectories(home.resolve("cache")));
        source = dir.resolve("source");
        target = dir.resolve("target");
        write(source, "a/one");
        write(source, "two");
    }

    private static Path write(Path root, String name) throws IOException {
        Files.createDirectories(root.resolve(name).getParent());
        return Files.writeString(root.resolve(name), name);
    }

    private void backUp() throws Exception {
        piece = jobs.backup(source, false, BackupJob.Hook.NONE).pieceHeader();
    }

    private Outcome.Builder restore(String params) throws Exception {
        Identifier output = Identifier.parse("127.0.0.1:1?WRITE" + params + "?" + target);
        RestoreOrder order = RestoreOrder.newBuilder()
                .setOverwrite(
                        RestoreOrder.Overwrite.valueOf(Overwrite.of(output).name()))
                .setDryRun(output.has("dry-run"))
                .setFrom(from)
                .build();
        log.clear();
        monitor = new JobMonitor((_, path, text) -> log.add(path + ": " + text));
        return new FilesMethod("test", jobs.cache, 1, TestJobs.AHEAD)
                .target(new Method.Restore(
                        output, UUID.randomUUID(), jobs.piece, piece, header -> header.open(jobs.keys), order))
                .run(jobs.storage, monitor);
    }

    private Outcome.Builder assertExact(String params) throws Exception {
        Outcome.Builder outcome = restore(params);
        assertThat(outcome.getState()).as(log.toString()).isNotEqualTo(Outcome.State.FAILED);
        assertThat(TreeDigest.of(target)).isEqualTo(TreeDigest.of(source));
        return outcome;
    }

    private void assertFollowingStops(String path) throws Exception {
        var before = TreeDigest.of(target);
        assertThatThrownBy(() -> restore(WARM))
                .isInstanceOfSatisfying(
                        JobFailed.class, e -> assertThat(e.reason()).isEqualTo(EndReason.TARGET_IN_USE))
                .hasMessageContaining(target.resolve(path).toString());
        assertThat(TreeDigest.of(target)).isEqualTo(before);
    }

    @Test
    void deleteMakesTheTargetEqualAfterAPreviewThatChangesNothing() throws Exception {
        backUp();
        write(target, "a/one/in-the-way");
        write(target, "two.locked");
        Files.createSymbolicLink(target.resolve("link"), source);
        var before = TreeDigest.of(target);

        assertThat(restore(EXACT + ",dry-run").getMessage()).contains("2 new").contains("4 would be removed");
        assertThat(log).contains("two.locked: would be removed");
        assertThat(TreeDigest.of(target)).isEqualTo(before);
        assertThat(assertExact(EXACT).getMessage()).isEqualTo("Replaced 0 files and removed 4");
        assertThat(source.resolve("two")).exists();
    }

    @Test
    void deleteRefusesAFolderThatIsNoCopy() throws Exception {
        source = Files.move(source, Files.createDirectory(dir.resolve("srv")).resolve("www"));
        backUp();
        write(target, "precious");
        write(dir, "two");
        for (Path wrong : List.of(target, dir)) {
            target = wrong;
            var before = TreeDigest.of(target);
            for (String params : List.of(EXACT + ",dry-run", EXACT)) {
                assertThatThrownBy(() -> restore(params)).hasMessageContaining("is no copy of");
            }
            assertThat(TreeDigest.of(target)).isEqualTo(before);
        }

        target = source;
        Files.move(source.resolve("a"), source.resolve("a.locked"));
        Files.move(source.resolve("two"), source.resolve("two.locked"));
        assertThat(restore(EXACT).getMessage()).contains("removed 3");
    }

    /** The one file or folder that a restore has moved out of a name's way. */
    private Path keptAside(String name) throws IOException {
        try (Stream<Path> names = Files.list(target)) {
            return names.filter(path -> path.toString().contains("/" + name + ".holdfast-kept-"))
                    .collect(MoreCollectors.onlyElement());
        }
    }

    @Test
    void excludedFilesInTheWayAreMovedAsideAfterAPreviewThatSaysSo() throws Exception {
        jobs.rules = new FileScanner.Rules(List.of("*.log"), false, false, 100);
        backUp();
        write(target, "two/x.log");
        write(target, "two/other");
        Files.write(target.resolve("a"), new byte[101]);
        var before = TreeDigest.of(target);

        assertThat(restore(EXACT + ",dry-run").getState()).isNotEqualTo(Outcome.State.FAILED);
        assertThat(log).contains("two: what the backup excludes would be moved aside");
        assertThat(TreeDigest.of(target)).isEqualTo(before);

        assertThat(restore(EXACT).getState()).isEqualTo(Outcome.State.COMPLETED_WITH_WARNINGS);
        assertThat(target.resolve("two")).hasContent("two");
        assertThat(target.resolve("a/one")).hasContent("a/one");
        assertThat(keptAside("two").toFile().list()).containsExactly("x.log");
        assertThat(keptAside("a")).hasSize(101);
    }

    @Test
    void aWarmCopyFollowsAFolderThatBecomesALinkAndKeepsItsExcludedFile() throws Exception {
        jobs.rules = new FileScanner.Rules(List.of("/a/local"), false, false, 0);
        backUp();
        restore(WARM);
        write(target, "a/local");
        Files.move(source.resolve("a"), source.resolve("release"));
        Files.createSymbolicLink(source.resolve("a"), Path.of("release"));
        backUp();

        assertThat(restore(WARM).getState()).isEqualTo(Outcome.State.COMPLETED_WITH_WARNINGS);
        assertThat(log.toString()).contains("is kept as " + keptAside("a"));
        assertThat(target.resolve("a")).isSymbolicLink();
        assertThat(target.resolve("a/one")).hasContent("a/one");

        assertThat(restore(WARM).getState()).isEqualTo(Outcome.State.COMPLETED);
        assertThat(restore(EXACT).getState()).isEqualTo(Outcome.State.COMPLETED);
        assertThat(keptAside("a").resolve("local")).hasContent("a/local");

        jobs.rules = new FileScanner.Rules(List.of(), false, false, 0);
        source = target;
        target = dir.resolve("copy");
        backUp();
        restore(EXACT);
        assertThat(target.toFile().list()).containsExactlyInAnyOrder("a", "release", "two");
    }

    @Test
    void theAgentsFolderIsNotMovedAsideWithAnExcludedOne() throws Exception {
        jobs = new TestJobs(Files.createDirectories(target.resolve("two/private/data/cache")));
        jobs.rules = new FileScanner.Rules(List.of("private"), false, false, 0);
        backUp();
        Path other = write(target, "two/other");

        for (String params : List.of(EXACT + ",dry-run", EXACT)) {
            assertThat(restore(params).getState()).isEqualTo(Outcome.State.FAILED);
            assertThat(log).anyMatch(line -> line.contains("move away two/private/data"));
        }
        assertThat(other).exists();
    }

    private Path partialFileIn(String folder) throws IOException {
        return write(target, folder + ".holdfast-" + UUID.randomUUID() + "-7");
    }

    /** Restores as an agent that has started just now. */
    private void restoreAfterRestart(String params) throws Exception {
        Process agent = new ProcessBuilder("cat").start();
        System.setProperty(MethodHost.AGENT_PID, Long.toString(agent.pid()));
        try {
            assertThat(restore(params).getState()).isEqualTo(Outcome.State.COMPLETED);
        } finally {
            System.clearProperty(MethodHost.AGENT_PID);
            agent.destroy();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {WARM, EXACT})
    void whatAKilledRestoreHasLeftGoesFromEveryFolder(String params) throws Exception {
        jobs.rules = new FileScanner.Rules(List.of("*.log"), false, false, 0);
        backUp();
        restore(WARM);
        Path excluded = write(target, "stays/x.log");
        List<Path> left = new ArrayList<>();
        for (String folder : List.of("", "a/", "gone/", "stays/")) {
            left.add(partialFileIn(folder));
        }
        left.add(partialFileIn("a/.holdfast-" + UUID.randomUUID() + "-1/").getParent());

        restoreAfterRestart(params);

        assertThat(left).noneMatch(Files::exists);
        assertThat(target.resolve("gone")).doesNotExist();
        assertThat(excluded).exists();
    }

    @Test
    void whatAKilledRestoreOfOneFileHasLeftGoes() throws Exception {
        source = source.resolve("two");
        backUp();
        Path left = partialFileIn("");
        Path mine = write(target, ".holdfast-notes");

        restoreAfterRestart(":overwrite:changed");

        assertThat(left).doesNotExist();
        assertThat(mine).exists();
    }

    @Test
    void namesThatAreNoLongerLinkedAreSeparated() throws Exception {
        Files.setLastModifiedTime(source.resolve("two"), THEN);
        Path link = Files.createLink(source.resolve("link"), source.resolve("two"));
        backUp();
        assertExact(WARM);
        Files.delete(link);
        Files.setLastModifiedTime(Files.copy(source.resolve("two"), link), THEN);
        backUp();

        assertExact(WARM);

        assertThat(Files.isSameFile(target.resolve("two"), target.resolve("link")))
                .isFalse();
    }

    @Test
    void aGuardedHandOverSparesTheWritesOfOthers() throws Exception {
        backUp();
        write(target, "old");
        assertExact(EXACT + ",guarded");
        assertExact(WARM + ",overwrite");
        Path theirs = write(target, "theirs");

        assertThatThrownBy(() -> restore(EXACT + ",guarded"))
                .hasMessageContaining("Somebody else has written " + theirs);

        Files.delete(theirs);
        assertExact(EXACT + ",guarded");
        assertThat(WarmCopy.exists(home, target.toString())).isFalse();
    }

    @Test
    void aGuardedHandOverWalksAgainOnlyToRemoveSomething() throws Exception {
        backUp();
        assertExact(WARM);
        write(source, "three");
        backUp();
        assertThat(assertExact(EXACT + ",guarded").getFilesTotal()).isEqualTo(1);
        assertThat(monitor.progress().getPhase()).isEqualTo("restore");

        assertExact(WARM + ",overwrite");
        Files.delete(source.resolve("a/one"));
        backUp();
        assertThat(assertExact(EXACT + ",guarded").getFilesTotal()).isZero();
        assertThat(monitor.progress().getPhase()).isEqualTo("remove");
    }

    @Test
    void anExactRestoreCorrectsAModeAlone() throws Exception {
        backUp();
        restore("");
        Files.setAttribute(target.resolve("two"), "unix:mode", 04777);
        assertThat(assertExact(EXACT).getFilesTotal()).isEqualTo(1);
    }

    @Test
    void whatTheBackupExcludedStays() throws Exception {
        jobs.rules = new FileScanner.Rules(List.of("*.log", "/a/tmp/"), false, true, 100);
        Files.write(source.resolve("a/was-large"), new byte[101]);
        Files.writeString(write(source, "a/cache/CACHEDIR.TAG"), "Signature: 8a477f597d28d172789f06886806bc55");
        backUp();
        from = "a";
        List<String> excluded = List.of("new/x.log", "tmp/x", "was-large", "cache/x");
        for (String name : excluded) {
            write(target, name);
        }
        Files.write(target.resolve("large"), new byte[101]);
        write(target, "new/extra");

        restore(EXACT);

        assertThat(excluded).allSatisfy(name -> assertThat(target.resolve(name)).exists());
        assertThat(target.resolve("large")).exists();
        assertThat(target.resolve("new/extra")).doesNotExist();
    }

    @Test
    void whatTheBackupCouldNotReadStays() throws Exception {
        piece = jobs.backup(source, false, path -> {
                    if (path.endsWith("two")) {
                        throw new java.nio.file.AccessDeniedException("two");
                    }
                })
                .pieceHeader();
        write(target, "a/one");
        write(target, "two");
        restore(EXACT);
        assertThat(target.resolve("two")).exists();
        assertThat(log).contains("two: stays: the backup has left it out");
    }

    @Test
    void nothingIsRemovedFromTheAgent() throws Exception {
        source = dir;
        jobs.sources = List.of("source", "agent");
        backUp();
        write(dir, "source/extra");
        write(home, "keys");
        Files.createFile(home.resolveSibling("agent.json"));
        from = "agent/data";
        target = home;
        assertThatThrownBy(() -> restore(EXACT)).hasMessageContaining("agent's own folder");
        from = "";
        target = dir;

        restore(EXACT);

        assertThat(dir.resolve("source/extra")).doesNotExist();
        assertThat(home.resolve("keys")).exists();
        assertThat(home.resolveSibling("agent.json")).exists();
    }

    @Test
    void nothingIsRemovedBeyondAMountPoint() throws Exception {
        backUp();
        List<Path> mounts = List.of(target.resolve("a"), target.resolve("new/disk"));
        try {
            for (Path mount : mounts) {
                Path disk = write(dir, "disk/extra").getParent();
                assumeTrue(run("mount", "--bind", disk, Files.createDirectories(mount)) == 0);
            }
            assertThat(restore(EXACT).getState()).isEqualTo(Outcome.State.COMPLETED_WITH_WARNINGS);
            assertThat(log).contains("a/extra: stays: it is beyond a mount point");
            assertThat(mounts)
                    .allSatisfy(mount -> assertThat(mount.resolve("extra")).exists());
        } finally {
            for (Path mount : mounts) {
                run("umount", mount);
            }
        }
    }

    private static int run(Object... words) throws Exception {
        return new ProcessBuilder(Stream.of(words).map(String::valueOf).toList())
                .start()
                .waitFor();
    }

    @Test
    void aWarmCopyReadsAndWritesOnlyTheDifference() throws Exception {
        Files.setLastModifiedTime(source.resolve("two"), THEN);
        backUp();
        assertExact(WARM);
        assertThat(assertExact(WARM).getFilesTotal()).isZero();

        Files.setLastModifiedTime(Files.writeString(source.resolve("two"), "owt"), THEN);
        backUp();
        assertThat(assertExact(WARM).getFilesTotal())
                .as("the same size and time")
                .isEqualTo(1);

        assertThat(assertExact(EXACT).getFilesTotal()).isZero();
        assertThat(WarmCopy.exists(home, target.toString())).as("handed over").isFalse();
        assertFollowingStops("");
        write(target, "written-in-service");
        assertFollowingStops("written-in-service");
    }

    @Test
    void theWritesOfOthersStopFollowingUntilTheyMayBeOverwritten() throws Exception {
        backUp();
        assertExact(WARM);
        write(source, "0-first");
        backUp();

        write(target, "a/new/theirs");
        assertFollowingStops("a/new/theirs");
        assertExact(WARM + ",overwrite");

        FileTime time = Files.getLastModifiedTime(target.resolve("two"));
        Thread.sleep(20); // longer than a tick of the file system's clock
        Files.setLastModifiedTime(Files.writeString(target.resolve("two"), "owt"), time);
        assertFollowingStops("two");
        assertExact(WARM + ",overwrite");
    }

    @Test
    void aSingleFileFollowsInPlace() throws Exception {
        source = source.resolve("two");
        backUp();
        Path neighbour = write(target, "neighbour");
        target = target.resolve("two");
        restore(WARM);
        Files.writeString(source, "later");
        backUp();
        restore(WARM);
        assertThat(target).hasContent("later");
        assertThat(neighbour).exists();
    }

    @Test
    void anOldFileOfOthersIsNoticedAfterAnInterruptedUpdate() throws Exception {
        backUp();
        assertExact(WARM);
        write(source, "three");
        backUp();
        jobs.storage.beforeRead = () -> {
            if (monitor.progress().getPhase().equals("restore") && isUpdating()) {
                monitor.cancel();
            }
        };
        assertThatThrownBy(() -> restore(WARM)).isInstanceOf(CancellationException.class);
        jobs.storage.beforeRead = () -> {};

        Files.setLastModifiedTime(write(target, "copied-by-rsync"), THEN);
        assertFollowingStops("copied-by-rsync");
        Files.delete(target.resolve("copied-by-rsync"));
        Files.setLastModifiedTime(Files.writeString(target.resolve("two"), "theirs"), THEN);
        assertFollowingStops("two");
    }

    private boolean isUpdating() {
        try (Stream<Path> files = Files.walk(home.resolve("warm"))) {
            return files.filter(file -> file.endsWith("state.json"))
                    .anyMatch(file -> Json.parse(uncheckedRead(file))
                            .view()
                            .string("complete")
                            .equals("false"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String uncheckedRead(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void aWarmCopyFollowsRandomChangesAcrossInterruptions() throws Exception {
        Random random = new Random(74);
        int interruptions = 0;
        for (int round = 0; round < 25; round++) {
            for (int change = 0; change < 6; change++) {
                change(random);
            }
            backUp();

            AtomicInteger reads = new AtomicInteger(random.nextBoolean() ? -1 : 3 + random.nextInt(12));
            jobs.storage.beforeRead = () -> {
                if (reads.decrementAndGet() == 0) {
                    monitor.cancel();
                }
            };
            try {
                assertExact(round % 5 == 4 ? EXACT + ",guarded" : WARM);
                if (round % 5 == 4) {
                    jobs.storage.beforeRead = () -> {};
                    assertExact(WARM + ",overwrite");
                }
            } catch (CancellationException e) {
                interruptions++;
            }
            jobs.storage.beforeRead = () -> {};
        }
        assertThat(interruptions).isPositive();
        assertExact(WARM);
    }

    private void change(Random random) throws IOException {
        Path folder = source.resolve("d" + random.nextInt(3));
        if (!Files.isDirectory(folder) || random.nextInt(8) == 0) {
            TreeRemoval.remove(folder);
            if (random.nextInt(4) == 0) {
                Files.writeString(folder, "now a file");
                return;
            }
            Files.createDirectory(folder);
        }
        Path file = folder.resolve("f" + random.nextInt(4));
        TreeRemoval.remove(file);
        switch (random.nextInt(5)) {
            case 0 -> Files.createLink(file, source.resolve("two"));
            case 1 -> Files.createSymbolicLink(file, Path.of("to" + random.nextInt(9)));
            case 2 -> write(file, "below");
            case 3 -> Files.writeString(file, "text " + random.nextInt());
            default -> {}
        }
    }
}
