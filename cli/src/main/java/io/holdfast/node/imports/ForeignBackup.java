package io.holdfast.node.imports;

import java.io.IOException;
import java.time.Instant;
import java.util.List;

/**
 * A backup that another program made.
 *
 * @param origin {@code PROGRAM/ID}, in letters, digits and hyphens; the same whenever this backup is listed, also in a copy
 * @param name what its program calls it, for display
 * @param host the machine that it is of; empty when unknown
 * @param sources the absolute paths that were backed up, which hold all entries but the folders that lead to them; {@code /} when unknown
 */
public record ForeignBackup(
        String origin,
        String name,
        String host,
        Instant time,
        List<String> sources,
        Entries entries) {
    /** Copies the list. */
    public ForeignBackup {
        sources = List.copyOf(sources);
    }

    /** The content of a backup. */
    public interface Entries {
        /** Gives every entry to the sink. @throws IOException when the backup cannot be read to its end */
        void readInto(EntrySink sink) throws IOException;
    }
}
