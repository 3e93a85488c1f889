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
 * @param guest a user to log in as instead of the configured one; empty for none
 * @param password of that user
 */
record MariaDbClientRunner(
        DatabaseConnectionConfig server, boolean isMySql, String guest, String password) {
    /** The databases that every server has. */
    static final List<String> OF_THE_SERVER =
            List.of("mysql", "sys", "information_schema", "performance_schema");

    /** A short row takes twenty times its bytes in memory. */
    private static final int MOST_ROWS = 250_000;

    private static final Pattern DENIED = Pattern.compile("ERROR (1044|1142|1143|1227) ");

    private ExternalProgram program(String name) {
        // A my.cnf might say 'force', and so go on after an error.
        ExternalProgram program =
                server.program(name, "")
                        .and(
                                "--no-defaults",
                                "--default-character-set=utf8mb4",
                                "--max-allowed-packet=1G");
        for (String key : List.of("host", "port", "socket")) {
            program =
                    program.and(
                            server.get(key).map(value -> "--" + key + "=" + value).stream()
                                    .toList());
        }
        if (server.get("ca").isPresent()) {
            program =
                    program.and(
                            "--ssl-ca=" + server.get("ca").get(),
                            isMySql ? "--ssl-mode=VERIFY_IDENTITY" : "--ssl-verify-server-cert");
        }
        if (!guest.isEmpty()) {
            return program.and("--user=" + guest)
                    .with("MYSQL_PWD", password)
                    .as(DatabaseConnectionConfig.ifRoot("nobody"));
        }
        program = program.and(server.get("user").map(user -> "--user=" + user).stream().toList());
        return server.get("password").isPresent()
                ? program.with("MYSQL_PWD", server.get("password").get())
                : program;
    }

    /** Writes statements that make a database again. Its name comes last, after {@code --}. */
    ExternalProgram dumper() {
        return program(isMySql ? "mysqldump" : "mariadb-dump")
                .and(
                        "--skip-dump-date",
                        "--no-tablespaces",
                        isMySql ? "--loose-set-gtid-purged=OFF" : "--loose-dump-history");
    }

    /** Reads statements. In binary mode it obeys no {@code system}, {@code source} or {@code tee}, and it sends no file. */
    ExternalProgram client(String database) {
        return program(isMySql ? "mysql" : "mariadb")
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

    /** Runs statements in a database, or in none for an empty name. Answers rows whose columns are parted by tabs. */
    String sql(JobMonitor monitor, String database, String statements) throws IOException {
        return client(database).text(monitor, statements + ";\n");
    }

    /** The rows of a query whose columns are all {@code HEX(...)}, and so may be any names. */
    List<List<String>> rows(JobMonitor monitor, String database, String query) throws IOException {
        List<List<String>> rows = new ArrayList<>();
        String answer = sql(monitor, database, query);
        if (answer.lines().count() > MOST_ROWS) {
            throw new JobFailed(
                    "Database %s has more than %d columns, views or events, which exceeds the agent's limit"
                            .formatted(database, MOST_ROWS));
        }
        for (String line : answer.lines().toList()) {
            List<String> row = new ArrayList<>();
            for (String hex : line.split("\t", -1)) {
                row.add(text(hex));
            }
            rows.add(row);
        }
        return rows;
    }

    /** The server takes names that are no text. With a sign in their place, a statement would name something else. */
    private static String text(String hex) throws JobFailed {
        byte[] bytes = HexFormat.of().parseHex(hex);
        String text = new String(bytes, UTF_8);
        if (!Arrays.equals(bytes, text.getBytes(UTF_8))) {
            throw new JobFailed(
                    "The server has a name that is not UTF-8, which Holdfast does not support: "
                            + LogSanitizer.of(text, 200));
        }
        return text;
    }

    /** The same of one column. */
    List<String> names(JobMonitor monitor, String database, String query) throws IOException {
        return rows(monitor, database, query).stream().map(List::getFirst).toList();
    }

    /** All but its own. */
    List<String> databases(JobMonitor monitor) throws IOException {
        return names(monitor, "", "SELECT HEX(schema_name) FROM information_schema.schemata")
                .stream()
                .filter(name -> !OF_THE_SERVER.contains(name))
                .toList();
    }

    /** The tables and sequences of a database, damaged ones included. */
    List<String> tables(JobMonitor monitor, String database) throws IOException {
        return names(
                monitor,
                database,
                "SELECT HEX(table_name) FROM information_schema.tables WHERE table_schema = DATABASE() AND table_type <> 'VIEW'");
    }

    String collation(JobMonitor monitor, String database) throws IOException {
        return sql(monitor, database, "SELECT @@collation_database");
    }

    /** As {@link #sql}; empty, and nothing in the job's log, where the user lacks a privilege for it. */
    Optional<String> ifPermitted(String statement) throws IOException {
        JobMonitor quiet = new JobMonitor((_, _, _) -> {});
        quiet.allowSilence(Duration.ofMinutes(5));
        try {
            return Optional.of(sql(quiet, "", statement));
        } catch (JobFailed e) {
            if (DENIED.matcher(String.valueOf(e.getMessage())).find()) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /** The quoted accounts with SELECT and EXECUTE on a database; none where this user may not ask. */
    List<String> readers(JobMonitor monitor, String database) throws IOException {
        String query =
                """
                SELECT DISTINCT HEX(CONCAT(user, '@', host)) FROM mysql.db d JOIN mysql.user USING (user, host)
                WHERE d.select_priv = 'Y' AND d.execute_priv = 'Y' AND user NOT IN ('', 'PUBLIC') AND _utf8 x'%s' LIKE d.db\
                """
                        .formatted(HexFormat.of().formatHex(database.getBytes(UTF_8)));
        return ifPermitted(query).isEmpty()
                ? List.of()
                : names(monitor, "", query).stream()
                        .map(MariaDbClientRunner::quotedAccount)
                        .toList();
    }

    /** A name of Holdfast's own, as the pattern of a grant. */
    static String inGrant(String database) {
        return quoted(database).replace("_", "\\_");
    }

    /** The guest's account, as statements name it. */
    String account() {
        return "'%s'@'%s'"
                .formatted(
                        guest,
                        server.get("host").filter(host -> !host.equals("localhost")).isPresent()
                                ? "%"
                                : "localhost");
    }

    /** The server as a user reaches it who is yet to be {@linkplain #admit admitted}. */
    MariaDbClientRunner as(String user) {
        return new MariaDbClientRunner(server, isMySql, user, RestoreUndoLog.password());
    }

    /** Makes a user who has all rights in one database, and no others. */
    void admit(MariaDbClientRunner user, String database, JobMonitor monitor) throws IOException {
        sql(
                monitor,
                "",
                "CREATE USER %s IDENTIFIED BY '%s'; GRANT ALL ON %s.* TO %s"
                        .formatted(
                                user.account(),
                                user.password(),
                                inGrant(database),
                                user.account()));
    }

    /** A name in a statement. */
    static String quoted(String name) {
        return '`' + name.replace("`", "``") + '`';
    }

    /** The reverse of {@link #quoted}, also for ANSI quotes. A bare name stays. */
    static String unquoted(String name) {
        String quote = name.substring(0, 1);
        return "`\"".contains(quote)
                ? name.substring(1, name.length() - 1).replace(quote + quote, quote)
                : name;
    }

    /** {@code user@host} in a statement. A role has no host. */
    static String quotedAccount(String account) {
        int at = account.lastIndexOf('@');
        String host = account.substring(at + 1);
        return quoted(account.substring(0, at)) + (host.isEmpty() ? "" : "@" + quoted(host));
    }

    /** Without the password. */
    @Override
    public String toString() {
        return server.file().toString();
    }
}
