package io.holdfast.node.rest;

import io.holdfast.node.api.BrowseApi;
import io.holdfast.node.api.NodeApi;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.annotation.Body;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import io.micronaut.http.annotation.QueryValue;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The REST routes that compare and download backups. */
@Controller("/api/v1")
@ExecuteOn(TaskExecutors.BLOCKING)
class BrowseController {
    private final NodeApi api;

    BrowseController(NodeApi api) {
        this.api = api;
    }

    /** Lists what differs between two backups of one client. */
    @AllowNodes("forwards reads to the leader")
    @AllowOwners
    @Get("/pieces/{id}/changes")
    BrowseApi.ChangeList changes(
            HttpRequest<?> request,
            String id,
            @QueryValue String since,
            @QueryValue(defaultValue = "") @Nullable String path,
            @QueryValue(defaultValue = "0") int skip) {
        var comparison = new BrowseApi.Comparison(
                ControllerSupport.parseUuid("backup", id),
                ControllerSupport.parseUuid("backup", since),
                Objects.toString(path, ""),
                skip);
        return ControllerSupport.asCaller(request, () -> api.changes(comparison));
    }

    /** Returns whether downloads are enabled for a backup's client. */
    @AllowOwners
    @Get("/pieces/{id}/downloadable")
    BrowseApi.Downloadable downloadable(HttpRequest<?> request, String id) {
        UUID piece = ControllerSupport.parseUuid("backup", id);
        return ControllerSupport.asCaller(request, () -> api.downloadable(piece));
    }

    /** Begins the download of a file, or of a folder as zip. The request must be signed. */
    @AllowOwners
    @Post("/downloads")
    BrowseApi.Download startDownload(HttpRequest<?> request, @Body BrowseApi.DownloadRequest body) {
        return ControllerSupport.asCaller(request, () -> api.startDownload(body));
    }

    /** Returns the next bytes of a download. */
    @AllowNodes("relays a download that it started for a user, which is how it knows the id")
    @AllowOwners
    @Get("/downloads/{id}")
    BrowseApi.Block readDownload(HttpRequest<?> request, String id, @QueryValue(defaultValue = "0") long offset) {
        var block = new BrowseApi.BlockRequest(ControllerSupport.parseUuid("download", id), offset);
        return ControllerSupport.asCaller(request, () -> api.readDownload(block));
    }
}
