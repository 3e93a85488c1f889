package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.RunningProgram;
import io.holdfast.agent.stream.StoredDump;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads what {@link PgWalShipper} has stored, and puts it back into segment files. */
final class PgWalExtractor implements AutoCloseable {
    private final StoredDump shipped;
    private final PgWalRange range;
    private @Nullable RunningProgram segmentWriter;

    private interface FileVisitor {
        /** @param skipped how many bytes the file has before {@code from} */
        void visit(StoredDump group, String name, long skipped, long from, long to) throws IOException;
    }

    PgWalExtractor(StoredDump shipped) throws JobFailed {
        this.shipped = shipped;
        this.range = PgWalRange.of(shipped).orElseThrow(() -> incompleteWalError("it has no range"));
    }

    private static JobFailed incompleteWalError(String reason) {
        return new JobFailed("The WAL of this backup is incomplete: " + reason + ". Choose another backup");
    }

    PgWalRange range() {
        return range;
    }

    /** Whether the WAL has this position. It may begin before its range: what a job has stored is kept as a whole. */
    boolean has(long position) throws IOException {
        List<String> jobs = shipped.folder(PgWalShipper.WAL_FOLDER)
                .map(StoredDump::folderNames)
                .orElse(List.of());
        return !jobs.isEmpty() && PgWalRange.parseFileName(jobs.getFirst()) <= position && position < range.to();
    }

    /** Scans the WAL from a position on. */
    void scan(PgWalScan scan, long startLsn) throws IOException {
        var _ = visit(startLsn, range.to(), (group, name, skipped, _, _) -> scan.read(skip(group.peek(name), skipped)));
        scan.finish();
    }

    /** Writes the WAL durably from one position at least up to another. What the folder has before the first stays. */
    void extract(PgDataFolder folder, long startLsn, long endLsn) throws IOException {
        long end = visit(
                startLsn,
                Math.min(endLsn, range.to()),
                (group, name, skipped, from, to) -> append(folder, skip(group.open(name), skipped), from, to));
        if (segmentWriter != null) {
            segmentWriter.finish();
        }
        // The server reads whole segments only, and the last record may lack its zeros.
        Path last = folder.walFolder().resolve(range.segmentFileName(end - 1));
        folder.run("truncate", "--size=" + (end - range.segmentStart(end - 1)), last);
        folder.run("truncate", "--size=" + range.segmentBytes(), last);
        folder.run("sync", last, folder.walFolder());
    }

    private static InputStream skip(InputStream bytes, long count) throws IOException {
        bytes.skipNBytes(count);
        return bytes;
    }

    /** @return the position after the last file that was visited */
    private long visit(long start, long end, FileVisitor visitor) throws IOException {
        if (start >= end) {
            return start;
        }
        long position = start;
        StoredDump jobs = shipped.folder(PgWalShipper.WAL_FOLDER).orElseThrow(() -> incompleteWalError("it has none"));
        for (String job : foldersFrom(jobs, start)) {
            StoredDump groups = jobs.folder(job).orElseThrow();
            for (String groupName : foldersFrom(groups, start)) {
                StoredDump group = groups.folder(groupName).orElseThrow();
                for (String name : group.names()) {
                    long from = PgWalRange.parseFileName(name);
                    long to = from + group.size(name);
                    if (from >= 0 && to <= start) {
                        continue;
                    }
                    boolean spansStart = position == start && from >= 0 && from < start;
                    if (from != position && !spansStart || to > Math.min(range.to(), range.segmentEnd(from))) {
                        throw incompleteWalError("it lacks " + PgWalRange.formatLsn(position));
                    }
                    visitor.visit(group, name, position - from, position, to);
                    position = to;
                    if (position >= end) {
                        return position;
                    }
                }
            }
        }
        throw incompleteWalError("it ends at " + PgWalRange.formatLsn(position));
    }

    /** Leaves out the folders that end before a position, without opening them: each is named after its first byte. */
    private static List<String> foldersFrom(StoredDump parent, long position) {
        List<String> names = parent.folderNames();
        int first = 0;
        while (first + 1 < names.size() && PgWalRange.parseFileName(names.get(first + 1)) <= position) {
            first++;
        }
        return names.subList(first, names.size());
    }

    private void append(PgDataFolder folder, InputStream bytes, long from, long to) throws IOException {
        RunningProgram file = segmentWriter;
        if (file == null) {
            file = folder.writer(folder.walFolder().resolve(range.segmentFileName(from)))
                    .and("conv=notrunc,fsync", "oflag=seek_bytes", "seek=" + from % range.segmentBytes())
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
