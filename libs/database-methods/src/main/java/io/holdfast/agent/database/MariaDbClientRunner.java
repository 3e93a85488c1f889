package io.holdfast.agent.database;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.common.LogSanitizer;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Runs client programs against a MariaDB or MySQL server; by default the local one, as the agent's user.
 *
 * @param isMySql whether MySQL's programs are used
 * @param tempUser a user to log in as instead of the configured one; empty for none
 * @param password the password of {@code tempUser}
 */
record MariaDbClientRunner(DatabaseConnectionConfig server, boolean isMySql, String tempUser, String password) {
    static final List<String> SYSTEM_DATABASES = List.of("mysql", "sys", "information_schema", "performance_schema");

    /** A short row takes twenty times its bytes in memory. */
    private static final int MAX_ROWS = 250_000;

    private static final Pattern ACCESS_DENIED_ERROR = Pattern.compile("ERROR (1044|1142|1143|1227) ");

    private ExternalProgram program(String name) {
        // A my.cnf might say 'force', and so go on after an error.
        return connecting(server.program(name, "")
                .and("--no-defaults", "--default-character-set=utf8mb4", "--max-allowed-packet=1G"));
    }

    /** Adds what a client program needs to reach the server and to log in. */
    ExternalProgram connecting(ExternalProgram program) {
        for (String key : List.of("host", "port", "socket")) {
            program = program.and(server.get(key).map(value -> "--" + key + "=" + value).stream()
                    .toList());
        }
        if (server.get("ca").isPresent()) {
            program = program.and(
                    "--ssl-ca=" + server.get("ca").get(),
                    isMySql ? "--ssl-mode=VERIFY_IDENTITY" : "--ssl-verify-server-cert");
        }
        if (!tempUser.isEmpty()) {
            return program.and("--user=" + tempUser)
                    .withEnv("MYSQL_PWD", password)
                    .runAs(DatabaseConnectionConfig.userIfRoot("nobody"));
        }
        program = program.and(
                server.get("user").map(user -> "--user=" + user).stream().toList());
        return server.get("password").isPresent()
                ? program.withEnv("MYSQL_PWD", server.get("password").get())
                : program;
    }

    /** Returns the dump command. Callers append the database name last, after {@code --}. */
    ExternalProgram dumpCommand() {
        return program(isMySql ? "mysqldump" : "mariadb-dump")
                .and(
                        "--skip-dump-date",
                        "--no-tablespaces",
                        isMySql ? "--loose-set-gtid-purged=OFF" : "--loose-dump-history");
    }

    /** Returns the client command. It ignores {@code system}, {@code source} and {@code tee}, and never sends local files. */
    ExternalProgram client(String database) {
        return program(isMySql ? "mysql" : "mariadb")
                .filteringErrors(MariaDbErrorFilter::new)
                .and(
                        "--batch",
                        "--binary-mode",
                        "--local-infile=0",
                        "--skip-reconnect",
                        "--skip-column-names",
                        "--comments")
                .and(isMySql ? List.of() : List.of("--loose-skip-print-query-on-error"))
                .and(database.isEmpty() ? List.of() : List.of("--database=" + database));
    }

    /** Runs statements in a database (none if the name is empty) and returns tab-separated rows. */
    String sql(JobMonitor monitor, String database, String statements) throws IOException {
        return client(database).runForText(monitor, statements + ";\n");
    }

    /** Runs statements without a default database. */
    String sql(JobMonitor monitor, String statements) throws IOException {
        return sql(monitor, "", statements);
    }

    /** Runs a query and decodes its columns, which must all be {@code HEX(...)} so that any name survives. */
    List<List<String>> queryRows(JobMonitor monitor, String database, String query) throws IOException {
        List<List<String>> rows = new ArrayList<>();
        String answer = sql(monitor, database, query);
        if (answer.lines().count() > MAX_ROWS) {
            throw new JobFailed("Database %s has more than %d columns, views or events, which exceeds the agent's limit"
                    .formatted(database, MAX_ROWS));
        }
        for (String line : answer.lines().toList()) {
            List<String> row = new ArrayList<>();
            for (String hex : line.split("\t", -1)) {
                row.add(decodeHex(hex));
            }
            rows.add(row);
        }
        return rows;
    }

