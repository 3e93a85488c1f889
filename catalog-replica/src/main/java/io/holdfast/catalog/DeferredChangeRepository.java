package io.holdfast.catalog;

import io.micronaut.data.annotation.Query;
import io.micronaut.data.jdbc.annotation.JdbcRepository;
import io.micronaut.data.model.query.builder.sql.Dialect;
import io.micronaut.data.repository.CrudRepository;

/** Access to table {@code repl_aside}. */
@JdbcRepository(dialect = Dialect.MYSQL)
interface DeferredChangeRepository extends CrudRepository<DeferredChangeEntity, DeferredChangeEntity.Key> {
    /** Deletes the deferred changes of a swept piece. */
    @Query("DELETE FROM repl_aside WHERE piece_id = :piece")
    void deleteAbout(String piece);

    /** Deletes one deferred entry. */
    @Query("DELETE FROM repl_aside WHERE origin_database = :origin AND seq = :seq")
    void deleteOf(String origin, long seq);
}
