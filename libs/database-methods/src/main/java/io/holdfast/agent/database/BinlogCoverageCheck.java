package io.holdfast.agent.database;

import com.google.common.io.ByteStreams;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.standard.Letters;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Checks that a server's binary log covers all changes to a database. Replaying an incomplete one would restore stale data. */
final class BinlogCoverageCheck {
    private static final String POSITION_NOTE_KEY = "unlogged-replication";

    /** Returns a checksum of the server's replication position; {@link #NEVER_REPLICATED} if it has none. */
    private static final String REPLICA_POSITION_QUERY = "SELECT CRC32(@@gtid_slave_pos)";

    private static final String NEVER_REPLICATED = "0";

    /** Prints something on a running replica or a Galera node, and needs no privilege. */
    private static final String IS_REPLICATING_QUERY =
            "SHOW GLOBAL STATUS WHERE Variable_name = 'Slaves_running' AND Value <> '0'; SHOW GLOBAL VARIABLES WHERE Variable_name = 'wsrep_on' AND Value = 'ON'";

    private static final List<String> MARIADB_SETTINGS =
            List.of("log_bin = ON", "binlog_format = ROW", "encrypt_binlog = OFF");

    private static final List<String> MYSQL_SETTINGS = List.of(
            "log_bin = ON",
            "binlog_format = ROW",
            "binlog_encryption = OFF",
            "binlog_transaction_compression = OFF",
            "log_replica_updates = ON",
            "log_slave_updates = ON");

    private static final String FOREIGN_CASCADE_QUERY = """
            SELECT HEX(table_name) FROM information_schema.referential_constraints
            WHERE HEX(constraint_schema) = '<hex>' AND HEX(unique_constraint_schema) <> '<hex>'
            AND CONCAT(update_rule, delete_rule) RLIKE 'CASCADE|SET' LIMIT 1\
            """;

    private static final String SEQUENCE_DEFAULT_QUERY = """
            SELECT HEX(table_name) FROM information_schema.columns
            WHERE table_schema = _utf8mb4 x'<hex>' AND LOCATE('nextval(', column_default) LIMIT 1\
            """;

    private BinlogCoverageCheck() {}

    /** Notices that a server has applied changes as a replica without logging them. */
    interface ReplicaWatch {
        boolean hasUnloggedChanges(BinlogSession session) throws IOException;
    }

    /** Like {@link #requireNoGap}, for each moment after a dump. */
    static ReplicaWatch watchReplica(MariaDbClientRunner server, StoredDump dump) throws IOException {
        Optional<String> dumped = dump.note(POSITION_NOTE_KEY);
        if (server.isMySql() || (dumped.isEmpty() && logsReplication(server, dump.monitor()))) {
            return _ -> false;
        }
        return session -> !session.query(REPLICA_POSITION_QUERY).equals(List.of(dumped.orElse(NEVER_REPLICATED)));
    }

    /** Returns the server's global variables that concern its binary log. Each kind and version lacks some. */
    static Map<String, String> settings(MariaDbClientRunner server, JobMonitor monitor) throws IOException {
        return server.sql(
                        monitor,
                        "SHOW GLOBAL VARIABLES WHERE Variable_name RLIKE 'binlog|^log_(bin|.*_updates)|^version$|^lower_case_table'")
                .lines()
                .map(line -> line.split("\t", 2))
                .collect(Collectors.toMap(row -> row[0], row -> row[1]));
    }

