package io.holdfast.agent.database;

import com.google.common.io.ByteStreams;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.RunningProgram;
import io.holdfast.agent.stream.StoredDump;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Puts what {@link PgWalShipper} has stored back into segment files. Used once. */
final class PgWalExtractor implements AutoCloseable {
    private final DatabaseConnectionConfig server;
    private final Path pgWal;
    private final StoredDump shipped;
    private final PgWalRange range;
    private @Nullable RunningProgram segment;
    private long position;

    PgWalExtractor(DatabaseConnectionConfig server, Path pgWal, StoredDump shipped)
            throws JobFailed {
        this.server = server;
        this.pgWal = pgWal;
        this.shipped = shipped;
        this.range = PgWalRange.of(shipped).orElseThrow(() -> broken("it has no range"));
        this.position = range.from();
    }

    private static JobFailed broken(String why) {
        return new JobFailed(
                "The WAL of this backup is not whole: " + why + ". Choose another backup");
    }

    /** @return the WAL that is now in the folder */
    PgWalRange extract() throws IOException {
        StoredDump jobs = shipped.folder(PgWalShipper.WAL).orElseThrow(() -> broken("it has none"));
        for (String job : jobs.folderNames()) {
            StoredDump groups = jobs.folder(job).orElseThrow();
            for (String group : groups.folderNames()) {
                StoredDump files = groups.folder(group).orElseThrow();
                for (String name : files.names()) {
                    append(files, name);
                }
            }
        }
        if (position != range.to()) {
            throw broken("it ends at " + PgWalRange.name(position));
        }
        if (segment != null) {
            segment.finish();
            // The server reads whole segments only.
            PgBaseBackupMethod.run(
                    server,
                    shipped.monitor(),
                    "truncate",
                    "--size=" + range.segmentBytes(),
                    pgWal.resolve(range.segment(position)).toString());
        }
        return range;
    }

    private void append(StoredDump files, String name) throws IOException {
        long from = PgWalRange.position(name);
        long end = from + files.size(name);
        if (from >= 0 && end <= range.from()) {
            return; // older than the base backup; no file spans two segments
        }
        if (from != position || end > range.segmentEnd(from)) {
            throw broken("it lacks " + PgWalRange.name(position));
        }
        RunningProgram file = segment;
        if (file == null) {
            file =
                    PgBaseBackupMethod.writer(server, pgWal.resolve(range.segment(from)))
                            .start(shipped.monitor());
            segment = file;
        }
        try (InputStream bytes = files.open(name)) {
            ByteStreams.copy(bytes, file.stdin());
        }
        position = end;
        if (end == range.segmentEnd(from)) {
            file.stdin().flush();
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
