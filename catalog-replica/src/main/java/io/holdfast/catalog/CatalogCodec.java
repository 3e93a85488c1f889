package io.holdfast.catalog;

import static io.holdfast.transport.wire.WireCodec.bytes;
import static io.holdfast.transport.wire.WireCodec.uuid;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.catalog.proto.v1.PieceRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Sha256;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** Converts between domain values, catalog.proto messages and table rows. Pure. */
final class CatalogCodec {
    static final String KIND_RECORDED = "recorded";
    static final String KIND_FORGOTTEN = "forgotten";
    static final String KIND_REBUILT = "rebuilt";
    private static final String KIND_ELSEWHERE = "elsewhere";

    private CatalogCodec() {}

    static PieceRow row(CatalogRow row) {
        CatalogRecord record = row.record();
        return PieceRow.newBuilder()
                .setPiece(bytes(record.piece()))
                .setPieceHeader(ByteString.copyFrom(row.header().bytes()))
                .setClient(bytes(record.client()))
                .setClientName(record.clientName())
                .setDataPiece(record.dataPiece())
                .setType(record.type())
                .setOwner(record.owner())
                .setLocation(record.location())
                .setBackupTimeMicros(record.backupTimeMicros())
                .setExpiryMicros(record.expiryMicros())
                .setSizeBytes(record.sizeBytes())
                .setOriginCatalog(record.originCatalog())
                .putAllOptional(record.optional())
                .build();
    }

    /** @throws FormatException if a field is malformed */
    static CatalogRow row(PieceRow row) {
        return new CatalogRow(
                new CatalogRecord(
                        uuid(row.getPiece(), "piece id"),
                        uuid(row.getClient(), "client id"),
                        row.getClientName(),
                        row.getDataPiece(),
                        row.getType(),
                        row.getOwner(),
                        row.getLocation(),
                        row.getBackupTimeMicros(),
                        row.getExpiryMicros(),
                        row.getSizeBytes(),
                        row.getOriginCatalog(),
                        row.getOptionalMap()),
                ChunkId.of(row.getPieceHeader().toByteArray()));
    }

    static io.holdfast.catalog.proto.v1.Tombstone tombstone(Tombstone tombstone) {
        return io.holdfast.catalog.proto.v1.Tombstone.newBuilder()
                .setPiece(bytes(tombstone.piece()))
                .setReason(tombstone.reason())
                .setEpoch(tombstone.epoch().encoded())
                .build();
    }

    static Tombstone tombstone(io.holdfast.catalog.proto.v1.Tombstone tombstone) {
        return new Tombstone(
                uuid(tombstone.getPiece(), "piece id"), tombstone.getReason(), Epoch.decode(tombstone.getEpoch()));
    }

    /** Pairs each row with its tombstone, if any. */
    static List<CatalogPiece> pieces(List<PieceRow> rows, List<io.holdfast.catalog.proto.v1.Tombstone> forgotten) {
        Map<UUID, Tombstone> tombstones = new HashMap<>();
        forgotten.stream().map(CatalogCodec::tombstone).forEach(t -> tombstones.put(t.piece(), t));
        return rows.stream()
                .map(CatalogCodec::row)
                .map(row -> new CatalogPiece(row, Optional.ofNullable(tombstones.get(row.piece()))))
                .toList();
    }

    static io.holdfast.catalog.proto.v1.OutboxEntry entry(OutboxEntry entry) {
        var message = io.holdfast.catalog.proto.v1.OutboxEntry.newBuilder()
                .setSeq(entry.seq())
                .setEpoch(entry.epoch().encoded());
        switch (entry.change()) {
            case CatalogChange.Recorded(CatalogRow row) -> message.setRecorded(row(row));
            case CatalogChange.Rebuilt(CatalogRow row) -> message.setRebuilt(row(row));
            case CatalogChange.Forgotten(Tombstone tombstone) -> message.setForgotten(tombstone(tombstone));
            case CatalogChange.Elsewhere(UUID piece) -> message.setElsewhere(bytes(piece));
        }
        return message.build();
    }

