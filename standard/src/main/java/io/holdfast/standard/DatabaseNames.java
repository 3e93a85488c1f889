package io.holdfast.standard;

import java.nio.charset.StandardCharsets;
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

    private DatabaseNames() {}

    /** Whether a MariaDB or MySQL database of this name can be backed up. */
    public static boolean isMariaDb(String name) {
        return MARIADB_NAME_PATTERN.matcher(name).matches();
    }

    /** Returns advice for fixing a name that the method rejects; empty if the name is valid or the method has no rules. */
    public static Optional<String> correction(String method, String name) {
        return SourceKind.of(method).flatMap(kind -> correction(kind, name));
    }

    private static Optional<String> correction(SourceKind kind, String name) {
        return switch (kind) {
            case MARIADB, MYSQL ->
                    adviceUnless(
                            isMariaDb(name),
                            "Write %s://NAME, of at most 64 characters, without slashes, quotes, emoji or a space at the end"
                                    .formatted(kind.method()));
            case POSTGRES ->
                    adviceUnless(
                            name.matches("\\P{Cntrl}+")
                                    && name.getBytes(StandardCharsets.UTF_8).length <= 63,
                            "Write postgres://NAME, of at most 63 bytes");
            case SQLITE ->
                    adviceUnless(
                            name.matches("(?:/[^/\\p{Cntrl}]++)++"),
                            "Write it with three slashes: sqlite:///var/lib/app/app.db");
            case DISK ->
                    adviceUnless(
                            name.matches("(?:/[^/\\p{Cntrl}]++)++"),
                            "Write it with three slashes: disk:///dev/vg0/data");
            case LIBVIRT ->
                    adviceUnless(
                            name.matches("[^-/'\\p{Cntrl}][^/'\\p{Cntrl}]{0,199}"),
                            "Write libvirt://NAME, with a name of this host's 'virsh list --all', without slashes or quotes");
            case PGWAL -> Optional.of("Write pgbase://NAME, and add --ship-wal");
            case FILES, SNAP, PGBASE, EXEC, RMAN -> Optional.empty();
        };
    }

    /** Like {@link #correction(String, String)}, but also detects a {@code ?} in a name that was parsed as a parameter. */
    public static Optional<String> correction(Source source) {
        boolean hasPositional =
                SourceKind.of(source.method()).filter(SourceKind::isDatabase).isPresent()
                        && source.params().stream()
                                .anyMatch(Identifier.Param.Positional.class::isInstance);
        return correction(source.method(), source.what())
                .or(() ->
                        adviceUnless(
                                !hasPositional,
                                "Write a '?' in a name as %3F, and choose a server with ?server:NAME or ?IP:HOST"));
    }

    private static Optional<String> adviceUnless(boolean valid, String correction) {
        return valid ? Optional.empty() : Optional.of(correction);
    }
}
