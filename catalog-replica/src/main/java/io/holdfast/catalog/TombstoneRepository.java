package io.holdfast.catalog;

import io.micronaut.data.annotation.Query;
import io.micronaut.data.jdbc.annotation.JdbcRepository;
import io.micronaut.data.model.query.builder.sql.Dialect;
import io.micronaut.data.repository.CrudRepository;
import java.util.Collection;
import java.util.List;

/** Table {@code piece_tombstone}. */
@JdbcRepository(dialect = Dialect.MYSQL)
interface TombstoneRepository extends CrudRepository<TombstoneEntity, String> {
    /** Returns the tombstones of the given pieces, in no particular order. */
    @Query("SELECT piece_id, reason, epoch FROM piece_tombstone WHERE piece_id IN (:pieces)")
    List<TombstoneEntity> ofPieces(Collection<String> pieces);

    /** Returns a sorted page of the ids of pieces with a tombstone. */
    @Query("SELECT piece_id FROM piece_tombstone WHERE piece_id > :after ORDER BY piece_id" + " LIMIT :limit")
    List<String> after(String after, int limit);
}
