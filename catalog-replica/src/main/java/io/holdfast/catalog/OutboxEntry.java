package io.holdfast.catalog;

import io.holdfast.standard.Epoch;

/**
 * One change of a catalog database, numbered in commit order.
 *
 * @param seq 1, 2, 3, ... without gaps
 * @param epoch the epoch of the commit, which never decreases along the sequence
 */
public record OutboxEntry(long seq, Epoch epoch, CatalogChange change) {
    public OutboxEntry {
        if (seq < 1) {
            throw new IllegalArgumentException("Outbox sequence number " + seq + "; expected 1 or more");
        }
    }
}
