package io.holdfast.portal.ledger;

import io.micronaut.data.annotation.Id;
import io.micronaut.data.annotation.MappedEntity;

/**
 * The single row of table {@code feed}.
 *
 * @param place the feed cursor after the last stored page; initially empty
 * @param roster the digest of the systems in table {@code followed}
 */
@MappedEntity("feed")
record FeedCursorEntity(@Id int id, String place, String roster) {
    static final int ID = 1;
}
