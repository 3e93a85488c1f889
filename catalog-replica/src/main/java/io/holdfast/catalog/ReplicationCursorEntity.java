package io.holdfast.catalog;

import io.micronaut.data.annotation.Id;
import io.micronaut.data.annotation.MappedEntity;

/** A row of table {@code repl_applied}: how far another database's outbox has been applied. */
@MappedEntity("repl_applied")
record ReplicationCursorEntity(@Id String originDatabase, long seq, long epoch) {}
