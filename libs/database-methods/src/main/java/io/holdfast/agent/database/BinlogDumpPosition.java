package io.holdfast.agent.database;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.holdfast.agent.database.BinlogSession.LogFile;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StoredDump;
import java.io.EOFException;
import java.io.IOException;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Finds the place of one dump in the binary log. MariaDB states it in the dump. MySQL's snapshots have none, so a second session
 * holds up all writers until the snapshot has begun. {@code mysqldump --source-data} does the same, but waits without a limit.
 */
final class BinlogDumpPosition implements AutoCloseable {
    /** Marks a dump that has no position only because the server was too busy, or did not send its log. */
    private static final String MISSED_KEY = "binlog-missed";

    /** If the agent stalls, the server ends the session, and with it the lock. */
    private static final String LOCK_SQL =
            "SET lock_wait_timeout = 3, wait_timeout = 10; FLUSH NO_WRITE_TO_BINLOG TABLES WITH READ LOCK";

    private static final Pattern STATED_POSITION = Pattern.compile("\n-- CHANGE MASTER TO MASTER_LOG_FILE='"
            + MariaDbBinlogs.FILE_NAME_REGEX + "', MASTER_LOG_POS=(\\d{1,18});");

    private static final String BUSY = "could not pause the writers. Back up when no long statement runs";
    private static final String UNREAD = "could not read its place in the binary log";

    private final MariaDbClientRunner server;
    private final Optional<MariaDbBinlogs> files;
    private final boolean isStreamed;
    private final BinlogStream.Source source;
    private final DumpWriter dump;
    private @Nullable BinlogSession session;

    /** The log's newest file, as it was at the snapshot. */
    private Optional<LogFile> place = Optional.empty();

    private Optional<String> streamedFingerprint = Optional.empty();

    /**
     * @param files present if the backup keeps them
     * @param isStreamed whether a continuous job is to stream the log from this dump on
     */
    BinlogDumpPosition(
            MariaDbClientRunner server, Optional<MariaDbBinlogs> files, boolean isStreamed, DumpWriter dump) {
        this.server = server;
        this.files = files;
        this.isStreamed = isStreamed;
        this.source = new BinlogStream.Source(server, dump.monitor(), () -> {});
        this.dump = dump;
    }

    /** Whether the log of an earlier dump still leads past this one, which has no position. */
    static boolean wasMissed(StoredDump dump) {
        return dump.note(MISSED_KEY).isPresent();
    }

    boolean isWanted() {
        return files.isPresent() || isStreamed;
    }

    /** @param locksTables whether the dump itself keeps its database's writers out */
    void beforeSnapshot(boolean locksTables) throws IOException {
        if (!isWanted() || !server.isMySql()) {
            return;
        }
        try {
            session = new BinlogSession(server, dump.monitor());
            var _ = session.query(locksTables ? "DO 0" : LOCK_SQL);
        } catch (JobFailed e) {
            miss(BUSY, e);
        }
    }

    /** Lets the writers go on. Only the first call counts. */
    void afterSnapshot() throws IOException {
        if (session == null) {
            return;
        }
        try {
            place = Optional.of(session.files().getLast());
            close();
        } catch (JobFailed e) {
            miss(BUSY, e);
        }
    }

    private void miss(String what, JobFailed failure) {
        close();
        dump.addNote(MISSED_KEY, "yes");
        dump.monitor()
                .warn("Continuous protection cannot begin anew with this dump, which %s: %s"
                        .formatted(what, failure.getMessage()));
    }

    /**
     * Learns the place, and returns its position in the files, if those are kept.
     *
     * @param head the dump's first bytes: all of it, or more than it writes before its snapshot begins
     */
    Optional<BinlogPosition> read(byte[] head) throws IOException {
        afterSnapshot();
        if (isWanted() && !server.isMySql()) {
            Matcher found = STATED_POSITION.matcher(new String(head, ISO_8859_1));
            if (!found.find()) {
                throw new JobFailed("The dump does not record its binary log position");
            }
            place = Optional.of(new LogFile(found.group(1), Long.parseLong(found.group(2))));
        }
        if (isStreamed && place.isPresent()) {
            try {
                streamedFingerprint = Optional.of(source.firstEvent(place.get()).fingerprint());
            } catch (JobFailed e) {
                miss(UNREAD, e);
            }
        }
        return files.isPresent() ? Optional.of(files.get().positionAt(place.orElseThrow())) : Optional.empty();
    }

    /**
     * Returns the position for a continuous job. That takes its file from the start, since no later event's offset is known. So call
     * it after the dump, which the server would abort if it had to wait.
     */
    Optional<BinlogPosition> stream() throws IOException {
        if (streamedFingerprint.isEmpty()) {
            return Optional.empty();
        }
        LogFile end = place.orElseThrow();
        try (BinlogStream events = source.open(end.name(), BinlogEventHead.FIRST_EVENT_OFFSET)) {
            if (!events.firstEvent().fingerprint().equals(streamedFingerprint.get())) {
                throw new JobFailed("the log was reset");
            }
            return Optional.of(
                    BinlogPosition.read(end, events.firstEvent(), BinlogEventHead.FIRST_EVENT_OFFSET, events));
        } catch (EOFException _) {
            miss(
                    UNREAD,
                    new JobFailed("the server sends only a part of %s. Run FLUSH BINARY LOGS, and back up again"
                            .formatted(end.name())));
        } catch (JobFailed e) {
            miss(UNREAD, e);
        }
        return Optional.empty();
    }

    @Override
    public void close() {
        if (session != null) {
            session.close();
            session = null;
        }
    }
}
