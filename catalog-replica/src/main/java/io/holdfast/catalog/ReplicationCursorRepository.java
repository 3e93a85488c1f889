package io.holdfast.catalog;

import io.micronaut.data.jdbc.annotation.JdbcRepository;
import io.micronaut.data.model.query.builder.sql.Dialect;
import io.micronaut.data.repository.CrudRepository;

/** Access to table {@code repl_applied}. */
@JdbcRepository(dialect = Dialect.MYSQL)
interface ReplicationCursorRepository extends CrudRepository<ReplicationCursorEntity, String> {}
