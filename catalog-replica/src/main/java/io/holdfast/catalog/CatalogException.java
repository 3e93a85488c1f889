package io.holdfast.catalog;

import io.holdfast.standard.Epoch;
import java.util.UUID;

/**
 * A failed catalog operation, which had no effect unless the subtype says otherwise. The message says what happened to which thing,
 * {@link #advice()} what to do.
 */
public abstract sealed class CatalogException extends Exception {
    private final String next;

    private CatalogException(String message, String next) {
        super(message);
        this.next = next;
    }

    /** Returns advice on what to do next. */
    public String advice() {
        return next;
    }

    /** Refused: this database has accepted a higher epoch. */
    public static final class StaleEpoch extends CatalogException {
        private final Epoch maxEpoch;

        public StaleEpoch(UUID database, Epoch given, Epoch maxEpoch) {
            super(
                    "Catalog database %s has obeyed epoch %s and refuses epoch %s".formatted(database, maxEpoch, given),
                    "Find the active site (holdfast status) and send the request there");
            this.maxEpoch = maxEpoch;
        }

        /** The highest epoch accepted. */
        public Epoch maxEpoch() {
            return maxEpoch;
        }
    }

    /** Refused: the request cannot be done as it is. */
    public static final class Refused extends CatalogException {
        public Refused(String message, String next) {
            super(message, next);
        }
    }

    /** Refused: no such piece. */
    public static final class NotFound extends CatalogException {
        public NotFound(UUID database, UUID piece) {
            super(
                    "Catalog database " + database + " has no data piece " + piece,
                    "List the backups (holdfast backups)");
        }
    }

    /** The data is inconsistent, such as one piece id with two contents. Nothing was changed. */
    public static final class Corrupt extends CatalogException {
        public Corrupt(String message, String next) {
            super(message, next);
        }
    }

    /** A batch is waiting for a piece's data to reach this site. Its earlier entries are applied and durable. */
    public static final class Parked extends CatalogException {
        private final UUID piece;
        private final long appliedSeq;

        public Parked(UUID origin, UUID piece, long seq, long appliedSeq, String why) {
            super(
                    "Entry %s of catalog database %s waits for data piece %s: %s; applied up to %s"
                            .formatted(seq, origin, piece, why, appliedSeq),
                    "Ship the piece's chunks and manifest, then send the batch again");
            this.piece = piece;
            this.appliedSeq = appliedSeq;
        }

        /** The piece whose frame is not durable here. */
        public UUID piece() {
            return piece;
        }

        /** All entries up to this one are applied and durable. */
        public long appliedSeq() {
            return appliedSeq;
        }
    }

    /** The database could not be used; nothing was changed. Try later. */
    public static final class Unavailable extends CatalogException {
        public Unavailable(UUID database, Throwable cause) {
            super(
                    "Catalog database " + database + " could not be used: " + cause.getMessage(),
                    "Look at the database's log, then try again");
            initCause(cause);
        }
    }

    /** The commit's outcome is not known. Repeat the request: every one is idempotent. */
    public static final class Unknown extends CatalogException {
        public Unknown(UUID database, Throwable cause) {
            super(
                    "Catalog database %s did not say whether it committed: %s".formatted(database, cause.getMessage()),
                    "Repeat the request");
            initCause(cause);
        }
    }
}
