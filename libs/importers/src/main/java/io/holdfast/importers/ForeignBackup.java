package io.holdfast.importers;

import java.io.IOException;
import java.time.Instant;
import java.util.List;

/**
 * A backup that another program made.
 *
 * @param origin {@code PROGRAM/ID}, in letters, digits and hyphens; stable across listings and copies
 * @param name its name in that program, for display
 * @param host the machine that was backed up; empty if unknown
 * @param sources the absolute paths that contain all entries except their parent folders; {@code /} if unknown
 * @param recordedPaths the paths that the program recorded, which may differ from those of the entries; empty if it records
 *     none
 */
public record ForeignBackup(
        String origin,
        String name,
        String host,
        Instant time,
        List<String> sources,
        List<String> recordedPaths,
        Entries entries) {
    /** Creates a backup whose recorded paths are its sources. */
    public ForeignBackup(String origin, String name, String host, Instant time, List<String> sources, Entries entries) {
        this(origin, name, host, time, sources, sources.equals(List.of("/")) ? List.of() : sources, entries);
    }

    public ForeignBackup {
        sources = List.copyOf(sources);
        recordedPaths = List.copyOf(recordedPaths);
    }

    /** The content of a backup. */
    public interface Entries {
        /**
         * Passes every entry to the sink.
         *
         * @throws IOException if the backup cannot be read completely
         */
        void readInto(EntrySink sink) throws IOException;
    }
}
