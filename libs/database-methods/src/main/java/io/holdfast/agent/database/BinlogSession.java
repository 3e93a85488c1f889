package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.RunningProgram;
import io.holdfast.standard.Sha256;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** One lasting session, which asks a server how far its binary log reaches. Not thread-safe. */
final class BinlogSession implements AutoCloseable {
    private static final Duration ANSWER_TIMEOUT = Duration.ofMinutes(2);
    private static final String END_MARKER = "end of answer";

    /** Replicas often take their id from their IPv4 address, and no machine has one in this range. */
    private static final long FIRST_REPLICA_ID = 0xf000_0000L;

    private static final String RESETS_QUERY = "SHOW GLOBAL STATUS LIKE 'Com_reset'";

    private final RunningProgram client;
    private List<String> firstResets = List.of();
    private List<String> listedResets = List.of();

    record LogFile(String name, long size) {
        /** Whether this is the file that the server begins after another. */
        boolean follows(String other) {
            return number(name) == number(other) + 1;
        }

        private static long number(String name) {
            return Long.parseLong(name.substring(name.lastIndexOf('.') + 1));
        }
    }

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
        listedResets = query(RESETS_QUERY);
        if (firstResets.isEmpty()) {
            firstResets = listedResets;
        }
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

    /**
     * Whether the server has run any RESET statement since the first {@link #files}. The new files may have the names and sizes of the
     * old ones, and a stream stays with the old.
     */
    boolean mayHaveReset() throws IOException {
        return !query(RESETS_QUERY).equals(firstResets);
    }

    /** Throws unless the server has neither been restarted nor run a RESET statement since the last {@link #files}. */
    void requireSameFiles() throws IOException {
        if (!query(RESETS_QUERY).equals(listedResets)) {
            throw new JobFailed("it may have been reset while it was read");
        }
    }

    /**
     * Returns the id with which this machine follows a source. It is the same in each job: an idle server does not notice that a
     * stream's reader has gone, until another one comes with its id.
     */
    long replicaId(String source) throws IOException {
        String follower = query("SELECT USER()") + source;
        return FIRST_REPLICA_ID + Long.parseLong(Sha256.hex(follower).substring(0, 7), 16);
    }

    @Override
    public void close() {
        client.close();
    }
}
