package io.holdfast.chaos.lifecycle;

import java.util.Locale;

/** The clients that a sequence can name. */
enum Client {
    APP(SourceKind.FILES),
    WEB(SourceKind.FILES),
    LAPTOP(SourceKind.FILES),
    UPLOADS(SourceKind.FILES),
    LEDGER(SourceKind.MARIADB),
    DB(SourceKind.POSTGRES),
    VM(SourceKind.DISK),
    WIKI(SourceKind.SQLITE),
    ORDERS(SourceKind.SQLITE),
    CRM(SourceKind.MARIADB),
    GUEST(SourceKind.LIBVIRT),
    DRIVE(SourceKind.RCLONE),
    /** Absent at the start of a drawn sequence, so that it can be added at either site or both. */
    SHOP(SourceKind.FILES);

    final SourceKind kind;

    Client(SourceKind kind) {
        this.kind = kind;
    }

    boolean hasStandIn() {
        return this == APP || this == ORDERS || this == CRM || isContinuous();
    }

    /** Whether each machine has a database server, with its data in a folder of its own. */
    boolean hasServers() {
        return kind == SourceKind.POSTGRES || kind == SourceKind.MARIADB;
    }

    boolean isDump() {
        return kind == SourceKind.SQLITE || kind == SourceKind.MARIADB;
    }

    /** Whether a restore can replace the source while the machine is in use. */
    boolean rollsBack() {
        return hasFiles() || isDump() || kind == SourceKind.DISK;
    }

    boolean roams() {
        return this == LAPTOP;
    }

    boolean hasFiles() {
        return kind == SourceKind.FILES;
    }

    boolean shipsWal() {
        return kind == SourceKind.POSTGRES;
    }

    /** Whether its writes are stored without a backup, as WAL or by {@code --continuous}. */
    boolean isContinuous() {
        return shipsWal() || this == UPLOADS || this == LEDGER;
    }

    boolean shipsBinlog() {
        return isContinuous() && kind == SourceKind.MARIADB;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
