package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.common.Retry;
import io.holdfast.standard.Identifier;
import io.holdfast.transport.wire.RpcErrors;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Optional;

/**
 * The logs for point-in-time recovery, with which a backup covers every moment since the previous one. Its folder {@code before}
 * has the earlier dump, which is deduplicated, and {@code before/logs} what the server has logged since. So no piece needs another,
 * and any of them may expire.
 */
final class PitrLogs {
    /** The parameter of an output: restore what was committed before this time. */
    static final String UNTIL_PARAM = "until";

    /** The note with a dump's log position, in a method-specific format. */
    static final String POSITION_KEY = "log-position";

    /** The note with a time, in whole seconds, by which the dump had ended and up to which its logs reach. */
    static final String END_TIME_KEY = "taken";

    static final String BEFORE_FOLDER = "before";
    static final String LOGS_FOLDER = "logs";

    private PitrLogs() {}

    /** Reads a server's clock, in epoch seconds. */
    interface Clock {
        String epochSeconds() throws IOException;
    }

    /** Adds the logs from a recorded position on. */
    interface Since {
        /** @throws IOException if they are incomplete */
        void add(String position, DumpWriter logs) throws IOException;
    }

    /**
     * Completes a dump with the logs since the previous one. Missing logs are only a warning, because the dump is usable
     * without them.
     */
    static void add(DumpWriter dump, String position, Clock clock, Since since) throws IOException {
        recordEndTime(dump, clock);
        dump.addNote(POSITION_KEY, position);
        Optional<StoredDump> before = dump.previousDump();
        Optional<String> from = before.flatMap(earlier -> earlier.note(POSITION_KEY));
        if (from.isEmpty()) {
            dump.monitor().say("logs", "the next backup will allow point-in-time restore back to this one");
            return;
        }
        try {
            since.add(from.get(), dump.folder(BEFORE_FOLDER).folder(LOGS_FOLDER));
            dump.folder(BEFORE_FOLDER).reuseStreams(before.orElseThrow());
        } catch (IOException e) {
            dump.remove(BEFORE_FOLDER);
            dump.monitor()
                    .warn(
                            "The dump is complete, but no point in time between it and the previous backup can be restored: "
                                    + e.getMessage());
        }
    }

    static void recordEndTime(DumpWriter dump, Clock clock) throws IOException {
        sleep(Duration.ofSeconds(1), dump.monitor()); // restore times are whole seconds
        dump.addNote(
                END_TIME_KEY,
                Instant.ofEpochSecond(Long.parseLong(clock.epochSeconds())).toString());
    }

    static void sleep(Duration time, JobMonitor monitor) throws InterruptedIOException {
        if (!Retry.trySleep(time)) {
            throw new InterruptedIOException("The agent is stopping");
        }
        monitor.checkCancelled();
    }

    /** Returns the output's target time, if any. Refuses a malformed one. */
    static Optional<Instant> targetTime(Identifier output) {
        try {
            return output.param(UNTIL_PARAM).map(Instant::parse);
        } catch (DateTimeParseException e) {
            throw RpcErrors.refused(
                    "Refused output " + output + ": 'until' is not a valid time", "Write until:2026-12-19T14:30:00Z");
        }
    }

    /**
     * Returns the dump from which a restore to the optional target time starts.
     *
     * @throws JobFailed if the backup does not cover that time
     */
    static StoredDump baseDump(StoredDump stored, Optional<Instant> until) throws IOException {
        Optional<StoredDump> ofShipped = stored.folder(PgWalShipper.BASE_FOLDER);
        if (until.isEmpty()) {
            return ofShipped.orElse(stored);
        }
        StoredDump before = (ofShipped.isPresent() ? ofShipped : stored.folder(BEFORE_FOLDER))
                .orElseThrow(
                        () -> JobFailed.refusal(
                                "This backup has no logs; nothing was restored. It is the first one, or its job's log says why. Omit --until, and choose a backup with --at"));
        Instant first = endTime(before);
        Instant last = endTime(stored);
        if (until.get().isBefore(first) || until.get().isAfter(last)) {
            throw JobFailed.refusal(
                    "This backup covers the time from %s to %s, and not %s; nothing was restored. Name the id of %s backup"
                            .formatted(
                                    first, last, until.get(), until.get().isBefore(first) ? "an earlier" : "a later"));
        }
        return before;
    }

    /** Returns the logs that follow a {@link #baseDump} chosen for a target time. */
    static StoredDump logsAfter(StoredDump base) throws IOException {
        return base.folder(LOGS_FOLDER).orElseThrow(() -> new JobFailed("This backup lacks its logs"));
    }

    static Instant endTime(StoredDump dump) throws JobFailed {
        try {
            return Instant.parse(dump.note(END_TIME_KEY).orElse(""));
        } catch (DateTimeParseException e) {
            throw new JobFailed("This backup does not say when it was taken");
        }
    }
}
