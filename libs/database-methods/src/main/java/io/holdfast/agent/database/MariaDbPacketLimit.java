package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.BlockInputStream;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StoredDump;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;

/**
 * The server's limit for one statement, {@code max_allowed_packet}. A dump holds blobs as hex, so a row that a server accepted can
 * be too long for the same server. A backup notes its longest line, and a restore raises the limit while it runs.
 */
final class MariaDbPacketLimit {
    private static final long MAX_PACKET_BYTES = 1L << 30;
    private static final String SET_LIMIT_SQL = "SET GLOBAL max_allowed_packet = ";
    static final String RAISE_LIMIT_SQL = SET_LIMIT_SQL + MAX_PACKET_BYTES;

    private static final String LONGEST_LINE_KEY = "longest-line";
    private static final int PROTOCOL_OVERHEAD_BYTES = 1024;

    private MariaDbPacketLimit() {}

    /** Passes a dump through and records the length of its longest line. */
    static InputStream measure(InputStream in, DumpWriter dump) {
        return new BlockInputStream() {
            private long length;
            private long longest;

            @Override
            protected byte[] nextBlock() throws IOException {
                byte[] block = in.readNBytes(1 << 16);
                for (byte b : block) {
                    length = b == '\n' ? 0 : length + 1;
                    longest = Math.max(longest, length);
                }
                if (block.length == 0) {
                    recordLongestLine(longest, dump);
                }
                return block;
            }
        };
    }

    private static void recordLongestLine(long longest, DumpWriter dump) {
        dump.addNote(LONGEST_LINE_KEY, Long.toString(longest));
        if (longest + PROTOCOL_OVERHEAD_BYTES > MAX_PACKET_BYTES) {
            dump.monitor()
                    .warn(
                            "This dump can be restored only as files: one row takes more than 1 GiB in it, which no server loads. Store that value in parts");
        }
    }

    /**
     * Raises the limit until the restore ends, if the dump may need it. A dry run only checks the privilege.
     *
     * @param size the dump's size, used as an upper bound for release 0.2 dumps, which record no line length
     * @param replaysLogs whether binary logs follow, whose longest statement is unknown
     */
    static void raiseIfNeeded(
            MariaDbClientRunner server, StoredDump dump, long size, boolean replaysLogs, RestoreUndoLog undoLog)
            throws IOException {
        Optional<Long> longest = dump.note(LONGEST_LINE_KEY)
                .filter(text -> text.matches("\\d{1,18}"))
                .map(Long::valueOf);
        long limit = Long.parseLong(server.sql(dump.monitor(), "SELECT @@global.max_allowed_packet"));
        boolean fits = longest.orElse(size) + PROTOCOL_OVERHEAD_BYTES <= limit;
        if (limit == MAX_PACKET_BYTES || (fits && !replaysLogs)) {
            return;
        }
        JobMonitor monitor = dump.monitor();
        if (server.sqlIfPermitted(dump.dryRun() ? SET_LIMIT_SQL + "@@global.max_allowed_packet" : RAISE_LIMIT_SQL)
                .isEmpty()) {
            if (!fits && longest.isPresent()) {
                throw new JobFailed(
                        "Nothing was restored: the dump has a statement of %d bytes, the server takes %d, and this user may not raise that. As an administrator, run: %s"
                                .formatted(longest.get(), limit, RAISE_LIMIT_SQL));
            }
        } else if (!dump.dryRun()) {
            undoLog.onClose(
                    "A max_allowed_packet of 1 GiB", uncancellable -> server.sql(uncancellable, SET_LIMIT_SQL + limit));
            monitor.say("max_allowed_packet", "is raised from " + limit + " while the restore runs");
        }
    }
}
