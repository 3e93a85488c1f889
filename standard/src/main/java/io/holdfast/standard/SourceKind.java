package io.holdfast.standard;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The built-in methods, with what they hold and where that is restored. A package's method restores its own dumps. */
public enum SourceKind {
    FILES(Content.OTHER),
    SNAP(Content.OTHER),
    POSTGRES(Content.DATABASE),
    PGBASE(Content.SERVER),
    PGWAL(Content.SERVER),
    MARIADB(Content.DATABASE),
    MYSQL(Content.DATABASE),
    SQLITE(Content.DATABASE),
    EXEC(Content.OTHER),
    RMAN(Content.OTHER),
    DISK(Content.OTHER),
    LIBVIRT(Content.GUEST);

    private enum Content {
        DATABASE,
        SERVER,
        GUEST,
        OTHER
    }

    private final Content content;

    SourceKind(Content content) {
        this.content = content;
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
            case FILES, SNAP, POSTGRES, PGBASE, SQLITE, EXEC, RMAN, DISK -> Stream.of(this);
        };
    }
}
