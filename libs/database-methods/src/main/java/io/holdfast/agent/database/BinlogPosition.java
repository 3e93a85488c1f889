package io.holdfast.agent.database;

import io.holdfast.agent.stream.StoredDump;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A place between two transactions of a binary log, in one history.
 *
 * @param fingerprint the file's first bytes, which distinguish it from another server's file of that name
 * @param digest of the last bytes before the offset, which differ if the file was set back and has grown again
 */
record BinlogPosition(String file, long offset, String fingerprint, String digest) {
    /** The note with the {@link #text} of the position at which a dump, or a continuous piece, ends. */
    static final String NOTE_KEY = "binlog-tail";

    private static final Pattern TEXT =
            Pattern.compile(MariaDbBinlogs.FILE_NAME_REGEX + ",(\\d{1,18}),(\\p{XDigit}+),(\\p{XDigit}+)");

    static Optional<BinlogPosition> of(StoredDump dump) {
        return dump.note(NOTE_KEY)
                .map(TEXT::matcher)
                .filter(Matcher::matches)
                .map(found -> new BinlogPosition(
                        found.group(1), Long.parseLong(found.group(2)), found.group(3), found.group(4)));
    }

    /** The form of {@link PitrLogs#POSITION_KEY}. */
    String withoutDigest() {
        return file + "," + offset + "," + fingerprint;
    }

    String text() {
        return withoutDigest() + "," + digest;
    }
}
