package io.holdfast.node.console.restore;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.CatalogApi;
import io.holdfast.node.api.EntryView;
import io.holdfast.node.api.FoundView;
import io.holdfast.node.api.PieceView;
import io.holdfast.web.model.RestoreJobPageModel;
import io.holdfast.web.model.RestoreSelection;
import io.holdfast.web.page.PageFormat;
import io.holdfast.web.page.PageLinks;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The second restore step: one path in one backup, and its other available versions. Pure.
 *
 * @param path absolute
 * @param viaClient the other client whose agent opens the backup; empty for the backup's own client
 * @param entries the agent's listing of the path
 * @param offset how many entries are on earlier pages
 * @param backups the client's backups, newest first
 * @param unreachableCatalogs catalogs that may list more backups
 * @param history the versions of this path; null if no search was possible
 * @param error why there are no entries
 */
public record RestoreBrowsePage(
        RestorableClients clients,
        PieceView piece,
        String path,
        String viaClient,
        List<EntryView> entries,
        int offset,
        List<PieceView> backups,
        List<CatalogApi.Silent> unreachableCatalogs,
        @Nullable FoundView history,
        @Nullable ApiException error,
        boolean downloadable) {

    /** Returns the versions of the path, newest first; empty if unknown. */
    public List<FoundView.Version> versions() {
        return history == null || history.hits().isEmpty()
                ? List.of()
                : history.hits().getFirst().versions();
    }

    /**
     * Whether this backup is known to contain the version. The time range of a version that reappeared also spans other
     * versions.
     */
    public boolean containsVersion(FoundView.Version version) {
        if (version.piece().equals(piece.piece())) {
            return true;
        }
        if (isFile()) {
            return versions().stream()
                    .filter(this::spansBackupTime)
                    .filter(v -> !v.folder()
                            && v.size() == entries.getFirst().size()
                            && v.modified().micros() == entries.getFirst().mtimeMicros())
                    .toList()
                    .equals(List.of(version));
        }
        return versions().stream().filter(this::spansBackupTime).toList().equals(List.of(version));
    }

    private boolean spansBackupTime(FoundView.Version version) {
        return version.first().micros() <= piece.backupTime().micros()
                && piece.backupTime().micros() <= version.last().micros();
    }

    /** Returns messages that say why the list of versions may be incomplete. */
    public List<String> versionWarnings() {
        if (history == null) {
            return List.of("Versions are unknown: only the client's own agent can list them");
        }
        return Stream.concat(
                        history.gaps().stream().map(FoundView.Gap::message),
                        history.hits().stream()
                                .filter(hit ->
                                        hit.allVersions() > hit.versions().size())
                                .map(hit -> "These are the newest of %s versions".formatted(hit.allVersions())))
                .toList();
    }

    /** Whether the path is a file. A single-file backup is listed like a folder that holds only a file of the same name. */
    public boolean isFile() {
        if (entries.size() != 1 || entries.getFirst().type().equals("directory")) {
            return false;
        }
        String listed = entries.getFirst().path();
        return path.equals(piece.root())
                ? listed.equals(RestoreSelection.baseName(path))
                        && versions().stream().noneMatch(FoundView.Version::folder)
                : listed.equals(RestoreSelection.relativize(piece.root(), path));
    }

    /** Whether no agent could open the backup. */
    public boolean isUnreadable() {
        return error != null && error.kind() != ApiException.Kind.NOT_FOUND;
    }

    public List<EntryView> rows() {
        return entries.stream()
                .filter(entry -> !entry.tellsOfMore())
                .skip(offset)
                .limit(RestoreJobPageModel.ROWS_PER_PAGE)
                .toList();
    }

    /** Describes the range shown, such as {@code 1 to 50 of 120 items}. */
    public String rangeLabel() {
        boolean cut = !entries.isEmpty() && entries.getLast().tellsOfMore();
        return (entries.size() > RestoreJobPageModel.ROWS_PER_PAGE
                        ? (offset + 1) + " to " + (offset + rows().size()) + " of "
                        : "")
                + (cut ? "more than " : "")
                + PageFormat.count(entries.size() - (cut ? 1 : 0), "item");
    }

    /** The page with the previous entries; empty on the first. */
    public String previousLink() {
        return offset == 0 ? "" : link(path) + "&skip=" + Math.max(0, offset - RestoreJobPageModel.ROWS_PER_PAGE);
    }

    /** The page with the next entries; empty on the last. */
    public String nextLink() {
        long next = (long) offset + RestoreJobPageModel.ROWS_PER_PAGE;
        return next < entries.size() && !entries.get((int) next).tellsOfMore() ? link(path) + "&skip=" + next : "";
    }

    /** The folders from the backup's root down to the one that the path is in. */
    public List<String> ancestorFolders() {
        List<String> folders = new ArrayList<>();
        for (String at = path; !RestoreSelection.relativize(piece.root(), at).isEmpty() && folders.size() < 20; ) {
            at = RestoreSelection.parent(at);
            folders.addFirst(at);
        }
        return folders;
    }

    /** The page of another path in this backup. */
    public String link(String otherPath) {
        return PageLinks.to("/restore", "piece", piece.piece(), "path", otherPath, "via", viaClient);
    }
}
