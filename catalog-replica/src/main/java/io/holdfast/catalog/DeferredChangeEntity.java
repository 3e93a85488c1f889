package io.holdfast.catalog;

import io.micronaut.data.annotation.Embeddable;
import io.micronaut.data.annotation.EmbeddedId;
import io.micronaut.data.annotation.MappedEntity;
import io.micronaut.data.annotation.MappedProperty;

/** A row of table {@code repl_aside}: a replicated change that could not be applied yet. */
@MappedEntity("repl_aside")
record DeferredChangeEntity(@EmbeddedId Key key, String pieceId, String reason) {
    /** Identifies an outbox entry by its database and sequence number. */
    @Embeddable
    record Key(
            @MappedProperty("origin_database") String originDatabase,
            @MappedProperty("seq") long seq) {}
}
