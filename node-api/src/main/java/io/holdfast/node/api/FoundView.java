package io.holdfast.node.api;

import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The results of a file search, and what could not be searched.
 *
 * @param hits exact name matches first, then the most recently modified
 * @param paths total number of matches, including those beyond the limit
 * @param clients number of clients searched
 * @param pieces number of backups searched
 * @param gaps empty when all selected backups were searched
 */
public record FoundView(List<Hit> hits, long paths, int clients, int pieces, List<Gap> gaps) {
    public FoundView {
        hits = List.copyOf(hits);
        gaps = List.copyOf(gaps);
    }

    /**
     * One path of one client.
     *
     * @param path absolute; bytes that are no printable UTF-8 are spelled {@code \x0a}
     * @param versions at least one; that of the newest backup first
     * @param allVersions how many there are, also beyond those listed
     * @param goneSince the first backup after its last version, which lacks it; absent: the newest one has it
     */
    public record Hit(
            String client,
            String path,
            List<Version> versions,
            int allVersions,
            @Nullable Moment goneSince) {
        public Hit {
            versions = List.copyOf(versions);
        }
    }

    /**
     * One version of a path, shared by one or more backups.
     *
     * @param size bytes of a file
     * @param piece the newest backup that has it
     * @param first when the oldest of them was made
     * @param last when the newest was
     * @param backups how many have it
     * @param label of {@code piece}, as {@link BackupLabel#word}; absent from nodes before 0.4
     */
    public record Version(
            boolean folder,
            long size,
            Moment modified,
            UUID piece,
            Moment first,
            Moment last,
            int backups,
            @Nullable String label) {

        /** The label in brackets, to follow the time of {@link #last}; empty unless that backup may have wrong data. */
        public String warning() {
            return Stream.of(BackupLabel.values())
                            .anyMatch(one -> one.isWarning() && one.word().equals(label))
                    ? " (" + label + ")"
                    : "";
        }
    }

    /** A client of which not everything was searched, and a sentence that says why. */
    public record Gap(String client, Cause cause, String message) {}

    /** Why not everything was searched. */
    public enum Cause {
        /** Its agent is still indexing: asking again will find more. */
        INDEXING,
        /** Its agent does not answer, or it has none at the active site. */
        SILENT,
        /** Some of the client's backups are unreadable or exceed a limit. */
        LEFT_OUT
    }

    /** Describes what was searched, such as {@code 12 backups of 1 client}. */
    public String searched() {
        return Counts.of(pieces, "backup") + " of " + Counts.of(clients, "client");
    }

    public List<Gap> gapsOf(Cause cause) {
        return gaps.stream().filter(gap -> gap.cause() == cause).toList();
    }
}
