package io.holdfast.storage.grid;

import java.io.IOException;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the jars of the grid in the folder {@code grid} beside {@code lib}. They are on no class path: there, every start would
 * open them, and the first SQL catalog would load Ignite's JDBC driver.
 */
final class GridEngineLoader {
    private static @Nullable GridEngine loaded;

    private GridEngineLoader() {}

    static synchronized GridEngine get() throws IOException {
        GridEngine grids = loaded;
        if (grids == null) {
            Path folder = folder();
            List<URL> jars = new ArrayList<>();
            if (Files.isDirectory(folder)) {
                try (Stream<Path> files = Files.list(folder)) {
                    for (Path jar : files.filter(f -> f.toString().endsWith(".jar"))
                            .sorted()
                            .toList()) {
                        jars.add(jar.toUri().toURL());
                    }
                }
            }
            ClassLoader own =
                    new URLClassLoader("grid", jars.toArray(URL[]::new), GridEngineLoader.class.getClassLoader());
            grids = ServiceLoader.load(GridEngine.class, own)
                    .findFirst()
                    .orElseThrow(() -> new IOException(
                            "A pool needs the jars in %s, and they are missing. Install the server again"
                                    .formatted(folder)));
            loaded = grids;
        }
        return grids;
    }

    private static Path folder() throws IOException {
        try {
            return Path.of(GridEngineLoader.class
                            .getProtectionDomain()
                            .getCodeSource()
                            .getLocation()
                            .toURI())
                    .resolve("../../grid")
                    .normalize();
        } catch (URISyntaxException e) {
            throw new IOException("This program cannot find its installation folder", e);
        }
    }
}
