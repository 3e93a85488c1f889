package io.holdfast.portal.ledger;

import io.micronaut.data.annotation.Id;
import io.micronaut.data.annotation.MappedEntity;

/**
 * The one row of table {@code feed}.
 *
 * @param place the cursor after all that is taken; empty at first
 * @param roster the digest of the systems in table {@code followed}
 */
@MappedEntity("feed")
record FeedCursorEntity(@Id int id, String place, String roster) {
    static final int ID = 1;
}
