package io.holdfast.node.console.restore;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.EntryView;
import io.holdfast.node.api.FindApi;
import io.holdfast.node.api.FoundView;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.RestorePointApi.Unclean;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Micros;
import io.holdfast.standard.TimeParser;
import io.holdfast.web.model.RestoreJobPageModel;
import io.holdfast.web.model.RestorePointChoices;
import io.holdfast.web.model.RestoreSelection;
import io.holdfast.web.page.DownloadResponse;
import java.io.IOException;
import java.time.ZoneId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Fetches the data for the first two restore steps. An unreachable agent or catalog is reported on the page. One per request. */
record BackupBrowser(ConsoleRequest request, RestorableClients clients, ReadGrantCache grants) {

    RestoreSearchPage search() {
        String pattern = request.field("q").strip();
        String client = request.field("client").strip();
        boolean allOwners = !request.field("all-owners").isEmpty();
        if (pattern.isEmpty()) {
            return new RestoreSearchPage(clients, pattern, client, allOwners, null, null);
        }
        try {
            String only = client.isEmpty() ? null : client;
            var search = new FindApi.Search(pattern, false, only, null, RestoreJobPageModel.ROWS_PER_PAGE)
                    .of(null, allOwners);
            return new RestoreSearchPage(
                    clients, pattern, client, allOwners, request.api().find(search), null);
        } catch (ApiException e) {
            return new RestoreSearchPage(clients, pattern, client, allOwners, null, e);
        }
    }

    /** Returns the requested client's newest clean backup, up to the requested day if there is one. */
    PieceView newestBackup() {
        String client = request.field("client").strip();
        String day = request.field("day");
        return choices(client, day.isEmpty() ? null : endOfDayMicros(day), "", Unclean.REFUSE)
                .initialBackup()
                .orElseThrow(() -> ApiException.notFound(
                        "No catalog that answers lists a backup of "
                                + client
                                + (day.isEmpty() ? "." : " until " + day + "."),
                        "See its page under Clients for its backup status."));
    }

    /** The client's newest backup that is neither suspect nor bad. */
    PieceView lastCleanBackup() {
        String client = request.field("client").strip();
        return choices(client, null, "", Unclean.SKIP)
                .preselected()
                .orElseThrow(() -> ApiException.notFound(
                        "No backup of " + client + " is clean.", "Choose one on its page under Clients."));
    }

    private long endOfDayMicros(String day) {
        return Micros.of(
                TimeParser.parse(day, request.now(), ZoneId.systemDefault()).last());
    }

    private RestorePointChoices choices(String client, @Nullable Long until, String source, Unclean unclean) {
        return RestorePointChoices.fetch(
                request.api()::listPieces,
                new Requests.PieceFilter(client, RestoreJobPageModel.ROWS_PER_PAGE, true, until),
                source,
                unclean,
                request.now());
    }

    RestoreBrowsePage browse(PieceView piece) throws IOException {
        String path = request.field("path").startsWith("/") ? request.field("path") : piece.root();
        String viaClient = request.field("via").strip();
        List<EntryView> entries = List.of();
        ApiException error = null;
        try {
            entries = listEntries(piece, path, viaClient);
        } catch (ApiException e) {
            error = e;
        }
        boolean answers = viaClient.isEmpty() && (error == null || error.kind() == ApiException.Kind.NOT_FOUND);
        String source = piece.facts().isContinuous() ? piece.dataPiece() : "";
        RestorePointChoices listed = choices(piece.client().toString(), null, source, Unclean.REFUSE);
        List<PieceView> backups = listed.offered();
        if (backups.stream().noneMatch(other -> other.piece().equals(piece.piece()))) {
            backups = choices(piece.client().toString(), piece.backupTime().micros(), source, Unclean.REFUSE)
                    .offered();
        }
        // Back leads to the page that has the ticked names.
        int ticked = entries.stream()
                .map(entry -> RestoreSelection.baseName(entry.path()))
                .toList()
                .indexOf(request.field("name"));
        int skip = ticked >= 0
                ? ticked - ticked % RestoreJobPageModel.ROWS_PER_PAGE
                : Math.clamp(RestorePageController.numberField(request, "skip"), 0, entries.size());
        return new RestoreBrowsePage(
                clients,
                piece,
                path,
                viaClient,
                entries,
                skip,
                backups,
                listed.silent(),
                answers ? findVersions(piece, path) : null,
                error,
                error == null && DownloadResponse.isOffered(request.api(), piece.piece()));
    }

    private List<EntryView> listEntries(PieceView piece, String path, String viaClient) throws IOException {
        if (!ClientResource.isIn(path, piece.root())) {
            throw ApiException.notFound("This backup contains only " + piece.root() + ".", "Choose another backup.");
        }
        Requests.Listing listing = new Requests.Listing(
                piece.piece(),
                RestoreSelection.relativize(piece.root(), path),
                false,
                viaClient.isEmpty() ? null : viaClient,
                viaClient.isEmpty() ? null : grants.getOrCreate(request, piece, viaClient));
        return request.api().ls(listing); // not cached: large folders would fill the heap
    }

    private FoundView findVersions(PieceView piece, String path) {
        try {
            return request.api()
                    .find(new FindApi.Search(path, true, piece.client().toString(), null, 1));
        } catch (ApiException e) {
            return new FoundView(
                    List.of(),
                    0,
                    0,
                    0,
                    List.of(new FoundView.Gap(
                            piece.clientName(), FoundView.Cause.LEFT_OUT, "Versions are unknown. " + e.getMessage())));
        }
    }
}
