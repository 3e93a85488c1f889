package io.holdfast.catalog;

import io.holdfast.standard.CatalogRecord;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * A filter for listing data pieces. Empty fields match everything.
 *
 * @param client only this client's
 * @param dataPiece only of exactly this source
 * @param fromMicros backup time, inclusive, epoch microseconds
 * @param toMicros backup time, exclusive, epoch microseconds
 * @param originCatalog only what this catalog recorded first
 * @param includeForgotten pieces with a tombstone, too
 */
public record CatalogFilter(
        Optional<UUID> client,
        Optional<String> dataPiece,
        OptionalLong fromMicros,
        OptionalLong toMicros,
        Optional<String> originCatalog,
        boolean includeForgotten) {
    private static final CatalogFilter ALL = new CatalogFilter(
            Optional.empty(), Optional.empty(), OptionalLong.empty(), OptionalLong.empty(), Optional.empty(), false);

    /** Every piece that is not forgotten. */
    public static CatalogFilter all() {
        return ALL;
    }

    /** Returns a copy restricted to one client. */
    public CatalogFilter withClient(UUID id) {
        return new CatalogFilter(Optional.of(id), dataPiece, fromMicros, toMicros, originCatalog, includeForgotten);
    }

    /** Returns a copy restricted to one source. */
    public CatalogFilter withDataPiece(String source) {
        return new CatalogFilter(client, Optional.of(source), fromMicros, toMicros, originCatalog, includeForgotten);
    }

    /** Returns a copy restricted to backup times in {@code [from, to)}, in epoch microseconds. */
    public CatalogFilter between(long from, long to) {
        return new CatalogFilter(
                client, dataPiece, OptionalLong.of(from), OptionalLong.of(to), originCatalog, includeForgotten);
    }

    /** Returns a copy restricted to one origin catalog. */
    public CatalogFilter withOrigin(String catalog) {
        return new CatalogFilter(client, dataPiece, fromMicros, toMicros, Optional.of(catalog), includeForgotten);
    }

    /** Whether a row without a tombstone would be listed. */
    public boolean matches(CatalogRecord row) {
        return client.map(row.client()::equals).orElse(true)
                && dataPiece.map(row.dataPiece()::equals).orElse(true)
                && originCatalog.map(row.originCatalog()::equals).orElse(true)
                && row.backupTimeMicros() >= fromMicros.orElse(Long.MIN_VALUE)
                && (toMicros.isEmpty() || row.backupTimeMicros() < toMicros.getAsLong());
    }

    /** Returns a copy that includes pieces with a tombstone. */
    public CatalogFilter withForgotten() {
        return new CatalogFilter(client, dataPiece, fromMicros, toMicros, originCatalog, true);
    }
}
