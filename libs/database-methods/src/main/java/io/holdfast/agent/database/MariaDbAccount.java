package io.holdfast.agent.database;

import static io.holdfast.agent.database.MariaDbClientRunner.quoteIdentifier;
import static io.holdfast.agent.database.MariaDbClientRunner.unquoteIdentifier;

import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A user or role of a MariaDB or MySQL server, as {@code SHOW CREATE USER} and {@code SHOW GRANTS} print it. Pure.
 *
 * @param host empty for a role of MariaDB. MySQL's roles are locked users
 * @param login what follows the name in {@code CREATE USER}, and then in any {@code ALTER USER}; none for such a role
 * @param grants its own lines of {@code SHOW GRANTS}
 */
record MariaDbAccount(String user, String host, List<String> login, List<String> grants) {
    private static final String NAME = "`(?:[^`]++|``)*+`";
    private static final String ACCOUNT = NAME + "(?:@" + NAME + ")?";
    private static final Pattern ACCOUNT_PATTERN = Pattern.compile(ACCOUNT);
    private static final String ACCOUNTS = "(" + ACCOUNT + "(?:, ?" + ACCOUNT + ")*)";

    private static final Pattern PRIVILEGE_LINE = Pattern.compile(
            "(?s)(GRANT|REVOKE) ((?:%1$s|[^`])+?) ON ((?:[A-Z]+ )*)(\\*|%1$s)\\.(\\*|%1$s) (?:TO|FROM) (%2$s)(.*)"
                    .formatted(NAME, ACCOUNT));
    private static final Pattern ROLE_LINE =
            Pattern.compile("GRANT %s TO (%s)( WITH ADMIN OPTION)?".formatted(ACCOUNTS, ACCOUNT));
    private static final Pattern DEFAULT_ROLE_LINE =
            Pattern.compile("SET DEFAULT ROLE %s (?:FOR|TO) (%s)".formatted(ACCOUNTS, ACCOUNT));
    private static final Pattern LOGIN_LINE =
            Pattern.compile("(?s)(?:CREATE|ALTER) USER (?:%s|'.*?'@'.*?')(.*)".formatted(ACCOUNT));
    private static final Pattern DEFAULT_ROLE_CLAUSE = Pattern.compile(" DEFAULT ROLE " + ACCOUNTS);
    private static final Pattern PRIVILEGE = Pattern.compile("[A-Z][A-Z_ ]*+(?:\\((?:" + NAME + "|[^)])*+\\))?");
    private static final Pattern PLUGIN = Pattern.compile("(?:IDENTIFIED (?:VIA|WITH)| OR) '?(\\w+)");

    private static final String ALL = "ALL PRIVILEGES";

    /** What can be granted on a database. */
    private static final List<String> DATABASE_PRIVILEGES = List.of(
            "SELECT",
            "INSERT",
            "UPDATE",
            "DELETE",
            "CREATE",
            "DROP",
            "REFERENCES",
            "INDEX",
            "ALTER",
            "CREATE TEMPORARY TABLES",
            "LOCK TABLES",
            "EXECUTE",
            "CREATE VIEW",
            "SHOW VIEW",
            "CREATE ROUTINE",
            "ALTER ROUTINE",
            "EVENT",
            "TRIGGER",
            "DELETE HISTORY",
            "SHOW CREATE ROUTINE");

    MariaDbAccount {
        login = List.copyOf(login);
        grants = List.copyOf(grants);
    }

    /** One thing that an account may do in a database. */
    sealed interface Right {
        /** @param privilege as {@code SELECT} */
        record OnDatabase(String privilege) implements Right {}

        /** @param object as {@code PROCEDURE `shop`.`p`} */
        record OnObject(String privilege, String object) implements Right {}

        /** @param role quoted */
        record Member(String role, boolean isAdmin) implements Right {}

        /** @param roles quoted */
        record DefaultRoles(List<String> roles) implements Right {}
    }

