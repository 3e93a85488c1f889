package io.holdfast.chunk.folder;

import io.holdfast.chunk.ChunkId;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Micros;
import java.time.Instant;
import java.util.UUID;

/**
 * A backup that a vault keeps, or is to keep.
 *
 * @param header the id of its PIECE frame
 * @param series backups of one series are counted together
 * @param until when the vault may delete it; {@link Instant#EPOCH} if it has promised nothing
 */
public record VaultBackup(ChunkId header, UUID id, UUID client, String series, Instant time, Instant until) {
    public static VaultBackup of(ChunkId header, CatalogRecord record, String series) {
        return new VaultBackup(
                header,
                record.piece(),
                record.client(),
                series.intern(),
                Micros.toInstant(record.backupTimeMicros()),
                Instant.EPOCH);
    }

    public VaultBackup withUntil(Instant date) {
        return new VaultBackup(header, id, client, series, time, date);
    }

    public VaultBackup withSeries(String other) {
        return new VaultBackup(header, id, client, other, time, until);
    }
}
