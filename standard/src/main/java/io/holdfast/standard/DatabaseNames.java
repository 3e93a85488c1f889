package io.holdfast.standard;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Validates the source names of the built-in database and disk methods. Nodes check a name when a source is configured, so that
 * backups do not fail on it later.
 */
public final class DatabaseNames {
    /** MariaDB's naming rules, minus quotes and backslashes, which make mariadb-dump fail on a database's events. */
    private static final Pattern MARIADB_NAME_PATTERN =
            Pattern.compile("[\\x{20}-\\x{ffff}&&[^\\p{Cc}/\\\\'\"]]{1,64}(?<! )");

    static final String MARIADB_RULE =
            "NAME, of at most 64 characters, without slashes, quotes, emoji or a space at the end";

    private DatabaseNames() {}

    /** Whether a MariaDB or MySQL database of this name can be backed up. */
    public static boolean isMariaDb(String name) {
        return MARIADB_NAME_PATTERN.matcher(name).matches();
    }

    /** Returns advice for fixing a name that the method rejects; empty if the name is valid or the method has no rules. */
    public static Optional<String> correction(String method, String name) {
        return SourceKind.of(method).flatMap(kind -> kind.correction(name));
    }

    static boolean isPostgres(String name) {
        return name.matches("\\P{Cntrl}+") && name.getBytes(StandardCharsets.UTF_8).length <= 63;
    }

    static boolean isPath(String name) {
        return name.matches("(?:/[^/\\p{Cntrl}]++)++");
    }

    /** Like {@link #correction(String, String)}, but also detects a {@code ?} in a name that was parsed as a parameter. */
    public static Optional<String> correction(Source source) {
        boolean hasPositional =
                SourceKind.of(source.method()).filter(SourceKind::isDatabase).isPresent()
                        && source.params().stream().anyMatch(Identifier.Param.Positional.class::isInstance);
        return correction(source.method(), source.what())
                .or(() -> SourcePattern.in(List.of(source.toString())).flatMap(SourcePattern::correction))
                .or(() -> adviceUnless(
                        !hasPositional,
                        "Write a '?' in a name as %3F, and choose a server with ?server:NAME or ?IP:HOST"));
    }

    private static Optional<String> adviceUnless(boolean valid, String correction) {
        return valid ? Optional.empty() : Optional.of(correction);
    }
}
