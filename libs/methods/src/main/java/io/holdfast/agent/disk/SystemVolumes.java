package io.holdfast.agent.disk;

import io.holdfast.agent.files.UnmountedVolumes;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.proto.v1.BackupOrder;
import io.holdfast.standard.Source;
import io.holdfast.standard.SourceKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Keeps a system's backup from passing for whole while it lacks a logical volume.
 *
 * @param home the agent's folder for data
 */
public record SystemVolumes(Path home, BackupOrder order) {
    /** Does nothing unless the backup is of a system. */
    public void warnOfMissing(JobMonitor monitor) {
        if (sources(SourceKind.RESCUE).isEmpty()) {
            return;
        }
        try {
            for (Path volume : UnmountedVolumes.list()) {
                if (!isAccountedFor(volume)) {
                    monitor.warn(
                            "Volume %1$s is not mounted, so it is not backed up, and a rescue leaves it empty. Add --source disk://%1$s, or --exclude %1$s"
                                    .formatted(volume));
                }
            }
        } catch (IOException e) {
            monitor.warn("Whether all logical volumes are backed up is unknown: " + e.getMessage());
        }
    }

    /** Whether a volume is a source, a guest's disk, or excluded by its own or its group's path. */
    boolean isAccountedFor(Path volume) throws IOException {
        if (order.getExcludeList().contains(volume.toString())
                || order.getExcludeList().contains(volume.resolveSibling("").toString())) {
            return true;
        }
        for (String disk : sources(SourceKind.DISK)) {
            if (Files.exists(volume) && Files.exists(Path.of(disk)) && Files.isSameFile(volume, Path.of(disk))) {
                return true;
            }
        }
        return !sources(SourceKind.LIBVIRT).isEmpty() && new LibvirtHost(home).isOfAnyGuest(volume);
    }

    private List<String> sources(SourceKind kind) {
        return order.getNamedList().stream()
                .map(named -> Source.parse(named.getSource()))
                .filter(source -> source.method().equals(kind.method()))
                .map(Source::what)
                .toList();
    }
}
