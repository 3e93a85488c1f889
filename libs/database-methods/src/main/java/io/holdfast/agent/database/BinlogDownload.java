package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.agent.stream.RunningProgram;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;

/**
 * One run of the server's own program, which fetches one file of the binary log over the replication protocol. Its output is the
 * magic number, the file's first event, and the events from an offset on.
 */
final class BinlogDownload implements Closeable {
    private static final Duration STALL_TIMEOUT = Duration.ofSeconds(20);

    /**
     * The program writes only to files that are named after the server's. So this one is a pipe, and the limit keeps it from filling
     * a later one. It is killed when the shell's input ends, which also happens when the agent dies.
     */
    private static final String SCRIPT = """
            pipe=$1; shift
            mkfifo "$pipe" || exit
            trap '' XFSZ; ulimit -f 0
            exec 3<&0
            "$@" 4>"$pipe" >&2 & program=$!
            { read -r _ <&3; kill -KILL $program; } >/dev/null 2>&1 & guard=$!
            cat "$pipe"
            wait $program 2>/dev/null; status=$?
            kill $guard 2>/dev/null
            exit $status
            """;

    private final ScratchFolder folder;
    private final RunningProgram shell;

    /**
     * @param from where an event begins
     * @param replicaId present to wait for new events. The server ends any other connection with that id
     */
    BinlogDownload(MariaDbClientRunner server, String file, long from, OptionalLong replicaId, JobMonitor monitor)
            throws IOException {
        Path program = MariaDbBinlogs.decoder(server).executable();
        ExternalProgram sh =
                server.server().program(ExternalProgram.of(program.getFileName().toString(), List.of("sh")), "");
        String idOption = server.isMySql() ? "--connection-server-id=" : "--stop-never-slave-server-id=";
        folder = new ScratchFolder(server.server(), sh, monitor);
        try {
            String prefix = folder.path() + "/";
            shell = server.connecting(sh.and("-c", SCRIPT, "sh", prefix + file, program.toString(), "--no-defaults"))
                    .and("--read-from-remote-server", "--raw", "--result-file=" + prefix, "--start-position=" + from)
                    .and(server.isMySql() ? List.of() : List.of("--loose-skip-gtid-strict-mode"))
                    .and(replicaId.isPresent() ? List.of("--stop-never", idOption + replicaId.getAsLong()) : List.of())
                    .and(file)
                    .silentFor(STALL_TIMEOUT)
                    .start(monitor);
        } catch (IOException | RuntimeException e) {
            folder.close();
            throw e;
        }
    }

    InputStream output() {
        return shell.stdout();
    }

    /** Ends the program. What it has received can still be read. */
    void stop() throws IOException {
        shell.stdin().close();
    }

    @Override
    public void close() throws IOException {
        shell.close();
        folder.close();
    }
}
