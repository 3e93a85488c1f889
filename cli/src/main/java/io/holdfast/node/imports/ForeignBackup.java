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
 * @param recordedPaths what its program says was backed up, wherever the entries have it; none if it does not say
 */
public record ForeignBackup(
        String origin,
        String name,
        String host,
        Instant time,
        List<String> sources,
        List<String> recordedPaths,
        Entries entries) {
    /** A backup whose program records no paths but its sources. */
    public ForeignBackup(
            String origin,
            String name,
            String host,
            Instant time,
            List<String> sources,
            Entries entries) {
        this(
                origin,
                name,
                host,
                time,
                sources,
                sources.equals(List.of("/")) ? List.of() : sources,
                entries);
    }

    /** Copies the lists. */
    public ForeignBackup {
        sources = List.copyOf(sources);
        recordedPaths = List.copyOf(recordedPaths);
    }

    /** The content of a backup. */
    public interface Entries {
        /** Gives every entry to the sink. @throws IOException when the backup cannot be read to its end */
        void readInto(EntrySink sink) throws IOException;
    }
}