    /** Parses what the server has printed of one account. MariaDB lists the grants of a role's roles too. */
    static MariaDbAccount parse(String user, String host, List<String> lines) {
        String name = quoted(user, host);
        List<String> login = new ArrayList<>();
        List<String> grants = new ArrayList<>();
        for (String line : lines) {
            Matcher created = LOGIN_LINE.matcher(line);
            Matcher privileges = PRIVILEGE_LINE.matcher(line);
            if (created.matches()) {
                Matcher roles = DEFAULT_ROLE_CLAUSE.matcher(created.group(1));
                if (roles.find()) {
                    grants.add("SET DEFAULT ROLE %s TO %s".formatted(roles.group(1), name));
                }
                login.add(roles.replaceFirst(""));
            } else if (privileges.matches() && privileges.group(6).equals(name)) {
                boolean mayGrant = privileges
                        .group(7)
                        .replaceAll("'(?:[^'\\\\]++|\\\\.)*+'", "")
                        .contains("GRANT OPTION");
                grants.add(line.substring(0, privileges.end(6)) + (mayGrant ? " WITH GRANT OPTION" : ""));
            } else if (line.startsWith("GRANT PROXY ")
                    || Stream.of(ROLE_LINE.matcher(line), DEFAULT_ROLE_LINE.matcher(line))
                            .anyMatch(role -> role.matches() && role.group(2).equals(name))) {
                grants.add(line);
            }
        }
        return new MariaDbAccount(user, host, login, grants);
    }

    static MariaDbAccount of(JsonView json) {
        return new MariaDbAccount(
                json.string("user"),
                json.string("host"),
                json.list("login").stream().map(JsonView::string).toList(),
                json.list("grants").stream().map(JsonView::string).toList());
    }

    Json json() {
        return Json.object()
                .put("user", user)
                .put("host", host)
                .put(
                        "login",
                        new Json.Arr(login.stream().<Json>map(Json.Str::new).toList()))
                .put(
                        "grants",
                        new Json.Arr(grants.stream().<Json>map(Json.Str::new).toList()))
                .build();
    }

    static String quoted(String user, String host) {
        return quoteIdentifier(user) + (host.isEmpty() ? "" : "@" + quoteIdentifier(host));
    }

    /** For a statement. */
    String name() {
        return quoted(user, host);
    }

    /** Omits the password's hash. */
    @Override
    public String toString() {
        return user + (host.isEmpty() ? "" : "@" + host);
    }

    /** Whether every server has such an account of its own, or it would stand for all users. */
    boolean isBuiltIn() {
        return user.matches("|root|mysql|(mysql|mariadb)\\..*|debian-sys-maint|PUBLIC|holdfast_guest_.*");
    }

    List<String> createStatements() {
        return login.isEmpty() ? List.of("CREATE ROLE " + name()) : loginStatements("CREATE");
    }

    List<String> alterStatements() {
        return loginStatements("ALTER");
    }

    private List<String> loginStatements(String verb) {
        List<String> statements = new ArrayList<>();
        login.forEach(clauses -> statements.add((statements.isEmpty() ? verb : "ALTER") + " USER " + name() + clauses));
        return statements;
    }

    String dropStatement() {
        return (login.isEmpty() ? "DROP ROLE " : "DROP USER ") + name();
    }

    /** Whether it says how the account authenticates, which {@link #alterStatements} then sets. */
    boolean isIdentified() {
        return login.stream().anyMatch(clauses -> clauses.startsWith(" IDENTIFIED "));
    }

    List<String> plugins() {
        return login.stream()
                .flatMap(clauses -> PLUGIN.matcher(clauses.replaceAll(" (USING|AS|SUBJECT|ISSUER) '[^']*'", ""))
                        .results())
                .map(found -> found.group(1))
                .toList();
    }

    MariaDbGrants privileges() {
        return new MariaDbGrants(String.join("\n", grants));
    }

    private List<MatchResult> lines(Pattern pattern) {
        return grants.stream()
                .map(pattern::matcher)
                .filter(Matcher::matches)
                .map(Matcher::toMatchResult)
                .toList();
    }

