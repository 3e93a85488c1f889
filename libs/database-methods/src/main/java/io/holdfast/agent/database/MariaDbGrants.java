package io.holdfast.agent.database;

import static io.holdfast.agent.database.MariaDbClientRunner.quoteIdentifier;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The privileges of a session and its active roles, from the output of {@code SHOW GRANTS}. */
final class MariaDbGrants {
    private static final Pattern GRANT_LINE =
            Pattern.compile("(GRANT|REVOKE) (.+?) ON (\\*|NAME)\\.(\\*|NAME) (?:TO|FROM) (NAME|\\S+)"
                    .replace("NAME", "`(?:[^`]|``)*+`"));
    private static final Pattern LIKE_PART = Pattern.compile("\\\\?(.)");
    private static final String WILDCARD = "*";

    static final String GRANT_OPTION = "GRANT OPTION";

    /** Database and table are quoted, or {@link #WILDCARD}. */
    private record Grant(Set<String> privileges, String database, String table, String grantee) {
        boolean has(String privilege) {
            return privileges.contains(privilege)
                    || privileges.contains("ALL PRIVILEGES") && !privilege.equals(GRANT_OPTION);
        }
    }

    private final List<Grant> grants = new ArrayList<>();
    private final List<Grant> revokes = new ArrayList<>();

    MariaDbGrants(String showGrantsOutput) {
        for (String line : showGrantsOutput.lines().toList()) {
            Matcher parts = GRANT_LINE.matcher(line);
            if (parts.lookingAt()) {
                Set<String> privileges = new HashSet<>(List.of(parts.group(2).split(", ?", -1)));
                if (line.substring(parts.end()).contains(" WITH " + GRANT_OPTION)) {
                    privileges.add(GRANT_OPTION);
                }
                (parts.group(1).equals("GRANT") ? grants : revokes)
                        .add(new Grant(privileges, parts.group(3), parts.group(4), parts.group(5)));
            }
        }
    }

    /** Whether the privilege is global, and not partially revoked for the database. */
    boolean hasGlobal(String privilege, String database) {
        return filterByTarget(grants, WILDCARD, WILDCARD).anyMatch(grant -> grant.has(privilege))
                && filterByTarget(revokes, quoteIdentifier(database), WILDCARD)
                        .noneMatch(grant -> grant.has(privilege));
    }

    /**
     * The server applies only one of a grantee's matching patterns: the exact name if present. Otherwise the choice is unknown,
     * so all must grant the privilege.
     */
    boolean hasOnDatabase(String privilege, String database) {
        Map<String, Boolean> byPattern = new HashMap<>();
        Map<String, Boolean> byName = new HashMap<>();
        for (Grant grant : grants) {
            String pattern = MariaDbClientRunner.unquoteIdentifier(grant.database());
            if (grant.table().equals(WILDCARD)
                    && !grant.database().equals(WILDCARD)
                    && matchesLike(database, pattern)) {
                (pattern.replace("\\", "").equals(database) ? byName : byPattern)
                        .merge(grant.grantee(), grant.has(privilege), Boolean::logicalAnd);
            }
        }
        byPattern.putAll(byName);
        return hasGlobal(privilege, database) || byPattern.containsValue(true);
    }

    /** Unlike {@link #hasOnDatabase}, also true where the server's choice is unknown. */
    boolean mayHave(String privilege, String database) {
        return hasGlobal(privilege, database)
                || grants.stream()
                        .anyMatch(grant -> grant.has(privilege)
                                && !grant.database().equals(WILDCARD)
                                && matchesLike(database, MariaDbClientRunner.unquoteIdentifier(grant.database())));
    }

    /** Whether these privileges can create accounts, and grant them rights in a database. */
    boolean managesAccounts(String database) {
        return mayHave(GRANT_OPTION, database) && (hasGlobal("CREATE USER", database) || mayHave("INSERT", "mysql"));
    }

    boolean hasOnTable(String privilege, String database, String table) {
        return hasOnDatabase(privilege, database)
                || filterByTarget(grants, quoteIdentifier(database), quoteIdentifier(table))
                        .anyMatch(grant -> grant.has(privilege));
    }

    /**
     * Returns the database pattern that a new grant must use, so that it extends the existing grant instead of being shadowed
     * by it.
     */
    String grantPattern(String database) {
        return spellingOf(database).orElse(quoteIdentifier(database).replace("%", "\\%"));
    }

    /** The pattern of an existing grant that names this very database. */
    Optional<String> spellingOf(String database) {
        return grants.stream()
                .filter(grant -> grant.table().equals(WILDCARD))
                .map(Grant::database)
                .filter(pattern -> pattern.replace("\\", "").equals(quoteIdentifier(database)))
                .findFirst();
    }

    private static Stream<Grant> filterByTarget(List<Grant> all, String database, String table) {
        return all.stream()
                .filter(grant ->
                        grant.database().equals(database) && grant.table().equals(table));
    }

    private static boolean matchesLike(String name, String pattern) {
        return name.matches(LIKE_PART.matcher(pattern).replaceAll(part -> switch (part.group()) {
            case "%" -> ".*";
            case "_" -> ".";
            default -> Matcher.quoteReplacement(Pattern.quote(part.group(1)));
        }));
    }
}
