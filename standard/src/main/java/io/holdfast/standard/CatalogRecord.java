package io.holdfast.standard;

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
    /** The optional field of a piece whose {@code dataPiece} is only the folder that its sources are in: these, in lines. */
    public static final String SOURCES = "sources";

    /** The optional field of a backup that another program made: {@code PROGRAM/ID}. */
    public static final String IMPORTED = "imported";

    /** The optional field that the imported backups of one job of the other program share. */
    public static final String IMPORT_SERIES = "importSeries";

    /** The optional field with the bytes that the backup sent, after deduplication and compression. */
    public static final String STORED = "stored";

    /** The optional field with the epoch microseconds until which retention leaves an imported backup alone. */
    public static final String KEEP_UNTIL = "keepUntil";

    /** The optional field with the methods that have made a piece: {@code files 0.2, tar 1.0}. */
    public static final String METHODS = "methods";

    /** The optional field with the version of the agent that has made it. */
    public static final String AGENT = "agent";

    /** Copies the map, sorted. */
    public CatalogRecord {
        optional = java.util.Collections.unmodifiableSortedMap(new TreeMap<>(optional));
    }

    /** The path that the top of its tree has; see {@link Source#path}. */
    public String root() {
        return Source.path(dataPiece);
    }

    /** The same fields, of another piece. */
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

    /** The same piece, with this size and these fields. */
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

    /** What the imported backups of one job share. One of which neither job nor paths are known stands alone. */
    public static String importSeries(UUID piece, String dataPiece, Map<String, String> optional) {
        return optional.getOrDefault(
                IMPORT_SERIES,
                optional.getOrDefault(
                        SOURCES, dataPiece.equals("/") ? piece.toString() : dataPiece));
    }

    /** Whether another backup is of the same paths and named sources. */
    public boolean hasSameSources(CatalogRecord other) {
        return dataPiece.equals(other.dataPiece)
                && optional.getOrDefault(SOURCES, "")
                        .equals(other.optional.getOrDefault(SOURCES, ""));
    }
}
