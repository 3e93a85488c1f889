package io.holdfast.standard;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * The source {@code pgwal://NAME}: the WAL of the server that {@code pgbase://NAME} backs up. Its job runs for up to an hour, and
 * commits a whole piece, a <em>checkpoint</em>, every few seconds. Only the last one is catalogued.
 */
public final class WalSource {
    /** The method that ships WAL. */
    public static final String METHOD = "pgwal";

    /** The method that makes base backups and restores WAL. */
    public static final String BASE_METHOD = "pgbase";

    /** The level of WAL shipping jobs, and the suffix of their backups' type. */
    public static final String LEVEL = "log";

    /** The field with the policy's lock, which holds for the pieces that {@link #isLockable} names. */
    public static final String LOCK = "logLock";

    private static final long LOCKED_CHECKPOINT_PERIOD_SECONDS = 300;

    /** Longer than the time between two checkpoints. */
    private static final long LOCKED_CHECKPOINT_WINDOW_SECONDS = 10;

    /** The optional field of a piece that holds its {@link Coverage}. */
    public static final String COVERS = "covers";

    /** The name prefix of the note that marks a base backup's end. Shipped WAL that covers that point has the same note. */
    public static final String BACKUP_END = "backup-end-";

    /** Orders the checkpoints of one job, which share a backup time. Each contains all WAL of the earlier ones. */
    public static final Comparator<CatalogRecord> BY_EXTENT =
            Comparator.comparingLong(CatalogRecord::sizeBytes).thenComparing(piece -> coveredUntil(piece.optional()));

    private WalSource() {}

    /** Returns the latest time to which a backup with these optional fields can restore; 1970 if it has no WAL. */
    public static Instant coveredUntil(Map<String, String> fields) {
        return Coverage.parse(fields.getOrDefault(COVERS, ""))
                .map(Coverage::until)
                .orElse(Instant.EPOCH);
    }

    /** The time range to which a WAL backup can restore, in whole seconds by the database's clock. */
    public record Coverage(Instant from, Instant until) {
        /** Parses the output of {@link #text}. Returns empty if it is malformed, since it comes from an untrusted agent. */
        public static Optional<Coverage> parse(String text) {
            if (!text.matches("\\d{1,11}-\\d{1,11}")) {
                return Optional.empty();
            }
            String[] seconds = text.split("-", -1);
            return Optional.of(new Coverage(
                    Instant.ofEpochSecond(Long.parseLong(seconds[0])),
                    Instant.ofEpochSecond(Long.parseLong(seconds[1]))));
        }

        /** Seconds since 1970, as {@code FROM-UNTIL}. */
        public String text() {
            return from.getEpochSecond() + "-" + until.getEpochSecond();
        }

        /** Whether the moment is within the range, both ends inclusive. */
        public boolean has(Instant moment) {
            return !moment.isBefore(from) && !moment.isAfter(until);
        }
    }

    /**
     * Whether {@link #LOCK} holds for a piece: for a job's backup, and for a checkpoint every five minutes, in case the job never
     * ends. Locking all would keep 20,000 pieces a day. A backup's location names its own id, and a checkpoint's does not.
     */
    static boolean isLockable(CatalogRecord piece) {
        return piece.location().contains("piece:" + piece.piece())
                || coveredUntil(piece.optional()).getEpochSecond() % LOCKED_CHECKPOINT_PERIOD_SECONDS
                        < LOCKED_CHECKPOINT_WINDOW_SECONDS;
    }

    /** Whether a source is a PostgreSQL server. */
    public static boolean isBase(String source) {
        return source.startsWith(BASE_METHOD + "://");
    }

    /** Whether a source is the WAL of a PostgreSQL server. */
    public static boolean isWal(String source) {
        return source.startsWith(METHOD + "://");
    }

    /** Converts {@code pgbase://NAME} to {@code pgwal://NAME}. */
    public static String of(String base) {
        return METHOD + base.substring(BASE_METHOD.length());
    }

    /** Converts {@code pgwal://NAME} to {@code pgbase://NAME}. */
    public static String baseOf(String wal) {
        return BASE_METHOD + wal.substring(METHOD.length());
    }

    /** Whether the backup consists of shipped WAL. */
    public static boolean isOf(CatalogRecord piece) {
        return isType(piece.type());
    }

    /** Whether this is the catalog type of WAL backups. */
    public static boolean isType(String type) {
        return type.equals(METHOD + "/" + LEVEL);
    }

    /**
     * The id of a checkpoint. Each has its own, because two disconnected sites may catalogue different ones of one job. An agent
     * cannot choose it, and so cannot take another backup's.
     *
     * @param piece the id that the job's last piece is to have
     * @param root the id of the checkpoint's root frame, in hex
     */
    public static UUID checkpointId(UUID piece, String root) {
        UUID hash = UUID.nameUUIDFromBytes((piece + "/" + root).getBytes(StandardCharsets.UTF_8));
        return Uuid7.of(Uuid7.epochMillis(piece), hash.getMostSignificantBits(), hash.getLeastSignificantBits());
    }
}
