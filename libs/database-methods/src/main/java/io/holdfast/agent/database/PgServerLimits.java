package io.holdfast.agent.database;

import java.util.ArrayList;
import java.util.List;

/** The settings that a server needs to keep the prepared transactions and commit timestamps of a restored folder. */
record PgServerLimits(int connections, int preparedTransactions, int locksPerTransaction, boolean commitTimestamps) {
    static final PgServerLimits DEFAULTS = new PgServerLimits(100, 0, 64, false);

    /** The reverse of {@link #text}. */
    static PgServerLimits parse(String text) {
        String[] fields = text.split(",", -1);
        return new PgServerLimits(
                Integer.parseInt(fields[0]),
                Integer.parseInt(fields[1]),
                Integer.parseInt(fields[2]),
                Boolean.parseBoolean(fields[3]));
    }

    String text() {
        return connections + "," + preparedTransactions + "," + locksPerTransaction + "," + commitTimestamps;
    }

    PgServerLimits max(PgServerLimits other) {
        return new PgServerLimits(
                Math.max(connections, other.connections),
                Math.max(preparedTransactions, other.preparedTransactions),
                Math.max(locksPerTransaction, other.locksPerTransaction),
                commitTimestamps || other.commitTimestamps);
    }

    /** Lines of the form {@code name=value}; none where the defaults will do. */
    List<String> settings() {
        List<String> settings = new ArrayList<>();
        if (preparedTransactions > 0) {
            // These settings size the lock table, which must hold the prepared transactions' locks.
            settings.add("max_prepared_transactions=" + preparedTransactions);
            settings.add("max_locks_per_transaction=" + locksPerTransaction);
            settings.add("max_connections=" + connections);
        }
        if (commitTimestamps) {
            settings.add("track_commit_timestamp=on");
        }
        return settings;
    }
}