    /** Returns why the binary log cannot restore the database, and what to set; empty if it can. */
    static Optional<String> findProblem(
            MariaDbClientRunner server, Map<String, String> settings, String database, JobMonitor monitor)
            throws IOException {
        String version = settings.getOrDefault("version", "");
        if (version.contains("MariaDB") == server.isMySql()) {
            return Optional.of(
                    "this server needs the source " + (server.isMySql() ? "mariadb://" : "mysql://") + database);
        }
        Optional<String> unset = findUnset(settings, server.isMySql() ? MYSQL_SETTINGS : MARIADB_SETTINGS);
        if (unset.isPresent()) {
            return unset;
        }
        boolean hasNewNames = server.isMySql() && !version.matches("(5|8\\.[01])\\..*");
        Optional<String> status = server.sqlIfPermitted(hasNewNames ? "SHOW BINARY LOG STATUS" : "SHOW MASTER STATUS");
        if (status.isEmpty()) {
            return Optional.of("the backup user needs GRANT %s ON *.*"
                    .formatted(server.isMySql() ? "RELOAD, REPLICATION CLIENT, REPLICATION SLAVE" : "BINLOG MONITOR"));
        }
        List<String> columns = List.of(status.get().split("\t", -1));
        if (isFiltered(database, columns.get(2), columns.get(3))) {
            return Optional.of(
                    "binlog_do_db or binlog_ignore_db leaves this database out of the binary log. Remove that setting");
        }
        if (server.isMySql()) {
            if (!MariaDbVisibilityCheck.of(server, database, monitor).grants().hasGlobal("RELOAD", database)) {
                return Optional.of("the backup user needs GRANT RELOAD ON *.*");
            }
        } else if (!logsReplication(server, monitor)
                && (!server.sql(monitor, IS_REPLICATING_QUERY).isEmpty()
                        || !server.sqlIfPermitted("SHOW ALL SLAVES STATUS")
                                .orElse("")
                                .isEmpty())) {
            return Optional.of(
                    "this replica or Galera node does not log the changes that it applies. Start it with log_slave_updates");
        }
        return database.contains("->") || database.startsWith(" ")
                ? Optional.of("the log's decoder cannot rewrite this database's name")
                : Optional.empty();
    }

    static boolean isSwitchedOff(MariaDbClientRunner server) {
        return server.server().get("logs").filter("no"::equals).isPresent();
    }

    /** Like {@link #findProblem}, for continuous protection, which streams the log and must miss no change unnoticed. */
    static Optional<String> findProblemToFollow(MariaDbClientRunner server, String database, JobMonitor monitor)
            throws IOException {
        if (isSwitchedOff(server)) {
            return Optional.of("its binary log is not used. Remove 'logs = no' from "
                    + server.server().file());
        }
        Map<String, String> settings = settings(server, monitor);
        Optional<String> problem = findProblem(server, settings, database, monitor);
        if (problem.isPresent()) {
            return problem;
        }
        if (!MariaDbVisibilityCheck.of(server, database, monitor).grants().hasGlobal("REPLICATION SLAVE", database)) {
            return Optional.of("the backup user needs GRANT REPLICATION SLAVE ON *.*");
        }
        if (!settings.getOrDefault("lower_case_table_names", "0").equals("0")
                && !Letters.lower(database).equals(database)) {
            return Optional.of(
                    "the server logs its name as %s. Write it so in the source".formatted(Letters.lower(database)));
        }
        return findUnloggedChanges(server, database, monitor)
                .or(() -> findUnset(settings, List.of("binlog_alter_two_phase = OFF")));
    }

    /** Returns what in a database's schema changes it without a trace in the log, so that a replay would give other data. */
    static Optional<String> findUnloggedChanges(MariaDbClientRunner server, String database, JobMonitor monitor)
            throws IOException {
        String hexName = HexFormat.of().withUpperCase().formatHex(database.getBytes(StandardCharsets.UTF_8));
        List<String> numbered = server.isMySql()
                ? List.of()
                : server.queryNames(monitor, "", SEQUENCE_DEFAULT_QUERY.replace("<hex>", hexName));
        if (!numbered.isEmpty()) {
            return Optional.of(sequenceProblem(numbered.getFirst()));
        }
        return server.queryNames(monitor, "", FOREIGN_CASCADE_QUERY.replace("<hex>", hexName)).stream()
                .findFirst()
                .map(BinlogCoverageCheck::cascadeProblem);
    }

    /** Like the other {@code findUnloggedChanges}, for a schema that only a MariaDB dump has. Reads and closes the stream. */
    static Optional<String> findUnloggedChanges(InputStream dump) throws IOException {
        TableScanner scanner = new TableScanner();
        try (InputStream lines = new LineFilterStream(dump, scanner)) {
            ByteStreams.exhaust(lines);
        }
        return scanner.problem;
    }

