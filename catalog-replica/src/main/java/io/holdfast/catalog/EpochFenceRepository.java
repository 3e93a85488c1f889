package io.holdfast.catalog;

import io.micronaut.data.annotation.Query;
import io.micronaut.data.jdbc.annotation.JdbcRepository;
import io.micronaut.data.model.query.builder.sql.Dialect;
import io.micronaut.data.repository.CrudRepository;

/** Access to table {@code fence}. */
@JdbcRepository(dialect = Dialect.MYSQL)
interface EpochFenceRepository extends CrudRepository<EpochFenceEntity, Integer> {
    /** Locks the row until the transaction ends, and makes it a write transaction. Returns 1 if the row exists. */
    @Query("UPDATE fence SET transactions = transactions + 1 WHERE id = 1")
    long lock();

    /** Raises the epoch. */
    @Query("UPDATE fence SET epoch = :epoch WHERE id = 1")
    void epoch(long epoch);

    /** Sets the outbox's last sequence number. */
    @Query("UPDATE fence SET last_seq = :lastSeq WHERE id = 1")
    void lastSeq(long lastSeq);

    /** Gives the database another identity. */
    @Query("UPDATE fence SET database_id = :databaseId WHERE id = 1")
    void rename(String databaseId);
}
