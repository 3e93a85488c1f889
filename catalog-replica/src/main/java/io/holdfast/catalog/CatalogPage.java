package io.holdfast.catalog;

import java.util.List;
import java.util.Optional;

/**
 * One page of data pieces, newest first.
 *
 * @param pieces by backup time, then piece id, both descending
 * @param next where the next page begins; empty on the last page
 */
public record CatalogPage(List<CatalogPiece> pieces, Optional<PageToken> next) {
    public CatalogPage {
        pieces = List.copyOf(pieces);
    }
}
