package io.holdfast.node.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** All catalogs as one: a part of {@link NodeApi}. */
public interface CatalogApi {
    /** Data pieces of all catalogs, newest first, and which catalogs are silent. Fails only when none of either site answers. */
    @Route("GET /catalogs/pieces?client&limit&until")
    PieceList listPieces(Requests.PieceFilter filter);

    /**
     * What is known of the data pieces.
     *
     * @param pieces those of a silent catalog as far as the other site's catalog or the record has them
     * @param silent empty when the list is whole
     */
    record PieceList(List<PieceView> pieces, List<Silent> silent) {
        /** Copies the lists. */
        public PieceList {
            pieces = List.copyOf(pieces);
            silent = List.copyOf(silent);
        }
    }

    /**
     * A catalog that did not answer.
     *
     * @param endpoint where it was asked
     * @param standIn the site whose catalog has answered in its place; absent when only the record's newest backups are known
     * @param message all of that, and why, in a sentence
     */
    record Silent(String catalog, String endpoint, @Nullable String standIn, String message) {}
}
