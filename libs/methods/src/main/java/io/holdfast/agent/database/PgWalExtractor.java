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
    private @Nullable RunningProgram segment;

    private interface FileVisitor {
        void visit(StoredDump group, String name, long from, long to) throws IOException;
    }

    PgWalExtractor(StoredDump shipped) throws JobFailed {
        this.shipped = shipped;
        this.range = PgWalRange.of(shipped).orElseThrow(() -> broken("it has no range"));
    }

    private static JobFailed broken(String why) {
        return new JobFailed(
                "The WAL of this backup is incomplete: " + why + ". Choose another backup");
    }

    void scan(PgWalScan scan) throws IOException {
        var _ = visitUntil(range.to(), (group, name, _, _) -> scan.read(group.peek(name)));
        scan.finish();
    }

    /** Writes the WAL at least up to a position. */
    void extract(PgDataFolder folder, long needed) throws IOException {
        long end =
                visitUntil(
                        Math.min(needed, range.to()),
                        (group, name, from, to) -> append(folder, group.open(name), from, to));
        if (segment != null) {
            segment.finish();
            // The server reads whole segments only.
            folder.run(
                    "truncate",
                    "--size=" + range.segmentBytes(),
                    folder.wal().resolve(range.segment(end)));
        }
    }

    /** @return the position after the last file that was visited */
    private long visitUntil(long end, FileVisitor visitor) throws IOException {
        long position = range.from();
        StoredDump jobs = shipped.folder(PgWalShipper.WAL).orElseThrow(() -> broken("it has none"));
        for (String job : jobs.folderNames()) {
            StoredDump groups = jobs.folder(job).orElseThrow();
            for (String groupName : groups.folderNames()) {
                StoredDump group = groups.folder(groupName).orElseThrow();
                for (String name : group.names()) {
                    long from = PgWalRange.position(name);
                    long to = from + group.size(name);
                    if (from >= 0 && to <= range.from()) {
                        continue; // older than the base backup; no file spans two segments
                    }
                    if (from != position || to > Math.min(range.to(), range.segmentEnd(from))) {
                        throw broken("it lacks " + PgWalRange.lsn(position));
                    }
                    visitor.visit(group, name, from, to);
                    position = to;
                    if (position >= end) {
                        return position;
                    }
                }
            }
        }
        throw broken("it ends at " + PgWalRange.lsn(position));
    }

    private void append(PgDataFolder folder, InputStream bytes, long from, long to)
            throws IOException {
        RunningProgram file = segment;
        if (file == null) {
            file =
                    folder.writer(folder.wal().resolve(range.segment(from)))
                            .start(shipped.monitor());
            segment = file;
        }
        bytes.transferTo(file.stdin());
        file.stdin().flush();
        if (to == range.segmentEnd(from)) {
            file.finish();
            segment = null;
        }
    }

    @Override
    public void close() {
        if (segment != null) {
            segment.close();
        }
    }
}
