package io.holdfast.node.rest;

import io.holdfast.node.api.EntryView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.PieceApi;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.SealedPiece;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.QueryValue;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The REST routes for data pieces (backups) and their content. */
@Controller("/api/v1/pieces")
@ExecuteOn(TaskExecutors.BLOCKING)
class PiecesController {
    private final NodeApi api;

    PiecesController(NodeApi api) {
        this.api = api;
    }

    /** Lists backups (data pieces), newest first. */
    @AllowNodes("forwards reads to the leader")
    @AllowOwners
    @Get
    List<PieceView> list(
            HttpRequest<?> request,
            @QueryValue @Nullable String client,
            @QueryValue(defaultValue = "100") int limit,
            @QueryValue(defaultValue = "false") boolean partial,
            @QueryValue @Nullable Long until) {
        return ControllerSupport.asCaller(
                request, () -> api.pieces(new Requests.PieceFilter(client, limit, partial, until)));
    }

    /** Returns one backup. */
    @AllowNodes("forwards reads to the leader")
    @AllowOwners
    @Get("/{id}")
    PieceView one(HttpRequest<?> request, String id) {
        UUID piece = ControllerSupport.parseUuid("backup", id);
        return ControllerSupport.asCaller(request, () -> api.piece(piece));
    }

    /** Returns a backup's header, from which an operator with the passphrase creates a read grant. */
    @AllowNodes("forwards reads to the leader")
    @Get("/{id}/header")
    SealedPiece header(HttpRequest<?> request, String id) {
        UUID piece = ControllerSupport.parseUuid("backup", id);
        return ControllerSupport.asCaller(request, () -> api.sealedPiece(piece));
    }

    /** Returns encrypted frames of a backup, for a caller who has opened its header with the passphrase. */
    @Get("/{id}/frames")
    PieceApi.FrameList frames(HttpRequest<?> request, String id, @QueryValue String ids) {
        UUID piece = ControllerSupport.parseUuid("backup", id);
        return ControllerSupport.asCaller(request, () -> api.frames(new PieceApi.FrameRequest(piece, ids)));
    }

    /** Lists the files in a backup. An agent decrypts the names, since servers have no keys. */
    @AllowNodes("forwards reads to the leader")
    @AllowOwners
    @Get("/{id}/entries")
    List<EntryView> entries(
            HttpRequest<?> request,
            String id,
            @QueryValue(defaultValue = "") @Nullable String path,
            @QueryValue(defaultValue = "false") boolean recursive,
            @QueryValue @Nullable String via,
            @QueryValue @Nullable String grant) {
        UUID piece = ControllerSupport.parseUuid("backup", id);
        return ControllerSupport.asCaller(
                request, () -> api.ls(new Requests.Listing(piece, Objects.toString(path, ""), recursive, via, grant)));
    }
}
