package io.holdfast.agent.database;

import com.google.common.hash.Hashing;
import com.google.common.io.ByteStreams;
import io.holdfast.agent.database.BinlogSession.LogFile;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StoredDump;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A place between two transactions of a binary log, in one history.
 *
 * @param fingerprint the file's first bytes, which distinguish it from another server's file of that name
 * @param digest of the last bytes before the offset, which differ if the file was set back and has grown again
 * @param resumeOffset an event's offset at or before those bytes. A server can send its log only from such a place
 */
record BinlogPosition(String file, long offset, String fingerprint, String digest, long resumeOffset) {
    /** The note with the {@link #text} of the position at which a dump, or a continuous piece, ends. */
    private static final String NOTE_KEY = "binlog-tail";

    private static final String RESUME_KEY = "binlog-resume";
    private static final int DIGEST_SPAN_BYTES = 4096;

    /** The flags of the first event end here. They change when the file is closed. */
    private static final int FIRST_STABLE_OFFSET = 23;

    private static final Pattern TEXT =
            Pattern.compile(MariaDbBinlogs.FILE_NAME_REGEX + ",(\\d{1,18}),(\\p{XDigit}+),(\\p{XDigit}+)");

    static Optional<BinlogPosition> of(StoredDump dump) {
        long resumeOffset = dump.note(RESUME_KEY)
                .filter(text -> text.matches("\\d{1,18}"))
                .map(Long::parseLong)
                .orElse((long) BinlogEventHead.FIRST_EVENT_OFFSET);
        return dump.note(NOTE_KEY)
                .map(TEXT::matcher)
                .filter(Matcher::matches)
                .map(found -> new BinlogPosition(
                        found.group(1), Long.parseLong(found.group(2)), found.group(3), found.group(4), resumeOffset));
    }

    /**
     * Returns the position at the given size of a file.
     *
     * @param events the file's bytes from the event at {@code known} on, which is not after {@link #digestStart}
     * @throws EOFException if they end too early
     */
    static BinlogPosition read(LogFile end, BinlogEventHead firstEvent, long known, InputStream events)
            throws IOException {
        InputStream in = new BufferedInputStream(events);
        long digestStart = digestStart(end.size());
        long resumeOffset = known;
        while (resumeOffset < digestStart) {
            in.mark(BinlogEventHead.MAX_HEAD_BYTES);
            long size = BinlogEventHead.read(in).orElseThrow(EOFException::new).size();
            in.reset();
            in.skipNBytes(Math.min(size, digestStart - resumeOffset));
            if (resumeOffset + size > digestStart) {
                break;
            }
            resumeOffset += size;
        }
        return new BinlogPosition(
                end.name(), end.size(), firstEvent.fingerprint(), digest(in, end.size()), resumeOffset);
    }

    static long digestStart(long offset) {
        return Math.min(offset, Math.max(FIRST_STABLE_OFFSET, offset - DIGEST_SPAN_BYTES));
    }

    /** @param in a file's bytes from {@link #digestStart} on */
    static String digest(InputStream in, long offset) throws IOException {
        byte[] last = new byte[(int) (offset - digestStart(offset))];
        ByteStreams.readFully(in, last);
        return Hashing.sha256().hashBytes(last).toString().substring(0, 32);
    }

    void noteIn(DumpWriter dump) {
        dump.addNote(NOTE_KEY, text());
        dump.addNote(RESUME_KEY, Long.toString(resumeOffset));
    }

    /** The form of {@link PitrLogs#POSITION_KEY}. */
    String withoutDigest() {
        return file + "," + offset + "," + fingerprint;
    }

    String text() {
        return withoutDigest() + "," + digest;
    }
}