    /** @throws FormatException when it is malformed, or of a kind that this version does not know */
    static OutboxEntry entry(io.holdfast.catalog.proto.v1.OutboxEntry entry) {
        if (entry.getSeq() < 1) {
            throw new FormatException("outbox sequence number", Long.toString(entry.getSeq()), "1 or more");
        }
        CatalogChange change = switch (entry.getChangeCase()) {
            case RECORDED -> new CatalogChange.Recorded(row(entry.getRecorded()));
            case REBUILT -> new CatalogChange.Rebuilt(row(entry.getRebuilt()));
            case FORGOTTEN -> new CatalogChange.Forgotten(tombstone(entry.getForgotten()));
            case ELSEWHERE -> new CatalogChange.Elsewhere(uuid(entry.getElsewhere(), "piece id"));
            case CHANGE_NOT_SET ->
                throw new FormatException(
                        "outbox entry " + entry.getSeq(),
                        "no change that this version knows",
                        "recorded, forgotten or rebuilt");
        };
        return new OutboxEntry(entry.getSeq(), Epoch.decode(entry.getEpoch()), change);
    }

    static OutboxEntity toEntity(OutboxEntry entry) {
        return new OutboxEntity(
                entry.seq(),
                entry.epoch().encoded(),
                entry.change().piece().toString(),
                kind(entry.change()),
                entry(entry).toByteArray());
    }

    static OutboxEntry fromEntity(OutboxEntity row) throws CatalogException.Corrupt {
        try {
            OutboxEntry entry = entry(io.holdfast.catalog.proto.v1.OutboxEntry.parseFrom(row.payload()));
            if (entry.seq() == row.seq()) {
                return entry;
            }
            throw corrupt(row, "its payload is that of entry " + entry.seq());
        } catch (InvalidProtocolBufferException | FormatException e) {
            throw corrupt(row, String.valueOf(e.getMessage()));
        }
    }

    private static CatalogException.Corrupt corrupt(OutboxEntity row, String detail) {
        return new CatalogException.Corrupt(
                "Outbox entry " + row.seq() + " about piece " + row.pieceId() + ": " + detail,
                "Stop its node, and rebuild it there: holdfast catalog rebuild --config node.yml --anew");
    }

    static String kind(CatalogChange change) {
        return switch (change) {
            case CatalogChange.Recorded r -> KIND_RECORDED;
            case CatalogChange.Rebuilt r -> KIND_REBUILT;
            case CatalogChange.Elsewhere e -> KIND_ELSEWHERE; // Never in an outbox.
            case CatalogChange.Forgotten f -> KIND_FORGOTTEN;
        };
    }

    static PieceEntity toEntity(CatalogRow row, String source) {
        CatalogRecord record = row.record();
        return new PieceEntity(
                record.piece().toString(),
                row.header().bytes(),
                record.client().toString(),
                record.clientName(),
                record.dataPiece(),
                hash(record.dataPiece()),
                record.type(),
                record.owner(),
                record.location(),
                record.backupTimeMicros(),
                record.expiryMicros(),
                record.sizeBytes(),
                record.originCatalog(),
                source);
    }

    static CatalogRow row(PieceEntity row, java.util.Map<String, String> optional) {
        return new CatalogRow(
                new CatalogRecord(
                        UUID.fromString(row.pieceId()),
                        UUID.fromString(row.clientId()),
                        row.client(),
                        row.dataPiece(),
                        row.dataPieceType(),
                        row.dataPieceOwner(),
                        row.backupLocation(),
                        row.backupTime(),
                        row.expiryTime(),
                        row.sizeBytes(),
                        row.originCatalog(),
                        optional),
                ChunkId.of(row.pieceHeaderId()));
    }

    static Collection<OptionalFieldEntity> optionalFields(CatalogRow row) {
        String piece = row.piece().toString();
        return row.record().optional().entrySet().stream()
                .map(field ->
                        new OptionalFieldEntity(new OptionalFieldEntity.Key(piece, field.getKey()), field.getValue()))
                .toList();
    }

    /** Returns the SHA-256 of the UTF-8 bytes. Sources are looked up by it, because they are too long to index. */
    static byte[] hash(String dataPiece) {
        return Sha256.of(dataPiece);
    }
}
