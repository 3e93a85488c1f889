package io.holdfast.web.model;

import io.holdfast.common.PathEscaper;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.PieceView;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.web.page.PageLinks;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * The paths selected for a restore. Paths are spelled as {@link PathEscaper} does it, so any name travels through a form unchanged. Pure.
 *
 * @param folder absolute, as it was on the client; of a backup of one file, the folder that this was in
 * @param names paths below that folder; none for all of it
 */
public record RestoreSelection(PieceView piece, String folder, List<String> names) {
    private static final DateTimeFormatter TIMESTAMP_FORMAT =
            DateTimeFormatter.ofPattern("uuuuMMdd-HHmmss", Locale.ROOT).withZone(ZoneId.systemDefault());

    /** Throws a USAGE {@link ApiException} if the folder is outside the backup. */
    public RestoreSelection {
        names = List.copyOf(names);
        boolean isRoot = names.size() == 1 && join(folder, names.getFirst()).equals(piece.root());
        if (names.contains("") || !isRoot && !ClientResource.isIn(folder, piece.root())) {
            throw ApiException.usage(
                    folder + " is not in this backup, which is of " + piece.root() + ".",
                    "Choose another backup or path.");
        }
    }

    /** Rebuilds the selection from a restore job's output identifier. */
    static RestoreSelection of(PieceView piece, Identifier output) {
        RestoreSpec spec = RestoreSpec.of(output);
        String folder = spec.from().isEmpty() ? piece.root() : join(piece.root(), spec.from());
        return new RestoreSelection(
                piece,
                folder,
                spec.include().stream()
                        .map(path -> relativize(folder, join(piece.root(), path)))
                        .toList());
    }

    public static String join(String folder, String name) {
        return folder.endsWith("/") ? folder + name : folder + "/" + name;
    }

    public static String parent(String path) {
        return path.substring(0, Math.max(1, path.lastIndexOf('/')));
    }

    public static String baseName(String path) {
        return path.equals("/") ? path : path.substring(path.lastIndexOf('/') + 1);
    }

    /** Returns {@code path} relative to {@code folder}; empty if it is not below it. */
    public static String relativize(String folder, String path) {
        String above = join(folder, "");
        return path.startsWith(above) ? path.substring(above.length()) : "";
    }

    /** The one path that was chosen, or else the folder. */
    public String path() {
        return names.size() == 1 ? join(folder, names.getFirst()) : folder;
    }

    public String description() {
        return names.size() > 1 ? names.size() + " items of " + folder : path();
    }

    /** Suggests a new, timestamped target folder next to the original. */
    public String suggestedTarget(Instant now) {
        RestoreSelection near = forInPlaceRestore();
        String fresh = "restored-" + TIMESTAMP_FORMAT.format(now);
        return near.names.isEmpty() && !near.folder.equals("/") ? near.folder + "-" + fresh : join(near.folder, fresh);
    }

    /** Rebases the selection on the nearest folder without escaped bytes, because a restore target must be plain text. */
    public RestoreSelection forInPlaceRestore() {
        if (PathEscaper.readings(relativize(piece.root(), folder)).size() == 1) {
            return this;
        }
        String own = baseName(folder);
        return new RestoreSelection(
                        piece,
                        parent(folder),
                        names.isEmpty()
                                ? List.of(own)
                                : names.stream().map(name -> join(own, name)).toList())
                .forInPlaceRestore();
    }

    /** Returns an empty list if the whole folder is selected. */
    List<String> absolutePaths() {
        return names.stream().map(name -> join(folder, name)).toList();
    }

    /** Returns the link to the page for browsing and selecting files. */
    public String browseLink() {
        return PageLinks.to("/restore", "piece", piece.piece(), "path", path())
                + (names.size() > 1 ? namesQuery() : "");
    }

    /** Links to the destination page, or to the browse page if the backup's root may be a file, which only the agent knows. */
    public String destinationLink() {
        return path().equals(piece.root()) && "1".equals(piece.optional().get("files"))
                ? browseLink()
                : PageLinks.to("/restore/where", "piece", piece.piece(), "folder", folder) + namesQuery();
    }

    private String namesQuery() {
        return names.stream().map(name -> "&name=" + PageLinks.urlEncode(name)).collect(Collectors.joining());
    }
}
