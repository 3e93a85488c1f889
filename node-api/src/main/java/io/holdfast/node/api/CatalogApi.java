package io.holdfast.node.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The part of {@link NodeApi} for queries across all catalogs. */
public interface CatalogApi {
    /** Lists the backups in all catalogs, newest first, and the unreachable catalogs. Fails only if none responds at either site. */
    @Route("GET /catalogs/pieces?client&limit=100&until")
    @AllowNodes("forwards reads to the leader")
    @AllowOwners
    PieceList listPieces(Requests.PieceFilter filter);

    /**
     * A list of backups from all catalogs.
     *
     * @param pieces for an unreachable catalog, those known to the other site's catalog or the cluster state
     * @param silent the unreachable catalogs; empty when the list is complete
     */
    record PieceList(List<PieceView> pieces, List<Silent> silent) {
        public PieceList {
            pieces = List.copyOf(pieces);
            silent = List.copyOf(silent);
        }
    }

    /**
     * A catalog that did not answer.
     *
     * @param endpoint where it was asked
     * @param standIn the site whose catalog has answered in its place; absent when only the cluster state's newest backups are known
     * @param message a one-sentence explanation, for display
     */
    record Silent(String catalog, String endpoint, @Nullable String standIn, String message) {}
}
