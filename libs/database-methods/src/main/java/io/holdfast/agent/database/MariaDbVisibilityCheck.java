package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StoredDump;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Checks what the backup user can see of a database. The server hides tables, triggers and routines from a user who lacks privileges, and
 * the dump program then succeeds without them. Any other missing privilege fails it.
 *
 * @param account the user, quoted for SQL
 * @param onMariaDb whether the server is MariaDB, whichever programs reach it
 * @param hasAccounts false while the server runs with {@code --skip-grant-tables}
 */
record MariaDbVisibilityCheck(
        String account, boolean onMariaDb, boolean hasAccounts, String database, MariaDbGrants grants) {
    static final String TABLES = "tables";
    static final String TRIGGERS = "triggers";
    static final String ROUTINES = "routines";

    private static final String HIDDEN_KINDS_KEY = "may-lack";

    static MariaDbVisibilityCheck of(MariaDbClientRunner server, String database, JobMonitor monitor)
            throws IOException {
        List<String> session = server.queryRows(monitor, "", "SELECT HEX(CURRENT_USER()), HEX(VERSION())")
                .getFirst();
        String user = session.getFirst();
        boolean skipsGrants = user.startsWith("skip-grants user@") || user.equals("@");
        String shown = skipsGrants
                ? "GRANT ALL PRIVILEGES ON *.* TO anybody"
                : server.client("")
                        .and("--raw")
                        .runForText(monitor, "SET sql_mode = '', sql_quote_show_create = 1; SHOW GRANTS;\n");
        return new MariaDbVisibilityCheck(
                MariaDbClientRunner.quotedAccount(user),
                session.getLast().contains("MariaDB"),
                !skipsGrants,
                database,
                new MariaDbGrants(shown));
    }

    /** Warns of the kinds of objects that the dump may lack, and notes them for its restore. */
    void check(MariaDbClientRunner server, DumpWriter dump) throws IOException {
        List<String> hidden = new ArrayList<>();
        if (!grants.hasOnDatabase("SELECT", database)) {
            hidden.add(TABLES);
        }
        if (!grants.hasOnDatabase("TRIGGER", database)
                && !server.tables(dump.monitor(), database).stream()
                        .allMatch(table -> grants.hasOnTable("TRIGGER", database, table))) {
            hidden.add(TRIGGERS);
        }
        if (!canListRoutines()) {
            hidden.add(ROUTINES);
        }
        if (!hidden.isEmpty()) {
            dump.addNote(HIDDEN_KINDS_KEY, String.join(",", hidden));
            dump.monitor()
                    .warn("The backup of database %s may lack %s: the server hides them from %s. %s"
                            .formatted(database, String.join(" and ", hidden), account, grantAdvice()));
        }
    }

    /** Returns the kinds of objects that {@link #check} recorded as possibly missing. */
    static List<String> hiddenKinds(StoredDump dump) {
        return Stream.of(TABLES, TRIGGERS, ROUTINES)
                .filter(dump.note(HIDDEN_KINDS_KEY).orElse("")::contains)
                .toList();
    }

    private boolean canListRoutines() {
        return Stream.of("EXECUTE", "ALTER ROUTINE", "CREATE ROUTINE", "SHOW CREATE ROUTINE", "SHOW_ROUTINE")
                        .anyMatch(privilege -> grants.hasOnDatabase(privilege, database))
                || (onMariaDb ? grants.hasOnTable("SELECT", "mysql", "proc") : grants.hasGlobal("SELECT", database));
    }

    /** Returns advice with the GRANT statements that this user needs for a dump. */
    String grantAdvice() {
        return "As an administrator, run: GRANT SELECT, SHOW VIEW, TRIGGER, EVENT, LOCK TABLES, EXECUTE ON %s.* TO %s; GRANT %s TO %2$s;"
                .formatted(
                        grants.grantPattern(database),
                        account,
                        onMariaDb ? "SELECT ON mysql.proc" : "SHOW_ROUTINE ON *.*");
    }
}
