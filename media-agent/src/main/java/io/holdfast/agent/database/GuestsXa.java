package io.holdfast.agent.database;

import static io.holdfast.agent.database.MariaDb.quoted;

import com.google.common.collect.Sets;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Ends the XA transactions that a stranger's dump has prepared and left: they outlive its session, and keep their locks.
 *
 * <p>MariaDB does not say whose a prepared transaction is, and that of an application must never be rolled back. But only the guest
 * can have locked its tables. So the new names are rolled back only when each new transaction without a session holds such a lock.
 */
final class GuestsXa {
    private static final String PART = "(X'\\p{XDigit}*+'|'[^'\\\\]*+')";
    private static final Pattern XID = Pattern.compile(PART + "(," + PART + ")?(,-?\\d++)?");

    /** The server renews its tables of locks only when nobody has read them for a tenth of a second. */
    private static final Duration PAUSE = Duration.ofMillis(200);

    private static final int MOST_PAUSES = 300;

    private static final String ORPHANS =
            "SELECT trx_id FROM information_schema.innodb_trx WHERE trx_mysql_thread_id = 0 AND trx_rows_modified > 0";
    private static final String TABLES =
            "SELECT HEX(table_name) FROM information_schema.tables WHERE table_schema = DATABASE() AND engine = 'InnoDB'";

    /** Only without autocommit is the engine asked, too. */
    private static final String LOCK = "SET autocommit = 0; LOCK TABLES ";

    private static final String IN_THE_WAY =
            "SELECT lock_trx_id FROM information_schema.innodb_locks WHERE INSTR(BINARY lock_table, CONCAT('`', DATABASE(), '`.')) = 1";

    private final MariaDb server;
    private final MariaDb guest;
    private final String database;
    private final Set<String> namesBefore;
    private final Set<String> orphansBefore;

    /** Notes what is prepared before the guest begins. */
    GuestsXa(MariaDb server, MariaDb guest, String database, JobMonitor monitor)
            throws IOException {
        this.server = server;
        this.guest = guest;
        this.database = database;
        this.namesBefore = names(monitor);
        this.orphansBefore = namesBefore.isEmpty() ? Set.of() : lines(monitor, ORPHANS);
    }

    /**
     * For a guest that is locked out.
     *
     * @return whether it had left some
     * @throws JobFailed when they are still there
     */
    boolean rollBack(JobMonitor monitor) throws IOException {
        if (newNames(monitor).isEmpty()) {
            return false;
        }
        Set<String> names = afterItsSessions(monitor);
        Set<String> its = lockingItsTables(newOrphans(monitor), monitor);
        if (its.isEmpty()) {
            return false;
        }
        if (its.containsAll(newOrphans(monitor))) {
            // A name that still has its session is refused, and so stays.
            each(names.stream().map(name -> "XA ROLLBACK " + name).toList(), monitor);
        }
        if (!Sets.intersection(its, newOrphans(monitor)).isEmpty()) {
            throw new JobFailed(
                    "The dump has left prepared XA transactions, which cannot be told from an application's. They are among: %.1000s."
                                    .formatted(String.join("; ", newNames(monitor)))
                            + " End those that no application knows with XA ROLLBACK, then drop database "
                            + database);
        }
        return true;
    }

    /** A session gives up its transaction only as it ends, and that takes a moment. */
    private Set<String> afterItsSessions(JobMonitor monitor) throws IOException {
        String sessions =
                "SELECT id FROM information_schema.processlist WHERE user = '"
                        + guest.guest()
                        + "'";
        for (int i = 0; i < MOST_PAUSES && !lines(monitor, sessions).isEmpty(); i++) {
            Logs.pause(PAUSE, monitor);
        }
        return newNames(monitor);
    }

    /** The server shows a lock only while somebody waits for it. So one session asks for each table, and another one watches. */
    private Set<String> lockingItsTables(Set<String> orphans, JobMonitor monitor)
            throws IOException {
        if (orphans.isEmpty()) {
            return orphans;
        }
        List<String> locks =
                server.names(monitor, database, TABLES).stream()
                        .map(table -> LOCK + quoted(table) + " WRITE WAIT 2")
                        .toList();
        FutureTask<Void> waiting =
                new FutureTask<>(() -> {
                    each(locks, monitor);
                    return null;
                });
        Thread.startVirtualThread(waiting);
        Set<String> seen = new HashSet<>();
        while (!waiting.isDone()) {
            Logs.pause(PAUSE, monitor);
            seen.addAll(lines(monitor, IN_THE_WAY));
        }
        return Sets.intersection(orphans, seen);
    }

    /** Goes on after a statement that fails. */
    private void each(List<String> statements, JobMonitor monitor) throws IOException {
        server.client(database)
                .and("--force")
                .text(monitor, String.join(";\n", statements) + ";\n");
    }

    private Set<String> newOrphans(JobMonitor monitor) throws IOException {
        Logs.pause(PAUSE, monitor);
        return Sets.difference(lines(monitor, ORPHANS), orphansBefore);
    }

    private Set<String> newNames(JobMonitor monitor) throws IOException {
        return Sets.difference(names(monitor), namesBefore);
    }

    /** As statements write them. MySQL has other words for all this, and is not asked. */
    private Set<String> names(JobMonitor monitor) throws IOException {
        if (server.isMySql()) {
            return Set.of();
        }
        return lines(monitor, "XA RECOVER FORMAT = 'SQL'").stream()
                .map(row -> row.substring(row.lastIndexOf('\t') + 1))
                .filter(XID.asMatchPredicate())
                .collect(Collectors.toSet());
    }

    private Set<String> lines(JobMonitor monitor, String query) throws IOException {
        return server.sql(monitor, database, query).lines().collect(Collectors.toSet());
    }
}
