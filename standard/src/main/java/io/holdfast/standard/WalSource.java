package io.holdfast.standard;

/** The source {@code pgwal://NAME}: the WAL of the server that {@code pgbase://NAME} backs up. Its job is {@link Continuous}. */
public final class WalSource {

    /** The method that ships WAL. */
    public static final String METHOD = "pgwal";

    /** The method that makes base backups and restores WAL. */
    public static final String BASE_METHOD = "pgbase";

    /** The name prefix of the note that marks a base backup's end. Shipped WAL that covers that point has the same note. */
    public static final String BACKUP_END = "backup-end-";

    private WalSource() {}

    /** Whether a source is a PostgreSQL server. */
    public static boolean isBase(String source) {
        return source.startsWith(BASE_METHOD + "://");
    }

    /** Whether a source is the WAL of a PostgreSQL server. */
    public static boolean isWal(String source) {
        return source.startsWith(METHOD + "://");
    }

    /** Converts {@code pgbase://NAME} to {@code pgwal://NAME}, and leaves any other source as it is. */
    public static String of(String source) {
        return isBase(source) ? METHOD + source.substring(BASE_METHOD.length()) : source;
    }

    /** Converts {@code pgwal://NAME} to {@code pgbase://NAME}, and leaves any other source as it is. */
    public static String baseOf(String source) {
        return isWal(source) ? BASE_METHOD + source.substring(METHOD.length()) : source;
    }
}
