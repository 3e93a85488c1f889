package io.holdfast.chaos.compat;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The main sources of the build that is on the class path, whichever module holds them. */
record Checkout(Path root) {
    private static final String MAIN = "/src/main/java/";

    /** The source files of these packages, without subpackages. */
    List<Path> sources(List<String> packages) throws IOException {
        return sources().stream()
                .filter(file -> packages.contains(className(file).replaceAll("\\.\\w+$", "")))
                .toList();
    }

    /** All source files. Modules may be grouped in folders. */
    List<Path> sources() throws IOException {
        List<Path> sources = new ArrayList<>();
        collect(root, 2, sources);
        return sources.stream().sorted().toList();
    }

    private static void collect(Path folder, int depth, List<Path> sources) throws IOException {
        Path main = Path.of(folder + MAIN);
        if (Files.isDirectory(main)) {
            try (Stream<Path> files = Files.walk(main)) {
                files.filter(file -> file.getFileName().toString().matches("\\w+\\.java"))
                        .forEach(sources::add);
            }
        } else if (depth > 0) {
            try (Stream<Path> children = Files.list(folder)) {
                for (Path child : children.filter(Files::isDirectory).toList()) {
                    collect(child, depth - 1, sources);
                }
            }
        }
    }

    static String className(Path source) {
        String path = source.toString();
        return path.substring(path.lastIndexOf(MAIN) + MAIN.length(), path.lastIndexOf('.'))
                .replace('/', '.');
    }

    static Optional<ClassModel> classFile(String name) {
        try (InputStream in = Checkout.class.getResourceAsStream("/" + name.replace('.', '/') + ".class")) {
            return in == null ? Optional.empty() : Optional.of(ClassFile.of().parse(in.readAllBytes()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Loads a class without initialising it. */
    static Class<?> load(String name) {
        try {
            return Class.forName(name, false, Checkout.class.getClassLoader());
        } catch (ClassNotFoundException e) {
            throw new IllegalStateException(name + " is not on the class path", e);
        }
    }
}
