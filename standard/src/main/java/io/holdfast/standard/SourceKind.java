package io.holdfast.standard;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The built-in methods, with what they hold, the names they accept, and where that is restored. A package's method restores its own dumps. */
public enum SourceKind {
    FILES(Content.OTHER),
    SNAP(Content.OTHER),
    POSTGRES(Content.DATABASE, DatabaseNames::isPostgres, "Write postgres://NAME, of at most 63 bytes"),
    PGBASE(Content.SERVER),
    PGWAL(Content.SERVER, _ -> false, "Write pgbase://NAME, and add --ship-wal"),
    MARIADB(Content.DATABASE, DatabaseNames::isMariaDb, "Write mariadb://" + DatabaseNames.MARIADB_RULE),
    MYSQL(Content.DATABASE, DatabaseNames::isMariaDb, "Write mysql://" + DatabaseNames.MARIADB_RULE),
    SQLITE(Content.DATABASE, DatabaseNames::isPath, "Write it with three slashes: sqlite:///var/lib/app/app.db"),
    EXEC(Content.OTHER),
    RMAN(Content.OTHER),
    DISK(Content.OTHER, DatabaseNames::isPath, "Write it with three slashes: disk:///dev/vg0/data"),
    LIBVIRT(
            Content.GUEST,
            name -> name.matches("[^-/'\\p{Cntrl}][^/'\\p{Cntrl}]{0,199}"),
            "Write libvirt://NAME, with a name of this host's 'virsh list --all', without slashes or quotes"),
    RESCUE(Content.OTHER, "system"::equals, "Write rescue://system");

    private enum Content {
        DATABASE,
        SERVER,
        GUEST,
        OTHER
    }

    private final Content content;

    @SuppressWarnings("ImmutableEnumChecker") // the predicates have no state
    private final Predicate<String> isValidName;

    private final String nameAdvice;

    SourceKind(Content content) {
        this(content, _ -> true, "");
    }

    SourceKind(Content content, Predicate<String> isValidName, String nameAdvice) {
        this.content = content;
        this.isValidName = isValidName;
        this.nameAdvice = nameAdvice;
    }

    /** Returns advice for fixing a source's name; empty if it is valid. */
    Optional<String> correction(String name) {
        return isValidName.test(name) ? Optional.empty() : Optional.of(nameAdvice);
    }

    /** Returns the kind of a built-in method; empty for a method installed from a package. */
    public static Optional<SourceKind> of(String method) {
        return Stream.of(values()).filter(kind -> kind.method().equals(method)).findFirst();
    }

    /** The method's name, as in {@code postgres://orders}. */
    public String method() {
        return Letters.lower(name());
    }

    /** Whether a source is a single database. */
    public boolean isDatabase() {
        return content == Content.DATABASE;
    }

    /** Whether a restore test also checks that the dump is usable, beyond verifying its bytes. */
    public boolean hasLoadCheck() {
        return content != Content.OTHER;
    }

    /** Returns the methods that can restore this method's dumps, the default first. */
    public static List<String> targetsOf(String method) {
        return of(method)
                .map(kind -> kind.restoreTargets().map(SourceKind::method).toList())
                .orElse(List.of(method));
    }

    private Stream<SourceKind> restoreTargets() {
        return switch (this) {
            case PGWAL -> Stream.of(PGBASE);
            case MARIADB -> Stream.of(MARIADB, MYSQL);
            case MYSQL -> Stream.of(MYSQL, MARIADB);
            case LIBVIRT -> Stream.of(LIBVIRT, DISK);
            default -> Stream.of(this);
        };
    }
}
