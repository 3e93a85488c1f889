package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.holdfast.agent.method.Method;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.agent.proto.v1.BackupOrder;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.agent.proto.v1.RestoreOrder.Undo;
import io.holdfast.agent.service.TreeDigest;
import io.holdfast.chunk.ChunkId;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Overwrite;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Restores of files as a node orders them: once, and again after the undo copy if they ask for one. */
@Tag("slow")
@Tag("gate")
class UndoableRestoreTest {
    private static final String EXACT = ":overwrite:changed,delete";
    private static final String WARM = ":warm,in-place";

    @TempDir
    Path dir;

    private final List<String> log = new CopyOnWriteArrayList<>();
    private TestJobs jobs;
    private FilesMethod method;
    private Path home;
    private Path source;
    private Path target;
    private Executable afterCopy = () -> {};

    /** @param of the restore that an undo copy was made for */
    private record Backup(UUID piece, ChunkId header, UUID of, long files) {}

    /** @param copy null if the restore has needed none */
    private record Done(Outcome.Builder outcome, Backup copy, long bytesRead) {}

    @BeforeEach
    void start() throws Exception {
        dir = dir.toRealPath();
        home = dir.resolve("agent/data");
        jobs = new TestJobs(Files.createDirectories(home.resolve("cache")));
        method = new FilesMethod("test", jobs.cache, 2, TestJobs.AHEAD);
        source = dir.resolve("source");
        target = dir.resolve("target");
        write(source, "a/one", "1");
        write(source, "two", "2");
    }

    @AfterEach
    void unmount() throws Exception {
        if (target.endsWith("disk/data")) {
            run("umount", target.getParent());
        }
    }

    private static int run(Object... words) throws Exception {
        return new ProcessBuilder(Stream.of(words).map(String::valueOf).toList())
                .start()
                .waitFor();
    }

    private static Path write(Path root, String name, String text) throws IOException {
        Files.createDirectories(root.resolve(name).getParent());
        return Files.writeString(root.resolve(name), text);
    }

    private Backup backUp() throws Exception {
        ChunkId header = jobs.backup(source, false, BackupJob.Hook.NONE).pieceHeader();
        return new Backup(jobs.piece, header, null, 0);
    }

    private JobMonitor monitor() {
        return new JobMonitor((_, path, text) -> log.add(path + ": " + text));
    }

    private Done restore(Backup backup, String params) throws Throwable {
        return restore(backup, params, Undo.REQUIRED);
    }

    private Done undo(Done done) throws Throwable {
        return restore(done.copy(), ":overwrite:changed,numeric-owners");
    }

    private Done restore(Backup backup, String params, Undo step) throws Throwable {
        UUID job = UUID.randomUUID();
        var before = Files.exists(target) ? TreeDigest.of(target) : null;
        Done first = order(job, backup, params, step);
        if (EndReason.ofWord(first.outcome().getReason()) != EndReason.UNSAVED) {
            return first;
        }
        assertThat(TreeDigest.of(target)).isEqualTo(before);
        Backup copy = save(job);
        afterCopy.execute();
        Done second = order(job, backup, params, Undo.SAVED);
        return new Done(second.outcome(), copy, second.bytesRead());
    }

    private Done order(UUID job, Backup backup, String params, Undo step) throws Exception {
        Identifier output = Identifier.parse("127.0.0.1:1?WRITE" + params + "?" + target);
        RestoreOrder.Builder order = RestoreOrder.newBuilder()
                .setOverwrite(
                        RestoreOrder.Overwrite.valueOf(Overwrite.of(output).name()))
                .setDryRun(output.has("dry-run"))
                .setUndo(step);
        if (backup.of() != null) {
            order.setUndoes(WireCodec.bytes(backup.of()));
        }
        log.clear();
        JobMonitor monitor = monitor();
        Method.Restore restore = new Method.Restore(
                output, job, backup.piece(), backup.header(), header -> header.open(jobs.keys), order.build());
        return new Done(method.target(restore).run(jobs.storage, monitor), null, monitor.bytesRead());
    }

