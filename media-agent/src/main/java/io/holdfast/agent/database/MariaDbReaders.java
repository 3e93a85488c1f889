package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.Dump;
import java.io.IOException;

/**
 * Who reads a database for its dump. MariaDB calls the functions of a view as soon as somebody asks for its columns, and in his
 * session. So where a stranger may have written them, two users are made for one dump. Closing drops them.
 *
 * @param ofTables has rights in that database alone, and is the only one who opens views
 * @param ofRoutines can read all routines of the server, as MariaDB knows no lesser right, and sees no table or view
 */
record MariaDbReaders(MariaDb ofTables, MariaDb ofRoutines, Restoring.Step end, JobMonitor monitor)
        implements AutoCloseable {

    /** The configured user, for a database that no stranger has written. */
    static MariaDbReaders own(MariaDb server, JobMonitor monitor) {
        return new MariaDbReaders(server, server, _ -> {}, monitor);
    }

    /** Makes the users. */
    static MariaDbReaders confined(MariaDb server, String database, Dump dump) throws IOException {
        MariaDb tables = server.as(Restoring.name("reader", dump.job()));
        MariaDb routines = server.as(Restoring.name("routines", dump.job()));
        String both = tables.account() + ", " + routines.account();
        Restoring.Step drop = monitor -> server.sql(monitor, "", "DROP USER IF EXISTS " + both);
        MariaDbReaders readers = new MariaDbReaders(tables, routines, drop, dump.monitor());
        try {
            drop.run(dump.monitor()); // left by this very job, if its agent was killed
            server.admit(
                    tables,
                    "SELECT, SHOW VIEW, TRIGGER, EVENT, LOCK TABLES, EXECUTE",
                    database,
                    dump.monitor());
            server.admit(routines, "EXECUTE", database, dump.monitor());
            server.sql(
                    dump.monitor(),
                    "",
                    "/*M! GRANT SELECT ON mysql.proc TO %1$s */; /*!80020 GRANT SHOW_ROUTINE ON *.* TO %1$s */"
                            .formatted(routines.account()));
        } catch (IOException | RuntimeException e) {
            readers.close();
            throw e;
        }
        return readers;
    }

    @Override
    public void close() {
        try {
            end.run(Restoring.lasting(monitor));
        } catch (IOException e) {
            monitor.warn(
                    "Users %s and %s may be left behind; drop them: %s"
                            .formatted(ofTables.account(), ofRoutines.account(), e.getMessage()));
        }
    }
}
