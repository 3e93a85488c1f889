package io.holdfast.catalog;

import io.micronaut.data.annotation.Embeddable;
import io.micronaut.data.annotation.EmbeddedId;
import io.micronaut.data.annotation.MappedEntity;
import io.micronaut.data.annotation.MappedProperty;

/** A row of table {@code piece_optional}. */
@MappedEntity("piece_optional")
record OptionalFieldEntity(@EmbeddedId Key key, String fieldValue) {
    /** Identifies a field by its piece and name. */
    @Embeddable
    record Key(
            @MappedProperty("piece_id") String pieceId,
            @MappedProperty("field_name") String fieldName) {}
}