    private Backup save(UUID restore) throws Exception {
        UUID piece = UUID.randomUUID();
        CatalogRecord record = new CatalogRecord(
                piece,
                jobs.client,
                "c",
                target.toString(),
                "files/undo",
                "o",
                "127.0.0.1:1?READ?/x",
                1,
                Long.MAX_VALUE,
                0,
                "main",
                Map.of());
        Method.Backup backup = new Method.Backup(
                Identifier.parse("127.0.0.1:1?READ?" + target),
                new PieceWriter.Spec(UUID.randomUUID(), record, Chunking.DEFAULT),
                jobs.keys,
                false,
                Epoch.parse("1.local"),
                BackupOrder.newBuilder().setUndoOf(WireCodec.bytes(restore)).build());
        Outcome.Builder outcome = method.source(backup).run(jobs.storage.begin(jobs.client), monitor());
        assertThat(outcome.getState()).as(log.toString()).isEqualTo(Outcome.State.COMPLETED);
        return new Backup(piece, WireCodec.chunkId(outcome.getPieceHeader()), restore, outcome.getFilesTotal());
    }

    private Done assertExact(Done done) throws Exception {
        assertThat(done.outcome().getState()).as(log.toString()).isEqualTo(Outcome.State.COMPLETED);
        assertThat(TreeDigest.of(target)).isEqualTo(TreeDigest.of(source));
        return done;
    }

    @Test
    void theCopyHasOnlyTheDifferenceAndItsUndoSparesLaterWork() throws Throwable {
        write(source, "new/three", "3");
        Backup backup = backUp();
        assertThat(restore(backup, EXACT).copy()).isNull();
        assertThat(restore(backup, EXACT).copy()).isNull();
        assertThat(home.resolve("undo")).isEmptyDirectory();
        TreeRemoval.remove(target.resolve("new"));
        write(target, "two", "edited");
        write(target, "own/key", "secret");

        Done done = assertExact(restore(backup, EXACT));
        assertThat(done.outcome().getMessage()).isEqualTo("Replaced 1 file and removed 2");
        assertThat(done.copy().files()).isEqualTo(2);
        write(target, "new/upload", "later");
        write(target, "a/one", "later too");
        assertThat(restore(done.copy(), ":overwrite:changed,dry-run").outcome().getState())
                .isEqualTo(Outcome.State.COMPLETED);
        assertThat(log).contains("two: would be replaced", "new/three: would be removed");
        undo(done);

        assertThat(target.resolve("two")).hasContent("edited");
        assertThat(target.resolve("own/key")).hasContent("secret");
        assertThat(target.resolve("new/three")).doesNotExist();
        assertThat(target.resolve("new/upload")).hasContent("later");
        assertThat(target.resolve("a/one")).hasContent("later too");
    }

    @Test
    void aFileThatIsWrittenAfterTheCopyStays() throws Throwable {
        Backup backup = backUp();
        write(target, "two", "edited");
        afterCopy = () -> write(target, "two", "edited again");
        assertThat(restore(backup, EXACT).outcome().getState()).isEqualTo(Outcome.State.FAILED);
        assertThat(target.resolve("two")).hasContent("edited again");

        afterCopy = () -> write(target, "upload", "new");
        assertThat(restore(backup, EXACT).outcome().getState()).isEqualTo(Outcome.State.FAILED);
        assertThat(target.resolve("upload")).hasContent("new");

        assertThat(assertExact(restore(backup, EXACT, Undo.GIVEN_UP)).copy()).isNull();
    }

    @Test
    void aChangeThatKeepsSizeAndTimeIsSaved() throws Throwable {
        Backup backup = backUp();
        restore(backup, EXACT);
        FileTime time = Files.getLastModifiedTime(target.resolve("two"));
        Files.setLastModifiedTime(write(target, "two", "X"), time);

        undo(assertExact(restore(backup, EXACT)));

        assertThat(target.resolve("two")).hasContent("X");
    }

    @Test
    void aWarmCopyNeedsNoUndoCopyUntilOthersWriteToIt() throws Throwable {
        restore(backUp(), WARM);
        write(source, "two", "newer");
        assertThat(assertExact(restore(backUp(), WARM + ",overwrite")).copy()).isNull();
        write(target, "theirs", "note");
        Done overwritten = assertExact(restore(backUp(), WARM + ",overwrite"));
        assertThat(overwritten.copy().files()).isEqualTo(1);
        Files.delete(source.resolve("two"));
        assertThat(assertExact(restore(backUp(), EXACT)).copy()).isNull();
    }

    @Test
    void anExactRestoreOfAnUndoCopyRemovesNothing() throws Throwable {
        Backup backup = backUp();
        write(target, "two", "edited");
        Backup copy = restore(backup, EXACT).copy();

        restore(new Backup(copy.piece(), copy.header(), null, 0), EXACT);

        assertThat(target.resolve("a/one")).exists();
    }

