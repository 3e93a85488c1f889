package io.holdfast.node.api.resolve;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.EntryView;
import io.holdfast.node.api.Requests;
import io.holdfast.standard.WalSource;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The metadata of a database dump. It is stored as the names of empty files, which only an agent can decrypt.
 *
 * @param takenAt when the dump ended
 * @param backupEnds the notes that mark the end of a base backup; see {@link WalSource#BACKUP_END}
 * @param mayHaveLogs false if the dump is known to lack the logs since the previous one
 */
public record DumpNotes(Optional<Instant> takenAt, List<String> backupEnds, boolean mayHaveLogs) {
    /** For a dump that has failed, or that no agent can list. */
    public static final DumpNotes UNKNOWN = new DumpNotes(Optional.empty(), List.of(), true);

    /** The folder of a dump that has the previous dump and the logs since. */
    public static final String BEFORE_FOLDER = "before";

    private static final Pattern TAKEN_PATTERN = Pattern.compile("taken=([0-9T:-]{19}Z)");

    /** Reads the notes in a folder of a backup. */
    public static DumpNotes list(Function<Requests.Listing, List<EntryView>> ls, UUID backup, String folder) {
        List<String> names;
        try {
            names = ls.apply(new Requests.Listing(backup, folder, false, null, null)).stream()
                    .map(entry -> entry.path().substring(entry.path().lastIndexOf('/') + 1))
                    .toList();
        } catch (ApiException e) {
            return UNKNOWN; // the restoring agent validates the moment too
        }
        return new DumpNotes(
                parseTakenAt(names),
                names.stream()
                        .filter(name -> name.startsWith(WalSource.BACKUP_END))
                        .toList(),
                names.isEmpty() || names.contains(BEFORE_FOLDER));
    }

    private static Optional<Instant> parseTakenAt(List<String> names) {
        try {
            return names.stream()
                    .map(TAKEN_PATTERN::matcher)
                    .filter(Matcher::matches)
                    .map(found -> Instant.parse(found.group(1)))
                    .findFirst();
        } catch (DateTimeParseException e) {
            return Optional.empty();
        }
    }

    /** Whether the server kept no log that could continue the dump. Only a dump with a position in one records its end. */
    boolean isUnlogged() {
        return !mayHaveLogs && takenAt.isEmpty();
    }

    /** Whether two backups that overlap in time belong to different histories. Otherwise they would share the end of a base
     * backup.
     */
    boolean hasDivergedFrom(DumpNotes other) {
        return !backupEnds.isEmpty()
                && !other.backupEnds.isEmpty()
                && Collections.disjoint(backupEnds, other.backupEnds);
    }
}
