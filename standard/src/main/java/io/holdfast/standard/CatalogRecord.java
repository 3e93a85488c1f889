package io.holdfast.standard;

import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The catalog's record of one data piece, with the columns of the standard.
 *
 * @param piece identity of the data piece, UUIDv7
 * @param client identity of the client whose data it is
 * @param clientName its name when the backup was taken
 * @param dataPiece what was backed up: a path, or a named {@link Source}
 * @param type {@code files/full}, {@code files/incremental}, ...
 * @param owner the data owner
 * @param location logical identifier of the backup on its storage
 * @param backupTimeMicros leader's time at the start of the job, epoch microseconds
 * @param expiryMicros when it expires, epoch microseconds; {@link Long#MAX_VALUE} for never
 * @param sizeBytes source bytes that the piece represents
 * @param originCatalog name of the catalog that recorded it first
 * @param optional the vendor's fields, sorted by key: {@code job}, {@code epoch}, {@code root}, {@code files}, ...
 */
public record CatalogRecord(
        UUID piece,
        UUID client,
        String clientName,
        String dataPiece,
        String type,
        String owner,
        String location,
        long backupTimeMicros,
        long expiryMicros,
        long sizeBytes,
        String originCatalog,
        Map<String, String> optional) {
    /** Optional field: the backup's sources, one per line, if {@code dataPiece} is only their common parent folder. */
    public static final String SOURCES = "sources";

    /** Optional field: {@code PROGRAM/ID} of a backup imported from another program. */
    public static final String IMPORTED = "imported";

    /** Optional field: groups the imported backups that came from the same job of the other program. */
    public static final String IMPORT_SERIES = "importSeries";

    /** The optional field with the bytes that the backup sent, after deduplication and compression. */
    public static final String STORED = "stored";

    /** Optional field: the time, in epoch microseconds, until which retention must keep an imported backup. */
    public static final String KEEP_UNTIL = "keepUntil";

    /** Optional field: the methods that created the backup, such as {@code files 0.2, tar 1.0}. */
    public static final String METHODS = "methods";

    /** Optional field: the version of the agent that created the backup. */
    public static final String AGENT = "agent";

    public CatalogRecord {
        optional = java.util.Collections.unmodifiableSortedMap(new TreeMap<>(optional));
    }

    /** Returns the path of the root of the backup's file tree; see {@link Source#path}. */
    public String root() {
        return Source.path(dataPiece);
    }

    /** Returns a copy with another backup id. */
    public CatalogRecord withPiece(UUID other) {
        return new CatalogRecord(
                other,
                client,
                clientName,
                dataPiece,
                type,
                owner,
                location,
                backupTimeMicros,
                expiryMicros,
                sizeBytes,
                originCatalog,
                optional);
    }

    /** Returns a copy with the given size and optional fields. */
    public CatalogRecord with(long bytes, Map<String, String> fields) {
        return new CatalogRecord(
                piece,
                client,
                clientName,
                dataPiece,
                type,
                owner,
                location,
                backupTimeMicros,
                expiryMicros,
                bytes,
                originCatalog,
                fields);
    }

    /** Returns the key that groups imported backups by job. A backup with unknown job and paths is its own group. */
    public static String importSeries(UUID piece, String dataPiece, Map<String, String> optional) {
        return optional.getOrDefault(
                IMPORT_SERIES, optional.getOrDefault(SOURCES, dataPiece.equals("/") ? piece.toString() : dataPiece));
    }

    /** A continuous backup is never of the same series as a scheduled one. */
    public boolean hasSameSources(CatalogRecord other) {
        return Continuous.isOf(this) == Continuous.isOf(other)
                && dataPiece.equals(other.dataPiece)
                && optional.getOrDefault(SOURCES, "").equals(other.optional.getOrDefault(SOURCES, ""));
    }

    /**
     * Returns the piece's retention lock; zero for none.
     *
     * @throws FormatException if it is malformed
     */
    public Duration lock() {
        String logLock = optional.get(Continuous.LOCK);
        return PolicyResource.lock(
                logLock != null && Continuous.isLockable(this) ? Map.of(PolicyResource.LOCK, logLock) : optional);
    }
}
