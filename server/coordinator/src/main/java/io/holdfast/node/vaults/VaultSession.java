package io.holdfast.node.vaults;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.folder.VaultBackup;
import io.holdfast.chunk.folder.VaultCheck;
import io.holdfast.chunk.folder.VaultContents;
import io.holdfast.chunk.folder.VaultMarker;
import io.holdfast.chunk.folder.VaultMedium;
import io.holdfast.chunk.folder.VaultWriter;
import io.holdfast.common.Intervals;
import java.io.Closeable;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** The work of a leader on one bucket, folder or mounted disk. For one thread; after any exception it must be closed. */
final class VaultSession implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(VaultSession.class);

    /** Backups that are complete by then are committed together. */
    private static final Duration COMMIT_INTERVAL = Duration.ofSeconds(30);

    private static final Duration CHECK_INTERVAL = Duration.ofDays(1);
    private static final Duration REPAIR_INTERVAL = Duration.ofHours(1);

    final VaultMarker marker;
    private final VaultMedium medium;
    private final VaultFeeders.Node node;
    private final FrameRepairer.RemoteStore source;
    private final VaultWriter.Options options;
    private final VaultClusterFiles clusterFiles;
    private VaultWriter writer;

    VaultSession(
            VaultMedium medium,
            VaultMarker marker,
            VaultFeeders.Node node,
            FrameRepairer.RemoteStore source,
            VaultWriter.Options options)
            throws IOException {
        this.medium = medium;
        this.marker = marker;
        this.node = node;
        this.source = source;
        this.options = options;
        this.clusterFiles = new VaultClusterFiles(medium, node);
        this.writer = new VaultWriter(medium, marker, source, options);
    }

    VaultWriter writer() {
        return writer;
    }

    boolean areClusterFilesDue() {
        return clusterFiles.isDue();
    }

    /**
     * Copies backups, and returns those whose chunks neither this site nor the vault has.
     *
     * @param afterCommit told which backups are left
     */
    List<VaultBackup> copy(List<VaultBackup> due, Progress afterCommit) throws IOException {
        List<VaultBackup> failed = new ArrayList<>();
        Map<Instant, List<PieceHeader>> sent = new HashMap<>();
        long committedNanos = System.nanoTime();
        for (int i = 0; i < due.size(); i++) {
            VaultBackup backup = due.get(i);
            writer.send(backup)
                    .ifPresentOrElse(
                            header -> sent.computeIfAbsent(backup.until(), _ -> new ArrayList<>())
                                    .add(header),
                            () -> failed.add(backup));
            if (i + 1 == due.size() || System.nanoTime() - committedNanos >= COMMIT_INTERVAL.toNanos()) {
                // The keys go first: a backup that is shown must open.
                writer.commit(sent, () -> writeClusterFiles(sent.keySet()));
                sent.clear();
                committedNanos = System.nanoTime();
                afterCommit.left(Stream.concat(failed.stream(), due.stream().skip(i + 1L))
                        .toList());
            }
        }
        if (clusterFiles.isDue()) {
            writer.requireCurrent();
            writeClusterFiles(Set.of());
        }
        return failed;
    }

    interface Progress {
        void left(List<VaultBackup> backups) throws IOException;
    }

    private void writeClusterFiles(Set<Instant> newDates) throws IOException {
        clusterFiles.write(Stream.concat(
                        newDates.stream(), writer.backups().stream().map(VaultBackup::until))
                .max(Comparator.naturalOrder())
                .map(VaultWriter::lockDate)
                .filter(date -> writer.hasLocks() && date.isAfter(node.clock().instant())));
    }

    boolean isCheckDue(VaultContents contents) {
        Duration interval = contents.incomplete().isEmpty() ? CHECK_INTERVAL : REPAIR_INTERVAL;
        return contents.checked()
                .map(last -> Intervals.hasElapsed(interval, last, node.clock().instant()))
                .orElse(true);
    }

    void check(boolean mayFree, Set<ChunkId> spared) throws IOException {
        Instant listedAt = node.clock().instant();
        reopen();
        VaultCheck.Result result = new VaultCheck(writer, listedAt).run(new SecureRandom(), mayFree, spared);
        LOG.atLevel(result.damagedPacks() > 0 ? Level.WARN : Level.INFO)
                .log(
                        "Checked vault {}: {} packs were missing or damaged, {} bytes are freed",
                        marker.id(),
                        result.damagedPacks(),
                        result.freedBytes());
        reopen();
    }

    void reopen() throws IOException {
        writer.close();
        writer = new VaultWriter(medium, marker, source, options);
    }

    @Override
    public void close() throws IOException {
        writer.close();
    }
}
