package io.holdfast.node.api;

import java.util.List;
import java.util.UUID;

/** The part of {@link NodeApi} for data pieces (backups) and their content. */
public interface PieceApi {
    /** Lists backups (data pieces), newest first. */
    @Route("GET /pieces?client&limit&partial&until")
    List<PieceView> pieces(Requests.PieceFilter filter);

    /** Returns one backup. */
    @Route("GET /pieces/{id}")
    PieceView piece(UUID id);

    /** Returns a backup's header with its encrypted key, from which a read grant is created. */
    @Route("GET /pieces/{id}/header")
    SealedPiece sealedPiece(UUID id);

    /** Lists up to 100,000 entries of a backup. An agent decrypts them, since servers have no keys. */
    @Route(
            value = "GET /pieces/{piece}/entries?path&recursive&via&grant",
            patience = Route.Patience.LONG)
    List<EntryView> ls(Requests.Listing request);
}
