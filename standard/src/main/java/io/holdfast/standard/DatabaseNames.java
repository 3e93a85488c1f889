package io.holdfast.standard;

import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Pattern;

/** The names that the built-in methods for databases and disks take. A node checks them when a source is set, so that no backup has to refuse one. */
public final class DatabaseNames {
    /** The server's own rules; and mariadb-dump fails on the events of a database with a quote or backslash in its name. */
    private static final Pattern MARIADB =
            Pattern.compile("[\\x{20}-\\x{ffff}&&[^\\p{Cc}/\\\\'\"]]{1,64}(?<! )");

    private DatabaseNames() {}

    /** Whether a MariaDB or MySQL database of this name can be backed up. */
    public static boolean isMariaDb(String name) {
        return MARIADB.matcher(name).matches();
    }

    /** What to write instead of a name that the method refuses; empty for a good name, and for other methods. */
    public static Optional<String> correction(String method, String name) {
        return switch (method) {
            case "mariadb", "mysql" ->
                    unless(
                            isMariaDb(name),
                            "Write "
                                    + method
                                    + "://NAME, of at most 64 characters, without slashes, quotes, emoji or a space at the end");
            case "postgres" ->
                    unless(
                            name.matches("\\P{Cntrl}+")
                                    && name.getBytes(StandardCharsets.UTF_8).length <= 63,
                            "Write postgres://NAME, of at most 63 bytes");
            case "sqlite" ->
                    unless(
                            name.matches("(?:/[^/\\p{Cntrl}]++)++"),
                            "Write it with three slashes: sqlite:///var/lib/app/app.db");
            case "disk" ->
                    unless(
                            name.matches("(?:/[^/\\p{Cntrl}]++)++"),
                            "Write it with three slashes: disk:///dev/vg0/data");
            case "libvirt" ->
                    unless(
                            name.matches("[^-/'\\p{Cntrl}][^/'\\p{Cntrl}]{0,199}"),
                            "Write libvirt://NAME, with a name of this host's 'virsh list --all', without slashes or quotes");
            case WalSource.METHOD -> Optional.of("Write pgbase://NAME, and add --ship-wal");
            default -> Optional.empty();
        };
    }

    /** As {@link #correction(String, String)} for a client's source, where a {@code ?} in a name reads as a parameter. */
    public static Optional<String> correction(Source source) {
        boolean hasWord =
                source.method().matches("mariadb|mysql|postgres|sqlite")
                        && source.params().stream()
                                .anyMatch(Identifier.Param.Positional.class::isInstance);
        return correction(source.method(), source.what())
                .or(() ->
                        unless(
                                !hasWord,
                                "Write a '?' in a name as %3F, and choose a server with ?server:NAME or ?IP:HOST"));
    }

    private static Optional<String> unless(boolean good, String correction) {
        return good ? Optional.empty() : Optional.of(correction);
    }
}
