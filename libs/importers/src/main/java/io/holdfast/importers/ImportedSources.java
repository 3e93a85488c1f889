package io.holdfast.importers;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.holdfast.standard.ClientResource;
import java.util.ArrayList;
import java.util.List;

/** Derives an imported backup's sources and retention series from its topmost paths, which have one char for each byte. Pure. */
public final class ImportedSources {
    private static final int MAX_CHARS = 4_000;

    private ImportedSources() {}

    /** Whether these absolute paths can be the sources of one backup. */
    public static boolean areValidSources(List<String> paths) {
        return paths.size() <= ClientResource.MOST_SOURCES
                && paths.stream().mapToLong(String::length).sum() <= MAX_CHARS
                && paths.stream().allMatch(ImportedSources::isPrintable);
    }

    private static boolean isPrintable(String path) {
        return path.chars().noneMatch(c -> c == 0xFFFD || Character.isISOControl(c));
    }

    /**
     * Decodes the paths, replacing them with parent folders until they pass {@link #areValidSources}. Empty if only the root
     * contains them all.
     */
    static List<String> of(List<String> topPaths) {
        List<String> sources = topPaths.stream()
                .map(path -> new String(path.getBytes(ISO_8859_1), UTF_8))
                .map(ImportedSources::printableAncestor)
                .distinct()
                .toList();
        while (!areValidSources(sources)) {
            long deepest =
                    sources.stream().mapToLong(ImportedSources::depth).max().orElseThrow();
            sources = sources.stream()
                    .map(path -> depth(path) == deepest ? parent(path) : path)
                    .distinct()
                    .toList();
        }
        List<String> all = sources;
        return all.stream()
                .filter(path -> !path.isEmpty() && all.stream().noneMatch(other -> path.startsWith(other + "/")))
                .toList();
    }

    private static String printableAncestor(String path) {
        return isPrintable(path) ? path : printableAncestor(parent(path));
    }

    private static String parent(String path) {
        return path.substring(0, path.lastIndexOf('/'));
    }

    private static long depth(String path) {
        return path.chars().filter(c -> c == '/').count();
    }

    /**
     * Returns an id shared by all backups from the same job of the other program.
     *
     * @param isCurrentDirArchive whether the archive is of {@code .}; then only its name, without dates, identifies the folder
     */
    static long seriesId(ForeignBackup backup, List<String> topPaths, boolean isCurrentDirArchive) {
        List<String> parts = new ArrayList<>(List.of(backup.host()));
        if (backup.recordedPaths().isEmpty()) {
            parts.add(isCurrentDirArchive ? backup.name().replaceAll("\\d{4}[-\\d_.:T]*", "") : "");
            parts.addAll(topPaths);
        } else {
            parts.addAll(backup.recordedPaths().stream().sorted().toList());
        }
        return Hashing.sha256().hashString(String.join("\0", parts), UTF_8).asLong();
    }
}
