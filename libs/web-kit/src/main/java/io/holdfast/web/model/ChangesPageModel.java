package io.holdfast.web.model;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BrowseApi;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.RestorePointApi.Unclean;
import io.holdfast.node.api.Sizes;
import io.holdfast.web.page.PageLinks;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * What has changed in one folder between two backups.
 *
 * @param earlier the client's backups before the newer one that may have the folder, newest first
 * @param path absolute
 */
public record ChangesPageModel(
        PieceView newer, PieceView older, List<PieceView> earlier, String path, int skip, BrowseApi.ChangeList list) {
    private static final int MAX_OFFERED_BACKUPS = 200;

    /** Compares {@code newer} with the backup whose id is {@code since}, or with its predecessor if that is empty. */
    public static ChangesPageModel fetch(NodeApi api, PieceView newer, String since, String folder, int skip) {
        String path = folder.isEmpty() ? newer.root() : folder;
        RestorePointChoices choices = RestorePointChoices.fetch(
                api::listPieces,
                new Requests.PieceFilter(
                        newer.client().toString(),
                        MAX_OFFERED_BACKUPS,
                        true,
                        newer.backupTime().micros() - 1),
                path,
                Unclean.TAKE,
                newer.backupTime().toInstant());
        List<PieceView> earlier = choices.offered();
        PieceView older = (since.isEmpty()
                        ? choices.initialBackup()
                        : earlier.stream()
                                .filter(backup -> backup.piece().toString().equals(since))
                                .findFirst())
                .orElseThrow(() -> ApiException.notFound(
                        "There is no %searlier backup of %s to compare with."
                                .formatted(since.isEmpty() ? "" : "such ", path),
                        "Go back, and choose a later backup."));
        return new ChangesPageModel(
                newer,
                older,
                earlier,
                path,
                skip,
                api.changes(new BrowseApi.Comparison(newer.piece(), older.piece(), path, skip)));
    }

    /** The totals, as a sentence. */
    public String summary() {
        return list.totals().isEmpty()
                ? "Nothing has changed."
                : list.totals().stream()
                        .map(ChangesPageModel::describeTotal)
                        .collect(Collectors.joining(", ", "", "."));
    }

    private static String describeTotal(BrowseApi.ChangeTotal total) {
        return String.format(Locale.ROOT, "%,d ", total.count())
                + switch (total.kind()) {
                    case "metadata" -> "with only another time, owner or mode";
                    case "damaged" -> "not compared because of damage";
                    default -> total.kind() + " (" + Sizes.of(total.bytes()) + ")";
                };
    }

    /** Returns the backup to restore a changed entry from: the older one, unless the entry was added. */
    public PieceView restoreSource(BrowseApi.PathChange change) {
        return change.kind().equals("added") ? newer : older;
    }

    /** Links to the page that skips so many changes. */
    public String pageLink(String address, int offset) {
        return PageLinks.to(
                address, "point", newer.piece(), "since", older.piece(), "folder", path, "skip", Math.max(0, offset));
    }
}
