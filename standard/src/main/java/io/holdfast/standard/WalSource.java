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

    /** The method that makes its base backups, and restores it. */
    public static final String BASE_METHOD = "pgbase";

    /** The level of its jobs, and the end of its pieces' type. */
    public static final String LEVEL = "log";

    /** The optional field of a piece that holds its {@link Coverage}. */
    public static final String COVERS = "covers";

    /** Begins the name of the note that marks a base backup's end. Shipped WAL that passes through that end has the same note. */
    public static final String BACKUP_END = "backup-end-";

    /** Orders the pieces of one job, which share their backup time: each has all WAL of those before it. */
    public static final Comparator<CatalogRecord> BY_EXTENT =
            Comparator.comparingLong(CatalogRecord::sizeBytes)
                    .thenComparing(piece -> coveredUntil(piece.optional()));

    private WalSource() {}

    /** The last moment that a piece with these optional fields restores; 1970 for any other piece. */
    public static Instant coveredUntil(Map<String, String> fields) {
        return Coverage.parse(fields.getOrDefault(COVERS, ""))
                .map(Coverage::until)
                .orElse(Instant.EPOCH);
    }

    /** The moments that a piece can restore, in whole seconds by the database's clock. */
    public record Coverage(Instant from, Instant until) {
        /** Reads {@link #text}; empty for anything else, since an agent has written it. */
        public static Optional<Coverage> parse(String text) {
            if (!text.matches("\\d{1,11}-\\d{1,11}")) {
                return Optional.empty();
            }
            String[] seconds = text.split("-", -1);
            return Optional.of(
                    new Coverage(
                            Instant.ofEpochSecond(Long.parseLong(seconds[0])),
                            Instant.ofEpochSecond(Long.parseLong(seconds[1]))));
        }

        /** Seconds since 1970, as {@code FROM-UNTIL}. */
        public String text() {
            return from.getEpochSecond() + "-" + until.getEpochSecond();
        }

        /** Both ends count. */
        public boolean has(Instant moment) {
            return !moment.isBefore(from) && !moment.isAfter(until);
        }
    }

    /** Whether a source is a PostgreSQL server. */
    public static boolean isBase(String source) {
        return source.startsWith(BASE_METHOD + "://");
    }

    /** Whether a source is the WAL of one. */
    public static boolean isWal(String source) {
        return source.startsWith(METHOD + "://");
    }

    /** The WAL of a server. */
    public static String of(String base) {
        return METHOD + base.substring(BASE_METHOD.length());
    }

    /** The reverse of {@link #of}. */
    public static String baseOf(String wal) {
        return BASE_METHOD + wal.substring(METHOD.length());
    }

    /** Whether a piece has shipped WAL. */
    public static boolean isOf(CatalogRecord piece) {
        return isType(piece.type());
    }

    /** The same by a piece's type. */
    public static boolean isType(String type) {
        return type.equals(METHOD + "/" + LEVEL);
    }

    /**
     * The id of a checkpoint. Each has its own, because two sites that are apart may catalogue different ones of one job. An agent
     * cannot choose it, and so cannot take another backup's.
     *
     * @param piece the id that the job's last piece is to have
     * @param root the id of the checkpoint's root frame, in hex
     */
    public static UUID checkpointId(UUID piece, String root) {
        UUID hash = UUID.nameUUIDFromBytes((piece + "/" + root).getBytes(StandardCharsets.UTF_8));
        return Uuid7.of(
                Uuid7.epochMillis(piece),
                hash.getMostSignificantBits(),
                hash.getLeastSignificantBits());
    }
}
