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

    /** Nothing outside these paths is included; empty for no restriction. */
    private final List<byte[]> bounds;

    private final Set<Integer> found = ConcurrentHashMap.newKeySet();

    /** @param includes paths below the tree's root; empty for everything */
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

    /** Returns this filter restricted to the given paths; an empty list restricts nothing. */
    IncludeFilter within(List<String> paths) {
        return new IncludeFilter(wanted, paths.stream().map(RestoreFolderManager::utf8).toList());
    }

    boolean isBounded() {
        return !bounds.isEmpty();
    }

    /** Whether the path is at or below a bound. Ancestors of the bounds are not. */
    boolean isInBounds(byte[] path) {
        return bounds.isEmpty() || bounds.stream().anyMatch(bound -> isAtOrBelow(path, bound));
    }

    boolean everything() {
        return wanted.isEmpty();
    }

    /** Whether the path is at or below an include path, which is then marked as found. */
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

    /** Whether an included path is at or below this one. */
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

    boolean names(byte[] path) {
        return indexOf(path) >= 0;
    }

    /** Returns the path's index among the include paths, or -1. */
    int indexOf(byte[] path) {
        return IntStream.range(0, wanted.size())
                .filter(i -> Arrays.equals(wanted.get(i), path))
                .findFirst()
                .orElse(-1);
    }

    /** Whether {@link #includes(byte[])} has matched the include path with this index. */
    boolean isFound(int index) {
        return found.contains(index);
    }

    /** Returns the include paths that have not matched so far. */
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
