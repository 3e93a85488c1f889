package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.common.PathBytes;
import io.holdfast.common.PathEscaper;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Source;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The entry of a piece at which a restore begins, and the paths wanted below it.
 *
 * @param top the entry that corresponds to the target folder
 * @param path the path of {@code top} in the piece
 */
@SuppressWarnings("ArrayRecordComponent") // paths are bytes
record RestoreRoot(ManifestEntry top, byte[] path, IncludeFilter include) {
    /** @throws JobFailed if the piece lacks the starting path, or an include path is outside it */
    static RestoreRoot of(PieceReader piece, RestoreJob.Spec spec) throws IOException {
        ManifestEntry root = piece.root();
        if (root.type() == ManifestEntry.Type.SYMLINK) {
            // Restored in place of the source, the symlink would control what the next backup
            // reads.
            throw new JobFailed(
                    "The backup is one symlink, which no valid backup is: its client may be compromised. Nothing was restored");
        }
        if (spec.from().isEmpty()) {
            return new RestoreRoot(
                    root, new byte[0], new IncludeFilter(spec.include(), piece, root).restrictTo(sources(piece, spec)));
        }
        List<ManifestEntry> steps = List.of();
        for (byte[] reading : PathEscaper.readings(spec.from())) {
            steps = steps.isEmpty() ? piece.steps(root, reading).orElse(List.of()) : steps;
        }
        if (steps.isEmpty()) {
            throw notInBackupError(piece.header().record(), spec.from());
        }
        ManifestEntry last = steps.getLast();
        byte[] path = steps.stream().map(ManifestEntry::name).reduce(new byte[0], PathBytes::join);
        if (last.type() == ManifestEntry.Type.DIRECTORY) {
            return new RestoreRoot(
                    last,
                    path,
                    new IncludeFilter(relativeIncludes(spec), piece, last).restrictTo(sources(piece, spec)));
        }
        // A source that is one file: it keeps its name.
        ManifestEntry folder = steps.size() == 1 ? root : steps.get(steps.size() - 2);
        return new RestoreRoot(folder, RestoreFolderManager.parent(path), new IncludeFilter(List.of(last.name())));
    }

    /**
     * Returns the piece's sources relative to the restore root; none if the root is inside a source. The storage validates this
     * list but not the tree, so a malicious backup of {@code /home} and {@code /srv} may also contain {@code /etc}.
     */
    private static List<String> sources(PieceReader piece, RestoreJob.Spec spec) {
        CatalogRecord record = piece.header().record();
        String top = startPath(record, spec);
        List<String> all = allSources(record);
        if (all.stream().anyMatch(source -> ClientResource.isIn(top, source))) {
            return List.of();
        }
        return all.stream()
                .filter(source -> ClientResource.isIn(source, top))
                .map(source -> relativize(source, top))
                .toList();
    }

    /** Where a restore begins, as a path on the piece's client. */
    static String startPath(CatalogRecord record, RestoreJob.Spec spec) {
        return normalize(record.root() + "/" + spec.from());
    }

    /** Returns the source paths of a multi-source backup; empty if it has a single source. */
    static List<String> allSources(CatalogRecord record) {
        return record.optional()
                .getOrDefault(CatalogRecord.SOURCES, "")
                .lines()
                .map(Source::path)
                .toList();
    }

    static String relativize(String path, String ancestor) {
        return path.substring(ancestor.length()).replaceFirst("^/", "");
    }

    /** Removes repeated and trailing slashes. */
    static String normalize(String path) {
        return path.replaceAll("/+", "/").replaceFirst("(?<=.)/$", "");
    }

    private static List<String> relativeIncludes(RestoreJob.Spec spec) throws JobFailed {
        List<String> below = new ArrayList<>();
        for (String path : spec.include()) {
            if (path.equals(spec.from())) {
                return List.of();
            }
            if (!path.startsWith(spec.from() + "/")) {
                throw JobFailed.refusal(path + " is not in " + spec.from() + "; nothing was restored");
            }
            below.add(path.substring(spec.from().length() + 1));
        }
        return List.copyOf(below);
    }

    private static JobFailed notInBackupError(CatalogRecord piece, String path) {
        String source = piece.root();
        String named = piece.clientName() + ":" + source + (source.endsWith("/") ? "" : "/") + path;
        return JobFailed.refusal(
                "%s is not in the backup; nothing was restored. List it with: holdfast ls %s, or search the other backups: holdfast versions '%s'"
                        .formatted(path, piece.piece(), named.replace("'", "'\\''")));
    }
}
