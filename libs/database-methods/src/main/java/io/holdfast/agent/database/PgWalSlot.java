package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import java.io.IOException;
import java.util.UUID;

/**
 * The replication slot that keeps a server's WAL until it is stored. It is created only where the server limits its slots, because
 * nothing else protects the database's disk while the agent is down.
 *
 * @param limitBytes the server's {@code max_slot_wal_keep_size}
 * @param exists false also if the server has invalidated it
 */
record PgWalSlot(String name, long limitBytes, boolean exists) {
    private static final String SET_LIMIT_SQL =
            "ALTER SYSTEM SET max_slot_wal_keep_size = '10GB'; SELECT pg_reload_conf();";

    /** The client's slot. @throws JobFailed if this server cannot ship its WAL */
    static PgWalSlot forClient(PgClientRunner postgres, UUID client, JobMonitor monitor) throws IOException {
        if (!postgres.version().atLeast(13) || postgres.isStandby(monitor)) {
            throw new JobFailed("WAL is shipped only from a primary of PostgreSQL 13 or later");
        }
        String name = "holdfast_wal_" + client.toString().substring(24);
        String[] columns = postgres.sql(
                        monitor,
                        ("SELECT setting, pg_has_role('pg_read_all_stats', 'usage'), (SELECT count(*) FROM pg_replication_slots WHERE slot_name = '%s'"
                                        + " AND restart_lsn IS NOT NULL AND wal_status <> 'lost') FROM pg_settings WHERE name = 'max_slot_wal_keep_size'")
                                .formatted(name))
                .split("\\|", -1);
        long megabytes = Long.parseLong(columns[0]);
        boolean exists = columns[2].equals("1");
        if (!columns[1].equals("t")) {
            throw new JobFailed("The database account cannot see how much WAL has arrived. Grant it pg_read_all_stats");
        }
        if (megabytes < 0) {
            String why =
                    "The server does not limit its replication slots, so one could fill its disk. Set a limit that the disk can spare: "
                            + SET_LIMIT_SQL;
            if (!exists) {
                throw new JobFailed(why);
            }
            monitor.warn(why); // failing would let the slot grow
        }
        return new PgWalSlot(name, megabytes < 0 ? Long.MAX_VALUE : megabytes << 20, exists);
    }

    void createIfAbsent(PgClientRunner postgres, JobMonitor monitor) throws IOException {
        if (!exists) {
            postgres.sql(monitor, renewSql());
            monitor.say(
                    "wal",
                    "the new slot %s keeps up to %d MB of WAL on the database's disk until it is stored"
                            .formatted(name, limitBytes >> 20));
        }
    }

    /** Whether the slot retains the segment that contains the position. */
    boolean retains(PgWalRange wal, long position, PgClientRunner postgres, JobMonitor monitor) throws IOException {
        return postgres.sql(
                        monitor,
                        "SELECT restart_lsn < '%s' FROM pg_replication_slots WHERE slot_name = '%s' AND wal_status <> 'lost'"
                                .formatted(PgWalRange.formatLsn(wal.segmentEnd(position)), name))
                .equals("t");
    }

    /** Returns SQL that creates the slot if it is missing or lost. It prints one line: 1 if it did, else 0. */
    String renewSql() {
        return withAdvisoryLock("""
                SELECT count(pg_drop_replication_slot(slot_name)) FROM pg_replication_slots WHERE slot_name = '%1$s' AND (restart_lsn IS NULL OR wal_status = 'lost') \\gset
                SELECT count(pg_create_physical_replication_slot('%1$s', true)) WHERE NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = '%1$s')\
                """.formatted(name));
    }

    /** Returns SQL that releases the WAL before a position. It prints one line. */
    String releaseSql(long position) {
        return withAdvisoryLock(
                "SELECT count(pg_replication_slot_advance(slot_name, '%1$s')) FROM pg_replication_slots WHERE slot_name = '%2$s' AND restart_lsn < '%1$s'"
                        .formatted(PgWalRange.formatLsn(position), name));
    }

    /** A base backup and a WAL job both maintain the slot, and PostgreSQL fails the second of two concurrent users. */
    private String withAdvisoryLock(String statements) {
        return "BEGIN; SELECT pg_advisory_xact_lock(hashtext('%s')) \\gset\n%s; COMMIT".formatted(name, statements);
    }
}