    /** A dump has each column and each constraint of a table on an indented line. */
    private static final class TableScanner implements LineFilterStream.Filter {
        private static final String CREATE = "CREATE TABLE ";
        private static final Pattern QUOTED = Pattern.compile("`[^`]*+`|\"[^\"]*+\"|'(?:[^'\\\\]++|\\\\.)*+'");
        private static final Pattern FOREIGN_CASCADE =
                Pattern.compile(" REFERENCES \\S+\\.\\S+ .* ON (DELETE|UPDATE) (CASCADE|SET)");

        private Optional<String> table = Optional.empty();
        private Optional<String> problem = Optional.empty();
        private boolean inStoredCode;

        @Override
        public String apply(String part, boolean startsLine) {
            if (!startsLine || problem.isPresent()) {
                return "";
            }
            if (part.startsWith("DELIMITER ")) {
                inStoredCode = !part.strip().equals("DELIMITER ;");
            } else if (!inStoredCode && part.startsWith(CREATE)) {
                String name = part.substring(CREATE.length()).replaceFirst(" \\(\\s*$", "");
                table = Optional.of(MariaDbClientRunner.unquoteIdentifier(LineFilterStream.fromRaw(name)));
            } else if (part.startsWith(")")) {
                table = Optional.empty();
            } else if (table.isPresent()) {
                String words = QUOTED.matcher(part).replaceAll("_");
                if (words.contains("nextval(")) {
                    problem = table.map(BinlogCoverageCheck::sequenceProblem);
                } else if (FOREIGN_CASCADE.matcher(words).find()) {
                    problem = table.map(BinlogCoverageCheck::cascadeProblem);
                }
            }
            return "";
        }
    }

    private static String sequenceProblem(String table) {
        return "table %s has a DEFAULT NEXTVAL, whose advance MariaDB does not always log. Call NEXTVAL in the INSERT or a trigger, or use AUTO_INCREMENT"
                .formatted(table);
    }

    private static String cascadeProblem(String table) {
        return "a foreign key of table %s cascades from another database, which the binary log does not show. Make it RESTRICT"
                .formatted(table);
    }

    private static Optional<String> findUnset(Map<String, String> settings, List<String> required) {
        List<String> unset = required.stream()
                .filter(line -> {
                    String[] sides = line.split(" = ", -1);
                    return !settings.getOrDefault(sides[0], sides[1]).equals(sides[1]);
                })
                // log_bin takes the name of the files.
                .map(line -> line.replace("log_bin = ON", "log_bin = binlog"))
                .toList();
        return unset.isEmpty()
                ? Optional.empty()
                : Optional.of("the server lacks a setting. Add to [mysqld] in its configuration, and restart it: "
                        + String.join(", ", unset));
    }

    /** The server ignores {@code ignoreDb} if {@code doDb} has an entry. */
    static boolean isFiltered(String database, String doDb, String ignoreDb) {
        return doDb.isEmpty() == ("," + (doDb.isEmpty() ? ignoreDb : doDb) + ",").contains("," + database + ",");
    }

    private static boolean logsReplication(MariaDbClientRunner server, JobMonitor monitor) throws IOException {
        return server.sql(monitor, "SELECT @@log_slave_updates").equals("1");
    }

    /** Must be called before the dump begins. The next backup compares the position in {@link #requireNoGap}. */
    static void recordReplicaPosition(MariaDbClientRunner server, DumpWriter dump) throws IOException {
        if (!logsReplication(server, dump.monitor())) {
            dump.addNote(POSITION_NOTE_KEY, server.sql(dump.monitor(), REPLICA_POSITION_QUERY));
        }
    }

    /** Finds replication that ran only between two backups, as on a replica that is stopped for each. */
    static void requireNoGap(MariaDbClientRunner server, DumpWriter dump) throws IOException {
        Optional<String> previous = dump.previousDump().flatMap(before -> before.note(POSITION_NOTE_KEY));
        if ((previous.isPresent() || !logsReplication(server, dump.monitor()))
                && !previous.orElse(NEVER_REPLICATED).equals(server.sql(dump.monitor(), REPLICA_POSITION_QUERY))) {
            throw new JobFailed("the server has applied changes as a replica without log_slave_updates");
        }
    }
}
