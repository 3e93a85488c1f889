package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.service.TreeDigest;
import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A folder stands for the snapshot. It lacks a file and has a wrong one, as an overflowed snapshot may. */
class OptionalSnapshotsTest {
    private static final byte[] ROOT = {};

    @TempDir
    Path dir;

    private final List<String> log = Collections.synchronizedList(new ArrayList<>());
    private final JobMonitor monitor = new JobMonitor((_, _, text) -> log.add(text));
    private TestJobs jobs;
    private Path live;
    private Path snapshot;

    @BeforeEach
    void start() throws IOException {
        dir = dir.toRealPath();
        jobs = new TestJobs(Files.createDirectory(dir.resolve("cache")));
        live = Files.createDirectory(dir.resolve("live"));
        snapshot = Files.createDirectory(dir.resolve("snapshot"));
        Files.writeString(live.resolve("a"), "right");
        Files.writeString(live.resolve("b"), "b");
        Files.writeString(snapshot.resolve("a"), "wrong");
    }

    private static int open(Path folder) throws IOException {
        return Posix.openat(Posix.AT_FDCWD, PathBytes.of(folder), Posix.O_DIRECTORY, 0);
    }

    private BackupJob.Result backUp(SnapshotView.Check check, BackupJob.Hook hook) throws IOException {
        int liveFd = open(live);
        SnapshotView view = new SnapshotView(liveFd, ROOT, check, false);
        view.mapToSnapshot(ROOT, Posix.fstat(liveFd, ROOT), open(snapshot));
        BackupJob.Spec spec = jobs.backupSpec(live, false);
        var storage = jobs.storage.begin(jobs.client);
        return new OptionalSnapshots(dir, (_, _, _, _, _) -> Optional.of(view))
                .run(spec, jobs.clock, monitor, seen -> new BackupJob(spec, jobs.keys, storage, monitor, seen, hook));
    }

    private void assertRestores(BackupJob.Result backup, Path expected) throws Exception {
        jobs.restore(backup.pieceHeader(), dir.resolve("back"), false);
        assertThat(TreeDigest.of(dir.resolve("back"))).isEqualTo(TreeDigest.of(expected));
    }

    @Test
    void anIntactSnapshotIsTheBackup() throws Exception {
        assertRestores(backUp(() -> {}, BackupJob.Hook.NONE), snapshot);
    }

    @Test
    void afterAnOverflowTheBackupHasAllLiveFilesAndNothingOfTheSnapshot() throws Exception {
        monitor.warn("of a hook");
        BackupJob.Result backup = backUp(
                () -> {
                    monitor.leaveOut(new byte[] {'b'}, "Input/output error");
                    throw new JobFailed("The snapshot has overflowed");
                },
                BackupJob.Hook.NONE);

        assertThat(log).anyMatch(line -> line.contains("read again"));
        assertThat(monitor.leftOut()).isZero();
        assertThat(monitor.warnings()).as("only that from before the snapshot").isOne();
        assertRestores(backup, live);
    }

    @Test
    void anotherFailureIsNoReasonToReadAgain() {
        BackupJob.Hook failing = new BackupJob.Hook() {
            @Override
            public void beforeRead(Path path) {}

            @Override
            public void beforeCommit() throws IOException {
                throw new IOException("the storage is away");
            }
        };

        assertThatThrownBy(() -> backUp(() -> {}, failing)).hasMessage("the storage is away");
        assertThat(log).noneMatch(line -> line.contains("read again"));
    }
}
