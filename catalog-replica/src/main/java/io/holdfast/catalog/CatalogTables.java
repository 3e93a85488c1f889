package io.holdfast.catalog;

import io.holdfast.standard.Epoch;
import io.micronaut.context.ApplicationContext;
import io.micronaut.data.jdbc.runtime.JdbcOperations;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/** The tables of one catalog database, and the queries that its readers and writers share. Callers provide the transaction. */
record CatalogTables(
        PieceRepository pieces,
        OptionalFieldRepository fields,
        TombstoneRepository tombstones,
        OutboxRepository outbox,
        ReplicationCursorRepository cursors,
        DeferredChangeRepository deferred,
        EpochFenceRepository fence,
        BackupHistoryTables history) {
    static CatalogTables of(ApplicationContext context) {
        return new CatalogTables(
                context.getBean(PieceRepository.class),
                context.getBean(OptionalFieldRepository.class),
                context.getBean(TombstoneRepository.class),
                context.getBean(OutboxRepository.class),
                context.getBean(ReplicationCursorRepository.class),
                context.getBean(DeferredChangeRepository.class),
                context.getBean(EpochFenceRepository.class),
                new BackupHistoryTables(context.getBean(JdbcOperations.class)));
    }

    /** Returns the last entry of another database's outbox that is applied or deferred here; 0 for none. */
    long cursor(UUID origin) {
        return cursors.findById(origin.toString())
                .map(ReplicationCursorEntity::seq)
                .orElse(0L);
    }

    /** Returns the oldest deferred entries of each origin, for a {@link CatalogStatus}. */
    List<CatalogStatus.DeferredChange> oldestDeferred() {
        Map<String, Integer> countByOrigin = new HashMap<>();
        return deferred.findAll().stream()
                .sorted((a, b) -> Long.compareUnsigned(a.key().seq(), b.key().seq()))
                .filter(row -> countByOrigin.merge(row.key().originDatabase(), 1, Integer::sum)
                        <= CatalogStatus.MAX_REPORTED_DEFERRED)
                .map(row -> new CatalogStatus.DeferredChange(
                        UUID.fromString(row.key().originDatabase()),
                        row.key().seq(),
                        UUID.fromString(row.pieceId()),
                        row.reason()))
                .toList();
    }

    /** Returns the sequence numbers of an origin's deferred entries. */
    Set<Long> deferredSeqs(UUID origin) {
        Set<Long> found = new HashSet<>();
        for (DeferredChangeEntity row : deferred.findAll()) {
            if (row.key().originDatabase().equals(origin.toString())) {
                found.add(row.key().seq());
            }
        }
        return found;
    }

    /** The pieces of these rows, each with its optional fields and its tombstone. */
    List<CatalogPiece> loadPieces(List<PieceEntity> rows) {
        if (rows.isEmpty()) {
            return List.of();
        }
        Map<String, Map<String, String>> optional = new LinkedHashMap<>();
        rows.forEach(row -> optional.put(row.pieceId(), new TreeMap<>()));
        Collection<String> ids = optional.keySet();
        for (OptionalFieldEntity field : fields.ofPieces(ids)) {
            Map<String, String> of = optional.get(field.key().pieceId());
            if (of != null) {
                of.put(field.key().fieldName(), field.fieldValue());
            }
        }
        Map<String, Tombstone> forgotten = new HashMap<>();
        for (TombstoneEntity row : tombstones.ofPieces(ids)) {
            forgotten.put(
                    row.pieceId(),
                    new Tombstone(UUID.fromString(row.pieceId()), row.reason(), Epoch.decode(row.epoch())));
        }
        List<CatalogPiece> found = new ArrayList<>(rows.size());
        for (PieceEntity row : rows) {
            Map<String, String> of = optional.get(row.pieceId());
            found.add(new CatalogPiece(
                    CatalogCodec.row(row, of == null ? Map.of() : of),
                    Optional.ofNullable(forgotten.get(row.pieceId()))));
        }
        return List.copyOf(found);
    }
}