    /** Only an exact restore sees all names of a file, so only its undo can link them again. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void everyRestoreAndEveryUndoCanBeUndone(boolean isExact) throws Throwable {
        Random random = new Random(95);
        restore(backUp(), EXACT);
        for (int round = 0; round < 12; round++) {
            for (int change = 0; change < 5; change++) {
                change(source, random, isExact);
                change(target, random, isExact);
            }
            write(target, "two", "round " + round);
            var before = TreeDigest.of(target);
            String params = (round % 2 == 0 ? ":overwrite:changed" : ":overwrite") + (isExact ? ",delete" : "");
            Done done = restore(backUp(), params);
            if (isExact) {
                assertExact(done);
            }
            var after = TreeDigest.of(target);

            Done undone = undo(done);
            assertThat(TreeDigest.of(target))
                    .as("undo in round %d: %s", round, log)
                    .isEqualTo(before);
            undo(undone);
            assertThat(TreeDigest.of(target))
                    .as("its undo in round %d: %s", round, log)
                    .isEqualTo(after);
        }
    }

    private static void change(Path root, Random random, boolean mayLink) throws IOException {
        Path folder = root.resolve("d" + random.nextInt(3));
        if (!Files.isDirectory(folder) || random.nextInt(8) == 0) {
            TreeRemoval.remove(folder);
            if (random.nextInt(4) == 0) {
                Files.writeString(folder, "now a file");
                return;
            }
            Files.createDirectory(folder);
        }
        Path file = folder.resolve("f" + random.nextInt(4));
        Path other = folder.resolve("f" + random.nextInt(4));
        TreeRemoval.remove(file);
        switch (random.nextInt(mayLink ? 8 : 7)) {
            case 7 -> Files.createLink(file, root.resolve("a/one"));
            case 0 -> Files.createSymbolicLink(file, Path.of("to" + random.nextInt(9)));
            case 1 -> write(file, "below", "text");
            case 2 -> Files.createDirectory(file);
            case 3 -> Files.setAttribute(folder, "unix:mode", 0700 + random.nextInt(8));
            case 4 -> {
                if (Files.exists(other)) {
                    Files.move(other, file);
                }
            }
            default -> Files.writeString(file, "text " + random.nextInt());
        }
    }

    private void useSmallDisk() throws Exception {
        Path disk = Files.createDirectory(dir.resolve("disk"));
        assumeTrue(run("mount", "-t", "tmpfs", "-o", "size=5m", "test", disk) == 0);
        target = disk.resolve("data");
    }

    private void writeLarge(String name, int seed) throws IOException {
        byte[] bytes = new byte[3 << 20];
        new Random(seed).nextBytes(bytes);
        Files.createDirectories(source.resolve(name).getParent());
        Files.write(source.resolve(name), bytes);
    }

    @ParameterizedTest
    @ValueSource(strings = {WARM, EXACT})
    void aDiskAsLargeAsTheOriginalIsEnough(String params) throws Throwable {
        useSmallDisk();
        writeLarge("projects/film", 1);
        assertExact(restore(backUp(), params));
        Object inode = Files.getAttribute(target.resolve("projects/film"), "unix:ino");

        Files.move(source.resolve("projects"), source.resolve("archive"));
        assertThat(assertExact(restore(backUp(), params)).bytesRead()).isZero();
        assertThat(Files.getAttribute(target.resolve("archive/film"), "unix:ino"))
                .isEqualTo(inode);

        Files.delete(source.resolve("archive/film"));
        writeLarge("dump-monday", 2);
        assertExact(restore(backUp(), params));

        writeLarge("dump-monday", 3);
        assertExact(restore(backUp(), params));
    }

    @Test
    void aFileWithAnothersSizeAndTimeIsNotRenamed() throws Throwable {
        restore(backUp(), WARM);
        FileTime time = Files.getLastModifiedTime(source.resolve("two"));
        Files.delete(source.resolve("two"));
        Files.setLastModifiedTime(write(source, "three", "3"), time);

        assertExact(restore(backUp(), WARM));
    }

    @Test
    void nothingGoesFirstThatIsNotSaved() throws Throwable {
        useSmallDisk();
        writeLarge("monday", 1);
        restore(backUp(), EXACT);
        Files.delete(source.resolve("monday"));
        writeLarge("tuesday", 2);

        assertThatThrownBy(() -> restore(backUp(), EXACT, Undo.UNDO_UNSPECIFIED))
                .hasMessageContaining("is full");

        assertThat(target.resolve("monday")).exists();
    }
}
