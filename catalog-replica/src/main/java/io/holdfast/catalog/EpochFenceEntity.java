package io.holdfast.catalog;

import io.micronaut.data.annotation.Id;
import io.micronaut.data.annotation.MappedEntity;

/** The one row of table {@code fence}: the database's id, its epoch, and its last sequence number. */
@MappedEntity("fence")
record EpochFenceEntity(@Id int id, String databaseId, long epoch, long lastSeq, long transactions) {
    static final int ID = 1;
}
