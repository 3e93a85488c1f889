package io.holdfast.agent.disk;

import io.holdfast.agent.files.LvmSnapshots;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StreamMethod;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Dumps a logical volume from an LVM snapshot. Used once. */
final class VolumeSnapshotDumper implements StreamMethod.SnapshotDumper {
    private final QemuImage volume;
    private final Path snapshotFolder;
    private final LvmSnapshots snapshots;
    private @Nullable Path snapshot;

    VolumeSnapshotDumper(QemuImage volume, Path snapshotFolder) {
        this.volume = volume;
        this.snapshotFolder = snapshotFolder;
        this.snapshots = new LvmSnapshots(snapshotFolder);
    }

    @Override
    public void take(JobMonitor monitor) throws IOException {
        LvmSnapshots.removeLeftovers(snapshotFolder);
        DiskMethod.requireTrustedSymlinks(volume.path());
        try {
            snapshot = snapshots.take(volume.path(), monitor);
        } catch (IOException e) {
            throw new JobFailed("No snapshot can be taken of %s, so nothing was backed up: %s"
                    .formatted(volume.path(), e.getMessage()));
        }
    }

    @Override
    public void dumpTo(DumpWriter dump) throws IOException {
        try {
            DiskMethod.add(new QemuImage(Objects.requireNonNull(snapshot), volume.format()), dump);
        } finally {
            snapshots.requireIntact(); // also names the cause of a failed read
        }
    }

    @Override
    public void remove() throws IOException {
        snapshots.remove();
    }
}
