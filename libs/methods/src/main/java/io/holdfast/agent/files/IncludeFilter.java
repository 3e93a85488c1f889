package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.common.PathEscaper;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/** Selects the wanted paths of a tree. Thread-safe. */
final class IncludeFilter {
    private final List<byte[]> wanted;

    /** Nothing else is wanted than what is in these; empty for no such bound. */
    private final List<byte[]> bounds;

    private final Set<Integer> found = ConcurrentHashMap.newKeySet();

    /** @param wanted paths below the tree's top; empty for everything */
    IncludeFilter(List<byte[]> wanted) {
        this(wanted, List.of());
    }

    private IncludeFilter(List<byte[]> wanted, List<byte[]> bounds) {
        this.wanted = List.copyOf(wanted);
        this.bounds = List.copyOf(bounds);
    }

    /** @param include paths below the piece's root; empty for everything */
    IncludeFilter(List<String> include, PieceReader piece, ManifestEntry top) throws IOException {
        this(meant(include, piece, top));
    }

    private static List<byte[]> meant(List<String> include, PieceReader piece, ManifestEntry top)
            throws IOException {
        List<byte[]> wanted = new ArrayList<>();
        for (String path : include) {
            List<byte[]> readings = PathEscaper.readings(path.replaceAll("^/+|/+$", ""));
            byte[] meant = readings.getFirst();
            if (readings.size() > 1 && piece.steps(top, meant).isEmpty()) {
                meant = readings.getLast();
            }
            wanted.add(meant);
        }
        wanted.removeIf(path -> path.length == 0);
        return wanted;
    }

    /** The same, as far as it is in these paths below the tree's top; none for no bound. */
    IncludeFilter within(List<String> paths) {
        return new IncludeFilter(wanted, paths.stream().map(RestoreFolderManager::utf8).toList());
    }

    boolean isBounded() {
        return !bounds.isEmpty();
    }

    /** False for what only leads to the bounds, or lies beside them. */
    boolean isInBounds(byte[] path) {
        return bounds.isEmpty() || bounds.stream().anyMatch(bound -> isAtOrBelow(path, bound));
    }

    /** Whether no path was named. */
    boolean everything() {
        return wanted.isEmpty();
    }

    /** Whether it, or something above it, is wanted. */
    boolean wants(byte[] path) {
        boolean wants = everything();
        for (int i = 0; i < wanted.size(); i++) {
            if (isAtOrBelow(path, wanted.get(i)) && (isInBounds(path) || leadsTo(path))) {
                found.add(i);
                wants = true;
            }
        }
        return wants && isInBounds(path);
    }

    /** Whether something below it is wanted. */
    boolean leadsTo(byte[] path) {
        boolean toWanted = wanted.stream().anyMatch(want -> isAtOrBelow(want, path));
        if (isInBounds(path)) {
            return toWanted;
        }
        return bounds.stream().anyMatch(bound -> isAtOrBelow(bound, path))
                && (toWanted
                        || everything()
                        || wanted.stream().anyMatch(want -> isAtOrBelow(path, want)));
    }

    /** Whether it is one of those that were named. */
    boolean names(byte[] path) {
        return indexOf(path) >= 0;
    }

    /** Which of those that were named this is; -1 for none. */
    int indexOf(byte[] path) {
        return IntStream.range(0, wanted.size())
                .filter(i -> Arrays.equals(wanted.get(i), path))
                .findFirst()
                .orElse(-1);
    }

    /** Whether one of them, by its number, was asked for, or something in it. */
    boolean isFound(int index) {
        return found.contains(index);
    }

    /** Those of which nothing was asked for so far. */
    List<byte[]> notFound() {
        return IntStream.range(0, wanted.size())
                .filter(i -> !isFound(i))
                .mapToObj(wanted::get)
                .toList();
    }

    void tellWhatWasNotFound(JobMonitor monitor) {
        notFound().forEach(path -> monitor.error(path, "is not in the backup"));
    }

    static boolean isAtOrBelow(byte[] path, byte[] above) {
        return path.length >= above.length
                && Arrays.equals(path, 0, above.length, above, 0, above.length)
                && (path.length == above.length || path[above.length] == '/');
    }
}
