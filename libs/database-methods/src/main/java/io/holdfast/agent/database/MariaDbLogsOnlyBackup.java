package io.holdfast.agent.database;

import io.holdfast.agent.method.Method;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StoredDump;
import java.io.IOException;
import java.util.Optional;

/**
 * The fallback of one job whose database cannot be dumped, as after {@code DROP TABLE} under a view. It stores the previous dump and
 * the logs since, which is what {@code --until} needs. The source is reported as failed, so the backup does not count as good.
 */
final class MariaDbLogsOnlyBackup {
    /** The file count that marks a source as failed in an outcome. */
    private static final long FAILED = -1;

    private Optional<String> warning = Optional.empty();

    /** @throws JobFailed the dump's failure, if there are no logs to store either */
    void storeLogs(MariaDbClientRunner server, String database, DumpWriter dump, JobFailed failure) throws IOException {
        Optional<MariaDbBinlogs> logs = MariaDbBinlogs.of(server, database, dump.monitor());
        StoredDump before = dump.previousDump().filter(_ -> logs.isPresent()).orElseThrow(() -> failure);
        String position = before.note(PitrLogs.POSITION_KEY).orElseThrow(() -> failure);
        PitrLogs.recordEndTime(dump, () -> server.sql(dump.monitor(), "SELECT UNIX_TIMESTAMP()"));
        DumpWriter earlier = dump.folder(PitrLogs.BEFORE_FOLDER);
        try {
            logs.orElseThrow().addLogsSince(database, position, earlier.folder(PitrLogs.LOGS_FOLDER));
        } catch (JobFailed e) {
            dump.monitor().say("logs", "none follow the previous backup: " + e.getMessage());
            throw failure;
        }
        earlier.reuseStreams(before);
        warning = Optional.of("This backup has no new dump, only logs for --until. " + failure.getMessage());
        warning.ifPresent(dump.monitor()::warn);
    }

    /** Wraps the job's transfer, so that its outcome shows the fallback. */
    Method.Transfer wrap(Method.Transfer transfer) {
        return (storage, monitor) -> {
            Outcome.Builder outcome = transfer.run(storage, monitor);
            warning.ifPresent(text -> outcome.setSourceFiles(0, FAILED).setMessage(text));
            return outcome;
        };
    }
}
