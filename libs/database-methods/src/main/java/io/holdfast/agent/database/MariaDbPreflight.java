package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.ExternalProgram;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Asks a MariaDB or MySQL server whether a restore can succeed, and changes nothing. */
record MariaDbPreflight(MariaDbClientRunner server, JobMonitor monitor) {
    /** The client's codes for a socket and for a port at which nobody listens. */
    private static final Set<Integer> NO_SERVER_ERRORS = Set.of(2002, 2003);

    private static final int UNKNOWN_COLLATION_ERROR = 1273;

    /** What loading and swapping in any table takes. */
    private static final List<String> LOAD_PRIVILEGES = List.of("CREATE", "INSERT", "ALTER", "DROP");

    /** Any other failure is left to the next statement, which reports it. */
    private Optional<MariaDbScriptRunner.Failure> attempt(String statement) throws IOException {
        List<MariaDbScriptRunner.Failure> failures = new ArrayList<>();
        try {
            new MariaDbScriptRunner(server, "", monitor)
                    .run(
                            new ByteArrayInputStream((statement + ";\n").getBytes(StandardCharsets.UTF_8)),
                            false,
                            failures::add,
                            _ -> {});
        } catch (JobFailed _) {
            // The client's exit code says no more than its error.
        }
        return failures.stream().findFirst();
    }

    void requireAnswer() throws IOException {
        Optional<MariaDbScriptRunner.Failure> down =
                attempt("DO 0").filter(failure -> NO_SERVER_ERRORS.contains(failure.code()));
        if (down.isPresent()) {
            throw RestoreUndoLog.serverDown(server.server(), down.get().toString());
        }
    }

    /** @param collation safe in a statement */
    void requireCollation(String collation) throws IOException {
        if (attempt("SET SESSION collation_server = '" + collation + "'")
                .filter(failure -> failure.code() == UNKNOWN_COLLATION_ERROR)
                .isPresent()) {
            throw JobFailed.refusal(
                    "Nothing was restored: this server lacks the database's collation %s. Restore it on a server of the original's kind and version"
                            .formatted(collation));
        }
    }

    /** @param databases all that the restore writes to */
    void requirePrivileges(MariaDbVisibilityCheck session, List<String> databases, boolean replaysLogs)
            throws IOException {
        MariaDbGrants grants = session.grants();
        // The larger grant first, so that one round of advice is enough.
        if (replaysLogs && !grants.managesAccounts(session.database())) {
            throw lacking(session, "replay logs", " WITH GRANT OPTION");
        }
        if (!databases.stream()
                .allMatch(database -> LOAD_PRIVILEGES.stream().allMatch(one -> grants.mayHave(one, database)))) {
            throw lacking(session, "load a database", "");
        }
        if (replaysLogs) {
            requireOpenSocket();
        }
        if (server.sql(monitor, "SELECT @@read_only").matches("1|ON")
                && Stream.of("SUPER", "READ_ONLY ADMIN", "CONNECTION_ADMIN")
                        .noneMatch(one -> grants.hasGlobal(one, session.database()))) {
            throw JobFailed.refusal(
                    "Nothing was restored: this server is read-only. Restore on its primary, or run: SET GLOBAL read_only = OFF");
        }
    }

    /** A log is replayed without the agent's rights. A scratch server's socket exists only in its sandbox, whose user owns it. */
    private void requireOpenSocket() throws IOException {
        Optional<String> socket = server.server().get("socket");
        if (socket.isPresent()
                && !server.server().isSandboxed()
                && ExternalProgram.of("sh", "-c", "test -w \"$0\" || echo closed", socket.get())
                        .runAs(DatabaseConnectionConfig.userIfRoot("nobody"))
                        .runForText(monitor, "")
                        .equals("closed")) {
            throw JobFailed.refusal(
                    "Nothing was restored: logs are replayed as the user nobody, who cannot reach the socket %s. Move it to a folder that all may enter, such as /run/mysqld"
                            .formatted(socket.get()));
        }
    }

    private JobFailed lacking(MariaDbVisibilityCheck session, String purpose, String option) {
        return JobFailed.refusal(
                "Nothing was restored: %s lacks the privileges to %s. Name an administrator in %s, or run: GRANT ALL ON *.* TO %1$s%4$s"
                        .formatted(session.account(), purpose, server.server().file(), option));
    }
}