    private static List<String> accountsIn(String list) {
        return ACCOUNT_PATTERN.matcher(list).results().map(MatchResult::group).toList();
    }

    /** The quoted roles that it is a member of. */
    List<String> roles() {
        return lines(ROLE_LINE).stream()
                .flatMap(line -> accountsIn(line.group(1)).stream())
                .toList();
    }

    /**
     * Its rights in one database, in an order in which they can be granted. A privilege on all databases, or on a pattern, counts
     * as one on this database.
     *
     * @param isRelevant tells the roles that give rights there
     */
    List<Right> rights(String database, Predicate<String> isRelevant) {
        MariaDbGrants held = privileges();
        List<Right> rights = new ArrayList<>();
        Stream.concat(
                        held.hasOnDatabase(ALL, database) ? Stream.of(ALL) : DATABASE_PRIVILEGES.stream(),
                        Stream.of(MariaDbGrants.GRANT_OPTION))
                .filter(privilege -> held.hasOnDatabase(privilege, database))
                .forEach(privilege -> rights.add(new Right.OnDatabase(privilege)));
        for (MatchResult line : lines(PRIVILEGE_LINE)) {
            if (line.group(4).equals(quoteIdentifier(database))
                    && !line.group(5).equals("*")) {
                String object = line.group(3) + line.group(4) + "." + line.group(5);
                Stream.concat(
                                PRIVILEGE.matcher(line.group(2)).results().map(MatchResult::group),
                                Stream.of(MariaDbGrants.GRANT_OPTION)
                                        .filter(_ -> !line.group(7).isEmpty()))
                        .filter(privilege -> !privilege.equals("USAGE"))
                        .forEach(privilege -> rights.add(new Right.OnObject(privilege, object)));
            }
        }
        for (MatchResult line : lines(ROLE_LINE)) {
            accountsIn(line.group(1)).stream()
                    .filter(isRelevant)
                    .forEach(role -> rights.add(new Right.Member(role, line.group(3) != null)));
        }
        for (MatchResult line : lines(DEFAULT_ROLE_LINE)) {
            Optional.of(accountsIn(line.group(1)).stream().filter(isRelevant).toList())
                    .filter(roles -> !roles.isEmpty())
                    .ifPresent(roles -> rights.add(new Right.DefaultRoles(roles)));
        }
        return rights;
    }

    /** Whether it needs no statement to get a right. */
    boolean has(Right right, String database) {
        List<Right> held = rights(database, _ -> true);
        return switch (right) {
            case Right.OnDatabase(String privilege) -> privileges().hasOnDatabase(privilege, database);
            case Right.OnObject(var _, String object) ->
                held.contains(right) || held.contains(new Right.OnObject(ALL, object));
            case Right.Member(String role, var _) ->
                held.contains(right) || held.contains(new Right.Member(role, true));
            // One that it has may serve another database.
            case Right.DefaultRoles _ -> !lines(DEFAULT_ROLE_LINE).isEmpty();
        };
    }

    /** Whether it has a privilege of its own on the server, or on a database that the test does not accept. */
    boolean reachesBeyond(Predicate<String> isOwnDatabase) {
        return grants.stream().anyMatch(line -> line.startsWith("GRANT PROXY "))
                || lines(PRIVILEGE_LINE).stream()
                        .filter(line -> line.group(1).equals("GRANT")
                                && !(line.group(2).equals("USAGE")
                                        && line.group(7).isEmpty()))
                        .anyMatch(line -> line.group(4).equals("*")
                                || !isOwnDatabase.test(
                                        unquoteIdentifier(line.group(4)).replace("\\", "")));
    }

    /** Whether it has a privilege on all databases, or on a pattern, which {@link #rights} narrows. */
    boolean hasWideGrants() {
        return lines(PRIVILEGE_LINE).stream()
                .anyMatch(line -> !line.group(2).equals("USAGE")
                        && (line.group(4).equals("*")
                                || line.group(4).replace("\\%", "").contains("%")));
    }
}
