package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.RunningProgram;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** One lasting session, which asks a server how far its binary log reaches. Not thread-safe. */
final class BinlogSession implements AutoCloseable {
    private static final Duration ANSWER_TIMEOUT = Duration.ofMinutes(2);
    private static final String END_MARKER = "end of answer";

    private final RunningProgram client;

    record LogFile(String name, long size) {}

    BinlogSession(MariaDbClientRunner server, JobMonitor monitor) throws IOException {
        client = server.client("").and("--unbuffered").silentFor(ANSWER_TIMEOUT).start(monitor);
        client.send("SET wait_timeout = 86400;\n");
    }

    /** Runs statements, and returns the lines that they print. An error ends the session. */
    List<String> query(String statements) throws IOException {
        client.send("%s; SELECT '%s';\n".formatted(statements, END_MARKER));
        List<String> lines = new ArrayList<>();
        for (String line = client.readLine(); !line.equals(END_MARKER); line = client.readLine()) {
            lines.add(line);
        }
        return lines;
    }

    /** The server's logs, oldest first. They have all that was committed before the call. */
    List<LogFile> files() throws IOException {
        List<LogFile> files = new ArrayList<>();
        for (String line : query("SHOW BINARY LOGS")) {
            String[] columns = line.split("\t", -1);
            if (!columns[0].matches(MariaDbBinlogs.FILE_NAME_REGEX)) {
                throw new JobFailed("The binary log has an unusual name. Set log_bin = binlog");
            }
            files.add(new LogFile(columns[0], Long.parseLong(columns[1])));
        }
        return files;
    }

    @Override
    public void close() {
        client.close();
    }
}
