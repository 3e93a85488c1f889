package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.DumpWriter;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Checks that a server's binary log covers all changes to a database. Replaying an incomplete one would restore stale data. */
final class BinlogCoverageCheck {
    private static final String POSITION_NOTE_KEY = "unlogged-replication";

    /** Returns a checksum of the server's replication position; {@link #NEVER_REPLICATED} if it has none. */
    private static final String REPLICA_POSITION_QUERY = "SELECT CRC32(@@gtid_slave_pos)";

    private static final String NEVER_REPLICATED = "0";

    /** Prints something on a running replica or a Galera node, and needs no privilege. */
    private static final String IS_REPLICATING_QUERY =
            "SHOW GLOBAL STATUS WHERE Variable_name = 'Slaves_running' AND Value <> '0'; SHOW GLOBAL VARIABLES WHERE Variable_name = 'wsrep_on' AND Value = 'ON'";

    private BinlogCoverageCheck() {}

    /** Returns why the binary log cannot restore the database; empty if it can. */
    static Optional<String> findProblem(MariaDbClientRunner server, String database, JobMonitor monitor)
            throws IOException {
        Optional<String> status = server.sqlIfPermitted("SHOW MASTER STATUS");
        if (status.isEmpty()) {
            return Optional.of("the backup user needs GRANT BINLOG MONITOR ON *.*");
        }
        List<String> columns = List.of(status.get().split("\t", -1));
        if (isFiltered(database, columns.get(2), columns.get(3))) {
            return Optional.of("binlog_do_db or binlog_ignore_db leaves this database out of the binary log");
        }
        if (!logsReplication(server, monitor)
                && (!server.sql(monitor, IS_REPLICATING_QUERY).isEmpty()
                        || !server.sqlIfPermitted("SHOW ALL SLAVES STATUS")
                                .orElse("")
                                .isEmpty())) {
            return Optional.of(
                    "this replica or Galera node does not log the changes that it applies. Start it with log_slave_updates");
        }
        return database.contains("->") || database.startsWith(" ")
                ? Optional.of("mariadb-binlog cannot rewrite this database's name")
                : Optional.empty();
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
