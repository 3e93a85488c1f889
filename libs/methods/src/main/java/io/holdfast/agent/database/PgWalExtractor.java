package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.RunningProgram;
import io.holdfast.agent.stream.StoredDump;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/** Reads what {@link PgWalShipper} has stored, and puts it back into segment files. */
final class PgWalExtractor implements AutoCloseable {
    private final StoredDump shipped;
    private final PgWalRange range;
    private @Nullable RunningProgram segmentWriter;

    private interface FileVisitor {
        void visit(StoredDump group, String name, long from, long to) throws IOException;
    }

    PgWalExtractor(StoredDump shipped) throws JobFailed {
        this.shipped = shipped;
        this.range =
                PgWalRange.of(shipped).orElseThrow(() -> incompleteWalError("it has no range"));
    }

    private static JobFailed incompleteWalError(String reason) {
        return new JobFailed(
                "The WAL of this backup is incomplete: " + reason + ". Choose another backup");
    }

    void scan(PgWalScan scan) throws IOException {
        var _ = visitUntil(range.to(), (group, name, _, _) -> scan.read(group.peek(name)));
        scan.finish();
    }

    /** Writes the WAL at least up to a position. */
    void extract(PgDataFolder folder, long endLsn) throws IOException {
        long end =
                visitUntil(
                        Math.min(endLsn, range.to()),
                        (group, name, from, to) -> append(folder, group.open(name), from, to));
        if (segmentWriter != null) {
            segmentWriter.finish();
            // The server reads whole segments only.
            folder.run(
                    "truncate",
                    "--size=" + range.segmentBytes(),
                    folder.walFolder().resolve(range.segmentFileName(end)));
        }
    }

    /** @return the position after the last file that was visited */
    private long visitUntil(long end, FileVisitor visitor) throws IOException {
        long position = range.from();
        StoredDump jobs =
                shipped.folder(PgWalShipper.WAL_FOLDER)
                        .orElseThrow(() -> incompleteWalError("it has none"));
        for (String job : jobs.folderNames()) {
            StoredDump groups = jobs.folder(job).orElseThrow();
            for (String groupName : groups.folderNames()) {
                StoredDump group = groups.folder(groupName).orElseThrow();
                for (String name : group.names()) {
                    long from = PgWalRange.parseFileName(name);
                    long to = from + group.size(name);
                    if (from >= 0 && to <= range.from()) {
                        continue; // older than the base backup; no file spans two segments
                    }
                    if (from != position || to > Math.min(range.to(), range.segmentEnd(from))) {
                        throw incompleteWalError("it lacks " + PgWalRange.formatLsn(position));
                    }
                    visitor.visit(group, name, from, to);
                    position = to;
                    if (position >= end) {
                        return position;
                    }
                }
            }
        }
        throw incompleteWalError("it ends at " + PgWalRange.formatLsn(position));
    }

    private void append(PgDataFolder folder, InputStream bytes, long from, long to)
            throws IOException {
        RunningProgram file = segmentWriter;
        if (file == null) {
            file =
                    folder.writer(folder.walFolder().resolve(range.segmentFileName(from)))
                            .start(shipped.monitor());
            segmentWriter = file;
        }
        bytes.transferTo(file.stdin());
        file.stdin().flush();
        if (to == range.segmentEnd(from)) {
            file.finish();
            segmentWriter = null;
        }
    }

    @Override
    public void close() {
        if (segmentWriter != null) {
            segmentWriter.close();
        }
    }
}
