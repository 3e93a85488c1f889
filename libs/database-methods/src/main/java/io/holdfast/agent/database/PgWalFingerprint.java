package io.holdfast.agent.database;

import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.standard.WalSource;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Identifies a server's history up to a position. System identifier and timeline do not: a server that is put back from a copy of its
 * disk keeps both. The digest begins at the last record that holds a time, so it differs even if the same work was done again.
 *
 * @param from the position of that record
 * @param to the position after the last byte
 */
record PgWalFingerprint(long from, long to, String digest) {
    /** The note with the fingerprint at the end of the shipped WAL. */
    static final String TAIL_KEY = "wal-tail";

    private static final Pattern TEXT_PATTERN = Pattern.compile("(\\d{1,18}),(\\d{1,18}),([0-9a-f]{32})");

    static Optional<PgWalFingerprint> tailOf(StoredDump wal) {
        return wal.note(TAIL_KEY).flatMap(PgWalFingerprint::parse);
    }

    /** The end of a base backup, or the ends of all base backups that shipped WAL passes through. Release 0.3 noted none. */
    static List<PgWalFingerprint> backupEndsOf(StoredDump dump) {
        return dump.names().stream()
                .filter(name -> name.startsWith(WalSource.BACKUP_END))
                .flatMap(name -> parse(name.substring(name.indexOf('=') + 1)).stream())
                .toList();
    }

    static Optional<PgWalFingerprint> parse(String text) {
        return Optional.of(TEXT_PATTERN.matcher(text))
                .filter(Matcher::matches)
                .map(parts -> new PgWalFingerprint(
                        Long.parseLong(parts.group(1)), Long.parseLong(parts.group(2)), parts.group(3)))
                .filter(parsed -> parsed.from <= parsed.to);
    }

    void noteAsBackupEnd(DumpWriter dump) {
        dump.addNote(WalSource.BACKUP_END + PgWalRange.toFileName(to), text());
    }

    String text() {
        return from + "," + to + "," + digest;
    }
}
