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
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** Selects the wanted paths of a tree. Thread-safe. */
final class IncludeFilter {
    private final List<byte[]> includes;

    /** Nothing outside these paths is included; empty for no restriction. */
    private final List<byte[]> bounds;

    /** What is included besides the include paths. */
    private final Predicate<byte[]> others;

    private final Set<Integer> foundIndexes = ConcurrentHashMap.newKeySet();

    /** @param includes paths below the tree's root; empty for everything */
    IncludeFilter(List<byte[]> includes) {
        this(includes, List.of(), _ -> false);
    }

    IncludeFilter(List<byte[]> includes, Predicate<byte[]> others) {
        this(includes, List.of(), others);
    }

    private IncludeFilter(List<byte[]> includes, List<byte[]> bounds, Predicate<byte[]> others) {
        this.others = others;
        this.includes = List.copyOf(includes);
        this.bounds = List.copyOf(bounds);
    }

    /** @param include paths below the piece's root; empty for everything */
    IncludeFilter(List<String> include, PieceReader piece, ManifestEntry top) throws IOException {
        this(resolvePaths(include, piece, top));
    }

    private static List<byte[]> resolvePaths(List<String> include, PieceReader piece, ManifestEntry top)
            throws IOException {
        List<byte[]> includes = new ArrayList<>();
        for (String path : include) {
            List<byte[]> readings = PathEscaper.readings(path.replaceAll("^/+|/+$", ""));
            byte[] resolved = readings.getFirst();
            if (readings.size() > 1 && piece.steps(top, resolved).isEmpty()) {
                resolved = readings.getLast();
            }
            includes.add(resolved);
        }
        includes.removeIf(path -> path.length == 0);
        return includes;
    }

    /** Returns this filter restricted to the given paths; an empty list restricts nothing. */
    IncludeFilter restrictTo(List<String> paths) {
        return new IncludeFilter(
                includes, paths.stream().map(RestoreFolderManager::utf8).toList(), others);
    }

    boolean isBounded() {
        return !bounds.isEmpty();
    }

    /** Whether the path is at or below a bound. Ancestors of the bounds are not. */
    boolean isInBounds(byte[] path) {
        return bounds.isEmpty() || bounds.stream().anyMatch(bound -> isAtOrBelow(path, bound));
    }

    boolean includesEverything() {
        return includes.isEmpty();
    }

    /** Whether the path is at or below an include path, which is then marked as found. */
    boolean includes(byte[] path) {
        boolean included = includesEverything() || others.test(path);
        for (int i = 0; i < includes.size(); i++) {
            if (isAtOrBelow(path, includes.get(i)) && (isInBounds(path) || leadsToInclude(path))) {
                foundIndexes.add(i);
                included = true;
            }
        }
        return included && isInBounds(path);
    }

    /** Whether an included path is at or below this one. */
    boolean leadsToInclude(byte[] path) {
        boolean toWanted = includes.stream().anyMatch(want -> isAtOrBelow(want, path));
        if (isInBounds(path)) {
            return toWanted;
        }
        return bounds.stream().anyMatch(bound -> isAtOrBelow(bound, path))
                && (toWanted || includesEverything() || includes.stream().anyMatch(want -> isAtOrBelow(path, want)));
    }

    /** Whether the path is an include path or a bound itself. */
    boolean isStart(byte[] path) {
        return isIncludePath(path) || bounds.stream().anyMatch(bound -> Arrays.equals(bound, path));
    }

    boolean isInIncludePath(byte[] path) {
        return includes.stream().anyMatch(include -> isAtOrBelow(path, include));
    }

    boolean isIncludePath(byte[] path) {
        return indexOf(path) >= 0;
    }

    /** Returns the path's index among the include paths, or -1. */
    int indexOf(byte[] path) {
        return IntStream.range(0, includes.size())
                .filter(i -> Arrays.equals(includes.get(i), path))
                .findFirst()
                .orElse(-1);
    }

    /** Whether {@link #includes(byte[])} has matched the include path with this index. */
    boolean isFound(int index) {
        return foundIndexes.contains(index);
    }

    /** Returns the include paths that have not matched so far. */
    List<byte[]> notFound() {
        return IntStream.range(0, includes.size())
                .filter(i -> !isFound(i))
                .mapToObj(includes::get)
                .toList();
    }

    void reportNotFound(JobMonitor monitor) {
        notFound().forEach(path -> monitor.error(path, "is not in the backup"));
    }

    static boolean isAtOrBelow(byte[] path, byte[] ancestor) {
        return path.length >= ancestor.length
                && Arrays.equals(path, 0, ancestor.length, ancestor, 0, ancestor.length)
                && (path.length == ancestor.length || path[ancestor.length] == '/');
    }
}
