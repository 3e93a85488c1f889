package io.holdfast.node.cli.selection;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Requests;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.standard.WalSource;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The metadata of a database dump, stored as the names of empty files.
 *
 * @param names empty if the dump failed or no agent can list it
 */
record DumpNotes(List<String> names) {
    private static final Pattern TAKEN_PATTERN = Pattern.compile("taken=([0-9T:-]{19}Z)");

    static DumpNotes of(ClusterClient cluster, BackupSelection dump) {
        var listing = new Requests.Listing(dump.piece().piece(), dump.path(), false, null, null);
        try {
            return new DumpNotes(
                    cluster.read(api -> api.ls(listing)).stream()
                            .map(entry -> entry.path().substring(entry.path().lastIndexOf('/') + 1))
                            .toList());
        } catch (ApiException | CliException e) {
            return new DumpNotes(List.of()); // the restoring agent validates the target time too
        }
    }

    /** When the dump ended, by its server's clock. */
    Optional<Instant> takenAt() {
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

    /** Returns the notes that mark the end of a base backup; see {@link WalSource#BACKUP_END}. */
    List<String> backupEnds() {
        return names.stream().filter(name -> name.startsWith(WalSource.BACKUP_END)).toList();
    }

    /**
     * Whether two backups that overlap in time belong to different histories. Otherwise they would share the end of a base
     * backup.
     */
    boolean hasDivergedFrom(DumpNotes other) {
        return !backupEnds().isEmpty()
                && !other.backupEnds().isEmpty()
                && Collections.disjoint(backupEnds(), other.backupEnds());
    }

    /** Returns false if the dump is known to lack the archived logs since the previous dump. */
    boolean mayHaveLogs() {
        return names.isEmpty() || names.contains("before");
    }
}