    /**
     * Rejects invalid UTF-8, which the server allows in names: with a replacement character, a statement would name another
     * object.
     */
    private static String decodeHex(String hex) throws JobFailed {
        byte[] bytes = HexFormat.of().parseHex(hex);
        String text = new String(bytes, UTF_8);
        if (!Arrays.equals(bytes, text.getBytes(UTF_8))) {
            throw new JobFailed("The server has a name that is not UTF-8, which Holdfast does not support: "
                    + LogSanitizer.of(text, 200));
        }
        return text;
    }

    /** Like {@link #queryRows}, for a single column. */
    List<String> queryNames(JobMonitor monitor, String database, String query) throws IOException {
        return queryRows(monitor, database, query).stream().map(List::getFirst).toList();
    }

    List<String> userDatabases(JobMonitor monitor) throws IOException {
        return queryNames(monitor, "", "SELECT HEX(schema_name) FROM information_schema.schemata").stream()
                .filter(name -> !SYSTEM_DATABASES.contains(name))
                .toList();
    }

    /** The tables and sequences of a database, damaged ones included. */
    List<String> tables(JobMonitor monitor, String database) throws IOException {
        return queryNames(
                monitor,
                database,
                "SELECT HEX(table_name) FROM information_schema.tables WHERE table_schema = DATABASE() AND table_type <> 'VIEW'");
    }

    String collation(JobMonitor monitor, String database) throws IOException {
        return sql(monitor, database, "SELECT @@collation_database");
    }

    /** Like {@link #sql}, but returns empty, without logging, if the user lacks a privilege. */
    Optional<String> sqlIfPermitted(String statement) throws IOException {
        JobMonitor quiet = new JobMonitor((_, _, _) -> {});
        quiet.allowSilence(Duration.ofMinutes(5));
        try {
            return Optional.of(sql(quiet, statement));
        } catch (JobFailed e) {
            if (ACCESS_DENIED_ERROR.matcher(String.valueOf(e.getMessage())).find()) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /** Returns the quoted accounts with SELECT and EXECUTE on a database; none if this user cannot read the grants. */
    List<String> readerAccounts(JobMonitor monitor, String database) throws IOException {
        String query = """
                SELECT DISTINCT HEX(CONCAT(user, '@', host)) FROM mysql.db d JOIN mysql.user USING (user, host)
                WHERE d.select_priv = 'Y' AND d.execute_priv = 'Y' AND user NOT IN ('', 'PUBLIC') AND _utf8 x'%s' LIKE d.db\
                """.formatted(HexFormat.of().formatHex(database.getBytes(UTF_8)));
        return sqlIfPermitted(query).isEmpty()
                ? List.of()
                : queryNames(monitor, "", query).stream()
                        .map(MariaDbClientRunner::quotedAccount)
                        .toList();
    }

    /** Escapes a database name that Holdfast generated, for use as a GRANT pattern. */
    static String grantPattern(String database) {
        return quoteIdentifier(database).replace("_", "\\_");
    }

    String tempAccount() {
        return "'%s'@'%s'"
                .formatted(
                        tempUser,
                        server.get("host")
                                        .filter(host -> !host.equals("localhost"))
                                        .isPresent()
                                ? "%"
                                : "localhost");
    }

    /** Returns a runner for a temporary user with a new password. {@link #createUser} creates the account. */
    MariaDbClientRunner asUser(String user) {
        return new MariaDbClientRunner(server, isMySql, user, RestoreUndoLog.randomPassword());
    }

    /** Creates a user with all privileges on one database only. */
    void createUser(MariaDbClientRunner user, String database, JobMonitor monitor) throws IOException {
        sql(
                monitor,
                "CREATE USER %s IDENTIFIED BY '%s'; GRANT ALL ON %s.* TO %s"
                        .formatted(user.tempAccount(), user.password(), grantPattern(database), user.tempAccount()));
    }

    static String quoteIdentifier(String name) {
        return '`' + name.replace("`", "``") + '`';
    }

    /** The reverse of {@link #quoteIdentifier}, also for ANSI quotes. A bare name stays. */
    static String unquoteIdentifier(String name) {
        String quote = name.substring(0, 1);
        return "`\"".contains(quote) ? name.substring(1, name.length() - 1).replace(quote + quote, quote) : name;
    }

    /** Quotes {@code user@host} for a statement. A role has no host. */
    static String quotedAccount(String account) {
        int at = account.lastIndexOf('@');
        String host = account.substring(at + 1);
        return quoteIdentifier(account.substring(0, at)) + (host.isEmpty() ? "" : "@" + quoteIdentifier(host));
    }

    /** Omits the password. */
    @Override
    public String toString() {
        return server.file().toString();
    }
}
