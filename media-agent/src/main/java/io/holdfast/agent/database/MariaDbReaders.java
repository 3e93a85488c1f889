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

    /** The most that MariaDB takes. */
    private static final long MOST_SECONDS = 31_536_000;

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
                    "/*M! GRANT SELECT ON mysql.proc TO %1$s */; /*!80020 GRANT SHOW_ROUTINE ON *.* TO %1$s */; /*M! ALTER USER %2$s WITH MAX_STATEMENT_TIME %3$d */"
                            .formatted(
                                    routines.account(),
                                    tables.account(),
                                    mostSeconds(dump.monitor())));
        } catch (IOException | RuntimeException e) {
            readers.close();
            throw e;
        }
        return readers;
    }

    /**
     * How long the server works on a question about definitions. It must end that itself: a view's function outlives its client,
     * and under another user's name.
     */
    static long mostSeconds(JobMonitor monitor) {
        return Math.min(monitor.silence().toSeconds(), MOST_SECONDS);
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
