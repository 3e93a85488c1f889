package io.holdfast.agent.database;

import io.holdfast.agent.files.RestoreSpaceBudget;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.agent.stream.RunningProgram;
import java.io.IOException;
import java.nio.file.Path;

/** A temporary folder for large data. A shell removes it when its input ends, which also happens when the agent dies. */
final class ScratchFolder implements AutoCloseable {
    static final String PARENT_FOLDER_KEY = "scratch";

    private static final String SCRIPT = """
            trap '' TERM INT HUP
            folder=$(mktemp -d "$1/holdfast-scratch-XXXXXXXX") || exit
            echo "$folder"
            read -r _
            rm -rf --one-file-system "$folder"
            """;

    private final DatabaseConnectionConfig server;
    private final RunningProgram shell;
    private final Path path;

    /** @param sh the shell, as the user who is to own the folder */
    ScratchFolder(DatabaseConnectionConfig server, ExternalProgram sh, JobMonitor monitor) throws IOException {
        this.server = server;
        this.shell = sh.and("-c", SCRIPT, "sh", parent(server).toString())
                .start(RestoreUndoLog.uncancellableMonitor(monitor));
        this.path = Path.of(shell.readLine());
    }

    static Path parent(DatabaseConnectionConfig server) {
        return Path.of(server.get(PARENT_FOLDER_KEY).orElse("/var/tmp"));
    }

    Path path() {
        return path;
    }

    /** @throws JobFailed if the disk's free space has fallen to its reserve */
    void requireSpace() throws IOException {
        if (RestoreSpaceBudget.reserveCheck(path).isFull(0)) {
            throw new JobFailed("There is not enough free space in %s. Name a folder on a larger disk as '%s' in %s"
                    .formatted(path.getParent(), PARENT_FOLDER_KEY, server.file()));
        }
    }

    @Override
    public void close() throws IOException {
        shell.finish();
    }
}
