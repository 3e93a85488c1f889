package io.holdfast.drill;

import io.holdfast.node.api.Counts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The files that a drill protects.
 *
 * @param skipped the folders below {@code folder} that are left out
 */
record DrillSource(Path folder, List<Path> skipped) {
    static DrillSource ofFolder(Path folder) throws IOException {
        return without(folder, List.of());
    }

    /** Also leaves out chunk stores and running databases, of which a backup of files makes no whole copy. */
    private static DrillSource without(Path folder, List<Path> unwanted) throws IOException {
        List<Path> skipped = new ArrayList<>(unwanted);
        for (Path child : children(folder)) {
            skipStoresAndDatabases(child, skipped);
        }
        return new DrillSource(folder, List.copyOf(skipped));
    }

    private static void skipStoresAndDatabases(Path path, List<Path> skipped) throws IOException {
        if (skipped.contains(path)) {
            return;
        }
        List<Path> children = children(path);
        Predicate<String> has = name -> children.contains(path.resolve(name));
        if ((has.test("STORE") && has.test("packs")) || has.test("postmaster.pid") || has.test("ibtmp1")) {
            skipped.add(path);
            return;
        }
        for (Path child : children) {
            skipStoresAndDatabases(child, skipped);
        }
    }

    /** A checkout without its history and its build output, which are many times the size of its sources. */
    static DrillSource ofCheckout(Path folder) throws IOException {
        List<Path> skipped = new ArrayList<>(List.of(folder.resolve(".git")));
        // Modules are at most two folders below the root.
        for (Path top : children(folder)) {
            Stream.concat(Stream.of(folder, top), children(top).stream())
                    .filter(module -> Files.exists(module.resolve("pom.xml")))
                    .forEach(module -> skipped.add(module.resolve("target")));
        }
        return without(folder, skipped.stream().distinct().filter(Files::exists).toList());
    }

    /** Returns the files and whole folders that cover the source without its skipped folders. */
    List<Path> includedPaths() throws IOException {
        return includedPaths(folder);
    }

    private List<Path> includedPaths(Path path) throws IOException {
        if (skipped.stream().noneMatch(one -> one.startsWith(path))) {
            return List.of(path);
        }
        List<Path> parts = new ArrayList<>();
        if (!skipped.contains(path)) {
            for (Path child : children(path)) {
                parts.addAll(includedPaths(child));
            }
        }
        return List.copyOf(parts);
    }

    private static List<Path> children(Path path) throws IOException {
        if (!Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS) || !Files.isReadable(path)) {
            return List.of();
        }
        try (Stream<Path> children = Files.list(path)) {
            return children.toList();
        }
    }

    @Override
    public String toString() {
        if (skipped.isEmpty()) {
            return folder.toString();
        }
        String first = folder + " without " + folder.relativize(skipped.getFirst());
        return skipped.size() == 1 ? first : first + " and " + Counts.of(skipped.size() - 1, "more folder");
    }
}
