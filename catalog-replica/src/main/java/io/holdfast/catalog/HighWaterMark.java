package io.holdfast.catalog;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The newest outbox entry that a database has committed, kept outside it. A database that is behind its mark has gone back in
 * time, as after a dump was loaded or a replica promoted. The file is not synced: a mark that lags only detects less. Thread-safe.
 */
final class HighWaterMark {
    private static final Logger LOG = LoggerFactory.getLogger(HighWaterMark.class);

    private final Path file;
    private long written;

    HighWaterMark(Path file) {
        this.file = file;
    }

    boolean isAheadOf(EpochFenceEntity row) {
        try {
            List<String> lines = Files.readAllLines(file);
            return lines.size() == 2
                    && lines.getFirst().equals(row.databaseId())
                    && Long.parseLong(lines.getLast()) > row.lastSeq();
        } catch (IOException | NumberFormatException _) {
            return false; // there is no mark yet, or a power cut has torn it
        }
    }

    synchronized void raise(UUID database, long seq) {
        if (seq <= written) {
            return;
        }
        try {
            Files.writeString(file, database + "\n" + seq + "\n");
            written = seq;
        } catch (IOException e) {
            LOG.warn("Could not write {}: {}", file, e.toString());
        }
    }
}
