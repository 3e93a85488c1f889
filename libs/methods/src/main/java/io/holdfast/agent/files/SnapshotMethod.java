package io.holdfast.agent.files;

import io.holdfast.agent.method.Method;
import io.holdfast.agent.method.Parameters;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.JobStorage;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.transport.wire.RpcErrors;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The method {@code READ:snap}: a point-in-time file backup from btrfs and LVM snapshots. Its pieces have the format of
 * {@link FilesMethod}, which restores them, and the two share the file cache.
 */
public final class SnapshotMethod implements Method {
    private final FilesMethod files;
    private final BtrfsSnapshotManager snapshots;
    private final Path journalFolder;
    private final InstantSource clock;

    /**
     * Removes the snapshots that a killed agent left behind.
     *
     * @param journalFolder a dedicated folder, which need not exist
     */
    public SnapshotMethod(FilesMethod files, Path journalFolder, InstantSource clock) throws IOException {
        this.files = files;
        this.snapshots = new BtrfsSnapshotManager(journalFolder);
        this.journalFolder = journalFolder;
        this.clock = clock;
        removeLeftovers();
        files.optionalSnapshots().removeLeftovers();
    }

    private void removeLeftovers() throws IOException {
        snapshots.removeLeftovers();
        LvmSnapshots.removeLeftovers(journalFolder);
    }

    @Override
    public String name() {
        return "snap";
    }

    @Override
    public String version() {
        return files.version();
    }

    @Override
    public Parameters sourceParameters() {
        return files.sourceParameters();
    }

    @Override
    public Parameters targetParameters() {
        return new Parameters(List.of(), List.of());
    }

    @Override
    public Transfer source(Backup backup) {
        return new Reading(files.spec(backup), backup.keys());
    }

    @Override
    public Transfer target(Restore restore) {
        throw RpcErrors.refused(
                "Refused output " + restore.output() + ": nothing is restored into a snapshot", "Omit 'snap'");
    }

    /** One backup. */
    private final class Reading implements FromSnapshot {
        private final BackupJob.Spec spec;
        private final ClientKeys keys;
        private final LvmSnapshots volumes = new LvmSnapshots(journalFolder);
        private @Nullable Taken taken;

        /** @param clock fixed at the time just before the first snapshot */
        private record Taken(Path source, SnapshotView view, InstantSource clock) {}

        Reading(BackupJob.Spec spec, ClientKeys keys) {
            this.spec = spec;
            this.keys = keys;
        }

        @Override
        public void take(JobMonitor monitor) throws IOException {
            removeLeftovers();
            // A file that was written just before may be written again with the same time stamp.
            InstantSource then = InstantSource.fixed(clock.instant());
            Path source = BackupJob.resolveSource(spec, monitor);
            taken = new Taken(source, SnapshotViewBuilder.build(spec, source, snapshots, volumes, monitor), then);
        }

        @Override
        public Outcome.Builder run(JobStorage storage, JobMonitor monitor) throws IOException {
            Taken from = Objects.requireNonNull(taken, "no snapshot was taken");
            try {
                return files.audited(
                        new BackupJob(spec, keys, storage, monitor, from.clock()).run(from.source(), from.view()),
                        keys,
                        storage,
                        monitor);
            } catch (IOException e) {
                volumes.requireIntact(); // names the cause of a failed read
                throw e;
            }
        }

        @Override
        public void remove() throws IOException {
            if (taken != null) {
                taken.view().close();
                taken = null;
            }
            try {
                volumes.remove();
            } finally {
                snapshots.remove(spec.job());
            }
        }
    }
}
