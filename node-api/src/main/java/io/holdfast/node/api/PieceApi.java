package io.holdfast.node.api;

import java.util.List;
import java.util.UUID;

/** Data pieces and what is in them: a part of {@link NodeApi}. */
public interface PieceApi {
    /** Data pieces, newest first. */
    @Route("GET /pieces?client&limit&partial&until")
    List<PieceView> pieces(Requests.PieceFilter filter);

    /** One data piece. */
    @Route("GET /pieces/{id}")
    PieceView piece(UUID id);

    /** The sealed beginning of a data piece, as its storage has it: what a grant is made from. */
    @Route("GET /pieces/{id}/header")
    SealedPiece sealedPiece(UUID id);

    /** Entries of a data piece's tree, opened by an agent: servers have no keys. Bounded: 100,000. */
    @Route(
            value = "GET /pieces/{piece}/entries?path&recursive&via&grant",
            patience = Route.Patience.LONG)
    List<EntryView> ls(Requests.Listing request);
}
