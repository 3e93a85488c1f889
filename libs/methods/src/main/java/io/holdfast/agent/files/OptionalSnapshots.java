package io.holdfast.agent.files;

import com.google.common.io.Closer;
import io.holdfast.agent.piece.JobMonitor;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.Function;

/** The snapshots that a backup of files takes unasked. What gets none is read live, so they fail no backup. Thread-safe. */
final class OptionalSnapshots {
    private final Path journalFolder;
    private final BtrfsSnapshotManager subvolumes;
    private final Views views;

    /** See {@link SnapshotViewBuilder#buildIfPossible}. */
    interface Views {
        Optional<SnapshotView> build(
                BackupJob.Spec spec,
                Path source,
                BtrfsSnapshotManager subvolumes,
                LvmSnapshots volumes,
                JobMonitor monitor)
                throws IOException;
    }

    /** @param home the agent's folder for data */
    OptionalSnapshots(Path home, Views views) {
        this.views = views;
        // Apart from that of SnapshotMethod, which would take a running job's snapshots for
        // leftovers.
        this.journalFolder = home.resolve("optional-snapshots");
        this.subvolumes = new BtrfsSnapshotManager(journalFolder);
    }

    /** Only while no job runs: a pushed package has an instance of its own. */
    void removeLeftovers() throws IOException {
        subvolumes.removeLeftovers();
        LvmSnapshots.removeLeftovers(journalFolder);
    }

    /** @param jobs makes the job, for the clock that tells when its files were seen */
    BackupJob.Result run(
            BackupJob.Spec spec, InstantSource clock, JobMonitor monitor, Function<InstantSource, BackupJob> jobs)
            throws IOException {
        Path source = BackupJob.resolveSource(spec, monitor);
        LvmSnapshots volumes = new LvmSnapshots(journalFolder).sparingFullPools();
        InstantSource then = InstantSource.fixed(clock.instant());
        try (Closer cleanup = Closer.create()) {
            cleanup.register(warning(monitor, () -> subvolumes.remove(spec.job())));
            cleanup.register(warning(monitor, volumes::remove));
            Optional<SnapshotView> view = views.build(spec, source, subvolumes, volumes, monitor);
            if (view.isPresent()) {
                cleanup.register(view.get()::close);
                int warnings = monitor.warnings();
                try {
                    return jobs.apply(then).run(source, view.get());
                } catch (IOException e) {
                    if (view.get().isIntact()) {
                        throw e;
                    }
                    monitor.forgetWarningsAfter(warnings);
                    monitor.say(
                            "LVM",
                            "a snapshot has overflowed, so the files are read again without one. The warnings of the first reading no longer hold");
                }
            }
        }
        return jobs.apply(clock).run(source, SnapshotView.NONE);
    }

    /** A snapshot that stays must not fail a backup that is committed. */
    private static Closeable warning(JobMonitor monitor, Closeable removal) {
        return () -> {
            try {
                removal.close();
            } catch (IOException e) {
                monitor.warn(String.valueOf(e.getMessage()));
            }
        };
    }
}
