package io.holdfast.agent.database;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.standard.Json;
import io.holdfast.standard.Letters;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads a server's accounts, and stores those with its dump that have rights in a database: directly, on all databases, or by a role.
 *
 * @param onMariaDb whether the server is MariaDB, whichever programs reach it
 */
record MariaDbAccountCatalog(MariaDbClientRunner server, boolean onMariaDb, JobMonitor monitor) {
    private static final String FILE = "accounts.json";

    /** The note of a dump whose user could not read the accounts. */
    private static final String UNREADABLE_KEY = "accounts";

    private static final String SEPARATOR = "--";
    private static final Pattern ESCAPE = Pattern.compile("\\\\([0nt\\\\])");

    /** Keeps {@code SHOW GRANTS} from running for every account of a large server. A member of any role may be one. */
    private static final String CANDIDATES = """
            'Y' IN (select_priv, insert_priv, update_priv, delete_priv, execute_priv)
            OR (user, host) IN (SELECT user, host FROM mysql.db WHERE $db LIKE CONVERT(db USING utf8mb4) COLLATE utf8mb4_bin
              UNION SELECT user, host FROM mysql.tables_priv WHERE HEX(db) = HEX($db)
              UNION SELECT user, host FROM mysql.procs_priv WHERE HEX(db) = HEX($db))
            OR $members\
            """;

    private String members() {
        return onMariaDb
                ? "(user, host) IN (SELECT user, host FROM mysql.roles_mapping)"
                : "(HEX(user), HEX(host)) IN (SELECT HEX(to_user), HEX(to_host) FROM mysql.role_edges)";
    }

    /** {@code SHOW GRANTS FOR} takes this privilege. */
    static boolean isReadable(MariaDbVisibilityCheck session) {
        return session.hasAccounts() && session.grants().hasOnDatabase("SELECT", "mysql");
    }

    static void backUp(MariaDbClientRunner server, MariaDbVisibilityCheck session, DumpWriter dump) throws IOException {
        String database = session.database();
        if (MariaDbClientRunner.SYSTEM_DATABASES.contains(Letters.lower(database))) {
            return;
        }
        if (!isReadable(session)) {
            dump.addNote(UNREADABLE_KEY, "unreadable");
            dump.monitor()
                    .say(
                            "accounts",
                            "are not in this backup, because %1$s may not read them. To include them, run: GRANT SELECT ON mysql.* TO %1$s"
                                    .formatted(session.account()));
            return;
        }
        MariaDbAccountCatalog catalog = new MariaDbAccountCatalog(server, session.onMariaDb(), dump.monitor());
        try {
            List<Json> accounts = catalog.concerning(database).stream()
                    .map(MariaDbAccount::json)
                    .toList();
            dump.add(FILE, new Json.Arr(accounts).print().getBytes(UTF_8));
        } catch (JobFailed e) {
            dump.monitor()
                    .lacks("The accounts of database %s are not in this backup. %s"
                            .formatted(database, e.getMessage()));
        }
    }

    /** Empty for a dump without accounts, as of release 0.4. */
    static Optional<List<MariaDbAccount>> storedIn(StoredDump dump) throws IOException {
        if (!dump.names().contains(FILE)) {
            return Optional.empty();
        }
        return Optional.of(Json.parse(new String(dump.readBytes(FILE, Json.MAX_CHARS), UTF_8)).view().list().stream()
                .map(MariaDbAccount::of)
                .filter(account -> !account.isBuiltIn())
                .toList());
    }

    static boolean wereUnreadable(StoredDump dump) {
        return dump.note(UNREADABLE_KEY).isPresent();
    }

    private static String text(String value) {
        return "_utf8mb4 x'" + HexFormat.of().formatHex(value.getBytes(UTF_8)) + "'";
    }

    private List<MariaDbAccount> concerning(String database) throws IOException {
        List<MariaDbAccount> candidates =
                read(names(CANDIDATES.replace("$members", members()).replace("$db", text(database))).stream()
                        .filter(account -> !account.isBuiltIn())
                        .toList());
        Set<String> chosen = new HashSet<>();
        for (int known = -1; known < chosen.size(); ) {
            known = chosen.size();
            for (MariaDbAccount account : candidates) {
                if (!account.rights(database, chosen::contains).isEmpty()) {
                    chosen.add(account.name());
                }
            }
        }
        return candidates.stream()
                .filter(account -> chosen.contains(account.name()))
                .toList();
    }

    /** The server's accounts with the user names of these, on any host, and all roles that they reach. */
    List<MariaDbAccount> namesakesOf(List<MariaDbAccount> accounts) throws IOException {
        Set<String> users = new HashSet<>();
        accounts.forEach(account -> users.add(account.user()));
        List<MariaDbAccount> unread = new ArrayList<>(names("TRUE"));
        List<MariaDbAccount> found = new ArrayList<>();
        Set<String> roles = new HashSet<>();
        while (true) {
            List<MariaDbAccount> next = unread.stream()
                    .filter(account -> users.contains(account.user()) || roles.contains(account.name()))
                    .toList();
            if (next.isEmpty()) {
                return found;
            }
            unread.removeAll(Set.copyOf(next));
            found.addAll(read(next));
            found.forEach(account -> roles.addAll(account.roles()));
        }
    }

    /** Returns accounts that have only their names. */
    private List<MariaDbAccount> names(String condition) throws IOException {
        // The third column keeps a row from ending in an empty one.
        String query = "SELECT HEX(user), HEX(%s), '00' FROM mysql.user WHERE %s ORDER BY 1, 2"
                .formatted(
                        onMariaDb ? "IF(is_role = 'Y', '', IF(host = '', '%', host))" : "IF(host = '', '%', host)",
                        condition);
        return server.queryRows(monitor, "", query).stream()
                .map(row -> new MariaDbAccount(row.get(0), row.get(1), List.of(), List.of()))
                .toList();
    }

    private List<MariaDbAccount> read(List<MariaDbAccount> names) throws IOException {
        StringBuilder script = new StringBuilder("SET sql_mode = '', sql_quote_show_create = 1"
                + (onMariaDb ? "" : ", print_identified_with_as_hex = ON"));
        for (MariaDbAccount account : names) {
            script.append(";\nSELECT '%s'; SHOW GRANTS FOR %s".formatted(SEPARATOR, account.name()));
            script.append(account.host().isEmpty() ? "" : "; SHOW CREATE USER " + account.name());
        }
        List<List<String>> sections = new ArrayList<>();
        for (String line : server.sql(monitor, script.toString()).split("\n", -1)) {
            if (line.equals(SEPARATOR)) {
                sections.add(new ArrayList<>());
            } else if (!sections.isEmpty()) {
                sections.getLast().add(unescape(line));
            }
        }
        List<MariaDbAccount> accounts = new ArrayList<>();
        for (int i = 0; i < names.size(); i++) {
            accounts.add(MariaDbAccount.parse(names.get(i).user(), names.get(i).host(), sections.get(i)));
        }
        return accounts;
    }

    private static String unescape(String line) {
        return ESCAPE.matcher(line)
                .replaceAll(escape -> Matcher.quoteReplacement(escape.group().translateEscapes()));
    }
}
